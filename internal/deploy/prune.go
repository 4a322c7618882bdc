// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// Pruning compares what was applied with the release of a run.
type Pruning struct {
	Environment string
	Inventory   release.Inventory
	Wanted      []release.Part
	// IsSkipped reports whether the run leaves an add-on as it is.
	IsSkipped func(addon string) bool
	// FindReceiver returns the skipped add-on to which an object may have moved, or "".
	FindReceiver func(release.Ref) string
	// Cluster and Library are called only if there is something to prune.
	Cluster func(context.Context) (*kube.Cluster, error)
	Library func(context.Context) (*release.Library, error)
}

// division is the inventory, by what happens to its objects.
type division struct {
	kept     []release.Ref // the wanted release, and what waits for a skipped add-on
	waiting  []release.Ref // of kept: those that the release lacks
	obsolete []release.Ref
}

func (p Pruning) divide() division {
	var d division
	for _, part := range p.Wanted {
		for _, object := range part.Objects {
			d.kept = append(d.kept, release.RefOf(part.Addon, object))
		}
	}
	wanted := keysOf(d.kept)
	for _, ref := range p.Inventory.Refs {
		switch {
		case wanted[keyOf(ref)]:
		case p.IsSkipped(ref.Addon), p.FindReceiver(ref) != "":
			d.kept, d.waiting = append(d.kept, ref), append(d.waiting, ref)
		default:
			d.obsolete = append(d.obsolete, ref)
		}
	}
	return d
}

// isNeeded reports whether a kept object is in a namespace, or of a CustomResourceDefinition.
func (d division) isNeeded(ref release.Ref) bool {
	return isContainer(ref) && slices.ContainsFunc(d.kept, func(kept release.Ref) bool { return mayContain(ref, kept) })
}

// isShared reports whether another add-on prunes objects in a namespace, or of a CustomResourceDefinition.
func (d division) isShared(ref release.Ref) bool {
	return isContainer(ref) && slices.ContainsFunc(d.obsolete, func(other release.Ref) bool {
		return other.Addon != ref.Addon && mayContain(ref, other)
	})
}

// mayContain is contains without the live object. The name of a definition has only the plural of its kind.
func mayContain(container, ref release.Ref) bool {
	if kubeRef(container).IsNamespace() {
		return ref.Namespace == container.Name
	}
	plural, group, _ := strings.Cut(container.Name, ".")
	return keyOf(ref).Group == group && strings.HasPrefix(plural, strings.TrimSuffix(strings.ToLower(ref.Kind), "y"))
}

// Retained returns the objects that the release lacks and that a later run has to prune.
func (p Pruning) Retained() []release.Ref {
	d := p.divide()
	return slices.Concat(d.waiting, filter(d.obsolete, d.isNeeded))
}

// Phase is a part of the objects that are pruned.
type Phase int

// Each object is in one phase.
const (
	Access  Phase = iota // ServiceAccounts and RBAC, except those of pods that are about to end
	Objects              // the others of an add-on
	Shared               // namespaces and definitions in which other add-ons prune too
)

// PruneStep returns a step that deletes the objects for whose add-on and phase picks returns true. read may return
// converge.ErrNotYet. The step fails with converge.ErrStale if an object has to stay that it had planned to delete.
func PruneStep(
	name string, read func(context.Context) (Pruning, error), picks func(addon string, phase Phase) bool,
) converge.Step {
	step := &pruneStep{read: read, picks: picks, planned: map[string]bool{}}
	return converge.Step{Name: name, Plan: func(ctx context.Context) (converge.Plan, error) {
		shown, err := step.plan(ctx)
		shown.Do = func(ctx context.Context) error { return step.apply(ctx, shown.Changes) }
		return shown, err
	}}
}

type pruneStep struct {
	read    func(context.Context) (Pruning, error)
	picks   func(addon string, phase Phase) bool
	planned map[string]bool // the UIDs of the deletions in all its plans
}

// apply plans once more, because the UID of a namespace says nothing about what is in it.
func (s *pruneStep) apply(ctx context.Context, shown []converge.Change) error {
	fresh, err := s.plan(ctx)
	if err != nil {
		return err
	}
	if unshown := converge.Uncovered(shown, fresh.Changes); len(unshown) > 0 {
		return fmt.Errorf("%w: it didn't show this: delete %s", converge.ErrStale, unshown[0].Subject)
	}
	return fresh.Apply(ctx)
}

func (s *pruneStep) plan(ctx context.Context) (converge.Plan, error) {
	var plan converge.Plan
	p, err := s.read(ctx)
	if err != nil {
		return plan, err
	}
	d := p.divide()
	for _, ref := range d.waiting {
		if !p.IsSkipped(ref.Addon) && s.picks(ref.Addon, Objects) {
			reason := "it may have moved to add-on " + p.FindReceiver(ref) + ", which this run doesn't apply"
			plan.Notices = append(plan.Notices, Stay{Ref: kubeRef(ref), Reason: reason}.String())
		}
	}
	removal, err := s.pickRemoval(ctx, p, d)
	if err != nil || len(removal.Refs) == 0 {
		return plan, err
	}
	cluster, err := p.Cluster(ctx)
	if err != nil {
		return plan, err
	}
	found, err := PlanDeletions(ctx, cluster, removal)
	if err != nil {
		return plan, err
	}
	for _, stay := range found.Stays {
		if s.planned[stay.UID] {
			return plan, fmt.Errorf("%w: %s", converge.ErrStale, stay)
		}
		plan.Notices = append(plan.Notices, stay.String())
	}
	for _, claim := range found.Claims {
		plan.Notices = append(plan.Notices, fmt.Sprintf("%s is not deleted with %s", claim.Ref, kubeRef(claim.Source)))
	}
	for _, deletion := range found.Objects {
		s.planned[deletion.UID] = true
	}
	plan.Changes = p.describe(found.Objects)
	plan.Do = func(ctx context.Context) error { return Delete(ctx, cluster, found.Objects) }
	return plan, nil
}

// pickRemoval returns the obsolete objects that are this step's.
func (s *pruneStep) pickRemoval(ctx context.Context, p Pruning, d division) (Removal, error) {
	removal := Removal{Environment: p.Environment, Inventory: p.Inventory, Kept: d.kept}
	candidates := filter(d.obsolete, func(ref release.Ref) bool {
		switch {
		case p.Inventory.Origin(ref).Retained && d.isNeeded(ref): // an earlier run has said that it stays
			return false
		case d.isShared(ref):
			return s.picks(ref.Addon, Shared)
		}
		return s.picks(ref.Addon, Objects) || grantsAccess(ref) && s.picks(ref.Addon, Access)
	})
	if len(candidates) == 0 {
		return removal, nil
	}
	var err error
	if removal.Library, err = p.Library(ctx); err != nil {
		return removal, err
	}
	var addons []string
	for _, ref := range filter(candidates, grantsAccess) {
		addons = append(addons, ref.Addon)
	}
	manifests, err := removal.Library.Manifests(ctx, p.Inventory, addons)
	ofPods := findAccessOfEndingPods(manifests, p.Wanted)
	removal.Refs = filter(candidates, func(ref release.Ref) bool {
		switch {
		case !grantsAccess(ref):
			return true
		case ofPods[keyOf(ref)]:
			return s.picks(ref.Addon, Objects)
		}
		return s.picks(ref.Addon, Access)
	})
	return removal, err
}

// smallAddon is up to how many objects an add-on can lose any number of them without consent.
const smallAddon = 3

// describe returns the changes with their reasons. Losing more than half of an add-on's objects is destructive,
// because a mistake in a condition is the likely cause.
func (p Pruning) describe(deletions []Deletion) []converge.Change {
	lost := map[string]int{}
	for _, d := range filter(deletions, p.isCounted) {
		lost[d.Source.Addon]++
	}
	changes := make([]converge.Change, len(deletions))
	for i, d := range deletions {
		addon := d.Source.Addon
		if all, _ := p.Inventory.Had(addon); d.Loss == "" && p.isCounted(d) && all > smallAddon && 2*lost[addon] > all {
			d.Loss = fmt.Sprintf("%d of the %d objects of add-on %s would be deleted, which is more than half",
				lost[addon], all, addon)
		}
		changes[i] = d.Change()
		switch origin := p.Inventory.Origin(d.Source); {
		case d.IsImplied:
		case !origin.Current && !origin.Retained:
			changes[i].Note = "from an attempt that died"
		case !p.hasAddon(addon):
			changes[i].Note = "add-on " + addon + " was removed"
		default:
			changes[i].Note = "no longer in the release"
		}
	}
	return changes
}

// isCounted reports whether a deletion counts towards the half of an add-on. Revoking access never waits for a flag.
func (p Pruning) isCounted(d Deletion) bool {
	_, isCurrent := p.Inventory.Had(d.Source.Addon)
	return !d.IsImplied && !grantsAccess(d.Source) && p.hasAddon(d.Source.Addon) &&
		(p.Inventory.Origin(d.Source).Current || !isCurrent)
}

func (p Pruning) hasAddon(name string) bool {
	return slices.ContainsFunc(p.Wanted, func(part release.Part) bool { return part.Addon == name })
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !keep(one) })
}
