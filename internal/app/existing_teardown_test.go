// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/test/testservers"
)

// teardown runs the tests of destroy that need more controllers, or that see all volumes of their cluster.
func teardown(t *testing.T, outer *world) {
	s := outer.servers
	s.kubeconfig = testservers.APIServer(t)
	testservers.Controllers(t, s.kubeconfig, "namespace-controller,garbage-collector-controller,"+
		"statefulset-controller,persistentvolumeclaim-protection-controller")
	testservers.AddNode(t, s.kubeconfig)
	for name, test := range map[string]func(*testing.T, *world){
		"terraform": terraformNeedsConsent, "refusals": destroyRefusedByServer,
		"claims": destroyDeletesOwnClaims, "meanwhile": destroyAfterChanges,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newWorld(t, s, "teardown-"+name))
		})
	}
}

// putByHand creates or updates an object as `kubectl apply` does.
func (w *world) putByHand(t *testing.T, path, text string) {
	t.Helper()
	var object unstructured.Unstructured
	if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
		t.Fatal(err)
	}
	object.SetName(filepath.Base(path))
	body, err := object.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	request := w.client.Discovery().RESTClient().Patch("application/apply-patch+yaml").AbsPath(path)
	if err := request.Param("fieldManager", "kubectl").Body(body).Do(t.Context()).Error(); err != nil {
		t.Fatal(path, err)
	}
}

func (w *world) hasPath(t *testing.T, path string) bool {
	t.Helper()
	_, err := w.client.Discovery().RESTClient().Get().AbsPath(path).DoRaw(t.Context())
	return err == nil
}

func (w *world) namespacePath() string { return "/api/v1/namespaces/" + w.namespace() }

func awaitTrue(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	err := converge.Until(t.Context(), what, 2*time.Minute, func(context.Context) (bool, string, error) {
		return isTrue(), "", nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// awaitAdmission waits until the API server allows or refuses the deletion of an object.
func (w *world) awaitAdmission(t *testing.T, path string, isAllowed bool) {
	t.Helper()
	awaitTrue(t, "admission", func() bool {
		_, err := w.client.Discovery().RESTClient().Delete().AbsPath(path).Param("dryRun", "All").DoRaw(t.Context())
		return (err == nil) == isAllowed
	})
}

// wantRefusedDestroy expects that a destroy fails with one line and changes neither the cluster nor the bucket.
func (w *world) wantRefusedDestroy(t *testing.T, text, advice string) {
	t.Helper()
	before := w.keys(t)
	s := w.hold(t)
	defer s.Close()
	_, err := s.Destroy(s.Context(), true, nil)
	if !w.hasPath(t, w.namespacePath()+"/secrets/admin") || !slices.Equal(before, w.keys(t)) {
		t.Fatalf("destroy has changed something: %v", err)
	}
	got := fmt.Sprint(err)
	if !strings.Contains(got, text) || strings.Contains(got, "\n") || !strings.Contains(hint.Of(err), advice) {
		t.Errorf("got %q with the hint %q, want %q and %q", got, hint.Of(err), text, advice)
	}
}

func (w *world) putVolume(t *testing.T, name, policy, namespace, claim string) {
	t.Helper()
	w.putByHand(t, "/api/v1/persistentvolumes/"+name, fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, spec: {
  accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: test, volumeHandle: one},
  persistentVolumeReclaimPolicy: %s, claimRef: {namespace: %s, name: %s}}}`, policy, namespace, claim))
}

func terraformNeedsConsent(t *testing.T, w *world) {
	module := func(body string) {
		const text = "output \"kubeconfig\" { value = %q }\nresource \"terraform_data\" \"cluster\" {\n%s\n}\n"
		w.write(t, "infra/main.tf", fmt.Sprintf(text, w.kubeconfig, body))
	}
	w.edit(t, fmt.Sprintf("{kubeconfig: {path: %s, context: test}}", w.kubeconfig), "{terraform: {module: ../infra}}")
	module("lifecycle { prevent_destroy = true }")
	w.mustRun(t)
	w.wantRefusedDestroy(t, "terraform_data.cluster", "prevent_destroy")
	module("input = var.missing {")
	w.wantRefusedDestroy(t, "main.tf", "")

	module("triggers_replace = 1")
	if err := w.run(t, w.hold(t)); !strings.Contains(hint.Of(err), "--allow-prune=module.cluster.terraform_data.cluster") {
		t.Errorf("a replacement without consent: %v", err)
	}
	w.edit(t, "module: ../infra", "module: ../infra, replaceable: [terraform_data.cluster]")
	w.mustRun(t)

	w.putVolume(t, "theirs", "Delete", "team", "database")
	destruction := w.planDestroy(t)
	for _, want := range []string{"wait PersistentVolume theirs", "delete module.cluster.terraform_data.cluster"} {
		if !strings.Contains(lines(destruction.Planned), want) {
			t.Errorf("the plan lacks %q:\n%s", want, lines(destruction.Planned))
		}
	}
	w.putVolume(t, "theirs", "Retain", "team", "database")
	if left, err := destruction.Apply(t.Context(), nil); err != nil || !strings.Contains(left, "PersistentVolume theirs") {
		t.Errorf("destroy says %q, %v", left, err)
	}
}

// A policy or a missing permission for one of the last objects stops a destroy before the first one. A webhook that the
// destroy deletes first doesn't.
func destroyRefusedByServer(t *testing.T, w *world) {
	const admission = "/apis/admissionregistration.k8s.io/v1/"
	selector := "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: " + w.namespace() + "}}"
	rule := func(resource string) string {
		return `[{apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [` + resource + `]}]`
	}
	w.manifest(t, "demo", "webhook", `{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,
  metadata: {name: dead}, webhooks: [{name: dead.example.org, sideEffects: None, admissionReviewVersions: [v1],
  clientConfig: {url: "https://127.0.0.1:1"}, `+selector+`, rules: `+rule("configmaps")+`}]}`)
	w.mustRun(t)
	w.awaitAdmission(t, w.namespacePath()+"/configmaps/settings", false)

	policy := func(isAllowed bool) {
		w.putByHand(t, admission+"validatingadmissionpolicies/guard", fmt.Sprintf(`{kind: ValidatingAdmissionPolicy,
  apiVersion: admissionregistration.k8s.io/v1, spec: {validations: [{expression: "%t"}],
  matchConstraints: {%s, resourceRules: %s}}}`, isAllowed, selector, rule("serviceaccounts")))
		w.awaitAdmission(t, w.namespacePath()+"/serviceaccounts/robot", isAllowed)
	}
	w.putByHand(t, admission+"validatingadmissionpolicybindings/guard", `{kind: ValidatingAdmissionPolicyBinding,
  apiVersion: admissionregistration.k8s.io/v1, spec: {policyName: guard, validationActions: [Deny]}}`)
	policy(false)
	w.wantRefusedDestroy(t, "ServiceAccount "+w.namespace()+"/robot", "policy")
	policy(true)

	reader := w.readerKubeconfig(t)
	w.edit(t, w.kubeconfig, reader)
	w.wantRefusedDestroy(t, `User "reader" cannot delete`, "permission")
	w.edit(t, reader, w.kubeconfig)
	if left := w.destroy(t, true); left != "nothing is left" {
		t.Errorf("destroy says %q", left)
	}
}

// readerKubeconfig returns the path of a kubeconfig whose user reads everything, and deletes only Secrets.
func (w *world) readerKubeconfig(t *testing.T) string {
	t.Helper()
	const rbac = "rbac.authorization.k8s.io/v1"
	w.putByHand(t, "/apis/"+rbac+"/clusterroles/reader", `{apiVersion: `+rbac+`, kind: ClusterRole, rules: [
  {apiGroups: ["*"], resources: ["*"], verbs: [get, list]}, {apiGroups: [""], resources: [secrets], verbs: [delete]}]}`)
	w.putByHand(t, "/apis/"+rbac+"/clusterrolebindings/reader", `{apiVersion: `+rbac+`, kind: ClusterRoleBinding,
  roleRef: {kind: ClusterRole, name: reader}, subjects: [{kind: User, name: reader}]}`)
	config, err := clientcmd.LoadFromFile(w.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	for _, user := range config.AuthInfos {
		user.Impersonate = "reader"
	}
	path := filepath.Join(w.dir, "reader")
	if err := clientcmd.WriteToFile(*config, path); err != nil {
		t.Fatal(err)
	}
	reader := &world{client: clientOf(t, path)}
	awaitTrue(t, "the role", func() bool { return reader.hasPath(t, w.namespacePath()) })
	return path
}

// In a namespace that stays, the claims of our StatefulSets go, also of one that an interrupted destroy has deleted.
func destroyDeletesOwnClaims(t *testing.T, w *world) {
	const spec = "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}"
	claims := w.namespacePath() + "/persistentvolumeclaims/"
	claim := func(name, app string) {
		w.putByHand(t, claims+name,
			"{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {labels: {app: "+app+"}}, "+spec+"}")
	}
	w.putByHand(t, w.namespacePath(), "{apiVersion: v1, kind: Namespace, metadata: {labels: {team: data}}}")
	sets := []string{"db", "gone"}
	for _, set := range sets {
		w.manifest(t, "demo", set, fmt.Sprintf(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: %[1]s}, spec: {
  replicas: 0, selector: {matchLabels: {app: %[1]s}}, volumeClaimTemplates: [{metadata: {name: data}, %[2]s}],
  template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: db, image: "db:1"}]}}}}`, set, spec))
		claim("data-"+set+"-1", set)
	}
	created := time.Now().Unix()
	awaitTrue(t, "a later timestamp", func() bool { return time.Now().Unix() > created })
	w.mustRun(t)
	for _, set := range sets { // the controller creates the claim of the first pod
		scale := w.client.Discovery().RESTClient().Patch("application/merge-patch+json").
			AbsPath("/apis/apps/v1/namespaces", w.namespace(), "statefulsets", set, "scale")
		if _, err := scale.Body([]byte(`{"spec":{"replicas":1}}`)).DoRaw(t.Context()); err != nil {
			t.Fatal(err)
		}
		awaitTrue(t, "the claim", func() bool { return w.hasPath(t, claims+"data-"+set+"-0") })
	}
	claim("data-db-2", "other")
	w.putVolume(t, "retained", "Retain", w.namespace(), "data-db-0")
	if err := w.client.AppsV1().StatefulSets(w.namespace()).Delete(t.Context(), "gone", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}

	left := w.destroy(t, true)
	for name, stays := range map[string]bool{
		"data-db-0": false, "data-gone-0": false, "data-db-1": true, "data-gone-1": true, "data-db-2": true,
	} {
		if exists := w.hasPath(t, claims+name); exists != stays || strings.Contains(left, name) != stays {
			t.Errorf("%s exists: %t; destroy says %q", name, exists, left)
		}
	}
	if !strings.Contains(left, "Namespace "+w.namespace()) || !strings.Contains(left, "PersistentVolume retained") {
		t.Errorf("destroy says %q", left)
	}
}

// What appears while the question waits isn't deleted.
func destroyAfterChanges(t *testing.T, w *world) {
	w.mustRun(t)
	destruction := w.planDestroy(t)
	maps := w.client.CoreV1().ConfigMaps(w.namespace())
	old, err := maps.Get(t.Context(), "settings", metav1.GetOptions{})
	if err = errors.Join(err, maps.Delete(t.Context(), "settings", metav1.DeleteOptions{})); err == nil {
		again := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: old.Name, Labels: old.Labels}}
		_, err = maps.Create(t.Context(), again, metav1.CreateOptions{FieldManager: "clusterup"})
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := destruction.Apply(t.Context(), nil); !errors.Is(err, converge.ErrStale) {
		t.Errorf("with an object that the plan didn't show: %v", err)
	}
	destruction.session.Close()

	destruction = w.planDestroy(t)
	theirs := w.namespacePath() + "/configmaps/theirs"
	w.putByHand(t, theirs, "{apiVersion: v1, kind: ConfigMap, data: {a: b}}")
	left, err := destruction.Apply(t.Context(), nil)
	if err != nil || !w.hasPath(t, theirs) || !strings.Contains(left, "Namespace "+w.namespace()) {
		t.Errorf("with a new object of another team: %q, %v", left, err)
	}
	if left := w.destroy(t, true); !strings.Contains(left, "Namespace "+w.namespace()) {
		t.Errorf("a later purge says %q", left)
	}
}
