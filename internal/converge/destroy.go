// SPDX-License-Identifier: Apache-2.0

package converge

import (
	"context"
	"slices"
	"time"
)

// PlanDestroy plans the removal of all steps, and returns the plans in the order of removal: the last step first. It
// returns no plans if one fails. The error is that of the earliest step, because the others depend on it.
func PlanDestroy(ctx context.Context, steps []Step) ([]Planned, error) {
	planned := make([]Planned, len(steps))
	for i, step := range steps {
		planned[i].Step = step
		if step.PlanDestroy == nil {
			continue
		}
		plan, err := step.PlanDestroy(ctx)
		if err != nil {
			return nil, stepError(step.Name, err)
		}
		planned[i].Plan = plan
	}
	slices.Reverse(planned)
	return planned, nil
}

// Destroy applies the plans of PlanDestroy one after another, and never plans again. They pass no gate, because the
// command is the consent. It stops at the first error: earlier steps may still be needed to try again.
func (r Runner) Destroy(ctx context.Context, planned []Planned) ([]Result, error) {
	results := make([]Result, 0, len(planned))
	for _, p := range planned {
		name := p.Step.Name
		start, result := time.Now(), Result{Step: name, Outcome: Done, Changes: len(p.Plan.Changes)}
		r.emit(Event{Step: name, Kind: Started})
		err := mayStart(ctx)
		if err == nil {
			working := WithProgress(ctx, func(m string) { r.emit(Event{Step: name, Kind: Working, Message: m}) })
			err = stepError(name, p.Plan.Apply(working))
		}
		if err != nil {
			result.Outcome = Failed
		}
		r.end(&result, start, err)
		results = append(results, result)
		if err != nil {
			return results, err
		}
	}
	return results, nil
}

// Destroy plans and applies the removal of this step alone. It returns the errors of both.
func (s Step) Destroy(ctx context.Context) error {
	planned, err := PlanDestroy(ctx, []Step{s})
	if err == nil {
		_, err = Runner{}.Destroy(ctx, planned)
	}
	return err
}
