// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/secret"
)

// gossipStep makes all members encrypt with the newest generation of the gossip key. The
// keyring keeps older ones until retireStep, because members may still start with them.
//
// No restart is needed: members read the key in their configuration only if their data
// folder is empty, and otherwise the keyring.
type gossipStep struct{ *Cluster }

func (g gossipStep) Plan(ctx context.Context) (converge.Plan, error) {
	s, err := g.session(ctx)
	if err != nil {
		return converge.Plan{}, err
	}
	ring, err := s.readKeyring(ctx)
	if err != nil {
		return planLater(ctx, err, BootstrapStep)
	}
	plan := converge.Plan{Do: g.apply}
	if !ring.isCurrent() {
		change := converge.Change{Subject: converge.Ref{Name: "Consul gossip key"}, Action: converge.Update, Note: fmt.Sprintf("%d of %d members have it, %d use it", ring.installed, ring.members, ring.primary)}
		if ring.uses != "" {
			number, _ := s.tokens.Generation(gossipToken)
			change.Fields = []converge.Field{{Path: "primary", Old: ring.uses, New: describeGeneration(number)}}
		}
		plan.Changes = []converge.Change{change}
	}
	if ring.unknown > 0 { // they are left, because it isn't known who uses them
		plan.Notices = []string{fmt.Sprintf("the gossip keyring holds keys that are not of this environment: %d; list them with `consul keyring -list`, and remove them with `consul keyring -remove`", ring.unknown)}
	}
	return plan, nil
}

// apply installs the key on every member before any member uses it.
func (g gossipStep) apply(ctx context.Context) error {
	s, err := g.session(ctx)
	if err != nil {
		return err
	}
	return converge.Until(ctx, "every member to use the newest gossip key", g.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		ring, err := s.readKeyring(ctx)
		switch {
		case err != nil || ring.isCurrent():
			return err == nil, "", permanentUnlessTransient(err)
		case ring.failed != "":
			return false, ring.failed, nil
		case ring.installed < ring.members:
			err = s.changeKeyring(ctx, (*api.Operator).KeyringInstall, ring.key)
			return false, fmt.Sprintf("%d of %d members have it", ring.installed, ring.members), permanentUnlessTransient(err)
		}
		err = s.changeKeyring(ctx, (*api.Operator).KeyringUse, ring.key)
		return false, fmt.Sprintf("%d of %d members use it", ring.primary, ring.members), permanentUnlessTransient(err)
	})
}

// retireStep removes older generations of the gossip key from the keyring, after every
// Secret has the newest.
type retireStep struct{ *Cluster }

func (r retireStep) Plan(ctx context.Context) (converge.Plan, error) {
	s, err := r.session(ctx)
	if err != nil {
		return converge.Plan{}, err
	}
	if _, older := s.tokens.Generation(gossipToken); len(older) == 0 {
		return converge.Plan{}, nil
	}
	ring, err := s.readKeyring(ctx)
	switch {
	case err != nil:
		return planLater(ctx, err, GossipStep)
	case len(ring.old) > 0 && !ring.isCurrent():
		return converge.Plan{After: GossipStep}, nil
	}
	plan := converge.Plan{Do: r.apply}
	for _, old := range ring.old {
		plan.Changes = append(plan.Changes, converge.Change{Subject: converge.Ref{Name: "Consul gossip key, " + describeGeneration(old.Number)}, Action: converge.Delete, Note: "it was rotated"})
	}
	return plan, nil
}

func (r retireStep) apply(ctx context.Context) error {
	s, err := r.session(ctx)
	if err != nil {
		return err
	}
	return converge.Until(ctx, "the older gossip keys to be removed from every member", r.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		ring, err := s.readKeyring(ctx)
		switch {
		case err != nil:
			return false, "", permanentUnlessTransient(err)
		case !ring.isCurrent():
			return false, "", converge.Permanent(fmt.Errorf("not every member uses the newest gossip key any more: %w", converge.ErrStale))
		case len(ring.old) == 0:
			return true, "", nil
		case ring.failed != "":
			return false, ring.failed, nil
		}
		for _, old := range ring.old {
			if err := s.changeKeyring(ctx, (*api.Operator).KeyringRemove, old.Secret.RevealString()); err != nil {
				return false, "", permanentUnlessTransient(err)
			}
		}
		return false, fmt.Sprintf("%d are left", len(ring.old)), nil
	})
}

// AwaitGossip waits until gossip reaches every server. Only then may a new key be created.
func (c *Cluster) AwaitGossip(ctx context.Context) error {
	s, err := c.session(ctx)
	if err != nil {
		return err
	}
	return converge.Until(ctx, "gossip to reach every Consul server", c.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		failed, err := s.failedServers(ctx)
		return err == nil && failed == "", failed, permanentUnlessTransient(err)
	})
}

// UseNewestGossipKey does what the step consul/gossip does.
func (c *Cluster) UseNewestGossipKey(ctx context.Context) error { return gossipStep{c}.apply(ctx) }

// gossipRing compares the members' keyrings with the generations of the key.
type gossipRing struct {
	key       string              // the newest generation
	members   int                 // servers and agents
	installed int                 // members that have the key
	primary   int                 // members that use it
	uses      string              // another key that a member uses: "generation 1"
	old       []secret.Generation // older generations that a member has, newest first
	unknown   int                 // keys that are no generation
	failed    string              // the servers that gossip doesn't reach
}

func (r gossipRing) isCurrent() bool { return r.installed >= r.members && r.primary >= r.members }

func describeGeneration(number int) string { return fmt.Sprintf("generation %d", number) }

func (s *session) readKeyring(ctx context.Context) (ring gossipRing, err error) {
	value, _ := s.tokens.Secret(gossipToken)
	ring.key = value.RevealString()
	if ring.failed, err = s.failedServers(ctx); err != nil {
		return ring, err
	}
	live, err := s.listKeys(ctx)
	if err != nil {
		return ring, err
	}
	others := make(map[string]bool) // reports whether a member uses the key
	for _, r := range live {
		if r.WAN {
			continue // there is no other datacenter
		}
		ring.members += r.NumNodes
		ring.installed += r.Keys[ring.key]
		ring.primary += r.PrimaryKeys[ring.key]
		for key := range r.Keys {
			others[key] = others[key] || r.PrimaryKeys[key] > 0
		}
	}
	delete(others, ring.key)
	if len(others) == 0 {
		return ring, nil
	}
	older, err := s.older(ctx, gossipToken)
	if err != nil {
		return ring, err
	}
	for _, g := range older {
		key := g.Secret.RevealString()
		isPrimary, exists := others[key]
		if exists {
			ring.old = append(ring.old, g)
		}
		if isPrimary {
			ring.uses = describeGeneration(g.Number)
		}
		delete(others, key)
	}
	ring.unknown = len(others)
	for _, isPrimary := range others {
		if isPrimary {
			ring.uses = "a key that is not of this environment"
		}
	}
	return ring, nil
}

// listKeysTimeout is how long all members may take. They are asked by gossip, and a busy
// one may miss a request.
const listKeysTimeout = 15 * time.Second

func (s *session) listKeys(ctx context.Context) (live []*api.KeyringResponse, err error) {
	err = converge.Until(ctx, "every member to list its gossip keys", listKeysTimeout, func(ctx context.Context) (bool, string, error) {
		err := s.read(ctx, func(server *api.Client, q *api.QueryOptions) (err error) {
			live, err = server.Operator().KeyringList(q)
			return err
		})
		if err != nil && !hasText(err, 0, "nodes reported success") { // which means that a member was too slow
			err = converge.Permanent(err)
		}
		return err == nil, "", err
	})
	return live, err
}

func (s *session) changeKeyring(ctx context.Context, operation func(*api.Operator, string, *api.WriteOptions) error, key string) error {
	return s.write(ctx, func(server *api.Client, w *api.WriteOptions) error {
		err := operation(server.Operator(), key, w)
		var status api.StatusError
		if errors.As(err, &status) {
			status.Body = strings.ReplaceAll(status.Body, key, "(secret)")
			return status
		}
		return err
	})
}

const aliveMember = 1 // status in /v1/agent/members of a member that gossip reaches

// failedServers describes the servers that gossip doesn't reach; "" for none. The keyring
// must not change then: such a server would come back with its old keyring, and never join again.
func (s *session) failedServers(ctx context.Context) (string, error) {
	var members []*api.AgentMember
	err := s.read(ctx, func(server *api.Client, q *api.QueryOptions) error {
		_, err := server.Raw().Query("/v1/agent/members", &members, q)
		return err
	})
	if err != nil {
		return "", err
	}
	var failed []string
	for i := range s.servers {
		name := s.cluster.server(i)
		if !slices.ContainsFunc(members, func(m *api.AgentMember) bool { return m.Name == name && m.Status == aliveMember }) {
			failed = append(failed, name)
		}
	}
	if len(failed) == 0 {
		return "", nil
	}
	return strings.Join(failed, ", ") + ": gossip does not reach it, and it would come back without the new key", nil
}
