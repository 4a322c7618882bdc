// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
)

// maxSecret is what fits into a Secret, encoded and with others.
const maxSecret = 512 << 10

func newSecret(o *options) *cobra.Command {
	set := newCommand("set ENV ADDON/NAME", "Set or rotate a token of kind given", o.changes(func(ctx context.Context, session *app.Session, args []string) error {
		generation, err := session.SetToken(ctx, args[1], func() ([]byte, error) {
			if !o.isInteractive() {
				return readUntil(ctx, func() ([]byte, error) { return o.readFile("-", maxSecret) })
			}
			defer pauseDeadline(ctx)()
			return o.askHidden(ctx, fmt.Sprintf("value of %s, hidden: ", args[1]))
		})
		if err != nil {
			return err
		}
		return o.printStoredToken(session.Name(), args[0], args[1], generation)
	}))
	set.Long = "It reads the value from stdin, or at a terminal from a hidden prompt, which takes\none line, a PEM block or a JSON object. Line breaks at the end are removed."
	set.Example = "clusterup secret set prod shop/api-key < api-key.txt"
	o.addLockFlag(set)
	return newGroup("secret", "Set, rotate and copy the tokens of add-ons", set, newSecretRotate(o), newSecretCopy(o))
}

func newSecretRotate(o *options) *cobra.Command {
	run := func(ctx context.Context, session *app.Session, args []string) error {
		generation, err := session.RotateSecret(ctx, args[1])
		if err != nil {
			return err
		}
		return o.printStoredToken(session.Name(), args[0], args[1], generation)
	}
	rotate := newCommand("rotate ENV ADDON/NAME", "Generate a new value for a token", o.changes(run))
	rotate.Long = "ADDON/random replaces all values that the add-on's chart has generated.\n" +
		"A database keeps its old password until you change it there."
	rotate.Example = "clusterup secret rotate prod shop/random"
	o.addLockFlag(rotate)
	return rotate
}

func newSecretCopy(o *options) *cobra.Command {
	run := func(ctx context.Context, session *app.Session, args []string) error {
		generation, err := session.CopyToken(ctx, args[1], args[2])
		if err != nil {
			return err
		}
		return o.printStoredToken(session.Name(), args[0], args[2], generation)
	}
	command := newCommand("copy ENV OLD NEW", "Give a renamed token its former value", o.changes(run))
	command.Example = "clusterup secret copy prod shop/admin store/admin"
	o.addLockFlag(command)
	return command
}

// printStoredToken takes the environment's name, and the argument that selects it.
func (o *options) printStoredToken(name, argument, id string, generation int) error {
	return o.print(map[string]any{"token": id, "generation": generation},
		fmt.Sprintf("%s: token %s is stored; `clusterup create %s` applies it", name, id, argument))
}
