// SPDX-License-Identifier: Apache-2.0

package release

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

const currentKey = "current.json"

// FixedKeys returns the keys of this package that are the same in every environment.
func FixedKeys() []string { return []string{currentKey, pinKey} }

// Pointer names the current release. The zero Pointer: none was ever promoted.
type Pointer struct {
	Digest   string // empty after a destroy
	Previous string // the release that was current before; empty when there was none
	Fence    int64  // of the run lock under which it was promoted
	Attempt  int64  // the last attempt whose objects were pruned by then

	version store.Version // of the stored pointer; empty when there is none
}

type storedPointer struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Release    string `json:"release"`
	Previous   string `json:"previous,omitempty"`
	Fence      int64  `json:"fence"`
	Attempt    int64  `json:"attempt"`
	// Retained has the objects that the release lacks and that could not be pruned yet, without their manifests.
	Retained []Entry `json:"retained,omitempty"`
}

// Current reads the pointer.
func (l *Library) Current(ctx context.Context) (Pointer, error) {
	pointer, _, err := l.readPointer(ctx)
	return pointer, err
}

// readPointer also returns the retained objects.
func (l *Library) readPointer(ctx context.Context) (Pointer, []Entry, error) {
	data, version, err := l.Bucket.Get(ctx, currentKey)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return Pointer{}, nil, nil
	case err != nil:
		return Pointer{}, nil, fmt.Errorf("reading which release is current: %w", err)
	}
	var p storedPointer
	if err := json.Unmarshal(data, &p); err != nil || p.Kind != "Current" || p.Release != "" && !digestForm.MatchString(p.Release) {
		return Pointer{}, nil, hint.With(fmt.Errorf("reading which release is current: %s is damaged", currentKey),
			"restore it from a version of the bucket, or move it away: then objects that it would have pruned stay")
	}
	pointer := Pointer{Digest: p.Release, Previous: p.Previous, Fence: p.Fence, Attempt: p.Attempt, version: version}
	return pointer, p.Retained, nil
}

// Neighbours returns Entry.Neighbours of the current release by add-on; nil if no release is current.
func (l *Library) Neighbours(ctx context.Context) (inputs map[string]addon.Neighbours, err error) {
	current, err := l.Current(ctx)
	if err != nil || current.Digest == "" {
		return nil, err
	}
	index, err := l.index(ctx, current.Digest)
	if err != nil {
		return nil, err
	}
	inputs = make(map[string]addon.Neighbours, len(index.Addons))
	for _, entry := range index.Addons {
		inputs[entry.Name] = entry.Neighbours
	}
	return inputs, nil
}

// Promote makes a release current, after it is applied and everything else in the inventory
// was pruned or retained. An empty digest means that all objects are deleted. It returns
// converge.ErrStale if another run has moved the pointer since the inventory was read, or
// under a later lock than fence. If the release is current already, nothing is written.
func (l *Library) Promote(ctx context.Context, digest string, was Inventory, fence int64) error {
	old := was.Current
	if was.Settled(digest) {
		return l.checkCurrent(ctx, old)
	}
	if fence < old.Fence {
		return fmt.Errorf("promoting release %s: a run with a later lock (%d, this one has %d) has promoted %s: %w",
			digest, old.Fence, fence, old.Digest, converge.ErrStale)
	}
	previous := old.Digest
	if previous == digest || previous == "" {
		previous = old.Previous
	}
	stored := storedPointer{
		APIVersion: apiVersion, Kind: "Current", Release: digest, Previous: previous, Fence: fence, Attempt: was.Attempt,
	}
	if digest != "" {
		stored.Retained = was.retained
	}
	data, err := encodeJSON(stored)
	if err != nil {
		return fmt.Errorf("promoting release %s: %w", digest, err)
	}
	if digest != "" {
		if _, err := l.Bucket.PutNew(ctx, readyKey(digest), []byte("{}\n")); err != nil && !errors.Is(err, store.ErrExists) {
			return fmt.Errorf("recording that release %s is ready: %w", digest, err)
		}
	}
	if err := l.replace(ctx, currentKey, data, old.version); err != nil {
		return fmt.Errorf("promoting release %s: %w", digest, err)
	}
	return nil
}

// checkCurrent returns converge.ErrStale if another run has moved the pointer.
func (l *Library) checkCurrent(ctx context.Context, was Pointer) error {
	now, err := l.Current(ctx)
	if err == nil && now != was {
		err = fmt.Errorf("another run has moved the pointer: %w", converge.ErrStale)
	}
	return err
}

// replace writes an object whose version is still was; empty if there is none. Otherwise it
// returns converge.ErrStale.
func (l *Library) replace(ctx context.Context, key string, data []byte, was store.Version) (err error) {
	if was == "" {
		_, err = l.Bucket.PutNew(ctx, key, data)
	} else {
		_, err = l.Bucket.PutIf(ctx, key, data, was)
	}
	if errors.Is(err, store.ErrExists) || errors.Is(err, store.ErrChanged) {
		return fmt.Errorf("another run has changed %s: %w", key, converge.ErrStale)
	}
	return err
}

const attemptsPrefix = "attempts/"

type storedAttempt struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Release    string `json:"release"`
	// MarksReady says that a readyKey is written when the release is ready. Old versions
	// left this out and wrote none: then the release counts as ready.
	MarksReady bool `json:"marksReady,omitempty"`
}

func attemptSeq(key string) (int64, bool) {
	seq, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimPrefix(key, attemptsPrefix), ".json"), 10, 64)
	return seq, err == nil && key == attemptKey(seq)
}

func attemptKey(seq int64) string { return fmt.Sprintf("%s%08d.json", attemptsPrefix, seq) }

func (l *Library) attempt(ctx context.Context, key string) (a storedAttempt, err error) {
	data, err := l.get(ctx, key)
	if err != nil {
		return a, fmt.Errorf("reading attempts: %w", err)
	}
	if err := json.Unmarshal(data, &a); err != nil || a.Kind != "Attempt" || !digestForm.MatchString(a.Release) {
		return storedAttempt{}, fmt.Errorf("reading attempts: %s is damaged", key)
	}
	return a, nil
}

// Attempt records that a staged release is about to be applied, so that its objects are
// found and pruned even if the run is killed. It has to come before the first apply. Nothing
// is written if the inventory has the release already.
func (l *Library) Attempt(ctx context.Context, digest string) error {
	data, err := encodeJSON(storedAttempt{APIVersion: apiVersion, Kind: "Attempt", Release: digest, MarksReady: true})
	if err != nil {
		return fmt.Errorf("recording the attempt of release %s: %w", digest, err)
	}
	const tries = 10
	for range tries {
		since, err := l.applied(ctx)
		if err != nil || since.Knows(digest) {
			return err
		}
		seq := since.Attempt + 1
		for slices.Contains(since.foreign, seq) {
			seq++
		}
		if _, err = l.Bucket.PutNew(ctx, attemptKey(seq), data); err == nil {
			return nil
		}
		if !errors.Is(err, store.ErrExists) {
			return fmt.Errorf("recording the attempt of release %s: %w", digest, err)
		}
	}
	return fmt.Errorf("recording the attempt of release %s: other runs took the number %d times", digest, tries)
}

// Inventory lists the objects that may be in the cluster: those of the current release and
// those of every attempt since then, and older ones that were retained.
type Inventory struct {
	Current Pointer
	Refs    []Ref // without duplicates, the current release's first; each with the add-on that had it last
	Attempt int64 // the last attempt that is included; 0 when there was none

	digests []string // of these releases without duplicates, the current one first
	entries []Entry  // of these releases, in the same order
	foreign []int64  // numbers of attempts whose keys have foreign objects
	origins map[Ref]Origin
	current map[string]Entry // the add-ons of the current release
	largest map[string]int   // the most objects that any of the releases has of each add-on

	retained       []Entry // what Promote stores
	hasNewRetained bool    // it differs from what is stored
}

// Origin says which releases an object comes from.
type Origin struct {
	Current  bool // from the current release; else retained, or from attempts that were not promoted
	Retained bool // from a release before the current one
	Tokens   bool // a Secret with values that come from tokens
	Protect  bool // its add-on protects it from pruning
}

// Origin returns that of one of Refs.
func (i Inventory) Origin(ref Ref) Origin { return i.origins[ref.identity()] }

// Addons returns the names of all add-ons, each after those that it needed.
func (i Inventory) Addons() []string {
	var names []string
	for _, entry := range i.entries {
		if !slices.Contains(names, entry.Name) {
			names = append(names, entry.Name)
		}
	}
	return names
}

// Needs returns the add-ons that one needed in any of the releases.
func (i Inventory) Needs(addon string) []string {
	var needs []string
	for _, entry := range i.entries {
		if entry.Name == addon {
			needs = append(needs, entry.Rules.Needs...)
		}
	}
	return needs
}

// Retain returns an Inventory with which Promote keeps some of Refs in later inventories, instead of those that were
// retained so far.
func (i Inventory) Retain(refs []Ref) Inventory {
	left := make(map[Ref]bool, len(refs))
	for _, ref := range refs {
		left[ref] = true
	}
	var retained []Entry
	for _, entry := range i.entries {
		kept := Entry{Name: entry.Name, Rules: Rules{Needs: entry.Rules.Needs, Protect: entry.Rules.Protect}}
		for _, item := range entry.Inventory {
			if left[entry.ref(item)] {
				kept.Inventory = append(kept.Inventory, item)
			}
		}
		isListed := slices.ContainsFunc(retained, func(other Entry) bool { return reflect.DeepEqual(other, kept) })
		if len(kept.Inventory) > 0 && !isListed {
			retained = append(retained, kept)
		}
	}
	i.retained, i.hasNewRetained = retained, !reflect.DeepEqual(retained, i.retained)
	return i
}

// Had returns how many objects an add-on has in the current release. If that lacks the
// add-on, it returns the highest number of the attempts, and current is false.
func (i Inventory) Had(addon string) (n int, current bool) {
	entry, current := i.current[addon]
	if !current {
		return i.largest[addon], false
	}
	return len(entry.Inventory), true
}

// HasReady reports whether the current release, all of which became ready, has an add-on with
// the same objects. Secrets don't count.
func (i Inventory) HasReady(part Part) bool {
	entry, isCurrent := i.current[part.Addon]
	return isCurrent && entry.Objects == part.ObjectsDigest()
}

// Digests returns the current release, if there is one, and those that were attempted since, the oldest first.
func (i Inventory) Digests() []string { return slices.Clone(i.digests) }

// Knows reports whether the release is current or was attempted since.
func (i Inventory) Knows(digest string) bool { return slices.Contains(i.digests, digest) }

// Settled reports whether the release is current, no other was attempted since, and Retain has changed nothing.
func (i Inventory) Settled(digest string) bool {
	isOther := func(d string) bool { return d != i.Current.Digest }
	return i.Current.version != "" && i.Current.Digest == digest && !slices.ContainsFunc(i.digests, isOther) &&
		!i.hasNewRetained
}

// applied returns an Inventory without the objects.
func (l *Library) applied(ctx context.Context) (Inventory, error) {
	current, retained, err := l.readPointer(ctx)
	if err != nil {
		return Inventory{}, err
	}
	entries, err := l.Bucket.List(ctx, attemptsPrefix)
	if err != nil {
		return Inventory{}, fmt.Errorf("listing attempts: %w", err)
	}
	i := Inventory{Current: current, Attempt: current.Attempt, retained: retained}
	if current.Digest != "" {
		i.digests = []string{current.Digest}
	}
	for _, entry := range entries {
		seq, ok := attemptSeq(entry.Key)
		if !ok || seq <= current.Attempt {
			continue
		}
		one, err := l.attempt(ctx, entry.Key)
		if errors.Is(err, store.ErrForeign) {
			i.foreign = append(i.foreign, seq)
			continue
		}
		if err != nil {
			return Inventory{}, err
		}
		if !i.Knows(one.Release) {
			i.digests = append(i.digests, one.Release)
		}
		i.Attempt = max(i.Attempt, seq)
	}
	return i, nil
}

// Inventory reads which objects may be in the cluster.
func (l *Library) Inventory(ctx context.Context) (Inventory, error) {
	i, err := l.applied(ctx)
	if err != nil {
		return Inventory{}, err
	}
	indexes := make([]*Index, len(i.digests))
	err = store.ForEach(ctx, i.digests, func(ctx context.Context, n int, digest string) (err error) {
		indexes[n], err = l.index(ctx, digest)
		return err
	})
	if err != nil {
		return Inventory{}, fmt.Errorf("reading what has been applied: %w", err)
	}
	i.origins, i.current, i.largest = make(map[Ref]Origin), make(map[string]Entry), make(map[string]int)
	for n, index := range indexes {
		for _, entry := range index.Addons {
			i.add(entry, Origin{Current: i.digests[n] == i.Current.Digest})
		}
		if n == 0 { // the current release
			for _, entry := range i.retained {
				i.add(entry, Origin{Retained: true})
			}
		}
	}
	last := make(map[Ref]Ref, len(i.Refs))
	for _, entry := range i.entries {
		for _, item := range entry.Inventory {
			last[entry.ref(item).identity()] = entry.ref(item)
		}
	}
	for n, ref := range i.Refs {
		if moved := last[ref.identity()]; moved.Addon != ref.Addon {
			i.Refs[n] = moved
		}
	}
	return i, nil
}

func (i *Inventory) add(entry Entry, from Origin) {
	i.entries = append(i.entries, entry)
	if from.Current {
		i.current[entry.Name] = entry
	}
	i.largest[entry.Name] = max(i.largest[entry.Name], len(entry.Inventory))
	for _, item := range entry.Inventory {
		ref := entry.ref(item)
		origin, known := i.origins[ref.identity()]
		if !known {
			i.Refs = append(i.Refs, ref)
		}
		origin.Current = origin.Current || from.Current
		origin.Retained = origin.Retained || from.Retained
		origin.Tokens = origin.Tokens || item.Kind == "Secret" && len(item.Tokens) > 0
		origin.Protect = origin.Protect || entry.Rules.Protects(item.Kind, item.Name)
		i.origins[ref.identity()] = origin
	}
}
