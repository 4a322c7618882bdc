// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
)

// lockFile is environments/NAME.lock.yaml. It belongs into Git: who can only write to the bucket can't replace the signing key,
// nor return to older objects with valid signatures. A store on this machine has none, because its owner could change both.
type lockFile struct {
	path string // "" for none
	was  []byte

	mu  sync.Mutex
	now known
}

// known is the least that the bucket must have.
type known struct {
	SigningKey     string            `json:"signingKey,omitempty"`     // its fingerprint
	NextSigningKey string            `json:"nextSigningKey,omitempty"` // while it is replaced
	Cluster        string            `json:"cluster,omitempty"`        // UID
	Terraform      int64             `json:"terraform,omitempty"`      // serial of the state
	Unpinned       int64             `json:"unpinned,omitempty"`       // fence of the run that removed the last pin
	Tokens         map[string]string `json:"tokens,omitempty"`         // generations and digests
	Retired        map[string]int    `json:"retired,omitempty"`        // generations that are not trusted any more
}

const lockFileHead = "# What clusterup has seen in the bucket. Commit this file: it protects the environment from others who can write there.\n" +
	"# docs/environments.md explains it under \"The lock file\".\n"

func (a *App) readLockFile() (f *lockFile, err error) {
	f = &lockFile{}
	if !a.env.LocalStore() {
		f.path = filepath.Join(a.env.Dir(), a.Name()+".lock.yaml")
		if f.was, err = os.ReadFile(f.path); err == nil {
			err = yaml.UnmarshalStrict(f.was, &f.now)
		}
	}
	if f.now.Tokens == nil { // also if all were deleted from the file
		f.now.Tokens = map[string]string{}
	}
	if f.now.Retired == nil {
		f.now.Retired = map[string]int{}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, hint.With(fmt.Errorf("reading the lock file %s: %w", f.path, err), "restore it from Git; after a merge, keep the newest signingKey and the higher numbers")
	}
	return f, nil
}

// write writes what has changed.
func (f *lockFile) write() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.path == "" || f.now.SigningKey+f.now.NextSigningKey == "" {
		return nil
	}
	text, err := yaml.Marshal(f.now)
	text = append([]byte(lockFileHead), text...)
	if err != nil || bytes.Equal(text, f.was) {
		return err
	}
	f.was = text
	return files.Write(f.path, text, 0o644)
}

// forgetState allows the next run to have no Terraform state, if a purge that deletes it is interrupted.
func (f *lockFile) forgetState() error {
	f.mu.Lock()
	f.now.Terraform = 0
	f.mu.Unlock()
	return f.write()
}

// remove removes the file of an environment that was purged.
func (f *lockFile) remove() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.now = known{}
	if f.path == "" {
		return nil
	}
	if err := os.Remove(f.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the lock file: %w", err)
	}
	return nil
}

const deletedOnPurpose = "restore the latest version of the object; if you have deleted it on purpose, delete the line in that file"

// checkTokens is secret.Keeper's Check. The marks of retired generations are verified already.
func (f *lockFile) checkTokens(newest, retired map[string]int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range sortedKeys(f.now.Tokens) {
		var generation int
		_, _ = fmt.Sscan(f.now.Tokens[id], &generation)
		if newest[id] < generation {
			return hint.With(fmt.Errorf("tokens/%s in the bucket lacks generation %d, which %s names", id, generation, f.path), deletedOnPurpose)
		}
	}
	for _, id := range sortedKeys(f.now.Retired) {
		isUsed := f.now.Tokens[id] != "" // earlier versions also recorded foreign objects with the name of a mark
		if isUsed && retired[id] < f.now.Retired[id] {
			return hint.With(fmt.Errorf("tokens/%s in the bucket lacks the mark that generation %d is retired, which %s names", id, f.now.Retired[id], f.path), deletedOnPurpose)
		}
	}
	maps.Copy(f.now.Retired, retired)
	return nil
}

// addTokens records tokens that could be decrypted. It returns an error for another token of a known generation: who deletes and
// recreates one may do so because the first has leaked.
func (f *lockFile) addTokens(tokens *secret.Set) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range tokens.IDs() {
		number, _ := tokens.Generation(id)
		value, _ := tokens.Secret(id)
		before, now := f.now.Tokens[id], fmt.Sprintf("%d %s", number, secret.HMAC(value, []byte("clusterup token v1"))[:12])
		if tokens.IsGiven(id) { // a digest in Git would confirm a guess
			now = strconv.Itoa(number)
		}
		if f.path != "" && before != now && strings.HasPrefix(before, fmt.Sprintf("%d ", number)) {
			return hint.With(fmt.Errorf("tokens/%s in the bucket isn't the token that %s names", id, f.path), deletedOnPurpose)
		}
		f.now.Tokens[id] = now
	}
	return nil
}

// checkSerial is terraform.Config's CheckSerial.
func (f *lockFile) checkSerial(serial int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if serial < f.now.Terraform {
		return fmt.Errorf("%s names serial %d", f.path, f.now.Terraform)
	}
	f.now.Terraform = serial
	return nil
}
