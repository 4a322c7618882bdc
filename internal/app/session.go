// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/checkout"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/hook/consul"
	"clusterup.dev/clusterup/internal/hook/vault"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/localcluster"
	"clusterup.dev/clusterup/internal/neighbours"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/internal/terraform"
)

// Session is an environment with its store open. It only reads unless it holds the run
// lock. What exists only later in a run is a function: it returns converge.ErrNotYet
// before that, and remembers its first result.
type Session struct {
	*App
	mode mode
	base context.Context //nolint:containedctx // of the caller, for releasing the lock after the lease has ended

	account
	storage // the bucket and the run lock
	signing // of everything in the bucket
	keyring // of the operators
	tokenSource
	generatedValues
	releases      // what is applied
	pinnedRelease // of a rollback, applied instead
	services      // what hooks opened
	scope         // of the last plan
	history       // of runs

	checkout   *checkout.Checkout // that the last plan with changes was made from
	cluster    later[*kube.Cluster]
	terraform  *terraform.Terraform           // nil for an existing cluster
	notApplied atomic.Pointer[terraform.Plan] // of Terraform; nil if there is nothing to apply
	planning   atomic.Pointer[planning]       // what steps share while all of them are planned
}

// storage is where everything of the environment is stored.
type storage struct {
	bucket store.Bucket             // verified
	s3     *store.S3                // the same bucket without signatures, for the run lock; nil while there is no store
	config *store.Config            // of s3
	store  localcluster.StoreAccess // of the S3 server on this machine, if that is the store
	lease  *store.Lease             // the run lock; nil in a session that only reads

	unsaved sync.Map // *apply.Observed by add-on: what planning has observed, until the plan is accepted
}

// tokenSource has the tokens of the environment and its add-ons.
type tokenSource struct {
	keeper *secret.Keeper
	specs  []secret.Spec
	tokens later[*secret.Set]
	stored later[storedTokens] // the tokens that exist, while some are missing
	notSet error               // names the given tokens that the last plan lacks
}

// releases has the wanted release in its stages.
type releases struct {
	library                 later[*release.Library]
	surveyed                later[neighbours.Survey] // what rendering reads from the cluster
	previewed               later[preview]           // what is known of it while tokens are missing
	rendered                later[*release.Release]  // in memory
	renderedWithFakeSecrets later[[][]addon.Object]  // for messages that show objects
	staged                  later[*release.Release]  // read back from the bucket
}

// services are the hooks, and the servers that commands use too.
type services struct {
	hooks  map[string][]*hook.Hook // by add-on
	consul *consul.Cluster         // nil without the add-on
	vault  *vault.Vault            // nil without the add-on
}

// mode is what a session is opened for.
type mode int

const (
	reading mode = iota
	changing
	removing
)

// OpenReadOnly opens a session that only reads. An environment that doesn't exist yet has
// an empty store.
func (a *App) OpenReadOnly(ctx context.Context) (*Session, error) {
	s := &Session{App: a, mode: reading, base: ctx}
	if err := s.openStorage(ctx); err != nil {
		return s, err
	}
	return s, s.prepare()
}

// OpenLocked opens a session that may change things and takes the run lock. It creates the
// operator's identity and the store on this machine if they are missing.
func (a *App) OpenLocked(ctx context.Context) (*Session, error) {
	if a.server != nil && !localcluster.StoreExists(*a.server) {
		if group, _, _ := strings.Cut(a.options.Operation, " "); slices.Contains([]string{"consul", "vault", "release", "operator"}, group) {
			return nil, a.neverMade()
		}
		if _, err := a.lintOffline(); err != nil { // no store is created for add-ons with errors
			return nil, err
		}
	}
	if err := a.installPrograms(ctx); err != nil {
		return nil, err
	}
	return a.openLocked(ctx, changing)
}

// OpenToDestroy opens a session with the run lock that only removes. It needs neither an
// identity nor a store.
func (a *App) OpenToDestroy(ctx context.Context) (*Session, error) {
	return a.openLocked(ctx, removing)
}

func (a *App) openLocked(ctx context.Context, m mode) (*Session, error) {
	s := &Session{App: a, mode: m, base: ctx}
	if err := s.openStorage(ctx); err != nil {
		return nil, err
	}
	if s.s3 == nil {
		return s, s.prepare() // there is nothing to remove but what is on this machine
	}
	if m == changing && !s.hasStoredKey() { // a refused first run leaves no lock
		if err := s.checkKeys(ctx); err != nil {
			return nil, err
		}
	}
	lease, err := store.Acquire(ctx, s.s3, store.LockOptions{
		Operation: a.options.Operation, Wait: a.options.LockTimeout,
		Waiting: func(held *store.LockedError) {
			a.say("waiting up to %s for the run lock: %v", a.options.LockTimeout, held)
		},
		Floor: func(ctx context.Context) (int64, error) { // higher than that of the current release, also if lock.json was deleted
			current, err := s.keyless().Current(ctx)
			return current.Fence, err
		},
	})
	var locked *store.LockedError
	if errors.As(err, &locked) {
		return nil, hint.With(err, "wait for that run (--lock-timeout does), or, if it is gone, run `clusterup unlock %s`", a.Name())
	}
	if err != nil {
		return nil, err
	}
	s.lease = lease
	if err := s.begun(lease.Context()); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// begun prepares a session that has just taken the run lock.
func (s *Session) begun(ctx context.Context) error {
	if err := s.checkServer(ctx); err != nil {
		return err
	}
	err := s.verifyBucket(ctx) // again, because the last holder of the lock may have replaced the key
	if err == nil && s.mode == changing {
		err = s.prepareSigningKey(ctx)
	}
	if err != nil {
		return err
	}
	if err := s.prepare(); err != nil || s.terraform == nil {
		return err
	}
	return s.terraform.Recover(ctx, s.lease)
}

// Context ends with the context of the caller, or when the run lock is lost.
func (s *Session) Context() context.Context {
	if s.lease == nil {
		return s.base
	}
	return s.lease.Context()
}

// Close releases the run lock, also after the context has ended.
func (s *Session) Close() {
	if s.terraform != nil {
		s.terraform.RemovePlans()
	}
	for _, hooks := range s.hooks {
		for _, h := range hooks {
			if h.Close != nil {
				h.Close()
			}
		}
	}
	if s.lease != nil {
		if err := s.lockFile.write(); err != nil {
			s.say("the lock file could not be written: %v", err)
		}
		if err := s.lease.Release(context.WithoutCancel(s.base)); err != nil {
			s.say("the run lock could not be released: %v", err)
		}
	}
}
