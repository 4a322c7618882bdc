// SPDX-License-Identifier: Apache-2.0

// Package source renders Helm charts and kustomizations from files in memory: without a
// cluster, a network, plugins or anything else of the machine.
package source

import (
	"bytes"
	"context"
	"crypto"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"log"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"helm.sh/helm/v4/pkg/chart/common"
	commonutil "helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	"helm.sh/helm/v4/pkg/ignore"

	"clusterup.dev/clusterup/internal/addon/schema"
	"clusterup.dev/clusterup/internal/hint"
)

// Chart is a Helm chart and all that its manifests depend on.
type Chart struct {
	Files     map[string][]byte // by their names inside the chart
	Dir       string            // the chart in errors: "addons/demo/chart"
	Release   string
	Namespace string
	Values    map[string]any
	APIs      []string // API versions that the cluster serves beside those of Kubernetes
	Secret    string   // that random values are derived from; a placeholder begins with <
	IsFake    bool     // other random values, with the same certificates

	Generation Generation
}

// Document is what one file of the chart renders to: YAML or white space.
type Document struct {
	File  string // in errors
	Text  string
	IsCRD bool // from crds/: not a template, so lines are those of the file
}

// Helm logs warnings that can contain values. Nothing else here uses the standard logger.
var discardLog = sync.OnceFunc(func() { log.SetOutput(io.Discard) })

// Rendered is what a chart renders to.
type Rendered struct {
	Documents []Document
	IsRandom  bool     // it calls functions whose results depend on Chart.Secret
	Results   []Result // of these calls
	HasLookup bool     // it looks up a Secret
	Timed     []string // functions that it calls and whose results depend on the time
}

// Render renders the chart as `helm template` does. In a second render it is another time, so
// that what differs depends on it. Errors can contain values.
func (c Chart) Render(isSecond bool) (r Rendered, err error) {
	discardLog()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s: Helm panicked: %v", c.Dir, p)
		}
	}()
	f := &funcs{random: random{secret: c.Secret, isFake: c.IsFake, keys: make(map[string]crypto.Signer)}, isSecond: isSecond, timed: make(map[string]bool)}
	f.Generation = c.Generation
	r.Documents, err = c.render(f)
	r.Results, r.HasLookup = f.results, f.hasLookup
	r.IsRandom, r.Timed = f.isUsed, slices.Sorted(maps.Keys(f.timed))
	return r, err
}

func (c Chart) render(f *funcs) ([]Document, error) {
	l, err := c.load()
	if err != nil {
		return nil, err
	}
	values, err := l.renderValues(c)
	if err != nil {
		return nil, err
	}
	markFiles(l.Chart)
	rendered, err := engine.Engine{CustomTemplateFuncs: f.funcMap()}.RenderWithContext(context.Background(), l.Chart, values) // it only computes
	if err != nil {
		return nil, l.explain(err)
	}
	var documents []Document
	for _, crd := range l.CRDObjects() {
		documents = append(documents, Document{File: l.file(path.Clean(crd.Filename)), Text: string(crd.File.Data), IsCRD: true})
	}
	for _, name := range slices.Sorted(maps.Keys(rendered)) {
		if path.Base(name) == "NOTES.txt" || strings.TrimSpace(rendered[name]) == "" {
			continue
		}
		documents = append(documents, Document{File: l.file(name), Text: rendered[name]})
	}
	slices.SortStableFunc(documents, func(a, b Document) int { return strings.Compare(a.File, b.File) })
	return documents, nil
}

// markFiles makes the templates tell which of them is executed.
func markFiles(chart *helmchart.Chart) {
	marked := make([]*common.File, len(chart.Templates)) // copies: the aliases of a subchart share its files
	for i, t := range chart.Templates {
		file := *t
		file.Data = fmt.Appendf(nil, "%s%s{{%s}}", fileMark(chart.ChartFullPath()+"/"+t.Name), t.Data, endFile)
		marked[i] = &file
	}
	chart.Templates = marked
	for _, sub := range chart.Dependencies() {
		markFiles(sub)
	}
}

func fileMark(name string) string { return fmt.Sprintf("{{%s %q}}", beginFile, name) }

// loaded is a chart with the folders of its subcharts, which Helm doesn't keep.
type loaded struct {
	*helmchart.Chart
	dir        string
	chartFiles map[*byte]string  // the folder of each Chart.yaml, by its content's address
	dirs       map[string]string // folders by Helm's name of a chart: "web/charts/db"
}

func (c Chart) load() (*loaded, error) {
	rules := ignore.Empty()
	if text, ok := c.Files[ignore.HelmIgnore]; ok {
		var err error
		if rules, err = ignore.Parse(bytes.NewReader(text)); err != nil {
			return nil, fmt.Errorf("%s: %s", path.Join(c.Dir, ignore.HelmIgnore), oneLine(err.Error()))
		}
	}
	rules.AddDefaults()
	l := &loaded{dir: c.Dir, chartFiles: make(map[*byte]string), dirs: make(map[string]string)}
	var files []*archive.BufferedFile
	for _, name := range slices.Sorted(maps.Keys(c.Files)) {
		if isIgnored(rules, name) {
			continue
		}
		text := bytes.Clone(c.Files[name])
		if path.Base(name) == "Chart.yaml" && len(text) > 0 {
			l.chartFiles[&text[0]] = path.Join(c.Dir, path.Dir(name))
		}
		files = append(files, &archive.BufferedFile{Name: name, Data: text})
	}
	var err error
	if l.Chart, err = loader.LoadFiles(files); err != nil {
		return nil, fmt.Errorf("%s: %s", c.Dir, oneLine(err.Error()))
	}
	l.findDirs(l.Chart)
	shown := path.Join(c.Dir, "Chart.yaml")
	switch constraint := l.Metadata.KubeVersion; {
	case l.Metadata.Type == "library":
		return nil, fmt.Errorf("%s: %s is a library chart, which has no manifests", shown, l.Name())
	case constraint != "" && !util.IsCompatibleRange(constraint, schema.KubeVersion):
		return nil, fmt.Errorf("%s: %s needs Kubernetes %s, and clusterup renders for %s", shown, l.Name(), constraint, schema.KubeVersion)
	}
	for _, d := range l.Metadata.Dependencies {
		if d != nil && !slices.ContainsFunc(l.Dependencies(), func(sub *helmchart.Chart) bool { return sub.Name() == d.Name }) {
			return nil, hint.With(fmt.Errorf("%s: %s %s is not in charts/", shown, d.Name, strings.TrimSpace(d.Version)),
				"clusterup fetches nothing: run `helm dependency build` in %s and keep the result", c.Dir)
		}
	}
	return l, nil
}

func isIgnored(rules *ignore.Rules, name string) bool {
	for at := name; at != "."; at = path.Dir(at) {
		if rules.Ignore(at, fileInfo{isDir: at != name}) {
			return true
		}
	}
	return false
}

// fileInfo is the part of a file's information that ignore rules read.
type fileInfo struct {
	fs.FileInfo
	isDir bool
}

func (i fileInfo) IsDir() bool { return i.isDir }

func (l *loaded) findDirs(chart *helmchart.Chart) {
	for _, f := range chart.Raw {
		if f.Name == "Chart.yaml" && len(f.Data) > 0 && l.chartFiles[&f.Data[0]] != "" { // packed charts have no folder
			l.dirs[chart.ChartFullPath()] = l.chartFiles[&f.Data[0]]
		}
	}
	for _, sub := range chart.Dependencies() {
		l.findDirs(sub)
	}
}

// renderValues returns what templates see.
func (l *loaded) renderValues(c Chart) (common.Values, error) {
	if err := util.ProcessDependencies(l.Chart, c.Values); err != nil {
		return nil, l.explain(err)
	}
	l.findDirs(l.Chart) // now with the aliases of dependencies
	capabilities := common.DefaultCapabilities.Copy()
	version, err := common.ParseKubeVersion(schema.KubeVersion)
	if err != nil {
		return nil, fmt.Errorf("parsing the Kubernetes version: %w", err)
	}
	capabilities.KubeVersion, capabilities.APIVersions = *version, append(schema.APIVersions(), c.APIs...)
	capabilities.HelmVersion.Version, capabilities.HelmVersion.KubeClientVersion = "v4.3.1", "v1.36" // the same in every build
	capabilities.HelmVersion.GoVersion, capabilities.HelmVersion.GitCommit, capabilities.HelmVersion.GitTreeState = "", "", ""
	release := common.ReleaseOptions{Name: c.Release, Namespace: c.Namespace, Revision: 1, IsInstall: true}
	all, err := commonutil.ToRenderValuesWithSchemaValidation(l.Chart, c.Values, release, capabilities, true)
	if err != nil {
		return nil, l.explain(err)
	}
	own, err := all.Table("Values")
	if err != nil {
		return nil, l.explain(err)
	}
	return all, l.validateValues(l.Chart, own.AsMap())
}

// validateValues checks the values of a chart and its subcharts with their schemas. Helm
// would fetch schemas that these refer to.
func (l *loaded) validateValues(chart *helmchart.Chart, values map[string]any) error {
	if len(chart.Schema) > 0 {
		file := l.file(chart.ChartFullPath() + "/values.schema.json")
		compiled, err := schema.CompileValues(file, chart.Schema)
		if err != nil {
			return err
		}
		text, err := json.Marshal(values) // converts Helm's own types
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		plain, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if err := compiled.Validate(plain); err != nil {
			_, problems, _ := strings.Cut(err.Error(), "\n")
			return hint.With(fmt.Errorf("%s: the values of %s: %s", file, chart.Name(), strings.TrimPrefix(oneLine(problems), "- ")),
				"correct the values of the add-on in the environment file, or in its values.yaml")
		}
	}
	for _, sub := range chart.Dependencies() {
		if own, ok := values[sub.Name()].(map[string]any); ok {
			if err := l.validateValues(sub, own); err != nil {
				return err
			}
		}
	}
	return nil
}

var (
	helmPlace    = regexp.MustCompile(`(?s)^(?:parse|execution) error (?:at|in) \((.+?)\): (.*)$`)
	placeLine    = regexp.MustCompile(`^\S+:\d+(?::\d+)?$`)
	callPrefix   = regexp.MustCompile(`^(?:error calling \w+: ?)+`)
	nilPointer   = regexp.MustCompile(`nil pointer evaluating interface \{\}\.(\w+)`)
	templateName = regexp.MustCompile(`[\w.-]+(?:/[\w.-]+)*/(?:templates|crds)/[\w./-]+`)
)

// explain turns an error of Helm's engine into one line: the file, the cause and, if that
// is in a template that the file includes, its place.
func (l *loaded) explain(err error) error {
	text, first, last := "", "", ""
	if m := helmPlace.FindStringSubmatch(err.Error()); m != nil {
		first, text = m[1], m[2]
	} else {
		for line := range strings.Lines(err.Error()) {
			switch line = strings.TrimSpace(line); {
			case line == "" || strings.HasPrefix(line, "executing "):
			case placeLine.MatchString(line):
				if last = line; first == "" {
					first = line
				}
			default:
				text = line
			}
		}
	}
	text = callPrefix.ReplaceAllString(templateName.ReplaceAllStringFunc(text, l.file), "")
	if last != first && last != "" {
		text += " (" + l.file(last) + ")"
	}
	if first == "" {
		return fmt.Errorf("%s: %s", l.dir, oneLine(text))
	}
	explained := fmt.Errorf("%s: %s", l.file(first), oneLine(text))
	if m := nilPointer.FindStringSubmatch(text); m != nil {
		return hint.With(explained, "the values lack the mapping that contains %s", m[1])
	}
	return explained
}

// file turns Helm's name of a template, "web/charts/db/templates/x.yaml", into its path. A line
// and column can follow it.
func (l *loaded) file(name string) string {
	if file, text, ok := strings.Cut(name, ":1:"); ok {
		column, _ := strconv.Atoi(text)
		name = fmt.Sprintf("%s:1:%d", file, column-len(fileMark(file)))
	}
	longest := ""
	for full := range l.dirs {
		if strings.HasPrefix(name, full+"/") && len(full) > len(longest) {
			longest = full
		}
	}
	if longest == "" {
		return name
	}
	return l.dirs[longest] + strings.TrimPrefix(name, longest)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
