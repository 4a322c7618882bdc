// SPDX-License-Identifier: Apache-2.0

package terraform

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/store"
)

// InterruptedKey is the key in the bucket that records the last interrupted apply.
const InterruptedKey = "terraform/interrupted.json"

// interruption tells two kinds of tainted resources apart. Terraform taints what it was creating when it is interrupted;
// that was never in use, and the next run replaces it without consent. Any other tainted resource may have data.
type interruption struct {
	State    string   `json:"state"`    // SHA-256 of the state that the apply left; the record is valid for no other
	Creating []string `json:"creating"` // addresses
}

// recordInterruption is called after ctx has ended. A killed run needs no record, because it stores no state.
func (t *Terraform) recordInterruption(ctx context.Context, p Plan) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	var record interruption
	for _, c := range p.Changes {
		if c.Action == converge.Create || c.Action == converge.Replace && !c.IsDestructive() {
			record.Creating = append(record.Creating, c.Subject.Name)
		}
	}
	if len(record.Creating) == 0 {
		return nil
	}
	if record.State, err = t.digestState(ctx); err != nil {
		return err
	}
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return t.config.Bucket.Put(ctx, InterruptedKey, text)
}

// readInterrupted returns the addresses that an interrupted apply was creating, unless the state has changed since.
func (t *Terraform) readInterrupted(ctx context.Context) ([]string, error) {
	text, _, err := t.config.Bucket.Get(ctx, InterruptedKey)
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrForged) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var record interruption
	if err := json.Unmarshal(text, &record); err != nil {
		return nil, fmt.Errorf("read %s: %w", InterruptedKey, err)
	}
	if state, err := t.digestState(ctx); err != nil || state != record.State {
		return nil, err
	}
	return record.Creating, nil
}

func (t *Terraform) digestState(ctx context.Context) (string, error) {
	state, _, err := t.config.Bucket.Get(ctx, StateKey)
	return fmt.Sprintf("%x", sha256.Sum256(state)), err
}
