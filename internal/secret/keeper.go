// SPDX-License-Identifier: Apache-2.0

package secret

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

// Keeper stores tokens sealed, and generates those that are missing, as
// tokens/<addon>/<name>/<generation>.age. The newest generation is the token. Older ones
// stay, because something may still need them; an old CA is trusted until there is a
// <generation>.retired.
type Keeper struct {
	Bucket     store.Bucket
	Recipients []Recipient // who can open new tokens
	Identities []Identity  // what this run opens tokens with
	// Check, if given, returns an error if the bucket has older tokens than it had before. It gets the newest generation, and
	// the newest retired one, by the token's ID.
	Check func(newest, retired map[string]int) error
}

const prefix = "tokens/"

var keyPattern = regexp.MustCompile(`^tokens/([a-z0-9-]+/[a-z0-9-]+)/(\d{6})\.(age|retired)$`)

func keyOf(id string, generation int) string {
	return fmt.Sprintf("%s%s/%06d.age", prefix, id, generation)
}

// FirstKey returns the key of the token's first generation in the bucket.
func (s Spec) FirstKey() string { return keyOf(s.ID(), 1) }

// generations are those of one token in the bucket.
type generations struct {
	newest  int   // 0 when there is none
	older   []int // those before it that are not retired, the newest first
	retired int   // the newest retired one
	foreign error // set if another writer has stored the mark of retired
}

// list returns the generations of every token by its ID, with one request, and one for each
// retired token: the signature of its mark is verified, because a name alone must not end the trust in a CA.
func (k *Keeper) list(ctx context.Context) (map[string]generations, error) {
	entries, err := k.Bucket.List(ctx, prefix)
	if err != nil {
		return nil, fmt.Errorf("listing the tokens: %w", err)
	}
	all := make(map[string]generations)
	var marks []string // of the newest retired generations; those before them are retired too
	newest, retired := map[string]int{}, map[string]int{}
	for _, e := range slices.Backward(entries) { // the newest first, and each .retired before its .age
		m := keyPattern.FindStringSubmatch(e.Key)
		if m == nil {
			continue
		}
		number, _ := strconv.Atoi(m[2]) // six digits
		g := all[m[1]]
		switch {
		case m[3] == "retired":
			if g.retired == 0 {
				g.retired, retired[m[1]] = number, number
				marks = append(marks, e.Key)
			}
		case g.newest == 0:
			g.newest, newest[m[1]] = number, number
		case number > g.retired:
			g.older = append(g.older, number)
		}
		all[m[1]] = g
	}
	foreign := make([]error, len(marks))
	err = store.ForEach(ctx, marks, func(ctx context.Context, i int, key string) error {
		_, _, err := k.Bucket.Get(ctx, key)
		if errors.Is(err, store.ErrForeign) { // an error only for runs that use this token
			foreign[i], err = err, nil
		}
		return err
	})
	for i, key := range marks {
		if id := keyPattern.FindStringSubmatch(key)[1]; foreign[i] != nil {
			all[id] = generations{newest: max(1, all[id].newest), foreign: foreign[i]}
			delete(retired, id)
		}
	}
	if err == nil && k.Check != nil {
		if err = k.Check(newest, retired); err != nil {
			err = cmp.Or(append(foreign, err)...)
		}
	}
	return all, err
}

// Missing returns the specs whose token is not stored. It makes one request.
func (k *Keeper) Missing(ctx context.Context, specs []Spec) ([]Spec, error) {
	all, err := k.list(ctx)
	if err != nil {
		return nil, err
	}
	_, missing := split(specs, all)
	return missing, nil
}

func split(specs []Spec, all map[string]generations) (stored, missing []Spec) {
	for _, s := range specs {
		if all[s.ID()].newest > 0 {
			stored = append(stored, s)
		} else {
			missing = append(missing, s)
		}
	}
	return stored, missing
}

// Make creates the tokens that are not stored. If another run creates them at the same
// time, those that are stored first are used by both.
func (k *Keeper) Make(ctx context.Context, specs []Spec) error {
	for _, s := range specs {
		if err := s.Validate(); err != nil {
			return err
		}
	}
	missing, err := k.Missing(ctx, specs)
	if err != nil {
		return err
	}
	for _, certs := range []bool{false, true} { // a certificate is issued by a CA that was read back
		if err := k.create(ctx, slices.DeleteFunc(slices.Clone(missing), func(s Spec) bool { return (s.Kind == Cert) != certs }), nil); err != nil {
			return err
		}
	}
	return nil
}

// Rotate creates one more generation of each token, which is the token from then on. The
// newest generation of its CA issues a certificate. If two runs rotate at the same time,
// they create the same generation. The caller holds the run lock, and distributes the new
// tokens.
func (k *Keeper) Rotate(ctx context.Context, specs ...Spec) error {
	all, err := k.list(ctx)
	if err != nil {
		return err
	}
	for _, s := range specs {
		if all[s.ID()].newest == 0 {
			return fmt.Errorf("token %s: there is none to rotate", s.ID())
		}
	}
	return k.create(ctx, specs, all)
}

// Set stores the next generation of a given token. The caller holds the run lock.
func (k *Keeper) Set(ctx context.Context, s Spec, value Value) error {
	switch {
	case value.IsZero():
		return fmt.Errorf("token %s: the value is empty", s.ID())
	case !utf8.Valid(value.Reveal()):
		return hint.With(fmt.Errorf("token %s: the value isn't text", s.ID()), "encode it with base64, and use it in data instead of stringData")
	}
	all, err := k.list(ctx)
	if err == nil {
		err = k.checkOperator()
	}
	if err != nil {
		return err
	}
	return k.store(ctx, token{spec: s, secret: value}, all[s.ID()].newest+1)
}

// checkOperator returns an error if this run could not read the tokens that it stores.
func (k *Keeper) checkOperator() error {
	isOperator := func(i Identity) bool { return slices.ContainsFunc(k.Recipients, i.Recipient().Equal) }
	if !slices.ContainsFunc(k.Identities, isOperator) {
		return hint.With(errors.New("the current operator is not in spec.operators, and could not open the tokens"),
			"name the private key of one of the operators with --identity FILE, or add yours to spec.operators")
	}
	return nil
}

// store returns an error that wraps store.ErrExists if the generation is stored already.
func (k *Keeper) store(ctx context.Context, t token, generation int) error {
	sealed, err := t.seal(k.Recipients)
	if err == nil {
		_, err = k.Bucket.PutNew(ctx, keyOf(t.spec.ID(), generation), sealed)
	}
	if err != nil {
		return fmt.Errorf("storing token %s: %w", t.spec.ID(), err)
	}
	return nil
}

// create stores the generation after those in all, unless it is stored already.
func (k *Keeper) create(ctx context.Context, specs []Spec, all map[string]generations) error {
	if len(specs) == 0 {
		return nil
	}
	if err := k.checkOperator(); err != nil {
		return err
	}
	var authorities []Spec
	for _, s := range specs {
		if s.Kind == Given {
			return fmt.Errorf("token %s can't be generated: an operator sets it", s.ID())
		}
		if s.Kind == Cert {
			addon, name, _ := strings.Cut(s.CA, "/")
			authorities = append(authorities, Spec{Addon: addon, Name: name, Kind: CA})
		}
	}
	issuers, missing, err := k.LoadStored(ctx, authorities)
	switch {
	case err != nil:
		return err
	case len(missing) > 0:
		return fmt.Errorf("there is no token %s to issue certificates", missing[0].ID())
	}
	return store.ForEach(ctx, specs, func(ctx context.Context, _ int, s Spec) error {
		t, err := generate(s, issuers.tokens[s.CA], time.Now())
		if err != nil {
			return err
		}
		defer t.secret.Wipe()
		if err := k.store(ctx, t, all[s.ID()].newest+1); !errors.Is(err, store.ErrExists) {
			return err
		}
		return nil
	})
}

// Load reads tokens. If some are missing, it reads none, and the error wraps
// converge.ErrNotYet.
func (k *Keeper) Load(ctx context.Context, specs []Spec) (*Set, error) {
	all, err := k.list(ctx)
	if err != nil {
		return nil, err
	}
	stored, missing := split(specs, all)
	if len(missing) == 0 {
		return k.readAll(ctx, stored, all)
	}
	names := make([]string, 0, len(missing))
	for _, s := range missing {
		names = append(names, s.ID())
	}
	return nil, fmt.Errorf("tokens %s: %w", strings.Join(names, ", "), converge.ErrNotYet)
}

// LoadStored reads the tokens that are stored, and returns the specs of the others.
func (k *Keeper) LoadStored(ctx context.Context, specs []Spec) (*Set, []Spec, error) {
	all, err := k.list(ctx)
	if err != nil {
		return nil, nil, err
	}
	stored, missing := split(specs, all)
	set, err := k.readAll(ctx, stored, all)
	return set, missing, err
}

// LoadAll reads every stored token of add-ons, also those that they don't have any more. It skips foreign objects.
func (k *Keeper) LoadAll(ctx context.Context, addons []string) (*Set, error) {
	all, err := k.list(ctx)
	if err != nil {
		return nil, err
	}
	var specs []Spec
	for id, g := range all {
		if addon, name, _ := strings.Cut(id, "/"); g.newest > 0 && slices.Contains(addons, addon) {
			specs = append(specs, Spec{Addon: addon, Name: name})
		}
	}
	tokens := make([]token, len(specs))
	err = store.ForEach(ctx, specs, func(ctx context.Context, i int, s Spec) (err error) {
		if tokens[i], err = k.read(ctx, s, all[s.ID()].newest); errors.Is(err, store.ErrForeign) {
			return nil
		}
		return err
	})
	set := &Set{tokens: map[string]token{}}
	for _, t := range tokens {
		if t.number > 0 {
			set.tokens[t.spec.ID()] = t
		}
	}
	return set, err
}

// Copy stores the value of the token with the ID from as the next generation of another one. It returns an error if
// from isn't stored or has another kind. The caller holds the run lock.
func (k *Keeper) Copy(ctx context.Context, from string, to Spec) error {
	all, err := k.list(ctx)
	if err == nil {
		err = k.checkOperator()
	}
	if err != nil {
		return err
	}
	if all[from].newest == 0 {
		return hint.With(fmt.Errorf("the bucket has no token %q", from),
			"it has %s", strings.Join(slices.Sorted(maps.Keys(all)), ", "))
	}
	addon, name, _ := strings.Cut(from, "/")
	t, err := k.read(ctx, Spec{Addon: addon, Name: name, Kind: to.Kind}, all[from].newest)
	if err != nil {
		return err
	}
	defer t.secret.Wipe()
	t.spec = to
	if to.Kind == Cert {
		addon, name, _ := strings.Cut(to.CA, "/")
		issuers, missing, err := k.LoadStored(ctx, []Spec{{Addon: addon, Name: name, Kind: CA}})
		if err != nil {
			return err
		}
		if len(missing) > 0 || issuers.With(to, t.secret, t.public).Issuer(to.ID()) == 0 {
			return hint.With(fmt.Errorf("token %s was not issued by %s", from, to.CA), "copy its CA first")
		}
	}
	return k.store(ctx, t, all[to.ID()].newest+1)
}

func (k *Keeper) readAll(ctx context.Context, specs []Spec, all map[string]generations) (*Set, error) {
	tokens := make([]token, len(specs))
	err := store.ForEach(ctx, specs, func(ctx context.Context, i int, s Spec) (err error) {
		tokens[i], err = k.readTrusted(ctx, s, all[s.ID()])
		return err
	})
	if err != nil {
		return nil, err
	}
	set := &Set{tokens: make(map[string]token, len(specs))}
	for _, t := range tokens {
		set.tokens[t.spec.ID()] = t
	}
	return set, set.checkCertificates()
}

// readTrusted reads the newest generation, and the certificates of the older generations
// of a CA that are still trusted.
func (k *Keeper) readTrusted(ctx context.Context, s Spec, all generations) (token, error) {
	if all.foreign != nil {
		return token{}, all.foreign
	}
	t, err := k.read(ctx, s, all.newest)
	if err != nil {
		return token{}, err
	}
	t.older = all.older
	if s.Kind != CA {
		return t, nil
	}
	for _, number := range t.older {
		old, err := k.read(ctx, s, number)
		if err != nil {
			return token{}, err
		}
		old.secret.Wipe()
		t.public += old.public
	}
	return t, nil
}

// Generation is one stored generation of a token.
type Generation struct {
	Number int // from 1
	Secret Value
	Public string
}

// Older reads the generations before the newest one that are not retired, the newest
// first. Something may still use them, such as a restored backup.
func (k *Keeper) Older(ctx context.Context, s Spec) ([]Generation, error) {
	all, err := k.list(ctx)
	if err != nil {
		return nil, err
	}
	if err := all[s.ID()].foreign; err != nil {
		return nil, err
	}
	numbers := all[s.ID()].older
	older := make([]Generation, len(numbers))
	return older, store.ForEach(ctx, numbers, func(ctx context.Context, i, number int) error {
		t, err := k.read(ctx, s, number)
		older[i] = Generation{Number: number, Secret: t.secret, Public: t.public}
		return err
	})
}

// Retire removes the trust in all generations of a token but the newest. Certificates that
// they issued must not be in use any more.
func (k *Keeper) Retire(ctx context.Context, id string) error {
	all, err := k.list(ctx)
	if err != nil {
		return err
	}
	if err := all[id].foreign; err != nil {
		return err
	}
	for _, number := range all[id].older {
		key := strings.TrimSuffix(keyOf(id, number), ".age") + ".retired"
		if _, err := k.Bucket.PutNew(ctx, key, []byte("{}\n")); err != nil && !errors.Is(err, store.ErrExists) {
			return fmt.Errorf("retiring generation %d of %s: %w", number, id, err)
		}
	}
	return nil
}

// stored is the plaintext of a sealed token. It has the ID, so that an object that was
// moved to another key is noticed.
type stored struct {
	ID     string `json:"id"`
	Kind   Kind   `json:"kind"`
	Secret string `json:"secret"`
	Public string `json:"public,omitempty"`
}

func (t token) seal(to []Recipient) ([]byte, error) {
	plain, err := json.Marshal(stored{ID: t.spec.ID(), Kind: t.spec.Kind, Secret: t.secret.RevealString(), Public: t.public})
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	return Seal(plain, to)
}

// read opens one generation of a token and checks that it is what spec requests; without a kind, any will do.
func (k *Keeper) read(ctx context.Context, spec Spec, generation int) (token, error) {
	key := keyOf(spec.ID(), generation)
	sealed, _, err := k.Bucket.Get(ctx, key)
	if err != nil {
		return token{}, fmt.Errorf("reading token %s: %w", spec.ID(), err)
	}
	plain, err := Open(sealed, k.Identities)
	switch {
	case errors.Is(err, ErrNoIdentity):
		return token{}, hint.With(fmt.Errorf("token %s: %w", spec.ID(), err),
			"run with the private key of one of the operators: --identity FILE")
	case err != nil:
		return token{}, fmt.Errorf("token %s (%s) is damaged: %w", spec.ID(), key, err)
	}
	defer plain.Wipe()
	var s stored
	if err := json.Unmarshal(plain.Reveal(), &s); err != nil {
		return token{}, fmt.Errorf("token %s (%s) is damaged", spec.ID(), key) // the cause could quote it
	}
	switch {
	case s.ID != spec.ID():
		return token{}, fmt.Errorf("%s holds the token %s", key, s.ID)
	case spec.Kind != "" && s.Kind != spec.Kind:
		return token{}, fmt.Errorf("token %s is stored as a %s, and has to be a %s", spec.ID(), s.Kind, spec.Kind)
	case s.Secret == "":
		return token{}, fmt.Errorf("token %s (%s) is empty", spec.ID(), key)
	}
	spec.Kind = s.Kind
	return token{spec: spec, secret: NewString(s.Secret), public: s.Public, number: generation}, nil
}

// checkCertificates refuses a certificate whose CA was replaced since.
func (s *Set) checkCertificates() error {
	for _, id := range s.IDs() {
		leaf := s.tokens[id].spec
		if leaf.Kind == Cert && s.tokens[leaf.CA].spec.Kind == CA && s.Issuer(id) == 0 {
			return hint.With(fmt.Errorf("token %s was not issued by %s", id, leaf.CA),
				"delete the objects below %s%s/ in the bucket to have it reissued", prefix, id)
		}
	}
	return nil
}
