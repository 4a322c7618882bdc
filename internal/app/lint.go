// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/addon/lint"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/status"
)

// LintReport is the result of `addon lint`.
type LintReport struct {
	Addons   []string       `json:"addons"`
	Findings []lint.Finding `json:"findings"`
}

// Failed reports whether any finding is an error.
func (r LintReport) Failed() bool {
	return slices.ContainsFunc(r.Findings, func(f lint.Finding) bool { return f.Level == lint.Error })
}

// LintProgress is the progress of one add-on and, at its end, its findings.
type LintProgress = lint.Event

// LintOptions are the arguments of `addon lint`.
type LintOptions struct {
	Dirs       []string // add-ons or folders of them; addons/ if there are none
	AddonsDirs []string // more folders with add-ons that these may need
	Update     bool     // write the golden files instead of comparing them
	Observe    func(LintProgress)
}

// Lint checks add-on folders in parallel. It returns as soon as ctx ends.
func Lint(ctx context.Context, o LintOptions) (LintReport, error) {
	report := LintReport{Addons: []string{}, Findings: []lint.Finding{}}
	if len(o.Dirs) == 0 {
		o.Dirs = []string{addonsDir}
	}
	sources, err := addonSources(addonsDir, o.AddonsDirs)
	if err != nil {
		return report, err
	}
	dirs := map[string]string{} // of the add-ons, by name
	for _, dir := range o.Dirs {
		source, err := lintSource(dir)
		if err != nil {
			return report, err
		}
		found, err := addon.Find(source)
		if err != nil {
			return report, err
		}
		if len(found.Names()) == 0 {
			return report, hint.With(fmt.Errorf("%s contains no add-on folders", source.Name), "create one with `clusterup addon new NAME`")
		}
		for _, name := range found.Names() {
			path := filepath.Join(source.Name, name)
			if other, known := dirs[name]; known && other != path {
				return report, hint.With(fmt.Errorf("%s and %s have the same name", other, path), "check one at a time")
			}
			dirs[name] = path
		}
		sources = append(sources, source) // replaces others of the same name
	}
	catalog, err := addon.Find(sources...)
	if err != nil {
		return report, err
	}
	report.Addons = slices.Sorted(maps.Values(dirs))
	options := lint.Options{Catalog: catalog, Names: sortedKeys(dirs), Hooks: sortedKeys(knownHooks()), Requests: requestChecks(), Update: o.Update}
	err = lint.Run(ctx, options, func(e lint.Event) {
		report.Findings = append(report.Findings, e.Findings...)
		if o.Observe != nil {
			o.Observe(e)
		}
	})
	report.Findings = lint.Sort(report.Findings)
	return report, err
}

// lintSource returns the add-on dir, or all add-ons in dir.
func lintSource(dir string) (addon.Source, error) {
	if own := filepath.Join(addonsDir, dir); !files.Exists(dir) && isAddon(own) { // its name, as for other commands
		dir = own
	}
	if err := checkDir(dir); err != nil {
		return addon.Source{}, hint.With(err, "name an add-on folder, or a folder of them; `clusterup addon new NAME` creates one")
	}
	dir = filepath.Clean(dir)
	if _, err := os.Stat(filepath.Join(dir, "manifests")); !isAddon(dir) && err != nil {
		return addon.Source{Name: dir, FS: os.DirFS(dir)}, nil
	}
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return addon.Source{}, fmt.Errorf("looking for add-ons: %w", err)
	}
	parent := filepath.Dir(dir)
	if base := filepath.Base(dir); base == "." || base == ".." {
		parent = filepath.Join(dir, "..")
	}
	return addon.Source{Name: parent, FS: os.DirFS(parent), Only: filepath.Base(absolute)}, nil
}

// lintNew checks the environment's add-ons unless the cluster runs them already: what became
// ready needs no check, and a newer rule must not block the correction of drift.
func (s *Session) lintNew(ctx context.Context) (warnings []string, err error) {
	if want, err := s.rendered(ctx); err == nil {
		if inventory, err := s.inventory(ctx); err == nil && inventory.Settled(want.Digest) {
			return nil, nil
		}
	}
	return s.lint(ctx)
}

// lint checks the environment's add-ons with its values, as `addon lint` does.
func (s *Session) lint(ctx context.Context) (warnings []string, err error) {
	if s.pinned != nil {
		return nil, nil // a rollback: today's rules don't apply to an earlier release
	}
	sets, err := s.renderedWithFakeSecrets(ctx)
	switch {
	case errors.Is(err, converge.ErrNotYet):
		return s.lintOffline()
	case err != nil:
		return nil, nil // the steps report it
	}
	return s.lintSets(sets)
}

// lintOffline checks the add-ons with placeholders for everything that doesn't exist yet.
func (a *App) lintOffline() (warnings []string, err error) {
	sets, err := a.renderAll(addon.Input{Tokens: secret.Placeholders(a.renderSpecs()), Site: a.offlineSite(), Places: true})
	if err != nil {
		return nil, nil // the steps report it
	}
	return a.lintSets(sets)
}

// maxWarnings limits the warnings in a plan: charts can have hundreds.
const maxWarnings = 10

// lintSets checks the objects of all add-ons, in the order of a.addons. It returns warnings
// as lines and errors as err.
func (a *App) lintSets(sets [][]addon.Object) (warnings []string, err error) {
	objects := a.skippedObjects()
	for i, c := range a.addons {
		objects[c.Name] = sets[i]
	}
	errs := checkIgnored(a.env, objects)
	options := lint.Options{Catalog: a.catalog, Names: a.addonNames(), Images: a.env.Spec.Images, ServesMore: !a.HasOwnCluster()}
	options.Names = append(options.Names, without(sortedKeys(objects), options.Names)...)
	for _, f := range lint.Environment(options, objects) {
		line := fmt.Sprintf("%s: %s", f.Where(), f.Message)
		switch {
		case a.isSkipped(f.Addon):
		case f.Level == lint.Error:
			errs = append(errs, addonError{hint.With(errors.New(line), "%s", f.Hint), f.Addon})
		case f.Hint != "":
			warnings = append(warnings, fmt.Sprintf("%s (%s)", line, f.Hint))
		default:
			warnings = append(warnings, line)
		}
	}
	if more := len(warnings) - maxWarnings; more > 0 {
		warnings = append(warnings[:maxWarnings], fmt.Sprintf("%s more: `clusterup addon lint DIR` shows all", status.Plural(more, "warning")))
	}
	return warnings, errors.Join(errs...)
}
