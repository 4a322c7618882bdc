// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/kube"
)

// lastApplied is the annotation in which kubectl keeps a whole manifest, even of a Secret.
const lastApplied = "kubectl.kubernetes.io/last-applied-configuration"

// Differences returns the fields in which two versions of an object differ, and the manager
// that wrote the old value. Values of Secrets are masked.
func Differences(before, after *unstructured.Unstructured) []converge.Field {
	d := differ{before: before}
	for _, name := range keysOf(before.Object, after.Object) {
		path := fieldpath.Path{{Key: name}}
		switch name {
		case "apiVersion", "kind", "status":
		case "metadata":
			d.compareMaps(path, withoutServerFields(before), withoutServerFields(after))
		default:
			d.compare(path, before.Object[name], after.Object[name])
		}
	}
	return d.fields
}

func withoutServerFields(u *unstructured.Unstructured) map[string]any {
	metadata, _ := u.Object["metadata"].(map[string]any)
	rest := maps.Clone(metadata)
	for _, name := range serverFields {
		delete(rest, name)
	}
	return rest
}

type differ struct {
	before   *unstructured.Unstructured
	managers []manager // of before; read with the first difference
	fields   []converge.Field
}

func (d *differ) compare(path fieldpath.Path, before, after any) {
	if reflect.DeepEqual(before, after) {
		return
	}
	oldMap, oldIsMap := before.(map[string]any)
	newMap, newIsMap := after.(map[string]any)
	oldList, oldIsList := before.([]any)
	newList, newIsList := after.([]any)
	switch {
	case oldIsMap && newIsMap, oldIsMap && after == nil && len(oldMap) > 0, newIsMap && before == nil && len(newMap) > 0:
		d.compareMaps(path, oldMap, newMap)
	case oldIsList && newIsList:
		d.compareLists(path, oldList, newList)
	default:
		d.add(path, before, after)
	}
}

func (d *differ) compareMaps(path fieldpath.Path, before, after map[string]any) {
	for _, name := range keysOf(before, after) {
		d.compare(append(slices.Clip(path), fieldpath.Step{Key: name}), before[name], after[name])
	}
}

// compareLists compares items with the same key; without a key, those at the same position.
func (d *differ) compareLists(path fieldpath.Path, before, after []any) {
	key := itemKey(before, after)
	for i, item := range before {
		step := stepTo(item, i, key)
		other, _ := step.In(after)
		d.compareItems(append(slices.Clip(path), step), item, other)
	}
	for i, item := range after {
		if step := stepTo(item, i, key); step.At(before) < 0 {
			d.compareItems(append(slices.Clip(path), step), nil, item)
		}
	}
	if oldOrder, newOrder := sharedKeys(before, after, key), sharedKeys(after, before, key); !reflect.DeepEqual(oldOrder, newOrder) {
		d.add(path, oldOrder, newOrder)
	}
}

// compareItems makes one difference of a keyed item that exists in one list only.
func (d *differ) compareItems(path fieldpath.Path, before, after any) {
	if isKeyed := path[len(path)-1].Key != ""; isKeyed && (before == nil || after == nil) {
		d.add(path, before, after)
		return
	}
	d.compare(path, before, after)
}

// sharedKeys returns the keys of the items of list that other has too, in the order of list.
func sharedKeys(list, other []any, key string) []any {
	var keys []any
	for i, item := range list {
		if key != "" && stepTo(item, i, key).At(other) >= 0 {
			keys = append(keys, item.(map[string]any)[key])
		}
	}
	return keys
}

func (d *differ) add(path fieldpath.Path, before, after any) {
	if d.managers == nil {
		d.managers = managersOf(d.before)
	}
	f := converge.Field{Path: path.String(), Old: fieldpath.Text(before), New: fieldpath.Text(after), Manager: lastWriter(d.managers, d.before.Object, path)}
	isAnnotation := len(path) > 1 && path[0].Key == "metadata" && path[1].Key == "annotations" // some tools keep the whole object in one
	isSecret := kube.RefOf(d.before).IsSecret() && (path[0].Key == "data" || path[0].Key == "stringData" || isAnnotation)
	if isSecret || path[len(path)-1].Key == lastApplied {
		if before != nil {
			f.Old = "(secret)"
		}
		if after != nil {
			f.New = "(secret)"
		}
		if before != nil && after != nil {
			f.New = "(secret changed)"
		}
	}
	d.fields = append(d.fields, f)
}

func keysOf(a, b map[string]any) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	return slices.Compact(names)
}

// itemKeys are the fields that identify the items of lists in Kubernetes' own types.
var itemKeys = []string{"name", "containerPort", "port", "mountPath", "devicePath", "topologyKey", "key", "type", "ip", "uid"} //nolint:gochecknoglobals // a table

// itemKey returns the field that identifies the items of all lists; "" if there is none.
func itemKey(lists ...[]any) string {
	i := slices.IndexFunc(itemKeys, func(key string) bool {
		return !slices.ContainsFunc(lists, func(list []any) bool { return !isKeyedBy(list, key) })
	})
	if i < 0 {
		return ""
	}
	return itemKeys[i]
}

func isKeyedBy(list []any, key string) bool {
	seen := make(map[string]bool, len(list))
	for _, item := range list {
		m, _ := item.(map[string]any)
		id := fieldpath.Text(m[key])
		if id == "" || seen[id] {
			return false
		}
		seen[id] = true
	}
	return true
}

// stepTo names the item at index i of a list, by its key if there is one.
func stepTo(item any, i int, key string) fieldpath.Step {
	if key == "" {
		return fieldpath.Step{Item: true, Index: i}
	}
	return fieldpath.Step{Item: true, Key: key, Is: fieldpath.Text(item.(map[string]any)[key])}
}

// planWithoutServer plans an object for which the API server refuses the dry-run. That is an
// error, unless the plan itself may correct the cause: a webhook that doesn't answer, or an
// old definition of the kind.
func (p *Plan) planWithoutServer(ctx context.Context, one *ObjectPlan, live *unstructured.Unstructured, refusal error) error {
	if name := silentWebhook(refusal); name != "" {
		p.guess(one, live, "webhook "+name+" does not answer")
		if len(one.Fields) == 0 {
			one.Action = ""
		}
		return nil
	}
	if one.Ref.IsCRD() && apierrors.IsInvalid(refusal) {
		return explainRefusedDefinition(one.wanted, live, refusal)
	}
	if one.wanted.definition == nil || !isAboutFields(refusal) {
		return kube.Explain(one.Ref, refusal)
	}
	current, err := p.cluster.Get(ctx, kube.RefOf(one.wanted.definition.body))
	switch {
	case err != nil:
		return err
	case current == nil || reflect.DeepEqual(schemasOf(current), schemasOf(one.wanted.definition.body)):
		return kube.Explain(one.Ref, refusal)
	}
	p.guess(one, live, "its definition changes first")
	return one.wanted.definition.check(one.wanted)
}

// silentWebhook returns the webhook that the API server failed to call; "" for another error.
func silentWebhook(err error) string {
	var status apierrors.APIStatus
	if !errors.As(err, &status) || status.Status().Code < 500 {
		return ""
	}
	_, rest, _ := strings.Cut(err.Error(), `failed calling webhook "`)
	name, _, _ := strings.Cut(rest, `"`)
	return name
}

func isAboutFields(err error) bool {
	return err != nil && (apierrors.IsBadRequest(err) || apierrors.IsInvalid(err) || strings.Contains(err.Error(), "typed patch object"))
}

func schemasOf(crd *unstructured.Unstructured) map[string]any {
	versions, _, _ := unstructured.NestedSlice(crd.Object, "spec", "versions")
	schemas := make(map[string]any, len(versions))
	for _, item := range versions {
		if version, ok := item.(map[string]any); ok {
			schemas[fieldpath.Text(version["name"])] = version["schema"]
		}
	}
	return schemas
}

// guess plans an object without the API server. It is compared again before it is applied.
func (p *Plan) guess(one *ObjectPlan, live *unstructured.Unstructured, reason string) {
	one.guessed, one.Note = true, reason+": compared without the API server"
	one.setOutcome(live, p.guessResult(one, live))
}

// guessResult returns about what an apply makes of live.
func (p *Plan) guessResult(one *ObjectPlan, live *unstructured.Unstructured) *unstructured.Unstructured {
	base := live
	if added, err := p.findAdditions(one.wanted, live); err == nil && added != nil {
		content, _ := without(live.Object, added).(map[string]any)
		base = &unstructured.Unstructured{Object: content}
	}
	return merge(base, one.sent.body)
}

// merge returns about what live becomes if wanted is applied: defaults and fields of others
// stay.
func merge(live, wanted *unstructured.Unstructured) *unstructured.Unstructured {
	content, _ := overlay(live.Object, wanted.Object, "").(map[string]any)
	return &unstructured.Unstructured{Object: content}
}

// overlay returns the value of the field name with those of wanted; other fields stay.
func overlay(live, wanted any, name string) any {
	switch wanted := wanted.(type) {
	case map[string]any:
		fields, isMap := live.(map[string]any)
		if !isMap {
			return wanted
		}
		merged := maps.Clone(fields)
		for key, value := range wanted {
			if isQuantity := name == "requests" || name == "limits"; !isQuantity || !isSameQuantity(fields[key], value) {
				merged[key] = overlay(fields[key], value, key)
			}
		}
		return merged
	case []any:
		list, _ := live.([]any)
		key := itemKey(list, wanted)
		if key == "" && len(list) != len(wanted) {
			return wanted
		}
		merged := make([]any, 0, len(wanted))
		for i, item := range wanted {
			old, _ := stepTo(item, i, key).In(list)
			merged = append(merged, overlay(old, item, ""))
		}
		for i, item := range list {
			if stepTo(item, i, key).At(wanted) < 0 {
				merged = append(merged, item)
			}
		}
		return merged
	}
	return wanted
}

func isSameQuantity(a, b any) bool {
	x, errX := resource.ParseQuantity(fieldpath.Text(a))
	y, errY := resource.ParseQuantity(fieldpath.Text(b))
	return errX == nil && errY == nil && x.Cmp(y) == 0
}
