// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/status"
)

var version = "unversioned" //nolint:gochecknoglobals // the linker can only set a variable

// options are the streams of the process and the flags of the command.
type options struct {
	Streams
	app.Options // most flags are options of the environment

	format   string // text or json
	logLevel string
	noColor  bool
	timeout  time.Duration // 0: the environment's

	shareFiles []string // files with key shares
	sharesOf   []string // HOLDER=FILE

	running atomic.Pointer[output.Progress] // of the steps that are being applied
	cause   func() error                    // why the run was stopped, nil if it wasn't; nil before an environment is open
}

func newRoot(s Streams) *cobra.Command {
	o := &options{Streams: s}
	o.Version, o.Say = version, o.notice
	root := &cobra.Command{
		Use:   "clusterup",
		Short: "Create Kubernetes clusters with Consul, Vault and ingress",
		Long: "clusterup creates a Kubernetes cluster with Terraform and installs add-ons:\nConsul, an unsealed Vault, an ingress, and your own. Run it again to correct\ndrift.\n\n" +
			"Exit codes: 0 done or no changes, 1 error, 2 diff found changes,\n3 degraded, or more key holders are needed.",
		SilenceUsage:  true,
		SilenceErrors: true,

		DisableSuggestions:         true, // they would be lines of the error; suggest makes a hint of them
		SuggestionsMinimumDistance: 2,
	}
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", fmt.Sprintf(".FlagUsagesWrapped %d ", output.TerminalOf(s.Out).Columns)))
	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	o.addGlobalFlags(root)
	printVersion := newCommand("version", "Print the version", func(*cobra.Command, []string) error {
		return o.print(map[string]string{"version": version}, "clusterup "+version)
	})
	root.AddCommand(
		newInit(o), newCreate(o), newDiff(o), newReconcile(o), newStatus(o), newEnv(o), newOpen(o), newKubeconfig(o), newRender(o), newUnlock(o), newDestroy(o),
		newAddon(o), newConsul(o), newVault(o), newUsers(o), newOperator(o), newTerraform(o), newSecret(o), newRelease(o), newHistory(o), newLocal(o), newAWS(o), printVersion, newJob(o),
	)
	otherTools := map[string][]string{"create": {"apply", "up", "install"}, "diff": {"plan"}, "destroy": {"delete", "down"}, "addon": {"lint"}}
	walk(root, func(c *cobra.Command) {
		if c.Parent() == root {
			c.SuggestFor = otherTools[c.Name()]
		}
		if !c.HasSubCommands() {
			c.Args = checkArgs
		}
		if c.Long != "" { // --help prints Long instead of Short
			c.Long = c.Short + ".\n\n" + c.Long
		}
		run := c.RunE
		c.RunE = func(c *cobra.Command, args []string) error {
			o.Operation = strings.TrimPrefix(c.CommandPath(), "clusterup ")
			return o.explainStop(run(c, args), strings.Join(append([]string{c.CommandPath()}, args...), " "))
		}
	})
	return root
}

func (o *options) addGlobalFlags(root *cobra.Command) {
	p := root.PersistentFlags()
	p.StringVarP(&o.format, "output", "o", "text", "output `format`: text or json")
	p.StringVar(&o.logLevel, "log-level", "info", "log `level`: error, info or debug")
	p.BoolVar(&o.noColor, "no-color", false, "disable colors (also: NO_COLOR is set)")
	p.DurationVar(&o.timeout, "timeout", 0, "stop after this `duration`, not counting open questions (default: the environment's timeout)")
	p.StringVar(&o.Identity, "identity", "", "`file` with your age or SSH private key (default ~/.config/clusterup/identity.txt)")
	p.StringArrayVar(&o.AddonsDirs, "addons-dir", nil, "another `folder` with add-ons, which replace others of the same name (repeatable)")
	root.PersistentPreRunE = func(*cobra.Command, []string) error {
		if o.format != "text" && o.format != "json" {
			return hint.With(fmt.Errorf("unknown output format %q", o.format), "use -o text or -o json")
		}
		if !slices.Contains([]string{"error", "info", "debug"}, o.logLevel) {
			return hint.With(fmt.Errorf("unknown log level %q", o.logLevel), "use error, info or debug")
		}
		return nil
	}
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if strings.HasSuffix(err.Error(), "--dry-run") && slices.Contains([]string{"create", "reconcile"}, c.Name()) {
			return hint.With(err, "`clusterup diff ENV` shows what it would change")
		}
		return hint.With(err, "see `%s --help`", c.CommandPath())
	})
}

func (o *options) addLockFlag(c *cobra.Command) {
	c.Flags().DurationVar(&o.LockTimeout, "lock-timeout", 0, "wait this `duration` for the run lock (default: don't wait)")
}

func newCommand(use, short string, run func(*cobra.Command, []string) error) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, RunE: run}
}

// checkArgs compares the number of arguments with the usage: ENV is required, [ENV] optional.
func checkArgs(c *cobra.Command, args []string) error {
	names, _, takesCommand := strings.Cut(c.Use, " [--")
	if dash := c.ArgsLenAtDash(); takesCommand && dash >= 0 {
		args = args[:dash]
	}
	most := strings.Count(names, " ")
	least := most - strings.Count(names, " [")
	if len(args) >= least && (len(args) <= most || strings.HasSuffix(names, "...]")) {
		return nil
	}
	want := status.Plural(least, "argument")
	if least != most {
		want = fmt.Sprintf("%d to %d arguments", least, most)
	}
	return hint.With(fmt.Errorf("%s takes %s, got %d", c.CommandPath(), want, len(args)), "usage: %s", usage(c))
}

func usage(c *cobra.Command) string { return strings.TrimSuffix(c.UseLine(), " [flags]") }

func optional(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}

// newGroup returns a command that only has subcommands.
func newGroup(use, short string, commands ...*cobra.Command) *cobra.Command {
	c := newCommand(use, short, func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return c.Help()
		}
		return suggest(c, args[0], fmt.Errorf("unknown command %q for %q", args[0], c.CommandPath()))
	})
	c.DisableSuggestions, c.SuggestionsMinimumDistance = true, 2
	c.AddCommand(commands...)
	return c
}

// suggest adds the nearest command to an error about an unknown one.
func suggest(c *cobra.Command, typed string, err error) error {
	for _, name := range c.SuggestionsFor(typed) {
		if name != typed {
			return hint.With(err, "did you mean %s?", name)
		}
	}
	return hint.With(err, "see `%s --help`", c.CommandPath())
}

// walk calls do for every command below c.
func walk(c *cobra.Command, do func(*cobra.Command)) {
	for _, child := range c.Commands() {
		do(child)
		walk(child, do)
	}
}

// newJob returns the commands that clusterup's own pods run.
func newJob(o *options) *cobra.Command {
	job := func(use, short string, run func(ctx context.Context, settings string) error) *cobra.Command {
		var settings string
		c := newCommand(use, short, func(c *cobra.Command, _ []string) error { return run(c.Context(), settings) })
		c.Hidden = true
		c.Flags().StringVar(&settings, "settings", "/etc/clusterup/settings.json", "`file` with the settings of the add-on")
		return c
	}
	log := func(line string) { fmt.Fprintln(o.Out, line) }
	c := newGroup("job", "Commands that run in pods",
		job("consul-snapshot", "Take a snapshot of Consul inside the cluster", o.runSnapshotJob),
		job("certificate", "Renew a certificate in a Secret inside the cluster", func(ctx context.Context, settings string) error { return app.CertificateJob(ctx, settings, log) }),
		job("drift", "Report what others change in the cluster", func(ctx context.Context, settings string) error { return app.DriftJob(ctx, settings, log) }),
	)
	c.Hidden = true
	return c
}

// Commands returns the root command, for docs/reference.
func Commands() *cobra.Command { return newRoot(Streams{}) }
