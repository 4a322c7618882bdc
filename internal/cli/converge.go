// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/status"
)

func newCreate(o *options) *cobra.Command {
	var yes bool
	var only []string
	c := newCommand("create ENV", "Create or update an environment", func(c *cobra.Command, args []string) error {
		if yes {
			o.Confirm = func(context.Context, string) error { return nil }
		} else if o.isInteractive() {
			o.Confirm = func(ctx context.Context, question string) error { return o.confirm(ctx, question, "installed") }
		}
		return o.converge(c.Context(), args, run{only: only, confirm: !yes})
	})
	c.Example = "clusterup create local\nclusterup create prod --yes --lock-timeout 10m"
	c.Flags().BoolVar(&yes, "yes", false, "apply the plan without asking, unless it is destructive, and install missing packages with apt-get")
	addOnlyFlag(c, &only)
	c.Flags().BoolVar(&o.Unpin, "unpin", false, "end a rollback and apply what the environment file says")
	o.addConsentFlags(c)
	o.addLockFlag(c)
	return c
}

// addOnlyFlag adds --only. It refuses an empty name, because an unset variable in a script must not select everything.
func addOnlyFlag(c *cobra.Command, only *[]string) {
	usage := "only the add-ons or steps with these `names`, and what they depend on (repeatable, or with commas)"
	c.Flags().Func("only", usage, func(value string) error {
		for name := range strings.SplitSeq(value, ",") {
			if name = strings.TrimSpace(name); name == "" {
				return errors.New("a name is empty")
			}
			*only = append(*only, name)
		}
		return nil
	})
}

// minInterval keeps a loop from loading the cluster.
const minInterval = time.Second

func newReconcile(o *options) *cobra.Command {
	var interval time.Duration
	var only []string
	c := newCommand("reconcile ENV", "Correct drift from the environment file without asking", func(c *cobra.Command, args []string) error {
		if !c.Flags().Changed("interval") {
			return o.converge(c.Context(), args, run{only: only})
		}
		if interval < minInterval {
			return hint.With(fmt.Errorf("an interval of %s is too short", interval), "use --interval %s or more, such as 5m", minInterval)
		}
		return o.reconcileEvery(c, args, only, interval)
	})
	c.Flags().DurationVar(&interval, "interval", 0, "repeat until interrupted, with this `duration` between runs")
	addOnlyFlag(c, &only)
	o.addConsentFlags(c)
	o.addLockFlag(c)
	return c
}

// reconcileEvery repeats until the context ends. It reports errors and continues.
func (o *options) reconcileEvery(c *cobra.Command, args, only []string, interval time.Duration) error {
	ctx, command := c.Context(), c.CommandPath()+" "+args[0]
	for {
		if err := o.converge(ctx, args, run{only: only, isUnattended: true}); err != nil {
			report(o.Err, o.explainStop(err, command))
		}
		select {
		case <-ctx.Done():
			return stopReason(context.Cause(ctx), nil, command)
		case <-time.After(interval):
		}
	}
}

func newDiff(o *options) *cobra.Command {
	var only []string
	c := newCommand("diff ENV", "Show what create would change", o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
		planned, err := session.Plan(ctx, only...)
		if err != nil && (planned == nil || !hasChanges(planned) && o.format == "text") {
			return err // without the failed step, "nothing to do" may be wrong
		}
		writeErr := o.printWith(newPlanResult(planned), func(w io.Writer) {
			output.Plan(w, o.terminal(w), planned)
			o.printPin(session.PinNotice(ctx))
		})
		if err == nil && writeErr == nil && hasChanges(planned) {
			return exitCode(ExitChanges)
		}
		return errors.Join(err, writeErr)
	}))
	c.Flags().BoolVar(&o.ShowKept, "show-kept", false, "also list the fields that programs filled in, which are no drift")
	addOnlyFlag(c, &only)
	return c
}

type run struct {
	only    []string                                              // add-ons or steps
	confirm bool                                                  // ask before the plan is applied
	prepare func(ctx context.Context, session *app.Session) error // called before the plan is made; may be nil

	isUnattended bool // no question may stop the run, not even on a terminal
}

// converge plans, asks if r says so, applies the plan and prints the status.
func (o *options) converge(ctx context.Context, args []string, r run) error {
	start := time.Now()
	if o.isInteractive() && !r.isUnattended {
		o.AskDestructive = o.askDestructive
	}
	return o.withSession(ctx, (*app.App).OpenLocked, args, func(ctx context.Context, session *app.Session, _ []string) error {
		if r.prepare != nil {
			if err := r.prepare(ctx, session); err != nil {
				return err
			}
		}
		planned, err := session.Plan(ctx, r.only...)
		if !hasChanges(planned) {
			if err != nil {
				return err
			}
			took, pin := time.Since(start), session.PinNotice(ctx)
			return o.printWith(runResult{Environment: session.Name(), Seconds: took.Seconds(), Next: pin}, func(w io.Writer) {
				fmt.Fprintf(w, "%s: nothing to do (%s)\n", session.Name(), output.Seconds(took))
				o.printPin(pin)
			})
		}
		asked := time.Now()
		if err := o.approve(ctx, session, planned, err, r.confirm); err != nil {
			return err
		}
		start = start.Add(time.Since(asked)) // the time of questions doesn't count
		return o.apply(ctx, session, planned, start, args[0])
	})
}

// apply carries out a plan. environment is as it was typed, for commands that it prints.
func (o *options) apply(ctx context.Context, session *app.Session, planned []converge.Planned, start time.Time, environment string) error {
	steps := make([]string, 0, len(planned))
	for _, p := range planned {
		steps = append(steps, p.Step.Name)
	}
	progress := o.newProgress(steps)
	results, err := session.Apply(ctx, planned, progress.Event)
	progress.End()
	o.running.Store(nil)
	if o.format == "text" {
		output.Unplanned(o.Out, o.terminal(o.Out), planned, results)
	}
	if err != nil && ctx.Err() != nil {
		return stoppedError{err, context.Cause(ctx)}
	}
	took, state, pin := time.Since(start), session.Status(ctx), session.PinNotice(ctx)
	result := runResult{Environment: session.Name(), Changed: true, Seconds: took.Seconds(), Steps: results, Status: &state, Next: pin}
	err = errors.Join(err, o.printWith(result, func(w io.Writer) {
		fmt.Fprintln(w)
		output.Rows(w, state.Rows())
		done := slices.DeleteFunc(slices.Clone(results), func(r converge.Result) bool { return r.Outcome != converge.Done })
		fmt.Fprintf(w, "\n%s: %s done in %s\n", session.Name(), status.Plural(len(done), "step"), output.Seconds(took))
		output.Undone(w, results)
		o.printPin(pin)
	}))
	if err == nil && o.Operation == "create" && o.format == "text" {
		o.printAddresses(ctx, session, environment)
	}
	return err
}

// printPin prints which release is pinned and what ends that; pin is empty if none is.
func (o *options) printPin(pin string) {
	if pin != "" {
		output.Line(o.Out, pin)
	}
}

func hasChanges(planned []converge.Planned) bool {
	return slices.ContainsFunc(planned, converge.Planned.Pending)
}
