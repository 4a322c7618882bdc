// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/release"
)

// LearnParts takes the generated parts of imported values from a render of today's charts. It comes before Restore.
func (u *Update) LearnParts(today *Update) {
	for id, e := range u.next.Entries {
		if rendered, ok := today.next.Entries[id]; ok && e.IsImported && slices.ContainsFunc(rendered.Tokens, isSeed) {
			e.Parts, e.Tokens, e.IsImported = rendered.Parts, rendered.Tokens, rendered.IsImported
			u.next.Entries[id] = e
		}
	}
}

// IsFromChart reports whether a key of a Secret has random values of a chart and no token, so that Restore decides it.
func (u *Update) IsFromChart(o *unstructured.Unstructured, key string) bool {
	e := u.next.Entries[idOf(o, key)]
	hasToken := slices.ContainsFunc(e.Tokens, func(id string) bool { return !isSeed(id) })
	return o.GetKind() == "Secret" && !hasToken && len(e.Tokens)+len(e.Parts) > 0
}

// Restore returns an add-on of an earlier release with the generated values that are in use, and whether any differs.
// The text around them is that of the release.
func (u *Update) Restore(ctx context.Context, old release.Part) (release.Part, bool, error) {
	values, isChanged := map[keyID]string{}, false
	for _, o := range old.Objects {
		for id, value := range valuesOf(o) {
			_, key := id.split()
			last, isKnown := u.next.Entries[id]
			if !isKnown || !slices.Contains(old.Tokens[release.RefOf(old.Addon, o)], key) {
				continue
			}
			e, err := u.live.applied(ctx, id, last)
			if err != nil {
				return old, false, err
			}
			if len(e.Parts) == 0 && !slices.ContainsFunc(e.Tokens, isSeed) && len(e.Tokens) > 0 {
				continue
			}
			values[id] = e.restore(value)
			isChanged = isChanged || values[id] != value
			if len(e.Parts) == 0 || slices.ContainsFunc(e.Parts, func(p part) bool { return isVerified(p.Kind) }) {
				values[id] = string(e.Value) // hashes and certificates must fit the values that have changed
			}
		}
	}
	if !isChanged {
		return old, false, nil
	}
	old.Objects = slices.Clone(old.Objects)
	for i, o := range old.Objects {
		if o.GetKind() == "Secret" {
			old.Objects[i] = o.DeepCopy()
			setValues(old.Objects[i], values)
		}
	}
	return old, true, nil
}

// restore returns an earlier value of the key with the passwords and private keys of this one.
func (e entry) restore(old string) string {
	spans := e.spans()
	isSetSince := slices.ContainsFunc(e.Parts, func(p part) bool {
		return e.hasReplaced(p) && (len(spans) == 0 || text(old).contains(p.Text))
	})
	if isSetSince || e.IsImported && len(e.Tokens) > 0 {
		return string(e.Value)
	}
	var changes []span
	for i, other := range match(string(e.Value), spans, entry{Value: text(old)}) {
		isStillKept := slices.ContainsFunc(e.Parts, func(p part) bool { return p.Text == other.Text })
		if other.Text != "" && !isStillKept && !isVerified(spans[i].Kind) && !text(old).contains(spans[i].Text) {
			other.Text = spans[i].Text
			changes = append(changes, other)
		}
	}
	return compose(old, withContext(old, changes))
}

// RecordRelease makes the values of a release the ones in use, in place of Render.
func (u *Update) RecordRelease(ctx context.Context, r *release.Release) error {
	for _, p := range r.Parts {
		entries := map[keyID]entry{}
		for _, o := range p.Objects {
			for id, value := range valuesOf(o) {
				e := u.next.Entries[id]
				if value == "" {
					continue
				}
				if e.Value != text(value) {
					was, err := u.live.applied(ctx, id, e)
					if err != nil {
						return err
					}
					e = entry{Value: text(value), Parts: was.Parts, Tokens: was.Tokens, Readers: was.Readers}
					if was.Value != "" {
						e.Previous = &was
					}
				}
				e.Addon, e.IsUnused = p.Addon, false
				entries[id] = e
			}
		}
		u.record(p.Addon, entries, false)
	}
	return nil
}
