// SPDX-License-Identifier: Apache-2.0

package terraform_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/localcluster"
	"clusterup.dev/clusterup/internal/localcluster/provider"
	"clusterup.dev/clusterup/internal/terraform"
)

// ownModule returns the configuration for a module of the user's own, and a function that writes that module.
func (p *place) ownModule(t *testing.T) (c terraform.Config, write func(text string)) {
	t.Helper()
	dir := t.TempDir()
	c = p.config(nil)
	c.Module, c.Source = nil, &terraform.Source{Address: dir}
	return c, func(text string) {
		if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// risks returns "NAME ACTION RISK" for each change of a terraform_data.
func risks(t *testing.T, p terraform.Plan) (lines []string) {
	t.Helper()
	for _, c := range p.Changes {
		if c.IsDestructive() != (c.Loss != "") {
			t.Errorf("risk and loss disagree: %+v", c)
		}
		if _, name, found := strings.Cut(c.Subject.Name, "terraform_data."); found {
			lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %s", name, c.Action, c.Risk)))
		}
	}
	return lines
}

func byHand(t *testing.T, tf *terraform.Terraform, args ...string) {
	t.Helper()
	var errs strings.Builder
	if err := tf.Run(t.Context(), args, os.Stdin, io.Discard, &errs); err != nil {
		t.Fatal(err, errs.String())
	}
}

func TestEveryDeletionIsDestructive(t *testing.T) {
	t.Parallel()
	const both = `
resource "terraform_data" "updated" { input = local.n }
resource "terraform_data" "tainted" {}
resource "terraform_data" "counted" { count = local.n }
resource "terraform_data" "keyed" { for_each = toset(slice(["a", "b", "c"], 0, 2 * local.n - 1)) }
resource "terraform_data" "job" {
  count            = 1
  triggers_replace = local.n
}
resource "terraform_data" "jobs" { triggers_replace = sensitive("hunter${local.n}") }
resource "terraform_data" "early" {
  triggers_replace = local.n
  lifecycle { create_before_destroy = true }
}
`
	c, write := newPlace(t).ownModule(t)
	c.Replaceable = []string{"terraform_data.job", `module.cluster.terraform_data.keyed["c"]`, "terraform"}
	tf := terraform.New(c)
	write(both + `locals { n = 2 }
resource "terraform_data" "dropped" {}
resource "terraform_data" "forgotten" {}
resource "terraform_data" "old" {}`)
	apply(t, tf)
	byHand(t, tf, "taint", "module.cluster.terraform_data.tainted")
	write(both + `locals { n = 1 }
resource "terraform_data" "new" {}
moved {
  from = terraform_data.old
  to   = terraform_data.new
}
removed {
  from = terraform_data.forgotten
  lifecycle { destroy = false }
}`)
	planned := plan(t, tf)
	want := []string{
		"counted[1] delete destructive", "dropped delete destructive", "early replace destructive", "forgotten update",
		"job[0] replace", "jobs replace destructive", `keyed["b"] delete destructive`, `keyed["c"] delete`, "new update",
		"tainted replace destructive", "updated update",
	}
	if diff := cmp.Diff(want, risks(t, planned)); diff != "" {
		t.Error(diff)
	}
	if text := fmt.Sprint(planned.Changes); strings.Contains(text, "hunter") {
		t.Errorf("the plan has a sensitive value: %s", text)
	}
	c.Replaceable = []string{"terraform_data"}
	if got := fmt.Sprint(risks(t, plan(t, terraform.New(c)))); strings.Contains(got, "destructive") {
		t.Errorf("with a replaceable type: %s", got)
	}
}

// A replacement with create_before_destroy fails, and leaves the old object deposed and the new one tainted.
func TestADeposedObjectNeedsConsent(t *testing.T) {
	t.Parallel()
	const module = `resource "terraform_data" "a" {
  triggers_replace = %[1]q
  lifecycle { create_before_destroy = true }
  provisioner "local-exec" { command = %[1]q }
}`
	c, write := newPlace(t).ownModule(t)
	tf := terraform.New(c)
	write(fmt.Sprintf(module, "true"))
	apply(t, tf)
	write(fmt.Sprintf(module, "false"))
	if err := tf.Apply(t.Context(), plan(t, tf)); err == nil {
		t.Fatal("the provisioner succeeded")
	}
	if diff := cmp.Diff([]string{"a replace destructive", "a delete destructive"}, risks(t, plan(t, tf))); diff != "" {
		t.Error(diff)
	}
}

func TestPlansAreComparedByTheirValues(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	apply(t, p.terraform(t, "1", "true"))
	tf := p.terraform(t, "2", "true")
	shown := plan(t, tf)
	if more := converge.Uncovered(shown.Changes, plan(t, tf).Changes); len(more) > 0 {
		t.Errorf("the same plan differs in %+v", more)
	}
	other := plan(t, p.terraform(t, "3", "true"))
	if more := converge.Uncovered(shown.Changes, other.Changes); len(more) < 2 {
		t.Errorf("a plan with other values for both resources differs in %+v", more)
	}
	if tf.RemovePlans(); exists(shown.File) || !exists(other.File) {
		t.Error("RemovePlans removes other files than those of its own plans")
	}
}

// Reading a saved plan needs the provider, which for local nodes is in this process. No node is started.
func TestPlanOfLocalNodesIsRead(t *testing.T) {
	t.Parallel()
	c := newPlace(t).config(nil)
	c.Module = os.DirFS("../../terraform/local")
	c.Provider = &terraform.Provider{Address: provider.Address, New: func(report func(string)) tfprotov6.ProviderServer {
		return provider.New(localcluster.Config{}, report)
	}}
	changes := plan(t, terraform.New(c)).Changes
	if len(changes) == 0 || changes[0].Subject.Name != "clusterup_nodes.this" || changes[0].Action != converge.Create {
		t.Errorf("the plan is %+v", changes)
	}
}
