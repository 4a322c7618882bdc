// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/status"
)

// OperatorAccess is what an operator can decrypt.
type OperatorAccess struct {
	Name   string `json:"name"`
	Key    string `json:"key"` // the fingerprint of the public one
	Access Access `json:"access"`
}

// Access is whether an operator can decrypt what is in the bucket.
type Access string

const (
	FullAccess   Access = "full"
	NewAccess    Access = "new"    // in the environment file, and older objects aren't encrypted to this key
	FormerAccess Access = "former" // not in the environment file any more, and knows what was encrypted to this key
)

// publicKeys returns the operators' names by public key.
func (k keyring) publicKeys() map[string]string {
	names := map[string]string{}
	for name, key := range k.keys {
		names[key.String()] = name
	}
	return names
}

// former returns those who could decrypt the bucket and are no operators any more, by public key.
func (s *Session) former() map[string]string {
	former, now := map[string]string{}, s.publicKeys()
	for key, name := range s.signingKey.Operators {
		if now[key] == "" {
			former[key] = name
		}
	}
	return former
}

// Operators lists who can decrypt the environment's secrets.
func (s *Session) Operators() ([]OperatorAccess, error) {
	if s.unverified != nil {
		return nil, s.unverified
	}
	if s.signingKey.IsZero() {
		return nil, s.neverMade()
	}
	all := []OperatorAccess{}
	for _, name := range sortedKeys(s.keys) {
		key, access := s.keys[name].String(), FullAccess
		if s.signingKey.Operators[key] == "" {
			access = NewAccess
		}
		all = append(all, OperatorAccess{name, secret.Fingerprint(key), access})
	}
	for key, name := range s.former() {
		all = append(all, OperatorAccess{name, secret.Fingerprint(key), FormerAccess})
	}
	return all, nil
}

// AddOperators encrypts everything in the bucket to all operators of the environment file.
func (s *Session) AddOperators(ctx context.Context) error {
	key := s.signingKey
	if err := s.reencrypt(ctx, key); err != nil {
		return err
	}
	key.Operators = s.former()
	for public, name := range s.publicKeys() {
		key.Operators[public] = name
	}
	return s.storeSigningKey(ctx, key)
}

// RemoveOperators replaces the signing key, and encrypts everything in the bucket only to the operators of the environment file.
// They stay former operators until FinishRemoval, because they know what was encrypted to them. It returns their names.
func (s *Session) RemoveOperators(ctx context.Context) ([]string, error) {
	former := s.former()
	if len(former) == 0 {
		return nil, hint.With(fmt.Errorf("everybody who can decrypt the secrets of %s is in spec.operators", s.Name()),
			"first remove the operator from the environment file")
	}
	tokens, err := s.existingTokens(ctx)
	if err != nil {
		return nil, err
	}
	key := secret.NewSigningKey(s.signingKey)
	key.Known = map[string]int{}
	for _, id := range tokens.IDs() {
		key.Known[id], _ = tokens.Generation(id)
	}
	if err := s.storeSigningKey(ctx, key); err != nil {
		return nil, err
	}
	if err := s.reencrypt(ctx, key); err != nil {
		return nil, err
	}
	key.Replaced = true
	return slices.Sorted(maps.Values(former)), s.storeSigningKey(ctx, key)
}

// IsKnown reports whether former operators know a token that this rotation replaces. After an interrupted rotation, the next one
// only completes it.
func (s *Session) IsKnown(ctx context.Context, r Rotation) (bool, error) {
	tokens, err := s.existingTokens(ctx)
	return slices.ContainsFunc(s.rotated(r), func(spec secret.Spec) bool {
		number, older := tokens.Generation(spec.ID())
		return number <= s.signingKey.Known[spec.ID()] || spec.Kind == secret.CA && len(older) > 0
	}), err
}

// FinishRemoval forgets former operators, after everything that they knew was rotated, and signs the backups that pods have
// written since.
func (s *Session) FinishRemoval(ctx context.Context) error {
	if err := s.rewrite(ctx, secret.BackupsFolder, s.signingKey, nil); err != nil {
		return fmt.Errorf("signing the backups: %w", err)
	}
	key := s.signingKey.Newest()
	key.Operators = s.publicKeys()
	return s.storeSigningKey(ctx, key)
}

// NotRotated names what a former operator may still know or be able to use.
func (s *Session) NotRotated() []string {
	left := []string{}
	for _, spec := range s.specs {
		if spec.Kind == secret.Given {
			left = append(left, fmt.Sprintf("token %s: revoke it where it was issued, and set a new one with `clusterup secret set %s %s`", spec.ID(), s.Name(), spec.ID()))
		}
		isOurs := slices.Contains([]string{releaseKey().ID(), consulGossip}, spec.ID())
		if !isOurs && slices.Contains([]secret.Kind{secret.Password, secret.HMACKey, secret.GossipKey, secret.Seed}, spec.Kind) {
			left = append(left, fmt.Sprintf("token %s: see \"To renew a token\" in docs/addons.md", spec.ID()))
		}
	}
	left = append(left, fmt.Sprintf("credentials for %s and for the Kubernetes API: revoke them where they were issued", s.s3))
	if s.vault != nil {
		left = append(left, fmt.Sprintf("key shares of Vault and tokens that people created in it: see `clusterup vault keys %s`, and replace the shares with `clusterup vault rekey %s`", s.Name(), s.Name()))
	}
	return left
}

// reencrypt encrypts all encrypted objects to the operators of the environment file. Key shares of Vault stay encrypted to
// their holders.
func (s *Session) reencrypt(ctx context.Context, key secret.SigningKey) error {
	err := s.rewrite(ctx, "", key, func(name string, data []byte) ([]byte, error) {
		folder, _, _ := strings.Cut(name, "/")
		if !strings.HasSuffix(name, ".age") || !slices.Contains([]string{"tokens", "objects", "backups"}, folder) {
			return data, nil
		}
		plain, err := secret.Open(data, s.identities)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		defer plain.Wipe()
		return secret.Seal(plain.Reveal(), s.operators())
	})
	if err != nil {
		return hint.With(fmt.Errorf("encrypting the objects in the bucket to the operators: %w", err), "run this again: it continues")
	}
	return nil
}

// operatorsReport warns of operators whose access differs from the environment file, and of a single key.
func (s *Session) operatorsReport(context.Context) []status.Layer {
	all, err := s.Operators()
	if err != nil {
		return nil // other layers say why
	}
	row := status.Layer{Name: "operators", Healthy: true, Summary: status.Plural(len(s.keys), "operator")}
	for _, o := range all {
		switch o.Access {
		case NewAccess:
			row.Healthy, row.Summary = false, fmt.Sprintf("%s can't decrypt older secrets: `clusterup operator add %s`", o.Name, s.Name())
		case FormerAccess:
			row.Healthy, row.Summary = false, fmt.Sprintf("%s still knows secrets: `clusterup operator remove %s`", o.Name, s.Name())
		}
	}
	switch {
	case row.Healthy && len(s.keys) == 1 && !s.env.Spec.Development:
		row.Detail = "if this key is lost, so is the environment: add a second operator"
	case row.Healthy:
		return nil
	}
	return []status.Layer{row}
}
