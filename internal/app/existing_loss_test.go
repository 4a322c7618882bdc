// SPDX-License-Identifier: Apache-2.0

package app

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/converge"
)

const smallVolume = "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}"

func claimWith(metadata string) string {
	return "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {" + metadata + "}, " + smallVolume + "}"
}

// createWithManager creates an object as another program would. It removes the finalizer of a claim, because the test
// cluster has no controller for it.
func (w *world) createWithManager(t *testing.T, manager, namespace, manifest string) {
	t.Helper()
	u := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(manifest), &u.Object); err != nil {
		t.Fatal(err)
	}
	resource, _ := meta.UnsafeGuessKindToResource(u.GroupVersionKind())
	objects := w.dynamic(t).Resource(resource).Namespace(namespace)
	u, err := objects.Create(t.Context(), u, metav1.CreateOptions{FieldManager: manager})
	if err == nil {
		u.SetFinalizers(nil)
		_, err = objects.Update(t.Context(), u, metav1.UpdateOptions{FieldManager: manager})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (w *world) isNamespaceActive(t *testing.T, name string) bool {
	t.Helper()
	live, err := w.client.CoreV1().Namespaces().Get(t.Context(), name, metav1.GetOptions{})
	return err == nil && live.DeletionTimestamp == nil
}

// wantDestructive compares the names in the destructive changes of the plan, sorted.
func (w *world) wantDestructive(t *testing.T, want ...string) {
	t.Helper()
	planned, err := w.look(t)
	var got []string
	for _, change := range converge.Changes(planned) {
		if change.IsDestructive() && change.Loss != "" && change.Precondition != "" {
			got = append(got, change.Subject.Name)
		}
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Fatalf("destructive: %v, want %v; error %v\n%s", got, want, err, w.notes(t))
	}
}

// The namespace of a removed add-on stays while another add-on uses it, and is pruned afterwards.
func usedNamespaceStays(t *testing.T, w *world) {
	namespace := w.namespace() + "-a"
	w.addon(t, "a", "", namespace)
	w.manifest(t, "a", "own", configMap("own"))
	w.manifest(t, "demo", "guest", configMap("guest, namespace: "+namespace))
	w.listAddons(t, "a", "demo")
	w.mustRun(t)
	w.listAddons(t, "demo")
	w.wantDestructive(t)
	if notes := w.notes(t); !strings.Contains(notes, "stays: ConfigMap "+namespace+"/guest of add-on demo needs it") {
		t.Errorf("the plan:\n%s", notes)
	}
	w.mustRun(t)
	w.level = "later"
	w.writeEnvironment(t)
	w.mustRun(t, allowPrune)
	w.removeManifest(t, "demo", "guest")
	w.wantDestructive(t, namespace)
	w.mustRun(t, allowPrune)
	if w.isNamespaceActive(t, namespace) {
		t.Error("the namespace was forgotten")
	}
}

// Objects of others keep a namespace, also if they arrive while the question waits.
func occupiedNamespaceStays(t *testing.T, w *world) {
	w.mustRun(t)
	w.listAddons(t)
	s := w.hold(t, allowPrune)
	planned, err := s.Plan(s.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	w.createWithManager(t, "their-tool", w.namespace(), "{apiVersion: v1, kind: ConfigMap, metadata: {name: theirs}}")
	w.createWithManager(t, "kubectl-create", w.namespace(), claimWith("name: data"))
	_, err = s.Apply(s.Context(), planned, nil)
	s.Close()
	if !errors.Is(err, converge.ErrStale) {
		t.Errorf("error %v", err)
	}
	want := fmt.Sprintf("Namespace %s stays: PersistentVolumeClaim %[1]s/data, ConfigMap %[1]s/theirs are", w.namespace())
	if notes := w.notes(t); !strings.Contains(notes, want) {
		t.Errorf("the plan:\n%s", notes)
	}
	w.mustRun(t, allowPrune)
	if !w.isNamespaceActive(t, w.namespace()) || !w.has(t, "theirs") || w.has(t, "settings") {
		t.Error("their objects are deleted, or ours are not")
	}
}

// What controllers derive from an add-on's objects goes with them, and the plan names its data.
func derivedDataIsNamed(t *testing.T, w *world) {
	w.addon(t, "demo", "tokens: [{name: admin, kind: password, length: 32}]\nready: {skip: [StatefulSet]}")
	for name, policy := range map[string]string{"cache": "Delete", "db": "Retain"} {
		w.manifest(t, "demo", name, fmt.Sprintf(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: %s}, spec: {
  selector: {matchLabels: {app: %[1]s}}, persistentVolumeClaimRetentionPolicy: {whenDeleted: %s},
  template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: a, image: "a:1"}]}},
  volumeClaimTemplates: [{metadata: {name: data}, %[3]s}]}}`, name, policy, smallVolume))
	}
	w.manifest(t, "demo", "role", `{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: webhook},
  rules: [{apiGroups: [""], resources: [secrets], resourceNames: [ca], verbs: [update]}]}`)
	w.mustRun(t)
	sets := w.client.AppsV1().StatefulSets(w.namespace())
	db, err := sets.Get(t.Context(), "db", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, manifest := range []string{
		claimWith("name: data-cache-0, labels: {app: cache}"),
		claimWith("name: data-db-0, labels: {app: db}"),
		"{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}",
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: kube-root-ca.crt}}",
		"{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: leader}}",
		"{apiVersion: v1, kind: Secret, metadata: {name: ca}, stringData: {key: value}}",
		`{apiVersion: v1, kind: Pod, spec: {containers: [{name: a, image: a}]}, metadata: {name: db-0,
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: ` + string(db.UID) + `}]}}`,
	} {
		w.createWithManager(t, "controller", w.namespace(), manifest)
	}
	w.removeManifest(t, "demo", "cache")
	w.removeManifest(t, "demo", "db")
	w.wantDestructive(t, "data-cache-0")
	w.listAddons(t)
	all := []string{"admin", "ca", "data-cache-0", "data-db-0", w.namespace()}
	w.wantDestructive(t, all...)
	if err := sets.DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
	w.wantDestructive(t, all...) // as after an interrupted run
	w.mustRun(t, allowPrune)
	if w.isNamespaceActive(t, w.namespace()) {
		t.Error("the namespace is still there")
	}
}

// A mark that keeps an object counts in the manifest and on the live object, and so do keys that a program stored.
func markedNeedsConsent(t *testing.T, w *world) {
	w.addon(t, "marks", "")
	for name, annotations := range map[string]string{
		"helm": "helm.sh/resource-policy: keep", "manifest": "helm.sh/resource-policy: keep",
		"argo": "argocd.argoproj.io/sync-options: 'Validate=false,Prune=false'",
		"flux": "kustomize.toolkit.fluxcd.io/prune: disabled", "live": "a: b", "filled": "a: b", "plain": "a: b",
	} {
		w.manifest(t, "marks", name, "{apiVersion: v1, kind: Secret, metadata: {name: "+name+", annotations: {"+annotations+"}}}")
	}
	w.listAddons(t, "demo", "marks")
	w.mustRun(t)
	secrets := w.client.CoreV1().Secrets(w.namespace())
	for name, patch := range map[string]string{
		"manifest": `{"metadata": {"annotations": null}}`,
		"live":     `{"metadata": {"annotations": {"helm.sh/resource-policy": "keep"}}}`,
		"filled":   `{"data": {"key": "dmFsdWU="}}`,
	} {
		if _, err := secrets.Patch(t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	w.listAddons(t, "demo")
	w.wantDestructive(t, "argo", "filled", "flux", "helm", "live", "manifest")
	w.refused(t, "helm.sh/resource-policy")
	w.mustRun(t, allowPrune)
}
