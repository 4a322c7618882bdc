// SPDX-License-Identifier: Apache-2.0

package output

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"clusterup.dev/clusterup/internal/converge"
)

func shown(terminal Terminal, fields ...converge.Field) string {
	var out bytes.Buffer
	for _, f := range fields {
		printField(&out, terminal, f)
	}
	return out.String()
}

// policy is a text of sixty lines whose line 30 is given.
func policy(line string) string {
	lines := make([]string, 60)
	for i := range lines {
		lines[i] = fmt.Sprintf("path %d", i+1)
	}
	lines[29] = line
	return strings.Join(lines, "\n") + "\n"
}

func TestTextOfSeveralLinesIsComparedByLine(t *testing.T) {
	got := shown(Terminal{}, converge.Field{Path: `data["policy.hcl"]`, Old: policy("write"), New: policy("read"), Manager: "kubectl-edit"})
	want := `      data["policy.hcl"]:  (set by kubectl-edit)
        @@ -27,7 +27,7 @@
         path 27
         path 28
         path 29
        -write
        +read
         path 31
         path 32
         path 33
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// A container that somebody added is readable, and nothing of it is left out.
func TestAddedObjectIsYAML(t *testing.T) {
	got := shown(Terminal{}, converge.Field{
		Path: "spec.template.spec.containers[name=spy]", Manager: "kubectl-patch",
		Old: `{"image":"registry.example.com/tools/spy:1","name":"spy","securityContext":{"privileged":true},"tty":true}`,
	})
	want := `      spec.template.spec.containers[name=spy]:  (set by kubectl-patch)
        -image: registry.example.com/tools/spy:1
        -name: spy
        -securityContext:
        -  privileged: true
        -tty: true
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestLongValueIsShortenedAroundTheDifference(t *testing.T) {
	long := strings.Repeat("x", 500)
	got := shown(Terminal{}, converge.Field{Path: "data.key", Old: long + "old" + long, New: long + "new" + long})
	for _, want := range []string{"xxold", "xxnew", "(1003 characters)"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %q", want, got)
		}
	}
	if len(got) > 400 {
		t.Errorf("%d characters: %s", len(got), got)
	}
}

func certificate(t *testing.T, name string) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ends := time.Date(2036, 12, 17, 0, 0, 0, 0, time.UTC)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: ends}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func TestCertificatesAreNamed(t *testing.T) {
	consul, vault := certificate(t, "Consul CA"), certificate(t, "Vault CA")
	got := shown(Terminal{},
		converge.Field{Path: "data.ca", New: consul},
		converge.Field{Path: "caBundle", Old: base64.StdEncoding.EncodeToString([]byte(consul)), New: consul + vault},
	)
	want := `      data.ca: (none) → certificate CN=Consul CA, expires 2036-12-17
      caBundle: certificate CN=Consul CA, expires 2036-12-17 → certificate CN=Consul CA, expires 2036-12-17, certificate CN=Vault CA, expires 2036-12-17
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if got = shown(Terminal{}, converge.Field{Path: "ca", Old: consul, New: certificate(t, "Consul CA")}); strings.Count(got, "SHA-256") != 2 {
		t.Errorf("certificates with one name look equal: %s", got)
	}
}

// At 80 columns a value that does not fit has a line of its own, words stay whole, and
// a value cannot send escape sequences to the terminal.
func TestPlanFitsTheTerminal(t *testing.T) {
	var out bytes.Buffer
	Plan(&out, Terminal{Columns: 80, Color: true}, []converge.Planned{planned("demo/apply", converge.Plan{Changes: []converge.Change{
		{Subject: converge.Ref{Name: "Deployment demo/web"}, Action: converge.Update, Note: "image not found: registry.example.com/team/web:2, and other things that are to be known", Fields: []converge.Field{
			{Path: "spec.template.spec.containers[name=web].image", Old: "registry.example.com/web:1", New: "registry.example.com/web:2"},
			{Path: "data.note", Old: "\x1b[2Jgone", New: "x"},
		}},
	}}, nil)})
	want := "demo/apply\n" +
		"  \x1b[33m~\x1b[0m Deployment demo/web  (image not found: registry.example.com/team/web:2, and\n" +
		"      other things that are to be known)\n" +
		"      spec.template.spec.containers[name=web].image:\n" +
		"\x1b[31m        -registry.example.com/web:1\x1b[0m\n" +
		"\x1b[32m        +registry.example.com/web:2\x1b[0m\n" +
		"      data.note: \\x1b[2Jgone → x\n" +
		"plan: 1 to update\n"
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
}

func TestWrap(t *testing.T) {
	const columns = 20
	for text, want := range map[string]string{
		"short":                               "short",
		"one two three four five six":         "one two three four\n  five six",
		"run `clusterup diff ENV` now":        "run\n  `clusterup diff ENV`\n  now",
		"a-word-that-is-longer-than-the-line": "a-word-that-is-longer-than-the-line",
		"":                                    "",
	} {
		if got := wrap(text, columns, "  "); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestLastColumnIsWrappedBelowItself(t *testing.T) {
	var out bytes.Buffer
	writeRows(&out, 40, [][]string{{"nodes", "ready", "3 of 3"}, {"vault", "not ready", "vault-1 is sealed and vault-2 too"}})
	want := `  nodes  ready      3 of 3
  vault  not ready  vault-1 is sealed
                    and vault-2 too
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
}
