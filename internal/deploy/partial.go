// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// Combine returns the parts of a release in which only some add-ons are rendered, and the skipped ones are as in
// current. An object that both have moves to the rendered add-on. The parts have the order of current as far as their
// needs allow, so that the result equals current if no rendered add-on has changed.
func Combine(rendered, current []release.Part, isSkipped func(addon string) bool) []release.Part {
	parts, taken := map[string]release.Part{}, map[kube.Key]bool{}
	for _, part := range rendered {
		parts[part.Addon] = part
		for _, object := range part.Objects {
			taken[kube.RefOf(object).Key()] = true
		}
	}
	for _, part := range current {
		if isSkipped(part.Addon) {
			part.Objects = filter(part.Objects, func(u *unstructured.Unstructured) bool { return !taken[kube.RefOf(u).Key()] })
			parts[part.Addon] = part
		}
	}
	var ordered []release.Part
	var add func(name string)
	add = func(name string) {
		part, found := parts[name]
		if !found {
			return
		}
		delete(parts, name)
		for _, need := range part.Rules.Needs {
			add(need)
		}
		ordered = append(ordered, part)
	}
	for _, part := range slices.Concat(current, rendered) {
		add(part.Addon)
	}
	return ordered
}

// Declaration is what the folder of a skipped add-on says today. The run doesn't apply it, but must not prune an
// object that has moved there.
type Declaration struct {
	Addon   string
	objects map[kube.Key]bool
	files   []string // of an add-on that doesn't render
	context string   // its namespace and values
}

// Declare returns the Declaration of an add-on that renders.
func Declare(name string, objects []addon.Object) Declaration {
	d := Declaration{Addon: name, objects: map[kube.Key]bool{}}
	for _, object := range objects {
		d.objects[kube.RefOf(object.Unstructured).Key()] = true
	}
	return d
}

// DeclareUnrendered returns the Declaration of an add-on that doesn't render, from the files that can be read.
func DeclareUnrendered(a *addon.Addon, values map[string]any) Declaration {
	d := Declaration{Addon: a.Name, context: fmt.Sprintln(a.Namespace, values)}
	_ = fs.WalkDir(a.Files(), ".", func(path string, _ fs.DirEntry, _ error) error {
		if text, err := fs.ReadFile(a.Files(), path); err == nil {
			d.files = append(d.files, string(text))
		}
		return nil
	})
	return d
}

// Has reports whether the add-on renders the object.
func (d Declaration) Has(ref release.Ref) bool { return d.objects[keyOf(ref)] }

var templatedName = regexp.MustCompile(`\bname"?:[^,\n]*\{\{`)

// MayHave is Has, or for an add-on that doesn't render, whether its files mention the object's namespace, and one of
// them its kind and its name. A template counts as any name, except for objects that grant access.
func (d Declaration) MayHave(ref release.Ref) bool {
	if d.objects != nil {
		return d.Has(ref)
	}
	kind, name, namespace := wordPattern(ref.Kind), wordPattern(ref.Name), wordPattern(ref.Namespace)
	if ref.Namespace != "" && !namespace.MatchString(d.context) && !slices.ContainsFunc(d.files, namespace.MatchString) {
		return false
	}
	return slices.ContainsFunc(d.files, func(text string) bool {
		return kind.MatchString(text) && (name.MatchString(text) || !grantsAccess(ref) && templatedName.MatchString(text))
	})
}

func wordPattern(word string) *regexp.Regexp {
	return regexp.MustCompile(`(^|[^\w.-])` + regexp.QuoteMeta(word) + `($|[^\w.-])`)
}
