// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/fieldpath"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
)

var (
	hookName      = regexp.MustCompile(`^[a-z][a-z0-9-]*(\.[a-z][a-z0-9-]*)*$`)
	objectPattern = regexp.MustCompile(`^[A-Z][A-Za-z0-9]*(/[a-z0-9]([-a-z0-9.:]*[a-z0-9])?)?$`)
	apiVersion    = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*(/v[a-z0-9]+)?(/[A-Z][A-Za-z0-9]*)?$`)
	// imageRef is registry/path with a tag, a digest or both.
	imageRef = regexp.MustCompile(`^([a-z0-9][a-zA-Z0-9._:-]*/[a-z0-9][a-z0-9._/-]*)(:[\w][\w.-]{0,127})?(@sha256:[0-9a-f]{64})?$`)
)

// check validates addon.yaml and sets the fields that it parses.
func (a *Addon) check() error {
	nameErr := CheckName(a.Name)
	folder := path.Base(a.Dir)
	switch {
	case a.APIVersion != APIVersion:
		return hint.With(a.errorf(field("apiVersion"), "apiVersion is %q", a.APIVersion), "this version of clusterup reads %s", APIVersion)
	case a.Kind != Kind:
		return hint.With(a.errorf(field("kind"), "kind is %q", a.Kind), "it must be %s", Kind)
	case nameErr != nil:
		return hint.With(a.errorf(field("name"), "%v", nameErr), "%s", hint.Of(nameErr))
	case a.Name != folder:
		return hint.With(a.errorf(field("name"), "the add-on is named %s and its folder %s", a.Name, folder), "give both the same name")
	case a.Version == "":
		return a.errorf(field("version"), "version is missing")
	case !dnsLabel.MatchString(a.Namespace):
		return a.errorf(field("namespace"), "%q is not a valid name for a namespace", a.Namespace)
	}
	var errs []error
	for i, hook := range a.Hooks {
		if !hookName.MatchString(hook.Use) {
			errs = append(errs, a.errorf(field("hooks", i, "use"), "%q is not a valid name for a hook", hook.Use))
		}
	}
	a.Patterns(func(pattern string, path []any) { errs = append(errs, a.checkPattern(pattern, path)) })
	return errors.Join(a.checkNeeds(), a.checkImages(), a.checkTokens(), a.checkFields(), errors.Join(errs...),
		a.checkUpstream(), a.checkUnresolvedSettings())
}

func (a *Addon) checkNeeds() error {
	var errs []error
	for i, need := range a.Needs {
		at := a.NeedPath(i)
		switch {
		case need == a.Name:
			errs = append(errs, a.errorf(at, "%s needs itself", a.Name))
		case slices.Contains(a.Needs[:i], need):
			errs = append(errs, a.errorf(at, "%s is needed twice", need))
		case !dnsLabel.MatchString(need):
			errs = append(errs, a.errorf(at, "%q is not a valid name for an add-on", need))
		}
	}
	for _, owner := range slices.Sorted(maps.Keys(a.Requests)) {
		if owner != a.Name && !slices.Contains(a.Needs, owner) {
			errs = append(errs, hint.With(a.errorf(field("requests", owner), "%s requests something from %s, which it does not need", a.Name, owner),
				"list %s under needs", owner))
		}
	}
	return errors.Join(errs...)
}

func (a *Addon) checkImages() error {
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(a.Images)) {
		ref := a.Images[key]
		if !imageRef.MatchString(ref) {
			errs = append(errs, hint.With(a.errorf(field("images", key), "%q is not an image reference", ref),
				"registry, path and version: docker.io/hashicorp/consul:1.21.4"))
		} else if !Exact(ref) {
			errs = append(errs, hint.With(a.errorf(field("images", key), "image %s has no exact version", ref), "give a tag other than latest, or a digest"))
		}
	}
	return errors.Join(errs...)
}

func (a *Addon) checkTokens() error {
	var errs []error
	kinds := make(map[string]bool)
	for _, kind := range secret.Kinds() {
		kinds[string(kind)] = true
	}
	seen := map[string]bool{chartSeed: a.Upstream.Chart != ""}
	for i := range a.Tokens {
		token := &a.Tokens[i]
		if token.CA != "" && !strings.Contains(token.CA, "/") {
			token.CA = a.Name + "/" + token.CA
		}
		switch {
		case !dnsLabel.MatchString(token.Name):
			errs = append(errs, a.errorf(field("tokens", i, "name"), "%q is not a valid name for a token", token.Name))
		case seen[token.Name]:
			errs = append(errs, a.errorf(field("tokens", i, "name"), "token %s is listed twice", token.Name))
		case !kinds[token.Kind]:
			errs = append(errs, hint.With(a.errorf(field("tokens", i, "kind"), "token %s has the unknown kind %q", token.Name, token.Kind),
				"%s", suggest(token.Kind, kinds)))
		case token.Kind == "cert" && token.CA == "":
			errs = append(errs, hint.With(a.errorf(field("tokens", i), "certificate %s has no ca", token.Name), "name a token of kind ca"))
		case token.Kind != "cert" && (token.CA != "" || len(token.DNS)+len(token.IPs) > 0 || token.Server || token.Client):
			errs = append(errs, a.errorf(field("tokens", i), "token %s has fields of a certificate, but another kind", token.Name))
		case token.Length < 0:
			errs = append(errs, a.errorf(field("tokens", i, "length"), "the length of token %s is negative", token.Name))
		}
		seen[token.Name] = true
		errs = append(errs, a.checkCA(i))
	}
	return errors.Join(errs...)
}

// checkCA checks the issuer of a certificate as far as this folder shows it; see
// Catalog.CheckIssuers.
func (a *Addon) checkCA(i int) error {
	token, at := a.Tokens[i], field("tokens", i, "ca")
	owner, _, _ := strings.Cut(token.CA, "/")
	switch {
	case token.CA == "" || token.CA == EnvironmentCA:
		return nil
	case owner == Environment:
		return hint.With(a.errorf(at, "the environment has no CA %s", token.CA), "its name is %s", EnvironmentCA)
	case owner == a.Name:
		return a.checkIssuer(i, a)
	case !slices.Contains(a.Needs, owner):
		return hint.With(a.errorf(at, "%s uses a token of %s, which it does not need", a.Name, owner), "list %s under needs", owner)
	}
	return nil
}

// checkIssuer checks that owner has the CA of a certificate.
func (a *Addon) checkIssuer(i int, owner *Addon) error {
	_, name, _ := strings.Cut(a.Tokens[i].CA, "/")
	if slices.ContainsFunc(owner.Tokens, func(t Token) bool { return t.Name == name && t.Kind == "ca" }) {
		return nil
	}
	return a.errorf(field("tokens", i, "ca"), "the issuer of certificate %s, %s, is not a token of kind ca", a.Tokens[i].Name, a.Tokens[i].CA)
}

// checkFields checks the paths of fields under ready and ignore.
func (a *Addon) checkFields() error {
	var errs []error
	for i, o := range a.Ready.Objects {
		if o.Field != "" {
			_, err := a.parsePath(o.Field, field("ready", "objects", i, "field"))
			errs = append(errs, err)
		}
		if (o.Field == "") != (o.Is == "") {
			errs = append(errs, hint.With(a.errorf(field("ready", "objects", i), "field and is must be used together"),
				"write field: status.phase and is: Ready, or neither"))
		}
	}
	for i, ignore := range a.Ignore {
		if len(ignore.Fields) == 0 {
			errs = append(errs, a.errorf(field("ignore", i), "%s: no fields to ignore", ignore.Object))
		}
		for j, text := range ignore.Fields {
			at := field("ignore", i, "fields", j)
			parsed, err := a.parsePath(text, at)
			if err == nil && parsed.Identifies() {
				err = a.errorf(at, "%s can't be ignored: it identifies the object", text)
			}
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (a *Addon) checkPattern(pattern string, at []any) error {
	if objectPattern.MatchString(pattern) {
		return nil
	}
	return hint.With(a.errorf(at, "%q is not an object", pattern), `write kind and name, or the kind for all of them: "Job/migrate" or "Job"`)
}

func (a *Addon) parsePath(text string, at []any) (fieldpath.Path, error) {
	parsed, err := fieldpath.Parse(text)
	if err != nil {
		return nil, hint.With(a.errorf(at, "%v", err), "%s", hint.Of(err))
	}
	return parsed, nil
}

func (a *Addon) checkUpstream() error {
	u, given := a.Upstream, 0
	dirs := map[string]string{"plain": u.Plain, "kustomize": u.Kustomize, "chart": u.Chart}
	for _, key := range slices.Sorted(maps.Keys(dirs)) {
		dir := dirs[key]
		if dir == "" {
			continue
		}
		if given++; given > 1 {
			return a.errorf(field("source"), "source has more than one of plain, kustomize and chart")
		}
		if dir = path.Clean(dir); dir == manifestsDir || dir == filesDir || dir == "." {
			return hint.With(a.errorf(field("source", key), "%s is not a folder of its own", dir), "put upstream manifests into a folder beside %s", manifestsDir)
		}
		if err := a.checkExists(dir, true, field("source", key)); err != nil {
			return err
		}
	}
	if u.Chart == "" && (u.Values != "" || len(u.Hooks) > 0 || len(u.APIs) > 0) {
		return hint.With(a.errorf(field("source"), "values, hooks and apis are for charts, and source has none"), "name the chart's folder under chart")
	}
	if u.Values != "" {
		if err := a.checkExists(path.Clean(u.Values), false, field("source", "values")); err != nil {
			return err
		}
	}
	for _, pattern := range slices.Sorted(maps.Keys(u.Hooks)) {
		if err := a.checkPattern(pattern, field("source", "hooks", pattern)); err != nil {
			return err
		}
		if action := u.Hooks[pattern]; action != hookApply && action != hookOmit {
			return hint.With(a.errorf(field("source", "hooks", pattern), "%q is not an action for a hook", action), "write %s or %s", hookApply, hookOmit)
		}
	}
	for i, api := range u.APIs {
		if !apiVersion.MatchString(api) {
			return hint.With(a.errorf(field("source", "apis", i), "%q is not an API version", api), "write it like monitoring.coreos.com/v1")
		}
	}
	return nil
}

// checkExists checks that the add-on has a folder or file. It refuses a path through a symbolic
// link, which could leave the add-on's folder.
func (a *Addon) checkExists(name string, isFolder bool, at []any) error {
	if !fs.ValidPath(name) {
		return hint.With(a.errorf(at, "%s is outside of the add-on's folder", name), "copy it into %s: an add-on is one folder", a.Dir)
	}
	for part := name; part != "."; part = path.Dir(part) {
		if info, err := fs.Lstat(a.files, part); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return a.errorf(at, "%s is a symbolic link", a.Dir+"/"+part)
		}
	}
	if info, err := fs.Stat(a.files, name); err != nil || info.IsDir() != isFolder {
		return a.errorf(at, "there is no %s %s", map[bool]string{true: "folder", false: "file"}[isFolder], a.Dir+"/"+name)
	}
	return nil
}
