// SPDX-License-Identifier: Apache-2.0

package source

import (
	"crypto"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha3"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"strconv"
	"strings"
	"sync"
	"text/template"
	"time"

	"filippo.io/keygen"
	"github.com/go-crypt/x/bcrypt"
	"github.com/google/uuid"
	"k8s.io/client-go/util/keyutil"
)

// random replaces the random functions of charts. A result depends on the secret, on the
// template file and on the earlier calls in that file, unless Generation has one for the call.
type random struct {
	secret string // a placeholder begins with "<": then there are no keys and certificates
	isFake bool   // changes all results but certificates
	files  []templateFile
	keys   map[string]crypto.Signer // by the PEM that templates have
	isUsed bool

	Generation
	results []Result
}

// templateFile counts the calls in a template file. Files can include each other.
type templateFile struct {
	name  string
	calls map[string]int
}

// certificate is a pair as templates see it.
type certificate struct{ Cert, Key string }

const (
	beginFile, endFile = "clusterupBeginFile", "clusterupEndFile"

	letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	digits  = "0123456789"
	symbols = " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"

	forCertificate = "certificate" // a type of keys
	saltSize       = 16            // of bcrypt
)

// The validity of a chart's certificates. They can't be renewed in time, because every render
// must be the same; another secret replaces them all.
var notBefore, notAfter = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2099, 12, 31, 23, 59, 59, 0, time.UTC)

func (r *random) funcMap() template.FuncMap {
	all := template.FuncMap{
		beginFile: func(name string) string {
			r.files = append(r.files, templateFile{name, make(map[string]int)})
			return ""
		},
		endFile: func() string {
			r.files = r.files[:len(r.files)-1]
			return ""
		},
		"randBytes": func(n int) string {
			call := r.call("randBytes", n)
			return r.text(call, base64.StdEncoding.EncodeToString(read(r.stream(call), n)))
		},
		"uuidv4": func() (string, error) {
			call := r.call("uuidv4")
			id, err := uuid.NewRandomFromReader(r.stream(call))
			return r.text(call, id.String()), err
		},
		"randInt": func(low, high int) (int, error) {
			if low >= high {
				return 0, fmt.Errorf("%d is not below %d", low, high)
			}
			call := r.call("randInt")
			number := low + below(r.stream(call), high-low)
			if kept, err := strconv.Atoi(r.text(call, strconv.Itoa(number))); err == nil && low <= kept && kept < high {
				return kept, nil
			}
			return number, nil
		},
		"shuffle": func(text string) string {
			call := r.call("shuffle")
			runes, stream := []rune(text), r.stream(call)
			for i := range runes {
				j := below(stream, i+1)
				runes[i], runes[j] = runes[j], runes[i]
			}
			return r.text(call, string(runes))
		},
		"bcrypt": r.bcrypt,
		"htpasswd": func(user, password string) (string, error) {
			hash, err := r.bcrypt(password)
			return user + ":" + hash, err
		},
		"genPrivateKey": func(kind string) (string, error) {
			_, text, err := r.newKey(r.call("genPrivateKey", kind), kind)
			return text, err
		},
	}
	ca := func(name string, _ int, key ...string) (certificate, error) { return r.issue(name, nil, nil, nil, key) }
	selfSigned := func(name string, ips, dns []any, _ int, key ...string) (certificate, error) {
		return r.issue(name, ips, dns, &certificate{}, key)
	}
	signed := func(name string, ips, dns []any, _ int, by certificate, key ...string) (certificate, error) {
		return r.issue(name, ips, dns, &by, key)
	}
	for name, function := range map[string]any{"genCA": ca, "genSelfSignedCert": selfSigned, "genSignedCert": signed} {
		all[name], all[name+"WithKey"] = function, function
	}
	for name, alphabet := range map[string]string{"randAlphaNum": letters + digits, "randAlpha": letters, "randNumeric": digits, "randAscii": letters + digits + symbols} {
		if r.IsProbe {
			alphabet = strings.TrimSuffix(alphabet, symbols) // which could break the YAML around them
		}
		all[name] = func(n int) string {
			call := r.call(name, n)
			text, stream := make([]byte, min(max(0, n), 1<<20)), r.stream(call)
			for i := range text {
				text[i] = alphabet[below(stream, len(alphabet))]
			}
			if mark := "random"; r.isPlaceholder() && alphabet != digits && n > 2*len(mark) {
				copy(text, mark)
			}
			return r.text(call, string(text))
		}
	}
	return all
}

// call identifies a call of a function. Calls with other arguments don't count, so that a
// chart can gain or lose them.
func (r *random) call(arguments ...any) string {
	r.isUsed = true
	file, call := r.files[len(r.files)-1], fmt.Sprintf("%#v", arguments)
	file.calls[call]++
	return fmt.Sprintf("%s %d %s", file.name, file.calls[call], call)
}

// stream returns the random bytes of a call.
func (r *random) stream(call string) io.Reader {
	switch {
	case r.isFake:
		return stream(r.secret, "true", call)
	case r.IsProbe:
		return stream("probe")
	}
	return stream(r.secret+r.Salt, "false", call)
}

func stream(parts ...string) io.Reader {
	hash := sha3.NewSHAKE256()
	_, _ = fmt.Fprintf(hash, "clusterup chart %q", parts)
	return hash
}

func read(from io.Reader, n int) []byte {
	data := make([]byte, max(0, n))
	_, _ = io.ReadFull(from, data) // a stream has no end
	return data
}

func below(from io.Reader, n int) int {
	number, _ := rand.Int(from, big.NewInt(int64(n)))
	return int(number.Int64())
}

func (r *random) isPlaceholder() bool { return strings.HasPrefix(r.secret, "<") }

func (r *random) bcrypt(password string) (string, error) {
	salt := read(r.stream(r.call("bcrypt", password)), saltSize)
	if r.isPlaceholder() {
		return fmt.Sprintf("<bcrypt %x>", salt), nil
	}
	id := r.call("hash") // the same for another password
	hash := []byte(r.Kept[id])
	if r.isFake || !isHashOf(hash, password) {
		var err error
		if hash, err = bcrypt.GenerateFromPasswordSalt([]byte(password), salt, bcrypt.DefaultCost); err != nil {
			return "", err
		}
	}
	r.record(Result{ID: id, Kind: Hash, Text: string(hash)})
	return string(hash), nil
}

// privateKeys has the keys of this process by their secrets: an RSA key takes 0.2 s to generate.
var privateKeys sync.Map

// newKey returns the private key of a call and what templates get: another text if it is
// fake.
func (r *random) newKey(call, kind string) (crypto.Signer, string, error) {
	if r.isPlaceholder() {
		return nil, map[bool]string{false: "<private key>", true: "<another private key>"}[r.isFake], nil
	}
	secret := read(stream(r.secret+r.Salt, "key", kind, call), sha256.Size)
	known, ok := privateKeys.Load(string(secret))
	kept, err := r.parseKey(r.Kept[KeyID(call)])
	isKept := err == nil
	if isKept {
		known = kept
	} else if !ok {
		var err error
		switch bits := map[string]int{"": 4096, "rsa": 4096, forCertificate: 2048}[kind]; {
		case bits > 0:
			known, err = keygen.RSA(bits, secret)
		case kind == "ecdsa":
			known, err = keygen.ECDSA(elliptic.P256(), secret)
		case kind == "ed25519":
			known = ed25519.NewKeyFromSeed(secret)
		default:
			err = fmt.Errorf("clusterup generates no keys of type %q", kind)
		}
		if err != nil {
			return nil, "", err
		}
		privateKeys.Store(string(secret), known)
	}
	key, _ := known.(crypto.Signer)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	block := &pem.Block{Type: "PRIVATE KEY", Bytes: der}
	if key, ok := key.(*rsa.PrivateKey); ok { // as Helm writes them
		block = &pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}
	}
	if r.isFake {
		block.Bytes = read(r.stream(call), len(block.Bytes))
	}
	text := string(pem.EncodeToMemory(block))
	if isKept && !r.isFake {
		text = r.Kept[KeyID(call)] // in its own encoding
	}
	r.keys[text] = key
	r.record(Result{ID: KeyID(call), Kind: PrivateKey, Text: text})
	return key, text, err
}

// issue returns a certificate: of a CA if by is nil, and self-signed if by is empty.
func (r *random) issue(name string, ips, dns []any, by *certificate, given []string) (certificate, error) {
	call := r.call("certificate", name)
	key, text, err := r.newKey(call, forCertificate)
	if err != nil || r.isPlaceholder() {
		return certificate{"<certificate of " + name + ">", text}, err
	}
	if len(given) > 0 {
		text = given[0]
		if key, err = r.parseKey(text); err != nil {
			return certificate{}, err
		}
	}
	serial := read(stream(r.secret+r.Salt, "serial", call, fmt.Sprint(ips, dns)), 16) // another one for other names
	template := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial), Subject: pkix.Name{CommonName: name}, NotBefore: notBefore, NotAfter: notAfter,
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, BasicConstraintsValid: true,
	}
	for _, ip := range ips {
		parsed := net.ParseIP(fmt.Sprint(ip))
		if parsed == nil {
			return certificate{}, fmt.Errorf("%v is not an IP address", ip)
		}
		template.IPAddresses = append(template.IPAddresses, parsed)
	}
	for _, domain := range dns {
		template.DNSNames = append(template.DNSNames, fmt.Sprint(domain))
	}
	result := Result{ID: call, Kind: Certificate}
	parent, signer, kept := template, key, parseCertificate(r.Kept[call])
	switch {
	case by == nil:
		template.IsCA, result.Kind = true, Authority
		template.KeyUsage |= x509.KeyUsageCertSign
	case by.Cert != "":
		if parent = parseCertificate(by.Cert); parent == nil {
			return certificate{}, errors.New("the CA is not a certificate")
		}
		result.Issuer = r.idOf(by.Cert)
		if signer, err = r.parseKey(by.Key); r.isFake && r.keys[by.Key] == nil {
			signer, parent.PublicKey, kept, err = key, nil, nil, nil // the CA's key isn't the real one
		}
		if err != nil {
			return certificate{}, err
		}
	}
	if kept != nil && canKeep(kept, template, parent) {
		result.Text, result.LacksKey = r.Kept[call], !isKeyOf(kept, key)
		if !result.LacksKey || template.IsCA && len(given) == 0 { // most charts discard the key of their CA
			r.record(result)
			return certificate{result.Text, text}, nil
		}
	}
	if result.LacksKey = result.Issuer != "" && !isKeyOf(parent, signer); result.LacksKey {
		parent.PublicKey = nil
	}
	der, err := x509.CreateCertificate(nil, template, parent, key.Public(), signer)
	result.Text = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	r.record(result)
	return certificate{result.Text, text}, err
}

func (r *random) parseKey(text string) (crypto.Signer, error) {
	if key := r.keys[text]; key != nil {
		return key, nil
	}
	parsed, err := keyutil.ParsePrivateKeyPEM([]byte(text))
	key, ok := parsed.(crypto.Signer)
	if err == nil && !ok {
		err = errors.New("the key can't sign")
	}
	return key, err
}
