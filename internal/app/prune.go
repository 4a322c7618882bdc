// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/release"
)

// prunePlan is the plan of the prune step.
type prunePlan struct {
	deletions  []deletion
	overBudget []string // add-ons that would lose too many of their objects, as messages
	remaining  []string // objects that stay in the cluster although the release lacks them, as messages
}

// deletion is one object to delete.
type deletion struct {
	kube.Ref
	reason      string
	isProtected bool
}

// prune is the step that deletes objects of earlier releases, and of interrupted runs, that
// this release lacks.
func (s *Session) prune() converge.Step {
	return converge.Step{
		Name: prune,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			p, err := s.planPrune(ctx)
			if err != nil {
				return converge.Plan{}, err
			}
			plan := converge.Plan{Notices: p.remaining, Do: func(ctx context.Context) error { return s.deletePruned(ctx, p) }}
			for _, d := range p.deletions {
				change := converge.Change{Subject: d.Subject(), Action: converge.Delete, Note: d.reason, Precondition: d.UID}
				switch {
				case d.isProtected:
					change.Risk, change.Loss = converge.Destructive, "its data"
				case len(p.overBudget) > 0:
					change.Risk, change.Loss = converge.Destructive, strings.Join(p.overBudget, "; ")
				}
				plan.Changes = append(plan.Changes, change)
			}
			return plan, nil
		},
	}
}

func (s *Session) deletePruned(ctx context.Context, p prunePlan) error {
	cluster, err := s.cluster(ctx)
	if err != nil {
		return err
	}
	refs := make([]kube.Ref, 0, len(p.deletions))
	for _, d := range p.deletions {
		refs = append(refs, d.Ref)
	}
	return apply.Delete(ctx, cluster, refs)
}

// planPrune finds the objects of the inventory that the wanted release lacks and that still
// exist.
func (s *Session) planPrune(ctx context.Context) (prunePlan, error) {
	parts, err := s.wantedParts(ctx)
	if err != nil {
		return prunePlan{}, err
	}
	inventory, err := s.inventory(ctx)
	if err != nil {
		return prunePlan{}, err
	}
	wanted, addons := map[kube.Ref]bool{}, map[string]bool{}
	for _, part := range parts {
		addons[part.Addon] = true
		for _, o := range part.Objects {
			wanted[anyVersion(release.RefOf(part.Addon, o))] = true
		}
	}
	missing := slices.DeleteFunc(slices.Clone(inventory.Refs), func(r release.Ref) bool { return wanted[anyVersion(r)] })
	if len(missing) == 0 {
		return prunePlan{}, nil // without a request to the cluster
	}
	cluster, err := s.reachable(ctx)
	if err != nil {
		return prunePlan{}, err
	}
	existing, remaining, err := s.alive(ctx, cluster, missing)
	if err != nil {
		return prunePlan{}, err
	}
	p := prunePlan{remaining: remaining}
	lost := map[string]int{} // objects by add-on
	for i, ref := range existing {
		if ref.Name == "" {
			continue
		}
		addon, origin := missing[i].Addon, inventory.Origin(missing[i])
		p.deletions = append(p.deletions, deletion{Ref: ref, reason: pruneReason(addon, addons[addon], origin), isProtected: isProtected(ref.Kind, origin)})
		if _, isCurrent := inventory.Had(addon); addons[addon] && (origin.Current || !isCurrent) && !grantsAccess(ref.Kind) {
			lost[addon]++
		}
	}
	p.overBudget = findOverBudget(lost, inventory.Had)
	return p, nil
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

// isProtected reports whether deleting an object needs --allow-prune: data could be lost, or
// its add-on says so.
func isProtected(kind string, origin release.Origin) bool {
	kinds := []string{"Namespace", "CustomResourceDefinition", "PersistentVolumeClaim", "PersistentVolume"}
	return slices.Contains(kinds, kind) || origin.Tokens || origin.Protect
}

func pruneReason(addon string, hasAddon bool, origin release.Origin) string {
	switch {
	case !origin.Current:
		return "from an attempt that died"
	case !hasAddon:
		return "add-on " + addon + " was removed"
	}
	return "no longer in the release"
}

// grantsAccess reports whether objects of a kind only grant permissions. Revoking them loses
// no data and must not wait for a flag.
func grantsAccess(kind string) bool {
	return slices.Contains([]string{"ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"}, kind)
}

// findOverBudget returns a message for each add-on that would lose more than half of its
// objects. Add-ons with up to three objects don't count, nor those that were removed from the
// environment file.
func findOverBudget(lost map[string]int, had func(addon string) (n int, current bool)) []string {
	const smallAddon = 3
	messages := []string{}
	for _, addon := range slices.Sorted(maps.Keys(lost)) {
		all, _ := had(addon)
		if n := lost[addon]; all > smallAddon && 2*n > all {
			messages = append(messages, fmt.Sprintf("%d of the %d objects of add-on %s would be deleted, which is more than half", n, all, addon))
		}
	}
	return messages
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

// deletable reports whether an object of a release may be deleted. It needs this
// environment's label. A namespace or a CustomResourceDefinition stays if it has another
// manager, or a definition if objects of it belong to others; then stays is the reason.
func (s *Session) deletable(ctx context.Context, cluster *kube.Cluster, live *unstructured.Unstructured) (may bool, stays string, err error) {
	if live.GetLabels()[addon.LabelEnvironment] != s.Name() {
		return false, "", nil
	}
	isDefinition := live.GetKind() == "CustomResourceDefinition"
	if !isDefinition && live.GetKind() != "Namespace" {
		return true, "", nil
	}
	if manager := sharedWith(live); manager != "" {
		return false, fmt.Sprintf("%s stays: %s manages it too", kube.RefOf(live), manager), nil
	}
	if !isDefinition {
		return true, "", nil
	}
	theirs, err := cluster.FindInstance(ctx, live, addon.LabelEnvironment+"!="+s.Name())
	if err == nil && theirs.Name != "" {
		return false, fmt.Sprintf("%s stays: %s is not of this environment and would go with it", kube.RefOf(live), theirs), nil
	}
	return err == nil, "", err
}

// sharedWith returns a manager other than clusterup and Kubernetes itself, or "".
func sharedWith(live *unstructured.Unstructured) string {
	own := []string{kube.Manager, "kube-apiserver", "kube-controller-manager"}
	for _, entry := range live.GetManagedFields() {
		if entry.Subresource == "" && !slices.Contains(own, entry.Manager) {
			return entry.Manager
		}
	}
	return ""
}

// alive returns, for each of refs, the object in the cluster that may be deleted, with its UID,
// so that a later object of that name isn't deleted. stays has a line for each object of this
// environment that can't be deleted.
func (s *Session) alive(ctx context.Context, cluster *kube.Cluster, refs []release.Ref) (found []kube.Ref, stays []string, err error) {
	found, lines := make([]kube.Ref, len(refs)), make([]string, len(refs))
	err = kube.ForEach(ctx, refs, func(ctx context.Context, i int, r release.Ref) error {
		live, err := cluster.Get(ctx, kubeRef(r))
		if err != nil || live == nil {
			return err
		}
		may, line, err := s.deletable(ctx, cluster, live)
		if lines[i] = line; may {
			found[i] = kube.RefOf(live)
		}
		return err
	})
	return found, slices.DeleteFunc(lines, func(line string) bool { return line == "" }), err
}
