// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube/ready"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/store"
)

// history is where a session records what it changes.
type history struct {
	run             *release.RunWriter // while something is changed
	historyReported sync.Once
}

// begin adds a run to the history, with its release if it is known, and returns a function
// that adds its result. No run fails because the history can't be written.
func (s *Session) begin(ctx context.Context, digest string, planned []converge.Planned) (end func(ctx context.Context, results []converge.Result, err error)) {
	if !s.hasStoredKey() { // nothing can be signed
		return func(context.Context, []converge.Result, error) {}
	}
	begun := time.Now()
	start := release.RunStart{Operation: s.options.Operation, Version: s.options.Version, Release: digest, Plan: map[string]int{}}
	start.Only = s.only
	for _, p := range planned {
		for _, c := range p.Plan.Changes {
			start.Plan[string(c.Action)]++
		}
	}
	if s.lease != nil {
		start.Fence = s.lease.Fence()
	}
	writer, err := release.BeginRun(ctx, s.bucket, start)
	s.run = writer
	s.reportHistory(err)
	return func(ctx context.Context, results []converge.Result, err error) {
		end := release.RunEnd{Outcome: outcome(ctx, err), Seconds: time.Since(begun).Seconds(), Steps: runSteps(results)}
		if err != nil {
			end.Error = ready.WithoutLogs(err.Error())
		}
		s.reportHistory(writer.End(ctx, end))
		s.run = nil
	}
}

// reportHistory reports, once, that the history lacks this run.
func (s *Session) reportHistory(err error) {
	if err != nil {
		s.historyReported.Do(func() { s.say("this run is not in the history: %v", err) })
	}
}

func outcome(ctx context.Context, err error) string {
	switch {
	case err == nil:
		return release.RunDone
	case ctx.Err() != nil, errors.Is(err, store.ErrLost):
		return release.RunStopped
	}
	return release.RunFailed
}

func runSteps(results []converge.Result) []release.RunStep {
	steps := []release.RunStep{}
	for _, r := range results {
		if r.Outcome == converge.Unchanged {
			continue
		}
		steps = append(steps, release.RunStep{Step: r.Step, Outcome: string(r.Outcome), Changes: r.Changes, Seconds: r.Seconds, Error: ready.WithoutLogs(r.Error)})
	}
	return steps
}

// Ran is one run of the history.
type Ran struct {
	ID string `json:"id"`
	release.RunStart
	Outcome string            `json:"outcome"` // done, failed, stopped, running, or died
	Seconds float64           `json:"seconds,omitempty"`
	Error   string            `json:"error,omitempty"`
	Steps   []release.RunStep `json:"steps,omitempty"`
}

// History returns the newest runs, the newest first, and the number of all runs.
func (s *Session) History(ctx context.Context, limit int) ([]Ran, int, error) {
	runs, all, err := release.Runs(ctx, s.bucket, limit)
	if err != nil || len(runs) == 0 {
		return nil, all, err
	}
	lock, err := store.Inspect(ctx, s.s3)
	if err != nil {
		return nil, 0, err
	}
	history := make([]Ran, 0, len(runs))
	for _, r := range runs {
		one := Ran{ID: r.ID, RunStart: r.Start, Outcome: "died"}
		one.Release = r.Release()
		switch {
		case r.End != nil:
			one.Outcome, one.Seconds, one.Error, one.Steps = r.End.Outcome, r.End.Seconds, r.End.Error, r.End.Steps
		case lock.Held && !lock.Gone && lock.Fence == r.Start.Fence:
			one.Outcome, one.Seconds = "running", time.Since(r.Start.At).Seconds()
		}
		history = append(history, one)
	}
	return history, all, nil
}

// Unlock breaks the run lock and returns who held it, in a sentence.
func (s *Session) Unlock(ctx context.Context) (string, error) {
	if s.s3 == nil {
		return s.Name() + " has no store yet, so no run holds its lock", nil
	}
	was, err := store.Break(ctx, s.s3)
	switch {
	case err != nil:
		return "", err
	case !was.Held:
		return "no run held the lock of " + s.Name(), nil
	}
	return fmt.Sprintf("took the lock of %s from %s (%s, since %s)", s.Name(), was.Owner, was.Operation, was.Since.Format("2006-01-02 15:04:05 MST")), nil
}
