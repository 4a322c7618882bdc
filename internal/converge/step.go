// SPDX-License-Identifier: Apache-2.0

// Package converge plans and applies steps: it runs each one as soon as the steps
// that it depends on are done, and waits with a deadline. It knows nothing of
// Kubernetes, Terraform, Consul or Vault.
package converge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusterup.dev/clusterup/internal/hint"
)

// Step is one idempotent part of an environment. Its functions can be called again
// and return when ctx ends.
type Step struct {
	Name  string   // "vault/init": in output, errors, the run history and --only
	After []string // names of the steps that have to be done first
	// Follows names earlier steps that change what this one finds, as a new pod template does for a rollout.
	// While one of them has something to do, the rest of this step's plan is known after it.
	Follows []string
	// Recovers says that earlier steps can repair what makes Plan fail, such as a server's Service. After an
	// error, the plan of such a step is unknown; any other step may change nothing in that run.
	Recovers bool
	// Plan only reads. When a part can't be known before another step has run, it
	// sets Plan.After or returns an error that wraps ErrNotYet.
	Plan func(ctx context.Context) (Plan, error)
	// PlanDestroy only reads, and plans the removal of what the step created; nil if there is never anything to
	// remove. It returns an error for every refusal that can be known.
	PlanDestroy func(ctx context.Context) (Plan, error)
}

// Plan is what a step would do. It is shown first, and then exactly that is applied.
type Plan struct {
	Changes []Change
	// After names the step that has to run before the rest of this plan can be
	// known ("terraform"); empty when the plan is complete.
	After string
	// Notices are shown with the plan and are no changes, such as two Ingresses that
	// claim one path.
	Notices []string
	// Do makes the changes. It returns ErrStale when what they are based on has
	// changed since. After it, the step's plan is empty.
	Do func(ctx context.Context) error
}

// Empty reports whether there is nothing to do.
func (p Plan) Empty() bool { return len(p.Changes) == 0 && p.After == "" }

// Apply makes the changes. A plan that can only be shown is stale.
func (p Plan) Apply(ctx context.Context) error {
	switch {
	case p.Do != nil:
		return p.Do(ctx)
	case p.Empty():
		return nil
	}
	return ErrStale
}

// ErrNotYet means that something doesn't exist yet and an earlier step creates it.
var ErrNotYet = errors.New("not there yet")

// ErrSilent is the ErrNotYet of something that exists but doesn't answer: an earlier step repairs it.
var ErrSilent = fmt.Errorf("no answer: %w", ErrNotYet)

// ErrStale means that what a plan is based on has changed since.
var ErrStale = errors.New("the plan is out of date")

func stepError(step string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", step, err)
}

// CheckOrder returns an error if two steps have the same name, or if a step comes
// before one that it depends on. So a list that passes has no cycle.
func CheckOrder(steps []Step) error {
	seen := make(map[string]bool, len(steps))
	for _, s := range steps {
		if seen[s.Name] {
			return fmt.Errorf("step %s is listed twice", s.Name)
		}
		for _, need := range s.After {
			if !seen[need] {
				return fmt.Errorf("step %s needs %s, which is not before it", s.Name, need)
			}
		}
		seen[s.Name] = true
	}
	return nil
}

// Planned is a step with its plan, or with the error that planning returned.
type Planned struct {
	Step Step
	Plan Plan
	Err  error
}

// Pending reports whether there is something to do or something not yet known.
func (p Planned) Pending() bool { return p.Err == nil && !p.Plan.Empty() }

// Changes returns the changes of all steps that could be planned.
func Changes(planned []Planned) []Change {
	var all []Change
	for _, p := range planned {
		if p.Err == nil {
			all = append(all, p.Plan.Changes...)
		}
	}
	return all
}

// PlanAll plans all steps in parallel. It returns the plans that could be made, and
// the errors of the others joined; an error that several steps returned only once.
func PlanAll(ctx context.Context, steps []Step) ([]Planned, error) {
	if err := CheckOrder(steps); err != nil {
		return nil, err
	}
	planned := make([]Planned, len(steps))
	var wait sync.WaitGroup
	for i, step := range steps {
		wait.Go(func() {
			plan, err := step.Plan(ctx)
			if errors.Is(err, ErrNotYet) {
				err = nil
				if plan.After == "" {
					plan.After = "an earlier step"
					if len(step.After) > 0 {
						plan.After = step.After[0]
					}
				}
			}
			planned[i] = Planned{Step: step, Plan: plan, Err: stepError(step.Name, err)}
		})
	}
	wait.Wait()
	markFollowers(planned)
	var errs []error
	reported := make(map[string]bool)
	for _, p := range planned {
		if cause := errors.Unwrap(p.Err); cause != nil && !reported[cause.Error()] {
			reported[cause.Error()] = true
			errs = append(errs, p.Err)
		}
	}
	return planned, errors.Join(errs...)
}

// markFollowers marks the plans that are incomplete by Step.Follows.
func markFollowers(planned []Planned) {
	pending := map[string]bool{}
	for i := range planned {
		p := &planned[i]
		if at := slices.IndexFunc(p.Step.Follows, func(name string) bool { return pending[name] }); at >= 0 {
			p.Plan.After = cmp.Or(p.Plan.After, p.Step.Follows[at])
		}
		pending[p.Step.Name] = p.Pending()
	}
}

// Outcome is the state of a step in an event, and its final state in a Result.
type Outcome string

// Started and Working are intermediate; the others are final.
const (
	Started   Outcome = "started"
	Working   Outcome = "working"   // Message says what the step does or waits for
	Done      Outcome = "done"      // its changes are applied
	Unchanged Outcome = "unchanged" // there was nothing to do
	Failed    Outcome = "failed"    // Message is the error
	Blocked   Outcome = "blocked"   // a step that it depends on did not succeed, or the run was stopped
)

// Event reports that the state of a step changed.
type Event struct {
	Step    string
	Kind    Outcome
	Message string
	Took    time.Duration
}

// Result is the outcome of one step.
type Result struct {
	Step    string  `json:"step"`
	Outcome Outcome `json:"outcome"`
	Changes int     `json:"changes"`
	Seconds float64 `json:"seconds"`
	Needs   string  `json:"needs,omitempty"` // of a blocked step: the failed step that it depends on
	Error   string  `json:"error,omitempty"`
	// Applied are the changes that the step made; those that it began if it failed.
	Applied []Change `json:"applied,omitempty"`

	err     error
	changed bool // this step, or one that it depends on, changed something
}

// Runner applies plans.
type Runner struct {
	Observe func(Event) // called from several goroutines at once; may be nil
	Gate    *Gate       // nil refuses adopting and destructive changes
}

func (r Runner) emit(e Event) {
	if r.Observe != nil {
		r.Observe(e)
	}
}

type running struct {
	done   chan struct{}
	result Result // may be read once done is closed
}

// Apply applies each plan as soon as the steps that it depends on are done. If the gate refuses a change, it
// applies nothing and returns no results.
//
// It plans a step again if a dependency changed something, or if its plan was not complete. The step fails with
// ErrStale if that plan has more than the first one showed or declared as unknown. What was unknown passes the
// gate then.
//
// A step that fails blocks only those that depend on it. The results have the order of planned. If ctx ended
// before all steps had started, its cause is one of the errors.
func (r Runner) Apply(ctx context.Context, planned []Planned) ([]Result, error) {
	r.Gate = cmp.Or(r.Gate, &Gate{})
	if err := r.Gate.Approve(ctx, Changes(planned)); err != nil {
		return nil, err
	}
	all := make(map[string]*running, len(planned))
	for _, p := range planned {
		all[p.Step.Name] = &running{done: make(chan struct{})}
	}
	var wait sync.WaitGroup
	for _, p := range planned {
		wait.Go(func() {
			this := all[p.Step.Name]
			defer close(this.done)
			this.result = r.run(ctx, p, all)
		})
	}
	wait.Wait()
	results, errs := make([]Result, 0, len(planned)), make([]error, 0, len(planned))
	for _, p := range planned {
		result := all[p.Step.Name].result
		results, errs = append(results, result), append(errs, result.err)
	}
	if slices.ContainsFunc(results, func(r Result) bool { return r.Outcome == Blocked && r.Needs == "" }) {
		errs = append(errs, context.Cause(ctx))
	}
	return results, errors.Join(errs...)
}

func (r Runner) run(ctx context.Context, p Planned, all map[string]*running) Result {
	result := Result{Step: p.Step.Name}
	for _, need := range p.Step.After {
		<-all[need].done
		needed := all[need].result
		if needed.Outcome == Failed || needed.Outcome == Blocked {
			result.Outcome, result.Needs = Blocked, cmp.Or(needed.Needs, need)
		}
		result.changed = result.changed || needed.changed
	}
	if result.Outcome == Blocked || mayStart(ctx) != nil {
		result.Outcome = Blocked
		r.emit(Event{Step: p.Step.Name, Kind: Blocked})
		return result
	}
	start := time.Now()
	var last atomic.Value // progress message
	working := WithProgress(ctx, func(m string) {
		last.Store(m)
		r.emit(Event{Step: p.Step.Name, Kind: Working, Message: m})
	})
	var err error
	result.Outcome, result.Applied, err = r.apply(working, p, result.changed)
	result.Changes = len(result.Applied)
	if err != nil && ctx.Err() != nil {
		doing, _ := last.Load().(string)
		err = interruption(ctx, p.Step.Name, doing, err)
	}
	result.changed = result.changed || result.Outcome == Done
	r.end(&result, start, err)
	return result
}

// interruption says what a step was doing when ctx ended. Errors of cancelled requests say less, unless they have a hint.
func interruption(ctx context.Context, step, doing string, err error) error {
	wait := new(InterruptedError)
	isWait, isNoise := errors.As(err, &wait), isCancellation(err) && hint.Of(err) == ""
	switch {
	case isWait && isNoise:
		return stepError(step, wait)
	case isWait:
		return err
	case isNoise:
		err = stepError(step, context.Cause(ctx))
	}
	if doing != "" {
		err = fmt.Errorf("%w (%s)", err, doing)
	}
	return err
}

// isCancellation reports whether err is about nothing but the end of a context.
func isCancellation(err error) bool {
	if _, ok := err.(*InterruptedError); ok { //nolint:errorlint // what wraps one may be about more
		return true
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return !slices.ContainsFunc(joined.Unwrap(), func(e error) bool { return !isCancellation(e) })
	}
	if inner := errors.Unwrap(err); inner != nil {
		return isCancellation(inner)
	}
	return errors.Is(err, context.Canceled)
}

// end completes the result of a step that ran, and emits its last event.
func (r Runner) end(result *Result, start time.Time, err error) {
	took := time.Since(start)
	result.Seconds, result.err = took.Seconds(), err
	if err != nil {
		result.Error = err.Error()
	}
	r.emit(Event{Step: result.Step, Kind: result.Outcome, Message: result.Error, Took: took})
}

func (r Runner) apply(ctx context.Context, p Planned, upstreamChanged bool) (Outcome, []Change, error) {
	if upstreamChanged || p.Plan.After != "" {
		r.emit(Event{Step: p.Step.Name, Kind: Started})
		fresh, err := r.replan(ctx, p)
		p.Plan, p.Err = fresh, stepError(p.Step.Name, explainStale(err))
	}
	switch {
	case p.Err != nil:
		return Failed, nil, p.Err
	case p.Plan.Empty():
		return Unchanged, nil, nil
	}
	r.emit(Event{Step: p.Step.Name, Kind: Started})
	if err := p.Plan.Apply(ctx); err != nil {
		return Failed, p.Plan.Changes, stepError(p.Step.Name, explainStale(err))
	}
	return Done, p.Plan.Changes, nil
}

// replan plans a step again, and returns an error unless the operator has agreed to the result.
func (r Runner) replan(ctx context.Context, shown Planned) (Plan, error) {
	fresh, err := planComplete(ctx, shown.Step)
	if err != nil {
		return fresh, err
	}
	isUnknown := shown.Plan.After != "" || shown.Err != nil && shown.Step.Recovers
	if unshown := Uncovered(shown.Plan.Changes, fresh.Changes); len(unshown) > 0 && !isUnknown {
		return fresh, fmt.Errorf("%w: it didn't show this: %s", ErrStale, list(unshown, actionOf))
	}
	return fresh, r.Gate.Approve(ctx, fresh.Changes)
}

func explainStale(err error) error {
	if !errors.Is(err, ErrStale) {
		return err
	}
	return hint.With(err, "something else changed it at the same time: look with `clusterup diff`, then run again")
}

// settleTime is how long a plan may stay incomplete although all that the step depends
// on is done: a controller may not have created yet what the step reads.
const settleTime = 2 * time.Minute

// planComplete plans a step whose dependencies are done.
func planComplete(ctx context.Context, step Step) (plan Plan, err error) {
	err = Until(ctx, "what it works on", settleTime, func(ctx context.Context) (bool, string, error) {
		plan, err = step.Plan(ctx)
		switch {
		case errors.Is(err, ErrNotYet):
			return false, "", err
		case err != nil:
			return false, "", Permanent(err)
		case plan.After != "":
			return false, "not known before " + plan.After, nil
		}
		return true, "", nil
	})
	return plan, err
}
