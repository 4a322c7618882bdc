// SPDX-License-Identifier: Apache-2.0

package release

import (
	"context"
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Manifests returns the objects that some add-ons have in the releases of an inventory, the oldest release first.
// An object can occur several times. A Library without a Key leaves out Secrets. Damaged parts are left out too,
// so that they don't prevent a removal.
func (l *Library) Manifests(ctx context.Context, i Inventory, addons []string) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	for _, entry := range i.entries {
		if !slices.Contains(addons, entry.Name) {
			continue
		}
		if l.Key.IsZero() {
			entry.Secrets = ""
			entry.Inventory = slices.DeleteFunc(slices.Clone(entry.Inventory), func(item Item) bool {
				return item.APIVersion == "v1" && item.Kind == "Secret"
			})
		}
		if entry.Objects == "" && entry.Secrets == "" {
			continue
		}
		part, err := l.part(ctx, entry)
		if damage := new(DamagedError); err != nil && !errors.As(err, &damage) {
			return nil, err
		}
		objects = append(objects, part.Objects...)
	}
	return objects, nil
}
