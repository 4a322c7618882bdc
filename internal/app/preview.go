// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/generated"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// preview is what the add-ons render to while tokens are missing.
type preview struct {
	tokens  *secret.Set // with a sample of each that is missing
	parts   []release.Part
	update  *generated.Update
	unknown map[converge.Ref][]string // by object: the fields that depend on a missing token
	after   string                    // the step that creates it
	// unchanged are, by add-on, the objects that depend on an output whose last value is known.
	unchanged map[string][]converge.Ref
	// complete reports whether the release is the same whatever the missing tokens will be.
	complete bool
}

// renderPreview renders with two sets of samples. What differs depends on a missing
// token; everything else is as it will be applied.
func (s *Session) renderPreview(ctx context.Context) (preview, error) {
	stored, err := s.stored(ctx)
	if err != nil {
		return preview{}, err
	}
	sampled, outputs, err := s.withOutputs(ctx, stored.sampled)
	if err != nil {
		return preview{}, err
	}
	others, err := sampled.WithSamples(stored.missing)
	if err != nil {
		return preview{}, err
	}
	for _, spec := range outputs {
		value, _ := others.Secret(spec.ID())
		if public, _ := others.Public(spec.ID()); public != "" {
			others = others.With(spec, value, varied(public))
		} else {
			others = others.With(spec, secret.NewString(value.RevealString()+"x"), "")
		}
	}
	first, err := s.renderKept(ctx, sampled)
	if err != nil {
		return preview{}, err
	}
	second, err := s.renderKept(ctx, others)
	if err != nil {
		return preview{}, err
	}
	fake, err := s.renderFake(first, false)
	if err != nil {
		return preview{}, err
	}
	p := preview{tokens: sampled, after: s.rendersAfter(), unknown: map[converge.Ref][]string{}, unchanged: map[string][]converge.Ref{}}
	one, other := first.sets, second.sets
	p.update = first.update
	for i, c := range s.addons {
		if err := addon.CheckSecrets(one[i], fake[i]); err != nil {
			return preview{}, addonError{err, c.Name} // a plan would show a token that exists
		}
		part := c.part(one[i])
		part.Tokens = tokenKeys(c.Name, one[i], fake[i], sampled)
		p.parts = append(p.parts, part)
		for j, o := range one[i][:min(len(one[i]), len(other[i]))] {
			subject := kube.RefOf(o.Unstructured).Subject()
			for _, field := range apply.Differences(o.Unstructured, other[i][j].Unstructured) {
				p.unknown[subject] = append(p.unknown[subject], field.Path)
			}
			if len(outputs) > 0 && len(p.unknown[subject]) > 0 {
				p.unchanged[c.Name] = append(p.unchanged[c.Name], subject)
			}
		}
	}
	p.parts = s.withSkipped(p.parts)
	_, hasKey := stored.Secret(releaseKey().ID())
	p.complete = hasKey && len(p.unknown) == 0 && len(outputs) == 0
	return p, nil
}

// mark replaces the samples in changes of objects, and reports whether there were any.
func (p preview) mark(changes []converge.Change) bool {
	found := false
	for i, change := range changes {
		unknown := p.unknown[change.Subject]
		if len(unknown) == 0 {
			continue
		}
		found = true
		if change.Action == converge.Create {
			changes[i].Note = strings.TrimPrefix(change.Note+"; ", "; ") + strings.Join(unknown, ", ") + " known after " + p.after
		}
		changes[i].Fields = slices.Clone(change.Fields)
		for j, field := range change.Fields {
			if slices.ContainsFunc(unknown, func(path string) bool { return contains(field.Path, path) }) {
				changes[i].Fields[j].New = "(known after " + p.after + ")"
				changes[i].Fields[j].Unknown = true
			}
		}
	}
	return found
}

// contains reports whether the field at path is the one at inner, or has it in it.
func contains(path, inner string) bool {
	rest, ok := strings.CutPrefix(inner, path)
	return ok && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

// withoutSamples marks in an add-on's plan what depends on a missing token. Such a plan
// cannot be carried out: it is made again once the token exists.
func (s *Session) withoutSamples(ctx context.Context, name string, p converge.Plan) (converge.Plan, error) {
	if _, err := s.rendered(ctx); !errors.Is(err, converge.ErrNotYet) {
		return p, err
	}
	seen, err := s.previewed(ctx)
	if err != nil {
		return converge.Plan{}, err
	}
	if seen.mark(p.Changes) {
		p.Do = nil
	}
	for _, subject := range seen.unchanged[name] { // what an output changes isn't in a comparison with its last value
		if !slices.ContainsFunc(p.Changes, func(c converge.Change) bool { return c.Subject == subject }) {
			note := strings.Join(seen.unknown[subject], ", ") + " known after " + seen.after
			p.Changes, p.Do = append(p.Changes, converge.Change{Subject: subject, Action: converge.Update, Note: note, Unknown: true}), nil
		}
	}
	return p, nil
}
