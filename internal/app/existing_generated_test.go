// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"clusterup.dev/clusterup/internal/converge"
)

// database makes a chart the only add-on. With the level debug, another password is generated before its own.
func (w *world) database(t *testing.T, name, level string) {
	t.Helper()
	w.addons, w.level = []string{name}, level
	w.writeEnvironment(t)
	w.addon(t, name, "source: {chart: chart}")
	w.write(t, "addons/"+name+"/chart/Chart.yaml", "{apiVersion: v2, name: db, version: 1.0.0}")
	w.write(t, "addons/"+name+"/chart/templates/a.yaml", `
{{ $old := (lookup "v1" "Secret" .Release.Namespace "db").data | default dict }}
apiVersion: v1
kind: Secret
metadata: {name: db}
data:
{{- if eq .Values.level "debug" }}
  replica: {{ $old.replica | default (randAlphaNum 16 | b64enc) }}
{{- end }}
  {{- $password := $old.password | default (randAlphaNum 16 | b64enc) }}
  password: {{ $password }}
  url: {{ print "db://app:" (b64dec $password) "@" .Values.level | b64enc }}
`)
}

func (w *world) expectDatabase(t *testing.T, when, password, level string) {
	t.Helper()
	if w.secretValue(t, "db", "password") != password ||
		w.secretValue(t, "db", "url") != "db://app:"+password+"@"+level {
		t.Errorf("%s, the password or the URL is wrong", when)
	}
	if strings.Contains(strings.Join(w.heard, "\n"), password) {
		t.Errorf("%s, the password was printed", when)
	}
}

func (w *world) changeToken(t *testing.T, change func(context.Context, *Session) (int, error)) {
	t.Helper()
	s := w.hold(t)
	defer s.Close()
	if _, err := change(t.Context(), s); err != nil {
		t.Fatal(err)
	}
}

// A chart's password changes only when it is rotated.
func generatedStays(t *testing.T, w *world) {
	w.database(t, "db", "info")
	w.mustRun(t)
	first, password := w.current(t), w.secretValue(t, "db", "password")
	w.database(t, "db", "debug")
	w.mustRun(t)
	w.expectDatabase(t, "with another value", password, "debug")
	replica := w.secretValue(t, "db", "replica")

	w.mustRollBack(t, first)
	w.expectDatabase(t, "after a rollback", password, "info")
	if w.current(t) != first || strings.Contains(strings.Join(w.heard, "\n"), "since release") {
		t.Error("the rollback has made another release")
	}

	secrets := w.client.CoreV1().Secrets(w.namespace())
	edit, by := []byte(`{"stringData":{"password":"edited"}}`), metav1.PatchOptions{FieldManager: "kubectl-edit"}
	if _, err := secrets.Patch(t.Context(), "db", types.MergePatchType, edit, by); err != nil {
		t.Fatal(err)
	}
	w.database(t, "shop", "debug")
	w.mustRun(t)
	w.expectDatabase(t, "after an edit and a rename", password, "debug")
	if replica == password || w.secretValue(t, "db", "replica") != replica {
		t.Error("the key that has returned doesn't have its own password")
	}

	if err := secrets.Delete(t.Context(), "db", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	w.database(t, "shop", "warn")
	w.mustRun(t)
	w.expectDatabase(t, "after a deletion", password, "warn")
	w.searchFor(t, []byte(password), w.s3.Data+"/"+w.s3.Bucket+"/"+w.name)

	w.changeToken(t, func(ctx context.Context, s *Session) (int, error) { return s.RotateSecret(ctx, "shop/random") })
	w.mustRun(t)
	rotated := w.secretValue(t, "db", "password")
	if rotated == password {
		t.Fatal("the rotation has changed nothing")
	}
	w.mustRollBack(t, first)
	w.expectDatabase(t, "after a rotation and a rollback", rotated, "info")
	w.database(t, "shop", "debug")
	w.mustRun(t)
	w.expectDatabase(t, "in the end", rotated, "debug")
}

// Earlier versions stored releases, and no record of generated values.
func generatedWithoutRecord(t *testing.T, w *world) {
	forget := func() {
		entries, err := w.bucket.List(t.Context(), "tokens/clusterup/generated/")
		for i := 0; err == nil && i < len(entries); i++ {
			err = w.bucket.Delete(t.Context(), entries[i].Key)
		}
		if err != nil || len(entries) == 0 {
			t.Fatalf("%d records, %v", len(entries), err)
		}
	}
	w.database(t, "db", "info")
	w.mustRun(t)
	first, password := w.current(t), w.secretValue(t, "db", "password")
	forget()
	if planned, err := w.look(t); err != nil || lines(planned) != "" {
		t.Errorf("there is something to do: %v\n%s", err, lines(planned))
	}
	w.database(t, "db", "debug")
	w.mustRun(t)
	w.expectDatabase(t, "with another value", password, "debug")
	forget()
	w.mustRollBack(t, first)
	w.expectDatabase(t, "after a rollback", password, "info")
}

// A chart takes over a live password. A token can't, so its adoption is destructive.
func generatedTakenOver(t *testing.T, w *world) {
	const password = "installed-by-another-tool"
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: w.namespace()}}
	if _, err := w.client.CoreV1().Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"db", "admin"} {
		live := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}}
		live.StringData = map[string]string{"password": password}
		by := metav1.CreateOptions{FieldManager: "kubectl-create"}
		if _, err := w.client.CoreV1().Secrets(w.namespace()).Create(t.Context(), live, by); err != nil {
			t.Fatal(err)
		}
	}
	adopt := func(o *Options) { o.Adopt = converge.Selection{All: true} }
	w.database(t, "db", "debug")
	w.mustRun(t, adopt)
	w.expectDatabase(t, "after the adoption", password, "debug")

	w.addons = []string{"db", "demo"}
	w.writeEnvironment(t)
	if err := w.run(t, w.hold(t, adopt)); err == nil || w.secretValue(t, "admin", "password") != password {
		t.Fatalf("a token has replaced the live password: %v", err)
	}
	w.addon(t, "demo", "tokens: [{name: admin, kind: given}]")
	w.changeToken(t, func(ctx context.Context, s *Session) (int, error) {
		return s.SetToken(ctx, "demo/admin", func() ([]byte, error) { return []byte(password), nil })
	})
	w.mustRun(t, adopt)
}

// A renamed token would get another value, which needs consent. The plan says how to keep the value.
func renamedToken(t *testing.T, w *world) {
	rename := func(name, length string) {
		w.addon(t, "demo", "tokens: [{name: "+name+", kind: password, length: "+length+"}]")
		w.manifest(t, "demo", "admin", `{{ $p := token "demo/`+name+`" }}
{apiVersion: v1, kind: Secret, metadata: {name: admin}, stringData: {password: '{{ $p }}', sum: '{{ sha1sum $p }}'}}`)
	}
	rename("admin", "32")
	w.mustRun(t)
	password := w.password(t)
	rename("root", "40")
	if err := w.run(t, w.hold(t)); err == nil || w.password(t) != password {
		t.Fatalf("the rename wasn't refused: %v", err)
	}
	for _, want := range []string{"the value of sum", "clusterup secret copy " + w.name + " demo/admin demo/root"} {
		if !strings.Contains(strings.Join(w.heard, "\n"), want) {
			t.Errorf("the plan lacks %q", want)
		}
	}
	w.changeToken(t, func(ctx context.Context, s *Session) (int, error) {
		return s.CopyToken(ctx, "demo/admin", "demo/root")
	})
	if w.mustRun(t); w.password(t) != password {
		t.Error("the copy has another value")
	}
	rename("owner", "40")
	if w.mustRun(t, allowPrune); len(w.secretValue(t, "admin", "password")) != 40 {
		t.Error("the new token isn't applied with consent")
	}
}
