// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/kinds"
)

const deleteTimeout = 5 * time.Minute

// Delete deletes objects in the reverse order of applying and waits until they are gone, up
// to five minutes. An object that doesn't exist, or has another UID, counts as gone. The error
// says what keeps an object.
func Delete(ctx context.Context, c *kube.Cluster, refs []kube.Ref) error {
	return deleteWithin(ctx, c, refs, deleteTimeout)
}

func deleteWithin(ctx context.Context, c *kube.Cluster, refs []kube.Ref, timeout time.Duration) error {
	deadline := time.Now().Add(timeout)
	wanted := make([]schema.GroupVersionKind, len(refs))
	for i, r := range refs {
		wanted[i] = r.GVK()
	}
	served, err := c.Locate(ctx, wanted)
	if err != nil {
		return err
	}
	stages := make([][]*kube.Target, kinds.Stages)
	for _, r := range refs {
		if resource, ok := served[r.GVK()]; ok { // a kind that isn't served has no objects
			stages[r.Stage()] = append(stages[r.Stage()], &kube.Target{Ref: r, Resource: resource})
		}
	}
	for _, targets := range slices.Backward(stages) {
		if err := kube.ForEach(ctx, targets, func(ctx context.Context, _ int, t *kube.Target) error {
			return kube.Retry(ctx, t.Ref, func(ctx context.Context) error { return deleteObject(ctx, c, t, "") })
		}); err != nil {
			return err
		}
		if err := kube.ForEach(ctx, targets, func(ctx context.Context, _ int, t *kube.Target) error {
			return waitUntilGone(ctx, c, t, max(time.Until(deadline), time.Second))
		}); err != nil {
			return err
		}
	}
	return nil
}

// deleteObject deletes an object if it has the UID and the resourceVersion; "" is any.
func deleteObject(ctx context.Context, c *kube.Cluster, t *kube.Target, version string) error {
	policy := metav1.DeletePropagationBackground
	if t.IsCustom() || t.Stage() == kinds.Workloads { // only they have dependents to wait for
		policy = metav1.DeletePropagationForeground
	}
	options := metav1.DeleteOptions{PropagationPolicy: &policy, Preconditions: &metav1.Preconditions{}}
	if t.UID != "" {
		options.Preconditions.UID = new(types.UID(t.UID))
	}
	if version != "" {
		options.Preconditions.ResourceVersion = &version
	}
	err := c.Objects(t.Resource, t.Namespace).Delete(ctx, t.Name, options)
	switch {
	case apierrors.IsNotFound(err), apierrors.IsConflict(err) && version == "": // another object has the name
		return nil
	case err != nil:
		return kube.Explain(t.Ref, err)
	}
	converge.Progress(ctx, "deleting %s", t.Ref)
	return nil
}

// waitUntilGone waits until an object doesn't exist, or has another UID.
func waitUntilGone(ctx context.Context, c *kube.Cluster, t *kube.Target, timeout time.Duration) error {
	blockers := ""
	err := converge.Until(ctx, t.String()+" to be deleted", timeout, func(ctx context.Context) (bool, string, error) {
		live, err := c.GetTarget(ctx, t)
		if err != nil {
			return false, "", kube.PermanentUnlessTransient(t.Ref, err)
		}
		if live == nil || (t.UID != "" && string(live.GetUID()) != t.UID) {
			return true, "", nil
		}
		blockers = findBlockers(live)
		return false, blockers, nil
	})
	if err != nil && strings.Contains(blockers, "finalizer") {
		return hint.With(err, "the controller that set the finalizer has to remove it; if it no longer runs, remove the finalizer with kubectl")
	}
	return err
}

// findBlockers says what keeps an object that is being deleted.
func findBlockers(live *unstructured.Unstructured) string {
	var blockers []string
	if finalizers := live.GetFinalizers(); len(finalizers) > 0 {
		blockers = append(blockers, "held by finalizer "+strings.Join(finalizers, ", "))
	}
	for _, kind := range []string{"NamespaceContentRemaining", "NamespaceFinalizersRemaining", "NamespaceDeletionContentFailure"} {
		if state, message := kube.Condition(live, kind); state == "True" {
			blockers = append(blockers, message)
		}
	}
	if len(blockers) == 0 && live.GetDeletionTimestamp() == nil {
		return "not being deleted"
	}
	return strings.Join(blockers, "; ")
}

var immutableMessage = regexp.MustCompile(`(?i)immutable|(?:may|must|can|cannot) ?not (?:be )?change|cannot (?:be )?change|updates to .* are forbidden|updates may not change`)

// immutableFields returns the fields that err refuses only because the object exists with
// another value; none if err has another reason too. Custom resources have none: their
// validation rules may refuse a change for any reason.
func immutableFields(r kube.Ref, err error) []string {
	var status apierrors.APIStatus
	if r.IsCustom() || !apierrors.IsInvalid(err) || !errors.As(err, &status) || status.Status().Details == nil {
		return nil
	}
	var fields []string
	for _, cause := range status.Status().Details.Causes {
		if !immutableMessage.MatchString(cause.Message) {
			return nil
		}
		fields = append(fields, cause.Field)
	}
	slices.Sort(fields)
	return slices.Compact(fields)
}

func (p *Plan) planReplacement(one *ObjectPlan, live *unstructured.Unstructured, fields []string, conflicts []conflict) error {
	if err := conflictError(one.wanted, live, conflicts); err != nil {
		return err
	}
	names := strings.Join(fields, ", ")
	err := fmt.Errorf("%s: %s cannot be changed while it exists (the field is immutable)", one.Ref, names)
	whenDeleted, _, _ := unstructured.NestedString(live.Object, "spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted")
	isAllowed := p.options.Replace != nil && p.options.Replace(one.Ref)
	switch {
	case one.wanted.isAdopted && !isAllowed:
		return refuseAdoption(one.wanted, live, names)
	case slices.Contains([]string{"Namespace", "CustomResourceDefinition", "PersistentVolumeClaim", "PersistentVolume"}, one.Ref.Kind):
		return hint.With(err, "restore the old value in the manifest: a %s is never replaced, because data would be lost", one.Ref.Kind)
	case one.Ref.Kind == "StatefulSet" && whenDeleted == "Delete":
		return hint.With(fmt.Errorf("%w, and its volumes are deleted with it (persistentVolumeClaimRetentionPolicy.whenDeleted is Delete)", err),
			"first run with no other change than whenDeleted: Retain, then make this change")
	case !isAllowed:
		return hint.With(err, "list %s/%s under `replace:` in the addon.yaml of its add-on, or delete it with kubectl: it is created again", one.Ref.Kind, one.Ref.Name)
	}
	one.Action = converge.Replace
	one.setOutcome(live, p.guessResult(one, live))
	one.Note = names + " is immutable: the object is deleted and created again"
	return nil
}

// deleteReplaced deletes the object that o replaces, unless it has changed since it was
// planned. After an interrupted run the object may be gone already.
func (p *Plan) deleteReplaced(ctx context.Context, o *ObjectPlan) error {
	target := *o.wanted.readTarget()
	target.Ref = o.Ref
	err := kube.Retry(ctx, o.Ref, func(ctx context.Context) error {
		err := deleteObject(ctx, p.cluster, &target, o.version)
		if apierrors.IsConflict(err) {
			return p.replan(ctx, o)
		}
		return err
	})
	if err != nil {
		return err
	}
	return waitUntilGone(ctx, p.cluster, &target, replaceTimeout)
}
