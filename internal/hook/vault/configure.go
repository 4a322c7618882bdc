// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
	"clusterup.dev/clusterup/internal/store"
)

// configureStep holds everything on the list of managed items in place. The
// first time it works with the root token and ends by revoking it; ever after it
// logs in as clusterup's own ServiceAccount.
type configureStep struct{ v *Vault }

// rootToken is the change that ends the first configuration.
var rootToken = converge.Change{Subject: converge.Ref{Name: "root token"}, Action: converge.Delete, Note: "revoke it, prove it, and delete its sealed copy"}

func (s configureStep) Plan(ctx context.Context) (converge.Plan, error) {
	plan := converge.Plan{After: UnsealStep}
	err := s.v.withWork(ctx, func(w *work) (err error) {
		plan.After = ""
		plan.Changes, plan.Notices, err = w.plan(ctx)
		return err
	})
	planned := plan.Changes
	plan.Do = func(ctx context.Context) error { return s.apply(ctx, planned) }
	return plan, err
}

func (s configureStep) apply(ctx context.Context, planned []converge.Change) error {
	err := s.correct(ctx, planned)
	if !isStuck(err) {
		return err
	}
	converge.Progress(ctx, "Vault has half of an audit device that a killed run was enabling, until it hands over")
	if err := s.v.stepDown(ctx); err != nil {
		return err
	}
	return s.correct(ctx, planned)
}

// correct writes what differs, which has to be among the planned changes.
func (s configureStep) correct(ctx context.Context, planned []converge.Change) error {
	return s.v.withWork(ctx, func(w *work) error {
		now, _, err := w.plan(ctx)
		if err != nil {
			return err
		}
		for _, c := range now {
			if !slices.ContainsFunc(planned, func(p converge.Change) bool { return sameChange(p, c) }) {
				return fmt.Errorf("the configuration of Vault: %w", converge.ErrStale)
			}
		}
		if err := w.session.correct(ctx, w.items); err != nil || w.journal.State == custody.Revoked {
			return err
		}
		return s.v.endRoot(ctx, w)
	})
}

func sameChange(a, b converge.Change) bool {
	return a.Subject == b.Subject && a.Action == b.Action && slices.Equal(a.Fields, b.Fields)
}

// endRoot revokes the root token, once clusterup's own way in has been proven to
// see and hold everything: after that there is no other way in.
func (v *Vault) endRoot(ctx context.Context, w *work) (err error) {
	if w.journal.State == custody.Stored {
		if w.journal, err = w.escrow.Record(ctx, w.journal, custody.Configured); err != nil {
			return err
		}
	}
	if w.root {
		if err := v.withSession(ctx, func(_ replica, own *session) error { return own.prove(ctx, w.items) }); err != nil {
			return fmt.Errorf("before the root token is revoked: %w", err)
		}
		if err := v.revokeRoot(ctx, w.session.token); err != nil {
			return err
		}
	}
	if err := w.escrow.DeleteResponse(ctx, w.journal); err != nil {
		return err
	}
	_, err = w.escrow.Record(ctx, w.journal, custody.Revoked)
	return err
}

// prove returns an error if an item is not as it should be.
func (s session) prove(ctx context.Context, items []item) error {
	err := s.compare(ctx, items)
	if i := slices.IndexFunc(items, func(it item) bool { return it.change != nil }); err == nil && i >= 0 {
		err = fmt.Errorf("%s does not stay as it was written", items[i].subject)
	}
	return err
}

// withSession calls do with a session of clusterup's own role at the active replica.
func (v *Vault) withSession(ctx context.Context, do func(replica, *session) error) error {
	at, err := v.activeReplica(ctx)
	if err != nil {
		return err
	}
	return v.withSessionAt(ctx, at, func(s *session) error { return do(at, s) })
}

func (v *Vault) withSessionAt(ctx context.Context, at replica, do func(*session) error) (err error) {
	s, err := v.login(ctx, at.peer)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.end(ctx)) }()
	return do(&s)
}

func (v *Vault) login(ctx context.Context, c *client) (session, error) {
	jwt, err := v.cfg.Cluster.Token(ctx, ownRole, []string{audience}, tokenTTL*time.Second)
	if err != nil {
		return session{client: c}, fmt.Errorf("creating a token of clusterup's service account: %w", err)
	}
	s, err := c.login(ctx, ownRole, jwt)
	return s, hint.With(wrap(err, "logging in to Vault as clusterup's own service account"),
		"the auth method kubernetes, its role clusterup or its policy clusterup was changed; docs/vault.md says under \"Locked out\" how the holders repair it")
}

func wrap(err error, what string) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}

// work is a session in which the configuration is read and written.
type work struct {
	at      replica
	session *session
	root    bool // the session has the first root token, which vault/configure revokes
	escrow  *custody.Escrow
	journal custody.Journal
	items   []item
	skipped hook.Skipped
}

// withWork calls do with a session at the active replica, with the first root token while that
// is valid. The error wraps converge.ErrNotYet before Vault is initialised and unsealed.
func (v *Vault) withWork(ctx context.Context, do func(*work) error) error {
	replicas, err := v.replicas(ctx)
	if err != nil {
		return err
	}
	w := &work{skipped: v.cfg.Skipped}
	if w.escrow, w.journal, err = v.journal(ctx); err != nil {
		return err
	}
	var isActive bool
	if w.at, isActive = active(replicas); !isActive || !w.journal.IsDistributed() || w.journal.State == custody.Destroyed {
		return fmt.Errorf("a configurable Vault: %w", converge.ErrNotYet)
	}
	if w.items, err = v.managed(); err != nil {
		return err
	}
	if w.journal.State != custody.Revoked {
		token, err := w.escrow.RootToken(ctx, w.journal)
		defer token.Wipe()
		w.session = &session{w.at.peer, token}
		if err == nil {
			w.root, err = w.session.isValid(ctx)
		}
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return err
		}
	}
	if w.root {
		return do(w)
	}
	return v.withSessionAt(ctx, w.at, func(s *session) error { // an interrupted run may have revoked the root token
		w.session = s
		return do(w)
	})
}

// plan compares the items with what they should be. Notices are about what only a person can correct.
func (w *work) plan(ctx context.Context) (changes []converge.Change, notices []string, err error) {
	w.items = slices.DeleteFunc(w.items, func(it item) bool { return w.skipped.Has(it.addon) })
	list, err := w.session.listed(ctx, w.items)
	if err != nil {
		return nil, nil, err
	}
	w.items = append(w.items, list)
	if err := w.session.compare(ctx, w.items); err != nil {
		return nil, nil, err
	}
	for _, it := range w.items {
		if it.change != nil {
			changes = append(changes, *it.change)
		}
		if it.notice != "" {
			notices = append(notices, it.notice)
		}
	}
	if w.journal.State != custody.Revoked {
		changes = append(changes, rootToken)
	}
	return changes, notices, nil
}

// stepDown makes the active replica hand over. It returns when another one is active or, if none
// takes over, the same one again.
func (v *Vault) stepDown(ctx context.Context) error {
	return v.withWork(ctx, func(w *work) error {
		converge.Progress(ctx, "%s hands over", w.at.pod.Name)
		if err := w.session.do(ctx, request{method: http.MethodPut, path: "sys/step-down", token: w.session.token}, nil); err != nil {
			return fmt.Errorf("%s: stepping down: %w", w.at.pod.Name, err)
		}
		stepped := false
		return converge.Until(ctx, "a replica of Vault to take over", v.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
			replicas, err := v.replicas(ctx)
			if err != nil {
				return false, "", err
			}
			now, ok := active(replicas)
			stepped = stepped || !ok || now.pod.UID != w.at.pod.UID
			if ok {
				w.session.client = now.peer // a standby may not know the active one yet
			}
			return ok && stepped, "", nil
		})
	})
}

// isStuck recognises an audit device that Vault registered in memory and didn't store,
// because a client died. It can't be enabled or disabled until another replica is active.
func isStuck(err error) bool {
	return isStatus(err, http.StatusBadRequest) && strings.Contains(err.Error(), " sys/audit/") && strings.Contains(err.Error(), "already registered")
}
