// SPDX-License-Identifier: Apache-2.0

package converge

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"clusterup.dev/clusterup/internal/hint"
)

// fakeStep is a step over a counter of what is still to do.
type fakeStep struct {
	name      string
	todo      int
	notYet    func() bool
	applyErr  error
	destroyed *[]string
	mu        sync.Mutex
	applied   int
	planned   int
}

// after returns the step with its dependencies.
func (f *fakeStep) after(names ...string) Step {
	step := Step{Name: f.name, After: names, Plan: f.plan}
	if f.destroyed != nil {
		step.PlanDestroy = func(context.Context) (Plan, error) { return Plan{Do: f.destroy}, nil }
	}
	return step
}

func (f *fakeStep) plan(context.Context) (Plan, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.planned++
	if f.notYet != nil && f.notYet() {
		return Plan{}, fmt.Errorf("cluster: %w", ErrNotYet)
	}
	changes := make([]Change, 0, f.todo)
	for i := range f.todo {
		changes = append(changes, Change{Subject: Ref{Name: fmt.Sprint(f.name, i)}, Action: Create})
	}
	return Plan{Changes: changes, Do: f.apply}, nil
}

func (f *fakeStep) apply(context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.applied++
	if f.applyErr == nil {
		f.todo = 0
	}
	return f.applyErr
}

func (f *fakeStep) destroy(context.Context) error {
	*f.destroyed = append(*f.destroyed, f.name)
	return f.applyErr
}

func outcomes(results []Result) string {
	var b strings.Builder
	for _, r := range results {
		fmt.Fprintf(&b, "%s=%s ", r.Step, r.Outcome)
	}
	return strings.TrimSpace(b.String())
}

func TestRunnerPlansAgainWhatStandsOnAChange(t *testing.T) {
	made := false
	base := &fakeStep{name: "terraform", todo: 1}
	base.notYet = func() bool { made = made || base.applied > 0; return false }
	middle := &fakeStep{name: "ready"}
	top := &fakeStep{name: "addon", todo: 1, notYet: func() bool { return base.applied == 0 }}
	items := []Step{base.after(), middle.after("terraform"), top.after("ready")}
	planned, err := PlanAll(t.Context(), items)
	if err != nil {
		t.Fatal(err)
	}
	if got := planned[2].Plan.After; got != "ready" {
		t.Errorf("a step that can't know yet waits for %q, want ready", got)
	}
	results, err := Runner{}.Apply(t.Context(), planned)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := outcomes(results), "terraform=done ready=unchanged addon=done"; got != want {
		t.Errorf("outcomes %q, want %q", got, want)
	}
	if middle.planned != 2 {
		t.Errorf("the step between was planned %d times, want again after terraform changed", middle.planned)
	}
}

func TestRunnerLeavesWhatHasNothingToDoAlone(t *testing.T) {
	a, b := &fakeStep{name: "a"}, &fakeStep{name: "b"}
	planned, _ := PlanAll(t.Context(), []Step{a.after(), b.after("a")})
	results, err := Runner{}.Apply(t.Context(), planned)
	if err != nil || outcomes(results) != "a=unchanged b=unchanged" {
		t.Fatalf("%v, %v", outcomes(results), err)
	}
	if a.applied+b.applied != 0 || a.planned+b.planned != 2 {
		t.Error("a step without changes was applied or planned twice")
	}
}

// A step that was held back by one that was held back names the one that failed.
func TestRunnerNamesTheFailedStep(t *testing.T) {
	bad := &fakeStep{name: "bad", todo: 1, applyErr: errors.New("no")}
	one, two := &fakeStep{name: "one", todo: 1}, &fakeStep{name: "two", todo: 1}
	planned, _ := PlanAll(t.Context(), []Step{bad.after(), one.after("bad"), two.after("one")})
	results, _ := Runner{}.Apply(t.Context(), planned)
	if results[0].Needs != "" || results[1].Needs != "bad" || results[2].Needs != "bad" {
		t.Errorf("%+v", results)
	}
}

// unplanned returns a step whose Plan fails.
func unplanned(f *fakeStep, err error) Step {
	return Step{Name: f.name, Plan: func(context.Context) (Plan, error) { return Plan{}, err }}
}

// What several steps met is told once, with the first of them; each keeps its own error.
func TestPlanAllTellsACauseOnce(t *testing.T) {
	damage := errors.New("current.json is damaged")
	planned, err := PlanAll(t.Context(), []Step{
		unplanned(&fakeStep{name: "a"}, damage),
		unplanned(&fakeStep{name: "b"}, damage),
		unplanned(&fakeStep{name: "c"}, errors.New("no")),
		(&fakeStep{name: "d"}).after(),
	})
	if err == nil || err.Error() != "a: current.json is damaged\nc: no" || !errors.Is(err, damage) {
		t.Errorf("error %v", err)
	}
	if planned[1].Err == nil || planned[3].Err != nil {
		t.Errorf("%+v", planned)
	}
}

func TestRunnerKeepsBackOnlyWhatNeedsTheFailed(t *testing.T) {
	bad := &fakeStep{name: "bad", todo: 1, applyErr: errors.New("no")}
	needs, alone := &fakeStep{name: "needs", todo: 1}, &fakeStep{name: "alone", todo: 1}
	planned, _ := PlanAll(t.Context(), []Step{bad.after(), needs.after("bad"), alone.after()})
	results, err := Runner{}.Apply(t.Context(), planned)
	if got, want := outcomes(results), "bad=failed needs=blocked alone=done"; got != want {
		t.Errorf("outcomes %q, want %q", got, want)
	}
	if err == nil || err.Error() != "bad: no" {
		t.Errorf("error %v, want the step's name once", err)
	}
}

// Whatever error a step returns after Ctrl-C, the run names what it was doing. A hint is kept: it may say where keys are.
func TestRunnerSaysWhatWasInterrupted(t *testing.T) {
	cut := fmt.Errorf("Patch \"https://10.0.0.1/api\": %w", context.Canceled)
	for want, end := range map[string]error{
		"terraform: interrupted (creating node 2)":                 cut,
		"terraform: waiting for a node: interrupted":               fmt.Errorf("terraform: %w", errors.Join(cut, &InterruptedError{Doing: "waiting for a node", Cause: errors.New("interrupted")})),
		"terraform: disk full\ncontext canceled (creating node 2)": errors.Join(errors.New("disk full"), context.Canceled),
		"terraform: exit status 1 (creating node 2)":               errors.New("exit status 1"),
		"terraform: " + cut.Error() + " (creating node 2)":         hint.With(cut, "the keys are in keys.json"),
	} {
		ctx, cancel := context.WithCancelCause(t.Context())
		step := Step{Name: "terraform", Plan: func(context.Context) (Plan, error) {
			return Plan{Changes: []Change{{Subject: Ref{Name: "node 2"}}}, Do: func(ctx context.Context) error {
				Progress(ctx, "creating node 2")
				cancel(errors.New("interrupted"))
				return end
			}}, nil
		}}
		planned, _ := PlanAll(ctx, []Step{step})
		if _, err := (Runner{}).Apply(ctx, planned); err == nil || err.Error() != want {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestRunnerDestroysBackwardsAndStopsAtTheFirstFailure(t *testing.T) {
	var order []string
	items := []Step{}
	for _, name := range []string{"a", "b", "c"} {
		s := &fakeStep{name: name, destroyed: &order}
		if name == "b" {
			s.applyErr = errors.New("in use")
		}
		items = append(items, s.after())
	}
	planned, err := PlanDestroy(t.Context(), items)
	if err != nil || len(order) > 0 {
		t.Fatalf("planning destroyed %v, %v", order, err)
	}
	_, err = Runner{}.Destroy(t.Context(), planned)
	if err == nil || strings.Join(order, " ") != "c b" {
		t.Errorf("destroyed %v, %v", order, err)
	}
}

func TestCheckOrderRefusesWhatCannotRun(t *testing.T) {
	a := &fakeStep{name: "a"}
	for _, items := range [][]Step{{a.after(), a.after()}, {a.after("b")}} {
		if err := CheckOrder(items); err == nil {
			t.Errorf("%v passed", items)
		}
	}
}

func TestUntilSaysWhatIsNotYetTrue(t *testing.T) {
	err := Until(t.Context(), "3 voters", 10*time.Millisecond, func(context.Context) (bool, string, error) {
		return false, "2 of 3", nil
	})
	var timeout *TimeoutError
	if !errors.As(err, &timeout) || timeout.Pending != "2 of 3" {
		t.Fatalf("error %v", err)
	}
}

func TestUntilEndsAtOnceOnAPermanentError(t *testing.T) {
	cause := errors.New("someone else's Consul")
	err := Until(t.Context(), "x", time.Hour, func(context.Context) (bool, string, error) { return false, "", Permanent(cause) })
	if !errors.Is(err, cause) {
		t.Fatal(err)
	}
}

func TestUntilEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	looks := 0
	err := Until(ctx, "3 voters", time.Hour, func(context.Context) (bool, string, error) {
		if looks++; looks == 2 {
			cancel(errors.New("interrupted"))
		}
		return false, "2 of 3", nil
	})
	if err == nil || err.Error() != "waiting for 3 voters: 2 of 3: interrupted" {
		t.Fatal(err)
	}
}
