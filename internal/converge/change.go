// SPDX-License-Identifier: Apache-2.0

package converge

import (
	"slices"
	"strings"
)

// Ref identifies the subject of a change: a Kubernetes object, a Terraform resource, a policy of Vault.
type Ref struct {
	Group     string // the API group of a Kubernetes object; it isn't shown
	Kind      string // "Deployment", "token"; empty if the name says it, as a Terraform address does
	Namespace string
	Name      string
}

// String returns the reference as plans show it: "Deployment demo/web".
func (r Ref) String() string { return join(" ", r.Kind, join("/", r.Namespace, r.Name)) }

// Path returns the reference as flags take it: "Deployment/demo/web".
func (r Ref) Path() string { return join("/", r.Kind, r.Namespace, r.Name) }

// MarshalText returns String, so that a reference is one string in JSON. It never fails.
func (r Ref) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText reads what MarshalText wrote, as a Name: the result can be shown, but not compared. It never fails.
func (r *Ref) UnmarshalText(text []byte) error {
	*r = Ref{Name: string(text)}
	return nil
}

func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// Action is what happens to the subject of a change.
type Action string

// The actions as the output shows them.
const (
	Create  Action = "create"
	Update  Action = "update"
	Replace Action = "replace"
	Delete  Action = "delete"
	Run     Action = "run"  // an operation without an object: init, unseal
	Wait    Action = "wait" // not ready yet; nothing is written
)

// Risk says which consent a change needs.
type Risk string

// The risks as the output shows them.
const (
	Ordinary    Risk = ""
	Adopting    Risk = "adopting"    // takes over something that clusterup didn't create
	Destructive Risk = "destructive" // the next run can't undo it
)

// Change is one line of a plan. It holds no secret: the step masks values of Secrets.
type Change struct {
	Subject Ref     `json:"subject"` // "Deployment demo/web", "policy readonly"
	Action  Action  `json:"action"`
	Note    string  `json:"note,omitempty"` // why, or what is not ready yet
	Fields  []Field `json:"fields,omitempty"`
	Unknown bool    `json:"unknown,omitempty"` // which fields change is known after apply

	Risk   Risk   `json:"risk,omitempty"`   // "adopting" or "destructive"; absent for an ordinary change
	Loss   string `json:"loss,omitempty"`   // of a destructive change: what would be lost
	Adopts bool   `json:"adopts,omitempty"` // the change is destructive, and adopting too
	// Instead says how to avoid an adopting or destructive change, for the hint of a refusal: "run `git pull`".
	Instead string `json:"instead,omitempty"`

	// Precondition identifies what is changed where Fields don't, such as a UID or a digest of masked values.
	// It is compared, and never shown or stored.
	Precondition string `json:"-"`
}

// Field is one difference inside an object.
type Field struct {
	Path    string `json:"path"`              // "spec.replicas"
	Old     string `json:"old"`               // empty when absent
	New     string `json:"new"`               // empty when removed
	Manager string `json:"manager,omitempty"` // that wrote the old value, if known
	Unknown bool   `json:"unknown,omitempty"` // the new value is known after apply
}

// IsAdopting reports whether the change needs consent to adopt its subject.
func (c Change) IsAdopting() bool { return c.Risk == Adopting || c.Adopts }

// IsDestructive reports whether the change needs consent to a loss.
func (c Change) IsDestructive() bool { return c.Risk == Destructive }

// covers reports whether an operator who has read c knows what fresh does.
func (c Change) covers(fresh Change) bool {
	switch {
	case c.Subject != fresh.Subject:
		return false
	case c.Precondition != "" && c.Precondition != fresh.Precondition:
		return false
	case c.Unknown:
		return true // the gate checks its risk again
	case c.Action == Wait && fresh.Action == Run:
		return true // what was waited for has started, and needs the operation of its step
	case c.Action != fresh.Action, fresh.IsAdopting() && !c.IsAdopting():
		return false
	case fresh.IsDestructive() && (!c.IsDestructive() || c.Loss != fresh.Loss):
		return false
	}
	for _, field := range fresh.Fields {
		if !slices.ContainsFunc(c.Fields, func(shown Field) bool { return shown.covers(field) }) {
			return false
		}
	}
	return true
}

func (f Field) covers(fresh Field) bool {
	return f.Path == fresh.Path && f.Old == fresh.Old && (f.Unknown || f.New == fresh.New)
}

// Uncovered returns the changes of fresh that shown doesn't cover: those with another subject, action or
// precondition, a higher risk, or other fields. Waits write nothing and are always covered.
func Uncovered(shown, fresh []Change) []Change {
	bySubject := make(map[Ref][]Change, len(shown))
	for _, c := range shown {
		bySubject[c.Subject] = append(bySubject[c.Subject], c)
	}
	return slices.DeleteFunc(slices.Clone(fresh), func(c Change) bool {
		return c.Action == Wait || slices.ContainsFunc(bySubject[c.Subject], func(s Change) bool { return s.covers(c) })
	})
}
