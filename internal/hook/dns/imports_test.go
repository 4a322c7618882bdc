// SPDX-License-Identifier: Apache-2.0

package dns

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/test/steptest"
	"clusterup.dev/clusterup/test/testservers"
)

const (
	plain  = ".:53 {\n hosts {\n 10.9.9.9 other.example\n }\n reload 2s 1s\n}\n"
	theirs = " {\n forward . 127.0.0.1:1\n}\n"
	pod    = `
containers:
  - env: [{name: ZONE, value: consul}, {name: HIDDEN, valueFrom: {secretKeyRef: {name: a, key: b}}}]
    volumeMounts:
      - {name: custom, mountPath: /etc/coredns/custom/}
      - {name: main, mountPath: /etc/coredns}
      - {name: custom, mountPath: /etc/coredns/single.conf, subPath: single}
      - {name: projected, mountPath: /etc/projected}
      - {name: host, mountPath: /etc/coredns/host}
volumes:
  - {name: main, configMap: {name: coredns}}
  - {name: custom, configMap: {name: coredns-custom}}
  - {name: projected, projected: {sources: [{configMap: {name: coredns-custom, items: [{key: item, path: a/b}]}}]}}
  - {name: host, hostPath: {path: /etc/dns}}
`
)

type keys = map[string]string

// importing returns a cluster whose CoreDNS mounts a second ConfigMap, as that of k3s does.
func importing(t *testing.T, text string, custom keys) *fake {
	t.Helper()
	var spec corev1.PodSpec
	if err := yaml.UnmarshalStrict([]byte(pod), &spec); err != nil {
		t.Fatal(err)
	}
	configMaps := map[string]keys{"coredns": {corefileKey: text}, "coredns-custom": custom}
	container := newContainer(spec.Containers[0], spec.Volumes, configMaps, "coredns")
	return &fake{text: text, address: "127.0.0.1:1", containers: []Container{container}}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path+"~", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+"~", path); err != nil {
		t.Fatal(err)
	}
}

// With each of these configurations, a real CoreDNS doesn't start once the block is added. The plan refuses to add
// it, and removes a block that was there first.
func TestConflictingImports(t *testing.T) {
	for name, c := range map[string]struct {
		imports string
		custom  keys
	}{
		"k3s":       {"import /etc/coredns/custom/*.server", keys{"consul.server": "consul:53" + theirs}},
		"relative":  {"import custom/*.server", keys{"a.server": "a.org, dns://Consul.:053" + theirs}},
		"nested":    {"import custom/a", keys{"a": "import b", "b": `"consul."` + theirs}},
		"snippet":   {"import custom/a\nimport zone", keys{"a": "(zone) {\nconsul" + theirs + "}"}},
		"variable":  {"import custom/a", keys{"a": "{$ZONE}:53" + theirs}},
		"braces":    {"a.org {\nimport custom/a\n}", keys{"a": "errors\n}\nconsul {\nerrors"}},
		"subPath":   {"import *.conf", keys{"single": "consul" + theirs}},
		"projected": {"import ../projected/*/b", keys{"item": "consul" + theirs}},
		"in itself": {"consul" + theirs, nil},
	} {
		t.Run(name, func(t *testing.T) {
			text := plain + c.imports + "\n"
			f := importing(t, text, c.custom)
			f.address = "" // before the Service exists
			_, err := f.dns().Step().Plan(t.Context())
			if !strings.Contains(fmt.Sprint(err), "did not write") || !strings.Contains(hint.Of(err), "manage: false") {
				t.Errorf("the plan: %v (%s)", err, hint.Of(err))
			}

			f.text, f.written = dns().block("127.0.0.1:1")+text, time.Now()
			if said := failedStart(t, f); !strings.Contains(said, "already defined") {
				t.Errorf("CoreDNS said: %s", said)
			}
			if row := f.dns().layer(t.Context()); row.Healthy {
				t.Errorf("the status: %+v", row)
			}
			steptest.Run(t, f.dns().RepairStep)
			if f.text != text || !steptest.Plan(t.Context(), t, f.unwanted().Step()).Empty() {
				t.Errorf("after the repair:\n%s", f.text)
			}
		})
	}
}

// failedStart returns what CoreDNS says of a configuration that it refuses before it listens.
func failedStart(t *testing.T, f *fake) string {
	t.Helper()
	root, container := t.TempDir(), f.containers[0]
	for path, file := range container.Files {
		writeFile(t, root+path, file.Text)
	}
	writeFile(t, root+container.Corefile, strings.ReplaceAll(f.text, " /etc/", " "+root+"/etc/"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, testservers.Bin(t, "coredns"), "-conf", root+container.Corefile)
	cmd.Env = []string{"ZONE=consul"}
	said, _ := cmd.CombinedOutput()
	return string(said)
}

// A block is added only if the whole configuration is known.
func TestUnknownConfigurations(t *testing.T) {
	custom := keys{"other.server": "service.consul" + theirs, "unused": "consul" + theirs, "cycle": "import cycle"}
	for text, want := range map[string]string{
		plain + "import custom/*.server":            "<nil>",
		plain + "import custom/*.none":              "<nil>",
		plain + "(unused) {\nconsul" + theirs + "}": "<nil>",
		plain + "import host/*.server":              "don't come from a ConfigMap",
		plain + "import */a.server":                 "don't come from a ConfigMap",
		plain + "import /in/the/image":              "don't come from a ConfigMap",
		plain + "import custom/missing":             "no snippet or file",
		plain + "import custom/cycle":               "form a cycle",
		plain + "{$HIDDEN}" + theirs:                "variable HIDDEN",
		".:5353 {\n reload\n}":                      "port 53",
		".:53 {\n hosts {\n reload 1s\n }\n}":       "plugin reload",
	} {
		_, err := importing(t, text, custom).dns().Step().Plan(t.Context())
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s\n%v, want %s", text, err, want)
		}
	}
	f := importing(t, dns().block("127.0.0.1:1")+plain+"import host/*", nil)
	if p := steptest.Plan(t.Context(), t, f.dns().Step()); !p.Empty() || len(p.Notices) != 1 {
		t.Errorf("with the block of an earlier version: %+v", p)
	}
}

// A block that CoreDNS doesn't load is removed, also by the run after an interrupted one.
func TestUnloadedBlockIsRemoved(t *testing.T) {
	t.Parallel()
	path, port := filepath.Join(t.TempDir(), corefileKey), fmt.Sprintf(":%d", testservers.Port(t))
	mount := func(text string) { writeFile(t, path, strings.ReplaceAll(text, ":53 ", port+" ")) }
	mount(plain)
	f := &fake{text: plain, address: "no-address", servers: keys{"coredns-1": "127.0.0.1" + port}}
	d := f.dns()
	testservers.Start(t, testservers.Program{
		Path: testservers.Bin(t, "coredns"), Args: []string{"-conf", path},
		Ready: func(ctx context.Context) error { return d.query(ctx, "coredns-1", "other.example") },
	})
	d.IsLocal, d.Timeout = false, 4*time.Second

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f.mount = func(text string) { mount(text); cancel() }
	if err := steptest.Plan(ctx, t, d.Step()).Apply(ctx); err == nil || !f.isUnverified {
		t.Fatalf("the interrupted run: %v", err)
	}
	p := steptest.Plan(t.Context(), t, d.Step())
	err := p.Apply(t.Context())
	if p.Empty() || !strings.Contains(fmt.Sprint(err), "removed again") || f.text != plain || f.isUnverified {
		t.Errorf("the next run: %v\n%s", err, f.text)
	}
}

func TestNoReadyCoreDNS(t *testing.T) {
	f := &fake{text: dns().block("10.96.0.20") + kubeadms, address: "10.96.0.20", written: time.Now(), servers: keys{}}
	if row := f.dns().layer(t.Context()); row.Healthy || row.DNS.Loading {
		t.Errorf("the status: %+v", row)
	}
	if p := steptest.Plan(t.Context(), t, f.dns().Step()); p.Empty() || p.Changes[0].Action != converge.Wait {
		t.Errorf("the plan: %+v", p)
	}
}
