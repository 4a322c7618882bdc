// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/generated"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// derived replaces the tokens of an earlier release by the current ones: see
// docs/adr/0012. If no token has changed, the result is that release.
type derived struct {
	charts  *generated.Update              // has the random values of charts
	halves  [][]byte                       // the secret halves of the current tokens
	today   later[map[kube.Ref]tokenValue] // from the add-on folders; empty if they don't render
	current later[map[kube.Ref]tokenValue] // from the current release, which may be older
}

// tokenValue is a Secret and its keys that contain tokens.
type tokenValue struct {
	object *unstructured.Unstructured
	keys   []string
}

func valuesIn(r *release.Release) map[kube.Ref]tokenValue {
	values := map[kube.Ref]tokenValue{}
	for _, part := range r.Parts {
		for _, o := range part.Objects {
			ref := release.RefOf(part.Addon, o)
			if keys := part.Tokens[ref]; len(keys) > 0 {
				values[anyVersion(ref)] = tokenValue{o, keys}
			}
		}
	}
	return values
}

// parts returns the parts of old with current tokens and whether that changes any. There is
// a warning for each value that may contain an outdated token.
func (d derived) parts(ctx context.Context, old *release.Release) (parts []release.Part, changed bool, warnings []string, err error) {
	for _, part := range old.Parts {
		part, isRestored, err := d.charts.Restore(ctx, part)
		if err != nil {
			return nil, false, nil, err
		}
		changed = changed || isRestored
		part.Objects = slices.Clone(part.Objects)
		for i, o := range part.Objects {
			ref := release.RefOf(part.Addon, o)
			for _, key := range part.Tokens[ref] {
				if d.charts.IsFromChart(o, key) {
					continue
				}
				now, known, err := d.value(ctx, ref, key)
				if err != nil {
					return nil, false, nil, err
				}
				was := dataOf(o)[key]
				data, _ := part.Objects[i].Object["data"].(map[string]any)
				keep := !known || now.text == data[key] || d.hasSameTokens(was, now.plain)
				if sure := known && now.isRendered || d.hasToken(was) || !keep && d.hasToken(now.plain); !sure {
					warnings = append(warnings, fmt.Sprintf("add-on %s: key %q of %s may contain a token that was rotated since this release", part.Addon, key, kubeRef(ref)))
				}
				if keep {
					continue
				}
				if part.Objects[i] == o {
					part.Objects[i] = o.DeepCopy()
					data, _ = part.Objects[i].Object["data"].(map[string]any)
				}
				data[key], changed = now.text, true
			}
		}
		parts = append(parts, part)
	}
	return parts, changed, warnings, nil
}

// dataValue is a value of a Secret, encoded and decoded.
type dataValue struct {
	text       any
	plain      []byte
	isRendered bool // from the add-on folders, so with the current tokens
}

// value returns the value of a key with the current tokens, or else the one in the current
// release.
func (d derived) value(ctx context.Context, ref release.Ref, key string) (dataValue, bool, error) {
	for i, source := range []later[map[kube.Ref]tokenValue]{d.today, d.current} {
		values, err := source(ctx)
		if err != nil {
			return dataValue{}, false, err
		}
		if v, ok := values[anyVersion(ref)]; ok && slices.Contains(v.keys, key) {
			data, _ := v.object.Object["data"].(map[string]any)
			return dataValue{text: data[key], plain: dataOf(v.object)[key], isRendered: i == 0}, true, nil
		}
	}
	return dataValue{}, false, nil
}

func (d derived) hasToken(value []byte) bool {
	return slices.ContainsFunc(d.halves, func(half []byte) bool { return bytes.Contains(value, half) })
}

// hasSameTokens reports whether an old value contains all current tokens of the new one. Then
// only the text around them has changed, such as a host name, and the old text is restored.
// An old value with more certificates may trust a CA that was retired since.
func (d derived) hasSameTokens(old, now []byte) bool {
	if begin := []byte("-----BEGIN CERTIFICATE-----"); bytes.Count(old, begin) != bytes.Count(now, begin) {
		return false
	}
	return d.hasToken(now) && !slices.ContainsFunc(d.halves, func(half []byte) bool {
		return bytes.Contains(now, half) && !bytes.Contains(old, half)
	})
}
