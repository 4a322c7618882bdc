// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"clusterup.dev/clusterup/internal/checkout"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/internal/terraform"
)

// bucketOwner is what the environment's objects record.
func (a *App) bucketOwner() store.Owner {
	return store.Owner{Environment: a.Name(), HasTerraform: a.env.Spec.Cluster.Terraform != nil}
}

// checkKeys refuses a foreign object at a key that a run may have to write.
func (s *Session) checkKeys(ctx context.Context) error {
	if s.s3 == nil {
		return nil
	}
	keys := append(release.FixedKeys(), bindingKey, checkout.Key)
	if s.bucketOwner().HasTerraform {
		keys = append(keys, terraform.StateKey, terraform.LockKey)
	}
	if !s.hasStoredKey() { // later, planning reads the tokens
		for _, spec := range s.allSpecs() {
			keys = append(keys, spec.FirstKey())
		}
	}
	return store.ForEach(ctx, keys, func(ctx context.Context, _ int, key string) error {
		return s.s3.CheckOwner(ctx, key)
	})
}

// checkBucketConflicts refuses the whole plan if a step needs the key of a foreign object.
func (s *Session) checkBucketConflicts(ctx context.Context, planned []converge.Planned) error {
	for _, p := range planned {
		if errors.Is(p.Err, store.ErrForeign) {
			return p.Err
		}
	}
	if !slices.ContainsFunc(planned, converge.Planned.Pending) {
		return nil
	}
	return s.checkKeys(ctx)
}

// checkServer refuses an S3 server on which the run lock doesn't work. An environment that is already on such a
// server can still be destroyed.
func (s *Session) checkServer(ctx context.Context) error {
	err := s.s3.CheckServer(ctx, s.lease)
	switch {
	case err == nil:
		return nil
	case !errors.Is(err, store.ErrUnsuitable):
	case s.mode == removing:
		s.say("warning: %v", err)
		return nil
	default:
		if err := s.s3.Abandon(s.base, s.lease); err != nil {
			s.say("the run lock could not be released: %v", err)
		}
	}
	return fmt.Errorf("check the store %s: %w", s.s3, err)
}
