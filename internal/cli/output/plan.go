// SPDX-License-Identifier: Apache-2.0

// Package output prints plans, progress and tables. Plans and tables are results and go to
// stdout; progress goes to stderr.
package output

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/status"
)

// signs are how actions are shown, in the order of the summary.
var signs = []struct {
	action            converge.Action
	mark, color, verb string
}{
	{converge.Create, "+", green, "create"},
	{converge.Update, "~", yellow, "update"},
	{converge.Replace, "±", red, "replace"},
	{converge.Delete, "-", red, "delete"},
	{converge.Run, ">", cyan, "run"},
	{converge.Wait, "…", "", "wait for"},
}

// Plan prints the notices and changes of all steps, then the destructive changes, and the summary.
func Plan(w io.Writer, t Terminal, planned []converge.Planned) { printPlan(w, t, planned, true) }

// KnownPlan is Plan without the steps of which nothing is known yet.
func KnownPlan(w io.Writer, t Terminal, planned []converge.Planned) { printPlan(w, t, planned, false) }

// DestroyPlan is Plan for a destroy. Its consent covers all changes, so the destructive ones don't stand apart.
func DestroyPlan(w io.Writer, t Terminal, planned []converge.Planned) {
	planned = slices.Clone(planned)
	for i := range planned {
		changes := slices.Clone(planned[i].Plan.Changes)
		for j := range changes {
			changes[j].Risk = converge.Ordinary
		}
		planned[i].Plan.Changes = changes
	}
	Plan(w, t, planned)
}

func printPlan(w io.Writer, t Terminal, planned []converge.Planned, withUnknown bool) {
	for _, p := range planned {
		after := ""
		switch {
		case p.Pending() && p.Plan.After != "":
			after = "  (known after " + p.Plan.After + ")"
		case p.Err != nil && p.Step.Recovers:
			after = "  (can't be planned; known after the steps before it)"
		}
		changes := slices.DeleteFunc(converge.Changes([]converge.Planned{p}), converge.Change.IsDestructive)
		if len(p.Plan.Notices)+len(changes) == 0 && (after == "" || !withUnknown) {
			continue
		}
		fmt.Fprintf(w, "%s%s\n", p.Step.Name, after)
		for _, n := range p.Plan.Notices {
			fmt.Fprintln(w, marked(t, "!", yellow, n))
		}
		for _, c := range changes {
			change(w, t, c)
		}
	}
	Destructive(w, t, converge.Changes(planned))
	fmt.Fprintln(w, wrap(Summary(planned), t.Columns, "  "))
}

// Destructive prints those of the changes that are destructive, with what would be lost; nothing if there are none.
func Destructive(w io.Writer, t Terminal, changes []converge.Change) {
	changes = slices.DeleteFunc(slices.Clone(changes), func(c converge.Change) bool { return !c.IsDestructive() })
	if len(changes) > 0 {
		Changes(w, t, "\n"+t.paint("destructive changes, which no later run can undo:", red), changes)
		fmt.Fprintln(w)
	}
}

// Unplanned prints what steps changed beyond their plans, which declared it as known after apply.
// results has the order of planned.
func Unplanned(w io.Writer, t Terminal, planned []converge.Planned, results []converge.Result) {
	for i, r := range results {
		known := slices.DeleteFunc(slices.Clone(planned[i].Plan.Changes), func(c converge.Change) bool { return c.Unknown })
		changes := converge.Uncovered(known, r.Applied)
		switch {
		case len(changes) == 0:
		case r.Outcome == converge.Done:
			Changes(w, t, r.Step, changes)
		default:
			Changes(w, t, r.Step+"  (failed, so these changes may be incomplete)", changes)
		}
	}
}

func change(w io.Writer, t Terminal, c converge.Change) {
	note := ""
	if c.Note != "" {
		note = "  (" + c.Note + ")"
	}
	if c.IsAdopting() {
		note += "  [adopt]"
	}
	for _, s := range signs {
		if s.action == c.Action {
			fmt.Fprintln(w, marked(t, s.mark, s.color, c.Subject.String()+note))
		}
	}
	for _, f := range c.Fields {
		printField(w, t, f)
	}
	if c.Loss != "" {
		fmt.Fprintln(w, wrap("      loss: "+visible(c.Loss), t.Columns, "        "))
	}
}

// marked puts a colored mark before a text, which is wrapped and indented below it.
func marked(t Terminal, mark, color, text string) string {
	return "  " + t.paint(mark, color) + wrap("    "+visible(text), t.Columns, "      ")[3:]
}

// Summary returns a plan in one line: "plan: 3 to create, 25 steps known after apply" or
// "nothing to do".
func Summary(planned []converge.Planned) string {
	counts, unknown, adopting, destructive := map[converge.Action]int{}, 0, 0, 0
	for _, p := range planned {
		if p.Pending() && p.Plan.After != "" {
			unknown++
		}
		for _, c := range p.Plan.Changes {
			counts[c.Action]++
			if c.IsAdopting() {
				adopting++
			}
			if c.IsDestructive() {
				destructive++
			}
		}
	}
	parts := []string{}
	for _, s := range signs {
		if n := counts[s.action]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d to %s", n, s.verb))
		}
	}
	if unknown > 0 {
		parts = append(parts, status.Plural(unknown, "step")+" known after apply")
	}
	if len(parts) == 0 {
		return "nothing to do"
	}
	summary := "plan: " + strings.Join(parts, ", ")
	if adopting > 0 {
		summary += fmt.Sprintf("; %d to adopt (--adopt)", adopting)
	}
	if destructive > 0 {
		summary += fmt.Sprintf("; %d destructive (--allow-prune)", destructive)
	}
	return summary
}

// Values of one line that are longer than maxValue are shortened to shortValue characters.
const (
	maxValue   = 160
	shortValue = 50
)

// printField prints a difference in one line if it fits, otherwise as a unified diff.
func printField(w io.Writer, t Terminal, f converge.Field) {
	const indent = "      "
	old, new := readable(f.Old, f.New)
	by := ""
	if f.Manager != "" {
		by = "  (set by " + f.Manager + ")"
	}
	line := fmt.Sprintf("%s%s: %s → %s%s", indent, f.Path, cmp.Or(old, "(none)"), cmp.Or(new, "(none)"), by)
	if !strings.Contains(old+new, "\n") && (t.Columns == 0 || utf8.RuneCountInString(line) < t.Columns) {
		fmt.Fprintln(w, line)
		return
	}
	fmt.Fprintln(w, wrap(indent+f.Path+":"+by, t.Columns, indent+"  "))
	for _, line := range lineDiff(old, new) {
		fmt.Fprintln(w, t.paint(wrap(indent+"  "+line, t.Columns, indent+"      "), lineColor(line)))
	}
}

func lineColor(line string) string {
	switch line[0] {
	case '+':
		return green
	case '-':
		return red
	case '@':
		return cyan
	}
	return ""
}

// lineDiff returns the lines of a unified diff, without line numbers if it starts at the
// beginning.
func lineDiff(old, new string) []string {
	if old == new {
		return nil
	}
	if !strings.HasSuffix(old, "\n") && !strings.HasSuffix(new, "\n") || old == "" || new == "" {
		old, new = endLine(old), endLine(new) // a missing newline at the end is no difference
	}
	const header = 3 // the names of the two files
	lines := strings.Split(strings.TrimSuffix(string(diff.Diff("old", []byte(old), "new", []byte(new))), "\n"), "\n")[header:]
	if strings.HasPrefix(lines[0], "@@ -1,") || strings.HasPrefix(lines[0], "@@ -0,") {
		lines = lines[1:]
	}
	return lines
}

func endLine(text string) string {
	if text == "" || strings.HasSuffix(text, "\n") {
		return text
	}
	return text + "\n"
}

// readable makes both values of a field easy to compare: certificates by name, objects and
// lists as YAML, and long values shortened around the difference.
func readable(old, new string) (string, string) {
	if a, b, ok := certificates(old, new); ok {
		return a, b
	}
	if len(old)+len(new) > 2*shortValue {
		if a, b := asYAML(old), asYAML(new); a != b {
			old, new = a, b
		}
	}
	old, new = visible(old), visible(new)
	if strings.Contains(old+new, "\n") {
		return old, new
	}
	return shorten(old, new), shorten(new, old)
}

// asYAML converts JSON objects and lists to YAML, and returns anything else unchanged.
func asYAML(value string) string {
	if !strings.HasPrefix(value, "{") && !strings.HasPrefix(value, "[") || !json.Valid([]byte(value)) {
		return value
	}
	text, err := yaml.JSONToYAML([]byte(value))
	if err != nil {
		return value
	}
	return string(text)
}

// shorten returns the part of a long value where it begins to differ from other.
func shorten(value, other string) string {
	all, rest := []rune(value), []rune(other)
	if len(all) <= maxValue {
		return value
	}
	same := 0
	for same < min(len(all), len(rest)) && all[same] == rest[same] {
		same++
	}
	const context = 10
	from := max(0, min(same-context, len(all)-shortValue))
	return fmt.Sprintf("…%s… (%d characters)", string(all[from:from+shortValue]), len(all))
}

// certificates describes both values if they are PEM certificates or empty. Digests are added
// if the descriptions would be equal.
func certificates(old, new string) (string, string, bool) {
	was, is := parseCertificates(old), parseCertificates(new)
	if was == nil && is == nil || was == nil && old != "" || is == nil && new != "" {
		return "", "", false
	}
	a, b := describe(was, false), describe(is, false)
	if a == b {
		a, b = describe(was, true), describe(is, true)
	}
	return a, b, true
}

// parseCertificates reads PEM, also in base64 as in a caBundle. It returns nil if the text
// has anything else.
func parseCertificates(text string) []*x509.Certificate {
	rest := []byte(strings.TrimSpace(text))
	if decoded, err := base64.StdEncoding.DecodeString(string(rest)); err == nil {
		rest = decoded
	}
	var all []*x509.Certificate
	for len(rest) > 0 {
		if !strings.HasPrefix(string(rest), "-----BEGIN CERTIFICATE-----") {
			return nil
		}
		block, after := pem.Decode(rest)
		if block == nil {
			return nil
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil
		}
		all, rest = append(all, certificate), []byte(strings.TrimSpace(string(after)))
	}
	return all
}

func describe(all []*x509.Certificate, digest bool) string {
	parts := make([]string, len(all))
	for i, c := range all {
		name := c.Subject.String()
		if name == "" && len(c.DNSNames) > 0 {
			name = c.DNSNames[0]
		}
		parts[i] = fmt.Sprintf("certificate %s, expires %s", visible(name), c.NotAfter.UTC().Format(time.DateOnly))
		if digest {
			sum := sha256.Sum256(c.Raw)
			parts[i] += fmt.Sprintf(", SHA-256 %x…", sum[:8])
		}
	}
	return strings.Join(parts, ", ")
}
