// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/neighbours"
	"clusterup.dev/clusterup/internal/release"
)

// classKinds returns the kinds of the classes that add-ons may make the default.
func classKinds(addons []chosen) []string {
	var kinds []string
	for _, c := range addons {
		if c.Class.Kind != "" {
			kinds = append(kinds, c.Class.Kind)
		}
	}
	return kinds
}

// surveysAfter is the step that the first release waits for, or "": a module may install controllers of its own.
// A new local cluster has no ingress controller.
func (a *App) surveysAfter() string {
	for _, kind := range classKinds(a.addons) {
		if a.HasOwnCluster() && (a.local == nil || kind != addon.IngressClass) {
			return nodes
		}
	}
	return ""
}

// readSurvey reads what rendering needs of the cluster. While that doesn't answer, the inputs of the current release
// count. Without one, the error may wrap converge.ErrNotYet.
func (s *Session) readSurvey(ctx context.Context) (neighbours.Survey, error) {
	kinds := classKinds(s.addons)
	if len(kinds) == 0 {
		return neighbours.Survey{}, nil
	}
	cluster, silence := s.reachable(ctx)
	if silence == nil {
		return neighbours.Read(ctx, cluster, s.Name(), kinds)
	}
	inputs, err := s.keyless().Neighbours(ctx)
	isNewAndEmpty := errors.Is(silence, converge.ErrNotYet) && s.surveysAfter() == ""
	if err == nil && inputs == nil && !isNewAndEmpty {
		err = silence
	}
	return neighbours.Recorded(inputs), err
}

// knownSurvey returns that of an empty cluster before there is one, which is enough for a preview.
func (s *Session) knownSurvey(ctx context.Context) (neighbours.Survey, error) {
	survey, err := s.surveyed(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return neighbours.Survey{}, nil
	}
	survey.Skipped = sortedKeys(s.skipped)
	return survey, err
}

// neighbourNotices says what the cluster has beside the classes of the wanted release.
func (s *Session) neighbourNotices(ctx context.Context) []string {
	if len(classKinds(s.addons)) == 0 {
		return nil
	}
	survey, surveyErr := s.knownSurvey(ctx)
	parts, err := s.wantedParts(ctx)
	if surveyErr != nil || err != nil {
		return nil // the steps report it
	}
	var objects []*unstructured.Unstructured
	for _, part := range parts {
		objects = append(objects, part.Objects...)
	}
	var notices []string
	for _, c := range s.addons {
		notices = append(notices, survey.Notices(c.Addon, objects)...)
	}
	return notices
}

// checkNeighboursOf refuses an earlier release that ignores what the cluster has now.
func (s *Session) checkNeighboursOf(ctx context.Context, old *release.Release) error {
	survey, err := s.knownSurvey(ctx)
	for _, part := range old.Parts {
		for _, c := range s.addons {
			if err == nil && c.Name == part.Addon {
				err = survey.CheckEarlier(c.Addon, part.Neighbours, part.Objects)
			}
		}
	}
	return err
}
