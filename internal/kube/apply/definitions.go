// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/kube"
)

// findShortfall says why a live CustomResourceDefinition can't be used instead of the wanted one; "" if it can.
// A newer release may have dropped fields: to bring them back would be a downgrade.
func findShortfall(live, wanted *unstructured.Unstructured) string {
	for _, path := range []fieldpath.Path{
		{{Key: "spec"}, {Key: "scope"}},
		{{Key: "spec"}, {Key: "names"}, {Key: "kind"}},
	} {
		found, _ := path.In(live.Object)
		if needed, _ := path.In(wanted.Object); !reflect.DeepEqual(found, needed) {
			return fmt.Sprintf("its %s is %v", path, found)
		}
	}
	found, needed := annotatedReleases(live, wanted)
	if isOlder(found, needed) {
		return fmt.Sprintf("it is %s, older than %s", found, needed)
	}
	missing, fields := findMissing(wanted, live)
	if !isOlder(needed, found) {
		missing = append(missing, fields...)
	}
	if len(missing) == 0 {
		return ""
	}
	return "it lacks " + summarize(missing)
}

// findDefinitionLoss says what is lost if a CustomResourceDefinition becomes after; "" if nothing is.
func findDefinitionLoss(live, after *unstructured.Unstructured) string {
	var losses []string
	if versions, fields := findMissing(live, after); len(versions)+len(fields) > 0 {
		losses = append(losses, summarize(slices.Concat(versions, fields))+" of its custom resources")
	}
	from, to := annotatedReleases(live, after)
	if from == "" && !reflect.DeepEqual(schemasOf(live), schemasOf(after)) {
		from, to = labelledReleases(live, after) // these also change with every version of the add-on
	}
	if isOlder(to, from) {
		losses = append(losses, fmt.Sprintf("the schema of %s (a downgrade to %s)", from, to))
	}
	return strings.Join(losses, "; ")
}

// explainRefusedDefinition adds a hint to the API server's refusal of a definition that would lose something.
func explainRefusedDefinition(o *object, live *unstructured.Unstructured, refusal error) error {
	loss := findDefinitionLoss(live, o.body)
	if loss == "" {
		return kube.Explain(o.Ref, refusal)
	}
	return hint.With(fmt.Errorf("%s would lose %s, which the cluster refuses: %w", o.Ref, loss, refusal),
		"use a version of the add-on whose definition has all that the cluster's has")
}

// markAwaitingDefinitions marks the updates of custom resources whose schema an earlier add-on changes: its
// defaults may change their fields.
func (p *Plan) markAwaitingDefinitions(ctx context.Context) error {
	changes := make(map[*definition]bool)
	for _, o := range p.pending() {
		d := o.wanted.definition
		if o.Action != converge.Update || d == nil || !slices.Contains(p.options.Definitions, d.body) {
			continue
		}
		if _, isKnown := changes[d]; !isKnown {
			live, err := p.cluster.Get(ctx, kube.RefOf(d.body))
			if err != nil {
				return err
			}
			changes[d] = live != nil && !reflect.DeepEqual(schemasOf(live), schemasOf(d.body)) &&
				(hasOwnMark(o.wanted, live) || findShortfall(live, d.body) != "")
		}
		o.awaitsDefinition = changes[d]
	}
	return nil
}

// annotatedReleases returns the releases that two definitions name in the same annotation, such as
// gateway.networking.k8s.io/bundle-version; both are "" if there is none.
func annotatedReleases(a, b *unstructured.Unstructured) (ofA, ofB string) {
	inA, inB := a.GetAnnotations(), b.GetAnnotations()
	for _, name := range slices.Sorted(maps.Keys(inA)) {
		isVersion := strings.HasSuffix(name, "/version") || strings.HasSuffix(name, "/bundle-version")
		isOfGenerator := strings.HasPrefix(name, "controller-gen.")
		if isVersion && !isOfGenerator && inB[name] != "" {
			return inA[name], inB[name]
		}
	}
	return "", ""
}

// labelledReleases returns the standard version labels of two definitions, if they are of the same application.
func labelledReleases(a, b *unstructured.Unstructured) (ofA, ofB string) {
	const name, version = "app.kubernetes.io/name", "app.kubernetes.io/version"
	inA, inB := a.GetLabels(), b.GetLabels()
	if inA[name] != inB[name] {
		return "", ""
	}
	return inA[version], inB[version]
}

// isOlder is false unless both are semantic versions.
func isOlder(version, than string) bool {
	a, errA := semver.NewVersion(version)
	b, errB := semver.NewVersion(than)
	return errA == nil && errB == nil && a.LessThan(b)
}

// findMissing returns what the definition from serves and the definition in doesn't: "version v1", and
// "spec.rules[].retry" or "subresource status".
func findMissing(from, in *unstructured.Unstructured) (versions, fields []string) {
	all, others := servedVersions(from), servedVersions(in)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		one, other := all[name], others[name]
		if other == nil {
			versions = append(versions, "version "+name)
			continue
		}
		fields = append(fields, findMissingFields("",
			mapAt(one, "schema", "openAPIV3Schema"), mapAt(other, "schema", "openAPIV3Schema"))...)
		for subresource := range mapAt(one, "subresources") {
			if _, has := mapAt(other, "subresources")[subresource]; !has {
				fields = append(fields, "subresource "+subresource)
			}
		}
	}
	slices.Sort(fields)
	return versions, slices.Compact(fields)
}

func servedVersions(definition *unstructured.Unstructured) map[string]map[string]any {
	served := make(map[string]map[string]any)
	versions, _ := mapAt(definition.Object, "spec")["versions"].([]any)
	for _, item := range versions {
		if version, _ := item.(map[string]any); version["served"] == true {
			served[fieldpath.Text(version["name"])] = version
		}
	}
	return served
}

// findMissingFields returns the fields at and below path that the schema from stores, and that the schema in
// prunes or gives another type.
func findMissingFields(path string, from, in map[string]any) []string {
	was, is := fieldpath.Text(from["type"]), fieldpath.Text(in["type"])
	if isWider := is == "" || was == "integer" && is == "number"; was != is && !isWider {
		return []string{path}
	}
	var missing []string
	compare := func(path string, from, other map[string]any) {
		switch {
		case from != nil && other != nil:
			missing = append(missing, findMissingFields(path, from, other)...)
		case from != nil && !keepsUnknownFields(in):
			missing = append(missing, path)
		}
	}
	anyKey := strings.TrimPrefix(path+".*", ".")
	if keepsUnknownFields(from) && !keepsUnknownFields(in) {
		missing = append(missing, anyKey)
	}
	compare(anyKey, mapAt(from, "additionalProperties"), mapAt(in, "additionalProperties"))
	compare(path+"[]", mapAt(from, "items"), mapAt(in, "items"))
	for name := range mapAt(from, "properties") {
		if path == "" && (name == "apiVersion" || name == "kind" || name == "metadata") {
			continue // every object has them
		}
		other := mapAt(in, "properties", name)
		if other == nil {
			other = mapAt(in, "additionalProperties")
		}
		compare(fieldpath.Join(path, name), mapAt(from, "properties", name), other)
	}
	return missing
}

func keepsUnknownFields(schema map[string]any) bool {
	return schema["x-kubernetes-preserve-unknown-fields"] == true || schema["additionalProperties"] == true
}

// mapAt returns the map below keys without copying it; nil if there is none.
func mapAt(fields map[string]any, keys ...string) map[string]any {
	for _, key := range keys {
		fields, _ = fields[key].(map[string]any)
	}
	return fields
}
