// SPDX-License-Identifier: Apache-2.0

package app

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// An imported file has the zone of Consul, and CoreDNS has no pod left. The run removes its own block, refuses to
// write it again, and applies the add-ons that come later.
func importedZone(t *testing.T, w *world) {
	const corefile = ".:53 {\n reload\n}\nimport /etc/coredns/custom/*.server\n"
	block := "# clusterup: consul (environment " + w.name + ")\nconsul:53 {\n}\n# clusterup: end\n"
	configMaps := w.client.CoreV1().ConfigMaps("default")
	for name, data := range map[string]map[string]string{
		"coredns": {"Corefile": block + corefile}, "coredns-custom": {"consul.server": "consul {\n}\n"},
	} {
		one := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}, Data: data}
		if _, err := configMaps.Create(t.Context(), one, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	deployment := &appsv1.Deployment{}
	err := yaml.UnmarshalStrict([]byte(`{metadata: {name: coredns}, spec: {selector: {matchLabels: {a: b}}, template: {
  metadata: {labels: {a: b}}, spec: {
    containers: [{name: a, image: a, volumeMounts: [
      {name: main, mountPath: /etc/coredns}, {name: custom, mountPath: /etc/coredns/custom}]}],
    volumes: [{name: main, configMap: {name: coredns}}, {name: custom, configMap: {name: coredns-custom}}]}}}}`,
	), deployment)
	if err == nil {
		_, err = w.client.AppsV1().Deployments("default").Create(t.Context(), deployment, metav1.CreateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	const hooks = "hooks: [{use: consul.dns, with: {enabled: %v, service: dns, namespace: default, configMap: coredns}}]"
	w.addons = []string{"demo", "later"}
	w.writeEnvironment(t)
	w.addon(t, "demo", fmt.Sprintf(hooks, true))
	w.manifest(t, "demo", "admin", `{apiVersion: v1, kind: Service, metadata: {name: dns}, spec: {ports: [{port: 53}]}}`)
	w.addon(t, "later", "needs: [demo]")
	w.manifest(t, "later", "later", configMap("later"))

	if err := w.run(t, w.hold(t)); !strings.Contains(fmt.Sprint(err), "consul.server of ConfigMap default/coredns-") {
		t.Errorf("the run ended with %v", err)
	}
	if live, err := configMaps.Get(t.Context(), "coredns", metav1.GetOptions{}); live.Data["Corefile"] != corefile {
		t.Errorf("the Corefile is %v, %v", live.Data, err)
	}
	if _, err := w.client.CoreV1().ConfigMaps(w.namespace()).Get(t.Context(), "later", metav1.GetOptions{}); err != nil {
		t.Error(err)
	}
	w.addon(t, "demo", fmt.Sprintf(hooks, false)) // as dns.coredns.manage does
	w.mustRun(t)
}
