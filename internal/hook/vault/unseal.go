// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
	"clusterup.dev/clusterup/internal/secret"
)

// unsealStep unseals every sealed replica, and waits until one is active and all others
// are standbys.
type unsealStep struct{ v *Vault }

func (s unsealStep) Plan(ctx context.Context) (plan converge.Plan, err error) {
	replicas, err := s.v.replicas(ctx)
	if err != nil {
		return plan, err
	}
	if initialised, _ := isInitialised(replicas); !initialised {
		return converge.Plan{After: InitStep}, nil
	}
	plan.Do = s.apply
	for _, r := range replicas {
		change := converge.Change{Subject: converge.Ref{Kind: "Vault", Name: r.pod.Name}, Action: converge.Run, Note: "unseal"}
		switch {
		case r.serves():
			continue
		case r.state == Unreachable:
			change.Action, change.Note = converge.Wait, r.reason()
		case s.v.cfg.Settings.Auto():
			change.Action, change.Note = converge.Wait, "auto-unseal by "+s.v.cfg.Settings.seal()
		}
		plan.Changes = append(plan.Changes, change)
	}
	if _, ok := active(replicas); !ok && plan.Empty() {
		plan.Changes = []converge.Change{{Subject: converge.Ref{Name: "Vault"}, Action: converge.Wait, Note: "no replica is active"}}
	}
	return plan, nil
}

// apply also unseals replicas that were sealed after the plan was made.
func (s unsealStep) apply(ctx context.Context) error {
	escrow, journal, err := s.v.journal(ctx)
	if err != nil {
		return err
	}
	keys := &keyring{v: s.v, escrow: escrow, journal: journal, collected: map[string]*custody.Collected{}}
	defer func() {
		for _, c := range keys.collected {
			c.Wipe()
		}
	}()
	err = s.v.waitUnsealed(ctx, "every replica of Vault to be unsealed", keys.unseal, notServing)
	if s.v.cfg.Settings.Auto() {
		return hint.With(err, "this Vault is unsealed by %s; its log says what is wrong: `kubectl -n %s logs %s -c vault`", s.v.cfg.Settings.seal(), s.v.cfg.Namespace, podName(0))
	}
	return err
}

// waitUnsealed calls unseal with the sealed replicas until pending finds nothing missing.
func (v *Vault) waitUnsealed(ctx context.Context, what string, unseal func(context.Context, []replica) error, pending func([]replica) string) error {
	return converge.Until(ctx, what, v.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		replicas, err := v.replicas(ctx)
		if err != nil {
			return false, "", err
		}
		if sealed := inState(replicas, Sealed); len(sealed) > 0 && !v.cfg.Settings.Auto() {
			err = unseal(ctx, sealed)
		}
		missing := pending(replicas)
		return missing == "", missing, err
	})
}

// keyring unseals replicas with the shares that this run can decrypt.
type keyring struct {
	v         *Vault
	escrow    *custody.Escrow
	journal   custody.Journal
	collected map[string]*custody.Collected // by init or rekey
}

// unseal tries the current shares first, then those of an interrupted rekey, and then, if
// Vault has refused the current ones, earlier ones: its storage may have been restored. It
// records which Vault takes.
func (k *keyring) unseal(ctx context.Context, sealed []replica) error {
	err := k.try(ctx, sealed, k.journal.Current())
	pending, isPending := k.journal.Pending()
	var others []custody.Journal
	if isPending && (isRefused(err) || needsHolders(err)) {
		others = append(others, pending)
	}
	if isRefused(err) {
		others = append(others, k.journal.Earlier()...)
	}
	for _, set := range others {
		failed := k.try(ctx, sealed, set)
		switch {
		case failed == nil:
			return nil
		case !needsHolders(failed) || set.ID != pending.ID:
		case isRefused(err):
			return hint.With(failed, "a rekey was interrupted, and Vault takes the new shares: `clusterup vault unseal ENV --new-shares`")
		default:
			err = hint.With(err, "a rekey was interrupted: if Vault refuses their shares, it takes the new ones, with `clusterup vault unseal ENV --new-shares`")
		}
	}
	return err
}

func (k *keyring) try(ctx context.Context, sealed []replica, set custody.Journal) error {
	c := k.collected[set.ID]
	if c == nil {
		var err error
		if c, err = k.escrow.Collect(ctx, set); err != nil {
			return err
		}
		k.collected[set.ID] = c
	}
	opened, err := unsealAll(ctx, sealed, c)
	if err != nil || !opened || !k.v.isProven(set) { // it may need a moment
		return err
	}
	return k.v.setCurrent(ctx, set)
}

// isProven reports whether the replicas that the shares of a set unsealed prove that Vault takes them.
// On raft each has its own data, and one that missed a rekey takes the shares of before.
func (v *Vault) isProven(set custody.Journal) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	unsealed := 0
	for _, c := range v.clients {
		if c.unsealedWith == set.ID {
			unsealed++
		}
	}
	return !v.cfg.Settings.OnRaft() || 2*unsealed > v.cfg.Settings.Replicas
}

func needsHolders(err error) bool {
	var need *custody.NeedHolders
	return errors.As(err, &need)
}

// unsealAll gives the shares to every sealed replica. It reports whether they unsealed one:
// only that proves that they are right.
func unsealAll(ctx context.Context, sealed []replica, c *custody.Collected) (opened bool, err error) {
	if err := c.Enough(); err != nil {
		return false, converge.Permanent(err)
	}
	errs, unsealed := make([]error, len(sealed)), make([]bool, len(sealed))
	var group sync.WaitGroup
	for i, r := range sealed {
		group.Go(func() {
			for range 3 { // shares of another client can be the reason for a refusal without being noticed
				if unsealed[i], errs[i] = r.peer.unseal(ctx, c.Shares()); !isRefused(errs[i]) {
					break
				}
			}
			if unsealed[i] {
				r.peer.unsealedWith = c.Journal().ID
			}
		})
	}
	group.Wait()
	for i, err := range errs {
		switch {
		case isRefused(err):
			return false, converge.Permanent(hint.With(
				fmt.Errorf("the key shares of init %s do not open %s: %w", c.Journal().ID, sealed[i].pod.Name, err),
				"its storage is not the one that these shares were made for, or it was rekeyed by other means; after a restore to before a rekey, `clusterup vault unseal ENV --earlier-shares` takes the shares; "+
					"after an interrupted restore into an empty Vault, see docs/vault.md, \"Snapshots on raft\""))
		case err != nil:
			return false, fmt.Errorf("unsealing %s: %w", sealed[i].pod.Name, err)
		}
	}
	return slices.Contains(unsealed, true), nil
}

// errDisturbed says that a replica has shares that this run didn't give it, so its own don't unseal it.
var errDisturbed = hint.With(errors.New("another client submits key shares to this replica"),
	"every pod that reaches port 8200 of Vault can do that: see which ones connect to it, exclude them with a NetworkPolicy, and run again")

// unseal gives one replica a threshold of shares, after it has dropped those that it was given
// before: Vault can't say which of several is wrong. It reports whether they unsealed it.
func (c *client) unseal(ctx context.Context, shares []secret.Value) (opened bool, err error) {
	status, err := c.dropShares(ctx)
	if err != nil || !status.Sealed {
		return false, err
	}
	used, missing, err := c.give(ctx, &status, shares)
	switch {
	case missing == 0 && !isStatus(err, http.StatusBadRequest):
		return err == nil && used > 0 && !c.joins(), err
	case status.Progress != used || missing == 0 && used+1 < status.Threshold: // it has others, or tried them
		err = errDisturbed
	case missing > 0:
		err = fmt.Errorf("%w: %d more are needed", errRefused, missing)
	}
	_, failed := c.dropShares(ctx)
	return false, errors.Join(err, failed)
}

// give gives a sealed replica shares until it is unsealed. It returns how many it took, and how many
// more it needs; status becomes that after the last one that it took. On raft a replica may have to join the others
// first: it takes a threshold of shares for that, and unseals itself a moment later, which alone proves that they were right.
func (c *client) give(ctx context.Context, status *sealStatus, shares []secret.Value) (used, missing int, err error) {
	if c.joins() {
		return 0, 0, nil
	}
	for _, share := range shares {
		err := session{client: c}.sendShare(ctx, "sys/unseal", "", share, status)
		if status.Storage == raft && isStatus(err, http.StatusInternalServerError) && strings.Contains(err.Error(), "invalid key size 0") {
			c.joining.Store(time.Now().Unix()) // it joined the others, perhaps for an earlier run, and has no data yet
			return 0, 0, nil
		}
		if err != nil {
			return used, 0, err
		}
		if used++; !status.Sealed {
			return used, 0, nil
		}
	}
	if status.Storage == raft && status.Progress == 0 && used > 0 {
		c.joining.Store(time.Now().Unix())
		c.joined.Store(true)
		return used, 0, nil
	}
	return used, status.Threshold - status.Progress, nil
}

// joins reports whether a replica got enough shares a moment ago to join the others on
// raft. It unseals itself within a second of having their data; shares that it got in that
// second would unseal it twice, and one process would stand for election twice. Vault 1.21 may
// also give up, and then takes shares like any sealed replica.
func (c *client) joins() bool { return time.Since(time.Unix(c.joining.Load(), 0)) < 10*time.Second }

// dropShares makes a replica forget the shares that it was given. One that is unsealed meanwhile is no error.
func (c *client) dropShares(ctx context.Context) (status sealStatus, err error) {
	err = c.do(ctx, request{method: http.MethodPut, path: "sys/unseal", body: []byte(`{"reset":true}`)}, &status)
	if isStatus(err, http.StatusBadRequest) && strings.Contains(err.Error(), "vault is unsealed") {
		err = nil
	}
	return status, err
}

// SealedPods names the replicas that answer and are sealed. A Vault that holders can't unseal
// is an error.
func (v *Vault) SealedPods(ctx context.Context) ([]string, error) {
	replicas, err := v.replicas(ctx)
	if err != nil {
		return nil, err
	}
	initialised, known := isInitialised(replicas)
	switch {
	case !known:
		return nil, hint.With(fmt.Errorf("no replica of Vault answers: %s", notServing(replicas)), "look at the pods with `clusterup status ENV`")
	case !initialised:
		return nil, hint.With(errors.New("vault is not initialised"), "`clusterup create ENV` does that")
	}
	var names []string
	for _, r := range inState(replicas, Sealed) {
		names = append(names, r.pod.Name)
	}
	if len(names) > 0 && v.cfg.Settings.Auto() {
		return nil, hint.With(fmt.Errorf("%s: sealed, and this Vault is unsealed by %s: what its holders have are recovery keys, which do not unseal", strings.Join(names, ", "), v.cfg.Settings.seal()),
			"its log says what is wrong: `kubectl -n %s logs %s -c vault`", v.cfg.Namespace, names[0])
	}
	return names, nil
}

// Unseal gives collected shares to every sealed replica that answers, and waits until all of those serve.
func (v *Vault) Unseal(ctx context.Context, c *custody.Collected) error {
	used := false
	unseal := func(ctx context.Context, sealed []replica) error {
		opened, err := unsealAll(ctx, sealed, c)
		used = used || opened || slices.ContainsFunc(sealed, func(r replica) bool { return r.peer.joined.Load() })
		return err
	}
	err := v.waitUnsealed(ctx, "Vault to be unsealed", unseal, func(replicas []replica) string {
		return notServing(slices.DeleteFunc(replicas, func(r replica) bool { return r.state == Unreachable }))
	})
	if isRefused(err) {
		_, j, failed := v.journal(ctx)
		if pending, ok := j.Pending(); failed == nil && ok && pending.ID != c.Journal().ID {
			return hint.With(err, "a rekey was interrupted, and Vault may take the new shares: `clusterup vault unseal ENV --new-shares`")
		}
	}
	if err != nil || !used {
		return err
	}
	return v.recordUnseal(ctx, c)
}

func (v *Vault) recordUnseal(ctx context.Context, c *custody.Collected) error {
	if v.isProven(c.Journal()) {
		if err := v.setCurrent(ctx, c.Journal()); err != nil {
			return err
		}
	}
	return recordUse(ctx, c, "unseal")
}

// setCurrent records that Vault takes the shares of a set.
func (v *Vault) setCurrent(ctx context.Context, set custody.Journal) error {
	escrow, j, err := v.distributed(ctx)
	if err != nil {
		return err
	}
	return escrow.SetCurrent(ctx, j, set)
}

// recordUse records that holders with PGP keys have right shares: Vault did something with them.
func recordUse(ctx context.Context, c *custody.Collected, act string) error {
	names, err := c.RecordUse(context.WithoutCancel(ctx), act)
	for _, name := range names {
		converge.Progress(ctx, "the key share of %s was used: that is recorded", name)
	}
	return wrap(err, "it is done, and it is not recorded whose key shares were used")
}

// Contribute gives the shares that are there to every sealed replica, for other holders to
// continue from elsewhere. Vault keeps them until it is restarted or given a wrong share. It
// returns how many more shares are needed.
func (v *Vault) Contribute(ctx context.Context, c *custody.Collected) (missing int, err error) {
	if len(c.Shares()) == 0 {
		return 0, c.Enough()
	}
	replicas, err := v.replicas(ctx)
	if err != nil {
		return 0, err
	}
	used := 0 // by a replica that they unsealed
	for _, r := range inState(replicas, Sealed) {
		n, more, err := r.peer.give(ctx, &r.seal, c.Shares())
		switch {
		case isStatus(err, http.StatusBadRequest):
			return 0, hint.With(fmt.Errorf("the key shares that %s was given do not open it, and it has dropped all of them: %w", r.pod.Name, err),
				"one of them is another init's, or another client submitted it: let every holder check theirs with `clusterup vault verify-share ENV`, and begin again")
		case err != nil:
			return 0, fmt.Errorf("giving a key share to %s: %w", r.pod.Name, err)
		case more == 0 && n > 0 && !r.peer.joins():
			used, r.peer.unsealedWith = max(used, n), c.Journal().ID
		}
		missing = max(missing, more)
	}
	if used == len(c.Shares()) {
		err = v.recordUnseal(ctx, c)
	}
	return missing, err
}
