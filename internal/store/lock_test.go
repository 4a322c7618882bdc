// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
	"clusterup.dev/clusterup/test/testservers"
)

// TestMain lets the test binary also be a run that holds the lock until it is
// killed.
func TestMain(m *testing.M) {
	if endpoint := os.Getenv("TEST_HOLD_LOCK"); endpoint != "" {
		fmt.Fprintln(os.Stdout, hold(endpoint))
		return
	}
	m.Run()
}

func hold(endpoint string) error {
	ctx := context.Background()
	b, err := store.Open(ctx, store.Config{
		Bucket: "test", Prefix: "env", Region: "us-east-1", Endpoint: endpoint, PathStyle: true,
		AccessKey: os.Getenv("TEST_ACCESS"), SecretKey: secret.NewString(os.Getenv("TEST_SECRET")),
	})
	if err != nil {
		return err
	}
	l, err := store.Acquire(ctx, b, store.LockOptions{Operation: "create"})
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stdout, "held", l.Fence())
	<-l.Context().Done()
	return context.Cause(l.Context())
}

func acquire(t *testing.T, b store.LockStore, o store.LockOptions) *store.Lease {
	t.Helper()
	l, err := store.Acquire(t.Context(), b, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Release(context.WithoutCancel(t.Context())) })
	return l
}

func TestOneOfManyGetsTheLock(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	for round := int64(1); round <= 10; round++ {
		var mu sync.Mutex
		var held []*store.Lease
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				l, err := store.Acquire(t.Context(), b, store.LockOptions{})
				var locked *store.LockedError
				if err != nil && !errors.As(err, &locked) {
					t.Error(err)
				}
				if l != nil {
					mu.Lock()
					defer mu.Unlock()
					held = append(held, l)
				}
			})
		}
		wg.Wait()
		if len(held) != 1 {
			t.Fatalf("round %d: %d hold the lock", round, len(held))
		}
		if held[0].Fence() != round {
			t.Errorf("round %d: fence %d", round, held[0].Fence())
		}
		if err := held[0].Check(t.Context()); err != nil {
			t.Error(err)
		}
		if err := held[0].Release(t.Context()); err != nil {
			t.Error(err)
		}
	}
	info, err := store.Inspect(t.Context(), b)
	if err != nil || info.Held || info.Fence != 10 {
		t.Errorf("after the last release: %+v, %v", info, err)
	}
}

func TestLockedErrorNamesTheHolder(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	acquire(t, b, store.LockOptions{Owner: "ann@there pid 7", Operation: "create"})
	_, err := store.Acquire(t.Context(), b, store.LockOptions{})
	var locked *store.LockedError
	if !errors.As(err, &locked) {
		t.Fatalf("second holder: %v", err)
	}
	for _, part := range []string{"ann@there pid 7 (create) since 2", "expires in"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q lacks %q", err, part)
		}
	}
	start := time.Now()
	_, err = store.Acquire(t.Context(), b, store.LockOptions{Wait: 300 * time.Millisecond})
	if !errors.As(err, &locked) || time.Since(start) < 300*time.Millisecond {
		t.Errorf("after a wait of %s: %v", time.Since(start), err)
	}
}

// Whoever waits is told once who holds the lock, and again when it is another.
func TestAWaiterIsToldWhoHoldsTheLock(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	first := acquire(t, b, store.LockOptions{Owner: "ann", Operation: "create"})
	var told []string
	_, err := store.Acquire(t.Context(), b, store.LockOptions{Wait: 5 * time.Second, Waiting: func(e *store.LockedError) {
		told = append(told, e.Owner+" "+e.Operation)
		if len(told) == 1 { // the waiter does not look meanwhile
			if err := first.Release(t.Context()); err != nil {
				t.Error(err)
			}
			acquire(t, b, store.LockOptions{Owner: "bob", Operation: "destroy"})
		}
	}})
	if err == nil || !slices.Equal(told, []string{"ann create", "bob destroy"}) || !strings.Contains(err.Error(), "held by bob (destroy)") {
		t.Errorf("told %q, ended with %v", told, err)
	}
}

// A lock.json that was deleted does not let the fence go back.
func TestTheFenceStartsAboveTheFloor(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	asked := 0
	floor := func(context.Context) (int64, error) { asked++; return 7, nil }
	for want := int64(8); want <= 9; want++ {
		l, err := store.Acquire(t.Context(), b, store.LockOptions{Floor: floor})
		if err != nil || l.Fence() != want {
			t.Fatalf("fence %v, want %d (%v)", l, want, err)
		}
		if err := l.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if asked != 1 {
		t.Errorf("asked %d times, want only while there is no lock.json", asked)
	}
}

func TestWaitersGetTheLockInTurn(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	var inside, most, fences sync.Map
	var wg sync.WaitGroup
	for i := range 4 {
		wg.Go(func() {
			l, err := store.Acquire(t.Context(), b, store.LockOptions{Wait: time.Minute})
			if err != nil {
				t.Error(err)
				return
			}
			if _, twice := inside.LoadOrStore("holder", i); twice {
				most.Store("overlap", true)
			}
			if _, again := fences.LoadOrStore(l.Fence(), i); again {
				t.Errorf("fence %d was given twice", l.Fence())
			}
			inside.Delete("holder")
			if err := l.Release(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if _, overlap := most.Load("overlap"); overlap {
		t.Error("two held the lock at once")
	}
}

func TestARenewedLockStays(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	l := acquire(t, b, store.LockOptions{TTL: 4 * time.Second})
	_, err := store.Acquire(t.Context(), b, store.LockOptions{Wait: 9 * time.Second})
	var locked *store.LockedError
	if !errors.As(err, &locked) {
		t.Errorf("a lock that is renewed: %v", err)
	}
	if err := l.Check(t.Context()); err != nil {
		t.Error(err)
	}
}

// A holder on this machine that lives but does not renew, as one that is
// stopped, is passed only after its whole time was seen to pass.
func TestALockThatIsNotRenewedIsTaken(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	const ttl = 800 * time.Millisecond
	dead := acquire(t, frozen{b}, store.LockOptions{TTL: ttl})
	start := time.Now()
	l := acquire(t, b, store.LockOptions{Wait: time.Minute})
	if waited := time.Since(start); waited < ttl {
		t.Errorf("taken after %s of a time to live of %s", waited, ttl)
	}
	if l.Fence() <= dead.Fence() {
		t.Errorf("fence %d after %d", l.Fence(), dead.Fence())
	}
	select {
	case <-dead.Context().Done():
	case <-time.After(time.Minute):
		t.Fatal("the holder that lost the lock goes on")
	}
	if err := context.Cause(dead.Context()); !errors.Is(err, store.ErrLost) {
		t.Errorf("cause: %v", err)
	}
	if err := dead.Release(t.Context()); err != nil {
		t.Error(err)
	}
	if err := l.Check(t.Context()); err != nil {
		t.Errorf("the loser's release touched the winner: %v", err)
	}
}

// frozen takes the lock but cannot renew it.
type frozen struct{ *store.S3 }

func (frozen) PutIf(context.Context, string, []byte, store.Version) (store.Version, error) {
	return "", errors.New("no way through")
}

// edit changes the lock object as a holder elsewhere would have written it.
func edit(t *testing.T, b *store.S3, change func(holder map[string]any)) {
	t.Helper()
	data, version, err := b.Get(t.Context(), store.LockKey)
	if err != nil {
		t.Fatal(err)
	}
	var r map[string]any
	if err := json.Unmarshal(data, &r); err != nil {
		t.Fatal(err)
	}
	change(r["holder"].(map[string]any))
	if data, err = json.Marshal(r); err != nil {
		t.Fatal(err)
	}
	if _, err := b.PutIf(t.Context(), store.LockKey, data, version); err != nil {
		t.Fatal(err)
	}
}

// Of a holder on another machine only the store's clock is believed, not what
// the holder wrote; a fresh look is enough then.
func TestALockFromElsewhereExpiresByTheStoresClock(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	old := acquire(t, b, store.LockOptions{TTL: time.Hour})
	edit(t, b, func(h map[string]any) {
		h["ttl"], h["since"] = "1s", "2099-01-01T00:00:00Z"
		h["process"] = map[string]any{"boot": "another", "namespace": "pid:[1]", "pid": 1, "started": "1"}
	})
	var locked *store.LockedError
	if _, err := store.Acquire(t.Context(), b, store.LockOptions{}); !errors.As(err, &locked) {
		t.Fatalf("a fresh lock from elsewhere: %v", err)
	}
	// Every look is the first one of its run, so none has watched the time pass.
	start := time.Now()
	err := converge.Until(t.Context(), "the lock", time.Minute, func(ctx context.Context) (bool, string, error) {
		l, err := store.Acquire(ctx, b, store.LockOptions{})
		if err != nil {
			return false, "", err
		}
		if l.Fence() != old.Fence()+1 {
			t.Errorf("fence %d", l.Fence())
		}
		return true, "", l.Release(ctx)
	})
	if err != nil {
		t.Fatal(err)
	}
	if waited := time.Since(start); waited < time.Second {
		t.Errorf("taken after %s", waited)
	}
	if err := old.Check(t.Context()); !errors.Is(err, store.ErrLost) {
		t.Errorf("Check of the old holder: %v", err)
	}
}

func TestBreakIsNoticed(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	l := acquire(t, b, store.LockOptions{TTL: 4 * time.Second})
	info, err := store.Break(t.Context(), b)
	if err != nil || !info.Held {
		t.Fatalf("Break = %+v, %v", info, err)
	}
	<-l.Context().Done()
	if err := context.Cause(l.Context()); !errors.Is(err, store.ErrLost) {
		t.Errorf("cause: %v", err)
	}
	if again := acquire(t, b, store.LockOptions{}); again.Fence() != l.Fence()+1 {
		t.Errorf("fence %d after %d", again.Fence(), l.Fence())
	}
}

// A run that was killed must be resumable at once: the next one sees that its
// process is gone and does not wait for the lock to expire.
func TestTheLockOfAKilledRunIsTakenAtOnce(t *testing.T) {
	t.Parallel()
	s := testservers.S3(t)
	b := open(t, config(s))
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(exe)
	cmd.Env = append(os.Environ(), "TEST_HOLD_LOCK="+s.Endpoint,
		"TEST_ACCESS="+s.AccessKey, "TEST_SECRET="+s.SecretKey.RevealString())
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil || line != "held 1\n" {
		t.Fatalf("the other run says %q, %v", line, err)
	}
	var locked *store.LockedError
	if _, err := store.Acquire(t.Context(), b, store.LockOptions{}); !errors.As(err, &locked) {
		t.Errorf("while the other run lives: %v", err)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	// Not even collected by its parent yet. Its lock would expire after a minute.
	start := time.Now()
	l := acquire(t, b, store.LockOptions{Wait: 40 * time.Second})
	if waited := time.Since(start); waited > 30*time.Second || l.Fence() != 2 {
		t.Errorf("taken after %s with fence %d", waited, l.Fence())
	}
	_ = cmd.Wait()
}

// suspendable returns a lease of an hour, and a function that suspends the machine for two.
func suspendable(t *testing.T, b *store.S3) (l *store.Lease, suspend func()) {
	t.Helper()
	var now atomic.Int64
	l = acquire(t, b, store.LockOptions{TTL: time.Hour}.WithClock(func() time.Duration { return time.Duration(now.Load()) }))
	return l, func() { now.Add(int64(2 * time.Hour)) }
}

// runStep applies one step that needs the lease, and returns whether it ran.
func runStep(t *testing.T, l *store.Lease, do func(ctx context.Context) error) (ran bool, err error) {
	t.Helper()
	step := converge.Step{Name: "step", Plan: func(context.Context) (converge.Plan, error) {
		return converge.Plan{Changes: []converge.Change{{Subject: converge.Ref{Name: "x"}}}, Do: func(ctx context.Context) error {
			ran = true
			return do(ctx)
		}}, nil
	}}
	planned, err := converge.PlanAll(t.Context(), []converge.Step{step})
	if err != nil {
		t.Fatal(err)
	}
	_, err = converge.Runner{}.Apply(l.Context(), planned)
	return ran, err
}

// takeOver gives the lock to another run, as if the lease had expired.
func takeOver(t *testing.T, b *store.S3) {
	t.Helper()
	if _, err := store.Break(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	acquire(t, b, store.LockOptions{Owner: "ann"})
}

func nothing(context.Context) error { return nil }

func TestNoStepStartsWithoutTheLockAfterASuspend(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	l, suspend := suspendable(t, b)
	if ran, err := runStep(t, l, nothing); !ran || err != nil {
		t.Fatalf("before: ran %t, %v", ran, err)
	}
	takeOver(t, b)
	suspend()
	if ran, err := runStep(t, l, nothing); ran || !errors.Is(err, store.ErrLost) || !strings.Contains(err.Error(), "taken over by ann") {
		t.Errorf("after: ran %t, %v", ran, err)
	}
	plan := converge.Plan{Do: func(context.Context) error { t.Error("it was destroyed"); return nil }}
	if _, err := (converge.Runner{}).Destroy(l.Context(), []converge.Planned{{Plan: plan}}); !errors.Is(err, store.ErrLost) {
		t.Errorf("destroy: %v", err)
	}
}

func TestARunningStepEndsWithoutTheLockAfterASuspend(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	l, suspend := suspendable(t, b)
	ran, err := runStep(t, l, func(ctx context.Context) error {
		takeOver(t, b)
		suspend()
		<-ctx.Done()
		return context.Cause(ctx)
	})
	if !ran || !errors.Is(err, store.ErrLost) {
		t.Errorf("ran %t, %v", ran, err)
	}
}

// Nobody took the lock meanwhile, so the run goes on, and others can't take it.
func TestARunKeepsItsLockAfterASuspend(t *testing.T) {
	t.Parallel()
	b := open(t, config(testservers.S3(t)))
	l, suspend := suspendable(t, b)
	_, before, err := b.Get(t.Context(), store.LockKey)
	if err != nil {
		t.Fatal(err)
	}
	suspend()
	if ran, err := runStep(t, l, nothing); !ran || err != nil {
		t.Errorf("ran %t, %v", ran, err)
	}
	if _, after, err := b.Get(t.Context(), store.LockKey); err != nil || after == before {
		t.Errorf("the lease was not renewed: %v", err)
	}
}
