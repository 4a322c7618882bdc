// SPDX-License-Identifier: Apache-2.0

package app

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
)

const madeOfAChart = `apiVersion: clusterup.dev/v1alpha1
kind: Addon
name: shop
version: 1.2.0+b
description: 'A shop: with a chart'
source:
  chart: chart%s
  digest: sha256:52a3e0cba19fca90b89b912bcbb80b96c9ee4c01cad1725484d352b0557e0f56
  values: values.yaml
  hooks:
    Job/migrate: apply
    ServiceAccount/migrate: apply
replace:
  - Job/migrate
`

// A chart becomes the same add-on from wherever it is copied. Its hooks are decided, and
// nobody can change the copy unnoticed.
func TestAddonOfChart(t *testing.T) {
	dir := t.TempDir()
	server := chartServer(t, map[string][]byte{"1.2.0+b": packChart(t, dir, "1.2.0+b")})
	values := filepath.Join(dir, "my.yaml")
	if err := os.WriteFile(values, []byte("alert: '{{ $labels.pod }}'\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, from := range []ChartSource{
		{Chart: filepath.Join(dir, "shop.tgz")},
		{Chart: filepath.Join(dir, "shop")},
		{Chart: "shop", Repository: server, Version: "1.2.0+b"},
		{Chart: strings.Replace(server, "http://", "oci://", 1) + "/charts/shop", Version: "1.2.0+b"},
	} {
		from.Values = values
		folder := filepath.Join(t.TempDir(), "addons")
		created, err := MakeAddon(t.Context(), "shop", folder, false, from)
		if err != nil {
			t.Errorf("%s: %v", from.Chart, err)
			continue
		}
		text, err := os.ReadFile(filepath.Join(folder, "shop", "addon.yaml"))
		origin := from.origin()
		if origin != "" {
			origin = "\n  from: " + origin
		}
		if diff := cmp.Diff(fmt.Sprintf(madeOfAChart, origin), string(text)); err != nil || diff != "" || created.Lint.Failed() {
			t.Errorf("%s: %v, %+v\n%s", from.Chart, err, created.Lint.Findings, diff)
		}
		if err := os.WriteFile(filepath.Join(folder, "shop", "chart", "values.yaml"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		report, err := Lint(t.Context(), LintOptions{Dirs: []string{folder}})
		if err != nil || !report.Failed() || !strings.Contains(report.Findings[0].Message, "has been changed") {
			t.Errorf("changed: %v, %+v", err, report.Findings)
		}
	}
	values += ".gotmpl"
	if err := os.WriteFile(values, []byte(`{a: {{ token "shop/admin" }}, b: {{ token "shop/admin" }}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	created, err := MakeAddon(t.Context(), "shop", t.TempDir(), false, ChartSource{Chart: filepath.Join(dir, "shop"), Values: values})
	if err != nil || created.Lint.Failed() {
		t.Errorf("with a token: %v, %+v", err, created.Lint.Findings)
	}
	for want, from := range map[string]ChartSource{
		"it has: 1.2.0+b": {Chart: "shop", Repository: server, Version: "2.0.0"},
		"it has: ":        {Chart: "other", Repository: server},
	} {
		folder := t.TempDir()
		_, err := MakeAddon(t.Context(), "shop", folder, false, from)
		if left, _ := os.ReadDir(folder); hint.Of(err) != want || len(left) > 0 {
			t.Errorf("%v (%s), left %v", err, hint.Of(err), left)
		}
	}
}

// An add-on is updated to the newest version of its chart, and what that changes in environments
// is known before.
func TestUpdateAddon(t *testing.T) {
	packed := map[string][]byte{}
	for _, version := range []string{"1.9.0", "1.10.0", "1.11.0-rc1"} {
		packed[version] = packChart(t, t.TempDir(), version)
	}
	server := chartServer(t, packed)
	for _, from := range []ChartSource{
		{Chart: "shop", Repository: server, Version: "1.9.0"},
		{Chart: strings.Replace(server, "http://", "oci://", 1) + "/charts/shop", Version: "1.9.0"},
	} {
		t.Chdir(t.TempDir())
		if _, err := MakeAddon(t.Context(), "shop", "", false, from); err != nil {
			t.Fatal(err)
		}
		before, err := os.ReadFile("addons/shop/addon.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(
			writeFile("addons/shop", "addon.yaml", append(before, "# mine\n"...)),
			writeFile("environments", "some.yaml", []byte("apiVersion: clusterup.dev/v1alpha1\nkind: Environment\nmetadata: {name: some}\nspec:"+localWith+"    - name: shop\n")),
			writeFile("environments", "other.yaml", []byte("apiVersion: clusterup.dev/v1alpha1\nkind: Environment\nmetadata: {name: other}\nspec:"+localWith+"    - name: consul\n")),
		); err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]string{"shop": "other doesn't use it", "consul": "is a built-in add-on", "shpo": "there is no add-on"} {
			if _, err := UpdateAddon(t.Context(), name, []string{"other"}, nil, ChartSource{}); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v", name, err)
			}
		}
		update, err := UpdateAddon(t.Context(), "shop", nil, nil, ChartSource{})
		if err != nil {
			t.Fatal(err)
		}
		want := map[string][]converge.Change{"some": {{Subject: converge.Ref{Group: "batch", Kind: "Job", Namespace: "shop", Name: "migrate"}, Action: converge.Update, Fields: []converge.Field{
			{Path: "spec.template.spec.containers[name=a].image", Old: "example.org/a:1.9.0", New: "example.org/a:1.10.0"},
		}}}}
		if diff := cmp.Diff(want, update.Environments); diff != "" || update.From != "1.9.0" || update.To != "1.10.0" || update.Lint.Failed() {
			t.Errorf("%+v\n%s", update, diff)
		}
		if now, _ := os.ReadFile("addons/shop/addon.yaml"); !strings.Contains(string(now), "version: 1.9.0") {
			t.Error("it is written before it is applied")
		}
		if err := update.Apply(); err != nil {
			t.Fatal(err)
		}
		now, _ := os.ReadFile("addons/shop/addon.yaml")
		report, err := Lint(t.Context(), LintOptions{})
		if err != nil || report.Failed() || !strings.Contains(string(now), "version: 1.10.0") || !strings.HasSuffix(string(now), "# mine\n") {
			t.Errorf("%v, %+v\n%s", err, report.Findings, now)
		}
		if left, _ := os.ReadDir("addons"); len(left) != 1 {
			t.Errorf("%v are left", left)
		}
	}
}

// packChart writes a chart as a folder and as an archive, which it returns.
func packChart(t *testing.T, dir, version string) []byte {
	t.Helper()
	const hook = "apiVersion: %s\nkind: %s\nmetadata: {name: migrate, annotations: {helm.sh/hook: 'pre-install,pre-upgrade'}}\n"
	var packed bytes.Buffer
	zipped := gzip.NewWriter(&packed)
	files := tar.NewWriter(zipped)
	for _, file := range [][2]string{
		{"Chart.yaml", "apiVersion: v2\nname: shop\nversion: " + version + "\ndescription: 'A shop: with a chart'\n"},
		{"values.yaml", "a: 1\n"},
		{"templates/account.yaml", fmt.Sprintf(hook, "v1", "ServiceAccount")},
		{"templates/job.yaml", fmt.Sprintf(hook, "batch/v1", "Job") + "spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: 'example.org/a:{{ .Chart.Version | replace \"+\" \"_\" }}'}]}}}\n"},
	} {
		path := filepath.Join(dir, "shop", file[0])
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(file[1]), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := files.WriteHeader(&tar.Header{Name: "shop/" + file[0], Mode: 0o600, Size: int64(len(file[1]))}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(files, file[1]); err != nil {
			t.Fatal(err)
		}
	}
	if err := files.Close(); err != nil {
		t.Fatal(err)
	}
	if err := zipped.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "shop.tgz"), packed.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

// chartServer is a chart repository and an OCI registry with versions of the chart.
func chartServer(t *testing.T, versions map[string][]byte) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle("/v2/", registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	index := ""
	for version, packed := range versions {
		index += fmt.Sprintf("{version: %s, digest: %x, urls: [files/%s.tgz]}, ", version, sha256.Sum256(packed), version)
		mux.HandleFunc("/files/"+version+".tgz", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(packed) })
	}
	mux.HandleFunc("/index.yaml", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "entries: {shop: [%s]}", index) })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	for version, packed := range versions {
		image, err := mutate.AppendLayers(empty.Image, static.NewLayer(packed, "application/vnd.cncf.helm.chart.content.v1.tar+gzip"))
		if err != nil {
			t.Fatal(err)
		}
		tag, err := name.ParseReference(strings.TrimPrefix(server.URL, "http://") + "/charts/shop:" + strings.ReplaceAll(version, "+", "_"))
		if err != nil {
			t.Fatal(err)
		}
		if err := remote.Write(tag, image, remote.WithContext(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	return server.URL
}
