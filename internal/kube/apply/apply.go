// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/kinds"
	"clusterup.dev/clusterup/internal/kube/ready"
)

const (
	replaceTimeout   = 2 * time.Minute // until a replaced object is gone
	establishTimeout = time.Minute     // until the kinds of a CustomResourceDefinition are served
)

// Apply applies the plan stage by stage. After an error the objects of the same stage are
// still applied, but no later stage. An object that needs another change than planned is left
// as it is, and the error is converge.ErrStale.
func (p *Plan) Apply(ctx context.Context) error {
	if p.refused != nil {
		return p.refused
	}
	webhooks, err := p.ownWebhooks()
	if err != nil {
		return err
	}
	pending := p.pending()
	stages := make([][]*ObjectPlan, kinds.Stages+1) // in the last: custom resources that pass webhooks of the set
	for _, o := range pending {
		stage := o.Ref.Stage()
		if slices.ContainsFunc(webhooks, func(w admissionv1.ValidatingWebhook) bool { return intercepts(w, o.wanted) }) {
			stage = kinds.Stages
		}
		stages[stage] = append(stages[stage], o)
	}
	var done atomic.Int64
	for stage, objects := range stages {
		if kinds.Stage(stage) == kinds.Stages && len(objects) > 0 {
			if err := p.waitForWebhookServers(ctx, webhooks, objects); err != nil {
				return err
			}
		}
		err := kube.ForEach(ctx, objects, func(ctx context.Context, _ int, o *ObjectPlan) error {
			err := p.applyObject(ctx, o)
			if err == nil {
				converge.Progress(ctx, "applied %d of %d: %s", done.Add(1), len(pending), o.Ref)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// noVersion is a resourceVersion that no object has. An apply with it creates an object, and
// is refused if the object exists: created by something else since it was planned, perhaps by
// another environment, whose field manager is the same.
const noVersion = "1"

func (p *Plan) applyObject(ctx context.Context, o *ObjectPlan) error {
	if err := p.beginJob(ctx, o); err != nil {
		return err
	}
	switch {
	case o.guessed:
		if err := p.compareAgain(ctx, o); err != nil || o.Action == "" {
			return err
		}
	case o.Action == converge.Replace:
		if err := p.deleteReplaced(ctx, o); err != nil {
			return err
		}
		o = &ObjectPlan{Ref: o.wanted.Ref, Action: converge.Create, wanted: o.wanted, sent: o.wanted}
	case o.terminating:
		if err := waitUntilGone(ctx, p.cluster, o.wanted.readTarget(), replaceTimeout); err != nil {
			return err
		}
	}
	if o.Action == converge.Create {
		o.version = noVersion
	}
	err := kube.Retry(ctx, o.Ref, func(ctx context.Context) error {
		err := p.takeOver(ctx, o)
		var applied *unstructured.Unstructured
		if err == nil {
			applied, err = p.patch(ctx, o.sent, patchOptions{force: o.force, version: o.version})
		}
		switch conflicts := conflictsIn(err); {
		case err == nil:
			p.recordApplied(ctx, o.wanted, applied)
			return p.trackJob(ctx, o, applied)
		case len(conflicts) > 0:
			return fmt.Errorf("%s: %s is managed by %q: %w", o.Ref, conflicts[0].field, conflicts[0].manager, converge.ErrStale)
		case apierrors.IsConflict(err):
			return p.replan(ctx, o)
		}
		return kube.Explain(o.Ref, err)
	})
	if err == nil && o.Ref.IsCRD() {
		return p.waitUntilEstablished(ctx, o.wanted)
	}
	return err
}

type patchOptions struct {
	dryRun  bool
	force   bool
	version string // the resourceVersion that the object must have; "" for any
}

// patch applies o on the server side and returns what the object becomes.
func (p *Plan) patch(ctx context.Context, o *object, with patchOptions) (*unstructured.Unstructured, error) {
	content := o.body.Object
	if with.version != "" {
		metadata, _ := content["metadata"].(map[string]any)
		content, metadata = maps.Clone(content), maps.Clone(metadata)
		metadata["resourceVersion"] = with.version
		content["metadata"] = metadata
	}
	body, err := json.Marshal(content)
	if err != nil {
		return nil, err
	}
	options := metav1.PatchOptions{FieldManager: kube.Manager, Force: &with.force, FieldValidation: metav1.FieldValidationStrict}
	if with.dryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	return p.cluster.Objects(o.appliedAt, o.Namespace).Patch(ctx, o.Name, types.ApplyPatchType, body, options)
}

// replan compares an object that has changed since it was planned. If it still needs the same
// change, replan updates the plan and returns an error that makes Retry apply it.
func (p *Plan) replan(ctx context.Context, o *ObjectPlan) error {
	live, err := p.cluster.GetTarget(ctx, o.wanted.readTarget())
	if err != nil {
		return err
	}
	again, err := p.planObject(ctx, o.wanted, live, false)
	switch {
	case err != nil:
		return err
	case again.Action == "", o.Action == converge.Replace && again.Action == converge.Create:
		return nil // done already: an answer was lost, or something else did it
	case o.Action == converge.Create && again.isProvided && again.loss == "":
		o.Action, o.Fields, o.precondition = again.Action, again.Fields, again.precondition
	case !o.covers(&again) || !hasSameChanges(again.Fields, o.Fields):
		return fmt.Errorf("%s: %w", o.Ref, converge.ErrStale)
	}
	o.version, o.force, o.sent, o.managers = again.version, again.force, again.sent, again.managers
	return kube.Transient(fmt.Errorf("%s keeps changing", o.Ref))
}

// hasSameChanges doesn't compare managers: clusterup takes over what it removes.
func hasSameChanges(a, b []converge.Field) bool {
	return slices.EqualFunc(a, b, func(a, b converge.Field) bool {
		return a.Path == b.Path && a.Old == b.Old && a.New == b.New
	})
}

// compareAgain compares an object that was planned without the API server. It waits for the
// definition of its kind to take effect, or for its webhook to answer.
func (p *Plan) compareAgain(ctx context.Context, o *ObjectPlan) error {
	wanted := *o.wanted
	wanted.Resource = wanted.appliedAt
	return kube.Retry(ctx, o.Ref, func(ctx context.Context) error {
		live, err := p.cluster.GetTarget(ctx, &wanted.Target)
		if err != nil {
			return err
		}
		if live == nil && o.wanted.isVersionPending() {
			return kube.Transient(errors.New("its version is not served yet"))
		}
		again, err := p.planObject(ctx, &wanted, live, false)
		switch {
		case isAboutFields(err): // the API server takes a moment to use a changed definition
			return kube.Transient(err)
		case err != nil:
			return err
		case again.guessed:
			return kube.Transient(errors.New(again.Note))
		case again.Action != "" && !o.covers(&again):
			return fmt.Errorf("%s: %w", o.Ref, converge.ErrStale)
		}
		*o = again
		return nil
	})
}

func (p *Plan) waitUntilEstablished(ctx context.Context, definition *object) error {
	err := converge.Until(ctx, definition.String(), establishTimeout, func(ctx context.Context) (bool, string, error) {
		live, err := p.cluster.GetTarget(ctx, definition.readTarget())
		if err != nil || live == nil {
			return false, "it does not exist", kube.PermanentUnlessTransient(definition.Ref, err)
		}
		if accepted, why := kube.Condition(live, "NamesAccepted"); accepted == "False" {
			return false, "", converge.Permanent(fmt.Errorf("%s: its names are taken: %s", definition.Ref, why))
		}
		established, why := kube.Condition(live, "Established")
		return established == "True", "not established: " + why, nil
	})
	if err == nil {
		p.cluster.AddServed(definition.body)
	}
	return err
}

// ownWebhooks returns the webhooks that the set of objects itself registers. Custom resources
// that the API server calls them for can only be applied when the workloads that serve them
// are ready.
func (p *Plan) ownWebhooks() ([]admissionv1.ValidatingWebhook, error) {
	var all []admissionv1.ValidatingWebhook
	for _, o := range p.Objects {
		found, err := ready.WebhooksOf(o.wanted.body)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// intercepts reports whether o can only be applied when the webhook answers. Only custom
// resources count: the webhook's server may need other objects to become ready.
func intercepts(w admissionv1.ValidatingWebhook, o *object) bool {
	if !o.IsCustom() || w.FailurePolicy != nil && *w.FailurePolicy == admissionv1.Ignore {
		return false
	}
	return isCalledFor(w, o)
}

// IsMutatedAfter reports whether an earlier plan changes a mutating webhook that is called for an existing object
// of p. What p changes is then known after that plan is applied.
func (p *Plan) IsMutatedAfter(earlier *Plan) bool {
	for _, config := range earlier.pending() {
		changesWebhooks := config.Action != converge.Update ||
			slices.ContainsFunc(config.Fields, func(f converge.Field) bool { return contains("webhooks", f.Path) })
		if config.Ref.Kind != "MutatingWebhookConfiguration" || !changesWebhooks {
			continue
		}
		webhooks, _ := ready.WebhooksOf(config.wanted.body) // applying the earlier plan returns the error
		for _, w := range webhooks {
			isMutated := func(o ObjectPlan) bool { return o.Action != converge.Create && isCalledFor(w, o.wanted) }
			if slices.ContainsFunc(p.Objects, isMutated) {
				return true
			}
		}
	}
	return false
}

// isCalledFor reports whether the rules and the object selector of a webhook match o.
func isCalledFor(w admissionv1.ValidatingWebhook, o *object) bool {
	if selector, err := metav1.LabelSelectorAsSelector(w.ObjectSelector); w.ObjectSelector != nil && err == nil && !selector.Matches(labels.Set(o.Labels)) {
		return false
	}
	resource := o.appliedAt.Resource
	return slices.ContainsFunc(w.Rules, func(rule admissionv1.RuleWithOperations) bool {
		return containsAny(rule.Operations, admissionv1.OperationAll, admissionv1.Create, admissionv1.Update) &&
			containsAny(rule.APIGroups, "*", o.appliedAt.Group) &&
			containsAny(rule.Resources, "*", "*/*", resource, resource+"/*")
	})
}

func containsAny[T comparable](list []T, values ...T) bool {
	return slices.ContainsFunc(values, func(value T) bool { return slices.Contains(list, value) })
}

// waitForWebhookServers waits until the workloads of the set are ready that serve the
// webhooks which intercept objects.
func (p *Plan) waitForWebhookServers(ctx context.Context, webhooks []admissionv1.ValidatingWebhook, objects []*ObjectPlan) error {
	var servers []*unstructured.Unstructured
	for _, w := range webhooks {
		if w.ClientConfig.Service != nil && slices.ContainsFunc(objects, func(o *ObjectPlan) bool { return intercepts(w, o.wanted) }) {
			servers = append(servers, p.workloadsBehind(w.ClientConfig.Service)...)
		}
	}
	converge.Progress(ctx, "waiting for the webhooks that check custom resources")
	if err := ready.Wait(ctx, p.cluster, servers, p.options.Ready); err != nil {
		return fmt.Errorf("before the custom resources that its webhooks check: %w", err)
	}
	return nil
}

// workloadsBehind returns the workloads of the set whose pods a Service of the set selects.
func (p *Plan) workloadsBehind(service *admissionv1.ServiceReference) []*unstructured.Unstructured {
	selector := labels.Nothing()
	for _, o := range p.Objects {
		if o.Ref.APIVersion == "v1" && o.Ref.Kind == "Service" && o.Ref.Namespace == service.Namespace && o.Ref.Name == service.Name {
			if selected, _, _ := unstructured.NestedStringMap(o.wanted.body.Object, "spec", "selector"); len(selected) > 0 {
				selector = labels.SelectorFromSet(selected)
			}
		}
	}
	var workloads []*unstructured.Unstructured
	for _, o := range p.Objects {
		pods, _, _ := unstructured.NestedStringMap(o.wanted.body.Object, "spec", "template", "metadata", "labels")
		if o.Ref.Stage() == kinds.Workloads && o.Ref.Namespace == service.Namespace && selector.Matches(labels.Set(pods)) {
			workloads = append(workloads, o.wanted.body)
		}
	}
	return workloads
}
