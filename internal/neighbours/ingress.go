// SPDX-License-Identifier: Apache-2.0

package neighbours

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
)

// classAnnotation names a class that needs no IngressClass.
const classAnnotation = "kubernetes.io/ingress.class"

// findControllers completes a finding about an IngressClass. Another controller shows in its class, or in the
// address that it wrote into an Ingress.
func (s Survey) findControllers(a *addon.Addon, f *finding) {
	controller := specText(f.own, "controller")
	f.sharesController = slices.ContainsFunc(f.others, func(o object) bool {
		return specText(o, "controller") == controller
	})
	var ownAddresses []string
	for _, route := range s.live[ingress] {
		if s.isOf(a, route) {
			ownAddresses = append(ownAddresses, addressesOf(route)...)
		}
	}
	var served []object // by another controller
	for _, route := range s.live[ingress] {
		class := route.GetAnnotations()[classAnnotation]
		isForeign := slices.ContainsFunc(addressesOf(route), func(one string) bool {
			return !slices.Contains(ownAddresses, one)
		})
		if f.oldDefault != nil && hasStatusFrom(route, controller) {
			isForeign = false // the add-on's address is changing
		}
		switch {
		case specText(route, "ingressClassName") != "":
		case isForeign && !s.isOurs(route):
			served = append(served, route)
			if class == f.own.GetName() {
				f.namesakes = append(f.namesakes, route)
			}
		case class == "":
			f.classless = append(f.classless, route)
		}
	}
	isContested := len(served) > 0 || f.sharesController || slices.ContainsFunc(f.others, isDefault)
	if f.oldDefault != nil && len(f.others) > 0 && !isContested {
		f.dependents = filter(f.classless, func(route object) bool {
			return s.isOurs(route) || !slices.ContainsFunc(f.others, func(o object) bool { return !isOlder(route, o) })
		})
	}
	if len(f.dependents) == 0 {
		f.rivals = slices.Concat(f.others, served)
	}
}

// hasStatusFrom reports whether the program of a controller wrote the status: the manager "traefik" for
// "traefik.io/ingress-controller".
func hasStatusFrom(route object, controller string) bool {
	return slices.ContainsFunc(route.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Subresource == "status" && strings.HasPrefix(controller, entry.Manager+".")
	})
}

func addressesOf(route object) []string {
	var addresses []string
	items, _, _ := unstructured.NestedSlice(route.Object, "status", "loadBalancer", "ingress")
	for _, item := range items {
		fields, _ := item.(map[string]any)
		for _, name := range []string{"ip", "hostname"} {
			if address, _ := fields[name].(string); address != "" {
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}

func specText(o object, field string) string {
	text, _, _ := unstructured.NestedString(o.Object, "spec", field)
	return text
}
