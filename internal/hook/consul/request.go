// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/secret"
)

// Request is what one add-on requests from Consul in its addon.yaml:
//
//	requests:
//	  consul:
//	    policies: [{name: web, file: files/consul-policy.hcl}]
//	    roles: [{name: web, policies: [web]}]
//	    tokens: [{token: consul, policies: [web], roles: [], description: the migration}]
//	    logins: [{serviceAccount: web, roles: [web]}]
//	    anonymous: {policies: [dns]}
//
// Policies and roles can be those of any add-on.
type Request struct {
	hook.Source `yaml:"-"`

	Policies  []hook.Policy `yaml:"policies"`
	Roles     []Role        `yaml:"roles"`
	Tokens    []Token       `yaml:"tokens"`
	Logins    []Login       `yaml:"logins"`
	Anonymous *Anonymous    `yaml:"anonymous"`
}

// Role is an ACL role.
type Role struct {
	Name        string   `yaml:"name"`
	Policies    []string `yaml:"policies"`
	Description string   `yaml:"description"`
}

// Token is an ACL token with the ids of one of the add-on's tokens of kind acl-token.
type Token struct {
	Token       string   `yaml:"token"` // its name in the add-on
	Policies    []string `yaml:"policies"`
	Roles       []string `yaml:"roles"`
	Description string   `yaml:"description"`
}

// Login gives roles to pods that log in with the token of a ServiceAccount.
type Login struct {
	ServiceAccount string   `yaml:"serviceAccount"`
	Namespace      string   `yaml:"namespace"` // empty means the add-on's
	Roles          []string `yaml:"roles"`
}

// Anonymous is what requests without a token are allowed. One add-on can request it.
type Anonymous struct {
	Policies []string `yaml:"policies"`
}

var (
	policyName   = regexp.MustCompile(`^[A-Za-z0-9_-]{1,128}$`)
	roleName     = regexp.MustCompile(`^[A-Za-z0-9_-]{1,256}$`)
	dnsLabel     = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)
	dnsSubdomain = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
)

// ReadRequest reads and checks what an add-on requests. section is what addon.ExpandRequests
// gives for "consul".
func ReadRequest(a *addon.Addon, section map[string]any) (r Request, err error) {
	if r.Source, err = hook.DecodeRequest(a, owner, section, &r); err != nil {
		return r, err
	}
	errs := []error{r.ReadRules(a, r.Policies, rules)}
	for i, p := range r.Policies {
		errs = append(errs, r.CheckName([]any{"policies", i, "name"}, "Consul policy", p.Name, policyName))
	}
	for i, role := range r.Roles {
		errs = append(errs, r.CheckName([]any{"roles", i, "name"}, "Consul role", role.Name, roleName))
	}
	for i, t := range r.Tokens {
		errs = append(errs, r.checkToken(a, t.Token, "tokens", i, "token"))
	}
	for i := range r.Logins {
		login, at := &r.Logins[i], []any{"logins", i}
		if login.Namespace == "" {
			login.Namespace = a.Namespace
		}
		errs = append(errs,
			r.CheckName(append(at, "serviceAccount"), "ServiceAccount", login.ServiceAccount, dnsSubdomain),
			r.CheckName(append(at, "namespace"), "namespace", login.Namespace, dnsLabel))
		if len(login.Roles) == 0 {
			errs = append(errs, hint.With(r.Errorf(at, "the login of %s has no roles", login.ServiceAccount), "without one Consul refuses it"))
		}
	}
	return r, errors.Join(errs...)
}

// checkToken refuses a name that is not one of the add-on's tokens.
func (r Request) checkToken(a *addon.Addon, name string, path ...any) error {
	var known []string
	for _, t := range a.Tokens {
		if t.Kind == string(secret.ACLToken) {
			known = append(known, t.Name)
		}
	}
	if slices.Contains(known, name) {
		return nil
	}
	return hint.With(r.Errorf(path, "%q is not the name of one of its tokens", name),
		"declare it under tokens, kind acl-token; %s", strictyaml.Nearest(name, known))
}

// rules is the language of Consul's policies.
var rules = func() hook.RuleLanguage {
	access := hook.RuleField{Values: []string{"deny", "read", "write"}}
	language := hook.RuleLanguage{
		Settings: map[string]hook.RuleField{"acl": access, "keyring": access, "mesh": access, "operator": access, "peering": access},
		Blocks:   map[string]map[string]hook.RuleField{},
		Required: "policy", Example: `key_prefix "app/" { policy = "read" }`,
	}
	for _, word := range []string{"agent", "event", "key", "node", "query", "service", "session"} {
		fields := map[string]hook.RuleField{"policy": access}
		switch word {
		case "key":
			fields["policy"] = hook.RuleField{Values: []string{"deny", "read", "write", "list"}}
		case "service":
			fields["intentions"] = access
		}
		language.Blocks[word], language.Blocks[word+"_prefix"] = fields, fields
	}
	return language
}()

// desired is what all add-ons request together.
type desired struct {
	policies  []api.ACLPolicy
	roles     []api.ACLRole
	tokens    []token
	rules     []api.ACLBindingRule
	anonymous []*api.ACLLink // policies of the anonymous token
	byWhom    string         // the add-on that requests anonymous; empty means that the token isn't managed
}

// combine checks the requests of all add-ons against each other.
func combine(requests []Request) (d desired, err error) {
	policies, roles := hook.Names{managementPolicy: "Consul itself", "builtin": "Consul itself"}, hook.Names{}
	tokens := hook.Names{bootstrapToken: "clusterup itself"}
	var errs []error
	for _, r := range requests { // all names first: an add-on can use those of a later one
		for i, p := range r.Policies {
			errs = append(errs, policies.Add(r.Source, []any{"policies", i, "name"}, p.Name))
		}
		for i, role := range r.Roles {
			errs = append(errs, roles.Add(r.Source, []any{"roles", i, "name"}, role.Name))
		}
	}
	for _, r := range requests {
		for _, p := range r.Policies {
			d.policies = append(d.policies, api.ACLPolicy{Name: p.Name, Description: mark(r.Addon, p.Description), Rules: strings.TrimSpace(p.Rules) + "\n"})
		}
		for i, role := range r.Roles {
			errs = append(errs, policies.Check(r.Source, []any{"roles", i, "policies"}, "Consul role "+role.Name, "policy", role.Policies))
			d.roles = append(d.roles, api.ACLRole{Name: role.Name, Description: mark(r.Addon, role.Description), Policies: linksTo(role.Policies)})
		}
		for i, t := range r.Tokens {
			id := r.Addon + "/" + t.Token
			errs = append(errs, tokens.Add(r.Source, []any{"tokens", i}, id),
				policies.Check(r.Source, []any{"tokens", i, "policies"}, "Consul token "+id, "policy", t.Policies),
				roles.Check(r.Source, []any{"tokens", i, "roles"}, "Consul token "+id, "role", t.Roles))
			d.tokens = append(d.tokens, token{id, api.ACLToken{Description: mark(r.Addon, t.Description), Policies: linksTo(t.Policies), Roles: linksTo(t.Roles)}})
		}
		errs = append(errs, d.addRules(r, roles))
		if r.Anonymous != nil {
			if d.byWhom != "" {
				errs = append(errs, r.Errorf([]any{"anonymous"}, "add-ons %s and %s both set what is allowed without a token", d.byWhom, r.Addon))
			}
			errs = append(errs, policies.Check(r.Source, []any{"anonymous", "policies"}, "the anonymous token", "policy", r.Anonymous.Policies))
			d.byWhom, d.anonymous = r.Addon, linksTo(r.Anonymous.Policies)
		}
	}
	return d, errors.Join(errs...)
}

// addRules adds a binding rule for each role of each login.
func (d *desired) addRules(r Request, roles hook.Names) error {
	var errs []error
	for i, login := range r.Logins {
		account := login.Namespace + "/" + login.ServiceAccount
		errs = append(errs, roles.Check(r.Source, []any{"logins", i, "roles"}, "the login of "+account, "role", login.Roles))
		for _, role := range unique(login.Roles) {
			rule := api.ACLBindingRule{
				Description: mark(r.Addon, account), AuthMethod: authMethod, BindType: api.BindingRuleBindTypeRole, BindName: role,
				Selector: fmt.Sprintf("serviceaccount.namespace==%q and serviceaccount.name==%q", login.Namespace, login.ServiceAccount),
			}
			if slices.ContainsFunc(d.rules, func(other api.ACLBindingRule) bool { return other.Selector == rule.Selector && other.BindName == role }) {
				errs = append(errs, r.Errorf([]any{"logins", i}, "the login of %s with the role %s is requested twice", account, role))
			}
			d.rules = append(d.rules, rule)
		}
	}
	return errors.Join(errs...)
}

// ours begins the description of everything in Consul that clusterup manages.
const ours = "clusterup: "

// mark returns the description of an object that an add-on requests.
func mark(addon, description string) string {
	return strings.TrimSuffix(ours+addon+": "+description, ": ") // it may have no description
}

// grantOf reads the mark in a description.
func grantOf(description string) hook.Grant {
	requester, _, _ := strings.Cut(strings.TrimPrefix(description, ours), ": ")
	if role, isUser := strings.CutPrefix(requester, userMark); isUser {
		return hook.Grant{IsLogin: true, User: role}
	}
	return hook.Grant{Addon: requester}
}

func (c *Cluster) isSkipped(description string) bool {
	return c.cfg.Skipped.Has(grantOf(description).Addon)
}

func isMarked(description string) bool { return strings.HasPrefix(description, ours) }

func unique(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

func linksTo(names []string) []*api.ACLLink {
	var links []*api.ACLLink
	for _, name := range unique(names) {
		links = append(links, &api.ACLLink{Name: name})
	}
	return links
}
