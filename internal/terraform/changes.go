// SPDX-License-Identifier: Apache-2.0

package terraform

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
)

// This file reads the output of `terraform show -json`: https://developer.hashicorp.com/terraform/internals/json-format.
// That has sensitive values, so changes get only the names of attributes.

// OutputRef returns the subject of a change to an output of the module.
func OutputRef(name string) converge.Ref { return converge.Ref{Kind: "output", Name: name} }

// exemptions are the resources that Terraform may delete without consent.
type exemptions struct {
	replaceable []string // see Config.Replaceable
	isWrapped   bool     // our root module calls the user's, so addresses begin with module.cluster
	interrupted []string // addresses that an interrupted apply was creating
}

// listChanges returns the changes of a plan, sorted by their subjects.
func listChanges(plan *tfjson.Plan, exempt exemptions) []converge.Change {
	var changes []converge.Change
	for _, r := range managedResources(plan) {
		action, note := describeAction(r)
		if action == "" {
			continue
		}
		change := converge.Change{
			Subject: converge.Ref{Name: r.Address}, Action: action, Note: note, Precondition: digestResource(r),
		}
		switch {
		case action != converge.Delete && action != converge.Replace:
		case isTainted(r) && slices.Contains(exempt.interrupted, r.Address):
			change.Note = "its creation was interrupted"
		case !exempt.isReplaceable(r):
			change.Risk, change.Loss = converge.Destructive, "the existing "+r.Type+" and everything in it"
		}
		changes = append(changes, change)
	}
	for name, output := range plan.OutputChanges {
		if !output.Actions.NoOp() {
			changes = append(changes, converge.Change{
				Subject: OutputRef(name), Action: converge.Update, Precondition: digestValues(output.After),
			})
		}
	}
	slices.SortStableFunc(changes, func(a, b converge.Change) int {
		return strings.Compare(a.Subject.String(), b.Subject.String())
	})
	return changes
}

// managedResources leaves out data sources.
func managedResources(plan *tfjson.Plan) []*tfjson.ResourceChange {
	return slices.DeleteFunc(slices.Clone(plan.ResourceChanges), func(r *tfjson.ResourceChange) bool {
		return r.Mode == tfjson.DataResourceMode || r.Change == nil
	})
}

func isTainted(r *tfjson.ResourceChange) bool {
	return r.ActionReason == tfjson.ActionReasonReplaceBecauseTainted
}

// describeAction returns no action for a resource that stays as it is. Any list of actions that contains "delete" is a
// deletion or a replacement, as the format asks readers to assume.
func describeAction(r *tfjson.ResourceChange) (action converge.Action, note string) {
	has := func(a tfjson.Action) bool { return slices.Contains(r.Change.Actions, a) }
	switch {
	case has(tfjson.ActionDelete) && has(tfjson.ActionCreate):
		return converge.Replace, describeReason(r)
	case has(tfjson.ActionDelete):
		return converge.Delete, describeReason(r)
	case has(tfjson.ActionCreate):
		return converge.Create, ""
	case has(tfjson.ActionForget):
		return converge.Update, "removed from the state; the resource stays"
	case r.Change.Importing != nil:
		return converge.Update, "imported"
	case r.PreviousAddress != "" && r.PreviousAddress != r.Address:
		return converge.Update, "moved from " + r.PreviousAddress
	case r.Change.Actions.NoOp():
		return "", ""
	}
	return converge.Update, ""
}

// describeReason says why Terraform deletes or replaces a resource.
func describeReason(r *tfjson.ResourceChange) string {
	var attributes []string
	for _, path := range r.Change.ReplacePaths {
		if steps, _ := path.([]any); len(steps) > 0 { // later steps can be keys of a sensitive map
			attributes = append(attributes, fmt.Sprint(steps[0]))
		}
	}
	slices.Sort(attributes)
	switch {
	case r.DeposedKey != "":
		return "deposed object " + r.DeposedKey
	case isTainted(r):
		return "tainted"
	case len(attributes) > 0:
		return "forced by " + strings.Join(slices.Compact(attributes), ", ")
	case strings.HasPrefix(string(r.ActionReason), "delete_because_"):
		return "no longer in the configuration"
	}
	return strings.ReplaceAll(string(r.ActionReason), "_", " ")
}

// isReplaceable reports whether an entry is the resource's type, or its address with or without the last index.
func (e exemptions) isReplaceable(r *tfjson.ResourceChange) bool {
	const wrapper = "module." + moduleName + "."
	withoutIndex := strings.TrimPrefix(r.ModuleAddress+"."+r.Type+"."+r.Name, ".")
	return slices.ContainsFunc(e.replaceable, func(entry string) bool {
		address := entry
		if e.isWrapped && !strings.HasPrefix(entry, wrapper) {
			address = wrapper + entry
		}
		return entry == r.Type || address == r.Address || address == withoutIndex
	})
}

// digestResource identifies the object and the attributes that change. It leaves out the others, because a provider may
// read other values for them in each plan.
func digestResource(r *tfjson.ResourceChange) string {
	before, _ := r.Change.Before.(map[string]any)
	after, _ := r.Change.After.(map[string]any)
	changed := map[string][2]any{}
	for name, value := range after {
		if !reflect.DeepEqual(before[name], value) {
			changed[name] = [2]any{before[name], value}
		}
	}
	return digestValues(r.Change.Actions, r.DeposedKey, before["id"], changed)
}

func digestValues(values ...any) string {
	text, _ := json.Marshal(values) // they were read from JSON
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// protections are the attributes with which providers make a cloud refuse the deletion of a resource.
var protections = []string{
	"deletion_protection", "deletion_protection_enabled", "enable_deletion_protection", "termination_protection",
}

// checkProtection returns an error if the plan deletes a resource with deletion protection. Terraform itself would find
// that out only after it has deleted others.
func checkProtection(plan *tfjson.Plan) error {
	for _, r := range managedResources(plan) {
		if !slices.Contains(r.Change.Actions, tfjson.ActionDelete) {
			continue
		}
		before, _ := r.Change.Before.(map[string]any)
		for _, name := range protections {
			if isOn, _ := before[name].(bool); isOn || before[name] == "ACTIVE" {
				return hint.With(fmt.Errorf("%s can't be deleted, because %s is on", r.Address, name),
					"turn it off in the module, apply that with `clusterup create`, then run this again")
			}
		}
	}
	return nil
}
