// SPDX-License-Identifier: Apache-2.0

package custody

import (
	"errors"
	"testing"
	"time"

	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/test/testservers"
)

// TestForeignJournalsAreIgnored also proves that a foreign record in the environment's journal is refused.
func TestForeignJournalsAreIgnored(t *testing.T) {
	t.Parallel()
	s := testservers.S3(t)
	raw, err := store.Open(t.Context(), store.Config{
		Bucket: s.Bucket, Prefix: "env", Region: s.Region, Endpoint: s.Endpoint, PathStyle: true,
		AccessKey: s.AccessKey, SecretKey: s.SecretKey,
	})
	if err != nil {
		t.Fatal(err)
	}
	earlier := raw.Signed(func(string, []byte) []string { return []string{"valid"} }) // records no owner
	id := newID(time.Now(), "")
	if err := earlier.Put(t.Context(), "vault/"+id+"/0001-intent.json", []byte("{}")); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"policies/0001-admin.hcl", "x/0001-intent.json", "y/0002-stored.json"} {
		s.Put(t, "env/vault/"+key, "{}")
	}
	e := &Escrow{Bucket: earlier.OwnedBy(store.Owner{Environment: "env"})}
	if j, err := e.Read(t.Context()); err != nil || j.ID != id {
		t.Errorf("got %+v, %v", j, err)
	}
	s.Put(t, "env/vault/"+id+"/0002-destroyed.json", "{}")
	if _, err := e.Read(t.Context()); !errors.Is(err, store.ErrForged) {
		t.Errorf("a planted record: %v", err)
	}
}
