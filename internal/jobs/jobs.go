// SPDX-License-Identifier: Apache-2.0

// Package jobs knows the outcomes of Jobs that Kubernetes deletes when they have finished.
//
// A run records each Job that it creates in the bucket. If the Job is gone before a run has read its outcome, the
// API server's history of changes has its last state. A Job without a known outcome has not succeeded.
package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/ready"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/store"
)

const prefix = "job-outcomes/"

func key(namespace, name string) string { return prefix + namespace + "/" + name + ".json" }

// record is the last execution of a Job.
type record struct {
	Objects      string `json:"objects"`           // the digest of its add-on: it runs again when that changes
	NamespaceUID string `json:"namespaceUID"`      // it also runs again in a new namespace, and so in a new cluster
	UID          string `json:"uid,omitempty"`     // "" until it is created
	Version      string `json:"version,omitempty"` // a resourceVersion at which it existed
	HasSucceeded bool   `json:"succeeded,omitempty"`
	Failure      string `json:"failure,omitempty"`
}

// Tracker follows the Jobs of one add-on during one step. It implements apply.Jobs. Its methods may be called for
// several Jobs at once; their errors are those of the cluster and the bucket.
type Tracker struct {
	cluster   *kube.Cluster
	bucket    store.Bucket
	objects   string
	skipped   []string        // patterns of Jobs whose outcome doesn't count
	known     map[string]bool // keys of the Jobs in the inventory
	isCurrent bool            // the add-on became ready with these objects

	mu      sync.Mutex
	records map[string]record // by key; Version may be newer than in the bucket
}

// NewTracker returns the tracker of an add-on. It sends no request.
func NewTracker(cluster *kube.Cluster, bucket store.Bucket, part release.Part, inventory release.Inventory) *Tracker {
	return &Tracker{
		cluster: cluster, bucket: bucket, objects: part.ObjectsDigest(), skipped: part.Rules.Ready.Skip,
		known: keysOf(inventory), isCurrent: inventory.HasReady(part), records: map[string]record{},
	}
}

// State returns what is known of a Job, and writes nothing.
func (t *Tracker) State(ctx context.Context, job kube.Ref) (ready.JobState, error) {
	state, _, err := t.read(ctx, job)
	return state, err
}

// Observe returns what State does, and records it. The caller has to hold the run lock.
func (t *Tracker) Observe(ctx context.Context, job kube.Ref) (ready.JobState, error) {
	state, now, err := t.read(ctx, job)
	if err != nil || state.IsRecorded || now.UID == "" {
		return state, err
	}
	now.HasSucceeded, now.Failure, state.IsRecorded = state.HasSucceeded, state.Failure, true
	return state, t.save(ctx, job, now)
}

// Begin forgets the last outcome of a Job that is about to be created.
func (t *Tracker) Begin(ctx context.Context, job kube.Ref) error {
	return t.save(ctx, job, record{Objects: t.objects})
}

// Track records a Job that was just created.
func (t *Tracker) Track(ctx context.Context, job *unstructured.Unstructured) error {
	namespace, err := readNamespaceUID(ctx, t.cluster, job.GetNamespace())
	if err != nil {
		return err
	}
	r := record{Objects: t.objects, NamespaceUID: namespace, UID: string(job.GetUID()), Version: job.GetResourceVersion()}
	return t.save(ctx, kube.RefOf(job), r)
}

// read returns the state of a Job, and the execution that it is about.
func (t *Tracker) read(ctx context.Context, job kube.Ref) (state ready.JobState, now record, err error) {
	last, err := t.load(ctx, job)
	if err != nil {
		return state, now, err
	}
	namespace, err := readNamespaceUID(ctx, t.cluster, job.Namespace)
	if err != nil || namespace == "" {
		return state, now, err
	}
	live, version, err := readJob(ctx, t.cluster, job)
	if err != nil {
		return state, now, err
	}
	isSkipped := slices.ContainsFunc(t.skipped, func(s string) bool { return release.Names(s, job.Kind, job.Name) })
	isFromOlderVersion := last == record{} && t.isCurrent // of clusterup, which wrote no records
	isSame := last.Objects == t.objects && last.NamespaceUID == namespace
	exists := live != nil && live.GetDeletionTimestamp() == nil
	switch {
	case exists && isSkipped:
		return ready.JobState{Live: live}, now, nil
	case exists:
		state = ready.ReadJob(live)
		state.IsRecorded = state.HasSucceeded && (isFromOlderVersion || isSame && last.HasSucceeded)
		return state, record{Objects: t.objects, NamespaceUID: namespace, UID: string(live.GetUID()), Version: version}, nil
	case isFromOlderVersion, isSame && last.HasSucceeded,
		isSkipped && (isSame || t.isCurrent && last.NamespaceUID == namespace):
		return ready.JobState{HasSucceeded: true, IsRecorded: true}, now, nil
	case !isSame:
		return state, now, nil
	case last.Failure != "":
		return ready.JobState{Failure: last.Failure}, now, nil
	case live == nil || string(live.GetUID()) != last.UID:
		job.UID = last.UID
		live, err = readDeleted(ctx, t.cluster, job, last.Version)
	}
	return finalState(live), last, err
}

// finalState returns the outcome of a deleted Job; job is nil if its last state is unknown.
func finalState(job *unstructured.Unstructured) ready.JobState {
	if job == nil {
		return ready.JobState{Failure: "was deleted, and its outcome is unknown"}
	}
	state := ready.ReadJob(job)
	state.Live = nil
	if !state.HasSucceeded && state.Failure == "" {
		state.Failure = "was deleted before it was complete"
	}
	return state
}

// load returns the zero record if there is none.
func (t *Tracker) load(ctx context.Context, job kube.Ref) (record, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := key(job.Namespace, job.Name)
	r, isLoaded := t.records[at]
	if isLoaded || !t.known[at] { // see ForgetRemoved
		return r, nil
	}
	data, _, err := t.bucket.Get(ctx, at)
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return r, fmt.Errorf("reading the outcome of %s: %w", job, err)
	}
	t.records[at] = r
	return r, nil
}

// save writes a record to the bucket, unless only its Version is new.
func (t *Tracker) save(ctx context.Context, job kube.Ref, r record) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := key(job.Namespace, job.Name)
	last := t.records[at]
	if last.Version = r.Version; last != r {
		data, err := json.Marshal(r)
		if err == nil {
			err = t.bucket.Put(ctx, at, data)
		}
		if err != nil {
			return fmt.Errorf("recording the state of %s: %w", job, err)
		}
	}
	t.records[at] = r
	return nil
}

// ForgetRemoved deletes the records of Jobs that the inventory lacks, so that a Job which returns runs again. It has
// to come before a release is attempted. Its errors are those of the bucket.
func ForgetRemoved(ctx context.Context, library *release.Library) error {
	entries, err := library.Bucket.List(ctx, prefix)
	if err != nil || len(entries) == 0 {
		return err
	}
	inventory, err := library.Inventory(ctx)
	if err != nil {
		return err
	}
	known := keysOf(inventory)
	for _, entry := range entries {
		if known[entry.Key] {
			continue
		}
		if err := library.Bucket.Delete(ctx, entry.Key); err != nil {
			return fmt.Errorf("deleting the outcome of a removed Job: %w", err)
		}
	}
	return nil
}

func keysOf(inventory release.Inventory) map[string]bool {
	keys := map[string]bool{}
	for _, ref := range inventory.Refs {
		if ref.Kind == "Job" {
			keys[key(ref.Namespace, ref.Name)] = true
		}
	}
	return keys
}
