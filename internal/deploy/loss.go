// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

const volumeLoss = "the data on its volume"

// findLoss returns what the next run couldn't restore after the deletion of an object; "" if there is nothing.
// manifest may be nil.
func findLoss(live, manifest *unstructured.Unstructured, origin release.Origin) string {
	ref := kube.RefOf(live)
	mark := cmp.Or(findKeepMark(live), findKeepMark(manifest))
	switch {
	case isClaim(ref), ref.Kind == "PersistentVolume":
		return volumeLoss
	case mark != "":
		return "an object that is marked with " + mark
	case ref.IsNamespace():
		return "everything in the namespace"
	case ref.IsCRD():
		return "all objects of this kind"
	case origin.Protect:
		return "an object that its add-on protects"
	case origin.Tokens:
		return "secret values that may be in use"
	}
	if manager := findKeyWriter(live); manager != "" {
		return "the keys that " + manager + " stored in it"
	}
	return ""
}

// findKeepMark returns the annotation or label that tells Helm, Argo CD or Flux not to delete an object, or "".
func findKeepMark(object *unstructured.Unstructured) string {
	if object == nil {
		return ""
	}
	for _, mark := range []struct{ key, value string }{
		{"helm.sh/resource-policy", "keep"},
		{"argocd.argoproj.io/sync-options", "Prune=false"},
		{"argocd.argoproj.io/sync-options", "Prune=confirm"},
		{"argocd.argoproj.io/sync-options", "Delete=false"},
		{"argocd.argoproj.io/sync-options", "Delete=confirm"},
		{"kustomize.toolkit.fluxcd.io/prune", "disabled"},
	} {
		for value := range strings.SplitSeq(object.GetAnnotations()[mark.key]+","+object.GetLabels()[mark.key], ",") {
			if strings.EqualFold(strings.TrimSpace(value), mark.value) {
				return mark.key + ": " + mark.value
			}
		}
	}
	return ""
}

// findKeyWriter returns a manager that wrote keys of a Secret that no release has applied, or "". Kubernetes
// reissues the token of a ServiceAccount.
func findKeyWriter(live *unstructured.Unstructured) string {
	if !kube.RefOf(live).IsSecret() || live.GetAnnotations()[corev1.ServiceAccountNameKey] != "" {
		return ""
	}
	entries := live.GetManagedFields()
	var applied []string
	for _, entry := range entries {
		if isApplied(entry) {
			applied = managedKeys(entry)
		}
	}
	for _, entry := range entries {
		if slices.ContainsFunc(managedKeys(entry), func(key string) bool { return !slices.Contains(applied, key) }) {
			return entry.Manager
		}
	}
	return ""
}

func isApplied(entry metav1.ManagedFieldsEntry) bool {
	return entry.Manager == kube.Manager && entry.Operation == metav1.ManagedFieldsOperationApply
}

// managedKeys returns the keys of a Secret that a manager owns.
func managedKeys(entry metav1.ManagedFieldsEntry) []string {
	var fields map[string]map[string]any
	if entry.FieldsV1 != nil {
		_ = json.NewDecoder(entry.FieldsV1.GetRawReader()).Decode(&fields) // the API server has checked it
	}
	var keys []string
	for _, parent := range []string{"f:data", "f:stringData"} {
		for field := range fields[parent] {
			if key, ok := strings.CutPrefix(field, "f:"); ok {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// planClaims finds the claims that go with a deleted owner or StatefulSet, and those that a StatefulSet leaves.
func (p *planner) planClaims(ctx context.Context) error {
	var namespaces []string
	for _, ref := range p.Refs {
		if ref.Namespace != "" || kubeRef(ref).IsCustom() {
			namespaces = append(namespaces, ref.Namespace)
		}
	}
	if slices.Contains(namespaces, "") { // a cluster-scoped custom resource can own claims in any namespace
		namespaces = []string{""}
	}
	slices.Sort(namespaces)
	for _, namespace := range slices.Compact(namespaces) {
		claims, err := p.cluster.ListClaims(ctx, namespace)
		if err != nil {
			return err
		}
		for _, claim := range claims {
			if err := p.planOwnedClaim(ctx, claim); err != nil {
				return err
			}
			p.planSetClaim(claim)
		}
	}
	return nil
}

func (p *planner) planOwnedClaim(ctx context.Context, claim *unstructured.Unstructured) error {
	owners, err := p.readOwners(ctx, claim)
	if err != nil || len(owners) > 0 && owners[0].GetKind() == "Pod" { // an ephemeral volume ends with every pod
		return err
	}
	for _, owner := range owners {
		at := slices.IndexFunc(p.result.Objects, func(d Deletion) bool { return d.UID == string(owner.GetUID()) })
		if at >= 0 {
			p.addImplied(p.result.Objects[at].Source, claim)
		}
	}
	return nil
}

func (p *planner) planSetClaim(claim *unstructured.Unstructured) {
	ref := kube.RefOf(claim)
	for _, source := range p.Refs {
		live := p.live[keyOf(source)]
		set := cmp.Or(live, p.manifests[keyOf(source)]) // an interrupted run may have deleted it
		if set == nil || !hasClaimName(set, claim) || live != nil && !p.isLabelled(live) || p.isDeleted(ref.UID) {
			continue
		}
		policy, _, _ := unstructured.NestedString(set.Object, "spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted")
		switch {
		case live != nil && policy == "Delete":
			p.addImplied(source, claim)
		case p.known[ref.Key()]:
		case !isClaimOf(set, claim), claim.GetCreationTimestamp().Time.Before(set.GetCreationTimestamp().Time):
			reason := kubeRef(source).String() + " did not create it"
			p.result.Stays = append(p.result.Stays, Stay{Ref: ref, Source: source, Reason: reason})
		default:
			p.result.Claims = append(p.result.Claims, Deletion{Ref: ref, Source: source, Loss: volumeLoss})
		}
	}
}

func isClaim(r kube.Ref) bool { return r.APIVersion == "v1" && r.Kind == "PersistentVolumeClaim" }

// hasClaimName reports whether set is a StatefulSet whose pods use the claim: TEMPLATE-SET-ORDINAL.
func hasClaimName(set, claim *unstructured.Unstructured) bool {
	if set.GetKind() != "StatefulSet" || set.GetNamespace() != claim.GetNamespace() {
		return false
	}
	return slices.ContainsFunc(nestedMaps(set.Object, "spec", "volumeClaimTemplates"), func(template map[string]any) bool {
		name, _, _ := unstructured.NestedString(template, "metadata", "name")
		ordinal, found := strings.CutPrefix(claim.GetName(), name+"-"+set.GetName()+"-")
		_, err := strconv.ParseUint(ordinal, 10, 32)
		return found && err == nil
	})
}

// isClaimOf reports whether a claim is as the controller of a StatefulSet creates it, with the selector's labels.
func isClaimOf(set, claim *unstructured.Unstructured) bool {
	selector, _, _ := unstructured.NestedStringMap(set.Object, "spec", "selector", "matchLabels")
	return hasClaimName(set, claim) && labels.SelectorFromSet(selector).Matches(labels.Set(claim.GetLabels()))
}

// nestedMaps returns the items of a list of objects, without copying them.
func nestedMaps(object map[string]any, path ...string) []map[string]any {
	field, _, _ := unstructured.NestedFieldNoCopy(object, path...)
	list, _ := field.([]any)
	var items []map[string]any
	for _, item := range list {
		if fields, ok := item.(map[string]any); ok {
			items = append(items, fields)
		}
	}
	return items
}
