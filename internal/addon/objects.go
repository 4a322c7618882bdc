// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/addon/schema"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube/kinds"
)

// Labels of every object.
const (
	LabelName        = "app.kubernetes.io/name"
	LabelVersion     = "app.kubernetes.io/version"
	LabelManagedBy   = "app.kubernetes.io/managed-by"
	LabelAddon       = "clusterup.dev/addon"
	LabelEnvironment = "clusterup.dev/environment"
)

// Object is a Kubernetes object and the place in the folder that it was rendered from.
type Object struct {
	*unstructured.Unstructured
	File string
	Line int // 0 if it is unknown

	Upstream bool  // from source, which has no templates of clusterup
	Warning  error // what is wrong in its file, while Helm and kubectl accept it

	generated bool      // a Namespace that no manifest has
	document  *document // nil without Input.Places
	items     []int     // the indexes of the object in nested Lists
}

// Where is "file:line", or the file alone.
func (o Object) Where() string { return place{o.File, o.Line}.String() }

// Title is the object in plans and errors: "ConfigMap demo/settings".
func (o Object) Title() string {
	if o.GetNamespace() == "" {
		return o.GetKind() + " " + o.GetName()
	}
	return o.GetKind() + " " + o.GetNamespace() + "/" + o.GetName()
}

func (o Object) errorf(format string, args ...any) error {
	return place{o.File, o.Line}.errorf(format, args...)
}

// check finds errors that the API server would report without a place.
func (o Object) check() error {
	metadata, hasMetadata := o.Object["metadata"].(map[string]any)
	switch {
	case o.GetAPIVersion() == "":
		return o.errorf("the object has no apiVersion")
	case o.GetKind() == "":
		return o.errorf("the object has no kind")
	case !hasMetadata:
		return o.errorf("the %s has no metadata", o.GetKind())
	case o.GetGenerateName() != "":
		return hint.With(o.errorf("the %s has a generateName", o.GetKind()), "give it a name: clusterup finds objects by name")
	}
	if problems := schema.ValidateMetadata(metadata); len(problems) > 0 {
		return hint.With(o.errorf("%s: %s", strings.TrimSpace(o.Title()), problems[0]), "%s", problems[0].Hint)
	}
	if o.GetName() == "" {
		return o.errorf("the %s has no name", o.GetKind())
	}
	maps.DeleteFunc(metadata, func(_ string, value any) bool { return value == nil }) // generators of CRDs write creationTimestamp: null
	texts(metadata["labels"])
	texts(metadata["annotations"])
	return nil
}

// texts returns a mapping of strings. It replaces null by "", as the API server does.
func texts(value any) map[string]any {
	entries, _ := value.(map[string]any)
	for key, text := range entries {
		if text == nil {
			entries[key] = ""
		}
	}
	return entries
}

func isSecret(u *unstructured.Unstructured) bool {
	return u.GetKind() == "Secret" && u.GetAPIVersion() == "v1"
}

// encodeSecret moves stringData into data as the API server does, so that the object can be
// compared with the live one.
func (o Object) encodeSecret() error {
	for _, p := range schema.ValidateBuiltIn(o.Unstructured) { // lint reports those of other fields
		if strings.HasPrefix(p.Path, "data") || strings.HasPrefix(p.Path, "stringData") { // without the message, which can contain the value
			return hint.With(o.errorf("%s of %s is invalid", p.Path, o.Title()), "write text under stringData, numbers in quotes, and only base64 under data")
		}
	}
	data := texts(o.Object["data"])
	for key, value := range texts(o.Object["stringData"]) {
		if data == nil {
			data = make(map[string]any)
			o.Object["data"] = data
		}
		data[key] = base64.StdEncoding.EncodeToString([]byte(fmt.Sprint(value)))
	}
	delete(o.Object, "stringData")
	return nil
}

// finish adds namespaces and labels, refuses duplicates and sorts the objects.
func (r *renderer) finish(objects *[]Object) error {
	custom, _ := definedBy(slices.Concat(r.Needed, *objects))
	for _, o := range *objects {
		if isSecret(o.Unstructured) {
			if err := o.encodeSecret(); err != nil {
				return err
			}
		}
		kind := o.GroupVersionKind().GroupKind()
		isClusterScoped, known := custom[kind.String()]
		if !known {
			isClusterScoped, known = schema.IsClusterScoped(kind)
		}
		if known && !isClusterScoped && o.GetNamespace() == "" {
			o.SetNamespace(r.Addon.Namespace)
		}
		if isClusterScoped {
			o.SetNamespace("") // the API server ignores one too
		}
	}
	r.addNamespace(objects)
	for _, o := range *objects {
		r.addLabels(o.Unstructured)
	}
	if _, err := Distinct([][]Object{*objects}, []int{0}); err != nil {
		return err
	}
	slices.SortStableFunc(*objects, func(a, b Object) int {
		return cmp.Or(cmp.Compare(stage(a), stage(b)), strings.Compare(identity(a), identity(b)))
	})
	return nil
}

// definedBy returns which kinds that the objects define are cluster-scoped, and their APIs as
// charts see them.
func definedBy(objects []Object) (scopes map[string]bool, apis []string) {
	scopes = make(map[string]bool)
	for _, o := range objects {
		if o.GetKind() == "CustomResourceDefinition" {
			group, _, _ := unstructured.NestedString(o.Object, "spec", "group")
			kind, _, _ := unstructured.NestedString(o.Object, "spec", "names", "kind")
			scope, _, _ := unstructured.NestedString(o.Object, "spec", "scope")
			scopes[kind+"."+group] = scope == "Cluster"
			versions, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "versions")
			items, _ := versions.([]any)
			for _, item := range items {
				if v, ok := item.(map[string]any); ok && v["served"] == true {
					api := fmt.Sprintf("%s/%v", group, v["name"])
					apis = append(apis, api, api+"/"+kind)
				}
			}
		}
	}
	return scopes, apis
}

// addNamespace adds the add-on's namespace unless a manifest has it, no object is in it or
// Kubernetes creates it.
func (r *renderer) addNamespace(objects *[]Object) {
	name, used := r.Addon.Namespace, false
	for _, o := range *objects {
		if o.GetKind() == "Namespace" && o.GetName() == name {
			return
		}
		used = used || o.GetNamespace() == name
	}
	if !used || name == "default" || strings.HasPrefix(name, "kube-") {
		return
	}
	namespace := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Namespace"}}
	namespace.SetName(name)
	*objects = append(*objects, Object{Unstructured: namespace, File: r.Addon.Dir + "/" + MetadataFile, generated: true})
}

var notInLabels = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

// addLabels sets the standard labels. It keeps those of the manifest, which others may select:
// an add-on can install several programs.
func (r *renderer) addLabels(u *unstructured.Unstructured) {
	labels := u.GetLabels()
	if labels == nil {
		labels = make(map[string]string)
	}
	version := notInLabels.ReplaceAllString(r.Addon.Version, "_")
	version = strings.Trim(version[:min(len(version), 63)], "._-")
	labels[LabelName] = cmp.Or(labels[LabelName], r.Addon.Name)
	labels[LabelVersion] = cmp.Or(labels[LabelVersion], version)
	labels[LabelManagedBy] = cmp.Or(labels[LabelManagedBy], "clusterup")
	labels[LabelAddon], labels[LabelEnvironment] = r.Addon.Name, r.Environment
	u.SetLabels(labels)
}

func identity(o Object) string {
	kind := o.GroupVersionKind().GroupKind()
	return fmt.Sprintf("%s.%s/%s/%s", kind.Kind, kind.Group, o.GetNamespace(), o.GetName())
}

// stage returns the stage of applying, but Config for all kinds between Namespaces and
// workloads: their order in releases, and so the digests of existing ones, must not change.
func stage(o Object) kinds.Stage {
	stage := kinds.StageOf(o.GroupVersionKind().GroupKind())
	if stage == kinds.Accounts || stage == kinds.Namespaces && o.GetKind() != "Namespace" {
		return kinds.Config
	}
	return stage
}

// IsGenerated reports whether the object is a Namespace that clusterup adds because no manifest has it.
func (o Object) IsGenerated() bool { return o.generated }

// Distinct checks that no two add-ons have the same object. A namespace that clusterup adds
// to several stays with the one that comes first in order, which has the indexes of sets.
func Distinct(sets [][]Object, order []int) ([][]Object, error) {
	first := make(map[string]Object)
	distinct := make([][]Object, len(sets))
	for _, i := range order {
		for _, o := range sets[i] {
			other, duplicate := first[identity(o)]
			if duplicate && o.generated {
				continue
			}
			if duplicate {
				return nil, o.errorf("%s is also in %s", o.Title(), other.Where())
			}
			first[identity(o)] = o
			distinct[i] = append(distinct[i], o)
		}
	}
	return distinct, nil
}

// WriteYAML writes objects for people, each with its file. Secrets are shown as text, so it
// is only for renders with placeholders.
func WriteYAML(objects []Object) ([]byte, error) {
	var b bytes.Buffer
	for _, o := range objects {
		content, err := yaml.Marshal(Readable(o.Unstructured).Object)
		if err != nil {
			return nil, fmt.Errorf("%s: writing %s: %w", o.Where(), o.Title(), err)
		}
		fmt.Fprintf(&b, "---\n# Source: %s\n%s", o.File, content)
	}
	return b.Bytes(), nil
}

// Readable returns a Secret with text in stringData, and other objects as they are.
func Readable(u *unstructured.Unstructured) *unstructured.Unstructured {
	if !isSecret(u) {
		return u
	}
	u = u.DeepCopy()
	text, binary := make(map[string]any), make(map[string]any)
	encoded, _ := u.Object["data"].(map[string]any)
	for key, value := range encoded {
		plain, err := base64.StdEncoding.DecodeString(fmt.Sprint(value))
		if err == nil && isText(plain) {
			text[key] = string(plain)
		} else {
			binary[key] = value
		}
	}
	for field, content := range map[string]map[string]any{"data": binary, "stringData": text} {
		delete(u.Object, field)
		if len(content) > 0 {
			u.Object[field] = content
		}
	}
	return u
}

func isText(data []byte) bool {
	notText := func(r rune) bool { return !unicode.IsPrint(r) && r != '\n' && r != '\t' }
	return utf8.Valid(data) && !strings.ContainsFunc(string(data), notText)
}
