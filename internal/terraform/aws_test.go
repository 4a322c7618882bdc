// SPDX-License-Identifier: Apache-2.0

package terraform_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/terraform"
	modules "clusterup.dev/clusterup/terraform"
	"clusterup.dev/clusterup/test/awsworld"
)

// The module for AWS keeps a cluster whose creation was interrupted. AWS is that of test/awsworld.
func TestInterruptedOnAWS(t *testing.T) {
	t.Parallel()
	for name, interrupt := range map[string]func(*testing.T, *place, terraform.Config, func() bool){
		// Terraform dies with clusterup.
		"killed": func(t *testing.T, p *place, c terraform.Config, creating func() bool) {
			t.Helper()
			crashIn(t, p, "../../terraform/aws", c, creating)
		},
		"interrupted": func(t *testing.T, _ *place, c terraform.Config, creating func() bool) {
			t.Helper()
			tf := terraform.New(c)
			planned := plan(t, tf)
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error)
			go func() { done <- tf.Apply(ctx, planned) }()
			until(t, "the cluster", creating)
			cancel()
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Fatalf("an interrupted apply: %v", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			file := filepath.Join(t.TempDir(), "world.json")
			bin := t.TempDir()
			script := awsworld.Unlock + "AWSWORLD='" + file + "' PATH='" + bin + "':$PATH exec '" + p.binary + "' \"$@\"\n"
			p.binary = filepath.Join(bin, "terraform")
			err := os.WriteFile(p.binary, []byte(script), 0o700)
			if name == "interrupted" { // Terraform stores its state anyway, so it needs no pause
				err = errors.Join(err, os.WriteFile(filepath.Join(bin, "sleep"), []byte("#!/bin/sh\n"), 0o700))
			}
			if err != nil {
				t.Fatal(err)
			}
			c := p.config(map[string]any{
				"administrators": []string{"arn:aws:iam::123456789012:role/platform"}, "api_cidrs": []string{"203.0.113.0/24"},
				"site": map[string]any{
					"name": "prod", "account": "123456789012", "region": "us-east-1", "bucket": "example", "prefix": "envs/prod",
					"seal_key": "arn:aws:kms:us-east-1:123456789012:key/0000-seal",
				},
			})
			c.Module, c.Cluster = os.DirFS("../../terraform/aws"), "aws_eks_cluster.this"
			c.Vars["zones"] = []string{"us-east-1a", "us-east-1b", "us-east-1c"}
			count := func(kind string) int { return len(awsworld.Open(file).Resources[kind]) }
			hold := awsworld.Open(file).Hold
			if err := os.WriteFile(hold, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			interrupt(t, p, c, func() bool { return count("aws_eks_cluster") == 1 })

			// The next run waits for the cluster. It is interrupted, too.
			lock := runLock(t, p)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			waiting := converge.WithProgress(ctx, func(text string) {
				if strings.Contains(text, "CREATING") {
					cancel()
				}
			})
			if err := terraform.New(c).Recover(waiting, lock); !errors.Is(err, context.Canceled) {
				t.Fatalf("an interrupted wait: %v", err)
			}
			ctx = converge.WithProgress(t.Context(), func(text string) {
				if strings.Contains(text, "CREATING") {
					_ = os.Remove(hold)
				}
			})
			tf := terraform.New(c)
			if err := tf.Recover(ctx, lock); err != nil {
				t.Fatal(err)
			}
			state, _, err := p.bucket.Get(t.Context(), terraform.StateKey)
			if err != nil || !strings.Contains(string(state), `"arn:aws:eks:us-east-1:123456789012:cluster/prod"`) && name == "killed" {
				t.Errorf("destroy would omit the cluster: %v", err)
			}
			planned := plan(t, tf)
			if slices.ContainsFunc(planned.Changes, func(c converge.Change) bool {
				return c.Action == converge.Replace || c.Action == converge.Delete || c.Subject.String() == "aws_eks_cluster.this" && c.Action == converge.Create
			}) {
				t.Errorf("the next run plans %+v", planned.Changes)
			}
			if name == "interrupted" {
				return // the rest would be the same
			}
			if err := tf.Apply(t.Context(), planned); err != nil || count("aws_vpc") != 1 || count("aws_eks_cluster") != 1 {
				t.Fatalf("%d networks, %d clusters: %v", count("aws_vpc"), count("aws_eks_cluster"), err)
			}
			checkEditsOnAWS(t, c)
			if err := destroy(t.Context(), tf); err != nil {
				t.Fatal(err)
			}
			if left := slices.Collect(maps.Keys(awsworld.Open(file).Resources)); len(left) > 0 {
				t.Errorf("destroy left %v", left)
			}
		})
	}
}

// checkEditsOnAWS proves that another administrator needs no consent, and another order of zones does.
func checkEditsOnAWS(t *testing.T, c terraform.Config) {
	t.Helper()
	c.Vars, c.Replaceable = maps.Clone(c.Vars), modules.Replaceable("aws")
	c.Vars["administrators"] = []string{"arn:aws:iam::123456789012:role/other"}
	changes := plan(t, terraform.New(c)).Changes
	if len(changes) != 4 || slices.ContainsFunc(changes, converge.Change.IsDestructive) {
		t.Errorf("another administrator: %+v", changes)
	}
	c.Vars["zones"] = []string{"us-east-1b", "us-east-1a", "us-east-1c"}
	changes = slices.DeleteFunc(plan(t, terraform.New(c)).Changes, func(c converge.Change) bool {
		return !strings.HasPrefix(c.Subject.Name, "aws_subnet.") || !c.IsDestructive()
	})
	if len(changes) != 4 {
		t.Errorf("another order of zones has these destructive changes of subnets: %+v", changes)
	}
}
