// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
)

// deliverStep sends the encrypted shares to their holders. No step depends on it: if a mail
// server is down, the next run sends them.
type deliverStep struct{ v *Vault }

func (s deliverStep) Plan(ctx context.Context) (converge.Plan, error) {
	_, due, err := s.due(ctx)
	if errors.Is(err, errNoShares) {
		return converge.Plan{After: InitStep}, nil
	}
	planned := deliveries(due)
	return converge.Plan{Changes: planned, Do: func(ctx context.Context) error { return s.apply(ctx, planned) }}, err
}

func (s deliverStep) due(ctx context.Context) (*custody.Escrow, []custody.Due, error) {
	escrow, j, err := s.v.distributed(ctx)
	if err == nil && j.State == custody.Destroyed {
		err = errNoShares // of this environment
	}
	if err != nil {
		return nil, nil, err
	}
	set := j.Current()
	if pending, ok := j.Pending(); ok && pending.HasPGP() {
		set = pending // its holders need their shares to finish it
	}
	due, err := escrow.Undelivered(ctx, set, s.v.cfg.Senders)
	return escrow, due, err
}

func deliveries(due []custody.Due) []converge.Change {
	var changes []converge.Change
	for _, d := range due {
		changes = append(changes, converge.Change{
			Subject: converge.Ref{Name: "key shares of " + d.Holder}, Action: converge.Run,
			Note: fmt.Sprintf("send %d, sealed, by %s to %s", d.Shares(), d.Sender.Way(), d.Address),
		})
	}
	return changes
}

// apply sends everything that it can; one error keeps no other delivery back.
func (s deliverStep) apply(ctx context.Context, planned []converge.Change) error {
	escrow, due, err := s.due(ctx)
	if err != nil {
		return err
	}
	if !slices.EqualFunc(deliveries(due), planned, func(a, b converge.Change) bool { return a.Subject == b.Subject && a.Note == b.Note }) {
		return fmt.Errorf("what is to be delivered: %w", converge.ErrStale)
	}
	errs := make([]error, 0, len(due))
	for _, d := range due {
		converge.Progress(ctx, "sending the key shares of %s by %s", d.Holder, d.Sender.Way())
		ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		errs = append(errs, escrow.Deliver(ctx, d))
		cancel()
	}
	return errors.Join(errs...)
}
