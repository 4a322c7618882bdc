// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/addon/source"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/secret"
)

// Update renders the add-ons of one release with the values in use, and collects the next record. Only Save writes.
type Update struct {
	stored, next *Record
	live         *Live
	tokens       *secret.Set
	losses       map[keyID]string // why the value of a key can't be kept
}

// NewUpdate begins a release with all tokens of the environment, which may be samples. The record isn't changed.
func NewUpdate(stored *Record, live *Live, tokens *secret.Set) *Update {
	return &Update{stored: stored, next: stored.clone(), live: live, tokens: tokens, losses: map[keyID]string{}}
}

const setItYourself = "to keep it, take it from a token of kind given"

// Losses returns a destructive change for each Secret with a value in use that changes without a request.
func (u *Update) Losses() []converge.Change {
	var changes []converge.Change
	if u.stored.latest() == u.next {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(u.losses)) {
		ref, key := id.split()
		loss := fmt.Sprintf("the value of %s (%s)", key, u.losses[id])
		if last := len(changes) - 1; last >= 0 && changes[last].Subject == ref {
			changes[last].Loss += ", " + loss
			continue
		}
		changes = append(changes, converge.Change{
			Subject: ref, Action: converge.Update, Risk: converge.Destructive, Loss: loss,
		})
	}
	return changes
}

// rendering is one render of an add-on.
type rendering struct {
	addon.Trace
	objects []addon.Object
	values  map[keyID]string // of its Secrets, except empty ones
}

func render(in addon.Input) (r rendering, err error) {
	in.Trace, r.values = &r.Trace, map[keyID]string{}
	r.objects, err = addon.Render(in)
	for _, o := range r.objects {
		maps.Insert(r.values, valuesOf(o.Unstructured))
	}
	maps.DeleteFunc(r.values, func(_ keyID, value string) bool { return value == "" })
	return r, err
}

// replay returns the input with which the chart's random functions return the recorded results.
func (c chart) replay(in addon.Input) addon.Input {
	in.Seed, in.Generation = string(c.Seed), source.Generation{Salt: c.Salt, Kept: map[string]string{}}
	for id, r := range c.Results {
		in.Generation.Kept[id] = string(r.Text)
	}
	return in
}

// RenderFake renders an add-on again after Render, with the same certificates. The input has fake secrets.
func (u *Update) RenderFake(in addon.Input) ([]addon.Object, error) {
	return addon.Render(u.next.Charts[in.Addon.Name].replay(in))
}

// Render is addon.Render with the generated values that are in use. It also returns errors of the cluster.
func (u *Update) Render(ctx context.Context, in addon.Input) ([]addon.Object, error) {
	name := in.Addon.Name
	c, isRotated := u.chartOf(name)
	r, err := render(c.replay(in))
	if err != nil && len(c.Results) > 0 { // a kept text may not fit where its call is now
		r, err = render(c.withoutTexts().replay(in))
	}
	if err != nil {
		return nil, err
	}
	inUse := map[keyID]entry{}
	if !isRotated {
		if inUse, err = u.readInUse(ctx, r); err != nil {
			return nil, err
		}
	}
	entries, isUnchanged := maps.Clone(inUse), isRecorded(name, r, inUse)
	if !isUnchanged {
		u.inherit(&c, name, inUse)
		s := solver{in: in, chart: c, inUse: inUse, stored: u.stored, losses: u.losses, isRotated: isRotated}
		if r, entries, err = s.solve(r); err != nil {
			return nil, err
		}
		c = s.chart
	}
	if in.Addon.Upstream.Chart != "" {
		c.Digest, c.Results = r.Digest, map[string]result{}
		for _, one := range r.Results {
			c.Results[one.ID] = result{Kind: one.Kind, Text: text(one.Text)}
		}
		u.next.Charts[name] = c
	}
	if !isUnchanged {
		u.completeEntries(c.replay(in), r, entries, inUse)
	}
	u.checkReaders(r.objects, entries)
	u.record(name, entries, isRotated)
	for id, e := range entries {
		r.values[id] = string(e.Value)
	}
	for _, o := range r.objects {
		setValues(o.Unstructured, r.values)
	}
	return r.objects, nil
}

// completeEntries adds to the entries of a render where their values come from and what they replace, and reports
// replacements without a request.
func (u *Update) completeEntries(in addon.Input, r rendering, entries, inUse map[keyID]entry) {
	finder := tokenFinder{in: in, tokens: u.tokens, values: r.values}
	isOtherChart := r.Digest != "" && r.Digest != u.stored.Charts[in.Addon.Name].Digest
	for id, e := range entries {
		was := inUse[id]
		e.Addon, e.Rendered, e.Previous = in.Addon.Name, digest(r.values[id]), was.Previous
		e.Tokens = finder.find(id, e, was)
		if was.Value != "" && was.Value != e.Value {
			e.Previous = &was
			u.checkTokens(id, e, was)
			if isOtherChart && isReplacedByChart(e, was, r.Values) {
				u.losses[id] = "the chart doesn't generate it any more; " + setItYourself
			}
		}
		entries[id] = e
	}
}

// chartOf returns the record of an add-on's chart, or a new one if there is none or its token was rotated.
func (u *Update) chartOf(name string) (c chart, isRotated bool) {
	seed, ok := u.tokens.Secret(addon.SeedID(name))
	if !ok {
		return chart{}, false
	}
	generation, _ := u.tokens.Generation(addon.SeedID(name))
	c, isKnown := u.stored.Charts[name]
	isRecreated := c.TokenDigest != "" && c.TokenDigest != digest(seed.RevealString())
	isRotated = isKnown && (generation > c.TokenGeneration || isRecreated)
	if !isKnown || isRotated {
		c = chart{Seed: text(seed.RevealString()), TokenGeneration: generation}
	}
	if !u.tokens.IsSample(addon.SeedID(name)) {
		c.TokenDigest = digest(seed.RevealString())
	}
	return c, isRotated
}

// inherit continues the record of a removed add-on that had the same Secrets, so that a rename changes no checksum.
func (u *Update) inherit(c *chart, name string, inUse map[keyID]entry) {
	for _, e := range inUse {
		if e.Addon == name {
			return
		}
	}
	for _, id := range slices.Sorted(maps.Keys(inUse)) {
		former, ok := u.stored.Charts[inUse[id].Addon]
		if _, exists := u.tokens.Secret(addon.SeedID(inUse[id].Addon)); ok && !exists {
			c.Seed, c.Salt, c.Results = former.Seed, former.Salt, former.Results
			return
		}
	}
}

// readInUse returns the values in use of the rendered keys. It reads the cluster only for keys that change.
func (u *Update) readInUse(ctx context.Context, r rendering) (map[keyID]entry, error) {
	inUse := map[keyID]entry{}
	for id, value := range r.values {
		e, isKnown := u.stored.Entries[id]
		var live text
		var err error
		switch {
		case len(r.Results) == 0: // nothing could take a live value
		case isKnown:
			live, err = u.live.foreignValue(ctx, id)
		default:
			live, _, err = u.live.value(ctx, id)
		}
		if live != "" && live != e.Value {
			e = entry{Value: live}
		}
		if err == nil && e.Rendered != digest(value) {
			e, err = u.live.applied(ctx, id, e)
		}
		if err != nil {
			return nil, err
		}
		if e.Value != "" {
			inUse[id] = e
		}
	}
	return inUse, nil
}

// isRecorded reports whether an add-on has rendered the same as when its values were recorded.
func isRecorded(name string, r rendering, inUse map[keyID]entry) bool {
	for id, value := range r.values {
		if e := inUse[id]; e.Addon != name || e.IsUnused || e.Rendered != digest(value) {
			return false
		}
	}
	return true
}

// record replaces the entries of an add-on. Its other keys stay, because they may return.
func (u *Update) record(name string, entries map[keyID]entry, isRotated bool) {
	for id, e := range u.next.Entries {
		switch {
		case e.Addon != name:
		case isRotated:
			delete(u.next.Entries, id)
		default:
			e.IsUnused = true
			u.next.Entries[id] = e
		}
	}
	maps.Copy(u.next.Entries, entries)
}

// isReplacedByChart reports whether a generated text gave way to one that isn't from the user's values.
func isReplacedByChart(now, was entry, values map[string]any) bool {
	wasGenerated := was.IsImported && slices.ContainsFunc(was.Tokens, isSeed) && len(now.Tokens) == 0
	isReplaced := func(p part) bool { return was.Value.contains(p.Text) && now.hasReplaced(p) }
	return (wasGenerated || slices.ContainsFunc(was.Parts, isReplaced)) && !hasNewText(values, now.Value, was.Value)
}

// hasReplaced reports whether the value has another text at the place of a generated one.
func (e entry) hasReplaced(p part) bool {
	if isVerified(p.Kind) || e.Value.contains(p.Text) {
		return false
	}
	label := p.label()
	places := strings.Count(string(e.Value), label)
	for _, other := range e.Parts {
		if e.Value.contains(other.Text) && other.label() == label {
			places--
		}
	}
	return places > 0
}

// hasNewText reports whether one of the values is in now and wasn't in was.
func hasNewText(values any, now, was text) bool {
	switch values := values.(type) {
	case map[string]any:
		return hasNewText(slices.Collect(maps.Values(values)), now, was)
	case []any:
		return slices.ContainsFunc(values, func(value any) bool { return hasNewText(value, now, was) })
	}
	plain := strings.TrimSpace(fmt.Sprint(values))
	return slices.ContainsFunc([]text{text(plain), text(decode(plain))}, func(t text) bool {
		return t == now || len(t) >= minWord && now.contains(t) && !was.contains(t)
	})
}
