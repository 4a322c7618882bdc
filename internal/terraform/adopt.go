// SPDX-License-Identifier: Apache-2.0

package terraform

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
	"github.com/hashicorp/terraform-exec/tfexec"
)

// adopt puts the cluster of an interrupted run into the state, when it is ready. An interrupted Terraform taints it, and would
// replace it. A killed Terraform has not stored it, and `terraform destroy` would omit it.
func (t *Terraform) adopt(ctx context.Context, killed bool, locking *tfexec.LockOption) error {
	cluster := t.config.Cluster
	if cluster == "" {
		return nil
	}
	_, tainted, err := t.readCluster(ctx)
	if err != nil || !tainted && !killed {
		return err
	}
	if err := t.prepare(ctx); err != nil {
		return err
	}
	vars, err := t.writeVars(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return nil // Terraform never ran
	} else if err != nil {
		return err
	}
	defer func() { _ = os.Remove(vars) }()
	id := ""
	err = converge.Until(ctx, "the cluster of an interrupted run", time.Hour, func(ctx context.Context) (bool, string, error) {
		if id, err = t.findCluster(ctx, vars); err == nil {
			return true, "", nil
		}
		if status := unfinished.FindString(err.Error()); status != "" {
			return false, status, nil
		}
		return false, "", converge.Permanent(err)
	})
	if err == nil && tainted { // not before: if the wait is interrupted, the next run has to wait, too
		err = t.run(ctx, "untaint", nil, func(ctx context.Context, tf *tfexec.Terraform, _ *events) error {
			return tf.Untaint(ctx, cluster, locking)
		})
	}
	if err != nil || id == "" {
		return err
	}
	return t.run(ctx, "import", nil, func(ctx context.Context, tf *tfexec.Terraform, _ *events) error {
		return tf.Import(ctx, cluster, id, tfexec.VarFile(vars), locking)
	})
}

// checkCluster returns an error if the cluster runs and the state lacks it, because Destroy would succeed and leave it.
func (t *Terraform) checkCluster(ctx context.Context) error {
	if t.config.Cluster == "" {
		return nil
	}
	if isStored, _, err := t.readCluster(ctx); isStored || err != nil {
		return err
	}
	if err := t.prepare(ctx); err != nil {
		return err
	}
	vars, err := t.writeVars(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(vars) }()
	id, err := t.findCluster(ctx, vars)
	if id == "" || err != nil {
		return err
	}
	return hint.With(fmt.Errorf("the cluster %s runs, but Terraform's state in the bucket lacks it", id),
		"restore the latest version of %s; if there is none, delete the cluster by hand (docs/aws.md, \"Without the bucket\")", StateKey)
}

// findCluster returns the ID of a cluster that exists and that the state lacks, or "".
func (t *Terraform) findCluster(ctx context.Context, vars string) (id string, err error) {
	err = t.run(ctx, "plan", nil, func(ctx context.Context, tf *tfexec.Terraform, events *events) error {
		_, err := tf.PlanJSON(ctx, events, tfexec.Lock(false), tfexec.VarFile(vars), tfexec.Target(t.config.Cluster))
		id = events.imports[t.config.Cluster]
		return err
	})
	return id, err
}

// unfinished is in the errors of the module aws about a cluster that isn't ready or gone yet.
var unfinished = regexp.MustCompile(`is (CREATING|DELETING)`)

// readCluster reports whether the state has the cluster, and whether that is tainted.
func (t *Terraform) readCluster(ctx context.Context) (isStored, isTainted bool, err error) {
	text, _, err := t.config.Bucket.Get(ctx, StateKey)
	if errors.Is(err, store.ErrNotFound) {
		return false, false, nil
	}
	var state struct {
		Resources []struct {
			Type, Name string
			Instances  []struct{ Status string }
		}
	}
	if err == nil {
		err = json.Unmarshal(text, &state)
	}
	for _, r := range state.Resources {
		if r.Type+"."+r.Name == t.config.Cluster && len(r.Instances) == 1 {
			return true, r.Instances[0].Status == "tainted", err
		}
	}
	return false, false, err
}
