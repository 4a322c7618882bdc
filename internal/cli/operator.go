// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
)

func newOperator(o *options) *cobra.Command {
	list := newCommand("list ENV", "List operators and what they can decrypt", o.reads(func(_ context.Context, session *app.Session, _ []string) error {
		operators, err := session.Operators()
		if err != nil {
			return err
		}
		rows := [][]string{{"NAME", "ACCESS", "KEY"}}
		for _, one := range operators {
			rows = append(rows, []string{one.Name, string(one.Access), one.Key})
		}
		return o.printWith(operators, func(w io.Writer) { output.Rows(w, rows) })
	}))
	add := newCommand("add ENV", "Encrypt all secrets to new operators of the environment file", o.changes(func(ctx context.Context, session *app.Session, _ []string) error {
		added, err := withAccess(session, app.NewAccess)
		if err == nil {
			err = session.Recorded(ctx, session.AddOperators)
		}
		if err != nil {
			return err
		}
		return o.printWith(map[string][]string{"added": added}, func(w io.Writer) {
			fmt.Fprintf(w, "%s: %s can decrypt its secrets now\n", session.Name(), cmp.Or(strings.Join(added, ", "), "every operator"))
			o.notice(fmt.Sprintf("next, run `clusterup create %s`: new snapshots will be encrypted to them too", session.Name()))
		})
	}))
	add.Long = "First add the person's public key to spec.operators. An operator who can already decrypt the secrets runs this."
	o.addLockFlag(add)
	return newGroup("operator", "Let operators join and leave", list, add, newOperatorRemove(o))
}

func newOperatorRemove(o *options) *cobra.Command {
	var yes bool
	c := newCommand("remove ENV", "Rotate everything that former operators know", func(c *cobra.Command, args []string) error {
		if !yes {
			var names []string
			err := o.withSession(c.Context(), (*app.App).OpenReadOnly, args, func(_ context.Context, session *app.Session, _ []string) (err error) {
				names, err = withAccess(session, app.FormerAccess)
				return err
			})
			if err == nil && len(names) > 0 {
				question := fmt.Sprintf("rotate all that %s knows, and apply everything that `clusterup diff %s` shows? Consul and Vault restart several times, for 5 to 10 minutes", strings.Join(names, ", "), args[0])
				err = o.confirm(c.Context(), question, "changed")
			}
			if err != nil {
				return err
			}
		}
		return o.removeOperators(c.Context(), args)
	})
	c.Long = "First remove the person from spec.operators. Servers restart one at a time, several times. If this is interrupted, run it again."
	c.Flags().BoolVar(&yes, "yes", false, "rotate without asking")
	o.addConsentFlags(c)
	o.addLockFlag(c)
	return c
}

// withAccess names the operators with this access.
func withAccess(session *app.Session, access app.Access) (names []string, err error) {
	operators, err := session.Operators()
	for _, one := range operators {
		if one.Access == access {
			names = append(names, one.Name)
		}
	}
	return names, err
}

func (o *options) removeOperators(ctx context.Context, args []string) error {
	var names []string
	err := o.withSession(ctx, (*app.App).OpenLocked, args, func(ctx context.Context, session *app.Session, _ []string) error {
		return session.Recorded(ctx, func(ctx context.Context) (err error) {
			names, err = session.RemoveOperators(ctx)
			return err
		})
	})
	if err != nil {
		return err
	}
	o.notice("the bucket has a new signing key, and its secrets are encrypted only to the operators of the environment file")
	for _, rotation := range []app.Rotation{app.RotateGossip, app.RotateAll} {
		if err := o.rotateKnown(ctx, args, rotation); err != nil {
			return err
		}
	}
	return o.withSession(ctx, (*app.App).OpenLocked, args, func(ctx context.Context, session *app.Session, _ []string) error {
		if err := session.FinishRemoval(ctx); err != nil {
			return err
		}
		left := session.NotRotated()
		return o.printWith(map[string][]string{"removed": names, "notRotated": left}, func(w io.Writer) {
			fmt.Fprintf(w, "\n%s can't use the secrets of %s any more. clusterup can't rotate these:\n", strings.Join(names, ", "), session.Name())
			for _, line := range left {
				output.Line(w, "  "+line)
			}
		})
	})
}

// rotateKnown rotates until former operators know none of these tokens. The first rotation may only complete an earlier one.
func (o *options) rotateKnown(ctx context.Context, args []string, rotation app.Rotation) error {
	for range 3 {
		known := false
		err := o.withSession(ctx, (*app.App).OpenReadOnly, args, func(ctx context.Context, session *app.Session, _ []string) (err error) {
			known, err = session.IsKnown(ctx, rotation)
			return err
		})
		if err != nil || !known {
			return err
		}
		if err := o.rotate(ctx, args, rotation); err != nil {
			return err
		}
	}
	return nil
}
