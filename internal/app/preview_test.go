// SPDX-License-Identifier: Apache-2.0

package app

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/test/testservers"
)

// bucketWorld is an environment with a real bucket, whose cluster nobody reaches.
func bucketWorld(t *testing.T, name string) *world {
	t.Helper()
	s := servers{s3: testservers.S3(t)}
	for key, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": s.s3.AccessKey, "AWS_SECRET_ACCESS_KEY": s.s3.SecretKey.RevealString(),
		"AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_PROFILE": "", "AWS_SESSION_TOKEN": "", "AWS_CA_BUNDLE": "",
	} {
		t.Setenv(key, value)
	}
	s.kubeconfig = filepath.Join(t.TempDir(), "kubeconfig")
	text := "apiVersion: v1\nkind: Config\nclusters: [{name: none, cluster: {server: 'https://127.0.0.1:1'}}]\n" +
		"contexts: [{name: test, context: {cluster: none}}]\ncurrent-context: test\n"
	if err := os.WriteFile(s.kubeconfig, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return newWorld(t, s, name)
}

// promoteAlone carries out the steps of a run that need no cluster.
func (w *world) promoteAlone(t *testing.T, s *Session) {
	t.Helper()
	if err := s.saveSigningKey(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, step := range []converge.Step{s.makeTokens(), s.pinRelease(), s.stage(), s.promote()} {
		p, err := step.Plan(t.Context())
		if err == nil {
			err = p.Apply(t.Context())
		}
		if err != nil {
			t.Fatalf("%s: %v", step.Name, err)
		}
	}
}

// While a token is missing, what does not depend on it is as it will be applied, and the
// rest is named by object and field; a token that nothing shows hides no release.
func TestPreview(t *testing.T) {
	w := bucketWorld(t, "preview")
	s := w.hold(t)
	if _, err := s.rendered(t.Context()); !errors.Is(err, converge.ErrNotYet) {
		t.Fatalf("the first release is known without its tokens: %v", err)
	}
	w.promoteAlone(t, s)
	s.Close()
	first := w.current(t)

	w.addon(t, "demo", "tokens: [{name: admin, kind: password, length: 32}, {name: unused, kind: password}]")
	s = w.hold(t)
	if r, err := s.rendered(t.Context()); err != nil || r.Digest != first {
		t.Errorf("with a token that nothing shows: %v", err)
	}
	s.Close()

	w.addon(t, "demo", "tokens: [{name: admin, kind: password, length: 32}, {name: ca, kind: ca}]")
	w.manifest(t, "demo", "trust", `{apiVersion: v1, kind: ConfigMap, metadata: {name: trust}, data: {ca.crt: {{ public "demo/ca" | quote }}, level: a}}`)
	s = w.hold(t)
	defer s.Close()
	if _, err := s.rendered(t.Context()); !errors.Is(err, converge.ErrNotYet) {
		t.Errorf("a release with a missing token is known: %v", err)
	}
	p, err := s.previewed(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := p.unknown[converge.Ref{Kind: "ConfigMap", Namespace: "demo-preview", Name: "trust"}]; len(p.unknown) != 1 || !slices.Equal(got, []string{`data["ca.crt"]`}) {
		t.Errorf("unknown: %v", p.unknown)
	}
	library, err := s.library(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	before, err := library.Fetch(t.Context(), first)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range before.Parts[0].Objects {
		at := slices.IndexFunc(p.parts[0].Objects, func(u *unstructured.Unstructured) bool {
			return u.GetKind() == o.GetKind() && u.GetName() == o.GetName()
		})
		if at < 0 || !cmp.Equal(o, p.parts[0].Objects[at]) {
			t.Errorf("%s %s is not as it will be applied", o.GetKind(), o.GetName())
		}
	}
}

// A token that exists and that an add-on puts outside of a Secret is refused while another
// one is missing, too: the plan would show it.
func TestPreviewRefusesLeaks(t *testing.T) {
	w := bucketWorld(t, "leaks")
	s := w.hold(t)
	w.promoteAlone(t, s)
	s.Close()
	w.addon(t, "demo", "tokens: [{name: admin, kind: password, length: 32}, {name: extra, kind: password}]")
	w.manifest(t, "demo", "extra", `{apiVersion: v1, kind: Secret, metadata: {name: extra}, stringData: {password: '{{ token "demo/extra" }}'}}`)
	w.manifest(t, "demo", "settings", `{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {level: '{{ token "demo/admin" }}'}}`)
	s = w.hold(t)
	defer s.Close()
	if _, err := s.previewed(t.Context()); err == nil || !strings.HasSuffix(err.Error(), "data.level of ConfigMap demo-leaks/settings depends on a secret") {
		t.Errorf("error %v", err)
	}
}

// Consul's steps plan with the tokens that it was started with, whatever else is missing.
func TestConsulTokensWhileOthersAreMissing(t *testing.T) {
	w := bucketWorld(t, "tokens")
	file := filepath.Join(w.dir, "environments", "tokens.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "environments/tokens.yaml", strings.Replace(string(text), "addons: [", "addons: [{name: consul}, ", 1))
	s := w.hold(t)
	defer s.Close()
	if _, err := s.consulTokens(t.Context()); !errors.Is(err, converge.ErrNotYet) {
		t.Errorf("before there is a token: %v", err)
	}
	s.forgetTokens()
	own := slices.DeleteFunc(slices.Clone(s.specs), func(spec secret.Spec) bool { return spec.Addon != consulOwner })
	if err := s.keeper.Make(t.Context(), own); err != nil {
		t.Fatal(err)
	}
	tokens, err := s.consulTokens(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	stored, err := s.keeper.Load(t.Context(), own)
	if err != nil {
		t.Fatal(err)
	}
	for _, spec := range s.specs {
		now, ok := tokens.Secret(spec.ID())
		was, isStored := stored.Secret(spec.ID())
		if !ok || isStored != (spec.Addon == consulOwner) || isStored && !now.Equal(was) {
			t.Errorf("%s: known %t, stored %t", spec.ID(), ok, isStored)
		}
	}
}

// A rollback holds while the file and the add-ons render to the same, also with another
// token, and for every session; it ends with a change or when it is asked to.
func TestPin(t *testing.T) {
	w := bucketWorld(t, "pinned")
	w.kubeconfig = testservers.APIServer(t) // a Secret whose token changes is compared with the live one
	w.writeEnvironment(t)
	run := func(change ...func(*Options)) *Session {
		t.Helper()
		s := w.hold(t, change...)
		defer s.Close()
		if err := s.followPin(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.promoteAlone(t, s)
		return s
	}
	run()
	first := w.current(t)
	w.level = "debug"
	w.writeEnvironment(t)
	run()
	second := w.current(t)
	back := func() {
		t.Helper()
		s := w.hold(t)
		defer s.Close()
		if err := s.Rollback(t.Context(), first); err != nil {
			t.Fatal(err)
		}
		w.promoteAlone(t, s)
		if said := s.PinNotice(t.Context()); !strings.Contains(said, "--unpin` goes to release ") {
			t.Errorf("said %q", said)
		}
	}
	back()
	run()
	if w.current(t) != first {
		t.Fatal("the next run undid the rollback")
	}
	w.deleteToken(t, "demo/admin")
	run()
	now := w.current(t)
	if now == second || now == first {
		t.Errorf("with another token %s is current", Short(now))
	}
	if run(); w.current(t) != now {
		t.Error("one run did not bring the token to the pinned release")
	}
	run(unpin)
	if s := run(); s.pin.Release != "" || w.current(t) == first {
		t.Errorf("unpinned, %s is current, pinned %q", Short(w.current(t)), s.pin.Release)
	}
	s := w.hold(t)
	if err := s.Rollback(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	pinned := s.pinRelease()
	if p, err := pinned.Plan(t.Context()); err != nil || p.Apply(t.Context()) != nil {
		t.Fatal(err)
	}
	s.Close() // the rollback died after its first step
	if s := run(); !strings.HasPrefix(s.pin.Release, first) || s.pin.Who == "" || w.current(t) == second {
		t.Errorf("the next run did not go on with the rollback: %+v", s.pin)
	}
	w.level = "trace"
	w.writeEnvironment(t)
	run()
	w.level = "debug"
	w.writeEnvironment(t)
	if s := run(); s.pin.Release != "" {
		t.Error("the pin is back")
	}
}
