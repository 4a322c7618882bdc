// SPDX-License-Identifier: Apache-2.0

// Package apply compares manifests with the objects in a cluster and applies them with
// server-side apply.
//
// A Plan names every difference and the field manager that caused it, also fields that were
// added to an object. Applying the plan changes nothing else. Changes that adopt an object
// of others, or that lose data, have a risk: the caller gets consent before it applies them.
package apply

import (
	"context"
	"fmt"
	"slices"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/ready"
)

// Options are the rules of a plan. The zero value has none.
type Options struct {
	// Refuse returns an error for a live object that must not be changed.
	Refuse func(live *unstructured.Unstructured) error
	// WasApplied reports whether the last complete run applied an object of this name. Then one that a person has
	// replaced needs no adoption, although it has no mark of clusterup. Nil means none.
	WasApplied func(context.Context, kube.Ref) (bool, error)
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
	// ListKept adds a notice for each field that a program filled in and that stays. Observed isn't used then.
	ListKept bool
	// Jobs knows which Jobs that delete themselves have succeeded. With nil, each missing one is created.
	Jobs Jobs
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
	failedUID   string                      // of a failed Job that is deleted first
	force       bool                        // takes over fields of other managers
	managers    []metav1.ManagedFieldsEntry // makes clusterup the owner of added fields; nil if there are none
	guessed     bool                        // compared without the API server: it is compared again before it is applied

	isProvided       bool     // Kubernetes created the live object with its namespace
	awaitsDefinition bool     // the schema of its kind changes first, and with it perhaps its fields
	loss             string   // what the change loses for good; "" if nothing
	lostKeys         []string // the paths of the keys that an update loses
	precondition     string   // the UID, and for a Secret a digest of the values that Fields mask
	notices          []string // about an object that is used, or has fields that are kept
}

// Observed returns what planning and applying observed; nil without Options.Observed.
func (p *Plan) Observed() *Observed { return p.options.Observed }

// Changes returns the changes, one for each object.
func (p *Plan) Changes() []converge.Change {
	var changes []converge.Change
	for _, o := range p.pending() {
		changes = append(changes, o.change())
	}
	return changes
}

// Notices returns a line for each namespace or CustomResourceDefinition of others that lacks something of its
// manifest, and with Options.ListKept one for each field that is kept. They have no values.
func (p *Plan) Notices() []string {
	var notices []string
	for _, o := range p.Objects {
		notices = append(notices, o.notices...)
	}
	return notices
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
// that others added are one, unless a program filled them in where the manifest leaves room,
// or they are ignored.
//
// If another manager owns a field with another value, NewPlan returns an error and the plan
// with the difference; Apply refuses this plan.
func NewPlan(ctx context.Context, c *kube.Cluster, objs []*unstructured.Unstructured, options Options) (*Plan, error) {
	objects, err := prepare(ctx, c, objs, options.Definitions)
	if err != nil {
		return nil, err
	}
	markLoadedSecrets(objects)
	if options.ListKept {
		options.Observed = nil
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
		if p.isTracked(o) {
			p.Objects[i], err = p.planJob(ctx, o, terminating[o.Namespace])
			return err
		}
		if o.isAsWanted && !terminating[o.Namespace] {
			p.Objects[i] = ObjectPlan{Ref: o.Ref, wanted: o}
			return nil
		}
		p.Objects[i], err = p.planObject(ctx, o, found[o.Key()], terminating[o.Namespace])
		return err
	})
	if p.refused == nil {
		p.refused = p.markAwaitingDefinitions(ctx)
	}
	return p, p.refused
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
		isCurrent, err := p.planExisting(ctx, &one, live)
		if isCurrent {
			return one, err
		}
		if live, err = p.cluster.GetTarget(ctx, o.readTarget()); err != nil {
			return one, err
		}
	}
	return ObjectPlan{Ref: o.Ref}, fmt.Errorf("%s changes too often to be compared: %w", o.Ref, converge.ErrStale)
}

// planExisting plans an object that exists. It reports false if live has changed since it was read.
func (p *Plan) planExisting(
	ctx context.Context, one *ObjectPlan, live *unstructured.Unstructured,
) (isCurrent bool, err error) {
	whose, err := p.findOwnership(ctx, one.wanted, live)
	switch {
	case err != nil:
		return true, err
	case whose == used:
		one.Action = ""
		if notice := describeUnapplied(one.wanted, live); notice != "" {
			one.notices = []string{notice}
		}
		return true, nil
	case whose == foreign:
		one.wanted = one.wanted.adopted()
	}
	one.isProvided = whose == provided
	isCurrent, err = p.compare(ctx, one, live)
	if one.wanted.isAdopted {
		one.Note = describeForeign(one.wanted, live)
	}
	if p.options.ListKept {
		one.notices = describeKept(one.wanted, live)
	}
	return isCurrent, err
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
	if !one.wanted.isAdopted && slices.ContainsFunc(conflicts, func(c conflict) bool { return c.manager == helm }) {
		one.wanted = one.wanted.adopted() // Helm still manages it, or does so again
		return p.compare(ctx, one, live)
	}
	if len(conflicts) > 0 {
		after, err = p.patch(ctx, one.sent, patchOptions{dryRun: true, force: true})
	}
	if err == nil && (after.GetUID() != live.GetUID() || after.GetResourceVersion() != live.GetResourceVersion()) {
		return false, nil
	}
	if err == nil {
		after, one.managers, err = p.withoutAdditions(ctx, one.wanted, live, after)
	} else if apierrors.IsInvalid(err) {
		after, one.managers, err = p.insteadOfAdditions(ctx, one, live, err)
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
	one.force = len(conflicts) > 0
	one.setOutcome(live, after)
	switch {
	case len(one.Fields) > 0:
	case ownsSameFields(one.wanted, live, after):
		one.Action = ""
		if one.sent.isAutoscaled { // until the autoscaler is removed, which doesn't change the object
			break
		}
		p.options.Observed.record(one.wanted, live, one.sent == one.wanted)
	case ownFields(live) == nil:
		one.Note = "take over its management"
	default:
		one.Note = "claim its fields again" // the values are right, but clusterup doesn't own them
	}
	return true, conflictError(one.wanted, live, conflicts)
}
