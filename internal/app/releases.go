// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/store"
)

// Release is one release in the output of `release list` and `release show`.
type Release struct {
	Digest    string         `json:"digest"`
	Current   bool           `json:"current,omitempty"`
	Previous  bool           `json:"previous,omitempty"`  // was current before the current one
	Attempted bool           `json:"attempted,omitempty"` // after the current one, and not finished
	Ready     bool           `json:"ready"`               // was current at least once; else it failed or was never ready
	Pinned    bool           `json:"pinned,omitempty"`    // by a rollback
	First     time.Time      `json:"firstAttempted,omitzero"`
	Who       string         `json:"who,omitempty"` // attempted it first
	Objects   int            `json:"objects"`
	Addons    []ReleaseAddon `json:"addons"`
	Damage    []string       `json:"damage,omitempty"` // what is missing or wrong in the bucket
}

// ReleaseAddon is one add-on of a release.
type ReleaseAddon struct {
	Name    string         `json:"name"`
	Version string         `json:"version"`
	Objects string         `json:"objects,omitempty"` // the digest of the unencrypted objects
	Secrets string         `json:"secrets,omitempty"` // the digest of the sealed Secrets
	Items   []release.Item `json:"inventory,omitempty"`
}

// Short returns the first characters of a digest, for output.
func Short(digest string) string { return digest[:min(12, len(digest))] }

// keyless returns the releases without their key: it opens no Secrets.
func (s *Session) keyless() *release.Library { return &release.Library{Bucket: s.bucket} }

// Releases lists the releases in the bucket. The one that was attempted last comes first.
func (s *Session) Releases(ctx context.Context) ([]Release, error) {
	listed, err := s.keyless().List(ctx)
	if err != nil {
		return nil, err
	}
	runs, err := release.FirstAttempts(ctx, s.bucket)
	if err != nil {
		return nil, err
	}
	all := make([]Release, 0, len(listed))
	for _, l := range listed {
		r := newRelease(l)
		if run, known := runs[l.Digest]; known {
			r.First, r.Who = run.Attempt.At, run.Start.Who
		}
		all = append(all, r)
	}
	return all, nil
}

func newRelease(l release.Listed) Release {
	r := Release{Digest: l.Digest, Current: l.Current, Previous: l.Previous, Attempted: l.Since, Ready: l.Ready, Pinned: l.Pinned, First: l.Attempted, Addons: []ReleaseAddon{}}
	if l.Damage != nil {
		r.Damage = append(r.Damage, l.Damage.Error())
	}
	for _, key := range l.Missing {
		r.Damage = append(r.Damage, key+" is missing")
	}
	if l.Index == nil {
		return r
	}
	for _, entry := range l.Index.Addons {
		r.Objects += len(entry.Inventory)
		r.Addons = append(r.Addons, ReleaseAddon{Name: entry.Name, Version: entry.Version, Objects: entry.Objects, Secrets: entry.Secrets, Items: entry.Inventory})
	}
	return r
}

// ReleaseNamed returns one release: see findRelease for the names.
func (s *Session) ReleaseNamed(ctx context.Context, name string) (Release, error) {
	digest, err := s.findRelease(ctx, name)
	if err != nil {
		return Release{}, err
	}
	all, err := s.Releases(ctx)
	if err != nil {
		return Release{}, err
	}
	if at := slices.IndexFunc(all, func(r Release) bool { return r.Digest == digest }); at >= 0 {
		return all[at], nil
	}
	return Release{}, hint.With(fmt.Errorf("release %s is not in the bucket", Short(digest)), "see `clusterup release list %s`", s.Name())
}

// Names of releases without a digest.
const (
	nameCurrent  = "current"
	namePrevious = "previous" // current before the current one
)

// findRelease returns the digest of a release that is named "current", "previous", or by a
// unique beginning of its digest.
func (s *Session) findRelease(ctx context.Context, name string) (string, error) {
	if name == nameCurrent || name == namePrevious {
		current, err := s.keyless().Current(ctx)
		if err != nil {
			return "", err
		}
		digest := current.Digest
		if name == namePrevious {
			digest = current.Previous
		}
		if digest == "" {
			return "", hint.With(fmt.Errorf("%s has no %s release", s.Name(), name), "see `clusterup release list %s`", s.Name())
		}
		return digest, nil
	}
	all, err := s.keyless().Digests(ctx)
	if err != nil {
		return "", err
	}
	known, found := []string{nameCurrent, namePrevious}, []string{}
	for _, digest := range all {
		known = append(known, Short(digest))
		if name != "" && strings.HasPrefix(digest, strings.ToLower(name)) {
			found = append(found, digest)
		}
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		suggestion := strictyaml.Nearest(name[:min(len(name), 12)], known)
		if suggestion == "" {
			suggestion = fmt.Sprintf("see `clusterup release list %s`", s.Name())
		}
		return "", hint.With(fmt.Errorf("%s has no release %q", s.Name(), name), "%s", suggestion)
	}
	count := len(found)
	for i, digest := range found {
		found[i] = Short(digest)
	}
	return "", hint.With(fmt.Errorf("%d releases begin with %q", count, name), "write more of it: %s", some(found))
}

// fetchNamed reads the release with that name: see findRelease.
func (s *Session) fetchNamed(ctx context.Context, name string) (*release.Release, error) {
	digest, err := s.findRelease(ctx, name)
	if err != nil {
		return nil, err
	}
	library, err := s.library(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return nil, hint.With(fmt.Errorf("%s has no releases yet: %w", s.Name(), err), "create one with `clusterup create %s`", s.Name())
	}
	if err != nil {
		return nil, err
	}
	return library.Fetch(ctx, digest)
}

// stagedNext returns the release that `create` would stage now.
func (s *Session) stagedNext(ctx context.Context) (*release.Release, error) {
	r, err := s.rendered(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		err = hint.With(fmt.Errorf("the release of the environment's file is not known yet: %w", err),
			"run `clusterup create %s`, or name two releases", s.Name())
	}
	return r, err
}

// keptRuns is how many runs always stay in the history.
const keptRuns = 100

// Garbage is what a collection would delete, or has deleted.
type Garbage struct {
	Releases []Release `json:"releases"` // that are deleted
	Objects  int       `json:"objects"`
	Bytes    int64     `json:"bytes"` // of the objects
	Attempts int       `json:"attempts"`
	Runs     int       `json:"runs"` // records of the history
	Kept     int       `json:"kept"` // releases that stay

	found release.Garbage
	runs  []string
}

// Empty reports whether there is nothing to delete.
func (g Garbage) Empty() bool { return g.found.Empty() && len(g.runs) == 0 }

// Garbage finds the releases that can be deleted, see release.Library.Garbage, and the runs
// that began before all others.
func (s *Session) Garbage(ctx context.Context, keep int) (Garbage, error) {
	found, err := s.keyless().Garbage(ctx, keep)
	if err != nil {
		return Garbage{}, err
	}
	g := Garbage{
		Releases: []Release{}, Objects: len(found.Objects), Bytes: found.Bytes, Attempts: len(found.Attempts), Kept: found.Kept, found: found,
	}
	for _, l := range found.Releases {
		g.Releases = append(g.Releases, newRelease(l))
	}
	if !found.Oldest.IsZero() {
		g.runs, err = release.OldRuns(ctx, s.bucket, found.Oldest, keptRuns)
		g.Runs = len(g.runs)
	}
	return g, err
}

// Collect deletes it. The caller holds the run lock.
func (s *Session) Collect(ctx context.Context, g Garbage) error {
	end := s.begin(ctx, "", nil)
	err := s.keyless().Collect(ctx, g.found, s.lease.Check)
	if err != nil {
		err = fmt.Errorf("collecting: %w", err)
	} else {
		err = store.ForEach(ctx, g.runs, func(ctx context.Context, _ int, key string) error { return s.bucket.Delete(ctx, key) })
	}
	end(ctx, nil, err)
	return err
}

// Comparison is the difference between two releases.
type Comparison struct {
	From   string       `json:"from"` // a digest; empty if there is no release yet
	To     string       `json:"to"`
	Addons []AddonDelta `json:"addons"` // those that differ
}

// AddonDelta is the difference in one add-on.
type AddonDelta struct {
	Name    string            `json:"name"`
	From    string            `json:"from,omitempty"` // a version; empty if the add-on is new
	To      string            `json:"to,omitempty"`   // empty if it was removed
	Changes []converge.Change `json:"changes"`
}

// Compare compares two releases field by field; values of Secrets are masked. An empty from
// is the current release, an empty to the one that `create` would stage.
func (s *Session) Compare(ctx context.Context, from, to string) (Comparison, error) {
	if from == "" {
		current, err := s.keyless().Current(ctx)
		if err != nil {
			return Comparison{}, err
		}
		from = current.Digest
	}
	old, err := &release.Release{}, error(nil)
	if from != "" {
		old, err = s.fetchNamed(ctx, from)
	}
	if err != nil {
		return Comparison{}, err
	}
	var next *release.Release
	if to == "" {
		next, err = s.stagedNext(ctx)
	} else {
		next, err = s.fetchNamed(ctx, to)
	}
	if err != nil {
		return Comparison{}, err
	}
	return compare(old, next), nil
}

func compare(old, next *release.Release) Comparison {
	c := Comparison{From: old.Digest, To: next.Digest, Addons: []AddonDelta{}}
	removed := map[string]release.Part{}
	for _, part := range old.Parts {
		removed[part.Addon] = part
	}
	for _, part := range next.Parts {
		c.add(removed[part.Addon], part)
		delete(removed, part.Addon)
	}
	for _, part := range old.Parts {
		if _, isRemoved := removed[part.Addon]; isRemoved {
			c.add(part, release.Part{Addon: part.Addon})
		}
	}
	return c
}

func (c *Comparison) add(old, next release.Part) {
	d := AddonDelta{Name: next.Addon, From: old.Version, To: next.Version, Changes: []converge.Change{}}
	removed := map[kube.Ref]*unstructured.Unstructured{}
	for _, o := range old.Objects {
		removed[anyVersion(release.RefOf("", o))] = o
	}
	for _, o := range next.Objects {
		key := anyVersion(release.RefOf("", o))
		before, existed := removed[key]
		delete(removed, key)
		change := converge.Change{Subject: kube.RefOf(o).Subject(), Action: converge.Create}
		if existed {
			change.Action, change.Fields = converge.Update, apply.Differences(before, o)
			if before.GetAPIVersion() != o.GetAPIVersion() {
				change.Note = before.GetAPIVersion() + " becomes " + o.GetAPIVersion()
			}
			if len(change.Fields) == 0 && change.Note == "" {
				continue
			}
		}
		d.Changes = append(d.Changes, change)
	}
	for _, o := range old.Objects {
		if _, isRemoved := removed[anyVersion(release.RefOf("", o))]; isRemoved {
			d.Changes = append(d.Changes, converge.Change{Subject: kube.RefOf(o).Subject(), Action: converge.Delete})
		}
	}
	if d.From != d.To || len(d.Changes) > 0 {
		c.Addons = append(c.Addons, d)
	}
}
