// SPDX-License-Identifier: Apache-2.0

// Package app opens an environment and lists its steps. Start reading in steps.go.
//
// Open reads and checks what needs no network. OpenReadOnly and OpenLocked connect to the
// store and return a Session, which plans and applies the steps.
package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/aws"
	"clusterup.dev/clusterup/internal/config"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/localcluster"
	modules "clusterup.dev/clusterup/terraform"
)

// Options are set by flags.
type Options struct {
	Environment string        // a name (environments/NAME.yaml) or a path
	Identity    string        // file with the operator's private key; "" is the default one
	Holders     []string      // files with the private keys of other key holders who are present
	Operation   string        // recorded in the run lock and in the history
	Version     string        // of clusterup
	Unpin       bool          // end the pin of a rollback
	LockTimeout time.Duration // how long to wait for a run that holds the lock
	AddonsDirs  []string      // more folders of add-ons; the last one with a name counts

	AllowPrune converge.Selection // subjects of destructive changes that need no question
	Adopt      converge.Selection // objects of others that may be taken over
	// AskDestructive is the question of converge.Gate; nil without a terminal.
	AskDestructive func(ctx context.Context, changes []converge.Change) error

	// ShowKept makes a plan list the fields that programs filled in and that are no drift.
	ShowKept bool
	// Say prints one line about something that happens once, such as a new identity.
	Say func(line string)
	// Confirm asks a question and returns an error if the answer is no. nil: there is no
	// terminal, and nothing is installed.
	Confirm func(ctx context.Context, question string) error
}

// environmentsDir has the environment files.
const environmentsDir = "environments"

// App is one environment whose file and add-ons are valid.
type App struct {
	options Options
	gate    *converge.Gate
	env     *config.Environment
	catalog *addon.Catalog       // every available add-on
	addons  []chosen             // sorted: an add-on comes after those that it needs
	local   *localcluster.Config // nil unless the nodes run on this machine
	server  *localcluster.Config // of the S3 server on this machine; nil if the store is a bucket elsewhere

	skipping
}

// Open reads and checks the environment file and its add-ons.
func Open(o Options) (*App, error) {
	env, err := loadEnvironment(o.Environment, o.Say)
	if err != nil {
		return nil, err
	}
	a := &App{options: o, env: env, gate: &converge.Gate{Adopt: o.Adopt, Destroy: o.AllowPrune, Ask: o.AskDestructive}}
	// The operator's AWS configuration has nothing to do with another S3 server.
	if !env.LocalStore() && (env.Spec.Store.Endpoint == "" || a.isEKS()) {
		env.Spec.Store.Region = aws.Region(env.Spec.Store.Region)
	}
	if a.catalog, err = catalog(besideFile(env), o.AddonsDirs); err != nil {
		return nil, err
	}
	if a.addons, err = choose(env, a.catalog); err != nil {
		return nil, err
	}
	if err := a.checkUsers(); err != nil {
		return nil, err
	}
	if err := a.checkHooks(); err != nil {
		return nil, err
	}
	if err := checkModule(env); err != nil {
		return nil, err
	}
	if a.local, err = a.localConfig(); err != nil {
		return nil, err
	}
	a.server, err = serverConfig(env, a.local)
	return a, err
}

// loadEnvironment reads an environment. If its name is built in and this folder has no file for it, the file of the last run
// counts, wherever it is.
func loadEnvironment(name string, say func(line string)) (*config.Environment, error) {
	env, err := config.Load(name, environmentsDir)
	if err != nil || !env.BuiltIn() {
		return env, err
	}
	line := fmt.Sprintf("using the built-in environment %s (`clusterup init %s` writes its file)", name, name)
	if last := lastFile(env); files.Exists(last) {
		if env, err = config.Load(last, ""); err != nil {
			return nil, err
		}
		if env.Metadata.Name != name {
			return nil, hint.With(env.Errorf([]any{"metadata", "name"}, "the last run of %s used this file, which is now that of %s", name, env.Metadata.Name),
				"name another file with its path; `clusterup init %s` writes one", name)
		}
		line = fmt.Sprintf("using %s, as the last run did", last)
	}
	if say != nil {
		say(line)
	}
	return env, nil
}

// lastFile is the file that the last run of a built-in environment used; "" if it used none.
func lastFile(env *config.Environment) string {
	var nodes *localcluster.Config
	if env.Spec.Cluster.Terraform != nil {
		nodes = &localcluster.Config{Environment: env.Metadata.Name}
	}
	server, err := serverConfig(env, nodes)
	if err != nil || server == nil {
		return ""
	}
	return localcluster.LastFile(*server)
}

// WriteEnvironment writes the file of a built-in environment, to be edited.
func WriteEnvironment(name string) (path string, err error) {
	return config.WriteBuiltIn(name, environmentsDir)
}

// Name is the environment's name.
func (a *App) Name() string { return a.env.Metadata.Name }

// HasOwnCluster reports whether Terraform creates the cluster, and destroys it.
func (a *App) HasOwnCluster() bool { return a.env.Spec.Cluster.Terraform != nil }

// Timeout is how long a run may take.
func (a *App) Timeout() time.Duration { return time.Duration(a.env.Spec.Timeout) }

// checkModule refuses a Terraform module that the program does not carry.
func checkModule(env *config.Environment) error {
	tf := env.Spec.Cluster.Terraform
	if tf == nil {
		return nil
	}
	at := []any{"spec", "cluster", "terraform", "module"}
	if !tf.IsBuiltIn() {
		if filepath.IsAbs(tf.Module) && !files.Exists(tf.Module) {
			return hint.With(env.Errorf(at, "there is no folder %s", tf.Module), "a relative path starts at the environment file")
		}
		return nil
	}
	entries, err := fs.ReadDir(modules.FS, ".")
	if err != nil {
		return fmt.Errorf("reading the Terraform modules: %w", err)
	}
	known := []string{}
	for _, e := range entries {
		if e.IsDir() {
			known = append(known, e.Name())
		}
	}
	if slices.Contains(known, tf.Module) {
		return nil
	}
	return hint.With(env.Errorf(at, "there is no Terraform module %q", tf.Module),
		"%s", strictyaml.Nearest(tf.Module, known))
}

// localConfig reads the variables of the local module; nil for another one.
func (a *App) localConfig() (*localcluster.Config, error) {
	env := a.env
	tf := env.Spec.Cluster.Terraform
	if tf == nil || tf.Module != config.ModuleLocal {
		return nil, nil //nolint:nilnil // another kind of cluster is no error
	}
	c := &localcluster.Config{Environment: env.Metadata.Name}
	var err error
	if c.Servers, c.FetchServers, err = a.findServers(); err != nil {
		return nil, err
	}
	for name, value := range tf.Variables {
		at := []any{"spec", "cluster", "terraform", "variables", name}
		switch name {
		case "nodes":
			n, ok := value.(int)
			if !ok || n < 1 || n > localcluster.MaxNodes {
				return nil, hint.With(env.Errorf(at, "nodes is no number from 1 to %d", localcluster.MaxNodes), "write nodes: 3")
			}
			c.Nodes = n
		case "subnet":
			s, ok := value.(string)
			err := localcluster.CheckSubnet(s)
			if !ok {
				err = errors.New("subnet is no text")
			}
			if err != nil {
				return nil, hint.With(env.Errorf(at, "%v", err), "write an IPv4 /16 such as 10.88.0.0/16, or nothing for the first free one")
			}
			c.Subnet = s
		case "state":
			s, ok := value.(string)
			if !ok || !filepath.IsAbs(s) {
				return nil, hint.With(env.Errorf(at, "state is no absolute path"), "leave it out for %s", localcluster.DefaultStateRoot)
			}
			c.StateRoot = s
		default:
			return nil, hint.With(env.Errorf(at, "the module local has no variable %q", name), "%s", strictyaml.Nearest(name, []string{"nodes", "subnet", "state"}))
		}
	}
	return c, nil
}

// operatorNames lists the operators.
func operatorNames(env *config.Environment) []string {
	names := make([]string, 0, len(env.Spec.Operators))
	for _, o := range env.Spec.Operators {
		names = append(names, o.Name)
	}
	return names
}

// say tells the reader one line.
func (a *App) say(format string, args ...any) {
	if a.options.Say != nil {
		a.options.Say(fmt.Sprintf(format, args...))
	}
}
