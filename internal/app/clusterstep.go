// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/store"
)

const nodesTimeout = 3 * time.Minute

// nodes waits until the API server answers and every node is ready; of a cluster
// that was there already, one.
func (s *Session) nodes() converge.Step {
	wait := func(ctx context.Context) error { return converge.Until(ctx, "the nodes", nodesTimeout, s.nodesReady) }
	return converge.Step{
		Name: nodes,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			done, pending, err := s.nodesReady(ctx)
			switch {
			case errors.Is(err, converge.ErrNotYet):
				return converge.Plan{}, err
			case err != nil:
				pending = err.Error()
			case done:
				return converge.Plan{}, nil
			}
			return converge.Plan{Changes: []converge.Change{{Subject: converge.Ref{Name: "nodes"}, Action: converge.Wait, Note: pending}}, Do: wait}, nil
		},
	}
}

func (s *Session) nodesReady(ctx context.Context) (done bool, pending string, err error) {
	cluster, err := s.cluster(ctx)
	if err != nil {
		return false, "", err
	}
	all, err := cluster.Nodes(ctx)
	if err != nil {
		return false, "", err
	}
	ready := 0
	for _, n := range all {
		if n.Ready {
			ready++
		} else {
			pending = n.Name + " " + n.Reason
		}
	}
	want := s.wantNodes()
	if want == 0 { // another kind of cluster: one node is enough
		return ready > 0 || len(all) == 0 && s.allowsNoNodes(ctx), cmp.Or(pending, "there is none"), nil
	}
	if len(all) < want {
		pending = fmt.Sprintf("%d of %d have joined", len(all), want)
	}
	return ready == len(all) && len(all) >= want, pending, nil
}

// bindingKey holds which cluster this environment belongs to.
const bindingKey = "cluster.json"

// binding ties the environment to the cluster's CA and the UID of its
// kube-system namespace, at its first apply; another cluster is refused.
func (s *Session) binding() converge.Step {
	return converge.Step{
		Name: binding,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			cluster, err := s.reachable(ctx)
			if err != nil {
				return converge.Plan{}, err
			}
			here, err := s.sameCluster(ctx, cluster)
			if errors.Is(err, store.ErrNotFound) {
				if err := s.notElsewhere(ctx, cluster); err != nil {
					return converge.Plan{}, err
				}
				change := converge.Change{Subject: converge.Ref{Kind: "environment", Name: s.Name()}, Action: converge.Create, Note: "bound to cluster " + here.UID}
				return converge.Plan{Changes: []converge.Change{change}, Do: func(ctx context.Context) error { return s.bind(ctx, here) }}, nil
			}
			return converge.Plan{}, err
		},
		PlanDestroy: func(ctx context.Context) (converge.Plan, error) {
			plan := converge.Plan{Do: func(ctx context.Context) error {
				s.lockFile.now.Cluster = ""
				return s.bucket.Delete(ctx, bindingKey)
			}}
			since, err := readBindingTime(ctx, s.bucket)
			if !since.IsZero() {
				plan.Changes = []converge.Change{{Subject: converge.Ref{Name: "binding to the cluster"}, Action: converge.Delete}}
			}
			return plan, err
		},
	}
}

func (s *Session) bind(ctx context.Context, cluster kube.Identity) error {
	data, err := json.Marshal(cluster)
	if err != nil {
		return fmt.Errorf("encoding the cluster's identity: %w", err)
	}
	_, err = s.bucket.PutNew(ctx, bindingKey, data)
	if errors.Is(err, store.ErrExists) {
		return fmt.Errorf("another run bound the environment: %w", converge.ErrStale)
	}
	if err == nil {
		s.lockFile.now.Cluster = cluster.UID
	}
	return err
}

// notElsewhere refuses a cluster that holds secrets of this environment although the
// store knows of no cluster: they were made with another store, and new ones would
// replace them under running servers.
func (s *Session) notElsewhere(ctx context.Context, cluster *kube.Cluster) error {
	selector := addon.LabelEnvironment + "=" + s.Name()
	found, err := cluster.FindSecret(ctx, selector)
	if err != nil || found.Name == "" {
		return err
	}
	return hint.With(fmt.Errorf("the cluster already has %s of the environment %s, which this store doesn't know", found, s.Name()),
		"use the store that it was created with (spec.store; without one, the same user and machine), or choose another name; if that store is lost, first delete what has the label %s", selector)
}

// sameCluster compares the cluster with the one that the environment is bound
// to; not bound yet is store.ErrNotFound. It gives the cluster's own identity.
func (s *Session) sameCluster(ctx context.Context, cluster *kube.Cluster) (kube.Identity, error) {
	here, err := cluster.Identity(ctx)
	if err != nil {
		return here, err
	}
	data, _, err := s.bucket.Get(ctx, bindingKey)
	if bound := s.lockFile.now.Cluster; errors.Is(err, store.ErrNotFound) && bound != "" && bound != here.UID {
		return here, hint.With(fmt.Errorf("%s is missing in the bucket, and %s names another cluster than the one that answers", bindingKey, s.lockFile.path),
			"restore the object; if the environment belongs to a new cluster, delete the line in that file")
	}
	if err != nil {
		return here, err
	}
	var bound kube.Identity
	if err := json.Unmarshal(data, &bound); err != nil {
		return here, fmt.Errorf("reading %s of the bucket: %w", bindingKey, err)
	}
	if bound != here {
		advice := "check spec.cluster (kubeconfig, context); nothing was changed on either cluster"
		if s.server != nil && s.local == nil {
			advice += fmt.Sprintf("; if the old cluster is gone, run `clusterup destroy %s --purge`, then create again", s.Name())
		}
		return here, hint.With(fmt.Errorf("this environment is bound to cluster %s, and the cluster that answers is %s", bound.UID, here.UID), "%s", advice)
	}
	return here, nil
}
