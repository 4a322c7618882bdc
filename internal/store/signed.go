// SPDX-License-Identifier: Apache-2.0

package store

import (
	"fmt"
	"slices"

	"clusterup.dev/clusterup/internal/hint"
)

// Signer returns the valid signatures of an object. A new object gets the first one.
type Signer func(key string, data []byte) []string

const signatureName = "clusterup-signature" // of user-defined metadata

// Signed returns the same place in which every object has a signature. If Get finds another one or none, its error wraps
// ErrForged, and it returns the content and the version too, unless the object is foreign.
func (b *S3) Signed(sign Signer) *S3 {
	signed := *b
	signed.sign = sign
	return &signed
}

// metadata returns the signature and the owner of a new object.
func (b *S3) metadata(key string, data []byte) map[string]string {
	metadata := map[string]string{}
	if b.sign != nil {
		metadata[signatureName] = b.sign(key, data)[0]
	}
	if b.owner != nil {
		metadata[ownerName] = b.owner.record(key)
	}
	return metadata
}

func (b *S3) verify(key string, data []byte, metadata map[string]string) error {
	if b.sign == nil || slices.Contains(b.sign(key, data), metadata[signatureName]) {
		return nil
	}
	return hint.With(fmt.Errorf("%s in %s: %w", key, b, ErrForged),
		"find out who wrote it; then restore an earlier version of the object, or delete it if it shouldn't exist")
}
