// SPDX-License-Identifier: Apache-2.0

// Package store reads and writes small objects in one place of one S3 bucket, with
// conditional writes, and has the run lock.
//
// Two conditions are enough for safety. PutNew writes a key once, and PutIf replaces
// only the version that the caller has read. Both survive a lost response: the client
// retries, finds its own write, reads it back and compares.
//
// No key may be the folder of another ("a" and "a/b"), because some S3 servers keep
// objects as files.
package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/errgroup"
)

// Version identifies one state of an object: its ETag. Equal bytes may have equal
// versions.
type Version string

// Entry is one object in a listing.
type Entry struct {
	Key      string
	Size     int64
	Modified time.Time // by the store's clock
}

// Errors of Bucket's methods when their condition is not met.
var (
	ErrNoBucket = errors.New("no such bucket")
	ErrNotFound = errors.New("not in the store")
	ErrExists   = errors.New("already in the store")
	ErrChanged  = errors.New("changed in the store since it was read")
	ErrReadOnly = errors.New("this run can't write to the store")
	ErrForged   = errors.New("clusterup didn't write this object, or not under this name")
)

// Bucket stores objects. Keys are paths without a leading slash.
type Bucket interface {
	// Get returns ErrNotFound when there is no such key, and ErrForeign for another owner's object.
	Get(ctx context.Context, key string) ([]byte, Version, error)
	// PutNew writes a key that must not exist yet, and returns ErrExists when it
	// does, whatever its content is.
	PutNew(ctx context.Context, key string, data []byte) (Version, error)
	// PutIf replaces the version that the caller has read, and returns ErrChanged
	// when there is another one now, or none.
	PutIf(ctx context.Context, key string, data []byte, was Version) (Version, error)
	// Put creates an object or overwrites its own. It is only for what can be observed again.
	Put(ctx context.Context, key string, data []byte) error
	// List returns every key that begins with prefix, sorted, including those of foreign objects.
	List(ctx context.Context, prefix string) ([]Entry, error)
	// Delete removes a key. If it doesn't exist, that is a success. A foreign object stays.
	Delete(ctx context.Context, key string) error
}

// ForEach calls do for all items, up to 16 at a time, which is for requests to a bucket.
// It returns the first error, after which the context of the others ends.
func ForEach[T any](ctx context.Context, items []T, do func(ctx context.Context, i int, item T) error) error {
	const inFlight = 16
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(inFlight)
	for i, item := range items {
		group.Go(func() error { return do(ctx, i, item) })
	}
	return group.Wait()
}

// Empty is a Bucket that doesn't exist yet: it holds nothing and can't be written to.
// Planning reads it before the first run has created the store.
type Empty struct{}

func (Empty) Get(_ context.Context, key string) ([]byte, Version, error) {
	return nil, "", fail("read", key, ErrNotFound)
}

func (Empty) PutNew(_ context.Context, key string, _ []byte) (Version, error) {
	return "", fail("write", key, ErrReadOnly)
}

func (Empty) PutIf(_ context.Context, key string, _ []byte, _ Version) (Version, error) {
	return "", fail("write", key, ErrReadOnly)
}

func (Empty) Put(_ context.Context, key string, _ []byte) error {
	return fail("write", key, ErrReadOnly)
}
func (Empty) List(context.Context, string) ([]Entry, error) { return nil, nil }
func (Empty) Delete(context.Context, string) error          { return nil }

// ReadOnly is a Bucket that can't be written to.
type ReadOnly struct{ Bucket }

func (ReadOnly) PutNew(ctx context.Context, key string, data []byte) (Version, error) {
	return Empty{}.PutNew(ctx, key, data)
}

func (ReadOnly) PutIf(ctx context.Context, key string, data []byte, was Version) (Version, error) {
	return Empty{}.PutIf(ctx, key, data, was)
}

func (ReadOnly) Put(ctx context.Context, key string, data []byte) error {
	return Empty{}.Put(ctx, key, data)
}

func (ReadOnly) Delete(_ context.Context, key string) error { return fail("delete", key, ErrReadOnly) }

func fail(verb, key string, err error) error { return fmt.Errorf("%s %s: %w", verb, key, err) }

// checkKey refuses keys that an S3 server could not keep as files.
func checkKey(key string) error {
	if key == "." || !fs.ValidPath(key) {
		return fmt.Errorf("%q is not a key", key)
	}
	return nil
}

func (b *S3) Get(ctx context.Context, key string) ([]byte, Version, error) {
	if err := checkKey(key); err != nil {
		return nil, "", err
	}
	var broken error
	const reads = 3 // the SDK retries only until the first byte of the content
	for range reads {
		out, err := b.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &b.bucket, Key: b.key(key)})
		if err != nil {
			return nil, "", fail("read", key, b.explain(err))
		}
		var data []byte
		data, broken = io.ReadAll(out.Body)
		broken = errors.Join(broken, out.Body.Close())
		if broken == nil && !b.isReadable(key, data, out.Metadata) {
			return nil, "", b.foreign(key, out.Metadata)
		}
		if broken == nil {
			return data, Version(aws.ToString(out.ETag)), b.verify(key, data, out.Metadata)
		}
		if ctx.Err() != nil {
			break
		}
	}
	return nil, "", fail("read", key, broken)
}

func (b *S3) PutNew(ctx context.Context, key string, data []byte) (Version, error) {
	for range tries { // another run may delete the object between the two requests
		version, err := b.put(ctx, key, data, &s3.PutObjectInput{IfNoneMatch: aws.String("*")}, ErrExists)
		if !errors.Is(err, ErrExists) {
			return version, err
		}
		if _, headErr := b.head(ctx, key, nil); status(headErr) != http.StatusNotFound {
			return "", err
		}
	}
	return "", fail("write", key, unsuitable("it refuses If-None-Match for a key that doesn't exist"))
}

func (b *S3) PutIf(ctx context.Context, key string, data []byte, was Version) (Version, error) {
	if was == "" {
		return "", fmt.Errorf("write %s: no version to compare with", key)
	}
	return b.put(ctx, key, data, &s3.PutObjectInput{IfMatch: aws.String(string(was))}, ErrChanged)
}

func (b *S3) Put(ctx context.Context, key string, data []byte) error {
	if b.owner == nil {
		_, err := b.put(ctx, key, data, &s3.PutObjectInput{}, nil)
		return err
	}
	version, err := b.inspect(ctx, current(key))
	if errors.Is(err, ErrNotFound) {
		_, err = b.PutNew(ctx, key, data)
	} else if err == nil {
		_, err = b.PutIf(ctx, key, data, version)
	}
	return err
}

func (b *S3) put(ctx context.Context, key string, data []byte, in *s3.PutObjectInput, refusal error) (Version, error) {
	if err := checkKey(key); err != nil {
		return "", err
	}
	in.Bucket, in.Key, in.Body, in.Metadata = &b.bucket, b.key(key), bytes.NewReader(data), b.metadata(key, data)
	sent := new(atomic.Int32)
	out, err := b.client.PutObject(context.WithValue(ctx, attemptsKey{}, sent), in)
	switch {
	case err == nil:
		return Version(aws.ToString(out.ETag)), nil
	case refusal != nil && isNotImplemented(err):
		return "", fail("write", key, unsuitable("it doesn't implement writes with If-None-Match or If-Match"))
	case refusal == nil || status(err) != http.StatusPreconditionFailed && !errors.Is(b.explain(err), ErrNotFound): // a deleted key has no version
		return "", fail("write", key, b.explain(err))
	case sent.Load() == 1: // so this request did not write what is there
		return "", fail("write", key, refusal)
	}
	// An earlier attempt may have succeeded, and its response was lost: then the
	// object has our content.
	there, version, err := b.Get(ctx, key)
	if errors.Is(err, ErrNotFound) || err == nil && !bytes.Equal(there, data) {
		return "", fail("write", key, refusal)
	}
	return version, err
}

func (b *S3) Delete(ctx context.Context, key string) error {
	if b.owner != nil {
		_, err := b.inspect(ctx, current(key))
		if errors.Is(err, ErrNotFound) || errors.Is(err, ErrForeign) {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return b.deleteCurrent(ctx, key)
}

func (b *S3) deleteCurrent(ctx context.Context, key string) error {
	if err := checkKey(key); err != nil {
		return err
	}
	_, err := b.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.bucket, Key: b.key(key)})
	if err = b.explain(err); err != nil && !errors.Is(err, ErrNotFound) {
		return fail("delete", key, err)
	}
	return nil
}

// Age implements LockStore. The store's times have whole seconds, so the result is accurate
// to a second or two.
func (b *S3) Age(ctx context.Context, key string) (time.Duration, Version, error) {
	if err := checkKey(key); err != nil {
		return 0, "", err
	}
	out, err := b.head(ctx, key, nil)
	if err != nil {
		return 0, "", fail("read the age of", key, b.explain(err))
	}
	now, ok := middleware.GetServerTime(out.ResultMetadata)
	if !ok || out.LastModified == nil {
		return 0, Version(aws.ToString(out.ETag)), nil
	}
	return now.Sub(*out.LastModified), Version(aws.ToString(out.ETag)), nil
}

func (b *S3) key(key string) *string { return aws.String(b.prefix + key) }

func (b *S3) List(ctx context.Context, prefix string) ([]Entry, error) {
	var entries []Entry
	pages := s3.NewListObjectsV2Paginator(b.client, &s3.ListObjectsV2Input{Bucket: &b.bucket, Prefix: b.key(prefix)})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fail("list", prefix, b.explain(err))
		}
		for _, o := range page.Contents {
			entries = append(entries, Entry{
				Key:      strings.TrimPrefix(aws.ToString(o.Key), b.prefix),
				Size:     aws.ToInt64(o.Size),
				Modified: aws.ToTime(o.LastModified),
			})
		}
	}
	slices.SortFunc(entries, func(x, y Entry) int { return strings.Compare(x.Key, y.Key) })
	return entries, nil
}
