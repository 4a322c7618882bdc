// SPDX-License-Identifier: Apache-2.0

// Package apply compares manifests with the objects in a cluster and applies them with
// server-side apply.
//
// A Plan names every difference and the field manager that caused it, also fields that were
// added to an object. Applying the plan changes nothing else.
package apply

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"sync"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	crd "clusterup.dev/clusterup/internal/addon/schema"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/ready"
)

// Options are the rules of a plan. The zero value has none.
type Options struct {
	// Refuse returns an error for a live object that must not be changed.
	Refuse func(live *unstructured.Unstructured) error
	// Replace reports whether an object may be deleted and created again to change an
	// immutable field. Nil allows none.
	Replace func(kube.Ref) bool
	// Ignore returns the fields that something else writes once the object exists, as
	// "spec.replicas" or "webhooks[name=x].clientConfig.caBundle".
	Ignore func(kube.Ref) []string
	// Definitions are CustomResourceDefinitions that are applied before the plan is: objects
	// may have their kinds.
	Definitions []*unstructured.Unstructured
	// Ready says when the workloads are ready that serve the webhooks of the set itself.
	Ready ready.Options
	// HaveRun says that Jobs which delete themselves have finished with these manifests.
	HaveRun bool
	// Observed is what earlier runs observed. Planning and applying update it.
	Observed *Observed
}

// Plan is what has to be changed so that the cluster matches the manifests.
type Plan struct {
	Objects []ObjectPlan // in the order of the manifests

	cluster *kube.Cluster
	options *Options
	refused error // why the plan must not be applied

	scaled []scaleTarget // by the HorizontalPodAutoscalers of the manifests
}

// ObjectPlan is the plan of one object.
type ObjectPlan struct {
	Ref    kube.Ref        // with the UID if the object exists
	Action converge.Action // Create, Update or Replace; "" for no change
	Note   string
	Fields []converge.Field

	wanted      *object
	sent        *object                     // wanted, with ignored fields as they are in the live object
	version     string                      // resourceVersion of the live object; "" if there is none
	terminating bool                        // the live object is being deleted
	force       bool                        // takes over fields of other managers
	managers    []metav1.ManagedFieldsEntry // makes clusterup the owner of added fields; nil if there are none
	guessed     bool                        // compared without the API server: it is compared again before it is applied
}

// Observed returns what planning and applying observed; nil without Options.Observed.
func (p *Plan) Observed() *Observed { return p.options.Observed }

// Changes returns the changes, one for each object.
func (p *Plan) Changes() []converge.Change {
	var changes []converge.Change
	for _, o := range p.pending() {
		changes = append(changes, converge.Change{
			Subject: o.Ref.Subject(), Action: o.Action, Note: o.Note, Fields: o.Fields,
			Precondition: o.Ref.UID, Unknown: o.guessed,
		})
	}
	return changes
}

func (p *Plan) pending() []*ObjectPlan {
	var pending []*ObjectPlan
	for i := range p.Objects {
		if p.Objects[i].Action != "" {
			pending = append(pending, &p.Objects[i])
		}
	}
	return pending
}

// NewPlan compares objs with the cluster and changes nothing. The API server says, in a
// dry-run, what an existing object would become, so its defaults are no difference. Fields
// that others added are one, unless they belong to a controller of Kubernetes or are ignored.
//
// If another manager owns a field with another value, NewPlan returns an error and the plan
// with the difference; Apply refuses this plan.
func NewPlan(ctx context.Context, c *kube.Cluster, objs []*unstructured.Unstructured, options Options) (*Plan, error) {
	objects, err := prepare(ctx, c, objs, options.Definitions)
	if err != nil {
		return nil, err
	}
	p := &Plan{Objects: make([]ObjectPlan, len(objects)), cluster: c, options: &options}
	found, err := p.read(ctx, objects)
	if err != nil {
		return nil, err
	}
	terminating := make(map[string]bool) // namespaces: all objects in them will be deleted
	for _, o := range objects {
		if o.GVK().Group == autoscalingv2.GroupName {
			kind, _, _ := unstructured.NestedString(o.body.Object, "spec", "scaleTargetRef", "kind")
			name, _, _ := unstructured.NestedString(o.body.Object, "spec", "scaleTargetRef", "name")
			p.scaled = append(p.scaled, scaleTarget{o.Namespace, kind, name})
		}
		if live := found[o.Key()]; o.IsNamespace() && live != nil && live.GetDeletionTimestamp() != nil {
			terminating[o.Name] = true
		}
	}
	p.refused = kube.ForEach(ctx, objects, func(ctx context.Context, i int, o *object) (err error) {
		if o.isAsWanted && !terminating[o.Namespace] {
			p.Objects[i] = ObjectPlan{Ref: o.Ref, wanted: o}
			return nil
		}
		p.Objects[i], err = p.planObject(ctx, o, found[o.Key()], terminating[o.Namespace])
		return err
	})
	if options.HaveRun {
		p.omitFinished()
	}
	return p, p.refused
}

// omitFinished omits Jobs that deleted themselves, unless something else is missing: then the
// cluster may be another one.
func (p *Plan) omitFinished() {
	var finished []*ObjectPlan
	for _, o := range p.pending() {
		switch {
		case o.Action == converge.Create && ready.DeletesItself(o.wanted.body):
			finished = append(finished, o)
		case o.Action == converge.Create:
			return
		}
	}
	for _, o := range finished {
		o.Action = ""
	}
}

// planObject plans an object; live is nil if it doesn't exist.
func (p *Plan) planObject(ctx context.Context, o *object, live *unstructured.Unstructured, inTerminating bool) (ObjectPlan, error) {
	const maxAttempts = 8 // to compare an object that changes at the same time
	for range maxAttempts {
		one := ObjectPlan{Ref: o.Ref, Action: converge.Create, wanted: o, sent: o}
		if live != nil && p.options.Refuse != nil {
			if err := p.options.Refuse(live); err != nil {
				return one, err
			}
		}
		if inTerminating || live != nil && live.GetDeletionTimestamp() != nil {
			one.Note, one.terminating = "the old one is being deleted", true
			return one, nil
		}
		if live == nil {
			return one, nil
		}
		isCurrent, err := p.compare(ctx, &one, live)
		if isCurrent {
			return one, err
		}
		if live, err = p.cluster.GetTarget(ctx, o.readTarget()); err != nil {
			return one, err
		}
	}
	return ObjectPlan{Ref: o.Ref}, fmt.Errorf("%s changes too often to be compared: %w", o.Ref, converge.ErrStale)
}

// compare compares an existing object. It reports false if live has changed since it was read.
func (p *Plan) compare(ctx context.Context, one *ObjectPlan, live *unstructured.Unstructured) (isCurrent bool, err error) {
	one.Action, one.Ref, one.version = converge.Update, kube.RefOf(live), live.GetResourceVersion()
	if one.sent, err = p.withIgnoredFields(ctx, one.wanted, live); err != nil {
		return true, err
	}
	if one.wanted.isVersionPending() {
		p.guess(one, live, "its version is not served yet")
		return true, nil
	}
	after, err := p.patch(ctx, one.sent, patchOptions{dryRun: true})
	conflicts := conflictsIn(err)
	if len(conflicts) > 0 {
		after, err = p.patch(ctx, one.sent, patchOptions{dryRun: true, force: true})
	}
	if err == nil && (after.GetUID() != live.GetUID() || after.GetResourceVersion() != live.GetResourceVersion()) {
		return false, nil
	}
	if err == nil {
		after, one.managers, err = p.withoutAdditions(ctx, one.wanted, live, after)
	} else if apierrors.IsInvalid(err) {
		after, one.managers, err = p.insteadOfAdditions(ctx, one.sent, live, err)
	}
	fields := immutableFields(one.Ref, err)
	switch {
	case apierrors.IsConflict(err):
		return false, nil
	case len(fields) > 0:
		return true, p.planReplacement(one, live, fields, conflicts)
	case err != nil:
		return true, p.planWithoutServer(ctx, one, live, err)
	}
	one.Fields, one.force = Differences(live, after), len(conflicts) > 0
	before, then := ownFields(live), ownFields(after)
	switch {
	case len(one.Fields) > 0:
	case before == then || before != nil && then != nil && before.Equals(then):
		one.Action = ""
		if one.sent.isAutoscaled { // until the autoscaler is removed, which doesn't change the object
			break
		}
		p.options.Observed.record(one.wanted, live, one.sent == one.wanted)
	case before == nil:
		one.Note = "take over its management"
	default:
		one.Note = "claim its fields again" // the values are right, but clusterup doesn't own them
	}
	return true, conflictError(one.Ref, conflicts)
}

// object is an object as the manifest wants it.
type object struct {
	kube.Target // where it is read; not served before its CustomResourceDefinition is applied
	body        *unstructured.Unstructured
	appliedAt   kube.Resource // not Target.Resource while its version isn't served
	definition  *definition   // of its kind, if the set, or something before it, applies one
	digest      string        // of the body and the rules for it; only with Options.Observed
	isAsWanted  bool          // by what was observed

	isAutoscaled bool // its replicas are those of the live object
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
