// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
)

const managementPolicy = "global-management" // Consul's own; it allows everything

func manages(policies []*api.ACLTokenPolicyLink) bool {
	return slices.ContainsFunc(policies, func(p *api.ACLTokenPolicyLink) bool { return p.Name == managementPolicy })
}

// bootstrapStep bootstraps the ACLs with a management token that was stored before. So
// nothing is lost if the answer is: the token works, or the step tries again.
//
// The token is rotated by adding a generation to it. An older generation that Consul still
// accepts creates the newest one, and is deleted when every server knows that. This also
// updates a Consul that was restored from a snapshot taken before a rotation.
type bootstrapStep struct{ *Cluster }

func (b bootstrapStep) Plan(ctx context.Context) (converge.Plan, error) {
	s, err := b.session(ctx)
	if err != nil {
		return converge.Plan{}, err
	}
	plan := converge.Plan{Do: b.apply}
	run := converge.Change{Subject: converge.Ref{Name: "Consul ACLs"}, Action: converge.Run, Note: "bootstrap with the token " + bootstrapToken}
	works, err := s.tokenWorks(ctx)
	switch {
	case err == nil:
		plan.Changes, err = s.planRotation(ctx, works)
		if !works && len(plan.Changes) == 0 {
			plan.Changes = []converge.Change{run}
		}
		return plan, err
	case errors.Is(err, converge.ErrNotYet), ctx.Err() != nil, !isTransient(err):
		return converge.Plan{}, err
	}
	run.Note += ", unless it has been"
	plan.Changes = []converge.Change{{Subject: converge.Ref{Name: "Consul leader"}, Action: converge.Wait, Note: err.Error()}, run}
	return plan, nil
}

// inFlight is how long a bootstrap of which the answer was lost may take until its token
// works, after Consul has begun to refuse others.
const inFlight = 2 * time.Second

// apply rotates the token if an older generation works, and bootstraps otherwise. Two
// concurrent runs use the same token, so it doesn't matter which one succeeds.
func (b bootstrapStep) apply(ctx context.Context) error {
	s, err := b.session(ctx)
	if err != nil {
		return err
	}
	var refused time.Time
	return converge.Until(ctx, "the bootstrap of Consul's ACLs", b.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		works, err := s.tokenWorks(ctx)
		if err == nil {
			works, err = s.rotate(ctx, works)
		}
		if works || err != nil {
			return err == nil, "", permanentUnlessTransient(err)
		}
		err = s.bootstrap(ctx)
		switch {
		case !hasText(err, 0, "ACL bootstrap no longer allowed") && !hasText(err, 0, "Invalid ACL bootstrap reset index"):
			return err == nil, "", permanentUnlessTransient(err)
		case refused.IsZero():
			refused = time.Now()
		case time.Since(refused) > inFlight:
			return false, "", converge.Permanent(hint.With(errors.New("the ACLs of this Consul were bootstrapped with another token than "+bootstrapToken),
				"either its volumes or the bucket belong to another environment: use those that belong together; to take this Consul over, "+
					"write the reset index that `consul acl bootstrap` names into /consul/data/acl-bootstrap-reset on the leader, run again, and then delete the management tokens that `clusterup consul status` lists"))
		}
		return false, "Consul was bootstrapped; with which token is not known yet", nil
	})
}

// tokenWorks reports whether Consul accepts the management token.
func (s *session) tokenWorks(ctx context.Context) (bool, error) {
	self, err := s.readSelf(ctx, s.token)
	if self != nil && !manages(self.Policies) {
		err = permanentError{hint.With(errors.New("the token "+bootstrapToken+" is not a management token any more"),
			"with another management token: consul acl token update -accessor-id %s -append-policy-name %s", self.AccessorID, managementPolicy)}
	}
	return self != nil, err
}

// readSelf reads what Consul knows of a token; nil if it doesn't know it.
func (s *session) readSelf(ctx context.Context, token secret.Value) (self *api.ACLToken, err error) {
	err = s.read(ctx, func(server *api.Client, q *api.QueryOptions) (err error) {
		q.Token = token.RevealString()
		self, _, err = server.ACL().TokenReadSelf(q)
		return err
	})
	if isUnknownToken(err) || isAbsent(err) {
		return nil, nil
	}
	return self, err
}

// bootstrap uses the raw API, because api.ACL.BootstrapWithToken takes no context.
func (s *session) bootstrap(ctx context.Context) error {
	converge.Progress(ctx, "bootstrapping Consul's ACLs")
	return s.write(ctx, func(server *api.Client, w *api.WriteOptions) error {
		_, err := server.Raw().Write("/v1/acl/bootstrap", map[string]string{"BootstrapSecret": s.token.RevealString()}, nil, w)
		return err
	})
}

// planRotation returns the changes that older generations need. works says that Consul
// accepts the newest generation.
func (s *session) planRotation(ctx context.Context, works bool) ([]converge.Change, error) {
	old, err := s.managers(ctx)
	if err != nil || len(old) == 0 {
		return nil, err
	}
	subject := func(generation int) string { return fmt.Sprintf("Consul management token, generation %d", generation) }
	var changes []converge.Change
	if !works {
		number, _ := s.tokens.Generation(bootstrapToken)
		changes = append(changes, converge.Change{Subject: converge.Ref{Name: subject(number)}, Action: converge.Create, Note: fmt.Sprintf("by generation %d", old[0].Number)})
	}
	for _, m := range old {
		changes = append(changes, converge.Change{Subject: converge.Ref{Name: subject(m.Number)}, Action: converge.Delete, Note: "it was rotated"})
	}
	return changes, nil
}

// rotate makes the newest generation a management token and deletes the older ones. It returns
// false if Consul accepts no generation.
func (s *session) rotate(ctx context.Context, works bool) (done bool, err error) {
	old, err := s.managers(ctx)
	if err != nil || len(old) == 0 {
		return works, err
	}
	if !works {
		converge.Progress(ctx, "creating the new management token of Consul")
		number, _ := s.tokens.Generation(bootstrapToken)
		accessor, _ := s.tokens.Public(bootstrapToken)
		err := s.writeACL(ctx, func(acl *api.ACL, w *api.WriteOptions) error {
			w.Token = old[0].Secret.RevealString()
			_, _, err := acl.TokenCreate(&api.ACLToken{
				AccessorID: accessor, SecretID: s.token.RevealString(), Policies: linksTo([]string{managementPolicy}),
				Description: fmt.Sprintf("Management token of clusterup, generation %d", number),
			}, w)
			return err
		})
		if err != nil {
			return false, err
		}
	}
	if err := s.awaitToken(ctx, bootstrapToken, s.token); err != nil {
		return false, err
	}
	for _, m := range old {
		if err := s.writeACL(ctx, deleteToken(m.Public)); err != nil {
			return false, err
		}
	}
	return true, nil
}

// managers returns the older generations that Consul accepts as management tokens, newest
// first. Their public half is the accessor id in Consul.
func (s *session) managers(ctx context.Context) ([]secret.Generation, error) {
	generations, err := s.older(ctx, bootstrapToken)
	if err != nil {
		return nil, err
	}
	var all []secret.Generation
	for _, g := range generations {
		self, err := s.readSelf(ctx, g.Secret)
		if err != nil {
			return nil, err
		}
		if self != nil && manages(self.Policies) {
			g.Public = self.AccessorID
			all = append(all, g)
		}
	}
	return all, nil
}

// otherManagers returns a notice for each management token that clusterup didn't create. After a bootstrap by others, theirs
// stays valid.
func (s *session) otherManagers(ctx context.Context) []string {
	var notices []string
	_ = s.read(ctx, func(server *api.Client, q *api.QueryOptions) error { // other parts of the report have the error
		tokens, _, err := server.ACL().TokenList(q)
		notices = nil
		for _, t := range tokens {
			isTemporary := t.Description == commandToken && t.ExpirationTime != nil
			if manages(t.Policies) && !isTemporary && t.SecretID != s.token.RevealString() {
				notices = append(notices, fmt.Sprintf("another management token exists, %q: if it isn't yours, run `consul acl token delete -accessor-id %s`", t.Description, t.AccessorID))
			}
		}
		return err
	})
	return notices
}

func (s *session) older(ctx context.Context, id string) ([]secret.Generation, error) {
	if _, numbers := s.tokens.Generation(id); len(numbers) == 0 || s.cluster.cfg.Older == nil {
		return nil, nil
	}
	return s.cluster.cfg.Older(ctx, id)
}
