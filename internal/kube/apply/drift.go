// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
)

// Outline returns a manifest, except of a Secret, with "-" instead of its values, and null instead of
// empty ones. Drift needs no more.
func Outline(manifest *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	o, err := normalize(manifest)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", kube.RefOf(manifest), err)
	}
	content, _ := outline(o.body.Object).(map[string]any)
	if o.IsCRD() {
		content["spec"] = "-" // its schemas are long, and their fields have no owners of their own
	}
	result := &unstructured.Unstructured{Object: content}
	result.SetAPIVersion(o.APIVersion)
	result.SetKind(o.Kind)
	result.SetName(o.Name)
	if o.Namespace != "" {
		result.SetNamespace(o.Namespace)
	}
	return result, nil
}

// outline returns nil for empty values: they leave room for programs.
func outline(value any) any {
	switch value := value.(type) {
	case nil, string:
		if isEmpty(value) {
			return nil
		}
	case map[string]any:
		fields := make(map[string]any, len(value))
		for name, field := range value {
			fields[name] = outline(field)
		}
		return fields
	case []any:
		if len(value) == 0 {
			return nil
		}
		key := itemKey(value)
		if key == "" {
			break
		}
		items := make([]any, len(value))
		for i, item := range value {
			fields, _ := outline(item).(map[string]any)
			fields[key] = item.(map[string]any)[key]
			items[i] = fields
		}
		return items
	}
	return "-"
}

// withoutEmpty returns a copy of value without the empty fields, which the API server doesn't store.
func withoutEmpty(value any) any {
	switch value := value.(type) {
	case map[string]any:
		fields := make(map[string]any, len(value))
		for name, field := range value {
			if !isEmpty(field) {
				fields[name] = withoutEmpty(field)
			}
		}
		return fields
	case []any:
		items := make([]any, len(value))
		for i, item := range value {
			items[i] = withoutEmpty(item)
		}
		return items
	}
	return value
}

// Drift returns the fields of live that others than clusterup set, with their manager, and
// those of the outline that were removed or scaled to zero, without one. It has no values. Unlike a Plan, it
// needs no permission to write, and relies on managedFields: who applies fields in
// clusterup's name isn't found. Namespaces and definitions of others have no drift.
func Drift(ctx context.Context, outline, live *unstructured.Unstructured, ignore func(kube.Ref) []string) ([]converge.Field, error) {
	p := &Plan{options: &Options{Ignore: ignore}}
	o := &object{Target: kube.Target{Ref: kube.RefOf(outline)}, body: outline, isOutline: true}
	if (o.IsNamespace() || o.IsCRD()) && live.GetLabels()[environmentLabel] == "" && ownFields(live) == nil {
		return nil, nil
	}
	added, err := p.findAdditions(o, live)
	if err != nil {
		return nil, err
	}
	var fields []converge.Field
	if added != nil {
		content, _ := without(live.Object, added).(map[string]any)
		fields = Differences(live, &unstructured.Unstructured{Object: content})
	}
	sent, err := p.withIgnoredFields(ctx, o, live)
	if err != nil {
		return nil, err
	}
	stored, _ := withoutEmpty(sent.body.Object).(map[string]any)
	for _, f := range Differences(live, merge(live, &unstructured.Unstructured{Object: stored})) {
		if f.Manager == "" {
			fields = append(fields, f)
		}
	}
	for i, f := range fields {
		fields[i] = converge.Field{Path: f.Path, Manager: f.Manager}
	}
	return fields, nil
}
