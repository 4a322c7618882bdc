// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/status"
)

func newRelease(o *options) *cobra.Command {
	list := newCommand("list ENV", "List releases, the last attempted one first", o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
		all, err := session.Releases(ctx)
		if err != nil {
			return err
		}
		for _, r := range all {
			for i := range r.Addons {
				r.Addons[i].Items = nil // `release show` has them
			}
		}
		return o.printWith(map[string]any{"environment": session.Name(), "releases": all}, func(w io.Writer) {
			if len(all) == 0 {
				fmt.Fprintf(w, "%s has no releases yet\n", session.Name())
				return
			}
			output.Rows(w, releaseRows(all))
		})
	}))
	show := newCommand("show ENV [RELEASE]", "Show the add-ons and objects of the current or another release", o.reads(func(ctx context.Context, session *app.Session, args []string) error {
		r, err := session.ReleaseNamed(ctx, cmp.Or(optional(args, 1), "current"))
		if err != nil {
			return err
		}
		return o.printWith(r, func(w io.Writer) { printRelease(w, r) })
	}))
	diff := newCommand("diff ENV [FROM] [TO]", "Compare two releases, or the current one with the environment file", o.reads(func(ctx context.Context, session *app.Session, args []string) error {
		comparison, err := session.Compare(ctx, optional(args, 1), optional(args, 2))
		if err != nil {
			return err
		}
		return o.printWith(comparison, func(w io.Writer) { printComparison(w, o.terminal(w), comparison, optional(args, 2) == "") })
	}))
	return newGroup("release", "List, compare, roll back and delete releases", list, show, diff, newReleaseRollback(o), newReleaseGC(o))
}

func newReleaseRollback(o *options) *cobra.Command {
	var yes bool
	c := newCommand("rollback ENV RELEASE", "Roll back to an earlier release", func(c *cobra.Command, args []string) error {
		return o.converge(c.Context(), args, run{confirm: !yes, prepare: func(ctx context.Context, session *app.Session) error {
			return session.Rollback(ctx, args[1])
		}})
	})
	c.Example = "clusterup release rollback prod previous"
	c.Flags().BoolVar(&yes, "yes", false, "apply the plan without asking")
	o.addConsentFlags(c)
	o.addLockFlag(c)
	return c
}

func newReleaseGC(o *options) *cobra.Command {
	var keep int
	var yes bool
	c := newCommand("gc ENV", "Delete old releases, and the objects that only they use", func(c *cobra.Command, args []string) error {
		if keep < 1 {
			return hint.With(fmt.Errorf("invalid number of releases to keep: %d", keep), "use --keep 1 or more")
		}
		return o.changes(func(ctx context.Context, session *app.Session, _ []string) error {
			return o.deleteReleases(ctx, session, keep, yes)
		})(c, args)
	})
	c.Flags().IntVar(&keep, "keep", 10, "keep the newest `number` of releases")
	c.Flags().BoolVar(&yes, "yes", false, "delete without asking")
	o.addLockFlag(c)
	return c
}

func (o *options) deleteReleases(ctx context.Context, session *app.Session, keep int, yes bool) error {
	garbage, err := session.Garbage(ctx, keep)
	if err != nil {
		return err
	}
	amount := fmt.Sprintf("%s, %s (%s), %s, %s", status.Plural(len(garbage.Releases), "release"), status.Plural(garbage.Objects, "object"),
		formatSize(garbage.Bytes), status.Plural(garbage.Attempts, "attempt"), status.Plural(garbage.Runs, "run record"))
	result := fmt.Sprintf("%s: nothing to delete, %s kept", session.Name(), status.Plural(garbage.Kept, "release"))
	if !garbage.Empty() {
		if o.format == "text" {
			if len(garbage.Releases) > 0 {
				output.Rows(o.Err, releaseRows(garbage.Releases))
			}
			o.notice(fmt.Sprintf("to delete: %s; %s kept", amount, status.Plural(garbage.Kept, "release")))
		}
		if !yes {
			if err := o.confirm(ctx, "delete this?", "deleted"); err != nil {
				return err
			}
		}
		if err := session.Collect(ctx, garbage); err != nil {
			return err
		}
		result = fmt.Sprintf("%s: deleted %s", session.Name(), amount)
	}
	return o.print(struct {
		Environment string      `json:"environment"`
		Deleted     app.Garbage `json:"deleted"`
	}{session.Name(), garbage}, result)
}

func releaseRows(all []app.Release) [][]string {
	rows := [][]string{{"RELEASE", "FIRST ATTEMPTED", "BY", "OBJECTS", "STATE", "ADD-ONS"}}
	for _, r := range all {
		addons := []string{}
		for _, a := range r.Addons {
			addons = append(addons, a.Name+" "+a.Version)
		}
		contents := cmp.Or(strings.Join(addons, ", "), "-")
		if len(r.Damage) > 0 {
			contents += "; damaged: " + strings.Join(r.Damage, "; ")
		}
		rows = append(rows, []string{app.Short(r.Digest), cmp.Or(formatTime(r.First), "-"), cmp.Or(r.Who, "-"), strconv.Itoa(r.Objects), cmp.Or(releaseState(r), "-"), contents})
	}
	return rows
}

func releaseState(r app.Release) string {
	states := []string{}
	add := func(applies bool, text string) {
		if applies {
			states = append(states, text)
		}
	}
	add(r.Current, "current")
	add(r.Previous, "previous")
	add(r.Pinned, "pinned")
	add(r.Attempted, "attempted since")
	add(!r.Ready, "never became ready")
	return strings.Join(states, ", ")
}

func printRelease(w io.Writer, r app.Release) {
	output.Rows(w, [][]string{
		{"release", r.Digest}, {"first attempted", cmp.Or(formatTime(r.First), "-") + " by " + cmp.Or(r.Who, "-")}, {"state", cmp.Or(releaseState(r), "-")},
	})
	for _, damage := range r.Damage {
		output.Line(w, "  damaged: "+damage)
	}
	for _, a := range r.Addons {
		fmt.Fprintf(w, "\n  %s %s\n", a.Name, a.Version)
		for _, item := range a.Items {
			tokens := ""
			if len(item.Tokens) > 0 {
				tokens = "  (from tokens: " + strings.Join(item.Tokens, ", ") + ")"
			}
			fmt.Fprintf(w, "    %s %s%s\n", item.Kind, strings.TrimPrefix(item.Namespace+"/"+item.Name, "/"), tokens)
		}
	}
}

func printComparison(w io.Writer, t output.Terminal, c app.Comparison, withFile bool) {
	to := app.Short(c.To)
	if withFile {
		to += " (from the environment file)"
	}
	fmt.Fprintf(w, "%s → %s\n", cmp.Or(app.Short(c.From), "(none)"), to)
	if len(c.Addons) == 0 {
		fmt.Fprintln(w, "no differences")
	}
	for _, a := range c.Addons {
		title := a.Name + " " + a.To
		if a.From != a.To {
			title = fmt.Sprintf("%s %s → %s", a.Name, cmp.Or(a.From, "(none)"), cmp.Or(a.To, "(none)"))
		}
		output.Changes(w, t, title, a.Changes)
	}
}
