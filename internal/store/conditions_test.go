// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/test/testservers"
)

// firstWrite does what a run does up to its first write.
func firstWrite(ctx context.Context, b *store.S3) error {
	lease, err := store.Acquire(ctx, b, store.LockOptions{})
	if err != nil {
		return err
	}
	if err := b.CheckServer(ctx, lease); err != nil {
		return errors.Join(err, b.Abandon(ctx, lease))
	}
	_, err = b.PutNew(ctx, "data/"+rand.Text(), nil)
	return errors.Join(err, lease.Release(ctx))
}

func TestUnsuitableServersAreRefused(t *testing.T) {
	t.Parallel()
	s := testservers.S3(t)
	for i, test := range []struct {
		header string
		status int // 0 ignores the header
		says   string
		runs   int // the second one has an existing environment
	}{
		{"If-None-Match", 0, "ignores If-None-Match", 2},
		{"If-Match", 0, "ignores If-Match", 2},
		{"If-None-Match", http.StatusPreconditionFailed, "refuses If-None-Match", 2},
		{"If-Match", http.StatusPreconditionFailed, "refuses If-Match", 2},
		{"If-None-Match", http.StatusNotImplemented, "doesn't implement", 2},
		{"If-Match", http.StatusNotImplemented, "doesn't implement", 2},
		{"X-Amz-Meta-Clusterup-Owner", 0, "drops user-defined metadata", 1},
	} {
		c := config(s)
		c.Prefix = fmt.Sprint("env", i)
		good := openOwned(t, c)
		c.Endpoint = s.Proxy(t, func(r *http.Request) int {
			if r.Header.Get(test.header) == "" {
				return 0
			}
			r.Header.Del(test.header)
			return test.status
		})
		for run := range test.runs {
			err := firstWrite(t.Context(), openOwned(t, c))
			if !errors.Is(err, store.ErrUnsuitable) || !strings.Contains(err.Error(), test.says) {
				t.Errorf("%s, run %d: %v", test.says, run, err)
			}
			if err := firstWrite(t.Context(), good); err != nil {
				t.Errorf("%s, run %d: then on a suitable server: %v", test.says, run, err)
			}
		}
	}
}

func TestCheckServerTakesTwoRequests(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	count := func(http.ResponseWriter, *http.Request) { requests.Add(1) }
	b := openOwned(t, through(t, testservers.S3(t), count, nil))
	if err := firstWrite(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	lease := acquire(t, b, store.LockOptions{TTL: time.Hour})
	requests.Store(0)
	if err := b.CheckServer(t.Context(), lease); err != nil || requests.Load() != 2 {
		t.Errorf("%d requests, %v", requests.Load(), err)
	}
}

// TestRclone uses a real server without conditions and versions: it is refused, and it can be purged.
func TestRclone(t *testing.T) {
	t.Parallel()
	data, address := t.TempDir(), fmt.Sprint("127.0.0.1:", testservers.Port(t))
	if err := os.MkdirAll(filepath.Join(data, "test", "env"), 0o700); err != nil {
		t.Fatal(err)
	}
	c := store.Config{
		Bucket: "test", Prefix: "env", Endpoint: "http://" + address, PathStyle: true,
		AccessKey: "any", SecretKey: secret.NewString("any"),
	}
	testservers.Start(t, testservers.Program{
		Path: rclone(t), Args: []string{"serve", "s3", "--config", os.DevNull, "--addr", address, data},
		Ready: func(ctx context.Context) error { _, err := store.Open(ctx, c); return err },
	})
	fill(t, open(t, c), "keys/%d.pub", 1)
	b := openOwned(t, c)
	if err := firstWrite(t.Context(), b); !errors.Is(err, store.ErrUnsuitable) {
		t.Errorf("got %v", err)
	}
	fill(t, b, "keys/%d.age", 3)
	purge(t, b)
	if left, err := b.List(t.Context(), ""); err != nil || len(left) != 1 || left[0].Key != "keys/0.pub" {
		t.Errorf("left %v, %v", left, err)
	}
}

// rclone installs the program from conda-forge, once.
func rclone(t *testing.T) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(cache, "clusterup", "rclone-1.73.3")
	program := filepath.Join(dir, "bin", "rclone")
	if _, err := os.Stat(program); err == nil {
		return program
	}
	install := exec.CommandContext(t.Context(),
		"micromamba", "create", "-y", "-p", dir, "-c", "conda-forge", "rclone=1.73.3")
	if out, err := install.CombinedOutput(); err != nil {
		t.Skipf("micromamba can't install rclone from conda-forge: %v\n%s", err, out)
	}
	return program
}
