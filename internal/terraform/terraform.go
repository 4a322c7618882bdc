// SPDX-License-Identifier: Apache-2.0

// Package terraform runs Terraform or OpenTofu on one root module, whose state is in a bucket: plan, apply, outputs and
// destroy. It reports their events as progress, and cleans up after runs that were killed.
package terraform

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/store"
	"github.com/hashicorp/terraform-exec/tfexec"
	tfjson "github.com/hashicorp/terraform-json"
)

type Config struct {
	Binary   string         // absolute path of terraform or tofu; see Find
	WorkDir  string         // absolute path, used by nothing else; its name belongs to this state alone
	Module   fs.FS          // copied to WorkDir; or
	Source   *Source        // a module of the user's own
	Provider *Provider      `json:"-"` // that the module needs, or nil
	Cluster  string         // the address of a resource that takes minutes, or ""; see adopt
	Bucket   store.Bucket   // of the state
	Vars     map[string]any // written to WorkDir, so never secrets
	Patience time.Duration  // between an interrupt and a kill; a minute if zero
	// Replaceable are types and addresses of resources whose deletion or replacement is an ordinary change. An address
	// without an index means all instances. In a module of the user's own, "module.cluster." may be left out.
	Replaceable []string
	// LateVars, if given, returns more variables. They can change during a run.
	LateVars func(ctx context.Context) (map[string]any, error) `json:"-"`
	// CheckSerial, if given, returns an error if the state had a higher serial before.
	CheckSerial func(serial int64) error `json:"-"`
	// CheckOutputs, if given, returns an error if a module of the user's own lacks outputs.
	CheckOutputs func(names []string) error `json:"-"`
}

// Terraform is a root module with its state. Its methods can be called concurrently.
type Terraform struct {
	config  Config
	outputs atomic.Pointer[map[string]Output] // of the current state; nil if they weren't read since it changed
	plans   sync.Map                          // its keys are the files of the plans that were made
}

// New runs and writes nothing.
func New(c Config) *Terraform {
	c.Patience = cmp.Or(c.Patience, time.Minute)
	if c.Vars == nil {
		c.Vars = map[string]any{} // JSON's null is no file of variables
	}
	return &Terraform{config: c}
}

// WorkDir is the folder with its files, which Destroy deletes.
func (t *Terraform) WorkDir() string { return t.config.WorkDir }

func (t *Terraform) path(name string) string { return filepath.Join(t.config.WorkDir, name) }
func (t *Terraform) module() string          { return t.path("module") }

// Plan is a plan and the file that Terraform wrote it to.
type Plan struct {
	Changes []converge.Change
	File    string // "" if there are no changes
}

// The files of one call. Concurrent runs may have different variables.
const (
	planPattern = "clusterup-*.tfplan"
	varsPattern = "clusterup-*.tfvars.json"
)

// Plan compares the module with its state and the infrastructure. It takes no lock. If another run changes the state, Apply
// refuses the plan. Deletions and replacements are destructive, except those of replaceable resources and of resources
// whose creation was interrupted.
func (t *Terraform) Plan(ctx context.Context) (Plan, error) { return t.plan(ctx, false) }

// PlanDestroy plans the deletion of everything in the state, which may be missing. It returns an error for a resource
// with prevent_destroy or deletion protection, and for a cluster that the state lacks. Its changes are deletions, and
// updates for resources that only leave the state.
func (t *Terraform) PlanDestroy(ctx context.Context) (Plan, error) {
	if err := t.checkCluster(ctx); err != nil {
		return Plan{}, err
	}
	return t.plan(ctx, true)
}

func (t *Terraform) plan(ctx context.Context, destroy bool) (p Plan, err error) {
	if err := t.prepare(ctx); err != nil {
		return p, err
	}
	t.removeOldFiles()
	f, err := os.CreateTemp(t.config.WorkDir, planPattern)
	if err != nil {
		return p, fmt.Errorf("terraform plan: %w", err)
	}
	_ = f.Close() // Terraform replaces it
	defer func() {
		if p.File == "" {
			_ = os.Remove(f.Name())
		}
	}()
	vars, err := t.writeVars(ctx)
	if err != nil {
		return p, fmt.Errorf("terraform plan: %w", err)
	}
	defer func() { _ = os.Remove(vars) }()
	changed := false
	err = t.run(ctx, "plan", nil, func(ctx context.Context, tf *tfexec.Terraform, events *events) (err error) {
		changed, err = tf.PlanJSON(ctx, events, tfexec.Out(f.Name()), tfexec.Destroy(destroy),
			tfexec.Lock(false), tfexec.VarFile(vars), events.provider)
		if destroy {
			return err
		}
		return errors.Join(err, events.checkVariables())
	})
	if err != nil || !changed {
		return Plan{}, err
	}
	if p.Changes, err = t.readChanges(ctx, f.Name(), destroy); err != nil {
		return Plan{}, err
	}
	if len(p.Changes) == 0 && !destroy { // neither a resource nor an output changes
		p.Changes = []converge.Change{{Subject: converge.Ref{Name: "Terraform state"}, Action: converge.Update}}
	}
	p.File = f.Name()
	t.plans.Store(p.File, nil)
	return p, nil
}

// readChanges reads the file of a plan, so that the changes are those that Terraform would apply.
func (t *Terraform) readChanges(ctx context.Context, file string, destroy bool) ([]converge.Change, error) {
	var plan *tfjson.Plan
	err := t.run(ctx, "show", nil, func(ctx context.Context, tf *tfexec.Terraform, events *events) (err error) {
		plan, err = tf.ShowPlanFile(ctx, file, events.provider)
		return err
	})
	if err != nil {
		return nil, err
	}
	exempt := exemptions{replaceable: t.config.Replaceable, isWrapped: t.config.Source != nil}
	if destroy {
		plan.OutputChanges, err = nil, checkProtection(plan)
	} else if slices.ContainsFunc(plan.ResourceChanges, isTainted) {
		exempt.interrupted, err = t.readInterrupted(ctx)
	}
	return listChanges(plan, exempt), err
}

// RemovePlans deletes the files of plans that weren't applied. They contain the state, with its sensitive values.
func (t *Terraform) RemovePlans() {
	for file := range t.plans.Range {
		_ = os.Remove(fmt.Sprint(file)) // otherwise removeOldFiles does
	}
}

// variables are those of our root module.
func (t *Terraform) variables(ctx context.Context) (map[string]any, error) {
	all := maps.Clone(t.config.Vars)
	if t.config.LateVars != nil {
		late, err := t.config.LateVars(ctx)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, late)
	}
	if t.config.Source != nil {
		all = map[string]any{"variables": all}
	}
	return all, nil
}

func (t *Terraform) writeVars(ctx context.Context) (file string, err error) {
	vars, err := t.variables(ctx)
	if err != nil {
		return "", err
	}
	f, err := os.CreateTemp(t.config.WorkDir, varsPattern)
	if err != nil {
		return "", err
	}
	err = json.NewEncoder(f).Encode(vars)
	return f.Name(), errors.Join(err, f.Close())
}

// removeOldFiles removes plans that were never applied and what killed runs left.
func (t *Terraform) removeOldFiles() {
	old, _ := filepath.Glob(t.path("clusterup-*"))
	for _, file := range old {
		if info, err := os.Stat(file); err == nil && time.Since(info.ModTime()) > 24*time.Hour {
			_ = os.Remove(file)
		}
	}
}

// Apply returns converge.ErrStale if the state has changed since the plan. The caller holds the run lock. When ctx ends,
// Terraform is interrupted: it stores the state and releases its lock.
func (t *Terraform) Apply(ctx context.Context, p Plan) error {
	if p.File == "" {
		return nil
	}
	if !files.Exists(p.File) {
		return fmt.Errorf("terraform apply: the plan was applied already: %w", converge.ErrStale)
	}
	err := t.change(ctx, "apply", func(ctx context.Context, tf *tfexec.Terraform, events *events) error {
		return tf.ApplyJSON(ctx, events, tfexec.DirOrPlan(p.File), events.provider)
	})
	if err != nil && ctx.Err() != nil {
		_ = t.recordInterruption(ctx, p) // without the record, the next run asks for consent
	}
	return errors.Join(err, os.Remove(p.File))
}

// Destroy applies a plan of PlanDestroy, with the errors of Apply, and deletes WorkDir.
func (t *Terraform) Destroy(ctx context.Context, p Plan) error {
	if err := t.Apply(ctx, p); err != nil {
		return err
	}
	return os.RemoveAll(t.config.WorkDir)
}

// Outputs returns converge.ErrNotYet before the first apply.
func (t *Terraform) Outputs(ctx context.Context) (map[string]Output, error) {
	if known := t.outputs.Load(); known != nil {
		return *known, nil
	}
	if err := t.prepare(ctx); err != nil {
		return nil, err
	}
	values := map[string]Output{}
	err := t.run(ctx, "output", nil, func(ctx context.Context, tf *tfexec.Terraform, _ *events) error {
		outputs, err := tf.Output(ctx)
		for name, output := range outputs {
			values[name] = Output{Value: output.Value, Sensitive: output.Sensitive}
		}
		return err
	})
	if err == nil && len(values) == 0 {
		err = fmt.Errorf("terraform output: %w", converge.ErrNotYet)
	}
	if err == nil {
		t.outputs.Store(&values)
	}
	return values, err
}

type command func(context.Context, *tfexec.Terraform, *events) error

// change runs a command that changes the infrastructure. A journal allows the next run to end what this one leaves behind
// if it is killed.
func (t *Terraform) change(ctx context.Context, operation string, do command) error {
	defer t.outputs.Store(nil)
	if err := t.prepare(ctx); err != nil {
		return err
	}
	session, err := sessionID()
	j := journal{ID: rand.Text(), Session: session}
	if err = errors.Join(err, files.WriteJSON(t.journalPath(j.ID), j, 0o600)); err != nil {
		return fmt.Errorf("terraform %s: %w", operation, err)
	}
	err = t.run(ctx, operation, map[string]string{journalVariable: j.ID}, do)
	if err != nil { // Terraform has ended its provisioners, but not the processes that they started
		if left := endProcesses(context.WithoutCancel(ctx), j); left != nil {
			return errors.Join(err, left)
		}
	}
	return errors.Join(err, os.Remove(t.journalPath(j.ID)))
}

// run runs a command and explains its failure. Every command needs a new tfexec.Terraform: after a JSON command, it keeps
// its writer.
func (t *Terraform) run(ctx context.Context, operation string, env map[string]string, do command) error {
	tf, err := tfexec.NewTerraform(t.module(), t.config.Binary)
	if err != nil {
		return fmt.Errorf("terraform: %w", err)
	}
	served, stop, err := t.serve(ctx)
	if err != nil {
		return err
	}
	defer stop()
	if err := errors.Join(tf.SetWaitDelay(t.config.Patience), tf.SetEnv(t.environment(env, served.env))); err != nil {
		return fmt.Errorf("terraform: %w", err)
	}
	events := newEvents(ctx)
	events.provider = tfexec.Reattach(served.provider)
	err = do(ctx, tf, events)
	if refused := served.state.failure(); err != nil && refused != nil {
		return fmt.Errorf("terraform %s: %w", operation, refused)
	}
	return events.failure(ctx, operation, err)
}

// environment is this program's environment without variables that change Terraform's behaviour.
func (t *Terraform) environment(more ...map[string]string) map[string]string {
	env := map[string]string{}
	for _, pair := range os.Environ() {
		if key, value, _ := strings.Cut(pair, "="); !strings.HasPrefix(key, "TF_") || t.config.Source != nil && isForProviders(key) {
			env[key] = value
		}
	}
	env["CHECKPOINT_DISABLE"] = "1" // no requests for new versions
	if t.config.Source == nil {
		env["TF_CLI_CONFIG_FILE"] = t.path(cliConfigFile)
	}
	for _, one := range more {
		maps.Copy(env, one)
	}
	return env
}
