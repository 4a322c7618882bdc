// SPDX-License-Identifier: Apache-2.0

package app

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"clusterup.dev/clusterup/internal/hint"
)

const (
	// neverReady waits for a load balancer, which the test cluster lacks.
	neverReady    = "{apiVersion: v1, kind: Service, metadata: {name: lb}, spec: {type: LoadBalancer, ports: [{port: 80}]}}"
	shortWait     = "ready: {objects: [{object: Service/lb, timeout: 1s}]}"
	templateError = "{{ .Values.missing }}"
)

func roleBinding(name, subject string) string {
	return fmt.Sprintf(`{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: %s},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin}, subjects: [%s]}`, name, subject)
}

func (w *world) hasBinding(t *testing.T, name string) bool {
	t.Helper()
	_, err := w.client.RbacV1().RoleBindings(w.namespace()).Get(t.Context(), name, metav1.GetOptions{})
	return err == nil
}

func (w *world) listAddons(t *testing.T, names ...string) {
	t.Helper()
	w.addons = names
	w.writeEnvironment(t)
}

// addSmall writes add-ons that have one ConfigMap with their name.
func (w *world) addSmall(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		w.addon(t, name, shortWait)
		w.manifest(t, name, name, configMap(name))
	}
}

func (w *world) wantLevels(t *testing.T, want map[string]string) {
	t.Helper()
	for name, level := range want {
		got, err := w.client.CoreV1().ConfigMaps(w.namespace()).Get(t.Context(), name, metav1.GetOptions{})
		if err != nil || got.Data["level"] != level {
			t.Errorf("ConfigMap %s has the level %q, want %q: %v", name, got.Data["level"], level, err)
		}
	}
}

// mustRunOnly is a run with --only that has to succeed, and to leave nothing to do for these names.
func (w *world) mustRunOnly(t *testing.T, names ...string) {
	t.Helper()
	s := w.hold(t)
	planned, err := s.Plan(s.Context(), names...)
	if err == nil {
		_, err = s.Apply(s.Context(), planned, nil)
	}
	s.Close()
	if err != nil {
		t.Fatal(err)
	}
	if planned, err = w.session(t).Plan(t.Context(), names...); err != nil || lines(planned) != "" {
		t.Fatalf("after a run of %v there is something to do: %v\n%s", names, err, lines(planned))
	}
}

// Whatever is wrong with one add-on, the others are applied and pruned, and the run fails.
func brokenBlocksOnlyDependents(t *testing.T, w *world) {
	faults := []struct{ name, metadata, manifest string }{
		{"unready", "", neverReady},
		{"invalid", "", "{apiVersion: v1, kind: ConfigMap, metadata: {name: Not_A_Name}}"},
		{"template", "", templateError},
		{"lint", "", "{apiVersion: v1, kind: ConfigMap, metadata: {name: wrong}, date: {a: b}}"},
		{"token", "\ntokens: [{name: key, kind: given}]", ""},
	}
	w.addSmall(t, "blog", "reader")
	w.addon(t, "reader", "needs: [blog]")
	names := []string{"demo", "blog", "reader"}
	for _, fault := range faults {
		w.manifest(t, "demo", fault.name, roleBinding(fault.name, "{kind: User, name: jo}"))
		w.addSmall(t, fault.name)
		names = append(names, fault.name)
	}
	w.listAddons(t, names...)
	w.mustRun(t)
	first := w.current(t)
	for _, fault := range faults {
		w.addon(t, "blog", shortWait+fault.metadata)
		w.manifest(t, "blog", "fault", fault.manifest)
		w.removeManifest(t, "demo", fault.name)
		w.level = fault.name
		w.listAddons(t, slices.Delete(w.addons, 3, 4)...)
		if err := w.run(t, w.hold(t)); err == nil || !strings.Contains(err.Error(), "blog/") {
			t.Errorf("%s: error %v", fault.name, err)
		}
		if w.hasBinding(t, fault.name) || w.has(t, fault.name) {
			t.Errorf("%s: a removed binding or add-on is still there", fault.name)
		}
		if !w.has(t, "blog") || w.current(t) != first {
			t.Errorf("%s: the broken add-on was pruned, or the release was promoted", fault.name)
		}
		w.wantLevels(t, map[string]string{"settings": fault.name, "reader": "info"})
	}
	w.addSmall(t, "blog")
	w.mustRun(t)
}

// Access ends before its own add-on is ready, but old pods keep theirs, and their configuration.
func accessEndsFirst(t *testing.T, w *world) {
	cronJob := func(account string) string {
		return `{apiVersion: batch/v1, kind: CronJob, metadata: {name: job}, spec: {schedule: "@daily", jobTemplate: {spec:
  {template: {spec: {serviceAccountName: ` + account + `, restartPolicy: Never, containers: [{name: a, image: "a:1"}]}}}}}}`
	}
	w.addSmall(t, "blog")
	w.manifest(t, "blog", "job", cronJob("robot"))
	w.manifest(t, "blog", "person", roleBinding("person", "{kind: User, name: jo}"))
	w.manifest(t, "blog", "pods", roleBinding("pods", "{kind: ServiceAccount, name: robot}"))
	w.listAddons(t, "demo", "blog")
	w.mustRun(t)
	for _, name := range []string{"person", "pods", "blog"} {
		w.removeManifest(t, "blog", name)
	}
	w.manifest(t, "blog", "job", cronJob("default"))
	w.manifest(t, "blog", "fault", neverReady)
	if err := w.run(t, w.hold(t)); err == nil || w.hasBinding(t, "person") || !w.hasBinding(t, "pods") || !w.has(t, "blog") {
		t.Errorf("person: %t, pods: %t, error: %v", w.hasBinding(t, "person"), w.hasBinding(t, "pods"), err)
	}
	w.removeManifest(t, "blog", "fault")
	w.mustRun(t)
	if w.hasBinding(t, "pods") {
		t.Error("the binding of the old pods is still there")
	}
}

// An object that moves to another add-on is never deleted, whether that one is applied or not.
func movedSurvives(t *testing.T, w *world) {
	w.addSmall(t, "blog")
	w.manifest(t, "demo", "moved", configMap("moved"))
	w.listAddons(t, "demo", "blog")
	w.mustRun(t)
	w.removeManifest(t, "demo", "moved")
	w.manifest(t, "blog", "moved", configMap("moved"))
	w.level = "moving"
	w.writeEnvironment(t)
	w.manifest(t, "blog", "fault", templateError)
	if err := w.run(t, w.hold(t)); err == nil {
		t.Error("a template error is no error")
	}
	w.mustRunOnly(t, "demo")
	w.removeManifest(t, "blog", "fault")
	w.mustRunOnly(t, "demo")
	w.wantLevels(t, map[string]string{"moved": "info", "settings": "moving"})
	w.mustRunOnly(t, "blog")

	w.manifest(t, "demo", "moved", configMap("moved"))
	if _, err := w.session(t).Plan(t.Context(), "demo"); err == nil || !strings.Contains(err.Error(), "also in add-on blog") {
		t.Errorf("an object in two add-ons: %v", err)
	}
	w.removeManifest(t, "blog", "moved")
	w.mustRunOnly(t, "demo")
	w.mustRunOnly(t, "blog")
	w.wantLevels(t, map[string]string{"moved": "moving"})
	w.mustRun(t)
}

// A partial run applies and prunes what it names, and its release is the current one.
func partialRun(t *testing.T, w *world) {
	w.addSmall(t, "pay", "blog", "old", "older")
	w.addon(t, "old", "needs: [older]")
	w.manifest(t, "pay", "extra", configMap("extra"))
	w.listAddons(t, "demo", "pay", "blog", "old", "older")
	w.mustRunOnly(t, "pay")
	if w.has(t, "blog") {
		t.Error("an add-on that isn't selected was created")
	}
	w.mustRun(t)
	first := w.current(t)
	w.manifest(t, "blog", "attempt", configMap("attempt"))
	w.manifest(t, "blog", "fault", neverReady)
	if err := w.run(t, w.hold(t)); err == nil {
		t.Fatal("blog is ready")
	}

	w.removeManifest(t, "blog", "attempt")
	w.manifest(t, "blog", "fault", templateError)
	w.addon(t, "blog", "tokens: [{name: key, kind: given}]")
	w.removeManifest(t, "pay", "extra")
	w.level = "partial"
	w.listAddons(t, "demo", "pay", "blog")
	w.mustRunOnly(t, "pay", "demo")
	w.wantLevels(t, map[string]string{
		"pay": "partial", "settings": "partial", "blog": "info", "attempt": "info", "old": "info",
	})
	if w.has(t, "extra") {
		t.Error("a selected add-on was not pruned")
	}
	if last := w.history(t)[0]; !slices.Equal(last.Only, []string{"pay", "demo"}) || last.Release != w.current(t) {
		t.Errorf("the history has %+v", last)
	}

	if _, err := w.session(t).Plan(t.Context(), "older"); hint.Of(err) != "add --only old" {
		t.Errorf("removing an add-on that another needs: %v", err)
	}
	w.mustRunOnly(t, "older", "old")
	if w.has(t, "old") || w.has(t, "older") {
		t.Error("the removed add-ons are still there")
	}

	w.addSmall(t, "blog")
	w.mustRollBack(t, first)
	w.wantLevels(t, map[string]string{"pay": "info", "extra": "info", "old": "info"})
	if w.has(t, "attempt") {
		t.Error("the partial run forgot an object of the failed run before it")
	}
	w.mustRunOnly(t, "pay")
	w.wantLevels(t, map[string]string{"pay": "info"}) // it is pinned
}
