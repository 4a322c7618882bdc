// SPDX-License-Identifier: Apache-2.0

package app

import (
	"path/filepath"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/files"
)

// Secrets of other tools are refused with the file and the field that the user has written.
func TestUnresolvedValues(t *testing.T) {
	w := &world{dir: t.TempDir(), name: "test"}
	w.write(t, "web/Chart.yaml", "{apiVersion: v2, name: web, version: 1.0.0}")
	w.write(t, "web/templates/a.yaml",
		"{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {p: '{{ .Values.password }}'}}")
	w.write(t, "secrets.yaml", "password: ENC[AES256_GCM,data:cmVhbA==,iv:aXY=,tag:dGFn,type:str]")
	addons := filepath.Join(w.dir, "addons")
	chart := ChartSource{Chart: filepath.Join(w.dir, "web"), Values: filepath.Join(w.dir, "secrets.yaml")}
	made, err := MakeAddon(t.Context(), "web", addons, false, chart)
	if err == nil || !strings.Contains(err.Error(), "secrets.yaml: password is encrypted") ||
		files.Exists(made.Folder) {
		t.Fatalf("addon new: %v", err)
	}
	chart.Values = ""
	if _, err := MakeAddon(t.Context(), "web", addons, false, chart); err != nil {
		t.Fatal(err)
	}
	const reference = "{password: 'ref+sops://secrets.yaml#/password'}"
	for want, given := range map[string]struct{ variables, values string }{
		"value password of add-on web":              {"{}", reference},
		"spec.cluster.terraform.variables.password": {reference, "{}"},
	} {
		w.write(t, "test.yaml", `apiVersion: clusterup.dev/v1alpha1
kind: Environment
metadata: {name: test}
spec:
  development: true
  cluster: {terraform: {module: local, variables: `+given.variables+`}}
  operators: [{name: me, self: true}]
  addons: [{name: web, values: `+given.values+`}]
`)
		a, err := Open(Options{Environment: filepath.Join(w.dir, "test.yaml")})
		if err == nil {
			_, err = a.Render("")
		}
		if err == nil || !strings.Contains(err.Error(), "test.yaml:") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
