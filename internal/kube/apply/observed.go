// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	fieldset "sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/secret"
)

// Observed is what earlier runs observed of a set of objects: a plan needs no dry-run for an
// object that was as wanted and hasn't changed since. Without it, a plan says the same and
// takes longer. Its methods are safe for concurrent use.
type Observed struct {
	observedState
	key     secret.Value
	lock    sync.Mutex
	changed bool
}

// observedState is what is stored, after a line with its digest.
type observedState struct {
	Cluster string            `json:"cluster"` // its UID
	Server  string            `json:"server"`  // the version of the API server
	Objects map[string]record `json:"objects"` // by kube.Key; custom resources are always compared
}

// record is an object that was as wanted.
type record struct {
	UID     string `json:"uid"`
	Version string `json:"version"`        // resourceVersion: every write changes it
	Wanted  string `json:"wanted"`         // digest of the manifest and its rules
	Live    string `json:"live,omitempty"` // digest of the live object; "" if only this version counts
}

// The digests cover a purpose besides the data, so that none can replace another.
const (
	filePurpose   = "clusterup observed v3"
	wantedPurpose = "clusterup observed wanted v1"
	livePurpose   = "clusterup observed live v2"
	digestSize    = 32 // hex digits, which are 128 bits
)

// ReadObserved reads what Bytes returned for the cluster with this UID. The result is empty
// if data is missing, damaged, or from another cluster or key.
func ReadObserved(data []byte, cluster string, key secret.Value) *Observed {
	o := &Observed{key: key}
	digest, body, _ := bytes.Cut(data, []byte("\n"))
	if string(digest) != o.fileDigest(body) || json.Unmarshal(body, &o.observedState) != nil || o.Cluster != cluster || o.Objects == nil {
		o.observedState = observedState{Cluster: cluster, Objects: make(map[string]record)}
	}
	return o
}

// fileDigest proves that clusterup wrote the file: a forged record could hide a difference.
func (o *Observed) fileDigest(body []byte) string {
	return secret.HMAC(o.key, []byte(filePurpose), body)
}

// Bytes returns the stored form. It reveals no values.
func (o *Observed) Bytes() []byte {
	o.lock.Lock()
	defer o.lock.Unlock()
	body, err := json.Marshal(o.observedState)
	if err != nil {
		return nil // strings can always be encoded
	}
	return slices.Concat([]byte(o.fileDigest(body)), []byte("\n"), body)
}

// Save calls put with the stored form if it has changed since it was read or saved.
func (o *Observed) Save(put func(data []byte) error) error {
	o.lock.Lock()
	changed := o.changed
	o.changed = false
	o.lock.Unlock()
	if !changed {
		return nil
	}
	return put(o.Bytes())
}

// read reads the objects that exist, with few requests for each resource, and sets which are
// as wanted. The result lacks those that haven't changed since that was observed.
func (p *Plan) read(ctx context.Context, objects []*object) (map[kube.Key]*unstructured.Unstructured, error) {
	targets, byKey := make([]*kube.Target, len(objects)), make(map[kube.Key]*object, len(objects))
	for i, o := range objects {
		targets[i], byKey[o.Key()] = &o.Target, o
	}
	observed := p.options.Observed
	if observed == nil {
		return p.cluster.Read(ctx, targets)
	}
	server, err := p.cluster.Version(ctx)
	if err == nil {
		err = observed.beginPlan(server, objects, p.options.Ignore)
	}
	if err != nil {
		return nil, err
	}
	if err := kube.ForEach(ctx, kube.GroupTargets(targets), func(ctx context.Context, _ int, group *kube.Group) error {
		isRecorded := func(t *kube.Target) bool { return observed.get(t.Key()) != record{} }
		if len(group.Targets) == 1 || !slices.ContainsFunc(group.Targets, isRecorded) { // one object is read as quickly in full
			return nil
		}
		listed, err := p.cluster.ListMetadata(ctx, group, group.Selector)
		for key, live := range listed {
			if o := byKey[key]; o != nil {
				o.isAsWanted = observed.isAsWanted(o, live)
			}
		}
		return err
	}); err != nil {
		return nil, err
	}
	targets = slices.DeleteFunc(targets, func(t *kube.Target) bool { return byKey[t.Key()].isAsWanted })
	found, err := p.cluster.Read(ctx, targets)
	for key, live := range found {
		if o := byKey[key]; o != nil {
			o.isAsWanted = observed.isAsWanted(o, live)
		}
	}
	return found, err
}

// beginPlan sets the digests of objects and drops the records that don't count any more: of
// objects that aren't wanted, and all of them if the API server has another version, because
// its defaults may differ.
func (o *Observed) beginPlan(server string, objects []*object, ignored func(kube.Ref) []string) error {
	wanted := make(map[string]bool, len(objects))
	for _, one := range objects {
		wanted[one.Key().String()] = true
		body, err := json.Marshal(one.body.Object)
		if err != nil {
			return err
		}
		parts := [][]byte{[]byte(wantedPurpose), body}
		if one.isLoadedWhole {
			parts = append(parts, []byte("loaded whole"))
		}
		if ignored != nil {
			for _, field := range ignored(one.Ref) {
				parts = append(parts, []byte(field))
			}
		}
		one.digest = secret.HMAC(o.key, parts...)[:digestSize]
	}
	o.lock.Lock()
	defer o.lock.Unlock()
	before := len(o.Objects)
	maps.DeleteFunc(o.Objects, func(key string, _ record) bool { return !wanted[key] || o.Server != server })
	o.changed, o.Server = o.changed || len(o.Objects) != before, server
	return nil
}

func (o *Observed) get(key kube.Key) record {
	o.lock.Lock()
	defer o.lock.Unlock()
	return o.Objects[key.String()]
}

// record records that live is as wanted. Unless isWhole, some fields are ignored as live has
// them, and the record is only for this version.
func (o *Observed) record(wanted *object, live *unstructured.Unstructured, isWhole bool) {
	if o == nil || wanted.IsCustom() {
		return
	}
	r := record{UID: string(live.GetUID()), Version: live.GetResourceVersion(), Wanted: wanted.digest}
	if isWhole {
		r.Live = o.liveDigest(live)
	}
	o.lock.Lock()
	defer o.lock.Unlock()
	if key := wanted.Key().String(); o.Objects[key] != r {
		o.Objects[key], o.changed = r, true
	}
}

// recordApplied records the result of an apply if another apply would change nothing. In
// doubt the next plan makes a dry-run.
func (p *Plan) recordApplied(ctx context.Context, wanted *object, applied *unstructured.Unstructured) {
	if p.options.Observed == nil {
		return
	}
	next, err := p.withIgnoredFields(ctx, wanted, applied)
	if err == nil && next == wanted && len(Differences(applied, merge(applied, wanted.body))) == 0 {
		p.options.Observed.record(wanted, applied, true)
	}
}

// isAsWanted reports whether a live object, of which only the metadata may be known, is as
// wanted by what was recorded. Writes that changed only the status, or what controllers may
// write, don't matter.
func (o *Observed) isAsWanted(wanted *object, live metav1.Object) bool {
	r := o.get(wanted.Key())
	if live.GetDeletionTimestamp() != nil || r.UID != string(live.GetUID()) || r.Wanted != wanted.digest {
		return false
	}
	if r.Version == live.GetResourceVersion() {
		return true
	}
	whole, isWhole := live.(*unstructured.Unstructured)
	if !isWhole || r.Live == "" || r.Live != o.liveDigest(whole) {
		return false
	}
	o.record(wanted, whole, true)
	return true
}

// liveDigest covers the object and who owns which fields, without the status and without what
// controllers of Kubernetes may write.
func (o *Observed) liveDigest(live *unstructured.Unstructured) string {
	written := fieldset.NewSet()
	var owners []string
	for _, m := range managersOf(live) {
		owned := fieldset.NewSet()
		for path := range m.fields.Leaves().All() {
			isController := slices.Contains(controllers, m.Manager) && isWithin(path, controllerFields, live.Object)
			if isController || isWithin(path, []fieldpath.Path{statusField}, live.Object) {
				written.Insert(path.Copy())
			} else {
				owned.Insert(path.Copy())
			}
		}
		if !owned.Empty() {
			owners = append(owners, fmt.Sprint(m.Manager, m.Operation, m.Subresource, owned))
		}
	}
	slices.Sort(owners)
	content, _ := without(live.Object, written).(map[string]any)
	delete(content, "status")
	metadata := withoutServerFields(&unstructured.Unstructured{Object: content})
	content["metadata"] = metadata
	for _, fields := range []map[string]any{metadata, content} {
		maps.DeleteFunc(fields, func(_ string, value any) bool { // as before the first such write
			return reflect.DeepEqual(value, map[string]any{}) || reflect.DeepEqual(value, []any{})
		})
	}
	body, err := json.Marshal([]any{live.GetUID(), owners, content})
	if err != nil {
		return ""
	}
	return secret.HMAC(o.key, []byte(livePurpose), body)[:digestSize]
}
