// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/addon/source"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret/unresolved"
)

// Upstream names manifests that weren't written for clusterup. They are in the folder; at
// most one of Plain, Kustomize and Chart is set.
type Upstream struct {
	Plain     string            `yaml:"plain"`     // a folder of YAML files
	Kustomize string            `yaml:"kustomize"` // a folder with kustomization.yaml
	Chart     string            `yaml:"chart"`     // a Helm chart with its dependencies
	From      string            `yaml:"from"`      // where the chart was copied from: oci://REGISTRY/PATH, or URL/NAME in a chart repository
	Digest    string            `yaml:"digest"`    // of the chart's files, as in ChartDigest; "" allows changes
	Values    string            `yaml:"values"`    // of the chart: YAML, or a template like manifests if it ends in .gotmpl
	Hooks     map[string]string `yaml:"hooks"`     // what to do with the chart's hooks: "Job/migrate: apply"
	APIs      []string          `yaml:"apis"`      // API versions that the chart finds beside those of Kubernetes
}

// Actions for a chart's hook.
const (
	hookApply = "apply" // like any other object
	hookOmit  = "omit"
)

func (r *renderer) upstream() ([]Object, error) {
	var objects []Object
	var err error
	switch u := r.Addon.Upstream; {
	case u.Plain != "":
		objects, err = r.plain(path.Clean(u.Plain))
	case u.Kustomize != "":
		objects, err = r.kustomize(path.Clean(u.Kustomize))
	case u.Chart != "":
		objects, err = r.chart(path.Clean(u.Chart))
		r.hideSecrets(objects)
	}
	for i := range objects {
		objects[i].Upstream = true
		r.mirrorImages(objects[i].Unstructured)
	}
	return objects, err
}

// readFiles returns the files below dir by their paths in the folder. It refuses links.
func (a *Addon) readFiles(dir string) (map[string][]byte, error) {
	files := make(map[string][]byte)
	err := fs.WalkDir(a.files, dir, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return fmt.Errorf("reading %s: %w", a.Dir+"/"+name, err)
		case d.IsDir() && (d.Name() == ".git" || name == "testdata"):
			return fs.SkipDir
		case d.IsDir():
			return nil
		case !d.Type().IsRegular():
			return hint.With(fmt.Errorf("%s: is neither a file nor a folder", a.Dir+"/"+name), "copy the file itself: an add-on contains everything it needs")
		}
		if files[name], err = fs.ReadFile(a.files, name); err != nil {
			return fmt.Errorf("reading %s: %w", a.Dir+"/"+name, err)
		}
		return nil
	})
	return files, err
}

// plain reads YAML and JSON files and ignores others, such as a README.
func (r *renderer) plain(dir string) ([]Object, error) {
	files, err := r.Addon.readFiles(dir)
	if err != nil {
		return nil, err
	}
	var objects []Object
	for _, name := range sortedKeys(files) {
		shown := r.Addon.Dir + "/" + name
		switch base := path.Base(name); {
		case base == "kustomization.yaml" || base == "kustomization.yml" || base == "Kustomization":
			return nil, hint.With(fmt.Errorf("%s: is not a Kubernetes object", shown), "write source: {kustomize: %s}", path.Dir(name))
		case base == "Chart.yaml":
			return nil, hint.With(fmt.Errorf("%s: is not a Kubernetes object", shown), "write source: {chart: %s}", path.Dir(name))
		case base[0] == '.' || !slices.Contains([]string{".yaml", ".yml", ".json"}, path.Ext(name)):
			continue
		}
		found, err := r.Addon.parseDocuments(newFile(shown, 1, files[name]), r.Places)
		if err != nil {
			return objects, err
		}
		objects = append(objects, found...)
	}
	return objects, nil
}

// kustomize builds a kustomization. Its bases can be anywhere in the folder.
func (r *renderer) kustomize(dir string) ([]Object, error) {
	files, err := r.Addon.readFiles(".")
	if err != nil {
		return nil, err
	}
	resources, err := source.Kustomize(files, r.Addon.Dir, dir)
	if err != nil {
		return nil, err
	}
	var objects []Object
	for _, resource := range resources {
		o := Object{Unstructured: &unstructured.Unstructured{}, File: resource.File}
		if err := utiljson.Unmarshal(resource.JSON, &o.Object); err != nil {
			return nil, o.errorf("reading the output of kustomize: %v", err)
		}
		if !resource.Generated {
			o.Line = r.lineOf(o, files[strings.TrimPrefix(resource.File, r.Addon.Dir+"/")])
		}
		found, err := flatten(o)
		if err != nil {
			return nil, err
		}
		objects = append(objects, found...)
	}
	return objects, nil
}

// lineOf finds the document that kustomize made an object from: the only one of its kind
// whose name is part of the object's. It returns 0 if that isn't clear.
func (r *renderer) lineOf(o Object, text []byte) int {
	candidates, _ := r.Addon.parseDocuments(newFile(o.File, 1, text), false)
	line := 0
	for _, c := range candidates {
		if c.GetKind() == o.GetKind() && strings.Contains(o.GetName(), c.GetName()) {
			if line != 0 {
				return 0
			}
			line = c.Line
		}
	}
	return line
}

// ChartDigest returns the digest of all files of the chart and their names.
func (a *Addon) ChartDigest() (string, error) {
	files, err := a.readFiles(path.Clean(a.Upstream.Chart))
	return digestOf(files), err
}

func digestOf(files map[string][]byte) string {
	all := sha256.New()
	for _, name := range sortedKeys(files) {
		fmt.Fprintf(all, "%x  %s\n", sha256.Sum256(files[name]), name)
	}
	return fmt.Sprintf("sha256:%x", all.Sum(nil))
}

func (r *renderer) chart(dir string) ([]Object, error) {
	files, err := r.Addon.readFiles(dir)
	if err != nil {
		return nil, err
	}
	digest := digestOf(files)
	if pinned := r.Addon.Upstream.Digest; pinned != "" && pinned != digest {
		return nil, hint.With(r.Addon.errorf(field("source", "digest"), "the chart in %s/%s has been changed", r.Addon.Dir, dir), "restore it, or remove the digest")
	}
	c := source.Chart{
		Files: make(map[string][]byte, len(files)), Dir: r.Addon.Dir + "/" + dir,
		Release: r.Addon.Name, Namespace: r.Addon.Namespace,
	}
	_, apis := definedBy(r.Needed)
	c.APIs = slices.Concat(r.Addon.Upstream.APIs, apis)
	for name, text := range files {
		c.Files[strings.TrimPrefix(name, dir+"/")] = text
	}
	if c.Values, err = r.chartValues(); err != nil {
		return nil, err
	}
	r.valuesOfChart = c.Values
	seed, ok := r.Tokens.Secret(SeedID(r.Addon.Name))
	if !ok {
		return nil, r.unknownToken(SeedID(r.Addon.Name))
	}
	c.Secret, _, c.IsFake = strings.Cut(seed.RevealString(), " ")
	c.IsFake = c.IsFake || r.maskSecrets
	c.Secret, c.Generation = cmp.Or(r.Seed, c.Secret), r.Generation
	rendered, err := r.Addon.renderChart(c, false)
	if r.Trace != nil && !r.maskSecrets {
		*r.Trace = Trace{Digest: digest, Values: c.Values, Results: rendered.Results, HasLookup: rendered.HasLookup}
	}
	r.readSecret = r.readSecret || rendered.IsRandom
	if err != nil {
		return nil, err
	}
	objects, err := r.chartObjects(rendered.Documents)
	if len(objects) > 0 {
		objects[0].Warning = errors.Join(r.warning, objects[0].Warning)
	}
	if err != nil || len(rendered.Timed) == 0 {
		return objects, err
	}
	second, err := r.Addon.renderChart(c, true)
	if err != nil {
		return nil, err
	}
	again, err := r.chartObjects(second.Documents)
	if err != nil {
		return nil, err
	}
	copyAnnotations(again, objects, "")
	if o, what := firstDifference(objects, again, withoutSecrets); what != "" {
		return nil, hint.With(o.errorf("%s depends on the time of the render: the chart calls %s", what, strings.Join(rendered.Timed, ", ")), "set it in the chart's values")
	}
	return objects, nil
}

// renderChart renders a chart, unless it has rendered the same before.
func (a *Addon) renderChart(c source.Chart, isSecond bool) (source.Rendered, error) {
	input := c
	input.Files = nil
	text, err := json.Marshal(input)
	if err != nil {
		return source.Rendered{}, fmt.Errorf("%s: the chart's values: %w", a.Dir, err)
	}
	key := sha256.Sum256(fmt.Appendf(text, "%s %t", digestOf(c.Files), isSecond))
	if known, ok := a.charts.Load(key); ok {
		return known.(source.Rendered), nil // nothing else is stored
	}
	rendered, err := c.Render(isSecond)
	if err == nil {
		a.charts.Store(key, rendered)
	}
	return rendered, err
}

// ownFunction finds a call of a function that only templates of clusterup have.
var ownFunction = regexp.MustCompile(`\{\{-?\s*(token|public|image)\s+"`)

// isTemplate reports whether the file of the chart's values is a template.
func (u Upstream) isTemplate() bool { return path.Ext(u.Values) == ".gotmpl" }

// hideSecrets replaces annotations that depend on a secret by those of a render without secrets.
// With them charts restart pods: by the checksum of a Secret, or by a random text. Neither may
// leave Secrets.
func (r *renderer) hideSecrets(objects []Object) {
	if !r.readSecret || r.maskSecrets || r.Generation.IsProbe {
		return
	}
	other := &renderer{Input: r.Input, maskSecrets: true}
	if other.parse() != nil {
		return
	}
	masked, _ := other.chart(path.Clean(r.Addon.Upstream.Chart))
	copyAnnotations(objects, masked, secretMask)
}

// copyAnnotations replaces the annotations of objects and of their pods by those of others, except
// for values that contain the text but.
func copyAnnotations(objects, others []Object, but string) {
	known := make(map[string]Object, len(others))
	for _, o := range others {
		known[identity(o)] = o
	}
	for _, o := range objects {
		other, ok := known[identity(o)]
		if !ok {
			continue // a CustomResourceDefinition, or CheckSecrets finds that the name depends on a secret
		}
		pod, _ := PodTemplate(o.Unstructured)
		for _, path := range [][]string{{"metadata", "annotations"}, append(pod, "metadata", "annotations")} {
			field, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
			annotations, _ := field.(map[string]any)
			from, _, _ := unstructured.NestedStringMap(other.Object, path...)
			for key, value := range from {
				if annotations[key] != nil && (but == "" || !strings.Contains(value, but)) {
					annotations[key] = value
				}
			}
		}
	}
}

// chartValues returns the values in the chart's file. Those of the add-on replace them, unless
// the file is a template and reads them itself.
func (r *renderer) chartValues() (map[string]any, error) {
	name := path.Clean(r.Addon.Upstream.Values)
	shown := r.Addon.Dir + "/" + name
	if r.Addon.Upstream.isTemplate() {
		out, err := r.execute(shown)
		if err != nil {
			return nil, err
		}
		return r.parseValues(out)
	}
	var own, values map[string]any
	text, err := json.Marshal(r.Values)
	if err == nil {
		err = json.Unmarshal(text, &own) // numbers as Helm decodes them
	}
	if err != nil || name == "." {
		return own, err
	}
	if text, err = fs.ReadFile(r.Addon.files, name); err != nil {
		return nil, fmt.Errorf("reading %s: %w", shown, err)
	}
	file := newFile(shown, 1, text)
	if call := ownFunction.FindIndex(text); call != nil {
		err = file.at(call[0]).errorf("only a template can call this function")
	} else {
		values, err = r.parseValues(file)
	}
	if err != nil && bytes.Contains(text, []byte("{{")) {
		err = hint.With(err, "if it is a template, rename it to %s.gotmpl", name)
	}
	return Overlay(values, own), err
}

func (r *renderer) parseValues(t *tracker) (values map[string]any, err error) {
	if _, r.warning, err = r.Addon.toJSON(t, 0, t.Len()); err != nil {
		return nil, err
	}
	err = yaml.Unmarshal(t.Bytes(), &values)
	if metadata, _ := values["sops"].(map[string]any); err != nil || metadata["mac"] != nil { // before the chart fails
		if found := append(unresolved.Find(values), unresolved.Find(t.String())...); len(found) > 0 {
			return nil, r.Addon.refuseUnresolved(t.now.file, found[0])
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: the chart's values must be a mapping", t.now.file)
	}
	return values, nil
}

// HookError lists the hooks of a chart that run at its installation, as Kind/name, while
// addon.yaml doesn't say what to do with them.
type HookError struct {
	Hooks []string
	first Object
}

func (e *HookError) Error() string {
	verb := "is a Helm hook"
	if len(e.Hooks) > 1 {
		verb = "are Helm hooks"
	}
	return fmt.Sprintf("%s: %s %s, and clusterup runs none", e.first.Where(), strings.Join(e.Hooks, ", "), verb)
}

// separator is where Helm splits what a template renders to: a trimmed action can join it with the next line.
var separator = regexp.MustCompile(`(?m)^---[ \t]*`)

// chartObjects returns the objects of a chart and those hooks that are applied like them.
func (r *renderer) chartObjects(documents []source.Document) ([]Object, error) {
	var objects []Object
	var undecided HookError
	for _, d := range documents {
		line := 0
		if d.IsCRD && r.maskSecrets {
			continue // hideSecrets needs none
		}
		if d.IsCRD {
			line = 1
		} else {
			d.Text = separator.ReplaceAllString(d.Text, "---\n")
		}
		found, err := r.Addon.parseDocuments(newFile(d.File, line, []byte(d.Text+"\n")), r.Places && d.IsCRD)
		if err != nil {
			return nil, err
		}
		for _, o := range found {
			switch r.hookAction(o) {
			case hookApply:
				objects = append(objects, o)
			case "":
				if undecided.Hooks = append(undecided.Hooks, o.GetKind()+"/"+o.GetName()); len(undecided.Hooks) == 1 {
					undecided.first = o
				}
			}
		}
	}
	if len(undecided.Hooks) > 0 {
		return nil, hint.With(&undecided, "disable them in the chart's values, or write under source: hooks: {%s: %s} or %s",
			strings.Join(undecided.Hooks, ": "+hookApply+", "), hookApply, hookOmit)
	}
	return objects, nil
}

// hookAction returns what to do with an object of a chart. clusterup has no events: tests and
// hooks that don't run at the installation are omitted, unless addon.yaml has their name. ""
// means that addon.yaml must decide.
func (r *renderer) hookAction(o Object) string {
	text, isHook := o.GetAnnotations()["helm.sh/hook"]
	events := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	has := func(event string) bool { return slices.Contains(events, event) }
	kind, hooks := o.GetKind(), r.Addon.Upstream.Hooks
	switch action := hooks[kind+"/"+o.GetName()]; {
	case !isHook || has("crd-install") && action == "":
		return hookApply
	case action != "":
		return action
	case has("pre-install") || has("post-install"):
		return hooks[kind]
	}
	return hookOmit
}
