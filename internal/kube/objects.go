// SPDX-License-Identifier: Apache-2.0

package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube/kinds"
)

// Ref names one object. A UID is a precondition: an object with another one doesn't count.
type Ref struct {
	APIVersion, Kind, Namespace, Name string
	UID                               string
}

// RefOf returns the Ref of u.
func RefOf(u *unstructured.Unstructured) Ref {
	return Ref{
		APIVersion: u.GetAPIVersion(), Kind: u.GetKind(), Namespace: u.GetNamespace(), Name: u.GetName(),
		UID: string(u.GetUID()),
	}
}

// String is "Deployment demo/web", or "Namespace demo" for a cluster-scoped object.
func (r Ref) String() string { return r.Subject().String() }

// Subject returns the object as the subject of a change, which is the same in all versions of its API.
func (r Ref) Subject() converge.Ref {
	return converge.Ref{Group: r.GVK().Group, Kind: r.Kind, Namespace: r.Namespace, Name: r.Name}
}

// GVK returns the kind with its group and version.
func (r Ref) GVK() schema.GroupVersionKind { return schema.FromAPIVersionAndKind(r.APIVersion, r.Kind) }

// Stage returns the stage in which the object is applied.
func (r Ref) Stage() kinds.Stage { return kinds.StageOf(r.GVK().GroupKind()) }

// IsCustom reports whether the object is a custom resource.
func (r Ref) IsCustom() bool { return kinds.IsCustom(r.GVK().Group) }

// IsCRD reports whether the object is a CustomResourceDefinition.
func (r Ref) IsCRD() bool { return r.Stage() == kinds.Definitions }

// IsNamespace reports whether the object is a Namespace.
func (r Ref) IsNamespace() bool { return r.APIVersion == "v1" && r.Kind == "Namespace" }

// IsSecret reports whether the object is a Secret.
func (r Ref) IsSecret() bool { return r.APIVersion == "v1" && r.Kind == "Secret" }

// Key identifies an object, whatever API version its manifest has.
type Key struct{ Group, Kind, Namespace, Name string }

// Key returns the Key of the object.
func (r Ref) Key() Key { return Key{r.GVK().Group, r.Kind, r.Namespace, r.Name} }

func (k Key) String() string {
	return strings.Join([]string{k.Group, k.Kind, k.Namespace, k.Name}, "/")
}

// Condition returns the status and the message of a condition of u; "" if it has none.
func Condition(u *unstructured.Unstructured, kind string) (status, message string) {
	conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
	for _, item := range conditions {
		if c, ok := item.(map[string]any); ok && c["type"] == kind {
			status, _ = c["status"].(string)
			message, _ = c["message"].(string)
			return status, message
		}
	}
	return "", ""
}

// Objects returns the client for the objects of a resource, in a namespace if it has some.
func (c *Cluster) Objects(r Resource, namespace string) dynamic.ResourceInterface {
	if !r.Namespaced || namespace == "" {
		return c.dynamic.Resource(r.GroupVersionResource)
	}
	return c.dynamic.Resource(r.GroupVersionResource).Namespace(namespace)
}

// Get reads one object; it returns nil if the object, or its kind, doesn't exist. If the
// version isn't served any more, it reads the object in another one.
func (c *Cluster) Get(ctx context.Context, r Ref) (*unstructured.Unstructured, error) {
	const maxVersions = 5 // that discovery lists although they aren't served any more
	for range maxVersions {
		located, err := c.Locate(ctx, []schema.GroupVersionKind{r.GVK()})
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", r, err)
		}
		resource, ok := located[r.GVK()]
		if !ok {
			return nil, nil
		}
		live, err := c.Objects(resource, r.Namespace).Get(ctx, r.Name, metav1.GetOptions{})
		switch {
		case err == nil:
			return live, nil
		case !apierrors.IsNotFound(err):
			return nil, fmt.Errorf("reading %s: %w", r, err)
		case !apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse):
			return nil, nil // the resource is served and has no such object
		}
		c.served.forget(resource.GroupVersion().WithKind(r.Kind))
	}
	return nil, fmt.Errorf("reading %s: discovery lists its kind, but it isn't served", r)
}

// List reads all objects of a kind, in all namespaces; none if the version isn't served.
func (c *Cluster) List(ctx context.Context, kind schema.GroupVersionKind) ([]*unstructured.Unstructured, error) {
	located, err := c.Locate(ctx, []schema.GroupVersionKind{kind})
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", kind.Kind, err)
	}
	if located[kind].Version != kind.Version {
		return nil, nil
	}
	items, err := c.list(ctx, &Group{Resource: located[kind]}, "")
	all := make([]*unstructured.Unstructured, len(items))
	for i := range items {
		all[i] = &items[i]
	}
	return all, err
}

// Edit sets some fields of an object with a merge patch: {"data": {"a.conf": "x"}}. It
// returns converge.ErrStale if the object doesn't exist, or has another resourceVersion
// than version; "" is any.
func (c *Cluster) Edit(ctx context.Context, r Ref, version string, fields map[string]any) error {
	located, err := c.Locate(ctx, []schema.GroupVersionKind{r.GVK()})
	if err != nil {
		return fmt.Errorf("editing %s: %w", r, err)
	}
	resource, ok := located[r.GVK()]
	if !ok {
		return fmt.Errorf("editing %s: its kind is not served: %w", r, converge.ErrStale)
	}
	body := fields
	if version != "" {
		body = map[string]any{"metadata": map[string]any{"resourceVersion": version}}
		maps.Copy(body, fields)
	}
	patch, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("editing %s: %w", r, err)
	}
	_, err = c.Objects(resource, r.Namespace).Patch(ctx, r.Name, types.MergePatchType, patch,
		metav1.PatchOptions{FieldManager: c.editor, FieldValidation: metav1.FieldValidationStrict})
	switch {
	case apierrors.IsConflict(err), apierrors.IsNotFound(err):
		return fmt.Errorf("editing %s: %w", r, converge.ErrStale)
	case err != nil:
		return Explain(r, err)
	}
	return nil
}

// FindSecret returns one Secret that the label selector picks, in any namespace; a Ref
// without a name if there is none.
func (c *Cluster) FindSecret(ctx context.Context, selector string) (Ref, error) {
	version := schema.GroupVersion{Version: "v1"}
	return c.findOne(ctx, version.WithKind("Secret"), version.WithResource("secrets"), selector)
}

func (c *Cluster) findOne(ctx context.Context, kind schema.GroupVersionKind, resource schema.GroupVersionResource, selector string) (Ref, error) {
	list, err := c.Metadata.Resource(resource).List(ctx, metav1.ListOptions{LabelSelector: selector, Limit: 1})
	if apierrors.IsNotFound(err) || err == nil && len(list.Items) == 0 {
		return Ref{}, nil
	}
	if err != nil {
		return Ref{}, fmt.Errorf("looking for a %s: %w", kind.Kind, err)
	}
	one := list.Items[0]
	return Ref{APIVersion: kind.GroupVersion().String(), Kind: kind.Kind, Namespace: one.Namespace, Name: one.Name, UID: string(one.UID)}, nil
}

// Target is an object to read: where it is served, and the labels that it should have.
type Target struct {
	Ref
	Resource Resource
	Labels   map[string]string
}

// Group is targets of one resource, which one request can list.
type Group struct {
	Resource  Resource
	Namespace string // "" if they are in several namespaces, or in none
	Selector  string // the labels of clusterup that all of them should have
	Targets   []*Target
}

// GroupTargets groups targets by resource. It leaves out those whose kind isn't served.
func GroupTargets(targets []*Target) []*Group {
	byResource := make(map[Resource]*Group)
	var groups []*Group
	for _, t := range targets {
		if !t.Resource.IsServed() {
			continue
		}
		group := byResource[t.Resource]
		if group == nil {
			group = &Group{Resource: t.Resource, Namespace: t.Namespace}
			byResource[t.Resource] = group
			groups = append(groups, group)
		}
		if t.Namespace != group.Namespace {
			group.Namespace = ""
		}
		group.Targets = append(group.Targets, t)
	}
	for _, group := range groups {
		group.Selector = sharedLabels(group.Targets)
	}
	return groups
}

// sharedLabels selects the labels of clusterup that all targets should have.
func sharedLabels(targets []*Target) string {
	shared := maps.Clone(targets[0].Labels)
	maps.DeleteFunc(shared, func(name, value string) bool {
		return !strings.HasPrefix(name, "clusterup.dev/") || slices.ContainsFunc(targets, func(t *Target) bool { return t.Labels[name] != value })
	})
	return labels.Set(shared).String()
}

// fewObjects is up to how many objects of a kind are read one by one.
const fewObjects = 8

// Read reads the targets that exist, with few requests for each resource.
func (c *Cluster) Read(ctx context.Context, targets []*Target) (map[Key]*unstructured.Unstructured, error) {
	found := make(map[Key]*unstructured.Unstructured, len(targets))
	var single []*Target // to read one by one
	var lock sync.Mutex
	if err := ForEach(ctx, GroupTargets(targets), func(ctx context.Context, _ int, group *Group) error {
		missing := group.Targets
		if len(missing) > fewObjects && group.Selector != "" {
			items, err := c.list(ctx, group, group.Selector)
			if err != nil {
				return err
			}
			lock.Lock()
			for i := range items {
				found[RefOf(&items[i]).Key()] = &items[i]
			}
			missing = slices.DeleteFunc(slices.Clone(missing), func(t *Target) bool { return found[t.Key()] != nil })
			lock.Unlock()
		}
		if len(missing) > fewObjects { // most don't exist, the others lost their labels
			exists, err := c.ListMetadata(ctx, group, "")
			if err != nil {
				return err
			}
			missing = slices.DeleteFunc(slices.Clone(missing), func(t *Target) bool { return exists[t.Key()] == nil })
		}
		lock.Lock()
		defer lock.Unlock()
		single = append(single, missing...)
		return nil
	}); err != nil {
		return nil, err
	}
	return found, ForEach(ctx, single, func(ctx context.Context, _ int, t *Target) error {
		live, err := c.GetTarget(ctx, t)
		if live != nil {
			lock.Lock()
			defer lock.Unlock()
			found[t.Key()] = live
		}
		return err
	})
}

// GetTarget reads one object; it returns nil if the object, or its kind, doesn't exist.
func (c *Cluster) GetTarget(ctx context.Context, t *Target) (*unstructured.Unstructured, error) {
	live, err := c.Objects(t.Resource, t.Namespace).Get(ctx, t.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("reading %s: %w", t.Ref, err)
	}
	return live, nil
}

func (c *Cluster) list(ctx context.Context, group *Group, selector string) ([]unstructured.Unstructured, error) {
	list, err := c.Objects(group.Resource, group.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("listing %s: %w", group.Resource.Resource, err)
	}
	return list.Items, nil
}

// ListMetadata lists the metadata of a group's objects that the label selector picks.
func (c *Cluster) ListMetadata(ctx context.Context, group *Group, selector string) (map[Key]*metav1.PartialObjectMetadata, error) {
	list, err := c.Metadata.Resource(group.Resource.GroupVersionResource).Namespace(group.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("listing %s: %w", group.Resource.Resource, err)
	}
	found := make(map[Key]*metav1.PartialObjectMetadata, len(list.Items))
	for i := range list.Items {
		key := group.Targets[0].Key()
		key.Namespace, key.Name = list.Items[i].Namespace, list.Items[i].Name
		found[key] = &list.Items[i]
	}
	return found, nil
}
