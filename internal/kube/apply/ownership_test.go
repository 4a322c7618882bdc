// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
)

// TestOthers is about the objects and the fields of other managers.
func TestOthers(t *testing.T) {
	t.Parallel()
	kubeconfig := testKubeconfig(t)
	for name, run := range map[string]func(*testing.T, *kube.Cluster){
		"other writers":                 otherWriters,
		"an extended field changes":     extendedThenChanged,
		"a program's state is at risk":  programStateAtRisk,
		"an adoption takes the fields":  adoptionTakesFields,
		"an adoption with a loss":       adoptionWithLoss,
		"an equal object appears":       equalObjectAppears,
		"a second edit of a Secret":     secondEditOfSecret,
		"namespaces and their accounts": namespacesAndAccounts,
		"definitions":                   definitionsOfOthers,
	} {
		t.Run(name, func(t *testing.T) { run(t, connect(t, kubeconfig)) })
	}
}

// createAs creates an object without its labels.
func createAs(t *testing.T, c *kube.Cluster, u *unstructured.Unstructured, manager string, isServerSide bool) {
	t.Helper()
	u = u.DeepCopy()
	u.SetLabels(nil)
	client := c.Objects(mustResource(t, c, kube.RefOf(u)), u.GetNamespace())
	var err error
	if isServerSide {
		_, err = client.Apply(t.Context(), u.GetName(), u, metav1.ApplyOptions{FieldManager: manager})
	} else {
		_, err = client.Create(t.Context(), u, metav1.CreateOptions{FieldManager: manager})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// adoptionTakesFields proves that an adoption changes only the label, and that fields can then be changed and removed.
func adoptionTakesFields(t *testing.T, c *kube.Cluster) {
	const probe = "        livenessProbe: {httpGet: {port: 8080}}\n"
	text := small + probe + "---\n" + strings.SplitN(fixed, "\n---\n", 2)[1] + `---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: NS}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`
	later := strings.NewReplacer(probe, "", "web:1.0", "web:2.0", `, "a.conf": "x"`, "", ", other: battery-staple", "")
	for i, by := range []struct {
		manager      string
		isServerSide bool
	}{{"kubectl-client-side-apply", false}, {"kubectl", true}, {"helm", false}, {"helm", true}, {"deployer", false}} {
		namespace := fmt.Sprint("adoption-", i)
		objs := parse(t, namespace, text)
		for _, u := range objs {
			createAs(t, c, u, by.manager, by.isServerSide)
		}
		changes := mustApply(t, c, objs).Changes()
		for _, change := range changes {
			if change.Risk != converge.Adopting || change.Note != "exists already, managed by "+by.manager ||
				len(change.Fields) > 1 {
				t.Errorf("%v: %+v", by, change)
			}
		}
		if len(changes) != len(objs)-1 || mustGet(t, c, web(namespace)).GetGeneration() != 1 {
			t.Errorf("%v: %d changes, or the Deployment has another spec", by, len(changes))
		}
		settled(t, c, objs, Options{})
		objs = parse(t, namespace, later.Replace(text))
		p := mustApply(t, c, objs)
		if err := new(converge.Gate).Check(p.Changes()); err != nil {
			t.Errorf("%v: %v", by, err)
		}
		for _, want := range []string{`data["a.conf"]: x -> `, "data.other: (secret) -> ", "web:2.0", "livenessProbe"} {
			if !strings.Contains(lines(p), want) {
				t.Errorf("%v: no %s in\n%s", by, want, lines(p))
			}
		}
		settled(t, c, objs, Options{})
	}
}

func adoptionWithLoss(t *testing.T, c *kube.Cluster) {
	secretWith := func(fields string) []*unstructured.Unstructured {
		return parse(t, "", manifestOf("password", aSecret+", "+fields))
	}
	createAs(t, c, secretWith("stringData: {a: theirs}")[0], "helm", false)
	for _, fields := range []string{"stringData: {a: ours}", `data: {a: ""}`, "data: {}", "type: example.org/other"} {
		p, err := NewPlan(t.Context(), c, secretWith(fields), Options{Replace: always})
		if err != nil {
			t.Fatal(err)
		}
		if change := onlyChange(t, p); !change.IsDestructive() || !change.Adopts {
			t.Errorf("%s: %+v", fields, change)
		}
	}
	_, err := NewPlan(t.Context(), c, secretWith("type: example.org/other"), Options{})
	if !strings.Contains(hint.Of(err), "--adopt") {
		t.Errorf("error %v", err)
	}
	objs, ignore := secretWith("stringData: {a: ours}"), ignoreOf("data.a")
	if change := onlyChange(t, mustApplyWith(t, c, objs, ignore)); change.Risk != converge.Adopting {
		t.Errorf("with a rule: %+v", change)
	}
	if change := onlyChange(t, mustPlan(t, c, objs)); !change.IsDestructive() || !change.Adopts {
		t.Errorf("a field that Helm still manages: %+v", change)
	}
}

func equalObjectAppears(t *testing.T, c *kube.Cluster) {
	objs := parse(t, "", manifestOf("appears", anAccount))
	p := mustPlan(t, c, objs)
	createAs(t, c, objs[0], "kubectl-create", false)
	err := p.Apply(t.Context())
	if labels := mustGet(t, c, kube.RefOf(objs[0])).GetLabels(); !errors.Is(err, converge.ErrStale) || len(labels) > 0 {
		t.Errorf("error %v, labels %v", err, labels)
	}
}

func secondEditOfSecret(t *testing.T, c *kube.Cluster) {
	objs := parse(t, "", manifestOf("twice", aSecret+", stringData: {a: x}"))
	r := kube.RefOf(objs[0])
	mustApply(t, c, objs)
	setFields(t, c, r, "kubectl-edit", "stringData: {a: first}")
	shown := mustPlan(t, c, objs)
	isCovered := func() bool { return len(converge.Uncovered(shown.Changes(), mustPlan(t, c, objs).Changes())) == 0 }
	setFields(t, c, r, "server", "stringData: {own: x}, metadata: {annotations: {seen: now}}")
	if !isCovered() {
		t.Error("a program's own fields make the plan stale")
	}
	setFields(t, c, r, "kubectl-edit", "stringData: {a: second}")
	if isCovered() || !errors.Is(shown.Apply(t.Context()), converge.ErrStale) {
		t.Error("the second edit isn't noticed")
	}
}

func namespacesAndAccounts(t *testing.T, c *kube.Cluster) {
	const text = `{apiVersion: v1, kind: Namespace, metadata: {name: NS, labels: {clusterup.dev/environment: test, a: b}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: NS}, automountServiceAccountToken: false}`
	const account = "{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: NS}}"
	objs := parse(t, "ours", text)
	shown := mustPlan(t, c, objs)
	mustApply(t, c, objs[:1])
	createAs(t, c, parse(t, "ours", account)[0], "kube-controller-manager", false)
	if other := converge.Uncovered(shown.Changes(), mustApply(t, c, objs).Changes()); len(other) > 0 {
		t.Errorf("in an own namespace: %+v", other)
	}
	settled(t, c, objs, Options{})

	objs = parse(t, "theirs", text)
	createAs(t, c, objs[0], "kubectl-create", false)
	createAs(t, c, parse(t, "theirs", account)[0], "kube-controller-manager", false)
	p := mustApply(t, c, objs)
	const want = "[Namespace theirs exists already and is used as it is; not applied: metadata.labels.a]"
	if change := onlyChange(t, p); !change.IsAdopting() || fmt.Sprint(p.Notices()) != want {
		t.Errorf("in a namespace of others: %+v, %q", change, p.Notices())
	}
	settled(t, c, objs, Options{})
}

// definitionsOfOthers proves what becomes of a live definition, as one of others and as an own one.
func definitionsOfOthers(t *testing.T, c *kube.Cluster) {
	const size, retry = "size: {type: integer}", "retry: {type: string}"
	const second = "  - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}\n"
	definition := func(group, release, fields, versions string) []*unstructured.Unstructured {
		text := kind(group+".clusterup.dev", "{rules: {type: array, items: {type: object, properties: {"+fields+"}}}}", "{}")
		objs := parse(t, "default", strings.Replace(text, "  versions:\n", "  versions:\n"+versions, 1))[2:3]
		objs[0].SetAnnotations(map[string]string{"example.org/bundle-version": release})
		return objs
	}
	for name, test := range map[string]struct {
		release, fields, versions string
		isUsed                    bool
		loss                      string
	}{
		"superset": {"v1.4.0", size + ", " + retry, "", true, "spec.rules[].retry of its custom resources"},
		"versions": {"v1.4.0", size, second, true, "version v2 of its custom resources"},
		"newer":    {"v1.10.0", size, "", true, "the schema of v1.10.0 (a downgrade to v1.4.0)"},
		"older":    {"v1.3.0", size, "", false, ""},
		"subset":   {"v1.4.0", "", "", false, ""},
		"retyped":  {"v1.4.0", "size: {type: string}", "", false, "spec.rules[].size of its custom resources"},
	} {
		mustApply(t, c, definition("own-"+name, test.release, test.fields, test.versions))
		change := onlyChange(t, mustPlan(t, c, definition("own-"+name, "v1.4.0", size, "")))
		if change.IsAdopting() || change.Loss != test.loss || change.IsDestructive() != (test.loss != "") {
			t.Errorf("%s, own: %+v", name, change)
		}
		settled(t, c, definition("own-"+name, "v1.4.0", size, ""), ignoreOf("spec", "metadata.annotations")) // the hint
		createAs(t, c, definition(name, test.release, test.fields, test.versions)[0], "kubectl", true)
		objs := definition(name, "v1.4.0", size, "")
		if !test.isUsed {
			if change := onlyChange(t, mustApply(t, c, objs)); !change.IsAdopting() || change.Loss != test.loss {
				t.Errorf("%s, of others: %+v", name, change)
			}
		}
		settled(t, c, objs, Options{})
	}
}
