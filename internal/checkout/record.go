// SPDX-License-Identifier: Apache-2.0

package checkout

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/store"
)

// Key is the object in the bucket that holds the Record.
const Key = "checkouts.json"

// maxSuperseded is how many earlier values of each input are kept.
const maxSuperseded = 100

// Record says which value of each input was applied last, and from where.
type Record struct {
	Inputs map[string]Applied `json:"inputs"`

	stored []byte
}

// Applied is the history of one input.
type Applied struct {
	Digest     string   `json:"digest"`
	Origin     Origin   `json:"origin,omitzero"`      // zero if it was applied before there was a record
	Superseded []string `json:"superseded,omitempty"` // earlier digests, the oldest first
}

// Read returns the record of an environment, which is empty if the bucket has none. It returns an error if the
// object can't be read, verified or decoded.
func Read(ctx context.Context, bucket store.Bucket) (*Record, error) {
	data, _, err := bucket.Get(ctx, Key)
	r := &Record{Inputs: map[string]Applied{}, stored: data}
	if err == nil {
		err = json.Unmarshal(data, r)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, fmt.Errorf("reading which checkouts were applied: %w", err)
	}
	return r, nil
}

// Undone returns destructive changes for the newer work that applying inputs from c would undo.
func (r *Record) Undone(ctx context.Context, c *Checkout, inputs Inputs) []converge.Change {
	byReason := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		last, wanted := r.Inputs[name], digest(inputs[name])
		if last.Digest == wanted || last.Origin == (Origin{}) {
			continue
		}
		if reason := c.undoes(ctx, last.Origin, slices.Contains(last.Superseded, wanted)); reason != "" {
			reason = last.Origin.Who + " applied " + reason
			byReason[reason] = append(byReason[reason], name)
		}
	}
	instead := "update this folder first"
	if c.Commit != "" {
		instead = "update this checkout first, as with `git pull`"
	}
	var changes []converge.Change
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		changes = append(changes, converge.Change{
			Subject: converge.Ref{Name: "checkout"}, Action: converge.Replace, Note: "this one is older",
			Risk: converge.Destructive, Instead: instead,
			Loss: fmt.Sprintf("newer work on %s that %s", strings.Join(byReason[reason], ", "), reason),
		})
	}
	return changes
}

// Add records the inputs that have changed.
func (r *Record) Add(origin Origin, inputs Inputs) {
	for name, value := range inputs {
		last, now := r.Inputs[name], digest(value)
		if last.Digest == now && last.Origin != (Origin{}) {
			continue
		}
		superseded := slices.DeleteFunc(append(last.Superseded, last.Digest), func(d string) bool { return d == "" || d == now })
		r.Inputs[name] = Applied{Digest: now, Origin: origin, Superseded: superseded[max(0, len(superseded)-maxSuperseded):]}
	}
}

// Reset makes origin that of all inputs, after the operator has chosen this checkout over a newer one. Otherwise a
// rewritten history would need consent once for each input.
func (r *Record) Reset(origin Origin, inputs Inputs) {
	for name := range inputs {
		applied := r.Inputs[name]
		applied.Origin = origin
		r.Inputs[name] = applied
	}
}

// Write stores the record if it has changed. The caller holds the run lock.
func (r *Record) Write(ctx context.Context, bucket store.Bucket) error {
	data, err := json.Marshal(r)
	if err == nil && !bytes.Equal(data, r.stored) {
		err = bucket.Put(ctx, Key, data)
	}
	if err != nil {
		return fmt.Errorf("recording which checkout is applied: %w", err)
	}
	r.stored = data
	return nil
}
