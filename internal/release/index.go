// SPDX-License-Identifier: Apache-2.0

package release

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
)

const (
	apiVersion = "clusterup.dev/v1alpha1"
	kind       = "Release"
)

// Index lists the content of a release. Who created it and when is in the run history.
type Index struct {
	APIVersion  string  `json:"apiVersion"`
	Kind        string  `json:"kind"`
	Environment string  `json:"environment"`
	Addons      []Entry `json:"addons"`
}

// Entry is one add-on of an index.
type Entry struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Rules   Rules  `json:"rules,omitzero"`
	// Objects is the SHA-256 of the unencrypted part; empty when there is none.
	Objects string `json:"objects,omitempty"`
	// Secrets is the HMAC-SHA256 of the sealed part before sealing.
	Secrets string `json:"secrets,omitempty"`
	// Inventory lists the objects of both in the order of applying.
	Inventory []Item `json:"inventory"`
	// Neighbours is what rendering read from the cluster.
	Neighbours addon.Neighbours `json:"neighbours,omitzero"`
}

// Item is one object of an inventory.
type Item struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace,omitempty"`
	Name       string `json:"name"`
	// Tokens are the keys of the data of a Secret or a ConfigMap whose values come
	// from tokens; in a ConfigMap, from their public halves.
	Tokens []string `json:"tokens,omitempty"`
}

// Ref is an object in the cluster and the add-on that it belongs to.
type Ref struct {
	APIVersion, Kind, Namespace, Name, Addon string
}

// Title is "demo/settings", or the name alone outside namespaces.
func (r Ref) Title() string {
	if r.Namespace == "" {
		return r.Name
	}
	return r.Namespace + "/" + r.Name
}

// RefOf returns the Ref of an object of an add-on.
func RefOf(addon string, u *unstructured.Unstructured) Ref {
	return Ref{APIVersion: u.GetAPIVersion(), Kind: u.GetKind(), Namespace: u.GetNamespace(), Name: u.GetName(), Addon: addon}
}

func (e Entry) ref(item Item) Ref {
	return Ref{item.APIVersion, item.Kind, item.Namespace, item.Name, e.Name}
}

// identity is equal for an object in all versions of its API, and in all add-ons.
func (r Ref) identity() Ref {
	group, _, found := strings.Cut(r.APIVersion, "/")
	if !found {
		group = ""
	}
	return Ref{APIVersion: group, Kind: r.Kind, Namespace: r.Namespace, Name: r.Name}
}

// Rules say how the objects of an add-on are applied. They are part of the release, so that
// a rollback applies it with its own rules. Objects are named "Kind/name", or "Kind" for all
// of a kind.
type Rules struct {
	Needs   []string       `json:"needs,omitempty"`   // add-ons of the release that are applied first
	Replace []string       `json:"replace,omitempty"` // recreated if a field is immutable
	Protect []string       `json:"protect,omitempty"` // pruned only with --allow-prune
	Ignore  []addon.Ignore `json:"ignore,omitempty"`
	Ready   addon.Ready    `json:"ready,omitzero"`
}

// Protects reports whether an object is protected from pruning.
func (r Rules) Protects(kind, name string) bool {
	return slices.ContainsFunc(r.Protect, func(pattern string) bool { return Names(pattern, kind, name) })
}

// Ignored returns the fields of an object that something else writes.
func (r Rules) Ignored(kind, name string) []string {
	var fields []string
	for _, i := range r.Ignore {
		if Names(i.Object, kind, name) {
			fields = append(fields, i.Fields...)
		}
	}
	return fields
}

// Names reports whether pattern, "Kind/name" or "Kind", matches the object.
func Names(pattern, kind, name string) bool {
	k, n, one := strings.Cut(pattern, "/")
	return k == kind && (!one || n == name)
}
