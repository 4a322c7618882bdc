// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/status"
)

// approve prints a plan, and returns nil if it may be applied. unplanned has the errors of steps without a plan.
func (o *options) approve(ctx context.Context, session *app.Session, planned []converge.Planned, unplanned error, confirm bool) error {
	refusal := session.Check(planned)
	if confirm || errors.Is(refusal, converge.ErrNoConsent) {
		output.Plan(o.Err, o.terminal(o.Err), planned)
	} else if refusal == nil && o.format == "text" {
		output.KnownPlan(o.Out, o.terminal(o.Out), planned)
	}
	if refusal != nil {
		return refusal
	}
	if confirm {
		if unplanned != nil {
			report(o.Err, unplanned)
		}
		if err := o.confirm(ctx, "apply this plan?", "changed"); err != nil {
			return err
		}
	}
	return session.Approve(ctx, planned)
}

// askDestructive asks about destructive changes, before the run or when they become known.
func (o *options) askDestructive(ctx context.Context, changes []converge.Change) error {
	outcome := "changed"
	if progress := o.running.Load(); progress != nil {
		defer progress.Pause()()
		outcome = "changed by this step"
	}
	output.Destructive(o.Err, o.terminal(o.Err), changes)
	return o.confirm(ctx, "make "+status.Plural(len(changes), "destructive change")+"?", outcome)
}

// addConsentFlags adds the flags of converge.Gate.
func (o *options) addConsentFlags(c *cobra.Command) {
	c.Flags().VarPF(selectionFlag{&o.AllowPrune}, "allow-prune", "",
		"allow the destructive changes of the plan, or only those with these `names` "+
			"(KIND/NAMESPACE/NAME or Terraform addresses)").NoOptDefVal = everything
	c.Flags().VarPF(selectionFlag{&o.Adopt}, "adopt", "",
		"take over objects that clusterup didn't create, or only those with these `names`").NoOptDefVal = everything
}

// everything is the value of a consent flag without names.
const everything = "all"

// selectionFlag reads a repeatable flag with names that are separated by commas.
type selectionFlag struct{ *converge.Selection }

func (selectionFlag) Type() string { return "names" }

func (f selectionFlag) String() string { return strings.Join(f.Names, ",") }

func (f selectionFlag) Set(value string) error {
	switch value {
	case everything, "true":
		f.All = true
	case "false":
		*f.Selection = converge.Selection{}
	case "":
		return errors.New("it names no object")
	default:
		f.Names = append(f.Names, splitNames(value)...)
	}
	return nil
}

// splitNames splits at commas, except in the quoted key of a Terraform address.
func splitNames(value string) []string {
	var names []string
	start, isQuoted := 0, false
	for i, r := range value {
		switch {
		case r == '"':
			isQuoted = !isQuoted
		case r == ',' && !isQuoted:
			names, start = append(names, strings.TrimSpace(value[start:i])), i+1
		}
	}
	return append(names, strings.TrimSpace(value[start:]))
}
