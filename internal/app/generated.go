// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/generated"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/neighbours"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// generatedValues has the values of Secrets that are in use.
type generatedValues struct {
	secretRecord later[*generated.Record]
	liveSecrets  *generated.Live
	keptRender   later[keptRender] // with the tokens of the release
}

// keptRender is what the add-ons render to with the generated values that are in use.
type keptRender struct {
	survey neighbours.Survey
	sets   [][]addon.Object
	tokens *secret.Set
	update *generated.Update
}

func (s *Session) openGeneratedValues() generatedValues {
	return generatedValues{
		secretRecord: memo(func(ctx context.Context) (*generated.Record, error) {
			library, err := s.library(ctx)
			if err != nil && !errors.Is(err, converge.ErrNotYet) {
				return nil, err
			}
			return generated.Load(ctx, s.keeper, library)
		}),
		liveSecrets: &generated.Live{
			Environment: s.Name(),
			// Session.inventory may wait for the render.
			Inventory: memo(func(ctx context.Context) (release.Inventory, error) { return s.keyless().Inventory(ctx) }),
			Get: func(ctx context.Context, ref kube.Ref) (*unstructured.Unstructured, error) {
				cluster, err := s.reachable(ctx)
				if err != nil {
					return nil, err
				}
				return cluster.Get(ctx, ref)
			},
		},
		keptRender: memo(func(ctx context.Context) (keptRender, error) {
			if _, err := s.surveyed(ctx); err != nil {
				return keptRender{}, err
			}
			tokens, err := s.sufficientTokens(ctx)
			if err != nil {
				return keptRender{}, err
			}
			return s.renderKept(ctx, tokens)
		}),
	}
}

func (s *Session) renderKept(ctx context.Context, tokens *secret.Set) (keptRender, error) {
	record, err := s.secretRecord(ctx)
	if err != nil {
		return keptRender{}, err
	}
	r := keptRender{tokens: tokens, update: generated.NewUpdate(record, s.liveSecrets, tokens)}
	if r.survey, err = s.knownSurvey(ctx); err != nil {
		return r, err
	}
	shared := addon.Input{Tokens: tokens, Site: s.site()}
	r.sets, err = s.renderEach(shared, r.survey, func(in addon.Input) ([]addon.Object, error) {
		return r.update.Render(ctx, in)
	})
	return r, err
}

// renderFake repeats a render with fake secrets.
func (s *Session) renderFake(r keptRender, withPlaces bool) ([][]addon.Object, error) {
	in := addon.Input{Tokens: r.tokens.WithFakeSecrets("twice"), Site: s.site(), Places: withPlaces}
	return s.renderEach(in, r.survey, r.update.RenderFake)
}

// rollbackUpdate returns the generated values for an earlier release.
func (s *Session) rollbackUpdate(ctx context.Context) (*generated.Update, error) {
	record, err := s.secretRecord(ctx)
	if err != nil {
		return nil, err
	}
	update := generated.NewUpdate(record, s.liveSecrets, nil)
	if today, err := s.keptRender(ctx); err == nil { // an error may be the reason for the rollback
		update.LearnParts(today.update)
	}
	return update, nil
}

// wantedUpdate returns the generated values of the wanted release, or of its preview while tokens are missing.
func (s *Session) wantedUpdate(ctx context.Context) (*generated.Update, error) {
	want, err := s.rendered(ctx)
	switch {
	case errors.Is(err, converge.ErrNotYet):
		p, err := s.previewed(ctx)
		return p.update, err
	case err != nil:
		return nil, err
	case s.pinned == nil:
		r, err := s.keptRender(ctx)
		return r.update, err
	}
	update, err := s.rollbackUpdate(ctx)
	if err != nil {
		return nil, err
	}
	return update, update.RecordRelease(ctx, want)
}

// withGeneratedValues adds to the plan of release/stage the values in use that the release replaces without a request.
func (s *Session) withGeneratedValues(step converge.Step) converge.Step {
	planRelease := step.Plan
	step.Plan = func(ctx context.Context) (converge.Plan, error) {
		p, err := planRelease(ctx)
		if err != nil {
			return p, err
		}
		update, err := s.wantedUpdate(ctx)
		if errors.Is(err, converge.ErrNotYet) {
			return p, nil
		}
		if err != nil {
			return converge.Plan{}, err
		}
		if p.Empty() && update.IsPending() { // the release is current again after a failed one
			p.Changes = []converge.Change{{Subject: converge.Ref{Name: "generated values"}, Action: converge.Update}}
			p.Do = func(ctx context.Context) error { return s.stageRelease(ctx, false) }
		}
		p.Changes = slices.Concat(p.Changes, update.Losses())
		return p, nil
	}
	return step
}

func (s *Session) saveGeneratedValues(ctx context.Context) error {
	update, err := s.wantedUpdate(ctx)
	if err != nil {
		return err
	}
	return update.Save(ctx, s.keeper)
}
