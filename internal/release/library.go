// SPDX-License-Identifier: Apache-2.0

package release

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// Library has the releases of one environment.
type Library struct {
	Bucket     store.Bucket
	Recipients []secret.Recipient // Stage seals to them
	Identities []secret.Identity  // Fetch opens with them
	Key        secret.Value       // the HMAC key given to New
}

// DamagedError means that an object in the bucket is missing, or that its content doesn't
// match its name.
type DamagedError struct {
	Key  string
	What string
	Err  error // may be nil
}

func (e *DamagedError) Error() string { return e.Key + " " + e.What }

// Unwrap returns the cause.
func (e *DamagedError) Unwrap() error { return e.Err }

func damaged(key, what string) error {
	return hint.With(&DamagedError{Key: key, What: what},
		"nothing was applied; restore this object from a version of the bucket, or move it away and run create again")
}

// IsStaged reports whether the bucket has all objects of the release, usually with two requests.
// For a release that was read from the bucket it does.
func (l *Library) IsStaged(ctx context.Context, r *Release) (bool, error) {
	missing, err := l.missing(ctx, r)
	return len(missing) == 0, err
}

// missing returns the index last, if it is missing.
func (l *Library) missing(ctx context.Context, r *Release) ([]blob, error) {
	if r.index == nil {
		return nil, nil
	}
	prefixes := []string{"objects/", indexKey(r.Digest)}
	listings := make([][]store.Entry, len(prefixes))
	err := store.ForEach(ctx, prefixes, func(ctx context.Context, i int, prefix string) (err error) {
		listings[i], err = l.Bucket.List(ctx, prefix)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("listing the objects of %v: %w", r, err)
	}
	stored := make(map[string]bool)
	for _, entry := range slices.Concat(listings...) {
		stored[entry.Key] = true
	}
	var missing []blob
	for _, b := range r.all() {
		if !stored[b.key] {
			missing = append(missing, b)
			stored[b.key] = true
		}
	}
	return missing, nil
}

// Stage writes the objects of the release that the bucket lacks. It writes the index last:
// if an index exists, so do the objects that it names.
func (l *Library) Stage(ctx context.Context, r *Release) error {
	missing, err := l.missing(ctx, r)
	if err != nil {
		return err
	}
	last := max(0, len(missing)-1)
	for _, blobs := range [][]blob{missing[:last], missing[last:]} {
		err := store.ForEach(ctx, blobs, func(ctx context.Context, _ int, b blob) error {
			data, err := l.encode(b)
			if err == nil {
				_, err = l.Bucket.PutNew(ctx, b.key, data)
			}
			if errors.Is(err, store.ErrExists) { // its name says what it contains, and Fetch verifies that
				return nil
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("staging %v: %w", r, err)
		}
	}
	return nil
}

// encode returns the content of an object in the bucket.
func (l *Library) encode(b blob) ([]byte, error) {
	if b.plain.IsZero() {
		return b.clear, nil
	}
	sealed, err := secret.Seal(b.plain.Reveal(), l.Recipients)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", b.key, err)
	}
	return sealed, nil
}

// Fetch reads a release and verifies all of it against the digest. If an object is missing or
// was changed, the error names it.
func (l *Library) Fetch(ctx context.Context, digest string) (*Release, error) {
	index, err := l.index(ctx, digest)
	if err != nil {
		return nil, fmt.Errorf("reading release %s: %w", digest, err)
	}
	r := &Release{Digest: digest, Index: *index, Parts: make([]Part, len(index.Addons))}
	err = store.ForEach(ctx, index.Addons, func(ctx context.Context, i int, entry Entry) (err error) {
		r.Parts[i], err = l.part(ctx, entry)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading release %s: %w", digest, err)
	}
	return r, nil
}

var digestForm = regexp.MustCompile(`^[0-9a-f]{64}$`)

func (l *Library) index(ctx context.Context, digest string) (*Index, error) {
	if !digestForm.MatchString(digest) {
		return nil, fmt.Errorf("%q is not a digest", digest)
	}
	key := indexKey(digest)
	data, err := l.get(ctx, key)
	if err != nil {
		return nil, err
	}
	if sum(data) != digest {
		return nil, damaged(key, "does not match its name: it was changed or truncated")
	}
	var index Index
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&index); err != nil || index.APIVersion != apiVersion || index.Kind != kind {
		return nil, hint.With(fmt.Errorf("%s is not an index that this version reads", key), "use the version of clusterup that created it, or a newer one")
	}
	return &index, nil
}

func (l *Library) part(ctx context.Context, entry Entry) (Part, error) {
	var lines []byte
	if entry.Objects != "" {
		key := clearKey(entry.Objects)
		data, err := l.get(ctx, key)
		if err != nil {
			return Part{}, err
		}
		if sum(data) != entry.Objects {
			return Part{}, damaged(key, fmt.Sprintf("(add-on %s) does not match its name: it was changed or truncated", entry.Name))
		}
		lines = data
	}
	if entry.Secrets != "" {
		plain, err := l.openSecrets(ctx, entry)
		if err != nil {
			return Part{}, err
		}
		lines = append(lines, plain...)
	}
	part, err := decodePart(entry, lines)
	if err != nil {
		return Part{}, fmt.Errorf("add-on %s: %w", entry.Name, err)
	}
	return part, nil
}

func (l *Library) openSecrets(ctx context.Context, entry Entry) ([]byte, error) {
	key := sealedKey(entry.Secrets)
	data, err := l.get(ctx, key)
	if err != nil {
		return nil, err
	}
	plain, err := secret.Open(data, l.Identities)
	switch {
	case errors.Is(err, secret.ErrNoIdentity):
		return nil, hint.With(fmt.Errorf("%s (the secrets of add-on %s): %w", key, entry.Name, err), "name the key of an operator with --identity")
	case err != nil:
		return nil, damaged(key, fmt.Sprintf("(the secrets of add-on %s) cannot be opened: it was changed or truncated", entry.Name))
	case sealedDigest(plain.Reveal(), l.Key) != entry.Secrets:
		return nil, damaged(key, fmt.Sprintf("(the secrets of add-on %s) does not match its name: it was replaced", entry.Name))
	}
	return plain.Reveal(), nil
}

func (l *Library) get(ctx context.Context, key string) ([]byte, error) {
	data, _, err := l.Bucket.Get(ctx, key)
	if errors.Is(err, store.ErrNotFound) {
		return nil, hint.With(&DamagedError{Key: key, What: "is missing", Err: err}, "nothing was applied; run create again, which stages what is missing")
	}
	if errors.Is(err, store.ErrForged) && !errors.Is(err, store.ErrForeign) {
		return nil, damaged(key, "was not written by clusterup")
	}
	return data, err
}

// CanRestore reports whether Restore can store the object with that key again: it belongs to
// the release, which was created by New.
func (r *Release) CanRestore(key string) bool {
	return r.index != nil && slices.ContainsFunc(r.all(), func(b blob) bool { return b.key == key })
}

// Restore compares the objects in the bucket with a staged release that was created by New,
// and overwrites those that differ. It returns their keys.
func (l *Library) Restore(ctx context.Context, r *Release) ([]string, error) {
	var restored []string
	for _, b := range r.all() {
		data, version, err := l.Bucket.Get(ctx, b.key)
		if err == nil && l.matches(b, data) {
			continue
		}
		if err == nil || errors.Is(err, store.ErrForged) && !errors.Is(err, store.ErrForeign) {
			data, err = l.encode(b)
		}
		if err == nil {
			_, err = l.Bucket.PutIf(ctx, b.key, data, version)
		}
		if err != nil {
			return restored, fmt.Errorf("storing %s of %v again: %w", b.key, r, err)
		}
		restored = append(restored, b.key)
	}
	return restored, nil
}

func (l *Library) matches(b blob, data []byte) bool {
	if b.plain.IsZero() {
		return bytes.Equal(data, b.clear)
	}
	plain, err := secret.Open(data, l.Identities)
	return err == nil && plain.Equal(b.plain)
}
