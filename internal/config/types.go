// SPDX-License-Identifier: Apache-2.0

// Package config reads and checks the environment file. It keeps the position of every
// value, so that errors found later have a file and line too.
package config

import (
	"path/filepath"

	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/secret"
)

// The comments below are the descriptions in the JSON schema.

// Environment is an environment file: one Kubernetes cluster and what runs on it.
type Environment struct {
	// Always clusterup.dev/v1alpha1.
	APIVersion string `yaml:"apiVersion" jsonschema:"required,enum=clusterup.dev/v1alpha1"`
	// Always Environment.
	Kind     string   `yaml:"kind" jsonschema:"required,enum=Environment"`
	Metadata Metadata `yaml:"metadata" jsonschema:"required"`
	Spec     Spec     `yaml:"spec" jsonschema:"required"`

	document *strictyaml.Document
	path     string
	builtIn  bool
	keys     map[string]secret.Recipient // by operator, without that of the operator with self
	pgp      map[string]secret.PGPKey    // by operator
}

// Path returns the path of the file, also if the environment is built in.
func (e *Environment) Path() string { return e.path }

// Dir returns the folder of the file.
func (e *Environment) Dir() string { return filepath.Dir(e.path) }

// Metadata names the environment.
type Metadata struct {
	// The environment's name, and that of its file. Lower-case letters, digits and dashes.
	Name string `yaml:"name" jsonschema:"required,pattern=^[a-z0-9]([a-z0-9-]*[a-z0-9])?$,maxLength=63"`
}

// Spec is the desired state of the environment.
type Spec struct {
	// Whether this is a development environment. Only these may have a custodian and an operator with self.
	Development bool `yaml:"development,omitempty"`
	// The operator who holds all key shares of a development environment, so that no run has to wait for key holders.
	Custodian string `yaml:"custodian,omitempty"`
	// The cluster: created by Terraform, or an existing one.
	Cluster Cluster `yaml:"cluster" jsonschema:"required"`
	// The S3 bucket for state, releases and backups. The default, for the Terraform module local and for development on an existing cluster, is an S3 server on this machine.
	Store Store `yaml:"store,omitempty"`
	// The people who run clusterup. Tokens are encrypted to them.
	Operators []Operator `yaml:"operators" jsonschema:"required,minItems=1"`
	// The add-ons of the cluster. Their order does not matter: add-ons name their dependencies.
	Addons []AddonRef `yaml:"addons,omitempty"`
	// Mirrors of images: each key is an image reference, a repository or a registry, and its value replaces it.
	Images map[string]string `yaml:"images,omitempty"`
	// How encrypted key shares are sent to their holders. They are always in the bucket too.
	Delivery *Delivery `yaml:"delivery,omitempty"`
	// The timeout of one run. The default is 30m.
	Timeout strictyaml.Duration `yaml:"timeout,omitempty"`
}

// Cluster is either created by Terraform or an existing one.
type Cluster struct {
	// Create the cluster with a Terraform module.
	Terraform *Terraform `yaml:"terraform,omitempty"`
	// Use an existing cluster.
	Kubeconfig *Kubeconfig `yaml:"kubeconfig,omitempty"`
}

// Terraform names a module and its variables.
type Terraform struct {
	// local, aws, or a module of your own: a folder that begins with ./, ../ or /, or any other source that Terraform takes.
	Module string `yaml:"module" jsonschema:"required"`
	// The version of a module in a registry.
	Version string `yaml:"version,omitempty"`
	// The variables of the module. They must not be secrets, because Terraform stores them in its state.
	Variables map[string]any `yaml:"variables,omitempty"`
	// Resources that Terraform may delete or replace without --allow-prune: types, or addresses as the plan shows them.
	Replaceable []string `yaml:"replaceable,omitempty"`
}

// Kubeconfig names a cluster in a kubeconfig file.
type Kubeconfig struct {
	// The path of the file. ~/ is the home folder; a relative path starts at the environment file.
	Path string `yaml:"path" jsonschema:"required"`
	// The context in that file. The file's current context is not used.
	Context string `yaml:"context" jsonschema:"required"`
}

// Store is a folder in an S3 bucket. Credentials come from the environment or the profile, as with other AWS tools.
type Store struct {
	// The name of the bucket. It must exist, except with the Terraform module aws: clusterup creates it then.
	Bucket string `yaml:"bucket,omitempty"`
	// The folder in the bucket. The default is the environment's name.
	Prefix string `yaml:"prefix,omitempty"`
	// The bucket's region. The default is that of the AWS configuration on this machine.
	Region string `yaml:"region,omitempty"`
	// The AWS account of the environment, twelve digits in quotes. Credentials of another account are refused.
	Account string `yaml:"account,omitempty" jsonschema:"pattern=^[0-9]{12}$"`
	// The URL of an S3 server other than AWS.
	Endpoint string `yaml:"endpoint,omitempty"`
	// Whether requests have the bucket in the path instead of the host name. Many S3 servers other than AWS need it.
	PathStyle bool `yaml:"pathStyle,omitempty"`
}

// Operator is a person with a key, given as one of age, ssh, pgp and self.
type Operator struct {
	// The operator's name. Lower-case letters, digits and dashes.
	Name string `yaml:"name" jsonschema:"required,pattern=^[a-z0-9]([a-z0-9-]*[a-z0-9])?$,maxLength=63"`
	// An age public key, age1....
	Age string `yaml:"age,omitempty"`
	// An SSH public key, ssh-ed25519 or ssh-rsa.
	SSH string `yaml:"ssh,omitempty"`
	// An armored PGP public key, or the path of a file with one. An operator with a PGP key can hold key shares of Vault, but can't run clusterup.
	PGP string `yaml:"pgp,omitempty"`
	// The operator's e-mail address, for key shares.
	Email string `yaml:"email,omitempty"`
	// Whether this is the person who runs clusterup, whose identity is created if it is missing. Only with development.
	Self bool `yaml:"self,omitempty"`
}

// Delivery says how encrypted key shares are sent to their holders.
type Delivery struct {
	// A folder to write the encrypted key shares to. ~/ is the home folder; a relative path starts at the environment file.
	Folder string `yaml:"folder,omitempty"`
	// A mail server, for one message to each holder with an e-mail address.
	SMTP *SMTP `yaml:"smtp,omitempty"`
}

// SMTP names a mail server.
type SMTP struct {
	// The server's host name. Its certificate has to be valid for it.
	Host string `yaml:"host" jsonschema:"required"`
	// The server's port. The default is 587, with tls: tls 465, with tls: none 25.
	Port int `yaml:"port,omitempty" jsonschema:"minimum=1,maximum=65535"`
	// The sender's address.
	From string `yaml:"from" jsonschema:"required"`
	// The encryption of the connection: starttls (the default), tls, or none, which allows no password.
	TLS string `yaml:"tls,omitempty" jsonschema:"enum=starttls,enum=tls,enum=none"`
	// The environment variable with the user name, if the server requires one.
	UsernameEnv string `yaml:"usernameEnv,omitempty"`
	// The environment variable with the password.
	PasswordEnv string `yaml:"passwordEnv,omitempty"`
}

// AddonRef names an add-on.
type AddonRef struct {
	// The name of a folder under addons/.
	Name string `yaml:"name" jsonschema:"required"`
	// Values that override the add-on's defaults.
	Values map[string]any `yaml:"values,omitempty"`
	// Fields that other controllers manage, in addition to those that the add-on lists.
	Ignore []Ignore `yaml:"ignore,omitempty"`
}

// Ignore names fields whose value in the manifest is applied only when the object is created.
type Ignore struct {
	// An object of the add-on, as "Service/web", or "Service" for all of that kind.
	Object string `yaml:"object" jsonschema:"required"`
	// Paths as diff shows them, such as "spec.type".
	Fields []string `yaml:"fields" jsonschema:"required"`
}
