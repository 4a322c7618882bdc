// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"clusterup.dev/clusterup/internal/hint"
)

// SigningKeyObject is the key of the object that verifies all others.
const SigningKeyObject = "signing-key.age"

// Purge is the plan to delete every version of an object that an environment owns.
type Purge struct {
	Deleted []string // sorted keys of which it deletes versions
	Kept    []string // sorted keys that have foreign versions; Apply updates it

	bucket    *S3
	inspected sync.Map // objectVersion by key and version ID
}

// objectVersion is a version of an object, or a delete marker.
type objectVersion struct {
	key      string
	id       *string // nil if the server has no versions
	modified time.Time
	isLatest bool
	isOwned  bool
	isLegacy bool // owned, but written before clusterup recorded owners
}

// history is all that the bucket has of one key, the newest first.
type history struct {
	key      string
	versions []*objectVersion
	markers  []*objectVersion
}

// PlanPurge finds what a purge deletes and keeps. It returns an error if the credentials can't list, read or
// delete versions. The place needs an owner, and the caller holds the run lock. Only the lock's history changes.
func (b *S3) PlanPurge(ctx context.Context) (*Purge, error) {
	if b.owner == nil {
		return nil, fmt.Errorf("plan the purge of %s: it has no owner", b)
	}
	p := &Purge{bucket: b}
	all, err := p.read(ctx, "")
	if err == nil {
		err = p.checkPermissions(ctx, all)
	}
	if status(err) == http.StatusForbidden {
		err = hint.With(err, "allow s3:ListBucketVersions, s3:GetObjectVersion and s3:DeleteObjectVersion "+
			"(docs/aws-policy.json), or destroy without --purge")
	}
	if err != nil {
		return nil, fmt.Errorf("plan the purge of %s: %w", b, err)
	}
	p.summarize(all)
	return p, nil
}

// checkPermissions reads a version of the lock by its ID, and deletes an old one.
func (p *Purge) checkPermissions(ctx context.Context, all []*history) error {
	i := slices.IndexFunc(all, func(h *history) bool { return h.key == LockKey })
	if i < 0 {
		return nil
	}
	for _, v := range all[i].versions {
		switch {
		case v.isLatest && v.isImmutable():
			if _, err := p.bucket.head(ctx, v.key, v.id); err != nil {
				return fail("read a version of", v.key, p.bucket.explain(err))
			}
		case !v.isLatest && v.isOwned:
			in := &s3.DeleteObjectInput{Bucket: &p.bucket.bucket, Key: p.bucket.key(v.key), VersionId: v.id}
			if _, err := p.bucket.client.DeleteObject(ctx, in); err != nil {
				return fail("delete a version of", v.key, p.bucket.explain(err))
			}
			return nil
		}
	}
	return nil
}

func (p *Purge) summarize(all []*history) {
	p.Deleted, p.Kept = nil, nil
	for _, h := range all {
		entries := slices.Concat(h.versions, h.markers)
		if slices.ContainsFunc(entries, isOwned) {
			p.Deleted = append(p.Deleted, h.key)
		}
		if slices.ContainsFunc(entries, isForeign) {
			p.Kept = append(p.Kept, h.key)
		}
	}
}

// Left describes Kept in a clause, or returns "" if nothing stays.
func (p *Purge) Left() string {
	const shown = 5
	if len(p.Kept) == 0 {
		return ""
	}
	var names []string
	for _, key := range p.Kept[:min(shown, len(p.Kept))] {
		names = append(names, strconv.Quote(key))
	}
	text := fmt.Sprintf("objects or versions that this environment doesn't own stay in %s: %s",
		p.bucket, strings.Join(names, ", "))
	if len(p.Kept) > shown {
		text += fmt.Sprintf(" and %d more", len(p.Kept)-shown)
	}
	return text
}

// Apply deletes what the environment owns, including what the run has written since the plan, except the lock.
// The signing key goes last, after a call of beforeKey, so that the next run can continue an interrupted purge.
// The error wraps ErrLost if the lease has ended.
func (p *Purge) Apply(ctx context.Context, lease *Lease, beforeKey func() error) error {
	all, err := p.read(ctx, "")
	if err != nil {
		return fmt.Errorf("purge %s: %w", p.bucket, err)
	}
	p.summarize(all)
	if err := lease.Check(ctx); err != nil {
		return fmt.Errorf("purge %s: %w", p.bucket, err)
	}
	isData := func(key string) bool { return key != LockKey && key != SigningKeyObject }
	if err := p.delete(ctx, all, isData); err != nil {
		return err
	}
	if err := beforeKey(); err != nil {
		return err
	}
	return p.delete(ctx, all, func(key string) bool { return key == SigningKeyObject })
}

// DeleteLock ends the lease by deleting the lock with its versions. ctx must not be the lease's context.
func (p *Purge) DeleteLock(ctx context.Context, lease *Lease) error {
	if err := lease.Check(ctx); err != nil {
		return fmt.Errorf("purge %s: %w", p.bucket, err)
	}
	return lease.endWith(func() error {
		all, err := p.read(ctx, LockKey)
		if err != nil {
			return fmt.Errorf("purge %s: %w", p.bucket, err)
		}
		return p.delete(ctx, all, func(key string) bool { return key == LockKey })
	})
}

// delete deletes the owned versions of some keys. The latest ones go last, so that no old version becomes current.
func (p *Purge) delete(ctx context.Context, all []*history, isSelected func(key string) bool) error {
	b := p.bucket
	var old, latest []types.ObjectIdentifier
	for _, h := range all {
		for i, v := range slices.Concat(h.versions, h.markers) {
			id := types.ObjectIdentifier{Key: b.key(v.key), VersionId: v.id}
			switch {
			case !v.isOwned || !isSelected(v.key):
			case v.isLatest, i == 0: // the newest version shows who owns the delete marker after it
				latest = append(latest, id)
			default:
				old = append(old, id)
			}
		}
	}
	for _, ids := range [][]types.ObjectIdentifier{old, latest} {
		for batch := range slices.Chunk(ids, 1000) { // the most that one request may name
			out, err := b.client.DeleteObjects(ctx, &s3.DeleteObjectsInput{
				Bucket: &b.bucket, Delete: &types.Delete{Objects: batch, Quiet: aws.Bool(true)},
			})
			if err != nil {
				return fmt.Errorf("purge %s: %w", b, b.explain(err))
			}
			for _, e := range out.Errors {
				err := fmt.Errorf("purge %s: %s: %s: %s",
					b, aws.ToString(e.Key), aws.ToString(e.Code), aws.ToString(e.Message))
				return hint.With(err, "allow its deletion, and run this again: it continues")
			}
		}
	}
	return nil
}

// read returns the keys that begin with prefix, sorted, and finds the owner of each version.
func (p *Purge) read(ctx context.Context, prefix string) ([]*history, error) {
	all, err := p.bucket.listVersions(ctx, prefix)
	if err != nil {
		return nil, err
	}
	var versions []*objectVersion
	for _, h := range all {
		versions = append(versions, h.versions...)
	}
	if err := ForEach(ctx, versions, p.findOwner); err != nil {
		return nil, err
	}
	// Any encrypted file looks like an old signing key, so other objects must show that an earlier version ran here.
	if !slices.ContainsFunc(versions, func(v *objectVersion) bool { return v.isLegacy && v.key != SigningKeyObject }) {
		for _, v := range versions {
			v.isOwned = v.isOwned && (v.isLatest || !v.isLegacy)
		}
	}
	for _, h := range all {
		_, isOurKey := p.bucket.owner.legacyFormat(h.key)
		for _, marker := range h.markers {
			marker.isOwned = h.hidesOwned(marker) || len(h.versions) == 0 && isOurKey
		}
	}
	return all, nil
}

func (p *Purge) findOwner(ctx context.Context, _ int, v *objectVersion) error {
	name := [2]string{v.key, aws.ToString(v.id)}
	stored, _ := p.inspected.Load(name)
	if known, ok := stored.(objectVersion); ok && v.isImmutable() {
		v.isOwned, v.isLegacy = known.isOwned, known.isLegacy
		return nil
	}
	_, err := p.bucket.inspect(ctx, v)
	if err != nil && !errors.Is(err, ErrForeign) && !errors.Is(err, ErrNotFound) {
		return err
	}
	v.isOwned = err == nil
	p.inspected.Store(name, *v)
	return nil
}

// isImmutable reports whether the ID always names the same content. Without versioning, every ID is "null".
func (v *objectVersion) isImmutable() bool { return v.id != nil && *v.id != "null" && *v.id != "" }

// idToRead is nil where the key is enough, which needs no permission for versions.
func (v *objectVersion) idToRead() *string {
	if v.isLatest && !v.isImmutable() {
		return nil
	}
	return v.id
}

func isOwned(v *objectVersion) bool   { return v.isOwned }
func isForeign(v *objectVersion) bool { return !v.isOwned }

// hidesOwned reports whether a delete marker, which has no metadata, certainly follows an owned version. Deleting
// another marker could bring back a foreign object.
func (h *history) hidesOwned(marker *objectVersion) bool {
	for _, v := range h.versions {
		switch {
		case v.isLatest: // no marker follows it
		case marker.isLatest, v.modified.Before(marker.modified):
			return v.isOwned
		case v.modified.Equal(marker.modified) && !v.isOwned: // their order is unknown
			return false
		}
	}
	return len(h.versions) > 0 && !slices.ContainsFunc(h.versions, isForeign)
}

// listVersions lists the current objects instead if the server has no versions.
func (b *S3) listVersions(ctx context.Context, prefix string) ([]*history, error) {
	byKey := map[string]*history{}
	add := func(fullKey, id *string, modified *time.Time, isLatest *bool, isMarker bool) {
		key := strings.TrimPrefix(aws.ToString(fullKey), b.prefix)
		if byKey[key] == nil {
			byKey[key] = &history{key: key}
		}
		v := &objectVersion{key: key, id: id, isLatest: aws.ToBool(isLatest)}
		v.modified = aws.ToTime(modified).Truncate(time.Second) // some servers are more precise only for markers
		if isMarker {
			byKey[key].markers = append(byKey[key].markers, v)
		} else {
			byKey[key].versions = append(byKey[key].versions, v)
		}
	}
	in := &s3.ListObjectVersionsInput{Bucket: &b.bucket, Prefix: b.key(prefix)}
	for pages := s3.NewListObjectVersionsPaginator(b.client, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if isNotImplemented(err) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("list versions: %w", b.explain(err))
		}
		for _, v := range page.Versions {
			add(v.Key, v.VersionId, v.LastModified, v.IsLatest, false)
		}
		for _, m := range page.DeleteMarkers {
			add(m.Key, m.VersionId, m.LastModified, m.IsLatest, true)
		}
	}
	if len(byKey) == 0 {
		entries, err := b.List(ctx, prefix)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			add(b.key(e.Key), nil, &e.Modified, aws.Bool(true), false)
		}
	}
	return slices.SortedFunc(maps.Values(byKey), func(x, y *history) int { return strings.Compare(x.key, y.key) }), nil
}
