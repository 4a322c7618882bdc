// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/consul/api"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/secret"
)

// token is an ACL token that an add-on requests. Its ids are chosen before Consul exists.
type token struct {
	id string // "vault/consul"
	api.ACLToken
}

// wantedTokens returns the requested tokens with the ids that were chosen for them.
func (s *session) wantedTokens() ([]token, error) {
	isSkipped := func(t token) bool { return s.cluster.isSkipped(t.Description) }
	tokens := slices.DeleteFunc(slices.Clone(s.cluster.want.tokens), isSkipped)
	for i := range tokens {
		t := &tokens[i]
		value, _ := s.tokens.Secret(t.id)
		t.SecretID = value.RevealString()
		t.AccessorID, _ = s.tokens.Public(t.id)
		if t.AccessorID == "" || t.SecretID == "" {
			return nil, permanentError{hint.With(fmt.Errorf("the Consul token %s has no ids", t.id), "declare it under tokens in the add-on's addon.yaml, kind acl-token")}
		}
	}
	return tokens, nil
}

func findToken(live []*api.ACLTokenListEntry, accessor string) *api.ACLTokenListEntry {
	return find(live, func(t *api.ACLTokenListEntry) bool { return t.AccessorID == accessor })
}

func deleteToken(accessor string) apply { return deleting((*api.ACL).TokenDelete, accessor) }

// awaitToken returns when every server that answers knows the token.
func (s *session) awaitToken(ctx context.Context, id string, value secret.Value) error {
	for i, server := range s.servers {
		what := fmt.Sprintf("%s to know the token %s", s.cluster.server(i), id)
		err := converge.Until(ctx, what, s.cluster.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
			query := &api.QueryOptions{AllowStale: true, Token: value.RevealString()}
			_, _, err := server.ACL().TokenReadSelf(query.WithContext(ctx))
			if !isAnswer(err) { // it knows the token, or it is down
				return true, "", nil
			}
			if known, failed := leader(ctx, server); failed == nil && known == "" { // it is isolated, and learns the token later
				return true, "", nil
			}
			return false, "", err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// names lists the policies or roles of a token or a role.
func names(links []*api.ACLLink) string {
	var names []string
	for _, link := range links {
		names = append(names, link.Name)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// identities lists the rights that a role or a token has other than by policies and roles.
func identities(services []*api.ACLServiceIdentity, nodes []*api.ACLNodeIdentity, templated []*api.ACLTemplatedPolicy) string {
	var names []string
	for _, i := range services {
		names = append(names, "service "+i.ServiceName)
	}
	for _, i := range nodes {
		names = append(names, "node "+i.NodeName)
	}
	for _, i := range templated {
		names = append(names, "templated "+i.TemplateName)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// A user's token has one role and no other rights. It is issued on demand and its secret is
// stored nowhere, so add-ons don't request it. consul/revoke deletes it with its role.

const userMark = "person with the role "

func userToken(role string) *api.ACLToken {
	return &api.ACLToken{Description: mark(userMark+role, ""), Roles: []*api.ACLLink{{Name: role}}}
}

// isUserToken reports whether a token was issued to the user with this role.
func isUserToken(t *api.ACLTokenListEntry, role string) bool {
	return t.AuthMethod == "" && t.Description == userToken(role).Description
}

// isCurrentUserToken reports whether t is a user's token whose role is still requested and
// which has no other rights.
func isCurrentUserToken(t *api.ACLTokenListEntry, roles []api.ACLRole) bool {
	return len(t.Roles) == 1 && isUserToken(t, t.Roles[0].Name) && len(t.Policies) == 0 &&
		slices.ContainsFunc(roles, func(r api.ACLRole) bool { return r.Name == t.Roles[0].Name }) &&
		identities(t.ServiceIdentities, t.NodeIdentities, t.TemplatedPolicies) == ""
}

// IssueUserToken creates a token for the user with this role, and deletes the earlier ones.
func (c *Cluster) IssueUserToken(ctx context.Context, role string) (secret.Value, error) {
	s, err := c.session(ctx)
	if err != nil {
		return secret.Value{}, err
	}
	live, err := s.readACLs(ctx)
	if err != nil {
		return secret.Value{}, err
	}
	if !slices.ContainsFunc(live.roles, func(r *api.ACLRole) bool { return r.Name == role && isMarked(r.Description) }) {
		return secret.Value{}, hint.With(fmt.Errorf("consul has no role %s yet", role), "`clusterup reconcile ENV` creates it")
	}
	token := userToken(role)
	token.AccessorID, token.SecretID = uuid.NewString(), uuid.NewString()
	if err := s.writeACL(ctx, writing((*api.ACL).TokenCreate, token)); err != nil {
		return secret.Value{}, fmt.Errorf("creating a Consul token with the role %s: %w", role, err)
	}
	for _, old := range live.tokens {
		if isUserToken(old, role) {
			if err := s.writeACL(ctx, deleteToken(old.AccessorID)); err != nil {
				return secret.Value{}, fmt.Errorf("deleting the earlier Consul token %s: %w", old.AccessorID, err)
			}
		}
	}
	value := secret.NewString(token.SecretID)
	return value, s.awaitToken(ctx, "of "+role, value)
}

const (
	commandToken  = "for one command of an operator" // its description
	deleteTimeout = time.Minute
)

// WithManagementToken calls use with a token that has all rights, and deletes it. Consul does so after ttl if that fails.
func (c *Cluster) WithManagementToken(ctx context.Context, ttl time.Duration, use func(context.Context, secret.Value) error) error {
	s, err := c.session(ctx)
	if err != nil {
		return err
	}
	token := &api.ACLToken{
		AccessorID: uuid.NewString(), SecretID: uuid.NewString(), ExpirationTTL: ttl,
		Description: commandToken, Policies: []*api.ACLTokenPolicyLink{{Name: managementPolicy}},
	}
	defer converge.Uninterruptible(ctx)()
	used := s.writeACL(ctx, writing((*api.ACL).TokenCreate, token))
	if isAnswer(used) {
		return fmt.Errorf("creating a management token: %w", used)
	}
	value := secret.NewString(token.SecretID)
	if used == nil {
		used = s.awaitToken(ctx, "for a command", value)
	}
	if used == nil {
		used = use(ctx, value)
	}
	err = converge.Until(context.WithoutCancel(ctx), "the management token to be deleted", deleteTimeout, func(ctx context.Context) (bool, string, error) {
		s, err := c.session(ctx)
		if err == nil {
			err = s.writeACL(ctx, deleteToken(token.AccessorID))
		}
		return err == nil, "", permanentUnlessTransient(err)
	})
	if err != nil {
		return errors.Join(used, hook.TokenRemains(fmt.Errorf("the management token %s may still be valid: %w", token.AccessorID, err),
			"it expires in %s at the latest; `consul acl token delete -accessor-id %s` deletes it", ttl, token.AccessorID))
	}
	return used
}
