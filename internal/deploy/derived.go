// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/kube"
)

// controllerManager is the field manager of Kubernetes' own controllers.
const controllerManager = "kube-controller-manager"

// isRemoved reports whether an object is one that the environment removes, or is derived from such objects.
func (p *planner) isRemoved(ctx context.Context, object *unstructured.Unstructured) (bool, error) {
	owners, err := p.readOwners(ctx, object)
	if err != nil {
		return false, err
	}
	for _, one := range append(owners, object) {
		key := kube.RefOf(one).Key()
		isOwn := p.isLabelled(one) && (p.known[key] || slices.ContainsFunc(one.GetManagedFields(), isApplied))
		hasOwner := len(one.GetOwnerReferences()) > 0 // which is in owners, or is gone
		if p.kept[key] || !isOwn && !hasOwner && !p.isDerived(one) {
			return false, nil
		}
	}
	return true, nil
}

// readOwners returns the owners of an object that exist, and then their owners.
func (p *planner) readOwners(
	ctx context.Context, object *unstructured.Unstructured,
) ([]*unstructured.Unstructured, error) {
	all := []*unstructured.Unstructured{object}
	for i := 0; i < len(all); i++ { // all grows
		for _, owner := range all[i].GetOwnerReferences() {
			ref := kube.Ref{APIVersion: owner.APIVersion, Kind: owner.Kind, Namespace: object.GetNamespace(), Name: owner.Name}
			live, isRead := p.live[ref.Key()]
			if !isRead {
				var err error
				if live, err = p.cluster.Get(ctx, ref); err != nil {
					return nil, err
				}
				p.live[ref.Key()] = live
			}
			if live != nil && live.GetUID() == owner.UID && !slices.Contains(all, live) {
				all = append(all, live)
			}
		}
	}
	return all[1:], nil
}

// isDerived reports whether Kubernetes or a controller created an object without an owner for the namespace, or for
// an object of the environment.
func (p *planner) isDerived(object *unstructured.Unstructured) bool {
	ref := kube.RefOf(object)
	switch ref.GVK().GroupKind().String() {
	case "Lease.coordination.k8s.io": // of a leader election
		return !hasManager(object, "kubectl")
	case "ServiceAccount":
		return ref.Name == "default"
	case "Endpoints":
		return hasManager(object, controllerManager) || p.isLabelled(object) // it has the labels of its Service
	case "PersistentVolumeClaim":
		return p.hasManifest(func(set *unstructured.Unstructured) bool { return isClaimOf(set, object) })
	case "ConfigMap":
		if slices.Contains([]string{"kube-root-ca.crt", "openshift-service-ca.crt", "istio-ca-root-cert"}, ref.Name) {
			return true // every namespace gets them
		}
	case "Secret":
		isIssued := func(manifest *unstructured.Unstructured) bool { return requestsSecret(manifest, ref) }
		if hasManager(object, "cert-manager") && p.hasManifest(isIssued) {
			return true
		}
	default:
		return false
	}
	return !hasManager(object, "kubectl") && !hasManager(object, "helm") &&
		p.hasManifest(func(role *unstructured.Unstructured) bool { return allowsWriting(role, ref) })
}

// hasManifest reports whether the manifest of an object that isn't kept matches.
func (p *planner) hasManifest(matches func(*unstructured.Unstructured) bool) bool {
	for key, manifest := range p.manifests {
		if !p.kept[key] && matches(manifest) {
			return true
		}
	}
	return false
}

func hasManager(object *unstructured.Unstructured, prefix string) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return strings.HasPrefix(entry.Manager, prefix)
	})
}

// allowsWriting reports whether role is a Role that lets a program update this very Secret or ConfigMap, as the
// webhook of cert-manager does with its CA.
func allowsWriting(role *unstructured.Unstructured, ref kube.Ref) bool {
	if role.GetKind() != "Role" || role.GetNamespace() != ref.Namespace {
		return false
	}
	return slices.ContainsFunc(nestedMaps(role.Object, "rules"), func(rule map[string]any) bool {
		has := func(field, value string) bool {
			values, _, _ := unstructured.NestedStringSlice(rule, field)
			return slices.Contains(values, value)
		}
		return has("resources", strings.ToLower(ref.Kind)+"s") && has("resourceNames", ref.Name) &&
			(has("verbs", "update") || has("verbs", "patch"))
	})
}

// requestsSecret reports whether a Certificate, an issuer or an Ingress has cert-manager create a Secret.
func requestsSecret(manifest *unstructured.Unstructured, ref kube.Ref) bool {
	if namespace := manifest.GetNamespace(); namespace != "" && namespace != ref.Namespace {
		return false
	}
	certificate, _, _ := unstructured.NestedString(manifest.Object, "spec", "secretName")
	account, _, _ := unstructured.NestedString(manifest.Object, "spec", "acme", "privateKeySecretRef", "name")
	return certificate == ref.Name || account == ref.Name ||
		slices.ContainsFunc(nestedMaps(manifest.Object, "spec", "tls"), func(tls map[string]any) bool {
			return tls["secretName"] == ref.Name
		})
}
