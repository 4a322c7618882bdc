// SPDX-License-Identifier: Apache-2.0

package drift

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/addon"
)

// TestAddRecords proves that the pod may read exactly what is in the records: neither Secrets
// nor Jobs that delete themselves.
func TestAddRecords(t *testing.T) {
	parse := func(texts ...string) (objects []addon.Object) {
		for _, text := range texts {
			u := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(text), &u.Object); err != nil {
				t.Fatal(err)
			}
			objects = append(objects, addon.Object{Unstructured: u})
		}
		return objects
	}
	addons := []Watched{{Name: Addon}, {Name: "shop"}}
	sets := func() [][]addon.Object {
		return [][]addon.Object{
			parse("{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: reader}, rules: [{verbs: [create]}]}"),
			parse(
				"{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: mice.x.io}, spec: {group: x.io, names: {kind: Mouse, plural: mice}, versions: [{name: v1, served: true}]}}",
				"{apiVersion: x.io/v1, kind: Mouse, metadata: {name: jerry, namespace: shop}}",
				"{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web, namespace: shop}}",
				"{apiVersion: v1, kind: Secret, metadata: {name: hidden, namespace: shop}, stringData: {a: b}}",
				"{apiVersion: batch/v1, kind: Job, metadata: {name: once, namespace: shop}, spec: {ttlSecondsAfterFinished: 1}}",
				"{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}, data: {level: info}}",
			),
		}
	}
	with := sets()
	if err := AddRecords("staging", addons, with); err != nil {
		t.Fatal(err)
	}
	rule := func(group, resource, name string) any {
		return map[string]any{"apiGroups": []any{group}, "resources": []any{resource}, "resourceNames": []any{name}, "verbs": []any{"get"}}
	}
	want := []any{
		map[string]any{"verbs": []any{"create"}},
		rule("rbac.authorization.k8s.io", "clusterroles", "reader"), rule("", "configmaps", "settings"),
		rule("apiextensions.k8s.io", "customresourcedefinitions", "mice.x.io"), rule("gateway.networking.k8s.io", "gateways", "web"), rule("x.io", "mice", "jerry"),
	}
	if diff := cmp.Diff(want, with[0][0].Object["rules"]); diff != "" {
		t.Errorf("permissions (-want +got):\n%s", diff)
	}
	record := with[1][len(with[1])-1]
	text, _, _ := unstructured.NestedString(record.Object, "data", recordKey)
	for _, absent := range []string{"hidden", "once", "info"} {
		if strings.Contains(text, absent) {
			t.Errorf("the record has %s: %s", absent, text)
		}
	}
	if name := record.Title(); name != "ConfigMap kube-system/clusterup-staging-shop" || !strings.Contains(text, "jerry") {
		t.Errorf("%s has %s", name, text)
	}

	without := sets()
	if err := AddRecords("staging", addons[1:], without[1:]); err != nil || len(without[1]) != 6 {
		t.Errorf("%v: records without the reconciler: %v", err, without[1])
	}
}
