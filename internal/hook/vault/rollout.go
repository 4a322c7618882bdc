// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"context"
	"fmt"
	"slices"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
)

// rolloutStep replaces outdated pods one at a time: those that don't serve first, then the
// standbys, then the active one, after it has handed over to a new one. Each new pod has to
// serve before the next one is replaced. An interrupted rollout continues with the pods that are left.
type rolloutStep struct{ v *Vault }

func (s rolloutStep) Plan(ctx context.Context) (plan converge.Plan, err error) {
	replicas, err := s.v.replicas(ctx)
	if err != nil {
		return plan, err
	}
	planned := map[string]bool{} // UIDs
	for _, r := range outdated(replicas) {
		note := "new revision; " + string(r.state)
		switch {
		case r.state == Active && len(replicas) > 1:
			note += ", hands over to another first"
		case r.state == Active:
			note += ", so Vault is away until the new pod is unsealed"
		}
		planned[r.pod.UID] = true
		plan.Changes = append(plan.Changes, converge.Change{Subject: converge.Ref{Kind: "Vault", Name: r.pod.Name}, Action: converge.Replace, Note: note})
	}
	plan.Do = func(ctx context.Context) error { return s.apply(ctx, planned) }
	return plan, nil
}

// outdated are the replicas to replace, in their order.
func outdated(replicas []replica) []replica {
	all := slices.DeleteFunc(slices.Clone(replicas), func(r replica) bool { return !r.pod.Outdated })
	rank := map[State]int{Standby: 1, Active: 2}
	slices.SortStableFunc(all, func(a, b replica) int { return rank[a.state] - rank[b.state] })
	return all
}

// apply replaces the pods of the plan. Another outdated pod makes the plan stale.
func (s rolloutStep) apply(ctx context.Context, planned map[string]bool) error {
	if !s.v.cfg.Settings.Auto() { // this run has to unseal the new pods
		c, err := s.v.CollectShares(ctx)
		if err == nil {
			err = c.Enough()
			c.Wipe()
		}
		if err != nil {
			return fmt.Errorf("before any pod is replaced: %w", err)
		}
	}
	alone, handedOver := s.v.cfg.Settings.Replicas == 1, false
	for {
		next, err := s.next(ctx)
		switch {
		case err != nil:
			return err
		case next.pod.UID == "":
			return nil
		case !planned[next.pod.UID]:
			return fmt.Errorf("the pods of Vault: %w", converge.ErrStale)
		case next.state == Active && !alone && handedOver:
			return hint.With(fmt.Errorf("%s is active again after it handed over, and its pod is to be replaced", next.pod.Name),
				"look at the logs of the others, which should have taken over, and run again: it continues from here")
		case next.state == Active && !alone:
			handedOver = true
			err = s.v.stepDown(ctx)
		default:
			converge.Progress(ctx, "replacing %s (%s)", next.pod.Name, next.state)
			err = s.replace(ctx, next.pod)
		}
		if err != nil {
			return err
		}
	}
}

// next waits until all other replicas serve and returns the next one to replace; without a
// UID when there is none.
func (s rolloutStep) next(ctx context.Context) (next replica, err error) {
	err = converge.Until(ctx, "all other replicas of Vault to serve", s.v.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		replicas, err := s.v.replicas(ctx)
		if err != nil {
			return false, "", err
		}
		left := outdated(replicas)
		if len(left) == 0 {
			next = replica{}
			return true, "", nil
		}
		next = left[0]
		for _, r := range replicas {
			if r.pod.Name != next.pod.Name && !r.serves() {
				return false, r.pod.Name + ": " + r.reason(), nil
			}
		}
		return true, "", nil
	})
	return next, err
}

// replace deletes a pod and returns when the new one and all others serve.
func (s rolloutStep) replace(ctx context.Context, pod hook.Pod) error {
	if err := s.v.cfg.Cluster.Delete(ctx, pod); err != nil {
		return fmt.Errorf("replacing %s: %w", pod.Name, err)
	}
	err := converge.Until(ctx, pod.Name+" to end and to come back", s.v.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		pods, err := s.v.cfg.Cluster.Pods(ctx)
		if err != nil {
			return false, "", err
		}
		at := slices.IndexFunc(pods, func(now hook.Pod) bool { return now.Name == pod.Name })
		return at >= 0 && pods[at].UID != pod.UID && pods[at].Running, "its pod does not run yet", nil
	})
	if err == nil {
		err = unsealStep(s).apply(ctx)
	}
	return hint.With(wrap(err, "the rollout stops"),
		"%s is the last pod that was replaced, and no other is until it serves; look with `kubectl -n %s describe pod %s`, correct it, or put the old configuration back, and run again: it continues from here",
		pod.Name, s.v.cfg.Namespace, pod.Name)
}
