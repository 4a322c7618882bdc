// SPDX-License-Identifier: Apache-2.0

package addon

// The kinds of which a cluster has one default class.
const (
	IngressClass = "IngressClass"
	StorageClass = "StorageClass"
)

// Class says that an add-on defines a class which may be the cluster's default. Its templates then get Neighbours.
// The zero value is none.
type Class struct {
	Kind         string `yaml:"kind"`         // IngressClass or StorageClass
	NameValue    string `yaml:"nameValue"`    // the value with its name, for messages: "class.name"
	DefaultValue string `yaml:"defaultValue"` // the value that makes it the default, for messages
}

// Neighbours is what templates know of other classes in the cluster, as .Neighbours. Releases record it. The zero
// value is that of an empty cluster, which commands without a cluster assume.
type Neighbours struct {
	HaveDefault     bool `json:"haveDefault,omitempty"`     // objects without a class belong to another controller
	ShareController bool `json:"shareController,omitempty"` // another IngressClass has the same spec.controller
}

func (a *Addon) checkClass() error {
	c := a.Class
	switch {
	case c == Class{}:
	case c.Kind != IngressClass && c.Kind != StorageClass:
		return a.errorf(field("class", "kind"), "the kind of a class is %s or %s", IngressClass, StorageClass)
	case c.NameValue == "" || c.DefaultValue == "":
		return a.errorf(field("class"), "a class needs nameValue and defaultValue")
	}
	return nil
}
