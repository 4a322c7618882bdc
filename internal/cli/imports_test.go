// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "clusterup.dev/clusterup/"

// layers are the packages from the bottom up. A package may import what is in a lower
// layer, and what lies in the same folder as itself: those of one layer don't know
// each other. What is not listed belongs to the nearest folder above it that is.
var layers = [][]string{ //nolint:gochecknoglobals // a table
	{"internal/hint", "templates", "environments", "addons", "terraform"},
	{"internal/converge", "internal/fieldpath", "internal/kube/kinds", "internal/config/strictyaml"},
	{"internal/aws", "internal/store", "internal/status", "internal/files"},
	{"internal/secret"},
	{"internal/terraform", "internal/config", "internal/addon"},
	{"internal/release", "internal/snapshot", "internal/kube", "internal/localcluster"},
	{"internal/jobs", "internal/neighbours"},
	{"internal/checkout", "internal/generated", "internal/hook", "internal/deploy"},
	{"internal/hook/consul", "internal/hook/dns", "internal/hook/drift", "internal/hook/ingress", "internal/hook/vault"},
	{"internal/app"},
	{"internal/cli"},
	{"cmd/clusterup"},
}

// commandLine is all that the command line may use: what it knows of the engine, it
// knows through app.
var commandLine = []string{"internal/app", "internal/aws", "internal/converge", "internal/hint", "internal/status", "internal/localcluster"} //nolint:gochecknoglobals // a table

// TestImportsPointDown proves the picture in docs/architecture.md.
func TestImportsPointDown(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-json=ImportPath,Imports", "../../cmd/...", "../../internal/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	decoder := json.NewDecoder(bytes.NewReader(out))
	for {
		var pkg struct {
			ImportPath string
			Imports    []string
		}
		if err := decoder.Decode(&pkg); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimPrefix(pkg.ImportPath, module)
		own, at := place(t, name)
		for _, path := range pkg.Imports {
			imported, ok := strings.CutPrefix(path, module)
			if !ok {
				continue
			}
			folder, below := place(t, imported)
			if folder != own && below >= at {
				t.Errorf("%s imports %s, which is in no lower layer", name, imported)
			}
			if name == "internal/cli" && folder != own && !slices.Contains(commandLine, folder) {
				t.Errorf("%s imports %s: let internal/app offer what it needs", name, imported)
			}
		}
	}
}

// place finds the listed folder that a package belongs to, and its layer.
func place(t *testing.T, name string) (folder string, layer int) {
	t.Helper()
	for i, all := range layers {
		for _, one := range all {
			if (name == one || strings.HasPrefix(name, one+"/")) && len(one) > len(folder) {
				folder, layer = one, i
			}
		}
	}
	if folder == "" {
		t.Fatalf("%s is in no layer: add it to the table", name)
	}
	return folder, layer
}
