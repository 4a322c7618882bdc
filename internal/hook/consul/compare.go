// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/secret"
)

// compare returns the edits that Consul needs. While the configuration of the auth method is
// not known yet, it returns the others and an error.
func (s *session) compare(ctx context.Context, live *acls, tokens []token) ([]edit, error) {
	want := s.cluster.want
	var edits []edit
	for i, p := range want.policies {
		if !s.cluster.isSkipped(p.Description) {
			edits = append(edits, comparePolicy(live.requested[i], p)...)
		}
	}
	for _, r := range want.roles {
		if !s.cluster.isSkipped(r.Description) {
			edits = append(edits, compareRole(live.roles, r)...)
		}
	}
	for _, t := range tokens {
		edits = append(edits, compareToken(live.tokens, t)...)
	}
	if want.byWhom != "" && !s.cluster.cfg.Skipped.Has(want.byWhom) {
		edits = append(edits, compareAnonymous(live.tokens, want.anonymous)...)
	}
	var notYet error
	if s.cluster.cfg.Reviewer != nil {
		reviewer, err := s.cluster.cfg.Reviewer(ctx)
		switch {
		case errors.Is(err, converge.ErrNotYet):
			notYet = err
		case err != nil:
			return nil, permanentError{fmt.Errorf("reading what the auth method needs from Kubernetes: %w", err)}
		default:
			edits = append(edits, compareMethod(live.method, reviewer, s.cluster.cfg.LoginTTL)...)
		}
	}
	for _, r := range want.rules {
		if !s.cluster.isSkipped(r.Description) {
			edits = append(edits, compareRule(live.rules, r)...)
		}
	}
	return edits, notYet
}

// leftovers returns the edits that delete what clusterup created and no add-on requests any
// more. What others created has no mark and stays, and so do tokens from logins, which end
// with their binding rule.
func (s *session) leftovers(live *acls, tokens []token, picks func(hook.Grant) bool) []edit {
	want := s.cluster.want
	var edits []edit
	remove := func(description string, stage stage, subject string, apply apply) {
		if s.cluster.isSkipped(description) || !picks(grantOf(description)) {
			return
		}
		edits = append(edits, edit{change: converge.Change{Subject: converge.Ref{Name: subject}, Action: converge.Delete, Note: "no add-on requests it"}, stage: stage, apply: apply})
	}
	kept := map[string]bool{} // by id
	for _, r := range want.rules {
		kept[findRule(live.rules, r).ID] = true
	}
	for _, t := range tokens {
		kept[t.AccessorID] = true
	}
	for _, r := range live.rules {
		if isMarked(r.Description) && !kept[r.ID] {
			remove(r.Description, deleteRules, subjectOf(r), deleting((*api.ACL).BindingRuleDelete, r.ID))
		}
	}
	for _, t := range live.tokens {
		if isMarked(t.Description) && t.AuthMethod == "" && !kept[t.AccessorID] && !manages(t.Policies) && !isCurrentUserToken(t, want.roles) {
			remove(t.Description, deleteTokens, "Consul token "+t.AccessorID+" ("+t.Description+")", deleteToken(t.AccessorID))
		}
	}
	if live.method != nil && isMarked(live.method.Description) && s.cluster.cfg.Reviewer == nil {
		remove(live.method.Description, deleteTokens, "Consul auth method "+authMethod,
			deleting((*api.ACL).AuthMethodDelete, authMethod))
	}
	for _, r := range live.roles {
		if isMarked(r.Description) && !slices.ContainsFunc(want.roles, func(w api.ACLRole) bool { return w.Name == r.Name }) {
			remove(r.Description, deleteRoles, "Consul role "+r.Name, deleting((*api.ACL).RoleDelete, r.ID))
		}
	}
	for _, p := range live.policies {
		if isMarked(p.Description) && !slices.ContainsFunc(want.policies, func(w api.ACLPolicy) bool { return w.Name == p.Name }) {
			remove(p.Description, deletePolicies, "Consul policy "+p.Name, deleting((*api.ACL).PolicyDelete, p.ID))
		}
	}
	return edits
}

// createOrUpdate returns the edit that creates an object, or updates it if fields differ;
// none if the object is as it should be.
func createOrUpdate[T any](stage stage, subject string, exists bool, want *T, create, update write[T], fields ...converge.Field) []edit {
	if !exists {
		return []edit{{stage: stage, change: converge.Change{Subject: converge.Ref{Name: subject}, Action: converge.Create}, apply: writing(create, want)}}
	}
	if fields = differing(fields); len(fields) == 0 {
		return nil
	}
	return []edit{{stage: stage, change: converge.Change{Subject: converge.Ref{Name: subject}, Action: converge.Update, Fields: fields}, apply: writing(update, want)}}
}

func comparePolicy(live *api.ACLPolicy, want api.ACLPolicy) []edit {
	old := cmp.Or(live, &api.ACLPolicy{})
	want.ID = old.ID
	return createOrUpdate(writePolicies, "Consul policy "+want.Name, live != nil, &want, (*api.ACL).PolicyCreate, (*api.ACL).PolicyUpdate,
		converge.Field{Path: "rules", Old: old.Rules, New: want.Rules},
		converge.Field{Path: "description", Old: old.Description, New: want.Description},
		converge.Field{Path: "datacenters", Old: strings.Join(old.Datacenters, ", ")},
	)
}

// find returns the first object that matches, or an empty one.
func find[T any](all []*T, matches func(*T) bool) *T {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return new(T)
}

func compareRole(live []*api.ACLRole, want api.ACLRole) []edit {
	old := find(live, func(r *api.ACLRole) bool { return r.Name == want.Name })
	want.ID = old.ID
	return createOrUpdate(writeRoles, "Consul role "+want.Name, old.ID != "", &want, (*api.ACL).RoleCreate, (*api.ACL).RoleUpdate,
		converge.Field{Path: "policies", Old: names(old.Policies), New: names(want.Policies)},
		converge.Field{Path: "description", Old: old.Description, New: want.Description},
		converge.Field{Path: "identities", Old: identities(old.ServiceIdentities, old.NodeIdentities, old.TemplatedPolicies)},
	)
}

func compareToken(live []*api.ACLTokenListEntry, want token) []edit {
	old := findToken(live, want.AccessorID)
	fields := []converge.Field{
		{Path: "policies", Old: names(old.Policies), New: names(want.Policies)},
		{Path: "roles", Old: names(old.Roles), New: names(want.Roles)},
		{Path: "description", Old: old.Description, New: want.Description},
		{Path: "identities", Old: identities(old.ServiceIdentities, old.NodeIdentities, old.TemplatedPolicies)},
	}
	var fixed []converge.Field // what Consul can't change in an existing token; a new one has another secret, too
	if old.SecretID != want.SecretID {
		fixed = append(fixed, converge.Field{Path: "secretID", Old: "(another secret)", New: "(the chosen secret)"})
	}
	if old.Local {
		fixed = append(fixed, converge.Field{Path: "local", Old: "true", New: "false"})
	}
	if old.ExpirationTime != nil {
		fixed = append(fixed, converge.Field{Path: "expirationTime", Old: old.ExpirationTime.String()})
	}
	edits := createOrUpdate(writeTokens, "Consul token "+want.id, old.AccessorID != "", &want.ACLToken, (*api.ACL).TokenCreate, (*api.ACL).TokenUpdate, append(fixed, fields...)...)
	if len(fixed) == 0 {
		return edits
	}
	edits[0].token = want.id
	if old.AccessorID != "" {
		edits[0].change.Action = converge.Replace
		edits[0].apply = func(acl *api.ACL, w *api.WriteOptions) error {
			if err := deleteToken(want.AccessorID)(acl, w); err != nil {
				return err
			}
			_, _, err := acl.TokenCreate(&want.ACLToken, w)
			return err
		}
	}
	return edits
}

// anonymousToken is the accessor id of the token that Consul uses for requests without one.
const anonymousToken = "00000000-0000-0000-0000-000000000002"

// compareAnonymous never creates the token: a new leader does.
func compareAnonymous(live []*api.ACLTokenListEntry, policies []*api.ACLLink) []edit {
	old := findToken(live, anonymousToken)
	want := &api.ACLToken{AccessorID: anonymousToken, Description: cmp.Or(old.Description, "Anonymous Token"), Policies: policies}
	return createOrUpdate(writeTokens, "Consul anonymous token", true, want, nil, (*api.ACL).TokenUpdate,
		converge.Field{Path: "policies", Old: names(old.Policies), New: names(policies)},
		converge.Field{Path: "roles", Old: names(old.Roles)},
		converge.Field{Path: "identities", Old: identities(old.ServiceIdentities, old.NodeIdentities, old.TemplatedPolicies)},
	)
}

func compareRule(live []*api.ACLBindingRule, want api.ACLBindingRule) []edit {
	old := findRule(live, want)
	want.ID = old.ID
	return createOrUpdate(writeRules, subjectOf(&want), old.ID != "", &want, (*api.ACL).BindingRuleCreate, (*api.ACL).BindingRuleUpdate,
		converge.Field{Path: "selector", Old: old.Selector, New: want.Selector},
		converge.Field{Path: "bindType", Old: string(old.BindType), New: string(want.BindType)},
	)
}

// findRule returns the live rule that want replaces, or an empty one. Consul's binding rules
// have no names, so the description and the role identify them. A rule that needs no change
// is preferred.
func findRule(live []*api.ACLBindingRule, want api.ACLBindingRule) *api.ACLBindingRule {
	candidates := slices.DeleteFunc(slices.Clone(live), func(r *api.ACLBindingRule) bool {
		return r.AuthMethod != authMethod || r.Description != want.Description || r.BindName != want.BindName
	})
	same := find(candidates, func(r *api.ACLBindingRule) bool { return r.Selector == want.Selector && r.BindType == want.BindType })
	if same.ID != "" || len(candidates) == 0 {
		return same
	}
	return candidates[0]
}

func subjectOf(r *api.ACLBindingRule) string {
	return "Consul binding rule \"" + r.Description + "\" to " + string(r.BindType) + " " + r.BindName
}

const (
	// authMethod is the name and the type of the auth method with which pods log in with the
	// token of their ServiceAccount.
	authMethod = "kubernetes"
	// kubernetesHost is the API server's address inside the cluster.
	kubernetesHost = "https://kubernetes.default.svc"
	// tokenNameFormat is what Consul 1.22.7 and newer fill in.
	tokenNameFormat = "${auth_method_type}-${auth_method_name}"
)

// Reviewer is how Consul's servers have Kubernetes verify the tokens of ServiceAccounts.
type Reviewer struct {
	CACert string       // of the API server, in PEM
	JWT    secret.Value // of a ServiceAccount that may review tokens and read ServiceAccounts
}

func compareMethod(live *api.ACLAuthMethod, reviewer Reviewer, ttl time.Duration) []edit {
	want := &api.ACLAuthMethod{
		Name: authMethod, Type: authMethod, Description: mark(owner, "pods log in with their ServiceAccount"), MaxTokenTTL: ttl,
		Config: map[string]any{"Host": kubernetesHost, "CACert": reviewer.CACert, "ServiceAccountJWT": reviewer.JWT.RevealString()},
	}
	old := cmp.Or(live, &api.ACLAuthMethod{})
	config := func(key string) string {
		value, _ := old.Config[key].(string)
		return value
	}
	fields := []converge.Field{
		{Path: "type", Old: old.Type, New: want.Type}, // Consul refuses to change it
		{Path: "description", Old: old.Description, New: want.Description},
		{Path: "displayName", Old: old.DisplayName},
		{Path: "maxTokenTTL", Old: old.MaxTokenTTL.String(), New: want.MaxTokenTTL.String()},
		{Path: "tokenNameFormat", Old: cmp.Or(old.TokenNameFormat, tokenNameFormat), New: tokenNameFormat},
		{Path: "tokenLocality", Old: cmp.Or(old.TokenLocality, "local"), New: "local"},
		{Path: "config.Host", Old: config("Host"), New: kubernetesHost},
		{Path: "config.CACert", Old: config("CACert"), New: reviewer.CACert},
	}
	if config("ServiceAccountJWT") != reviewer.JWT.RevealString() {
		fields = append(fields, converge.Field{Path: "config.ServiceAccountJWT", Old: "(another secret)", New: "(the token in Kubernetes)"})
	}
	for _, key := range slices.Sorted(maps.Keys(old.Config)) {
		if _, ok := want.Config[key]; !ok {
			fields = append(fields, converge.Field{Path: "config." + key, Old: "(set)"}) // it may be a secret
		}
	}
	return createOrUpdate(writeTokens, "Consul auth method "+authMethod, live != nil, want, (*api.ACL).AuthMethodCreate, (*api.ACL).AuthMethodUpdate, fields...)
}
