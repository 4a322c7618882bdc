// SPDX-License-Identifier: Apache-2.0

// Package neighbours finds the ingress controllers and storage classes that a cluster has beside those of an add-on,
// so that the add-on leaves them their routes and their default class.
package neighbours

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
)

type object = *unstructured.Unstructured

const (
	ingress      = "Ingress"
	gatewayClass = "GatewayClass"
)

// Survey is what one run has read of a cluster. The zero Survey is that of an empty cluster.
type Survey struct {
	// Skipped are the add-ons that the run leaves as they are. Their classes count as the cluster has them.
	Skipped []string

	environment string
	live        map[string][]object         // by kind
	recorded    map[string]addon.Neighbours // by add-on
}

// Recorded returns a Survey that repeats the inputs of a release, by add-on, for a cluster that doesn't answer.
func Recorded(inputs map[string]addon.Neighbours) Survey { return Survey{recorded: inputs} }

// Read lists what matters to classes of these kinds, as in addon.Class. Its errors are those of the API server.
func Read(ctx context.Context, cluster *kube.Cluster, environment string, classKinds []string) (Survey, error) {
	var kinds []schema.GroupVersionKind
	if slices.Contains(classKinds, addon.IngressClass) {
		kinds = append(kinds,
			schema.FromAPIVersionAndKind("networking.k8s.io/v1", addon.IngressClass),
			schema.FromAPIVersionAndKind("networking.k8s.io/v1", ingress),
			schema.FromAPIVersionAndKind("gateway.networking.k8s.io/v1", gatewayClass))
	}
	if slices.Contains(classKinds, addon.StorageClass) {
		kinds = append(kinds, schema.FromAPIVersionAndKind("storage.k8s.io/v1", addon.StorageClass))
	}
	s := Survey{environment: environment, live: map[string][]object{}}
	for _, kind := range kinds {
		var err error
		if s.live[kind.Kind], err = cluster.List(ctx, kind); err != nil {
			return Survey{}, fmt.Errorf("finding other classes in the cluster: %w", err)
		}
	}
	return s, nil
}

// Find returns the input for an add-on's templates. rendered are the objects of all add-ons, with any input: their
// classes count before they are applied, so that applying them doesn't change the result.
func (s Survey) Find(a *addon.Addon, rendered []*unstructured.Unstructured) addon.Neighbours {
	if recorded, ok := s.recorded[a.Name]; ok {
		return recorded
	}
	f := s.find(a, rendered)
	return addon.Neighbours{HaveDefault: len(f.rivals) > 0, ShareController: f.sharesController}
}

// Adapt replaces the sets of objects, rendered from inputs for an empty cluster, of add-ons that have neighbours. Its
// errors are those of render.
func (s Survey) Adapt(
	inputs []addon.Input, sets [][]addon.Object, render func(addon.Input) ([]addon.Object, error),
) (err error) {
	rendered := classesIn(sets)
	for i, in := range inputs {
		if in.Neighbours = s.Find(in.Addon, rendered); in.Neighbours == (addon.Neighbours{}) {
			continue
		}
		if sets[i], err = render(in); err != nil {
			return err
		}
	}
	return nil
}

func classesIn(sets [][]addon.Object) []object {
	var classes []object
	for _, set := range sets {
		for _, o := range set {
			if kind := o.GetKind(); kind == addon.IngressClass || kind == addon.StorageClass {
				classes = append(classes, o.Unstructured)
			}
		}
	}
	return classes
}

// Input returns what a release records of Find, once the add-on is rendered with it. If values make the class the
// default anyway, HaveDefault is false: it has no effect, and applying the class may change it.
func (s Survey) Input(a *addon.Addon, sets [][]addon.Object) addon.Neighbours {
	if a.Class.Kind == "" {
		return addon.Neighbours{}
	}
	rendered := classesIn(sets)
	input := s.Find(a, rendered)
	input.HaveDefault = input.HaveDefault && !isDefault(s.find(a, rendered).own)
	return input
}

// CheckEarlier returns an error with a hint if the objects of an earlier release, rendered with the input recorded,
// would make a class the default again that has given way to others since.
func (s Survey) CheckEarlier(a *addon.Addon, recorded addon.Neighbours, objects []*unstructured.Unstructured) error {
	f := s.find(a, objects)
	takesRoutes := f.sharesController && !recorded.ShareController
	if !isDefault(f.own) || len(f.rivals) == 0 || f.oldDefault != nil && !takesRoutes {
		return nil
	}
	return hint.With(fmt.Errorf("the release makes %s the default, in place of %s", kube.RefOf(f.own), list(f.rivals)),
		"restore the earlier values and add-ons in your files, and run `clusterup create %s`", s.environment)
}

// Notices returns lines for a plan: what was found, what follows from it, and which value changes that.
func (s Survey) Notices(a *addon.Addon, rendered []*unstructured.Unstructured) []string {
	f := s.find(a, rendered)
	if f.own == nil {
		return nil
	}
	if len(f.namesakes) > 0 {
		return []string{fmt.Sprintf("the class name %s is in use by %s: %s",
			f.own.GetName(), list(f.namesakes), renameAdvice(a))}
	}
	own, value := kube.RefOf(f.own), fmt.Sprintf("the value %s of add-on %s decides", a.Class.DefaultValue, a.Name)
	var notices []string
	switch {
	case len(f.rivals) > 0 && isDefault(f.own):
		notices = append(notices, fmt.Sprintf("found %s, and %s is the default anyway; %s", list(f.rivals), own, value))
	case len(f.rivals) > 0:
		notices = append(notices, fmt.Sprintf("found %s, so %s is not the default; %s", list(f.rivals), own, value))
	case len(f.dependents) > 0 && isDefault(f.own):
		notices = append(notices, fmt.Sprintf("found %s, and %s stays the default because it serves %s; %s",
			list(f.others), own, list(f.dependents), value))
	}
	if len(f.classless) > 0 && (!isDefault(f.own) || f.sharesController) {
		notices = append(notices, fmt.Sprintf("add-on %s doesn't serve %s without ingressClassName: %s",
			a.Name, list(f.classless), f.own.GetName()))
	}
	return notices
}

// AdviseRenaming sets Change.Instead where the changes of an add-on would adopt a class.
func AdviseRenaming(a *addon.Addon, changes []converge.Change) {
	for i, c := range changes {
		if a.Class.Kind != "" && c.IsAdopting() && (c.Subject.Kind == a.Class.Kind || c.Subject.Kind == gatewayClass) {
			changes[i].Instead = renameAdvice(a)
		}
	}
}

func renameAdvice(a *addon.Addon) string {
	return fmt.Sprintf("to keep that class, set the value %s of add-on %s to another name", a.Class.NameValue, a.Name)
}

// finding compares the class of an add-on with all others.
type finding struct {
	own        object   // as it is rendered; nil if the add-on has none
	oldDefault object   // the add-on's class in the cluster if it is marked as the default, or nil
	others     []object // classes of the kind
	namesakes  []object // objects of others that use the name of the class
	rivals     []object // why the class must not be the default

	sharesController bool
	classless        []object // Ingresses without a class, and without the address of another controller
	dependents       []object // those of them that only the add-on would serve
}

func (s Survey) find(a *addon.Addon, rendered []object) finding {
	var f finding
	if a.Class.Kind == "" {
		return f
	}
	for _, o := range rendered {
		isOwn := o.GetLabels()[addon.LabelAddon] == a.Name
		if isOwn && (o.GetKind() == a.Class.Kind || o.GetKind() == gatewayClass) {
			f.namesakes = append(f.namesakes, filter(s.live[o.GetKind()], func(live object) bool {
				return live.GetName() == o.GetName() && !s.isOurs(live)
			})...)
		}
		switch {
		case o.GetKind() != a.Class.Kind:
		case isOwn:
			f.own = o
		default:
			f.others = append(f.others, o)
		}
	}
	if f.own == nil {
		return finding{}
	}
	defined := append(slices.Clone(f.others), f.own)
	for _, live := range s.live[a.Class.Kind] {
		isDefined := slices.ContainsFunc(defined, func(o object) bool { return o.GetName() == live.GetName() })
		stays := !s.isOurs(live) || slices.Contains(s.Skipped, live.GetLabels()[addon.LabelAddon])
		switch {
		case s.isOf(a, live) && isDefault(live):
			f.oldDefault = live
		case stays && !isDefined: // otherwise the run updates, prunes, adopts or refuses it
			f.others = append(f.others, live)
		}
	}
	if a.Class.Kind == addon.IngressClass {
		s.findControllers(a, &f)
		return f
	}
	f.rivals = filter(f.others, func(other object) bool { // of several defaults, Kubernetes uses the newest
		return isDefault(other) && (f.oldDefault == nil || !isOlder(other, f.oldDefault))
	})
	return f
}

func (s Survey) isOurs(o object) bool { return o.GetLabels()[addon.LabelEnvironment] == s.environment }

func (s Survey) isOf(a *addon.Addon, o object) bool {
	return s.isOurs(o) && o.GetLabels()[addon.LabelAddon] == a.Name
}

func isDefault(class object) bool {
	prefixes := []string{"ingressclass", "storageclass", "storageclass.beta"}
	return class != nil && slices.ContainsFunc(prefixes, func(prefix string) bool {
		return class.GetAnnotations()[prefix+".kubernetes.io/is-default-class"] == "true"
	})
}

// isOlder counts a rendered object as newer than all live ones.
func isOlder(a, b object) bool {
	first, second := a.GetCreationTimestamp().Time, b.GetCreationTimestamp().Time
	return !first.IsZero() && (second.IsZero() || first.Before(second))
}

func filter(objects []object, keep func(object) bool) []object {
	return slices.DeleteFunc(slices.Clone(objects), func(o object) bool { return !keep(o) })
}

// list names the first objects and counts the others.
func list(objects []object) string {
	const most = 3
	var names []string
	for _, o := range objects[:min(len(objects), most)] {
		names = append(names, kube.RefOf(o).String())
	}
	if len(objects) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), len(objects)-most)
	}
	return strings.Join(names, ", ")
}
