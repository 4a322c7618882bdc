// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/jobs"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// makeTokens returns the step that creates missing tokens, before anything is rendered. A
// destroy keeps them; only a purge deletes them.
func (s *Session) makeTokens() converge.Step {
	return converge.Step{
		Name: makeTokens,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			missing, err := s.keeper.Missing(ctx, s.specs)
			if err != nil {
				return converge.Plan{}, err
			}
			if s.pinned != nil { // a rollback doesn't wait for a token that its release lacks
				missing = slices.DeleteFunc(missing, func(spec secret.Spec) bool { return spec.Kind == secret.Given })
			}
			p := converge.Plan{Do: func(ctx context.Context) error { return s.keeper.Make(ctx, missing) }}
			for _, spec := range missing {
				change := converge.Change{Subject: converge.Ref{Kind: "token", Name: spec.ID()}, Action: converge.Create, Note: string(spec.Kind)}
				if spec.Kind == secret.Given {
					err := hint.With(fmt.Errorf("token %s is missing", spec.ID()), "set it with `clusterup secret set %s %s`", s.Name(), spec.ID())
					change.Action, change.Note = converge.Wait, "missing: "+hint.Of(err)
					s.notSet = errors.Join(s.notSet, addonError{err, spec.Addon})
				}
				p.Changes = append(p.Changes, change)
			}
			return p, nil
		},
	}
}

// stage returns the step that renders the release and stores it in the bucket, where it is
// immutable. It records the attempt before anything is applied, so that the objects of a
// killed run are known.
func (s *Session) stage() converge.Step {
	return s.withGeneratedValues(converge.Step{
		Name: stage,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			want, err := s.rendered(ctx)
			if errors.Is(err, converge.ErrNotYet) {
				return converge.Plan{Changes: []converge.Change{{Subject: converge.Ref{Name: "release"}, Action: converge.Create}}, After: s.rendersAfter()}, nil
			}
			if err != nil {
				return converge.Plan{}, err
			}
			isDamaged := false
			p := converge.Plan{
				Notices: s.warnings, Changes: []converge.Change{{Subject: converge.Ref{Kind: "release", Name: Short(want.Digest)}, Action: converge.Create}},
				Do: func(ctx context.Context) error { return s.stageRelease(ctx, isDamaged) },
			}
			if _, err = s.staged(ctx); errors.Is(err, converge.ErrNotYet) {
				var damage *release.DamagedError
				if errors.As(err, &damage) {
					p.Changes[0].Action, p.Changes[0].Note, isDamaged = converge.Update, damage.Error()+"; it is stored again", true
				}
				return p, nil
			}
			if err != nil {
				return converge.Plan{}, err
			}
			inventory, err := s.inventory(ctx)
			if err != nil || inventory.Knows(want.Digest) {
				return converge.Plan{Notices: s.warnings}, err
			}
			p.Changes[0].Action, p.Changes[0].Note = converge.Update, "attempted again"
			return p, nil
		},
		PlanDestroy: s.planNoRelease,
	})
}

func (s *Session) stageRelease(ctx context.Context, isDamaged bool) error {
	want, err := s.rendered(ctx)
	if err != nil {
		return err
	}
	library, err := s.library(ctx)
	if err != nil {
		return err
	}
	if err := s.saveGeneratedValues(ctx); err != nil {
		return err
	}
	if err := library.Stage(ctx, want); err != nil {
		return err
	}
	if isDamaged {
		restored, err := library.Restore(ctx, want)
		if err != nil {
			return err
		}
		s.say("stored again, because it was damaged: %s", strings.Join(restored, ", "))
	}
	if err := jobs.ForgetRemoved(ctx, library); err != nil {
		return err
	}
	if s.run != nil {
		s.reportHistory(s.run.Attempt(ctx, want.Digest))
	}
	return library.Attempt(ctx, want.Digest)
}

// planNoRelease plans to record that the cluster has no objects of any release.
func (s *Session) planNoRelease(ctx context.Context) (converge.Plan, error) {
	inventory, err := s.inventory(ctx)
	nothing := inventory.Current.Digest == "" && len(inventory.Refs) == 0
	if err != nil || nothing || inventory.Settled("") {
		return converge.Plan{}, err
	}
	change := converge.Change{Subject: converge.Ref{Name: "current release"}, Action: converge.Update, Note: "none"}
	return converge.Plan{Changes: []converge.Change{change}, Do: func(ctx context.Context) error {
		return s.keyless().Promote(ctx, "", inventory, s.lease.Fence())
	}}, nil
}

// promote returns the step that makes the release the current one, after it is applied, all
// add-ons are ready, and older objects are pruned.
func (s *Session) promote() converge.Step {
	return converge.Step{
		Name: promote,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			want, wantErr := s.rendered(ctx)
			if wantErr != nil && !errors.Is(wantErr, converge.ErrNotYet) {
				return converge.Plan{}, wantErr
			}
			inventory, err := s.inventory(ctx)
			if err != nil {
				return converge.Plan{}, err
			}
			if wantErr == nil {
				inventory = inventory.Retain(s.newPruning(inventory, want.Parts).Retained())
				isCurrent := inventory.Current.Digest == want.Digest
				if inventory.Settled(want.Digest) || isCurrent && len(s.skipped) > 0 { // other attempts wait for a whole run
					return converge.Plan{}, nil
				}
			}
			change := converge.Change{Subject: converge.Ref{Kind: "current release"}, Action: converge.Create}
			if inventory.Current.Digest != "" {
				change.Action, change.Note = converge.Update, "instead of "+Short(inventory.Current.Digest)
			}
			if wantErr != nil {
				return converge.Plan{Changes: []converge.Change{change}, After: makeTokens}, nil
			}
			change.Subject.Name = Short(want.Digest)
			return converge.Plan{Changes: []converge.Change{change}, Do: func(ctx context.Context) error { return s.promoteRelease(ctx, inventory) }}, nil
		},
	}
}

func (s *Session) promoteRelease(ctx context.Context, was release.Inventory) error {
	want, err := s.rendered(ctx)
	if err != nil {
		return err
	}
	if err := s.lease.Check(ctx); err != nil {
		return fmt.Errorf("before promoting: %w", err)
	}
	library, err := s.library(ctx)
	if err != nil {
		return err
	}
	if s.pin.Release != "" { // a pin older than the current release does not count
		if err := s.storePin(ctx, s.pin); err != nil {
			return err
		}
	}
	return library.Promote(ctx, want.Digest, was, s.lease.Fence())
}

// inventory reads which objects may be in the cluster: once for all plans, and again for
// every change. It needs no key, so an operator who has lost theirs can destroy the
// environment.
func (s *Session) inventory(ctx context.Context) (release.Inventory, error) {
	if planning := s.planning.Load(); planning != nil {
		return planning.inventory(ctx)
	}
	return s.inventoryNow(ctx)
}

func (s *Session) inventoryNow(ctx context.Context) (release.Inventory, error) {
	inventory, err := s.keyless().Inventory(ctx)
	return inventory, s.orRestorable(ctx, err)
}
