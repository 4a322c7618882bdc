// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"maps"
	"strings"
	"text/template"

	"github.com/Masterminds/sprig/v3"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/addon/source"
	"clusterup.dev/clusterup/internal/hint"
)

// HookCalls returns the hooks with the templates in their arguments expanded. The output of
// a template is parsed as YAML: "{{ .Values.shares }}" becomes a number and
// "{{ toJson .Values.holders }}" a list.
func (a *Addon) HookCalls(environment string, values map[string]any) ([]Hook, error) {
	e := expander{addon: a, environment: environment, values: values}
	hooks := make([]Hook, len(a.Hooks))
	for i, hook := range a.Hooks {
		hooks[i].Use = hook.Use
		hooks[i].With, _ = e.all(hook.With, field("hooks", i, "with")).(map[string]any)
	}
	return hooks, e.err
}

// ExpandRequests returns Requests with their templates expanded, as HookCalls does.
func (a *Addon) ExpandRequests(environment string, values map[string]any) (map[string]map[string]any, error) {
	e := expander{addon: a, environment: environment, values: values}
	requests := make(map[string]map[string]any, len(a.Requests))
	for owner, request := range a.Requests {
		requests[owner], _ = e.all(request, field("requests", owner)).(map[string]any)
	}
	return requests, e.err
}

// expander expands templates in addon.yaml, which see the values but no tokens, files or
// images. It keeps the first error.
type expander struct {
	addon       *Addon
	environment string
	values      map[string]any
	err         error
}

func (e *expander) all(node any, at []any) any {
	switch node := node.(type) {
	case map[string]any:
		out := make(map[string]any, len(node))
		for key, item := range node {
			out[key] = e.all(item, append(at[:len(at):len(at)], key))
		}
		return out
	case []any:
		out := make([]any, len(node))
		for i, item := range node {
			out[i] = e.all(item, append(at[:len(at):len(at)], i))
		}
		return out
	case string:
		if !strings.Contains(node, "{{") {
			return node
		}
		out, err := fromYAML(e.text(node, at))
		if err != nil && e.err == nil {
			e.err = e.addon.errorf(at, "the template's output is not YAML: %s", yamlMessage(err))
		}
		return out
	}
	return node
}

func (e *expander) texts(texts []string, at []any) []string {
	var out []string
	for i, text := range texts {
		out = append(out, e.text(text, append(at[:len(at):len(at)], i)))
	}
	return out
}

func (e *expander) text(text string, at []any) string {
	if e.err != nil || !strings.Contains(text, "{{") {
		return text
	}
	var out strings.Builder
	tmpl, err := template.New("x").Option("missingkey=error").Funcs(pureFuncs()).Parse(text)
	if err == nil {
		err = tmpl.Execute(&out, e.addon.templateData(e.environment, e.values, Site{}))
	}
	switch {
	case err != nil:
		message := err.Error()
		if m := templatePlace.FindStringSubmatch(message); m != nil {
			message = callPrefix.ReplaceAllString(m[2], "")
		}
		e.err = hint.With(e.addon.errorf(at, "%s", message), "%s", missingHint(err, e.values))
	case strings.Contains(out.String(), noValue):
		e.err = e.addon.errorf(at, "%v", errNoValue)
	}
	return out.String()
}

// templateData is what templates see.
type templateData struct {
	Values      map[string]any
	Environment struct {
		Name string
		Site
	}
	Addon      struct{ Name, Version string }
	Namespace  string
	Neighbours Neighbours
}

func (a *Addon) templateData(environment string, values map[string]any, site Site) templateData {
	copied, _ := normalise(values).(map[string]any) // templates can change maps
	d := templateData{Values: copied, Namespace: a.Namespace}
	d.Environment.Name, d.Environment.Site = environment, site
	d.Addon.Name, d.Addon.Version = a.Name, a.Version
	return d
}

// pureFuncs are sprig's functions whose result depends only on their arguments, and a few
// for YAML and JSON.
func pureFuncs() template.FuncMap {
	funcs := sprig.HermeticTxtFuncMap()
	for _, name := range []string{
		"ago", "toDate", "mustToDate", "must_date_modify", "mustDateModify", "durationRound", "unixEpoch", // clock, time zone
		"osBase", "osClean", "osDir", "osExt", "osIsAbs", // operating system
		"shuffle", "randInt", "bcrypt", "htpasswd", "encryptAES", "decryptAES", "derivePassword", // random
		"genPrivateKey", "buildCustomCert", "genCA", "genCAWithKey", "genSelfSignedCert",
		"genSelfSignedCertWithKey", "genSignedCert", "genSignedCertWithKey",
	} {
		delete(funcs, name)
	}
	maps.Copy(funcs, source.SortedFuncs())
	funcs["toJson"], funcs["fromYaml"] = funcs["mustToRawJson"], fromYAML // without escaping <, > and &
	funcs["toYaml"] = func(value any) (string, error) {
		out, err := yaml.Marshal(value)
		return strings.TrimSuffix(string(out), "\n"), err
	}
	return funcs
}

func fromYAML(text string) (any, error) {
	var out any
	if err := yaml.UnmarshalStrict([]byte(text), &out); err != nil {
		return nil, err
	}
	return normalise(out), nil
}
