// SPDX-License-Identifier: Apache-2.0

package release

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/store"
)

// The run history says who changed an environment, when and with which result. A run writes
// up to three small records, each once. No later run depends on them.
const runsPrefix = "runs/"

// RunStart is written when a run begins to change something.
type RunStart struct {
	Operation string         `json:"operation"`      // "create"
	Only      []string       `json:"only,omitempty"` // the add-ons or steps of a partial run
	Who       string         `json:"who"`            // "ann@laptop"
	Version   string         `json:"version"`        // of clusterup
	At        time.Time      `json:"at"`
	Fence     int64          `json:"fence"`             // of the run lock
	Release   string         `json:"release,omitempty"` // empty while tokens are missing
	Plan      map[string]int `json:"plan,omitempty"`    // changes by action: "create": 3
}

// RunAttempt is written when the run begins to apply a release.
type RunAttempt struct {
	At      time.Time `json:"at"`
	Release string    `json:"release"`
}

// The outcomes of a run.
const (
	RunDone    = "done"
	RunFailed  = "failed"
	RunStopped = "stopped" // by a signal, its deadline, or the loss of the lock
)

// RunEnd is written when the run ends.
type RunEnd struct {
	At      time.Time `json:"at"`
	Outcome string    `json:"outcome"`
	Seconds float64   `json:"seconds"`
	Error   string    `json:"error,omitempty"` // one line
	Steps   []RunStep `json:"steps,omitempty"` // except unchanged ones
}

// RunStep is the result of one step.
type RunStep struct {
	Step    string  `json:"step"`
	Outcome string  `json:"outcome"`
	Changes int     `json:"changes,omitempty"`
	Seconds float64 `json:"seconds"`
	Error   string  `json:"error,omitempty"` // one line
}

// Run is one run of the history.
type Run struct {
	ID      string      `json:"id"`
	Start   RunStart    `json:"start"`
	Attempt *RunAttempt `json:"attempt,omitempty"`
	End     *RunEnd     `json:"end,omitempty"` // nil: it was killed, or it is still running
}

// Release returns the digest of the run's release; empty when there was none.
func (r Run) Release() string {
	if r.Attempt != nil {
		return r.Attempt.Release
	}
	return r.Start.Release
}

// The numbers of a run's records.
const (
	startSeq      = 1
	runAttemptSeq = 2
	endSeq        = 3
)

// RunWriter writes the records of one run.
type RunWriter struct {
	bucket store.Bucket
	id     string
}

// BeginRun writes the first record, and sets At and Who in it. The RunWriter can be used
// after an error too.
func BeginRun(ctx context.Context, b store.Bucket, start RunStart) (*RunWriter, error) {
	start.At, start.Who = now(), store.CurrentUser()
	w := &RunWriter{bucket: b, id: newRunID(start.At)}
	return w, w.put(ctx, startSeq, start)
}

// Attempt records that a release is about to be applied.
func (w *RunWriter) Attempt(ctx context.Context, release string) error {
	return w.put(ctx, runAttemptSeq, RunAttempt{At: now(), Release: release})
}

// End writes the last record, also when ctx has ended, and sets At in it.
func (w *RunWriter) End(ctx context.Context, end RunEnd) error {
	end.At, end.Error = now(), firstLine(end.Error)
	for i := range end.Steps {
		end.Steps[i].Error = firstLine(end.Steps[i].Error)
	}
	return w.put(context.WithoutCancel(ctx), endSeq, end)
}

func (w *RunWriter) put(ctx context.Context, seq int, record any) error {
	const timeout = 10 * time.Second // a run doesn't wait longer for its history
	data, err := json.Marshal(record)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, err = w.bucket.PutNew(ctx, runKey(w.id, seq), data)
	return err
}

func runKey(id string, seq int) string { return fmt.Sprintf("%s%s/%06d.json", runsPrefix, id, seq) }

// runIDTime makes IDs sort by time. A random suffix makes them unique.
const runIDTime = "20060102T150405.000Z"

func newRunID(at time.Time) string {
	return at.UTC().Format(runIDTime) + "-" + strings.ToLower(rand.Text()[:6])
}

func startOfRun(id string) (time.Time, error) {
	return time.Parse(runIDTime, id[:min(len(id), len(runIDTime))])
}

func now() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

// firstLine returns at most 500 characters.
func firstLine(text string) string {
	const most = 500
	first, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	if runes := []rune(first); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return first
}

var runKeyForm = regexp.MustCompile(`^runs/(\d{8}T\d{6}\.\d{3}Z-[a-z0-9]+)/00000[123]\.json$`)

// runOf returns the ID of the run that a key would belong to, or "".
func runOf(key string) string {
	if m := runKeyForm.FindStringSubmatch(key); m != nil {
		return m[1]
	}
	return ""
}

// records are the keys of one run.
type records struct {
	id   string
	keys []string
}

// listRuns returns the newest first.
func listRuns(ctx context.Context, b store.Bucket) ([]records, error) {
	entries, err := b.List(ctx, runsPrefix)
	if err == nil {
		entries, err = store.OwnedGroups(ctx, b, entries, runOf)
	}
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	var runs []records
	for _, e := range entries { // sorted
		id := runOf(e.Key)
		if last := len(runs) - 1; last < 0 || runs[last].id != id {
			runs = append(runs, records{id: id})
		}
		last := &runs[len(runs)-1]
		last.keys = append(last.keys, e.Key)
	}
	slices.Reverse(runs)
	return runs, nil
}

// Runs returns the newest runs, the newest first, and the number of all runs. A limit of zero
// returns every one. Damaged records are left out.
func Runs(ctx context.Context, b store.Bucket, limit int) (runs []Run, all int, err error) {
	found, err := listRuns(ctx, b)
	if err != nil {
		return nil, 0, err
	}
	all = len(found)
	if limit > 0 {
		found = found[:min(limit, all)]
	}
	runs = make([]Run, len(found))
	return runs, all, store.ForEach(ctx, found, func(ctx context.Context, i int, r records) error {
		runs[i].ID = r.id
		runs[i].Start.At, _ = startOfRun(r.id)
		for _, key := range r.keys {
			data, _, err := b.Get(ctx, key)
			if errors.Is(err, store.ErrNotFound) { // deleted since it was listed
				continue
			}
			if err != nil {
				return fmt.Errorf("reading the run %s: %w", r.id, err)
			}
			runs[i].add(key, data)
		}
		return nil
	})
}

// add decodes a record, unless it is damaged.
func (r *Run) add(key string, data []byte) {
	with := *r
	record := map[string]any{runKey(r.ID, startSeq): &with.Start, runKey(r.ID, runAttemptSeq): &with.Attempt, runKey(r.ID, endSeq): &with.End}[key]
	if record != nil && json.Unmarshal(data, record) == nil {
		*r = with
	}
}

// FirstAttempts returns, by release, the run that attempted it first.
func FirstAttempts(ctx context.Context, b store.Bucket) (map[string]Run, error) {
	runs, _, err := Runs(ctx, b, 0)
	first := make(map[string]Run)
	for _, r := range runs { // the newest first
		if r.Attempt != nil {
			first[r.Attempt.Release] = r
		}
	}
	return first, err
}

// OldRuns returns the keys of runs that can be deleted: those that began before a time,
// except the newest keep runs.
func OldRuns(ctx context.Context, b store.Bucket, before time.Time, keep int) ([]string, error) {
	found, err := listRuns(ctx, b)
	if err != nil {
		return nil, err
	}
	var keys []string
	for _, r := range found[min(keep, len(found)):] {
		if at, err := startOfRun(r.id); err == nil && at.Before(before) {
			keys = append(keys, r.keys...)
		}
	}
	return keys, nil
}
