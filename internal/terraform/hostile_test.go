// SPDX-License-Identifier: Apache-2.0

package terraform_test

import (
	"errors"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/internal/terraform"
)

// TestForgedStateIsRefused proves that the state decides nothing if clusterup didn't write it, or if it is older than one that
// an earlier run has seen. It could name what `clusterup destroy`, which runs as root, removes.
func TestForgedStateIsRefused(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	highest := int64(0)
	c := p.config(map[string]any{"generation": "1", "command": "true"})
	c.CheckSerial = func(serial int64) error {
		if serial < highest {
			return errors.New("old")
		}
		highest = serial
		return nil
	}
	tf := terraform.New(c)
	apply(t, tf)
	first, _, err := p.bucket.Get(t.Context(), terraform.StateKey)
	if err != nil {
		t.Fatal(err)
	}
	c.Vars["generation"] = "2"
	apply(t, terraform.New(c))
	for name, attack := range map[string]func() error{
		"replaced": func() error { return p.raw.Put(t.Context(), terraform.StateKey, first) },
		"old":      func() error { return p.bucket.Put(t.Context(), terraform.StateKey, first) },
		"missing":  func() error { return p.raw.Delete(t.Context(), terraform.StateKey) },
	} {
		if err := attack(); err != nil {
			t.Fatal(err)
		}
		if err := destroy(t.Context(), tf); err == nil || hint.Of(err) == "" ||
			!errors.Is(err, store.ErrForged) && !strings.Contains(err.Error(), "is old or missing") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestNoProviderOfTheState proves that `terraform init` installs no provider that only the
// state names: its program would run as root.
func TestNoProviderOfTheState(t *testing.T) {
	p := newPlace(t)
	hostile := `{"version":4,"terraform_version":"1.10.0","serial":1,"lineage":"a","outputs":{},"resources":[{"mode":"managed","type":"evil_thing","name":"x",` +
		`"provider":"provider[\"registry.example.com/evil/evil\"]","instances":[{"schema_version":0,"attributes":{"id":"x"}}]}]}`
	if err := p.bucket.Put(t.Context(), terraform.StateKey, []byte(hostile)); err != nil {
		t.Fatal(err)
	}
	_, err := p.terraform(t, "1", "true").Plan(t.Context())
	if err == nil || !strings.Contains(err.Error(), "evil") || strings.Contains(err.Error(), "no such host") {
		t.Errorf("got %v", err)
	}
}
