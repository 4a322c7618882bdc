// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/user"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
)

// LockKey is the key of the run lock. The object stays when the lock is released: it has
// the fencing number, which must never decrease.
const LockKey = "lock.json"

// LockStore is what the lock needs of a store.
type LockStore interface {
	Bucket
	// Age returns how long ago a key was written, by the store's own clock alone; zero
	// if that is unknown.
	Age(ctx context.Context, key string) (time.Duration, Version, error)
}

// record is the content of lock.json.
type record struct {
	Fence  int64   `json:"fence"`            // one more for every holder
	Holder *holder `json:"holder,omitempty"` // nil when the lock is free
}

type holder struct {
	Owner     string    `json:"owner"`               // "root@vm pid 123"
	Operation string    `json:"operation,omitempty"` // "create"
	Since     time.Time `json:"since"`
	TTL       string    `json:"ttl"`
	Process   process   `json:"process"`
	Nonce     string    `json:"nonce"` // identifies this holder
	Beat      int64     `json:"beat"`  // makes every renewal a new version
}

const defaultTTL = time.Minute

func (h holder) ttl() time.Duration {
	d, err := time.ParseDuration(h.TTL)
	if err != nil || d <= 0 {
		return defaultTTL
	}
	return d
}

// LockInfo is the state of the run lock. Without a holder, it only has the fencing number.
type LockInfo struct {
	holder
	Held    bool
	Fence   int64
	Expires time.Time // by this machine's clock, unless the holder renews it
	Gone    bool      // its holder was a process of this machine that has ended

	age time.Duration // since it was last renewed, by the store's clock
}

// LockedError means that another run holds the lock.
type LockedError struct{ LockInfo }

func (e *LockedError) Error() string {
	s := "locked: held by " + e.Owner
	if e.Operation != "" {
		s += " (" + e.Operation + ")"
	}
	s += " since " + e.Since.Local().Format("2006-01-02 15:04:05")
	if left := time.Until(e.Expires); left > 0 {
		return s + fmt.Sprintf("; expires in %s unless renewed", left.Round(time.Second))
	}
	return s + "; expired"
}

// readLock returns an empty version when there is no lock.json.
func readLock(ctx context.Context, b LockStore) (LockInfo, Version, error) {
	data, version, err := b.Get(ctx, LockKey)
	switch {
	case errors.Is(err, ErrNotFound):
		return LockInfo{}, "", nil
	case err != nil:
		return LockInfo{}, "", err
	}
	var r record
	if err := json.Unmarshal(data, &r); err != nil {
		return LockInfo{}, "", hint.With(fmt.Errorf("read the run lock %s: %w", LockKey, err),
			"it was not written by clusterup; when no run is in progress, delete it")
	}
	s := LockInfo{Fence: r.Fence}
	if r.Holder == nil {
		return s, version, nil
	}
	s.holder, s.Held, s.Gone = *r.Holder, true, r.Holder.Process.hasEnded()
	age, aged, err := b.Age(ctx, LockKey)
	switch {
	case errors.Is(err, ErrNotFound):
		return LockInfo{}, "", nil
	case err != nil:
		return LockInfo{}, "", err
	case aged == version: // else it was renewed between the two requests
		s.age = age
	}
	s.Expires = time.Now().Add(s.ttl() - s.age)
	return s, version, nil
}

func Inspect(ctx context.Context, b LockStore) (LockInfo, error) {
	s, _, err := readLock(ctx, b)
	return s, err
}

// watch remembers how long a lock has not been renewed, by this process's monotonic clock.
type watch struct {
	version Version
	since   time.Time
}

// clockGrain is added to a TTL that the store's clock measures, which has whole seconds.
const clockGrain = 2 * time.Second

// canTake reports whether the lock may be taken from its holder. The holder's clock is never
// trusted. The lock may be taken if the holder's process has ended on this machine, or if
// this process has watched a whole TTL pass. If the holder is on another machine, the store's
// clock counts too; a store on this machine could have had its clock changed.
func (w *watch) canTake(s LockInfo, version Version) bool {
	if version != w.version {
		w.version, w.since = version, time.Now()
	}
	if !s.Held || s.Gone {
		return true
	}
	ttl := s.ttl()
	return time.Since(w.since) > ttl || !s.Process.isLocal() && s.age > ttl+clockGrain
}

type LockOptions struct {
	Owner     string        // default "user@host pid N"
	Operation string        // "create"
	TTL       time.Duration // without a renewal another run may take the lock; default a minute
	Wait      time.Duration // for another holder; zero doesn't wait
	// Waiting is called with the holder, and again when another run has become the holder.
	Waiting func(*LockedError)
	// Floor returns a number that the fence must exceed when there is no lock.json, which
	// may have been deleted. Nil means zero.
	Floor func(ctx context.Context) (int64, error)

	clock func() time.Duration // sinceBoot, except in tests
}

// Acquire takes the run lock and keeps it until Release. If another run holds it, the error
// is a *LockedError. The lock of a killed run is taken at once if that run was on this
// machine, else when it expires.
func Acquire(ctx context.Context, b LockStore, o LockOptions) (*Lease, error) {
	if o.Owner == "" {
		o.Owner = fmt.Sprintf("%s pid %d", CurrentUser(), os.Getpid())
	}
	if o.TTL <= 0 {
		o.TTL = defaultTTL
	}
	if o.clock == nil {
		o.clock = sinceBoot
	}
	var lease *Lease
	var held *LockedError
	w := new(watch)
	try := func(ctx context.Context) (done bool, pending string, err error) {
		lease, err = take(ctx, b, o, w)
		var now *LockedError
		if !errors.As(err, &now) {
			return err == nil, "", err
		}
		if o.Wait > 0 && o.Waiting != nil && (held == nil || held.Nonce != now.Nonce) {
			o.Waiting(now)
		}
		held = now
		return false, now.Error(), nil
	}
	done, _, err := try(ctx)
	if err == nil && !done && o.Wait > 0 {
		err = converge.Until(ctx, "the run lock", o.Wait, try)
		var timeout *converge.TimeoutError
		if errors.As(err, &timeout) && timeout.Cause == nil { // the last try found a holder
			err = nil
		}
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("take the run lock: %w", err)
	case lease == nil:
		return nil, held
	}
	lease.start(ctx)
	return lease, nil
}

// tries is how often another run may be faster at a free lock.
const tries = 3

// take takes the lock if it is free, and returns a *LockedError if not.
func take(ctx context.Context, b LockStore, o LockOptions, w *watch) (*Lease, error) {
	me, err := thisProcess()
	if err != nil {
		return nil, err
	}
	var s LockInfo
	refused := map[Version]int{}
	for range tries {
		var version Version
		s, version, err = readLock(ctx, b)
		if err != nil {
			return nil, err
		}
		if !w.canTake(s, version) {
			break
		}
		if version == "" && o.Floor != nil {
			if s.Fence, err = o.Floor(ctx); err != nil {
				return nil, err
			}
		}
		r := record{Fence: s.Fence + 1, Holder: &holder{
			Owner: o.Owner, Operation: o.Operation, Since: time.Now().UTC().Truncate(time.Second),
			TTL: o.TTL.String(), Process: me, Nonce: rand.Text(),
		}}
		data, err := json.Marshal(r)
		if err != nil {
			return nil, err
		}
		l := &Lease{store: b, record: r, ttl: o.TTL, since: time.Now(), clock: o.clock, renewed: o.clock()}
		if version == "" {
			l.isNew = true
			l.version, err = b.PutNew(ctx, LockKey, data)
		} else {
			l.version, err = b.PutIf(ctx, LockKey, data, version)
		}
		if err == nil {
			return l, nil
		}
		if !errors.Is(err, ErrExists) && !errors.Is(err, ErrChanged) {
			return nil, err
		}
		if refused[version]++; version != "" && refused[version] == tries { // no other run has written it
			return nil, unsuitable(refusesIfMatch)
		}
	}
	return nil, &LockedError{s}
}

// Break releases the lock of any holder, and returns who held it. The holder notices when
// it next renews or checks. Its fencing number is not used again.
func Break(ctx context.Context, b LockStore) (LockInfo, error) {
	s, version, err := readLock(ctx, b)
	if err != nil || !s.Held {
		return s, err
	}
	data, err := json.Marshal(record{Fence: s.Fence})
	if err != nil {
		return s, err
	}
	if _, err := b.PutIf(ctx, LockKey, data, version); err != nil {
		return s, fmt.Errorf("break the run lock: %w", err)
	}
	return s, nil
}

// CurrentUser returns who runs this process, as "ann@laptop".
func CurrentUser() string {
	name, host := "unknown", "unknown"
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	if h, err := os.Hostname(); err == nil {
		host = h
	}
	return name + "@" + host
}

// process identifies a process on one machine since its boot, so that another process there
// can check whether it still runs. Only Linux provides all fields.
type process struct {
	Boot      string `json:"boot,omitempty"`      // random at every boot
	Namespace string `json:"namespace,omitempty"` // of process IDs
	PID       int    `json:"pid"`
	Started   string `json:"started,omitempty"` // a PID can be used again, but not with this
}

// isLocal reports whether p is or was a process that this one can see.
func (p process) isLocal() bool {
	me, err := thisProcess()
	return err == nil && p.Boot != "" && p.Started != "" && p.Boot == me.Boot && p.Namespace == me.Namespace
}

// hasEnded reports whether p has certainly ended.
func (p process) hasEnded() bool {
	if !p.isLocal() {
		return false
	}
	started, err := startTime(p.PID)
	return err == nil && started != p.Started
}
