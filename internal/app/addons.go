// SPDX-License-Identifier: Apache-2.0

package app

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"clusterup.dev/clusterup/addons"
	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/config"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
)

// addonsDir is the project's own folder of add-ons.
const addonsDir = "addons"

const builtIn = "built-in" // the source of clusterup's own add-ons

// catalog finds the built-in add-ons, those in the project's folder beside, which need not
// exist, and those in dirs, which must. A later add-on replaces one of the same name.
func catalog(beside string, dirs []string) (*addon.Catalog, error) {
	sources, err := addonSources(beside, dirs)
	if err != nil {
		return nil, err
	}
	return addon.Find(sources...)
}

func addonSources(beside string, dirs []string) ([]addon.Source, error) {
	for _, dir := range dirs {
		if err := checkDir(dir); err != nil {
			return nil, hint.With(fmt.Errorf("--addons-dir: %w", err), "name a folder that contains add-on folders")
		}
		if isAddon(dir) {
			return nil, hint.With(fmt.Errorf("--addons-dir: %s is an add-on itself", dir), "name the folder that contains it")
		}
	}
	all := []addon.Source{{Name: builtIn, Dir: "addons", FS: addons.FS}}
	folders := append([]string{beside}, dirs...)
	for i, dir := range folders {
		if slices.ContainsFunc(folders[i+1:], func(later string) bool { return isSameFile(dir, later) }) {
			continue // or its add-ons would replace themselves
		}
		dir = filepath.Clean(dir)
		all = append(all, addon.Source{Name: dir, FS: files.Snapshot(os.DirFS(dir))})
	}
	return all, nil
}

func checkDir(dir string) error {
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("there is no folder %s", dir)
	case err == nil && !info.IsDir():
		return fmt.Errorf("%s is not a folder", dir)
	}
	return err
}

func isAddon(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, addon.MetadataFile))
	return err == nil
}

func isSameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, otherErr := os.Stat(b)
	return err == nil && otherErr == nil && os.SameFile(one, other)
}

// besideFile is the project's own folder of add-ons: beside environments/ if the file is in
// there, otherwise beside the file.
func besideFile(env *config.Environment) string {
	dir := env.Dir()
	if absolute, err := filepath.Abs(dir); err == nil && filepath.Base(absolute) == environmentsDir {
		return filepath.Join(dir, "..", addonsDir)
	}
	return filepath.Join(dir, addonsDir)
}

// chosen is an add-on with the values of an environment.
type chosen struct {
	*addon.Addon
	values  map[string]any
	ignore  []addon.Ignore // of addon.yaml and of the environment
	hooks   []addon.Hook
	specs   []secret.Spec
	outputs []string // of the Terraform module, which its templates read
	follows []string // of Needs: those that only have to come first if the run applies them
}

// choose loads the environment's add-ons in the order of their needs. Errors have the place
// in the environment's file.
func choose(env *config.Environment, catalog *addon.Catalog) ([]chosen, error) {
	names, index := []string{}, map[string]int{}
	for i, ref := range env.Spec.Addons {
		names, index[ref.Name] = append(names, ref.Name), i
	}
	selected, err := catalog.Select(names)
	var invalid *addon.SelectError
	if errors.As(err, &invalid) {
		return nil, hint.With(env.Errorf([]any{"spec", "addons", invalid.Index, "name"}, "%s", invalid.Msg), "%s", invalid.Hint)
	}
	if err != nil {
		return nil, err
	}
	all := make([]chosen, len(selected))
	for i, a := range selected {
		c := chosen{Addon: a, outputs: a.Outputs(), ignore: slices.Clone(a.Ignore)}
		for _, rule := range env.Spec.Addons[index[a.Name]].Ignore {
			c.ignore = append(c.ignore, addon.Ignore(rule))
		}
		if c.values, err = a.Merge(env.Spec.Addons[index[a.Name]].Values); err != nil {
			return nil, atValue(env, index[a.Name], err)
		}
		if c.hooks, err = a.HookCalls(env.Metadata.Name, c.values); err != nil {
			return nil, err
		}
		if c.specs, err = a.Specs(env.Metadata.Name, c.values); err != nil {
			return nil, err
		}
		all[i] = c
	}
	return all, nil
}

// checkIgnored returns an error for each rule under ignore in the environment's file that names no object.
// objects are by add-on.
func checkIgnored(env *config.Environment, objects map[string][]addon.Object) []error {
	var errs []error
	for i, ref := range env.Spec.Addons {
		var names []string
		for _, o := range objects[ref.Name] {
			names = append(names, o.GetKind(), o.GetKind()+"/"+o.GetName())
		}
		slices.Sort(names)
		names = slices.Compact(names)
		for j, rule := range ref.Ignore {
			if !slices.Contains(names, rule.Object) {
				at := []any{"spec", "addons", i, "ignore", j, "object"}
				err := env.Errorf(at, "add-on %s has no %s", ref.Name, rule.Object)
				errs = append(errs, hint.With(err, "%s", strictyaml.Nearest(rule.Object, names)))
			}
		}
	}
	return errs
}

// atValue adds the place in the environment's file to errors about values of an add-on.
func atValue(env *config.Environment, index int, err error) error {
	var invalid addon.ValueErrors
	if !errors.As(err, &invalid) {
		return err
	}
	errs := make([]error, len(invalid))
	for i, e := range invalid {
		errs[i] = hint.With(env.Errorf(append([]any{"spec", "addons", index, "values"}, e.Path...), "%s", e), "%s", e.Hint)
	}
	return errors.Join(errs...)
}

func (a *App) addonNames() []string {
	names := make([]string, 0, len(a.addons))
	for _, c := range a.addons {
		names = append(names, c.Name)
	}
	return names
}

// unlisted is the hint for an add-on that the environment doesn't list.
func (a *App) unlisted(name string) string {
	if slices.Contains(a.catalog.Names(), name) {
		return fmt.Sprintf("add {name: %s} to spec.addons (%s)", name, a.env.At("spec", "addons"))
	}
	return "it has " + strings.Join(a.addonNames(), ", ")
}

// addonIndex is the index of an add-on in spec.addons.
func (a *App) addonIndex(name string) int {
	return max(0, slices.IndexFunc(a.env.Spec.Addons, func(ref config.AddonRef) bool { return ref.Name == name }))
}
