// SPDX-License-Identifier: Apache-2.0

package app

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/hook/vault"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
	"clusterup.dev/clusterup/internal/snapshot"
)

// The types of the commands for key holders, which import only this package.
type (
	Vault       = vault.Vault
	VaultKeys   = vault.Keys
	RootOptions = vault.RootOptions
	RootToken   = vault.Root

	TokenRemainsError = hook.TokenRemainsError
	CollectedShares   = custody.Collected
	Verified          = custody.Verified
)

func checkVault(a *App, c chosen, _ addon.Hook) error {
	settings, err := a.vaultSettings(c)
	if err != nil {
		return err
	}
	if !settings.OnRaft() && !slices.ContainsFunc(a.addons, func(o chosen) bool { return o.Name == consulOwner }) {
		at := []any{"spec", "addons", a.addonIndex(c.Name), "name"}
		return hint.With(a.env.Errorf(at, "%s stores in Consul, which this environment does not list", c.Name),
			"add {name: consul} to spec.addons, or set the value storage: {type: raft}")
	}
	requests, err := requestsTo(a, vaultOwner, vault.ReadRequest)
	if err != nil {
		return err
	}
	return vault.CheckRequests(c.Addon, settings, requests)
}

// vaultSettings reads the values of the add-on. Errors have the line in the environment's file.
func (a *App) vaultSettings(c chosen) (vault.Settings, error) {
	source := hook.Source{Addon: c.Name, At: func(path ...any) string { return a.env.At(a.valuePath(c, path)...) }}
	return vault.ParseSettings(source, c.values, operatorNames(a.env), a.env.Spec.Custodian)
}

// valuePath leads to one of an add-on's values in the environment's file.
func (a *App) valuePath(c chosen, path []any) []any {
	return append([]any{"spec", "addons", a.addonIndex(c.Name), "values"}, path...)
}

func openVault(s *Session, c chosen, _ addon.Hook) (*hook.Hook, error) {
	settings, err := s.vaultSettings(c)
	if err != nil {
		return nil, err
	}
	requests, err := requestsTo(s.App, vaultOwner, vault.ReadRequest)
	if err != nil {
		return nil, err
	}
	var holders []custody.Holder
	for _, h := range settings.Holders {
		holders = append(holders, custody.Holder{Name: h.Operator, Recipient: s.keys[h.Operator], PGP: s.env.PGPKeys()[h.Operator], Shares: h.Shares})
	}
	h, v := vault.Open(s.hookEnvironment(), c.Addon, vault.Config{
		Settings: settings, Holders: holders, Senders: s.shareSenders(), Custodian: s.env.Spec.Custodian, Requests: requests, Authority: environmentCA{s},
		Escrow: func(context.Context) (*custody.Escrow, error) {
			operator, err := s.currentOperator()
			dir, noDir := dataDir()
			if err = cmp.Or(err, noDir); s.mode != changing {
				err = nil // only an init needs them
			}
			return &custody.Escrow{Bucket: s.bucket, Operator: operator, Operators: s.operators(), Identities: s.identities, Dir: dir}, err
		},
		CheckLock: func(ctx context.Context) error { return s.lease.Check(ctx) },
		Snapshots: s.vaultSnapshots(),
		Skipped:   s.skipsAddon,
	})
	s.vault = v
	return h, nil
}

// shareSenders are the ways of spec.delivery.
func (a *App) shareSenders() (all []custody.Sender) {
	d := a.env.Spec.Delivery
	if d == nil {
		return nil
	}
	if d.Folder != "" {
		all = append(all, custody.Folder{Dir: filepath.Join(d.Folder, a.Name())})
	}
	if s := d.SMTP; s != nil {
		addresses := map[string]string{}
		for _, o := range a.env.Spec.Operators {
			addresses[o.Name] = o.Email
		}
		all = append(all, &custody.Mail{
			Environment: a.Name(), Host: s.Host, Port: s.Port, From: s.From, Encryption: s.TLS,
			UsernameEnv: s.UsernameEnv, PasswordEnv: s.PasswordEnv, Addresses: addresses,
		})
	}
	return all
}

// Vault returns the environment's Vault.
func (s *Session) Vault() (*Vault, error) {
	if s.vault == nil {
		return nil, hint.With(fmt.Errorf("%s has no Vault", s.Name()), "add {name: vault} to spec.addons (%s)", s.env.At("spec", "addons"))
	}
	return s.vault, nil
}

// Recorded calls do and records in the environment's history that it ran, and its result.
func (s *Session) Recorded(ctx context.Context, do func(ctx context.Context) error) error {
	end := s.begin(ctx, "", nil)
	err := do(ctx)
	end(ctx, nil, err)
	return err
}

// raftFolder is where the snapshots of a Vault on raft are, below backups/.
const raftFolder = "vault/"

func (s *Session) vaultSnapshots() *snapshot.Store { return s.snapshotStore("Vault", raftFolder) }

// vaultOnRaft is the environment's Vault, if it has snapshots of its own.
func (s *Session) vaultOnRaft() (*Vault, error) {
	v, err := s.Vault()
	if err != nil {
		return nil, err
	}
	return v, v.OnRaft()
}

// VaultSnapshots lists the snapshots of a Vault on raft, the newest first.
func (s *Session) VaultSnapshots(ctx context.Context) ([]SnapshotEntry, error) {
	if _, err := s.vaultOnRaft(); err != nil {
		return nil, err
	}
	return s.vaultSnapshots().List(ctx)
}

// TakeVaultSnapshot takes a snapshot of a Vault on raft, encrypted to the operators.
func (s *Session) TakeVaultSnapshot(ctx context.Context) (Snapshot, error) {
	return s.saveVault(ctx, snapshot.Manual)
}

func (s *Session) saveVault(ctx context.Context, trigger string) (Snapshot, error) {
	v, err := s.vaultOnRaft()
	if err != nil {
		return Snapshot{}, err
	}
	return s.vaultSnapshots().Save(ctx, trigger, s.operators(), func(w io.Writer) (snapshot.Content, error) { return v.Snapshot(ctx, w) })
}

// VaultRestoration is a checked and decrypted snapshot of Vault that was not restored yet.
type VaultRestoration struct {
	Snapshot
	Lost    bool // Vault has lost its storage
	vault   *Vault
	archive []byte
	proof   vault.Proof
}

// CollectShares collects the key shares that the restore needs: the current ones or, after
// the loss of all storage, those of the snapshot.
func (r *VaultRestoration) CollectShares(ctx context.Context) (*CollectedShares, error) {
	if r.Lost {
		return r.vault.CollectSnapshotShares(ctx, r.proof)
	}
	return r.vault.CollectShares(ctx)
}

// VaultRestored is the result of a restore.
type VaultRestored struct {
	Snapshot Snapshot     `json:"snapshot"`
	Safety   *Snapshot    `json:"safety,omitempty"` // of the data before
	Proven   vault.Proven `json:"proven"`
	Keys     VaultKeys    `json:"keys"` // that unseal it now
}

// PrepareVaultRestore reads a snapshot of Vault, the newest when name is empty, and refuses one
// that is damaged, encrypted to others, or of another Vault. Vault isn't changed.
func (s *Session) PrepareVaultRestore(ctx context.Context, name string) (*VaultRestoration, error) {
	v, err := s.vaultOnRaft()
	if err != nil {
		return nil, err
	}
	r := &VaultRestoration{vault: v}
	opened, err := s.vaultSnapshots().Open(ctx, name, s.identities, &r.proof)
	if err != nil {
		return nil, err
	}
	r.Snapshot = opened.Snapshot
	if r.Lost, err = v.CheckRestore(ctx, r.proof); err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", r.Name, err)
	}
	plain, err := opened.Reader()
	if err != nil {
		return nil, err
	}
	r.archive, err = io.ReadAll(plain) // still encrypted by Vault
	return r, err
}

// RestoreVault restores a snapshot with a threshold of key shares, after it has taken one of
// the current data, unless safety is off. It proves by reading that Vault has the data, and
// updates its configuration. say reports progress.
func (s *Session) RestoreVault(ctx context.Context, r *VaultRestoration, shares *CollectedShares, options RootOptions, safety bool, say func(string)) (restored VaultRestored, err error) {
	if err := shares.Enough(); err != nil {
		return restored, err
	}
	end := s.begin(ctx, "", nil)
	defer func() { end(ctx, nil, err) }()
	restored.Snapshot = r.Snapshot
	if restored.Safety, err = s.takeSafetySnapshot(ctx, "Vault", safety && !r.Lost, s.saveVault, say); err != nil {
		return restored, err
	}
	say("restoring " + r.Name)
	if r.Lost {
		restored.Proven, err = r.vault.RestoreLost(ctx, shares, r.archive, r.proof)
	} else {
		restored.Proven, err = r.vault.Restore(ctx, shares, options, r.archive, r.proof)
	}
	if err != nil {
		return restored, err
	}
	say("updating its configuration")
	for _, step := range r.vault.Steps() {
		if name := step.Name; name != vault.UnsealStep && name != vault.ConfigureStep {
			continue
		}
		if err := carryOutStep(ctx, step); err != nil {
			return restored, fmt.Errorf("after the restore, which is proven: %w", err)
		}
	}
	restored.Keys, err = r.vault.Keys(ctx)
	return restored, err
}

// carryOutStep plans and applies one step.
func carryOutStep(ctx context.Context, step converge.Step) error {
	step.After = nil
	planned, err := converge.PlanAll(ctx, []converge.Step{step})
	if err != nil {
		return err
	}
	_, err = converge.Runner{}.Apply(ctx, planned)
	return err
}
