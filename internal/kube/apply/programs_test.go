// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"fmt"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
)

// The beginnings of manifests, for manifestOf.
const (
	aSecret    = "apiVersion: v1, kind: Secret"
	aConfigMap = "apiVersion: v1, kind: ConfigMap"
	anAccount  = "apiVersion: v1, kind: ServiceAccount"
	aService   = "apiVersion: v1, kind: Service, spec: {ports: [{port: 80}]}"
	aRole      = "apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole"
	aWidget    = "apiVersion: edited.clusterup.dev/v1, kind: Widget"
	aWorkload  = "apiVersion: apps/v1, kind: Deployment, spec: {selector: {matchLabels: {a: b}}, " +
		"template: {metadata: {labels: {a: b}}, spec: {tolerations: [], containers: [{name: c, image: i}]}}}"
	aWebhook = "apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, "

	readPods = `{apiGroups: [""], resources: [pods], verbs: [get]}`
	doAll    = `{apiGroups: ["*"], resources: ["*"], verbs: ["*"]}`
	notOff   = "{key: checks, operator: DoesNotExist}"
	notAKS   = "{key: kubernetes.azure.com/managedby, operator: NotIn, values: [aks]}"
)

func manifestOf(name, fields string) string {
	namespace := "namespace: default, "
	if hasAnyPrefix(fields, aRole, aWebhook) {
		namespace = ""
	}
	return fmt.Sprintf("{%s, metadata: {name: %s, %slabels: {clusterup.dev/environment: test}}}", fields, name, namespace)
}

func webhookSelecting(expressions ...string) string {
	return `webhooks: [{name: a.example.org, admissionReviewVersions: [v1], sideEffects: None, ` +
		`clientConfig: {url: "https://127.0.0.1:1"}, namespaceSelector: {matchExpressions: [` +
		strings.Join(expressions, ", ") + "]}}]"
}

// setFields merges fields, which are YAML without the outer braces, into an object.
func setFields(t *testing.T, c *kube.Cluster, r kube.Ref, manager, fields string) {
	t.Helper()
	patch, err := parse(t, "", "{"+fields+"}")[0].MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	edit(t, c, r, manager, string(patch))
}

// otherWriters proves for each row that a plan, a plan with what was observed, and Drift agree, and that a field
// which stays also survives a change of its object.
func otherWriters(t *testing.T, c *kube.Cluster) {
	const stays, drift, loss = "stays", "drift", "loss"
	mustApply(t, c, parse(t, "", editable)[7:8])
	for name, test := range map[string]struct{ manifest, manager, fields, want string }{
		"no-data":      {aSecret, "server", "stringData: {key: x}", stays},
		"null-data":    {aSecret + ", data: null", "server", "stringData: {key: x}", stays},
		"empty-data":   {aConfigMap + ", data: {}", "server", "data: {key: x}", stays},
		"empty-values": {aSecret + `, data: {a: "", b: ""}`, "server", "stringData: {a: x, b: x}", stays},
		"empty-value":  {aConfigMap + `, data: {a: "", b: x}`, "server", "data: {a: x}", stays},
		"second-key":   {aSecret + ", stringData: {a: x}", "server", "stringData: {b: x}", stays},
		"empty-list":   {aWidget + ", spec: {peers: []}", "operator", "spec: {peers: [a]}", stays},
		"empty-map":    {aWidget + ", spec: {size: 1, parts: {}}", "operator", "spec: {parts: {a: x}}", stays},
		"completed":    {aWidget + ", spec: {size: 1}", "operator", "spec: {id: x}", stays},
		"lease":        {"apiVersion: coordination.k8s.io/v1, kind: Lease", "server", "spec: {holderIdentity: x}", stays},
		"no-webhooks":  {aWebhook + "webhooks: []", "server", webhookSelecting(notOff), stays},
		"metallb":      {aService, "controller", "metadata: {annotations: {metallb.io/ip-allocated-from-pool: p}}", stays},
		"rancher":      {aWorkload, "rancher", "spec: {template: {metadata: {annotations: {cattle.io/timestamp: x}}}}", stays},
		"aggregated": {
			aRole + ", aggregationRule: {clusterRoleSelectors: [{matchLabels: {a: b}}]}, rules: []",
			aggregator, "rules: [" + readPods + "]", stays,
		},
		"aks":       {aWebhook + webhookSelecting(notOff), "admissionsenforcer", webhookSelecting(notOff, notAKS), stays},
		"openshift": {anAccount, "openshift-controller-manager", "imagePullSecrets: [{name: a-dockercfg}]", stays},
		"openshift-beside": {
			anAccount + ", imagePullSecrets: [{name: own}]",
			"openshift-controller-manager", "imagePullSecrets: [{name: own}, {name: a-dockercfg-x}]", stays,
		},

		"configuration": {aConfigMap + ", data: {a: x}", "server", "data: {b: x}", drift},
		"binary":        {aConfigMap + ", data: {a: x}", "server", "binaryData: {b: eA==}", drift},
		"toleration":    {aWorkload, "server", "spec: {template: {spec: {tolerations: [{operator: Exists}]}}}", drift},
		"image":         {aWidget + ", spec: {size: 1}", "server", "spec: {image: x}", drift},
		"first-rule":    {aRole + ", rules: []", "server", "rules: [" + doAll + "]", drift},
		"second-rule":   {aRole + ", rules: [" + readPods + "]", "server", "rules: [" + readPods + "," + doAll + "]", drift},
		"granting":      {aRole, "server", "metadata: {labels: {rbac.authorization.k8s.io/aggregate-to-view: 'true'}}", drift},
		"by-hand":       {aConfigMap, "kubectl-edit", "data: {a: x}", drift},
		"edited-key":    {aSecret + ", stringData: {a: x}", "kubectl-edit", "stringData: {a: z}", drift},

		"added-key":  {aSecret, "kubectl-edit", "stringData: {a: x}", loss},
		"filled-key": {aSecret + `, data: {a: ""}`, "kubectl-edit", "stringData: {a: x}", loss},
	} {
		t.Run(name, func(t *testing.T) {
			objs := parse(t, "", manifestOf(name, test.manifest))
			r, options := kube.RefOf(objs[0]), Options{Observed: applyObserved(t, c, objs)}
			setFields(t, c, r, test.manager, test.fields)
			if test.want == stays {
				settled(t, c, objs, options)
				before := mustGet(t, c, r)
				objs[0].SetAnnotations(map[string]string{"changed": "yes"})
				mustApplyWith(t, c, objs, options)
				if fields := Differences(before, mustGet(t, c, r)); len(fields) != 1 {
					t.Errorf("a new annotation changed %+v", fields)
				}
			} else {
				wantDrift(t, c, objs, mustPlan(t, c, objs), nil)
				if change := onlyChange(t, mustApplyWith(t, c, objs, options)); change.IsDestructive() != (test.want == loss) {
					t.Errorf("%+v", change)
				}
			}
			settled(t, c, objs, Options{})
		})
	}
}

func onlyChange(t *testing.T, p *Plan) converge.Change {
	t.Helper()
	changes := p.Changes()
	if len(changes) != 1 {
		t.Fatalf("want one change, got %+v", changes)
	}
	return changes[0]
}

// extendedThenChanged proves that the manifest still decides a field that a platform has extended.
func extendedThenChanged(t *testing.T, c *kube.Cluster) {
	objs := parse(t, "", manifestOf("extended", aWebhook+webhookSelecting(notOff)))
	mustApply(t, c, objs)
	setFields(t, c, kube.RefOf(objs[0]), "admissionsenforcer", webhookSelecting(notOff, notAKS))
	objs = parse(t, "", manifestOf("extended", aWebhook+webhookSelecting()))
	if got := lines(mustApply(t, c, objs)); !strings.Contains(got, "checks") {
		t.Errorf("got %s", got)
	}
	settled(t, c, objs, Options{})
}

// programStateAtRisk proves that a program's keys are listed on request, and that each change of the manifests
// that removes them is destructive.
func programStateAtRisk(t *testing.T, c *kube.Cluster) {
	const filled = aSecret + ", stringData: {a: x}"
	loading := strings.Replace(aWorkload, "image: i", "image: i, envFrom: [{secretRef: {name: loaded}}]", 1)
	for name, test := range map[string]struct{ before, after, more string }{
		"retyped": {aSecret, aSecret + ", type: example.org/keys", ""},
		"no-room": {aConfigMap, aConfigMap + ", data: {a: x}", ""},
		"loaded":  {filled, filled, "\n---\n" + manifestOf("loading", loading)},
	} {
		objs := parse(t, "", manifestOf(name, test.before))
		r, observed := kube.RefOf(objs[0]), applyObserved(t, c, objs)
		setFields(t, c, r, "server", "data: {state: eA==}")
		settled(t, c, objs, Options{Observed: observed})
		notices := mustApplyWith(t, c, objs, Options{Observed: observed, ListKept: true}).Notices()
		if len(notices) != 1 || notices[0] != r.String()+": data.state was set by server and is kept" {
			t.Errorf("%s: notices %q", name, notices)
		}
		objs = parse(t, "", manifestOf(name, test.after)+test.more)
		change := mustApplyWith(t, c, objs, Options{Observed: observed, Replace: always}).Changes()[0]
		if !change.IsDestructive() || change.Loss != "the live value of data.state" {
			t.Errorf("%s: %+v", name, change)
		}
	}
}
