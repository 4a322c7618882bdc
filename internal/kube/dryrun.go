// SPDX-License-Identifier: Apache-2.0

package kube

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
)

// CheckDelete returns the API server's error if authorization or admission refuses to delete an object in a dry run.
// An object that doesn't exist, or is being deleted, is no error.
func (c *Cluster) CheckDelete(ctx context.Context, r Ref) error {
	return c.dryRun(ctx, r, func(objects dynamic.ResourceInterface) error {
		return objects.Delete(ctx, r.Name, metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}})
	})
}

// CheckEdit is CheckDelete for an Edit that changes no field.
func (c *Cluster) CheckEdit(ctx context.Context, r Ref) error {
	return c.dryRun(ctx, r, func(objects dynamic.ResourceInterface) error {
		options := metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}}
		_, err := objects.Patch(ctx, r.Name, types.MergePatchType, []byte("{}"), options)
		return err
	})
}

func (c *Cluster) dryRun(ctx context.Context, r Ref, request func(dynamic.ResourceInterface) error) error {
	located, err := c.Locate(ctx, []schema.GroupVersionKind{r.GVK()})
	if err != nil || !located[r.GVK()].IsServed() {
		return err
	}
	err = request(c.Objects(located[r.GVK()], r.Namespace))
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) && r.IsNamespace() {
		return nil
	}
	return err
}
