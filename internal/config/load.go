// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"clusterup.dev/clusterup/environments"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/hint"
)

// Ext is how the name of an environment file ends.
const Ext = ".yaml"

// Load reads an environment from a path, which has a slash or ends with .yaml or .yml, or by
// its name from dir, or else the built-in one of that name. It doesn't check whether
// Terraform modules, add-ons and their values exist.
func Load(pathOrName, dir string) (*Environment, error) {
	byName := !isPath(pathOrName)
	path := pathOrName
	if byName {
		if !namePattern.MatchString(pathOrName) {
			return nil, hint.With(fmt.Errorf("%q is not the name of an environment", pathOrName), "%s", nameHint)
		}
		path = filepath.Join(dir, pathOrName+Ext)
	}
	data, err := read(path)
	builtIn := byName && errors.Is(err, fs.ErrNotExist)
	if builtIn {
		if data, err = readBuiltIn(pathOrName); err != nil {
			return nil, unknown(pathOrName, dir)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("reading the environment %s: %w", path, err)
	}
	e, err := parse(path, data)
	if err != nil {
		return nil, err
	}
	e.builtIn = builtIn
	if byName && e.Metadata.Name != pathOrName {
		return nil, hint.With(e.Errorf([]any{"metadata", "name"}, "the environment in this file is called %s", e.Metadata.Name),
			"name it %s, as its file, or rename the file", pathOrName)
	}
	return e, nil
}

func parse(path string, data []byte) (*Environment, error) {
	if err := checkUnresolved(path, data); err != nil {
		return nil, err
	}
	e := &Environment{}
	document, err := strictyaml.Decode(path, data, e)
	if err != nil {
		return nil, err
	}
	e.document, e.path = document, path
	if err := e.validate(); err != nil {
		return nil, err
	}
	return e, e.setDefaults()
}

// Names lists the environments in dir, sorted.
func Names(dir string) []string { return namesIn(os.DirFS(dir)) }

func namesIn(dir fs.FS) []string {
	var names []string
	entries, _ := fs.ReadDir(dir, ".")
	for _, entry := range entries {
		name, ok := strings.CutSuffix(entry.Name(), Ext)
		if ok && !entry.IsDir() && namePattern.MatchString(name) {
			names = append(names, name)
		}
	}
	return names
}

// At returns "file:line:column" of a value, or of its nearest existing parent. path has keys
// (string) and indexes (int) from the top of the file.
func (e *Environment) At(path ...any) string { return e.document.At(path...) }

// Errorf returns an error with the position of a value: see At.
func (e *Environment) Errorf(path []any, format string, args ...any) error {
	return e.document.Errorf(path, format, args...)
}

func isPath(s string) bool {
	return strings.ContainsRune(s, filepath.Separator) || strings.HasSuffix(s, Ext) || strings.HasSuffix(s, ".yml")
}

func read(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	var failed *fs.PathError
	if errors.As(err, &failed) { // without "open" and the path, which the caller adds
		err = failed.Err
	}
	return data, err
}

// BuiltIn reports whether the environment is built in, and not read from a file.
func (e *Environment) BuiltIn() bool { return e.builtIn }

func readBuiltIn(name string) ([]byte, error) { return environments.FS.ReadFile(name + Ext) }

// WriteBuiltIn writes the built-in environment or template of that name to a new file in dir.
func WriteBuiltIn(name, dir string) (path string, err error) {
	data, err := readBuiltIn(name)
	if err != nil { // perhaps a template, which has to be edited before it works
		data, err = environments.FS.ReadFile(name + Ext + ".example")
	}
	if err != nil {
		known, _ := fs.Glob(environments.FS, "*"+Ext+"*")
		for i, file := range known {
			known[i], _, _ = strings.Cut(file, Ext)
		}
		return "", hint.With(fmt.Errorf("there is no built-in environment %q", name), "%s", strictyaml.Nearest(name, known))
	}
	path = filepath.Join(dir, name+Ext)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", fmt.Errorf("writing %s: %w", path, err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return "", hint.With(fmt.Errorf("%s exists already, and was not changed", path), "edit it; or move it away to get the built-in one")
	}
	if err != nil {
		return "", fmt.Errorf("writing %s: %w", path, err)
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(fmt.Errorf("writing %s: %w", path, err), os.Remove(path))
	}
	return path, nil
}

func builtInNames() []string { return namesIn(environments.FS) }

// unknown returns the error for a name without a file in dir or a built-in environment.
func unknown(name, dir string) error {
	err := fmt.Errorf("no environment %q: there is no file %s", name, filepath.Join(dir, name+Ext))
	known := append(Names(dir), builtInNames()...)
	slices.Sort(known)
	return hint.With(err, "%s (`clusterup init` writes a file to start from)", strictyaml.Nearest(name, slices.Compact(known)))
}

const defaultTimeout = strictyaml.Duration(30 * time.Minute) // a cloud's control plane takes up to 16

// setDefaults sets missing values, and paths that can be opened.
func (e *Environment) setDefaults() (err error) {
	s := &e.Spec
	s.Timeout = cmp.Or(s.Timeout, defaultTimeout)
	s.Store.Prefix = cmp.Or(s.Store.Prefix, e.Metadata.Name)
	if k := s.Cluster.Kubeconfig; k != nil {
		if k.Path, err = e.resolve(k.Path); err != nil {
			return e.Errorf([]any{"spec", "cluster", "kubeconfig", "path"}, "%w", err)
		}
	}
	if t := s.Cluster.Terraform; t != nil && t.isFolder() {
		if t.Module, err = e.resolve(t.Module); err == nil {
			t.Module, err = filepath.Abs(t.Module)
		}
		if err != nil {
			return e.Errorf([]any{"spec", "cluster", "terraform", "module"}, "%w", err)
		}
	}
	if s.Delivery == nil {
		return nil
	}
	if s.Delivery.Folder != "" {
		if s.Delivery.Folder, err = e.resolve(s.Delivery.Folder); err != nil {
			return e.Errorf([]any{"spec", "delivery", "folder"}, "%w", err)
		}
	}
	if smtp := s.Delivery.SMTP; smtp != nil {
		smtp.TLS = cmp.Or(smtp.TLS, "starttls")
		smtp.Port = cmp.Or(smtp.Port, smtpPorts[smtp.TLS])
	}
	return nil
}

// resolve returns a path of the environment file as one that can be opened.
func (e *Environment) resolve(path string) (string, error) {
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		home, err := os.UserHomeDir()
		return filepath.Join(home, rest), err
	}
	if filepath.IsAbs(path) {
		return path, nil
	}
	return filepath.Join(e.Dir(), path), nil
}
