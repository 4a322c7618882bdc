// SPDX-License-Identifier: Apache-2.0

package checkout

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// team has folders with an environment file, whose text is the only input.
type team struct {
	*testing.T
	dir    string
	record Record
	clock  int // minutes; each script runs in the next one
}

// sh runs a script in a folder. Its function `save` writes the file and commits it.
func (t *team) sh(folder, script string) {
	t.Helper()
	t.clock++
	cmd := exec.Command("sh", "-ec", `save() { echo $1 >env.yaml; git add -A; git commit -m $1; }; `+script)
	cmd.Dir = filepath.Join(t.dir, folder)
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "EMAIL=ann@example.org", "GIT_AUTHOR_NAME=ann",
		"GIT_COMMITTER_NAME=ann", fmt.Sprintf("GIT_COMMITTER_DATE=2026-01-01T00:%02d:00Z", t.clock))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// apply records the folder's input, or returns what it would undo.
func (t *team) apply(folder string) string {
	file := filepath.Join(t.dir, folder, "env.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	c, inputs := Open(t.Context(), file, nil), Inputs{"add-on web": string(text)}
	if undone := t.record.Undone(t.Context(), c, inputs); len(undone) > 0 {
		return undone[0].Loss
	}
	t.record.Add(c.Origin, inputs)
	return ""
}

// Folder a applies the value 1, is copied to b, and applies the value 2. Then one of them applies again.
func TestOlderCheckouts(t *testing.T) {
	const (
		lacks, other = "which this checkout lacks", "from another folder"
		committed    = "save 2"
		dirty        = "echo 2 >env.yaml"
		withoutGit   = "rm -rf .git ../b/.git; echo 2 >env.yaml"
		shallow      = "; rm -rf ../b; git clone --depth 1 file://$PWD ../b"
	)
	for name, test := range map[string]struct{ second, inA, inB, from, want string }{
		"behind":                    {second: committed, from: "b", want: lacks},
		"fetched, not merged":       {second: committed, inB: "git fetch ../a", from: "b", want: lacks},
		"diverged":                  {second: committed, inB: "save 3", from: "b", want: lacks},
		"behind in the same folder": {second: committed, inA: "git checkout HEAD~", from: "a", want: lacks},
		"behind, same value":        {second: committed, inB: dirty, from: "b"},
		"pulled":                    {second: committed, inB: "git pull ../a; save 3", from: "b"},
		"reverted":                  {second: committed, inB: "git pull ../a; git revert --no-edit HEAD", from: "b"},
		"squashed":                  {second: committed, inB: "touch README; save 2; save 3", from: "b"},
		"shallow, newer":            {second: committed, inA: "save 3; save 1" + shallow, from: "b"},
		"shallow, older":            {second: committed, inA: "git reset --hard HEAD~" + shallow, from: "b", want: lacks},
		"exported":                  {second: committed, inB: "rm -rf .git", from: "b", want: other},
		"uncommitted":               {second: dirty, from: "b", want: other},
		"uncommitted, other commit": {second: dirty, inB: "touch README; save 1", from: "b", want: other},
		"uncommitted, changed back": {second: dirty, inA: "git checkout .", from: "a"},
		"committed later, reverted": {second: dirty, inA: "save 2", inB: "git pull ../a; save 1", from: "b"},
		"no Git, old copy":          {second: withoutGit, from: "b", want: other},
		"no Git, new value":         {second: withoutGit, inB: "echo 3 >env.yaml", from: "b"},
		"no Git, changed back":      {second: withoutGit, inA: "echo 1 >env.yaml", from: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			team := &team{T: t, dir: t.TempDir(), record: Record{Inputs: map[string]Applied{}}}
			team.sh("", "git init a; cd a; save 1; cp -r . ../b")
			first := team.apply("a")
			team.sh("a", test.second)
			if refusals := first + team.apply("a"); refusals != "" {
				t.Fatal(refusals)
			}
			team.sh("a", test.inA)
			team.sh("b", test.inB)
			if got := team.apply(test.from); (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
