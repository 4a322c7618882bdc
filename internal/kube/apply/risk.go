// SPDX-License-Identifier: Apache-2.0

package apply

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/secret"
)

// change returns the line of the plan for an object with an action.
func (o *ObjectPlan) change() converge.Change {
	if o.isProvided && o.loss == "" { // the same change as before its namespace existed
		return converge.Change{Subject: o.Ref.Subject(), Action: converge.Create}
	}
	change := converge.Change{
		Subject: o.Ref.Subject(), Action: o.Action, Note: o.Note, Fields: o.Fields,
		Precondition: o.precondition, Unknown: o.guessed || o.awaitsDefinition,
	}
	switch {
	case o.loss != "":
		change.Risk, change.Loss, change.Adopts = converge.Destructive, o.loss, o.wanted.isAdopted
	case o.wanted.isAdopted:
		change.Risk = converge.Adopting
	}
	if len(o.lostKeys) > 0 {
		change.Instead = "to keep the live values, " + adviseIgnore(o.Ref, o.lostKeys)
	}
	if o.loss != "" && o.Ref.IsCRD() {
		change.Instead = "to keep the live definition, " + adviseIgnore(o.Ref, []string{"spec", "metadata.annotations"})
	}
	return change
}

// covers reports whether consent to o is also consent to a later plan of the same object, whatever its fields are.
func (o *ObjectPlan) covers(again *ObjectPlan) bool {
	return again.Action == o.Action && again.precondition == o.precondition &&
		(again.loss == "" || again.loss == o.loss) && (!again.wanted.isAdopted || o.wanted.isAdopted)
}

// setOutcome sets the fields, the loss and the precondition of the change that turns live into after.
func (o *ObjectPlan) setOutcome(live, after *unstructured.Unstructured) {
	o.Fields, o.precondition = Differences(live, after), o.Ref.UID
	if o.Ref.IsSecret() {
		o.precondition += " " + o.digestMasked(live)
	}
	switch {
	case o.Action == converge.Replace:
		o.loss = o.findReplacementLoss(live)
	case len(o.Fields) == 0:
	case o.Ref.IsCRD():
		o.loss = findDefinitionLoss(live, after)
	case hasData(o.Ref):
		o.lostKeys = slices.Sorted(slices.Values(o.findLostKeys(live, after)))
		o.loss = describeLost(o.lostKeys)
	}
}

// preconditionKey exists only in this process, so a precondition is of no use for guessing a value.
var preconditionKey = sync.OnceValue(func() secret.Value { //nolint:gochecknoglobals // a constant
	return secret.NewString(rand.Text())
})

// digestMasked returns a digest of the live values of a Secret that the change writes or removes. A program may
// change its own keys meanwhile.
func (o *ObjectPlan) digestMasked(live *unstructured.Unstructured) string {
	var parts [][]byte
	for _, section := range []fieldpath.Path{{{Key: "data"}}, annotationsField} {
		found, _ := section.In(live.Object)
		values, _ := found.(map[string]any)
		for _, name := range keysOf(values, nil) {
			path := append(slices.Clip(section), fieldpath.Step{Key: name})
			_, isSent := path.In(o.sent.body.Object)
			isChanged := slices.ContainsFunc(o.Fields, func(f converge.Field) bool { return f.Path == path.String() })
			if isSent || isChanged || o.Action == converge.Replace {
				parts = append(parts, []byte(path.String()), []byte(fieldpath.Text(values[name])))
			}
		}
	}
	return secret.HMAC(preconditionKey(), parts...)[:digestSize]
}

// findLostKeys returns the paths of the keys of a Secret or a ConfigMap whose values after lacks, and that no
// release can bring back. To undo an edit of a value that the manifest has is no loss.
func (o *ObjectPlan) findLostKeys(live, after *unstructured.Unstructured) []string {
	var lost []string
	own, byPrograms, wasShell := sortKeys(live)
	for _, section := range dataFields {
		for name, value := range mapAt(live.Object, section) {
			path, next := fieldpath.Join(section, name), mapAt(after.Object, section)[name]
			if isEmpty(value) || value == next {
				continue
			}
			isRemoved := !own[path] && isEmpty(next)
			switch {
			case o.Ref.IsSecret() && (o.wanted.isAdopted || isRemoved):
				lost = append(lost, path)
			case isRemoved && wasShell && byPrograms[path]: // the manifest left room until now
				lost = append(lost, path)
			}
		}
	}
	return lost
}

// sortKeys returns the paths of the keys that clusterup applied, and of those that programs wrote. isShell is
// whether clusterup applied no value.
func sortKeys(live *unstructured.Unstructured) (own, byPrograms map[string]bool, isShell bool) {
	own, byPrograms, isShell = make(map[string]bool), make(map[string]bool), true
	for _, m := range managersOf(live) {
		for managed := range m.fields.All() {
			path := resolvePath(managed, live.Object)
			switch value, _ := path.In(live.Object); {
			case len(path) != 2 || !slices.Contains(dataFields, path[0].Key):
			case m.isOwn():
				own[path.String()], isShell = true, isShell && isEmpty(value)
			case isOverridden(m.Manager) || isInstaller(m.Manager):
				isShell = false // it may be an edit of the manifest's only key
			default:
				byPrograms[path.String()] = true
			}
		}
	}
	return own, byPrograms, isShell && ownFields(live) != nil
}

// findReplacementLoss says what is lost if live is deleted and created from the manifest; "" if nothing is.
// Labels and annotations don't count, nor what Kubernetes fills in: controllers set them again.
func (o *ObjectPlan) findReplacementLoss(live *unstructured.Unstructured) string {
	if o.wanted.isAdopted {
		return "the existing object, which clusterup didn't create"
	}
	var lost []string
	for _, f := range findFilled(o.wanted, live) {
		isRestored := slices.Contains(controllers, f.manager) || openFields.MatchString(o.Ref.Kind+" "+f.path.String())
		if f.isLeaf && f.path[0].Key != "metadata" && !isRestored {
			lost = append(lost, f.path.String())
		}
	}
	if !hasData(o.Ref) {
		return describeLost(lost)
	}
	for _, section := range dataFields {
		for name, value := range mapAt(live.Object, section) {
			path := fieldpath.Join(section, name)
			isIgnored := slices.ContainsFunc(o.sent.ignored, func(rule fieldpath.Path) bool {
				return contains(rule.String(), path)
			})
			if isIgnored && !isEmpty(value) && value != mapAt(o.wanted.body.Object, section)[name] {
				lost = append(lost, path)
			}
		}
	}
	return describeLost(append(lost, o.findLostKeys(live, o.wanted.body)...))
}

// contains reports whether the field at inner is the one at path, or in it.
func contains(path, inner string) bool {
	rest, found := strings.CutPrefix(inner, path)
	return found && (rest == "" || hasAnyPrefix(rest, ".", "["))
}

func describeLost(paths []string) string {
	if len(paths) == 0 {
		return ""
	}
	slices.Sort(paths)
	return "the live value of " + summarize(slices.Compact(paths))
}

// summarize joins the first names and counts the others.
func summarize(names []string) string {
	const most = 3
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
