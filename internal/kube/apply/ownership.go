// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	fieldset "sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
)

// environmentLabel records on an object which environment created or adopted it.
const environmentLabel = "clusterup.dev/environment"

// ownership says what a plan may do with an object that exists.
type ownership int

const (
	owned    ownership = iota // clusterup created or adopted it
	provided                  // Kubernetes created it in a namespace that is owned; it needs no adoption
	used                      // a namespace or a sufficient CustomResourceDefinition of others; it is never written
	foreign                   // any other object of others; to apply it is to adopt it
)

// findOwnership returns whose the live object is.
func (p *Plan) findOwnership(ctx context.Context, o *object, live *unstructured.Unstructured) (ownership, error) {
	switch {
	case hasOwnMark(o, live):
		return owned, nil
	case o.IsNamespace(), o.IsCRD() && findShortfall(live, o.body) == "":
		return used, nil
	case o.IsCRD(): // a release also lists those that it only uses
		return foreign, nil
	}
	writers := writersOf(live)
	if slices.ContainsFunc(writers, isInstaller) {
		return foreign, nil
	}
	isByHand := slices.ContainsFunc(writers, isOverridden)
	if isInEveryNamespace(o.Ref) && !isByHand {
		namespace, err := p.cluster.Get(ctx, kube.Ref{APIVersion: "v1", Kind: "Namespace", Name: o.Namespace})
		if err != nil || namespace != nil && hasOwnMark(o, namespace) {
			return provided, err
		}
	}
	if p.options.WasApplied != nil && (isByHand || len(writers) == 0) { // a person may have replaced it
		if wasApplied, err := p.options.WasApplied(ctx, o.Ref); wasApplied || err != nil {
			return owned, err
		}
	}
	return foreign, nil
}

// hasOwnMark reports whether live has the label of o's environment, or fields that clusterup applied.
func hasOwnMark(o *object, live *unstructured.Unstructured) bool {
	environment := o.Labels[environmentLabel]
	return environment != "" && live.GetLabels()[environmentLabel] == environment || ownFields(live) != nil
}

func isInEveryNamespace(r kube.Ref) bool {
	return r.APIVersion == "v1" &&
		(r.Kind == "ServiceAccount" && r.Name == "default" || r.Kind == "ConfigMap" && r.Name == "kube-root-ca.crt")
}

// writersOf returns the sorted names of the other managers that wrote more than a subresource.
func writersOf(live *unstructured.Unstructured) []string {
	var names []string
	for _, entry := range live.GetManagedFields() {
		if entry.Subresource == "" && entry.Manager != kube.Manager {
			names = append(names, entry.Manager)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// adopted returns o as it is applied to an object of others.
func (o *object) adopted() *object {
	adopted := *o
	adopted.isAdopted = true
	return &adopted
}

// describeForeign says who manages an object of others, and why a definition can't just be used.
func describeForeign(o *object, live *unstructured.Unstructured) string {
	text := "exists already"
	if writers := writersOf(live); len(writers) > 0 {
		text += ", managed by " + summarize(writers)
	}
	if release := live.GetAnnotations()["meta.helm.sh/release-name"]; release != "" {
		text += fmt.Sprintf(" (Helm release %q)", release)
	}
	if o.IsCRD() {
		if shortfall := findShortfall(live, o.body); shortfall != "" {
			text += "; " + shortfall
		}
	}
	return text
}

// refuseAdoption is the error for an object of others whose immutable fields differ from the manifest.
func refuseAdoption(o *object, live *unstructured.Unstructured, fields string) error {
	return hint.With(
		fmt.Errorf("%s %s, and can't be adopted: %s is immutable", o.Ref, describeForeign(o, live), fields),
		"give the object another name in the manifest, or give the field its live value and run again with --adopt")
}

// describeUnapplied returns a notice about what the manifest has and a used object lacks; "" if that is nothing.
// Labels that only say who installed an object don't count.
func describeUnapplied(o *object, live *unstructured.Unstructured) string {
	var paths []string
	for _, section := range []fieldpath.Path{labelsField, annotationsField, {{Key: "spec"}}} {
		value, _ := section.In(o.body.Object)
		wanted, _ := value.(map[string]any)
		for _, name := range keysOf(wanted, nil) {
			path := append(slices.Clip(section), fieldpath.Step{Key: name})
			found, _ := path.In(live.Object)
			isOrigin := hasAnyPrefix(name, "clusterup.dev/", "app.kubernetes.io/", "helm.sh/")
			if !isOrigin && wanted[name] != false && !isPartOf(wanted[name], found) {
				paths = append(paths, path.String())
			}
		}
	}
	if len(paths) == 0 {
		return ""
	}
	return fmt.Sprintf("%s exists already and is used as it is; not applied: %s", o.Ref, strings.Join(paths, ", "))
}

// managersAfterTakeOver returns the managedFields of live in which only clusterup owns the added fields; nil if
// nothing has to change. added may be nil. applied is the result of a dry-run.
//
// At the first apply to an object, the other managers also lose the fields that they would share with clusterup.
// Otherwise a later change of such a field would be a conflict, and its removal would have no effect.
func managersAfterTakeOver(
	o *object, live, applied *unstructured.Unstructured, added *fieldset.Set,
) ([]metav1.ManagedFieldsEntry, error) {
	var own *fieldset.Set
	if o.isAdopted || ownFields(live) == nil {
		own = ownFields(applied)
	}
	switch {
	case own == nil && added == nil:
		return nil, nil
	case own == nil:
		return moveToOwn(managersOf(live), o.APIVersion, added)
	case added == nil:
		added = fieldset.NewSet()
	}
	managers, shared := managersOf(live), withParents(own)
	for i, m := range managers {
		if !m.isOwn() {
			managers[i].fields = m.fields.Difference(shared)
		}
	}
	return moveToOwn(managers, o.APIVersion, added.Union(own))
}

// withParents returns set with all maps and lists that contain one of its fields.
func withParents(set *fieldset.Set) *fieldset.Set {
	all := fieldset.NewSet()
	for path := range set.All() {
		for end := range path {
			all.Insert(path[:end+1].Copy())
		}
	}
	return all
}
