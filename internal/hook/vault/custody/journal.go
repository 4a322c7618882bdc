// SPDX-License-Identifier: Apache-2.0

package custody

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
)

// State is the last record of a journal.
type State string

// An init goes through Intent, Stored, Configured and Revoked. A rekey goes through
// Intent and Stored to Live or Dropped. After Stored it is unknown which shares unseal
// Vault, those of before or those of the rekey; the bucket has both.
const (
	Intent     State = "intent"     // the request is about to be sent
	Stored     State = "stored"     // every share was stored for its holder and read back
	Configured State = "configured" // the first configuration is done; the root token is still valid
	Revoked    State = "revoked"    // the root token is revoked, and its encrypted copy is deleted
	Destroyed  State = "destroyed"  // the environment was destroyed; the shares remain

	Live    State = "live"    // Vault takes the shares of this rekey
	Dropped State = "dropped" // Vault takes others
)

// Journal is an init or a rekey. The zero Journal means that Vault was never initialised.
type Journal struct {
	ID        string
	State     State
	Before    State // of the record before the last one
	Threshold int
	Shares    map[string]int    // by holder
	Keys      map[string]string // public key that the shares are encrypted to, by holder
	Operator  string            // who began it, and can decrypt the root token
	Response  bool              // answer.json exists, or the same on this machine

	seq    int
	folder string
	rekeys []Journal // of an init, oldest first: those whose shares were stored
	others []Journal // the other inits whose shares were stored
}

const (
	journalPrefix = "vault/"
	rekeyPrefix   = "rekey-"
	responseName  = "answer.json"
	probeName     = "probe"
)

// Exists reports whether there ever was an init.
func (j Journal) Exists() bool { return j.ID != "" }

// HasShares reports whether the bucket or this machine has the key shares.
func (j Journal) HasShares() bool { return j.Response || j.IsDistributed() }

// IsDistributed reports whether every share was stored for its holder.
func (j Journal) IsDistributed() bool {
	reached := j.State
	if reached == Destroyed {
		reached = j.Before
	}
	return j.Exists() && reached != Intent
}

// HasPGP reports whether a holder has a PGP key.
func (j Journal) HasPGP() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(j.Keys)), secret.IsPGP)
}

// Current is the init or the rekey whose shares unseal Vault, as far as is known.
func (j Journal) Current() Journal {
	for _, r := range slices.Backward(j.rekeys) {
		if r.State == Live {
			return r
		}
	}
	return j
}

// Pending is a rekey whose shares are stored, while it is unknown whether Vault takes them.
func (j Journal) Pending() (Journal, bool) {
	if n := len(j.rekeys); n > 0 && j.rekeys[n-1].State == Stored {
		return j.rekeys[n-1], true
	}
	return Journal{}, false
}

// Earlier are the other sets of shares: those that Vault took once, the newest first, then those
// that it never took as far as is known, and those of destroyed environments. After a restore, Vault takes
// the shares of the snapshot's day again.
func (j Journal) Earlier() []Journal {
	current := j.Current()
	pending, _ := j.Pending()
	var taken, others []Journal
	for _, r := range slices.Backward(j.rekeys) {
		switch {
		case r.ID == current.ID || r.ID == pending.ID:
		case r.State == Live || r.Before == Live:
			taken = append(taken, r)
		default:
			others = append(others, r)
		}
	}
	if current.ID != j.ID {
		taken = append(taken, j)
	}
	for _, o := range j.others {
		others = append(others, o.Current())
		if pending, ok := o.Pending(); ok {
			others = append(others, pending)
		}
		others = append(others, o.Earlier()...)
	}
	return append(taken, others...)
}

// OtherKeys names the holders whose shares are encrypted to another key than their
// current one.
func (j Journal) OtherKeys(now []Holder) []string {
	var names []string
	for _, h := range now {
		if was, ok := j.Keys[h.Name]; ok && was != h.Key() {
			names = append(names, h.Name)
		}
	}
	return names
}

// record is a journal entry. Only an intent names holders.
type record struct {
	State     State             `json:"state"`
	At        time.Time         `json:"at"`
	By        string            `json:"by"`
	Threshold int               `json:"threshold,omitempty"`
	Shares    map[string]int    `json:"shares,omitempty"`
	Keys      map[string]string `json:"keys,omitempty"`
}

// Read reads the newest init and its rekeys, or the one whose storage was restored since. The error wraps
// store.ErrNotFound when a journal has lost its first record, which only an interrupted purge causes.
func (e *Escrow) Read(ctx context.Context) (Journal, error) {
	entries, err := e.Bucket.List(ctx, journalPrefix)
	if err != nil {
		return Journal{}, fmt.Errorf("listing the journal of Vault's init: %w", err)
	}
	j, err := e.readListed(ctx, entries)
	if !errors.Is(err, store.ErrForeign) && !errors.Is(err, store.ErrNotFound) {
		return j, err
	}
	// Another program may have a folder whose names look like those of a journal.
	entries, err = store.OwnedGroups(ctx, e.Bucket, entries, func(key string) string {
		id, _, _ := strings.Cut(strings.TrimPrefix(key, journalPrefix), "/")
		return id
	})
	if err != nil {
		return Journal{}, fmt.Errorf("listing the journal of Vault's init: %w", err)
	}
	return e.readListed(ctx, entries)
}

// readListed is Read with a listing of the journals.
func (e *Escrow) readListed(ctx context.Context, entries []store.Entry) (Journal, error) {
	inits := journals(entries, journalPrefix)
	if len(inits) == 0 {
		return Journal{}, nil
	}
	j := inits[len(inits)-1]
	if err := e.readInit(ctx, &j, entries); err != nil {
		return j, err
	}
	for _, other := range slices.Backward(inits[:len(inits)-1]) {
		if !other.IsDistributed() {
			continue
		}
		if err := e.readInit(ctx, &other, entries); errors.Is(err, store.ErrNotFound) {
			continue // an interrupted purge has deleted a part of it
		} else if err != nil {
			return j, err
		}
		if j.State == Destroyed && other.State != Destroyed {
			other.others, j.others = j.others, nil
			j, other = other, j
		}
		j.others = append(j.others, other)
	}
	return j, nil
}

func (e *Escrow) readInit(ctx context.Context, j *Journal, entries []store.Entry) error {
	j.Response = j.Response || files.Exists(e.responseFile(*j))
	if err := e.readIntent(ctx, j); err != nil {
		return err
	}
	for _, r := range journals(entries, j.folder+rekeyPrefix) {
		if r.State == Intent {
			continue // Vault can't take its shares
		}
		if err := e.readIntent(ctx, &r); err != nil {
			return err
		}
		j.rekeys = append(j.rekeys, r)
	}
	return nil
}

// journals finds the journals <prefix><id>/ in a sorted listing, oldest first, without
// what their intents say.
func journals(entries []store.Entry, prefix string) []Journal {
	var all []Journal
	for _, entry := range entries {
		rest, ok := strings.CutPrefix(entry.Key, prefix)
		id, name, isIn := strings.Cut(rest, "/")
		if !ok || !isIn {
			continue
		}
		last := len(all) - 1
		if name == responseName && last >= 0 && all[last].ID == id { // it sorts after the records
			all[last].Response = true
		}
		var seq int
		var state State
		if _, err := fmt.Sscanf(strings.TrimSuffix(name, ".json"), "%04d-%s", &seq, &state); err != nil {
			continue
		}
		isKnown := slices.Contains([]State{Intent, Stored, Configured, Revoked, Destroyed, Live, Dropped}, state)
		if !isKnown || name != (Journal{}).recordKey(seq, state) {
			continue
		}
		if last < 0 || all[last].ID != id {
			all, last = append(all, Journal{ID: id, folder: prefix + id + "/"}), last+1
		}
		all[last].seq, all[last].Before, all[last].State = seq, all[last].State, state
	}
	return all
}

func (e *Escrow) readIntent(ctx context.Context, j *Journal) error {
	var intent record
	err := e.getJSON(ctx, j.recordKey(1, Intent), &intent)
	if errors.Is(err, store.ErrNotFound) {
		return hint.With(err, "a purge was interrupted: `clusterup destroy ENV --purge` deletes the rest; if there was no purge, restore that object")
	}
	if err == nil && j.seq > 1 { // the state comes from a name in the listing, which has no signature
		_, _, err = e.Bucket.Get(ctx, j.recordKey(j.seq, j.State))
	}
	j.Threshold, j.Shares, j.Keys, j.Operator = intent.Threshold, intent.Shares, intent.Keys, intent.By
	return err
}

func (j Journal) recordKey(seq int, state State) string {
	return fmt.Sprintf("%s%04d-%s.json", j.folder, seq, state)
}

// Record adds a state to a journal and returns the journal with it.
func (e *Escrow) Record(ctx context.Context, j Journal, state State) (Journal, error) {
	return e.add(ctx, j, record{State: state})
}

func (e *Escrow) add(ctx context.Context, j Journal, r record) (Journal, error) {
	r.At, r.By = time.Now().UTC().Truncate(time.Second), e.Operator.Name
	if err := e.putJSON(ctx, j.recordKey(j.seq+1, r.State), r); err != nil {
		return j, err
	}
	j.seq, j.Before, j.State = j.seq+1, j.State, r.State
	return j, nil
}

// SetCurrent records that Vault takes the shares of this set, and none that came later. Holders
// with PGP keys may still finish a pending rekey.
func (e *Escrow) SetCurrent(ctx context.Context, j, to Journal) error {
	for _, o := range j.others {
		if !strings.HasPrefix(to.folder, o.folder) {
			continue
		}
		if o.State == Destroyed {
			if _, err := e.Record(ctx, o, o.Before); err != nil {
				return err
			}
		}
		if _, err := e.Record(ctx, j, Destroyed); err != nil {
			return err
		}
		j = o
		break
	}
	for _, r := range j.rekeys {
		state := r.State
		switch {
		case r.ID == to.ID:
			state = Live
		case r.ID > to.ID && (r.State == Live || r.State == Stored && !r.HasPGP()):
			state = Dropped
		}
		if state == r.State {
			continue
		}
		if _, err := e.Record(ctx, r, state); err != nil {
			return err
		}
	}
	return nil
}

// BeginInit records that an init for these holders is about to be sent, after it has
// proved that its response can be stored. An equal intent that led to nothing is continued.
func (e *Escrow) BeginInit(ctx context.Context, was Journal, holders []Holder, threshold int) (Journal, error) {
	next := e.newJournal(journalPrefix, was.ID, holders, threshold)
	if was.State == Intent && !was.Response && was.Threshold == threshold && was.Operator == next.Operator &&
		maps.Equal(was.Shares, next.Shares) && maps.Equal(was.Keys, next.Keys) {
		next = was
	}
	return e.begin(ctx, next, holders)
}

// BeginRekey does the same for a rekey of the init j.
func (e *Escrow) BeginRekey(ctx context.Context, j Journal, holders []Holder, threshold int) (Journal, error) {
	last := j.ID
	if n := len(j.rekeys); n > 0 {
		last = j.rekeys[n-1].ID
	}
	return e.begin(ctx, e.newJournal(j.folder+rekeyPrefix, last, holders, threshold), holders)
}

func (e *Escrow) newJournal(prefix, after string, holders []Holder, threshold int) Journal {
	j := Journal{ID: newID(time.Now(), after), Threshold: threshold, Shares: map[string]int{}, Keys: map[string]string{}, Operator: e.Operator.Name}
	j.folder = prefix + j.ID + "/"
	for _, h := range holders {
		j.Shares[h.Name] += h.Shares
		j.Keys[h.Name] = h.Key()
	}
	return j
}

func (e *Escrow) begin(ctx context.Context, j Journal, holders []Holder) (_ Journal, err error) {
	if j.State != Intent {
		if j, err = e.add(ctx, j, record{State: Intent, Threshold: j.Threshold, Shares: j.Shares, Keys: j.Keys}); err != nil {
			return j, err
		}
	}
	if err := e.rehearse(ctx, j, holders); err != nil {
		return j, fmt.Errorf("before the init or the rekey: %w", err)
	}
	return j, nil
}

// rehearse encrypts, stores, reads back, decrypts and deletes random bytes as will be
// done with the shares.
func (e *Escrow) rehearse(ctx context.Context, j Journal, holders []Holder) error {
	probe := make([]byte, 32)
	_, _ = rand.Read(probe) // never fails
	var sealed []byte
	for _, h := range append(slices.Clone(holders), e.Operator) { // the operator last, who decrypts it
		var err error
		if h.PGP.IsZero() {
			sealed, err = secret.Seal(probe, []secret.Recipient{h.Recipient})
		} else {
			err = h.PGP.Usable(time.Now())
		}
		if err != nil {
			return fmt.Errorf("encrypting to %s: %w", h.Name, err)
		}
	}
	opened, err := secret.Open(sealed, e.Identities)
	if err != nil {
		return fmt.Errorf("decrypting what is encrypted to %s: %w", e.Operator.Name, err)
	}
	if string(opened.Reveal()) != string(probe) {
		return errors.New("what was encrypted doesn't decrypt to what it was")
	}
	for _, folder := range []string{keysPrefix + j.ID + "/", j.folder} {
		key := folder + probeName
		if err := cmp.Or(e.Bucket.Delete(ctx, key), e.put(ctx, key, sealed), e.Bucket.Delete(ctx, key)); err != nil { // a killed run may have left one
			return err
		}
	}
	return nil
}

const idTime = "20060102t150405.000000"

// newID returns the time and random bytes. It sorts after the ID was, even when the clock
// of this machine is behind.
func newID(now time.Time, was string) string {
	b := make([]byte, 4)
	_, _ = rand.Read(b) // never fails
	random := "-" + hex.EncodeToString(b)
	if id := now.UTC().Format(idTime) + random; id > was {
		return id
	}
	at, err := time.Parse(idTime, was[:min(len(was), len(idTime))])
	if err != nil {
		return was + random
	}
	return at.Add(time.Microsecond).Format(idTime) + random
}
