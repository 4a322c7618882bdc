// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"clusterup.dev/clusterup/internal/converge"
)

// A person gets a kubeconfig that allows what docs/log-in.md says and nothing more. It
// ends when it is replaced, and when the person is taken out of the file.
func people(t *testing.T, w *world) {
	const before = "addons: ["
	declared := func(users string) string { return before + "{name: users, values: {users: [" + users + "]}}, " }
	jo, al, kim := fmt.Sprintf("{name: jo, access: edit, namespaces: [%s]}, ", w.namespace()), "{name: al, access: view}, ", "{name: kim, access: admin}"
	w.edit(t, before, declared(jo+al+kim))
	w.mustRun(t) // the namespace of jo is of an add-on that is new, too

	first := w.login(t, "jo")
	ctx := t.Context()
	secrets := func(c kubernetes.Interface, namespace string) error {
		_, err := c.CoreV1().Secrets(namespace).List(ctx, metav1.ListOptions{})
		return err
	}
	create := func(c kubernetes.Interface, namespace string) error {
		object := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "of-a-person-"}}
		_, err := c.CoreV1().ConfigMaps(namespace).Create(ctx, object, metav1.CreateOptions{})
		return err
	}
	pods := func(c kubernetes.Interface) error {
		_, err := c.CoreV1().Pods("").List(ctx, metav1.ListOptions{})
		return err
	}
	viewer, admin := w.login(t, "al"), w.login(t, "kim")
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"jo lists pods":                         {pods(first), true},
		"jo creates in the own namespace":       {create(first, w.namespace()), true},
		"jo reads Secrets there":                {secrets(first, w.namespace()), true},
		"jo creates elsewhere":                  {create(first, "default"), false},
		"jo reads Secrets elsewhere":            {secrets(first, usersAddon), false},
		"al lists pods":                         {pods(viewer), true},
		"al creates":                            {create(viewer, w.namespace()), false},
		"al reads Secrets":                      {secrets(viewer, w.namespace()), false},
		"kim, an admin, reads Secrets":          {secrets(admin, "kube-system"), true},
		"kim, an admin, creates what she likes": {create(admin, "default"), true},
	} {
		if (c.err == nil) != c.want || c.err != nil && !apierrors.IsForbidden(c.err) {
			t.Errorf("%s: %v", name, c.err)
		}
	}

	second := w.login(t, "jo")
	ended := func(c kubernetes.Interface) {
		t.Helper()
		err := converge.Until(ctx, "the token to end", time.Minute, func(context.Context) (bool, string, error) {
			return apierrors.IsUnauthorized(pods(c)), "it still works", nil // the API server remembers a token for some seconds
		})
		if err != nil {
			t.Error(err)
		}
	}
	ended(first)
	if err := pods(second); err != nil {
		t.Errorf("the new login: %v", err)
	}
	s, err := w.open(t).OpenReadOnly(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	all, err := s.Users(ctx)
	if err != nil || len(all) != 3 || all[0].Name != "jo" || time.Since(all[0].Issued) > time.Hour {
		t.Errorf("%+v, %v", all, err)
	}

	w.edit(t, jo, "")
	w.mustRun(t)
	ended(second)
	if _, err := w.session(t).IssueLogin(ctx, "jo"); err == nil || !strings.Contains(err.Error(), `has no user "jo"`) {
		t.Errorf("a login for somebody who was taken out: %v", err)
	}
	if err := pods(viewer); err != nil {
		t.Errorf("al: %v", err)
	}

	// An administrator is listed until a run revokes the access, which no other add-on delays.
	w.edit(t, al+kim, strings.Replace(jo, "jo", "al", 1)) // now users follows demo
	w.manifest(t, "demo", "fault", templateError)
	all, err = w.session(t).Users(ctx)
	if err != nil || len(all) != 2 || all[1].Access != "admin" || len(all[1].Unrevoked) != 1 || all[0].Unrevoked != nil {
		t.Errorf("before the run: %+v, %v", all, err)
	}
	if err := w.run(t, w.hold(t)); err == nil {
		t.Error("a template error is no error")
	}
	if all, err = w.session(t).Users(ctx); err != nil || len(all) != 1 {
		t.Errorf("after the run: %+v, %v", all, err)
	}
	w.mustRunOnly(t, usersAddon)
	ended(admin)
}

func (w *world) session(t *testing.T) *Session {
	t.Helper()
	s, err := w.open(t).OpenReadOnly(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// login gives a client with a new login of a person, whose secrets are in nothing that
// was said or stored.
func (w *world) login(t *testing.T, name string) kubernetes.Interface {
	t.Helper()
	s := w.session(t)
	login, err := s.IssueLogin(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	config, err := clientcmd.Load(login.Kubeconfig.Reveal())
	if err != nil {
		t.Fatal(err)
	}
	user := name + "@" + w.name
	if config.CurrentContext != user || config.Contexts[user].Cluster != w.name || config.AuthInfos[user] == nil || config.Clusters[w.name] == nil {
		t.Errorf("names in the kubeconfig: %s, %+v", config.CurrentContext, config.Contexts)
	}
	if strings.Contains(strings.Join(w.heard, "\n"), config.AuthInfos[user].Token) {
		t.Error("the token was said")
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, login.Kubeconfig.Reveal(), 0o600); err != nil {
		t.Fatal(err)
	}
	return clientOf(t, path)
}

// A person who is declared twice, or with a name that cannot be one, is named with the
// place in the file.
func TestUsersAreChecked(t *testing.T) {
	for name, c := range map[string]struct{ users, want string }{
		"twice":      {"[{name: jo, access: view}, {name: jo, access: edit}]", ":8:76: user jo is listed twice"},
		"no name":    {"[{name: Jo B, access: view}]", ":8:50: value users[0].name of add-on users: 'Jo B' does not match pattern"},
		"no access":  {"[{name: jo, access: all}]", ":8:62: value users[0].access of add-on users: value must be one of 'view', 'edit', 'admin'"},
		"of the pod": {"[{name: default, access: view}]", ":8:50: no user can be called default"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "some.yaml")
			text := "apiVersion: clusterup.dev/v1alpha1\nkind: Environment\nmetadata: {name: some}\nspec:\n  development: true\n" +
				"  cluster: {terraform: {module: local}}\n  operators: [{name: me, self: true}]\n  addons: [{name: users, values: {users: " + c.users + "}}]\n"
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := Open(Options{Environment: path}); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got  %v\nwant %s", err, c.want)
			}
		})
	}
}
