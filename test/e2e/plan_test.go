// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/kube"
)

// planIsWhatHappens changes the environment in many ways: in its files, in its add-ons and
// by hand. After each batch, what `diff` prints is compared with what `create` then changes in
// Kubernetes, Vault and Consul: nothing else, and nothing less. Soak does that after each change.
func (w *world) planIsWhatHappens(t *testing.T, c *kube.Cluster) {
	for _, batch := range w.batches(t, c) {
		t.Run(batch.what, func(t *testing.T) {
			for i, change := range batch.changes {
				t.Log(change.what)
				change.do(t)
				if soak() || i == len(batch.changes)-1 {
					w.in(t).createsAsPlanned(t, c)
				}
			}
		})
	}
}

type change struct {
	what string
	do   func(t *testing.T)
}

type batch struct {
	what    string
	changes []change
}

func (w *world) batches(t *testing.T, c *kube.Cluster) []batch {
	orders := folder{w: w, t: t, name: "orders"}
	keys := folder{w: w, t: t, name: "keys"}
	const quiet, verbose = "- {name: orders}", "- {name: orders, values: {level: debug}}"
	return []batch{
		{"add-ons and people come", []change{
			{"an add-on is added", func(t *testing.T) {
				orders.write("addon.yaml", ordersAddon)
				orders.write("manifests/app.yaml", ordersManifest)
				w.rewrite(t, environmentFile+"    "+quiet+"\n")
			}},
			{"an add-on with secrets of its own is added", func(t *testing.T) {
				keys.write("addon.yaml", keysAddon)
				keys.write("manifests/app.yaml", keysManifest)
				w.edit(t, quiet, quiet+"\n    - {name: keys}")
			}},
			{"a person may log in to Vault", func(t *testing.T) { w.edit(t, "        roles:\n", personInVault+"        roles:\n") }},
		}},
		{"they change", []change{
			{"a value is changed", func(t *testing.T) { w.edit(t, quiet, verbose) }},
			{"an object is added to a folder", func(*testing.T) { orders.write("manifests/more.yaml", configMap("more", "a: b")) }},
			{"an add-on requests access to Vault", func(*testing.T) { orders.write("addon.yaml", ordersAddon+ordersInVault) }},
			{"an add-on requests access to Consul", func(*testing.T) { orders.write("addon.yaml", ordersAddon+ordersInVault+ordersInConsul) }},
			{"a certificate is reissued", func(t *testing.T) { w.forgetToken(t, "keys/server") }},
		}},
		{"edits by hand", w.editsByHand(c)},
		{"changes are withdrawn", []change{
			{"the value is changed back", func(t *testing.T) { w.edit(t, verbose, quiet) }},
			{"an object is removed from a folder", func(*testing.T) { orders.remove("manifests/more.yaml") }},
			{"both requests are withdrawn", func(*testing.T) { orders.write("addon.yaml", ordersAddon) }},
			{"an add-on changes its version", func(*testing.T) { orders.write("addon.yaml", strings.Replace(ordersAddon, "0.1.0", "0.2.0", 1)) }},
			{"the person leaves", func(t *testing.T) { w.edit(t, personInVault, "") }},
		}},
		{"both add-ons are removed", []change{{"the environment file is what it was", func(t *testing.T) { w.rewrite(t, environmentFile) }}}},
	}
}

func (w *world) editsByHand(c *kube.Cluster) []change {
	return []change{
		{"kubectl adds a container", func(*testing.T) {
			w.kubectl("", "-n", "vault", "patch", "statefulset", "vault", "-p", `{"metadata":{"labels":{"team":"blue"}},"spec":{"updateStrategy":{"type":"OnDelete"}}}`)
			w.kubectl("", "-n", "orders", "patch", "cronjob", "orders", "-p",
				`{"spec":{"jobTemplate":{"spec":{"template":{"spec":{"hostPID":true,"containers":[{"name":"evil","image":"x"}]}}}}}}`)
		}},
		{"kubectl changes the pods of Consul", func(*testing.T) {
			w.kubectl("", "-n", "consul", "patch", "statefulset", "consul-server", "-p", `{"spec":{"template":{"metadata":{"labels":{"team":"blue"}}}}}`)
		}},
		{"kubectl changes and adds keys", func(*testing.T) {
			w.kubectl("", "-n", "orders", "patch", "configmap", "orders", "--type=merge", "-p", `{"data":{"level":"trace","more":"x"}}`)
		}},
		{"kubectl deletes objects", func(*testing.T) { w.kubectl("", "-n", "orders", "delete", "configmap/more", "service/orders") }},
		{"an object is deleted with its namespace", func(*testing.T) { w.kubectl("", "delete", "namespace", "keys") }},
		{"a Vault policy is changed by hand", func(t *testing.T) {
			w.must(10*time.Minute, "vault", "generate-root", w.name, "--", filepath.Join(w.tools, "vault"), "delete", "sys/policies/acl/readonly")
		}},
		{"a Consul policy is changed by hand", func(t *testing.T) {
			var policy struct{ ID, Name, Rules string }
			get(t, c, "consul", "consul-server-0", 8501, "/v1/acl/policy/name/vault", w.token(t, "consul/bootstrap"), &policy)
			w.must(10*time.Minute, "consul", "management-token", w.name, "--", filepath.Join(w.tools, "consul"), "acl", "policy", "update", "-id", policy.ID,
				"-rules", policy.Rules+"\n"+`event_prefix "" { policy = "read" }`) // Vault keeps its lock
		}},
	}
}

// createsAsPlanned compares what `diff` prints with what `create` changes.
func (w *world) createsAsPlanned(t *testing.T, c *kube.Cluster) {
	t.Helper()
	before := w.observe(t, c)
	type step struct {
		Step    string
		Changes []struct{ Subject, Action string }
	}
	var plan struct{ Steps []step }
	until(t, "a plan", 5*time.Minute, func() string {
		diff := w.run(10*time.Minute, "diff", w.name, "-o", "json")
		plan.Steps = nil
		if err := json.Unmarshal([]byte(diff.out), &plan); err != nil || diff.code != 2 {
			t.Fatalf("diff ended with %d (%v)", diff.code, err)
		}
		if slices.ContainsFunc(plan.Steps, func(s step) bool { return s.Step == "cluster/nodes" }) {
			return "it waits for the nodes: the API server of a busy machine didn't answer in time"
		}
		return ""
	})
	w.must(10*time.Minute, "create", w.name, "--yes", "--allow-prune")
	changed := differing(before, w.observe(t, c))
	planned := map[string]bool{}
	for _, step := range plan.Steps {
		for _, change := range step.Changes {
			if slices.Contains([]string{"wait", "run"}, change.Action) || !observable(step.Step) {
				continue
			}
			if _, ok := changed[change.Subject]; !ok {
				t.Errorf("%s: %s %s was planned and did not happen", step.Step, change.Action, change.Subject)
			}
			planned[change.Subject] = true
		}
	}
	maps.DeleteFunc(changed, func(subject, _ string) bool { return planned[subject] })
	for _, subject := range slices.Sorted(maps.Keys(changed)) {
		t.Errorf("%s changed and was not planned:\n%s", subject, changed[subject])
	}
}

// observable reports whether a step changes what observe reads.
func observable(step string) bool {
	return !strings.HasPrefix(step, "release/") || step == "release/prune"
}

// differing gives what is in only one of two observations, or not the same in both.
func differing(before, after map[string]string) map[string]string {
	changed := map[string]string{}
	for subject, old := range before {
		if now := after[subject]; now != old {
			changed[subject] = old + "\n" + now
		}
	}
	for subject, now := range after {
		if _, there := before[subject]; !there {
			changed[subject] = now
		}
	}
	return changed
}

// folder is an add-on's folder in the user's project.
type folder struct {
	w    *world
	t    *testing.T
	name string
}

func (f folder) path(file string) string { return filepath.Join(f.w.dir, "addons", f.name, file) }

func (f folder) write(file, text string) {
	err := os.MkdirAll(filepath.Dir(f.path(file)), 0o755)
	if err == nil {
		err = os.WriteFile(f.path(file), []byte(text), 0o644)
	}
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f folder) remove(file string) {
	if err := os.Remove(f.path(file)); err != nil {
		f.t.Fatal(err)
	}
}

func configMap(name, data string) string {
	return "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: " + name + "}\ndata: {" + data + "}\n"
}

// Objects of these kinds change by themselves.
var ownPace = []string{
	"bindings", "componentstatuses", "endpoints", "events", "events.events.k8s.io", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io", "nodes",
	"controllerrevisions.apps", "certificatesigningrequests.certificates.k8s.io", "persistentvolumes", "persistentvolumeclaims", "ipaddresses.networking.k8s.io",
}

// observe reads all that clusterup may change, by the names that plans use: objects that
// no controller made, the configuration of Vault and of Consul, and which tokens there are.
func (w *world) observe(t *testing.T, c *kube.Cluster) map[string]string {
	t.Helper()
	seen := map[string]string{}
	w.observeObjects(t, seen)
	w.observeVault(t, c, seen)
	w.observeConsul(t, c, seen)
	keys, err := w.openBucket(t).List(t.Context(), "tokens/")
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range keys {
		if strings.HasPrefix(key.Key, "tokens/clusterup/generated/") {
			continue // it is stored with the release
		}
		parts := strings.Split(key.Key, "/") // tokens/ADDON/NAME/GENERATION
		seen["token "+strings.Join(parts[1:3], "/")] += parts[3] + " "
	}
	return seen
}

func (w *world) observeObjects(t *testing.T, seen map[string]string) {
	t.Helper()
	kinds := slices.DeleteFunc(strings.Fields(w.kubectl("", "api-resources", "--verbs=list", "-o", "name")), func(kind string) bool { return slices.Contains(ownPace, kind) })
	var list struct{ Items []unstructured.Unstructured }
	if err := json.Unmarshal([]byte(w.kubectl("", "get", strings.Join(kinds, ","), "-A", "-o", "json")), &list); err != nil {
		t.Fatal(err)
	}
	for _, o := range list.Items {
		if metav1.GetControllerOf(&o) != nil || o.GetName() == "kube-root-ca.crt" || o.GetKind() == "ServiceAccount" && o.GetName() == "default" {
			continue
		}
		delete(o.Object, "status")
		metadata := o.Object["metadata"].(map[string]any)
		for _, name := range []string{"managedFields", "resourceVersion", "generation"} {
			delete(metadata, name)
		}
		annotations := o.GetAnnotations()
		delete(annotations, "deployment.kubernetes.io/revision")
		o.SetAnnotations(annotations)
		text, err := json.Marshal(o.Object)
		if err != nil {
			t.Fatal(err)
		}
		seen[kube.RefOf(&o).String()] = string(text)
	}
}

// observeVault reads with clusterup's own login, which may not list.
func (w *world) observeVault(t *testing.T, c *kube.Cluster, seen map[string]string) {
	t.Helper()
	jwt := strings.TrimSpace(w.kubectl("", "-n", "vault", "create", "token", "clusterup", "--audience=vault"))
	read := func(r request) (string, int) {
		r.tls = true
		return w.ask(t, c, "vault", "vault-0", 8200, r)
	}
	said, code := read(request{method: http.MethodPost, path: "/v1/auth/kubernetes/login", body: map[string]string{"role": "clusterup", "jwt": jwt}})
	var login struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	if err := json.Unmarshal([]byte(said), &login); err != nil || code != http.StatusOK {
		t.Fatalf("logging in to Vault: %d %v", code, err)
	}
	for subject, path := range map[string]string{
		"policy app": "sys/policies/acl/app", "policy readonly": "sys/policies/acl/readonly", "policy orders": "sys/policies/acl/orders", "policy clusterup": "sys/policies/acl/clusterup",
		"policy clusterup-objects": "sys/policies/acl/clusterup-objects", "user jo of people/": "auth/people/users/jo",
		"role demo": "auth/kubernetes/role/demo", "role orders": "auth/kubernetes/role/orders",
		"": "sys/auth", // all auth methods
	} {
		said, code := read(request{method: http.MethodGet, path: "/v1/" + path, headers: map[string]string{"X-Vault-Token": login.Auth.Token}})
		if code == http.StatusNotFound || code == http.StatusBadRequest || code == http.StatusForbidden {
			continue
		}
		var answer struct{ Data json.RawMessage }
		if err := json.Unmarshal([]byte(said), &answer); err != nil || code != http.StatusOK {
			t.Fatalf("reading %s: %d %v", path, code, err)
		}
		if subject != "" {
			seen[subject] = string(answer.Data)
			continue
		}
		var methods map[string]json.RawMessage
		if err := json.Unmarshal(answer.Data, &methods); err != nil {
			t.Fatal(err)
		}
		for name, method := range methods {
			seen["auth method "+strings.TrimSuffix(name, "/")] = string(method)
		}
	}
}

func (w *world) observeConsul(t *testing.T, c *kube.Cluster, seen map[string]string) {
	t.Helper()
	token := w.token(t, "consul/bootstrap")
	for kind, path := range map[string]string{"policy": "policies", "role": "roles"} {
		var list []struct{ Name, Hash string }
		get(t, c, "consul", "consul-server-0", 8501, "/v1/acl/"+path, token, &list)
		for _, one := range list {
			seen["Consul "+kind+" "+one.Name] = one.Hash
		}
	}
}

const ordersAddon = `apiVersion: clusterup.dev/v1alpha1
kind: Addon
name: orders
version: 0.1.0
description: A report that runs at night
needs: [vault, consul]
values: {level: info}
images: {echo: "clusterup.dev/echo:0.2.0"}
`

const ordersInVault = `requests:
  vault:
    policies: [{name: orders, rules: 'path "secret/data/orders" { capabilities = ["read"] }'}]
    roles: [{name: orders, serviceAccounts: [orders], policies: [orders]}]
`

const ordersInConsul = `  consul:
    policies: [{name: orders, rules: 'key_prefix "orders/" { policy = "read" }'}]
    roles: [{name: orders, policies: [orders]}]
`

const ordersManifest = `apiVersion: v1
kind: Namespace
metadata: {name: orders}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: orders}
data: {level: "{{ .Values.level }}"}
---
apiVersion: v1
kind: Service
metadata: {name: orders}
spec: {selector: {app: orders}, ports: [{name: http, port: 80}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: orders}
spec:
  schedule: "0 3 1 1 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: orders, image: '{{ image "echo" }}'}]
`

const keysAddon = `apiVersion: clusterup.dev/v1alpha1
kind: Addon
name: keys
version: 0.1.0
description: Secrets of its own
tokens:
  - {name: password, kind: password, length: 32}
  - {name: ca, kind: ca, commonName: Keys CA}
  - {name: server, kind: cert, ca: keys/ca, server: true, dns: [keys.example.org]}
`

const keysManifest = `apiVersion: v1
kind: Namespace
metadata: {name: keys}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ca}
data: {ca.crt: {{ public "keys/ca" | quote }}}
---
apiVersion: v1
kind: Secret
metadata: {name: server}
stringData:
  password: {{ token "keys/password" | quote }}
  tls.crt: {{ public "keys/server" | quote }}
  tls.key: {{ token "keys/server" | quote }}
`

// personInVault is below the values of the add-on vault.
const personInVault = `        auth: [{path: people, type: userpass, users: [{name: jo, policies: [app]}]}]
`

// forgetToken deletes a token, so that the next run makes another one.
func (w *world) forgetToken(t *testing.T, id string) {
	t.Helper()
	bucket := w.openBucket(t)
	keys, err := bucket.List(t.Context(), "tokens/"+id+"/")
	if err != nil || len(keys) == 0 {
		t.Fatalf("the objects of %s: %v (%v)", id, keys, err)
	}
	for _, key := range keys {
		if err := bucket.Delete(t.Context(), key.Key); err != nil {
			t.Fatal(err)
		}
	}
}
