// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/kinds"
	"clusterup.dev/clusterup/internal/release"
)

// Teardown is the plan to delete all objects of an environment from its cluster, add-on by add-on.
type Teardown struct {
	cluster *kube.Cluster
	removal Removal
	addons  []string
	since   time.Time

	deletions []Deletion
	stays     []Stay
	retained  []kube.Ref // volumes
}

// PlanTeardown plans the deletion of the whole inventory, with the claims of its StatefulSets. addons are in the order
// of applying, and are removed in reverse, after those that only the inventory has. since is when the environment was
// bound to the cluster.
//
// It changes nothing. It returns an error with a hint if the API server refuses a deletion in a dry run.
func PlanTeardown(
	ctx context.Context, cluster *kube.Cluster, r Removal, addons []string, since time.Time,
) (*Teardown, error) {
	t := &Teardown{cluster: cluster, removal: r, addons: addons, since: since}
	refs := slices.Clone(r.Inventory.Refs)
	slices.SortStableFunc(refs, func(a, b release.Ref) int { return t.rank(a.Addon) - t.rank(b.Addon) })
	isListed := map[kube.Key]bool{}
	t.removal.Refs = nil
	for _, ref := range refs { // an object of several add-ons goes with the one that is removed last
		if !isListed[keyOf(ref)] {
			isListed[keyOf(ref)] = true
			t.removal.Refs = append(t.removal.Refs, ref)
		}
	}
	var err error
	if t.deletions, t.stays, err = t.decide(ctx, t.removal); err != nil {
		return nil, err
	}
	if err := t.addUnowned(ctx); err != nil {
		return nil, err
	}
	return t, t.dryRun(ctx)
}

// rank is the position of an add-on in the order of applying. Those that aren't listed share the last one.
func (t *Teardown) rank(addon string) int {
	if at := slices.Index(t.addons, addon); at >= 0 {
		return at
	}
	return len(t.addons)
}

// decide is PlanDeletions with the claims among the deletions.
func (t *Teardown) decide(ctx context.Context, r Removal) ([]Deletion, []Stay, error) {
	found, err := PlanDeletions(ctx, t.cluster, r)
	if err != nil {
		return nil, nil, err
	}
	for _, claim := range found.Claims {
		live, err := t.cluster.Get(ctx, claim.Ref)
		if err != nil {
			return nil, nil, err
		}
		// After an interrupted destroy, the claim's age can't be compared with that of its StatefulSet.
		hasSet := slices.ContainsFunc(found.Objects, func(d Deletion) bool { return d.Key() == keyOf(claim.Source) })
		if !hasSet && live != nil && live.GetCreationTimestamp().Unix() < t.since.Unix() {
			found.Stays = append(found.Stays, Stay{claim.Ref, claim.Source, "it is older than the environment"})
		} else {
			found.Objects = append(found.Objects, claim)
		}
	}
	return found.Objects, found.Stays, nil
}

// addUnowned names the objects of the inventory that exist without the environment's label.
func (t *Teardown) addUnowned(ctx context.Context) error {
	isDecided := t.deletedKeys()
	for _, stay := range t.stays {
		isDecided[stay.Key()] = true
	}
	for _, ref := range t.removal.Refs {
		if isDecided[keyOf(ref)] {
			continue
		}
		live, err := t.cluster.Get(ctx, kubeRef(ref))
		if err != nil {
			return err
		}
		if live != nil {
			t.stays = append(t.stays, Stay{kube.RefOf(live), ref, "this environment doesn't own it"})
		}
	}
	return nil
}

func (t *Teardown) deletedKeys() map[kube.Key]bool {
	keys := make(map[kube.Key]bool, len(t.deletions))
	for _, d := range t.deletions {
		keys[d.Key()] = true
	}
	return keys
}

// dryRun returns the first refusal of a deletion.
func (t *Teardown) dryRun(ctx context.Context) error {
	refusals := make([]error, len(t.deletions))
	err := kube.ForEach(ctx, t.deletions, func(ctx context.Context, i int, d Deletion) error {
		refusals[i] = t.cluster.CheckDelete(ctx, d.Ref)
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	for i, d := range t.deletions {
		if refusals[i] == nil {
			continue
		}
		message := strings.Join(strings.Fields(refusals[i].Error()), " ")
		advice := "change or repair the policy or webhook that refuses it, then run this again"
		if strings.Contains(message, "cannot delete resource") {
			if d.IsImplied {
				continue // a controller deletes it, with its own permissions
			}
			advice = "give the user of the kubeconfig the permission to delete it, then run this again"
		}
		isLifted, err := t.isLiftedBefore(ctx, d, message)
		if err != nil {
			return err
		}
		if !isLifted {
			return hint.With(fmt.Errorf("%s can't be deleted, so nothing was changed: %s", d.Ref, message), "%s", advice)
		}
	}
	return nil
}

// CheckEdits returns an error with a hint if the API server refuses, in a dry run, to edit a ConfigMap that one of the
// changes updates. Hooks remove their parts from ConfigMaps of others, such as the Corefile.
func (t *Teardown) CheckEdits(ctx context.Context, changes []converge.Change) error {
	for _, c := range changes {
		if c.Action != converge.Update || c.Subject.Kind != "ConfigMap" {
			continue
		}
		ref := kube.Ref{APIVersion: "v1", Kind: c.Subject.Kind, Namespace: c.Subject.Namespace, Name: c.Subject.Name}
		if err := t.cluster.CheckEdit(ctx, ref); err != nil {
			return hint.With(fmt.Errorf("%s can't be edited, so nothing was changed: %w", ref, err),
				"allow the user of the kubeconfig to patch it, then run this again")
		}
	}
	return nil
}

// isLiftedBefore reports whether the teardown deletes the webhook or policy that a refusal names before the refused
// object. An add-on's own webhook often has no server when the add-on is broken.
func (t *Teardown) isLiftedBefore(ctx context.Context, refused Deletion, message string) (bool, error) {
	for _, d := range t.deletions {
		distance := t.rank(d.Source.Addon) - t.rank(refused.Source.Addon)
		isEarlier := distance > 0 || distance == 0 && d.Stage() > refused.Stage()
		switch {
		case !isEarlier:
		case d.Kind == "ValidatingAdmissionPolicyBinding" && strings.Contains(message, "with binding '"+d.Name+"'"):
			return true, nil
		case d.Stage() == kinds.Webhooks:
			live, err := t.cluster.Get(ctx, d.Ref)
			if err != nil {
				return false, err
			}
			isNamed := func(webhook map[string]any) bool {
				return strings.Contains(message, "webhook "+strconv.Quote(fmt.Sprint(webhook["name"])))
			}
			if live != nil && slices.ContainsFunc(nestedMaps(live.Object, "webhooks"), isNamed) {
				return true, nil
			}
		}
	}
	return false, nil
}

// Plan returns the part of one add-on; for "", that of all add-ons that only the inventory has. Its notices say what
// stays. Its Do returns converge.ErrStale if the add-on has an object that the teardown didn't show.
func (t *Teardown) Plan(addon string) converge.Plan {
	rank := t.rank(addon)
	plan := converge.Plan{Do: func(ctx context.Context) error { return t.delete(ctx, rank) }}
	for _, d := range t.deletions {
		if t.rank(d.Source.Addon) == rank {
			plan.Changes = append(plan.Changes, d.Change())
		}
	}
	for _, stay := range t.stays {
		if t.rank(stay.Source.Addon) == rank {
			plan.Notices = append(plan.Notices, stay.String())
		}
	}
	return plan
}

// delete decides again, because a namespace can get objects of others while the question waits. It deletes what both
// decisions allow.
func (t *Teardown) delete(ctx context.Context, rank int) error {
	isKept, isShown := map[kube.Key]bool{}, map[string]bool{}
	for _, stay := range t.stays {
		isKept[stay.Key()] = true
	}
	for _, d := range t.deletions {
		isShown[d.UID] = true
	}
	r := t.removal
	r.Refs = slices.DeleteFunc(slices.Clone(r.Refs), func(ref release.Ref) bool {
		return t.rank(ref.Addon) != rank || isKept[keyOf(ref)]
	})
	if len(r.Refs) == 0 {
		return nil
	}
	deletions, stays, err := t.decide(ctx, r)
	if err != nil {
		return err
	}
	deletions = slices.DeleteFunc(deletions, func(d Deletion) bool { return isKept[d.Key()] && !d.IsImplied })
	if at := slices.IndexFunc(deletions, func(d Deletion) bool { return !isShown[d.UID] }); at >= 0 {
		return hint.With(fmt.Errorf("%w: it didn't show this %s", converge.ErrStale, deletions[at].Ref),
			"run this again: it shows a new plan and continues")
	}
	t.stays = append(t.stays, stays...)
	return Delete(ctx, t.cluster, deletions)
}
