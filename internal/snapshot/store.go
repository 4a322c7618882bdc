// SPDX-License-Identifier: Apache-2.0

// Package snapshot stores snapshots of Consul or Vault in a bucket. Each is encrypted to
// the operators, read back after it was written, and described in an object of its own.
//
//	<prefix><time>-<index>-<trigger>.snap.age   the encrypted snapshot, never overwritten
//	<prefix><time>-<index>-<trigger>.json       its description, a Snapshot; written last, so a snapshot without it is incomplete
package snapshot

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// Triggers: why a snapshot was taken.
const (
	Manual    = "manual"    // by an operator; never deleted
	Scheduled = "scheduled" // by the job in the cluster, which deletes the oldest
	Safety    = "safety"    // before a restore, of the data that it replaces; never deleted
)

type Snapshot struct {
	Format      int       `json:"format"` // 1
	Name        string    `json:"name"`   // "20261128T160501Z-1234-manual"
	Environment string    `json:"environment"`
	Taken       time.Time `json:"taken"`
	Trigger     string    `json:"trigger"`
	Size        int64     `json:"size"`       // encrypted
	SHA256      string    `json:"sha256"`     // of the encrypted bytes, in hex
	Recipients  []string  `json:"recipients"` // public keys that it is encrypted to
	Verified    time.Time `json:"verified"`   // when the encrypted bytes were read back and compared
	Content
}

type Content struct {
	Datacenter string          `json:"datacenter"`
	Version    string          `json:"version"` // of Consul or Vault
	Index      uint64          `json:"index"`   // of the last Raft log entry
	Proof      json.RawMessage `json:"proof"`   // data that a restore is verified with
}

const (
	format      = 1
	archiveEnd  = ".snap.age"
	metadataEnd = ".json"
	timeFormat  = "20060102T150405Z"
	maxSize     = 512 << 20 // bytes; a snapshot is held in memory
)

// Store holds the snapshots of one service of an environment.
type Store struct {
	Service     string // "Consul", in errors
	Bucket      store.Bucket
	Prefix      string // "backups/consul/"
	Environment string
}

// Save encrypts the archive that write writes, stores it, reads it back and describes it.
// Nothing unencrypted reaches a disk.
func (s *Store) Save(ctx context.Context, trigger string, to []secret.Recipient, write func(io.Writer) (Content, error)) (Snapshot, error) {
	shot, err := s.save(ctx, trigger, to, write)
	if err == nil {
		return shot, nil
	}
	if errors.Is(err, store.ErrReadOnly) || errors.Is(err, converge.ErrNotYet) && !errors.Is(err, converge.ErrSilent) || errors.Is(err, secret.ErrNobody) {
		err = hint.With(err, "create the environment first")
	}
	return Snapshot{}, fmt.Errorf("taking a snapshot of %s: %w", s.Service, err)
}

func (s *Store) save(ctx context.Context, trigger string, to []secret.Recipient, write func(io.Writer) (Content, error)) (Snapshot, error) {
	var encrypted bytes.Buffer
	w, err := secret.SealTo(&limitedBuffer{Buffer: &encrypted, left: maxSize}, to)
	if err != nil {
		return Snapshot{}, err
	}
	content, err := write(w)
	if err != nil {
		return Snapshot{}, err
	}
	if err := w.Close(); err != nil {
		return Snapshot{}, fmt.Errorf("encrypting it: %w", err)
	}
	now := time.Now().UTC()
	shot := Snapshot{
		Format: format, Name: fmt.Sprintf("%s-%d-%s", now.Format(timeFormat), content.Index, trigger),
		Environment: s.Environment, Taken: now.Truncate(time.Second), Trigger: trigger,
		Size: int64(encrypted.Len()), SHA256: sum(encrypted.Bytes()), Content: content,
	}
	for _, r := range to {
		shot.Recipients = append(shot.Recipients, r.String())
	}
	if _, err := s.Bucket.PutNew(ctx, s.Prefix+shot.Name+archiveEnd, encrypted.Bytes()); err != nil {
		return Snapshot{}, err
	}
	encrypted = bytes.Buffer{} // frees the memory for the bytes that are read back
	if _, err := s.read(ctx, shot); err != nil {
		return Snapshot{}, fmt.Errorf("verifying what was written: %w", err)
	}
	shot.Verified = time.Now().UTC().Truncate(time.Second)
	data, err := json.MarshalIndent(shot, "", "  ")
	if err != nil {
		return Snapshot{}, err
	}
	_, err = s.Bucket.PutNew(ctx, s.Prefix+shot.Name+metadataEnd, append(data, '\n'))
	return shot, err
}

// read returns the encrypted bytes of a snapshot after comparing them with its description.
func (s *Store) read(ctx context.Context, shot Snapshot) ([]byte, error) {
	data, _, err := s.Bucket.Get(ctx, s.Prefix+shot.Name+archiveEnd)
	if err != nil {
		return nil, err
	}
	if int64(len(data)) != shot.Size || sum(data) != shot.SHA256 {
		err := fmt.Errorf("snapshot %s: %w: it has %d bytes with SHA-256 %.12s instead of %d with %.12s", shot.Name, ErrDamaged, len(data), sum(data), shot.Size, shot.SHA256)
		return nil, hint.With(err, "take another snapshot; if the bucket keeps versions, an earlier version of the object may be intact")
	}
	return data, nil
}

func sum(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// limitedBuffer refuses to grow beyond a size.
type limitedBuffer struct {
	*bytes.Buffer
	left int
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.left -= len(p); b.left < 0 {
		return 0, hint.With(fmt.Errorf("it has more than %d MiB, which is too much to hold in memory", maxSize>>20),
			"take it with `consul snapshot save` or `vault operator raft snapshot save`, and encrypt it with age")
	}
	return b.Buffer.Write(p)
}

// Entry is a snapshot in a listing.
type Entry struct {
	Name    string    `json:"name"`
	Taken   time.Time `json:"taken"`
	Trigger string    `json:"trigger"`
	Size    int64     `json:"size"` // encrypted
	// Verified is false if the run that took the snapshot was killed, so that the
	// archive or its description is missing.
	Verified bool `json:"verified"`
}

// List lists the environment's snapshots, the newest first, with about one request for each.
func (s *Store) List(ctx context.Context) ([]Entry, error) {
	objects, err := s.Bucket.List(ctx, s.Prefix)
	if err == nil {
		objects, err = store.OwnedGroups(ctx, s.Bucket, objects, s.nameOf)
	}
	if err != nil {
		return nil, fmt.Errorf("listing the snapshots of %s: %w", s.Service, err)
	}
	entries := []Entry{}
	for _, o := range objects { // sorted: a description comes right before its archive
		name, end, _ := strings.Cut(strings.TrimPrefix(o.Key, s.Prefix), ".")
		taken, trigger, ok := parseName(name)
		isArchive := "."+end == archiveEnd
		if n := len(entries); isArchive && n > 0 && entries[n-1].Name == name {
			entries[n-1].Size, entries[n-1].Verified = o.Size, true
		} else if ok && (isArchive || "."+end == metadataEnd) {
			entries = append(entries, Entry{Name: name, Taken: taken, Trigger: trigger, Size: o.Size})
		}
	}
	slices.Reverse(entries) // names begin with the time
	return entries, nil
}

// nameOf returns the name of the snapshot that a key would belong to, or "".
func (s *Store) nameOf(key string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(key, s.Prefix), ".")
	if _, _, ok := parseName(name); !ok {
		return ""
	}
	return name
}

// parseName parses "20261128T160501Z-1234-manual".
func parseName(name string) (taken time.Time, trigger string, ok bool) {
	parts := strings.Split(name, "-")
	if len(parts) != 3 || !slices.Contains([]string{Manual, Scheduled, Safety}, parts[2]) {
		return time.Time{}, "", false
	}
	taken, err := time.Parse(timeFormat, parts[0])
	return taken, parts[2], err == nil
}

// isDefault reports whether a restore without a name may use the snapshot. A safety
// snapshot holds the data that an operator wanted to replace, and is newer than the
// snapshot that an interrupted restore has to choose again.
func (e Entry) isDefault() bool { return e.Verified && e.Trigger != Safety }

// LastTaken returns when the newest snapshot was taken, without safety snapshots; zero if
// there is none.
func (s *Store) LastTaken(ctx context.Context) (time.Time, error) {
	entries, err := s.List(ctx)
	if i := slices.IndexFunc(entries, Entry.isDefault); i >= 0 {
		return entries[i].Taken, nil
	}
	return time.Time{}, err
}

// DescribeLast describes the result of LastTaken for `clusterup status`.
func DescribeLast(taken time.Time, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case taken.IsZero():
		return "no snapshot yet"
	}
	return fmt.Sprintf("last snapshot %s ago, verified", Age(taken))
}

// Age returns the time since t in one unit: "40s", "5m", "3h", "12d".
func Age(t time.Time) string { return duration.ShortHumanDuration(max(0, time.Since(t))) }

// find reads the description of a snapshot, by default the newest that isn't a safety snapshot.
func (s *Store) find(ctx context.Context, name string) (Snapshot, error) {
	entries, err := s.List(ctx)
	if err != nil {
		return Snapshot{}, err
	}
	i := slices.IndexFunc(entries, func(e Entry) bool { return name == "" && e.isDefault() || e.Name == name })
	switch {
	case i < 0 && name == "":
		return Snapshot{}, fmt.Errorf("there is no snapshot below %s", s.Prefix)
	case i < 0:
		return Snapshot{}, hint.With(fmt.Errorf("there is no snapshot %q below %s", name, s.Prefix), "list the snapshots with --list")
	case !entries[i].Verified:
		return Snapshot{}, hint.With(fmt.Errorf("snapshot %s is incomplete: the run that took it was interrupted", name), "name another one")
	}
	name = entries[i].Name
	data, _, err := s.Bucket.Get(ctx, s.Prefix+name+metadataEnd)
	if err != nil {
		return Snapshot{}, err
	}
	var shot Snapshot
	if err := json.Unmarshal(data, &shot); err != nil {
		return Snapshot{}, fmt.Errorf("reading the description of snapshot %s: %w", name, err)
	}
	switch {
	case shot.Format != format:
		return Snapshot{}, hint.With(fmt.Errorf("snapshot %s has format %d, and this version reads format %d", name, shot.Format, format), "use the version of clusterup that took it")
	case shot.Name != name:
		return Snapshot{}, fmt.Errorf("snapshot %s is described as %q", name, shot.Name)
	case shot.Environment != s.Environment:
		return Snapshot{}, fmt.Errorf("snapshot %s is of environment %s, not of %s", name, shot.Environment, s.Environment)
	}
	return shot, nil
}

// Opened is a snapshot that was verified and can be decrypted.
type Opened struct {
	Snapshot
	encrypted  []byte
	identities []secret.Identity
}

// Open reads and verifies a snapshot, by default the newest that isn't a safety snapshot,
// and decodes its proof into proof.
func (s *Store) Open(ctx context.Context, name string, identities []secret.Identity, proof any) (*Opened, error) {
	shot, err := s.find(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(shot.Proof, proof); err != nil {
		return nil, fmt.Errorf("reading the proof of snapshot %s: %w", shot.Name, err)
	}
	o := &Opened{Snapshot: shot, identities: identities}
	// The encryption and the archive have checksums. Size and SHA256 are outdated after a change of operators.
	if o.encrypted, _, err = s.Bucket.Get(ctx, s.Prefix+shot.Name+archiveEnd); err != nil {
		return nil, err
	}
	plain, err := o.Reader()
	if err != nil {
		return nil, err
	}
	archive, err := Check(plain)
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", shot.Name, err)
	}
	if archive.Index != shot.Index {
		return nil, fmt.Errorf("snapshot %s has index %d, and its description says %d", shot.Name, archive.Index, shot.Index)
	}
	return o, nil
}

// Reader returns a reader that decrypts the archive from its start.
func (o *Opened) Reader() (io.Reader, error) {
	r, err := secret.OpenFrom(bytes.NewReader(o.encrypted), o.identities)
	if errors.Is(err, secret.ErrNoIdentity) {
		return nil, hint.With(fmt.Errorf("snapshot %s: %w than you", o.Name, err), "decrypt it with the identity of %s", strings.Join(o.Recipients, " or "))
	}
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", o.Name, err)
	}
	return r, nil
}

// Prune deletes scheduled snapshots except the newest keep, and incomplete ones after a
// day. It returns the names of the deleted ones.
func (s *Store) Prune(ctx context.Context, keep int) (deleted []string, err error) {
	if keep < 1 {
		return nil, fmt.Errorf("keep %d snapshots: at least one has to stay", keep)
	}
	entries, err := s.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		switch {
		case e.Trigger != Scheduled, !e.Verified && time.Since(e.Taken) < 24*time.Hour: // a run may still write it
			continue
		case e.Verified && keep > 0:
			keep--
			continue
		}
		for _, end := range []string{metadataEnd, archiveEnd} { // without its description, a snapshot is incomplete
			if err := s.Bucket.Delete(ctx, s.Prefix+e.Name+end); err != nil {
				return deleted, err
			}
		}
		deleted = append(deleted, e.Name)
	}
	return deleted, nil
}
