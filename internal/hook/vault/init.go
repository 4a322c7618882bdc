// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// Names of steps that other packages refer to.
const (
	InitStep      = "vault/init"
	UnsealStep    = "vault/unseal"
	ConfigureStep = "vault/configure"
)

// initStep initialises Vault once and stores the key shares for their holders.
type initStep struct{ v *Vault }

// initWork is what is left of an init, as plans show it.
type initWork string

const (
	initNothing    initWork = ""
	initBegin      initWork = "init"
	initDistribute initWork = "store the key shares for their holders" // the response is stored, or on this machine
	initAdopt      initWork = "use the storage of the destroyed environment, which still exists"
)

func (s initStep) Plan(ctx context.Context) (plan converge.Plan, err error) {
	replicas, err := s.v.replicas(ctx)
	if err != nil {
		return plan, err
	}
	_, journal, err := s.v.journal(ctx)
	if err != nil {
		return plan, err
	}
	initialised, known := isInitialised(replicas)
	if !known { // the journal is the best guess
		initialised = journal.HasShares() && journal.State != custody.Destroyed
	}
	work, err := s.v.remaining(initialised, journal)
	if err != nil && known {
		return plan, err
	}
	if initialised && journal.HasShares() {
		if err := cmp.Or(s.v.checkHolders(journal), s.v.checkStorage(replicas)); err != nil {
			return plan, err
		}
	}
	plan.Do = func(ctx context.Context) error { return s.apply(ctx, work) }
	change := converge.Change{Subject: converge.Ref{Name: "Vault"}, Action: converge.Run, Note: string(work)}
	switch {
	case !known && work == initNothing:
		change.Action, change.Note = converge.Wait, "no replica answers yet"
	case work == initNothing:
		return plan, nil
	case work == initBegin:
		keys, _ := s.v.cfg.Settings.keys()
		change.Note = fmt.Sprintf("init: %s to %s", keys, s.v.Distribution())
	}
	plan.Changes = []converge.Change{change}
	return plan, nil
}

// remaining compares Vault's state with the journal. Its errors are situations in which
// only a person can decide.
func (v *Vault) remaining(initialised bool, j custody.Journal) (initWork, error) {
	switch {
	case initialised && !j.Exists():
		return "", hint.With(ErrForeign, "another administrator initialised it, or `store` names another bucket; clusterup doesn't take over a Vault whose key shares it doesn't have")
	case initialised && !j.HasShares():
		return "", lostError(j)
	case initialised && !j.IsDistributed():
		return initDistribute, nil
	case initialised && j.State == custody.Destroyed:
		return initAdopt, nil
	case initialised:
		return initNothing, nil
	case !j.HasShares() || j.State == custody.Destroyed:
		return initBegin, nil
	}
	return "", hint.With(fmt.Errorf("%w: init %s got as far as %q, so its storage was lost or is another one", ErrGone, j.ID, j.State),
		"check that storage.type is what it was; restore Consul's data, or on raft the volumes, and run again; if the volumes are lost, `clusterup vault restore ENV` puts the last snapshot into this empty Vault; "+
			"without one, destroy the environment and create it again: the key shares stay in the bucket")
}

// Situations in which a run stops. Nothing is deleted.
var (
	ErrForeign = errors.New("vault is initialised, and the bucket knows nothing of it")
	ErrLost    = errors.New("vault is initialised, and its key shares were never stored")
	ErrOthers  = errors.New("another run or administrator initialised Vault while this run was about to")
	ErrGone    = errors.New("vault says that it was never initialised, and its key shares are in the bucket")
	ErrHolders = errors.New("the holders or the threshold are not those that Vault's key shares were made for")
)

func lostError(j custody.Journal) error {
	return hint.With(fmt.Errorf("%w: a run was interrupted between sending init %s and storing the response, so unless another administrator initialised it, this Vault can never be unsealed, and it holds no data", ErrLost, j.ID),
		"first run create again where %s ran it, as the same user: that machine may have the encrypted shares; if it says this, too, empty Vault's storage as docs/vault.md says under \"An init without shares\"", j.Operator)
}

// checkHolders refuses holders and a threshold that only a rekey puts into effect.
func (v *Vault) checkHolders(j custody.Journal) error {
	settings := v.cfg.Settings
	isCurrent := func(set custody.Journal) bool {
		return maps.Equal(settings.holderShares(), set.Shares) && settings.Threshold == set.Threshold
	}
	set := j.Current()
	if pending, isPending := j.Pending(); isCurrent(set) || isPending && isCurrent(pending) {
		return nil
	}
	return hint.With(fmt.Errorf("%w: %s", ErrHolders, settings.describe(set.Shares, set.Threshold)),
		"`clusterup vault rekey ENV` distributes new shares to the holders that the environment names now; or write these into it")
}

func (s initStep) apply(ctx context.Context, planned initWork) error {
	first, initialised, err := s.v.first(ctx)
	if err != nil {
		return err
	}
	escrow, journal, err := s.v.journal(ctx)
	if err != nil {
		return err
	}
	work, err := s.v.remaining(initialised, journal)
	if err != nil {
		return err
	}
	if isGuess := planned == initBegin && work == initAdopt; work != planned && !isGuess { // while no replica answered
		return fmt.Errorf("the init of Vault: %w", converge.ErrStale)
	}
	switch work {
	case initBegin:
		return s.v.initialise(ctx, first.peer, escrow, journal)
	case initDistribute:
		var stored *custody.Sealed
		if stored, err = escrow.Stored(ctx, journal); err == nil {
			err = escrow.Store(ctx, journal, stored) // it may only be on this machine
		}
		if err == nil {
			_, err = escrow.Distribute(ctx, journal, stored)
		}
	case initAdopt:
		_, err = escrow.Record(ctx, journal, journal.Before)
	case initNothing:
	}
	return err
}

// PlanDestroy plans to record that the environment is destroyed, so that another Vault may be initialised. The shares
// stay, because the storage may still exist. After an interrupted purge the plan is empty.
func (s initStep) PlanDestroy(ctx context.Context) (converge.Plan, error) {
	escrow, journal, err := s.v.journal(ctx)
	if errors.Is(err, store.ErrNotFound) {
		return converge.Plan{}, nil
	}
	if err != nil || !journal.Exists() || journal.State == custody.Destroyed {
		return converge.Plan{}, err
	}
	change := converge.Change{
		Subject: converge.Ref{Name: "journal of Vault"}, Action: converge.Update, Note: "another Vault may be initialised",
	}
	return converge.Plan{Changes: []converge.Change{change}, Do: func(ctx context.Context) error {
		_, err := escrow.Record(ctx, journal, custody.Destroyed)
		return err
	}}, nil
}

// first waits for vault-0, the one replica that is ever sent an init: Vault refuses a second
// one only within a process. On raft, where each replica knows its own volume only, it
// waits for all of them before it says that none is initialised.
func (v *Vault) first(ctx context.Context) (first replica, initialised bool, err error) {
	err = converge.Until(ctx, "vault-0 to answer", v.cfg.Timeout, func(ctx context.Context) (done bool, pending string, err error) {
		replicas, err := v.replicas(ctx)
		if err != nil {
			return false, "", err
		}
		initialised, _ = isInitialised(replicas)
		if away := inState(replicas, Unreachable); v.cfg.Settings.OnRaft() && !initialised && len(away) > 0 {
			return false, "", fmt.Errorf("%s has to answer too, since it could hold the data: %w", away[0].pod.Name, away[0].err)
		}
		first = replicas[0]
		return first.state != Unreachable, "", first.err
	})
	return first, initialised, err
}

// initialise sends the init and stores the response, first on this machine. From sending it until
// the bucket has it, it ignores the end of ctx, and a second Ctrl-C doesn't end the program.
func (v *Vault) initialise(ctx context.Context, c *client, escrow *custody.Escrow, was custody.Journal) error {
	keys, err := custody.NewPGPKeys(v.cfg.Holders)
	if err != nil {
		return err
	}
	journal, err := escrow.BeginInit(ctx, was, v.cfg.Holders, v.cfg.Settings.Threshold)
	if err != nil {
		return err
	}
	if err := v.checkLock(ctx, "the init"); err != nil {
		return err
	}
	uncancelled := context.WithoutCancel(ctx)
	stored := converge.Uninterruptible(ctx)
	defer stored()
	response, err := c.init(uncancelled, v.cfg.Settings.shares(), v.cfg.Settings.Threshold, keys)
	if isStatus(err, http.StatusBadRequest) && strings.Contains(err.Error(), "already initialized") {
		return hint.With(fmt.Errorf("%w: %w", ErrOthers, err),
			"if another run of clusterup did, run again when it has ended; if an administrator did, the key shares are with them: empty Vault's storage as docs/vault.md says only if they do not need it")
	}
	if err != nil {
		return hint.With(fmt.Errorf("initialising Vault: %w", err), "run again: it continues, or says what was lost")
	}
	sealed, err := escrow.Seal(journal, v.cfg.Holders, response)
	response.Wipe()
	if err != nil {
		return fmt.Errorf("%w: %w", lostError(journal), err)
	}
	where, err := escrow.Save(journal, sealed)
	if err != nil {
		where = fmt.Sprintf("the memory of this run, so do not stop it (%v)", err)
	}
	err = converge.Until(uncancelled, "the bucket to take Vault's key shares, which are encrypted in "+where, time.Hour, func(ctx context.Context) (bool, string, error) {
		err := escrow.Store(ctx, journal, sealed)
		return err == nil, "", err
	})
	if err != nil {
		return hint.With(fmt.Errorf("vault is initialised, and the bucket doesn't have its key shares, which are encrypted in %s: %w", where, err),
			"when the bucket takes objects again, run create on this machine, as this user: it stores them and continues, or says that they are lost")
	}
	stored()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	_, err = escrow.Distribute(ctx, journal, sealed)
	return err
}

// init sends the one request that can't be repeated.
func (c *client) init(ctx context.Context, shares, threshold int, keys *custody.PGPKeys) (*custody.Response, error) {
	body := map[string]any{"secret_shares": shares, "secret_threshold": threshold, "pgp_keys": keys.Public}
	if c.auto {
		body = map[string]any{"recovery_shares": shares, "recovery_threshold": threshold, "recovery_pgp_keys": keys.Public}
	}
	var out struct {
		Keys     [][]byte `json:"keys_base64"`
		Recovery [][]byte `json:"recovery_keys_base64"`
		Root     rawText  `json:"root_token"`
	}
	const timeout = 10 * time.Minute // long: without its response the key shares are lost
	if err := c.do(ctx, request{method: http.MethodPut, path: "sys/init", timeout: timeout, body: body}, &out); err != nil {
		return nil, err
	}
	response := responseOf(slices.Concat(out.Keys, out.Recovery)) // one of them is empty
	response.Root = secret.NewValue(out.Root)
	var err error
	if len(response.Shares) != shares || response.Root.IsZero() {
		err = fmt.Errorf("init returned %d of %d shares", len(response.Shares), shares)
	} else {
		_, err = keys.Decrypt(response)
	}
	if err != nil {
		response.Wipe()
	}
	return response, err
}

func responseOf(shares [][]byte) *custody.Response {
	r := &custody.Response{}
	for _, s := range shares {
		r.Shares = append(r.Shares, secret.NewValue(s))
	}
	return r
}
