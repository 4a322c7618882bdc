// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"
	"golang.org/x/sync/errgroup"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/status"
)

// Status is the state of the quorum: votes and the leader come from Raft, health comes from
// autopilot, whose own list of voters may be seconds old.
type Status struct {
	Leader           string   `json:"leader"` // name of the server; "" for none
	Voters           int      `json:"voters"`
	Servers          int      `json:"servers"` // members of raft, voting or not
	Wanted           int      `json:"wanted"`
	Healthy          bool     `json:"healthy"`          // every server, says autopilot
	FailureTolerance int      `json:"failureTolerance"` // servers that may fail now
	Members          []Member `json:"members"`          // sorted by name; wanted ones that raft does not know, too

	settling time.Duration // how long a server has to be healthy to be stable
}

// Member is one server.
type Member struct {
	Name        string        `json:"name"`
	ID          string        `json:"id"` // in raft; stays when the address changes
	Address     string        `json:"address"`
	Version     string        `json:"version"`
	Role        string        `json:"role"`   // leader, voter, non-voter, absent
	Gossip      string        `json:"gossip"` // alive, failed, left
	Healthy     bool          `json:"healthy"`
	StableSince time.Time     `json:"stableSince"`      // of Healthy, one way or the other
	LastContact time.Duration `json:"lastContactNanos"` // of a follower with the leader
	LastIndex   uint64        `json:"lastIndex"`        // in its log, as the leader knows
}

func (m Member) votes() bool { return m.Role == "leader" || m.Role == "voter" }

// state is what is known of a server: "voter, failed".
func (m Member) state() string {
	return strings.Join(slices.DeleteFunc([]string{m.Role, m.Gossip}, func(s string) bool { return s == "" }), ", ")
}

// describe returns the name of a server, its state and since when it is unhealthy.
func (m Member) describe() string {
	state := cmp.Or(m.state(), "state unknown")
	if !m.Healthy && !m.StableSince.IsZero() {
		state += ", since " + m.StableSince.UTC().Format("15:04:05 MST")
	}
	return fmt.Sprintf("%s (%s)", m.Name, state)
}

// Status asks the leader. It needs the ACLs to be bootstrapped.
func (c *Cluster) Status(ctx context.Context) (Status, error) {
	s, err := c.session(ctx)
	if err != nil {
		return Status{}, err
	}
	var raft *api.RaftConfiguration
	var state *api.AutopilotState
	var config *api.AutopilotConfiguration
	err = s.read(ctx, func(server *api.Client, q *api.QueryOptions) (err error) {
		if raft, err = server.Operator().RaftGetConfiguration(q); err != nil {
			return err
		}
		if state, err = server.Operator().AutopilotState(q); err != nil {
			return err
		}
		config, err = server.Operator().AutopilotGetConfiguration(q)
		return err
	})
	if err != nil {
		return Status{}, err
	}
	result := statusOf(raft, state)
	if d := config.ServerStabilizationTime; d != nil {
		result.settling = d.Duration()
	}
	result.Wanted = c.cfg.Servers
	for i := range c.cfg.Servers {
		if result.member(c.server(i)).Name == "" {
			result.Members = append(result.Members, Member{Name: c.server(i), Role: "absent"})
		}
	}
	slices.SortFunc(result.Members, func(a, b Member) int { return cmp.Compare(a.Name, b.Name) })
	return result, nil
}

// statusOf takes members, votes and the leader from raft, and the rest from
// autopilot; a server that autopilot has not looked at yet is not healthy.
func statusOf(raft *api.RaftConfiguration, state *api.AutopilotState) Status {
	s := Status{Servers: len(raft.Servers), Healthy: state.Healthy, FailureTolerance: state.FailureTolerance}
	for _, server := range raft.Servers {
		member := Member{Name: server.Node, ID: server.ID, Address: server.Address, Role: "non-voter"}
		if known, ok := state.Servers[server.ID]; ok {
			member.Name = cmp.Or(known.Name, server.Node) // raft's is unknown while an address changes
			member.Version, member.Gossip = known.Version, known.NodeStatus
			member.Healthy, member.StableSince, member.LastIndex = known.Healthy, known.StableSince, known.LastIndex
			if known.LastContact != nil {
				member.LastContact = known.LastContact.Duration()
			}
		}
		switch {
		case server.Leader:
			member.Role, s.Leader = "leader", member.Name
		case server.Voter:
			member.Role = "voter"
		}
		if member.votes() {
			s.Voters++
		}
		s.Members = append(s.Members, member)
	}
	return s
}

// member finds a server by its name; without a name if there is none.
func (s Status) member(name string) Member {
	i := slices.IndexFunc(s.Members, func(m Member) bool { return m.Name == name })
	if i < 0 {
		return Member{}
	}
	return s.Members[i]
}

// Whole reports whether every wanted server votes and is healthy and stable.
func (s Status) Whole() bool { return s.pending() == "" }

// pending returns why the quorum isn't complete; "" if it is. The reasons come from Raft;
// what gossip knows is only added to them.
func (s Status) pending() string {
	var notes []string
	if s.Leader == "" {
		notes = append(notes, "no leader")
	}
	if s.Voters < s.Wanted {
		notes = append(notes, fmt.Sprintf("%d of %d voters", s.Voters, s.Wanted))
	}
	var unhealthy, unstable []string
	for _, m := range s.Members {
		switch age := time.Since(m.StableSince); {
		case !m.Healthy:
			unhealthy = append(unhealthy, m.describe())
		case age < s.settling && age > -s.settling: // a clock that differs by more tells nothing
			unstable = append(unstable, m.Name)
		}
	}
	switch {
	case len(unhealthy) > 0:
		notes = append(notes, "not healthy: "+strings.Join(unhealthy, ", "))
	case !s.Healthy:
		notes = append(notes, "autopilot has not called it healthy")
	case len(unstable) > 0:
		notes = append(notes, fmt.Sprintf("healthy for less than %s: %s", s.settling, strings.Join(unstable, ", ")))
	}
	return strings.Join(notes, ", ")
}

// Facts returns the status for `clusterup status -o json`. outdated are the servers that
// run an earlier revision.
func (s Status) Facts(outdated []string) *status.Consul {
	f := &status.Consul{
		Leader: s.Leader, Voters: s.Voters, Wanted: s.Wanted, FailureTolerance: s.FailureTolerance,
		NotReady: []status.NotReady{}, AwaitingRestart: append([]string{}, outdated...),
	}
	for _, m := range s.Members {
		if !m.Healthy || m.Role == "non-voter" {
			f.NotReady = append(f.NotReady, status.NotReady{Name: m.Name, Reason: m.state()})
		}
	}
	return f
}

// quorumStep waits until Consul survives the loss of a server: there is a leader, every
// server votes and has been healthy for a while, and every server receives a write.
type quorumStep struct{ *Cluster }

func (q quorumStep) Plan(ctx context.Context) (converge.Plan, error) {
	quorum, err := q.Status(ctx)
	pending := quorum.pending()
	switch {
	case err == nil:
	case isUnknownToken(err), errors.Is(err, converge.ErrNotYet), ctx.Err() != nil, !isTransient(err):
		return planLater(ctx, err, BootstrapStep)
	default:
		pending = err.Error()
	}
	plan := converge.Plan{Do: q.apply}
	if pending != "" {
		plan.Changes = []converge.Change{{Subject: converge.Ref{Name: "Consul quorum"}, Action: converge.Wait, Note: pending}}
	}
	if pods, err := q.pods(ctx); err == nil { // the notices are optional
		plan.Notices = sharedNodes(pods)
	}
	return plan, nil
}

func (q quorumStep) apply(ctx context.Context) error {
	what := fmt.Sprintf("%d healthy Consul servers that vote", q.cfg.Servers)
	return converge.Until(ctx, what, q.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		quorum, err := q.Status(ctx)
		pending := quorum.pending()
		if err == nil && pending == "" {
			pending, err = q.checkReplication(ctx)
		}
		return err == nil && pending == "", pending, permanentUnlessTransient(err)
	})
}

const (
	healthKey          = "clusterup/health" // its value is a time
	replicationTimeout = 2 * time.Second
)

// checkReplication writes a key and returns which servers don't receive it; "" if all do.
// Then it checks the votes again: a server that came back at another address may have
// left Raft and joined without a vote, faster than autopilot notices.
func (c *Cluster) checkReplication(ctx context.Context) (pending string, err error) {
	s, err := c.session(ctx)
	if err != nil {
		return "", err
	}
	now := []byte(time.Now().UTC().Format(time.RFC3339Nano))
	err = s.write(ctx, func(server *api.Client, w *api.WriteOptions) error {
		_, err := server.KV().Put(&api.KVPair{Key: healthKey, Value: now}, w)
		return err
	})
	if err != nil {
		return "", err
	}
	var group errgroup.Group
	for i, server := range s.servers {
		group.Go(func() error {
			return converge.Until(ctx, "the last write to reach "+c.server(i), replicationTimeout, func(ctx context.Context) (bool, string, error) {
				pair, _, err := server.KV().Get(healthKey, (&api.QueryOptions{AllowStale: true}).WithContext(ctx))
				return pair != nil && bytes.Equal(pair.Value, now), "", brief(err)
			})
		})
	}
	if err := group.Wait(); err != nil {
		return err.Error(), nil
	}
	quorum, err := c.Status(ctx)
	return quorum.pending(), err
}
