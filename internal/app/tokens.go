// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/status"
)

// storedTokens are the tokens that exist.
type storedTokens struct {
	*secret.Set
	missing []secret.Spec // the others
	sampled *secret.Set   // the Set with a sample of each missing token
}

func (s *Session) loadStored(ctx context.Context) (storedTokens, error) {
	set, missing, err := s.keeper.LoadStored(ctx, s.specs)
	if err == nil {
		err = s.lockFile.addTokens(set)
	}
	if err != nil {
		return storedTokens{}, err
	}
	set = s.withPodKeys(set)
	sampled, err := set.WithSamples(missing)
	return storedTokens{set, missing, sampled}, err
}

// existingTokens returns the tokens of the environment, without missing ones.
func (s *Session) existingTokens(ctx context.Context) (storedTokens, error) {
	tokens, err := s.tokens(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return s.stored(ctx)
	}
	return storedTokens{Set: tokens, sampled: tokens}, err
}

// SetToken stores what read returns as the next generation of a given token, and returns its number. It
// removes line breaks at the end.
func (s *Session) SetToken(ctx context.Context, id string, read func() ([]byte, error)) (generation int, err error) {
	given := map[string]secret.Spec{}
	for _, spec := range s.specs {
		if spec.Kind == secret.Given {
			given[spec.ID()] = spec
		}
	}
	spec, ok := given[id]
	if !ok {
		return 0, hint.With(fmt.Errorf("%s has no token %q of kind %s", s.Name(), id, secret.Given), "%s", strictyaml.Nearest(id, sortedKeys(given)))
	}
	text, err := read()
	if err != nil {
		return 0, err
	}
	value := secret.NewValue(bytes.TrimRight(text, "\r\n"))
	defer value.Wipe()
	return s.storeToken(ctx, id, func(ctx context.Context) error { return s.keeper.Set(ctx, spec, value) })
}

// RotateSecret generates the next generation of an add-on's token, and returns its number. It refuses kinds whose
// rotation takes more than one run.
func (s *Session) RotateSecret(ctx context.Context, id string) (generation int, err error) {
	spec, err := addonToken(s.specs, id)
	switch {
	case err != nil:
		return 0, err
	case spec.Kind == secret.Given:
		return 0, hint.With(fmt.Errorf("clusterup doesn't generate token %s", id),
			"set it with `clusterup secret set %s %s`", s.Name(), id)
	case spec.Addon == consulOwner:
		return 0, hint.With(fmt.Errorf("token %s belongs to Consul", id), "see `clusterup consul rotate --help`")
	case spec.Kind == secret.CA:
		return 0, hint.With(fmt.Errorf("token %s is a CA, which its certificates depend on", id),
			`see "To renew a token" in docs/addons.md`)
	}
	return s.storeToken(ctx, id, func(ctx context.Context) error { return s.keeper.Rotate(ctx, spec) })
}

// CopyToken gives an add-on's token the value of a stored one, and returns the number of its new generation.
func (s *Session) CopyToken(ctx context.Context, from, id string) (generation int, err error) {
	spec, err := addonToken(s.specs, id)
	switch {
	case err != nil:
		return 0, err
	case spec.Kind == secret.Seed:
		return 0, hint.With(fmt.Errorf("token %s needs no copy", id), "a renamed add-on keeps the values of its chart")
	case slices.ContainsFunc(s.specs, func(other secret.Spec) bool { return other.ID() == from }):
		return 0, hint.With(fmt.Errorf("%s still has token %s", s.Name(), from), "rename it in addon.yaml first")
	}
	return s.storeToken(ctx, id, func(ctx context.Context) error { return s.keeper.Copy(ctx, from, spec) })
}

// addonToken finds a token that doesn't belong to the environment itself.
func addonToken(specs []secret.Spec, id string) (secret.Spec, error) {
	var known []string
	for _, spec := range specs {
		if spec.Addon == addon.Environment {
			continue
		}
		if spec.ID() == id {
			return spec, nil
		}
		known = append(known, spec.ID())
	}
	return secret.Spec{}, hint.With(fmt.Errorf("no add-on has a token %q", id), "%s", strictyaml.Nearest(id, known))
}

// storeToken calls write as a run of the history, and returns the newest generation of the token.
func (s *Session) storeToken(ctx context.Context, id string, write func(context.Context) error) (int, error) {
	if err := s.saveSigningKey(ctx); err != nil {
		return 0, err
	}
	if err := s.Recorded(ctx, write); err != nil {
		return 0, err
	}
	s.forgetTokens()
	tokens, err := s.existingTokens(ctx) // which adds it to the lock file
	generation, _ := tokens.Generation(id)
	return generation, err
}

// publicHalf returns the public half of a token, such as the certificate of a CA.
func (s *Session) publicHalf(ctx context.Context, id string) (string, error) {
	tokens, err := s.existingTokens(ctx)
	if err != nil {
		return "", err
	}
	text, ok := tokens.Public(id)
	if !ok {
		return "", fmt.Errorf("token %s: %w", id, converge.ErrNotYet)
	}
	return text, nil
}

// renewBefore is how long before the end of a certificate the status is degraded.
const renewBefore = 30 * 24 * time.Hour

// certificatesReport has a layer only if a certificate ends soon: no run renews those from tokens.
func (s *Session) certificatesReport(ctx context.Context) []status.Layer {
	tokens, err := s.existingTokens(ctx)
	if err != nil {
		return nil // other layers say why
	}
	ending := endingCertificates(s.specs, tokens.Set, time.Now().Add(renewBefore))
	if len(ending) == 0 {
		return nil
	}
	advice := "see \"Tokens and certificates\" in docs/addons.md"
	if strings.HasPrefix(ending[0], consulOwner+"/") {
		advice = fmt.Sprintf("`clusterup consul rotate certs %s`", s.Name())
	}
	return []status.Layer{{Name: "certificates", Summary: some(ending) + ": " + advice}}
}

// endingCertificates names the tokens whose certificate is not valid any more at a time.
func endingCertificates(specs []secret.Spec, tokens *secret.Set, at time.Time) (ending []string) {
	for _, spec := range specs {
		text, _ := tokens.Public(spec.ID())
		block, _ := pem.Decode([]byte(text))
		if spec.Kind != secret.Cert || block == nil {
			continue
		}
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil && certificate.NotAfter.Before(at) {
			ending = append(ending, fmt.Sprintf("%s ends on %s", spec.ID(), certificate.NotAfter.UTC().Format(time.DateOnly)))
		}
	}
	return ending
}

// tokenKeys returns, by object, the keys of its data that come from tokens: the values of
// Secrets that differ between two renders with different secrets, and values that contain a
// public half, such as a certificate beside its key. A chart's own certificates have no token.
func tokenKeys(name string, one, other []addon.Object, tokens *secret.Set) map[release.Ref][]string {
	public := publics(tokens)
	found := map[release.Ref][]string{}
	for i, keys := range addon.TokenKeys(one, other) {
		u, parts := one[i].Unstructured, public
		if one[i].Upstream && len(keys) > 0 {
			parts = append(parts[:len(parts):len(parts)], []byte("-----BEGIN CERTIFICATE-----"))
		}
		for key, value := range dataOf(u) {
			if !slices.Contains(keys, key) && slices.ContainsFunc(parts, func(p []byte) bool { return bytes.Contains(value, p) }) {
				keys = append(keys, key)
			}
		}
		if len(keys) > 0 {
			slices.Sort(keys)
			found[release.RefOf(name, u)] = keys
		}
	}
	return found
}

func publics(tokens *secret.Set) [][]byte {
	all := [][]byte{}
	for _, id := range tokens.IDs() {
		if public, _ := tokens.Public(id); public != "" && !addon.IsOutput(id) {
			all = append(all, bytes.TrimSpace([]byte(public)))
		}
	}
	return all
}

// halves returns all public and secret halves of tokens.
func halves(tokens *secret.Set) [][]byte {
	all := publics(tokens)
	for _, id := range tokens.IDs() {
		value, _ := tokens.Secret(id)
		all = append(all, bytes.TrimSpace(value.Reveal()))
	}
	return slices.DeleteFunc(all, func(half []byte) bool { return len(half) == 0 })
}

// dataOf returns the data of a Secret or a ConfigMap as a pod sees it.
func dataOf(u *unstructured.Unstructured) map[string][]byte {
	isSecret, isConfig := u.GetKind() == "Secret", u.GetKind() == "ConfigMap"
	if u.GetAPIVersion() != "v1" || !isSecret && !isConfig {
		return nil
	}
	data, _ := u.Object["data"].(map[string]any)
	values := make(map[string][]byte, len(data))
	for key, value := range data {
		text, isText := value.(string)
		if !isText {
			continue
		}
		values[key] = []byte(text)
		if isSecret {
			if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
				values[key] = plain
			}
		}
	}
	return values
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
