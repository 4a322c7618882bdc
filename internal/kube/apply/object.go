// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	crd "clusterup.dev/clusterup/internal/addon/schema"
	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
)

// object is an object as the manifest wants it.
type object struct {
	kube.Target // where it is read; not served before its CustomResourceDefinition is applied
	body        *unstructured.Unstructured
	appliedAt   kube.Resource // not Target.Resource while its version isn't served
	definition  *definition   // of its kind, if the set, or something before it, applies one
	digest      string        // of the body and the rules for it; only with Options.Observed
	isAsWanted  bool          // by what was observed

	isAutoscaled  bool             // its replicas are those of the live object
	ignored       []fieldpath.Path // the fields that are those of the live object by a rule
	isAdopted     bool             // the live object belongs to others
	isLoadedWhole bool             // a Secret all of whose keys are variables or files of a workload
	isOutline     bool             // the body is from Outline, and has no values
}

// isVersionPending reports whether only other versions of its kind are served yet.
func (o *object) isVersionPending() bool {
	return o.Resource.IsServed() && o.Resource != o.appliedAt
}

// readTarget is where to read the object although its kind may not be served yet.
func (o *object) readTarget() *kube.Target {
	target := o.Target
	if !target.Resource.IsServed() {
		target.Resource = o.appliedAt
	}
	return &target
}

// definition is a CustomResourceDefinition that is applied before the objects of its kind.
type definition struct {
	body   *unstructured.Unstructured
	served map[schema.GroupVersionKind]kube.Resource
	parse  func() (*crd.Definition, error)
}

type definitions map[schema.GroupKind]*definition

func (all definitions) add(body *unstructured.Unstructured) {
	d := &definition{body: body, served: kube.ServedBy(body), parse: sync.OnceValues(func() (*crd.Definition, error) { return crd.ParseDefinition(body) })}
	for kind := range d.served {
		all[kind.GroupKind()] = d
	}
}

// check checks an object whose kind the API server doesn't know yet, or in an old form.
func (d *definition) check(o *object) error {
	parsed, err := d.parse()
	if err == nil {
		err = parsed.Validate(o.body)
	}
	if err != nil {
		return hint.With(fmt.Errorf("%s: %w", o.Ref, err), "correct the manifest, or its CustomResourceDefinition")
	}
	return nil
}

// prepare copies and checks objs, and finds where each is served.
func prepare(ctx context.Context, c *kube.Cluster, objs, applied []*unstructured.Unstructured) ([]*object, error) {
	objects, defined := make([]*object, 0, len(objs)), definitions{}
	for _, body := range applied {
		defined.add(body)
	}
	var wanted []schema.GroupVersionKind
	seen := make(map[kube.Key]bool, len(objs))
	var errs []error
	for _, u := range objs {
		o, err := normalize(u)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", kube.RefOf(u), err))
			continue
		}
		if seen[o.Key()] {
			errs = append(errs, fmt.Errorf("%s is defined twice", o.Ref))
		}
		seen[o.Key()] = true
		wanted = append(wanted, o.GVK())
		if o.IsCRD() {
			defined.add(o.body)
		}
		objects = append(objects, o)
	}
	served, err := c.LocateExactly(ctx, wanted)
	if err != nil {
		return nil, err
	}
	for _, o := range objects {
		errs = append(errs, o.locate(served[o.GVK()], defined[o.GVK().GroupKind()]))
	}
	return objects, kube.Join(errs...)
}

// locate sets where the object is read and applied. served may be another version.
func (o *object) locate(served kube.Resource, defined *definition) error {
	o.definition, o.Resource, o.appliedAt = defined, served, served
	isServed := served.Version == o.GVK().Version
	if !isServed {
		o.appliedAt = kube.Resource{}
		if defined != nil {
			o.appliedAt = defined.served[o.GVK()]
		}
	}
	switch {
	case !o.appliedAt.IsServed():
		return hint.With(fmt.Errorf("%s: the cluster does not serve %s %s", o.Ref, o.APIVersion, o.Kind),
			"check apiVersion and kind, add the CustomResourceDefinition, or list the add-on that defines it under needs")
	case o.Name == "":
		return fmt.Errorf("a %s has no name", o.Kind)
	case o.appliedAt.Namespaced && o.Namespace == "":
		return fmt.Errorf("%s has no namespace", o.Ref)
	case !o.appliedAt.Namespaced && o.Namespace != "":
		return fmt.Errorf("%s has a namespace, but %s is cluster-scoped", o.Ref, o.Kind)
	case !isServed:
		return defined.check(o)
	}
	return nil
}

// serverFields are the fields under metadata that only the API server sets.
var serverFields = []string{"managedFields", "resourceVersion", "generation", "uid", "creationTimestamp", "selfLink"} //nolint:gochecknoglobals // a table

// normalize copies u without what only the API server sets, and turns stringData into data
// as the API server does: else the result would look like drift.
func normalize(u *unstructured.Unstructured) (*object, error) {
	body := u.DeepCopy()
	delete(body.Object, "status")
	for _, field := range serverFields {
		unstructured.RemoveNestedField(body.Object, "metadata", field)
	}
	o := &object{Target: kube.Target{Ref: kube.RefOf(body), Labels: body.GetLabels()}, body: body}
	if o.IsSecret() {
		return o, encodeStringData(body.Object)
	}
	return o, nil
}

// encodeStringData also refuses values that the API server would repeat in its error.
func encodeStringData(secret map[string]any) error {
	data, _, err := unstructured.NestedNullCoercingStringMap(secret, "data") // null if a template adds no keys
	if err != nil {
		return errors.New("data is not a map of strings")
	}
	for name, value := range data {
		if _, err := base64.StdEncoding.DecodeString(value); err != nil {
			return fmt.Errorf("data[%q] is not base64", name)
		}
	}
	plain, _, err := unstructured.NestedNullCoercingStringMap(secret, "stringData")
	if err != nil {
		return errors.New("stringData is not a map of strings")
	}
	if data == nil && len(plain) > 0 {
		delete(secret, "data")
	}
	for name, value := range plain {
		encoded := base64.StdEncoding.EncodeToString([]byte(value))
		if err := unstructured.SetNestedField(secret, encoded, "data", name); err != nil {
			return errors.New("data is not a map")
		}
	}
	delete(secret, "stringData")
	return nil
}
