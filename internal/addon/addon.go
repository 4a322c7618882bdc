// SPDX-License-Identifier: Apache-2.0

// Package addon turns an add-on folder into Kubernetes objects. It knows neither hooks nor
// the cluster nor the bucket.
package addon

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"clusterup.dev/clusterup/internal/addon/schema"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret/unresolved"
)

// The type of addon.yaml.
const (
	APIVersion = "clusterup.dev/v1alpha1"
	Kind       = "Addon"
)

// Names of files and folders of an add-on.
const (
	MetadataFile = "addon.yaml"
	SchemaFile   = "values.schema.json"
	manifestsDir = "manifests"
	filesDir     = "files"
)

// Addon is an add-on folder, read and validated.
type Addon struct {
	APIVersion  string            `yaml:"apiVersion"`
	Kind        string            `yaml:"kind"`
	Name        string            `yaml:"name"`        // the name of its folder
	Version     string            `yaml:"version"`     // of the software that it installs
	Description string            `yaml:"description"` // one line
	Namespace   string            `yaml:"namespace"`   // of its objects; Load sets it to Name if it is empty
	Needs       []string          `yaml:"needs"`       // add-ons that must be ready first; Load adds those in Uses
	Uses        []string          `yaml:"uses"`        // the same, but an environment may lack them
	Values      map[string]any    `yaml:"values"`      // defaults
	Images      map[string]string `yaml:"images"`      // exact references by key
	Tokens      []Token           `yaml:"tokens"`
	Ready       Ready             `yaml:"ready"`
	Replace     []string          `yaml:"replace"` // "Job/migrate" or "Job": deleted and created if a field is immutable
	Protect     []string          `yaml:"protect"` // "ConfigMap/state": pruned only with --allow-prune
	Ignore      []Ignore          `yaml:"ignore"`
	Hooks       []Hook            `yaml:"hooks"`
	Class       Class             `yaml:"class"`
	Upstream    Upstream          `yaml:"source"`

	// Requests are what it requests from add-ons (policies, roles, tokens), by their
	// names: from itself and those that it needs. See ExpandRequests.
	Requests map[string]map[string]any `yaml:"requests"`

	Source string `yaml:"-"` // where it was found: "built-in" or a path
	Dir    string `yaml:"-"` // its folder in errors: "addons/consul"

	files    fs.FS
	schema   *jsonschema.Schema // nil without values.schema.json
	document *strictyaml.Document

	converted sync.Map // JSON by the SHA-256 of the YAML, see toJSON
	charts    sync.Map // what the chart rendered to, by the SHA-256 of its input, see renderChart
}

// Token is a generated secret of an environment. CommonName, DNS and IPs may be templates.
type Token struct {
	Name       string   `yaml:"name"`
	Kind       string   `yaml:"kind"`
	CA         string   `yaml:"ca"` // the issuer of a cert: "consul/ca"; Load adds the add-on's own name
	CommonName string   `yaml:"commonName"`
	DNS        []string `yaml:"dns"`
	IPs        []string `yaml:"ips"`
	Server     bool     `yaml:"server"`
	Client     bool     `yaml:"client"`
	Length     int      `yaml:"length"`
}

// Ready says when the add-on's objects are ready. Releases contain it as JSON, as they do
// Ignore: their digests depend on it.
type Ready struct {
	Timeout strictyaml.Duration `yaml:"timeout" json:"timeout,omitempty"` // Load sets it to five minutes if it is 0
	Skip    []string            `yaml:"skip" json:"skip,omitempty"`       // "StatefulSet/vault" or "StatefulSet": a hook waits for them
	Objects []ReadyObject       `yaml:"objects" json:"objects,omitempty"`
}

// ReadyObject says when an object, or all of a kind, is ready.
type ReadyObject struct {
	Object  string              `yaml:"object" json:"object"`             // "Widget/demo" or "Widget"
	Timeout strictyaml.Duration `yaml:"timeout" json:"timeout,omitempty"` // 0 for the add-on's
	Field   string              `yaml:"field" json:"field,omitempty"`     // "status.phase": ready if its value is Is
	Is      string              `yaml:"is" json:"is,omitempty"`
}

// Ignore names fields that other controllers change. The manifest's value is applied only
// when the object is created.
type Ignore struct {
	Object string   `yaml:"object" json:"object"` // "Deployment/web" or "Deployment"
	Fields []string `yaml:"fields" json:"fields"` // "spec.replicas", "webhooks[name=x].clientConfig.caBundle"
}

// Hook is built-in work that manifests can't do. Strings in With may be templates.
type Hook struct {
	Use  string         `yaml:"use"`
	With map[string]any `yaml:"with"`
}

// Text returns a string argument; "" if there is none.
func (h Hook) Text(name string) string {
	text, _ := h.With[name].(string)
	return text
}

// Load reads the add-on folder files. dir is the folder in errors; its last element must
// be the add-on's name. All errors of the folder are joined.
func Load(files fs.FS, dir string) (*Addon, error) {
	data, err := fs.ReadFile(files, MetadataFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hint.With(fmt.Errorf("%s: has no %s", dir, MetadataFile), "every folder beside add-ons must be an add-on: see docs/addons.md")
	}
	if err != nil {
		return nil, fmt.Errorf("reading add-on %s: %w", dir, err)
	}
	a := &Addon{Dir: dir, files: files}
	if err := unresolved.CheckFile(data); err != nil {
		return nil, (&Addon{Name: path.Base(dir)}).refuseUnresolved(dir+"/"+MetadataFile, err)
	}
	if a.document, err = strictyaml.Decode(dir+"/"+MetadataFile, data, a); err != nil {
		return nil, err
	}
	a.Namespace = cmp.Or(a.Namespace, a.Name)
	a.Ready.Timeout = cmp.Or(a.Ready.Timeout, strictyaml.Duration(5*time.Minute))
	a.Values, _ = normalise(a.Values).(map[string]any)
	for i := range a.Hooks {
		a.Hooks[i].With, _ = normalise(a.Hooks[i].With).(map[string]any)
	}
	for owner, request := range a.Requests {
		a.Requests[owner], _ = normalise(request).(map[string]any)
	}
	a.Needs = slices.Concat(a.Needs, a.Uses)
	text, err := fs.ReadFile(files, SchemaFile)
	if err == nil {
		a.schema, err = schema.CompileValues(dir+"/"+SchemaFile, text)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err := errors.Join(a.check(), a.checkClass(), err); err != nil {
		return nil, err
	}
	return a, nil
}

// DecodeRequest decodes what ExpandRequests returned for owner into a struct, as strictly as
// addon.yaml itself.
func (a *Addon) DecodeRequest(owner string, request, into any) error {
	return a.document.DecodeAt([]string{"requests", owner}, request, into)
}

// Files is the whole folder, for hooks that take the name of a file and for checks.
func (a *Addon) Files() fs.FS { return a.files }

// Schema is that of the values; nil without a values.schema.json.
func (a *Addon) Schema() *jsonschema.Schema { return a.schema }

// At returns the place in addon.yaml of the value at path, "addons/x/addon.yaml:12:5", or
// of the nearest existing value above it.
func (a *Addon) At(path ...any) string { return a.document.At(path...) }

// NeedPath returns the path of Needs[i] for At: Load has moved uses there.
func (a *Addon) NeedPath(i int) []any {
	if own := len(a.Needs) - len(a.Uses); i >= own {
		return field("uses", i-own)
	}
	return field("needs", i)
}

// Patterns calls do for each "Kind/name" and "Kind" in addon.yaml, with its path.
func (a *Addon) Patterns(do func(pattern string, path []any)) {
	for i, pattern := range a.Replace {
		do(pattern, field("replace", i))
	}
	for i, pattern := range a.Protect {
		do(pattern, field("protect", i))
	}
	for i, rule := range a.Ignore {
		do(rule.Object, field("ignore", i, "object"))
	}
	for i, pattern := range a.Ready.Skip {
		do(pattern, field("ready", "skip", i))
	}
	for i, rule := range a.Ready.Objects {
		do(rule.Object, field("ready", "objects", i, "object"))
	}
}

// field is a path for At.
func field(steps ...any) []any { return steps }

func (a *Addon) errorf(path []any, format string, args ...any) error {
	return fmt.Errorf("%s: %s", a.At(path...), fmt.Sprintf(format, args...))
}

// suggest is a hint for a name that is not among the known ones.
func suggest[V any](name string, known map[string]V) string {
	return strictyaml.Nearest(name, slices.Collect(maps.Keys(known)))
}

var dnsLabel = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)

// CheckName checks the name of an add-on.
func CheckName(name string) error {
	switch {
	case !dnsLabel.MatchString(name):
		return hint.With(fmt.Errorf("%q is not a valid name for an add-on", name), "use lower-case letters, digits and hyphens, at most 63")
	case name == Environment:
		return fmt.Errorf("%s is reserved for the environment's own tokens", name)
	}
	return nil
}
