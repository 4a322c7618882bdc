// SPDX-License-Identifier: Apache-2.0

// Package steptest tests what every converge.Step has to do.
package steptest

import (
	"context"
	"testing"
	"time"

	"clusterup.dev/clusterup/internal/converge"
)

// Run plans, applies, expects an empty plan, applies that and expects no change, and
// destroys twice. Each call of open returns the step as a new run of the program would
// open it; at first there must be something to do.
func Run(t *testing.T, open func() converge.Step) {
	t.Helper()
	ctx := t.Context()
	first := Plan(ctx, t, open())
	if first.Empty() {
		t.Fatal("the first plan is empty")
	}
	apply(ctx, t, first)
	again := Plan(ctx, t, open())
	if !again.Empty() {
		t.Fatalf("the plan after apply is not empty: %+v", again.Changes)
	}
	apply(ctx, t, again)
	if p := Plan(ctx, t, open()); !p.Empty() {
		t.Fatalf("applying an empty plan left something to do: %+v", p.Changes)
	}
	for range 2 {
		if err := open().Destroy(ctx); err != nil {
			t.Fatalf("destroy: %v", err)
		}
	}
}

// Interrupted applies a step with a context that ends in the middle of it, then plans and
// applies it again, and expects an empty plan. interrupt arranges that the context's cancel
// function is called while the step works.
func Interrupted(t *testing.T, open func() converge.Step, interrupt func(cancel context.CancelFunc)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	p := Plan(ctx, t, open())
	interrupt(cancel)
	_ = p.Apply(ctx) // any error is allowed; what it leaves behind is tested
	cancel()
	apply(t.Context(), t, Plan(t.Context(), t, open()))
	if p := Plan(t.Context(), t, open()); !p.Empty() {
		t.Fatalf("after an interrupted and a complete run there is something left: %+v", p.Changes)
	}
}

// Plan plans a step as converge.Runner does: a plan that isn't complete yet, because a
// server doesn't answer for example, is made again.
func Plan(ctx context.Context, t *testing.T, s converge.Step) (p converge.Plan) {
	t.Helper()
	err := converge.Until(ctx, "a complete plan of "+s.Name, time.Minute, func(ctx context.Context) (bool, string, error) {
		var err error
		p, err = s.Plan(ctx)
		return p.After == "", "it needs " + p.After, converge.Permanent(err)
	})
	if err != nil {
		t.Fatalf("plan of %s: %v", s.Name, err)
	}
	return p
}

func apply(ctx context.Context, t *testing.T, p converge.Plan) {
	t.Helper()
	if err := p.Apply(ctx); err != nil {
		t.Fatalf("apply: %v", err)
	}
}
