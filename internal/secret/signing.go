// SPDX-License-Identifier: Apache-2.0

package secret

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

// SigningKeyObject has the signing key, encrypted to the operators. It is the only object without a signature: the lock file
// has the key's fingerprint.
const SigningKeyObject = store.SigningKeyObject

// SigningKey signs all objects of an environment's bucket. Only operators can decrypt it, and write to the bucket with it.
type SigningKey struct {
	Operators map[string]string // names of those who can decrypt the environment's objects, or could, by public key
	Known     map[string]int    // the newest generations of tokens that former operators could decrypt, until their removal is complete
	Replaced  bool              // every object is signed with the newest key, except backups that pods have written since

	keys []Value // the newest first; the others are valid too, and once they are replaced, only for backups
}

// BackupsFolder has the snapshots, which pods write with a key of their own.
const BackupsFolder = "backups/"

type storedSigningKey struct {
	Keys      []string          `json:"keys"`
	Operators map[string]string `json:"operators"`
	Known     map[string]int    `json:"known,omitempty"`
	Replaced  bool              `json:"replaced,omitempty"`
}

// NewSigningKey creates a key. Signatures of the old one stay valid.
func NewSigningKey(old SigningKey) SigningKey {
	if old.Replaced {
		old = old.Newest()
	}
	random := make([]byte, 32)
	_, _ = rand.Read(random) // never fails
	return SigningKey{Operators: old.Operators, keys: append([]Value{NewString(base64.StdEncoding.EncodeToString(random))}, old.keys...)}
}

// IsZero reports whether there is no key.
func (k SigningKey) IsZero() bool { return len(k.keys) == 0 }

// IsIncomplete reports whether objects may still have signatures of an older key.
func (k SigningKey) IsIncomplete() bool { return len(k.keys) > 1 && !k.Replaced }

// Newest returns the key without older ones.
func (k SigningKey) Newest() SigningKey { return SigningKey{Operators: k.Operators, keys: k.keys[:1]} }

// Fingerprint identifies the keys and who can decrypt them. It is public.
func (k SigningKey) Fingerprint() string {
	plain, _ := json.Marshal(k.stored())
	defer clear(plain)
	return "hmac:" + HMAC(k.keys[0], []byte("clusterup fingerprint v1"), plain)[:32]
}

// Folder returns the key that signs only objects in one folder of the bucket, such as "backups/".
func (k SigningKey) Folder(folder string) Value { return folderKey(k.keys[0], folder) }

func folderKey(key Value, folder string) Value {
	return NewString(HMAC(key, []byte("clusterup folder v1"), []byte(folder)))
}

// Sign is a store.Signer.
func (k SigningKey) Sign(key string, data []byte) []string {
	first, _, _ := strings.Cut(key, "/")
	valid := k.keys
	if k.Replaced && first+"/" != BackupsFolder {
		valid = valid[:1]
	}
	signatures := make([]string, len(valid))
	for i, one := range valid {
		signatures[i] = signObject(folderKey(one, first+"/"), key, data)
	}
	return signatures
}

// FolderSigner signs objects in a folder with its key. It is for a bucket whose prefix is that folder.
func FolderSigner(folder string, key Value) store.Signer {
	return func(name string, data []byte) []string { return []string{signObject(key, folder+name, data)} }
}

func signObject(folder Value, key string, data []byte) string {
	return HMAC(folder, []byte("clusterup object v1"), []byte(key), data)
}

// Seal encrypts the key to operators.
func (k SigningKey) Seal(to []Recipient) ([]byte, error) {
	plain, err := json.Marshal(k.stored())
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	return Seal(plain, to)
}

func (k SigningKey) stored() storedSigningKey {
	stored := storedSigningKey{Operators: k.Operators, Known: k.Known, Replaced: k.Replaced}
	for _, key := range k.keys {
		stored.Keys = append(stored.Keys, key.RevealString())
	}
	return stored
}

// ReadSigningKey reads the environment's signing key. The error wraps store.ErrNotFound if there is none, and ErrNoIdentity
// if no identity can decrypt it.
func ReadSigningKey(ctx context.Context, bucket store.Bucket, ids []Identity) (SigningKey, error) {
	sealed, _, err := bucket.Get(ctx, SigningKeyObject)
	if err != nil {
		return SigningKey{}, fmt.Errorf("reading the signing key: %w", err)
	}
	plain, err := Open(sealed, ids)
	if errors.Is(err, ErrNoIdentity) {
		return SigningKey{}, hint.With(fmt.Errorf("%s: %w", SigningKeyObject, err),
			"run with the private key of one of the operators: --identity FILE")
	}
	var stored storedSigningKey
	if err == nil {
		defer plain.Wipe()
		err = json.Unmarshal(plain.Reveal(), &stored)
	}
	if err != nil || len(stored.Keys) == 0 { // the cause could quote a key
		return SigningKey{}, hint.With(fmt.Errorf("%s is damaged", SigningKeyObject), "restore an earlier version of this object")
	}
	k := SigningKey{Operators: stored.Operators, Known: stored.Known, Replaced: stored.Replaced}
	for _, key := range stored.Keys {
		k.keys = append(k.keys, NewString(key))
	}
	return k, nil
}
