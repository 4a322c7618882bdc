// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// Agents are the Consul client agents in pods of other add-ons.
type Agents interface {
	// Agents lists those that run.
	Agents(ctx context.Context) ([]Agent, error)
	// Refresh makes the kubelet update the pod's mounted ConfigMaps and Secrets soon.
	// It doesn't wait.
	Refresh(ctx context.Context, a Agent, why string) error
}

// Agent is a client agent; its API is plain HTTP on Port inside the pod.
type Agent struct {
	Namespace, Pod string
	Port           int
}

func (a Agent) String() string { return a.Namespace + "/" + a.Pod }

// CAMeta is the key of CAMark in an agent's node_meta. The agent's configuration is in the
// same ConfigMap as the CA and is reloaded after it, so the value shows which CA the agent
// has loaded.
const CAMeta = "clusterup_ca"

// CAMark identifies a CA bundle by the first twelve digits of its SHA-256.
func CAMark(bundle string) string {
	sum := sha256.Sum256([]byte(bundle))
	return hex.EncodeToString(sum[:6])
}

// agentsStep makes client agents load a CA that was rotated. They need no restart.
type agentsStep struct{ *Cluster }

func (a agentsStep) Plan(ctx context.Context) (converge.Plan, error) {
	s, err := a.session(ctx)
	if err != nil {
		return converge.Plan{}, err
	}
	late, silent, err := s.lateAgents(ctx)
	if err != nil {
		return planLater(ctx, err, BootstrapStep)
	}
	plan := converge.Plan{Notices: silent, Do: a.apply}
	for _, l := range late {
		plan.Changes = append(plan.Changes, converge.Change{
			Subject: converge.Ref{Name: "Consul agent of pod " + l.String()}, Action: converge.Run, Note: "reload, to load the new CA",
			Fields: []converge.Field{{Path: "node_meta." + CAMeta, Old: l.loaded, New: CAMark(s.ca)}},
		})
	}
	return plan, nil
}

// apply reloads each agent until it has loaded the CA.
func (a agentsStep) apply(ctx context.Context) error {
	s, err := a.session(ctx)
	if err != nil {
		return err
	}
	late, _, err := s.lateAgents(ctx)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, l := range late {
		group.Go(func() error {
			if err := a.cfg.Agents.Refresh(ctx, l.Agent, CAMark(s.ca)); err != nil {
				return err
			}
			what := "the Consul agent of pod " + l.String() + " to load the CA"
			return converge.Until(ctx, what, a.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
				if _, err := s.callAgent(ctx, l.Agent, http.MethodPut, "/v1/agent/reload"); err != nil {
					return false, "", err
				}
				loaded, err := s.loadedCA(ctx, l.Agent)
				return loaded == CAMark(s.ca), "its pod does not have it yet", err
			})
		})
	}
	return group.Wait()
}

// lateAgent has not loaded the current CA bundle.
type lateAgent struct {
	Agent
	loaded string // mark of the bundle that it has
}

// lateAgents returns the agents that haven't loaded the current CA bundle. While two CAs are
// trusted, that includes agents that don't answer: servers must not use certificates of
// the new CA before all agents know it. Otherwise those are only named in silent.
func (s *session) lateAgents(ctx context.Context) (late []lateAgent, silent []string, err error) {
	number, older := s.tokens.Generation(caToken)
	if number < 2 || s.cluster.cfg.Agents == nil {
		return nil, nil, nil
	}
	agents, err := s.cluster.cfg.Agents.Agents(ctx)
	if err != nil {
		return nil, nil, err
	}
	loaded, errs := make([]string, len(agents)), make([]error, len(agents))
	var group errgroup.Group
	group.SetLimit(parallel)
	for i, a := range agents {
		group.Go(func() error {
			loaded[i], errs[i] = s.loadedCA(ctx, a)
			return nil
		})
	}
	_ = group.Wait() // the errors are in errs
	for i, a := range agents {
		switch {
		case errs[i] != nil && len(older) == 0:
			silent = append(silent, fmt.Sprintf("the Consul agent of pod %s does not answer, so which CA it has loaded is not known", a))
		case errs[i] != nil:
			late = append(late, lateAgent{a, "(it does not answer)"})
		case loaded[i] != CAMark(s.ca):
			late = append(late, lateAgent{a, loaded[i]})
		}
	}
	return late, silent, ctx.Err()
}

// loadedCA returns the mark of the CA that an agent has loaded; "" if there is none.
func (s *session) loadedCA(ctx context.Context, a Agent) (string, error) {
	var self struct{ Meta map[string]string }
	text, err := s.callAgent(ctx, a, http.MethodGet, "/v1/agent/self")
	if err == nil {
		err = json.Unmarshal(text, &self)
	}
	return self.Meta[CAMeta], err
}

// agentTimeout is for a call to an agent, which has a server verify the token.
const agentTimeout = 10 * time.Second

// callAgent calls the API of an agent in a pod. The pod could read the token, so it isn't
// the management token.
func (s *session) callAgent(ctx context.Context, a Agent, method, path string) (answer []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+a.Pod+path, nil)
	if err != nil {
		return nil, err
	}
	token, _ := s.tokens.Secret(agentsToken)
	request.Header.Set("X-Consul-Token", token.RevealString())
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return s.cluster.cfg.Dialer.Dial(ctx, a.Namespace, a.Pod, a.Port)
	}
	client := &http.Client{Timeout: agentTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: dial}}
	response, err := client.Do(request)
	if err != nil {
		return nil, brief(err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, err = io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("it answers %s: %.200s", response.Status, answer)
	}
	return answer, err
}

const (
	// agentLabel is in the pod template of workloads with a client agent; its value is
	// the port of the agent's HTTP API.
	agentLabel = "clusterup.dev/consul-agent"
	// agentAnnotation is written to a pod so that the kubelet syncs it.
	agentAnnotation = "clusterup.dev/consul-ca"
)

// releaseAgents finds client agents by the workloads of the release. Their pods' labels
// wouldn't do: anyone who may create a pod could have Consul's token sent to it.
type releaseAgents struct {
	hook.Environment
	release func(ctx context.Context) ([]release.Part, error)
}

// Agents lists those that run.
func (r releaseAgents) Agents(ctx context.Context) ([]Agent, error) {
	cluster, err := r.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	parts, err := r.release(ctx)
	if err != nil {
		return nil, err
	}
	agents := []Agent{}
	for _, w := range agentWorkloads(parts) {
		pods, err := cluster.Pods(ctx, w.namespace, w.selector)
		if err != nil {
			return nil, err
		}
		for _, p := range pods {
			if p.Running && !p.Deleting {
				agents = append(agents, Agent{Namespace: w.namespace, Pod: p.Name, Port: w.port})
			}
		}
	}
	return agents, nil
}

type agentWorkload struct {
	namespace, selector string
	port                int
}

func agentWorkloads(parts []release.Part) []agentWorkload {
	all := []agentWorkload{}
	for _, part := range parts {
		for _, o := range part.Objects {
			label, _, _ := unstructured.NestedString(o.Object, "spec", "template", "metadata", "labels", agentLabel)
			match, _, _ := unstructured.NestedStringMap(o.Object, "spec", "selector", "matchLabels")
			port, err := strconv.Atoi(label)
			if err == nil && o.GetNamespace() != "" && len(match) > 0 {
				all = append(all, agentWorkload{o.GetNamespace(), labels.Set(match).String(), port})
			}
		}
	}
	return all
}

// Refresh annotates the pod, which makes the kubelet sync it.
func (r releaseAgents) Refresh(ctx context.Context, agent Agent, why string) error {
	cluster, err := r.Cluster(ctx)
	if err != nil {
		return err
	}
	pod := kube.Ref{APIVersion: "v1", Kind: "Pod", Namespace: agent.Namespace, Name: agent.Pod}
	return cluster.Edit(ctx, pod, "", map[string]any{"metadata": map[string]any{"annotations": map[string]string{agentAnnotation: why}}})
}
