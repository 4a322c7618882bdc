// SPDX-License-Identifier: Apache-2.0

package vault

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/hook/vault/custody"
)

// Nothing in Vault says who created it, so clusterup keeps a list there: a policy that
// grants nothing, with a line for each object. It is written before what it names is
// created. vault/revoke deletes what is on the list and no add-on requests.

// ObjectsPolicy is the policy that holds the list.
const ObjectsPolicy = "clusterup-objects"

const (
	objectsPath   = "sys/policies/acl/" + ObjectsPolicy
	objectsNote   = "the list of what clusterup created"
	objectsHeader = "# Grants nothing. clusterup created these, and deletes what is no longer requested:\n"
)

// objects are the entries of the list, by their paths in the API.
type objects map[string]object

type object struct {
	subject string // in plans
	addon   string // that requested it; earlier versions didn't record it
}

// addonSeparator follows the subject in a line of the list.
const addonSeparator = ", for add-on "

func (o objects) has(path string) bool { return o[path].subject != "" }

func (o objects) text() string {
	text := objectsHeader
	for _, path := range slices.Sorted(maps.Keys(o)) {
		text += strings.TrimSuffix("# "+path+" "+o[path].subject+addonSeparator+o[path].addon, addonSeparator) + "\n"
	}
	return text
}

// grant describes an entry. Pods log in with the auth method kubernetes, and people with the others.
func (o objects) grant(path string) hook.Grant {
	user, _ := loginAt(path)
	isLogin := strings.HasPrefix(path, "auth/") && !strings.HasPrefix(path, "auth/kubernetes/")
	return hook.Grant{Addon: o[path].addon, IsLogin: isLogin, User: user.name}
}

// isSkipped reports whether an entry belongs to a skipped add-on, or is an auth method with such an entry in it.
func (o objects) isSkipped(path string, skipped hook.Skipped) bool {
	for inner, entry := range o {
		if (inner == path || strings.HasPrefix("sys/"+inner, path+"/")) && skipped.Has(entry.addon) {
			return true
		}
	}
	return false
}

// createdObjects reads the list.
func (s session) createdObjects(ctx context.Context) (objects, error) {
	data, _, err := s.get(ctx, objectsPath)
	if err != nil {
		return nil, fmt.Errorf("reading policy %s: %w", ObjectsPolicy, err)
	}
	text, _ := data["policy"].(string)
	all := objects{}
	for line := range strings.Lines(strings.TrimPrefix(text, objectsHeader)) {
		path, subject, ok := strings.Cut(strings.TrimSpace(strings.TrimPrefix(line, "#")), " ")
		if ok && strings.Contains(path, "/") {
			subject, addon, _ := strings.Cut(subject, addonSeparator)
			all[path] = object{subject, addon}
		}
	}
	return all, nil
}

// listed is the item that puts what is to be created on the list. Nothing is taken off
// it here: that is for vault/revoke, once it is deleted.
func (s session) listed(ctx context.Context, items []item) (item, error) {
	all, err := s.createdObjects(ctx)
	if err != nil {
		return item{}, err
	}
	for _, it := range items {
		if it.owned {
			all[it.path] = object{it.subject, it.addon}
		}
	}
	list := policy(ObjectsPolicy, all.text())
	list.phase, list.brief = allowing, objectsNote
	return list, nil
}

// revokeStep deletes what clusterup created in Vault and no longer finds in the values
// or in an add-on.
type revokeStep struct {
	v     *Vault
	picks func(hook.Grant) bool
}

func (s revokeStep) Plan(ctx context.Context) (plan converge.Plan, err error) {
	err = s.v.withWork(ctx, func(w *work) error {
		if w.journal.State != custody.Revoked {
			return fmt.Errorf("a configured Vault: %w", converge.ErrNotYet)
		}
		left, err := w.leftover(ctx, s.picks)
		plan = left.plan()
		return err
	})
	if errors.Is(err, converge.ErrNotYet) || isStatus(err, http.StatusForbidden) { // until clusterup's own policy is corrected
		return converge.Plan{After: ConfigureStep}, nil
	}
	planned := plan.Changes
	plan.Do = func(ctx context.Context) error { return s.apply(ctx, planned) }
	return plan, err
}

// apply deletes what the plan names, and then takes it off the list.
func (s revokeStep) apply(ctx context.Context, planned []converge.Change) error {
	s.v.revoking.Lock()
	defer s.v.revoking.Unlock()
	return s.v.withWork(ctx, func(w *work) error {
		left, err := w.leftover(ctx, s.picks)
		if err != nil {
			return err
		}
		if !slices.EqualFunc(left.plan().Changes, planned, sameChange) {
			return fmt.Errorf("what is to be deleted in Vault: %w", converge.ErrStale)
		}
		for _, path := range left.paths {
			if err := w.session.remove(ctx, path); err != nil {
				return fmt.Errorf("deleting %s: %w", left.listed[path].subject, err)
			}
		}
		if len(planned) == 0 {
			return nil
		}
		list := policy(ObjectsPolicy, left.kept.text())
		return wrap(w.session.write(ctx, list, converge.Update), "writing "+list.subject)
	})
}

// leftover is what is on the list and no add-on requests.
type leftover struct {
	listed, kept objects
	paths        []string // of what is deleted, sorted: users before methods before policies
	notices      []string // about what exists and is not deleted
}

// leftover reads the list, and which of what it has too much exists.
func (w *work) leftover(ctx context.Context, picks func(hook.Grant) bool) (left leftover, err error) {
	if left.listed, err = w.session.createdObjects(ctx); err != nil {
		return left, err
	}
	wanted := map[string]bool{}
	for _, it := range w.items { // also a policy that is no longer managed, while a role or user of the values has it
		wanted[it.path] = true
	}
	left.kept = maps.Clone(left.listed)
	maps.DeleteFunc(left.kept, func(path string, _ object) bool {
		return !wanted[path] && !left.listed.isSkipped(path, w.skipped) && picks(left.listed.grant(path))
	})
	mounts := w.session.listMounts(ctx)
	for _, path := range slices.Sorted(maps.Keys(left.listed)) {
		if left.kept.has(path) {
			continue
		}
		_, there, err := w.session.read(ctx, item{path: path}, mounts)
		_, isUser := loginAt(path)
		method, isMethod := strings.CutPrefix(path, "sys/auth/")
		shared := false
		if err == nil && there && isMethod {
			shared, err = w.session.hasOthers(ctx, method, left.listed)
		}
		switch {
		case err != nil:
			return left, fmt.Errorf("reading %s: %w", left.listed[path].subject, err)
		case !there && !isUser: // the tokens of a user can outlive an interrupted deletion
		case strings.HasPrefix(path, "sys/mounts/"):
			left.notices = append(left.notices, fmt.Sprintf("%s is no longer requested and stays, because it may hold data: `vault secrets disable %s` deletes it",
				left.listed[path].subject, strings.TrimPrefix(path, "sys/mounts/")))
		case shared:
			left.notices = append(left.notices, fmt.Sprintf("%s is no longer requested and stays, because another administrator created users or roles in it: `vault auth disable %s` deletes it",
				left.listed[path].subject, method))
		default:
			left.paths = append(left.paths, path)
		}
	}
	return left, nil
}

// hasOthers reports whether an auth method has users or roles that are not on the list.
func (s session) hasOthers(ctx context.Context, method string, listed objects) (bool, error) {
	for _, kind := range []string{"users", "role"} {
		folder := "auth/" + method + "/" + kind + "/"
		names, err := s.list(ctx, folder)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(names, func(name string) bool { return !listed.has(folder + name) }) {
			return true, nil
		}
	}
	return false, nil
}

func (l leftover) plan() converge.Plan {
	plan := converge.Plan{Notices: l.notices}
	for _, path := range l.paths {
		note := "no longer requested"
		if _, is := loginAt(path); is {
			note += "; it ends the tokens of this user"
		}
		plan.Changes = append(plan.Changes, converge.Change{Subject: converge.Ref{Name: l.listed[path].subject}, Action: converge.Delete, Note: note})
	}
	if len(l.kept) < len(l.listed) {
		plan.Changes = append(plan.Changes, converge.Change{Subject: converge.Ref{Name: "policy " + ObjectsPolicy}, Action: converge.Update, Note: objectsNote})
	}
	return plan
}

// remove deletes an object; one that does not exist is success. Tokens of a person end
// with it, as those of an auth method do by themselves.
func (s session) remove(ctx context.Context, path string) error {
	err := s.do(ctx, request{method: http.MethodDelete, path: path, token: s.token}, nil)
	if l, is := loginAt(path); is && (err == nil || isStatus(err, http.StatusNotFound)) {
		return l.revokeTokens(ctx, s)
	}
	if isStatus(err, http.StatusNotFound) {
		return nil
	}
	return err
}
