// SPDX-License-Identifier: Apache-2.0

// Package drift finds, in a pod and without an operator's key, what others changed in the
// objects of a release. It reports this as metrics and Events and corrects nothing.
package drift

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/kube/ready"
)

// Addon is the add-on whose pod reads the records.
const Addon = "reconciler"

const (
	recordNamespace = "kube-system" // exists before the first add-on
	recordKey       = "fields.json"
)

// record lists which fields clusterup applies to the objects of an add-on, without values and
// without Secrets. It is applied with them.
type record struct {
	Ignore  []addon.Ignore               `json:"ignore,omitempty"`
	Objects []*unstructured.Unstructured `json:"objects"` // from apply.Outline
}

// Watched is an add-on that gets a record.
type Watched struct {
	Name   string
	Dir    string         // its folder in errors
	Ignore []addon.Ignore // its own rules and those of the environment
}

// AddRecords adds a record to every add-on if the reconciler is one of them, and lets it read
// the objects in the records. sets are the objects of addons.
func AddRecords(environment string, addons []Watched, sets [][]addon.Object) error {
	at := slices.IndexFunc(addons, func(a Watched) bool { return a.Name == Addon })
	if at < 0 {
		return nil
	}
	readable := permissions{plurals: make(map[schema.GroupVersionKind]kube.Resource), names: make(map[schema.GroupResource][]string)}
	for _, set := range sets {
		for _, o := range set {
			if kube.RefOf(o.Unstructured).IsCRD() {
				maps.Copy(readable.plurals, kube.ServedBy(o.Unstructured))
			}
		}
	}
	for i, a := range addons {
		r, name := record{Ignore: a.Ignore}, "clusterup-"+environment+"-"+a.Name
		for _, o := range sets[i] {
			isRecord := o.GetNamespace() == recordNamespace && o.GetName() == name // objects of a release have it
			if isRecord || kube.RefOf(o.Unstructured).IsSecret() || ready.DeletesItself(o.Unstructured) {
				continue
			}
			outline, err := apply.Outline(o.Unstructured)
			if err != nil {
				return err
			}
			r.Objects = append(r.Objects, outline)
			readable.add(outline)
		}
		text, err := json.Marshal(r)
		if err != nil {
			return fmt.Errorf("recording the fields of add-on %s: %w", a.Name, err)
		}
		sets[i] = append(sets[i], addon.Object{File: a.Dir + "/manifests/fields.yaml", Unstructured: &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "v1", "kind": "ConfigMap", "data": map[string]any{recordKey: string(text)},
			"metadata": map[string]any{
				"name": name, "namespace": recordNamespace,
				"labels": map[string]any{addon.LabelManagedBy: "clusterup", addon.LabelAddon: a.Name, addon.LabelEnvironment: environment},
			},
		}}})
	}
	for _, o := range sets[at] {
		if o.GetKind() == "ClusterRole" {
			rules, _, _ := unstructured.NestedSlice(o.Object, "rules")
			o.Object["rules"] = append(rules, readable.rules()...)
		}
	}
	return nil
}

// permissions are the names of objects by resource.
type permissions struct {
	plurals map[schema.GroupVersionKind]kube.Resource // of custom resources
	names   map[schema.GroupResource][]string
}

func (p permissions) add(o *unstructured.Unstructured) {
	resource := p.plurals[o.GroupVersionKind()].GroupVersionResource
	if resource.Resource == "" {
		resource, _ = meta.UnsafeGuessKindToResource(o.GroupVersionKind())
		resource.Resource = strings.Replace(resource.Resource, "gatewaies", "gateways", 1)
	}
	p.names[resource.GroupResource()] = append(p.names[resource.GroupResource()], o.GetName())
}

func (p permissions) rules() []any {
	var rules []any
	for _, resource := range slices.SortedFunc(maps.Keys(p.names), func(a, b schema.GroupResource) int { return strings.Compare(a.String(), b.String()) }) {
		var names []any
		for _, name := range slices.Compact(slices.Sorted(slices.Values(p.names[resource]))) {
			names = append(names, name)
		}
		rules = append(rules, map[string]any{
			"apiGroups": []any{resource.Group}, "resources": []any{resource.Resource}, "resourceNames": names, "verbs": []any{"get"},
		})
	}
	return rules
}
