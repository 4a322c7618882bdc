// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"fmt"
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
)

// findReaders returns the environment variables that have the value of each key, or the path of a file with its name:
// "PASSWORD of StatefulSet demo/db".
func findReaders(objects []*unstructured.Unstructured) map[keyID][]string {
	byName := map[string][]keyID{}
	for _, o := range objects {
		for id := range valuesOf(o) {
			_, key := id.split()
			byName[key] = append(byName[key], id)
		}
	}
	readers := map[keyID][]string{}
	for _, o := range objects {
		pod, _ := addon.PodTemplate(o)
		for _, container := range itemsAt(o.Object, append(pod, "spec", "containers")...) {
			for _, variable := range itemsAt(container, "env") {
				var ids []keyID
				if ref, ok, _ := unstructured.NestedMap(variable, "valueFrom", "secretKeyRef"); ok {
					ids = []keyID{keyID(fmt.Sprintf("%s/%v/%v", o.GetNamespace(), ref["name"], ref["key"]))}
				} else if file, _ := variable["value"].(string); path.IsAbs(file) && len(byName[path.Base(file)]) == 1 {
					ids = byName[path.Base(file)]
				}
				for _, id := range ids {
					reader := fmt.Sprintf("%v of %s", variable["name"], addon.Object{Unstructured: o}.Title())
					readers[id] = append(readers[id], reader)
				}
			}
		}
	}
	return readers
}

// itemsAt returns the mappings in a list.
func itemsAt(object map[string]any, fields ...string) (items []map[string]any) {
	field, _, _ := unstructured.NestedFieldNoCopy(object, fields...)
	list, _ := field.([]any)
	for _, item := range list {
		if mapping, ok := item.(map[string]any); ok {
			items = append(items, mapping)
		}
	}
	return items
}

// checkReaders adds the readers to the entries of an add-on. It reports a loss if a key with a generated value is gone,
// and its reader gets a newly generated one. That may be a renamed key or another account, so the value isn't copied.
func (u *Update) checkReaders(objects []addon.Object, entries map[keyID]entry) {
	plain := make([]*unstructured.Unstructured, len(objects))
	for i, o := range objects {
		plain[i] = o.Unstructured
	}
	readers, changed := findReaders(plain), map[string]bool{}
	for id, e := range entries {
		e.Readers = readers[id]
		entries[id] = e
		for _, reader := range e.Readers {
			changed[reader] = changed[reader] || len(e.Parts) > 0 && !u.stored.contains(e.Parts[0].Text)
		}
	}
	for id, was := range u.stored.Entries {
		at := slices.IndexFunc(was.Readers, func(reader string) bool { return changed[reader] })
		if _, stays := entries[id]; at >= 0 && !stays && !was.IsUnused && len(was.Tokens) > 0 {
			u.losses[id] = was.Readers[at] + " gets a new one from another key; " + setItYourself
		}
	}
}
