// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/app"
	"clusterup.dev/clusterup/internal/cli/output"
)

func newEnv(o *options) *cobra.Command {
	c := newCommand("env ENV", "Print shell variables for kubectl, vault and consul", o.reads(func(ctx context.Context, session *app.Session, args []string) error {
		shell, err := session.Shell(ctx)
		if err != nil {
			return err
		}
		return o.printWith(shell, func(w io.Writer) {
			writeShell(w, shell, os.Getenv("KUBECONFIG"), filepath.SplitList(os.Getenv("PATH")))
			for _, name := range shell.Forward {
				o.notice(fmt.Sprintf("%s has no address that this machine can reach: use `%s open %s %s`", name, programName(), shellWord(args[0]), name))
			}
			if o.terminal(w).Live {
				o.notice(fmt.Sprintf("to use it, run: eval \"$(%s env %s)\"", programName(), shellWord(args[0])))
			}
		})
	}))
	c.Example = `eval "$(clusterup env local)"`
	return c
}

func newTerraform(o *options) *cobra.Command {
	c := newCommand("terraform ENV ARG [ARG...]", "Run Terraform on the environment's module and state", o.changes(func(ctx context.Context, session *app.Session, args []string) error {
		err := session.Terraform(ctx, args[1:], o.In, o.Out, o.Err)
		var ended *exec.ExitError
		if errors.As(err, &ended) && ctx.Err() == nil { // Terraform has printed the reason
			return exitCode(ended.ExitCode())
		}
		return err
	}))
	c.Long = "The run lock is held, so that no other run changes the cluster meanwhile. `clusterup create` applies the\nmodule, too, and then the add-ons."
	c.Example = "clusterup terraform local plan\nclusterup terraform prod state list"
	c.Flags().SetInterspersed(false) // later flags are Terraform's
	o.addLockFlag(c)
	return c
}

// writeShell writes commands for bash and zsh. Variables that only another environment needs
// are unset, and so are tokens for another environment. kubeconfig and path are the values
// that the shell has now.
func writeShell(w io.Writer, shell app.Shell, kubeconfig string, path []string) {
	missing := []string{}
	for _, name := range app.ShellVariables() {
		if value, ok := shell.Variables[name]; ok {
			fmt.Fprintf(w, "export %s=%s\n", name, shellQuote(value))
		} else {
			missing = append(missing, name)
		}
	}
	if shell.Replaces(kubeconfig) {
		missing = append(missing, "CONSUL_HTTP_TOKEN", "VAULT_TOKEN")
	}
	if len(missing) > 0 {
		fmt.Fprintln(w, "unset "+strings.Join(missing, " "))
	}
	if shell.Path != "" && !slices.Contains(path, shell.Path) {
		fmt.Fprintf(w, "export PATH=%s:\"$PATH\"\n", shellQuote(shell.Path))
	}
}

func shellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// shellWord quotes text only if the shell would change it.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return shellQuote(text)
}

// programName is how this program was called, for commands that a user copies.
func programName() string {
	if name := os.Args[0]; filepath.Base(name) == "clusterup" {
		return shellWord(name)
	}
	return "clusterup"
}

func newKubeconfig(o *options) *cobra.Command {
	return newCommand("kubeconfig ENV", "Print the kubeconfig", o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
		config, err := session.Kubeconfig(ctx)
		if err == nil {
			_, err = o.Out.Write(config)
		}
		return err
	}))
}

func newOpen(o *options) *cobra.Command {
	var noBrowser bool
	c := newCommand("open ENV vault|consul|SERVICE[:PORT]", "Open the web UI of Consul or Vault, or a Service, in the browser", nil)
	c.Long = "A local port is forwarded through the API server until Ctrl-C."
	c.Example = "clusterup open local consul\nclusterup open local shop/web:8080"
	c.Flags().BoolVar(&noBrowser, "no-browser", false, "only print the address")
	c.RunE = o.reads(func(ctx context.Context, session *app.Session, args []string) error {
		forward, err := session.Forward(ctx, args[1], func(err error) { o.notice(err.Error()) })
		if err != nil {
			return err
		}
		if err := o.print(map[string]any{"name": forward.Name, "url": forward.Page, "ui": forward.NoUI == ""}, forward.Page); err != nil {
			return err
		}
		if forward.NoUI != "" {
			o.info(forward.NoUI)
		}
		o.info("forwarding to " + forward.Name + "; press Ctrl-C to stop")
		if !noBrowser && forward.NoUI == "" {
			openBrowser(c.Context(), forward.Page)
		}
		return forward.Serve(c.Context()) // without the timeout of the run
	})
	return c
}

func openBrowser(ctx context.Context, url string) {
	command := "xdg-open"
	switch {
	case runtime.GOOS == "darwin":
		command = "open"
	case os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "":
		return
	}
	browser := exec.CommandContext(context.WithoutCancel(ctx), command, url)
	browser.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C must not end it
	if err := browser.Start(); err == nil {
		go func() { _ = browser.Wait() }()
	}
}

// printAddresses shows how to reach a new environment, as it was named on the command line.
func (o *options) printAddresses(ctx context.Context, session *app.Session, environment string) {
	addresses, err := session.Addresses(ctx)
	if err != nil {
		return // the status that was printed shows the reason
	}
	rows := [][]string{{"shell", fmt.Sprintf(`eval "$(%s env %s)"`, programName(), shellWord(environment))}}
	for _, a := range addresses {
		command := fmt.Sprintf("%s open %s %s", programName(), shellWord(environment), a.Name)
		if a.Name == "ingress" {
			command = "kubectl get ingress -A"
		}
		rows = append(rows, []string{a.Name, command, a.URL})
	}
	fmt.Fprintln(o.Out)
	output.Rows(o.Out, rows)
}

func newUsers(o *options) *cobra.Command {
	login := newCommand("login ENV USER", "Issue new credentials to a user and revoke the old ones", func(c *cobra.Command, args []string) error {
		o.Operation += " " + args[1]
		return o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
			return session.Recorded(ctx, func(ctx context.Context) error {
				login, err := session.IssueLogin(ctx, args[1])
				if err != nil {
					return err
				}
				if o.format == "json" {
					return writeLoginJSON(o.Out, login)
				}
				return writeLogin(o.Out, session.Name(), login)
			})
		})(c, args)
	})
	login.Long = "The output is a kubeconfig, with a Consul token and a Vault password in comments."
	login.Example = "(umask 077; clusterup user login local jo > jo.yaml)"
	list := newCommand("list ENV", "List users, their access, and when their credentials were issued", o.reads(func(ctx context.Context, session *app.Session, _ []string) error {
		users, err := session.Users(ctx)
		if err != nil {
			return err
		}
		rows := [][]string{{"USER", "ACCESS", "NAMESPACES", "LOGIN ISSUED", ""}}
		for _, u := range users {
			namespaces, note := cmp.Or(strings.Join(u.Namespaces, ", "), "-"), ""
			if len(u.Unrevoked) > 0 {
				note = "not revoked yet in " + strings.Join(u.Unrevoked, ", ")
			}
			rows = append(rows, []string{u.Name, u.Access, namespaces, cmp.Or(formatTime(u.Issued), "-"), note})
		}
		return o.printWith(users, func(w io.Writer) { output.Rows(w, rows) })
	}))
	return newGroup("user", "List users and issue their credentials", login, list)
}

// writeLogin prints a kubeconfig with the other credentials in comments: one file for the user.
func writeLogin(w io.Writer, environment string, l app.Login) error {
	var text strings.Builder
	fmt.Fprintf(&text, "# %s in the environment %s: a kubeconfig, valid until %s.\n", l.User.Name, environment, formatTime(l.Expires))
	if !l.ConsulToken.IsZero() {
		fmt.Fprintf(&text, "# Consul token: %s\n", l.ConsulToken.RevealString())
	}
	if !l.VaultPassword.IsZero() {
		fmt.Fprintf(&text, "# Vault password: %s\n", l.VaultPassword.RevealString())
	}
	text.Write(l.Kubeconfig.Reveal())
	_, err := io.WriteString(w, text.String())
	return err
}

func writeLoginJSON(w io.Writer, l app.Login) error {
	return writeJSON(w, struct {
		User          string    `json:"user"`
		Kubeconfig    string    `json:"kubeconfig"`
		Expires       time.Time `json:"expires"`
		ConsulToken   string    `json:"consulToken,omitempty"`
		VaultPassword string    `json:"vaultPassword,omitempty"`
	}{l.User.Name, l.Kubeconfig.RevealString(), l.Expires, l.ConsulToken.RevealString(), l.VaultPassword.RevealString()})
}
