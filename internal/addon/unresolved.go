// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"fmt"
	"slices"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret/unresolved"
)

// annotationLiteral, set to "true", says that an object is meant to have ciphertext or references of other tools.
const annotationLiteral = "clusterup.dev/literal"

// isLiteral reports whether the ciphertext and references in an object are for a controller, or are documentation.
func isLiteral(o Object) bool {
	kinds := []string{"CustomResourceDefinition", "SopsSecret", "SealedSecret", "ValsSecret"}
	isArgoCD := o.GroupVersionKind().Group == "argoproj.io" &&
		slices.Contains([]string{"Application", "ApplicationSet"}, o.GetKind())
	return isArgoCD || slices.Contains(kinds, o.GetKind()) || o.GetAnnotations()[annotationLiteral] == "true"
}

// refuseUnresolved adds a place and a hint to an error of package unresolved. It returns nil for nil.
func (a *Addon) refuseUnresolved(where string, err error) error {
	if err == nil {
		return nil
	}
	return hint.With(fmt.Errorf("%s: %w", where, err), "%s", a.unresolvedHint())
}

func (a *Addon) unresolvedHint() string {
	return fmt.Sprintf("use a token of kind given, and pipe the plaintext to `clusterup secret set ENV %s/NAME`: "+
		`see "Secrets of other tools" in docs/addons.md`, a.Name)
}

// checkUnresolved refuses ciphertext and references of other tools in values and objects, unless they end up in a
// literal object. Values count too, because a template can hash or cut them. The error wraps an *unresolved.Value, or
// is a ValueErrors for a value of the environment.
func (r *renderer) checkUnresolved(objects []Object) error {
	a, isAllowed := r.Addon, map[string]bool{}
	for _, o := range objects {
		if isLiteral(o) && o.GetKind() != "CustomResourceDefinition" {
			for _, v := range unresolved.Find(o.Object) {
				isAllowed[v.Text] = true
			}
		}
	}
	find := func(values any) []*unresolved.Value {
		return slices.DeleteFunc(unresolved.Find(values), func(v *unresolved.Value) bool { return isAllowed[v.Text] })
	}
	if found := find(r.Values); len(found) > 0 {
		v := found[0]
		if slices.ContainsFunc(find(a.Values), func(own *unresolved.Value) bool { return own.Text == v.Text }) {
			return a.refuseUnresolved(a.At(append(field("values"), v.Path...)...), v)
		}
		message := (&unresolved.Value{What: v.What}).Error()
		return ValueErrors{{Addon: a.Name, Path: v.Path, Msg: message, Hint: a.unresolvedHint()}}
	}
	if found := find(r.valuesOfChart); len(found) > 0 {
		return a.refuseUnresolved(a.Dir+"/"+a.Upstream.Values, found[0])
	}
	for _, o := range objects {
		if isLiteral(o) {
			continue
		}
		if found := append(unresolved.Find(o.Object), findPlaceholders(o)...); len(found) > 0 {
			return a.refuseUnresolved(o.Where()+": "+o.Title(), found[0])
		}
	}
	return nil
}

// findPlaceholders finds the annotation with which argocd-vault-plugin replaces every <name> in an object.
func findPlaceholders(o Object) []*unresolved.Value {
	const annotation = "avp.kubernetes.io/path"
	if o.GetAnnotations()[annotation] == "" {
		return nil
	}
	path := field("metadata", "annotations", annotation)
	return []*unresolved.Value{{Path: path, What: "a reference of argocd-vault-plugin"}}
}

// checkUnresolvedSettings refuses them in what addon.yaml passes to hooks.
func (a *Addon) checkUnresolvedSettings() error {
	requests, hooks := map[string]any{}, []any{}
	for owner, request := range a.Requests {
		requests[owner] = request
	}
	for _, hook := range a.Hooks {
		hooks = append(hooks, map[string]any{"with": hook.With})
	}
	if found := unresolved.Find(map[string]any{"requests": requests, "hooks": hooks}); len(found) > 0 {
		return a.refuseUnresolved(a.At(found[0].Path...), found[0])
	}
	return nil
}
