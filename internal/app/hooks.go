// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/hook/consul"
	"clusterup.dev/clusterup/internal/hook/dns"
	"clusterup.dev/clusterup/internal/hook/drift"
	"clusterup.dev/clusterup/internal/hook/ingress"
	"clusterup.dev/clusterup/internal/hook/vault"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/secret"
)

// knownHook is what a name under hooks: in an addon.yaml stands for.
type knownHook struct {
	// check refuses values that the add-on's schema accepts and the hook can't use.
	// It reaches nothing.
	check func(a *App, c chosen, call addon.Hook) error
	open  func(s *Session, c chosen, call addon.Hook) (*hook.Hook, error)
	once  bool // an environment has at most one such server
}

// knownHooks are all the hooks there are.
func knownHooks() map[string]knownHook {
	return map[string]knownHook{
		"consul.dns":     {check: needs("namespace", "configMap", "service"), open: openDNS},   // forwards Consul's names from the cluster's CoreDNS
		"consul.quorum":  {check: checkConsul, open: openConsulHook, once: true},               // bootstrap, ACLs, a healthy quorum
		"ingress.routes": {check: needs("class", "domain"), open: inEnvironment(ingress.Open)}, // a request through every controller; conflicting routes
		"vault.ready":    {check: checkVault, open: openVault, once: true},                     // initialised, unsealed, configured, and up to date
	}
}

// inEnvironment is for hooks that need no more than hook.Environment.
func inEnvironment(open func(hook.Environment, *addon.Addon, addon.Hook) *hook.Hook) func(*Session, chosen, addon.Hook) (*hook.Hook, error) {
	return func(s *Session, c chosen, call addon.Hook) (*hook.Hook, error) {
		return open(s.hookEnvironment(), c.Addon, call), nil
	}
}

// openDNS leaves CoreDNS alone when the nodes that it runs on are removed too.
func openDNS(s *Session, c chosen, call addon.Hook) (*hook.Hook, error) {
	env := s.hookEnvironment()
	if s.mode == removing && s.local != nil {
		env.Cluster = func(context.Context) (*kube.Cluster, error) { return nil, converge.ErrNotYet }
	}
	return dns.Open(env, c.Addon, call, binding, s.local != nil), nil
}

func (s *Session) hookEnvironment() hook.Environment {
	return hook.Environment{
		Name: s.Name(), Cluster: s.reachable,
		Public: func(ctx context.Context, token string) ([]byte, error) {
			text, err := s.publicHalf(ctx, token)
			return []byte(text), err
		},
	}
}

// needs returns a check that these arguments are set.
func needs(names ...string) func(*App, chosen, addon.Hook) error {
	return func(_ *App, c chosen, call addon.Hook) error {
		for _, name := range names {
			if call.Text(name) == "" {
				return fmt.Errorf("%s: %s needs %s", c.At("hooks"), call.Use, name)
			}
		}
		return nil
	}
}

// checkHooks returns an error for an unknown hook, or for values that a hook can't use.
func (a *App) checkHooks() error {
	known, users := knownHooks(), map[string]string{}
	for _, c := range a.addons {
		for i, call := range c.hooks {
			h, ok := known[call.Use]
			if !ok {
				return hint.With(fmt.Errorf("%s: there is no hook %q", c.At("hooks", i, "use"), call.Use), "the hooks are %s", strings.Join(sortedKeys(known), ", "))
			}
			if other := users[call.Use]; h.once && other != "" {
				return hint.With(fmt.Errorf("%s: add-on %s uses %s already", c.At("hooks", i, "use"), other, call.Use), "remove one of the two from spec.addons")
			}
			users[call.Use] = c.Name
			if err := h.check(a, c, call); err != nil {
				return err
			}
		}
	}
	return nil
}

// openHooks opens the hooks of every add-on.
func (s *Session) openHooks() error {
	known := knownHooks()
	s.hooks = map[string][]*hook.Hook{}
	for _, c := range s.addons {
		for _, call := range c.hooks {
			h, err := known[call.Use].open(s, c, call)
			if err != nil {
				return err
			}
			for i, step := range h.Steps {
				if slices.Contains(rollouts, step.Name) {
					h.Steps[i].Plan = s.planRollout(step, c.Name)
				}
			}
			h.Follow(infrastructure, nodes, c.Name+"/apply", c.Name+"/ready")
			s.hooks[c.Name] = append(s.hooks[c.Name], h)
		}
	}
	return nil
}

// consulOwner and vaultOwner are the add-ons from which others request policies and roles.
const (
	consulOwner = "consul"
	vaultOwner  = "vault"
)

// requestsTo reads what all add-ons request from owner, in the order of the add-ons.
func requestsTo[T any](a *App, owner string, read func(*addon.Addon, map[string]any) (T, error)) ([]T, error) {
	all := []T{}
	for _, c := range a.addons {
		requests, err := c.ExpandRequests(a.Name(), c.values)
		if err != nil {
			return nil, err
		}
		if section, ok := requests[owner]; ok {
			request, err := read(c.Addon, section)
			if err != nil {
				return nil, err
			}
			all = append(all, request)
		}
	}
	return all, nil
}

// requestChecks check what one add-on requests from another, by the other's name.
func requestChecks() map[string]func(*addon.Addon, map[string]any) error {
	return map[string]func(*addon.Addon, map[string]any) error{
		consulOwner: func(a *addon.Addon, section map[string]any) error {
			_, err := consul.ReadRequest(a, section)
			return err
		},
		vaultOwner: func(a *addon.Addon, section map[string]any) error {
			_, err := vault.ReadRequest(a, section)
			return err
		},
	}
}

// CertificateJob runs in the cluster until ctx ends, and renews the certificate of the
// ingress with Vault.
func CertificateJob(ctx context.Context, settingsFile string, log func(string)) error {
	return ingress.RunCertificateJob(ctx, settingsFile, vaultIssuer, log)
}

// DriftJob runs in the cluster until ctx ends, and reports what others change.
func DriftJob(ctx context.Context, settingsFile string, log func(string)) error {
	return drift.RunJob(ctx, settingsFile, log)
}

func vaultIssuer(s ingress.VaultSettings) (ingress.Issuer, error) {
	ca, err := os.ReadFile(s.CA)
	return vault.CertificateClient{
		Dial: func(ctx context.Context) (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, "tcp", s.Address) },
		CA:   ca,
		Token: func() (secret.Value, error) {
			data, err := os.ReadFile(s.Token)
			return secret.NewValue(bytes.TrimSpace(data)), err
		},
		LoginRole: s.Login, Mount: s.Mount, Role: s.Role,
	}, err
}
