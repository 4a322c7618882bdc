// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/crypto/bcrypt"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/addon/source"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// world is an add-on with a chart of one file, its record, and its Secret in a fake cluster.
type world struct {
	*testing.T
	name, file, seed string
	values           map[string]any
	record           *Record
	live             *unstructured.Unstructured
	objects          []addon.Object // of the last run
	losses           string
}

func newWorld(t *testing.T) *world {
	return &world{T: t, name: "demo", file: "a.yaml", seed: "one", record: emptyRecord()}
}

func emptyRecord() *Record { return &Record{Entries: map[keyID]entry{}, Charts: map[string]chart{}} }

// render renders a Secret whose stringData is a template. The text after "---" has other objects.
func (w *world) render(template string) (*Update, []addon.Object) {
	w.Helper()
	data, others, _ := strings.Cut(template, "\n---\n")
	a, err := addon.Load(fstest.MapFS{
		"addon.yaml": {Data: []byte("{apiVersion: clusterup.dev/v1alpha1, kind: Addon, version: '1', name: " + w.name +
			", description: a, namespace: default, source: {chart: c}}")},
		"c/Chart.yaml": {Data: []byte("{apiVersion: v2, name: c, version: 1.0.0}")},
		"c/templates/" + w.file: {Data: []byte("apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData:\n  " +
			strings.ReplaceAll(data, "\n", "\n  ") + "\n---\n" + others)},
	}, w.name)
	if err != nil {
		w.Fatal(err)
	}
	spec := secret.Spec{Addon: w.name, Name: "random", Kind: secret.Seed}
	tokens := new(secret.Set).With(spec, secret.NewString(w.seed), "")
	u := NewUpdate(w.record, &Live{
		Environment: "test",
		Get:         func(context.Context, kube.Ref) (*unstructured.Unstructured, error) { return w.live, nil },
		Inventory:   func(context.Context) (release.Inventory, error) { return release.Inventory{}, nil },
	}, tokens)
	in := addon.Input{Addon: a, Values: w.values, Environment: "test", Tokens: tokens}
	objects, err := u.Render(w.Context(), in)
	if err != nil {
		w.Fatal(err)
	}
	in.Tokens = tokens.WithFakeSecrets("x")
	fakes, err := u.RenderFake(in)
	if err == nil {
		err = addon.CheckSecrets(objects, fakes)
	}
	if err != nil {
		w.Fatal(err)
	}
	return u, objects
}

// run records and applies a template, checks that a second run changes nothing, and returns the Secret's data.
func (w *world) run(template string) map[string]string {
	w.Helper()
	u, objects := w.render(template)
	w.losses = ""
	for _, c := range u.Losses() {
		w.losses += c.Loss
	}
	stored, err := json.Marshal(u.next)
	w.record = &Record{generation: w.record.generation + 1}
	if err != nil || json.Unmarshal(stored, w.record) != nil {
		w.Fatal("the record can't be stored:", err)
	}
	w.objects, w.live = objects, objects[0].Unstructured
	if u, again := w.render(template); u.IsPending() || len(u.losses) > 0 || !reflect.DeepEqual(objects, again) {
		w.Errorf("a second run has something to do:\n%v\n%v", objects[0].Object, again[0].Object)
	}
	data := map[string]string{}
	for id, value := range valuesOf(w.live) {
		_, key := id.split()
		data[key] = value
	}
	return data
}

// mustRun is a run without losses.
func (w *world) mustRun(template string) map[string]string {
	w.Helper()
	data := w.run(template)
	if w.losses != "" {
		w.Errorf("it loses %s", w.losses)
	}
	return data
}

// disown makes the live Secret one that another tool has installed.
func (w *world) disown() {
	w.live.SetLabels(nil)
	w.record, w.seed = emptyRecord(), "another"
}

func (w *world) expect(got, want string) {
	w.Helper()
	if got != want {
		w.Errorf("got %q, want %q", got, want)
	}
}

// eachHistory runs a test for each event that can come between two runs.
func eachHistory(t *testing.T, test func(w *world, event func())) {
	t.Helper()
	for name, event := range map[string]func(*world){
		"recorded": func(*world) {},
		"moved":    func(w *world) { w.file = "b.yaml" },
		"renamed":  func(w *world) { w.name, w.seed = "shop", "two" },
		"deleted":  func(w *world) { w.live = nil },
		"adopted":  (*world).disown,
		"imported": func(w *world) {
			w.record = emptyRecord()
			w.record.importPart(release.Part{Addon: w.name, Objects: []*unstructured.Unstructured{w.live}}, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			test(w, func() { event(w) })
		})
	}
}

func TestValuesStayWithTheirKeys(t *testing.T) {
	for _, call := range []string{
		"randAlphaNum 16", "randAscii 20", "randNumeric 4", "uuidv4", "randBytes 20", "randInt 1000 99999999",
		"randAlphaNum 16 | lower", "randAlphaNum 16 | b64enc", "randAlphaNum 16 | sha256sum", "uuidv4 | trunc 13",
		`uuidv4 | replace "-" ""`, "print (randAlpha 8) (randNumeric 8)", "print (randAlpha 2) (randAlpha 9) | shuffle",
		`genPrivateKey "ecdsa"`, "randAlphaNum 16 | sha1sum | b64enc",
	} {
		t.Run(call, func(t *testing.T) {
			eachHistory(t, func(w *world, event func()) {
				replica := "replica: {{ " + call + " | quote }}\n"
				password := "{{ $p := " + call + " | toString }}\npassword: {{ quote $p }}\n"
				url := func(key, host string) string {
					return key + `: {{ print "db://u:" $p "@` + host + `" | quote }}`
				}
				first := w.mustRun(password + url("url", "one"))
				event()
				second := w.mustRun(replica + password + url("url", "other") + "\n" + url("new", "new"))
				w.expect(second["password"], first["password"])
				w.expect(second["url"], "db://u:"+first["password"]+"@other")
				w.expect(second["new"], "db://u:"+first["password"]+"@new")
				if second["replica"] == first["password"] {
					w.Error("the new key has the password of the other")
				}
				w.expect(w.mustRun(password)["password"], first["password"])
				third := w.mustRun(password + replica)
				w.expect(third["password"], first["password"])
				w.expect(third["replica"], second["replica"])
			})
		})
	}
}

func TestValuesStayInFiles(t *testing.T) {
	for _, format := range []string{
		"  %s = {{ randAlphaNum 16 }}\n",
		"  %s = {{ randAlphaNum 16 | sha1sum }} # a hash\n",
		"  %s:\n    password: {{ randAlphaNum 16 }}\n",
		"  - password: {{ randAlphaNum 16 }}\n    user: %s\n",
		"  {\"name\": \"%s\", \"id\": \"{{ uuidv4 }}\"},\n",
	} {
		t.Run(format, func(t *testing.T) {
			eachHistory(t, func(w *world, event func()) {
				file := func(level string, users ...string) []string {
					template := "file: |\n  level " + level + "\n"
					for _, user := range users {
						template += fmt.Sprintf(format, user)
					}
					lines := strings.Split(w.mustRun(template)["file"], "\n")
					w.expect(lines[0], "level "+level)
					var sections []string
					for i, n := 0, strings.Count(format, "\n"); i < len(users); i++ {
						sections = append(sections, strings.Join(lines[1+i*n:1+(i+1)*n], "\n"))
					}
					return sections
				}
				first := file("info", "admin", "web")
				event()
				second := file("debug", "replica", "web", "admin")
				w.expect(second[1], first[1])
				w.expect(second[2], first[0])
				if strings.ReplaceAll(second[0], "replica", "admin") == first[0] {
					w.Error("the new user has the password of another")
				}
				w.expect(file("info", "web")[0], first[1])
				w.expect(file("info", "admin", "web")[0], first[0])
			})
		})
	}
}

func TestDerivedValuesFit(t *testing.T) {
	const template = "{{ $p := randAlphaNum 16 }}\npassword: {{ $p }}\nhash: {{ htpasswd \"%s\" $p }}\n" +
		"auth: {{ print \"%[1]s:\" $p | b64enc }}"
	w := newWorld(t)
	first := w.mustRun(fmt.Sprintf(template, "jo"))
	w.disown()
	second := w.mustRun(fmt.Sprintf(template, "kim"))
	w.expect(second["hash"], "kim"+strings.TrimPrefix(first["hash"], "jo"))
	w.expect(decode(second["auth"]), "kim:"+first["password"])

	w = newWorld(t)
	for _, password := range []string{"first", "second"} {
		w.values = map[string]any{"password": password}
		hash := w.mustRun("hash: {{ bcrypt .Values.password }}")["hash"]
		if err := bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)); err != nil {
			t.Error(err)
		}
	}
}

func TestSetValuesApplyAndStay(t *testing.T) {
	const template = `{{ $p := .Values.password | default (randAlphaNum 16) }}
password: {{ quote $p }}
url: {{ print "postgres://postgres:" $p "@" .Values.host | quote }}`
	for _, password := range []string{"chosen-by-a-person", "postgres", "a: b #c@d", "123"} {
		w := newWorld(t)
		w.mustRun(template)
		for _, w.values = range []map[string]any{{"password": password, "host": "a"}, {"host": "b"}, {"host": "c"}} {
			data := w.mustRun(template)
			w.expect(data["password"], password)
			w.expect(data["url"], fmt.Sprintf("postgres://postgres:%s@%s", password, w.values["host"]))
		}
		w.expect(w.mustRun("password: {{ randAlphaNum 32 }}")["password"], password) // without quotes
	}
}

func TestValueThatWasNeverAppliedIsNotInUse(t *testing.T) {
	const template = "password: {{ .Values.password | default (randAlphaNum 16) }}"
	w := newWorld(t)
	first := w.mustRun(template)
	live := w.live
	w.values = map[string]any{"password": "mistake"}
	w.mustRun(template)
	w.live, w.values = live, nil
	w.expect(w.mustRun(template)["password"], first["password"])
}

func TestChartRenamesKeyWithLookup(t *testing.T) {
	w := newWorld(t)
	first := w.mustRun("old: {{ randAlphaNum 16 }}")
	second := w.mustRun(`{{ $old := (lookup "v1" "Secret" "default" "db").data | default dict }}
new: {{ $old.old | default "" | b64dec | default (randAlphaNum 16) }}`)
	w.expect(second["new"], first["old"])
}

func TestRenamedKeyOfAWorkloadIsALoss(t *testing.T) {
	for _, variable := range []string{"valueFrom: {secretKeyRef: {name: db, key: KEY}}", "value: /secrets/KEY"} {
		template := "KEY: {{ randAlphaNum 16 }}\n---\napiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: a}\n" +
			"spec: {template: {spec: {containers: [{env: [{name: PASSWORD, " + variable + "}]}]}}}"
		w := newWorld(t)
		first := w.mustRun(strings.ReplaceAll(template, "KEY", "old"))
		if w.run(strings.ReplaceAll(template, "KEY", "new")); !strings.Contains(w.losses, "old (PASSWORD of Stateful") {
			t.Errorf("losses %q", w.losses)
		}
		w.expect(w.mustRun(strings.ReplaceAll(template, "KEY", "old"))["old"], first["old"])
	}
}

func TestUnavoidableChangesAreLosses(t *testing.T) {
	for before, after := range map[string]string{
		"a: {{ randAlphaNum 16 }}":                        "a: changeme",
		"a: {{ randAlphaNum 17 }}":                        "a: v2-{{ randAlphaNum 17 }}",
		"a: db://u:{{ randAlphaNum 16 }}@h":               "a: db://u:changeme@h",
		`a: {{ print "one" (randAlphaNum 9) | sha1sum }}`: `a: {{ print "two" (randAlphaNum 9) | sha1sum }}`,
	} {
		w := newWorld(t)
		w.mustRun(before)
		if w.run(after); !strings.HasPrefix(w.losses, "the value of a (") {
			t.Errorf("from %s to %s: losses %q", before, after, w.losses)
		}
	}
}

func TestCertificatesStayWithTheirCA(t *testing.T) {
	const template = `{{ $ca := genCA .Release.Name 1 }}{{ $c := genSignedCert "%s" nil (list "%[1]s") 1 $ca }}
tls.crt: {{ quote $c.Cert }}
tls.key: {{ quote $c.Key }}
ca.crt: {{ quote $ca.Cert }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: a}
webhooks: [{name: a.example.org, clientConfig: {caBundle: {{ b64enc $ca.Cert }}}}]`
	eachHistory(t, func(w *world, event func()) {
		first := w.mustRun(fmt.Sprintf(template, "one"))
		event()
		if !maps.Equal(first, w.mustRun(fmt.Sprintf(template, "one"))) {
			w.Error("the certificates have changed")
		}
		second := w.run(fmt.Sprintf(template, "two"))
		pair, err := tls.X509KeyPair([]byte(second["tls.crt"]), []byte(first["tls.key"]))
		if err != nil || pair.Leaf.VerifyHostname("two") != nil ||
			!source.IsIssuedBy(second["tls.crt"], second["ca.crt"]) {
			w.Errorf("the certificate for the new name is invalid: %v", err)
		}
		if !strings.Contains(fmt.Sprint(w.objects[1].Object), encode(second["ca.crt"])) {
			w.Error("the webhook has another CA")
		}
		lacksKey := strings.HasSuffix(w.Name(), "adopted")
		if (second["ca.crt"] != first["ca.crt"]) != lacksKey || strings.Contains(w.losses, "ca.crt") != lacksKey {
			w.Errorf("the CA is the same: %t, losses %q", second["ca.crt"] == first["ca.crt"], w.losses)
		}
	})
}

func TestRenameKeepsChecksums(t *testing.T) {
	const template = `{{ $p := randAlphaNum 16 }}
password: {{ $p }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: a}
spec: {template: {metadata: {annotations: {sum: {{ sha256sum $p | quote }}}}}}`
	w := newWorld(t)
	w.mustRun(template)
	before := fmt.Sprint(w.objects[1].Object["spec"])
	w.name, w.seed = "shop", "two"
	w.mustRun(template)
	w.expect(fmt.Sprint(w.objects[1].Object["spec"]), before)
}
