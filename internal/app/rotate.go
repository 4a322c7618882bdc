// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook/consul"
	"clusterup.dev/clusterup/internal/secret"
)

// Rotation is what `clusterup consul rotate` and `clusterup operator remove` rotate. It creates a new generation of a
// token, and a normal run distributes it. The bucket and Consul show what an interrupted
// rotation hasn't done: see docs/adr/0019.
type Rotation string

// The rotations.
const (
	RotateGossip Rotation = "gossip" // the gossip encryption key
	RotateCerts  Rotation = "certs"  // the servers' certificates
	RotateCA     Rotation = "ca"     // Consul's CA, and then its certificates
	RotateToken  Rotation = "token"  // the management token
	RotateAll    Rotation = "all"    // every CA with its certificates, and every ACL token, of all add-ons
)

// NextTurn prepares the next run of a rotation and returns what that run does, and whether
// another one has to follow. A new rotation begins only in the first run of a command, and
// only if no earlier one is incomplete. It needs the run lock.
func (s *Session) NextTurn(ctx context.Context, r Rotation, first bool) (what string, more bool, err error) {
	cluster, err := s.Consul()
	if err != nil && r != RotateAll {
		return "", false, err
	}
	if err := s.followPin(ctx); err != nil {
		return "", false, err
	}
	if s.pinned != nil { // the agents of that release may not load another CA
		return "", false, hint.With(fmt.Errorf("release %s is pinned, so nothing can be rotated", Short(s.pin.Release)),
			"apply the environment's file with `clusterup create %s --unpin`, then rotate", s.Name())
	}
	tokens, err := s.tokens(ctx)
	if errors.Is(err, converge.ErrNotYet) && r != RotateAll {
		if _, caErr := s.publicHalf(ctx, consulCA); caErr == nil { // a token of another add-on is missing
			return "", false, hint.With(fmt.Errorf("before a rotation: %w", err), "run `clusterup create %s` first", s.Name())
		}
		return "", false, hint.With(fmt.Errorf("%s has no Consul yet: there is nothing to rotate", s.Name()), "create it with `clusterup create %s`", s.Name())
	}
	if err != nil {
		return "", false, err
	}
	left, err := s.incompleteStep(ctx, r)
	if err != nil {
		return "", false, err
	}
	if r == RotateCA || r == RotateAll {
		return s.nextCATurn(ctx, r, tokens, left, first)
	}
	if left != "" || !first {
		return left + finishesEarlier, false, nil
	}
	specs := s.rotated(r)
	if r == RotateGossip {
		if err := cluster.AwaitGossip(ctx); err != nil {
			return "", false, err
		}
	}
	if err := s.createGenerations(ctx, specs); err != nil {
		return "", false, err
	}
	if r == RotateGossip { // before a Secret has the key and a member starts with it
		if err := cluster.UseNewestGossipKey(ctx); err != nil {
			return "", false, err
		}
	}
	var ids []string
	for _, spec := range specs {
		ids = append(ids, spec.ID())
	}
	return "distributing the new generation of " + strings.Join(ids, ", "), false, nil
}

// finishesEarlier follows what is left of an earlier rotation.
const finishesEarlier = ": this run finishes the earlier rotation; run again for a new one"

// nextCATurn prepares the next of three runs: first both CAs are trusted, then certificates
// are issued by the new one, then the old one isn't trusted any more.
func (s *Session) nextCATurn(ctx context.Context, r Rotation, tokens *secret.Set, left string, first bool) (string, bool, error) {
	hasOld := func(ca string) bool { _, older := tokens.Generation(ca); return len(older) > 0 }
	var authorities []string // with two generations
	for _, spec := range s.rotated(r) {
		if spec.Kind == secret.CA && hasOld(spec.ID()) {
			authorities = append(authorities, spec.ID())
		}
	}
	var byOld []secret.Spec
	for _, leaf := range s.specs {
		if leaf.Kind != secret.Cert || !slices.Contains(authorities, leaf.CA) {
			continue
		}
		if number, _ := tokens.Generation(leaf.CA); tokens.Issuer(leaf.ID()) != number {
			byOld = append(byOld, leaf)
		}
	}
	switch {
	case left != "" && first:
		if len(authorities) == 0 {
			return left + finishesEarlier, false, nil
		}
		return left + ": this run does that before the rotation continues", true, nil
	case len(authorities) == 0 && !first:
		return "", false, nil
	case len(authorities) == 0:
		return "1 of 3: the new CA is trusted beside the old one; servers restart one at a time, agents reload", true, s.createGenerations(ctx, s.rotated(r))
	case len(byOld) > 0:
		return "2 of 3: certificates are issued by the new CA; servers restart one at a time", true, s.createGenerations(ctx, byOld)
	}
	for _, ca := range authorities {
		if err := s.keeper.Retire(ctx, ca); err != nil {
			return "", false, err
		}
	}
	s.forgetTokens()
	return "3 of 3: the old CA is not trusted any more; servers restart one at a time, agents reload", false, nil
}

// incompleteStep returns which step has to finish an earlier rotation; "" if none has.
func (s *Session) incompleteStep(ctx context.Context, r Rotation) (string, error) {
	finishing := map[Rotation][]string{
		RotateToken:  {consul.BootstrapStep},
		RotateGossip: {consul.GossipStep, consul.RetireStep},
		RotateCerts:  {consulOwner + "/apply", consul.RolloutStep},
		RotateCA:     {consulOwner + "/apply", consul.RolloutStep, consul.AgentsStep},
		RotateAll:    s.StepNames(),
	}
	tokens, err := s.tokens(ctx)
	if err != nil {
		return "", err
	}
	rotatedBefore := func(spec secret.Spec) bool {
		number, _ := tokens.Generation(spec.ID())
		return number > 1
	}
	if !slices.ContainsFunc(s.rotated(r), rotatedBefore) {
		return "", nil
	}
	for _, item := range s.steps() {
		name := item.Name
		if !slices.Contains(finishing[r], name) {
			continue
		}
		plan, err := item.Plan(ctx)
		if err != nil {
			return "", fmt.Errorf("%s: %w", name, err)
		}
		if !plan.Empty() {
			return name + " has something to do", nil
		}
	}
	return "", nil
}

// rotated returns the tokens of which a rotation creates a new generation.
func (s *Session) rotated(r Rotation) []secret.Spec {
	is := func(id string) func(secret.Spec) bool { return func(spec secret.Spec) bool { return spec.ID() == id } }
	chosen := map[Rotation]func(secret.Spec) bool{
		RotateGossip: is(consulGossip),
		RotateToken:  is(consulBootstrap),
		RotateCA:     is(consulCA),
		RotateAll:    func(spec secret.Spec) bool { return spec.Kind == secret.CA || spec.Kind == secret.ACLToken },
		RotateCerts:  func(spec secret.Spec) bool { return spec.Kind == secret.Cert && spec.CA == consulCA },
	}[r]
	var specs []secret.Spec
	for _, spec := range s.specs {
		if chosen(spec) {
			specs = append(specs, spec)
		}
	}
	return specs
}

// createGenerations creates a new generation of tokens, unless the run after it would fail:
// pods that start in the middle of a rotation could be refused by others.
func (s *Session) createGenerations(ctx context.Context, specs []secret.Spec) error {
	if _, err := s.lint(ctx); err != nil { // they would fail the check of the new release
		return errors.Join(errors.New("nothing was rotated: the add-ons have errors"), err)
	}
	planned, err := s.planWhole(ctx)
	if planned == nil { // errors of single steps are accepted
		return fmt.Errorf("nothing was rotated: %w", err)
	}
	if err := s.Approve(ctx, planned); err != nil {
		return err
	}
	if err := s.keeper.Rotate(ctx, specs...); err != nil {
		return err
	}
	s.forgetTokens()
	return nil
}
