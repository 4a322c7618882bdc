// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
)

func newInit(o *options) *cobra.Command {
	c := newCommand("init [ENV]", "Write a built-in environment file, local by default, to edit it", func(_ *cobra.Command, args []string) error {
		name := cmp.Or(optional(args, 0), "local")
		path, err := app.WriteEnvironment(name)
		if err != nil {
			return err
		}
		return o.print(map[string]string{"environment": name, "file": path}, fmt.Sprintf("wrote %s\nnext: edit it, then run `%s create %s`", path, programName(), name))
	})
	c.Long = "ENV is local, kind (a trial on an existing cluster), existing (an existing\ncluster and a bucket) or aws (a cluster on AWS)."
	return c
}

func newRender(o *options) *cobra.Command {
	var addon, dir string
	c := newCommand("render ENV", "Render the manifests offline, with placeholders for secrets", func(c *cobra.Command, args []string) error {
		if dir == "text" || dir == "json" {
			return hint.With(fmt.Errorf("--output of render names a folder, not the format %s", dir), "the format is -o %s; a folder of that name is --output ./%s", dir, dir)
		}
		_, cancel, a, err := o.open(c.Context(), args[0])
		if err != nil {
			return err
		}
		defer cancel()
		return o.render(a, dir, addon)
	})
	c.Flags().StringVar(&addon, "addon", "", "only this `add-on`")
	c.Flags().StringVar(&dir, "output", "", "write into this `folder`: a folder for each add-on and a file for each template")
	// --output has another meaning here; -o is the format as everywhere.
	c.Flags().StringVarP(&o.format, "format", "o", "text", "output `format`: text or json")
	return c
}

func (o *options) render(a *app.App, dir, addon string) error {
	switch {
	case dir != "":
		dir = filepath.Clean(dir)
		files, err := a.RenderTo(dir, addon)
		if err != nil {
			return err
		}
		paths := make([]string, 0, len(files))
		for _, file := range files {
			paths = append(paths, filepath.Join(dir, file))
		}
		return o.print(map[string]any{"folder": dir, "files": files}, strings.Join(paths, "\n"))
	case o.format == "json":
		list, err := a.RenderList(addon)
		if err != nil {
			return err
		}
		return writeJSON(o.Out, list)
	}
	manifests, err := a.Render(addon)
	if err != nil {
		return err
	}
	_, err = o.Out.Write(manifests)
	return err
}

func newStatus(o *options) *cobra.Command {
	var wait bool
	c := newCommand("status ENV", "Show the state of nodes, add-ons, Consul and Vault, and drift", o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
		state := session.StatusAndDrift(ctx)
		if wait && !state.Healthy {
			err := converge.Until(ctx, "a healthy environment", cmp.Or(o.timeout, session.Timeout()), func(ctx context.Context) (bool, string, error) {
				state = session.StatusAndDrift(ctx)
				return state.Healthy, state.Problem(), nil
			})
			if err != nil {
				return err
			}
		}
		err := o.printWith(state, func(w io.Writer) { output.Rows(w, state.Rows()) })
		return orDegraded(err, state.Healthy)
	}))
	c.Flags().BoolVar(&wait, "wait", false, "wait until the environment is healthy")
	return c
}

// orDegraded sets the exit code of a command that printed the state of something unhealthy.
func orDegraded(err error, healthy bool) error {
	if err == nil && !healthy {
		return exitCode(ExitDegraded)
	}
	return err
}

func newUnlock(o *options) *cobra.Command {
	return newCommand("unlock ENV", "Release the run lock of a run that no longer exists", o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
		result, err := session.Unlock(ctx)
		if err != nil {
			return err
		}
		return o.print(map[string]string{"result": result}, result)
	}))
}

func newHistory(o *options) *cobra.Command {
	var last int
	c := newCommand("history ENV", "List the runs that changed an environment, newest first", func(c *cobra.Command, args []string) error {
		if last < 0 {
			return hint.With(fmt.Errorf("invalid number of runs: %d", last), "use --last 20, or --last 0 for all")
		}
		return o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
			runs, all, err := session.History(ctx, last)
			if err != nil {
				return err
			}
			return o.printWith(map[string]any{"environment": session.Name(), "runs": append([]app.Ran{}, runs...), "all": all}, func(w io.Writer) {
				printHistory(w, session.Name(), runs, all)
			})
		})(c, args)
	})
	c.Flags().IntVar(&last, "last", 20, "this `number` of runs; 0 for all")
	return c
}

func printHistory(w io.Writer, name string, runs []app.Ran, all int) {
	if all == 0 {
		fmt.Fprintf(w, "%s has no runs yet\n", name)
		return
	}
	rows := [][]string{{"TIME", "OPERATOR", "OPERATION", "RELEASE", "OUTCOME", "DURATION", ""}}
	for _, r := range runs {
		took := "-"
		if r.Seconds > 0 {
			took = output.Seconds(time.Duration(r.Seconds * float64(time.Second)))
		}
		if len(r.Only) > 0 {
			r.Operation += " --only " + strings.Join(r.Only, ",")
		}
		rows = append(rows, []string{formatTime(r.At), r.Who, r.Operation, cmp.Or(app.Short(r.Release), "-"), r.Outcome, took, r.Error})
	}
	output.Rows(w, rows)
	if older := all - len(runs); older > 0 {
		fmt.Fprintf(w, "  and %d older; use --last 0 for all\n", older)
	}
}
