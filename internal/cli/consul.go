// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
)

func newConsul(o *options) *cobra.Command {
	status := newCommand("status ENV", "Show the leader, the voters and each server", o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
		report, err := session.ConsulStatus(ctx)
		if err != nil {
			return err
		}
		err = o.printWith(struct {
			Environment string `json:"environment"`
			Well        bool   `json:"well"`
			app.ConsulReport
		}{session.Name(), report.Well(), report}, func(w io.Writer) { printConsul(w, report) })
		return orDegraded(err, report.Well())
	}))
	snapshots := backups{service: "Consul", list: (*app.Session).Snapshots, take: (*app.Session).TakeSnapshot}
	return newGroup("consul", "Inspect, back up, restore and rotate Consul",
		status, newSnapshot(o, snapshots), newConsulRestore(o), newConsulRotate(o), newManagementToken(o))
}

func printConsul(w io.Writer, r app.ConsulReport) {
	expires, keys := "-", fmt.Sprint(r.Keyring.Keys)
	if !r.Certificate.IsZero() {
		expires = r.Certificate.Local().Format(time.DateOnly)
	}
	if r.Keyring.Partial > 0 {
		keys += fmt.Sprintf(", %d of them not on every member: a rotation is incomplete", r.Keyring.Partial)
	}
	output.Rows(w, [][]string{
		{"leader", cmp.Or(r.Leader, "-")},
		{"voters", fmt.Sprintf("%d of %d, %d may fail", r.Voters, r.Wanted, r.FailureTolerance)},
		{"commit index", fmt.Sprint(r.CommitIndex)},
		{"certificates", "expire " + expires},
		{"gossip keys", cmp.Or(r.Keyring.Error, keys)},
	})
	fmt.Fprintln(w)
	rows := [][]string{{"SERVER", "ROLE", "GOSSIP", "ADDRESS", "VERSION", "INDEX", "NODE", "POD"}}
	for _, s := range r.Reports {
		rows = append(rows, []string{
			s.Name, cmp.Or(s.Role, "-"), cmp.Or(s.Gossip, "-"), cmp.Or(strings.TrimSuffix(s.Address, ":8300"), "-"), cmp.Or(s.Version, "-"),
			fmt.Sprint(s.LogIndex), cmp.Or(s.Node, "-"), s.Revision,
		})
	}
	output.Rows(w, rows)
	for _, line := range consulProblems(r) {
		output.Line(w, "  "+line)
	}
}

// consulProblems returns a line for each unhealthy server, and the notices.
func consulProblems(r app.ConsulReport) []string {
	lines := []string{}
	if r.Cause != "" {
		lines = append(lines, "no leader: "+r.Cause)
	}
	for _, s := range r.Reports {
		problems := []string{}
		if s.Error != "" {
			problems = append(problems, "unreachable: "+s.Error)
		}
		if s.Role != "" && !s.Healthy {
			problems = append(problems, "unhealthy according to the leader")
		}
		if s.Reason != "" {
			problems = append(problems, "pod: "+s.Reason)
		}
		if len(problems) == 0 {
			continue
		}
		since := ""
		if !s.Since.IsZero() {
			since = " (since " + formatTime(s.Since) + ")"
		}
		lines = append(lines, s.Name+since+" "+strings.Join(problems, "; "))
	}
	return append(lines, r.Notices...)
}

func newConsulRotate(o *options) *cobra.Command {
	return newGroup("rotate", "Rotate secrets of Consul, or continue an interrupted rotation",
		newRotation(o, app.RotateGossip, "Rotate the gossip encryption key, without restarts"),
		newRotation(o, app.RotateCerts, "Rotate the server certificates, with a rolling restart"),
		newRotation(o, app.RotateCA, "Rotate the CA and all certificates, with three rolling restarts"),
		newRotation(o, app.RotateToken, "Rotate the management token, without restarts"),
	)
}

func newRotation(o *options, rotation app.Rotation, short string) *cobra.Command {
	var yes bool
	c := newCommand(string(rotation)+" ENV", short, func(c *cobra.Command, args []string) error {
		if !yes {
			question := fmt.Sprintf("rotate the %s of Consul in %s, and apply everything that `clusterup diff %s` shows?", rotation, args[0], args[0])
			if err := o.confirm(c.Context(), question, "changed"); err != nil {
				return err
			}
		}
		return o.rotate(c.Context(), args, rotation)
	})
	c.Flags().BoolVar(&yes, "yes", false, "rotate without asking")
	o.addConsentFlags(c)
	o.addLockFlag(c)
	return c
}

// rotate repeats ordinary runs, each with the next phase of the rotation prepared.
func (o *options) rotate(ctx context.Context, args []string, rotation app.Rotation) error {
	for first, more := true, true; more; first = false {
		err := o.converge(ctx, args, run{prepare: func(ctx context.Context, session *app.Session) (err error) {
			var phase string
			if phase, more, err = session.NextTurn(ctx, rotation, first); err == nil && phase != "" {
				o.notice(phase)
			}
			return err
		}})
		if err != nil {
			return err
		}
	}
	return nil
}
