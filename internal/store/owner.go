// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"clusterup.dev/clusterup/internal/hint"
)

// ErrForeign means that an object doesn't record this environment as its owner. It wraps ErrForged, because an
// object of another program can't be told from an attacker's.
var ErrForeign = fmt.Errorf("%w", ErrForged)

// ownerName is the user-defined metadata that records the owner of an object's version. It prevents accidents and
// needs no key. Only the signature says that the content can be trusted.
const ownerName = "clusterup-owner"

// Owner is the environment that uses a place in a bucket.
type Owner struct {
	Environment  string
	Folder       string // "backups/" if the place is that folder of the environment's prefix; else empty
	HasTerraform bool   // without it, a Terraform state that an earlier version signed is foreign
}

// record is "ENVIRONMENT DIGEST". The digest of the key makes copies under other keys foreign, and the objects of
// nested prefixes. It omits the bucket and the prefix, so that an environment can move.
func (o Owner) record(key string) string {
	digest := sha256.Sum256([]byte(o.Folder + key))
	return fmt.Sprintf("%s %x", o.Environment, digest[:12])
}

// OwnedBy returns the same place in which every write records the owner. For a foreign object, Get and Put return
// an error that wraps ErrForeign, and Delete leaves it. List still returns all keys: see Owned.
func (b *S3) OwnedBy(owner Owner) *S3 {
	owned := *b
	owned.owner = &owner
	return &owned
}

// foreign returns the error for a foreign object.
func (b *S3) foreign(key string, metadata map[string]string) error {
	if other, _, _ := strings.Cut(metadata[ownerName], " "); other != "" && other != b.owner.Environment {
		text := fmt.Sprintf("%s in %s belongs to the environment %q", key, b, other)
		return hint.With(&plain{text, ErrForeign}, "give each environment its own spec.store.prefix")
	}
	return hint.With(fmt.Errorf("%s in %s: %w", key, b, ErrForeign),
		"move it away, or give a new environment another spec.store.prefix; "+
			"if it replaced an object of clusterup, restore that one with its metadata")
}

// isReadable reports whether Get may return an object.
func (b *S3) isReadable(key string, data []byte, metadata map[string]string) bool {
	switch {
	case b.owner == nil:
		return true
	case metadata[ownerName] != "":
		return metadata[ownerName] == b.owner.record(key)
	case b.sign != nil:
		return b.verify(key, data, metadata) == nil
	}
	format, ok := b.owner.legacyFormat(key)
	return ok && format.matchesMetadata(metadata) && format.content.Match(data)
}

// current names the current version of an object.
func current(key string) *objectVersion { return &objectVersion{key: key, isLatest: true} }

// inspect returns the ETag of a version that the environment owns. Otherwise the error wraps ErrNotFound or
// ErrForeign. An object that the credentials can't read is foreign. It sets v.isLegacy.
func (b *S3) inspect(ctx context.Context, v *objectVersion) (Version, error) {
	key := v.key
	if checkKey(key) != nil {
		return "", b.foreign(key, nil)
	}
	head, err := b.head(ctx, key, v.idToRead())
	if code := status(err); code == http.StatusForbidden || code == http.StatusBadRequest {
		// The object has an ACL or an encryption key of its own, unless the credentials have expired.
		if err := b.ping(ctx); err != nil {
			return "", fail("read", key, err)
		}
		return "", b.foreign(key, nil)
	}
	if err != nil {
		return "", fail("read", key, b.explain(err))
	}
	isOwned := head.Metadata[ownerName] == b.owner.record(key)
	if head.Metadata[ownerName] == "" {
		if isOwned, err = b.isLegacy(ctx, v, head.Metadata); err != nil {
			return "", fail("read", key, b.explain(err))
		}
		v.isLegacy = isOwned
	}
	if !isOwned {
		return "", b.foreign(key, head.Metadata)
	}
	return Version(aws.ToString(head.ETag)), nil
}

func (b *S3) head(ctx context.Context, key string, versionID *string) (*s3.HeadObjectOutput, error) {
	return b.client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &b.bucket, Key: b.key(key), VersionId: versionID})
}

// isLegacy reports whether a version of clusterup that recorded no owners wrote an object.
func (b *S3) isLegacy(ctx context.Context, v *objectVersion, metadata map[string]string) (bool, error) {
	key, versionID := v.key, v.idToRead()
	format, ok := b.owner.legacyFormat(key)
	if !ok || !format.matchesMetadata(metadata) {
		return false, nil
	}
	out, err := b.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &b.bucket, Key: b.key(key), VersionId: versionID})
	if err != nil {
		return false, err
	}
	defer func() { _ = out.Body.Close() }()
	const limit = 8 << 20 // bytes in memory for each request
	data, err := io.ReadAll(io.LimitReader(out.Body, limit))
	if err != nil || !format.content.Match(data) {
		return false, err
	}
	canVerify := format.isSigned && v.isLatest && len(data) < limit // old versions have replaced signing keys
	return !canVerify || b.verify(key, data, out.Metadata) == nil, nil
}

// CheckOwner returns an error that wraps ErrForeign if a foreign object has the key. A key without an object is
// no error.
func (b *S3) CheckOwner(ctx context.Context, key string) error {
	if b.owner == nil {
		return nil
	}
	if _, err := b.inspect(ctx, current(key)); !errors.Is(err, ErrNotFound) {
		return err
	}
	return nil
}

// Owned returns the keys that no foreign object has, in their order. It sends one request for each key, or two
// for an object of an earlier version. A Bucket that records no owners owns all keys.
func Owned(ctx context.Context, b Bucket, keys []string) ([]string, error) {
	if readOnly, ok := b.(ReadOnly); ok {
		b = readOnly.Bucket
	}
	place, ok := b.(*S3)
	if !ok {
		return keys, nil
	}
	isForeign := make([]bool, len(keys))
	err := ForEach(ctx, keys, func(ctx context.Context, i int, key string) error {
		err := place.CheckOwner(ctx, key)
		if isForeign[i] = errors.Is(err, ErrForeign); isForeign[i] {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var owned []string
	for i, key := range keys {
		if !isForeign[i] {
			owned = append(owned, key)
		}
	}
	return owned, nil
}

// OwnedGroups returns a listing without the groups in which every object is foreign. group returns the group of a
// key, such as its snapshot, or "" to drop the key. A foreign object among the environment's own stays in the
// listing, so that reading it reports the forgery.
func OwnedGroups(ctx context.Context, b Bucket, entries []Entry, group func(key string) string) ([]Entry, error) {
	var groups [][]Entry
	last := ""
	for _, e := range entries { // sorted, so a group's keys follow each other
		name := group(e.Key)
		if name == "" {
			continue
		}
		if name != last {
			groups, last = append(groups, nil), name
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], e)
	}
	err := ForEach(ctx, groups, func(ctx context.Context, i int, members []Entry) error {
		for _, e := range members {
			if owned, err := Owned(ctx, b, []string{e.Key}); err != nil || len(owned) > 0 {
				return err
			}
		}
		groups[i] = nil
		return nil
	})
	return slices.Concat(groups...), err
}
