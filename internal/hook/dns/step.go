// SPDX-License-Identifier: Apache-2.0

package dns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
)

// Step writes the block into the Corefile, waits until CoreDNS has loaded it, and removes it if CoreDNS doesn't.
// Its plan is an error if the configuration conflicts with the block or can't be read completely.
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
	return converge.Plan{Changes: planned.changes, Do: d.remove}, nil
}

// RepairStep removes the block if another one for the zone was added later. It must not depend on add-ons: they
// may be unready because CoreDNS doesn't start.
func (d *DNS) RepairStep() converge.Step {
	return converge.Step{Name: d.Addon + "/dns-conflict", Plan: d.planRepair}
}

func (d *DNS) planRepair(ctx context.Context) (converge.Plan, error) {
	conflict, err := d.findConflict(ctx)
	if err != nil || conflict == "" {
		return converge.Plan{}, err
	}
	planned, err := d.edit(ctx, false)
	for i := range planned.changes {
		planned.changes[i].Note = "CoreDNS can't start with two server blocks for " + domain
	}
	return converge.Plan{Changes: planned.changes, Do: func(ctx context.Context) error {
		return d.write(ctx, false, &planned)
	}}, err
}

const noServer = "no pod of CoreDNS is ready"

func (d *DNS) plan(ctx context.Context) (converge.Plan, error) {
	planned, err := d.edit(ctx, d.Wanted)
	if errors.Is(err, converge.ErrNotYet) {
		return converge.Plan{After: d.Addon + "/apply"}, err
	}
	if err != nil {
		return converge.Plan{}, err
	}
	p := converge.Plan{Changes: planned.changes, Notices: planned.notices, Do: func(ctx context.Context) error {
		if err := d.write(ctx, d.Wanted, &planned); err != nil || !d.Wanted {
			return err
		}
		if planned.file.IsUnverified {
			return d.verify(ctx)
		}
		return d.awaitServer(ctx)
	}}
	if !d.Wanted || len(p.Changes) > 0 {
		return p, nil
	}
	servers, err := d.Cluster.Servers(ctx)
	switch {
	case planned.file.IsUnverified:
		note := "check that CoreDNS has loaded the block of an interrupted run, and remove it otherwise"
		p.Changes = []converge.Change{{Subject: d.Object, Action: converge.Update, Note: note}}
	case len(servers) == 0:
		p.Changes = []converge.Change{{Subject: converge.Ref{Name: "CoreDNS"}, Action: converge.Wait, Note: noServer}}
	}
	return p, err
}

func (d *DNS) logsAdvice() string {
	return fmt.Sprintf("correct what `kubectl -n %s logs -l '%s'` reports", d.Object.Namespace, podSelector)
}

func (d *DNS) awaitServer(ctx context.Context) error {
	err := converge.Until(ctx, "CoreDNS", d.Timeout, func(ctx context.Context) (bool, string, error) {
		servers, err := d.Cluster.Servers(ctx)
		return len(servers) > 0, noServer, err
	})
	if err != nil && ctx.Err() == nil {
		return hint.With(err, "%s, or %s", d.logsAdvice(), d.unmanagedAdvice())
	}
	return err
}

// verify waits until every ready pod answers for the zone, and removes the block otherwise. A CoreDNS that can't
// load a change continues with its old configuration, and fails only at its next start.
func (d *DNS) verify(ctx context.Context) error {
	err := converge.Until(ctx, "CoreDNS to load the block", d.Timeout, func(ctx context.Context) (bool, string, error) {
		s, err := d.Status(ctx)
		return s.Whole(), cmp.Or(strings.Join(s.Silent, "; "), noServer), err
	})
	if err == nil {
		return d.markVerified(ctx)
	}
	if ctx.Err() != nil {
		return err // the next run continues
	}
	if removeErr := d.remove(ctx); removeErr != nil {
		return fmt.Errorf("%w; removing the block: %w", err, removeErr)
	}
	return d.refuse(fmt.Errorf("the block was removed again: %w", err), d.logsAdvice())
}

func (d *DNS) markVerified(ctx context.Context) error {
	return d.update(ctx, func() (File, bool, error) {
		file, err := d.Cluster.Corefile(ctx)
		file.IsUnverified = false
		return file, true, err
	})
}

// remove removes the block, if it is of this environment.
func (d *DNS) remove(ctx context.Context) error {
	err := d.write(ctx, false, nil)
	if errors.Is(err, converge.ErrNotYet) { // there is no cluster
		return nil
	}
	return err
}

// write keeps what others have changed outside the block since the plan. With nil for planned, any block is changed.
func (d *DNS) write(ctx context.Context, wanted bool, planned *edit) error {
	return d.update(ctx, func() (File, bool, error) {
		e, err := d.edit(ctx, wanted)
		if err == nil && planned != nil && len(converge.Uncovered(planned.changes, e.changes)) > 0 {
			err = converge.ErrStale
		}
		return e.file, len(e.changes) > 0, err
	})
}

// update writes what next returns, and calls it again if others change the Corefile at the same time.
func (d *DNS) update(ctx context.Context, next func() (file File, isChanged bool, err error)) error {
	const tries = 5
	for range tries {
		file, isChanged, err := next()
		if err != nil || !isChanged {
			return err
		}
		if err := d.Cluster.Replace(ctx, file); !errors.Is(err, converge.ErrStale) {
			return err
		}
	}
	return fmt.Errorf("%s changes too fast: %w", d.Object, converge.ErrStale)
}

// edit is the Corefile as it should be, and what changes.
type edit struct {
	file    File
	changes []converge.Change
	notices []string
}

// edit compares the Corefile with the wanted block.
func (d *DNS) edit(ctx context.Context, wanted bool) (edit, error) {
	file, err := d.Cluster.Corefile(ctx)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !wanted:
		return edit{}, nil
	case errors.Is(err, fs.ErrNotExist):
		return edit{}, hint.With(fmt.Errorf("%s is not there or has no Corefile", d.Object),
			"name the ConfigMap that the cluster's CoreDNS reads under dns.coredns, or %s", d.unmanagedAdvice())
	case err != nil:
		return edit{}, err
	}
	now, err := splitCorefile(file.Text)
	if err != nil {
		return edit{}, hint.With(fmt.Errorf("%s: its Corefile: %w", d.Object, err),
			"delete what is left between %q and %q, and run again", firstMark+"…", lastMark)
	}
	switch owner := environmentOf(now.block); {
	case !wanted && owner != d.Environment:
		return edit{}, nil
	case !wanted:
		return d.editToRemove(ctx, file, now)
	case now.block != "" && owner != d.Environment:
		err := fmt.Errorf("%s: names of %s are served for the environment %q", d.Object, domain, owner)
		return edit{}, hint.With(err, "two environments cannot both have them in one cluster: "+
			"switch it off in one of them, or delete the block if that environment is gone")
	}
	return d.editToForward(ctx, file, now)
}

func (d *DNS) editToRemove(ctx context.Context, file File, now corefile) (edit, error) {
	before, err := d.inspect(ctx, file.Text)
	if err != nil {
		return edit{}, err
	}
	file.Text, file.IsUnverified = now.before+now.after, false
	after, err := d.inspect(ctx, file.Text)
	if after.invalid != nil && before.invalid == nil {
		return edit{}, hint.With(fmt.Errorf("%s: its Corefile needs lines inside clusterup's block", d.Object),
			"move what was added there below %q, and run again", lastMark)
	}
	return edit{file: file, changes: d.changes(now.block, "", "names of "+domain+" are not forwarded any more")}, err
}

func (d *DNS) editToForward(ctx context.Context, file File, now corefile) (edit, error) {
	found, err := d.inspect(ctx, now.before+now.after)
	if err := cmp.Or(err, found.conflict, found.invalid); err != nil {
		return edit{}, err
	}
	address, err := d.Cluster.Address(ctx)
	block := d.block(address)
	switch {
	case err != nil:
		return edit{}, err
	case now.block == block && found.obstacle != nil: // it works, for all that is known
		return edit{file: file, notices: []string{found.obstacle.Error()}}, nil
	case now.block == block:
		return edit{file: file}, nil
	case found.obstacle != nil:
		return edit{}, found.obstacle
	case address == "":
		return edit{}, fmt.Errorf("the address of %s: %w", d.Service, converge.ErrNotYet)
	}
	changed, err := now.withBlock(block)
	if err != nil {
		return edit{}, d.refuse(err, "correct it")
	}
	file.Text, file.IsUnverified = changed.String(), !d.IsLocal || found.hasImports
	return edit{file: file, changes: d.changes(now.block, block, "names of "+domain+" go to "+d.Service)}, nil
}

func (d *DNS) changes(old, block, note string) []converge.Change {
	return []converge.Change{{
		Subject: d.Object, Action: converge.Update, Note: note,
		Fields: []converge.Field{{Path: "data.Corefile, block " + domain, Old: old, New: block}},
	}}
}
