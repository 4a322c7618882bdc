// SPDX-License-Identifier: Apache-2.0

package consul_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/consul/api"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/hook/consul"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/test/steptest"
)

// requestOfUsers is what the add-on users requests for these people: name → access.
func requestOfUsers(t *testing.T, people map[string]string) consul.Request {
	t.Helper()
	a, err := addon.Load(os.DirFS("../../../addons/users"), "addons/users")
	must(t, err)
	list := []any{}
	for name, access := range people {
		list = append(list, map[string]any{"name": name, "access": access})
	}
	values, err := a.Merge(map[string]any{"users": list})
	must(t, err)
	requests, err := a.ExpandRequests("test", values)
	must(t, err)
	r, err := consul.ReadRequest(a, requests["consul"])
	must(t, err)
	return r
}

// A person's token allows what docs/log-in.md says and nothing more, follows the access
// that is declared, and ends when it is replaced or the person is taken out.
func TestUserToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	others := w.requests
	declare := func(people map[string]string) {
		w.requests = append(others[:len(others):len(others)], requestOfUsers(t, people))
	}
	declare(map[string]string{"al": "view", "jo": "edit", "kim": "admin"})
	c := w.cluster(t)
	carryOut(t, c)
	issue := func(role string) *api.Client {
		t.Helper()
		token, err := c.IssueUserToken(t.Context(), role)
		must(t, err)
		return w.client(t, token.RevealString())
	}
	revoke := func(want ...string) {
		t.Helper()
		one := step(t, w.cluster(t), consul.RevokeStep)
		plan, err := one.Plan(t.Context())
		must(t, err)
		var got []string
		for _, change := range plan.Changes {
			subject := change.Subject.String()
			if id, description, ok := strings.Cut(subject, " ("); ok && strings.HasPrefix(id, "Consul token ") {
				subject = "token of " + strings.TrimSuffix(description, ")")
			}
			got = append(got, subject)
		}
		slices.Sort(got) // tokens come in the order of their random ids
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("plan (-want +got):\n%s", diff)
		}
		must(t, plan.Apply(t.Context()))
	}
	put := func(client *api.Client, key string) error {
		_, err := client.KV().Put(&api.KVPair{Key: key, Value: []byte("x")}, nil)
		return err
	}

	al, first, kim := issue("user-al"), issue("user-jo"), issue("user-kim")
	jo := issue("user-jo")
	if _, _, err := first.ACL().TokenReadSelf(nil); err == nil || !strings.Contains(err.Error(), "ACL not found") {
		t.Errorf("a token that was replaced: %v", err)
	}
	for name, may := range map[string]struct {
		do   func() error
		want bool
	}{
		"jo writes a key":             {func() error { return put(jo, "shop/colour") }, true},
		"jo writes Vault's storage":   {func() error { return put(jo, "vault/core/lock") }, false},
		"jo writes clusterup's key":   {func() error { return put(jo, "clusterup/snapshot") }, false},
		"jo reads Vault's storage":    {func() error { _, _, err := jo.KV().Get("vault/core/lock", nil); return err }, false},
		"jo lists tokens":             {func() error { _, _, err := jo.ACL().TokenList(nil); return err }, false},
		"jo registers a service":      {func() error { return jo.Agent().ServiceRegister(&api.AgentServiceRegistration{Name: "x"}) }, false},
		"al reads a key":              {func() error { _, _, err := al.KV().Get("shop/colour", nil); return err }, true},
		"al writes a key":             {func() error { return put(al, "shop/colour") }, false},
		"kim, an admin, lists tokens": {func() error { _, _, err := kim.ACL().TokenList(nil); return err }, true},
	} {
		if err := may.do(); (err == nil) != may.want || err != nil && !strings.Contains(err.Error(), "ermission denied") {
			t.Errorf("%s: %v", name, err)
		}
	}
	revoke()

	t.Run("rights that others gave to a token", func(t *testing.T) {
		live, _, err := jo.ACL().TokenReadSelf(nil)
		must(t, err)
		live.Policies = []*api.ACLTokenPolicyLink{{Name: "users-admin"}}
		_, _, err = kim.ACL().TokenUpdate(live, nil)
		must(t, err)
		revoke("token of clusterup: person with the role user-jo")
		jo = issue("user-jo")
	})
	t.Run("less access", func(t *testing.T) {
		declare(map[string]string{"al": "view", "jo": "view", "kim": "admin"})
		mend(t, w)
		if err := put(jo, "shop/colour"); err == nil {
			t.Error("jo still writes")
		}
		revoke()
	})
	t.Run("taken out", func(t *testing.T) {
		declare(map[string]string{"al": "view"})
		revoke("Consul role user-jo", "Consul role user-kim", "token of clusterup: person with the role user-jo", "token of clusterup: person with the role user-kim")
		if _, _, err := jo.ACL().TokenReadSelf(nil); err == nil || !strings.Contains(err.Error(), "ACL not found") {
			t.Errorf("the token of somebody who was taken out: %v", err)
		}
		if _, _, err := al.KV().Get("shop/colour", nil); err != nil {
			t.Errorf("al: %v", err)
		}
		if _, err := c.IssueUserToken(t.Context(), "user-jo"); err == nil || err.Error() != "consul has no role user-jo yet" {
			t.Errorf("a token for somebody who was taken out: %v", err)
		}
	})
}

// A management token is valid as long as the function that gets it runs, also when that fails. clusterup doesn't take it for
// a leftover of its own meanwhile.
func TestManagementToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := w.cluster(t)
	carryOut(t, c)
	failed := errors.New("exit status 1")
	var token *api.Client
	err := c.WithManagementToken(t.Context(), time.Hour, func(_ context.Context, value secret.Value) error {
		token = w.client(t, value.RevealString())
		self, _, err := token.ACL().TokenReadSelf(nil)
		must(t, err)
		if self.ExpirationTime == nil || time.Until(*self.ExpirationTime) > time.Hour {
			t.Errorf("it expires at %v", self.ExpirationTime)
		}
		if _, _, err := token.ACL().PolicyCreate(&api.ACLPolicy{Name: "made-by-hand"}, nil); err != nil {
			t.Error(err)
		}
		if plan := steptest.Plan(t.Context(), t, step(t, c, consul.RevokeStep)); !plan.Empty() {
			t.Errorf("clusterup would delete it: %v", plan.Changes)
		}
		if report, err := c.Report(t.Context()); err != nil || len(report.Notices) > 0 {
			t.Errorf("%v: somebody could delete it for these notices: %q", err, report.Notices)
		}
		return failed
	})
	if !errors.Is(err, failed) {
		t.Errorf("%v", err)
	}
	if _, _, err := token.ACL().TokenReadSelf(nil); err == nil || !strings.Contains(err.Error(), "ACL not found") {
		t.Errorf("the token is still valid: %v", err)
	}
}
