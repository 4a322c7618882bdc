// SPDX-License-Identifier: Apache-2.0

package app

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"clusterup.dev/clusterup/internal/checkout"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// lookalikeKeys are in clusterup's folders, and many have the form of its keys.
func lookalikeKeys() []string {
	digest := strings.Repeat("a", 64)
	return []string{
		"terraform/network.tfstate", "terraform/state.tfstate", "keys/deploy.pub", "other/x", "vault/a/0001-intent.json",
		"backups/postgres/dump.sql.age", "backups/consul/20200101T000000Z-1-scheduled.snap.age",
		"tokens/ci/deploy/000001.age", "tokens/ci/deploy/000001.retired", "observed/weather.json", "attempts/7.json",
		"objects/logo.png", "objects/sha256/" + digest + ".jsonl", "releases/" + digest + ".ready",
		"releases/" + digest + ".json", "runs/20200101T000000.000Z-abcdef/000001.json",
	}
}

func (w *world) bucketVersions(t *testing.T) []string {
	t.Helper()
	return w.s3.Versions(t, w.name+"/")
}

func (w *world) versionsExceptLock(t *testing.T) []string {
	t.Helper()
	return slices.DeleteFunc(w.bucketVersions(t), func(line string) bool { return strings.Contains(line, "/lock.json ") })
}

func wantVersions(t *testing.T, got, want []string) {
	t.Helper()
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("the bucket has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// tryPurge purges as the command does.
func (w *world) tryPurge(t *testing.T) (string, error) {
	t.Helper()
	s, err := w.open(t).OpenToDestroy(t.Context())
	if err != nil {
		return "", err
	}
	defer s.Close()
	return s.Destroy(s.Context(), true, nil)
}

// useWholeBucket runs the commands that list, rewrite or delete objects, and returns what the purge says.
func (w *world) useWholeBucket(t *testing.T) string {
	t.Helper()
	for _, w.level = range []string{"debug", "warn"} {
		w.writeEnvironment(t)
		w.mustRun(t)
	}
	bob, err := secret.CreateIdentity(filepath.Join(w.dir, "bob.txt"))
	if err != nil {
		t.Fatal(err)
	}
	w.edit(t, w.public+"}]", w.public+"}, {name: bob, age: "+bob.Public()+"}]")
	s := w.hold(t)
	err = s.AddOperators(t.Context())
	if s.Close(); err != nil {
		t.Fatal(err)
	}
	w.writeEnvironment(t)
	s = w.hold(t)
	defer s.Close()
	if _, err := s.RemoveOperators(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := s.FinishRemoval(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, runs, err := s.History(t.Context(), 0); err != nil || runs != 3 {
		t.Errorf("the history has %d runs: %v", runs, err)
	}
	garbage, err := s.Garbage(t.Context(), 1)
	if err != nil || len(garbage.Releases) != 1 || garbage.Objects != 1 {
		t.Fatalf("garbage: %+v, %v", garbage, err)
	}
	if err := s.Collect(t.Context(), garbage); err != nil {
		t.Fatal(err)
	}
	s.Close()
	w.mustRun(t)
	return w.destroy(t, true)
}

// foreignObjectsStay proves that no command changes a foreign object, or fails because of one.
func foreignObjectsStay(t *testing.T, w *world) {
	for _, key := range append(lookalikeKeys(), "attempts/00000001.json", "current.json", store.LockKey) {
		w.s3.Put(t, w.name+"/"+key, "first")
		w.s3.Put(t, w.name+"/"+key, "second")
	}
	for _, key := range []string{"current.json", store.LockKey} { // only old versions stay
		if err := w.bucket.Delete(t.Context(), key); err != nil {
			t.Fatal(err)
		}
	}
	foreign := w.bucketVersions(t)
	w.mustRun(t)
	for _, key := range []string{"attempts/00000003.json", "tokens/later.age", "observed/later"} {
		w.s3.Put(t, w.name+"/"+key, "later")
		foreign = append(foreign, w.s3.Versions(t, w.name+"/"+key)...)
	}
	if left := w.useWholeBucket(t); !strings.Contains(left, "attempts/7.json") || !strings.Contains(left, "17 more") {
		t.Errorf("the purge says %q", left)
	}
	wantVersions(t, w.bucketVersions(t), foreign)
}

// foreignKeyRefused proves that a foreign object at a needed key stops the first run before any write, and a later
// run before any write but the lock's.
func foreignKeyRefused(t *testing.T, w *world) {
	refuse := func(key string, versions func(*testing.T) []string) {
		w.s3.Put(t, w.name+"/"+key, "{}")
		before := versions(t)
		s, err := w.open(t).OpenLocked(t.Context())
		if err == nil {
			err = w.run(t, s)
		}
		if !errors.Is(err, store.ErrForeign) || !strings.Contains(err.Error(), key) ||
			!strings.Contains(hint.Of(err), "move it away") {
			t.Errorf("%s: %v, hint %q", key, err, hint.Of(err))
		}
		wantVersions(t, versions(t), before)
		if err := w.bucket.Delete(t.Context(), key); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{
		store.LockKey, "current.json", "pin.json", bindingKey, secret.SigningKeyObject, "tokens/demo/admin/000001.age",
		checkout.Key,
	} {
		refuse(key, w.bucketVersions)
	}
	w.mustRun(t)
	w.addon(t, "demo", "tokens: [{name: admin, kind: password, length: 32}, "+
		"{name: b, kind: password, length: 32}, {name: c, kind: password, length: 32}]")
	for _, key := range []string{store.LockKey, "pin.json", "tokens/demo/b/000001.age"} {
		refuse(key, w.versionsExceptLock)
	}
	w.mustRun(t)
}

// declinedPlanWritesNothing proves that a run writes only the lock before its plan is accepted.
func declinedPlanWritesNothing(t *testing.T, w *world) {
	w.s3.Put(t, w.name+"/keys/deploy.pub", "key")
	for _, w.level = range []string{"info", "debug"} {
		w.writeEnvironment(t)
		before := w.versionsExceptLock(t)
		s := w.hold(t)
		_, err := w.plan(s.Context(), s, "")
		if s.Close(); err != nil {
			t.Fatal(err)
		}
		wantVersions(t, w.versionsExceptLock(t), before)
		w.mustRun(t)
	}
}

// legacyBucket proves that an environment without records of ownership keeps working and is purged completely, and
// that the foreign objects stay which its version of clusterup has signed.
func legacyBucket(t *testing.T, w *world) {
	w.mustRun(t)
	password := w.password(t)
	s := w.hold(t)
	s.Close()
	if err := w.bucket.Delete(t.Context(), checkout.Key); err != nil { // that version didn't write it
		t.Fatal(err)
	}
	signed := w.bucket.Signed(s.signingKey.Sign)
	for _, key := range w.keys(t) {
		to := signed
		if key == store.LockKey || key == secret.SigningKeyObject {
			to = w.bucket
		}
		data, _, err := w.bucket.Get(t.Context(), key)
		if err := errors.Join(err, to.Put(t.Context(), key, data)); err != nil {
			t.Fatal(err)
		}
	}
	var foreign []string
	for _, key := range lookalikeKeys() {
		if err := signed.Put(t.Context(), key, []byte(`{"lineage": "other"}`)); err != nil {
			t.Fatal(err)
		}
		foreign = append(foreign, w.s3.Versions(t, w.name+"/"+key)...)
	}
	if w.mustRun(t); w.password(t) != password {
		t.Error("the password has changed")
	}
	w.useWholeBucket(t)
	wantVersions(t, w.bucketVersions(t), foreign)
}

// interruptedPurge proves that a purge deletes nothing without its permissions, and continues after each deletion.
func interruptedPurge(t *testing.T, w *world) {
	w.mustRun(t)
	var canList atomic.Bool
	var deletions atomic.Int32
	w.edit(t, w.s3.Endpoint, w.s3.Proxy(t, func(r *http.Request) int {
		query := r.URL.Query()
		if query.Has("versions") && !canList.Load() || query.Has("delete") && deletions.Add(-1) < 0 {
			return http.StatusForbidden
		}
		return 0
	}))
	if _, err := w.tryPurge(t); !strings.Contains(hint.Of(err), "s3:ListBucketVersions") || w.settings(t) != "info" {
		t.Fatalf("%v, hint %q", err, hint.Of(err))
	}
	canList.Store(true)
	for _, allowed := range []int32{0, 1, 1, 2, 1, 100} {
		deletions.Store(allowed)
		left, err := w.tryPurge(t)
		if deletions.Load() >= 0 && (err != nil || left != "nothing is left") {
			t.Fatalf("%q, %v", left, err)
		}
	}
	wantVersions(t, w.bucketVersions(t), nil)
}

// purgeWithoutSigningKey proves that no run signs what it finds, and that a purge needs no signatures.
func purgeWithoutSigningKey(t *testing.T, w *world) {
	w.s3.Put(t, w.name+"/keys/deploy.pub", "key")
	foreign := w.bucketVersions(t)
	w.mustRun(t)
	if err := errors.Join(w.bucket.Delete(t.Context(), secret.SigningKeyObject), os.Remove(w.lockFile())); err != nil {
		t.Fatal(err)
	}
	if _, err := w.open(t).OpenLocked(t.Context()); !strings.Contains(hint.Of(err), "--purge") {
		t.Fatalf("%v, hint %q", err, hint.Of(err))
	}
	if _, err := w.tryPurge(t); err != nil {
		t.Fatal(err)
	}
	wantVersions(t, w.bucketVersions(t), foreign)
}

// unsuitableServer proves that a server that ignores conditions is refused for a new and an existing environment,
// which can still be destroyed.
func unsuitableServer(t *testing.T, w *world) {
	ignoring := w.s3.Proxy(t, func(r *http.Request) int {
		r.Header.Del("If-Match")
		r.Header.Del("If-None-Match")
		return 0
	})
	for range 2 {
		before := w.versionsExceptLock(t)
		w.edit(t, w.s3.Endpoint, ignoring)
		if _, err := w.open(t).OpenLocked(t.Context()); !errors.Is(err, store.ErrUnsuitable) || hint.Of(err) == "" {
			t.Fatalf("%v, hint %q", err, hint.Of(err))
		}
		wantVersions(t, w.versionsExceptLock(t), before)
		w.writeEnvironment(t)
		w.mustRun(t)
	}
	w.edit(t, w.s3.Endpoint, ignoring)
	if left, err := w.tryPurge(t); err != nil || left != "nothing is left" {
		t.Errorf("%q, %v", left, err)
	}
}
