// SPDX-License-Identifier: Apache-2.0

package secret

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"time"
)

// Kind is the type of a token.
type Kind string

// The kinds of token. All secrets are printable text.
const (
	GossipKey Kind = "gossip-key" // 32 random bytes in base64
	ACLToken  Kind = "acl-token"  // a UUID; its public half is another one, the accessor ID
	Password  Kind = "password"   // letters and digits, Length of them
	CA        Kind = "ca"         // PEM key; its public half is the certificate in PEM
	Cert      Kind = "cert"       // the same, issued by the token that CA names
	HMACKey   Kind = "hmac-key"   // 32 random bytes in base64
	Given     Kind = "given"      // any text, which an operator sets
	Seed      Kind = "seed"       // 32 random bytes in base64, from which the random values of a chart are derived
)

// Kinds lists the kinds that an add-on can request.
func Kinds() []Kind { return []Kind{GossipKey, ACLToken, Password, CA, Cert, HMACKey, Given} }

// Spec describes a token that an add-on requests. Fields of other kinds are ignored.
type Spec struct {
	Addon, Name string
	Kind        Kind
	CA          string   // cert: the ID of the CA that issues it, "consul/ca"
	CommonName  string   // ca, cert: default the ID
	DNS, IPs    []string // cert
	Server      bool     // cert: for TLS servers
	Client      bool     // cert: for TLS clients
	Length      int      // password: default 32

	Intermediates bool // ca: may issue intermediates, which issue leaves; can't be changed later
}

// ID is "consul/gossip": the name of the token in templates and errors.
func (s Spec) ID() string { return s.Addon + "/" + s.Name }

const defaultLength, shortestPassword, longestPassword = 32, 16, 256

func (s Spec) length() int {
	if s.Length == 0 {
		return defaultLength
	}
	return s.Length
}

var namePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`)

// Validate returns what is wrong with a spec, in terms of its fields.
func (s Spec) Validate() error {
	if err := s.check(); err != nil {
		return fmt.Errorf("token %s: %w", s.ID(), err)
	}
	return nil
}

func (s Spec) check() error {
	switch n := s.length(); {
	case !namePattern.MatchString(s.Addon) || !namePattern.MatchString(s.Name):
		return errors.New("a name has lower-case letters, digits and dashes")
	case s.Kind == "":
		return errors.New("kind is missing")
	case s.Kind != Seed && !slices.Contains(Kinds(), s.Kind):
		return fmt.Errorf("unknown kind %q", s.Kind)
	case s.Kind == Password && (n < shortestPassword || n > longestPassword):
		return fmt.Errorf("length is %d, and has to be from %d to %d", n, shortestPassword, longestPassword)
	case s.Kind != Cert:
		return nil
	case s.CA == "":
		return errors.New("a cert needs ca, the token that issues it")
	case !s.Server && !s.Client:
		return errors.New("a cert needs server or client, or both")
	case s.Server && len(s.DNS)+len(s.IPs) == 0:
		return errors.New("a server's cert needs dns or ips")
	}
	for _, ip := range s.IPs {
		if net.ParseIP(ip) == nil {
			return fmt.Errorf("%q is not an IP address", ip)
		}
	}
	return nil
}

// token is the newest generation of one token. The public half of a CA has the
// certificates of all trusted generations, the newest first.
type token struct {
	spec   Spec
	secret Value
	public string
	number int   // of the generation, from 1
	older  []int // stored generations that are not retired, the newest first

	isSample bool
}

// Set has the tokens of an environment by ID. It is immutable; a nil Set is empty.
type Set struct {
	tokens map[string]token
}

func (s *Set) token(id string) (token, bool) {
	if s == nil {
		return token{}, false
	}
	t, ok := s.tokens[id]
	return t, ok
}

// Secret returns the secret half of a token.
func (s *Set) Secret(id string) (Value, bool) {
	t, ok := s.token(id)
	return t.secret, ok
}

// Public returns the public half: the certificate of a cert, those of all trusted
// generations of a CA, the accessor ID of an ACL token, empty for other kinds.
func (s *Set) Public(id string) (string, bool) {
	t, ok := s.token(id)
	return t.public, ok
}

// IsGiven reports whether an operator chose the secret, which may therefore be easy to guess.
func (s *Set) IsGiven(id string) bool {
	t, _ := s.token(id)
	return t.spec.Kind == Given
}

// IsSample reports whether a token is from WithSamples. The stored one will differ.
func (s *Set) IsSample(id string) bool {
	t, _ := s.token(id)
	return t.isSample
}

// Generation returns the number of the newest generation, from 1, and those of the
// older ones that are not retired, the newest first.
func (s *Set) Generation(id string) (number int, older []int) {
	t, _ := s.token(id)
	return t.number, t.older
}

// IDs lists the tokens, sorted.
func (s *Set) IDs() []string {
	if s == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(s.tokens))
}

func (s *Set) clone() *Set {
	more := &Set{tokens: make(map[string]token)}
	if s != nil {
		maps.Copy(more.tokens, s.tokens)
	}
	return more
}

// With returns the Set with one more token, which was made elsewhere.
func (s *Set) With(spec Spec, value Value, public string) *Set {
	more := s.clone()
	more.tokens[spec.ID()] = token{spec: spec, secret: value, public: public}
	return more
}

// WithSamples returns the Set with a newly generated token for each of specs. A plan
// renders with samples while the tokens don't exist; they are not stored.
func (s *Set) WithSamples(specs []Spec) (*Set, error) {
	more := s.clone()
	for _, certs := range []bool{false, true} { // a certificate may need the sample of a CA
		for _, spec := range specs {
			if (spec.Kind == Cert) == certs {
				sample, err := generate(spec, more.tokens[spec.CA], time.Now())
				if err != nil {
					return nil, err
				}
				sample.isSample = true
				more.tokens[spec.ID()] = sample
			}
		}
	}
	return more, nil
}

// WithFakeSecrets returns the same tokens with the same public halves and other secrets
// of the same form, which depend only on the seed. If an object renders differently with
// them, it contains a secret. Certificates are derived from a token of kind Seed: its fake is
// the secret and, after a space, the seed.
func (s *Set) WithFakeSecrets(seed string) *Set {
	fake := s.clone()
	for id, t := range fake.tokens {
		if t.spec.Kind == Seed {
			t.secret = NewString(t.secret.RevealString() + " " + seed)
		} else {
			t.secret = fakeSecret(t.spec, seed)
		}
		fake.tokens[id] = t
	}
	return fake
}

// Placeholders returns a Set for rendering without a bucket: the secret of
// consul/gossip is "<consul/gossip>", its public half "<public consul/gossip>".
func Placeholders(specs []Spec) *Set {
	set := &Set{tokens: make(map[string]token, len(specs))}
	for _, s := range specs {
		set.tokens[s.ID()] = token{spec: s, secret: NewString("<" + s.ID() + ">"), public: "<public " + s.ID() + ">"}
	}
	return set
}
