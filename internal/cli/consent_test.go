// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// TestConsent has the add-ons demo and other. Each case leaves nothing to do.
func TestConsent(t *testing.T) {
	u := newUser(t)
	write(t, u.file, strings.Replace(read(t, u.file), "{name: demo}", "{name: demo}, {name: other}", 1))
	metadata := strings.ReplaceAll(read(t, u.addonFile("demo/addon.yaml")), "demo", "other")
	write(t, u.addonFile("other/addon.yaml"), metadata+"ready: {skip: [StatefulSet]}\n")
	u.writeLevel(t, "other", "settings", "info")
	u.types(t, "create", "--yes").want(t, ExitOK, "+ ConfigMap other/settings", "")

	t.Run("an object is edited while the question waits", func(t *testing.T) { objectEditedMeanwhile(t, u) })
	t.Run("a file is edited while the question waits", func(t *testing.T) { fileEditedMeanwhile(t, u) })
	t.Run("older folder", func(t *testing.T) { olderFolder(t, u) })
	t.Run("downgrade", func(t *testing.T) { downgrade(t, u) })
}

func (u *user) addonFile(name string) string { return filepath.Join(u.file, "../../addons", name) }

func (u *user) writeLevel(t *testing.T, addon, name, level string) {
	t.Helper()
	write(t, u.addonFile(addon+"/manifests/"+name+".yaml"),
		fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {level: %s}}", name, level))
}

func (u *user) wantLevel(t *testing.T, addon, name, level string) {
	t.Helper()
	live, err := u.client.CoreV1().ConfigMaps(addon).Get(t.Context(), name, metav1.GetOptions{})
	if err != nil || live.Data["level"] != level {
		t.Errorf("ConfigMap %s/%s has %v, want %s: %v", addon, name, live.Data, level, err)
	}
}

func objectEditedMeanwhile(t *testing.T, u *user) {
	u.writeLevel(t, "demo", "settings", "debug")
	u.atTerminal(t.Context(), t, func(keyboard *os.File) {
		_, err := u.client.CoreV1().ConfigMaps("other").Patch(t.Context(), "settings", types.MergePatchType,
			[]byte(`{"data":{"level":"urgent"}}`), metav1.PatchOptions{FieldManager: "kubectl-edit"})
		if err != nil {
			t.Error(err)
		}
		fmt.Fprintln(keyboard, "y")
	}, "create").want(t, ExitError, "", "it didn't show this: update ConfigMap other/settings")
	u.wantLevel(t, "other", "settings", "urgent")
	u.wantLevel(t, "demo", "settings", "debug")
	u.types(t, "reconcile").want(t, ExitOK, "data.level: urgent → info", "")
}

// With a new token, the release is rendered after the question.
func fileEditedMeanwhile(t *testing.T, u *user) {
	metadata := u.addonFile("demo/addon.yaml")
	write(t, metadata, read(t, metadata)+"tokens: [{name: key, kind: password, length: 20}]\n")
	write(t, u.addonFile("demo/manifests/key.yaml"),
		`{apiVersion: v1, kind: Secret, metadata: {name: key}, stringData: {key: '{{ token "demo/key" }}'}}`)
	u.writeLevel(t, "demo", "new", "reviewed")
	u.atTerminal(t.Context(), t, func(keyboard *os.File) {
		u.writeLevel(t, "demo", "new", "draft")
		fmt.Fprintln(keyboard, "y")
	}, "create").want(t, ExitOK, "", "")
	u.wantLevel(t, "demo", "new", "reviewed")
	u.writeLevel(t, "demo", "new", "reviewed")
}

func olderFolder(t *testing.T, u *user) {
	stale, dir := *u, t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(u.addonFile(".."))); err != nil {
		t.Fatal(err)
	}
	stale.file = filepath.Join(dir, "environments", "team.yaml")
	for _, level := range []string{"newer", "info", "newer"} { // the same folder may go back
		u.writeLevel(t, "other", "settings", level)
		u.types(t, "reconcile").want(t, ExitOK, "", "")
	}
	stale.types(t, "diff").want(t, ExitChanges, "loss: newer work on add-on other", "")
	stale.types(t, "create", "--yes").want(t, ExitError, "", "hint: update this folder first")
	stale.writeLevel(t, "demo", "settings", "own") // now the release is new, and still undoes the colleague's work
	stale.types(t, "reconcile").want(t, ExitError, "", "--allow-prune=checkout")
	u.wantLevel(t, "other", "settings", "newer")

	stale.writeLevel(t, "other", "settings", "newer")
	stale.types(t, "reconcile").want(t, ExitOK, "", "")
	u.types(t, "reconcile").want(t, ExitError, "", "newer work on add-on demo")
	u.types(t, "reconcile", "--allow-prune=checkout").want(t, ExitOK, "", "")
	u.types(t, "diff").want(t, ExitOK, "nothing to do", "")
}

func downgrade(t *testing.T, u *user) {
	const image = "docker.io/hashicorp/vault:"
	use := func(tag string) {
		write(t, u.addonFile("other/manifests/vault.yaml"), `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: vault},
  spec: {selector: {matchLabels: {a: b}},
    template: {metadata: {labels: {a: b}}, spec: {containers: [{name: server, image: "`+image+tag+`"}]}}}}`)
	}
	answers := func(text string) func(*os.File) { return func(keyboard *os.File) { fmt.Fprint(keyboard, text) } }
	for _, tag := range []string{"1.9.0", "1.21.2"} {
		use(tag)
		u.types(t, "reconcile").want(t, ExitOK, "", "")
	}
	u.typesWords(t.Context(), "release", "rollback", u.file, "previous", "--yes", "--identity", u.identity).
		want(t, ExitError, "", "downgrade of vault from 1.21.2 to 1.9.0")
	use("1.19.5")
	u.types(t, "create", "--yes").want(t, ExitError, "", "--allow-prune=StatefulSet/other/vault")
	u.types(t, "reconcile", "--allow-prune=StatefulSet/other/consul").want(t, ExitError, "", "from 1.21.2 to 1.19.5")
	u.atTerminal(t.Context(), t, answers("y\nn\n"), "create").want(t, ExitError, "", "nothing was changed")
	u.atTerminal(t.Context(), t, answers("y\ny\n"), "create").want(t, ExitOK, "", "make 1 destructive change?")

	use("1.18.0") // its volumes outlive a StatefulSet
	if err := u.client.AppsV1().StatefulSets("other").Delete(t.Context(), "vault", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	u.types(t, "reconcile").want(t, ExitError, "", "from 1.19.5 to 1.18.0")
	u.types(t, "reconcile", "--allow-prune=StatefulSet/other/vault").want(t, ExitOK, "", "")

	use("11.8.0") // a mistyped tag never ran
	u.types(t, "reconcile").want(t, ExitOK, "", "")
	pods := u.client.CoreV1().Pods("other")
	pod, err := pods.Create(t.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "vault-0"},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "server", Image: image + "11.8.0"}}},
	}, metav1.CreateOptions{})
	if err == nil {
		state := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "server", State: state}}
		_, err = pods.UpdateStatus(t.Context(), pod, metav1.UpdateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	use("1.18.0")
	u.types(t, "reconcile").want(t, ExitOK, "", "")
}

func TestSplitNames(t *testing.T) {
	got := splitNames(`Namespace/a, aws_subnet.x["a,b"],checkout`)
	if !slices.Equal(got, []string{"Namespace/a", `aws_subnet.x["a,b"]`, "checkout"}) {
		t.Errorf("got %q", got)
	}
}
