// SPDX-License-Identifier: Apache-2.0

package kube

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// ListNamespace returns the objects that Kubernetes deletes with a namespace, except Events. They have only
// apiVersion, kind and metadata. Aggregated APIs that don't answer are left out: Kubernetes can't delete their
// objects either.
func (c *Cluster) ListNamespace(ctx context.Context, namespace string) ([]*unstructured.Unstructured, error) {
	groups, lists, _, err := c.discovery.GroupsAndMaybeResourcesWithContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the kinds that the API server serves: %w", err)
	}
	var kinds []schema.GroupVersionKind
	plurals := map[schema.GroupKind]string{}
	for _, group := range groups.Groups {
		for _, served := range group.Versions { // the preferred one comes first
			version := schema.GroupVersion{Group: group.Name, Version: served.Version}
			if lists[version] == nil {
				continue
			}
			for _, r := range lists[version].APIResources {
				if kind := version.WithKind(r.Kind); isContent(group.Name, r) && plurals[kind.GroupKind()] == "" {
					kinds, plurals[kind.GroupKind()] = append(kinds, kind), r.Name
				}
			}
		}
	}
	found := make([][]*unstructured.Unstructured, len(kinds))
	err = ForEach(ctx, kinds, func(ctx context.Context, i int, kind schema.GroupVersionKind) (err error) {
		found[i], err = c.listKind(ctx, kind, plurals[kind.GroupKind()], namespace)
		return err
	})
	return slices.Concat(found...), err
}

func isContent(group string, r metav1.APIResource) bool {
	isEvent := r.Kind == "Event" && (group == "" || group == "events.k8s.io")
	return r.Namespaced && !isEvent && !strings.Contains(r.Name, "/") &&
		slices.Contains(r.Verbs, "list") && slices.Contains(r.Verbs, "delete")
}

// ListClaims returns the PersistentVolumeClaims of a namespace, or of all for "", in the form of ListNamespace.
func (c *Cluster) ListClaims(ctx context.Context, namespace string) ([]*unstructured.Unstructured, error) {
	kind := schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolumeClaim"}
	return c.listKind(ctx, kind, "persistentvolumeclaims", namespace)
}

// ListInstances returns the objects of a live CustomResourceDefinition, in the form of ListNamespace.
func (c *Cluster) ListInstances(
	ctx context.Context, crd *unstructured.Unstructured,
) ([]*unstructured.Unstructured, error) {
	versions, _, _ := unstructured.NestedSlice(crd.Object, "spec", "versions")
	var kind schema.GroupVersionKind
	resources := ServedBy(crd)
	for one := range resources {
		isStored := slices.ContainsFunc(versions, func(item any) bool {
			version, ok := item.(map[string]any)
			return ok && version["name"] == one.Version && version["storage"] == true
		})
		if isStored || kind.Empty() { // reading the stored version needs no conversion webhook
			kind = one
		}
	}
	if kind.Empty() {
		return nil, nil
	}
	return c.listKind(ctx, kind, resources[kind].Resource, "")
}

func (c *Cluster) listKind(
	ctx context.Context, kind schema.GroupVersionKind, plural, namespace string,
) ([]*unstructured.Unstructured, error) {
	resource := c.Metadata.Resource(kind.GroupVersion().WithResource(plural))
	list, err := resource.Namespace(namespace).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", plural, err)
	}
	objects := make([]*unstructured.Unstructured, len(list.Items))
	for i := range list.Items {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&list.Items[i])
		if err != nil {
			return nil, fmt.Errorf("listing %s: %w", plural, err)
		}
		objects[i] = &unstructured.Unstructured{Object: content}
		objects[i].SetGroupVersionKind(kind)
	}
	return objects, nil
}
