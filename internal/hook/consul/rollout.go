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
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
)

// rolloutStep restarts the servers of an earlier revision, one at a time and only while
// the quorum survives it: followers first, and the leader last, after it transferred the
// leadership to a restarted server. An interrupted rollout continues, because the pods
// show which servers are outdated.
type rolloutStep struct{ *Cluster }

// Plan lists the servers in the order of their restarts.
func (r rolloutStep) Plan(ctx context.Context) (converge.Plan, error) {
	pods, err := r.pods(ctx)
	if err != nil || !slices.ContainsFunc(slices.Collect(maps.Values(pods)), awaitsRestart) {
		return converge.Plan{}, err
	}
	view, err := r.view(ctx)
	if err != nil {
		return planLater(ctx, err, BootstrapStep)
	}
	planned := make(map[string]bool) // the UIDs of the pods to be replaced
	plan := converge.Plan{Do: func(ctx context.Context) error { return r.apply(ctx, planned) }}
	for _, server := range view.outdated() {
		planned[server.pod.UID] = true
		plan.Changes = append(plan.Changes, converge.Change{
			Subject: converge.Ref{Kind: "Consul server", Name: server.pod.Name}, Action: converge.Replace, Note: "new revision; " + view.reason(server),
		})
	}
	if pending := view.pending(); pending != "" {
		plan.Notices = []string{"a healthy Consul server is restarted only when all are healthy: " + pending}
	}
	return plan, nil
}

// firstWait is how long the servers may take to become healthy before the first restart.
const firstWait = time.Minute

// apply restarts the planned pods that still exist. A pod that isn't planned makes the plan stale.
func (r rolloutStep) apply(ctx context.Context, planned map[string]bool) error {
	timeout, restarted := min(firstWait, r.cfg.Timeout), ""
	for {
		next, err := r.awaitNext(ctx, timeout, restarted)
		if err != nil {
			return err
		}
		switch {
		case next.pod.UID == "":
			return nil
		case !planned[next.pod.UID]:
			return converge.ErrStale
		case next.successor.ID != "":
			err = r.transferLeadership(ctx, next.successor)
		default:
			converge.Progress(ctx, "restarting %s: %s", next.pod.Name, next.reason)
			timeout, restarted = r.cfg.Timeout, next.pod.Name
			err = r.cfg.Pods.Delete(ctx, next.pod)
		}
		if err != nil {
			return err
		}
	}
}

// awaitNext waits until the next action is safe and returns it; none if all servers are
// current and healthy. restarted is the last server that was restarted, if any.
func (r rolloutStep) awaitNext(ctx context.Context, timeout time.Duration, restarted string) (action, error) {
	what, state := "Consul to be healthy before its first server is restarted", "no server was restarted"
	if restarted != "" {
		what, state = "Consul to be healthy after the restart of "+restarted, restarted+" was the last restarted server"
	}
	var next action
	var downSince map[string]time.Time
	err := converge.Until(ctx, what, timeout, func(ctx context.Context) (bool, string, error) {
		view, err := r.view(ctx)
		if err != nil {
			return false, "", permanentUnlessTransient(err)
		}
		downSince = view.updateDownSince(downSince)
		var pending string
		next, pending = view.next(downSince)
		if pending == "" && !next.costsNoVote {
			pending, err = r.checkReplication(ctx)
		}
		return err == nil && pending == "", pending, permanentUnlessTransient(err)
	})
	var late *converge.TimeoutError
	if errors.As(err, &late) {
		err = hint.With(fmt.Errorf("the rollout stops: %w", err), "%s; look with `kubectl -n %s get pods` and `kubectl -n %s describe pod NAME`, "+
			"fix it or restore the old configuration, and run again: it goes on from here", state, r.cfg.Namespace, r.cfg.Namespace)
	}
	return next, err
}

const leadershipTimeout = 30 * time.Second // a transfer may need several tries

// transferLeadership makes a server the leader. It asks the servers who the leader is,
// because autopilot notices a change some seconds later.
func (r rolloutStep) transferLeadership(ctx context.Context, to Member) error {
	converge.Progress(ctx, "transferring the leadership to %s", to.Name)
	s, err := r.session(ctx)
	if err != nil {
		return err
	}
	return converge.Until(ctx, to.Name+" to be the leader", leadershipTimeout, func(ctx context.Context) (bool, string, error) {
		var now string
		err := s.read(ctx, func(server *api.Client, q *api.QueryOptions) (err error) {
			now, err = server.Status().LeaderWithQueryOptions(q)
			return err
		})
		if err == nil && now != to.Address && now != "" {
			err = s.write(ctx, func(server *api.Client, w *api.WriteOptions) error {
				_, err := server.Operator().RaftLeaderTransfer(to.ID, (&api.QueryOptions{}).WithContext(w.Context()))
				return err
			})
		}
		return now == to.Address, fmt.Sprintf("the leader is at %q", now), err
	})
}

func awaitsRestart(p hook.Pod) bool { return p.UID != "" && p.Outdated && !p.Deleting }

func (c *Cluster) pods(ctx context.Context) (map[string]hook.Pod, error) {
	all, err := c.cfg.Pods.Pods(ctx)
	if err != nil {
		return nil, err
	}
	byName := make(map[string]hook.Pod, len(all))
	for _, p := range all {
		byName[p.Name] = p
	}
	return byName, nil
}

// sharedNodes names the nodes with more than one server.
func sharedNodes(pods map[string]hook.Pod) []string {
	on := make(map[string][]string)
	for _, name := range slices.Sorted(maps.Keys(pods)) {
		on[pods[name].Node] = append(on[pods[name].Node], name)
	}
	delete(on, "") // they aren't scheduled
	var notices []string
	for _, node := range slices.Sorted(maps.Keys(on)) {
		if names := on[node]; len(names) > 1 {
			notices = append(notices, fmt.Sprintf("%s run on one node, %s: its loss is that of %d votes", strings.Join(names, " and "), node, len(names)))
		}
	}
	return notices
}

// view is the state of all wanted servers at one time.
type view struct {
	servers []server
	status  Status
}

type server struct {
	pod    hook.Pod
	member Member
}

func (c *Cluster) view(ctx context.Context) (view, error) {
	pods, err := c.pods(ctx)
	if err != nil {
		return view{}, err
	}
	v := view{servers: make([]server, c.cfg.Servers)}
	v.status, err = c.Status(ctx)
	for i := range v.servers {
		name := c.server(i)
		v.servers[i] = server{pod: pods[name], member: v.status.member(name)}
		v.servers[i].pod.Name = name
	}
	return v, err
}

// isDown reports whether the server has left the quorum, so restarting it costs no vote.
func (s server) isDown() bool { return !s.member.Healthy || !s.member.votes() }

// outdated returns the servers that await their restart, in its order: those that are down,
// the followers, the leader; the highest ordinal first.
func (v view) outdated() []server {
	rank := func(s server) int {
		switch {
		case s.isDown():
			return 0
		case s.member.Role == "leader":
			return 2
		}
		return 1
	}
	all := slices.DeleteFunc(slices.Clone(v.servers), func(s server) bool { return !awaitsRestart(s.pod) })
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b server) int { return cmp.Compare(rank(a), rank(b)) })
	return all
}

// reason says why a server is restarted at its place in the order.
func (v view) reason(s server) string {
	switch {
	case len(v.servers) == 1:
		return "the only server: Consul is unavailable meanwhile"
	case s.isDown():
		return "down, so restarting it costs no vote: " + s.describe()
	case s.member.Role == "leader":
		return "leader: last, after a leadership transfer"
	}
	return "follower"
}

func (s server) describe() string {
	s.member.Name = cmp.Or(s.member.Name, s.pod.Name) // Raft may not know it
	text := s.member.describe()
	switch {
	case s.pod.UID == "":
		text += ", it has no pod"
	case s.pod.Deleting:
		text += ", its pod is being deleted"
	case !s.pod.Ready:
		text += ", its pod is not ready"
		if !s.pod.Since.IsZero() {
			text += " since " + s.pod.Since.UTC().Format("15:04:05 MST")
		}
		if s.pod.Reason != "" {
			text += ": " + s.pod.Reason
		}
	}
	return text
}

// pending describes everything that has to be healthy before a voter is restarted; ""
// for nothing. Then all others vote, so a majority stays.
func (v view) pending() string {
	var notes []string
	for _, s := range v.servers {
		if s.pod.UID == "" || s.pod.Deleting || !s.pod.Ready || s.isDown() {
			notes = append(notes, s.describe())
		}
	}
	if pending := v.status.pending(); pending != "" {
		notes = append(notes, pending)
	}
	return strings.Join(notes, "; ")
}

// action is the next thing that a rollout does: restarting a pod or, if successor is set,
// transferring the leadership first.
type action struct {
	pod         hook.Pod
	successor   Member
	reason      string
	costsNoVote bool
}

// minDown is how long a server has to be down before it is restarted for that reason:
// after an election, no server is healthy for a moment.
const minDown = 10 * time.Second

// next returns the next action, or what it has to wait for. downSince is by pod UID.
func (v view) next(downSince map[string]time.Time) (action, string) {
	outdated := v.outdated()
	for _, s := range outdated {
		switch since, down := downSince[s.pod.UID]; {
		case down && v.isNeeded(s):
			return action{}, s.describe() + "; it still votes, and the healthy servers have no majority without it"
		case down && time.Since(since) >= minDown:
			return action{pod: s.pod, reason: v.reason(s), costsNoVote: true}, ""
		case down:
			return action{}, s.describe()
		}
	}
	if pending := v.pending(); pending != "" || len(outdated) == 0 {
		return action{}, pending
	}
	first := action{pod: outdated[0].pod, reason: v.reason(outdated[0])}
	if outdated[0].member.Role == "leader" {
		for _, s := range v.servers {
			if !s.pod.Outdated {
				first.successor = s.member
			}
		}
	}
	return first, ""
}

// isNeeded reports whether the majority depends on a server that is unhealthy but votes.
func (v view) isNeeded(s server) bool {
	if !s.member.votes() || s.member.Gossip != "alive" || len(v.servers) == 1 {
		return false
	}
	healthy := 0
	for _, other := range v.servers {
		if !other.isDown() && other.pod.Ready && !other.pod.Deleting {
			healthy++
		}
	}
	return healthy < v.status.Voters/2+1
}

// updateDownSince returns since when each outdated server is down.
func (v view) updateDownSince(before map[string]time.Time) map[string]time.Time {
	now := make(map[string]time.Time)
	for _, s := range v.outdated() {
		if s.isDown() {
			now[s.pod.UID] = cmp.Or(before[s.pod.UID], time.Now())
		}
	}
	return now
}
