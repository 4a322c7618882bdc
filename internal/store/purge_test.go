// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/test/testservers"
)

func openOwned(t *testing.T, c store.Config) *store.S3 {
	t.Helper()
	return open(t, c).OwnedBy(store.Owner{Environment: "env"})
}

func purge(t *testing.T, b *store.S3) *store.Purge {
	t.Helper()
	lease := acquire(t, b, store.LockOptions{})
	plan, err := b.PlanPurge(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	fill(t, b, "runs/%d.json", 1) // after the plan
	if err := plan.Apply(t.Context(), lease, func() error { return nil }); err != nil {
		t.Fatal(err)
	}
	if err := plan.DeleteLock(t.Context(), lease); err != nil {
		t.Fatal(err)
	}
	return plan
}

func TestPurgeLeavesExactlyWhatIsForeign(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(testing.TB) *testservers.S3Server{
		"plain": testservers.S3, "versioned": testservers.VersionedS3,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, ctx := start(t), t.Context()
			b, backups := openOwned(t, config(s)), config(s)
			backups.Prefix = "env/backups"
			fill(t, openOwned(t, backups), "nested-%d.json", 1)
			s.Put(t, "env/signing-key.age", "age-encryption.org/v1\n")
			if err := open(t, config(s)).Delete(ctx, "signing-key.age"); err != nil {
				t.Fatal(err)
			}
			want := s.Versions(t, "")

			fill(t, open(t, backups).OwnedBy(store.Owner{Environment: "env", Folder: "backups/"}), "pod-%d", 1)
			fill(t, b, "objects/%04d.json", 1050) // more than a page
			fill(t, b, "objects/%04d.json", 20)
			_, err := s.Client().CopyObject(ctx, &s3.CopyObjectInput{
				Bucket: &s.Bucket, Key: aws.String("env/objects/copy"),
				CopySource: aws.String(s.Bucket + "/env/objects/0001.json"),
			})
			if err := errors.Join(err, b.Delete(ctx, "objects/0002.json"), b.Delete(ctx, "objects/copy")); err != nil {
				t.Fatal(err)
			}
			if err := b.Put(ctx, "objects/copy", nil); !errors.Is(err, store.ErrForeign) {
				t.Errorf("overwriting a copy: %v", err)
			}
			want = slices.Sorted(slices.Values(append(want, s.Versions(t, "env/objects/copy")...)))

			if left := purge(t, b).Left(); !strings.Contains(left, `"backups/nested-0.json", "objects/copy"`) {
				t.Errorf("it says %s", left)
			}
			if got := s.Versions(t, ""); !slices.Equal(got, want) {
				t.Errorf("left %q, want %q", got, want)
			}
		})
	}
}

func TestPurgeChecksPermissionsInItsPlan(t *testing.T) {
	t.Parallel()
	s := testservers.VersionedS3(t)
	for _, method := range []string{http.MethodHead, http.MethodDelete} {
		c := config(s)
		c.Endpoint = s.Proxy(t, func(r *http.Request) int {
			if r.Method == method && r.URL.Query().Has("versionId") {
				return http.StatusForbidden
			}
			return 0
		})
		b := openOwned(t, c)
		lease := acquire(t, b, store.LockOptions{})
		if _, err := b.PlanPurge(t.Context()); !strings.Contains(hint.Of(err), "s3:GetObjectVersion") {
			t.Errorf("%s: %v, hint %q", method, err, hint.Of(err))
		}
		if err := lease.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnotherEnvironmentWithTheSamePrefixIsRefused(t *testing.T) {
	t.Parallel()
	b := openOwned(t, config(testservers.S3(t)))
	if err := acquire(t, b, store.LockOptions{}).Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	_, err := store.Acquire(t.Context(), b.OwnedBy(store.Owner{Environment: "copy"}), store.LockOptions{})
	if !errors.Is(err, store.ErrForeign) || !strings.Contains(err.Error(), `environment "env"`) {
		t.Errorf("got %v", err)
	}
}
