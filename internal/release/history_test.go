// SPDX-License-Identifier: Apache-2.0

package release

import (
	"context"
	"strings"
	"testing"
	"time"
)

// What is written is read, the newest run first, with the release that a run came
// to; an error keeps to one line.
func TestHistory(t *testing.T) {
	ctx, b := t.Context(), &memory{}
	b.put("runs/notes.txt", []byte("another file"))
	first, err := BeginRun(ctx, b, RunStart{Operation: "create", Version: "1", Plan: map[string]int{"create": 2}})
	if err != nil {
		t.Fatal(err)
	}
	if err := first.Attempt(ctx, "abc"); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	if err := first.End(ended, RunEnd{Outcome: RunFailed, Error: "one\ntwo", Steps: []RunStep{{Step: "demo/apply", Error: strings.Repeat("x", 600) + "\nmore"}}}); err != nil {
		t.Error("the end of a run that was stopped is not written:", err)
	}
	second := &RunWriter{bucket: b, id: newRunID(time.Now().Add(time.Hour))}
	if err := second.put(ctx, startSeq, RunStart{Operation: "destroy", Release: "def"}); err != nil {
		t.Fatal(err)
	}
	runs, all, err := Runs(ctx, b, 0)
	if err != nil || all != 2 || len(runs) != 2 {
		t.Fatalf("%+v, %d, %v", runs, all, err)
	}
	if r := runs[0]; r.Start.Operation != "destroy" || r.End != nil || r.Release() != "def" {
		t.Errorf("%+v", r)
	}
	if r := runs[1]; r.Release() != "abc" || r.End.Error != "one" || len(r.End.Steps[0].Error) > 510 || r.Start.Who == "" || r.Start.At.IsZero() {
		t.Errorf("%+v, %+v", r, r.End)
	}
	if runs, all, err := Runs(ctx, b, 1); err != nil || all != 2 || len(runs) != 1 || runs[0].Start.Operation != "destroy" {
		t.Errorf("the newest of %d: %+v, %v", all, runs, err)
	}
}

// The journal decides nothing: a record that is damaged or gone hides neither the
// run, nor when it was, nor the other runs.
func TestDamagedRuns(t *testing.T) {
	ctx, b := t.Context(), &memory{}
	at := time.Date(2026, 7, 3, 12, 0, 0, 0, time.UTC)
	for i, content := range []string{"", "{", `{"at":5}`, `[]`, `{"operation":"create"}`} {
		b.put(runKey(newRunID(at.Add(time.Duration(i)*time.Minute)), startSeq), []byte(content))
		b.put(runKey(newRunID(at.Add(time.Duration(i)*time.Minute)), endSeq), []byte(content))
	}
	runs, _, err := Runs(ctx, b, 0)
	if err != nil || len(runs) != 10 {
		t.Fatalf("%d runs, %v", len(runs), err)
	}
	for _, r := range runs[2:] {
		if r.Start.At.Year() != 2026 {
			t.Errorf("%+v", r)
		}
	}
}

// What is old and not among the newest may be deleted, whole runs at a time.
func TestOldRuns(t *testing.T) {
	ctx, b := t.Context(), &memory{}
	at := time.Date(2026, 7, 3, 12, 0, 0, 0, time.UTC)
	for i := range 5 {
		w := &RunWriter{bucket: b, id: newRunID(at.Add(time.Duration(i) * time.Hour))}
		for seq := startSeq; seq <= endSeq; seq++ {
			if err := w.put(ctx, seq, RunStart{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, tt := range []struct {
		before time.Time
		keep   int
		want   int
	}{{at, 0, 0}, {at.Add(90 * time.Minute), 0, 6}, {at.Add(90 * time.Minute), 4, 3}, {at.AddDate(1, 0, 0), 0, 15}, {at.AddDate(1, 0, 0), 9, 0}} {
		if keys, err := OldRuns(ctx, b, tt.before, tt.keep); err != nil || len(keys) != tt.want {
			t.Errorf("before %s without the newest %d: %v, %v, want %d keys", tt.before, tt.keep, keys, err, tt.want)
		}
	}
}

// Whatever a record holds, reading it is no error and no crash, and the run keeps its
// time.
func FuzzRecord(f *testing.F) {
	f.Add([]byte(`{"operation":"create","at":"2026-07-03T12:00:00Z","plan":{"create":1}}`), startSeq)
	f.Add([]byte(`{"release":"abc"}`), runAttemptSeq)
	f.Add([]byte(`{"outcome":"done","steps":[{"step":"a"}]}`), endSeq)
	id := newRunID(time.Date(2026, 7, 3, 12, 0, 0, 0, time.UTC))
	f.Fuzz(func(t *testing.T, data []byte, seq int) {
		b := &memory{}
		b.put(runKey(id, 1+(seq&3)%endSeq), data)
		runs, _, err := Runs(t.Context(), b, 0)
		if err != nil || len(runs) != 1 || runs[0].ID != id {
			t.Errorf("%+v, %v", runs, err)
		}
	})
}
