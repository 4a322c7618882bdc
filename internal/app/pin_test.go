// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"strings"
	"testing"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

// Who can write to the bucket can't choose what is applied: a pin that was changed, that is
// damaged or that was put back later stops a run, until --unpin removes it.
func TestPinIsRefused(t *testing.T) {
	w := bucketWorld(t, "refused")
	run := func(change ...func(*Options)) {
		t.Helper()
		s := w.hold(t, change...)
		defer s.Close()
		if err := s.followPin(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.promoteAlone(t, s)
	}
	run()
	first := w.current(t)
	w.level = "debug"
	w.writeEnvironment(t)
	run()
	second := w.current(t)
	s := w.hold(t)
	if err := s.Rollback(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	w.promoteAlone(t, s)
	s.Close()
	pin, _, err := w.bucket.Get(t.Context(), "pin.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		by   *store.S3
		data []byte
		says string
	}{
		{w.owned(), bytes.ReplaceAll(pin, []byte(first), []byte(second)), "pin.json was not written by clusterup"},
		{w.signed(t), []byte("{"), "pin.json is damaged"},
		{w.signed(t), pin, "pin.json is older than the current release"},
	} {
		if err := tt.by.Put(t.Context(), "pin.json", tt.data); err != nil {
			t.Fatal(err)
		}
		s := w.hold(t)
		err := s.followPin(t.Context())
		s.Close()
		if err == nil || !strings.Contains(err.Error(), tt.says) || !strings.Contains(hint.Of(err), "`clusterup create refused --unpin`") {
			t.Errorf("error %v, want %s", err, tt.says)
		}
		run(unpin)
		run()
		if w.current(t) != second {
			t.Errorf("%s: %s is current after --unpin", tt.says, Short(w.current(t)))
		}
	}
}

// While the add-ons don't render, a pin holds on every machine.
func TestPinOfWhatDoesNotRender(t *testing.T) {
	asked := func() string {
		a, err := openFile(t, localWith+"    - name: broken\n", map[string]string{
			"broken/addon.yaml":       "apiVersion: clusterup.dev/v1alpha1\nkind: Addon\nname: broken\nversion: 1.0.0\n",
			"broken/manifests/a.yaml": "{{ .Values.absent }}\n",
		})
		if err != nil {
			t.Fatal(err)
		}
		return (&Session{App: a}).requested()
	}
	if one, other := asked(), asked(); one != other {
		t.Error("it depends on the folder")
	}
}
