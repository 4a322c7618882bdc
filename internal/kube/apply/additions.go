// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	fieldset "sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/kube"
)

// Server-side apply compares only the fields that the manifest sets. Additions are the other
// fields that were set since, such as a container or a ConfigMap key. To remove
// them, clusterup first becomes their owner and then applies the manifest, which lacks them:
// the API server removes them in the same write.

// controllers are the field managers of Kubernetes itself, k3s and MicroK8s included.
var controllers = []string{ //nolint:gochecknoglobals // a table
	"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet",
	"cloud-controller-manager", aggregator, "k3s", "kubelite",
}

// controllerFields are the fields that controllers may add, besides the status. Anyone can
// use their names, so for everything else they count as any other program.
var controllerFields = []fieldpath.Path{ //nolint:gochecknoglobals // a table
	{{Key: "metadata"}, {Key: "annotations"}},
	{{Key: "metadata"}, {Key: "labels"}},
	{{Key: "metadata"}, {Key: "finalizers"}},
	{{Key: "spec"}, {Key: "volumeName"}},
	{{Key: "spec"}, {Key: "claimRef"}},
	{{Key: "secrets"}},
}

var ( //nolint:gochecknoglobals // constants
	statusField      = fieldpath.Path{{Key: "status"}}
	labelsField      = fieldpath.Path{{Key: "metadata"}, {Key: "labels"}}
	annotationsField = fieldpath.Path{{Key: "metadata"}, {Key: "annotations"}}
	rulesField       = fieldpath.Path{{Key: "rules"}}
	finalizersField  = fieldpath.Path{{Key: "metadata"}, {Key: "finalizers"}}
	replicasField    = fieldpath.Path{{Key: "spec"}, {Key: "replicas"}}
	// restartedField is what `kubectl rollout restart` sets.
	restartedField = fieldpath.Path{{Key: "spec"}, {Key: "template"}, {Key: "metadata"}, {Key: "annotations"}, {Key: "kubectl.kubernetes.io/restartedAt"}}
)

// findAdditions returns the fields that others added to live and that are neither exempt nor filled in
// by a program; nil if there are none. A Namespace has none: many tools label it.
func (p *Plan) findAdditions(o *object, live *unstructured.Unstructured) (*fieldset.Set, error) {
	if o.IsNamespace() {
		return nil, nil //nolint:nilnil // no additions
	}
	ignored, err := p.ignoredFields(o.Ref)
	if err != nil {
		return nil, err
	}
	exempt := slices.Concat([]fieldpath.Path{restartedField}, injectedFields(o.body), ignored)
	added, kept := fieldset.NewSet(), setOf(findFilled(o, live))
	for _, m := range managersOf(live) {
		if m.isOwn() {
			kept = kept.Union(m.fields)
			continue
		}
		exempt := slices.Concat(exempt, exemptFields(m, o.body.Object))
		for path := range m.fields.All() {
			if isWithin(path, exempt, live.Object) {
				kept.Insert(path.Copy())
			} else {
				added.Insert(path.Copy())
			}
		}
	}
	additions := fieldset.NewSet()
	for path := range added.Difference(kept).All() {
		below := kept
		for _, element := range path {
			below = below.WithPrefix(element)
		}
		if below.Empty() { // else fields in it stay
			additions.Insert(path.Copy())
		}
	}
	if additions.Empty() {
		return nil, nil //nolint:nilnil // no additions
	}
	return additions, nil
}

func exemptFields(m manager, manifest map[string]any) []fieldpath.Path {
	exempt := []fieldpath.Path{statusField}
	if !isOverridden(m.Manager) {
		exempt = append(exempt, finalizersField) // the operator that set one removes it
		if m.Subresource == "scale" {            // an autoscaler
			exempt = append(exempt, replicasField)
		}
	}
	if !slices.Contains(controllers, m.Manager) {
		return exempt
	}
	exempt = append(exempt, controllerFields...)
	if manifest["aggregationRule"] != nil {
		exempt = append(exempt, rulesField)
	}
	if manifest["type"] == string(corev1.SecretTypeServiceAccountToken) {
		exempt = append(exempt, fieldpath.Path{{Key: "data"}})
	}
	return exempt
}

// isWithin reports whether the field at path is one of fields, or in one of them.
func isWithin(path fieldset.Path, fields []fieldpath.Path, object any) bool {
	return slices.ContainsFunc(fields, func(field fieldpath.Path) bool {
		if len(path) < len(field) {
			return false
		}
		parent := object
		for i, step := range field {
			if step.Item {
				list, _ := parent.([]any)
				if at := step.At(list); path[i].FieldName != nil || at < 0 || indexOf(list, path[i]) != at {
					return false
				}
			} else if path[i].FieldName == nil || *path[i].FieldName != step.Key {
				return false
			}
			parent, _ = step.In(parent)
		}
		return true
	})
}

// without returns a copy of value that lacks the fields of set.
func without(value any, set *fieldset.Set) any {
	switch value := value.(type) {
	case map[string]any:
		rest := make(map[string]any, len(value))
		for name, field := range value {
			element := fieldset.PathElement{FieldName: &name}
			if set.Members.Has(element) {
				continue
			}
			rest[name] = field
			if below := set.WithPrefix(element); !below.Empty() {
				rest[name] = without(field, below)
			}
		}
		return rest
	case []any:
		rest, removed := slices.Clone(value), make(map[int]bool)
		for element := range set.Children.All() {
			if i := indexOf(value, element); i >= 0 {
				rest[i] = without(value[i], set.WithPrefix(element))
			}
		}
		for element := range set.Members.All() {
			removed[indexOf(value, element)] = true
		}
		for i := len(rest) - 1; i >= 0; i-- {
			if removed[i] {
				rest = slices.Delete(rest, i, i+1)
			}
		}
		return rest
	}
	return value
}

// withoutAdditions returns what an apply makes of live if it also removes the additions;
// after is what it makes of live otherwise. The API server says so in a dry-run, because it
// may set defaults instead. managers are for takeOver; nil if no field changes its owner.
func (p *Plan) withoutAdditions(ctx context.Context, o *object, live, after *unstructured.Unstructured) (result *unstructured.Unstructured, managers []metav1.ManagedFieldsEntry, err error) {
	added, err := p.findAdditions(o, after)
	if err == nil {
		managers, err = managersAfterTakeOver(o, live, after, added)
	}
	if err != nil || added == nil {
		return after, managers, err
	}
	content, _ := without(after.Object, added).(map[string]any)
	result, err = p.tryUpdate(ctx, o, &unstructured.Unstructured{Object: content})
	return result, managers, err
}

// insteadOfAdditions is withoutAdditions for an apply that the API server refuses because of them: to change
// the number of a port is to add another port with the same name. So are defaults that the manifest forbids now. It returns the
// refusal if that isn't the reason.
func (p *Plan) insteadOfAdditions(
	ctx context.Context, one *ObjectPlan, live *unstructured.Unstructured, refusal error,
) (result *unstructured.Unstructured, managers []metav1.ManagedFieldsEntry, err error) {
	o := one.sent
	added, err := p.findAdditions(one.wanted, live)
	if err != nil {
		return nil, nil, refusal
	}
	if defaults := refusedDefaults(refusal, live.Object, o.body.Object); added == nil {
		added = defaults
	} else {
		added = added.Union(defaults)
	}
	if added.Empty() {
		return nil, nil, refusal
	}
	content, _ := without(live.Object, added).(map[string]any)
	result, err = p.tryUpdate(ctx, o, merge(&unstructured.Unstructured{Object: content}, o.body))
	switch {
	case apierrors.IsConflict(err):
		return nil, nil, err
	case err != nil:
		return nil, nil, refusal
	}
	managers, err = moveToOwn(managersOf(live), o.APIVersion, added)
	return result, managers, err
}

// refusedDefaults returns the fields that a refusal names and the manifest lacks: the API server set them, and no manager owns them.
func refusedDefaults(refusal error, live, manifest map[string]any) *fieldset.Set {
	defaults := fieldset.NewSet()
	var status apierrors.APIStatus
	if !errors.As(refusal, &status) || status.Status().Details == nil {
		return defaults
	}
	for _, cause := range status.Status().Details.Causes {
		path, err := fieldpath.Parse(cause.Field)
		value, isLive := path.In(live)
		if _, isWanted := path.In(manifest); err != nil || !isLive || isWanted || slices.ContainsFunc(path, func(s fieldpath.Step) bool { return s.Item }) {
			continue
		}
		var at fieldset.Path
		for _, step := range path {
			at = append(at, fieldset.PathElement{FieldName: &step.Key})
		}
		insertAll(defaults, at, value)
	}
	return defaults
}

// insertAll inserts a field and all fields below it.
func insertAll(set *fieldset.Set, path fieldset.Path, value any) {
	set.Insert(path.Copy())
	fields, _ := value.(map[string]any)
	for name, below := range fields {
		insertAll(set, append(path[:len(path):len(path)], fieldset.PathElement{FieldName: &name}), below)
	}
}

// tryUpdate returns what the API server makes of content in a dry-run.
func (p *Plan) tryUpdate(
	ctx context.Context, o *object, content *unstructured.Unstructured,
) (*unstructured.Unstructured, error) {
	options := metav1.UpdateOptions{FieldManager: kube.Manager, DryRun: []string{metav1.DryRunAll}}
	return p.cluster.Objects(o.appliedAt, o.Namespace).Update(ctx, content, options)
}

// takeOver makes clusterup the owner of the additions, so that the next apply removes them.
// It changes nothing else in the object.
func (p *Plan) takeOver(ctx context.Context, o *ObjectPlan) error {
	if o.managers == nil {
		return nil
	}
	body, err := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": o.version, "managedFields": o.managers}})
	if err != nil {
		return err
	}
	after, err := p.cluster.Objects(o.wanted.appliedAt, o.Ref.Namespace).Patch(ctx, o.Ref.Name, types.MergePatchType, body, metav1.PatchOptions{FieldManager: kube.Manager})
	if err != nil {
		return err
	}
	o.version, o.managers = after.GetResourceVersion(), nil
	return nil
}

// moveToOwn returns managedFields in which only clusterup owns the added fields.
func moveToOwn(managers []manager, apiVersion string, added *fieldset.Set) ([]metav1.ManagedFieldsEntry, error) {
	own := manager{fields: fieldset.NewSet(), ManagedFieldsEntry: metav1.ManagedFieldsEntry{
		Manager: kube.Manager, Operation: metav1.ManagedFieldsOperationApply, APIVersion: apiVersion, FieldsType: "FieldsV1",
		Time: &metav1.Time{Time: time.Now()},
	}}
	var moved []manager
	for _, m := range managers {
		if m.isOwn() {
			own = m
			continue
		}
		if m.fields = m.fields.Difference(added); !m.fields.Empty() {
			moved = append(moved, m)
		}
	}
	own.fields = own.fields.Union(added)
	entries := make([]metav1.ManagedFieldsEntry, 0, len(moved)+1)
	for _, m := range append(moved, own) {
		raw, err := m.fields.ToJSON()
		if err != nil {
			return nil, err
		}
		m.FieldsV1 = metav1.NewFieldsV1(string(raw))
		entries = append(entries, m.ManagedFieldsEntry)
	}
	return entries, nil
}
