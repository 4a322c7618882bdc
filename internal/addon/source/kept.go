// SPDX-License-Identifier: Apache-2.0

package source

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"net"
	"slices"

	"github.com/go-crypt/x/bcrypt"
)

// Generation changes what the random functions of a chart return. It contains secrets.
type Generation struct {
	// Kept has results by Result.ID. A hash of another password is ignored, and so is a certificate with other names,
	// another key or another CA.
	Kept map[string]string
	// Salt changes all other results.
	Salt string
	// IsProbe makes other texts depend only on the function and its arguments. They aren't secret.
	IsProbe bool
	// Secrets has the data that lookup finds, in base64, by "namespace/name".
	Secrets map[string]map[string]any
}

// Kind is the type of a Result.
type Kind string

// The kinds of results.
const (
	Text        Kind = "text"
	Hash        Kind = "hash" // of bcrypt
	PrivateKey  Kind = "key"
	Certificate Kind = "certificate"
	Authority   Kind = "ca" // the certificate of a CA
)

// Result is what one call of a random function has returned.
type Result struct {
	ID     string // the place of the call: other values or another version of the chart can change it
	Kind   Kind
	Text   string
	Issuer string // the ID of a certificate's CA, if the chart has generated that too
	// LacksKey is true for a kept CA whose private key is unknown, and for a certificate that it had to sign. That
	// certificate is invalid.
	LacksKey bool
}

// KeyID returns the ID of the private key of the certificate with an ID.
func KeyID(id string) string { return id + " key" }

// text returns the kept result of a call, or else the derived one.
func (r *random) text(call, derived string) string {
	text, isKept := r.Kept[call]
	if !isKept || r.isFake {
		text = derived
	}
	r.record(Result{ID: call, Kind: Text, Text: text})
	return text
}

// record adds a result once: a file that is included for its checksum repeats its calls.
func (r *random) record(result Result) {
	if !slices.Contains(r.results, result) {
		r.results = append(r.results, result)
	}
}

func (r *random) idOf(text string) string {
	for _, result := range slices.Backward(r.results) {
		if result.Text == text {
			return result.ID
		}
	}
	return ""
}

// maxCost limits the time that a hash from the cluster can take.
const maxCost = 14

func isHashOf(hash []byte, password string) bool {
	cost, err := bcrypt.Cost(hash)
	return err == nil && cost <= maxCost && bcrypt.CompareHashAndPassword(hash, []byte(password)) == nil
}

// parseCertificate returns nil unless the text begins with a certificate in PEM.
func parseCertificate(text string) *x509.Certificate {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil
	}
	parsed, _ := x509.ParseCertificate(block.Bytes)
	return parsed
}

// IsIssuedBy reports whether a CA has signed a certificate. Both are PEM.
func IsIssuedBy(certificate, authority string) bool {
	leaf, parent := parseCertificate(certificate), parseCertificate(authority)
	return leaf != nil && parent != nil && leaf.CheckSignatureFrom(parent) == nil
}

func isKeyOf(c *x509.Certificate, key crypto.Signer) bool {
	public, ok := key.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(c.PublicKey)
}

// canKeep reports whether a certificate has the wanted names and issuer. The name of a CA doesn't matter.
func canKeep(kept, wanted, parent *x509.Certificate) bool {
	if wanted.IsCA {
		return true
	}
	return kept.Subject.CommonName == wanted.Subject.CommonName &&
		slices.Equal(kept.DNSNames, wanted.DNSNames) &&
		slices.EqualFunc(kept.IPAddresses, wanted.IPAddresses, net.IP.Equal) &&
		(parent == wanted || kept.CheckSignatureFrom(parent) == nil)
}
