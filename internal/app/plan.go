// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook/consul"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/kube/apply"
	"clusterup.dev/clusterup/internal/localcluster"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/internal/terraform"
)

// Plan plans all steps at the same time. only limits it to add-ons and those that they need, or to steps and their
// dependencies; empty names don't count. An add-on that doesn't render, has errors that `addon lint` finds or lacks a
// given token gets one failing step, if there is something to do for other add-ons. Otherwise there is no plan.
func (s *Session) Plan(ctx context.Context, only ...string) ([]converge.Planned, error) {
	s.skipNothing()
	only = without(only, []string{""})
	if err := s.beginPlan(ctx, only); err != nil {
		return nil, err
	}
	stepNames, err := s.findStepNames(ctx, only)
	if err != nil {
		return nil, err
	}
	if len(only) > 0 && len(stepNames) == 0 {
		if err := s.selectAddons(ctx, only); err != nil {
			return nil, err
		}
	}
	var failures error
	for {
		steps := s.steps()
		if len(stepNames) > 0 {
			steps = narrow(steps, slices.Concat(only, s.brokenNames()), s.cleanupNames())
		}
		planned, err := s.planSteps(ctx, steps)
		broken := s.findBroken(ctx, err)
		if len(broken) == 0 {
			if failures != nil && !slices.ContainsFunc(planned, converge.Planned.Pending) {
				return nil, cmp.Or(err, failures)
			}
			return planned, err
		}
		failures = errors.Join(failures, err, s.notSet)
		if err := s.skip(ctx, broken); err != nil {
			return nil, errors.Join(failures, err)
		}
	}
}

// planWhole is Plan without skipping any add-on, so the session can be read at the same time.
func (s *Session) planWhole(ctx context.Context) ([]converge.Planned, error) {
	if err := s.beginPlan(ctx, nil); err != nil {
		return nil, err
	}
	return s.planSteps(ctx, s.steps())
}

// beginPlan reads what decides which steps there are.
func (s *Session) beginPlan(ctx context.Context, only []string) error {
	if err := s.followPin(ctx); err != nil {
		return err
	}
	s.scope = scope{only: only}
	if inventory, err := s.keyless().Inventory(ctx); err == nil { // the steps report or repair damage
		s.applied = &inventory
	}
	return s.checkCluster(ctx)
}

func (s *Session) planSteps(ctx context.Context, items []converge.Step) ([]converge.Planned, error) {
	s.notSet = nil
	s.planning.Store(s.newPlanning())
	defer s.planning.Store(nil)
	planned, err := converge.PlanAll(ctx, items)
	if wrong := s.checkFile(planned, err); wrong != nil {
		return nil, wrong
	}
	if err := s.checkBucketConflicts(ctx, planned); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(planned, converge.Planned.Pending) { // there will be no question
		s.flushObserved(ctx)
	}
	planned, wrong := s.withCheckout(ctx, planned)
	if wrong != nil {
		return nil, wrong
	}
	staging := slices.IndexFunc(planned, func(p converge.Planned) bool { return p.Step.Name == stage })
	if staging < 0 {
		return planned, err
	}
	warnings, wrong := s.lintNew(ctx)
	s.renderedWithFakeSecrets = memo(s.renderWithFakeSecrets) // nothing else needs it, and it can be large
	if wrong != nil {
		return nil, wrong
	}
	planned[staging].Plan.Notices = slices.Concat(planned[staging].Plan.Notices, s.neighbourNotices(ctx), warnings)
	return planned, err
}

// oldestMinor is the first version of Kubernetes that forwards ports over websockets by default.
const oldestMinor = 31

// checkCluster returns one error, instead of one for every step, if an existing cluster can't
// be reached or isn't the one that the environment is bound to.
func (s *Session) checkCluster(ctx context.Context) error {
	if s.HasOwnCluster() {
		return nil
	}
	cluster, err := s.cluster(ctx)
	if err != nil {
		return err
	}
	if _, err = s.sameCluster(ctx, cluster); errors.Is(err, store.ErrNotFound) {
		return checkVersion(ctx, cluster) // not bound yet
	}
	return err
}

func checkVersion(ctx context.Context, cluster *kube.Cluster) error {
	version, err := cluster.Version(ctx)
	if err != nil {
		return err
	}
	minor := 0
	if _, err := fmt.Sscanf(version, "v1.%d", &minor); err == nil && minor < oldestMinor {
		return hint.With(fmt.Errorf("the cluster has Kubernetes %s, and clusterup needs 1.%d or newer", version, oldestMinor), "upgrade it, or name another one in spec.cluster")
	}
	return nil
}

// checkFile records the environment file for runs in other folders, if the environment is as it says. It returns an error if
// the built-in environment would change what a lost file has set.
func (s *Session) checkFile(planned []converge.Planned, failed error) error {
	isPending := slices.ContainsFunc(planned, converge.Planned.Pending)
	if !s.env.BuiltIn() {
		if !isPending && failed == nil {
			s.rememberFile(planned)
		}
		return nil
	}
	if last := localcluster.LastFile(*s.server); last != "" && isPending { // built-in environments have a store on this machine
		return hint.With(fmt.Errorf("%s is gone, which %s was created or changed with", last, s.Name()),
			"restore it, or name the file with its new path; `clusterup init %s` writes one without its settings", s.Name())
	}
	return nil
}

// rememberFile makes runs in folders without an environment file use this one, after a plan of all steps.
func (s *Session) rememberFile(planned []converge.Planned) {
	isWhole := slices.ContainsFunc(planned, func(p converge.Planned) bool { return p.Step.Name == promote })
	if s.server == nil || s.lease == nil || s.env.BuiltIn() || !isWhole || len(s.skipped) > 0 {
		return
	}
	path, err := filepath.Abs(s.env.Path())
	if err == nil {
		err = localcluster.RememberFile(*s.server, path)
	}
	if err != nil {
		s.say("in other folders, name %s with its path: %v", s.env.Path(), err)
	}
}

// Check returns an error if no answer can make the plans applicable: a given token or a flag is missing.
func (s *Session) Check(planned []converge.Planned) error {
	if s.notSet != nil {
		return s.notSet
	}
	return s.gate.Check(converge.Changes(planned))
}

// Approve is Check, and then asks about the destructive changes that no flag allows.
func (s *Session) Approve(ctx context.Context, planned []converge.Planned) error {
	if err := s.Check(planned); err != nil {
		return err
	}
	return s.gate.Approve(ctx, converge.Changes(planned))
}

// Apply applies the plans, calls observe with every event, and records the run in the history.
func (s *Session) Apply(ctx context.Context, planned []converge.Planned, observe func(converge.Event)) ([]converge.Result, error) {
	if err := s.Approve(ctx, planned); err != nil {
		return nil, err
	}
	runner := converge.Runner{Observe: observe, Gate: s.gate}
	if !slices.ContainsFunc(planned, converge.Planned.Pending) {
		return runner.Apply(ctx, planned)
	}
	if err := s.saveSigningKey(ctx); err != nil {
		return nil, err
	}
	s.flushObserved(ctx)
	if err := s.recordCheckout(ctx, planned); err != nil {
		return nil, err
	}
	s.rememberFile(planned)
	digest := ""
	if want, err := s.rendered(ctx); err == nil {
		digest = want.Digest
	}
	end := s.begin(ctx, digest, planned)
	results, err := runner.Apply(ctx, planned)
	if ctx.Err() == nil && slices.ContainsFunc(planned, func(p converge.Planned) bool { return p.Plan.After != "" }) {
		err = errors.Join(err, s.recordCheckout(ctx, planned))
	}
	end(ctx, results, err)
	return results, err
}

// StepNames lists the steps in order.
func (s *Session) StepNames() []string {
	all := []string{}
	for _, item := range s.steps() {
		all = append(all, item.Name)
	}
	return all
}

// planning is what several steps need while all are planned, read once for all of them.
type planning struct {
	terraform later[terraform.Plan]
	inventory later[release.Inventory]
	objects   map[string]later[*apply.Plan] // by add-on
	needs     map[string][]string           // by add-on
}

func (s *Session) newPlanning() *planning {
	p := &planning{inventory: memo(s.inventoryNow), terraform: s.planTerraformOnce(), objects: map[string]later[*apply.Plan]{}}
	p.needs = map[string][]string{}
	if s.applied != nil {
		p.inventory = s.appliedInventory
	}
	for _, target := range s.targets() {
		p.needs[target.name] = target.needs
		p.objects[target.name] = memo(func(ctx context.Context) (*apply.Plan, error) { return s.planObjectsNow(ctx, target.name) })
	}
	return p
}

// findMutator returns the step of an add-on that addon needs, directly or not, and that changes a mutating webhook
// for objects of plan; "" if there is none, or if p is nil.
func (p *planning) findMutator(ctx context.Context, addon string, plan *apply.Plan) string {
	if p == nil {
		return ""
	}
	needs := slices.Clone(p.needs[addon])
	for i := 0; i < len(needs); i++ { // needs grows
		need := needs[i]
		if p.objects[need] == nil || slices.Contains(needs[:i], need) {
			continue
		}
		if earlier, err := p.objects[need](ctx); err == nil && plan.IsMutatedAfter(earlier) {
			return need + "/apply"
		}
		needs = append(needs, p.needs[need]...)
	}
	return ""
}

// planObjects compares the objects of an add-on with the cluster.
func (s *Session) planObjects(ctx context.Context, addon string) (*apply.Plan, error) {
	if planning := s.planning.Load(); planning != nil && planning.objects[addon] != nil {
		return planning.objects[addon](ctx)
	}
	return s.planObjectsNow(ctx, addon)
}

func (s *Session) planObjectsNow(ctx context.Context, addon string) (*apply.Plan, error) {
	part, definitions, err := s.part(ctx, addon)
	if err != nil {
		return nil, err
	}
	cluster, err := s.reachable(ctx)
	if err != nil {
		return nil, err
	}
	options := s.planOptions(part.Rules, definitions)
	options.WasApplied, options.ListKept = wasApplied(memo(s.inventory)), s.options.ShowKept
	options.Observed = s.readObserved(ctx, addon)
	if options.Jobs, err = s.trackJobs(ctx, cluster, part); err != nil {
		return nil, err
	}
	plan, err := apply.NewPlan(ctx, cluster, part.Objects, options)
	if err == nil {
		s.saveObserved(ctx, addon, plan)
	}
	return plan, err
}

// rollouts are the steps that replace pods of an older revision.
var rollouts = []string{consul.RolloutStep, "vault/rollout"}

// planRollout returns the Plan function of a step that replaces pods of an older revision.
// Which pods these are is known after the add-on is applied, if the same plan changes the
// template of their StatefulSet: it may be changed back to what the pods have.
func (s *Session) planRollout(step converge.Step, addon string) func(ctx context.Context) (converge.Plan, error) {
	return func(ctx context.Context) (converge.Plan, error) {
		if s.planning.Load() == nil {
			return step.Plan(ctx)
		}
		objects, err := s.planObjects(ctx, addon)
		if err != nil && !errors.Is(err, converge.ErrNotYet) {
			return converge.Plan{After: addon + "/apply"}, nil //nolint:nilerr // that step returns it
		}
		if err == nil && slices.ContainsFunc(objects.Changes(), func(c converge.Change) bool {
			return c.Subject.Kind == "StatefulSet" &&
				slices.ContainsFunc(c.Fields, func(f converge.Field) bool { return strings.HasPrefix(f.Path, "spec.template.") })
		}) {
			return converge.Plan{After: addon + "/apply"}, nil
		}
		return step.Plan(ctx)
	}
}
