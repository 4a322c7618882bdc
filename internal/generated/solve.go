// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/addon/source"
)

// solver makes a chart render the values in use. A draft shows which calls of random functions end up in which keys.
// These calls then return what the keys have now, so that all that the chart derives from them fits. A text that no
// call can return, because the chart computes it, is replaced in the rendered value.
type solver struct {
	in        addon.Input
	chart     chart
	inUse     map[keyID]entry
	stored    *Record
	losses    map[keyID]string
	isRotated bool

	draft        rendering
	spans        map[keyID][]span // in the draft
	counterparts map[keyID][]span // of the spans, in the values in use
	texts        map[text]text    // what replaces a text of the draft
	kept         map[string]string
	known        map[string]result // certificates and keys of the record and of the first draft
}

func (c chart) withoutTexts() chart {
	c.Results = maps.Clone(c.Results)
	maps.DeleteFunc(c.Results, func(_ string, r result) bool { return r.Kind == source.Text })
	return c
}

// solve takes any render of the add-on. It returns the last one, and the value and the parts of each of its keys.
func (s *solver) solve(r rendering) (rendering, map[keyID]entry, error) {
	if len(r.Results) > 0 {
		err := s.analyse(s.chart.withoutTexts())
		if err == nil && s.reusesValue() {
			s.chart.Salt = strconv.Itoa(s.stored.generation + 1)
			err = s.analyse(chart{Seed: s.chart.Seed, Salt: s.chart.Salt})
		}
		if err == nil {
			r, err = s.renderKept()
		}
		if err != nil {
			return r, nil, err
		}
	}
	entries := map[keyID]entry{}
	for id := range r.values {
		entries[id] = s.entryOf(id, r)
	}
	return r, entries, nil
}

// analyse renders a draft, and decides what each of its generated texts has to be.
func (s *solver) analyse(c chart) (err error) {
	in := c.replay(s.in)
	if s.draft, err = render(in); err != nil {
		return err
	}
	if s.spans, err = findSpans(in, s.draft); err != nil {
		return err
	}
	s.counterparts, s.texts, s.kept = map[keyID][]span{}, map[text]text{}, map[string]string{}
	if s.known == nil {
		s.known = map[string]result{}
		maps.Copy(s.known, s.chart.Results)
		for _, r := range s.draft.Results {
			s.known["draft "+r.ID] = result{Kind: r.Kind, Text: text(r.Text)}
		}
		s.followLookups(in)
	}
	for _, id := range slices.SortedFunc(maps.Keys(s.spans), s.comparePrecedence) {
		s.counterparts[id] = match(s.draft.values[id], s.spans[id], s.inUse[id])
		for i, one := range s.spans[id] {
			other := s.counterparts[id][i]
			if other.Text == "" || s.texts[one.Text] != "" || s.hasOtherInputs(one, other) {
				continue
			}
			s.texts[one.Text] = other.Text
			kept := string(other.Text)
			if one.isBase64 {
				kept = decode(kept)
			} else if strings.HasSuffix(one.call.Text, "\n") && !strings.HasSuffix(string(one.Text), "\n") {
				kept += "\n" // which the chart trims
			}
			if one.call.ID != "" && kept != "" && s.kept[one.call.ID] == "" {
				s.kept[one.call.ID] = kept
			}
		}
	}
	s.keepAuthorities()
	return nil
}

// findSpans returns the generated texts in the values that an input has rendered to.
func findSpans(in addon.Input, r rendering) (map[keyID][]span, error) {
	spans, same := map[keyID][]span{}, map[string]string{}
	for id, value := range r.values {
		spans[id] = findResults(value, r.Results)
		for _, one := range spans[id] {
			same[one.call.ID] = one.call.Text
		}
	}
	probe := r
	if slices.ContainsFunc(r.Results, func(r source.Result) bool { return r.Kind == source.Text && same[r.ID] == "" }) {
		for _, one := range r.Results {
			if one.Kind != source.Text {
				same[one.ID] = one.Text
			}
		}
		in.Generation.Kept, in.Generation.IsProbe = same, true
		var err error
		if probe, err = render(in); err != nil {
			return nil, err
		}
	}
	for id, value := range r.values {
		spans[id] = withContext(value, addComputed(spans[id], value, probe.values[id]))
	}
	return spans, nil
}

// followLookups gives a new key the value of another one if the chart copies it with lookup, as charts do when they
// rename a key or a Secret. Other renders find nothing: many charts would fail for a new key, or ignore a set value.
func (s *solver) followLookups(in addon.Input) {
	var added []keyID
	for id, spans := range s.spans {
		if len(spans) > 0 && s.inUse[id].Value == "" {
			added = append(added, id)
		}
	}
	secrets, isRecorded := map[string]map[string]any{}, map[string]bool{}
	for id, e := range s.stored.Entries {
		if e.Addon != in.Addon.Name || e.IsUnused {
			continue
		}
		ref, key := id.split()
		name := ref.Namespace + "/" + ref.Name
		if secrets[name] == nil {
			secrets[name] = map[string]any{}
		}
		secrets[name][key], isRecorded[string(e.Value)] = encode(string(e.Value)), true
	}
	if !s.draft.HasLookup || len(added) == 0 || len(secrets) == 0 || s.isRotated {
		return
	}
	in.Generation = source.Generation{Secrets: secrets, Salt: "lookup", IsProbe: true}
	r, err := render(in)
	for _, id := range added {
		if err == nil && isRecorded[r.values[id]] {
			s.inUse[id] = entry{Value: text(r.values[id])}
		}
	}
}

// comparePrecedence orders keys that may share a result: first those that are in use, and those that have nothing else.
func (s *solver) comparePrecedence(a, b keyID) int {
	rank := func(id keyID) int {
		switch spans := s.spans[id]; {
		case s.inUse[id].IsUnused:
			return 2
		case len(spans) == 1 && spans[0].call.Text == s.draft.values[id]:
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a, b))
}

// hasOtherInputs reports whether the chart computes a text from the same random values as before, and from something
// that has changed. To keep the text would drop that change.
func (s *solver) hasOtherInputs(now, was span) bool {
	if now.Formula == "" || was.Formula == "" || now.Formula == was.Formula {
		return false
	}
	for id := range s.chart.Results {
		if !slices.ContainsFunc(s.draft.Results, func(r source.Result) bool { return r.ID == id }) {
			return false
		}
	}
	return true
}

// keepAuthorities adds what no Secret has: the CAs of kept certificates, and their keys.
func (s *solver) keepAuthorities() {
	ids := slices.Sorted(maps.Keys(s.known))
	for _, r := range slices.Backward(s.draft.Results) { // certificates before their CAs
		if r.Kind != source.Certificate && r.Kind != source.Authority {
			continue
		}
		for _, id := range ids {
			known, key := string(s.known[id].Text), source.KeyID(r.ID)
			if r.Issuer != "" && s.kept[r.Issuer] == "" && source.IsIssuedBy(s.kept[r.ID], known) {
				s.kept[r.Issuer] = known
			}
			if known == s.kept[r.ID] && s.kept[key] == "" {
				s.kept[key] = string(s.known[source.KeyID(id)].Text)
			}
		}
	}
}

// isNew reports whether nothing in use replaces a span of the draft.
func (s *solver) isNew(one span) bool { return s.texts[one.Text] == "" && s.kept[one.call.ID] == "" }

// reusesValue reports whether a new text is one that another key has or had, because a call has taken another's place.
func (s *solver) reusesValue() bool {
	for _, spans := range s.spans {
		for _, one := range spans {
			isResultKnown := one.call.ID != "" && s.stored.contains(text(one.call.Text))
			if s.isNew(one) && (isResultKnown || s.stored.contains(one.Text)) {
				return true
			}
		}
	}
	return false
}

// plainText is a string in YAML, with or without quotes.
var plainText = regexp.MustCompile(`^[0-9]*[A-Za-z][A-Za-z0-9-]{5,}$`)

// renderKept renders the chart with the kept results.
func (s *solver) renderKept() (rendering, error) {
	in := chart{Seed: s.chart.Seed, Salt: s.chart.Salt}.replay(s.in)
	results, isSame := in.Generation.Kept, true
	for _, one := range s.draft.Results {
		results[one.ID] = cmp.Or(s.kept[one.ID], one.Text)
		isSame = isSame && results[one.ID] == one.Text && !one.LacksKey
	}
	if isSame {
		return s.draft, nil
	}
	r, err := render(in)
	if err != nil || !maps.EqualFunc(r.values, s.draft.values, func(_, _ string) bool { return true }) {
		for _, one := range s.draft.Results { // the chart doesn't quote what it expects to be letters and digits
			if one.Kind == source.Text && !plainText.MatchString(results[one.ID]) {
				results[one.ID] = one.Text
			}
		}
		r, err = render(in)
	}
	count := len(results)
	for _, one := range r.Results { // a CA has to be replaced if its key is needed and unknown
		if one.LacksKey && (one.Issuer != "" || s.isInSecret(source.KeyID(one.ID))) {
			delete(results, cmp.Or(one.Issuer, one.ID))
		}
	}
	if len(results) < count {
		return render(in)
	}
	return r, err
}

func (s *solver) isInSecret(call string) bool {
	for _, spans := range s.spans {
		if slices.ContainsFunc(spans, func(one span) bool { return one.call.ID == call }) {
			return true
		}
	}
	return false
}

// entryOf returns the value and the parts of a key after the last render, and reports a loss.
func (s *solver) entryOf(id keyID, r rendering) entry {
	was, spans := s.inUse[id], slices.Clone(s.spans[id])
	var e entry
	var replacements []string
	for i, one := range spans {
		spans[i].Text = s.textOf(id, i, r)
		e.Parts = append(e.Parts, spans[i].part)
		if one.call.ID == "" || resultOf(one, r) == one.call.Text {
			replacements = append(replacements, string(one.Text), string(spans[i].Text))
		}
	}
	e.Value = text(strings.NewReplacer(replacements...).Replace(r.values[id]))
	composed := text(compose(s.draft.values[id], spans))
	isMissing := func(p part) bool { return !containsEscaped(e.Value, p.Text) }
	isDraft := r.values[id] == s.draft.values[id]
	if len(spans) > 0 && (isDraft || composed == was.Value || slices.ContainsFunc(e.Parts, isMissing)) {
		e.Value = composed
	}
	if reason := s.lossOf(id, e); reason != "" && e.Value != was.Value {
		s.losses[id] = reason
	}
	for _, p := range was.Parts {
		isMatched := slices.ContainsFunc(s.counterparts[id], func(c span) bool { return c.Text == p.Text })
		hasSuccessor := slices.ContainsFunc(spans, func(one span) bool { return isSamePlace(one.part, p) })
		if !e.Value.contains(p.Text) && !isMatched && !hasSuccessor {
			e.Parts = append(e.Parts, p) // it may return
		}
	}
	return e
}

// resultOf returns what the call of a span has returned in a render.
func resultOf(one span, r rendering) string {
	found := one.call.Text
	for _, result := range r.Results {
		if result == one.call {
			return result.Text
		}
		if result.ID == one.call.ID {
			found = result.Text
		}
	}
	return found
}

// textOf returns what a span of a key has to be after the last render.
func (s *solver) textOf(id keyID, index int, r rendering) text {
	one, other := s.spans[id][index], s.counterparts[id][index]
	switch {
	case one.Kind != source.Text: // a key and its certificate must fit
	case other.Text != "" && !s.inUse[id].IsUnused && !s.hasOtherInputs(one, other):
		return other.Text
	case s.texts[one.Text] != "":
		return s.texts[one.Text]
	}
	switch result := resultOf(one, r); {
	case result == one.call.Text:
		return one.Text
	case one.isBase64:
		return text(encode(result))
	case string(one.Text) == one.call.Text:
		return text(result)
	case string(one.Text) == strings.ToLower(one.call.Text):
		return text(strings.ToLower(result))
	case string(one.Text) == strings.ToUpper(one.call.Text):
		return text(strings.ToUpper(result))
	default:
		return text(strings.TrimSpace(result))
	}
}

// containsEscaped reports whether a value has a text as it is, or as URLs and quoted strings have it.
func containsEscaped(value, t text) bool {
	asJSON, _ := json.Marshal(string(t)) // a string can always be encoded
	return value.contains(t) || value.contains(text(url.QueryEscape(string(t)))) ||
		value.contains(text(asJSON)) || value.contains(text(strconv.Quote(string(t))))
}

// lossOf returns why a changed value lacks a secret of the one in use; "" if only the text around it has changed.
func (s *solver) lossOf(id keyID, now entry) string {
	const otherForm = "the chart generates it in another form; " + setItYourself
	was := s.inUse[id]
	shortest := minWord
	if slices.ContainsFunc(s.counterparts[id], func(c span) bool { return c.Text != "" }) {
		shortest = minPassword // the value has the expected form, so short words are settings
	}
	isLost := func(t string) bool { return len(t) >= shortest && !now.Value.contains(text(t)) }
	secrets := word.FindAllString(string(was.Value), -1) // while the parts are unknown
	if known := was.spans(); len(known) > 0 {
		secrets = nil
		for _, one := range known {
			secrets = append(secrets, string(one.Text))
		}
	}
	for i, one := range s.spans[id] {
		switch other := s.counterparts[id][i]; {
		case other.Text == "":
			if s.isNew(one) && slices.ContainsFunc(secrets, isLost) {
				return otherForm
			}
		case one.Kind == source.Hash || one.Kind == source.Certificate: // they follow a password and names
		case was.IsUnused && !s.isNew(one): // it follows a key that is in use
		case one.Kind == source.Authority && other.Text != now.Parts[i].Text:
			return "the chart needs the private key of this CA, which no Secret has"
		case other.Text != now.Parts[i].Text || other.Text == was.Value:
			return otherForm
		}
	}
	return ""
}
