// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	fieldset "sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/value"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/kinds"
)

type manager struct {
	metav1.ManagedFieldsEntry
	fields *fieldset.Set
}

func managersOf(u *unstructured.Unstructured) []manager {
	entries := u.GetManagedFields()
	managers := make([]manager, 0, len(entries))
	for _, entry := range entries {
		managers = append(managers, parseManager(entry))
	}
	return managers
}

func parseManager(entry metav1.ManagedFieldsEntry) manager {
	fields := fieldset.NewSet()
	if entry.FieldsV1 != nil {
		_ = fields.FromJSON(entry.FieldsV1.GetRawReader()) // the API server has checked it
	}
	return manager{entry, fields}
}

// isOwn reports whether the entry is what clusterup has applied.
func (m manager) isOwn() bool {
	return m.Manager == kube.Manager && m.Operation == metav1.ManagedFieldsOperationApply && m.Subresource == ""
}

// ownFields returns the fields of u that clusterup has applied; nil if there are none.
func ownFields(u *unstructured.Unstructured) *fieldset.Set {
	for _, m := range managersOf(u) {
		if m.isOwn() {
			return m.fields
		}
	}
	return nil
}

// ownsSameFields reports whether clusterup owns the same fields of live and after. It doesn't matter who owns
// a map or a list that programs fill.
func ownsSameFields(o *object, live, after *unstructured.Unstructured) bool {
	before, then := ownFields(live), ownFields(after)
	if before == nil || then == nil {
		return before == then
	}
	differing := before.Difference(then).Union(then.Difference(before))
	return differing.Empty() || differing.Difference(withParents(setOf(findFilled(o, live)))).Empty()
}

// fieldsBelow returns the fields of set below one step into parent. It returns nil if set has
// none, and an empty set if it has the value as a whole.
func fieldsBelow(set *fieldset.Set, parent any, step fieldpath.Step) *fieldset.Set {
	if set == nil || set.Empty() {
		return set
	}
	if !step.Item {
		return descend(set, fieldset.PathElement{FieldName: &step.Key})
	}
	list, _ := parent.([]any)
	at := step.At(list)
	var below *fieldset.Set
	for _, elements := range []iter.Seq[fieldset.PathElement]{set.Members.All(), set.Children.All()} {
		for element := range elements { // to the end: Children.All can't be left early
			if below == nil && at >= 0 && indexOf(list, element) == at {
				below = descend(set, element)
			}
		}
	}
	return below
}

func descend(set *fieldset.Set, element fieldset.PathElement) *fieldset.Set {
	if below := set.WithPrefix(element); !below.Empty() || set.Members.Has(element) {
		return below
	}
	return nil
}

// indexOf returns the index of the item that an element of a field set names; -1 if the list
// has no such item.
func indexOf(list []any, element fieldset.PathElement) int {
	switch {
	case element.Index != nil && *element.Index < len(list):
		return *element.Index
	case element.Value != nil:
		return slices.IndexFunc(list, func(item any) bool { return value.Equals(value.NewValueInterface(item), *element.Value) })
	case element.Key != nil:
		return slices.IndexFunc(list, func(item any) bool {
			fields, ok := item.(map[string]any)
			return ok && !slices.ContainsFunc(*element.Key, func(f value.Field) bool {
				return !value.Equals(value.NewValueInterface(fields[f.Name]), f.Value)
			})
		})
	}
	return -1
}

// lastWriter returns the manager that wrote a field last, with the time. clusterup counts
// only if no other manager owns the field; the result is "" if nothing does.
func lastWriter(managers []manager, object any, path fieldpath.Path) string {
	var last *manager
	for i := range managers {
		m := &managers[i]
		if m.fields.Empty() || !owns(m.fields, object, path) {
			continue
		}
		isOwn, lastIsOwn := m.Manager == kube.Manager, last != nil && last.Manager == kube.Manager
		if last == nil || lastIsOwn && !isOwn || isOwn == lastIsOwn && last.Time.Before(m.Time) {
			last = m
		}
	}
	switch {
	case last == nil:
		return ""
	case last.Time == nil:
		return last.Manager
	}
	return last.Manager + " at " + last.Time.UTC().Format("2006-01-02T15:04:05Z")
}

func owns(set *fieldset.Set, object any, path fieldpath.Path) bool {
	for _, step := range path {
		if set = fieldsBelow(set, object, step); set == nil {
			return false
		}
		object, _ = step.In(object)
	}
	return true
}

// isOverridden reports whether clusterup takes over the fields of a manager: its own, and
// those of tools with which people edit objects.
func isOverridden(manager string) bool {
	return slices.Contains([]string{kube.Manager, "oc", "curl", "HTTPie", "dashboard", "headlamp"}, manager) ||
		hasAnyPrefix(manager, "kubectl", "k9s", "Mozilla", "Lens", "Postman")
}

// helm is the field manager of Helm's command line.
const helm = "helm"

// isInstaller reports whether a manager is a tool that applies manifests. An adoption takes all its fields.
func isInstaller(manager string) bool {
	return hasAnyPrefix(strings.ToLower(manager), helm, "kustomize-controller", "argocd-controller",
		"argocd-application-controller", "terraform", "hashicorp", "pulumi", "deploy@")
}

func hasAnyPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// conflict is a field that another manager owns with another value.
type conflict struct{ manager, field string }

// locate returns the path of the field; nil if its manager doesn't own it in live.
func (c conflict) locate(live *unstructured.Unstructured) fieldpath.Path {
	var path fieldpath.Path
	for _, m := range managersOf(live) {
		for managed := range m.fields.All() {
			if m.Manager == c.manager && managed.String() == "."+c.field {
				path = resolvePath(managed, live.Object)
			}
		}
	}
	return path
}

// isDrift reports whether clusterup overrides the other manager.
func (c conflict) isDrift(o *object, live *unstructured.Unstructured) bool {
	switch {
	case o.isAdopted, isOverridden(c.manager), findExtension(c.manager, c.field) != nil:
		return true
	case c.manager == autoscaler && c.field == replicasField.String(), c.manager == aggregator:
		return true // while there is an autoscaler or an aggregation rule, the field isn't sent
	}
	path := c.locate(live)
	if path == nil || o.IsCustom() && !isGuarded(o.Ref, path) {
		return false
	}
	wanted, _ := path.In(o.body.Object)
	found, _ := path.In(live.Object)
	return isCollection(found) && isPartOf(wanted, found) // an addition to an atomic list, such as a rule of a Role
}

// conflictError returns an error for the conflicts that aren't drift; nil if there are none.
func conflictError(o *object, live *unstructured.Unstructured, conflicts []conflict) error {
	var texts, paths []string
	for _, c := range conflicts {
		if !c.isDrift(o, live) {
			texts = append(texts, fmt.Sprintf("%s is managed by %q", c.field, c.manager))
			paths = append(paths, cmp.Or(c.locate(live).String(), c.field))
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return hint.With(fmt.Errorf("%s: %s", o.Ref, strings.Join(texts, ", ")),
		"%s, or remove the field from the manifest", adviseIgnore(o.Ref, paths))
}

// adviseIgnore says how to leave the fields at paths to other managers.
func adviseIgnore(r kube.Ref, paths []string) string {
	return fmt.Sprintf("add `ignore: [{object: %s/%s, fields: ['%s']}]` to the add-on's entry in spec.addons",
		r.Kind, r.Name, strings.Join(paths, "', '"))
}

// conflictsIn returns the conflicts for which the API server refuses a server-side apply;
// none if err is another error.
func conflictsIn(err error) []conflict {
	var status apierrors.APIStatus
	if !apierrors.IsConflict(err) || !errors.As(err, &status) || status.Status().Details == nil {
		return nil
	}
	var conflicts []conflict
	for _, cause := range status.Status().Details.Causes {
		if cause.Type != metav1.CauseTypeFieldManagerConflict {
			continue
		}
		_, quoted, _ := strings.Cut(cause.Message, `"`) // conflict with "helm" using v1
		manager, _, _ := strings.Cut(quoted, `"`)
		conflicts = append(conflicts, conflict{manager, strings.TrimPrefix(cause.Field, ".")})
	}
	return conflicts
}

// withIgnoredFields returns o as it is applied to live: fields that something else writes
// keep their live value. If clusterup owns such a field, the live value is sent, so that it
// stays the owner; otherwise the field is left out. So the field is neither a difference nor
// a conflict.
func (p *Plan) withIgnoredFields(ctx context.Context, o *object, live *unstructured.Unstructured) (*object, error) {
	paths, isAutoscaled := injectedFields(o.body), false
	if _, isSet := replicasField.In(o.body.Object); isSet && p.isAutoscaled(ctx, live) {
		paths, isAutoscaled = append(paths, replicasField), true
	}
	if o.body.Object["aggregationRule"] != nil {
		paths = append(paths, rulesField)
	}
	ignored, err := p.ignoredFields(o.Ref)
	paths = append(paths, ignored...)
	placeholders := findPlaceholders(o, live)
	if err != nil || len(paths) == 0 && placeholders.Empty() {
		return o, err
	}
	adapted := *o
	adapted.body, adapted.isAutoscaled, adapted.ignored = o.body.DeepCopy(), isAutoscaled, ignored
	adapted.body.Object, _ = without(adapted.body.Object, placeholders).(map[string]any)
	own := ownFields(live)
	for _, path := range paths {
		_, _ = keepLive(adapted.body.Object, live.Object, own, path)
	}
	return &adapted, nil
}

func (p *Plan) ignoredFields(r kube.Ref) ([]fieldpath.Path, error) {
	if p.options.Ignore == nil {
		return nil, nil
	}
	var paths []fieldpath.Path
	for _, text := range p.options.Ignore(r) {
		path, err := fieldpath.Parse(text)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s: a field to ignore: %w", r, err)
		case path.Identifies():
			return nil, fmt.Errorf("%s: %s cannot be ignored", r, path)
		case r.IsSecret() && path[0].Key == "stringData":
			path[0].Key = "data"
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// keepLive returns wanted with the field at path as it is in live, as far as clusterup owns it
// there; own is what clusterup owns of live. isSent is false if nothing of wanted is left.
func keepLive(wanted, live any, own *fieldset.Set, path fieldpath.Path) (sent any, isSent bool) {
	if len(path) == 0 {
		switch {
		case own == nil:
			return nil, false
		case live == nil: // owned and empty: the API server doesn't store it
			return wanted, wanted != nil
		}
		return extract(live, own), true
	}
	step := path[0]
	liveBelow, _ := step.In(live)
	ownBelow := fieldsBelow(own, live, step)
	if step.Item {
		return keepLiveItem(wanted, liveBelow, ownBelow, path)
	}
	fields, isMap := wanted.(map[string]any)
	if !isMap && (wanted != nil || ownBelow == nil) {
		return wanted, wanted != nil
	}
	wasEmpty := isMap && len(fields) == 0
	if !isMap {
		fields = make(map[string]any)
	}
	if sent, isSent := keepLive(fields[step.Key], liveBelow, ownBelow, path[1:]); isSent {
		fields[step.Key] = sent
	} else {
		delete(fields, step.Key)
	}
	return fields, len(fields) > 0 || wasEmpty
}

func keepLiveItem(wanted, live any, own *fieldset.Set, path fieldpath.Path) (sent any, isSent bool) {
	list, _ := wanted.([]any)
	i := path[0].At(list)
	if i < 0 {
		return wanted, wanted != nil // an item that isn't wanted isn't sent
	}
	if live == nil && len(path) > 1 {
		return wanted, true // a new item needs all fields of the manifest
	}
	if own == nil && path[0].Key == "" && live != nil {
		own = fieldset.NewSet() // items without a key are sent as a whole
	}
	if sent, isSent = keepLive(list[i], live, own, path[1:]); !isSent {
		return slices.Delete(slices.Clone(list), i, i+1), len(list) > 1
	}
	list[i] = sent
	return list, true
}

// extract returns the fields of value that are in set; an empty set has all.
func extract(value any, set *fieldset.Set) any {
	if set.Empty() {
		return value
	}
	switch value := value.(type) {
	case map[string]any:
		part := make(map[string]any)
		for name, field := range value {
			if below := fieldsBelow(set, value, fieldpath.Step{Key: name}); below != nil {
				part[name] = extract(field, below)
			}
		}
		return part
	case []any:
		part := make([]any, 0, len(value))
		for i, item := range value {
			if below := fieldsBelow(set, value, fieldpath.Step{Item: true, Index: i}); below != nil {
				part = append(part, extract(item, below))
			}
		}
		return part
	}
	return value
}

// scaleTarget is what a HorizontalPodAutoscaler scales.
type scaleTarget struct{ namespace, kind, name string }

// autoscaler is the manager that scales for a HorizontalPodAutoscaler.
const autoscaler = "kube-controller-manager"

// aggregator is the manager that fills the rules of a ClusterRole with an aggregation rule.
const aggregator = "clusterrole-aggregation-controller"

// isAutoscaled reports whether an autoscaler has set the replicas, not a person, and is still there. In doubt it is.
func (p *Plan) isAutoscaled(ctx context.Context, live *unstructured.Unstructured) bool {
	var scalers []string
	for _, m := range managersOf(live) {
		if m.Subresource == "scale" && !isOverridden(m.Manager) && owns(m.fields, live.Object, replicasField) {
			scalers = append(scalers, m.Manager)
		}
	}
	if len(scalers) == 0 || p.cluster == nil || slices.ContainsFunc(scalers, func(name string) bool { return name != autoscaler }) {
		return len(scalers) > 0
	}
	target := scaleTarget{live.GetNamespace(), live.GetKind(), live.GetName()}
	if slices.Contains(p.scaled, target) { // an autoscaler that was deleted comes back
		return true
	}
	all, err := p.cluster.Typed.AutoscalingV2().HorizontalPodAutoscalers(live.GetNamespace()).List(ctx, metav1.ListOptions{})
	return err != nil || slices.ContainsFunc(all.Items, func(one autoscalingv2.HorizontalPodAutoscaler) bool {
		return scaleTarget{one.Namespace, one.Spec.ScaleTargetRef.Kind, one.Spec.ScaleTargetRef.Name} == target
	})
}

// injectedFields returns the CA bundles that a manifest leaves empty: something else, such as
// cert-manager, sets them.
func injectedFields(manifest *unstructured.Unstructured) []fieldpath.Path {
	var configs []fieldpath.Path
	switch r := kube.RefOf(manifest); {
	case r.IsCRD():
		configs = []fieldpath.Path{{{Key: "spec"}, {Key: "conversion"}, {Key: "webhook"}, {Key: "clientConfig"}}}
	case r.Stage() != kinds.Webhooks:
		return nil
	case r.Kind == "APIService":
		configs = []fieldpath.Path{{{Key: "spec"}}}
	default:
		webhooks, _, _ := unstructured.NestedSlice(manifest.Object, "webhooks")
		for _, item := range webhooks {
			if m, ok := item.(map[string]any); ok && m["name"] != nil {
				configs = append(configs, fieldpath.Path{{Key: "webhooks"}, {Item: true, Key: "name", Is: fieldpath.Text(m["name"])}, {Key: "clientConfig"}})
			}
		}
	}
	var injected []fieldpath.Path
	for _, config := range configs {
		bundle := append(config, fieldpath.Step{Key: "caBundle"})
		encoded, _ := bundle.In(manifest.Object)
		if plain, err := base64.StdEncoding.DecodeString(fieldpath.Text(encoded)); err == nil && strings.TrimSpace(string(plain)) == "" {
			injected = append(injected, bundle)
		}
	}
	return injected
}
