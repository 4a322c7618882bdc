// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/secret"
)

// usersAddon is the add-on whose values declare users. It grants their permissions;
// IssueLogin issues their credentials.
const usersAddon = "users"

// userTokenTTL is the lifetime of a user's token for Kubernetes, unless the API server has a
// lower limit.
const userTokenTTL = 90 * 24 * time.Hour

// User is a person who may use the environment.
type User struct {
	Name       string    `json:"name"`
	Access     string    `json:"access"` // view, edit, admin
	Namespaces []string  `json:"namespaces,omitempty"`
	Issued     time.Time `json:"issued,omitzero"` // when credentials were last issued
	// Unrevoked says where the user still has access that the environment's file no longer grants: Kubernetes, Consul
	// or Vault. Access is then the level in Kubernetes, or "none".
	Unrevoked []string `json:"unrevoked,omitempty"`
}

// users returns the declared users and the index of the add-on, or -1.
func (a *App) users() (users []User, index int, err error) {
	index = slices.IndexFunc(a.addons, func(c chosen) bool { return c.Name == usersAddon })
	if index < 0 {
		return nil, index, nil
	}
	data, err := json.Marshal(a.addons[index].values["users"])
	if err == nil {
		err = json.Unmarshal(data, &users)
	}
	if err != nil {
		return nil, index, fmt.Errorf("the values of the add-on %s: %w", usersAddon, err)
	}
	for i := range users {
		if users[i].Access == "edit" && len(users[i].Namespaces) == 0 {
			users[i].Namespaces = []string{"default"}
		}
	}
	return users, index, nil
}

// checkUsers returns an error for reserved and repeated names. It makes the add-on depend on
// those in whose namespaces users get permissions.
func (a *App) checkUsers() error {
	users, index, err := a.users()
	if index < 0 || err != nil {
		return err
	}
	namespaces := []string{}
	for i, user := range users {
		at := []any{"spec", "addons", a.addonIndex(usersAddon), "values", "users", i, "name"}
		switch {
		case user.Name == "default":
			return hint.With(a.env.Errorf(at, "no user can be called default"), "Kubernetes has a service account of that name in every namespace, for pods")
		case slices.ContainsFunc(users[:i], func(other User) bool { return other.Name == user.Name }):
			return a.env.Errorf(at, "user %s is listed twice", user.Name)
		}
		namespaces = append(namespaces, user.Namespaces...)
	}
	own := a.addons[index]
	others := slices.Delete(slices.Clone(a.addons), index, index+1)
	if slices.ContainsFunc(others, func(c chosen) bool { return slices.Contains(c.Needs, usersAddon) }) {
		return nil
	}
	for _, other := range others {
		if slices.Contains(namespaces, other.Namespace) && !slices.Contains(own.Needs, other.Name) {
			own.Needs, own.follows = append(own.Needs, other.Name), append(own.follows, other.Name)
		}
	}
	a.addons = append(others, own)
	return nil
}

// user returns a declared user.
func (a *App) user(name string) (User, error) {
	users, index, err := a.users()
	if err != nil {
		return User{}, err
	}
	names := []string{}
	for _, user := range users {
		if user.Name == name {
			return user, nil
		}
		names = append(names, user.Name)
	}
	err = fmt.Errorf("%s has no user %q", a.Name(), name)
	if index < 0 || len(names) == 0 {
		return User{}, hint.With(err, "add {name: %s, values: {users: [{name: %s, access: edit}]}} to spec.addons (%s)", usersAddon, name, a.env.At("spec", "addons"))
	}
	return User{}, hint.With(err, "%s", strictyaml.Nearest(name, names))
}

// Users returns the declared users and those who still have access, with the time when credentials were last issued
// to each.
func (s *Session) Users(ctx context.Context) ([]User, error) {
	declared, index, err := s.users()
	if err != nil {
		return nil, err
	}
	users, namespace := append([]User{}, declared...), usersAddon
	if index >= 0 {
		namespace = s.addons[index].Namespace
	}
	cluster, err := s.cluster(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return users, nil
	}
	if err != nil {
		return nil, err
	}
	bound, err := readBoundUsers(ctx, cluster, s.Name())
	if err != nil {
		return nil, err
	}
	for _, live := range bound {
		if !slices.ContainsFunc(declared, live.isWithin) {
			user := markUnrevoked(&users, live.Name, "Kubernetes")
			user.Access, user.Namespaces = live.Access, live.Namespaces
		}
	}
	for _, server := range []struct{ addon, title, prefix string }{
		{consulOwner, "Consul", "user-"}, {vaultOwner, "Vault", ""},
	} {
		names, err := listUnrevoked(ctx, s.hooks[server.addon])
		if err != nil {
			s.say("removed users may still have access to %s, which can't be read: %v", server.title, err)
		}
		for _, name := range names {
			markUnrevoked(&users, strings.TrimPrefix(name, server.prefix), server.title)
		}
	}
	for i := range users {
		if users[i].Issued, err = cluster.UserTokenIssued(ctx, namespace, users[i].Name); err != nil {
			return nil, err
		}
	}
	return users, nil
}

// accessRank orders the levels of access; it is -1 for "none".
func accessRank(access string) int { return slices.Index([]string{"view", "edit", "admin"}, access) }

// isWithin reports whether declared is the same user with at least this access.
func (u User) isWithin(declared User) bool {
	return u.Name == declared.Name && accessRank(u.Access) <= accessRank(declared.Access) &&
		(declared.Access == "admin" || len(without(u.Namespaces, declared.Namespaces)) == 0)
}

// findOrAddUser returns the entry of a user, which is valid until the next one is added.
func findOrAddUser(users *[]User, name string) *User {
	at := slices.IndexFunc(*users, func(u User) bool { return u.Name == name })
	if at < 0 {
		at, *users = len(*users), append(*users, User{Name: name, Access: "none"})
	}
	return &(*users)[at]
}

func markUnrevoked(users *[]User, name, where string) *User {
	user := findOrAddUser(users, name)
	user.Unrevoked = slices.Compact(append(user.Unrevoked, where))
	return user
}

// readBoundUsers returns the users with the access that the add-on's bindings in the cluster grant.
func readBoundUsers(ctx context.Context, cluster *kube.Cluster, environment string) ([]User, error) {
	selector := labels.Set{addon.LabelEnvironment: environment, addon.LabelAddon: usersAddon}
	options := metav1.ListOptions{LabelSelector: selector.String()}
	clusterWide, err := cluster.Typed.RbacV1().ClusterRoleBindings().List(ctx, options)
	if err != nil {
		return nil, fmt.Errorf("listing the ClusterRoleBindings of users: %w", err)
	}
	bindings, err := cluster.Typed.RbacV1().RoleBindings("").List(ctx, options)
	if err != nil {
		return nil, fmt.Errorf("listing the RoleBindings of users: %w", err)
	}
	for _, binding := range clusterWide.Items {
		bindings.Items = append(bindings.Items, rbacv1.RoleBinding(binding))
	}
	var users []User
	for _, binding := range bindings.Items {
		for _, subject := range binding.Subjects {
			if subject.Kind != rbacv1.ServiceAccountKind {
				continue
			}
			user, access := findOrAddUser(&users, subject.Name), strings.TrimPrefix(binding.RoleRef.Name, "cluster-")
			if accessRank(access) > accessRank(user.Access) {
				user.Access = access
			}
			if binding.Namespace != "" {
				user.Namespaces = append(user.Namespaces, binding.Namespace)
			}
		}
	}
	return users, nil
}

// listUnrevoked returns the users whom the hooks would revoke.
func listUnrevoked(ctx context.Context, hooks []*hook.Hook) (names []string, err error) {
	for _, h := range hooks {
		if h.Revoke == nil {
			continue
		}
		plan, err := h.Revoke(func(g hook.Grant) bool {
			if g.User != "" {
				names = append(names, g.User)
			}
			return false
		}).Plan(ctx)
		if err != nil {
			return nil, err
		}
		if plan.After != "" {
			return nil, fmt.Errorf("%s has to run first", plan.After)
		}
	}
	slices.Sort(names)
	return names, nil
}

// Login has the credentials of a user. They are stored nowhere.
type Login struct {
	User          User
	Kubeconfig    secret.Value
	Expires       time.Time    // of the kubeconfig
	ConsulToken   secret.Value // zero where the environment has no Consul
	VaultPassword secret.Value // the same of Vault
}

// IssueLogin issues new credentials to a user and revokes the earlier ones.
func (s *Session) IssueLogin(ctx context.Context, name string) (l Login, err error) {
	if l.User, err = s.user(name); err != nil {
		return l, err
	}
	if s.vault != nil {
		v, err := s.Vault()
		if err != nil {
			return l, err
		}
		if l.VaultPassword, err = v.SetPassword(ctx, name); err != nil {
			return l, s.uncreated(err)
		}
	}
	if s.consul != nil {
		if l.ConsulToken, err = s.consul.IssueUserToken(ctx, "user-"+name); err != nil {
			return l, s.uncreated(err)
		}
	}
	l.Kubeconfig, l.Expires, err = s.issueKubeconfig(ctx, l.User)
	return l, s.uncreated(err)
}

func (s *Session) issueKubeconfig(ctx context.Context, user User) (config secret.Value, expires time.Time, err error) {
	access, err := s.access(ctx)
	if err != nil {
		return config, expires, err
	}
	cluster, err := s.cluster(ctx)
	if err != nil {
		return config, expires, err
	}
	_, index, err := s.users()
	if err != nil {
		return config, expires, err
	}
	token, expires, err := cluster.IssueUserToken(ctx, s.addons[index].Namespace, user.Name, userTokenTTL)
	if err != nil {
		return config, expires, err
	}
	defer token.Wipe()
	namespace := ""
	if len(user.Namespaces) > 0 {
		namespace = user.Namespaces[0]
	}
	text, err := kube.UserKubeconfig(access, s.Name(), user.Name, namespace, token)
	return secret.NewValue(text), expires, err
}

// uncreated adds a hint to an error because the environment doesn't exist yet.
func (s *Session) uncreated(err error) error {
	if errors.Is(err, converge.ErrNotYet) {
		return hint.With(err, "`clusterup create %s` creates it", s.Name())
	}
	return err
}
