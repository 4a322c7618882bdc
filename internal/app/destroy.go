// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/localcluster"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/store"
)

// Destroy removes the environment, the last step first, and returns a sentence about what is
// left. Tokens, releases and key shares stay in the bucket unless purge is set.
func (s *Session) Destroy(ctx context.Context, purge bool, observe func(converge.Event)) (string, error) {
	if s.unverified != nil && !purge {
		return "", hint.With(s.unverified, "name your private key with --identity FILE; if it is lost, delete everything with --purge")
	}
	if s.terraform != nil {
		if _, err := s.terraform.PlanDestroy(ctx); err != nil {
			return "", err
		}
	}
	var purging *store.Purge
	if purge && s.s3 != nil {
		var err error
		if purging, err = s.planPurge(ctx); err != nil {
			return "", err
		}
	}
	end := s.begin(ctx, "", nil)
	var results []converge.Result
	gone, err := s.trialClusterGone(ctx, purge)
	if err == nil && s.s3 == nil && s.local == nil {
		err = s.checkStoreLost(ctx)
	}
	if err == nil && !gone {
		results, err = converge.Runner{Observe: observe}.Destroy(ctx, s.steps())
	}
	if err != nil || !purge { // a purge deletes the history too
		end(ctx, results, err)
	}
	if err != nil {
		return "", err
	}
	if err := s.deleteObserved(ctx); err != nil {
		return "", fmt.Errorf("deleting what was observed of the cluster: %w", err)
	}
	if err := s.removeShell(); err != nil {
		return "", fmt.Errorf("removing the kubeconfig of `clusterup env`: %w", err)
	}
	left := "tokens, releases and key shares stay in the bucket (--purge deletes them)"
	switch {
	case s.s3 == nil:
		left = "nothing is left"
	case purge:
		if err := applyPurge(ctx, purging, s.lease, s.lockFile); err != nil {
			return "", err
		}
		left = cmp.Or(purging.Left(), "nothing is left")
	}
	switch {
	case !s.isEKS():
	case purge:
		deletion, err := s.sealKey.ScheduleDeletion(ctx)
		if err != nil {
			return "", err
		}
		left = strings.TrimSuffix("only the bucket is left, without data of this environment; "+deletion, "; ")
		left = strings.TrimSuffix(left+"; "+purging.Left(), "; ")
	default:
		left = "the KMS key " + s.SealKey() + " stays, and " + left
	}
	if s.local != nil || s.server != nil {
		return left, s.leaveMachine(ctx, purge, purging)
	}
	if purging != nil {
		if err := purging.DeleteLock(s.base, s.lease); err != nil {
			return "", err
		}
	}
	s.Close()
	return left, nil
}

// trialClusterGone reports whether only the store on this machine is left to purge, because
// the existing cluster no longer answers or was created again.
func (s *Session) trialClusterGone(ctx context.Context, purge bool) (bool, error) {
	if !purge || s.server == nil || s.local != nil {
		return false, nil
	}
	cluster, err := s.reachable(ctx)
	if err == nil {
		_, err = s.sameCluster(ctx, cluster)
	}
	if err == nil || errors.Is(err, store.ErrNotFound) || ctx.Err() != nil {
		return false, ctx.Err()
	}
	s.say("the cluster of this trial is gone, so only its store is deleted: %v", err)
	return true, nil
}

// checkStoreLost returns an error if an existing cluster has objects of this environment
// although there is no store. A cluster that doesn't answer has nothing that could be removed.
func (s *Session) checkStoreLost(ctx context.Context) error {
	cluster, err := s.cluster(ctx)
	if err != nil {
		return ctx.Err()
	}
	return s.notElsewhere(ctx, cluster)
}

// leaveMachine removes everything of the environment from this machine while the run lock is still held, and then stops
// the local store, which has the lock. A purge deletes the store, unless it has foreign objects.
func (s *Session) leaveMachine(ctx context.Context, purge bool, purging *store.Purge) error {
	if s.local != nil { // Terraform's module has done this already, unless its state was empty
		if err := localcluster.Remove(ctx, *s.local); err != nil {
			return err
		}
	}
	hasForeign := purging != nil && len(purging.Kept) > 0
	if hasForeign {
		if err := purging.DeleteLock(s.base, s.lease); err != nil {
			return err
		}
		s.say("the S3 server's data stay in %s: delete that folder if you don't need them",
			localcluster.StoreFolder(*cmp.Or(s.server, s.local)))
	}
	s.Close()
	ctx = s.base // the lease has ended
	machine := *cmp.Or(s.server, s.local)
	if purge && !hasForeign {
		return localcluster.PurgeStore(ctx, machine)
	}
	return errors.Join(localcluster.RememberFile(machine, ""), localcluster.StopStore(ctx, machine))
}

// removeObjects deletes the objects of some add-ons, and so what a cloud created for them. It
// has nothing to do for nodes on this machine, which are removed as a whole.
func (s *Session) removeObjects(ctx context.Context, of func(addon string) bool) error {
	if s.local != nil {
		return nil
	}
	cluster, err := s.boundCluster(ctx)
	if cluster == nil || err != nil {
		return err
	}
	inventory, err := s.inventory(ctx)
	if err != nil {
		return err
	}
	theirs := slices.DeleteFunc(slices.Clone(inventory.Refs), func(r release.Ref) bool { return !of(r.Addon) })
	refs, stays, err := s.alive(ctx, cluster, theirs)
	if err != nil {
		return err
	}
	for _, line := range stays {
		s.say("%s", line)
	}
	refs = slices.DeleteFunc(refs, func(r kube.Ref) bool { return r.Name == "" })
	return apply.Delete(ctx, cluster, refs)
}

// boundCluster returns the environment's cluster, or nil if nothing was ever applied to it. It returns an error if the cluster
// can't be reached, because volumes and load balancers would stay and cost money.
func (s *Session) boundCluster(ctx context.Context) (*kube.Cluster, error) {
	cluster, err := s.cluster(ctx)
	if err == nil {
		_, err = s.sameCluster(ctx, cluster)
		if errors.Is(err, store.ErrNotFound) {
			return nil, nil //nolint:nilnil // never bound
		}
		return cluster, err
	}
	if _, _, missing := s.bucket.Get(ctx, bindingKey); errors.Is(missing, store.ErrNotFound) {
		return nil, nil //nolint:nilnil // never bound
	}
	return nil, hint.With(fmt.Errorf("the cluster has objects of this environment, and can't be reached: %v", err), //nolint:errorlint // it isn't "not yet"
		"make it reachable, because its volumes and load balancers would stay and cost money; if it is gone for good, delete %s from the bucket", bindingKey)
}

const volumesTimeout = 5 * time.Minute

// awaitVolumes returns when a cluster that Terraform created has no volumes that a cloud would keep without it.
func (s *Session) awaitVolumes(ctx context.Context) error {
	if !s.HasOwnCluster() || s.local != nil {
		return nil
	}
	cluster, err := s.boundCluster(ctx)
	if cluster == nil || err != nil {
		return err
	}
	err = converge.Until(ctx, "the deletion of volumes", volumesTimeout, func(ctx context.Context) (bool, string, error) {
		volumes, err := cluster.List(ctx, schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolume"})
		for _, v := range volumes {
			if policy, _, _ := unstructured.NestedString(v.Object, "spec", "persistentVolumeReclaimPolicy"); policy == "Delete" {
				claim, _, _ := unstructured.NestedStringMap(v.Object, "spec", "claimRef")
				return false, fmt.Sprintf("%s of the claim %s/%s", v.GetName(), claim["namespace"], claim["name"]), nil
			}
		}
		return err == nil, "", err
	})
	if err != nil {
		return hint.With(err, "delete the claim, or set the volume's reclaim policy to Retain to keep it; then run this again")
	}
	return nil
}
