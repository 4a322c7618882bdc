// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/deploy"
	"clusterup.dev/clusterup/internal/generated"
	"clusterup.dev/clusterup/internal/jobs"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/kube/ready"
	"clusterup.dev/clusterup/internal/neighbours"
	"clusterup.dev/clusterup/internal/release"
)

// parts returns the add-ons of the staged release. Before there is one, it returns those of
// the rendered release, or of its preview while tokens are missing.
func (s *Session) parts(ctx context.Context) ([]release.Part, error) {
	r, err := s.staged(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return s.wantedParts(ctx)
	}
	if err != nil {
		return nil, err
	}
	return r.Parts, nil
}

// part returns one add-on, and the CustomResourceDefinitions that are applied before it.
func (s *Session) part(ctx context.Context, name string) (part release.Part, definitions []*unstructured.Unstructured, err error) {
	parts, err := s.parts(ctx)
	if err != nil {
		return part, nil, err
	}
	at := slices.IndexFunc(parts, func(p release.Part) bool { return p.Addon == name })
	if at < 0 {
		return part, nil, fmt.Errorf("the release has no add-on %s", name)
	}
	return parts[at], definitionsOf(parts, parts[at].Rules.Needs), nil
}

// definitionsOf returns the CustomResourceDefinitions of add-ons and of those that they need.
func definitionsOf(parts []release.Part, needs []string) []*unstructured.Unstructured {
	needs = slices.Clone(needs)
	var definitions []*unstructured.Unstructured
	for i := 0; i < len(needs); i++ { // needs grows
		for _, part := range parts {
			if part.Addon != needs[i] {
				continue
			}
			for _, need := range part.Rules.Needs {
				if !slices.Contains(needs, need) {
					needs = append(needs, need)
				}
			}
			for _, o := range part.Objects {
				if kube.RefOf(o).IsCRD() {
					definitions = append(definitions, o)
				}
			}
		}
	}
	return definitions
}

// apply is the step that applies an add-on's objects as the staged release has them.
func (s *Session) apply(name string) converge.Step {
	return converge.Step{
		Name: name + "/apply",
		Plan: func(ctx context.Context) (converge.Plan, error) {
			plan, err := s.planObjects(ctx, name)
			if errors.Is(err, converge.ErrSilent) {
				return converge.Plan{}, err // the objects may be there
			}
			if errors.Is(err, converge.ErrNotYet) {
				part, _, partErr := s.part(ctx, name)
				if partErr != nil {
					return converge.Plan{}, partErr
				}
				return createAll(part.Objects), err
			}
			if err != nil {
				return converge.Plan{}, err
			}
			part, _, err := s.part(ctx, name)
			if err != nil {
				return converge.Plan{}, err
			}
			changes := generated.MarkAdoptions(plan.Changes(), part)
			if at := slices.Index(s.addonNames(), name); at >= 0 {
				neighbours.AdviseRenaming(s.addons[at].Addon, changes)
			}
			if err := s.markDowngrades(ctx, name, changes); err != nil {
				return converge.Plan{}, err
			}
			return s.withoutSamples(ctx, name, converge.Plan{
				Changes: changes, Notices: plan.Notices(), After: s.planning.Load().findMutator(ctx, name, plan),
				Do: func(ctx context.Context) error { return s.applyObjects(ctx, name, plan) },
			})
		},
	}
}

func (s *Session) applyObjects(ctx context.Context, addon string, plan *apply.Plan) error {
	if _, err := s.staged(ctx); err != nil {
		return err // only what was read back from the bucket is applied
	}
	defer s.saveObserved(ctx, addon, plan)
	return plan.Apply(ctx)
}

// markDowngrades makes changes destructive that start an older Consul or Vault.
func (s *Session) markDowngrades(ctx context.Context, addon string, changes []converge.Change) error {
	part, _, err := s.part(ctx, addon)
	if err != nil {
		return err
	}
	cluster, err := s.cluster(ctx)
	if err != nil {
		return err
	}
	downgrades := deploy.Downgrades{Cluster: cluster, Servers: []string{consulOwner, vaultOwner}, Current: s.currentRelease}
	return downgrades.Mark(ctx, changes, part.Objects)
}

// createAll is the plan for a cluster that doesn't exist yet.
func createAll(objects []*unstructured.Unstructured) converge.Plan {
	p := converge.Plan{}
	for _, o := range objects {
		p.Changes = append(p.Changes, converge.Change{Subject: kube.RefOf(o).Subject(), Action: converge.Create})
	}
	return p
}

// ready is the step that waits until an add-on's objects are ready. Hooks wait for those that
// addon.yaml skips.
func (s *Session) ready(name string) converge.Step {
	return converge.Step{
		Name: name + "/ready",
		Plan: func(ctx context.Context) (converge.Plan, error) {
			_, pending, err := s.pending(ctx, name)
			p := converge.Plan{Do: func(ctx context.Context) error { return s.waitUntilReady(ctx, name) }}
			for _, one := range pending {
				p.Changes = append(p.Changes, converge.Change{Subject: converge.Ref{Name: one.Subject}, Action: converge.Wait, Note: one.Reason})
			}
			return p, err
		},
	}
}

func (s *Session) waitUntilReady(ctx context.Context, addon string) error {
	cluster, err := s.cluster(ctx)
	if err != nil {
		return err
	}
	part, _, err := s.part(ctx, addon)
	if err != nil {
		return err
	}
	tracker, err := s.trackJobs(ctx, cluster, part)
	if err != nil {
		return err
	}
	options := waitOptions(part.Rules)
	options.Job = tracker.Observe
	return ready.Wait(ctx, cluster, part.Objects, options)
}

// trackJobs returns the tracker of an add-on's Jobs that delete themselves. It reads nothing if there are none.
func (s *Session) trackJobs(ctx context.Context, cluster *kube.Cluster, part release.Part) (*jobs.Tracker, error) {
	if !slices.ContainsFunc(part.Objects, ready.DeletesItself) {
		return &jobs.Tracker{}, nil
	}
	inventory, err := s.inventory(ctx)
	return jobs.NewTracker(cluster, s.bucket, part, inventory), err
}

// pending returns the version of an add-on and its objects that aren't ready.
func (s *Session) pending(ctx context.Context, name string) (version string, pending []ready.Pending, err error) {
	cluster, err := s.reachable(ctx)
	if err != nil {
		return "", nil, err
	}
	part, _, err := s.part(ctx, name)
	if err != nil {
		return "", nil, err
	}
	tracker, err := s.trackJobs(ctx, cluster, part)
	if err != nil {
		return "", nil, err
	}
	options := waitOptions(part.Rules)
	options.Job = tracker.State
	pending, err = ready.Check(ctx, cluster, part.Objects, options)
	return part.Version, pending, err
}

func (s *Session) planOptions(rules release.Rules, definitions []*unstructured.Unstructured) apply.Options {
	return apply.Options{
		Refuse:      s.notOurs,
		Definitions: definitions,
		Ready:       waitOptions(rules),
		Replace:     func(r kube.Ref) bool { return named(rules.Replace, r) },
		Ignore:      func(r kube.Ref) []string { return rules.Ignored(r.Kind, r.Name) },
	}
}

// wasApplied returns a function that reports whether the current release has an object. An attempt doesn't count:
// it may have ended before the object was applied.
func wasApplied(read later[release.Inventory]) func(context.Context, kube.Ref) (bool, error) {
	return func(ctx context.Context, r kube.Ref) (bool, error) {
		inventory, err := read(ctx)
		ref := release.Ref{APIVersion: r.APIVersion, Kind: r.Kind, Namespace: r.Namespace, Name: r.Name}
		return inventory.Origin(ref).Current, err
	}
}

func waitOptions(rules release.Rules) ready.Options {
	return ready.Options{
		Timeout: time.Duration(rules.Ready.Timeout),
		Skip:    func(r kube.Ref) bool { return named(rules.Ready.Skip, r) },
		Rule: func(r kube.Ref) ready.Rule {
			for _, o := range rules.Ready.Objects {
				if release.Names(o.Object, r.Kind, r.Name) {
					return ready.Rule{Timeout: time.Duration(o.Timeout), Field: o.Field, Is: o.Is}
				}
			}
			return ready.Rule{}
		},
	}
}

// named reports whether one of the patterns names the object.
func named(patterns []string, r kube.Ref) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return release.Names(pattern, r.Kind, r.Name) })
}
