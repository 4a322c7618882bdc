// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"fmt"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/secret"
)

func isSeed(id string) bool { return strings.HasSuffix(id, addon.SeedID("")) }

// tokensIn returns the IDs of the tokens of which a value contains a half.
func tokensIn(value string, tokens *secret.Set) []string {
	var ids []string
	for _, id := range tokens.IDs() {
		private, _ := tokens.Secret(id)
		public, _ := tokens.Public(id)
		isInValue := func(half string) bool { return half != "" && strings.Contains(value, strings.TrimSpace(half)) }
		if isInValue(private.RevealString()) || !addon.IsOutput(id) && isInValue(public) {
			ids = append(ids, id)
		}
	}
	return ids
}

// tokenFinder finds the tokens that the values of an add-on depend on.
type tokenFinder struct {
	in     addon.Input
	tokens *secret.Set
	values map[keyID]string // as the input renders them

	encoded map[keyID][]string // see findEncoded; nil until it is needed
}

// find returns sorted IDs.
func (f *tokenFinder) find(id keyID, now, was entry) []string {
	ids := tokensIn(string(now.Value), f.tokens)
	if len(now.spans()) > 0 {
		ids = append(ids, addon.SeedID(now.Addon))
	}
	isPlain := was.Addon != "" && was.Value == now.Value && len(was.Tokens) == 0
	if len(ids) == 0 && !isPlain {
		if f.encoded == nil {
			f.findEncoded()
		}
		ids = f.encoded[id]
	}
	slices.Sort(ids)
	return ids
}

// findEncoded finds tokens in any encoding or hash: it renders with one fake token at a time.
func (f *tokenFinder) findEncoded() {
	f.encoded = map[keyID][]string{}
	tokens := &oneFake{Set: f.tokens, fakes: f.tokens.WithFakeSecrets("twice")}
	in := f.in
	in.Tokens = tokens
	_, _ = render(in) // only to learn which tokens it reads
	for _, tokens.id = range slices.Clone(tokens.read) {
		other, err := render(in)
		for id, value := range f.values {
			if err == nil && other.values[id] != value {
				f.encoded[id] = append(f.encoded[id], tokens.id)
			}
		}
	}
}

// oneFake replaces the secret of one token, and lists those that were read.
type oneFake struct {
	*secret.Set
	fakes *secret.Set
	id    string
	read  []string
}

func (o *oneFake) Secret(id string) (secret.Value, bool) {
	if !slices.Contains(o.read, id) {
		o.read = append(o.read, id)
	}
	if id == o.id {
		return o.fakes.Secret(id)
	}
	return o.Set.Secret(id)
}

// checkTokens reports a loss if a changed value has a generated token in place of one that no add-on has any more.
// That is what a rename of a token or of its add-on does.
func (u *Update) checkTokens(id keyID, now, was entry) {
	removed := slices.IndexFunc(was.Tokens, func(token string) bool {
		_, exists := u.tokens.Secret(token)
		return !exists && !isSeed(token) && !addon.IsOutput(token)
	})
	before := slices.Concat(was.Tokens, tokensIn(string(was.Value), u.tokens))
	added := slices.IndexFunc(now.Tokens, func(token string) bool {
		return !slices.Contains(before, token) && !isSeed(token) && !addon.IsOutput(token) && !u.tokens.IsGiven(token)
	})
	if removed >= 0 && added >= 0 {
		u.losses[id] = fmt.Sprintf("it gets another token; to keep it, run `clusterup secret copy %s %s %s`",
			u.live.Environment, was.Tokens[removed], now.Tokens[added])
	}
}
