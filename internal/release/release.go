// SPDX-License-Identifier: Apache-2.0

// Package release stores what was rendered: immutable, content-addressed releases in a
// bucket, which of them is current, the attempts to apply them, and the run history.
// Only what was read back from here and verified is applied.
package release

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/secret"
)

// Part is one add-on of a release.
type Part struct {
	Addon   string
	Version string
	Rules   Rules
	Objects []*unstructured.Unstructured // in the order of applying
	// Tokens lists, by object, the keys of its data whose values come from tokens.
	Tokens map[Ref][]string
	// Neighbours is what rendering read from the cluster.
	Neighbours addon.Neighbours
}

// ObjectsDigest returns Entry.Objects of the add-on; "" if New would refuse it.
func (p Part) ObjectsDigest() string {
	entry, _, _ := encodePart(p, secret.Value{})
	return entry.Objects
}

// Release is a set of add-ons. Releases with equal content have equal digests.
type Release struct {
	Digest string // SHA-256 of the index, in hex
	Index  Index
	Parts  []Part

	index []byte // nil for a release that was read from the bucket
	blobs []blob
}

// blob is one object in the bucket that belongs to a release.
type blob struct {
	key   string
	clear []byte       // the content, or
	plain secret.Value // what is sealed to get the content
}

// all returns the objects in the bucket that belong to the release, the index last.
func (r *Release) all() []blob {
	return append(r.blobs[:len(r.blobs):len(r.blobs)], blob{key: indexKey(r.Digest), clear: r.index})
}

// String returns the digest only, since the objects contain secrets.
func (r *Release) String() string { return "release " + r.Digest }

// New creates a release of the parts, which are in dependency order. key is the
// environment's HMAC key: it names the sealed parts, so that an equal secret gets an equal
// name, which reveals nothing.
func New(environment string, parts []Part, key secret.Value) (*Release, error) {
	if key.IsZero() {
		return nil, errors.New("making a release: there is no key to name sealed parts with")
	}
	r := &Release{Parts: parts, Index: Index{APIVersion: apiVersion, Kind: kind, Environment: environment}}
	seen := make(map[Ref]string)
	for _, part := range parts {
		entry, blobs, err := encodePart(part, key)
		if err != nil {
			return nil, fmt.Errorf("making a release of add-on %s: %w", part.Addon, err)
		}
		for _, item := range entry.Inventory {
			ref := entry.ref(item)
			if other, ok := seen[ref.identity()]; ok {
				return nil, fmt.Errorf("making a release: %s %s is in the add-ons %s and %s", ref.Kind, ref.Title(), other, ref.Addon)
			}
			seen[ref.identity()] = ref.Addon
		}
		r.Index.Addons = append(r.Index.Addons, entry)
		r.blobs = append(r.blobs, blobs...)
	}
	var err error
	if r.index, err = encodeJSON(r.Index); err != nil {
		return nil, fmt.Errorf("making a release: %w", err)
	}
	r.Digest = sum(r.index)
	return r, nil
}

func sum(data []byte) string {
	digest := sha256.Sum256(data)
	return hex.EncodeToString(digest[:])
}

const releasesPrefix = "releases/"

func clearKey(digest string) string  { return "objects/sha256/" + digest + ".jsonl" }
func sealedKey(digest string) string { return "objects/hmac-sha256/" + digest + ".age" }
func indexKey(digest string) string  { return releasesPrefix + digest + ".json" }

// readyKey exists if the release was promoted: all of it was applied and became ready.
func readyKey(digest string) string { return releasesPrefix + digest + ".ready" }

// sealedDigest includes a purpose, so that the same key can be used for other digests.
func sealedDigest(plain []byte, key secret.Value) string {
	return secret.HMAC(key, []byte("clusterup release secrets v1"), plain)
}

// encodePart returns the add-on's entry in the index and its objects in the bucket.
func encodePart(part Part, key secret.Value) (Entry, []blob, error) {
	entry := Entry{Name: part.Addon, Version: part.Version, Rules: part.Rules, Inventory: make([]Item, 0, len(part.Objects))}
	entry.Neighbours = part.Neighbours
	var open, sealed bytes.Buffer
	for _, object := range part.Objects {
		ref := RefOf(part.Addon, object)
		item := Item{APIVersion: ref.APIVersion, Kind: ref.Kind, Namespace: ref.Namespace, Name: ref.Name, Tokens: part.Tokens[ref]}
		if item.APIVersion == "" || item.Kind == "" || item.Name == "" {
			return Entry{}, nil, errors.New("an object lacks apiVersion, kind or name")
		}
		entry.Inventory = append(entry.Inventory, item)
		line, err := encodeJSON(object.Object)
		if err != nil {
			return Entry{}, nil, fmt.Errorf("encoding %s %s: %w", item.Kind, item.Name, err)
		}
		if item.APIVersion == "v1" && item.Kind == "Secret" {
			sealed.Write(line)
		} else {
			open.Write(line)
		}
	}
	var blobs []blob
	if open.Len() > 0 {
		entry.Objects = sum(open.Bytes())
		blobs = append(blobs, blob{key: clearKey(entry.Objects), clear: open.Bytes()})
	}
	if sealed.Len() > 0 {
		entry.Secrets = sealedDigest(sealed.Bytes(), key)
		blobs = append(blobs, blob{key: sealedKey(entry.Secrets), plain: secret.NewValue(sealed.Bytes())})
	}
	return entry, blobs, nil
}

// encodeJSON returns one line. Keys of maps are sorted, so equal values have equal bytes.
func encodeJSON(value any) ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return b.Bytes(), err
}

// decodePart returns the objects in the order of the inventory, which has to list exactly
// them.
func decodePart(entry Entry, lines []byte) (Part, error) {
	found := make(map[Ref]*unstructured.Unstructured, len(entry.Inventory))
	for line := range bytes.Lines(lines) {
		var object map[string]any
		if err := utiljson.Unmarshal(line, &object); err != nil {
			return Part{}, errors.New("an object cannot be read")
		}
		u := &unstructured.Unstructured{Object: object}
		found[RefOf(entry.Name, u)] = u
	}
	part := Part{Addon: entry.Name, Version: entry.Version, Rules: entry.Rules, Objects: make([]*unstructured.Unstructured, len(entry.Inventory))}
	part.Neighbours = entry.Neighbours
	for i, item := range entry.Inventory {
		ref := entry.ref(item)
		object, ok := found[ref]
		if !ok {
			return Part{}, fmt.Errorf("%s %s is in the inventory and not in the objects", item.Kind, item.Name)
		}
		part.Objects[i] = object
		if len(item.Tokens) > 0 {
			if part.Tokens == nil {
				part.Tokens = make(map[Ref][]string)
			}
			part.Tokens[ref] = item.Tokens
		}
	}
	if len(found) != len(entry.Inventory) {
		return Part{}, fmt.Errorf("there are %d objects and %d in the inventory", len(found), len(entry.Inventory))
	}
	return part, nil
}
