// SPDX-License-Identifier: Apache-2.0

package hook

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
)

// StatefulSet reaches the pods of one StatefulSet whose updateStrategy is OnDelete. A
// deleted pod comes back under its name, with the current revision and its own volume.
type StatefulSet struct {
	Environment
	Namespace string
	Set       string
}

// Pods are the pods of a StatefulSet.
type Pods interface {
	Pods(ctx context.Context) ([]Pod, error)
	Delete(ctx context.Context, pod Pod) error
}

// Pod is one of them.
type Pod struct {
	kube.Pod
	Outdated bool // of an earlier revision: deleting the pod updates it
}

// Pods lists the pods by name. Before the StatefulSet exists, and until its controller
// has observed the last change, the error wraps converge.ErrNotYet.
func (s StatefulSet) Pods(ctx context.Context) ([]Pod, error) {
	cluster, err := s.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	ref := kube.Ref{APIVersion: "apps/v1", Kind: "StatefulSet", Namespace: s.Namespace, Name: s.Set}
	live, err := cluster.Get(ctx, ref)
	if err != nil {
		return nil, err
	}
	revision, selector := currentRevision(live)
	if revision == "" {
		return nil, fmt.Errorf("the current revision of %s: %w", ref, converge.ErrNotYet)
	}
	pods, err := cluster.Pods(ctx, s.Namespace, selector)
	if err != nil {
		return nil, err
	}
	all := make([]Pod, 0, len(pods))
	for _, p := range pods {
		all = append(all, Pod{Pod: p, Outdated: p.Labels[appsv1.ControllerRevisionHashLabelKey] != revision})
	}
	return all, nil
}

// currentRevision returns the revision that all pods should have, and the selector of
// the pods; the revision is "" while it isn't known.
func currentRevision(set *unstructured.Unstructured) (revision, selector string) {
	if set == nil {
		return "", ""
	}
	observed, _, _ := unstructured.NestedInt64(set.Object, "status", "observedGeneration")
	if observed != set.GetGeneration() {
		return "", ""
	}
	revision, _, _ = unstructured.NestedString(set.Object, "status", "updateRevision")
	match, _, _ := unstructured.NestedStringMap(set.Object, "spec", "selector", "matchLabels")
	return revision, labels.Set(match).String()
}

// Delete deletes the pod with this UID and doesn't wait for its end. A pod that is gone
// or was replaced is no error.
func (s StatefulSet) Delete(ctx context.Context, pod Pod) error {
	cluster, err := s.Cluster(ctx)
	if err != nil {
		return err
	}
	return cluster.DeletePod(ctx, s.Namespace, pod.Name, pod.UID)
}

// ReplaceStopped returns a step that replaces outdated pods that don't run. It comes before
// the other steps of a hook, which such a pod may keep from succeeding.
func ReplaceStopped(name string, pods Pods, timeout time.Duration) converge.Step {
	stopped := func(ctx context.Context) ([]Pod, error) {
		all, err := pods.Pods(ctx)
		return slices.DeleteFunc(all, func(p Pod) bool { return !p.Outdated || p.Running }), err
	}
	apply := func(ctx context.Context) error {
		left, err := stopped(ctx)
		if err != nil {
			return err
		}
		for _, p := range left {
			if err := pods.Delete(ctx, p); err != nil {
				return fmt.Errorf("replacing %s: %w", p.Name, err)
			}
		}
		return converge.Until(ctx, "outdated pods that don't run to be replaced", timeout, func(ctx context.Context) (bool, string, error) {
			left, err := stopped(ctx)
			return err == nil && len(left) == 0, "one is still there", err
		})
	}
	return converge.Step{Name: name, Follows: []string{Workloads}, Plan: func(ctx context.Context) (converge.Plan, error) {
		left, err := stopped(ctx)
		plan := converge.Plan{Do: apply}
		for _, p := range left {
			plan.Changes = append(plan.Changes, converge.Change{Subject: converge.Ref{Kind: "Pod", Name: p.Name}, Action: converge.Replace, Note: "new revision; the pod does not run"})
		}
		return plan, err
	}}
}
