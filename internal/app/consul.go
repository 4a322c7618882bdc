// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/hook/consul"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/snapshot"
)

// ConsulReport is for the commands, which import only this package.
type ConsulReport = consul.Report

// Tokens of the add-on consul.
const (
	consulCA        = consulOwner + "/ca"
	consulGossip    = consulOwner + "/gossip"
	consulBootstrap = consulOwner + "/bootstrap"
)

// checkConsul checks the values of the add-on that its schema can't check.
func checkConsul(a *App, c chosen, call addon.Hook) error {
	requests, err := requestsTo(a, consulOwner, consul.ReadRequest)
	if err != nil {
		return err
	}
	if _, err := consul.ParseLoginTTL(call); err != nil {
		return a.env.Errorf(a.valuePath(c, []any{"loginTTL"}), "loginTTL: %w", err)
	}
	if _, _, err := consul.Open(hook.Environment{}, c.Addon, call, consul.Config{Requests: requests}); err != nil {
		return err
	}
	if n, ok := call.With["servers"].(int); ok && !a.env.Spec.Development && (n < 3 || n%2 == 0) {
		return hint.With(a.env.Errorf(a.valuePath(c, []any{"replicas"}), "%d Consul servers have no quorum that survives the loss of one", n),
			"use 3 or 5; fewer only with `development: true`")
	}
	return nil
}

func openConsulHook(s *Session, c chosen, call addon.Hook) (*hook.Hook, error) {
	requests, err := requestsTo(s.App, consulOwner, consul.ReadRequest)
	if err != nil {
		return nil, err
	}
	config := consul.Config{Requests: requests, Tokens: s.consulTokens, Older: s.olderTokens, Release: s.parts, Snapshots: s.consulSnapshots()}
	config.Skipped = s.skipsAddon
	if s.server != nil && !s.servesPods() {
		config.NotScheduled = noScheduledSnapshots
	}
	h, cluster, err := consul.Open(s.hookEnvironment(), c.Addon, call, config)
	s.consul = cluster
	return h, err
}

// consulTokens returns the environment's tokens. Those that Consul starts with have to
// exist; missing ones of other add-ons have sample values, which Consul doesn't know.
func (s *Session) consulTokens(ctx context.Context) (consul.Tokens, error) {
	tokens, err := s.existingTokens(ctx)
	if err != nil {
		return nil, err
	}
	for _, id := range []string{consulCA, consulGossip, consulBootstrap, consulOwner + "/server"} {
		if _, ok := tokens.Secret(id); !ok {
			return nil, fmt.Errorf("token %s: %w", id, converge.ErrNotYet)
		}
	}
	return tokens.sampled, nil
}

// olderTokens reads the older generations of a token.
func (s *Session) olderTokens(ctx context.Context, id string) ([]secret.Generation, error) {
	for _, spec := range s.specs {
		if spec.ID() == id {
			return s.keeper.Older(ctx, spec)
		}
	}
	return nil, nil
}

// Consul returns the environment's Consul.
func (s *Session) Consul() (*consul.Cluster, error) {
	if s.consul == nil {
		return nil, hint.With(fmt.Errorf("%s has no Consul", s.Name()), "add {name: consul} to spec.addons (%s)", s.env.At("spec", "addons"))
	}
	return s.consul, nil
}

// ConsulStatus reads the state of every server of the environment's Consul.
func (s *Session) ConsulStatus(ctx context.Context) (ConsulReport, error) {
	cluster, err := s.Consul()
	if err != nil {
		return ConsulReport{}, err
	}
	report, err := cluster.Report(ctx)
	if errors.Is(err, converge.ErrNotYet) {
		return report, hint.With(fmt.Errorf("%s has no Consul yet: %w", s.Name(), err), "create it with `clusterup create %s`", s.Name())
	}
	return report, err
}

// ConsulToken is a management token for one command.
type ConsulToken struct {
	address string
	value   secret.Value
}

// Variables are for the environment of a program that uses Consul. They replace those of a shell with access by TLS.
func (t ConsulToken) Variables() []string {
	return []string{
		"CONSUL_HTTP_ADDR=" + t.address, "CONSUL_HTTP_SSL=false", "CONSUL_CACERT=", "CONSUL_TLS_SERVER_NAME=", "CONSUL_HTTP_TOKEN_FILE=", "CONSUL_HTTP_TOKEN=" + t.value.RevealString(),
	}
}

// WithConsulToken calls use with a management token and a forwarded port, and deletes the token.
func (s *Session) WithConsulToken(ctx context.Context, ttl time.Duration, use func(context.Context, ConsulToken) error) error {
	cluster, err := s.Consul()
	if err != nil {
		return err
	}
	forward, err := s.Forward(ctx, consulOwner, func(err error) { converge.Progress(ctx, "%v", err) })
	if err != nil {
		return err
	}
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	go func() { _ = forward.Serve(serving) }() // a client says why it fails
	return cluster.WithManagementToken(ctx, ttl, func(ctx context.Context, token secret.Value) error {
		return use(ctx, ConsulToken{address: forward.URL(), value: token})
	})
}

func (s *Session) consulSnapshots() *snapshot.Store {
	return s.snapshotStore("Consul", consul.SnapshotFolder)
}

// Snapshots lists the snapshots of Consul, the newest first.
func (s *Session) Snapshots(ctx context.Context) ([]SnapshotEntry, error) {
	return s.consulSnapshots().List(ctx)
}

// TakeSnapshot takes a snapshot of Consul, encrypted to the operators.
func (s *Session) TakeSnapshot(ctx context.Context) (Snapshot, error) {
	return s.takeSnapshot(ctx, snapshot.Manual)
}

func (s *Session) takeSnapshot(ctx context.Context, trigger string) (Snapshot, error) {
	cluster, err := s.Consul()
	if err != nil {
		return Snapshot{}, err
	}
	return cluster.SaveSnapshot(ctx, s.consulSnapshots(), trigger, s.operators())
}

// SnapshotJob runs in the cluster on a schedule. It takes a snapshot of Consul, and
// deletes the oldest scheduled ones.
func SnapshotJob(ctx context.Context, settingsFile string) (Snapshot, []string, error) {
	return consul.RunSnapshotJob(ctx, settingsFile)
}
