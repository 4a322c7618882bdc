// SPDX-License-Identifier: Apache-2.0

package output

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"clusterup.dev/clusterup/internal/converge"
)

func planned(name string, p converge.Plan, err error) converge.Planned {
	return converge.Planned{Step: converge.Step{Name: name}, Plan: p, Err: err}
}

func TestPlanShowsChangesFieldsAndWhoSetThem(t *testing.T) {
	var out bytes.Buffer
	Plan(&out, Terminal{}, []converge.Planned{
		planned("tokens", converge.Plan{}, nil),
		planned("demo/apply", converge.Plan{Changes: []converge.Change{
			{Subject: converge.Ref{Name: "ConfigMap demo/site"}, Action: converge.Create},
			{Subject: converge.Ref{Name: "Deployment demo/web"}, Action: converge.Update, Fields: []converge.Field{
				{Path: "spec.replicas", Old: "5", New: "3", Manager: "kubectl-scale"}, {Path: "spec.paused", New: "true"},
			}},
		}}, nil),
		planned("vault/init", converge.Plan{After: "vault/apply"}, nil),
		planned("broken", converge.Plan{}, errors.New("no")),
	})
	want := `demo/apply
  + ConfigMap demo/site
  ~ Deployment demo/web
      spec.replicas: 5 → 3  (set by kubectl-scale)
      spec.paused: (none) → true
vault/init  (known after vault/apply)
plan: 1 to create, 1 to update, 1 step known after apply
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
}

func TestSummaryOfNothing(t *testing.T) {
	if got := Summary([]converge.Planned{planned("a", converge.Plan{}, nil)}); got != "nothing to do" {
		t.Errorf("%q", got)
	}
}

// script plays events one second apart.
func script(terminal Terminal, events ...converge.Event) string {
	var out bytes.Buffer
	p := NewProgress(&out, terminal, []string{"terraform", "vault/init"})
	now := time.Unix(0, 0)
	p.clock = func() time.Time { return now }
	for _, e := range events {
		now = now.Add(time.Second)
		p.Event(e)
	}
	p.End()
	return out.String()
}

func TestPlainProgressIsOneLineAFinishedStep(t *testing.T) {
	got := script(Terminal{},
		converge.Event{Step: "terraform", Kind: converge.Started},
		converge.Event{Step: "terraform", Kind: converge.Working, Message: "soon said"},
		converge.Event{Step: "terraform", Kind: converge.Done, Took: 2500 * time.Millisecond},
		converge.Event{Step: "quiet", Kind: converge.Unchanged},
		converge.Event{Step: "vault/init", Kind: converge.Failed, Took: time.Second},
		converge.Event{Step: "vault/unseal", Kind: converge.Blocked},
		converge.Event{Step: "vault/configure", Kind: converge.Blocked},
	)
	want := "  ✓ terraform     2.5s\n  ✗ vault/init    1.0s\n"
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestPlainProgressSpeaksUpWhenAStepTakesLong(t *testing.T) {
	events := []converge.Event{{Step: "terraform", Kind: converge.Started}}
	for range 32 {
		events = append(events, converge.Event{Step: "terraform", Kind: converge.Working, Message: "2 of 3 nodes"})
	}
	if got := strings.Count(script(Terminal{}, events...), "2 of 3 nodes"); got != 1 {
		t.Errorf("said %d times in half a minute, want once", got)
	}
}

// The live message is wrapped between words, and all of its lines are cleared before the next one.
func TestLiveProgressIsWrapped(t *testing.T) {
	got := script(Terminal{Live: true, Columns: 40},
		converge.Event{Step: "terraform", Kind: converge.Started},
		converge.Event{Step: "terraform", Kind: converge.Working, Message: "waiting for Deployment demo/web: image not found: registry.example.com/web:2"},
		converge.Event{Step: "terraform", Kind: converge.Working, Message: strings.Repeat("long ", 40)},
	)
	message := "  … terraform 1.0s  waiting for\n    Deployment demo/web: image not\n    found: registry.example.com/web:2"
	if !strings.Contains(got, message+"\r\x1b[K\x1b[A\x1b[K\x1b[A\x1b[K") {
		t.Errorf("want %q and its lines cleared in\n%q", message, got)
	}
	for _, line := range strings.FieldsFunc(got, func(r rune) bool { return r == '\n' || r == '\r' }) {
		line = strings.ReplaceAll(strings.ReplaceAll(line, "\x1b[K", ""), "\x1b[A", "")
		if n := len([]rune(line)); n >= 40 {
			t.Errorf("%d columns in a terminal of 40: %q", n, line)
		}
	}
}

// A line that is about no step is not cleared with the live message.
func TestSayKeepsItsLine(t *testing.T) {
	var out bytes.Buffer
	p := NewProgress(&out, Terminal{Live: true, Columns: 40}, nil)
	p.clock = func() time.Time { return time.Unix(0, 0) }
	p.Event(converge.Event{Step: "a", Kind: converge.Started})
	p.Say("the lock is free")
	const clear = "\r\x1b[K"
	if want := clear + "  … a 0.0s" + clear + "  the lock is free\n" + clear + "  … a 0.0s"; out.String() != want {
		t.Errorf("%q, want %q", out.String(), want)
	}
}

// The end of a run names what failed and what each failure held back, and says
// nothing when nothing failed.
func TestUndoneNamesTheCause(t *testing.T) {
	var out bytes.Buffer
	Undone(&out, []converge.Result{{Step: "a/apply", Outcome: converge.Done}})
	if out.Len() > 0 {
		t.Errorf("nothing failed, and it says %q", out.String())
	}
	Undone(&out, []converge.Result{
		{Step: "a/apply", Outcome: converge.Failed},
		{Step: "a/ready", Outcome: converge.Blocked, Needs: "a/apply"},
		{Step: "b/apply", Outcome: converge.Failed},
		{Step: "c/apply", Outcome: converge.Blocked, Needs: "b/apply"},
		{Step: "promote", Outcome: converge.Blocked, Needs: "a/apply"},
		{Step: "late", Outcome: converge.Blocked},
	})
	want := `
  failed              a/apply, b/apply
  blocked by a/apply  a/ready, promote
  blocked by b/apply  c/apply
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
}

// An error may quote what a pod says: it must not control the terminal.
func TestLineShowsControlCharacters(t *testing.T) {
	var b strings.Builder
	Line(&b, "error: pod said \x1b[2J\nagain")
	if want := "error: pod said \\x1b[2J\nagain\n"; b.String() != want {
		t.Errorf("%q, want %q", b.String(), want)
	}
}

// What a pod says can have several lines. A table still has one line for each row.
func TestRowsOfSeveralLines(t *testing.T) {
	var b strings.Builder
	Rows(&b, [][]string{{"vault", "not ready", "probe failed:\n\tgone\n"}, {"consul", "ready", ""}})
	if want := "  vault   not ready  probe failed:  gone\n  consul  ready\n"; b.String() != want {
		t.Errorf("got\n%swant\n%s", b.String(), want)
	}
}
