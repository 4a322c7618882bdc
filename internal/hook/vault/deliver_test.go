// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/test/steptest"
)

// pigeon is a courier that may get lost.
type pigeon struct {
	lost    bool
	brought []string
}

func (*pigeon) Way() string { return "pigeon" }

func (*pigeon) Address(holder string) string {
	if holder == "carol" {
		return ""
	}
	return "loft of " + holder
}

func (p *pigeon) Send(_ context.Context, holder string, files []custody.File) error {
	if p.lost {
		return errors.New("it did not come back")
	}
	for _, f := range files {
		if !strings.HasPrefix(string(f.Data), "age-encryption.org/v1") {
			return errors.New("it is not sealed")
		}
		p.brought = append(p.brought, filepath.Base(f.Name))
	}
	return nil
}

// dealtTo is a bucket with an init that was dealt, two shares to alice and one each
// to bob and carol.
func dealtTo(t *testing.T, couriers ...custody.Sender) (*Vault, *custody.Escrow, custody.Journal) {
	t.Helper()
	id, err := secret.CreateIdentity(filepath.Join(t.TempDir(), "alice", "identity.txt"))
	if err != nil {
		t.Fatal(err)
	}
	runner := custody.Holder{Name: "alice", Recipient: id.Recipient(), Shares: 2}
	holders := []custody.Holder{runner, {Name: "bob", Recipient: id.Recipient(), Shares: 1}, {Name: "carol", Recipient: id.Recipient(), Shares: 1}}
	e := &custody.Escrow{Bucket: &folder{dir: t.TempDir()}, Operator: runner, Identities: []secret.Identity{id}}
	v := New(Config{Senders: couriers, Escrow: func(context.Context) (*custody.Escrow, error) { return e, nil }})
	j, err := e.BeginInit(t.Context(), custody.Journal{}, holders, 2)
	if err != nil {
		t.Fatal(err)
	}
	if plan, err := v.deliverStep().Plan(t.Context()); err != nil || plan.After != "vault/init" {
		t.Fatalf("before the shares are dealt: %+v, %v", plan, err)
	}
	answer := &custody.Response{Root: secret.NewString("root")}
	for n := range 4 {
		answer.Shares = append(answer.Shares, secret.NewValue(fmt.Appendf(nil, "share-number-%d-of-an-init", n)))
	}
	sealed, err := e.Seal(j, holders, answer)
	if err != nil {
		t.Fatal(err)
	}
	if j, err = e.Distribute(t.Context(), j, sealed); err != nil {
		t.Fatal(err)
	}
	return v, e, j
}

// TestDeliver proves that every holder who can be reached gets their sealed shares in
// every way, once, that a way that fails keeps none of the others back and is in the
// next plan, and that what was sent is recorded.
func TestDeliver(t *testing.T) {
	bird, dir := &pigeon{lost: true}, t.TempDir()
	v, e, j := dealtTo(t, bird, custody.Folder{Dir: dir})
	step := v.deliverStep()
	plan, err := step.Plan(t.Context())
	if err != nil || len(plan.Changes) != 5 || plan.Changes[0].Subject.String() != "key shares of alice" || !strings.Contains(plan.Changes[0].Note, "send 2, sealed, by pigeon to loft of alice") {
		t.Fatalf("%+v, %v", plan, err)
	}
	err = plan.Apply(t.Context())
	if err == nil || strings.Count(err.Error(), "it did not come back") != 2 || !strings.Contains(err.Error(), "sending bob their key shares by pigeon") {
		t.Errorf("%v", err)
	}
	files, err := filepath.Glob(filepath.Join(dir, j.ID, "*.age"))
	if err != nil || len(files) != 4 {
		t.Errorf("in the folder: %v, %v", files, err)
	}
	if err := plan.Apply(t.Context()); !errors.Is(err, converge.ErrStale) {
		t.Errorf("a plan of yesterday: %v", err)
	}
	plan, err = step.Plan(t.Context())
	if err != nil || len(plan.Changes) != 2 {
		t.Fatalf("%+v, %v", plan, err)
	}
	bird.lost = false
	if err := plan.Apply(t.Context()); err != nil {
		t.Fatal(err)
	}
	slices.Sort(bird.brought)
	if !slices.Equal(bird.brought, []string{"alice-1.age", "alice-2.age", "bob-1.age"}) {
		t.Errorf("brought %v", bird.brought)
	}
	shares, err := e.List(t.Context(), j)
	if err != nil || len(shares) != 4 || len(shares[0].Delivered) != 2 || shares[0].Delivered[1].To != "loft of alice" || len(shares[3].Delivered) != 1 {
		t.Errorf("%+v, %v", shares, err)
	}
	if plan, err := step.Plan(t.Context()); err != nil || !plan.Empty() {
		t.Errorf("%+v, %v", plan, err)
	}
	if _, err := e.Record(t.Context(), j, custody.Destroyed); err != nil {
		t.Fatal(err)
	}
	if plan, err := step.Plan(t.Context()); err != nil || plan.After != "vault/init" {
		t.Errorf("of a destroyed environment: %+v, %v", plan, err)
	}
}

// TestDeliverOnlySealed proves that nothing but a sealed file goes out.
func TestDeliverOnlySealed(t *testing.T) {
	bird := &pigeon{}
	v, e, j := dealtTo(t, bird)
	key := "keys/" + j.ID + "/bob-1.age"
	if err := e.Bucket.Delete(t.Context(), key); err != nil {
		t.Fatal(err)
	}
	if _, err := e.Bucket.PutNew(t.Context(), key, []byte("c2hhcmU=")); err != nil {
		t.Fatal(err)
	}
	plan, err := deliverStep{v}.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := plan.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "bob-1.age is not encrypted") {
		t.Errorf("%v", err)
	}
	if !slices.Equal(bird.brought, []string{"alice-1.age", "alice-2.age"}) {
		t.Errorf("brought %v", bird.brought)
	}
}

// TestDeliverConformance proves that the step keeps the contract of a step.
func TestDeliverConformance(t *testing.T) {
	v, _, _ := dealtTo(t, custody.Folder{Dir: t.TempDir()})
	steptest.Run(t, func() converge.Step { return v.deliverStep() })
}
