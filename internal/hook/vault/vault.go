// SPDX-License-Identifier: Apache-2.0

// Package vault initialises, unseals and configures a Vault that runs as a StatefulSet, and
// does what the holders of its key shares ask for. Package custody stores the key shares.
package vault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"sync"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/snapshot"
)

// Cluster reaches the pods of Vault's StatefulSet, and the ServiceAccounts beside them.
type Cluster interface {
	hook.Pods
	// Dial connects to Vault's port of a pod.
	Dial(ctx context.Context, pod string) (net.Conn, error)
	// Token creates a short-lived token of a ServiceAccount.
	Token(ctx context.Context, serviceAccount string, audiences []string, ttl time.Duration) (secret.Value, error)
}

// Config describes a Vault. Open sets Cluster, CA, Files, Namespace and Timeout.
type Config struct {
	Settings  Settings
	Holders   []custody.Holder // in the order of Settings.Holders
	Senders   []custody.Sender // that deliver key shares; the bucket has them in any case
	Custodian string           // the operator whose shares every run can decrypt; "" for none
	// Escrow stores what an init returns.
	Escrow func(ctx context.Context) (*custody.Escrow, error)
	// CheckLock fails when the run has lost its lock. It is called before what can't be undone.
	CheckLock func(ctx context.Context) error
	Authority Authority       // issues the intermediates of pki engines
	Requests  []Request       // of all add-ons; CheckRequests has passed them
	Skipped   hook.Skipped    // add-ons whose requests stay as they are
	Snapshots *snapshot.Store // of a Vault on raft

	Cluster   Cluster
	CA        func(ctx context.Context) ([]byte, error) // of Vault's certificate, in PEM; may answer converge.ErrNotYet
	Files     fs.FS                                     // the add-on's folder: files/policies/<name>.hcl are policies
	Namespace string
	Reviewer  Reviewer      // zero: the cluster that Vault runs in
	Timeout   time.Duration // of each wait; zero is five minutes
}

// Reviewer is the Kubernetes API server that Vault has tokens of pods reviewed by.
type Reviewer struct {
	Host string // "https://..."
	CA   string // PEM; empty: the one in Vault's own pod
}

// Vault is one highly available Vault.
type Vault struct {
	cfg Config

	mu      sync.Mutex
	clients map[string]*client // by pod UID; the map itself is never changed

	revoking sync.Mutex // several steps rewrite the list in ObjectsPolicy
}

// ServerName is the name in Vault's certificate that every connection verifies.
const ServerName = "vault.vault.svc"

// New returns a Vault without connecting to it.
func New(cfg Config) *Vault {
	cfg.Timeout = cmp.Or(cfg.Timeout, 5*time.Minute)
	return &Vault{cfg: cfg}
}

// Steps returns vault/pods, vault/init, vault/unseal, vault/rollout and vault/configure.
// Each depends on the one before it.
func (v *Vault) Steps() []converge.Step {
	pods := []string{hook.Workloads, "vault/pods", InitStep}
	return []converge.Step{
		hook.ReplaceStopped("vault/pods", v.cfg.Cluster, v.cfg.Timeout),
		{Name: InitStep, After: []string{"vault/pods"}, Plan: initStep{v}.Plan, PlanDestroy: initStep{v}.PlanDestroy},
		{Name: UnsealStep, After: []string{InitStep}, Follows: pods, Plan: unsealStep{v}.Plan},
		{Name: "vault/rollout", After: []string{UnsealStep}, Follows: pods, Plan: rolloutStep{v}.Plan},
		{Name: ConfigureStep, After: []string{"vault/rollout"}, Plan: configureStep{v}.Plan},
	}
}

// deliverStep returns vault/deliver, which no step depends on.
func (v *Vault) deliverStep() converge.Step {
	return converge.Step{Name: "vault/deliver", After: []string{InitStep}, Plan: deliverStep{v}.Plan}
}

// revokeStep returns vault/revoke for some grants: see hook.Hook.
func (v *Vault) revokeStep(picks func(hook.Grant) bool) converge.Step {
	return converge.Step{Name: "vault/revoke", Plan: revokeStep{v, picks}.Plan}
}

// Close ends the connections.
func (v *Vault) Close() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, c := range v.clients {
		c.close()
	}
	v.clients = nil
}

// journal reads how far the init got.
func (v *Vault) journal(ctx context.Context) (*custody.Escrow, custody.Journal, error) {
	escrow, err := v.cfg.Escrow(ctx)
	if err != nil {
		return nil, custody.Journal{}, err
	}
	j, err := escrow.Read(ctx)
	return escrow, j, err
}

var errNoShares = errors.New("no key shares of Vault are distributed yet")

// distributed is journal for a Vault whose key shares are stored for their holders.
func (v *Vault) distributed(ctx context.Context) (*custody.Escrow, custody.Journal, error) {
	escrow, j, err := v.journal(ctx)
	if err == nil && !j.IsDistributed() {
		err = hint.With(errNoShares, "`clusterup create ENV` initialises Vault, or continues an interrupted run")
	}
	return escrow, j, err
}

// checkLock is called right before a request that can't be undone. What follows ignores the
// end of ctx.
func (v *Vault) checkLock(ctx context.Context, what string) error {
	if err := v.cfg.CheckLock(ctx); err != nil {
		return fmt.Errorf("before %s: %w", what, err)
	}
	return context.Cause(ctx)
}
