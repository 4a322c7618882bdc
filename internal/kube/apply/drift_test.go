// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"clusterup.dev/clusterup/internal/kube"
)

func ignoreNothing(kube.Ref) []string { return nil }

var inDriftAsWhole = regexp.MustCompile(`\[\d+\].*|\.(port|containerPort)$`)

// wantDrift proves that Drift names the same fields and managers as a plan. Of a list whose
// items have no owners of their own, it names the whole, and so of a port with another number. Secrets aren't watched.
func wantDrift(t *testing.T, c *kube.Cluster, objs []*unstructured.Unstructured, p *Plan, ignore func(kube.Ref) []string) {
	t.Helper()
	var want, got []string
	for _, change := range p.Changes() {
		if strings.HasPrefix(change.Subject.String(), "Secret ") {
			continue
		}
		for _, f := range change.Fields {
			want = append(want, fmt.Sprintf("%s: %s by %s", change.Subject.String(), inDriftAsWhole.ReplaceAllString(f.Path, ""), f.Manager))
		}
	}
	for _, o := range objs {
		if kube.RefOf(o).IsSecret() {
			continue
		}
		outline, err := Outline(o)
		if err != nil {
			t.Fatal(err)
		}
		found, err := Drift(t.Context(), outline, mustGet(t, c, kube.RefOf(o)), ignore)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range found {
			got = append(got, fmt.Sprintf("%s: %s by %s", kube.RefOf(o), f.Path, f.Manager))
		}
	}
	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(slices.Compact(want), got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("drift isn't what the plan has (-plan +drift):\n%s", diff)
	}
}

// TestDriftWithoutFields proves that a removed field is drift, also in a list, and a workload scaled to zero; that an
// ignored one isn't, and that the outline has no values.
func TestDriftWithoutFields(t *testing.T) {
	t.Parallel()
	c := connect(t, testKubeconfig(t))
	objs := parse(t, "", editable)
	mustApply(t, c, objs)
	for i, patch := range map[int]string{
		1: `{"spec":{"template":{"spec":{"containers":[{"name":"web","image":"web:2.0"}]}}}}`,
		3: `{"data":null,"metadata":{"labels":{"tier":null}}}`,
		5: `{"spec":{"selector":{"app":"other"}}}`,
		8: `{"spec":{"parts":null}}`,
	} {
		edit(t, c, kube.RefOf(objs[i]), "kubectl-edit", patch)
	}
	if _, err := c.Objects(mustResource(t, c, kube.RefOf(objs[1])), "edited").Patch(t.Context(), "web", types.MergePatchType, []byte(`{"spec":{"replicas":0}}`),
		metav1.PatchOptions{FieldManager: "kubectl"}, "scale"); err != nil { // the API server records no owner of a zero
		t.Fatal(err)
	}
	ignore := func(r kube.Ref) []string {
		if r.Kind == "Widget" {
			return []string{"spec.parts"}
		}
		return nil
	}
	p, err := NewPlan(t.Context(), c, objs, Options{Ignore: ignore})
	if err != nil || len(p.Changes()) != 3 {
		t.Fatalf("%v\n%s", err, lines(p))
	}
	wantDrift(t, c, objs, p, ignore)
	for _, o := range objs {
		outline, err := Outline(o)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := outline.MarshalJSON()
		for _, value := range []string{"fast", "correct-horse", "Y29ycmVjdC1ob3JzZQ", "info", "web:1.0"} {
			if strings.Contains(string(text), value) {
				t.Errorf("%s has a value", text)
			}
		}
	}
}
