// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/status"
	"clusterup.dev/clusterup/internal/store"
)

// pinnedRelease is the release of a rollback. Every run applies it as long as the
// environment's file and its add-ons render to the same as at the time: see docs/adr/0032.
type pinnedRelease struct {
	pin        release.Pin      // zero: none
	pinned     *release.Release // nil: the environment file decides
	pinChecked later[struct{}]
	warnings   []string // about tokens in the pinned release
}

// Rollback makes Plan and Apply use an earlier release, with the current tokens, and pins it.
// If no token was rotated since, the digest stays the same.
func (s *Session) Rollback(ctx context.Context, name string) error {
	old, err := s.fetchNamed(ctx, name)
	if err != nil {
		return err
	}
	if old.Index.Environment != s.Name() {
		return fmt.Errorf("release %s is one of the environment %s", Short(old.Digest), old.Index.Environment)
	}
	if err := s.checkNeighboursOf(ctx, old); err != nil {
		return err
	}
	if err := s.checkHooksOf(old); err != nil {
		return err
	}
	own := s.rendered
	if err := s.use(ctx, old); err != nil {
		return err
	}
	for _, line := range s.warnings {
		s.say("%s", line)
	}
	if s.pinned != old {
		s.say("secrets have changed since release %s: it is applied with those in use, as %s",
			Short(old.Digest), Short(s.pinned.Digest))
	}
	if wanted, err := own(ctx); err == nil && wanted.Digest == s.pinned.Digest {
		s.pin = release.Pin{} // the environment's file requests it
		return nil
	}
	s.pin = release.Pin{Release: old.Digest, Requested: s.requested(), Who: store.CurrentUser(), At: time.Now().UTC().Truncate(time.Second)}
	return nil
}

// checkHooksOf refuses a release with an add-on that the environment's file lacks and whose
// readiness only hooks can check: they would not run.
func (s *Session) checkHooksOf(old *release.Release) error {
	for _, entry := range old.Index.Addons {
		if skip := entry.Rules.Ready.Skip; len(skip) > 0 && !slices.Contains(s.addonNames(), entry.Name) {
			err := fmt.Errorf("in release %s, hooks of add-on %s wait for %s, and the environment's file lacks that add-on", Short(old.Digest), entry.Name, strings.Join(skip, ", "))
			return hint.With(err, "add {name: %s} to spec.addons first: hooks run for the add-ons of the file", entry.Name)
		}
	}
	return nil
}

// use makes an earlier release the wanted one, with the current tokens.
func (s *Session) use(ctx context.Context, old *release.Release) error {
	own := s.rendered
	wanted, warnings, err := s.withCurrentTokens(ctx, old, own)
	if err != nil {
		return err
	}
	s.pinned, s.warnings = wanted, warnings
	s.rendered = func(context.Context) (*release.Release, error) { return wanted, nil }
	s.staged = memo(s.fetch)
	if _, err := s.tokensAndOutputs(ctx); !errors.Is(err, converge.ErrNotYet) {
		return err
	}
	// This run creates tokens, which the release has to contain in the end.
	complete := memo(func(ctx context.Context) (*release.Release, error) {
		if _, err := s.tokensAndOutputs(ctx); err != nil {
			return nil, err
		}
		r, _, err := s.withCurrentTokens(ctx, old, own)
		return r, err
	})
	s.rendered = func(ctx context.Context) (*release.Release, error) {
		r, err := complete(ctx)
		if errors.Is(err, converge.ErrNotYet) {
			return wanted, nil
		}
		return r, err
	}
	s.staged = s.fetch
	return nil
}

// withCurrentTokens returns an earlier release with the current tokens, and a warning for each
// value that may be of an older token. own is the release of the environment's file.
func (s *Session) withCurrentTokens(ctx context.Context, old *release.Release, own later[*release.Release]) (*release.Release, []string, error) {
	library, err := s.library(ctx)
	if err != nil {
		return nil, nil, err
	}
	d, err := s.tokenValues(ctx, own)
	if err != nil {
		return nil, nil, err
	}
	parts, changed, warnings, err := d.parts(ctx, old)
	if err != nil || !changed {
		return old, warnings, err
	}
	r, err := release.New(s.Name(), parts, library.Key)
	return r, warnings, err
}

// tokenValues finds the values of the current tokens in the release of the environment's file,
// or, if that doesn't render, in the current release.
func (s *Session) tokenValues(ctx context.Context, own later[*release.Release]) (derived, error) {
	tokens, err := s.existingTokens(ctx)
	if err != nil {
		return derived{}, err
	}
	update, err := s.rollbackUpdate(ctx)
	if err != nil {
		return derived{}, err
	}
	return derived{
		charts: update,
		halves: halves(tokens.Set),
		today: memo(func(ctx context.Context) (map[kube.Ref]tokenValue, error) {
			if _, err := s.tokens(ctx); errors.Is(err, converge.ErrNotYet) {
				return nil, nil // a token is missing, so the file can't be rendered
			} else if err != nil {
				return nil, err
			}
			r, err := own(ctx)
			switch {
			case err == nil:
				return valuesIn(r), nil
			case ctx.Err() != nil:
				return nil, context.Cause(ctx)
			}
			return nil, nil // it doesn't render, which may be the reason for the rollback
		}),
		current: memo(func(ctx context.Context) (map[kube.Ref]tokenValue, error) {
			library, err := s.library(ctx)
			if err != nil {
				return nil, err
			}
			current, err := library.Current(ctx)
			if err != nil || current.Digest == "" {
				return nil, err
			}
			r, err := library.Fetch(ctx, current.Digest)
			if err != nil {
				return nil, err
			}
			return valuesIn(r), nil
		}),
	}, nil
}

// PinNotice returns, in a sentence, what the environment's file requests while another release
// is pinned; nothing when none is.
func (s *Session) PinNotice(ctx context.Context) string {
	if s.pin.Release == "" {
		return ""
	}
	pinned := fmt.Sprintf("release %s is pinned until the environment's file or an add-on changes", Short(s.pin.Release))
	if len(s.skipped) > 0 {
		return pinned
	}
	r, err := s.wanted(ctx)
	switch {
	case err == nil:
		return fmt.Sprintf("%s; `clusterup create %s --unpin` goes to release %s, which the file requests", pinned, s.Name(), Short(r.Digest))
	case errors.Is(err, converge.ErrNotYet):
		return fmt.Sprintf("%s; `clusterup create %s --unpin` goes to what the file requests", pinned, s.Name())
	}
	return pinned + "; what the file requests does not render"
}

// followPin makes the pinned release the wanted one, once. The step release/pin removes a pin
// that is no longer valid.
func (s *Session) followPin(ctx context.Context) error {
	_, err := s.pinChecked(ctx)
	return err
}

func (s *Session) readPin(ctx context.Context) (struct{}, error) {
	if s.pinned != nil || s.options.Unpin {
		return struct{}{}, nil
	}
	pin, err := s.verifiedPin(ctx)
	if isDamaged(err) {
		err = hint.With(fmt.Errorf("the pin of a rollback is refused: %w", err),
			"remove it and apply what the environment's file requests with `clusterup create %s --unpin`", s.Name())
	}
	if err != nil || pin.Release == "" || pin.Requested != s.requested() {
		return struct{}{}, err
	}
	library, err := s.library(ctx)
	if err != nil {
		return struct{}{}, err
	}
	old, err := library.Fetch(ctx, pin.Release)
	if err != nil {
		return struct{}{}, hint.With(fmt.Errorf("release %s is pinned: %w", Short(pin.Release), err),
			"apply what the environment's file requests with `clusterup create %s --unpin`", s.Name())
	}
	s.pin = pin
	return struct{}{}, s.use(ctx, old)
}

// verifiedPin reads the pin. If no run of this environment has stored it like this, the error
// is a release.DamagedError.
func (s *Session) verifiedPin(ctx context.Context) (release.Pin, error) {
	pin, err := s.keyless().Pinned(ctx)
	if err != nil || pin.Release == "" {
		return pin, err
	}
	library, err := s.library(ctx)
	if errors.Is(err, converge.ErrNotYet) { // without a key nothing is sealed
		library = s.keyless()
	} else if err != nil {
		return pin, err
	}
	return pin, library.VerifyPin(ctx, pin, s.lockFile.now.Unpinned)
}

func isDamaged(err error) bool {
	var damage *release.DamagedError
	return errors.As(err, &damage)
}

// placeholderKey is no secret: the release that it is used for has placeholders for tokens.
var placeholderKey = secret.NewString("clusterup pin")

// requested identifies what the environment's file and its add-ons render to, whatever the
// tokens are. If they don't render it is constant: errors contain paths of this machine.
func (s *Session) requested() string {
	const doesNotRender = "does not render"
	sets, err := s.render(secret.Placeholders(s.renderSpecs()), s.offlineSite())
	if err != nil {
		return doesNotRender
	}
	parts := make([]release.Part, 0, len(sets))
	for i, c := range s.addons {
		parts = append(parts, c.part(sets[i]))
	}
	r, err := release.New(s.Name(), parts, placeholderKey)
	if err != nil {
		return doesNotRender
	}
	return r.Digest
}

// pinRelease returns the step that stores the pin of a rollback, and removes one that is no
// longer valid. It depends on the staged release: a file that doesn't render, because someone
// edits it, removes no pin. It replaces a damaged pin only with --unpin or in a rollback.
func (s *Session) pinRelease() converge.Step {
	return converge.Step{
		Name: pinning,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			stored, err := s.verifiedPin(ctx)
			if err != nil && !isDamaged(err) || err == nil && stored.Equal(s.pin) {
				return converge.Plan{}, err
			}
			change := converge.Change{Subject: converge.Ref{Kind: "pin of release", Name: Short(s.pin.Release)}, Action: converge.Create}
			switch {
			case err != nil && s.pin.Release == "":
				change = converge.Change{Subject: converge.Ref{Name: "pin"}, Action: converge.Delete, Note: err.Error()}
			case err != nil:
				change.Action, change.Note = converge.Update, err.Error()
			case s.pin.Release == "":
				change.Subject, change.Action = converge.Ref{Kind: "pin of release", Name: Short(stored.Release)}, converge.Delete
				if !s.options.Unpin {
					change.Note = "the environment's file or an add-on has changed since the rollback"
				}
			case stored.Release != "":
				change.Action, change.Note = converge.Update, "instead of "+Short(stored.Release)
			}
			pin := s.pin
			return converge.Plan{Changes: []converge.Change{change}, Do: func(ctx context.Context) error { return s.storePin(ctx, pin) }}, nil
		},
		PlanDestroy: func(ctx context.Context) (converge.Plan, error) {
			if pin, err := s.keyless().Pinned(ctx); pin.Release == "" && !isDamaged(err) {
				return converge.Plan{}, err
			}
			return converge.Plan{
				Changes: []converge.Change{{Subject: converge.Ref{Name: "pin"}, Action: converge.Delete}},
				Do:      func(ctx context.Context) error { return s.keyless().Pin(ctx, release.Pin{}) },
			}, nil
		},
	}
}

// storePin stores a pin under the run lock, or removes the stored one.
func (s *Session) storePin(ctx context.Context, pin release.Pin) error {
	if err := s.lease.Check(ctx); err != nil {
		return fmt.Errorf("before pinning: %w", err)
	}
	library, err := s.library(ctx)
	if err != nil {
		return err
	}
	pin.Fence = s.lease.Fence()
	if pin.Release == "" {
		s.lockFile.now.Unpinned = pin.Fence
	}
	return library.Pin(ctx, pin)
}

// pinReport returns the layer of `clusterup status` for the pin.
func (s *Session) pinReport(context.Context) []status.Layer {
	if s.pin.Release == "" {
		return nil
	}
	return []status.Layer{{
		Name: "release", Healthy: true, Summary: Short(s.pin.Release) + " is pinned",
		Detail: fmt.Sprintf("%s rolled back to it on %s; the environment's file requests another", s.pin.Who, s.pin.At.Local().Format(time.DateTime)),
	}}
}
