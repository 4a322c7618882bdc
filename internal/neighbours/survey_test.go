// SPDX-License-Identifier: Apache-2.0

package neighbours

import (
	"fmt"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/addon"
)

func TestWhoHasTheDefault(t *testing.T) {
	const (
		ours      = `labels: {clusterup.dev/environment: dev, clusterup.dev/addon: ingress},`
		marked    = `annotations: {ingressclass.kubernetes.io/is-default-class: "true"}`
		byTraefik = `managedFields: [{manager: traefik, subresource: status}]`
		address   = `status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}`
	)
	of := func(kind, name string, day int, metadata, rest string) object {
		u := &unstructured.Unstructured{}
		text := fmt.Sprintf(`{kind: %s, metadata: {name: %s, creationTimestamp: "2026-01-0%dT00:00:00Z", %s}, %s}`,
			kind, name, day, metadata, rest)
		if err := yaml.Unmarshal([]byte(text), &u.Object); err != nil {
			t.Fatal(err)
		}
		return u
	}
	own := of(addon.IngressClass, "traefik", 2, ours+marked, "spec: {controller: traefik.io/ingress-controller}")
	started := of(ingress, "started", 2, ours, "spec: {ingressClassName: traefik}, "+address)
	nginx, defaultNginx := of(addon.IngressClass, "nginx", 3, "", ""), of(addon.IngressClass, "nginx", 3, marked, "")
	early, late := of(ingress, "web", 1, "", ""), of(ingress, "web", 4, "", "")
	served := of(ingress, "web", 1, byTraefik, address)
	for name, c := range map[string]struct {
		live       []object
		othersHave bool
	}{
		"an empty cluster":                  {nil, false},
		"an Ingress that nothing serves":    {[]object{early}, false},
		"an Ingress of another controller":  {[]object{served}, true},
		"an Ingress with our address":       {[]object{started, served}, false},
		"an Ingress with our last address":  {[]object{own, served}, false},
		"another class":                     {[]object{nginx, early}, true},
		"a later class":                     {[]object{own, nginx}, true},
		"a later class and its Ingress":     {[]object{own, nginx, late}, true},
		"a later class and our Ingress":     {[]object{own, nginx, early}, false},
		"a later class that is the default": {[]object{own, defaultNginx, early}, true},
		"our class with its last name":      {[]object{of(addon.IngressClass, "old", 1, ours+marked, "")}, false},
	} {
		s := Survey{environment: "dev", live: map[string][]object{}}
		for _, o := range c.live {
			s.live[o.GetKind()] = append(s.live[o.GetKind()], o)
		}
		a := &addon.Addon{Name: "ingress", Class: addon.Class{Kind: addon.IngressClass}}
		if got := s.Find(a, []object{own}); got.HaveDefault != c.othersHave {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
