// SPDX-License-Identifier: Apache-2.0

package sequence

import (
	"fmt"
	"testing/fstest"
)

// addons are named like their namespaces. The other team has created the namespace shop, and the
// CustomResourceDefinition of blog. db is a chart that generates passwords.
var addons = []string{"shop", "blog", "db"}

// project is what the team has in its repository.
type project struct {
	values     map[string]int // by add-on
	isRemoved  map[string]bool
	hasReplica bool   // db generates another password first
	hasExtra   bool   // shop has another object
	movingIn   string // the add-on with the ConfigMap default/moving
	conflict   string // the kind of an object of the other team that shop has too; "" for none
}

const chartSecret = `{{ $old := (lookup "v1" "Secret" .Release.Namespace "db").data | default dict }}
apiVersion: v1
kind: Secret
metadata: {name: db}
data:
{{- if .Values.replica }}
  replica: {{ $old.replica | default (randAlphaNum 16 | b64enc) }}
{{- end }}
  password: {{ $old.password | default (randAlphaNum 16 | b64enc) }}
`

func widgetSpec(fields string) string {
	return `spec: {group: example.org, scope: Namespaced, names: {kind: Widget, plural: widgets},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {` + fields + `}}}}]}`
}

func manifest(kind, metadata, rest string) string {
	return fmt.Sprintf("apiVersion: v1\nkind: %s\nmetadata: {%s}\n%s\n", kind, metadata, rest)
}

// files returns the folder addons, and the list of spec.addons.
func (p project) files() (folder fstest.MapFS, list string) {
	folder = fstest.MapFS{}
	add := func(name, text string) { folder[name] = &fstest.MapFile{Data: []byte(text)} }
	more := map[string]string{
		"shop": "values: {v: 0, replica: false}\ntokens: [{name: admin, kind: password, length: 20}]",
		"blog": "values: {v: 0, replica: false}",
		"db":   "source: {chart: chart}",
	}
	for _, name := range addons {
		add(name+"/addon.yaml", fmt.Sprintf(
			"apiVersion: clusterup.dev/v1alpha1\nkind: Addon\nname: %s\nversion: 1.0.0\ndescription: A test\n%s\n", name, more[name]))
		if !p.isRemoved[name] {
			list += fmt.Sprintf("    - {name: %s, values: {v: %d, replica: %t}}\n", name, p.values[name], p.hasReplica)
		}
	}
	for _, templates := range []string{"shop/manifests", "blog/manifests", "db/chart/templates"} {
		add(templates+"/settings.yaml", manifest("ConfigMap", "name: settings", `data: {v: "{{ .Values.v }}"}`))
	}
	add("shop/manifests/admin.yaml", manifest("Secret", "name: admin", `stringData: {password: '{{ token "shop/admin" }}'}`))
	add("blog/manifests/keys.yaml", manifest("Secret", "name: keys", ""))
	add("blog/manifests/crd.yaml", "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\n"+
		"metadata: {name: widgets.example.org}\n"+widgetSpec("size: {type: string}"))
	add("db/chart/Chart.yaml", "{apiVersion: v2, name: db, version: 1.0.0}")
	add("db/chart/values.yaml", "{v: 0, replica: false}")
	add("db/chart/templates/db.yaml", chartSecret)

	owner := p.movingIn
	if p.isRemoved[owner] {
		owner = "shop"
	}
	add(owner+"/manifests/moving.yaml", manifest("ConfigMap", "name: moving, namespace: default", "data: {v: same}"))
	if p.hasExtra {
		add("shop/manifests/extra.yaml", manifest("ConfigMap", "name: extra", "data: {v: extra}"))
	}
	if p.conflict != "" {
		add("shop/manifests/taken.yaml", manifest(p.conflict, "name: taken", "data: {v: b3Vycw==}"))
	}
	return folder, list
}
