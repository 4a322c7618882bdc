// SPDX-License-Identifier: Apache-2.0

package generated

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/release"
)

// Live reads Secrets from the cluster. It reads each of them once, so that a run renders what it has planned.
type Live struct {
	Environment string
	// Get returns nil for a missing object, and converge.ErrNotYet while there is no cluster.
	Get       func(context.Context, kube.Ref) (*unstructured.Unstructured, error)
	Inventory func(context.Context) (release.Inventory, error)

	mu      sync.Mutex
	secrets map[converge.Ref]*unstructured.Unstructured
}

// value returns the live value of a key, "" if there is none, and whether the environment has applied its Secret.
func (l *Live) value(ctx context.Context, id keyID) (value text, isOurs bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	ref, _ := id.split()
	live, isRead := l.secrets[ref]
	if !isRead {
		live, err = l.Get(ctx, kube.Ref{APIVersion: "v1", Kind: ref.Kind, Namespace: ref.Namespace, Name: ref.Name})
		if err != nil && !errors.Is(err, converge.ErrNotYet) {
			return "", false, err
		}
		if l.secrets == nil {
			l.secrets = map[converge.Ref]*unstructured.Unstructured{}
		}
		l.secrets[ref] = live
	}
	if live == nil {
		return "", false, nil
	}
	return text(maps.Collect(valuesOf(live))[id]), live.GetLabels()[addon.LabelEnvironment] == l.Environment, nil
}

// foreignValue returns the live value of a key if the environment has yet to adopt its Secret, and otherwise "".
func (l *Live) foreignValue(ctx context.Context, id keyID) (text, error) {
	inventory, err := l.Inventory(ctx)
	if unlessDamaged(err) != nil {
		return "", err
	}
	ref, _ := id.split()
	origin := inventory.Origin(release.Ref{APIVersion: "v1", Kind: ref.Kind, Namespace: ref.Namespace, Name: ref.Name})
	if origin.Current {
		return "", nil
	}
	value, isOurs, err := l.value(ctx, id)
	if isOurs {
		return "", err
	}
	return value, err
}

// applied returns the one of an entry and its predecessors that the cluster has. Any other live value is drift.
func (l *Live) applied(ctx context.Context, id keyID, last entry) (entry, error) {
	if last.Previous == nil {
		return last, nil
	}
	value, _, err := l.value(ctx, id)
	found := last
	for e := &last; e != nil; e = e.Previous {
		if e.Value == value {
			found = *e
			break
		}
	}
	found.Previous, found.IsUnused = nil, last.IsUnused
	return found, err
}

// MarkAdoptions makes the adoption of a Secret destructive if it replaces live values by generated ones. That happens
// to keys with tokens, and if the release was rendered before the cluster could be read.
func MarkAdoptions(changes []converge.Change, p release.Part) []converge.Change {
	changes = slices.Clone(changes)
	for i, c := range changes {
		if c.Risk != converge.Adopting || c.Subject.Kind != "Secret" || c.Subject.Group != "" {
			continue
		}
		ref := release.Ref{
			APIVersion: "v1", Kind: "Secret", Namespace: c.Subject.Namespace, Name: c.Subject.Name, Addon: p.Addon,
		}
		var lost []string
		for _, key := range p.Tokens[ref] {
			replaces := func(f converge.Field) bool { return f.Path == fieldpath.Join("data", key) && f.Old != "" }
			if slices.ContainsFunc(c.Fields, replaces) {
				lost = append(lost, key)
			}
		}
		if len(lost) > 0 {
			changes[i].Risk, changes[i].Adopts = converge.Destructive, true
			changes[i].Loss = fmt.Sprintf("the live value of %s (%s)", strings.Join(lost, ", "), setItYourself)
		}
	}
	return changes
}
