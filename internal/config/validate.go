// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"maps"
	"net/mail"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/hint"
)

const (
	apiVersion = "clusterup.dev/v1alpha1"
	kind       = "Environment"
	nameHint   = "a name has lower-case letters, digits and dashes, begins and ends with a letter or digit, and has 63 of them at most"
	// ModuleLocal is the Terraform module for nodes on this machine, which needs no bucket.
	ModuleLocal = "local"
)

// DNS labels.
var namePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

// validate returns the first error that can be found in the file alone.
func (e *Environment) validate() error {
	for _, check := range []func() error{e.checkHead, e.checkCluster, e.checkStore, e.checkOperators, e.checkCustodian, e.checkAddons, e.checkImages, e.checkDelivery} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (e *Environment) checkHead() error {
	if e.APIVersion != apiVersion {
		return hint.With(e.Errorf([]any{"apiVersion"}, "apiVersion is %s", quoted(e.APIVersion)), "this clusterup reads %s", apiVersion)
	}
	if e.Kind != kind {
		return hint.With(e.Errorf([]any{"kind"}, "kind is %s", quoted(e.Kind)), "it has to be %s", kind)
	}
	return e.checkName(e.Metadata.Name, "metadata", "name")
}

// checkName checks that the value at path is a DNS label.
func (e *Environment) checkName(name string, path ...any) error {
	if !namePattern.MatchString(name) {
		return hint.With(e.Errorf(path, "%s is %s", strictyaml.Path(path), quoted(name)), "%s", nameHint)
	}
	return nil
}

// IsBuiltIn reports whether clusterup has the module: its name has no punctuation, which every source of Terraform has.
func (t *Terraform) IsBuiltIn() bool { return !strings.ContainsAny(t.Module, "./:") }

func (t *Terraform) isFolder() bool {
	return strings.HasPrefix(t.Module, "./") || strings.HasPrefix(t.Module, "../") || filepath.IsAbs(t.Module)
}

func (e *Environment) checkCluster() error {
	c := e.Spec.Cluster
	path := []any{"spec", "cluster"}
	switch {
	case c.Terraform == nil && c.Kubeconfig == nil:
		return hint.With(e.Errorf(path, "spec.cluster has neither terraform nor kubeconfig"),
			"terraform: {module: local}, or kubeconfig: {path: ~/.kube/config, context: NAME}")
	case c.Terraform != nil && c.Kubeconfig != nil:
		return hint.With(e.Errorf(path, "spec.cluster has both terraform and kubeconfig"),
			"terraform creates a cluster, kubeconfig names an existing one: keep one of them")
	case c.Terraform != nil:
		if err := e.checkReplaceable(); err != nil {
			return err
		}
		if c.Terraform.IsBuiltIn() {
			return e.checkName(c.Terraform.Module, append(path, "terraform", "module")...)
		}
		return nil
	case c.Kubeconfig.Path == "":
		return e.Errorf(append(path, "kubeconfig", "path"), "spec.cluster.kubeconfig.path is missing")
	case c.Kubeconfig.Context == "":
		return hint.With(e.Errorf(append(path, "kubeconfig", "context"), "spec.cluster.kubeconfig.context is missing"),
			"kubectl config get-contexts lists them; the current one is never used, so that a run cannot hit another cluster")
	}
	return nil
}

// resourcePattern matches the type or the address of a Terraform resource. Its group is the type in an address.
var resourcePattern = func() *regexp.Regexp {
	const name, index = `[\pL_][\pL\pN_-]*`, `(?:\[(?:\d+|"(?:[^"\\]|\\.)*")\])?`
	return regexp.MustCompile(`^(?:` + name + `|(?:module\.` + name + index + `\.)*(` + name + `)\.` + name + index + `)$`)
}()

func (e *Environment) checkReplaceable() error {
	for i, entry := range e.Spec.Cluster.Terraform.Replaceable {
		if match := resourcePattern.FindStringSubmatch(entry); match == nil || match[1] == "module" {
			path := []any{"spec", "cluster", "terraform", "replaceable", i}
			return hint.With(e.Errorf(path, "%q is neither the type nor the address of a resource", entry),
				"write aws_instance, aws_instance.web or module.nodes.aws_instance.web[0]")
		}
	}
	return nil
}

// LocalStore reports whether the environment's store is clusterup's own S3 server on this
// machine.
func (e *Environment) LocalStore() bool { return e.Spec.Store.Bucket == "" }

func (e *Environment) checkStore() error {
	s := e.Spec.Store
	module := e.Spec.Cluster.Terraform != nil && e.Spec.Cluster.Terraform.Module == ModuleLocal
	trial := e.Spec.Cluster.Kubeconfig != nil && e.Spec.Development
	switch {
	case s.Bucket == "" && s != Store{}:
		return e.Errorf([]any{"spec", "store"}, "spec.store.bucket is missing")
	case s.Bucket == "" && (module || trial):
		return nil
	case s.Bucket == "":
		return hint.With(e.Errorf([]any{"spec"}, "spec.store is missing"),
			"store: {bucket: NAME, region: REGION}; for a trial on an existing cluster, development: true uses a store on this machine")
	case strings.ContainsAny(s.Bucket, "/: "):
		return e.Errorf([]any{"spec", "store", "bucket"}, "%q is not the name of a bucket", s.Bucket)
	case !prefixPattern.MatchString(s.Prefix):
		return hint.With(e.Errorf([]any{"spec", "store", "prefix"}, "%q is not a folder in a bucket", s.Prefix),
			"names of letters, digits, dots, dashes and underscores, with slashes between them")
	case !accountPattern.MatchString(s.Account):
		return hint.With(e.Errorf([]any{"spec", "store", "account"}, "%q is not an AWS account", s.Account), "write its twelve digits in quotes")
	}
	if u, err := url.Parse(s.Endpoint); s.Endpoint != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		return hint.With(e.Errorf([]any{"spec", "store", "endpoint"}, "%q is not the URL of an S3 server", s.Endpoint), "write it like https://s3.example.com:9000")
	}
	return nil
}

var accountPattern = regexp.MustCompile(`^([0-9]{12})?$`)

var prefixPattern = regexp.MustCompile(`^([A-Za-z0-9_-][A-Za-z0-9._-]*(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*)?$`)

func (e *Environment) checkAddons() error {
	seen := make(map[string]int)
	for i, a := range e.Spec.Addons {
		if err := e.checkName(a.Name, "spec", "addons", i, "name"); err != nil {
			return err
		}
		if first, ok := seen[a.Name]; ok {
			return hint.With(e.Errorf([]any{"spec", "addons", i, "name"}, "add-on %s is listed twice, first at %s", a.Name, e.At("spec", "addons", first)),
				"keep one of them, with the values of both")
		}
		seen[a.Name] = i
		for j, rule := range a.Ignore {
			if err := e.checkIgnore(rule, []any{"spec", "addons", i, "ignore", j}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (e *Environment) checkIgnore(rule Ignore, at []any) error {
	if rule.Object == "" || len(rule.Fields) == 0 {
		return hint.With(e.Errorf(at, "a rule under ignore needs an object and fields"),
			"write {object: Service/web, fields: [spec.type]}")
	}
	for i, text := range rule.Fields {
		field := append(slices.Clip(at), "fields", i)
		path, err := fieldpath.Parse(text)
		if err != nil {
			return hint.With(e.Errorf(field, "%v", err), "%s", hint.Of(err))
		}
		if path.Identifies() {
			return hint.With(e.Errorf(field, "%s can't be ignored: it identifies the object", text),
				"name single fields, such as metadata.annotations")
		}
	}
	return nil
}

func (e *Environment) checkImages() error {
	for _, key := range slices.Sorted(maps.Keys(e.Spec.Images)) {
		ref, at := e.Spec.Images[key], []any{"spec", "images", key}
		registry, _, hasPath := strings.Cut(key, "/")
		host, _, hasPort := strings.Cut(registry, ":")
		switch {
		case !strings.Contains(host, ".") && host != "localhost" && (!hasPath || !hasPort):
			return hint.With(e.Errorf(at, "%s does not begin with a registry, so it replaces no image", key), "for images of Docker Hub, write docker.io/hashicorp/vault or docker.io/library/busybox")
		case ref == "" || strings.ContainsAny(ref, " \t\n"):
			return e.Errorf(at, "%q is not the reference of an image", ref)
		case versionPattern.MatchString(ref):
			return hint.With(e.Errorf(at, "%q is a version without an image", ref), "write %s:%s", tagOrDigest.ReplaceAllString(key, ""), ref)
		case strings.HasSuffix(ref, ":latest"):
			return hint.With(e.Errorf(at, "%s has no exact version", ref), "give a tag other than latest, or a digest")
		}
	}
	return nil
}

var tagOrDigest = regexp.MustCompile(`[:@][^/]*$`)

var versionPattern = regexp.MustCompile(`^v?[0-9]+(\.[0-9]+)*$`)

func quoted(s string) string {
	if s == "" {
		return "missing"
	}
	return fmt.Sprintf("%q", s)
}

// smtpPorts are the default ports by spec.delivery.smtp.tls.
var smtpPorts = map[string]int{"starttls": 587, "tls": 465, "none": 25} //nolint:gochecknoglobals // a table

// The name of an environment variable.
var variablePattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

func (e *Environment) checkDelivery() error {
	d := e.Spec.Delivery
	switch {
	case d == nil:
		return nil
	case d.SMTP == nil && d.Folder == "":
		return hint.With(e.Errorf([]any{"spec", "delivery"}, "spec.delivery is empty"), "folder: DIR, or smtp: {host: HOST, from: ADDRESS}; the key shares are always in the bucket too")
	case d.SMTP == nil:
		return nil
	}
	s := d.SMTP
	path := func(field string) []any { return []any{"spec", "delivery", "smtp", field} }
	if s.Host == "" || strings.ContainsAny(s.Host, "/: \t\n") {
		return hint.With(e.Errorf(path("host"), "spec.delivery.smtp.host is %s", quoted(s.Host)), "name the mail server, like mail.example.com, and give the port as port:")
	}
	if s.Port < 0 || s.Port > 65535 {
		return e.Errorf(path("port"), "%d is not a port", s.Port)
	}
	if _, err := mail.ParseAddress(s.From); err != nil {
		return e.Errorf(path("from"), "%q is not an e-mail address", s.From)
	}
	if _, ok := smtpPorts[s.TLS]; !ok && s.TLS != "" {
		return hint.With(e.Errorf(path("tls"), "spec.delivery.smtp.tls is %q", s.TLS), "use starttls, tls or none")
	}
	if err := e.checkCredentials(s, path); err != nil {
		return err
	}
	if !slices.ContainsFunc(e.Spec.Operators, func(o Operator) bool { return o.Email != "" }) {
		return hint.With(e.Errorf([]any{"spec", "delivery", "smtp"}, "no operator has an e-mail address"), "operators: [{name: NAME, email: ADDRESS, ...}]")
	}
	return nil
}

// checkCredentials checks that the file has the names of variables and no password.
func (e *Environment) checkCredentials(s *SMTP, path func(string) []any) error {
	for _, v := range []struct{ field, name string }{{"usernameEnv", s.UsernameEnv}, {"passwordEnv", s.PasswordEnv}} {
		if v.name != "" && !variablePattern.MatchString(v.name) {
			return hint.With(e.Errorf(path(v.field), "spec.delivery.smtp.%s is not the name of an environment variable", v.field), "the value itself belongs into that variable, not into this file")
		}
	}
	switch {
	case (s.UsernameEnv == "") != (s.PasswordEnv == ""):
		return hint.With(e.Errorf(path("usernameEnv"), "spec.delivery.smtp has one of usernameEnv and passwordEnv"), "set both, or none for a server without a login")
	case s.UsernameEnv != "" && s.TLS == "none":
		return hint.With(e.Errorf(path("tls"), "the password would be sent unencrypted"), "use starttls or tls, or a server without a login")
	}
	return nil
}
