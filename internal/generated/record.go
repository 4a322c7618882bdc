// SPDX-License-Identifier: Apache-2.0

// Package generated keeps the generated values of Secrets: a value in use changes only on request. It records them by
// Secret and key, makes charts render them again, and reports those that can't be kept. See docs/adr/0052.
package generated

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/addon/source"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// Record has the last value of every key of every Secret that a release has had.
type Record struct {
	Entries map[keyID]entry  `json:"entries"`
	Charts  map[string]chart `json:"charts"` // by add-on

	generation int                    // in the bucket; 0 if it isn't stored
	saved      atomic.Pointer[Record] // its successor, once this run has stored one
}

// keyID names a key of a Secret: "namespace/name/key".
type keyID string

func (id keyID) split() (ref converge.Ref, key string) {
	namespace, rest, _ := strings.Cut(string(id), "/")
	name, key, _ := strings.Cut(rest, "/")
	return converge.Ref{Kind: "Secret", Namespace: namespace, Name: name}, key
}

// entry is the value of one key.
type entry struct {
	Addon    string   `json:"addon"`
	Value    text     `json:"value"`
	Rendered string   `json:"rendered,omitempty"` // digest of the rendered value; while it is the same, so is Value
	Parts    []part   `json:"parts,omitempty"`    // those that Value lacks were in an earlier one
	Tokens   []string `json:"tokens,omitempty"`   // IDs of those that it depends on
	Readers  []string `json:"readers,omitempty"`  // see findReaders
	IsUnused bool     `json:"unused,omitempty"`   // the add-on doesn't render the key any more
	// IsImported means that the value comes from a release without a record, so its parts are unknown.
	IsImported bool `json:"imported,omitempty"`
	// Previous is still in use if the run that recorded this entry has failed.
	Previous *entry `json:"previous,omitempty"`
}

// part is a generated text in a value, with the text that surrounds it.
type part struct {
	Kind   source.Kind `json:"kind"`
	Text   text        `json:"text"`
	Before text        `json:"before,omitempty"`
	After  text        `json:"after,omitempty"`
	// Formula identifies how the chart computes the text from random values. It is empty for a random value itself.
	Formula string `json:"formula,omitempty"`
}

// chart is what makes a chart render the same again.
type chart struct {
	Seed    text              `json:"seed"` // after a rename, that of the former add-on
	Salt    string            `json:"salt,omitempty"`
	Results map[string]result `json:"results,omitempty"` // by source.Result.ID
	Digest  string            `json:"digest,omitempty"`  // of the chart's files

	// The add-on's token: another one is the request for new values.
	TokenGeneration int    `json:"tokenGeneration"`
	TokenDigest     string `json:"tokenDigest,omitempty"`
}

type result struct {
	Kind source.Kind `json:"kind"`
	Text text        `json:"text"`
}

// text is a secret of any bytes. It can't be printed, and is base64 in JSON.
type text string

func (t text) Format(f fmt.State, verb rune) { secret.Value{}.Format(f, verb) }

func (t text) MarshalText() ([]byte, error) { return []byte(encode(string(t))), nil }

func (t *text) UnmarshalText(encoded []byte) error {
	plain, err := base64.StdEncoding.DecodeString(string(encoded))
	*t = text(plain)
	return err
}

func (t text) contains(other text) bool { return strings.Contains(string(t), string(other)) }

func encode(plain string) string { return base64.StdEncoding.EncodeToString([]byte(plain)) }

// decode returns "" for anything but base64.
func decode(encoded string) string {
	plain, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return ""
	}
	return string(plain)
}

func digest(value string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(value))) }

// valuesOf yields the decoded data of a Secret, and nothing for other objects.
func valuesOf(u *unstructured.Unstructured) iter.Seq2[keyID, string] {
	return func(yield func(keyID, string) bool) {
		if u == nil || u.GetKind() != "Secret" || u.GetAPIVersion() != "v1" {
			return
		}
		data, _ := u.Object["data"].(map[string]any)
		for key, value := range data {
			if encoded, _ := value.(string); !yield(idOf(u, key), decode(encoded)) {
				return
			}
		}
	}
}

func idOf(u *unstructured.Unstructured, key string) keyID {
	return keyID(u.GetNamespace() + "/" + u.GetName() + "/" + key)
}

// setValues changes those keys of a Secret that values has.
func setValues(u *unstructured.Unstructured, values map[keyID]string) {
	data, _ := u.Object["data"].(map[string]any)
	for id, was := range valuesOf(u) {
		if value, ok := values[id]; ok && value != was {
			_, key := id.split()
			data[key] = encode(value)
		}
	}
}

// recordToken stores the record. As a token it is sealed, signed, never overwritten, and encrypted to new operators.
func recordToken() secret.Spec {
	return secret.Spec{Addon: addon.Environment, Name: "generated", Kind: "record"}
}

// Load reads the record. If the bucket has none, it is made of the releases that may be in the cluster. library is nil
// while the environment has no releases.
func Load(ctx context.Context, keeper *secret.Keeper, library *release.Library) (*Record, error) {
	r := &Record{Entries: map[keyID]entry{}, Charts: map[string]chart{}}
	stored, _, err := keeper.LoadStored(ctx, []secret.Spec{recordToken()})
	if err != nil {
		return nil, err
	}
	value, isStored := stored.Secret(recordToken().ID())
	switch {
	case !isStored && library == nil:
		return r, nil
	case !isStored:
		return r, r.importReleases(ctx, keeper, library)
	case json.Unmarshal(value.Reveal(), r) != nil: // the cause could quote it
		return nil, hint.With(fmt.Errorf("token %s has a format that this version doesn't read", recordToken().ID()),
			"use a newer version of clusterup")
	}
	r.generation, _ = stored.Generation(recordToken().ID())
	return r, nil
}

// importReleases skips damaged releases, which the run may repair. Their values are then read from the cluster.
func (r *Record) importReleases(ctx context.Context, keeper *secret.Keeper, library *release.Library) error {
	inventory, err := library.Inventory(ctx)
	if err != nil || !slices.ContainsFunc(inventory.Refs, func(r release.Ref) bool { return r.Kind == "Secret" }) {
		return unlessDamaged(err)
	}
	owners := []string{addon.Environment}
	for _, ref := range inventory.Refs {
		owners = append(owners, ref.Addon)
	}
	tokens, err := keeper.LoadAll(ctx, slices.Compact(owners))
	if err != nil {
		return err
	}
	for _, name := range inventory.Digests() {
		applied, err := library.Fetch(ctx, name)
		if unlessDamaged(err) != nil {
			return err
		}
		if err != nil {
			continue
		}
		for _, p := range applied.Parts {
			r.importPart(p, tokens)
		}
	}
	return nil
}

func unlessDamaged(err error) error {
	if _, isDamaged := errors.AsType[*release.DamagedError](err); isDamaged {
		return nil
	}
	return err
}

func (r *Record) importPart(p release.Part, tokens *secret.Set) {
	if seed, ok := tokens.Secret(addon.SeedID(p.Addon)); ok {
		r.Charts[p.Addon] = chart{Seed: text(seed.RevealString()), TokenGeneration: 1}
	}
	own := slices.DeleteFunc(tokens.IDs(), func(id string) bool { return !strings.HasPrefix(id, p.Addon+"/") })
	readers := findReaders(p.Objects)
	for _, o := range p.Objects {
		for id, value := range valuesOf(o) {
			e := entry{Addon: p.Addon, Value: text(value), Tokens: tokensIn(value, tokens), IsImported: true}
			e.Readers = readers[id]
			if _, key := id.split(); len(e.Tokens) == 0 && slices.Contains(p.Tokens[release.RefOf(p.Addon, o)], key) {
				e.Tokens = own // any of them
			}
			if earlier, ok := r.Entries[id]; ok {
				e.Previous = &earlier
			}
			if value != "" {
				r.Entries[id] = e
			}
		}
	}
}

func (r *Record) clone() *Record {
	return &Record{Entries: maps.Clone(r.Entries), Charts: maps.Clone(r.Charts)}
}

// contains reports whether any key has or had a text.
func (r *Record) contains(t text) bool {
	for _, last := range r.Entries {
		for e := &last; e != nil; e = e.Previous {
			isPart := slices.ContainsFunc(e.Parts, func(p part) bool { return p.Text == t })
			if isPart || e.Value == t || len(t) >= minLength && e.Value.contains(t) {
				return true
			}
		}
	}
	return false
}

func (r *Record) latest() *Record { return cmp.Or(r.saved.Load(), r) }

// IsPending reports whether Save has values to store.
func (u *Update) IsPending() bool {
	isSame := func(a, b entry) bool { return a.Value == b.Value }
	return !maps.EqualFunc(u.stored.latest().Entries, u.next.Entries, isSame)
}

// Save stores the record, if it has changed. The caller holds the run lock, and applies the release afterwards.
func (u *Update) Save(ctx context.Context, keeper *secret.Keeper) error {
	was, wasErr := json.Marshal(u.stored.latest())
	now, err := json.Marshal(u.next)
	if err := errors.Join(wasErr, err); err != nil {
		return fmt.Errorf("encoding the generated values: %w", err)
	}
	if len(u.next.Entries) == 0 || u.stored.generation > 0 && bytes.Equal(was, now) {
		return nil
	}
	if err := keeper.Set(ctx, recordToken(), secret.NewValue(now)); err != nil {
		return err
	}
	u.stored.saved.Store(u.next)
	return nil
}
