// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"clusterup.dev/clusterup/internal/hint"
)

// ErrUnsuitable means that the S3 server lacks conditional writes, or doesn't keep objects as they were written.
var ErrUnsuitable = errors.New("the S3 server is unsuitable")

const refusesIfMatch = "it refuses If-Match with the current ETag"

func unsuitable(reason string) error {
	return hint.With(fmt.Errorf("%w: %s", ErrUnsuitable, reason),
		"use a server with conditional writes, such as AWS S3, MinIO or SeaweedFS; "+
			`to move an environment there, see "The store" in docs/environments.md`)
}

// CheckServer tests the server's conditional writes on the lock that the caller holds, and writes nothing else.
// That takes two requests, or four if the lease has created the lock. The error wraps ErrUnsuitable if the server
// fails the test; the caller then calls Abandon.
func (b *S3) CheckServer(ctx context.Context, l *Lease) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.Holder.Beat++
	data, err := json.Marshal(l.record)
	if err != nil {
		return err
	}
	for _, test := range []struct {
		header string
		unmet  *s3.PutObjectInput
	}{
		{"If-None-Match", &s3.PutObjectInput{IfNoneMatch: aws.String("*")}},
		{"If-Match", &s3.PutObjectInput{IfMatch: aws.String(`"0123456789abcdef0123456789abcdef"`)}},
	} {
		_, err := b.put(ctx, LockKey, data, test.unmet, ErrChanged)
		if err == nil {
			return unsuitable("it ignores " + test.header + ", so two runs could hold the lock at once")
		}
		if !errors.Is(err, ErrChanged) {
			return err
		}
	}
	if !l.isNew { // taking the lock has shown the rest
		return nil
	}
	version, err := b.PutIf(ctx, LockKey, data, l.version)
	if errors.Is(err, ErrChanged) {
		if err := l.refresh(ctx); err != nil {
			return err
		}
		return unsuitable(refusesIfMatch)
	}
	if err != nil {
		return err
	}
	l.version = version
	head, err := b.head(ctx, LockKey, nil)
	switch {
	case err != nil:
		return fail("read", LockKey, b.explain(err))
	case b.owner != nil && head.Metadata[ownerName] != b.owner.record(LockKey):
		return unsuitable("it drops user-defined metadata, which holds owners and signatures")
	}
	return nil
}

// Abandon ends a lease on an unsuitable server. It deletes a lock that the lease has created, because the server
// may be unable to release it. Another lock is released.
func (b *S3) Abandon(ctx context.Context, l *Lease) error {
	if !l.isNew {
		return l.Release(ctx)
	}
	return l.endWith(func() error { return b.deleteCurrent(ctx, LockKey) })
}
