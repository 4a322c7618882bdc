// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	fieldset "sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/kinds"
)

// A program is a field manager that isn't a tool of people. What it fills in where the manifest leaves room stays.
// A manifest never leaves room where a field changes what runs or who may do what.

// filledField is a field that a program has filled in.
type filledField struct {
	path    fieldpath.Path
	managed fieldset.Path // the same, as managedFields has it
	manager string
	isLeaf  bool // else a map or list with more such fields
}

// findFilled returns the fields of live that programs filled in and that stay.
func findFilled(o *object, live *unstructured.Unstructured) []filledField {
	var filled []filledField
	for _, entry := range live.GetManagedFields() {
		if isOverridden(entry.Manager) || o.isAdopted && isInstaller(entry.Manager) {
			continue
		}
		fields := parseManager(entry).fields
		leaves := fields.Leaves()
		for managed := range fields.All() {
			path := resolvePath(managed, live.Object)
			if len(path) == 0 || path[0].Key == "status" {
				continue
			}
			var stays bool
			if platform := findExtension(entry.Manager, path.String()); platform != nil {
				stays = o.isOutline || platform.hasOnlyExtended(path, o.body, live)
			} else {
				stays = leavesRoom(o, path, live)
			}
			if stays {
				filled = append(filled, filledField{path, managed.Copy(), entry.Manager, leaves.Has(managed)})
			}
		}
	}
	return filled
}

// describeKept returns a sorted line for each field that a program other than Kubernetes filled in.
func describeKept(o *object, live *unstructured.Unstructured) []string {
	var lines []string
	for _, f := range findFilled(o, live) {
		if f.isLeaf && !slices.Contains(controllers, f.manager) {
			lines = append(lines, fmt.Sprintf("%s: %s was set by %s and is kept", o.Ref, f.path, f.manager))
		}
	}
	slices.Sort(lines)
	return lines
}

func setOf(filled []filledField) *fieldset.Set {
	set := fieldset.NewSet()
	for _, f := range filled {
		set.Insert(f.managed)
	}
	return set
}

// findPlaceholders returns the fields of the manifest that programs have filled in. To apply them would be a conflict.
func findPlaceholders(o *object, live *unstructured.Unstructured) *fieldset.Set {
	placeholders := setOf(slices.DeleteFunc(findFilled(o, live), func(f filledField) bool {
		_, isWanted := f.path.In(o.body.Object)
		return !f.isLeaf || !isWanted
	}))
	if placeholders.Empty() {
		return placeholders
	}
	if own := ownFields(live); own != nil {
		return placeholders.Difference(withParents(own))
	}
	return placeholders
}

// resolvePath returns the path that a plan shows for a path of managedFields; nil if object lacks one of its items.
func resolvePath(managed fieldset.Path, object any) fieldpath.Path {
	path := make(fieldpath.Path, len(managed))
	for i, element := range managed {
		list, _ := object.([]any)
		switch at := indexOf(list, element); {
		case element.FieldName != nil:
			path[i] = fieldpath.Step{Key: *element.FieldName}
		case at >= 0:
			path[i] = stepTo(list[at], at, itemKey(list))
		default:
			return nil
		}
		object, _ = path[i].In(object)
	}
	return path
}

// openFields match "Kind path" of the fields that well-known programs fill in beside those of the manifest.
var openFields = regexp.MustCompile(`^(` + strings.Join([]string{
	`\w+WebhookConfiguration webhooks\[.*\]\.(rules|clientConfig\.service\.path)$`, // servers that register themselves
	`CustomResourceDefinition spec\.conversion`,
	`Lease spec`,
	`PersistentVolumeClaim spec\.(volumeName|storageClassName)$`,
	`Service spec\.(loadBalancerIP|loadBalancerClass|selector)$`,
	`ServiceAccount secrets\[name=.*-(dockercfg|token)`,                                        // OpenShift
	`ConfigMap data\["service-ca\.crt"\]`,                                                      // OpenShift
	`\w+ spec\.template\.metadata\.(annotations|labels)\["([\w.]+\.)?cattle\.io/`,              // Rancher
	`\w+ spec\.template\.(metadata\.annotations\["reloader\.stakater|.*\.env\[name=STAKATER_)`, // Reloader
}, "|") + `)`)

// leavesRoom reports whether the manifest leaves the field at path for a program to fill in.
func leavesRoom(o *object, path fieldpath.Path, live *unstructured.Unstructured) bool {
	nearest, depth := findNearest(o.body.Object, path)
	switch {
	case depth == len(path) && !isEmpty(nearest):
		return false
	case openFields.MatchString(o.Kind + " " + path.String()):
		return true
	case o.Stage() == kinds.Webhooks && path[0].Key == "webhooks" && isEmpty(o.body.Object["webhooks"]):
		return true // with their selectors
	case isGuarded(o.Ref, path):
		return false
	case path[0].Key == "metadata", depth == len(path):
		return true
	case hasData(o.Ref) && slices.Contains(dataFields, path[0].Key):
		isShell := isEmpty(o.body.Object["data"]) && isEmpty(o.body.Object["binaryData"])
		return isShell || o.IsSecret() && !o.isLoadedWhole
	case o.IsCustom() && depth <= 1: // operators complete the spec of their custom resources
		return !path[depth].Item || isEmpty(nearest)
	case depth == 0:
		return isCollection(live.Object[path[0].Key])
	}
	return isEmpty(nearest)
}

// findNearest follows path as far as value has it, and returns the value there and the number of steps.
func findNearest(value any, path fieldpath.Path) (nearest any, depth int) {
	for i, step := range path {
		below, found := step.In(value)
		if !found {
			return value, i
		}
		value = below
	}
	return value, len(path)
}

// podFields are the names of fields with which custom resources say what their pods run.
var podFields = []string{ //nolint:gochecknoglobals // a table
	"containers", "initContainers", "sidecars", "podTemplate", "image", "command", "args", "env", "envFrom", "volumes",
	"serviceAccountName", "securityContext", "hostNetwork", "hostPID", "hostIPC",
}

// isGuarded reports whether a field changes what runs or who may do what.
func isGuarded(r kube.Ref, path fieldpath.Path) bool {
	passes := func(names ...string) bool {
		return slices.ContainsFunc(path, func(s fieldpath.Step) bool { return !s.Item && slices.Contains(names, s.Key) })
	}
	switch group := r.GVK().Group; {
	case path[0].Key == "metadata":
		return r.Kind == "ClusterRole" && passes("labels") && strings.Contains(path.String(), "aggregate-to")
	case r.Stage() == kinds.Workloads, group == rbacv1.GroupName, group == "gateway.networking.k8s.io",
		strings.HasSuffix(r.Kind, "NetworkPolicy"), strings.Contains(r.Kind, "AdmissionPolicy"):
		return true
	case r.Stage() == kinds.Webhooks:
		return passes("namespaceSelector", "objectSelector", "matchConditions")
	}
	return r.IsCustom() && passes(podFields...)
}

// dataFields hold the keys of Secrets and ConfigMaps.
var dataFields = []string{"data", "binaryData"} //nolint:gochecknoglobals // a table

func hasData(r kube.Ref) bool { return r.IsSecret() || r.APIVersion == "v1" && r.Kind == "ConfigMap" }

// markLoadedSecrets sets isLoadedWhole for the Secrets that a workload among objects loads with all their keys.
func markLoadedSecrets(objects []*object) {
	loaded := make(map[kube.Key]bool)
	for _, o := range objects {
		if o.Stage() == kinds.Workloads {
			for _, name := range findLoadedSecrets("spec", o.body.Object["spec"]) {
				loaded[kube.Key{Kind: "Secret", Namespace: o.Namespace, Name: name}] = true
			}
		}
	}
	for _, o := range objects {
		o.isLoadedWhole = loaded[o.Key()]
	}
}

// findLoadedSecrets returns the Secrets that the value of a field names in envFrom, or in a volume without items.
func findLoadedSecrets(field string, value any) []string {
	var names []string
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			names = append(names, findLoadedSecrets(field, item)...)
		}
	case map[string]any:
		if (field == "secretRef" || field == "secret") && isEmpty(value["items"]) {
			return []string{fieldpath.Text(value["name"]), fieldpath.Text(value["secretName"])}
		}
		for name, below := range value {
			names = append(names, findLoadedSecrets(name, below)...)
		}
	}
	return names
}

// extension is an atomic field to which a platform adds items. The platform then owns all of it.
type extension struct {
	manager string         // the prefix of its name
	field   string         // the suffix of its path
	item    *regexp.Regexp // matches the JSON of the items that the platform adds
}

var extensions = []extension{ //nolint:gochecknoglobals // a table
	{"admissionsenforcer", "namespaceSelector", regexp.MustCompile(`"key":"(control-plane"|[\w.]*azure\.com/)`)}, // AKS
	{"openshift", "imagePullSecrets", regexp.MustCompile(`-dockercfg`)},
}

// findExtension returns nil unless the manager is a platform that extends the field.
func findExtension(manager, field string) *extension {
	for i, e := range extensions {
		if strings.HasPrefix(manager, e.manager) && strings.HasSuffix(field, e.field) {
			return &extensions[i]
		}
	}
	return nil
}

// hasOnlyExtended reports whether the live field is that of the manifest plus the platform's items. Otherwise the
// manifest's value is applied, and the platform extends it again.
func (e *extension) hasOnlyExtended(path fieldpath.Path, manifest, live *unstructured.Unstructured) bool {
	wanted, _ := path.In(manifest.Object)
	found, _ := path.In(live.Object)
	return isPartOf(wanted, found) && isPartOf(e.withoutItems(found), wanted)
}

func (e *extension) withoutItems(value any) any {
	switch value := value.(type) {
	case []any:
		return slices.DeleteFunc(slices.Clone(value), func(item any) bool {
			return e.item.MatchString(fieldpath.Text(item))
		})
	case map[string]any:
		rest := make(map[string]any, len(value))
		for name, field := range value {
			rest[name] = e.withoutItems(field)
		}
		return rest
	}
	return value
}

// isPartOf reports whether whole has all keys and items of part.
func isPartOf(part, whole any) bool {
	switch part := part.(type) {
	case nil:
		return true
	case map[string]any:
		fields, _ := whole.(map[string]any)
		for name, field := range part {
			if !isPartOf(field, fields[name]) {
				return false
			}
		}
		return true
	case []any:
		items, _ := whole.([]any)
		for _, item := range part {
			if !slices.ContainsFunc(items, func(other any) bool { return isPartOf(item, other) }) {
				return false
			}
		}
		return true
	}
	return reflect.DeepEqual(part, whole)
}

// isEmpty reports whether value is null, an empty string or list, or a map of such values.
func isEmpty(value any) bool {
	switch value := value.(type) {
	case string:
		return value == "" || value == "Cg==" // a line break in base64, for fields that must not be empty
	case []any:
		return len(value) == 0
	case map[string]any:
		for _, field := range value {
			if !isEmpty(field) {
				return false
			}
		}
		return true
	}
	return value == nil
}

func isCollection(value any) bool {
	switch value.(type) {
	case []any, map[string]any:
		return true
	}
	return false
}
