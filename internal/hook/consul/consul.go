// SPDX-License-Identifier: Apache-2.0

// Package consul manages the Consul of the add-on consul: it bootstraps the ACLs, creates
// the policies and tokens that add-ons request, restarts outdated servers one at a time,
// rotates secrets, and takes and restores snapshots.
package consul

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/snapshot"
	"clusterup.dev/clusterup/internal/status"
)

// Tokens of the add-on consul.
const (
	owner          = "consul"
	caToken        = owner + "/ca"
	serverToken    = owner + "/server" // the certificate of the servers
	gossipToken    = owner + "/gossip"
	bootstrapToken = owner + "/bootstrap"
	agentsToken    = owner + "/agents" // for calls to agents in pods of other add-ons, which could read it
)

// Dialer connects to a port of a pod. Before there is a cluster, the error wraps
// converge.ErrNotYet.
type Dialer interface {
	Dial(ctx context.Context, namespace, pod string, port int) (net.Conn, error)
}

// Tokens are the environment's tokens by id, such as "consul/ca".
type Tokens interface {
	Secret(id string) (secret.Value, bool)
	Public(id string) (string, bool)
	// Generation returns the number of the newest generation, from 1, and those of older
	// ones that may still be in use.
	Generation(id string) (number int, older []int)
}

// Config describes the servers and how to reach them.
type Config struct {
	Dialer Dialer
	// Tokens returns an error that wraps converge.ErrNotYet before they exist.
	Tokens func(context.Context) (Tokens, error)
	// Older reads the older generations of a token, newest first; nil means that nothing
	// was rotated.
	Older func(ctx context.Context, id string) ([]secret.Generation, error)
	// Release returns the objects of all add-ons, whose pods may run client agents.
	Release func(ctx context.Context) ([]release.Part, error)
	// Agents are the client agents; nil means that there are none.
	Agents Agents
	Pods   hook.Pods // of the servers
	// Requests are those of all add-ons, consul's own among them.
	Requests []Request
	Skipped  hook.Skipped
	// Reviewer returns what the auth method kubernetes needs; nil means that there is no
	// auth method. Before Kubernetes has created the token, the error wraps
	// converge.ErrNotYet.
	Reviewer func(context.Context) (Reviewer, error)
	// LoginTTL is how long a token from a login is valid; 0 means until the logout.
	LoginTTL time.Duration
	// Snapshots are those of this Consul. NotScheduled says why no snapshots are scheduled;
	// "" if they can be.
	Snapshots    *snapshot.Store
	NotScheduled string

	Token       string        // id of the token for all calls; default "consul/bootstrap"
	Namespace   string        // default "consul"
	StatefulSet string        // default "consul-server"; its pods are the servers
	Servers     int           // default 3
	Datacenter  string        // default "dc1"
	Timeout     time.Duration // of each wait; default five minutes
}

// Cluster is the Consul of one environment. It keeps connections open, and is safe for
// concurrent use.
type Cluster struct {
	cfg  Config
	want desired

	mu      sync.Mutex
	clients *clients // of the last session; nil if there was none
}

// New checks cfg. It connects to nothing.
func New(cfg Config) (*Cluster, error) {
	want, err := combine(cfg.Requests)
	if err != nil {
		return nil, err
	}
	cfg.Token = cmp.Or(cfg.Token, bootstrapToken)
	cfg.Namespace = cmp.Or(cfg.Namespace, "consul")
	cfg.StatefulSet = cmp.Or(cfg.StatefulSet, "consul-server")
	cfg.Servers = cmp.Or(cfg.Servers, 3)
	cfg.Datacenter = cmp.Or(cfg.Datacenter, "dc1")
	cfg.Timeout = cmp.Or(cfg.Timeout, 5*time.Minute)
	return &Cluster{cfg: cfg, want: want}, nil
}

// Names of the steps.
const (
	PodsStep      = "consul/pods"
	BootstrapStep = "consul/bootstrap"
	ACLStep       = "consul/acl"
	GossipStep    = "consul/gossip"
	RolloutStep   = "consul/rollout"
	QuorumStep    = "consul/quorum"
	RevokeStep    = "consul/revoke"
	AgentsStep    = "consul/agents"
	RetireStep    = "consul/retire"
)

// Steps returns the steps of the hook consul.quorum. The rollout comes before the wait for
// the quorum, because an unhealthy server may need its new configuration.
func (c *Cluster) Steps() []converge.Step {
	pods := []string{hook.Workloads, PodsStep}
	return []converge.Step{
		hook.ReplaceStopped(PodsStep, c.cfg.Pods, c.cfg.Timeout),
		{Name: BootstrapStep, After: []string{PodsStep}, Follows: pods, Plan: bootstrapStep{c}.Plan},
		{Name: ACLStep, After: []string{BootstrapStep}, Plan: aclStep{c, BootstrapStep, (*session).compare}.Plan},
		{Name: RolloutStep, After: []string{BootstrapStep, ACLStep}, Follows: pods, Plan: rolloutStep{c}.Plan},
		{Name: QuorumStep, After: []string{BootstrapStep, RolloutStep}, Plan: quorumStep{c}.Plan},
		// A failed server would miss the new key.
		{Name: GossipStep, After: []string{QuorumStep}, Follows: []string{hook.Workloads, QuorumStep}, Plan: gossipStep{c}.Plan},
	}
}

// Lastly returns the steps that run after all add-ons are applied: agents load a new CA,
// and unused gossip keys are deleted.
func (c *Cluster) Lastly() []converge.Step {
	return []converge.Step{
		{Name: AgentsStep, Follows: []string{hook.Workloads}, Plan: agentsStep{c}.Plan},
		{Name: RetireStep, Plan: retireStep{c}.Plan},
	}
}

// Revoke returns consul/revoke for some grants: see hook.Hook.
func (c *Cluster) Revoke(picks func(hook.Grant) bool) converge.Step {
	differ := func(s *session, _ context.Context, live *acls, tokens []token) ([]edit, error) {
		return s.leftovers(live, tokens, picks), nil
	}
	return converge.Step{Name: RevokeStep, Plan: aclStep{c, ACLStep, differ}.Plan}
}

// Close closes idle connections. The Cluster can still be used.
func (c *Cluster) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.clients != nil {
		c.clients.web.CloseIdleConnections()
		c.clients = nil
	}
}

func (c *Cluster) server(i int) string { return fmt.Sprintf("%s-%d", c.cfg.StatefulSet, i) }

// Open returns the hook consul.quorum of an add-on, and the Consul that it manages. It
// connects to nothing. cfg has what the add-on doesn't say: requests, tokens and snapshots.
func Open(env hook.Environment, a *addon.Addon, call addon.Hook, cfg Config) (*hook.Hook, *Cluster, error) {
	cfg.Dialer, cfg.Timeout = env, time.Duration(a.Ready.Timeout)
	cfg.Namespace, cfg.StatefulSet, cfg.Datacenter = call.Text("namespace"), call.Text("statefulSet"), call.Text("datacenter")
	cfg.Servers, _ = call.With["servers"].(int)
	cfg.Agents = releaseAgents{env, cfg.Release}
	cfg.Pods = hook.StatefulSet{Environment: env, Namespace: cfg.Namespace, Set: cfg.StatefulSet}
	cfg.Reviewer = func(ctx context.Context) (Reviewer, error) { return readReviewer(ctx, env, cfg.Namespace) }
	var err error
	if cfg.LoginTTL, err = ParseLoginTTL(call); err != nil {
		return nil, nil, err
	}
	c, err := New(cfg)
	if err != nil {
		return nil, nil, err
	}
	layer := func(ctx context.Context) []status.Layer { return []status.Layer{c.layer(ctx, env, a.Name)} }
	return &hook.Hook{Steps: c.Steps(), Last: c.Lastly(), Revoke: c.Revoke, Status: layer, Close: c.Close}, c, nil
}

// ParseLoginTTL returns the hook's argument loginTTL. It refuses what Consul would refuse.
func ParseLoginTTL(call addon.Hook) (time.Duration, error) {
	const shortest, longest = time.Minute, 24 * time.Hour
	ttl, err := time.ParseDuration(cmp.Or(call.Text("loginTTL"), "0"))
	if err == nil && ttl != 0 && (ttl < shortest || ttl > longest) {
		err = fmt.Errorf("a token from a login cannot live for %s: Consul takes %s to %s, or 0 for no end", ttl, shortest, longest)
	}
	return ttl, err
}

// reviewerSecret holds the token with which Consul has Kubernetes review the tokens of
// pods that log in. Kubernetes fills it.
const reviewerSecret = "consul-auth"

func readReviewer(ctx context.Context, env hook.Environment, namespace string) (Reviewer, error) {
	cluster, err := env.Cluster(ctx)
	if err != nil {
		return Reviewer{}, err
	}
	ref := kube.Ref{APIVersion: "v1", Kind: "Secret", Namespace: namespace, Name: reviewerSecret}
	live, err := cluster.Get(ctx, ref)
	switch {
	case err != nil:
		return Reviewer{}, err
	case live == nil || len(hook.SecretData(live, "token")) == 0 || len(hook.SecretData(live, "ca.crt")) == 0:
		return Reviewer{}, fmt.Errorf("%s, which Kubernetes fills with a token: %w", ref, converge.ErrNotYet)
	}
	return Reviewer{CACert: string(hook.SecretData(live, "ca.crt")), JWT: secret.NewValue(hook.SecretData(live, "token"))}, nil
}

// layer describes Consul for `clusterup status`.
func (c *Cluster) layer(ctx context.Context, env hook.Environment, name string) status.Layer {
	s, err := c.Status(ctx)
	if err != nil {
		return status.Failed(name, err)
	}
	pods, _ := c.pods(ctx) // without them, the rest is still useful
	outdated := []string{}
	for _, name := range slices.Sorted(maps.Keys(pods)) {
		if awaitsRestart(pods[name]) {
			outdated = append(outdated, name)
		}
	}
	row := status.Layer{Name: name, Consul: s.Facts(outdated)}
	row.Summary = fmt.Sprintf("leader %s, %s, %d may fail", s.Leader, status.Plural(s.Voters, "voter"), s.FailureTolerance)
	if s.Leader == "" {
		row.Summary = "no leader, " + status.Plural(s.Voters, "voter")
	}
	details := []string{}
	for _, server := range row.Consul.NotReady {
		details = append(details, server.Name+": "+server.Reason)
	}
	if len(outdated) > 0 {
		details = append(details, strings.Join(outdated, ", ")+" to be restarted: new revision")
	}
	snapshots, taken, missing := c.describeSnapshots(ctx, env)
	row.Consul.LastSnapshot, row.Consul.SnapshotMissing = taken, missing
	row.Healthy = s.Whole() && !missing
	row.Detail = strings.Join(slices.Concat(details, sharedNodes(pods), snapshots), "; ")
	return row
}

// describeSnapshots returns when the last snapshot was taken, and whether a scheduled one
// is missing. It reads the schedule first: a job that ends meanwhile isn't reported.
func (c *Cluster) describeSnapshots(ctx context.Context, env hook.Environment) (notes []string, taken time.Time, missing bool) {
	var job *unstructured.Unstructured
	if cluster, err := env.Cluster(ctx); err == nil { // an unreachable cluster has its own row
		if job, err = cluster.Get(ctx, kube.Ref{APIVersion: "batch/v1", Kind: "CronJob", Namespace: c.cfg.Namespace, Name: "consul-snapshot"}); err != nil {
			notes, missing = append(notes, "the snapshot job: "+err.Error()), true
		}
	}
	taken, err := c.cfg.Snapshots.LastTaken(ctx)
	notes = append(notes, snapshot.DescribeLast(taken, err))
	if c.cfg.NotScheduled != "" {
		notes = append(notes, c.cfg.NotScheduled)
	}
	if due := missedSnapshot(job, taken); err == nil && !due.IsZero() {
		notes, missing = append(notes, fmt.Sprintf("the snapshot that was due %s ago is missing: see `kubectl -n %s get jobs`", snapshot.Age(due), c.cfg.Namespace)), true
	}
	return notes, taken, missing
}

// maxClockSkew is how far the clocks of two machines may differ.
const maxClockSkew = time.Minute

// missedSnapshot returns when the last scheduled snapshot was due, if it wasn't taken and
// no job is taking it; zero otherwise.
func missedSnapshot(cronJob *unstructured.Unstructured, lastTaken time.Time) time.Time {
	if cronJob == nil {
		return time.Time{}
	}
	text, _, _ := unstructured.NestedString(cronJob.Object, "status", "lastScheduleTime")
	due, err := time.Parse(time.RFC3339, text)
	active, _, _ := unstructured.NestedSlice(cronJob.Object, "status", "active")
	if err != nil || len(active) > 0 || lastTaken.After(due.Add(-maxClockSkew)) {
		return time.Time{}
	}
	return due
}
