// SPDX-License-Identifier: Apache-2.0

// Package deploy decides what a release changes in a cluster beyond applying its objects: which objects of earlier
// releases are deleted, in which order, and what would be lost.
package deploy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/release"
)

// Removal names the objects that an environment no longer wants.
type Removal struct {
	Environment string
	Library     *release.Library // for the manifests of the inventory; it needs no key
	Inventory   release.Inventory
	Refs        []release.Ref // of the inventory
	// Kept are the objects that the environment still wants; none for a destroy. Objects of the inventory that are
	// in neither list are taken to be deleted by another step.
	Kept []release.Ref
}

// Deletion is one object that is deleted.
type Deletion struct {
	kube.Ref             // with its UID
	Source   release.Ref // the one of Removal.Refs that it is, or that it belongs to
	Loss     string      // what would be lost; "" if the deletion is ordinary
	// IsImplied says that Kubernetes deletes the object with Source, so that it needs no request.
	IsImplied bool
}

// Change returns the line of a plan. It is destructive if there is a Loss, and its precondition is the UID.
func (d Deletion) Change() converge.Change {
	change := converge.Change{Subject: d.Subject(), Action: converge.Delete, Loss: d.Loss, Precondition: d.UID}
	if d.Loss != "" {
		change.Risk = converge.Destructive
	}
	if d.IsImplied {
		change.Note = "with " + kubeRef(d.Source).String()
	}
	return change
}

// Stay is an object that the environment no longer wants and that isn't deleted.
type Stay struct {
	kube.Ref
	Source release.Ref // as in Deletion
	Reason string
}

// String is "Namespace demo stays: " and the reason.
func (s Stay) String() string { return s.Ref.String() + " stays: " + s.Reason }

// Deletions is what a Removal means in a cluster. Objects that don't exist, or that lack the environment's label,
// are in none of the lists.
type Deletions struct {
	Objects []Deletion
	Stays   []Stay
	// Claims are those of the removed StatefulSets that Kubernetes retains, because their namespace stays.
	Claims []Deletion
}

// Delete deletes objects in the reverse order of applying, and waits until they are gone. An object that has
// another UID by now counts as gone.
func Delete(ctx context.Context, cluster *kube.Cluster, deletions []Deletion) error {
	var refs []kube.Ref
	for _, d := range deletions {
		if !d.IsImplied {
			refs = append(refs, d.Ref)
		}
	}
	return apply.Delete(ctx, cluster, refs)
}

// PlanDeletions decides which objects of a removal are deleted, and which stay. It only reads; its errors are those
// of the cluster and the bucket.
//
// A namespace or a CustomResourceDefinition stays if a kept object needs it, if it has another manager, or if it
// contains objects that are neither the environment's nor derived from them.
func PlanDeletions(ctx context.Context, cluster *kube.Cluster, r Removal) (Deletions, error) {
	p := &planner{Removal: r, cluster: cluster, live: map[kube.Key]*unstructured.Unstructured{}}
	if err := p.read(ctx); err != nil {
		return Deletions{}, err
	}
	for _, ref := range r.Refs {
		if live := p.live[keyOf(ref)]; live != nil && p.isLabelled(live) {
			if err := p.planObject(ctx, ref, live); err != nil {
				return Deletions{}, err
			}
		}
	}
	if err := p.planClaims(ctx); err != nil {
		return Deletions{}, err
	}
	return p.result, nil
}

// planner holds what PlanDeletions has read and decided so far.
type planner struct {
	Removal
	cluster   *kube.Cluster
	live      map[kube.Key]*unstructured.Unstructured // nil for objects that were read and don't exist
	manifests map[kube.Key]*unstructured.Unstructured // the latest of each object
	known     map[kube.Key]bool                       // the inventory
	kept      map[kube.Key]bool
	result    Deletions
}

// read reads the objects of the removal, and the manifests of the add-ons that it concerns.
func (p *planner) read(ctx context.Context) error {
	found := make([]*unstructured.Unstructured, len(p.Refs))
	err := kube.ForEach(ctx, p.Refs, func(ctx context.Context, i int, ref release.Ref) (err error) {
		found[i], err = p.cluster.Get(ctx, kubeRef(ref))
		return err
	})
	if err != nil {
		return err
	}
	var addons []string
	for i, ref := range p.Refs {
		p.live[keyOf(ref)] = found[i]
		addons = append(addons, ref.Addon)
	}
	if slices.ContainsFunc(p.Refs, isContainer) { // any add-on may have objects in it
		addons = p.Inventory.Addons()
	}
	manifests, err := p.Library.Manifests(ctx, p.Inventory, addons)
	p.manifests = make(map[kube.Key]*unstructured.Unstructured, len(manifests))
	for _, manifest := range manifests {
		p.manifests[kube.RefOf(manifest).Key()] = manifest
	}
	p.known, p.kept = keysOf(p.Inventory.Refs), keysOf(p.Kept)
	return err
}

func (p *planner) planObject(ctx context.Context, ref release.Ref, live *unstructured.Unstructured) error {
	var contents []*unstructured.Unstructured
	if isContainer(ref) {
		var reason string
		var err error
		if contents, reason, err = p.readContents(ctx, live); err != nil {
			return fmt.Errorf("reading what would be deleted with %s: %w", kube.RefOf(live), err)
		}
		if reason != "" {
			p.result.Stays = append(p.result.Stays, Stay{Ref: kube.RefOf(live), Source: ref, Reason: reason})
			return nil
		}
	}
	loss := findLoss(live, p.manifests[keyOf(ref)], p.Inventory.Origin(ref))
	p.result.Objects = append(p.result.Objects, Deletion{Ref: kube.RefOf(live), Source: ref, Loss: loss})
	for _, content := range contents {
		p.addImplied(ref, content)
	}
	return nil
}

// addImplied names an object that Kubernetes deletes with source, if something would be lost. Objects of the
// inventory have deletions of their own.
func (p *planner) addImplied(source release.Ref, object *unstructured.Unstructured) {
	ref := kube.RefOf(object)
	if p.known[ref.Key()] && p.isLabelled(object) || p.isDeleted(ref.UID) {
		return
	}
	if !isClaim(ref) && len(object.GetOwnerReferences()) > 0 {
		return // controllers copy annotations, and recreate what they own
	}
	if loss := findLoss(object, nil, release.Origin{}); loss != "" {
		p.result.Objects = append(p.result.Objects, Deletion{Ref: ref, Source: source, Loss: loss, IsImplied: true})
	}
}

func (p *planner) isDeleted(uid string) bool {
	return slices.ContainsFunc(p.result.Objects, func(d Deletion) bool { return d.UID == uid })
}

// readContents returns the objects in a namespace or of a CustomResourceDefinition, or the reason why it stays.
func (p *planner) readContents(
	ctx context.Context, live *unstructured.Unstructured,
) (contents []*unstructured.Unstructured, stays string, err error) {
	if at := slices.IndexFunc(p.Kept, func(kept release.Ref) bool { return contains(live, kept) }); at >= 0 {
		return nil, fmt.Sprintf("%s of add-on %s needs it", kubeRef(p.Kept[at]), p.Kept[at].Addon), nil
	}
	if manager := findOtherManager(live); manager != "" {
		return nil, manager + " manages it too", nil
	}
	switch {
	case kube.RefOf(live).IsCRD():
		contents, err = p.cluster.ListInstances(ctx, live)
	case slices.Contains([]string{"default", "kube-system", "kube-public", "kube-node-lease"}, live.GetName()):
		return nil, "it belongs to Kubernetes", nil
	default:
		contents, err = p.cluster.ListNamespace(ctx, live.GetName())
	}
	if apierrors.IsForbidden(err) {
		return nil, "the user of the kubeconfig may not list all that would go with it", nil
	}
	if err != nil {
		return nil, "", err
	}
	slices.SortFunc(contents, claimsFirst)
	var others []string
	for _, content := range contents {
		isRemoved, err := p.isRemoved(ctx, content)
		if err != nil {
			return nil, "", err
		}
		if !isRemoved {
			others = append(others, kube.RefOf(content).String())
		}
	}
	switch len(others) {
	case 0:
		return contents, "", nil
	case 1:
		return nil, others[0] + " is not of this environment and would go with it", nil
	}
	return nil, joinFirst(others) + " are not of this environment and would go with it", nil
}

// contains reports whether an object is in a live namespace, or of a live CustomResourceDefinition.
func contains(container *unstructured.Unstructured, ref release.Ref) bool {
	if kube.RefOf(container).IsNamespace() {
		return ref.Namespace == container.GetName()
	}
	group, _, _ := unstructured.NestedString(container.Object, "spec", "group")
	kind, _, _ := unstructured.NestedString(container.Object, "spec", "names", "kind")
	return keyOf(ref).Group == group && ref.Kind == kind
}

// findOtherManager returns a manager other than clusterup and Kubernetes itself, or "". Earlier versions labelled
// namespaces and definitions that existed before, so the label alone doesn't prove who created one.
func findOtherManager(live *unstructured.Unstructured) string {
	own := []string{kube.Manager, "kube-apiserver", controllerManager}
	for _, entry := range live.GetManagedFields() {
		if entry.Subresource == "" && !slices.Contains(own, entry.Manager) {
			return entry.Manager
		}
	}
	return ""
}

func (p *planner) isLabelled(live *unstructured.Unstructured) bool {
	return live.GetLabels()[addon.LabelEnvironment] == p.Environment
}

func claimsFirst(a, b *unstructured.Unstructured) int {
	rank := func(u *unstructured.Unstructured) int {
		if isClaim(kube.RefOf(u)) {
			return 0
		}
		return 1 + len(u.GetOwnerReferences())
	}
	return cmp.Or(rank(a)-rank(b), strings.Compare(kube.RefOf(a).String(), kube.RefOf(b).String()))
}

// joinFirst joins the first names and counts the others.
func joinFirst(names []string) string {
	const most = 8
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

func kubeRef(r release.Ref) kube.Ref {
	return kube.Ref{APIVersion: r.APIVersion, Kind: r.Kind, Namespace: r.Namespace, Name: r.Name}
}

func keyOf(r release.Ref) kube.Key { return kubeRef(r).Key() }

func keysOf(refs []release.Ref) map[kube.Key]bool {
	keys := make(map[kube.Key]bool, len(refs))
	for _, ref := range refs {
		keys[keyOf(ref)] = true
	}
	return keys
}

// isContainer reports whether other objects can't exist without the object.
func isContainer(r release.Ref) bool { return kubeRef(r).IsNamespace() || kubeRef(r).IsCRD() }
