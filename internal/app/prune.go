// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/deploy"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// addPruneSteps adds two steps for each add-on that was applied before, and returns the names of the second ones.
// ADDON/prune-access doesn't wait until the add-on is ready. A removed add-on is pruned after those that needed it.
func (s *Session) addPruneSteps(l *list, first []string) (names []string) {
	removed := s.removedAddons()
	for _, name := range s.knownAddons() {
		if !s.wasApplied(name) {
			continue
		}
		phase := func(wanted deploy.Phase) func(string, deploy.Phase) bool {
			return func(addon string, phase deploy.Phase) bool { return addon == name && phase == wanted }
		}
		access := deploy.PruneStep(name+"/prune-access", s.readPruning, phase(deploy.Access))
		if name != usersAddon { // pods need the binding that replaces an old one; people can wait for it
			access.After = []string{name + "/apply"}
		}
		l.add(access, first...)
		objects := deploy.PruneStep(name+"/prune", s.readPruning, phase(deploy.Objects))
		if slices.Contains(removed, name) {
			objects.After = s.stepsOfDependents(l, name)
		}
		l.add(objects, append(l.ends([]string{name}), access.Name)...)
		names = append(names, objects.Name)
	}
	return names
}

// needsAddon reports whether an add-on needs another one, or did when it was applied.
func (s *Session) needsAddon(name, need string) bool {
	return slices.Contains(s.appliedNeeds(name), need) ||
		slices.ContainsFunc(s.targets(), func(t target) bool { return t.name == name && slices.Contains(t.needs, need) })
}

// stepsOfDependents returns the steps after which no old object is left of the add-ons that need one.
func (s *Session) stepsOfDependents(l *list, need string) (steps []string) {
	for _, name := range slices.Concat(s.knownAddons(), s.brokenNames()) {
		if s.needsAddon(name, need) {
			steps = append(steps, l.afterPrune(name)...)
		}
	}
	return steps
}

// addRevokeSteps adds the steps that delete grants in Consul and Vault, and returns their names. A pinned release has
// none: it may use what today's add-ons don't request.
func (s *Session) addRevokeSteps(l *list, first []string) (names []string) {
	for _, server := range sortedKeys(s.hooks) {
		isInstalled := !s.isSkipped(server) || s.wasApplied(server)
		for _, h := range s.hooks[server] {
			if h.Revoke == nil || s.pinned != nil || !isInstalled {
				continue
			}
			after := first
			if !s.isSkipped(server) {
				after = slices.Concat(l.last[server], first)
			}
			for _, step := range s.revokeSteps(l, server, h) {
				l.add(step, after...)
				names = append(names, step.Name)
			}
		}
	}
	return names
}

// revokeSteps divides the grants of one server. SERVER/revoke-users has those of people, and waits for no other
// add-on. ADDON/revoke-SERVER waits until the add-on's old pods are gone. SERVER/revoke has the rest.
func (s *Session) revokeSteps(l *list, server string, h *hook.Hook) (steps []converge.Step) {
	clients := slices.DeleteFunc(s.knownAddons(), func(name string) bool { return !s.needsAddon(name, server) })
	if s.isSkipped(server) && len(clients) == 0 {
		return nil
	}
	ofPeople, ofRest := server+"/revoke-users", server+"/revoke"
	stepOf := func(g hook.Grant) string {
		switch {
		case g.Addon == "" && g.User != "" && !s.isSkipped(usersAddon):
			return ofPeople
		case g.Addon == "" && len(s.skipped) > 0: // it may be that of a skipped add-on
			return ""
		case g.IsLogin, g.Addon == usersAddon:
			return ofPeople
		case slices.Contains(clients, g.Addon):
			return g.Addon + "/revoke-" + server
		}
		return ofRest
	}
	var names []string
	add := func(name string, after ...string) {
		step := h.Revoke(func(g hook.Grant) bool { return stepOf(g) == name })
		step.Name, step.After = name, after
		steps, names = append(steps, step), append(names, name)
	}
	add(ofPeople)
	for _, client := range without(clients, []string{usersAddon}) {
		add(client+"/revoke-"+server, l.afterPrune(client)...)
	}
	if !s.isSkipped(server) {
		add(ofRest, slices.Concat(names, s.stepsOfDependents(l, server), l.afterPrune(server))...)
	}
	return steps
}

// prune is the step that deletes what no step of an add-on does.
func (s *Session) prune() converge.Step {
	return deploy.PruneStep(prune, s.readPruning, func(addon string, phase deploy.Phase) bool {
		return phase == deploy.Shared || !s.wasApplied(addon)
	})
}

func (s *Session) readPruning(ctx context.Context) (deploy.Pruning, error) {
	parts, err := s.wantedParts(ctx)
	if err != nil {
		return deploy.Pruning{}, err
	}
	inventory, err := s.appliedInventory(ctx)
	return s.newPruning(inventory, parts), err
}

func (s *Session) newPruning(inventory release.Inventory, wanted []release.Part) deploy.Pruning {
	return deploy.Pruning{
		Environment: s.Name(), Inventory: inventory, Wanted: wanted, IsSkipped: s.isSkipped, FindReceiver: s.findReceiver,
		Cluster: s.reachable, Library: s.library,
	}
}

// wantedParts returns the add-ons of the wanted release, or of its preview while tokens are
// missing: which objects there are doesn't depend on secrets.
func (s *Session) wantedParts(ctx context.Context) ([]release.Part, error) {
	want, err := s.rendered(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		p, err := s.previewed(ctx)
		return p.parts, err
	}
	if err != nil {
		return nil, err
	}
	return want.Parts, nil
}

func kubeRef(r release.Ref) kube.Ref {
	return kube.Ref{APIVersion: r.APIVersion, Kind: r.Kind, Namespace: r.Namespace, Name: r.Name}
}

// anyVersion returns a Ref with the API group only: an object is the same in all versions.
func anyVersion(r release.Ref) kube.Ref { return withoutVersion(kubeRef(r)) }

func withoutVersion(ref kube.Ref) kube.Ref {
	ref.APIVersion = ref.GVK().Group
	return ref
}

// some joins the first names and counts the others.
func some(names []string) string {
	const most = 5
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// notOurs returns an error for an object of another environment in the same cluster. All
// environments have the same field manager, so the API server reports no conflict.
func (s *Session) notOurs(live *unstructured.Unstructured) error {
	owner, labelled := live.GetLabels()[addon.LabelEnvironment]
	if !labelled || owner == s.Name() {
		return nil
	}
	return hint.With(fmt.Errorf("%s belongs to the environment %s in the same cluster", kube.RefOf(live), owner),
		"check spec.cluster; two environments with the same add-ons cannot share a cluster")
}
