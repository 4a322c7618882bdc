// SPDX-License-Identifier: Apache-2.0

package release

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

const pinKey = "pin.json"

// Pin keeps the environment at a release after a rollback. The zero Pin: there is none.
type Pin struct {
	Release   string    `json:"release"` // its digest
	Requested string    `json:"asked"`   // identifies what the environment's file requested at the time
	Who       string    `json:"who"`     // rolled back
	At        time.Time `json:"at"`
	Fence     int64     `json:"fence"` // of the run lock under which it was stored
}

// Equal reports whether both pin the same release, instead of the same request.
func (p Pin) Equal(other Pin) bool {
	return p.Release == other.Release && p.Requested == other.Requested
}

type storedPin struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Pin
}

// Pinned reads the pin, which VerifyPin has to accept before it is used.
func (l *Library) Pinned(ctx context.Context) (Pin, error) {
	data, _, err := l.Bucket.Get(ctx, pinKey)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return Pin{}, nil
	case errors.Is(err, store.ErrForged) && !errors.Is(err, store.ErrForeign):
		return Pin{}, invalidPin("was not written by clusterup")
	case err != nil:
		return Pin{}, fmt.Errorf("reading which release is pinned: %w", err)
	}
	var p storedPin
	if err := json.Unmarshal(data, &p); err != nil || p.Kind != "Pin" || !digestForm.MatchString(p.Release) {
		return Pin{}, invalidPin("is damaged")
	}
	return p.Pin, nil
}

// VerifyPin returns a DamagedError for a pin that someone put back into the bucket: it is older than the current release, or
// than the run that removed the last pin.
func (l *Library) VerifyPin(ctx context.Context, pin Pin, removed int64) error {
	current, err := l.Current(ctx)
	if err == nil && (pin.Fence < current.Fence || pin.Fence <= removed) {
		err = invalidPin("is older than the current release")
	}
	return err
}

func invalidPin(what string) error {
	return hint.With(&DamagedError{Key: pinKey, What: what},
		"`clusterup create ENV --unpin` removes it and applies what the environment's file requests")
}

// Pin stores a pin instead of the existing one; the zero Pin removes it.
func (l *Library) Pin(ctx context.Context, pin Pin) error {
	if pin.Release == "" {
		if err := l.Bucket.Delete(ctx, pinKey); err != nil {
			return fmt.Errorf("removing the pin: %w", err)
		}
		return nil
	}
	data, err := encodeJSON(storedPin{apiVersion, "Pin", pin})
	if err != nil {
		return fmt.Errorf("pinning release %s: %w", pin.Release, err)
	}
	_, version, err := l.Bucket.Get(ctx, pinKey)
	isDamaged := errors.Is(err, store.ErrForged) && !errors.Is(err, store.ErrForeign)
	if err == nil || errors.Is(err, store.ErrNotFound) || isDamaged {
		err = l.replace(ctx, pinKey, data, version)
	}
	if err != nil {
		return fmt.Errorf("pinning release %s: %w", pin.Release, err)
	}
	return nil
}
