// SPDX-License-Identifier: Apache-2.0

package release

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

// Listed is one release in the bucket.
type Listed struct {
	Digest    string
	Index     *Index    // nil if it is damaged
	Damage    error     // of the index
	Missing   []string  // objects that the index names and that don't exist
	First     int64     // the number of its first attempt; 0 when there is none
	Attempted time.Time // the first time, by the store's clock; zero when First is
	Current   bool
	Previous  bool // was current before the current one
	Since     bool // was attempted after the current one, and not promoted
	Ready     bool // was current at least once: all of it was applied and became ready
	Pinned    bool // by a rollback
}

// contents is what the bucket has of releases.
type contents struct {
	current  Pointer
	pin      Pin
	ready    map[string]bool        // digests with a readyKey
	releases []Listed               // the one that was attempted last comes first
	objects  map[string]store.Entry // by key
	attempts []attempted            // in order
}

type attempted struct {
	storedAttempt
	seq int64
	key string
	at  time.Time
}

// List returns all releases in the bucket, by their first attempt, the latest first. Those
// that were never attempted come last.
func (l *Library) List(ctx context.Context) ([]Listed, error) {
	c, err := l.contents(ctx)
	return c.releases, err
}

// Digests returns the digests of the releases in the bucket, with one request.
func (l *Library) Digests(ctx context.Context) ([]string, error) {
	digests, _, err := l.digests(ctx)
	return digests, err
}

// digests also returns which releases became ready.
func (l *Library) digests(ctx context.Context) (digests []string, ready map[string]bool, err error) {
	entries, err := l.Bucket.List(ctx, releasesPrefix)
	if err != nil {
		return nil, nil, fmt.Errorf("listing releases: %w", err)
	}
	ready = make(map[string]bool)
	for _, e := range entries {
		digest, _, _ := strings.Cut(strings.TrimPrefix(e.Key, releasesPrefix), ".")
		switch {
		case !digestForm.MatchString(digest):
		case e.Key == indexKey(digest):
			digests = append(digests, digest)
		case e.Key == readyKey(digest):
			ready[digest] = true
		}
	}
	return digests, ready, nil
}

func (l *Library) contents(ctx context.Context) (contents, error) {
	c := contents{objects: map[string]store.Entry{}}
	var digests []string
	var objects []store.Entry
	group, reading := errgroup.WithContext(ctx)
	group.Go(func() (err error) { c.current, err = l.Current(reading); return err })
	group.Go(func() (err error) { c.pin, err = l.Pinned(reading); return err })
	group.Go(func() (err error) { digests, c.ready, err = l.digests(reading); return err })
	group.Go(func() (err error) { objects, err = l.Bucket.List(reading, "objects/"); return err })
	group.Go(func() (err error) { c.attempts, err = l.attempts(reading); return err })
	if err := group.Wait(); err != nil {
		return c, fmt.Errorf("listing the releases: %w", err)
	}
	for _, e := range objects {
		c.objects[e.Key] = e
	}
	// A release that is in use is listed even if its index is missing.
	used := []string{c.current.Digest, c.current.Previous, c.pin.Release}
	for _, a := range c.attempts {
		if a.seq > c.current.Attempt {
			used = append(used, a.Release)
		}
	}
	for _, digest := range used {
		if digest != "" && !slices.Contains(digests, digest) {
			digests = append(digests, digest)
		}
	}
	c.releases = make([]Listed, len(digests))
	err := store.ForEach(ctx, digests, func(ctx context.Context, i int, digest string) error {
		c.releases[i] = c.describe(digest)
		c.releases[i].Index, c.releases[i].Damage = l.index(ctx, digest)
		c.releases[i].Missing = slices.DeleteFunc(c.releases[i].keys(), func(key string) bool { _, exists := c.objects[key]; return exists })
		return ctx.Err()
	})
	c.releases = slices.DeleteFunc(c.releases, func(r Listed) bool {
		return errors.Is(r.Damage, store.ErrForeign) && r.First == 0 && !slices.Contains(used, r.Digest)
	})
	slices.SortStableFunc(c.releases, func(a, b Listed) int { return int(b.First - a.First) })
	return c, err
}

// describe returns what is known of a release without its index.
func (c *contents) describe(digest string) Listed {
	r := Listed{Digest: digest, Current: digest == c.current.Digest, Previous: digest == c.current.Previous, Pinned: digest == c.pin.Release}
	r.Ready = c.ready[digest] || r.Current || r.Previous
	for _, a := range c.attempts {
		if a.Release != digest {
			continue
		}
		r.Ready = r.Ready || !a.MarksReady
		if r.First == 0 {
			r.First, r.Attempted = a.seq, a.at
		}
		r.Since = r.Since || a.seq > c.current.Attempt && !r.Current
	}
	return r
}

// keys returns the objects of the release without its index.
func (r *Listed) keys() []string {
	if r.Index == nil {
		return nil
	}
	var keys []string
	for _, entry := range r.Index.Addons {
		if entry.Objects != "" {
			keys = append(keys, clearKey(entry.Objects))
		}
		if entry.Secrets != "" {
			keys = append(keys, sealedKey(entry.Secrets))
		}
	}
	return keys
}

// attempts reads all attempts in the bucket.
func (l *Library) attempts(ctx context.Context) ([]attempted, error) {
	entries, err := l.Bucket.List(ctx, attemptsPrefix)
	if err != nil {
		return nil, err
	}
	all := []attempted{}
	for _, e := range entries {
		if seq, ok := attemptSeq(e.Key); ok {
			all = append(all, attempted{seq: seq, key: e.Key, at: e.Modified})
		}
	}
	err = store.ForEach(ctx, all, func(ctx context.Context, i int, a attempted) (err error) {
		all[i].storedAttempt, err = l.attempt(ctx, a.key)
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrForeign) { // deleted since, or no attempt
			err = nil
		}
		return err
	})
	all = slices.DeleteFunc(all, func(a attempted) bool { return a.Release == "" })
	slices.SortFunc(all, func(a, b attempted) int { return int(a.seq - b.seq) })
	return all, err
}

// Garbage is what can be deleted.
type Garbage struct {
	Releases []Listed // whose indexes are deleted first
	Objects  []string // keys that no other index names
	Attempts []string // keys of attempts whose objects are pruned and whose release is not kept
	Bytes    int64    // of the objects
	Kept     int      // releases
	// Oldest is the first attempt of the oldest release that is kept; zero when that is
	// unknown.
	Oldest time.Time

	current Pointer
	marks   []string // readyKeys of releases that are deleted
}

// Empty reports whether there is nothing to delete.
func (g Garbage) Empty() bool {
	return len(g.Releases)+len(g.Objects)+len(g.Attempts)+len(g.marks) == 0
}

// Garbage finds what can be deleted. It keeps the current release, the one before it, the
// pinned one, those attempted since, and the newest keep releases. Releases that never became
// ready count only if there are fewer than keep others. If a release that is kept can't be
// read, its objects are unknown, and the result is an error.
func (l *Library) Garbage(ctx context.Context, keep int) (Garbage, error) {
	c, err := l.contents(ctx)
	if err != nil {
		return Garbage{}, err
	}
	g := Garbage{current: c.current}
	needed, first, ready := map[string]bool{}, map[int64]bool{}, maps.Clone(c.ready)
	isReady := func(r Listed) bool { return r.Ready }
	isNotReady := func(r Listed) bool { return !r.Ready }
	newest := append(slices.DeleteFunc(slices.Clone(c.releases), isNotReady), slices.DeleteFunc(slices.Clone(c.releases), isReady)...)
	for i, r := range newest {
		if !r.Current && !r.Previous && !r.Pinned && !r.Since && i >= keep {
			g.Releases = append(g.Releases, r)
			continue
		}
		if r.Damage != nil {
			return Garbage{}, fmt.Errorf("the objects of release %s are unknown: %w", r.Digest, r.Damage)
		}
		g.Kept++
		delete(ready, r.Digest)
		first[r.First] = true
		for _, key := range r.keys() {
			needed[key] = true
		}
		if !r.Attempted.IsZero() && (g.Oldest.IsZero() || r.Attempted.Before(g.Oldest)) {
			g.Oldest = r.Attempted
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.objects)) {
		if !needed[key] {
			g.Objects = append(g.Objects, key)
		}
	}
	if g.Objects, err = store.Owned(ctx, l.Bucket, g.Objects); err != nil {
		return Garbage{}, err
	}
	for _, key := range g.Objects {
		g.Bytes += c.objects[key].Size
	}
	for _, digest := range slices.Sorted(maps.Keys(ready)) {
		g.marks = append(g.marks, readyKey(digest))
	}
	if g.marks, err = store.Owned(ctx, l.Bucket, g.marks); err != nil {
		return Garbage{}, err
	}
	for _, a := range c.attempts {
		if a.seq <= c.current.Attempt && !first[a.seq] {
			g.Attempts = append(g.Attempts, a.key)
		}
	}
	return g, nil
}

// Collect deletes g: the indexes, then the objects, then the attempts. So if it is
// interrupted, every remaining index still has its objects. Before each of the three it calls
// check, which says whether the run lock is still held, and verifies that the pointer has not
// moved.
func (l *Library) Collect(ctx context.Context, g Garbage, check func(ctx context.Context) error) error {
	indexes := make([]string, 0, len(g.Releases))
	for _, r := range g.Releases {
		indexes = append(indexes, indexKey(r.Digest))
	}
	for _, keys := range [][]string{indexes, g.Objects, append(g.marks, g.Attempts...)} {
		if len(keys) == 0 {
			continue
		}
		if err := check(ctx); err != nil {
			return err
		}
		if err := l.checkCurrent(ctx, g.current); err != nil {
			return err
		}
		err := store.ForEach(ctx, keys, func(ctx context.Context, _ int, key string) error { return l.Bucket.Delete(ctx, key) })
		if err != nil && hint.Of(err) == "" && !errors.Is(err, context.Canceled) {
			err = hint.With(err, "what is left is consistent: run it again")
		}
		if err != nil {
			return err
		}
	}
	return nil
}
