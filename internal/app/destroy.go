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

	"clusterup.dev/clusterup/internal/checkout"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/deploy"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/localcluster"
	"clusterup.dev/clusterup/internal/status"
	"clusterup.dev/clusterup/internal/store"
)

// Destruction is the plan to destroy an environment.
type Destruction struct {
	// Planned is everything that Apply does, in its order.
	Planned []converge.Planned

	session  *Session
	purge    bool
	steps    []converge.Planned // the part of Planned that the runner applies
	teardown *deploy.Teardown   // nil if no objects are deleted one by one
	cluster  *kube.Cluster      // in which objects can remain; nil if there is none
	purging  *store.Purge       // nil without a purge, or without a store
	isGone   bool               // the cluster of a trial doesn't answer, or is another one
}

// PlanDestroy plans the removal of the environment, and returns an error if any part would be refused. It changes
// nothing. Tokens, releases and key shares stay in the bucket unless purge is set.
func (s *Session) PlanDestroy(ctx context.Context, purge bool) (_ *Destruction, err error) {
	if s.unverified != nil && !purge {
		return nil, hint.With(s.unverified,
			"name your private key with --identity FILE; if it is lost, delete everything with --purge")
	}
	d := &Destruction{session: s, purge: purge}
	if d.isGone, err = s.trialClusterGone(ctx, purge); err != nil {
		return nil, err
	}
	if s.s3 == nil && s.local == nil {
		if err := s.checkStoreLost(ctx); err != nil {
			return nil, err
		}
	}
	if d.steps, err = converge.PlanDestroy(ctx, d.listSteps()); err != nil {
		return nil, err
	}
	if d.teardown != nil {
		if err := d.teardown.CheckEdits(ctx, converge.Changes(d.steps)); err != nil {
			return nil, err
		}
	}
	if purge && s.s3 != nil {
		if d.purging, err = s.planPurge(ctx); err != nil {
			return nil, err
		}
	}
	last, err := d.planLast(ctx)
	if err != nil {
		return nil, err
	}
	d.Planned = append(slices.Clone(d.steps), converge.Planned{Step: converge.Step{Name: "cleanup"}, Plan: last})
	return d, nil
}

// listSteps returns the steps of the environment, with the parts of the teardown at their places.
func (d *Destruction) listSteps() []converge.Step {
	var steps []converge.Step
	for _, step := range d.session.steps() {
		if d.isGone && step.Name != infrastructure {
			continue
		}
		if addon, isApply := strings.CutSuffix(step.Name, "/apply"); isApply {
			step.PlanDestroy = d.planAddon(addon)
		}
		steps = append(steps, step)
		if step.Name == binding { // so it is planned before the add-ons, and applied after them
			steps = append(steps, converge.Step{Name: "cluster/objects", PlanDestroy: d.planTeardown})
		}
	}
	return append(steps, converge.Step{Name: "release/removed", PlanDestroy: d.planAddon("")})
}

// planTeardown plans the deletion of all objects, and so of what a cloud created for them. It returns the part for
// volumes. Nodes on this machine need no teardown, because they are removed as a whole.
func (d *Destruction) planTeardown(ctx context.Context) (none converge.Plan, err error) {
	s := d.session
	if s.local != nil {
		return none, nil
	}
	if d.cluster, err = s.boundCluster(ctx); err != nil {
		return none, err
	}
	if d.cluster == nil {
		d.cluster, _ = s.cluster(ctx) // if it answers, it may have what an earlier destroy left
		return none, nil
	}
	removal := deploy.Removal{Environment: s.Name(), Library: s.keyless()}
	if removal.Inventory, err = s.inventory(ctx); err != nil {
		return none, err
	}
	since, err := readBindingTime(ctx, s.bucket)
	if err != nil {
		return none, err
	}
	var addons []string
	for _, target := range s.targets() {
		addons = append(addons, target.name)
	}
	if d.teardown, err = deploy.PlanTeardown(ctx, d.cluster, removal, addons, since); err != nil {
		return none, err
	}
	return d.teardown.PlanVolumes(ctx, s.HasOwnCluster())
}

// readBindingTime returns when the environment was bound to its cluster; the zero time if it isn't bound.
func readBindingTime(ctx context.Context, bucket store.Bucket) (time.Time, error) {
	entries, err := bucket.List(ctx, bindingKey)
	for _, entry := range entries {
		if entry.Key == bindingKey {
			return entry.Modified, err
		}
	}
	return time.Time{}, err
}

func (d *Destruction) planAddon(name string) func(context.Context) (converge.Plan, error) {
	return func(context.Context) (converge.Plan, error) {
		if d.teardown == nil {
			return converge.Plan{}, nil
		}
		return d.teardown.Plan(name), nil
	}
}

// planLast shows what Apply deletes after the steps, when the run has no history and at last no lock.
func (d *Destruction) planLast(ctx context.Context) (plan converge.Plan, err error) {
	s := d.session
	add := func(kind, name, note, loss string) {
		plan.Changes = append(plan.Changes, converge.Change{
			Subject: converge.Ref{Kind: kind, Name: name}, Action: converge.Delete, Note: note,
			Risk: converge.Destructive, Loss: loss,
		})
	}
	if d.purging != nil {
		add("data in", s.s3.String(), status.Plural(len(d.purging.Deleted), "object")+" with all versions",
			"the environment's releases, tokens, key shares and snapshots")
		if kept := d.purging.Left(); kept != "" {
			plan.Notices = append(plan.Notices, kept)
		}
	}
	if d.purge && s.isEKS() {
		exists, err := s.sealKey.Exists(ctx)
		if err != nil {
			return plan, err
		}
		if exists {
			add("KMS key", s.SealKey(), "after a waiting period", "no snapshot of Vault can be restored without it")
		}
	}
	if s.local != nil {
		add("local cluster", s.Name(), "what this machine still has of it", "all its add-ons and volumes")
	}
	return plan, nil
}

// Apply destroys the environment as planned, closes the session, and returns one line about what is left. After an
// error, another destroy continues.
func (d *Destruction) Apply(ctx context.Context, observe func(converge.Event)) (string, error) {
	s := d.session
	end := s.begin(ctx, "", d.Planned)
	results, err := converge.Runner{Observe: observe}.Destroy(ctx, d.steps)
	if err != nil || !d.purge { // a purge deletes the history too
		end(ctx, results, err)
	}
	if err != nil {
		return "", err
	}
	if err := s.deleteObserved(ctx); err != nil {
		return "", fmt.Errorf("deleting what was observed of the cluster: %w", err)
	}
	if s.s3 != nil { // no work is left that an older checkout could undo
		if err := s.bucket.Delete(ctx, checkout.Key); err != nil {
			return "", fmt.Errorf("deleting the record of checkouts: %w", err)
		}
	}
	left := d.describeInfrastructure(ctx)
	if err := s.removeShell(); err != nil {
		return "", fmt.Errorf("removing the kubeconfig of `clusterup env`: %w", err)
	}
	stored, err := d.purgeStore(ctx, len(left) == 0)
	if err != nil {
		return "", err
	}
	switch {
	case s.local != nil || s.server != nil:
		err = s.leaveMachine(ctx, d.purge, d.purging)
	case d.purging != nil:
		err = d.purging.DeleteLock(s.base, s.lease)
		s.Close()
	default:
		s.Close()
	}
	left = slices.DeleteFunc(append(left, stored...), func(clause string) bool { return clause == "" })
	if d.isGone {
		return cmp.Or(strings.Join(left, "; "), "nothing is left on this machine") +
			"; if the cluster still exists, it keeps the add-ons", err
	}
	return cmp.Or(strings.Join(left, "; "), "nothing is left"), err
}

// describeInfrastructure returns clauses about what is left outside the bucket.
func (d *Destruction) describeInfrastructure(ctx context.Context) (left []string) {
	var stays []deploy.Stay
	var retained []kube.Ref
	if d.teardown != nil {
		stays, retained = d.teardown.Stays(), d.teardown.Retained()
	}
	// A module of the user's own may name a cluster that it didn't create.
	if d.cluster != nil && (!d.session.HasOwnCluster() || !d.session.isEKS() && d.cluster.Reachable(ctx) == nil) {
		remains, err := deploy.FindRemains(ctx, d.cluster, d.session.Name(), stays)
		if err != nil {
			left = append(left, "what the cluster keeps is unknown: "+err.Error())
		} else if len(remains) > 0 {
			left = append(left, "the cluster keeps "+deploy.Describe(remains))
		}
	}
	if len(retained) > 0 {
		left = append(left, "the data of "+deploy.Describe(retained)+" is retained")
	}
	for _, p := range d.steps {
		for _, c := range p.Plan.Changes {
			if p.Step.Name == infrastructure && c.Action != converge.Delete {
				left = append(left, c.Subject.String()+" stays, outside Terraform's state")
			}
		}
	}
	return left
}

// purgeStore applies the purge, if there is one, and returns clauses about the bucket and the KMS key. Some may be empty.
func (d *Destruction) purgeStore(ctx context.Context, isRestGone bool) ([]string, error) {
	const data = "tokens, releases and key shares stay in the bucket (--purge deletes them)"
	s := d.session
	switch {
	case s.s3 == nil:
		return nil, nil
	case !d.purge && s.isEKS():
		return []string{"the KMS key " + s.SealKey() + " stays, and " + data}, nil
	case !d.purge:
		return []string{data}, nil
	}
	if err := applyPurge(ctx, d.purging, s.lease, s.lockFile); err != nil || !s.isEKS() {
		return []string{d.purging.Left()}, err
	}
	deletion, err := s.sealKey.ScheduleDeletion(ctx)
	bucket := "the bucket is left, without data of this environment"
	if isRestGone {
		bucket = "only " + bucket
	}
	return []string{bucket, deletion, d.purging.Left()}, err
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
	s.say("the cluster of this trial is gone, so no object in it is deleted: %v", err)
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
