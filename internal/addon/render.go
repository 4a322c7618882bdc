// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"clusterup.dev/clusterup/internal/addon/source"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret/unresolved"
	"clusterup.dev/clusterup/templates"
)

// Input is everything that a render depends on.
type Input struct {
	Addon       *Addon
	Values      map[string]any // from Merge
	Environment string
	Site        Site
	Neighbours  Neighbours
	Images      map[string]string // the environment's mirrors, see Mirror
	Tokens      Tokens
	Needed      []Object // of the add-ons that it needs: their CustomResourceDefinitions count
	Places      bool     // keep what Object.Place needs, which takes memory

	Seed       string // of a chart's random values, instead of the add-on's token; may be empty
	Generation source.Generation
	Trace      *Trace // Render fills it, unless it is nil
}

// Trace describes the render of a chart. It contains secrets.
type Trace struct {
	Digest    string          // of the chart's files
	Values    map[string]any  // that the add-on and the environment set
	Results   []source.Result // of random functions
	HasLookup bool            // the chart looks up a Secret
}

// Render returns the objects of an add-on in the order in which they are applied, with
// labels and namespaces. Errors have file and line and contain no secret; those of several
// manifests are joined. With Places, the objects of the valid manifests are returned too.
func Render(in Input) ([]Object, error) {
	r := &renderer{Input: in}
	objects, err := r.render()
	if _, isUnresolved := errors.AsType[*unresolved.Value](err); err == nil || !r.readSecret || isUnresolved {
		return objects, err
	}
	// The error can quote a secret in any encoding. Without the secrets it can't.
	masked := &renderer{Input: in, maskSecrets: true}
	if _, maskedErr := masked.render(); maskedErr != nil {
		return objects, maskedErr
	}
	at := regexp.MustCompile(`^` + regexp.QuoteMeta(in.Addon.Dir) + `(/[^\s:]+(:\d+)*)?`).FindString(err.Error())
	return objects, hint.With(fmt.Errorf("%s: this fails because of the value of a token", at), `put it in quotes: {{ token "%s/name" | quote }}`, in.Addon.Name)
}

type renderer struct {
	Input
	templates     *template.Template
	manifests     []string          // paths in the folder, sorted
	sources       map[string]string // their texts, and those of partials
	texts         map[*byte]place   // see textPlaces
	mirrored      []string          // images that templates read, already mapped by Mirror
	warning       error             // about the chart's values
	valuesOfChart map[string]any
	depth         int // of includes
	readSecret    bool
	maskSecrets   bool // replace secrets
}

func (r *renderer) render() ([]Object, error) {
	if err := r.parse(); err != nil {
		return nil, err
	}
	var objects []Object
	var errs []error
	for _, file := range r.manifests {
		out, err := r.execute(file)
		if err == nil {
			var found []Object
			found, err = r.Addon.parseDocuments(out, r.Places)
			objects = append(objects, found...)
		}
		errs = append(errs, err)
	}
	upstream, err := r.upstream()
	objects = append(objects, upstream...)
	if err = errors.Join(append(errs, err)...); err == nil {
		if err := r.checkUnresolved(objects); err != nil {
			return nil, err
		}
	}
	if err != nil && !r.Places {
		return nil, err
	}
	if finishErr := r.finish(&objects); finishErr != nil {
		return nil, errors.Join(err, finishErr)
	}
	return objects, err
}

// parse reads the partials, the manifests and the template of a chart's values.
func (r *renderer) parse() error {
	r.sources = make(map[string]string)
	r.templates = template.New("").Option("missingkey=error").Funcs(pureFuncs()).Funcs(template.FuncMap{
		"token": r.token, "public": r.public, "output": r.output, "image": r.image, "file": r.file, "glob": r.glob, "include": r.include,
	})
	if err := r.parseFolder(templates.Partials, "partials", "templates/partials"); err != nil {
		return err
	}
	if err := r.parseFolder(r.Addon.files, manifestsDir, r.Addon.Dir+"/"+manifestsDir); err != nil {
		return err
	}
	if r.Addon.Upstream.isTemplate() {
		name := path.Clean(r.Addon.Upstream.Values)
		if err := r.parseFile(r.Addon.files, name, r.Addon.Dir+"/"+name); err != nil {
			return err
		}
	}
	r.texts = textPlaces(r.templates, r.sources)
	return nil
}

func (r *renderer) parseFile(files fs.FS, name, shown string) error {
	text, err := fs.ReadFile(files, name)
	if err != nil {
		return fmt.Errorf("reading %s: %w", shown, err)
	}
	if _, err := r.templates.New(shown).Parse(string(text)); err != nil {
		return templateError(err)
	}
	r.sources[shown] = string(text)
	return nil
}

// parseFolder parses all templates in a folder. Those whose names begin with _ only define
// templates.
func (r *renderer) parseFolder(files fs.FS, root, display string) error {
	err := fs.WalkDir(files, root, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasPrefix(d.Name(), ".") {
			return err
		}
		shown := display + strings.TrimPrefix(name, root)
		if strings.HasPrefix(d.Name(), "_") || root != manifestsDir {
			return r.parseFile(files, name, shown)
		}
		if ext := path.Ext(name); ext != ".yaml" && ext != ".yml" {
			return fmt.Errorf("%s: manifests are .yaml files, and the names of partials begin with _", shown)
		}
		r.manifests = append(r.manifests, shown)
		return r.parseFile(files, name, shown)
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil // an add-on may have hooks only
	}
	return err
}

func (r *renderer) execute(name string) (*tracker, error) {
	out := &tracker{limited: limited{new(bytes.Buffer)}, texts: r.texts, now: place{name, 1}}
	data := r.Addon.templateData(r.Environment, r.Values, r.Site)
	data.Neighbours = r.Neighbours
	err := r.templates.ExecuteTemplate(out, name, data)
	switch {
	case errors.Is(err, errNoValue):
		return nil, out.now.errorf("%v", err)
	case errors.Is(err, errTooLong):
		return nil, place{file: name}.errorf("%v", err)
	case err != nil:
		explained := templateError(err)
		if !strings.HasPrefix(explained.Error(), name+":") { // it is in a template that this one calls
			explained = place{name, out.now.line}.errorf("%v", explained)
		}
		return nil, hint.With(explained, "%s", missingHint(err, r.Values))
	}
	return out, nil
}

const secretMask = "(secret)"

var notSpace = regexp.MustCompile(`\S+`)

func (r *renderer) token(id string) (string, error) {
	if strings.HasPrefix(id, Environment+"/") && id != EnvironmentStore && id != EnvironmentBackups {
		return "", hint.With(fmt.Errorf("add-ons can't read the environment's token %s", id),
			"give the add-on a token of kind cert with `ca: %s`; {{ public %q }} is the certificate to verify it", EnvironmentCA, EnvironmentCA)
	}
	if err := r.checkTokenID(id); err != nil {
		return "", err
	}
	return r.secret(id)
}

func (r *renderer) secret(id string) (string, error) {
	value, ok := r.Tokens.Secret(id)
	if !ok {
		return "", r.unknownToken(id)
	}
	r.readSecret = true
	if r.maskSecrets {
		return notSpace.ReplaceAllString(value.RevealString(), secretMask), nil
	}
	return value.RevealString(), nil
}

func (r *renderer) public(id string) (string, error) {
	if err := r.checkTokenID(id); err != nil {
		return "", err
	}
	text, ok := r.Tokens.Public(id)
	if !ok {
		return "", r.unknownToken(id)
	}
	if text == "" {
		return "", fmt.Errorf("token %s has no public half", id)
	}
	return text, nil
}

func (r *renderer) checkTokenID(id string) error {
	owner, name, ok := strings.Cut(id, "/")
	switch {
	case id == EnvironmentCA || id == EnvironmentBackups || id == EnvironmentStore && r.Site.Store.Key:
		return nil
	case id == EnvironmentStore:
		return hint.With(errors.New("this environment's store has no key for pods"), "test it with {{ if .Environment.Store.Key }}")
	case !ok || owner == "" || name == "" || strings.Contains(name, "/"):
		return hint.With(fmt.Errorf("%q is not a token", id), "write add-on and name: %s/%s", r.Addon.Name, id)
	case owner == Environment || owner == r.Addon.Name && !slices.ContainsFunc(r.Addon.Tokens, func(t Token) bool { return t.Name == name }):
		return r.unknownToken(id)
	case owner != r.Addon.Name && !slices.Contains(r.Addon.Needs, owner):
		return hint.With(fmt.Errorf("token %s belongs to %s, which %s does not need", id, owner, r.Addon.Name),
			"list %s under needs in %s/%s", owner, r.Addon.Dir, MetadataFile)
	}
	return nil
}

func (r *renderer) unknownToken(id string) error {
	var known []string
	for _, t := range r.Addon.Tokens {
		known = append(known, r.Addon.Name+"/"+t.Name)
	}
	return hint.With(fmt.Errorf("there is no token %s", id), "%s", strictyaml.Nearest(id, known))
}

func (r *renderer) image(key string) (string, error) {
	ref, ok := r.Addon.Images[key]
	if !ok {
		return "", hint.With(fmt.Errorf("there is no image %q in %s", key, MetadataFile), "%s", suggest(key, r.Addon.Images))
	}
	ref = Mirror(ref, r.Images)
	r.mirrored = append(r.mirrored, ref)
	return ref, nil
}

func (r *renderer) file(name string) (string, error) {
	data, err := fs.ReadFile(r.Addon.files, path.Join(filesDir, name))
	if !fs.ValidPath(name) || err != nil {
		return "", fmt.Errorf("there is no file %s", path.Join(r.Addon.Dir, filesDir, name))
	}
	return string(data), nil
}

// glob returns names below files/, sorted. It is an error if none matches.
func (r *renderer) glob(pattern string) ([]string, error) {
	matches, err := fs.Glob(r.Addon.files, path.Join(filesDir, pattern))
	if err != nil || len(matches) == 0 {
		return nil, fmt.Errorf("no file matches %s", path.Join(r.Addon.Dir, filesDir, pattern))
	}
	for i := range matches {
		matches[i] = strings.TrimPrefix(matches[i], filesDir+"/")
	}
	slices.Sort(matches)
	return matches, nil
}

const maxIncludes = 100

func (r *renderer) include(name string, data any) (string, error) {
	if r.depth++; r.depth > maxIncludes {
		return "", fmt.Errorf("templates include each other more than %d deep", maxIncludes)
	}
	defer func() { r.depth-- }()
	if r.templates.Lookup(name) == nil {
		var defined []string
		for _, t := range r.templates.Templates() {
			defined = append(defined, t.Name())
		}
		return "", hint.With(fmt.Errorf("there is no template %q", name), "%s", strictyaml.Nearest(name, defined))
	}
	var b bytes.Buffer
	if err := r.templates.ExecuteTemplate(&limited{Buffer: &b}, name, data); err != nil {
		return "", includedError(err)
	}
	return b.String(), nil
}

var (
	templatePlace = regexp.MustCompile(`(?s)^template: ([^:]+:\d+(?::\d+)?): (?:executing ".*?" at <.*?>: )?(.*)$`)
	callPrefix    = regexp.MustCompile(`^(?:error calling \w+: )+`)
	missingKey    = regexp.MustCompile(`map has no entry for key "(.*)"`)
)

// includeError is an error in an included template.
type includeError struct{ where, text, hint string }

func (e *includeError) Error() string { return fmt.Sprintf("%s (%s)", e.text, e.where) }

// includedError turns an error of ExecuteTemplate into an includeError; the innermost counts.
func includedError(err error) error {
	var inner *includeError
	if errors.As(err, &inner) {
		return inner
	}
	if m := templatePlace.FindStringSubmatch(err.Error()); m != nil {
		return &includeError{where: m[1], text: callPrefix.ReplaceAllString(m[2], ""), hint: hint.Of(err)}
	}
	return err
}

// templateError writes an error of text/template as "file:line:column: cause".
func templateError(err error) error {
	m := templatePlace.FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}
	var inner *includeError
	if errors.As(err, &inner) {
		return hint.With(fmt.Errorf("%s: %w", m[1], inner), "%s", inner.hint)
	}
	return hint.With(fmt.Errorf("%s: %s", m[1], callPrefix.ReplaceAllString(m[2], "")), "%s", hint.Of(err))
}

// missingHint suggests a value with a similar name if a template reads an unknown one.
func missingHint(err error, values map[string]any) string {
	if advice := hint.Of(err); advice != "" {
		return advice
	}
	m := missingKey.FindStringSubmatch(err.Error())
	if m != nil && strings.Contains(err.Error(), "<.Values."+m[1]+">") {
		return suggest(m[1], values)
	}
	return ""
}
