// SPDX-License-Identifier: Apache-2.0

package converge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"clusterup.dev/clusterup/internal/hint"
)

// ErrNoConsent means that the gate refused a change.
var ErrNoConsent = errors.New("no consent")

// Selection is the value of a flag that gives consent. The zero Selection has no subject.
type Selection struct {
	All bool
	// Names are subjects as Ref.String or Ref.Path returns them. The case of a kind doesn't matter, and a
	// namespace may be left out if only one subject has the kind and the name.
	Names []string
}

// rest returns the changes whose subjects the selection lacks.
func (s Selection) rest(changes []Change) []Change {
	if s.All {
		return nil
	}
	selected := map[string]bool{}
	for _, name := range s.Names {
		var paths []string
		for _, c := range changes {
			if c.Subject.hasName(name) && !slices.Contains(paths, c.Subject.Path()) {
				paths = append(paths, c.Subject.Path())
			}
		}
		if len(paths) == 1 {
			selected[paths[0]] = true
		}
	}
	return filter(changes, func(c Change) bool { return !selected[c.Subject.Path()] })
}

func (r Ref) hasName(name string) bool {
	if name == r.String() || name == r.Path() {
		return true
	}
	kind, rest, _ := strings.Cut(name, "/")
	return strings.EqualFold(kind, r.Kind) && (rest == r.Name || rest == r.Namespace+"/"+r.Name)
}

// Gate decides whether a run may make adopting and destructive changes. The zero Gate refuses both. Its methods
// may be called from several goroutines.
type Gate struct {
	Adopt   Selection // --adopt
	Destroy Selection // --allow-prune
	// Ask asks the operator about destructive changes that Destroy lacks, and returns an error unless the answer
	// is yes. It is nil without a terminal.
	Ask func(ctx context.Context, changes []Change) error

	mu       sync.Mutex
	approved []Change // by answers
}

// Check returns the error that Approve would return without a question.
func (g *Gate) Check(changes []Change) error {
	adopting := g.Adopt.rest(filter(changes, Change.IsAdopting))
	destructive := g.Destroy.rest(filter(changes, Change.IsDestructive))
	switch {
	case len(adopting) > 0:
		err := fmt.Errorf("%w to adopt what clusterup didn't create: %s", ErrNoConsent, list(adopting, subjectOf))
		return hint.With(err, "%s", advise("--adopt", adopting))
	case len(destructive) > 0 && g.Ask == nil:
		err := fmt.Errorf("%w to destructive changes: %s", ErrNoConsent, list(destructive, lossOf()))
		return hint.With(err, "%s", advise("--allow-prune", destructive))
	}
	return nil
}

// Approve returns nil if the flags or the operator allow all changes. It asks about each change once. The error
// of a refusal wraps ErrNoConsent and names the subjects in one line, with a hint that names the flag.
func (g *Gate) Approve(ctx context.Context, changes []Change) error {
	open := g.Destroy.rest(filter(changes, Change.IsDestructive))
	if err := g.Check(changes); err != nil || len(open) == 0 {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if open = filter(open, g.lacksAnswer); len(open) == 0 {
		return nil
	}
	if err := g.Ask(ctx, open); err != nil {
		return err
	}
	g.approved = append(g.approved, open...)
	return nil
}

func (g *Gate) lacksAnswer(c Change) bool {
	return !slices.ContainsFunc(g.approved, func(a Change) bool { return a.covers(c) && a.Loss == c.Loss })
}

// advise says how to avoid the changes, and shows both forms of the flag that allows them.
func advise(flag string, changes []Change) string {
	name := changes[0].Subject.Path()
	if strings.ContainsAny(name, ` "'[]()$*&;<>|\`) {
		name = "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
	}
	advice := fmt.Sprintf("if the plan is right, run again with %s, or name each subject: %s=%s", flag, flag, name)
	if at := slices.IndexFunc(changes, func(c Change) bool { return c.Instead != "" }); at >= 0 {
		return changes[at].Instead + "; " + advice
	}
	return advice
}

func filter(changes []Change, keep func(Change) bool) []Change {
	return slices.DeleteFunc(slices.Clone(changes), func(c Change) bool { return !keep(c) })
}

func subjectOf(c Change) string { return c.Subject.String() }

func actionOf(c Change) string { return fmt.Sprintf("%s %s", c.Action, c.Subject) }

// lossOf returns a function that describes a change, with its loss unless the change before had the same.
func lossOf() func(Change) string {
	last := ""
	return func(c Change) string {
		if c.Loss == last {
			return actionOf(c)
		}
		last = c.Loss
		return fmt.Sprintf("%s (loss: %s)", actionOf(c), c.Loss)
	}
}

// list describes the first changes and counts the others.
func list(changes []Change, describe func(Change) string) string {
	const most = 5
	var texts []string
	for _, c := range changes[:min(len(changes), most)] {
		texts = append(texts, describe(c))
	}
	if len(changes) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(texts, ", "), len(changes)-most)
	}
	return strings.Join(texts, ", ")
}
