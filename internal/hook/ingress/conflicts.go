// SPDX-License-Identifier: Apache-2.0

package ingress

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Conflict is a host and path that several routes claim. Which route gets the requests
// depends on the controller.
type Conflict struct {
	Host, Path string
	Routes     []Route // oldest first
}

// Route is an Ingress or an HTTPRoute.
type Route struct {
	Kind, Namespace, Name string
	Created               time.Time
}

func (r Route) String() string {
	return fmt.Sprintf("%s %s/%s (since %s)", r.Kind, r.Namespace, r.Name, r.Created.UTC().Format("2006-01-02 15:04:05 MST"))
}

func (c Conflict) String() string {
	routes := make([]string, len(c.Routes))
	for i, r := range c.Routes {
		routes[i] = r.String()
	}
	return fmt.Sprintf("%s%s is claimed by %s", c.Host, c.Path, strings.Join(routes, " and by "))
}

// claim is what a route matches. Only equal claims conflict, not overlapping ones.
type claim struct {
	port  int64
	host  string // "*" for any
	match string // type of the path, and everything else that has to match
	path  string
}

// findConflicts reads all routes of the class and returns the claims that several make.
func (i *Ingress) findConflicts(ctx context.Context) ([]Conflict, error) {
	gatewayAPI := schema.GroupVersion{Group: "gateway.networking.k8s.io", Version: "v1"}
	kinds := []schema.GroupVersionKind{
		{Group: "networking.k8s.io", Version: "v1", Kind: "Ingress"},
		gatewayAPI.WithKind("Gateway"), gatewayAPI.WithKind("HTTPRoute"),
		{Group: "networking.k8s.io", Version: "v1", Kind: "IngressClass"},
	}
	lists := make([][]*unstructured.Unstructured, len(kinds))
	for n, kind := range kinds {
		var err error
		if lists[n], err = i.Cluster.List(ctx, kind); err != nil {
			return nil, err
		}
	}
	for _, class := range lists[3] {
		if class.GetName() == i.Class && class.GetAnnotations()[defaultAnnotation] != "true" {
			lists[0] = slices.DeleteFunc(lists[0], func(o *unstructured.Unstructured) bool { return classOf(o) == "" })
		}
	}
	return conflictsBetween(i.Class, lists[0], lists[1], lists[2]), nil
}

func conflictsBetween(class string, ingresses, gateways, httpRoutes []*unstructured.Unstructured) []Conflict {
	claimedBy := map[claim][]Route{}
	add := func(o *unstructured.Unstructured, claims []claim) {
		route := Route{o.GetKind(), o.GetNamespace(), o.GetName(), o.GetCreationTimestamp().Time}
		for _, c := range claims {
			if !slices.Contains(claimedBy[c], route) {
				claimedBy[c] = append(claimedBy[c], route)
			}
		}
	}
	for _, o := range ingresses {
		add(o, ingressClaims(class, o))
	}
	var listeners []listener
	for _, g := range gateways {
		if text(g.Object, "spec", "gatewayClassName") == class {
			for _, l := range objects(g.Object, "spec", "listeners") {
				listeners = append(listeners, listener{g.GetNamespace(), g.GetName(), text(l, "name"), text(l, "hostname"), number(l, "port")})
			}
		}
	}
	for _, o := range httpRoutes {
		add(o, routeClaims(listeners, o))
	}
	var all []Conflict
	for c, routes := range claimedBy {
		if len(routes) > 1 {
			slices.SortFunc(routes, func(a, b Route) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.String(), b.String())) })
			all = append(all, Conflict{c.host, c.path, routes})
		}
	}
	slices.SortFunc(all, func(a, b Conflict) int { return cmp.Compare(a.String(), b.String()) })
	return slices.CompactFunc(all, func(a, b Conflict) bool { return a.String() == b.String() }) // a conflict may be on both ports
}

// Types of a path. An Ingress may leave the type to the controller, which takes it for a prefix.
const (
	exact  = "Exact"
	prefix = "Prefix"
)

const (
	classAnnotation       = "kubernetes.io/ingress.class"
	entryPointsAnnotation = "traefik.ingress.kubernetes.io/router.entrypoints"
	defaultAnnotation     = "ingressclass.kubernetes.io/is-default-class"
)

func classOf(ingress *unstructured.Unstructured) string {
	return cmp.Or(text(ingress.Object, "spec", "ingressClassName"), ingress.GetAnnotations()[classAnnotation])
}

// ingressClaims returns the claims of an Ingress if it has this class, or none.
func ingressClaims(class string, o *unstructured.Unstructured) []claim {
	of := classOf(o)
	if of != "" && of != class {
		return nil
	}
	ports := []int64{80, 443}
	switch o.GetAnnotations()[entryPointsAnnotation] {
	case "web":
		ports = []int64{80}
	case "websecure":
		ports = []int64{443}
	}
	var claims []claim
	for _, port := range ports {
		if _, ok, _ := unstructured.NestedMap(o.Object, "spec", "defaultBackend"); ok {
			claims = append(claims, claim{port, "*", "default", "/"})
		}
		for _, rule := range objects(o.Object, "spec", "rules") {
			for _, p := range objects(rule, "http", "paths") {
				kind := prefix
				if text(p, "pathType") == exact {
					kind = exact
				}
				claims = append(claims, claim{port, normalizeHost(text(rule, "host")), kind, normalizePath(kind, text(p, "path"))})
			}
		}
	}
	return claims
}

// listener is a port of a Gateway.
type listener struct {
	namespace, gateway, name, host string
	port                           int64
}

// routeClaims returns the claims of an HTTPRoute on the listeners that it attaches to.
func routeClaims(listeners []listener, o *unstructured.Unstructured) []claim {
	var claims []claim
	for _, l := range listeners {
		if !slices.ContainsFunc(objects(o.Object, "spec", "parentRefs"), func(ref map[string]any) bool { return l.isParent(ref, o.GetNamespace()) }) {
			continue
		}
		hosts, _, _ := unstructured.NestedStringSlice(o.Object, "spec", "hostnames")
		if len(hosts) == 0 {
			hosts = []string{l.host}
		}
		for _, rule := range objects(o.Object, "spec", "rules") {
			matches := objects(rule, "matches")
			if len(matches) == 0 {
				matches = []map[string]any{{}}
			}
			for _, m := range matches {
				kind, path := routeMatch(m)
				for _, host := range hosts {
					claims = append(claims, claim{l.port, normalizeHost(host), kind, path})
				}
			}
		}
	}
	return claims
}

// isParent reports whether a parentRef of a route in a namespace means the listener.
func (l listener) isParent(ref map[string]any, namespace string) bool {
	namespace = cmp.Or(text(ref, "namespace"), namespace)
	kind, section, port := text(ref, "kind"), text(ref, "sectionName"), number(ref, "port")
	return (kind == "" || kind == "Gateway") && text(ref, "name") == l.gateway && namespace == l.namespace &&
		(section == "" || section == l.name) && (port == 0 || port == l.port)
}

// routeMatch returns the path of a match, and its type with all other conditions: routes
// with different conditions may share a path.
func routeMatch(m map[string]any) (kind, path string) {
	kind = text(m, "path", "type")
	if kind == "" || kind == "PathPrefix" {
		kind = prefix
	}
	path = normalizePath(kind, text(m, "path", "value"))
	for _, field := range []string{"headers", "queryParams", "method"} {
		if value, ok := m[field]; ok {
			condition, _ := json.Marshal(value) // it was decoded from JSON
			kind += " " + field + string(condition)
		}
	}
	return kind, path
}

func normalizePath(kind, path string) string {
	if path == "" {
		return "/"
	}
	if kind == prefix && len(path) > 1 {
		return "/" + strings.Trim(path, "/")
	}
	return path
}

func normalizeHost(host string) string { return strings.ToLower(cmp.Or(host, "*")) }

// text, number and objects return a field of an object that the API server has validated,
// or the zero value.
func text(o map[string]any, at ...string) string {
	s, _, _ := unstructured.NestedString(o, at...)
	return s
}

func number(o map[string]any, at ...string) int64 {
	n, _, _ := unstructured.NestedInt64(o, at...)
	return n
}

func objects(o map[string]any, at ...string) []map[string]any {
	list, _, _ := unstructured.NestedFieldNoCopy(o, at...)
	items, _ := list.([]any)
	all := make([]map[string]any, 0, len(items))
	for _, item := range items {
		if m, ok := item.(map[string]any); ok {
			all = append(all, m)
		}
	}
	return all
}
