// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/kube/ready"
	"clusterup.dev/clusterup/internal/localcluster"
	"clusterup.dev/clusterup/internal/status"
)

// report reads the state of one part of the environment.
type report func(ctx context.Context) []status.Layer

// Status reads the state of all layers at the same time. A layer that can't be read has an
// error of its own, so an incomplete environment has a status too.
func (s *Session) Status(ctx context.Context) status.Status {
	reports := []report{s.nodesReport, s.pinReport, s.operatorsReport, s.certificatesReport}
	for _, a := range s.targets() {
		reports = append(reports, s.addonReport(a.name))
	}
	for _, a := range s.targets() {
		for _, h := range s.hooks[a.name] {
			if h.Status != nil {
				reports = append(reports, h.Status)
			}
		}
	}
	return gather(ctx, s.Name(), reports)
}

// StatusAndDrift returns Status with one more layer: what a plan would change.
func (s *Session) StatusAndDrift(ctx context.Context) status.Status {
	_ = s.followPin(ctx) // the layer "drift" has the error
	var drift status.Layer
	var wait sync.WaitGroup
	wait.Go(func() { drift = s.driftReport(ctx) })
	all := s.Status(ctx)
	wait.Wait()
	all.Layers = append(all.Layers, drift)
	all.Healthy = all.Healthy && drift.Healthy
	return all
}

func gather(ctx context.Context, environment string, reports []report) status.Status {
	rows := make([][]status.Layer, len(reports))
	var wait sync.WaitGroup
	for i, report := range reports {
		wait.Go(func() { rows[i] = report(ctx) })
	}
	wait.Wait()
	all := status.Status{Environment: environment, Healthy: true, Layers: slices.Concat(rows...)}
	for _, l := range all.Layers {
		all.Healthy = all.Healthy && l.Healthy
	}
	return all
}

func (s *Session) nodesReport(ctx context.Context) []status.Layer {
	cluster, err := s.cluster(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return []status.Layer{{Name: "nodes", Summary: "there is no cluster yet"}}
	}
	if err != nil {
		return []status.Layer{status.Failed("nodes", err)}
	}
	all, err := cluster.Nodes(ctx)
	if err != nil {
		return []status.Layer{status.Failed("nodes", err)}
	}
	dead := s.deadNodes()
	facts, others := &status.Nodes{NotReady: []status.NotReady{}}, []string{}
	for _, n := range all {
		switch {
		case slices.Contains(dead, n.Name): // Kubernetes takes most of a minute to notice
			facts.NotReady = append(facts.NotReady, status.NotReady{Name: n.Name, Reason: "its process is gone"})
		case n.Ready:
			facts.Ready++
		default:
			facts.NotReady = append(facts.NotReady, status.NotReady{Name: n.Name, Reason: n.Reason})
		}
	}
	for _, n := range facts.NotReady {
		others = append(others, n.Name+": "+n.Reason)
	}
	facts.Wanted = max(s.wantNodes(), len(all))
	return []status.Layer{{
		Name: "nodes", Healthy: facts.Ready == facts.Wanted && (facts.Wanted > 0 || s.allowsNoNodes(ctx)), Nodes: facts,
		Summary: fmt.Sprintf("%d of %d ready", facts.Ready, facts.Wanted), Detail: strings.Join(others, "; "),
	}}
}

// deadNodes returns the nodes on this machine whose main process has ended.
func (s *Session) deadNodes() []string {
	if s.local == nil {
		return nil
	}
	o, _ := localcluster.Observe(*s.local) // after an error, the API server reports nodes, too
	return o.Dead()
}

// addonReport reports which of an add-on's objects aren't ready.
func (s *Session) addonReport(name string) report {
	return func(ctx context.Context) []status.Layer {
		row := status.Layer{Name: "add-on " + name}
		version, pending, err := s.pending(ctx, name)
		switch {
		case errors.Is(err, converge.ErrNotYet) && !errors.Is(err, converge.ErrSilent):
			row.Summary = "not applied yet"
		case err != nil:
			row = status.Failed(row.Name, err)
		case len(pending) > 0:
			row.Addon = addonFacts(version, pending)
			row.Summary = fmt.Sprintf("%s, %s not ready: %s", version, status.Plural(len(pending), "object"), pending[0].Subject)
			row.Detail = pending[0].Reason
		default:
			row.Healthy, row.Addon, row.Summary = true, addonFacts(version, nil), version
		}
		return []status.Layer{row}
	}
}

func addonFacts(version string, pending []ready.Pending) *status.Addon {
	f := &status.Addon{Version: version, NotReady: []status.NotReady{}}
	for _, p := range pending {
		f.NotReady = append(f.NotReady, status.NotReady{Name: p.Subject, Reason: p.Reason})
	}
	return f
}

// mostNamed is the number of steps that the table names; more are counted.
const mostNamed = 3

func (s *Session) driftReport(ctx context.Context) status.Layer {
	row := status.Layer{Name: status.DriftLayer}
	planned, err := s.planWhole(ctx)
	if err != nil {
		return status.Failed(row.Name, err)
	}
	changes, steps := 0, []string{}
	for _, p := range planned {
		if p.Pending() {
			changes += len(p.Plan.Changes)
			steps = append(steps, p.Step.Name)
		}
	}
	row.Drift = &status.Drift{Changes: changes, Steps: steps}
	if len(steps) == 0 {
		row.Healthy = true
		return row
	}
	where := strings.Join(steps, ", ")
	if len(steps) > mostNamed {
		where = status.Plural(len(steps), "step")
	}
	row.Summary = fmt.Sprintf("%s in %s: see `clusterup diff %s`", status.Plural(changes, "change"), where, s.Name())
	return row
}
