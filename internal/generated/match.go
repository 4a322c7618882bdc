// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/addon/source"
)

// match returns for each span of a value its counterpart in another value of the same key: the text with the most
// similar surroundings. A span without a counterpart gets one without a text.
func match(value string, spans []span, other entry) []span {
	found, known := make([]span, len(spans)), other.spans()
	if other.Value == "" || len(spans) == 0 {
		return found
	}
	if len(spans[0].Text) == len(value) {
		found[0] = span{part: part{Text: other.Value}, to: len(other.Value)}
		if len(known) == 1 && known[0].Text == other.Value {
			found[0] = known[0]
		}
		return found
	}
	if same := atSamePlaces(value, spans, other.Value); same != nil && len(known) != len(spans) {
		return same
	}
	type pair struct {
		index       int
		counterpart span
	}
	var pairs []pair
	for i, s := range spans {
		for _, candidate := range candidates(value, spans, s, other) {
			pairs = append(pairs, pair{i, candidate})
		}
	}
	similarity := func(p pair) []int {
		s, c := spans[p.index], p.counterpart
		before := s.Before[len(s.Before)-commonSuffix(s.Before, c.Before):]
		isInUse := min(1, c.to)
		return []int{len(strings.TrimSpace(string(before))), isInUse, commonPrefix(s.After, c.After)}
	}
	slices.SortStableFunc(pairs, func(a, b pair) int { return slices.Compare(similarity(b), similarity(a)) })
	for _, p := range pairs {
		isTaken := slices.ContainsFunc(found, p.counterpart.overlaps) || slices.Contains(found, p.counterpart)
		if found[p.index].Text == "" && !isTaken {
			found[p.index] = p.counterpart
		}
	}
	return found
}

// atSamePlaces returns the counterparts if two values differ only in the spans, and otherwise nil.
func atSamePlaces(value string, spans []span, other text) []span {
	if len(value) != len(other) {
		return nil
	}
	same := make([]span, len(spans))
	for i, s := range spans {
		same[i] = span{part: part{Text: other[s.from:s.to]}, from: s.from, to: s.to}
	}
	if compose(value, same) != string(other) {
		return nil
	}
	return same
}

// candidates returns what may be the counterpart of s, one of the spans of a value.
func candidates(value string, spans []span, s span, other entry) []span {
	known := other.spans()
	all := slices.DeleteFunc(slices.Clone(known), func(c span) bool { return c.Kind != s.Kind })
	guesses := afterLabel(s, string(other.Value))
	if len(known) == 0 {
		guesses = append(ofSameForm(s, string(other.Value)), guesses...)
	}
	blank := slices.Clone(spans)
	for i := range blank {
		blank[i].Text = "\x00"
	}
	literal := text(compose(value, blank))
	for _, c := range guesses {
		c = withContext(string(other.Value), []span{c})[0]
		c.Text = other.Value[c.from:c.to]
		isLiteral := literal.contains(other.Value[max(0, c.from-1):min(len(other.Value), c.to+1)])
		if c.Text != "" && !isLiteral && !slices.ContainsFunc(known, c.overlaps) {
			all = append(all, c)
		}
	}
	for _, p := range other.Parts { // an earlier value had it
		if p.Kind == s.Kind && !other.Value.contains(p.Text) && isSamePlace(p, s.part) {
			all = append(all, span{part: p})
		}
	}
	return all
}

// isSamePlace reports whether two parts have the same label and, if that is indented, the same line before it.
// The first field of an item in a list needs the same line after it.
func isSamePlace(a, b part) bool {
	if strings.HasPrefix(a.label(), "- ") {
		return a.label() == b.label() && twoLines.FindString(string(a.After)) == twoLines.FindString(string(b.After))
	}
	common := a.Before[len(a.Before)-commonSuffix(a.Before, b.Before):]
	isWhole := common == a.Before || common == b.Before
	isIndented := strings.HasPrefix(a.label(), " ")
	return a.label() == b.label() && (!isIndented || isWhole || strings.Count(string(common), "\n") > 1)
}

// afterLabel returns the places in a value between the label of a span and what follows the span in its line.
func afterLabel(s span, value string) []span {
	if s.Text.contains("\n") {
		return nil
	}
	labels := addOccurrences(nil, value, span{part: part{Text: text(s.label())}})
	if s.from == 0 {
		labels = []span{{}}
	}
	following, _, _ := strings.Cut(string(s.After), "\n")
	var found []span
	for _, label := range labels {
		line, _, _ := strings.Cut(value[label.to:], "\n")
		length := len(line)
		if following != "" {
			if length = strings.Index(line, following); length < 0 {
				length = strings.IndexByte(line, following[0])
			}
		}
		if length > 0 {
			found = append(found, span{from: label.to, to: label.to + length})
		}
	}
	return found
}

var (
	twoLines        = regexp.MustCompile(`^.*\n?.*`)
	word            = regexp.MustCompile(`[A-Za-z0-9]+`)
	encodedForm     = regexp.MustCompile(`[A-Za-z0-9+/_-]+=*`)
	certificateForm = regexp.MustCompile(`-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----`)
	forms           = map[source.Kind]*regexp.Regexp{
		source.Hash:        regexp.MustCompile(`\$2[abxy]\$\d\d\$[./A-Za-z0-9]{53}`),
		source.PrivateKey:  regexp.MustCompile(`-----BEGIN [A-Z ]+ KEY-----[^-]+-----END [A-Z ]+ KEY-----`),
		source.Certificate: certificateForm,
		source.Authority:   certificateForm,
	}
)

// ofSameForm returns the places in a value that the function of a span could have generated.
func ofSameForm(s span, value string) []span {
	form := cmp.Or(forms[s.Kind], encodedForm)
	if word.FindString(string(s.Text)) == string(s.Text) {
		form = word
	}
	var found []span
	for _, at := range form.FindAllStringIndex(value, -1) {
		if strings.HasSuffix(string(s.Text), "\n") && strings.HasPrefix(value[at[1]:], "\n") {
			at[1]++
		}
		if s.Kind != source.Text || at[1]-at[0] == len(s.Text) {
			found = append(found, span{from: at[0], to: at[1]})
		}
	}
	return found
}
