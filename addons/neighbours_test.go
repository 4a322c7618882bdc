// SPDX-License-Identifier: Apache-2.0

package addons_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/addons"
	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/neighbours"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/test/testservers"
)

func connect(t *testing.T, kubeconfig string) *kube.Cluster {
	t.Helper()
	cluster, err := kube.Connect(kube.Config{Kubeconfig: kubeconfig})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	return cluster
}

// renderFor renders a built-in add-on for a cluster, as a run does, and returns the notices of its plan too.
func renderFor(t *testing.T, c *kube.Cluster, name string, set map[string]any) ([]*unstructured.Unstructured, string) {
	t.Helper()
	catalog, err := addon.Find(addon.Source{Name: "built-in", Dir: "addons", FS: addons.FS})
	if err != nil {
		t.Fatal(err)
	}
	a, err := catalog.Get(name)
	if err != nil {
		t.Fatal(err)
	}
	in := addon.Input{Addon: a, Values: maps.Clone(a.Values), Environment: "test"}
	maps.Copy(in.Values, set)
	specs, err := a.Specs(in.Environment, in.Values)
	if err != nil {
		t.Fatal(err)
	}
	in.Tokens = secret.Placeholders(append(specs, addon.Authority(in.Environment)))
	survey, err := neighbours.Read(t.Context(), c, in.Environment, []string{a.Class.Kind})
	if err != nil {
		t.Fatal(err)
	}
	var all []*unstructured.Unstructured
	for range 2 {
		in.Neighbours, all = survey.Find(a, all), nil
		objects, err := addon.Render(in)
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range objects {
			all = append(all, o.Unstructured)
		}
	}
	return all, strings.Join(survey.Notices(a, all), "\n")
}

// create creates an object of another team, with its status.
func create(t *testing.T, c *kube.Cluster, manifest string) *unstructured.Unstructured {
	t.Helper()
	u := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(manifest), u); err != nil {
		t.Fatal(err)
	}
	served, err := c.Locate(t.Context(), []schema.GroupVersionKind{u.GroupVersionKind()})
	if err != nil {
		t.Fatal(err)
	}
	client := c.Objects(served[u.GroupVersionKind()], u.GetNamespace())
	live, err := client.Create(t.Context(), u, metav1.CreateOptions{})
	if status := u.Object["status"]; err == nil && status != nil {
		live.Object["status"] = status
		live, err = client.UpdateStatus(t.Context(), live, metav1.UpdateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return live
}

// route is an Ingress for the host with its name. Its Service has no endpoints, so Traefik answers 503.
func route(name, class, addresses string) string {
	return fmt.Sprintf(`{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: %s, namespace: default},
  spec: {ingressClassName: %s, rules: [{host: %[1]s, http: {paths: [
    {path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]},
  status: {loadBalancer: {ingress: [%[3]s]}}}`, name, class, addresses)
}

func answer(ctx context.Context, port int, host string) int {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/", port), nil)
	request.Host, request.Close = host, true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0
	}
	defer func() { _ = response.Body.Close() }()
	return response.StatusCode
}

// Alone, Traefik serves Ingresses without a class. Beside the Traefik of k3s, it leaves all that isn't its own.
func TestBesideOthers(t *testing.T) {
	kubeconfig, pair := testservers.APIServer(t), issue(t, 1)
	c := connect(t, kubeconfig)
	named := map[string]any{"class": map[string]any{"name": "platform", "default": "auto"}}
	serve := func(t *testing.T, host string) (port int) {
		t.Helper()
		web, https := testservers.Port(t), testservers.Port(t)
		args := applyIngress(t, kubeconfig, named, pair, web, https)
		startTraefik(t, kubeconfig, args, pair, web, https)
		gateway := kube.Ref{
			APIVersion: "gateway.networking.k8s.io/v1", Kind: "Gateway", Namespace: "ingress", Name: "default",
		}
		if err := converge.Until(t.Context(), host, 3*time.Minute, func(ctx context.Context) (bool, string, error) {
			live, err := c.Get(ctx, gateway)
			if err != nil {
				return false, "", err
			}
			status, code := fmt.Sprint(live.Object["status"]), answer(ctx, web, host)
			isObserved := strings.Contains(status, fmt.Sprint("observedGeneration:", live.GetGeneration()))
			return isObserved && code == http.StatusServiceUnavailable, fmt.Sprint(code, status), nil
		}); err != nil {
			t.Fatal(err)
		}
		return web
	}
	create(t, c, `{apiVersion: v1, kind: Service, metadata: {name: web, namespace: default}, spec: {ports: [{port: 80}]}}`)
	create(t, c, route("early", "null", ""))
	t.Run("alone", func(t *testing.T) { serve(t, "early") })

	t.Run("k3s", func(t *testing.T) {
		create(t, c, route("ours", "null", "")) // it gets the default class
		theirs := []*unstructured.Unstructured{
			create(t, c, `{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: traefik},
  spec: {controller: traefik.io/ingress-controller}}`),
			create(t, c, `{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: traefik},
  spec: {controllerName: traefik.io/gateway-controller}}`),
			create(t, c, route("classed", "traefik", "{ip: 192.0.2.1}")),
		}
		if _, said := renderFor(t, c, "ingress", nil); !strings.Contains(said, "set the value class.name") {
			t.Errorf("with the same name, the plan says: %s", said)
		}
		applyIngress(t, kubeconfig, named, pair, 80, 443)
		theirs = append(theirs, create(t, c, route("classless", "null", "{ip: 192.0.2.1}")))
		web := serve(t, "ours")
		for _, was := range theirs {
			now, err := c.Get(t.Context(), kube.RefOf(was))
			if err != nil || now.GetResourceVersion() != was.GetResourceVersion() {
				t.Errorf("%s has changed: %v", kube.RefOf(was), err)
			}
			if code := answer(t.Context(), web, was.GetName()); code != http.StatusNotFound {
				t.Errorf("%s is answered with %d", kube.RefOf(was), code)
			}
		}
	})

	t.Run("storage", func(t *testing.T) {
		create(t, c, `{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: example.org/disk,
  metadata: {name: disk, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}`)
		for value, want := range map[any]string{"auto": "gp3 is not the default", true: "gp3 is the default anyway"} {
			if _, said := renderFor(t, c, "storage", map[string]any{"default": value}); !strings.Contains(said, want) {
				t.Errorf("with default: %v, the plan says: %s", value, said)
			}
		}
	})
}
