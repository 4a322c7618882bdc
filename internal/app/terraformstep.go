// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/localcluster"
	"clusterup.dev/clusterup/internal/localcluster/provider"
	"clusterup.dev/clusterup/internal/terraform"
	modules "clusterup.dev/clusterup/terraform"
)

// infrastructure creates the cluster with Terraform.
func (s *Session) infrastructure() converge.Step {
	return converge.Step{
		Name: infrastructure,
		Plan: func(ctx context.Context) (converge.Plan, error) {
			if s.s3 == nil {
				return converge.Plan{Notices: append(s.twoNodes(), s.missingServers()...), Changes: []converge.Change{{
					Subject: converge.Ref{Kind: "module", Name: s.env.Spec.Cluster.Terraform.Module}, Action: converge.Create, Note: "nothing of this environment exists yet",
				}}}, nil
			}
			plan, err := s.planTerraform(ctx)
			kubernetes, _ := s.env.Spec.Cluster.Terraform.Variables["kubernetes_version"].(string)
			if s.local != nil && len(plan.Changes) > 0 {
				o, _ := localcluster.Observe(*s.local) // after an error, there is nothing to explain
				plan.Changes[0].Note = cmp.Or(explainNodes(o), plan.Changes[0].Note)
				if o.Kubernetes != o.ServerKubernetes {
					kubernetes = o.ServerKubernetes
				}
			}
			p := converge.Plan{Changes: plan.Changes, Notices: s.missingServers(), Do: func(ctx context.Context) error {
				err := s.terraform.Apply(ctx, plan)
				if err == nil {
					s.notApplied.Store(nil)
				}
				return err
			}}
			if !p.Empty() { // later, Consul's steps warn of servers that share a node
				p.Notices = slices.Concat(s.twoNodes(), s.removedAPIs(ctx, kubernetes), p.Notices)
			}
			if slices.ContainsFunc(p.Changes, converge.Change.IsDestructive) && s.local == nil {
				p.Notices = append(p.Notices, replaceableNotice)
			}
			if err == nil && s.isEKS() && !p.Empty() {
				var key string
				if key, err = s.sealKey.ARN(ctx); key == "" {
					p.After = awsAccount // this plan has a placeholder for the key
				}
			}
			return p, err
		},
		PlanDestroy: func(ctx context.Context) (converge.Plan, error) {
			if s.terraform == nil {
				return converge.Plan{}, nil // without a store, there is no state
			}
			plan, err := s.terraform.PlanDestroy(ctx)
			do := func(ctx context.Context) error { return s.terraform.Destroy(ctx, plan) }
			return converge.Plan{Changes: plan.Changes, Do: do}, err
		},
	}
}

const replaceableNotice = "resources without data can be listed under spec.cluster.terraform.replaceable, " +
	"by type or address; then they need no consent"

// eksCluster is the address of the cluster in the module aws.
const eksCluster = "aws_eks_cluster.this"

// explainNodes says why Terraform changes the nodes on this machine.
func explainNodes(o localcluster.Observed) string {
	switch dead := o.Dead(); {
	case o.Kubernetes != o.ServerKubernetes:
		return "upgrades Kubernetes from " + o.Kubernetes + " to " + o.ServerKubernetes
	case o.Nodes == 0:
		return ""
	case len(dead) > 0:
		return "starts " + strings.Join(dead, ", ")
	case o.Images != o.ServerImages:
		return "other images"
	}
	return ""
}

// removedAPIs names the APIs that an upgrade of Kubernetes removes.
func (s *Session) removedAPIs(ctx context.Context, to string) []string {
	cluster, err := s.cluster(ctx)
	if err != nil || to == "" {
		return nil
	}
	removed, err := cluster.RemovedAPIs(ctx, to)
	if err != nil || len(removed) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Kubernetes %s doesn't have these APIs, which something in the cluster uses: %s", to, strings.Join(removed, ", "))}
}

// planTerraform plans once, for the step and for add-ons that read outputs.
func (s *Session) planTerraform(ctx context.Context) (terraform.Plan, error) {
	plan := s.terraform.Plan
	if planning := s.planning.Load(); planning != nil {
		plan = planning.terraform
	}
	planned, err := plan(ctx)
	if planned.File != "" {
		s.notApplied.Store(&planned)
	}
	return planned, err
}

// planTerraformOnce returns a function that also remembers an error: several steps call it.
func (s *Session) planTerraformOnce() later[terraform.Plan] {
	type result struct {
		plan terraform.Plan
		err  error
	}
	once := memo(func(ctx context.Context) (result, error) {
		plan, err := s.terraform.Plan(ctx)
		return result{plan, err}, ctx.Err()
	})
	return func(ctx context.Context) (terraform.Plan, error) {
		r, err := once(ctx)
		return r.plan, cmp.Or(r.err, err)
	}
}

// Terraform runs a command of the user's on the environment's module.
func (s *Session) Terraform(ctx context.Context, args []string, in *os.File, out, errs io.Writer) error {
	if s.terraform == nil {
		return hint.With(fmt.Errorf("%s has no cluster of Terraform", s.Name()), "spec.cluster.terraform names a module")
	}
	return s.terraform.Run(ctx, args, in, out, errs)
}

// twoNodes warns that two nodes are no more available than one.
func (a *App) twoNodes() []string {
	if a.local == nil || a.local.Nodes != 2 {
		return nil
	}
	return []string{"with 2 nodes, one of them runs two of three servers of Consul or Vault, and its loss ends their quorum: 3 nodes survive the loss of one"}
}

// openTerraform returns nil for an existing cluster, and while there is no bucket for the state.
func (s *Session) openTerraform() (*terraform.Terraform, error) {
	spec, bucket := s.env.Spec.Cluster.Terraform, s.config
	if spec == nil || bucket == nil {
		return nil, nil //nolint:nilnil // neither is an error
	}
	servers, _, err := s.findServers()
	if err != nil {
		return nil, err
	}
	binary, err := terraform.Find(filepath.Join(servers, "bin"))
	if err != nil {
		return nil, err
	}
	var module fs.FS
	var source *terraform.Source
	if spec.IsBuiltIn() {
		module, err = fs.Sub(modules.FS, spec.Module)
	} else {
		source = &terraform.Source{Address: spec.Module, Version: spec.Version}
	}
	if err != nil {
		return nil, fmt.Errorf("module %s: %w", spec.Module, err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, fmt.Errorf("find a folder for Terraform: %w", err)
	}
	if folder, err := filepath.EvalSymlinks(cache); err == nil { // relative sources of modules are wrong from a link
		cache = folder
	}
	vars, local := spec.Variables, (*terraform.Provider)(nil)
	if s.local != nil {
		vars = map[string]any{"nodes": s.wantNodes()} // the provider knows the others
		local = &terraform.Provider{Address: provider.Address, New: func(report func(string)) tfprotov6.ProviderServer { return provider.New(*s.local, report) }}
	}
	var late func(context.Context) (map[string]any, error)
	cluster := ""
	if s.isEKS() {
		late, cluster = s.siteVariable, eksCluster
	}
	// Each state has a folder of its own, whatever its environment is called.
	state := sha256.Sum256([]byte(strings.Join([]string{bucket.Endpoint, bucket.Bucket, bucket.Prefix}, "\n")))
	return terraform.New(terraform.Config{
		Binary: binary, Module: module, Source: source, Provider: local, Cluster: cluster, Vars: vars, LateVars: late,
		Bucket: s.bucket, CheckSerial: s.lockFile.checkSerial, CheckOutputs: checkOutputs,
		Replaceable: slices.Concat(modules.Replaceable(spec.Module), spec.Replaceable),
		WorkDir:     filepath.Join(cache, "clusterup", "terraform", s.Name()+"-"+hex.EncodeToString(state[:4])),
	}), nil
}

// wantNodes is the number of nodes of a local cluster, and otherwise 0.
func (s *Session) wantNodes() int {
	switch {
	case s.local == nil:
		return 0
	case s.local.Nodes == 0:
		return localcluster.DefaultNodes
	}
	return s.local.Nodes
}
