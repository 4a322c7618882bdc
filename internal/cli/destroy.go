// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
	"clusterup.dev/clusterup/internal/converge"
)

func newDestroy(o *options) *cobra.Command {
	var yes, purge bool
	const short = "Destroy an environment, and with --purge its data in the bucket"
	c := newCommand("destroy ENV", short, func(c *cobra.Command, args []string) error {
		return o.destroy(c.Context(), args[0], yes, purge)
	})
	c.Flags().BoolVar(&yes, "yes", false, "apply the plan without asking for the environment's name")
	c.Flags().BoolVar(&purge, "purge", false, "also delete the environment's data in the bucket: releases, tokens, "+
		"key shares and snapshots; with the module aws, also the KMS key that unseals Vault")
	o.addLockFlag(c)
	return c
}

// destroy plans, prints the plan, asks unless yes is set, and applies the plan.
func (o *options) destroy(ctx context.Context, environment string, yes, purge bool) error {
	start := time.Now()
	ctx, cancel, a, err := o.open(ctx, environment)
	if err != nil {
		return err
	}
	defer cancel()
	if !yes && !o.isInteractive() {
		return noTerminal("--yes")
	}
	session, err := a.OpenToDestroy(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	ctx = session.Context()
	destruction, err := session.PlanDestroy(ctx, purge)
	if err != nil {
		return err
	}
	if !yes {
		asked := time.Now()
		output.DestroyPlan(o.Err, o.terminal(o.Err), destruction.Planned)
		if err := o.confirmName(ctx, a.Name(), "", destroyQuestion(a, purge), "--yes"); err != nil {
			return err
		}
		start = start.Add(time.Since(asked))
	} else if o.format == "text" {
		output.DestroyPlan(o.Out, o.terminal(o.Out), destruction.Planned)
	}
	left, err := o.applyDestruction(ctx, destruction)
	if err != nil {
		return err
	}
	took, plan := time.Since(start), newPlanResult(destruction.Planned)
	return o.print(map[string]any{"environment": a.Name(), "plan": plan, "left": left, "seconds": took.Seconds()},
		fmt.Sprintf("%s: destroyed in %s; %s", a.Name(), output.Seconds(took), left))
}

func (o *options) applyDestruction(ctx context.Context, destruction *app.Destruction) (left string, err error) {
	var steps []string
	for _, p := range destruction.Planned {
		steps = append(steps, p.Step.Name)
	}
	progress := o.newProgress(steps)
	defer progress.End()
	return destruction.Apply(ctx, func(e converge.Event) {
		const noticeable = 20 * time.Millisecond // most steps have nothing to delete
		if e.Kind == converge.Done && e.Took < noticeable {
			e.Kind = converge.Unchanged
		}
		progress.Event(e)
	})
}

func destroyQuestion(a *app.App, purge bool) string {
	question := fmt.Sprintf("this destroys the cluster of %s with all its data", a.Name())
	if !a.HasOwnCluster() {
		question = fmt.Sprintf("this deletes the add-ons of %s with all their data; the cluster stays", a.Name())
	}
	if !purge {
		return question
	}
	question += "; it also deletes the environment's tokens, key shares and snapshots from the bucket"
	if key := a.SealKey(); key != "" {
		question += ", and schedules the deletion of the KMS key " + key +
			": without it, no copy of Vault's data can be restored"
	}
	return question
}
