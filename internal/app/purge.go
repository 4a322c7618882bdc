// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"

	"clusterup.dev/clusterup/internal/store"
)

// planPurge plans the deletion of the environment's objects in the bucket, which must exist.
func (s *Session) planPurge(ctx context.Context) (*store.Purge, error) {
	if !s.hasStoredKey() {
		return s.s3.PlanPurge(ctx)
	}
	return s.s3.Signed(s.signingKey.Sign).PlanPurge(ctx)
}

// applyPurge deletes the planned objects and the lock file. The run lock stays until plan.DeleteLock.
func applyPurge(ctx context.Context, plan *store.Purge, lease *store.Lease, file *lockFile) error {
	if err := lease.Check(ctx); err != nil {
		return err
	}
	if err := file.forgetState(); err != nil {
		return err
	}
	return plan.Apply(ctx, lease, file.remove)
}
