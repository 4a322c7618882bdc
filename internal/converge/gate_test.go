// SPDX-License-Identifier: Apache-2.0

package converge

import (
	"context"
	"errors"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/hint"
)

func deleteClaim(namespace string) Change {
	return Change{
		Subject: Ref{Kind: "PersistentVolumeClaim", Namespace: namespace, Name: "data"},
		Action:  Delete, Risk: Destructive, Loss: "its volume", Precondition: "uid-1",
	}
}

// runWithSecondPlan applies a step whose plan is first shown, and fresh after the step before it.
func runWithSecondPlan(t *testing.T, gate *Gate, step Step, shown Plan, shownErr error, fresh Change) (bool, error) {
	t.Helper()
	first, isApplied := &fakeStep{name: "a", todo: 1}, false
	step.Name, step.After = "b", []string{"a"}
	step.Plan = func(context.Context) (Plan, error) {
		if first.applied == 0 {
			return shown, shownErr
		}
		return Plan{Changes: []Change{fresh}, Do: func(context.Context) error { isApplied = true; return nil }}, nil
	}
	planned, _ := PlanAll(t.Context(), []Step{first.after(), step})
	_, err := Runner{Gate: gate}.Apply(t.Context(), planned)
	return isApplied, err
}

func TestRunnerAppliesOnlyWhatWasShown(t *testing.T) {
	update := func() Change {
		return Change{
			Subject: Ref{Kind: "ConfigMap", Namespace: "b", Name: "settings"}, Action: Update, Precondition: "uid-1",
			Fields: []Field{{Path: "data.v", Old: "1", New: "2"}, {Path: "data.ca", Old: "x", Unknown: true}},
		}
	}
	for name, test := range map[string]struct {
		edit      func(*Change)
		isCovered bool
	}{
		"the same":               {func(*Change) {}, true},
		"fewer fields":           {func(c *Change) { c.Fields = c.Fields[:1] }, true},
		"a value becomes known":  {func(c *Change) { c.Fields[1] = Field{Path: "data.ca", Old: "x", New: "y"} }, true},
		"a wait":                 {func(c *Change) { c.Subject.Name, c.Action = "other", Wait }, true},
		"another object":         {func(c *Change) { c.Subject.Name = "other" }, false},
		"another API group":      {func(c *Change) { c.Subject.Group = "example.org" }, false},
		"a recreated object":     {func(c *Change) { c.Precondition = "uid-2" }, false},
		"another action":         {func(c *Change) { c.Action = Replace }, false},
		"another field":          {func(c *Change) { c.Fields[0].Path = "data.w" }, false},
		"another old value":      {func(c *Change) { c.Fields[0].Old = "hot fix" }, false},
		"another new value":      {func(c *Change) { c.Fields[0].New = "3" }, false},
		"it becomes destructive": {func(c *Change) { c.Risk = Destructive }, false},
		"it becomes adopting":    {func(c *Change) { c.Risk = Adopting }, false},
	} {
		fresh := update()
		test.edit(&fresh)
		open := &Gate{Adopt: Selection{All: true}, Destroy: Selection{All: true}}
		isApplied, err := runWithSecondPlan(t, open, Step{}, Plan{Changes: []Change{update()}}, nil, fresh)
		if isApplied != test.isCovered || errors.Is(err, ErrStale) == test.isCovered {
			t.Errorf("%s: applied %t, error %v", name, isApplied, err)
		}
	}
}

func TestUnknownChangesMeetTheGate(t *testing.T) {
	ordinary, broken := Change{Subject: Ref{Name: "x"}, Action: Create}, errors.New("no answer")
	unknown := Plan{Changes: []Change{{Subject: deleteClaim("a").Subject, Action: Update, Unknown: true}}}
	for name, test := range map[string]struct {
		gate      *Gate
		step      Step
		shown     Plan
		shownErr  error
		fresh     Change
		isApplied bool
	}{
		"ordinary":            {shown: Plan{After: "a"}, fresh: ordinary, isApplied: true},
		"follower":            {step: Step{Follows: []string{"a"}}, fresh: ordinary, isApplied: true},
		"recovered":           {step: Step{Recovers: true}, shownErr: broken, fresh: ordinary, isApplied: true},
		"never planned":       {shownErr: broken, fresh: ordinary},
		"destructive":         {shown: Plan{After: "a"}, fresh: deleteClaim("a")},
		"with unknown fields": {shown: unknown, fresh: deleteClaim("a")},
		"allowed": {
			gate: &Gate{Destroy: Selection{All: true}}, shown: Plan{After: "a"}, fresh: deleteClaim("a"), isApplied: true,
		},
	} {
		isApplied, err := runWithSecondPlan(t, test.gate, test.step, test.shown, test.shownErr, test.fresh)
		if isApplied != test.isApplied || (err == nil) != test.isApplied {
			t.Errorf("%s: applied %t, error %v", name, isApplied, err)
		}
	}
}

func TestGateRefusesBeforeTheFirstWrite(t *testing.T) {
	harmless := &fakeStep{name: "a", todo: 1}
	planned, _ := PlanAll(t.Context(), []Step{harmless.after()})
	planned = append(planned, Planned{Step: Step{Name: "b"}, Plan: Plan{Changes: []Change{deleteClaim("a")}}})
	_, err := Runner{}.Apply(t.Context(), planned)
	if harmless.applied > 0 || !strings.HasSuffix(hint.Of(err), "--allow-prune=PersistentVolumeClaim/a/data") {
		t.Errorf("applied %d, error %v, hint %q", harmless.applied, err, hint.Of(err))
	}
}

func TestGateAsksOnce(t *testing.T) {
	questions := 0
	gate := &Gate{Ask: func(context.Context, []Change) error { questions++; return nil }}
	isApplied, err := runWithSecondPlan(t, gate, Step{}, Plan{Changes: []Change{deleteClaim("a")}}, nil, deleteClaim("a"))
	if !isApplied || err != nil || questions != 1 {
		t.Errorf("applied %t after %d questions, error %v", isApplied, questions, err)
	}
	if err := gate.Approve(t.Context(), []Change{{Subject: Ref{Name: "x"}, Risk: Adopting}}); err == nil {
		t.Error("an answer allowed an adoption")
	}
}

func TestSelection(t *testing.T) {
	changes := []Change{deleteClaim("a"), deleteClaim("b"), {Subject: Ref{Name: `aws_subnet.x["a"]`}}}
	for name, selected := range map[string]int{
		"PersistentVolumeClaim/a/data": 1,
		"PersistentVolumeClaim a/data": 1,
		"persistentvolumeclaim/b/data": 1,
		`aws_subnet.x["a"]`:            1,
		"PersistentVolumeClaim/data":   0, // in two namespaces
		"PersistentVolumeClaim":        0,
		"data":                         0,
		"":                             0,
	} {
		if rest := (Selection{Names: []string{name}}).rest(changes); len(changes)-len(rest) != selected {
			t.Errorf("%q leaves %v", name, rest)
		}
	}
}
