// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"sync"

	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

const (
	// observedPrefix holds what the last run observed of objects, by cluster and add-on.
	observedPrefix = "observed/"
	// observedPurpose derives the key from the one for digests of releases.
	observedPurpose = "clusterup observed key v1"
)

func observedKey(cluster, addon string) string {
	return observedPrefix + cluster + "/" + addon + ".json"
}

// readObserved returns what the last run observed of an add-on's objects. It is nil if that
// can't be read: the plan then takes longer.
func (s *Session) readObserved(ctx context.Context, addon string) *apply.Observed {
	library, err := s.library(ctx)
	if err != nil {
		return nil
	}
	cluster, err := s.cluster(ctx)
	if err != nil {
		return nil
	}
	here, err := cluster.Identity(ctx)
	if err != nil {
		return nil
	}
	data, _, err := s.bucket.Get(ctx, observedKey(here.UID, addon))
	if errors.Is(err, store.ErrForged) {
		data = nil // the next one replaces it, unless it is foreign
	} else if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return apply.ReadObserved(data, here.UID, secret.NewString(secret.HMAC(library.Key, []byte(observedPurpose))))
}

// saveObserved stores what a plan observed, if this run may write. While all steps are planned, it leaves that to
// flushObserved, because the operator may decline the plan.
func (s *Session) saveObserved(ctx context.Context, addon string, plan *apply.Plan) {
	if observed := plan.Observed(); observed != nil && s.lease != nil {
		s.unsaved.Store(addon, observed)
		if s.planning.Load() == nil {
			s.writeObserved(ctx, addon)
		}
	}
}

// flushObserved stores what planning has observed.
func (s *Session) flushObserved(ctx context.Context) {
	var writes sync.WaitGroup
	for _, target := range s.targets() {
		writes.Go(func() { s.writeObserved(ctx, target.name) })
	}
	writes.Wait()
}

// writeObserved ignores errors, which only cost the next run time.
func (s *Session) writeObserved(ctx context.Context, addon string) {
	unsaved, _ := s.unsaved.LoadAndDelete(addon)
	if observed, ok := unsaved.(*apply.Observed); ok {
		key := observedKey(observed.Cluster, addon)
		_ = observed.Save(func(data []byte) error { return s.bucket.Put(ctx, key, data) })
	}
}

// deleteObserved deletes what was observed of a cluster that is gone.
func (s *Session) deleteObserved(ctx context.Context) error {
	entries, err := s.bucket.List(ctx, observedPrefix)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := s.bucket.Delete(ctx, e.Key); err != nil {
			return err
		}
	}
	return nil
}
