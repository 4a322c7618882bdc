// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"
	"golang.org/x/sync/errgroup"

	"clusterup.dev/clusterup/internal/converge"
)

// aclStep is consul/acl, which creates and updates what add-ons request, or consul/revoke,
// which deletes what no add-on requests any more. Neither changes what others created in Consul.
type aclStep struct {
	*Cluster
	before string // the step that makes Consul answer
	differ func(*session, context.Context, *acls, []token) ([]edit, error)
}

func (a aclStep) edits(ctx context.Context, s *session) ([]edit, error) {
	tokens, err := s.wantedTokens()
	if err != nil {
		return nil, err
	}
	live, err := s.readACLs(ctx)
	if err != nil {
		return nil, err
	}
	return a.differ(s, ctx, live, tokens)
}

func (a aclStep) Plan(ctx context.Context) (converge.Plan, error) {
	s, err := a.session(ctx)
	if err != nil {
		return converge.Plan{}, err
	}
	edits, err := a.edits(ctx, s)
	planned := changes(edits)
	if err != nil {
		plan, err := planLater(ctx, err, a.before)
		plan.Changes = planned
		return plan, err
	}
	return converge.Plan{Changes: planned, Do: func(ctx context.Context) error { return a.apply(ctx, planned) }}, nil
}

// apply corrects what differs. It returns when every server that answers knows the new
// tokens, because an agent may use any of them.
func (a aclStep) apply(ctx context.Context, planned []converge.Change) error {
	s, err := a.session(ctx)
	if err != nil {
		return err
	}
	var created []string
	var refused []converge.Change // what the last attempt could not write
	first := true
	err = converge.Until(ctx, "Consul to have the requested ACLs", a.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		edits, err := a.edits(ctx, s)
		left := changes(edits)
		switch {
		case err != nil || len(edits) == 0:
			return err == nil, "", permanentUnlessTransient(err)
		case first && !isSubset(left, planned):
			return false, "", converge.Permanent(converge.ErrStale)
		}
		first = false
		for _, e := range edits {
			if e.token != "" {
				created = append(created, e.token)
			}
		}
		err = s.carryOut(ctx, edits)
		if err != nil && reflect.DeepEqual(left, refused) { // at first, a request of an interrupted run may be the cause
			err = permanentUnlessTransient(err)
		}
		refused = left
		return false, "they are not read back yet", err
	})
	if err != nil {
		return err
	}
	for _, id := range created {
		value, _ := s.tokens.Secret(id)
		if err := s.awaitToken(ctx, id, value); err != nil {
			return err
		}
	}
	return nil
}

// isSubset reports whether all of these changes are among those.
func isSubset(these, those []converge.Change) bool {
	return !slices.ContainsFunc(these, func(this converge.Change) bool {
		return !slices.ContainsFunc(those, func(that converge.Change) bool { return reflect.DeepEqual(this, that) })
	})
}

const parallel = 16 // requests in flight on one connection

// acls is what Consul has.
type acls struct {
	policies  []*api.ACLPolicyListEntry
	requested []*api.ACLPolicy // the requested policies with their rules; nil for those that don't exist
	roles     []*api.ACLRole
	tokens    []*api.ACLTokenListEntry // with their secrets
	rules     []*api.ACLBindingRule
	method    *api.ACLAuthMethod // nil if there is none
}

func (s *session) readACLs(ctx context.Context) (*acls, error) {
	want := s.cluster.want.policies
	live := &acls{requested: make([]*api.ACLPolicy, len(want))}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	read := func(what string, f func(acl *api.ACL, q *api.QueryOptions) error) {
		group.Go(func() error {
			err := s.read(ctx, func(server *api.Client, q *api.QueryOptions) error {
				q.RequireConsistent = true // a new leader may not have applied the last changes
				return f(server.ACL(), q)
			})
			if err != nil {
				return fmt.Errorf("reading Consul's %s: %w", what, err)
			}
			return nil
		})
	}
	read("policies", func(acl *api.ACL, q *api.QueryOptions) (err error) {
		live.policies, _, err = acl.PolicyList(q)
		return err
	})
	read("roles", func(acl *api.ACL, q *api.QueryOptions) (err error) { live.roles, _, err = acl.RoleList(q); return err })
	read("tokens", func(acl *api.ACL, q *api.QueryOptions) (err error) {
		live.tokens, _, err = acl.TokenList(q)
		return err
	})
	read("binding rules", func(acl *api.ACL, q *api.QueryOptions) (err error) {
		live.rules, _, err = acl.BindingRuleList("", q)
		return err
	})
	read("auth method "+authMethod, func(acl *api.ACL, q *api.QueryOptions) (err error) {
		live.method, _, err = acl.AuthMethodRead(authMethod, q)
		return ignoreAbsent(err)
	})
	for i, policy := range want {
		read("policy "+policy.Name, func(acl *api.ACL, q *api.QueryOptions) (err error) {
			live.requested[i], _, err = acl.PolicyReadByName(policy.Name, q)
			return ignoreAbsent(err)
		})
	}
	return live, group.Wait()
}

// An edit is a change of Consul's ACLs and the call that makes it.
type edit struct {
	change converge.Change
	stage  stage
	apply  apply
	token  string // id of the token that it creates
}

type apply func(acl *api.ACL, w *api.WriteOptions) error

// stage orders edits: an object is written after those that it refers to, and deleted before them.
type stage int

const (
	writePolicies stage = iota
	writeRoles
	writeTokens // and the auth method
	writeRules
	deleteRules
	deleteTokens // and the auth method
	deleteRoles
	deletePolicies
	stages
)

// write is one of the client's methods that create or update an object.
type write[T any] func(*api.ACL, *T, *api.WriteOptions) (*T, *api.WriteMeta, error)

func writing[T any](method write[T], object *T) apply {
	return func(acl *api.ACL, w *api.WriteOptions) error {
		_, _, err := method(acl, object, w)
		return err
	}
}

// deleting calls one of the client's methods that delete an object. It succeeds if there is none.
func deleting(method func(*api.ACL, string, *api.WriteOptions) (*api.WriteMeta, error), id string) apply {
	return func(acl *api.ACL, w *api.WriteOptions) error {
		_, err := method(acl, id, w)
		return ignoreAbsent(err)
	}
}

func (s *session) writeACL(ctx context.Context, f apply) error {
	return s.write(ctx, func(server *api.Client, w *api.WriteOptions) error { return f(server.ACL(), w) })
}

// carryOut applies edits stage by stage, those of a stage in parallel.
func (s *session) carryOut(ctx context.Context, edits []edit) error {
	for stage := range stages {
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(parallel)
		for _, e := range edits {
			if e.stage == stage {
				group.Go(func() error {
					if err := s.writeACL(ctx, e.apply); err != nil {
						return fmt.Errorf("%s %s: %w", e.change.Action, e.change.Subject, err)
					}
					return nil
				})
			}
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// changes returns the changes in the order in which carryOut makes them.
func changes(edits []edit) []converge.Change {
	var all []converge.Change
	for _, e := range slices.SortedStableFunc(slices.Values(edits), func(a, b edit) int {
		return cmp.Or(cmp.Compare(a.stage, b.stage), cmp.Compare(a.change.Subject.Name, b.change.Subject.Name))
	}) {
		all = append(all, e.change)
	}
	return all
}

// differing returns the fields whose values differ by more than surrounding space.
func differing(fields []converge.Field) []converge.Field {
	return slices.DeleteFunc(fields, func(f converge.Field) bool { return strings.TrimSpace(f.Old) == strings.TrimSpace(f.New) })
}
