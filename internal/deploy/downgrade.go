// SPDX-License-Identifier: Apache-2.0

package deploy

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/go-version"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// Downgrades finds changes that start an older version of a server on the data of a newer one.
type Downgrades struct {
	Cluster *kube.Cluster
	// Servers are the programs that don't support this, by the name of their image or container: "vault".
	Servers []string
	// Current returns the current release. It is called if a StatefulSet is missing, because its
	// volumes may still be there.
	Current func(context.Context) (*release.Release, error)
}

// Mark makes those changes destructive that lower the version of a server in one of the wanted StatefulSets. Tags
// that are no versions aren't compared. It returns the errors of reading the cluster and the current release.
func (d Downgrades) Mark(ctx context.Context, changes []converge.Change, wanted []*unstructured.Unstructured) error {
	for i, change := range changes {
		set := findStatefulSet(wanted, change.Subject)
		for _, server := range d.Servers {
			to := versionOf(server, set.Spec.Template.Spec)
			if to == nil {
				continue
			}
			from, err := d.newestStarted(ctx, server, change.Subject, set)
			if err != nil {
				return err
			}
			if from != nil && to.LessThan(from) {
				c := &changes[i]
				c.Adopts, c.Risk = c.IsAdopting(), converge.Destructive
				c.Loss = fmt.Sprintf("a downgrade of %s from %s to %s can make its data unreadable", server, from, to)
				c.Instead = "update clusterup, or keep the newer image with spec.images"
			}
		}
	}
	return nil
}

// newestStarted returns the newest version that may have written the server's data; nil if there is none.
func (d Downgrades) newestStarted(
	ctx context.Context, server string, subject converge.Ref, wanted appsv1.StatefulSet,
) (*version.Version, error) {
	live, err := d.Cluster.Get(ctx, kube.Ref{
		APIVersion: wanted.APIVersion, Kind: wanted.Kind, Namespace: wanted.Namespace, Name: wanted.Name,
	})
	if err != nil {
		return nil, err
	}
	before := []*unstructured.Unstructured{live}
	if live == nil {
		current, err := d.Current(ctx)
		if err != nil {
			return nil, err
		}
		before = nil
		for _, part := range current.Parts {
			before = append(before, part.Objects...)
		}
	}
	pods, err := d.Cluster.Typed.CoreV1().Pods(wanted.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("listing the pods of %s: %w", subject, err)
	}
	declared := versionOf(server, findStatefulSet(before, subject).Spec.Template.Spec)
	var started []*version.Version
	for _, pod := range pods.Items {
		v := versionOf(server, pod.Spec)
		switch {
		case v == nil, strings.TrimRight(pod.Name, "0123456789") != wanted.Name+"-":
		case !lacksImage(pod):
			started = append(started, v)
		case v.Equal(declared):
			declared = nil // to correct a wrong tag is routine
		}
	}
	if declared != nil {
		started = append(started, declared)
	}
	if len(started) == 0 {
		return nil, nil //nolint:nilnil // a new server
	}
	return slices.MaxFunc(started, (*version.Version).Compare), nil
}

// lacksImage reports whether a pod never started because an image can't be pulled.
func lacksImage(pod corev1.Pod) bool {
	reasons := []string{"ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"}
	statuses := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	return slices.ContainsFunc(statuses, func(s corev1.ContainerStatus) bool {
		return s.RestartCount == 0 && s.State.Waiting != nil && slices.Contains(reasons, s.State.Waiting.Reason)
	})
}

// findStatefulSet returns the zero value if subject isn't a StatefulSet among objects.
func findStatefulSet(objects []*unstructured.Unstructured, subject converge.Ref) (set appsv1.StatefulSet) {
	if subject.Group != appsv1.GroupName || subject.Kind != "StatefulSet" {
		return set
	}
	for _, o := range objects {
		if kube.RefOf(o).Subject() == subject {
			_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &set) // the API server reports errors
		}
	}
	return set
}

// versionOf returns the version of a server in a pod's first container; nil if that runs something else. Other
// containers are agents, which have no data.
func versionOf(server string, pod corev1.PodSpec) *version.Version {
	if len(pod.Containers) == 0 {
		return nil
	}
	image, _, _ := strings.Cut(pod.Containers[0].Image, "@")
	name, tag, _ := strings.Cut(path.Base(image), ":")
	v, err := version.NewSemver(tag)
	if err != nil || !strings.Contains(tag, ".") || name != server && pod.Containers[0].Name != server {
		return nil
	}
	return v.Core() // "-ent" and "-ubi" are editions, not pre-releases
}
