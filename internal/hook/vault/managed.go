// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
)

// phase orders the writing of items: later ones need earlier ones.
type phase int

const (
	auditing phase = iota // first, so that everything else is logged
	allowing              // clusterup's own policy, which may have to allow what follows
	mounting
	configuring
	finishing // what is in a mount that has to be configured first
	phases
)

// item is an object or a setting in Vault that clusterup manages. Fields that are not in want
// and objects that have no item belong to others.
type item struct {
	subject  string // in plans
	phase    phase
	path     string         // of the API
	readPath string         // for reading, if it is another one
	want     map[string]any // by field
	brief    string         // plans show this and not the fields
	grants   []grant        // what clusterup's own policy has to allow for it
	owned    bool           // it is deleted when nothing requests it any more
	addon    string         // that requests it

	// How a difference is corrected, if not by an update.
	fixed        bool   // it is an error
	replace      bool   // delete and create
	byHand       string // a notice says why a person has to write it, and how
	user         *login
	intermediate *intermediate

	// What compare found.
	change *converge.Change // nil if it does not differ
	notice string           // about what only a person can correct
}

const (
	ownRole  = "clusterup" // the role, policy and ServiceAccount with which clusterup logs in
	audience = "vault"
	tokenTTL = 600  // seconds, of clusterup's own tokens
	podTTL   = 3600 // seconds, the default of a role's tokens

	ownPolicy = "sys/policies/acl/" + ownRole
)

// managed returns everything that clusterup manages in Vault.
func (v *Vault) managed() ([]item, error) {
	items := []item{
		device("stdout", "file", map[string]string{"file_path": "stdout"}),
		mount("secrets engine ", "sys/mounts/", "secret", "kv-v2"),
		mount("auth method ", "sys/auth/", "kubernetes", "kubernetes"),
		{
			subject: "auth method kubernetes: configuration", phase: configuring, path: "auth/kubernetes/config",
			want: map[string]any{
				"kubernetes_host":      cmp.Or(v.cfg.Reviewer.Host, "https://kubernetes.default.svc"),
				"kubernetes_ca_cert":   v.cfg.Reviewer.CA,
				"disable_local_ca_jwt": v.cfg.Reviewer.CA != "",
			},
		},
		role(Role{Name: ownRole, ServiceAccounts: []string{ownRole}, Namespaces: []string{v.cfg.Namespace}, Policies: []string{ownRole}, TTL: tokenTTL},
			map[string]any{"token_no_default_policy": true}),
	}
	policies, err := readPolicies(v.cfg.Files)
	if err != nil {
		return nil, err
	}
	for _, p := range policies {
		items = append(items, policy(p.Name, p.Rules))
	}
	roles := v.cfg.Settings.Roles
	for _, r := range v.cfg.Requests {
		roles = slices.Concat(roles, r.Roles)
		for _, p := range r.Policies {
			items = append(items, policy(p.Name, p.Rules))
		}
	}
	for _, r := range roles {
		items = append(items, role(r, nil))
	}
	all, err := v.cfg.Settings.withRequests(v.cfg.Requests)
	if err != nil {
		return nil, err
	}
	for _, d := range all.Audit {
		it := device(d.Name, d.Type, d.Options)
		it.phase, it.grants = mounting, []grant{{it.path, "create, update, delete, sudo"}}
		items = append(items, it)
	}
	items = slices.Concat(items, engines(all.Engines, v.cfg.Authority), methods(all.Auth))
	items = append(items, v.otherPolicies(items)...)
	v.allow(items)
	addons := requesters(v.cfg.Requests)
	for i := range items {
		items[i].addon = cmp.Or(addons[items[i].path], owner)
	}
	return items, nil
}

// requesters returns the add-on that requests each path of the API.
func requesters(requests []Request) map[string]string {
	addons := map[string]string{}
	for _, r := range requests {
		for _, one := range r.Policies {
			addons[policy(one.Name, "").path] = r.Addon
		}
		for _, one := range r.Roles {
			addons[role(one, nil).path] = r.Addon
		}
		for _, one := range r.Certificates {
			addons[pkiPath+"/roles/"+one.Name] = r.Addon
		}
		for _, one := range r.Users {
			addons[login{userPath, one.Name}.path()] = r.Addon
		}
	}
	return addons
}

// allow adds to clusterup's own policy what the items need. The policy's file allows what is always
// managed, and to write the policy itself.
func (v *Vault) allow(items []item) {
	rights := map[string]string{} // by path
	if v.cfg.Settings.OnRaft() {
		rights[snapshotPath] = "read"
	}
	for _, it := range items {
		for _, g := range it.grants {
			rights[g.path] = g.rights
		}
	}
	own := &items[slices.IndexFunc(items, func(it item) bool { return it.path == ownPolicy })]
	own.phase = allowing
	if len(rights) == 0 {
		return
	}
	rules := strings.TrimSpace(own.want["policy"].(string)) + "\n\n# For the values of the add-on vault and the requests of add-ons.\n" //nolint:forcetypeassert // policy made it
	for _, path := range slices.Sorted(maps.Keys(rights)) {
		rules += fmt.Sprintf("path %q {\n  capabilities = [\"%s\"]\n}\n", path, strings.Join(strings.Split(rights[path], ", "), `", "`))
	}
	own.want = map[string]any{"policy": rules}
}

// readPolicies reads files/policies of the add-on's folder. clusterup's own policy has to be
// there: without it the login that replaces the root token would be allowed nothing.
func readPolicies(files fs.FS) ([]hook.Policy, error) {
	names, err := fs.Glob(files, "files/policies/*.hcl")
	if err != nil {
		return nil, fmt.Errorf("finding Vault's policies: %w", err)
	}
	var all []hook.Policy
	for _, file := range names {
		text, err := fs.ReadFile(files, file)
		if err != nil {
			return nil, fmt.Errorf("reading a policy of Vault's: %w", err)
		}
		all = append(all, hook.Policy{Name: strings.TrimSuffix(path.Base(file), ".hcl"), File: file, Rules: string(text)})
	}
	if !slices.ContainsFunc(all, func(p hook.Policy) bool { return p.Name == ownRole }) {
		return nil, fmt.Errorf("the add-on vault has no files/policies/%s.hcl, and clusterup logs in with it", ownRole)
	}
	return all, nil
}

// otherPolicies are the policies of roles and users in the values that clusterup does not
// manage. An administrator may have created them, so only Vault knows whether they exist.
func (v *Vault) otherPolicies(managed []item) []item {
	var others []item
	add := func(who string, policies []string, at ...any) {
		for i, name := range policies {
			it := policy(name, "")
			if slices.ContainsFunc(managed, func(m item) bool { return m.path == it.path }) {
				continue
			}
			it.subject = fmt.Sprintf("%s: %s: policy %s", v.cfg.Settings.At(append(slices.Clone(at), "policies", i)...), who, name)
			it.byHand = fmt.Sprintf("correct the name, or create it with `vault policy write %s FILE`", name)
			it.want, it.owned = nil, false
			others = append(others, it)
		}
	}
	for i, r := range v.cfg.Settings.Roles {
		add("role "+r.Name, r.Policies, "roles", i)
	}
	for i, m := range v.cfg.Settings.Auth {
		for k, u := range m.Users {
			add("user "+u.Name, u.Policies, "auth", i, "users", k)
		}
		for k, r := range m.Roles {
			add("role "+r.Name, r.Policies, "auth", i, "roles", k)
		}
	}
	return others
}

func policy(name, rules string) item {
	return item{
		subject: "policy " + name, phase: configuring, path: "sys/policies/acl/" + name,
		want: map[string]any{"policy": rules}, owned: true,
	}
}

func role(r Role, extra map[string]any) item {
	ttl := cmp.Or(r.TTL, podTTL)
	want := map[string]any{
		"bound_service_account_names":      r.ServiceAccounts,
		"bound_service_account_namespaces": r.Namespaces,
		"token_policies":                   r.Policies,
		"audience":                         cmp.Or(r.Audience, audience),
		"token_ttl":                        ttl,
		"token_max_ttl":                    ttl,
	}
	maps.Copy(want, extra)
	return item{subject: "role " + r.Name, phase: configuring, path: "auth/kubernetes/role/" + r.Name, want: want, owned: true}
}
