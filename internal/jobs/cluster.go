// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"clusterup.dev/clusterup/internal/kube"
)

func jobsIn(cluster *kube.Cluster, namespace string) dynamic.ResourceInterface {
	resource := kube.Resource{GroupVersionResource: batchv1.SchemeGroupVersion.WithResource("jobs"), Namespaced: true}
	return cluster.Objects(resource, namespace)
}

// readNamespaceUID returns "" for a namespace that is missing or being deleted.
func readNamespaceUID(ctx context.Context, cluster *kube.Cluster, name string) (string, error) {
	live, err := cluster.Get(ctx, kube.Ref{APIVersion: "v1", Kind: "Namespace", Name: name})
	if live == nil || live.GetDeletionTimestamp() != nil {
		return "", err
	}
	return string(live.GetUID()), nil
}

// readJob returns a Job, or nil, and the current resourceVersion of the cluster. That of a Job which has run for long
// may be older than the API server's history.
func readJob(ctx context.Context, cluster *kube.Cluster, job kube.Ref) (*unstructured.Unstructured, string, error) {
	list, err := jobsIn(cluster, job.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + job.Name})
	if err != nil {
		return nil, "", fmt.Errorf("reading %s: %w", job, err)
	}
	if len(list.Items) == 0 {
		return nil, "", nil
	}
	return &list.Items[0], list.GetResourceVersion(), nil
}

// historySeconds ends a watch that lacks the deletion, as after etcd was restored from a backup.
const historySeconds int64 = 20

// readDeleted returns the last state of a Job that existed at a resourceVersion and is gone now. It returns nil if
// the API server's history doesn't reach back that far.
func readDeleted(ctx context.Context, c *kube.Cluster, job kube.Ref, since string) (*unstructured.Unstructured, error) {
	history, err := jobsIn(c, job.Namespace).Watch(ctx, metav1.ListOptions{
		FieldSelector: "metadata.name=" + job.Name, ResourceVersion: since, TimeoutSeconds: new(historySeconds),
	})
	if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the last state of %s: %w", job, err)
	}
	defer history.Stop()
	for event := range history.ResultChan() {
		last, isObject := event.Object.(*unstructured.Unstructured)
		if isObject && event.Type == watch.Deleted && string(last.GetUID()) == job.UID {
			return last, nil
		}
	}
	return nil, ctx.Err()
}
