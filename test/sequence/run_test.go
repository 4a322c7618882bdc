// SPDX-License-Identifier: Apache-2.0

package sequence

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/test/testservers"
)

// result is what a command printed and wrote.
type result struct {
	command string
	code    int
	output  string
	plan    string // the output up to the summary of the plan, which comes before the first change
	writes  []write
}

func (r result) String() string {
	return fmt.Sprintf("$ clusterup %s\n%sexit code %d, writes: %v", r.command, r.output, r.code, r.writes)
}

// changePattern matches the mark and the subject of a change in a plan.
var changePattern = regexp.MustCompile(`(?m)^  ([-+~±]) (\S+(?: \S+)?)`)

// run runs a command, and checks what has to be true after every command.
func (w *world) run(args ...string) result {
	w.writeProject()
	cmd := exec.CommandContext(w.t.Context(), testservers.Clusterup(w.t), args...)
	cmd.Dir, cmd.Env = w.dir, []string{
		"HOME=" + w.dir, "PATH=" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID=" + w.s3.AccessKey, "AWS_SECRET_ACCESS_KEY=" + w.s3.SecretKey.RevealString(),
	}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		w.check(err)
	}
	r := result{command: strings.Join(args, " "), code: cmd.ProcessState.ExitCode(), output: string(out)}
	r.writes = w.audit.newWrites(w.t)
	if args[0] != "diff" { // it may write nothing
		r.plan = r.output[:max(0, strings.Index(r.output, "\nplan: "))]
		w.t.Logf("%d: %s: exit code %d, %d writes", w.step, r.command, r.code, len(r.writes))
	}
	w.checkStrangers(r)
	w.checkSecrets(r)
	w.checkWrites(r)
	return r
}

func (w *world) checkStrangers(r result) {
	for path, was := range w.theirObjects {
		if now := w.content(path); now != was {
			w.fatalf("%s of the other team has changed from\n%s\nto\n%s\n%s", path, was, now, r)
		}
	}
	if now := w.readTheirVersions(); !slices.Equal(now, w.theirVersions) {
		w.fatalf("objects of the other team in the bucket have changed from\n%q\nto\n%q\n%s", w.theirVersions, now, r)
	}
}

func (w *world) checkSecrets(r result) {
	for _, path := range []string{"secrets/shop/admin", "secrets/db/db", "secrets/blog/keys"} {
		live := w.get(path)
		if live == nil {
			continue
		}
		data, _, _ := unstructured.NestedStringMap(live.Object, "data")
		if live.GetUID() == w.filled && data["signing"] == "" {
			w.fatalf("%s has lost the key of its program\n%s", path, r)
		}
		for key, value := range data {
			if was, ok := w.secrets[path+"/"+key]; ok && was != value {
				w.fatalf("key %s of %s has changed\n%s", key, path, r)
			}
			w.secrets[path+"/"+key] = value
		}
	}
}

func (w *world) checkWrites(r result) {
	var planned []write
	for _, change := range changePattern.FindAllStringSubmatch(r.plan, -1) {
		planned = append(planned, write{subject: change[2], isDelete: change[1] == "-"})
	}
	for _, one := range r.writes {
		if !slices.Contains(planned, one) {
			w.fatalf("the plan lacks %+v\n%s", one, r)
		}
		if one == (write{"ConfigMap default/moving", true}) && !strings.HasPrefix(r.command, "destroy") &&
			!strings.HasPrefix(r.command, "release rollback") { // the release of a partial run may lack it
			w.fatalf("an object that moves between add-ons was deleted\n%s", r)
		}
	}
	w.writes += len(r.writes)
}
