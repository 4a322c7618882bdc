// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// signing has the key that signs every object in the bucket.
type signing struct {
	signingKey secret.SigningKey // zero while the bucket has none, or none that this run can decrypt
	isNewKey   bool              // it isn't in the bucket yet
	unverified error             // why this session verifies nothing
	lockFile   *lockFile
}

// verifyBucket makes the session verify every object that it reads. Who is no operator can't verify anything, and only reads, or
// purges a store on this machine.
func (s *Session) verifyBucket(ctx context.Context) (err error) {
	if s.lockFile, err = s.readLockFile(); err != nil || s.s3 == nil {
		return err
	}
	key, err := secret.ReadSigningKey(ctx, s.s3, s.identities)
	me, meErr := s.currentOperator()
	switch pinned := s.lockFile.now; {
	case errors.Is(err, store.ErrNotFound) && pinned.SigningKey == "":
		return nil
	case errors.Is(err, store.ErrNotFound):
		return hint.With(fmt.Errorf("%s lacks %s, which %s names", s.s3, secret.SigningKeyObject, s.lockFile.path),
			"check spec.store; if it is right, restore the object, or delete that file if the environment was purged")
	case errors.Is(err, secret.ErrNoIdentity) && (s.mode == reading && meErr != nil || s.mode == removing && s.env.LocalStore()):
		if s.unverified = err; s.mode == reading {
			s.bucket = store.ReadOnly{Bucket: s.s3}
		}
		return nil
	case errors.Is(err, secret.ErrNoIdentity) && meErr == nil:
		return hint.With(err, "%s is a new operator: another one has to run `clusterup operator add %s`", me.Name, s.Name())
	case err != nil:
		return err
	case pinned.SigningKey != "" && pinned.SigningKey != key.Fingerprint() && pinned.NextSigningKey != key.Fingerprint():
		return hint.With(fmt.Errorf("%s in %s isn't the signing key that %s names", secret.SigningKeyObject, s.s3, s.lockFile.path),
			"get the latest version of that file with `git pull`; if it names this one, restore the object's latest version")
	}
	s.useSigningKey(key)
	return nil
}

// useSigningKey verifies and signs with the session's key, which can be replaced later.
func (s *Session) useSigningKey(key secret.SigningKey) {
	s.signingKey = key
	s.bucket = s.s3.Signed(func(name string, data []byte) []string { return s.signingKey.Sign(name, data) })
}

// hasStoredKey reports whether the bucket has a signing key that this run can use.
func (s signing) hasStoredKey() bool { return !s.signingKey.IsZero() && !s.isNewKey }

// prepareSigningKey generates the key of a new environment, which is stored when the first plan is applied. It
// needs the run lock, and writes nothing to the bucket.
func (s *Session) prepareSigningKey(ctx context.Context) error {
	if !s.signingKey.IsZero() {
		return s.pinSigningKey()
	}
	if _, err := s.currentOperator(); err != nil {
		return err
	}
	if _, _, err := s.s3.Get(ctx, releaseKey().FirstKey()); err == nil {
		return hint.With(fmt.Errorf("%s has tokens of this environment, but lacks %s", s.s3, secret.SigningKeyObject),
			"restore that object, or delete the environment with `clusterup destroy %s --purge`", s.Name())
	} else if !errors.Is(err, store.ErrNotFound) {
		return err
	}
	s.isNewKey = true
	s.useSigningKey(secret.NewSigningKey(secret.SigningKey{Operators: s.publicKeys()}))
	return nil
}

// saveSigningKey stores the key of a new environment, or completes an interrupted replacement of the key.
func (s *Session) saveSigningKey(ctx context.Context) error {
	key := s.signingKey
	if key.IsIncomplete() {
		if err := s.rewrite(ctx, "", key, nil); err != nil {
			return fmt.Errorf("signing the objects in the bucket: %w", err)
		}
		key.Replaced = true
	} else if !s.isNewKey {
		return nil
	}
	return s.storeSigningKey(ctx, key)
}

// storeSigningKey replaces the signing key in the bucket, encrypted to today's operators. The lock file has both fingerprints
// meanwhile.
func (s *Session) storeSigningKey(ctx context.Context, key secret.SigningKey) error {
	if _, err := s.currentOperator(); err != nil {
		return err
	}
	sealed, err := key.Seal(s.operators())
	if err == nil {
		s.lockFile.now.NextSigningKey = key.Fingerprint()
		err = s.lockFile.write()
	}
	if err == nil {
		err = s.s3.Put(ctx, secret.SigningKeyObject, sealed) // the run lock excludes other writers
	}
	if err != nil {
		return fmt.Errorf("storing the signing key: %w", err)
	}
	s.signingKey, s.isNewKey = key, false
	return s.pinSigningKey()
}

func (s *Session) pinSigningKey() error {
	if s.lockFile.now.SigningKey == "" && s.lockFile.path != "" {
		s.say("%s protects the environment from others who can write to its bucket: commit it to Git", s.lockFile.path)
	}
	s.lockFile.now.SigningKey, s.lockFile.now.NextSigningKey = s.signingKey.Fingerprint(), ""
	return s.lockFile.write()
}

const largeObject = 8 << 20

// rewrite reads the environment's objects below a prefix and writes them again, signed with a key. change, if given,
// returns the new content.
func (s *Session) rewrite(
	ctx context.Context, prefix string, key secret.SigningKey, change func(key string, data []byte) ([]byte, error),
) error {
	entries, err := s.s3.List(ctx, prefix)
	if err == nil {
		entries, err = store.OwnedGroups(ctx, s.bucket, entries, func(key string) string { return key })
	}
	if err != nil {
		return err
	}
	entries = slices.DeleteFunc(entries, func(e store.Entry) bool {
		return e.Key == store.LockKey || e.Key == secret.SigningKeyObject
	})
	to := s.s3.Signed(key.Sign)
	one := func(ctx context.Context, _ int, e store.Entry) error {
		data, version, err := s.bucket.Get(ctx, e.Key)
		if err == nil && change != nil {
			data, err = change(e.Key, data)
		}
		if err == nil {
			_, err = to.PutIf(ctx, e.Key, data, version)
		}
		isBackup := strings.HasPrefix(e.Key, secret.BackupsFolder) // pods write and delete them without the run lock
		if errors.Is(err, store.ErrNotFound) || isBackup && (errors.Is(err, store.ErrChanged) || errors.Is(err, store.ErrForged)) {
			return nil
		}
		return err
	}
	isLarge := func(e store.Entry) bool { return e.Size > largeObject }
	if err := store.ForEach(ctx, slices.DeleteFunc(slices.Clone(entries), isLarge), one); err != nil {
		return err
	}
	for i, e := range entries {
		if isLarge(e) { // one at a time, to limit the memory
			if err := one(ctx, i, e); err != nil {
				return err
			}
		}
	}
	return nil
}
