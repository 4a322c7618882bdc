// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"clusterup.dev/clusterup/internal/addon/source"
)

const (
	minLength   = 6   // of a random text that is in no value by chance
	minWord     = 4   // of a password that a person has chosen
	minPassword = 10  // of one that a chart has generated
	maxContext  = 200 // bytes before and after a part
)

// span is a part at its place in a value.
type span struct {
	part
	from, to int

	call     source.Result // that returned it; zero if the chart computes it
	isBase64 bool          // it is the encoded result
}

func (s span) overlaps(other span) bool { return s.from < other.to && other.from < s.to }

// label is the text before a part in its line.
func (p part) label() string { return string(p.Before[strings.LastIndex(string(p.Before), "\n")+1:]) }

// isVerified reports whether the chart's function decides if a text of this kind can stay. It depends on arguments.
func isVerified(kind source.Kind) bool {
	return kind == source.Hash || kind == source.Certificate || kind == source.Authority
}

// addOccurrences adds a span for each free place at which a value has its text.
func addOccurrences(spans []span, value string, s span) []span {
	for s.to = 0; s.Text != ""; {
		at := strings.Index(value[s.to:], string(s.Text))
		if at < 0 {
			break
		}
		s.from, s.to = s.to+at, s.to+at+len(s.Text)
		if !slices.ContainsFunc(spans, s.overlaps) {
			spans = append(spans, s)
		}
	}
	return spans
}

// findResults returns the places at which a value has results of random functions.
func findResults(value string, results []source.Result) []span {
	var spans []span
	for _, r := range results {
		if len(r.Text) < minLength {
			continue
		}
		encoded := encode(r.Text)
		forms := []string{r.Text, strings.TrimSpace(r.Text), strings.ToLower(r.Text), strings.ToUpper(r.Text), encoded}
		for _, form := range forms {
			s := span{part: part{Kind: r.Kind, Text: text(form)}, call: r, isBase64: form == encoded}
			spans = addOccurrences(spans, value, s)
		}
	}
	return slices.DeleteFunc(slices.Clone(spans), func(s span) bool { // joined texts are one computed text
		touches := func(other span) bool { return other.to == s.from || other.from == s.to }
		return s.Kind == source.Text && slices.ContainsFunc(spans, touches)
	})
}

// addComputed adds the places at which a value differs from that of a probe, in which the results in spans are the
// same. The chart computes them from other random values.
func addComputed(spans []span, value, probe string) []span {
	for _, s := range differences(value, probe) {
		for _, other := range spans {
			if s.overlaps(other) {
				s.from, s.to = min(s.from, other.from), max(s.to, other.to)
			}
		}
		s.Kind, s.Text = source.Text, text(value[s.from:s.to])
		spans = append(slices.DeleteFunc(spans, s.overlaps), s)
	}
	return spans
}

// differences returns the words that differ, with the digest of the probe's text as their formula.
func differences(value, probe string) []span {
	lines, others := strings.SplitAfter(value, "\n"), strings.SplitAfter(probe, "\n")
	switch {
	case value == probe:
		return nil
	case !utf8.ValidString(value) || !utf8.ValidString(probe):
		return []span{{part: part{Formula: digest(probe)}, to: len(value)}}
	case len(lines) != len(others):
		lines, others = []string{value}, []string{probe}
	}
	var spans []span
	offset := 0
	for i, line := range lines {
		for _, s := range differentWords(line, others[i]) {
			s.Formula = digest(others[i][s.from : s.to+len(others[i])-len(line)])
			s.from, s.to = offset+s.from, offset+s.to
			if s.from < s.to {
				spans = append(spans, s)
			}
		}
		offset += len(line)
	}
	return spans
}

// differentWords returns one span if the lines have different lengths.
func differentWords(line, other string) []span {
	if len(line) != len(other) {
		from := commonPrefix(line, other)
		return []span{wholeWords(line, from, len(line)-commonSuffix(line[from:], other[from:]))}
	}
	var spans []span
	for i := 0; i < len(line); i++ {
		if line[i] == other[i] {
			continue
		}
		s := wholeWords(line, i, i+1)
		last := len(spans) - 1
		if last >= 0 && strings.Trim(line[min(spans[last].to, s.from):s.from], "+/-_.") == "" { // base64, UUIDs
			spans[last].to = s.to
		} else {
			spans = append(spans, s)
		}
		i = s.to - 1
	}
	return spans
}

// wholeWords extends a range over characters that may be equal by chance, and over the padding of base64.
func wholeWords(line string, from, to int) span {
	for from > 0 && isAlphanumeric(line[from-1]) {
		from--
	}
	for to < len(line) && isAlphanumeric(line[to]) {
		to++
	}
	if rest := strings.TrimLeft(line[to:], "="); rest == "" || !isAlphanumeric(rest[0]) {
		to = len(line) - len(rest)
	}
	return span{from: from, to: to}
}

func isAlphanumeric(c byte) bool {
	return '0' <= c && c <= '9' || 'A' <= c && c <= 'Z' || 'a' <= c && c <= 'z'
}

func commonPrefix[T ~string](a, b T) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

func commonSuffix[T ~string](a, b T) (n int) {
	for n < min(len(a), len(b)) && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}
	return n
}

// listItem matches up to the last item of a list in YAML or JSON. What precedes an item doesn't identify it.
var listItem = regexp.MustCompile(`(?s)^.*(?:(?:^|\n) *(- )|[\[,]\s*(\{))`)

// withContext sorts spans, and gives them the text up to their neighbours.
func withContext(value string, spans []span) []span {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for i, s := range spans {
		from, to := max(0, s.from-maxContext), min(len(value), s.to+maxContext)
		if i > 0 {
			from = max(from, spans[i-1].to)
		}
		if i+1 < len(spans) {
			to = min(to, spans[i+1].from)
		}
		spans[i].Before = text(listItem.ReplaceAllString(value[from:s.from], "$1$2"))
		spans[i].After = text(value[s.to:to])
	}
	return spans
}

// spans returns the places of those parts that the value has.
func (e entry) spans() []span {
	var spans []span
	for _, p := range e.Parts {
		free := addOccurrences(slices.Clone(spans), string(e.Value), span{part: p})[len(spans):]
		if len(free) > 0 { // a password such as "postgres" can be at other places too
			spans = append(spans, slices.MaxFunc(free, func(a, b span) int {
				return commonSuffix(e.Value[:a.from], p.Before) - commonSuffix(e.Value[:b.from], p.Before)
			}))
		}
	}
	return withContext(string(e.Value), spans)
}

// compose returns a value with the text of each of its sorted spans at that span's place.
func compose(value string, spans []span) string {
	var b strings.Builder
	at := 0
	for _, s := range spans {
		b.WriteString(value[at:s.from] + string(s.Text))
		at = s.to
	}
	return b.String() + value[at:]
}
