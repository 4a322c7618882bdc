// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/deploy"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// scope is what the last plan is about.
type scope struct {
	only    []string           // the names of --only
	applied *release.Inventory // when the plan was made; nil if it could not be read
}

// skipping has the add-ons that a run leaves as they are, because they aren't selected or are broken. They are not
// among App.addons, and the run's release has them as the current one does. It is zero if there are none.
type skipping struct {
	whole        *App             // with all add-ons
	skipped      map[string]error // why each is broken; nil if it isn't selected
	currentParts []release.Part
	declarations func() []deploy.Declaration
}

func (k skipping) isSkipped(name string) bool {
	_, found := k.skipped[name]
	return found
}

// brokenNames returns the add-ons that are skipped because of an error.
func (k skipping) brokenNames() []string {
	return slices.DeleteFunc(sortedKeys(k.skipped), func(name string) bool { return k.skipped[name] == nil })
}

// skippedObjects returns copies of the objects of skipped add-ons, by add-on.
func (k skipping) skippedObjects() map[string][]addon.Object {
	objects := map[string][]addon.Object{}
	for _, part := range k.currentParts {
		if k.isSkipped(part.Addon) {
			for _, object := range part.Objects {
				objects[part.Addon] = append(objects[part.Addon], addon.Object{Unstructured: object.DeepCopy()})
			}
		}
	}
	return objects
}

// withSkipped completes the rendered parts to those of a release.
func (k skipping) withSkipped(rendered []release.Part) []release.Part {
	if k.whole == nil {
		return rendered
	}
	return deploy.Combine(rendered, k.currentParts, k.isSkipped)
}

// findReceiver returns the skipped add-on whose folder may have an object by now, or "".
func (k skipping) findReceiver(ref release.Ref) string {
	if k.whole != nil {
		for _, d := range k.declarations() {
			if d.MayHave(ref) {
				return d.Addon
			}
		}
	}
	return ""
}

// distinctFromSkipped is addon.Distinct for one rendered add-on and the skipped ones.
func (k skipping) distinctFromSkipped(objects []addon.Object) ([]addon.Object, error) {
	owners := map[kube.Key]string{}
	for _, part := range k.currentParts {
		for _, object := range part.Objects {
			owners[kube.RefOf(object).Key()] = part.Addon
		}
	}
	var distinct []addon.Object
	for _, o := range objects {
		owner := owners[kube.RefOf(o.Unstructured).Key()]
		stillHas := func(d deploy.Declaration) bool {
			return d.Addon == owner && d.Has(release.RefOf(owner, o.Unstructured))
		}
		switch {
		case !k.isSkipped(owner):
		case o.IsGenerated():
			continue
		case o.GetKind() != "Namespace" && slices.ContainsFunc(k.declarations(), stillHas):
			return nil, fmt.Errorf("%s: %s is also in add-on %s", o.Where(), o.Title(), owner)
		}
		distinct = append(distinct, o)
	}
	return distinct, nil
}

// findStepNames returns the names of --only that are steps. The others have to be add-ons of the environment or of
// a release in the bucket, so that the command that removed an add-on can be repeated.
func (s *Session) findStepNames(ctx context.Context, only []string) (names []string, err error) {
	for _, name := range without(only, s.knownAddons()) {
		if len(narrow(s.steps(), []string{name}, nil)) > 0 {
			names = append(names, name)
			continue
		}
		releases, err := s.keyless().List(ctx)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(releases, func(r release.Listed) bool {
			return r.Index != nil && slices.ContainsFunc(r.Index.Addons, func(e release.Entry) bool { return e.Name == name })
		}) {
			return nil, hint.With(fmt.Errorf("there is no add-on and no step %q", name), "the add-ons are %s; the steps are %s",
				strings.Join(s.knownAddons(), ", "), strings.Join(s.StepNames(), ", "))
		}
	}
	return names, nil
}

// selectAddons skips all add-ons but the named ones and those that they need. A name may be that of a removed add-on.
func (s *Session) selectAddons(ctx context.Context, names []string) error {
	selected := slices.Clone(names)
	for _, t := range slices.Backward(s.targets()) {
		if slices.Contains(selected, t.name) {
			selected = append(selected, without(t.needs, t.follows)...)
		}
	}
	skipped, removed := map[string]error{}, s.removedAddons()
	for _, name := range without(s.knownAddons(), selected) {
		skipped[name] = nil
		for _, need := range s.appliedNeeds(name) {
			if slices.Contains(removed, need) && slices.Contains(selected, need) {
				err := fmt.Errorf("not removing add-on %s: add-on %s needs it, as it was last applied", need, name)
				return hint.With(err, "add --only %s", name)
			}
		}
	}
	if len(skipped) == 0 {
		return nil
	}
	return s.skip(ctx, skipped)
}

// skip makes the session leave more add-ons as they are.
func (s *Session) skip(ctx context.Context, skipped map[string]error) error {
	narrowed, whole := *s.App, s.wholeApp()
	maps.Copy(skipped, s.skipped)
	narrowed.skipping = skipping{
		whole: whole, skipped: skipped,
		declarations: sync.OnceValue(func() []deploy.Declaration { return whole.declare(sortedKeys(skipped)) }),
	}
	narrowed.addons = slices.DeleteFunc(slices.Clone(s.addons), func(c chosen) bool { return narrowed.isSkipped(c.Name) })
	if s.pinned != nil { // it has all add-ons, and nothing is rendered
		s.App = &narrowed
		return nil
	}
	current, err := s.currentRelease(ctx)
	if err != nil {
		return err
	}
	narrowed.currentParts = current.Parts
	missing, err := s.keeper.Missing(ctx, s.specs)
	if err != nil {
		return err
	}
	s.App = &narrowed
	for _, spec := range missing {
		isNeeded := slices.ContainsFunc(s.addons, func(c chosen) bool { return slices.Contains(c.Needs, spec.Addon) })
		if s.isSkipped(spec.Addon) && (!isNeeded || spec.Kind != secret.CA) { // a CA may issue certificates of others
			s.specs = slices.DeleteFunc(slices.Clone(s.specs), func(one secret.Spec) bool { return one.ID() == spec.ID() })
		}
	}
	pinChecked := s.pinChecked
	s.forgetTokens()
	s.pinChecked = pinChecked
	return nil
}

// skipsAddon is isSkipped for the hooks, which are opened before the plan decides it.
func (s *Session) skipsAddon(name string) bool { return s.isSkipped(name) }

// skipNothing undoes skip.
func (s *Session) skipNothing() {
	if s.whole != nil {
		s.App = s.whole
		s.specs = s.allSpecs()
		s.forgetTokens()
	}
}

// wholeApp returns the environment with all its add-ons.
func (a *App) wholeApp() *App {
	if a.whole != nil {
		return a.whole
	}
	return a
}

// declare renders some add-ons with placeholders, as far as they render.
func (a *App) declare(names []string) []deploy.Declaration {
	in := addon.Input{Tokens: secret.Placeholders(a.renderSpecs()), Site: a.offlineSite()}
	var all []deploy.Declaration
	rendered := map[string][]addon.Object{}
	for _, c := range a.addons {
		objects, err := addon.Render(a.inputOf(c, in, rendered))
		rendered[c.Name] = objects
		switch {
		case !slices.Contains(names, c.Name):
		case err != nil:
			all = append(all, deploy.DeclareUnrendered(c.Addon, c.values))
		default:
			all = append(all, deploy.Declare(c.Name, objects))
		}
	}
	return all
}

// addonError is an error that concerns one add-on alone, so that a run can apply the others.
type addonError struct {
	error
	addon string
}

func (e addonError) Unwrap() error { return e.error }

// collectBroken adds the addonErrors in err to broken, by add-on.
func collectBroken(err error, broken map[string]error) {
	switch e := err.(type) { //nolint:errorlint // it visits the whole tree
	case addonError:
		broken[e.addon] = errors.Join(broken[e.addon], e.error)
	case interface{ Unwrap() error }:
		collectBroken(e.Unwrap(), broken)
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			collectBroken(inner, broken)
		}
	}
}

// findBroken returns the add-ons that made a plan fail, if the run can continue without them. It can't before the first
// release, when there is nothing to maintain, nor after a rollback, whose pin a broken file must not end.
func (s *Session) findBroken(ctx context.Context, failure error) map[string]error {
	broken := map[string]error{}
	collectBroken(failure, broken)
	if s.mode == changing { // diff shows what follows when the token is set
		collectBroken(s.notSet, broken)
	}
	maps.DeleteFunc(broken, func(name string, _ error) bool { return s.isSkipped(name) })
	if len(broken) == 0 || s.pinned != nil || s.applied == nil || len(s.applied.Refs) == 0 {
		return nil
	}
	if pin, err := s.keyless().Pinned(ctx); !s.options.Unpin && (err != nil || pin.Release != "") {
		return nil
	}
	return broken
}

// knownAddons returns the add-ons that the run applies or removes.
func (s *Session) knownAddons() []string { return slices.Concat(s.targetNames(), s.removedAddons()) }

// removedAddons returns the add-ons that only earlier releases have, each before those that it needed.
func (s *Session) removedAddons() []string {
	if s.applied == nil {
		return nil
	}
	removed := slices.DeleteFunc(without(s.applied.Addons(), s.targetNames()), s.isSkipped)
	slices.Reverse(removed)
	return removed
}

func (s *Session) targetNames() []string {
	var names []string
	for _, t := range s.targets() {
		names = append(names, t.name)
	}
	return names
}

func (c scope) wasApplied(name string) bool {
	return c.applied != nil && slices.Contains(c.applied.Addons(), name)
}

// appliedNeeds returns what an add-on needed in the releases that were applied.
func (c scope) appliedNeeds(name string) []string {
	if c.applied == nil {
		return nil
	}
	return c.applied.Needs(name)
}

// appliedInventory returns the inventory as it was before the run added its own release.
func (s *Session) appliedInventory(ctx context.Context) (release.Inventory, error) {
	if s.applied != nil {
		return *s.applied, nil
	}
	return s.inventory(ctx)
}

// narrow keeps the named steps, those whose names begin with a name and a slash, and all their dependencies, such as
// the binding that protects other clusters. Cleanups depend on other add-ons, so they are kept only by their own name.
func narrow(steps []converge.Step, names, cleanups []string) []converge.Step {
	wanted := slices.Clone(names)
	var kept []converge.Step
	for _, step := range slices.Backward(steps) { // dependencies come before the steps that need them
		group, _, _ := strings.Cut(step.Name, "/")
		if slices.Contains(wanted, step.Name) || slices.Contains(names, group) && !slices.Contains(cleanups, step.Name) {
			kept, wanted = append(kept, step), append(wanted, step.After...)
		}
	}
	slices.Reverse(kept)
	return kept
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}
