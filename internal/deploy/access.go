// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"cmp"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// grantsAccess reports whether an object only grants permissions, so that deleting it loses no data.
func grantsAccess(ref release.Ref) bool {
	group := keyOf(ref).Group
	return group == rbacv1.GroupName || group == "" && ref.Kind == rbacv1.ServiceAccountKind
}

// findAccessOfEndingPods returns the ServiceAccounts that pods of old manifests use and those of wanted don't, the
// bindings for them alone, and their roles. Such pods serve until their successors are ready, or remove finalizers.
func findAccessOfEndingPods(old []*unstructured.Unstructured, wanted []release.Part) map[kube.Key]bool {
	ending := map[kube.Key]bool{}
	for _, manifest := range old {
		for _, account := range findAccounts(manifest.Object, manifest.GetNamespace()) {
			ending[account] = true
		}
	}
	for _, part := range wanted {
		for _, manifest := range part.Objects {
			for _, account := range findAccounts(manifest.Object, manifest.GetNamespace()) {
				delete(ending, account)
			}
		}
	}
	for _, binding := range old {
		subjects := nestedMaps(binding.Object, "subjects")
		hasOthers := slices.ContainsFunc(subjects, func(subject map[string]any) bool {
			kind, _ := subject["kind"].(string)
			name, _ := subject["name"].(string)
			namespace, _ := subject["namespace"].(string)
			return !ending[kube.Key{Kind: kind, Namespace: cmp.Or(namespace, binding.GetNamespace()), Name: name}]
		})
		if len(subjects) == 0 || hasOthers {
			continue
		}
		roleRef, _, _ := unstructured.NestedStringMap(binding.Object, "roleRef")
		role := kube.Key{Group: rbacv1.GroupName, Kind: roleRef["kind"], Name: roleRef["name"]}
		if role.Kind == "Role" {
			role.Namespace = binding.GetNamespace()
		}
		ending[kube.RefOf(binding).Key()], ending[role] = true, true
	}
	return ending
}

// findAccounts returns the ServiceAccounts of the pod specs in an object, also in a custom resource.
func findAccounts(fields map[string]any, namespace string) []kube.Key {
	name, hasName := fields["serviceAccountName"].(string)
	if _, hasContainers := fields["containers"].([]any); hasName || hasContainers {
		deprecated, _ := fields["serviceAccount"].(string)
		return []kube.Key{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: cmp.Or(name, deprecated, "default")}}
	}
	var accounts []kube.Key
	for _, field := range fields {
		if inner, ok := field.(map[string]any); ok {
			accounts = append(accounts, findAccounts(inner, namespace)...)
		}
	}
	return accounts
}
