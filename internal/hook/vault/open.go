// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"context"
	"net"
	"time"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/status"
)

// The add-on's StatefulSet, and the port of its pods.
const (
	StatefulSet = "vault"
	Port        = 8200
)

// Open returns the hook vault.ready of an add-on, and its Vault for the commands of key holders.
// The caller sets the first part of cfg.
func Open(env hook.Environment, a *addon.Addon, cfg Config) (*hook.Hook, *Vault) {
	cfg.Cluster = pods{hook.StatefulSet{Environment: env, Namespace: a.Namespace, Set: StatefulSet}}
	cfg.CA = func(ctx context.Context) ([]byte, error) { return env.Public(ctx, a.Name+"/ca") }
	cfg.Files, cfg.Namespace, cfg.Timeout = a.Files(), a.Namespace, time.Duration(a.Ready.Timeout)
	v := New(cfg)
	h := &hook.Hook{
		Steps: v.Steps(), Revoke: v.revokeStep, Close: v.Close,
		Status: func(ctx context.Context) []status.Layer { return v.layers(ctx, a.Name) },
	}
	if len(cfg.Senders) > 0 {
		h.Beside = []converge.Step{v.deliverStep()}
	}
	return h, v
}

// pods are the pods of the add-on.
type pods struct{ hook.StatefulSet }

// Dial connects to Vault's port of a pod.
func (p pods) Dial(ctx context.Context, pod string) (net.Conn, error) {
	return p.Environment.Dial(ctx, p.Namespace, pod, Port)
}

// Token creates a short-lived token of a ServiceAccount.
func (p pods) Token(ctx context.Context, account string, audiences []string, ttl time.Duration) (secret.Value, error) {
	cluster, err := p.Cluster(ctx)
	if err != nil {
		return secret.Value{}, err
	}
	return cluster.TokenRequest(ctx, p.Namespace, account, audiences, ttl)
}
