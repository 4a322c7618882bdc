// SPDX-License-Identifier: Apache-2.0

// Package ready tells whether objects in a cluster are ready, waits until they are, and
// finds out why they aren't.
package ready

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/kube"
)

// Options say when objects are ready. With the zero value all objects count, and Wait takes
// up to five minutes.
type Options struct {
	Timeout time.Duration
	Skip    func(kube.Ref) bool // objects that don't count; nil for none
	Rule    func(kube.Ref) Rule // nil for no rules
	// Job returns the state of a Job that deletes itself. With nil, such a Job is ready only while it exists.
	Job func(context.Context, kube.Ref) (JobState, error)
}

// Rule is an exception for one object. The zero value is none.
type Rule struct {
	Timeout time.Duration // instead of that of the wait
	Field   string        // "status.phase": the object is ready when this field has the value Is
	Is      string
}

// Pending is an object that isn't ready.
type Pending struct {
	Subject string // "StatefulSet consul/consul"
	Reason  string
}

type object struct {
	*kube.Target
	rule    Rule
	job     func(context.Context, kube.Ref) (JobState, error) // nil unless it deletes itself
	field   fieldpath.Path                                    // of the rule; nil for none
	timeout time.Duration

	live       *unstructured.Unstructured // nil if it doesn't exist
	verdict    verdict
	causes     []kube.Cause
	readySince time.Time // of a workload without a readiness probe
}

// Check returns which of objs aren't ready now.
func Check(ctx context.Context, c *kube.Cluster, objs []*unstructured.Unstructured, o Options) ([]Pending, error) {
	objects, err := selectObjects(objs, o)
	if err != nil {
		return nil, err
	}
	unready, err := findUnready(ctx, c, objects)
	if err != nil {
		return nil, err
	}
	if err := findCauses(ctx, c, unready); err != nil {
		return nil, err
	}
	pending := make([]Pending, len(unready))
	for i, one := range unready {
		pending[i] = Pending{Subject: one.String(), Reason: one.reason(0)}
	}
	return pending, nil
}

// selectObjects returns those of objs that count and don't just have to exist.
func selectObjects(objs []*unstructured.Unstructured, o Options) ([]*object, error) {
	var objects []*object
	var errs []error
	for _, u := range objs {
		one := &object{Target: &kube.Target{Ref: kube.RefOf(u), Labels: u.GetLabels()}}
		if DeletesItself(u) {
			one.job = o.Job
		}
		if o.Skip != nil && o.Skip(one.Ref) {
			continue
		}
		if o.Rule != nil {
			one.rule = o.Rule(one.Ref)
		}
		one.timeout = cmp.Or(one.rule.Timeout, o.Timeout)
		if delay, has, _ := unstructured.NestedInt64(u.Object, "spec", "minReadySeconds"); has { // for each pod, in a rollout
			replicas, _, _ := unstructured.NestedInt64(u.Object, "spec", "replicas")
			one.timeout += time.Duration(delay*max(replicas, 1)) * time.Second
		}
		if _, canBeUnready := verdicts[one.GVK().GroupKind()]; !canBeUnready && !one.IsCustom() && one.rule.Field == "" {
			continue
		}
		if one.rule.Field != "" {
			var err error
			if one.field, err = fieldpath.Parse(one.rule.Field); err != nil {
				errs = append(errs, fmt.Errorf("%s: when it is ready: %w", one.Ref, err))
			}
		}
		objects = append(objects, one)
	}
	return objects, kube.Join(errs...)
}

func findUnready(ctx context.Context, c *kube.Cluster, objects []*object) ([]*object, error) {
	kinds, targets := make([]schema.GroupVersionKind, len(objects)), make([]*kube.Target, len(objects))
	for i, o := range objects {
		kinds[i], targets[i] = o.GVK(), o.Target
	}
	served, err := c.Locate(ctx, kinds)
	if err != nil {
		return nil, err
	}
	for _, o := range objects {
		o.Resource = served[o.GVK()] // another add-on may still have to define the kind
	}
	live, err := c.Read(ctx, targets)
	if err != nil {
		return nil, err
	}
	err = kube.ForEach(ctx, objects, func(ctx context.Context, _ int, o *object) (err error) {
		o.live, o.causes = live[o.Key()], nil
		o.verdict, err = judge(ctx, c, o)
		return err
	})
	return slices.DeleteFunc(slices.Clone(objects), func(o *object) bool { return o.verdict.ready }), err
}

// judge applies the rule of the object, or else what is usual for its kind.
func judge(ctx context.Context, c *kube.Cluster, o *object) (verdict, error) {
	switch {
	case !o.Resource.IsServed():
		return notReady("its kind is not served yet"), nil
	case o.job != nil:
		return judgeOutcome(ctx, o)
	case o.live == nil:
		return notReady("it does not exist"), nil
	case o.live.GetDeletionTimestamp() != nil:
		return notReady("being deleted"), nil
	case o.field == nil:
		v := judgeStatus(o.live, o.Resource.HasStatus)
		if o.Kind == "PersistentVolumeClaim" && !v.ready && bindsLater(ctx, c, o.live) {
			return isReady, nil
		}
		if v.ready {
			return judgeWebhooks(ctx, c, o.live)
		}
		return v, nil
	}
	return judgeField(o), nil
}

func judgeField(o *object) verdict {
	switch value, exists := o.field.In(o.live.Object); {
	case !exists:
		return notReady("%s is not set, not %s", o.rule.Field, o.rule.Is)
	case fieldpath.Text(value) != o.rule.Is && o.IsSecret():
		return notReady("%s has another value", o.rule.Field)
	case fieldpath.Text(value) != o.rule.Is:
		return notReady("%s is %s, not %s", o.rule.Field, fieldpath.Text(value), o.rule.Is)
	}
	return isReady
}

// reason is the cause with this index, if there is one, and what the object's status says.
func (o *object) reason(cause int) string {
	if cause < len(o.causes) {
		return o.causes[cause].String() + "; " + o.verdict.reason // a terminal may cut the end
	}
	return o.verdict.reason
}

type verdict struct {
	ready  bool
	reason string
	failed bool // it won't become ready by itself
}

var isReady = verdict{ready: true} //nolint:gochecknoglobals // a constant

func notReady(format string, args ...any) verdict {
	return verdict{reason: fmt.Sprintf(format, args...)}
}

// verdicts are for Kubernetes' own kinds that can be unready. Objects of other kinds, except
// for custom resources, are ready when they exist.
var verdicts = map[schema.GroupKind]func(*unstructured.Unstructured) verdict{ //nolint:gochecknoglobals // a table
	{Kind: "Namespace"}:                                               judgeNothing,
	{Kind: "PersistentVolumeClaim"}:                                   judgeConditions,
	{Kind: "Pod"}:                                                     judgePod,
	{Kind: "Service"}:                                                 judgeService,
	{Kind: "ReplicationController"}:                                   judgeObserved,
	{Group: "apps", Kind: "Deployment"}:                               judgeObserved,
	{Group: "apps", Kind: "DaemonSet"}:                                judgeObserved,
	{Group: "apps", Kind: "ReplicaSet"}:                               judgeObserved,
	{Group: "apps", Kind: "StatefulSet"}:                              judgeStatefulSet,
	{Group: "batch", Kind: "Job"}:                                     judgeJob,
	{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}: judgeConditions,
	{Group: "apiregistration.k8s.io", Kind: "APIService"}:             judgeAPIService,
	{Group: "admissionregistration.k8s.io", Kind: "ValidatingWebhookConfiguration"}: judgeNothing,
	{Group: "admissionregistration.k8s.io", Kind: "MutatingWebhookConfiguration"}:   judgeNothing,
}

// judgeStatus tells by its status whether a live object is ready. An object whose controller
// hasn't seen its last change isn't.
func judgeStatus(u *unstructured.Unstructured, hasStatus bool) verdict {
	r := kube.RefOf(u)
	if judge, ok := verdicts[r.GVK().GroupKind()]; ok {
		return judge(u)
	}
	if !r.IsCustom() {
		return isReady
	}
	if _, exists := u.Object["status"]; hasStatus && !exists {
		return notReady("no status yet: its controller has not seen it")
	}
	return judgeConditions(u)
}

func judgeNothing(*unstructured.Unstructured) verdict { return isReady }

// judgeConditions applies the rules of kstatus: conditions, observedGeneration, replicas.
func judgeConditions(u *unstructured.Unstructured) verdict {
	result, err := status.Compute(u)
	switch {
	case err != nil:
		return notReady("%v", err)
	case result.Status == status.CurrentStatus:
		return isReady
	}
	return verdict{reason: result.Message, failed: result.Status == status.FailedStatus}
}

// judgeObserved is for controllers that always write observedGeneration.
func judgeObserved(u *unstructured.Unstructured) verdict {
	observed, exists, _ := unstructured.NestedInt64(u.Object, "status", "observedGeneration")
	switch {
	case !exists:
		return notReady("its controller has not seen it yet")
	case observed < u.GetGeneration():
		return notReady("its controller has not seen the last change yet")
	}
	return judgeConditions(u)
}

// judgeStatefulSet also wants replicas to be ready with the updateStrategy OnDelete. Pods of
// an old revision don't count then: they may be unready until they are restarted, and
// whoever chose OnDelete restarts them.
func judgeStatefulSet(u *unstructured.Unstructured) verdict {
	if v := judgeObserved(u); !v.ready {
		return v
	}
	want, exists, _ := unstructured.NestedInt64(u.Object, "spec", "replicas")
	if !exists {
		want = 1
	}
	if strategy, _, _ := unstructured.NestedString(u.Object, "spec", "updateStrategy", "type"); strategy == "OnDelete" {
		replicas, _, _ := unstructured.NestedInt64(u.Object, "status", "replicas")
		updated, _, _ := unstructured.NestedInt64(u.Object, "status", "updatedReplicas")
		want -= max(replicas-updated, 0)
	}
	if have, _, _ := unstructured.NestedInt64(u.Object, "status", "readyReplicas"); have < want {
		return notReady("Ready: %d/%d", have, want)
	}
	return isReady
}

func judgePod(u *unstructured.Unstructured) verdict {
	phase, _, _ := unstructured.NestedString(u.Object, "status", "phase")
	if state, _ := kube.Condition(u, "Ready"); state == "True" || phase == "Succeeded" {
		return isReady
	}
	return verdict{reason: "phase " + phase, failed: phase == "Failed"}
}

func judgeService(u *unstructured.Unstructured) verdict {
	if kind, _, _ := unstructured.NestedString(u.Object, "spec", "type"); kind != "LoadBalancer" {
		return isReady
	}
	if addresses, _, _ := unstructured.NestedSlice(u.Object, "status", "loadBalancer", "ingress"); len(addresses) == 0 {
		return notReady("no address from the load balancer yet")
	}
	return isReady
}

func judgeAPIService(u *unstructured.Unstructured) verdict {
	if state, why := kube.Condition(u, "Available"); state != "True" {
		return notReady("not available: %s", why)
	}
	return isReady
}

// bindsLater reports whether a claim is bound only when a pod uses it.
func bindsLater(ctx context.Context, c *kube.Cluster, claim *unstructured.Unstructured) bool {
	name, _, _ := unstructured.NestedString(claim.Object, "spec", "storageClassName")
	if name == "" || claim.GetAnnotations()["volume.kubernetes.io/selected-node"] != "" {
		return false
	}
	class, err := c.Typed.StorageV1().StorageClasses().Get(ctx, name, metav1.GetOptions{})
	return err == nil && class.VolumeBindingMode != nil && *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer
}

// judgeWebhooks wants the Services behind the webhooks of an object to have a ready
// endpoint: until then the API server refuses requests that they are called for.
func judgeWebhooks(ctx context.Context, c *kube.Cluster, u *unstructured.Unstructured) (verdict, error) {
	webhooks, err := WebhooksOf(u)
	if err != nil {
		return verdict{}, err
	}
	for _, w := range webhooks {
		service := w.ClientConfig.Service
		if service == nil {
			continue
		}
		if len(w.ClientConfig.CABundle) == 0 && strings.Contains(fmt.Sprint(u.GetAnnotations()), "cert-manager.io/inject-ca-from") {
			return notReady("webhook %s: cert-manager has not set its CA bundle", w.Name), nil
		}
		if has, err := c.HasReadyEndpoint(ctx, service.Namespace, service.Name); err != nil || !has {
			return notReady("webhook %s: Service %s/%s has no ready endpoint", w.Name, service.Namespace, service.Name), err
		}
	}
	return isReady, nil
}

// WebhooksOf returns the webhooks that an object makes the API server call: those of a
// webhook configuration, validating or mutating, and the conversion webhook of a
// CustomResourceDefinition.
func WebhooksOf(u *unstructured.Unstructured) ([]admissionv1.ValidatingWebhook, error) {
	r := kube.RefOf(u)
	if r.IsCRD() {
		config, _, _ := unstructured.NestedMap(u.Object, "spec", "conversion", "webhook", "clientConfig")
		if strategy, _, _ := unstructured.NestedString(u.Object, "spec", "conversion", "strategy"); strategy != "Webhook" {
			return nil, nil
		}
		group, _, _ := unstructured.NestedString(u.Object, "spec", "group")
		plural, _, _ := unstructured.NestedString(u.Object, "spec", "names", "plural")
		w := admissionv1.ValidatingWebhook{Name: "for conversion", Rules: []admissionv1.RuleWithOperations{{
			Operations: []admissionv1.OperationType{admissionv1.OperationAll},
			Rule:       admissionv1.Rule{APIGroups: []string{group}, Resources: []string{plural}},
		}}}
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(config, &w.ClientConfig)
		return []admissionv1.ValidatingWebhook{w}, err
	}
	if r.GVK().Group != admissionv1.GroupName {
		return nil, nil
	}
	var config admissionv1.ValidatingWebhookConfiguration // has all fields of a mutating one that matter here
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &config); err != nil {
		return nil, fmt.Errorf("%s: %w", r, err)
	}
	return config.Webhooks, nil
}
