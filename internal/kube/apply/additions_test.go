// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/test/testservers"
)

// editable is a set of objects of all the kinds that people edit.
const editable = `apiVersion: v1
kind: Namespace
metadata: {name: edited}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: edited}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: "web:1.0", env: [{name: MODE, value: fast}], ports: [{name: http, containerPort: 8080}]}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: edited}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: db, image: "db:1.0"}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: edited, labels: {tier: back}}
data: {level: info}
---
apiVersion: v1
kind: Secret
metadata: {name: token, namespace: edited}
stringData: {token: correct-horse}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: edited}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: 8080}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: edited}
rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.edited.clusterup.dev}
spec:
  group: edited.clusterup.dev
  scope: Namespaced
  names: {kind: Widget, plural: widgets, singular: widget, listKind: WidgetList}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: edited.clusterup.dev/v1
kind: Widget
metadata: {name: one, namespace: edited}
spec: {size: 1, parts: {a: x}}
`

// byHand are changes that people make with kubectl, and the fields by which a plan names
// each: "path: live value -> value once it is removed", up to where it is said.
var byHand = map[string]struct {
	args  []string
	stdin string
	want  []string
}{
	"patch adds a container": {
		args: []string{"patch", "deployment", "web", "-p", `{"spec":{"template":{"spec":{"hostPID":true,"containers":[{"name":"evil","image":"x","securityContext":{"privileged":true}}]}}}}`},
		want: []string{`spec.template.spec.containers[name=evil]: {"image":"x"`, "spec.template.spec.hostPID: true -> "},
	},
	"set env adds a variable": {
		args: []string{"set", "env", "deployment/web", "LD_PRELOAD=/tmp/x.so"},
		want: []string{`spec.template.spec.containers[name=web].env[name=LD_PRELOAD]: {"name":"LD_PRELOAD","value":"/tmp/x.so"} -> `},
	},
	"set env to the first variable": {
		args: []string{"set", "env", "statefulset/db", "LD_PRELOAD=/tmp/x.so"},
		want: []string{`spec.template.spec.containers[name=db].env: [{"name":"LD_PRELOAD","value":"/tmp/x.so"}] -> `},
	},
	"patch sets what has a default": {
		args: []string{"patch", "statefulset", "db", "-p", `{"spec":{"template":{"spec":{"dnsPolicy":"Default"}}}}`},
		want: []string{"spec.template.spec.dnsPolicy: Default -> ClusterFirst"},
	},
	"patch adds a section": {
		args: []string{"patch", "statefulset", "db", "-p", `{"spec":{"template":{"spec":{"nodeSelector":{"disk":"slow"},"containers":[{"name":"db","securityContext":{"runAsUser":0}}]}}}}`},
		want: []string{"spec.template.spec.containers[name=db].securityContext.runAsUser: 0 -> ", "spec.template.spec.nodeSelector.disk: slow -> "},
	},
	"scale": {
		args: []string{"scale", "deployment/web", "--replicas=5"},
		want: []string{"spec.replicas: 5 -> 2"},
	},
	"edit adds a key": {
		args: []string{"edit", "configmap", "settings"}, // the editor is below
		want: []string{`data["acl.hcl"]: default_policy = "allow" -> `},
	},
	"label": {
		args: []string{"label", "configmap", "settings", "team=blue", "tier=front", "--overwrite"},
		want: []string{"metadata.labels.team: blue -> ", "metadata.labels.tier: front -> back"},
	},
	"annotate": {
		args: []string{"annotate", "service", "web", "example.org/load-balancer=public"},
		want: []string{`metadata.annotations["example.org/load-balancer"]: public -> `},
	},
	"patch adds an owner": {
		args: []string{"patch", "configmap", "settings", "-p", `{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Secret","name":"gone","uid":"7"}]}}`},
		want: []string{`metadata.ownerReferences: [{"apiVersion":"v1","kind":"Secret","name":"gone","uid":"7"}] -> `},
	},
	"patch adds a finalizer": {
		args: []string{"patch", "configmap", "settings", "-p", `{"metadata":{"finalizers":["example.org/stay"]}}`},
		want: []string{`metadata.finalizers: ["example.org/stay"] -> `},
	},
	"patch adds a secret value": {
		args: []string{"patch", "secret", "token", "-p", `{"stringData":{"backdoor":"open"}}`},
		want: []string{"data.backdoor: (secret) -> "},
	},
	"patch adds a port": {
		args: []string{"patch", "service", "web", "-p", `{"spec":{"ports":[{"name":"debug","port":9999}]}}`},
		want: []string{`spec.ports[name=debug]: {"name":"debug"`},
	},
	// The server identifies ports by their numbers, and refuses a second port of the same name.
	"patch changes a port": {
		args: []string{"patch", "service", "web", "--type=json", "-p", `[{"op":"replace","path":"/spec/ports/0/port","value":81}]`},
		want: []string{"spec.ports[name=http].port: 81 -> 80"},
	},
	"patch changes a port and an image": {
		args: []string{"patch", "deployment", "web", "--type=json", "-p", `[{"op":"replace","path":"/spec/template/spec/containers/0/ports/0/containerPort","value":81},{"op":"replace","path":"/spec/template/spec/containers/0/image","value":"web:2"}]`},
		want: []string{"spec.template.spec.containers[name=web].image: web:2 -> web:1.0", "spec.template.spec.containers[name=web].ports[name=http].containerPort: 81 -> 8080"},
	},
	"patch adds a rule": {
		args: []string{"patch", "clusterrole", "edited", "--type=json", "-p", `[{"op":"add","path":"/rules/-","value":{"apiGroups":["*"],"resources":["*"],"verbs":["*"]}}]`},
		want: []string{`rules[1].apiGroups: ["*"] -> `, `rules[1].resources: ["*"] -> `, `rules[1].verbs: ["*"] -> `},
	},
	"patch adds an aggregation": {
		args: []string{"patch", "clusterrole", "edited", "-p", `{"aggregationRule":{"clusterRoleSelectors":[{"matchLabels":{"a":"b"}}]}}`},
		want: []string{`aggregationRule.clusterRoleSelectors: [{"matchLabels":{"a":"b"}}] -> `},
	},
	"patch adds a short name": {
		args: []string{"patch", "crd", "widgets.edited.clusterup.dev", "--type=merge", "-p", `{"spec":{"names":{"shortNames":["w"]}}}`},
		want: []string{`spec.names.shortNames: ["w"] -> `},
	},
	"patch adds to a custom resource": {
		args: []string{"patch", "widget", "one", "--type=merge", "-p", `{"spec":{"parts":{"b":"y"},"more":{"deep":[1]}}}`},
		want: []string{"spec.more.deep: [1] -> ", "spec.parts.b: y -> "},
	},
	"apply changes and adds": {
		args:  []string{"apply", "-f", "-"},
		stdin: `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"settings","namespace":"edited"},"data":{"level":"debug","more":"x"}}`,
		want:  []string{"data.level: debug -> info", "data.more: x -> ", `metadata.annotations["kubectl.kubernetes.io/last-applied-configuration"]: (secret) -> `},
	},
	"apply server-side adds": {
		args:  []string{"apply", "--server-side", "-f", "-"},
		stdin: `{"apiVersion":"v1","kind":"Service","metadata":{"name":"web","namespace":"edited"},"spec":{"ports":[{"name":"debug","port":9999,"protocol":"TCP"}]}}`,
		want:  []string{`spec.ports[name=debug]: {"name":"debug"`},
	},
	"patch in a controller's name": {
		args: []string{"patch", "deployment", "web", "--field-manager=kube-controller-manager", "-p", `{"spec":{"template":{"spec":{"hostNetwork":true}}}}`},
		want: []string{"spec.template.spec.hostNetwork: true -> "},
	},
	"patch a key in a controller's name": {
		args: []string{"patch", "configmap", "settings", "--field-manager=kubelet", "-p", `{"data":{"acl.hcl":"allow"}}`},
		want: []string{`data["acl.hcl"]: allow -> `},
	},
	"patch an address in a controller's name": {
		args: []string{"patch", "service", "web", "--field-manager=kube-scheduler", "-p", `{"spec":{"externalIPs":["203.0.113.7"]}}`},
		want: []string{`spec.externalIPs: ["203.0.113.7"] -> `, "spec.externalTrafficPolicy: Cluster -> "}, // its default with such an address
	},
	"patch in clusterup's name": {
		args: []string{"patch", "deployment", "web", "--field-manager=clusterup", "-p", `{"spec":{"template":{"spec":{"hostIPC":true}}}}`},
		want: []string{"spec.template.spec.hostIPC: true -> "},
	},
	"rollout restart": {args: []string{"rollout", "restart", "deployment/web"}},
}

// TestAdditions proves that whatever is changed or added by kubectl is named by the next plan
// with its manager, and nothing else is; that it is undone when the plan is carried
// out; and that a plan which remembers earlier ones says the same.
func TestAdditions(t *testing.T) {
	t.Parallel()
	kubectl := testservers.Bin(t, "kubectl")
	kubeconfig := testKubeconfig(t)
	c := connect(t, kubeconfig)
	objs := parse(t, "", editable)
	seen := applyObserved(t, c, objs)
	for name, test := range byHand {
		t.Run(name, func(t *testing.T) {
			command := exec.CommandContext(t.Context(), kubectl, append([]string{"--kubeconfig", kubeconfig, "--namespace", "edited"}, test.args...)...)
			command.Env = append(command.Environ(), `KUBE_EDITOR=sed -i 's/^data:$/data:\n  acl.hcl: default_policy = "allow"/'`)
			command.Stdin = strings.NewReader(test.stdin)
			if out, err := command.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			seen = seen.again()
			p, err := NewPlan(t.Context(), c, objs, Options{Observed: seen})
			if err != nil {
				t.Fatal(err)
			}
			if slow := mustPlan(t, c, objs); noted(slow) != noted(p) {
				t.Errorf("with a memory:\n%s\nwithout:\n%s", noted(p), noted(slow))
			}
			fields := strings.Split(strings.TrimSpace(lines(p)), "\n")[1:]
			if len(test.want) == 0 && !p.IsEmpty() || len(p.Changes()) > 1 || len(fields) != len(test.want) {
				t.Errorf("planned\n%s\nwant %q", lines(p), test.want)
			}
			for i, field := range fields {
				if i < len(test.want) && (!strings.HasPrefix(strings.TrimSpace(field), test.want[i]) || !strings.HasSuffix(field, ")") || strings.HasSuffix(field, "()")) {
					t.Errorf("got  %s\nwant %s, and its manager", field, test.want[i])
				}
			}
			wantDrift(t, c, objs, p, ignoreNothing)
			if err := p.Apply(t.Context()); err != nil {
				t.Fatal(err)
			}
			if left := mustPlan(t, c, objs); !left.IsEmpty() {
				t.Errorf("not undone:\n%s", noted(left))
			}
			wantDrift(t, c, objs, &Plan{}, ignoreNothing)
		})
	}
}

// TestExemptAdditions proves that what controllers, autoscalers and injectors add, and what
// rules ignore, is no difference and stays.
func TestExemptAdditions(t *testing.T) {
	t.Parallel()
	c := connect(t, testKubeconfig(t))
	objs := parse(t, "", editable)
	mustApply(t, c, objs)
	web, db := kube.RefOf(objs[1]), kube.RefOf(objs[2])
	edit(t, c, web, "kube-controller-manager", `{"metadata":{"annotations":{"deployment.kubernetes.io/revision":"7"}}}`)
	edit(t, c, kube.RefOf(objs[5]), "cloud-controller-manager", `{"metadata":{"finalizers":["service.kubernetes.io/load-balancer-cleanup"]}}`)
	edit(t, c, kube.RefOf(objs[8]), "widget-operator", `{"metadata":{"finalizers":["widgets.example.org/cleanup"]}}`)
	if _, err := c.Objects(mustResource(t, c, db), "edited").Patch(t.Context(), "db", types.MergePatchType, []byte(`{"spec":{"replicas":4}}`),
		metav1.PatchOptions{FieldManager: "kube-controller-manager"}, "scale"); err != nil {
		t.Fatal(err)
	}
	token := parse(t, "", `{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token, metadata: {name: robot, namespace: edited, annotations: {kubernetes.io/service-account.name: robot}}}`)
	mustApply(t, c, token)
	edit(t, c, kube.RefOf(token[0]), "kube-controller-manager", `{"data":{"token":"eA=="}}`)
	edit(t, c, kube.RefOf(token[0]), "kube-apiserver", `{"metadata":{"labels":{"kubernetes.io/legacy-token-last-used":"2026-12-17"}}}`)
	settled(t, c, token, Options{})
	edit(t, c, kube.RefOf(objs[0]), "kustomize-controller", `{"metadata":{"labels":{"team":"web"}}}`)
	settled(t, c, objs, Options{})
	edit(t, c, kube.RefOf(objs[3]), "operator", `{"data":{"state":"x"},"metadata":{"annotations":{"a.b/c":"d"}}}`)
	ignore := Options{Ignore: func(r kube.Ref) []string {
		if r.Kind == "ConfigMap" {
			return []string{"data.state", "metadata.annotations"}
		}
		return nil
	}}
	settled(t, c, objs, ignore)
	want := "update ConfigMap edited/settings\n  data.state: x ->  (operator)\n"
	if got := lines(mustPlan(t, c, objs)); got != want {
		t.Errorf("without the rules:\n%s\nwant\n%s", got, want)
	}
	live := mustGet(t, c, kube.RefOf(objs[8]))
	if !slices.Contains(live.GetFinalizers(), "widgets.example.org/cleanup") {
		t.Error("an operator's finalizer was removed")
	}
}

// createdMeanwhile proves that a plan to create an object removes nothing from one that
// somebody else has created since.
func createdMeanwhile(t *testing.T, c *kube.Cluster) {
	ours := parse(t, "", `{apiVersion: v1, kind: ConfigMap, metadata: {name: late, namespace: default}, data: {level: info}}`)
	theirs := parse(t, "", `{apiVersion: v1, kind: ConfigMap, metadata: {name: late, namespace: default}, data: {level: info, theirs: precious}}`)
	plan := mustPlan(t, c, ours)
	if _, err := c.Objects(mustResource(t, c, kube.RefOf(ours[0])), "default").Create(t.Context(), theirs[0], metav1.CreateOptions{FieldManager: "helm"}); err != nil {
		t.Fatal(err)
	}
	if err := plan.Apply(t.Context()); !errors.Is(err, converge.ErrStale) {
		t.Errorf("got %v, want a stale plan", err)
	}
	data, _, _ := unstructured.NestedStringMap(mustGet(t, c, kube.RefOf(ours[0])).Object, "data")
	if data["theirs"] != "precious" {
		t.Errorf("left is %v", data)
	}
}
