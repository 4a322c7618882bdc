// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apischema "k8s.io/apimachinery/pkg/runtime/schema"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/addon/schema"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube/kinds"
)

// definitions are CustomResourceDefinitions by the kind that they define.
type definitions map[apischema.GroupKind]*schema.Definition

func (d definitions) add(objects []addon.Object, invalid func(o addon.Object, err error)) {
	for _, o := range objects {
		if o.GetKind() != "CustomResourceDefinition" {
			continue
		}
		if defined, err := schema.ParseDefinition(o.Unstructured); err != nil {
			invalid(o, err)
		} else {
			d[defined.GroupKind()] = defined
		}
	}
}

// objects checks every object by the schema of its kind.
func (l *linter) objects(a *addon.Addon, objects []addon.Object) {
	custom := definitions{}
	for _, other := range l.dependencies(a) {
		maps.Copy(custom, l.renderOf(other).definitions)
	}
	custom.add(objects, func(o addon.Object, err error) { l.report(o.Errorf("spec", "%v", err)) })
	for _, o := range objects {
		l.warn(o.Warning)
		kind := o.GroupVersionKind()
		if d := custom[kind.GroupKind()]; d != nil {
			var problems schema.Problems
			if errors.As(d.Validate(o.Unstructured), &problems) {
				l.problems(Error, o, problems)
			}
		} else if !kinds.IsCustom(kind.Group) {
			l.problems(levelOf(l.ServesMore), o, schema.ValidateBuiltIn(o.Unstructured))
			l.workload(a, o)
		} else {
			l.undefinedKind(a, o, custom)
		}
	}
	l.references(a, objects)
}

func (l *linter) problems(level string, o addon.Object, problems schema.Problems) {
	for _, p := range problems {
		what := p.String()
		if strings.Contains(what, "<public "+addon.OutputToken("").ID()) { // its type isn't known here
			continue
		}
		if p.Path == "kind" || p.Path == "apiVersion" {
			what = p.Message
		}
		l.add(level, hint.With(o.Errorf(p.Path, "%s: %s", o.Title(), what), "%s", p.Hint))
	}
}

// undefinedKind reports a custom resource whose definition isn't in the add-on or one that
// it needs.
func (l *linter) undefinedKind(a *addon.Addon, o addon.Object, custom definitions) {
	kind := o.GroupVersionKind()
	for _, listed := range l.Catalog.List() {
		if listed.Addon == nil || listed.Addon == a || l.isEnvironment && !slices.Contains(l.Names, listed.Name) {
			continue
		}
		if l.renderOf(listed.Addon).definitions[kind.GroupKind()] != nil {
			err := o.Errorf("kind", "%s: %s defines the kind %s of %s, but %s does not need it", o.Title(), listed.Name, kind.Kind, kind.GroupVersion(), a.Name)
			l.report(hint.With(err, "list %s under needs in %s/%s", listed.Name, a.Dir, addon.MetadataFile))
			return
		}
	}
	if l.ServesMore {
		return
	}
	var known []apischema.GroupVersionKind
	for defined := range custom {
		known = append(known, defined.WithVersion(kind.Version))
	}
	advice := schema.SuggestKind(kind, known...)
	if advice == "" {
		advice = "add its CustomResourceDefinition to this folder or to an add-on that it needs"
	}
	l.report(hint.With(o.Errorf("kind", "%s: no CustomResourceDefinition defines the kind %s of %s", o.Title(), kind.Kind, kind.GroupVersion()), "%s", advice))
}

// workload checks the pods of an object.
func (l *linter) workload(a *addon.Addon, o addon.Object) {
	path, ok := addon.PodTemplate(o.Unstructured)
	if !ok {
		return
	}
	pod := mapping(o.Object, path...)
	if o.GetKind() != "Job" {
		l.selector(o, pod)
	}
	isProbed := !slices.Contains([]string{"Pod", "Job", "CronJob"}, o.GetKind())
	at, spec := strings.Join(append(path, "spec"), "."), mapping(pod, "spec")
	allSecured := true // by a securityContext of their own
	for _, list := range []string{"initContainers", "containers"} {
		for i, c := range items(spec, list) {
			if text(c["name"]) == "" {
				continue // ValidateBuiltIn reports it
			}
			allSecured = allSecured && c["securityContext"] != nil
			path := fmt.Sprintf("%s.%s[%d]", at, list, i)
			if !addon.IsInjected(pod, text(c["image"])) {
				l.image(a, o, path+".image", text(c["image"]))
			}
			l.container(a, o, path, c, isProbed && (list == "containers" || c["restartPolicy"] == "Always"))
		}
	}
	if spec["securityContext"] == nil && !allSecured {
		l.warn(hint.With(o.Errorf(at, "%s: the pod has no securityContext", o.Title()), "%s",
			advise(a, o, `securityContext: {{- include "podSecurityContext" 65532 | nindent 8 }}`, "set one with a user other than root")))
	}
}

func (l *linter) container(a *addon.Addon, o addon.Object, path string, c map[string]any, isProbed bool) {
	name := c["name"]
	requests := mapping(c, "resources", "requests")
	if requests["cpu"] == nil || requests["memory"] == nil {
		l.warn(hint.With(o.Errorf(path, "%s: container %s does not request cpu and memory", o.Title(), name), "%s",
			advise(a, o, "resources: {requests: {cpu: 10m, memory: 32Mi}}", "set resources.requests")))
	}
	if c["securityContext"] == nil {
		l.warn(hint.With(o.Errorf(path, "%s: container %s has no securityContext", o.Title(), name), "%s",
			advise(a, o, `securityContext: {{- include "securityContext" . | nindent 12 }}`, "set one without privileges and capabilities")))
	}
	if isProbed && a.Upstream.Chart == "" && c["readinessProbe"] == nil && c["startupProbe"] == nil { // few charts have a value for it
		l.warn(hint.With(o.Errorf(path, "%s: container %s has no readinessProbe, so it is ready as soon as it runs", o.Title(), name), "%s",
			advise(a, o, "readinessProbe: {httpGet: {port: http, path: /}}", "set a readinessProbe")))
	}
}

// selector reports labels that a workload selects and its pods don't have.
func (l *linter) selector(o addon.Object, pod map[string]any) {
	labels, selected := mapping(pod, "metadata", "labels"), mapping(o.Object, "spec", "selector", "matchLabels")
	for _, key := range slices.Sorted(maps.Keys(selected)) {
		if labels[key] != selected[key] {
			l.report(o.Errorf("spec.selector", "%s: spec.selector selects the label %s: %v, which its pods don't have", o.Title(), key, selected[key]))
		}
	}
}

func (l *linter) image(a *addon.Addon, o addon.Object, path, ref string) {
	for _, listed := range a.Images {
		if addon.Mirror(listed, l.Images) == ref {
			return
		}
	}
	switch {
	case ref == "":
	case !addon.Exact(ref):
		l.add(levelOf(l.isEnvironment), hint.With(o.Errorf(path, "%s: image %s has no exact version", o.Title(), ref), "%s",
			advise(a, o, "give a tag other than latest, or a digest; best under images: in "+addon.MetadataFile, "give a tag other than latest, or a digest")))
	case !o.Upstream:
		l.warn(hint.With(o.Errorf(path, "%s: image %s is not under images: in %s, so an environment can't use a mirror", o.Title(), ref, addon.MetadataFile),
			`add it there, and write {{ image "key" }} here`))
	}
}

// advise returns the line to add to a manifest or, for an upstream object, what to do where.
func advise(a *addon.Addon, o addon.Object, line, words string) string {
	switch {
	case !o.Upstream:
		return line
	case a.Upstream.Chart != "":
		return words + ", in the chart's values"
	case a.Upstream.Kustomize != "":
		return words + ", in a patch of the kustomization"
	}
	return words + ", in the file itself"
}

// mapping returns a nested mapping, or nil.
func mapping(in map[string]any, path ...string) map[string]any {
	found, _, _ := unstructured.NestedFieldNoCopy(in, path...)
	m, _ := found.(map[string]any)
	return m
}

// items returns the mappings in a list; nil for other items.
func items(in map[string]any, key string) []map[string]any {
	list, _ := in[key].([]any)
	all := make([]map[string]any, len(list))
	for i, item := range list {
		all[i], _ = item.(map[string]any)
	}
	return all
}

func text(value any) string {
	s, _ := value.(string)
	return s
}
