// SPDX-License-Identifier: Apache-2.0

package app

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// signed is the bucket as clusterup writes to it.
func (w *world) signed(t *testing.T) *store.S3 {
	t.Helper()
	ids, err := secret.LoadIdentities(w.identity)
	if err != nil {
		t.Fatal(err)
	}
	key, err := secret.ReadSigningKey(t.Context(), w.bucket, ids)
	if err != nil {
		t.Fatal(err)
	}
	return w.owned().Signed(key.Sign)
}

// owned is the bucket for a writer who imitates the record of ownership, and lacks the signing key.
func (w *world) owned() *store.S3 { return w.bucket.OwnedBy(store.Owner{Environment: w.name}) }

func (w *world) lockFile() string { return filepath.Join(w.dir, "environments", w.name+".lock.yaml") }

// deleteToken deletes a token on purpose: also from the lock file.
func (w *world) deleteToken(t *testing.T, id string) {
	t.Helper()
	if err := w.bucket.Delete(t.Context(), "tokens/"+id+"/000001.age"); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(w.lockFile())
	if err != nil {
		t.Fatal(err)
	}
	text = regexp.MustCompile("  "+id+": .*\n").ReplaceAll(text, nil)
	if err := os.WriteFile(w.lockFile(), text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// forgedBucket proves that someone who can write to the bucket, and knows the operators' public keys, changes nothing: what is
// planted, replaced, moved, truncated, deleted or put back is refused by its name, or has no effect.
func forgedBucket(t *testing.T, w *world) { attackBucket(t, w, w.bucket) }

// forgedOwner proves the same for an attacker who imitates the record of ownership.
func forgedOwner(t *testing.T, w *world) { attackBucket(t, w, w.owned()) }

func attackBucket(t *testing.T, w *world, attacker *store.S3) {
	w.addon(t, "demo", "tokens: [{name: admin, kind: password, length: 32}, {name: ca, kind: ca, commonName: Demo}]")
	w.mustRun(t)
	first := w.current(t)
	w.level = "debug"
	w.writeEnvironment(t)
	w.mustRun(t)
	s := w.hold(t)
	for _, spec := range s.specs {
		if spec.Addon == "demo" {
			if err := s.keeper.Rotate(t.Context(), spec); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := s.keeper.Retire(t.Context(), "demo/ca"); err != nil {
		t.Fatal(err)
	}
	s.Close()
	w.mustRun(t)

	// The attacker has an older version of every object, with its signature, and the operators' public keys.
	signed := w.signed(t)
	ids, err := secret.LoadIdentities(w.identity)
	if err != nil {
		t.Fatal(err)
	}
	seal := func(plain string) []byte {
		sealed, err := secret.Seal([]byte(plain), []secret.Recipient{ids[0].Recipient()})
		if err != nil {
			t.Fatal(err)
		}
		return sealed
	}
	read := func(key string) []byte {
		data, _, err := w.bucket.Get(t.Context(), key)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			t.Fatal(err)
		}
		return data
	}
	find := func(prefix string) string {
		for _, key := range w.keys(t) {
			if strings.HasPrefix(key, prefix) {
				return key
			}
		}
		t.Fatalf("there is no %s", prefix)
		return ""
	}
	mine := `{"id":"demo/admin","kind":"password","secret":"chosen by the attacker"}`
	public := func(key string) []byte { return read(key) }
	release := "releases/" + w.current(t)
	index := find(release)
	for _, attack := range []struct {
		name string
		key  string
		data []byte // nil deletes it
		says string // "" if it has no effect
	}{
		{"plant a token", "tokens/demo/admin/000003.age", seal(mine), "tokens/demo/admin/000003.age"},
		{"replace a token", "tokens/demo/admin/000002.age", seal(mine), "tokens/demo/admin/000002.age"},
		{"move a token", "tokens/demo/admin/000003.age", public("tokens/demo/admin/000001.age"), "tokens/demo/admin/000003.age"},
		{"truncate a token", "tokens/demo/admin/000002.age", []byte{}, "tokens/demo/admin/000002.age"},
		{"return to an older token", "tokens/demo/admin/000002.age", nil, "tokens/demo/admin"},
		{"delete a token", "tokens/demo/ca/000002.age", nil, "tokens/demo/ca"},
		{"trust a retired CA", "tokens/demo/ca/000001.retired", nil, "tokens/demo/ca"},
		{"retire a CA", "tokens/demo/ca/000002.retired", []byte("{}\n"), "tokens/demo/ca/000002.retired"},
		{"replace the signing key", secret.SigningKeyObject, seal(`{"keys":["c2VjcmV0"],"operators":{}}`), secret.SigningKeyObject},
		{"delete the signing key", secret.SigningKeyObject, nil, secret.SigningKeyObject},
		{"choose the current release", "current.json", []byte(strings.ReplaceAll(string(read("current.json")), w.current(t), first)), "current.json"},
		{"bind another cluster", bindingKey, []byte(`{"uid":"other"}`), bindingKey},
		{"pin an older release", "pin.json", []byte(`{"apiVersion":"clusterup.dev/v1alpha1","kind":"Pin","release":"` + first + `","asked":"` + s.requested() + `","fence":99}`), "pin.json"},
		{"change a release", index, []byte(strings.Replace(string(read(index)), "demo", "evil", 1)), ""}, // it is staged again, or refused
		{"delete a release", index, nil, ""},
		{"plant an attempt", "attempts/00000099.json", []byte(`{"release":"` + first + `"}`), ""},
		{"change the history", find("runs/"), []byte(`{}`), ""},
		{"forget what was observed", find(observedPrefix), []byte(`{}`), ""},
	} {
		before := read(attack.key)
		if attack.data == nil {
			err = w.bucket.Delete(t.Context(), attack.key)
		} else {
			err = attacker.Put(t.Context(), attack.key, attack.data)
		}
		if err != nil {
			t.Fatal(err)
		}
		held, err := w.open(t).OpenLocked(t.Context())
		if err == nil {
			err = w.run(t, held)
		}
		switch {
		case attack.says == "" && err != nil && (!strings.Contains(err.Error(), attack.key) || hint.Of(err) == ""):
			t.Errorf("%s: %v, hint %q", attack.name, err, hint.Of(err))
		case attack.says != "" && (err == nil || !strings.Contains(err.Error(), attack.says) || hint.Of(err) == ""):
			t.Errorf("%s: %v, hint %q", attack.name, err, hint.Of(err))
		}
		if w.settings(t) != "debug" {
			t.Fatalf("%s: the cluster has another release", attack.name)
		}
		to := signed
		if attack.key == secret.SigningKeyObject {
			to = w.bucket
		}
		if err = w.bucket.Delete(t.Context(), attack.key); err == nil && before != nil {
			err = to.Put(t.Context(), attack.key, before)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	w.mustRun(t)
}

// lockFileRemoved proves that only a purge removes the lock file.
func lockFileRemoved(t *testing.T, w *world) {
	w.mustRun(t)
	w.destroy(t, false)
	if _, err := os.Stat(w.lockFile()); err != nil {
		t.Error(err)
	}
	w.destroy(t, true)
	if _, err := os.Stat(w.lockFile()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after the purge, the lock file is still there: %v", err)
	}
}
