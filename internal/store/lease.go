// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"golang.org/x/sys/unix"
)

// ErrLost means that the run lock was lost while it was held: another run took it, an
// operator broke it, or the store could not be reached for too long.
var ErrLost = errors.New("the run lock was lost")

// Lease is the run lock while it is held. It is renewed in the background.
type Lease struct {
	store LockStore
	ttl   time.Duration
	since time.Time
	isNew bool // the lease has created lock.json

	ctx    context.Context //nolint:containedctx // of the holder's work, returned by Context
	cancel context.CancelCauseFunc
	stop   func()        // ends the renewals
	done   chan struct{} // closed when they have ended

	mu      sync.Mutex
	record  record
	version Version
	clock   func() time.Duration
	renewed time.Duration // when the last successful renewal was sent, by clock
	lost    error
}

// sinceBoot also counts while the machine is suspended, when Go's monotonic clock stops.
func sinceBoot() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(suspendClock, &now) // it only fails for an unknown clock
	return time.Duration(now.Nano())
}

// start begins the renewals. They don't end with ctx: an interrupted run holds the lock
// until Release.
func (l *Lease) start(ctx context.Context) {
	ctx, l.cancel = context.WithCancelCause(ctx)
	l.ctx = converge.WithCheck(ctx, l.renewExpired)
	renewing, stop := context.WithCancel(context.WithoutCancel(ctx))
	l.stop, l.done = stop, make(chan struct{})
	go l.keepRenewing(renewing)
}

// Fence returns this holder's number, which is greater than that of every holder before.
func (l *Lease) Fence() int64 { return l.record.Fence }

// Since returns when the lock was taken, by this machine's clock.
func (l *Lease) Since() time.Time { return l.since }

// Context returns a child of the context given to Acquire. It ends when the lock is lost,
// with a cause that wraps ErrLost. Runs in it check the lease before each step.
func (l *Lease) Context() context.Context { return l.ctx }

// Check asks the store whether the lock is still held. Callers do it right before anything
// irreversible.
func (l *Lease) Check(ctx context.Context) error {
	l.renewExpired()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lost != nil {
		return l.lost
	}
	return l.refresh(ctx)
}

// refresh reads the lock's current version, or records that the lock is lost.
func (l *Lease) refresh(ctx context.Context) error {
	s, version, err := readLock(ctx, l.store)
	switch {
	case err != nil:
		return fmt.Errorf("read the run lock: %w", err)
	case version == "":
		return l.lose("it was deleted")
	case !s.Held:
		return l.lose("it was broken")
	case s.Nonce != l.record.Holder.Nonce:
		return l.lose("taken over by " + s.Owner)
	}
	l.version = version
	return nil
}

func (l *Lease) lose(how string) error {
	l.lost = hint.With(fmt.Errorf("%w: %s", ErrLost, how), "run it again when the other run has ended")
	l.cancel(l.lost)
	return l.lost
}

// renewExpired renews a lease that expired while the machine was suspended. It sends no
// request if the lease is valid.
func (l *Lease) renewExpired() {
	l.mu.Lock()
	expired := l.clock() >= l.renewed+l.ttl
	l.mu.Unlock()
	if expired {
		_ = l.renew(context.WithoutCancel(l.ctx)) // an error ends l.ctx
	}
}

// keepRenewing renews four times per TTL, and more often after an error.
func (l *Lease) keepRenewing(ctx context.Context) {
	defer close(l.done)
	for pause := l.ttl / 4; ; {
		for due := l.clock() + pause; l.clock() < due; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(min(time.Second, due-l.clock())): // timers stop while the machine is suspended
			}
		}
		pause = l.ttl / 4
		if err := l.renew(ctx); errors.Is(err, ErrLost) {
			return
		} else if err != nil {
			pause = l.ttl / 20
		}
	}
}

// renew writes the next version. The lock is lost when another run has it, or when there is no
// time for another try before the lease expires. If the lease expired while the machine was
// suspended, one short try shows whether another run has taken the lock.
func (l *Lease) renew(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lost != nil {
		return l.lost
	}
	sent, expires, pause := l.clock(), l.renewed+l.ttl, l.ttl/20
	ctx, cancel := context.WithTimeout(ctx, min(l.ttl/4, max(pause, expires-sent)))
	defer cancel()
	l.record.Holder.Beat++
	err := l.write(ctx, l.record)
	switch {
	case err == nil:
		l.renewed = sent
	case l.lost == nil && l.clock()+2*pause >= expires:
		return l.lose(fmt.Sprintf("no renewal for %s: %v", (l.clock() - l.renewed).Round(time.Second), err))
	}
	return err
}

// write replaces the lock. After a write whose response was lost, the version is unknown:
// so a refused write is tried again with the current version, if the lock is still held.
func (l *Lease) write(ctx context.Context, r record) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	version, err := l.store.PutIf(ctx, LockKey, data, l.version)
	for n := 1; n < tries && errors.Is(err, ErrChanged); n++ {
		if err := l.refresh(ctx); err != nil {
			return err
		}
		version, err = l.store.PutIf(ctx, LockKey, data, l.version)
	}
	if err == nil {
		l.version = version
	}
	return err
}

// Release ends the renewals and releases the lock, also when ctx has ended. Only the fencing
// number stays. If the lock is already released or lost, Release does nothing.
func (l *Lease) Release(ctx context.Context) error {
	const timeout = 10 * time.Second // the program may be ending
	l.stop()
	<-l.done
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lost != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	err := l.refresh(ctx)
	if err == nil {
		err = l.write(ctx, record{Fence: l.record.Fence})
	}
	switch {
	case errors.Is(err, ErrLost):
		return nil
	case err != nil:
		return fmt.Errorf("release the run lock: %w", err)
	}
	_ = l.lose("it was released")
	return nil
}

// endWith ends the renewals and calls deleteLock. If that fails, the lease can still be released.
func (l *Lease) endWith(deleteLock func() error) error {
	l.mu.Lock() // a renewal in flight finishes first, or it could write the lock after the deletion
	l.stop()
	l.mu.Unlock()
	<-l.done
	if err := deleteLock(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.lose("it was deleted")
	return nil
}
