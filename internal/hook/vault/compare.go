// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
)

// session is a client with a token.
type session struct {
	*client
	token secret.Value
}

// unseenNote marks a change of an item that could not be read, because clusterup's own policy
// does not allow it yet. It is compared once that policy is corrected.
const unseenNote = "if it differs: it can be read once the policy " + ownRole + " is corrected"

// compare reads all items and says of each how it differs from what it should be.
func (s session) compare(ctx context.Context, items []item) error {
	forbidden := make([]error, len(items))
	mounts := s.listMounts(ctx)
	group, gctx := errgroup.WithContext(ctx)
	for i := range items {
		it := &items[i]
		group.Go(func() error {
			live, exists, err := s.read(gctx, *it, mounts)
			if isStatus(err, http.StatusForbidden) {
				forbidden[i] = fmt.Errorf("reading %s: %w", it.subject, err)
				it.change, it.notice = &converge.Change{Subject: converge.Ref{Name: it.subject}, Action: converge.Update, Note: unseenNote, Unknown: true}, ""
				return nil
			}
			if err != nil {
				return fmt.Errorf("reading %s: %w", it.subject, err)
			}
			it.change, it.notice, err = it.compare(gctx, live, exists)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	if own := slices.IndexFunc(items, func(it item) bool { return it.path == ownPolicy }); own < 0 || items[own].change == nil {
		return cmp.Or(forbidden...)
	}
	return nil
}

// listing is what the API returns for sys/mounts, sys/auth or sys/audit.
type listing struct {
	entries map[string]any // by name with a slash: "kubernetes/"
	err     error
}

func (s session) listMounts(ctx context.Context) map[string]listing {
	all := map[string]listing{}
	for _, path := range []string{"sys/mounts", "sys/auth", "sys/audit"} {
		entries, _, err := s.get(ctx, path)
		all[path] = listing{entries, err}
	}
	return all
}

// mountOf returns the list in which the mount or audit device of a path is, its name there,
// and whether the path is the mount itself. Policies are in none.
func mountOf(path string) (list, name string, itself bool) {
	parts := strings.Split(path, "/")
	switch {
	case parts[0] == "auth":
		return "sys/auth", parts[1] + "/", false
	case parts[0] != "sys":
		return "sys/mounts", parts[0] + "/", false
	case parts[1] == "policies":
		return "", "", false
	}
	return "sys/" + parts[1], parts[2] + "/", len(parts) == 3
}

// read returns the fields of an item. What is in a mount that does not exist does not exist.
func (s session) read(ctx context.Context, it item, mounts map[string]listing) (live map[string]any, exists bool, err error) {
	if list, name, itself := mountOf(it.path); list != "" {
		mount, exists := mounts[list].entries[name].(map[string]any)
		if err := mounts[list].err; itself || err == nil && !exists {
			return mount, exists, err
		}
	}
	if it.intermediate != nil {
		return it.intermediate.read(ctx, s)
	}
	return s.get(ctx, cmp.Or(it.readPath, it.path))
}

// get reads a path. Vault answers 404, or nothing, for what does not exist.
func (s session) get(ctx context.Context, path string) (data map[string]any, exists bool, err error) {
	data, err = dataOf[map[string]any](ctx, s.client, request{method: http.MethodGet, path: path, token: s.token})
	if isStatus(err, http.StatusNotFound) {
		return nil, false, nil
	}
	return data, err == nil && data != nil, err
}

// compare returns the change that an item needs, or a notice if only a person can make it.
func (it item) compare(ctx context.Context, live map[string]any, exists bool) (*converge.Change, string, error) {
	fields := it.differences(live)
	if it.intermediate != nil {
		var notice string
		var err error
		if fields, notice, err = it.intermediate.compare(ctx, live); notice != "" || err != nil {
			return nil, notice, wrap(err, it.subject)
		}
	}
	change := &converge.Change{Subject: converge.Ref{Name: it.subject}, Action: converge.Update, Note: it.brief, Fields: fields}
	switch {
	case exists && len(fields) == 0:
		return nil, "", nil
	case !exists && it.byHand != "":
		return nil, it.subject + " is not written yet: " + it.byHand, nil
	case !exists:
		change.Action, change.Fields = converge.Create, nil
	case it.byHand != "":
		return nil, fmt.Sprintf("%s has another %s: %s instead of %s; %s", it.subject, fields[0].Path, fields[0].Old, fields[0].New, it.byHand), nil
	case it.fixed:
		return nil, "", hint.With(fmt.Errorf("%s is there with another %s: %s instead of %s", it.subject, fields[0].Path, fields[0].Old, fields[0].New),
			"move it away by hand if nothing needs it: clusterup deletes nothing that may hold data")
	case it.brief != "":
		change.Fields = nil
	case it.replace:
		change.Action = converge.Replace
	}
	return change, "", nil
}

// differences returns the managed fields that differ, sorted by name.
func (it item) differences(live map[string]any) (fields []converge.Field) {
	for _, name := range slices.Sorted(maps.Keys(it.want)) {
		if is, want := canonical(live[name]), canonical(it.want[name]); is != want {
			fields = append(fields, converge.Field{Path: name, Old: is, New: want})
		}
	}
	return fields
}

// canonical returns the same text for values that are equal to Vault: the order of lists and
// the space around text do not count, and neither does whether an empty field exists.
func canonical(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Sprint(value)
	}
	var plain any
	_ = json.Unmarshal(text, &plain) // what Marshal has written
	switch v := plain.(type) {
	case nil:
		return ""
	case string:
		return strings.TrimSpace(v)
	case []any:
		texts := make([]string, 0, len(v))
		for _, e := range v {
			texts = append(texts, canonical(e))
		}
		slices.Sort(texts)
		return strings.Join(texts, ",")
	}
	return string(text)
}

// correct writes what differs, phase by phase. Items that could not be read are compared once
// clusterup's own policy is written.
func (s session) correct(ctx context.Context, items []item) error {
	for p := range phases {
		group, gctx := errgroup.WithContext(ctx)
		for _, it := range items {
			if it.phase == p && it.change != nil {
				group.Go(func() error { return wrap(s.write(gctx, it, it.change.Action), "writing "+it.subject) })
			}
		}
		if err := group.Wait(); err != nil {
			return err
		}
		if p == allowing && slices.ContainsFunc(items, func(it item) bool { return it.change != nil && it.change.Note == unseenNote }) {
			if err := s.compare(ctx, items); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s session) write(ctx context.Context, it item, action converge.Action) error {
	switch {
	case it.intermediate != nil:
		return it.intermediate.issue(ctx, s)
	case it.user != nil:
		return it.user.write(ctx, s, it.want, action)
	}
	if action == converge.Replace {
		if err := s.do(ctx, request{method: http.MethodDelete, path: it.path, token: s.token}, nil); err != nil {
			return err
		}
	}
	return s.do(ctx, request{method: http.MethodPost, path: it.path, token: s.token, body: it.want}, nil)
}
