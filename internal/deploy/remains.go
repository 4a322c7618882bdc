// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
)

// volume is a PersistentVolume.
type volume struct {
	kube.Ref
	claim      kube.Ref // without a name if the volume was never bound
	isRetained bool     // it outlives its claim
}

func listVolumes(ctx context.Context, cluster *kube.Cluster) ([]volume, error) {
	all, err := cluster.List(ctx, schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolume"})
	volumes := make([]volume, len(all))
	for i, live := range all {
		policy, _, _ := unstructured.NestedString(live.Object, "spec", "persistentVolumeReclaimPolicy")
		to, _, _ := unstructured.NestedStringMap(live.Object, "spec", "claimRef")
		claim := kube.Ref{APIVersion: "v1", Kind: "PersistentVolumeClaim", Namespace: to["namespace"], Name: to["name"]}
		volumes[i] = volume{Ref: kube.RefOf(live), claim: claim, isRetained: policy != "Delete"}
	}
	return volumes, err
}

func (v volume) describeClaim() string {
	if v.claim.Name == "" {
		return "without a claim"
	}
	return fmt.Sprintf("of the claim %s/%s", v.claim.Namespace, v.claim.Name)
}

const (
	volumesTimeout = 5 * time.Minute
	volumesAdvice  = "delete the claim, or set the volume's reclaim policy to Retain to keep it"
)

// PlanVolumes has a notice for each PersistentVolume that is retained. If the cluster is deleted afterwards, the plan
// waits until all others are gone, because a cloud would keep them, and names those whose claims aren't deleted. Only
// then is it an error if the volumes can't be listed for lack of a permission.
func (t *Teardown) PlanVolumes(ctx context.Context, deletesCluster bool) (converge.Plan, error) {
	var plan converge.Plan
	volumes, err := listVolumes(ctx, t.cluster)
	if err != nil && (deletesCluster || !apierrors.IsForbidden(err)) {
		return plan, err
	}
	isDeleted := t.deletedKeys()
	for _, v := range volumes {
		losesClaim := isDeleted[v.claim.Key()] || isDeleted[kube.Key{Kind: "Namespace", Name: v.claim.Namespace}]
		switch {
		case isDeleted[v.Key()] && !v.isRetained:
		case v.isRetained && (losesClaim || deletesCluster):
			t.retained = append(t.retained, v.Ref)
			plan.Notices = append(plan.Notices, fmt.Sprintf("the data of %s %s is retained", v.Ref, v.describeClaim()))
		case deletesCluster && !losesClaim:
			note := v.describeClaim() + "; destroy doesn't delete it, and waits for it: " + volumesAdvice
			plan.Changes = append(plan.Changes, converge.Change{Subject: v.Subject(), Action: converge.Wait, Note: note})
		}
	}
	if deletesCluster {
		plan.Do = t.awaitVolumes
	}
	return plan, nil
}

func (t *Teardown) awaitVolumes(ctx context.Context) error {
	err := converge.Until(ctx, "the deletion of volumes", volumesTimeout, func(ctx context.Context) (bool, string, error) {
		volumes, err := listVolumes(ctx, t.cluster)
		for _, v := range volumes {
			if !v.isRetained {
				return false, v.Name + " " + v.describeClaim(), nil
			}
			if !slices.Contains(t.retained, v.Ref) {
				t.retained = append(t.retained, v.Ref)
			}
		}
		return err == nil, "", err
	})
	if err != nil {
		return hint.With(err, "%s; then run this again", volumesAdvice)
	}
	return nil
}

// Retained returns the PersistentVolumes whose data outlives the environment, as far as PlanVolumes has found them.
func (t *Teardown) Retained() []kube.Ref { return t.retained }

// Stays returns the objects that the teardown has decided to leave so far.
func (t *Teardown) Stays() []Stay { return t.stays }

// FindRemains returns what a destroyed environment has left in a cluster: those of stays that exist, the namespaces and
// CustomResourceDefinitions with its label, which earlier runs left, and the claims in all these namespaces. It omits
// what the user of the kubeconfig may not list.
func FindRemains(ctx context.Context, cluster *kube.Cluster, environment string, stays []Stay) ([]kube.Ref, error) {
	var remains []kube.Ref
	add := func(live *unstructured.Unstructured) {
		if live != nil && !slices.Contains(remains, kube.RefOf(live)) {
			remains = append(remains, kube.RefOf(live))
		}
	}
	for _, stay := range stays {
		live, err := cluster.Get(ctx, stay.Ref)
		if err != nil {
			return nil, err
		}
		add(live)
	}
	labelled := metav1.ListOptions{LabelSelector: addon.LabelEnvironment + "=" + environment}
	for _, resource := range []schema.GroupVersionResource{
		{Version: "v1", Resource: "namespaces"},
		{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"},
	} {
		list, err := cluster.Objects(kube.Resource{GroupVersionResource: resource}, "").List(ctx, labelled)
		if apierrors.IsForbidden(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("listing %s: %w", resource.Resource, err)
		}
		for i := range list.Items {
			add(&list.Items[i])
		}
	}
	for _, ref := range slices.Clone(remains) {
		if !ref.IsNamespace() {
			continue
		}
		claims, err := cluster.ListClaims(ctx, ref.Name)
		if err != nil && !apierrors.IsForbidden(err) {
			return nil, err
		}
		for _, claim := range claims {
			add(claim)
		}
	}
	return remains, nil
}

// Describe names objects in one line. Of many objects of one kind, it names the first ones and counts the others.
func Describe(refs []kube.Ref) string {
	var order, parts []string
	names := map[string][]string{}
	for _, ref := range refs {
		if names[ref.Kind] == nil {
			order = append(order, ref.Kind)
		}
		names[ref.Kind] = append(names[ref.Kind], ref.String())
	}
	for _, kind := range order {
		parts = append(parts, joinFirst(names[kind]))
	}
	return strings.Join(parts, ", ")
}
