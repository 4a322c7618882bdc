// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"slices"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
)

// steps lists what clusterup does, in order. A step runs as soon as those that it
// depends on are done; the others run at the same time.
func (s *Session) steps() []converge.Step {
	l := &list{}
	inputs := []string{makeTokens, s.rendersAfter(), s.surveysAfter()}
	if s.isEKS() {
		l.add(s.prepareAccount()) // the bucket's settings, and the key that unseals Vault
	}
	if s.HasOwnCluster() {
		l.add(s.infrastructure(), awsAccount) // Terraform: nodes and network, or a cloud's cluster
	}
	l.add(s.nodes(), infrastructure)      // the API server answers, the nodes are ready
	l.add(s.binding(), nodes)             // the environment belongs to this cluster and to no other
	l.add(s.makeTokens())                 // generate every secret once, sealed to the operators
	l.add(s.stage(), inputs...)           // render everything into an immutable release in the bucket
	l.add(s.pinRelease(), binding, stage) // a rollback stays until the environment file changes
	first := []string{binding, pinning, stage}
	last := first
	for _, name := range s.brokenNames() {
		l.addon(name, failingStep(name+"/apply", s.skipped[name])) // it blocks the add-ons that need this one
	}
	for _, a := range s.targets() { // add-ons after those that they need
		l.addon(a.name, s.apply(a.name), slices.Concat(l.ends(a.needs), first)...) // server-side apply
		l.addon(a.name, s.ready(a.name))                                           // wait until its objects are ready
		l.hooks(a.name, s.hooks[a.name])                                           // what manifests can't do: a quorum, an unsealed Vault
		last = slices.Concat(last, l.last[a.name])
	}
	pruned := s.addPruneSteps(l, first)               // for each add-on, delete what earlier releases had and this one doesn't
	l.add(s.prune(), slices.Concat(last, pruned)...)  // and then the namespaces that they shared
	done := append(s.addRevokeSteps(l, first), prune) // for each add-on, delete the policies and roles that it gave up
	for _, step := range s.cleanups() {
		l.add(step, prune) // retire keys that no pod uses
		done = append(done, step.Name)
	}
	if len(s.brokenNames()) == 0 && (s.pinned == nil || len(s.skipped) == 0) {
		l.add(s.promote(), done...) // this release is now the current one
	}
	return l.steps
}

func failingStep(name string, err error) converge.Step {
	return converge.Step{Name: name, Plan: func(context.Context) (converge.Plan, error) { return converge.Plan{}, err }}
}

// Names of the steps that others depend on.
const (
	awsAccount     = "aws"
	infrastructure = "terraform"
	nodes          = "cluster/nodes"
	binding        = "cluster/binding"
	makeTokens     = "tokens"
	pinning        = "release/pin"
	stage          = "release/stage"
	prune          = "release/prune"
	promote        = "release/promote"
)

// target is an add-on that the steps apply.
type target struct {
	name    string
	needs   []string
	follows []string // as in chosen
}

// targets returns the add-ons of the environment, or those of the pinned release with
// the dependencies that they had then.
func (s *Session) targets() []target {
	all := []target{}
	if s.pinned != nil {
		for _, entry := range s.pinned.Index.Addons {
			if !s.isSkipped(entry.Name) {
				all = append(all, target{name: entry.Name, needs: entry.Rules.Needs})
			}
		}
		return all
	}
	for _, c := range s.addons {
		all = append(all, target{c.Name, c.Needs, c.follows})
	}
	return all
}

// cleanups returns the hooks' last steps. A pinned release has none: it may use what
// today's add-ons don't request. Nor has a run that skips add-ons, whose pods may use old keys.
func (s *Session) cleanups() []converge.Step {
	all := []converge.Step{}
	if s.pinned != nil || len(s.skipped) > 0 {
		return all
	}
	for _, a := range s.addons {
		for _, h := range s.hooks[a.Name] {
			all = append(all, h.Last...)
		}
	}
	return all
}

// cleanupNames returns the steps of add-ons that depend on other add-ons than those that they need.
func (s *Session) cleanupNames() []string {
	var names []string
	for _, step := range s.cleanups() {
		names = append(names, step.Name)
	}
	for _, name := range s.targetNames() {
		names = append(names, name+"/revoke")
	}
	return names
}

// list collects steps and knows the last ones of each add-on.
type list struct {
	steps []converge.Step
	last  map[string][]string // add-on → names of steps
}

// add appends a step. Dependencies that this environment's list doesn't have, such as
// Terraform's, are left out.
func (l *list) add(s converge.Step, after ...string) {
	s.After = slices.DeleteFunc(slices.Concat(s.After, after), func(name string) bool {
		return !slices.ContainsFunc(l.steps, func(one converge.Step) bool { return one.Name == name })
	})
	l.steps = append(l.steps, s)
}

// addon appends the next step of an add-on. It depends on the add-on's step before it,
// or, if it is the first one, on after.
func (l *list) addon(name string, s converge.Step, after ...string) {
	if l.last == nil {
		l.last = map[string][]string{}
	}
	if before, ok := l.last[name]; ok {
		after = before
	}
	l.add(s, after...)
	l.last[name] = []string{s.Name}
}

// hooks appends the steps of an add-on's hooks, each hook after the one before it. The
// steps of one hook name themselves which of them they depend on.
func (l *list) hooks(name string, hooks []*hook.Hook) {
	for _, h := range hooks {
		if len(h.Steps) == 0 {
			continue
		}
		before, ends := l.last[name], []string{}
		for _, step := range h.Steps {
			l.add(step, before...)
			ends = append(ends, step.Name)
		}
		l.last[name] = ends
	}
	for _, h := range hooks {
		for _, step := range h.Beside {
			l.add(step)
		}
		for _, step := range h.Trailing {
			l.add(step, l.last[name]...)
		}
	}
}

// ends names the last steps of add-ons.
func (l *list) ends(addons []string) []string {
	ends := []string{}
	for _, name := range addons {
		ends = append(ends, l.last[name]...)
	}
	return ends
}

// afterPrune names the steps after which an add-on is ready and has no old objects.
func (l *list) afterPrune(addon string) []string {
	return append(l.ends([]string{addon}), addon+"/prune")
}
