// SPDX-License-Identifier: Apache-2.0

package snapshot

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/test/testservers"
)

func testStore(t *testing.T) *Store {
	t.Helper()
	server := testservers.S3(t)
	bucket, err := store.Open(t.Context(), store.Config{
		Bucket: server.Bucket, Prefix: "env", Region: server.Region, Endpoint: server.Endpoint, PathStyle: true,
		AccessKey: server.AccessKey, SecretKey: server.SecretKey,
	})
	if err != nil {
		t.Fatal(err)
	}
	return &Store{Service: "Consul", Bucket: bucket, Prefix: "backups/consul/", Environment: "env"}
}

func identity(t *testing.T) secret.Identity {
	t.Helper()
	id, err := secret.CreateIdentity(filepath.Join(t.TempDir(), "identity.txt"))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// write writes an archive; its index is 77.
func write(t *testing.T) func(io.Writer) (Content, error) {
	return func(w io.Writer) (Content, error) {
		_, err := w.Write(makeArchive(t, unchanged))
		return Content{Datacenter: "dc1", Version: "1.2.3", Index: 77, Proof: json.RawMessage(`{"mark":"m"}`)}, err
	}
}

// proof is what the description of a snapshot holds for a restore.
type proof struct{ Mark string }

// A snapshot is encrypted in the bucket, described beside, verified, and decrypted with
// the operator's identity.
func TestSnapshotIsEncryptedVerifiedAndOpened(t *testing.T) {
	s, me := testStore(t), identity(t)
	made, err := s.Save(t.Context(), Manual, []secret.Recipient{me.Recipient(), identity(t).Recipient()}, write(t))
	if err != nil {
		t.Fatal(err)
	}
	if made.Verified.IsZero() || !strings.HasSuffix(made.Name, "-77-manual") || len(made.Recipients) != 2 {
		t.Errorf("made %+v", made)
	}
	if taken, err := s.LastTaken(t.Context()); err != nil || !taken.Equal(made.Taken) {
		t.Errorf("last taken %v, %v", taken, err)
	}
	var p proof
	opened, err := s.Open(t.Context(), "", []secret.Identity{me}, &p)
	if err != nil {
		t.Fatal(err)
	}
	if opened.SHA256 != made.SHA256 || opened.Index != 77 || opened.Environment != "env" || opened.Version != "1.2.3" || p.Mark != "m" {
		t.Errorf("opened %+v with proof %+v", opened.Snapshot, p)
	}
	if !bytes.HasPrefix(opened.encrypted, []byte("age-encryption.org/v1")) {
		t.Error("the object is not encrypted")
	}
	r, err := opened.Reader()
	if err != nil {
		t.Fatal(err)
	}
	if archive, err := Check(r); err != nil || archive.Index != 77 {
		t.Errorf("decrypted: %+v, %v", archive, err)
	}
}

// An operator who can't decrypt a snapshot is told who can.
func TestEncryptedToOthers(t *testing.T) {
	s, me, other := testStore(t), identity(t), identity(t)
	made, err := s.Save(t.Context(), Manual, []secret.Recipient{other.Recipient()}, write(t))
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.Open(t.Context(), made.Name, []secret.Identity{me}, &proof{})
	if !errors.Is(err, secret.ErrNoIdentity) || !strings.Contains(hint.Of(err), other.Public()) {
		t.Errorf("%v (hint: %s)", err, hint.Of(err))
	}
}

// Changed bytes and a snapshot of another environment are refused.
func TestDamagedAndForeignSnapshotsAreRefused(t *testing.T) {
	s, me := testStore(t), identity(t)
	made, err := s.Save(t.Context(), Manual, []secret.Recipient{me.Recipient()}, write(t))
	if err != nil {
		t.Fatal(err)
	}
	foreign := &Store{Bucket: s.Bucket, Prefix: s.Prefix, Environment: "prod"}
	if _, err := foreign.Open(t.Context(), made.Name, []secret.Identity{me}, &proof{}); err == nil || !strings.Contains(err.Error(), "is of environment env, not of prod") {
		t.Errorf("of another environment: %v", err)
	}
	data, err := s.read(t.Context(), made)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)-1] ^= 1
	if err := s.Bucket.Put(t.Context(), s.Prefix+made.Name+archiveEnd, data); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Open(t.Context(), made.Name, []secret.Identity{me}, &proof{}); !errors.Is(err, ErrDamaged) {
		t.Errorf("damaged: %v", err)
	}
}

// If the bucket loses a byte, the snapshot fails and isn't described.
func TestDamageDuringTheWriteIsFound(t *testing.T) {
	s, me := testStore(t), identity(t)
	s.Bucket = lossyBucket{s.Bucket}
	if _, err := s.Save(t.Context(), Scheduled, []secret.Recipient{me.Recipient()}, write(t)); !errors.Is(err, ErrDamaged) {
		t.Errorf("save: %v", err)
	}
	entries, err := s.List(t.Context())
	if err != nil || len(entries) != 1 || entries[0].Verified {
		t.Errorf("listed %+v, %v", entries, err)
	}
	if _, err := s.find(t.Context(), ""); err == nil {
		t.Error("it was found as a snapshot")
	}
}

type lossyBucket struct{ store.Bucket }

func (l lossyBucket) PutNew(ctx context.Context, key string, data []byte) (store.Version, error) {
	return l.Bucket.PutNew(ctx, key, data[:len(data)-1])
}

// A restore that runs again chooses the same snapshot, although its own safety snapshot is newer.
func TestSafetySnapshotIsOnlyRestoredByName(t *testing.T) {
	s, me := testStore(t), identity(t)
	first, err := s.Save(t.Context(), Scheduled, []secret.Recipient{me.Recipient()}, write(t))
	if err != nil {
		t.Fatal(err)
	}
	safety, err := s.Save(t.Context(), Safety, []secret.Recipient{me.Recipient()}, write(t))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"": first.Name, safety.Name: safety.Name} {
		if found, err := s.find(t.Context(), name); err != nil || found.Name != want {
			t.Errorf("%q: found %s, %v, want %s", name, found.Name, err, want)
		}
	}
}

// Prune keeps the newest scheduled snapshots, all manual ones, and those that a job may still write.
func TestPrune(t *testing.T) {
	s := testStore(t)
	put := func(age time.Duration, trigger string, ends ...string) string {
		name := time.Now().UTC().Add(-age).Format(timeFormat) + "-7-" + trigger
		for _, end := range ends {
			if _, err := s.Bucket.PutNew(t.Context(), s.Prefix+name+end, []byte("{}")); err != nil {
				t.Fatal(err)
			}
		}
		return name
	}
	want := []string{
		put(1*time.Minute, Scheduled, archiveEnd), // being written
		put(1*time.Hour, Scheduled, archiveEnd, metadataEnd),
		put(2*time.Hour, Scheduled, archiveEnd, metadataEnd),
		put(90*time.Hour, Manual, archiveEnd, metadataEnd),
		put(91*time.Hour, Manual, archiveEnd),
	}
	old := []string{
		put(3*time.Hour, Scheduled, archiveEnd, metadataEnd),
		put(25*time.Hour, Scheduled, archiveEnd),
		put(26*time.Hour, Scheduled, metadataEnd),
	}
	got, err := s.Prune(t.Context(), 2)
	if err != nil || !slices.Equal(got, old) {
		t.Errorf("deleted %v, %v, want %v", got, err, old)
	}
	entries, err := s.List(t.Context())
	var left []string
	for _, e := range entries {
		left = append(left, e.Name)
	}
	if err != nil || !slices.Equal(left, want) {
		t.Errorf("left %v, %v, want %v", left, err, want)
	}
	if _, err := s.Prune(t.Context(), 0); err == nil {
		t.Error("keeping none was accepted")
	}
}

func TestLimitedBuffer(t *testing.T) {
	b := &limitedBuffer{Buffer: &bytes.Buffer{}, left: 10}
	if _, err := b.Write(make([]byte, 8)); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Write(make([]byte, 8)); err == nil || b.Len() != 8 {
		t.Errorf("it has %d bytes, %v", b.Len(), err)
	}
}

// TestForeignSnapshotsStay proves that they are neither deleted nor counted among those to keep, and that
// snapshots of a version that recorded no owners are.
func TestForeignSnapshotsStay(t *testing.T) {
	t.Parallel()
	s := testStore(t)
	raw, _ := s.Bucket.(*store.S3)
	earlier := raw.Signed(func(string, []byte) []string { return []string{"valid"} })
	s.Bucket = earlier
	old, err := s.Save(t.Context(), Scheduled, []secret.Recipient{identity(t).Recipient()}, write(t))
	if err != nil {
		t.Fatal(err)
	}
	s.Bucket = earlier.OwnedBy(store.Owner{Environment: "env"})
	for year, writer := range map[string]store.Bucket{"2001": raw, "2002": earlier, "2998": s.Bucket, "2999": raw} {
		for _, end := range []string{metadataEnd, archiveEnd} {
			if err := writer.Put(t.Context(), s.Prefix+year+"0101T000000Z-1-scheduled"+end, []byte("x")); err != nil {
				t.Fatal(err)
			}
		}
	}
	if deleted, err := s.Prune(t.Context(), 1); err != nil || !slices.Equal(deleted, []string{old.Name}) {
		t.Errorf("deleted %v, %v", deleted, err)
	}
	if left, err := raw.List(t.Context(), ""); err != nil || len(left) != 8 {
		t.Errorf("left %v, %v", left, err)
	}
}
