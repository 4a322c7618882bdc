// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/test/steptest"
)

// testRevoke proves that what clusterup created, and neither the values nor an add-on
// request any more, is deleted, and that nothing else is.
func testRevoke(t *testing.T, g *ground) {
	w := g.newWorld(t, 1)
	if plan, err := w.open(t).revokeStep(hook.AllGrants).Plan(t.Context()); err != nil || plan.After != ConfigureStep {
		t.Errorf("before Vault is configured: %+v, %v", plan, err)
	}
	const rules = `path "secret/data/shop" { capabilities = ["create", "read", "update"] }`
	w.Audit = []Device{{Name: "file", Type: "file", Options: map[string]string{"file_path": filepath.Join(w.Dir, "audit.log")}}}
	w.Engines = []Engine{
		{Path: "team", Type: "kv-v2"},
		{Path: "pki", Type: "pki", CommonName: "test cluster CA", Roles: []PKIRole{{Name: "web", Domains: []string{"example.org"}}}},
	}
	w.Auth = []Method{{Path: "ci", Type: "jwt", Config: map[string]any{"jwt_validation_pubkeys": []any{publicKey}}, Roles: []MethodRole{
		{Name: "build", Policies: []string{"app"}, Settings: map[string]any{"user_claim": "sub", "bound_audiences": []any{"vault"}}},
	}}}
	shop := Request{
		Source: hook.Source{Addon: "shop"}, Policies: []hook.Policy{{Name: "shop", Rules: rules}},
		Roles: []Role{{Name: "shop", ServiceAccounts: []string{"web"}, Namespaces: []string{"shop"}, Policies: []string{"shop"}}},
	}
	root := Request{
		Source: hook.Source{Addon: "root"}, Policies: []hook.Policy{{Name: "everything", Rules: `path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }`}},
		Roles: []Role{{Name: "admin", ServiceAccounts: []string{"admin"}, Namespaces: []string{"shop"}, Policies: []string{"everything"}}},
	}
	root.Policies = append(root.Policies, hook.Policy{Name: "revoker", Rules: `path "sys/leases/*" { capabilities = ["list", "update", "sudo"] }`})
	root.Roles = append(root.Roles, Role{Name: "revoker", ServiceAccounts: []string{"revoker"}, Namespaces: []string{"shop"}, Policies: []string{"revoker"}})
	users := func(names ...string) Request {
		r := Request{Source: hook.Source{Addon: "users"}, Policies: []hook.Policy{{Name: "users", Rules: rules}}}
		for _, name := range names {
			r.Users = append(r.Users, User{Name: name, Policies: []string{"users"}})
		}
		return r
	}
	w.Requests = []Request{root, shop, users("jo", "kim", "lee")}
	if _, err := run(t.Context(), w.open(t)); err != nil {
		t.Fatal(err)
	}
	w.mustServe(t)
	w.revoke(t) // nothing

	admin := w.loginAs(t, "shop", "admin", "admin")
	admin.must(t, http.MethodPost, "auth/userpass/users/others", map[string]string{"password": "only-in-this-test"})
	admin.must(t, http.MethodPost, "sys/policies/acl/others", map[string]string{"policy": rules})
	admin.must(t, http.MethodPost, "team/data/x", map[string]any{"data": map[string]string{"a": "b"}})
	v := w.open(t)
	first, err := v.SetPassword(t.Context(), "jo")
	if err != nil {
		t.Fatal(err)
	}
	early := w.loginWith(t, "jo", first)
	if !early.may(t, "secret/data/shop") || early.may(t, "secret/data/app/x") {
		t.Error("jo may do something else than the policy allows")
	}
	password, err := v.SetPassword(t.Context(), "jo")
	if err != nil {
		t.Fatal(err)
	}
	if early.may(t, "secret/data/shop") {
		t.Error("with a new password, a token of before still works")
	}
	logIn := func(name string) person {
		t.Helper()
		password, err := v.SetPassword(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		return w.loginWith(t, name, password)
	}
	jo, shouted, kim, lee := w.loginWith(t, "jo", password), w.loginWith(t, "JO", password), logIn("kim"), logIn("lee")
	if !jo.may(t, "secret/data/shop") || !shouted.may(t, "secret/data/shop") || !kim.may(t, "secret/data/shop") {
		t.Error("a person who logged in may not do what the policy allows")
	}

	t.Run("a person is taken out", func(t *testing.T) {
		w.Requests = []Request{root, shop, users("kim")}
		w.mustServe(t)
		if err := admin.do(t.Context(), request{method: http.MethodDelete, path: "auth/userpass/users/lee", token: admin.token}, nil); err != nil { // and killed before lee's tokens were revoked
			t.Fatal(err)
		}
		w.revoke(t, "delete user jo of userpass/", "delete user lee of userpass/")
		if lee.may(t, "secret/data/shop") {
			t.Error("after an interrupted deletion, a token of lee still works")
		}
		if jo.may(t, "secret/data/shop") || shouted.may(t, "secret/data/shop") || !kim.may(t, "secret/data/shop") {
			t.Error("a token of jo still works, or one of kim does not")
		}
		if _, err := w.open(t).SetPassword(t.Context(), "jo"); err == nil || err.Error() != "vault has no user jo yet" {
			t.Errorf("a password for somebody who is gone: %v", err)
		}
	})
	t.Run("other policies end the tokens of before", func(t *testing.T) {
		less := users("kim")
		less.Users[0].Policies = []string{"readonly"}
		w.Requests = []Request{root, shop, less}
		revoker := w.loginAs(t, "shop", "revoker", "revoker")
		user := login{"userpass", "kim"}
		if err := user.write(t.Context(), revoker.session, map[string]any{"token_policies": "readonly"}, converge.Update); !isStatus(err, http.StatusForbidden) {
			t.Fatal(err)
		}
		if kim.may(t, "secret/data/shop") {
			t.Error("the policies were to be changed before the tokens were revoked: an interrupted run leaves those")
		}
		kim = logIn("kim")
		if _, err := run(t.Context(), w.open(t)); err != nil {
			t.Fatal(err)
		}
		if kim.may(t, "secret/data/shop") {
			t.Error("kim writes with a token of before")
		}

		admin.must(t, http.MethodPost, user.path(), map[string]any{"token_policies": "users"})
		kim = logIn("kim")
		if err := admin.do(t.Context(), request{method: http.MethodDelete, path: user.path(), token: admin.token}, nil); err != nil {
			t.Fatal(err)
		}
		if _, err := run(t.Context(), w.open(t)); err != nil {
			t.Fatal(err)
		}
		if kim.may(t, "secret/data/shop") {
			t.Error("kim was deleted and created again, and a token of before still works")
		}
	})
	t.Run("everything else is taken out", func(t *testing.T) {
		w.Requests, w.Audit, w.Engines, w.Auth = []Request{root}, nil, nil, nil
		if _, err := run(t.Context(), w.open(t)); err != nil { // clusterup's own policy is another one
			t.Fatal(err)
		}
		notices := w.revoke(
			t, "delete role build of ci/", "delete role shop", "delete user kim of userpass/", "delete role web of pki/", "delete audit device file",
			"delete auth method ci", "delete policy shop", "delete policy users",
		)
		want := []string{
			"auth method userpass is no longer requested and stays, because another administrator created users or roles in it: `vault auth disable userpass` deletes it",
			"secrets engine pki is no longer requested and stays, because it may hold data: `vault secrets disable pki` deletes it",
			"secrets engine team is no longer requested and stays, because it may hold data: `vault secrets disable team` deletes it",
		}
		if diff := cmp.Diff(want, notices); diff != "" {
			t.Errorf("notices (-want +got):\n%s", diff)
		}
		for _, path := range []string{"team/data/x", "sys/policies/acl/others", "sys/policies/acl/app", "auth/userpass/users/others"} {
			if _, there, err := admin.get(t.Context(), path); err != nil || !there {
				t.Errorf("%s is gone: %v", path, err)
			}
		}
		w.revoke(t) // an engine is mentioned once
	})
	t.Run("each add-on is revoked alone", func(t *testing.T) {
		skipping := func(name string) *Vault {
			v := w.open(t)
			v.cfg.Skipped = func(addon string) bool { return addon == name }
			return v
		}
		w.Requests = []Request{root, shop}
		if plan, err := (configureStep{skipping("shop")}).Plan(t.Context()); err != nil || !plan.Empty() {
			t.Errorf("a skipped add-on is configured: %+v, %v", plan, err)
		}
		w.Requests = []Request{root, shop, users("jo")}
		if _, err := run(t.Context(), w.open(t)); err != nil {
			t.Fatal(err)
		}
		w.Requests = []Request{root}
		if _, err := run(t.Context(), w.open(t)); err != nil {
			t.Fatal(err)
		}
		isJo := func(g hook.Grant) bool { return g == hook.Grant{Addon: "users", IsLogin: true, User: "jo"} }
		steptest.Run(t, func() converge.Step { return skipping("users").revokeStep(hook.AllGrants) })
		steptest.Run(t, func() converge.Step { return w.open(t).revokeStep(isJo) })
		w.revoke(t, "delete policy users")
	})
	t.Run("the step keeps the contract of a step", func(t *testing.T) {
		w.Requests = []Request{root, shop}
		if _, err := run(t.Context(), w.open(t)); err != nil {
			t.Fatal(err)
		}
		w.Requests = []Request{root}
		steptest.Run(t, func() converge.Step { return w.open(t).revokeStep(hook.AllGrants) })
	})
}

// revoke carries out vault/revoke, fails unless it does what is wanted and nothing is
// left to do, and returns the notices.
func (w *world) revoke(t *testing.T, want ...string) []string {
	t.Helper()
	step := w.open(t).revokeStep(hook.AllGrants)
	plan, err := step.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	got := slices.DeleteFunc(subjects(plan.Changes), func(s string) bool { return s == "update policy "+ObjectsPolicy })
	if diff := cmp.Diff(want, got); diff != "" && len(want)+len(got) > 0 {
		t.Errorf("plan (-want +got):\n%s", diff)
	}
	if err := plan.Apply(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, err := step.Plan(t.Context()); err != nil || !left.Empty() || len(left.Notices) > 0 {
		t.Errorf("something is left: %+v, %v", left, err)
	}
	w.mustServe(t)
	return plan.Notices
}

// loginWith logs in at the method userpass.
func (w *world) loginWith(t *testing.T, name string, password secret.Value) person {
	t.Helper()
	c := w.peerOf(t, 0)
	var out struct {
		Auth struct {
			Token rawText `json:"client_token"`
		} `json:"auth"`
	}
	body := map[string]string{"password": password.RevealString()}
	if err := c.do(t.Context(), request{method: http.MethodPost, path: "auth/userpass/login/" + name, body: body}, &out); err != nil {
		t.Fatal(err)
	}
	return person{session{c, secret.NewValue(out.Auth.Token)}}
}

// may reports whether a secret can be written there.
func (p person) may(t *testing.T, path string) bool {
	t.Helper()
	err := p.do(t.Context(), request{method: http.MethodPost, path: path, token: p.token, body: map[string]any{"data": map[string]string{"a": "b"}}}, nil)
	if err != nil && !isStatus(err, http.StatusForbidden) {
		t.Fatal(err)
	}
	return err == nil
}
