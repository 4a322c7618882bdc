// SPDX-License-Identifier: Apache-2.0

package app

import (
	"fmt"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"clusterup.dev/clusterup/internal/hint"
)

// A class is the default only while there is no other one, be it of another add-on or another team. Each run leaves
// nothing to do.
func defaultClass(t *testing.T, w *world) {
	const class = `{apiVersion: networking.k8s.io/v1, kind: IngressClass, spec: {controller: example.org/%s}, metadata: {
  name: %[1]s, annotations: {ingressclass.kubernetes.io/is-default-class: "{{ not .Neighbours.HaveDefault }}"}}}`
	classes := w.client.NetworkingV1().IngressClasses()
	expectDefault := func(want bool) (digest string) {
		t.Helper()
		w.mustRun(t)
		live, err := classes.Get(t.Context(), "first", metav1.GetOptions{})
		if err != nil || live.Annotations[networkingv1.AnnotationIsDefaultIngressClass] != fmt.Sprint(want) {
			t.Fatalf("it should be the default: %v; %v, %v", want, live.Annotations, err)
		}
		s := w.hold(t)
		defer s.Close()
		staged, err := s.staged(t.Context())
		if err != nil || staged.Parts[0].Neighbours.HaveDefault == want {
			t.Fatalf("the release doesn't record it: %v", err)
		}
		return staged.Digest
	}
	w.addons = []string{"demo", "second"}
	w.writeEnvironment(t)
	w.addon(t, "demo", "class: {kind: IngressClass, nameValue: name, defaultValue: default}")
	w.removeManifest(t, "demo", "admin")
	w.manifest(t, "demo", "class", fmt.Sprintf(class, "first"))
	w.addon(t, "second", "needs: [demo]")
	w.manifest(t, "second", "class", fmt.Sprintf(class, "second"))
	expectDefault(false)
	partial := w.hold(t)
	if planned, err := partial.Plan(t.Context(), "demo"); err != nil || lines(planned) != "" {
		t.Errorf("a plan without the second add-on: %v\n%s", err, lines(planned))
	}
	partial.Close()
	w.manifest(t, "second", "class", configMap("second"))
	alone := expectDefault(true)

	nginx := &networkingv1.IngressClass{ObjectMeta: metav1.ObjectMeta{Name: "nginx"}}
	nginx.Spec.Controller = "k8s.io/ingress-nginx"
	if _, err := classes.Create(t.Context(), nginx, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	if planned, err := w.look(t); err != nil || !strings.Contains(fmt.Sprint(planned), "found IngressClass nginx") {
		t.Errorf("the plan doesn't say what it found: %v", err)
	}
	expectDefault(false)
	w.manifest(t, "demo", "class", strings.Replace(fmt.Sprintf(class, "nginx"), "example.org/", "k8s.io/ingress-", 1))
	if err := w.run(t, w.hold(t)); !strings.Contains(hint.Of(err), "set the value name of add-on demo") {
		t.Errorf("with the same name: %v (%s)", err, hint.Of(err))
	}
	s := w.hold(t)
	defer s.Close()
	if err := s.Rollback(t.Context(), alone); !strings.Contains(fmt.Sprint(err), "in place of IngressClass nginx") {
		t.Errorf("a rollback: %v", err)
	}
}

// The first release of a cluster from a module waits for that cluster, which may come with classes.
func classOfModule(t *testing.T, w *world) {
	w.write(t, "infra/main.tf", fmt.Sprintf(`output "kubeconfig" { value = %q }`, w.kubeconfig))
	w.edit(t, fmt.Sprintf("{kubeconfig: {path: %s, context: test}}", w.kubeconfig), "{terraform: {module: ../infra}}")
	w.addon(t, "demo", "class: {kind: IngressClass, nameValue: name, defaultValue: default}")
	w.removeManifest(t, "demo", "admin")
	planned, err := w.look(t)
	if err != nil || !strings.Contains(lines(planned), "create ConfigMap") {
		t.Fatalf("the first plan: %v\n%s", err, lines(planned))
	}
	s := w.hold(t)
	if !ground(t, s.steps(), stage)[nodes] {
		t.Error("the release doesn't wait for the cluster")
	}
	s.Close()
	w.mustRun(t)
}
