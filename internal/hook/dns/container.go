// SPDX-License-Identifier: Apache-2.0

package dns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// Container is what the API server tells about a container of CoreDNS. Paths are absolute.
type Container struct {
	Corefile  string                 // its path
	Mounts    map[string]bool        // by path: true if Files has all files of the volume
	Files     map[string]MountedFile // by path
	Variables map[string]string      // those whose values are in the pod's spec
	Port      int                    // of server blocks that name none; 0 for the default
}

// MountedFile is a key of a ConfigMap.
type MountedFile struct {
	ConfigMap, Key, Text string
}

var variable = regexp.MustCompile(`\{\$[^}]+\}|\{%[^}]+%\}`)

// expand replaces environment variables. It returns an error if a value is unknown.
func (c *Container) expand(text string) (expanded string, err error) {
	expanded = variable.ReplaceAllStringFunc(text, func(reference string) string {
		name := strings.Trim(reference, "{$%}")
		if c != nil {
			if value, ok := c.Variables[name]; ok {
				return value
			}
		}
		err = fmt.Errorf("the pod's spec has no value of the variable %s", name)
		return reference
	})
	return expanded, err
}

// glob returns the known files that match, sorted, and an error if there may be others.
func (c *Container) glob(pattern string) ([]string, error) {
	if c == nil {
		return nil, errors.New("no pod of CoreDNS mounts the Corefile, so the files to import are unknown")
	}
	if !path.IsAbs(pattern) {
		pattern = path.Join(path.Dir(c.Corefile), pattern)
	}
	pattern = path.Clean(pattern)
	files := slices.DeleteFunc(slices.Sorted(maps.Keys(c.Files)), func(file string) bool {
		matches, _ := path.Match(pattern, file)
		return !matches
	})
	isKnown, elements := false, strings.Split(pattern, "/")
	for _, mount := range slices.Sorted(maps.Keys(c.Mounts)) { // a mount comes after those that it hides
		start := strings.Join(elements[:min(len(elements), strings.Count(mount, "/")+1)], "/")
		if matches, _ := path.Match(start, mount); matches {
			isKnown = c.Mounts[mount]
			if !isKnown && start != mount { // one of several that a wildcard matches
				break
			}
		}
	}
	if !isKnown {
		return files, errors.New("the files to import don't come from a ConfigMap")
	}
	return files, nil
}

func (c coreDNS) Containers(ctx context.Context) ([]Container, error) {
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	specs, err := listPodSpecs(ctx, cluster.Typed, c.file.Namespace)
	if err != nil {
		return nil, fmt.Errorf("finding the pods of CoreDNS: %w", err)
	}
	var containers []Container
	configMaps := map[string]map[string]string{}
	for _, spec := range specs {
		var names []string
		for _, volume := range spec.Volumes {
			sources, _ := sourcesOf(volume)
			for _, source := range sources {
				names = append(names, source.Name)
			}
		}
		if !slices.Contains(names, c.file.Name) {
			continue
		}
		for _, name := range names {
			if configMaps[name] != nil {
				continue
			}
			if configMaps[name], err = readConfigMap(ctx, cluster.Typed, c.file.Namespace, name); err != nil {
				return nil, err
			}
		}
		for _, container := range spec.Containers {
			if one := newContainer(container, spec.Volumes, configMaps, c.file.Name); one.Corefile != "" {
				containers = append(containers, one)
			}
		}
	}
	return containers, nil
}

// listPodSpecs returns the specs of CoreDNS's pods, and the templates of all workloads that may create some.
func listPodSpecs(ctx context.Context, client kubernetes.Interface, namespace string) ([]corev1.PodSpec, error) {
	pods, err := client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{
		LabelSelector: podSelector, FieldSelector: "status.phase!=Failed,status.phase!=Succeeded",
	})
	if err != nil {
		return nil, err
	}
	deployments, err := client.AppsV1().Deployments(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	daemonSets, err := client.AppsV1().DaemonSets(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	var specs []corev1.PodSpec
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp == nil {
			specs = append(specs, pod.Spec)
		}
	}
	for _, deployment := range deployments.Items {
		specs = append(specs, deployment.Spec.Template.Spec)
	}
	for _, daemonSet := range daemonSets.Items {
		specs = append(specs, daemonSet.Spec.Template.Spec)
	}
	return specs, nil
}

// readConfigMap returns all keys; none for a missing ConfigMap, since its volume may be optional.
func readConfigMap(ctx context.Context, client kubernetes.Interface, ns, name string) (map[string]string, error) {
	data := map[string]string{}
	live, err := client.CoreV1().ConfigMaps(ns).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return data, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading ConfigMap %s/%s, which CoreDNS mounts: %w", ns, name, err)
	}
	maps.Copy(data, live.Data)
	for key, value := range live.BinaryData {
		data[key] = string(value)
	}
	return data, nil
}

// sourcesOf returns the ConfigMaps of a volume, and whether it has nothing else.
func sourcesOf(volume corev1.Volume) (sources []corev1.ConfigMapProjection, isComplete bool) {
	if v := volume.ConfigMap; v != nil {
		return []corev1.ConfigMapProjection{{LocalObjectReference: v.LocalObjectReference, Items: v.Items}}, true
	}
	if volume.Projected == nil {
		return nil, false
	}
	for _, source := range volume.Projected.Sources {
		if source.ConfigMap != nil {
			sources = append(sources, *source.ConfigMap)
		}
	}
	return sources, len(sources) == len(volume.Projected.Sources)
}

var portFlag = regexp.MustCompile(`(?:^| )--?(?:dns\.port|p)[= ](\d+)`)

// newContainer mounts the ConfigMaps, of which main has the Corefile, as a kubelet does.
func newContainer(
	spec corev1.Container, volumes []corev1.Volume, configMaps map[string]map[string]string, main string,
) Container {
	c := Container{Mounts: map[string]bool{}, Files: map[string]MountedFile{}, Variables: map[string]string{}}
	for _, v := range spec.Env {
		if v.ValueFrom == nil && !strings.Contains(v.Value, "$(") {
			c.Variables[v.Name] = v.Value
		}
	}
	if flag := portFlag.FindStringSubmatch(strings.Join(slices.Concat(spec.Command, spec.Args), " ")); flag != nil {
		c.Port, _ = strconv.Atoi(flag[1])
	}
	byPath := func(a, b corev1.VolumeMount) int { return cmp.Compare(a.MountPath, b.MountPath) }
	for _, mount := range slices.SortedFunc(slices.Values(spec.VolumeMounts), byPath) {
		for _, volume := range volumes {
			if volume.Name == mount.Name {
				c.mount(mount, volume, configMaps)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Files)) {
		if file := c.Files[name]; file.ConfigMap == main && file.Key == corefileKey {
			c.Corefile = cmp.Or(c.Corefile, name)
		}
	}
	return c
}

func (c *Container) mount(mount corev1.VolumeMount, volume corev1.Volume, configMaps map[string]map[string]string) {
	root := path.Join("/", mount.MountPath)
	maps.DeleteFunc(c.Files, func(name string, _ MountedFile) bool { return strings.HasPrefix(name+"/", root+"/") })
	sources, isComplete := sourcesOf(volume)
	c.Mounts[root] = isComplete && mount.SubPathExpr == ""
	subPath := path.Join("volume", mount.SubPath) + "/"
	for _, source := range sources {
		data, items := configMaps[source.Name], source.Items
		if len(items) == 0 {
			for key := range data {
				items = append(items, corev1.KeyToPath{Key: key, Path: key})
			}
		}
		for _, item := range items {
			below, isMounted := strings.CutPrefix(path.Join("volume", item.Path)+"/", subPath)
			if text, exists := data[item.Key]; exists && isMounted {
				c.Files[path.Join(root, below)] = MountedFile{ConfigMap: source.Name, Key: item.Key, Text: text}
			}
		}
	}
}
