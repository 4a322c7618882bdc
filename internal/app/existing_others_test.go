// SPDX-License-Identifier: Apache-2.0

package app

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
)

// patchCore changes an object of the core group in the add-ons' namespace, and returns it.
func (w *world) patchCore(t *testing.T, resource, name, manager, patch string) string {
	t.Helper()
	body, err := w.client.CoreV1().RESTClient().Patch(types.MergePatchType).Namespace(w.namespace()).Resource(resource).
		Name(name).Param("fieldManager", manager).Body([]byte(patch)).DoRaw(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// ignoreAsHinted writes the rule of a hint into the entry of the add-on demo.
func (w *world) ignoreAsHinted(t *testing.T, advice string) {
	t.Helper()
	_, rule, _ := strings.Cut(advice, "`ignore: ")
	rule, _, found := strings.Cut(rule, "`")
	w.writeEnvironment(t)
	path := "environments/" + w.name + ".yaml"
	text, err := os.ReadFile(filepath.Join(w.dir, path))
	if err != nil || !found {
		t.Fatalf("%v, hint %q", err, advice)
	}
	w.write(t, path, strings.Replace(string(text), "{name: demo,", "{name: demo, ignore: "+rule+",", 1))
}

// A program's key stays without a flag. A person's key is removed only with consent, and the hint keeps it.
func filledByPrograms(t *testing.T, w *world) {
	w.manifest(t, "demo", "keys", `{apiVersion: v1, kind: Secret, metadata: {name: keys}}`)
	w.mustRun(t)
	w.patchCore(t, "secrets", "keys", "app-server", `{"stringData":{"signing":"abc"}}`)
	w.mustRun(t)
	live := w.patchCore(t, "secrets", "keys", "kubectl-patch", `{"stringData":{"by.hand":"x"}}`)
	if !strings.Contains(live, "signing") {
		t.Fatal("the program's key is gone")
	}
	err := w.run(t, w.hold(t))
	if err == nil || !strings.Contains(hint.Of(err), "--allow-prune") {
		t.Fatalf("error %v", err)
	}
	w.ignoreAsHinted(t, hint.Of(err))
	w.mustRun(t)
	w.writeEnvironment(t)
	w.mustRun(t, allowPrune)
	live = w.patchCore(t, "secrets", "keys", "kubectl-patch", `{}`)
	if !strings.Contains(live, "signing") || strings.Contains(live, "by.hand") {
		t.Errorf("left is %s", live)
	}
}

// The hint of a conflict is a rule for the environment file, and a rule for no object is refused.
func ignoredByEnvironment(t *testing.T, w *world) {
	w.mustRun(t)
	w.patchCore(t, "configmaps", "settings", "tuner", `{"data":{"level":"tuned"}}`)
	_, conflict := w.look(t)
	w.ignoreAsHinted(t, hint.Of(conflict))
	w.mustRun(t)
	w.ignoreAsHinted(t, strings.Replace(hint.Of(conflict), "settings", "setings", 1))
	if _, err := w.look(t); err == nil || !strings.Contains(err.Error(), "add-on demo has no ConfigMap/setings") {
		t.Errorf("error %v", err)
	}
}

// An object that was there before is refused by name and adopted on request; its namespace is never written.
func adoptedOnRequest(t *testing.T, w *world) {
	core, byHand := w.client.CoreV1(), metav1.CreateOptions{FieldManager: "kubectl-create"}
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: w.namespace()}}
	namespace, err := core.Namespaces().Create(t.Context(), namespace, byHand)
	if err != nil {
		t.Fatal(err)
	}
	theirs := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "settings"}, Data: map[string]string{"level": "x"}}
	if _, err := core.ConfigMaps(w.namespace()).Create(t.Context(), theirs, byHand); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		err = w.run(t, w.hold(t), func(e converge.Event) { t.Errorf("%s ran", e.Step) })
		if err == nil || !strings.Contains(err.Error(), "/settings") || !strings.Contains(hint.Of(err), "--adopt") {
			t.Fatalf("error %v", err)
		}
	}
	w.mustRun(t, func(o *Options) { o.Adopt = converge.Selection{Names: []string{"ConfigMap/settings"}} })
	w.destroy(t, true)
	after, err := core.Namespaces().Get(t.Context(), w.namespace(), metav1.GetOptions{})
	if err != nil || after.ResourceVersion != namespace.ResourceVersion || w.has(t, "settings") {
		t.Errorf("%v: the namespace was written, or the adopted object is left", err)
	}
}

// An own object that a person replaced, or whose labels a person removed, is drift. One of Helm in its place isn't.
func replacedByHand(t *testing.T, w *world) {
	w.mustRun(t)
	replace := func(manager string) {
		client := w.client.CoreV1().ConfigMaps(w.namespace())
		if err := client.Delete(t.Context(), "settings", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		other := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "settings"}, Data: map[string]string{"a": "x"}}
		if _, err := client.Create(t.Context(), other, metav1.CreateOptions{FieldManager: manager}); err != nil {
			t.Fatal(err)
		}
	}
	replace("kubectl-replace")
	w.patchCore(t, "serviceaccounts", "robot", "kubectl-label", `{"metadata":{"labels":null}}`)
	w.mustRun(t)
	replace("helm")
	if err := w.run(t, w.hold(t)); !strings.Contains(hint.Of(err), "--adopt") {
		t.Errorf("error %v", err)
	}
}

// What an earlier add-on causes makes no run stale: the default account of its namespace, a default in its
// definition. Objects that its new mutating webhook is called for are known after it.
func changedByEarlierAddon(t *testing.T, w *world) {
	definition := strings.ReplaceAll(gauge, "NAME", w.name)
	object := "{apiVersion: " + w.name + ".example.com/v1, kind: Gauge, metadata: {name: one}}"
	w.addon(t, "later", "needs: [demo]")
	w.manifest(t, "demo", "gauges", definition)
	w.manifest(t, "later", "gauge", object)
	w.manifest(t, "later", "account",
		`{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, automountServiceAccountToken: false}`)
	w.addons = []string{"demo", "later"}
	w.writeEnvironment(t)
	w.mustRun(t)
	w.manifest(t, "demo", "gauges",
		strings.Replace(definition, "type: object,", "type: object, properties: {unit: {type: string, default: m}},", 1))
	w.manifest(t, "later", "gauge", strings.Replace(object, "kind: Gauge,", "kind: Gauge, unit: km,", 1))
	w.mustRun(t)
	w.manifest(t, "demo", "webhook", `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: gauges}
webhooks:
- name: gauges.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {url: "https://127.0.0.1:1"}
  rules: [{apiGroups: ["*"], apiVersions: [v1], resources: [gauges], operations: [UPDATE]}]`)
	if planned, err := w.look(t); !strings.Contains(lines(planned), `later/apply: <nil>, after "demo/apply"`) {
		t.Errorf("%v\n%s", err, lines(planned))
	}
}
