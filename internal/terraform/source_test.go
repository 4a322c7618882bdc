// SPDX-License-Identifier: Apache-2.0

package terraform_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"clusterup.dev/clusterup/internal/terraform"
)

// TestSource proves that a module of the user's own, with another one beside it, is planned, applied, changed and destroyed
// where it is, and that its outputs keep their types and whether they are sensitive.
func TestSource(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	dir := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	write("names/main.tf", `output "prefix" { value = "beside" }`)
	write("infra/main.tf", `
variable "count_of" { type = number }
variable "tags" { type = map(string) }
module "names" { source = "../names" }
resource "terraform_data" "one" { input = var.tags }
output "zones" { value = [for i in range(var.count_of) : "${module.names.prefix}-${i}"] }
output "password" {
  value     = "hunter2"
  sensitive = true
}`)
	c := p.config(map[string]any{"count_of": 2, "tags": map[string]any{"team": "${not a template}"}})
	c.Module, c.Source = nil, &terraform.Source{Address: filepath.Join(dir, "infra")}
	tf := terraform.New(c)
	apply(t, tf)
	ctx, said := listen(t.Context())
	if again, err := tf.Plan(ctx); err != nil || again.File != "" || strings.Contains(said(), "preparing") {
		t.Errorf("after apply: %+v, %v, %s", again.Changes, err, said())
	}
	outputs, err := tf.Outputs(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for name, output := range outputs {
		var compact bytes.Buffer
		if err := json.Compact(&compact, output.Value); err != nil {
			t.Fatal(err)
		}
		outputs[name] = terraform.Output{Value: compact.Bytes(), Sensitive: output.Sensitive}
	}
	want := map[string]terraform.Output{"zones": {Value: []byte(`["beside-0","beside-1"]`)}, "password": {Value: []byte(`"hunter2"`), Sensitive: true}}
	if diff := cmp.Diff(want, outputs); diff != "" {
		t.Error(diff)
	}
	write("names/main.tf", `output "prefix" { value = "new" }`+"\n"+`module "more" { source = "./more" }`)
	write("names/more/main.tf", `resource "terraform_data" "more" {}`)
	apply(t, tf)
	if left, _ := filepath.Glob(filepath.Join(dir, "infra", "*")); len(left) != 1 {
		t.Errorf("something was written beside the user's module: %s", left)
	}
	c.Vars["nodez"] = 1
	if _, err := terraform.New(c).Plan(t.Context()); err == nil || !strings.Contains(err.Error(), "nodez") {
		t.Errorf("an unknown variable: %v", err)
	}
	delete(c.Vars, "nodez")
	if err := destroy(t.Context(), tf); err != nil {
		t.Fatal(err)
	}
}
