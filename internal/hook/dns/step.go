// SPDX-License-Identifier: Apache-2.0

package dns

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"reflect"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
)

// Step writes the block into the Corefile. It doesn't wait until CoreDNS has loaded it: that
// takes up to two minutes, and no other step depends on it.
func (d *DNS) Step() converge.Step {
	return converge.Step{Name: d.Addon + "/dns", Plan: d.plan, PlanDestroy: d.planDestroy}
}

func (d *DNS) planDestroy(ctx context.Context) (converge.Plan, error) {
	planned, err := d.edit(ctx, false)
	if errors.Is(err, converge.ErrNotYet) { // there is no cluster
		return converge.Plan{}, nil
	}
	if err != nil || len(planned.changes) == 0 {
		return converge.Plan{}, err
	}
	return converge.Plan{Changes: planned.changes, Do: d.destroy}, nil
}

func (d *DNS) plan(ctx context.Context) (converge.Plan, error) {
	planned, err := d.edit(ctx, d.Wanted)
	return converge.Plan{Changes: planned.changes, Do: func(ctx context.Context) error {
		return d.carryOut(ctx, d.Wanted, func(e edit) bool { return reflect.DeepEqual(e.changes, planned.changes) })
	}}, err
}

// destroy removes the block, if it is of this environment.
func (d *DNS) destroy(ctx context.Context) error {
	err := d.carryOut(ctx, false, func(edit) bool { return true })
	if errors.Is(err, converge.ErrNotYet) { // there is no cluster
		return nil
	}
	return err
}

// tries is how often the Corefile is read again if others change it at the same time.
const tries = 5

// carryOut keeps what others have changed outside the block since the plan.
func (d *DNS) carryOut(ctx context.Context, wanted bool, isPlanned func(edit) bool) error {
	for range tries {
		e, err := d.edit(ctx, wanted)
		switch {
		case err != nil || len(e.changes) == 0:
			return err
		case !isPlanned(e):
			return converge.ErrStale
		}
		if err := d.Cluster.Replace(ctx, e.was, e.text); !errors.Is(err, converge.ErrStale) {
			return err
		}
	}
	return fmt.Errorf("%s changes too fast: %w", d.Object, converge.ErrStale)
}

// edit is a new text of the Corefile, and what changes.
type edit struct {
	was     File
	text    string
	changes []converge.Change
}

// edit compares the Corefile with the wanted block.
func (d *DNS) edit(ctx context.Context, wanted bool) (edit, error) {
	disable := "give the add-on " + d.Addon + " the values dns: {enabled: false}"
	was, err := d.Cluster.Corefile(ctx)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !wanted:
		return edit{}, nil
	case errors.Is(err, fs.ErrNotExist):
		return edit{}, hint.With(fmt.Errorf("%s is not there or has no Corefile", d.Object), "%s, or under dns.coredns the ConfigMap that the cluster's CoreDNS reads", disable)
	case err != nil:
		return edit{}, err
	}
	now, err := splitCorefile(was.Text)
	if err != nil {
		return edit{}, hint.With(fmt.Errorf("%s: its Corefile: %w", d.Object, err), "delete what is left between %q and %q, and run again", firstMark+"…", lastMark)
	}
	if of := environmentOf(now.block); now.block != "" && of != d.Environment {
		if !wanted {
			return edit{}, nil
		}
		return edit{}, hint.With(fmt.Errorf("%s: names of %s are served for the environment %q", d.Object, domain, of),
			"two environments cannot both have them in one cluster: switch it off in one of them, or delete the block if that environment is gone")
	}
	block, note := "", "names of "+domain+" are not forwarded any more"
	if wanted {
		address, err := d.Cluster.Address(ctx)
		if err == nil && address == "" {
			err = fmt.Errorf("the address of %s: %w", d.Service, converge.ErrNotYet)
		}
		if err != nil {
			return edit{}, err
		}
		block, note = d.block(address), "names of "+domain+" go to "+d.Service
	}
	if now.block == block {
		return edit{}, nil
	}
	changed, err := now.withBlock(block)
	if err != nil {
		advice := "correct it: CoreDNS could not read it either"
		if errors.Is(err, errTaken) {
			advice = "remove that block, or " + disable
		}
		return edit{}, hint.With(fmt.Errorf("%s: its Corefile: %w", d.Object, err), "%s", advice)
	}
	return edit{was: was, text: changed.String(), changes: []converge.Change{{
		Subject: converge.Ref{Name: d.Object}, Action: converge.Update, Note: note,
		Fields: []converge.Field{{Path: "data.Corefile, block " + domain, Old: now.block, New: block}},
	}}}, nil
}
