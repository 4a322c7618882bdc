// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook/drift"
	"clusterup.dev/clusterup/internal/neighbours"
	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// releaseKey is the key of the digests that name sealed objects.
func releaseKey() secret.Spec {
	return secret.Spec{Addon: addon.Environment, Name: "digest", Kind: secret.HMACKey}
}

// allSpecs are the tokens of all add-ons and of the environment. Its CA always exists, so
// that clients which trust it don't change when the first add-on uses it.
func (a *App) allSpecs() []secret.Spec {
	specs := []secret.Spec{releaseKey(), addon.Authority(a.Name())}
	for _, c := range a.addons {
		specs = append(specs, c.specs...)
	}
	return specs
}

func (a *App) render(tokens *secret.Set, site addon.Site) ([][]addon.Object, error) {
	return a.renderAll(addon.Input{Tokens: tokens, Site: site})
}

// renderAll renders every add-on. in has what they share.
func (a *App) renderAll(in addon.Input) ([][]addon.Object, error) {
	return a.renderEach(in, neighbours.Survey{}, addon.Render)
}

// renderEach is renderAll for a surveyed cluster, with another function in place of addon.Render.
func (a *App) renderEach(
	in addon.Input, survey neighbours.Survey, render func(addon.Input) ([]addon.Object, error),
) ([][]addon.Object, error) {
	renderOne := func(in addon.Input) ([]addon.Object, error) {
		objects, err := render(in)
		if err == nil {
			objects, err = a.distinctFromSkipped(objects)
		}
		if err != nil {
			return nil, addonError{atValue(a.env, a.addonIndex(in.Addon.Name), err), in.Addon.Name}
		}
		return objects, nil
	}
	sets := make([][]addon.Object, 0, len(a.addons))
	rendered, addons := a.skippedObjects(), make([]drift.Watched, 0, len(a.addons))
	order, needs := []int{}, []int{} // indexes of a.addons, and how many others each waits for
	var inputs []addon.Input
	for i, c := range a.addons {
		order, needs = append(order, i), append(needs, len(a.catalog.Dependencies(c.Addon)))
		inputs = append(inputs, a.inputOf(c, in, rendered))
		objects, err := renderOne(inputs[i])
		if err != nil {
			return nil, err
		}
		sets = append(sets, objects)
		rendered[c.Name], addons = objects, append(addons, drift.Watched{Name: c.Name, Dir: c.Dir, Ignore: c.ignore})
	}
	if err := survey.Adapt(inputs, sets, renderOne); err != nil {
		return nil, err
	}
	// A shared namespace is needed as soon as the first of its add-ons is applied.
	slices.SortStableFunc(order, func(i, j int) int { return needs[i] - needs[j] })
	sets, err := addon.Distinct(sets, order)
	if err != nil {
		return nil, err
	}
	for _, name := range without(sortedKeys(rendered), a.addonNames()) { // the reconciler watches skipped add-ons too
		sets, addons = append(sets, rendered[name]), append(addons, drift.Watched{Name: name})
	}
	return sets[:len(a.addons)], drift.AddRecords(a.Name(), addons, sets)
}

// inputOf completes in for one add-on. rendered has the objects of those that it needs.
func (a *App) inputOf(c chosen, in addon.Input, rendered map[string][]addon.Object) addon.Input {
	in.Environment, in.Images = a.Name(), a.env.Spec.Images
	in.Addon, in.Values = c.Addon, c.values
	for _, needed := range a.catalog.Dependencies(c.Addon) {
		in.Needed = append(in.Needed, rendered[needed.Name]...)
	}
	return in
}

// sufficientTokens returns all tokens that the release depends on. If one is missing, the
// error wraps converge.ErrNotYet.
func (s *Session) sufficientTokens(ctx context.Context) (*secret.Set, error) {
	tokens, err := s.tokensAndOutputs(ctx)
	if !errors.Is(err, converge.ErrNotYet) {
		return tokens, err
	}
	p, previewErr := s.previewed(ctx)
	switch {
	case previewErr != nil:
		return nil, previewErr
	case p.complete:
		return p.tokens, nil
	}
	return nil, err
}

// wanted renders the release. Every add-on is rendered twice with different secrets, to
// find secrets outside of Secrets.
func (s *Session) wanted(ctx context.Context) (*release.Release, error) {
	kept, err := s.keptRender(ctx)
	if err != nil {
		return nil, err
	}
	sets, tokens := kept.sets, kept.tokens
	others, err := s.renderedWithFakeSecrets(ctx)
	if err != nil {
		return nil, err
	}
	parts := make([]release.Part, 0, len(sets))
	for i, c := range s.addons {
		if err := addon.CheckSecrets(sets[i], others[i]); err != nil {
			return nil, addonError{err, c.Name}
		}
		part := c.part(sets[i])
		part.Tokens = tokenKeys(c.Name, sets[i], others[i], tokens)
		part.Neighbours = kept.survey.Input(c.Addon, sets)
		parts = append(parts, part)
	}
	key, _ := tokens.Secret(releaseKey().ID())
	return release.New(s.Name(), s.withSkipped(parts), key)
}

// renderWithFakeSecrets renders every add-on without the environment's secrets and with the
// places of fields, so that lint findings can be shown.
func (s *Session) renderWithFakeSecrets(ctx context.Context) ([][]addon.Object, error) {
	kept, err := s.keptRender(ctx)
	if err != nil {
		return nil, err
	}
	return s.renderFake(kept, true)
}

// part is the add-on's part of a release.
func (c chosen) part(objects []addon.Object) release.Part {
	plain := make([]*unstructured.Unstructured, len(objects))
	for i, o := range objects {
		plain[i] = o.Unstructured
	}
	return release.Part{Addon: c.Name, Version: c.Version, Objects: plain, Rules: release.Rules{
		Needs: c.Needs, Replace: c.Replace, Protect: c.Protect, Ignore: c.ignore, Ready: c.Ready,
	}}
}

// Render returns the manifests of all add-ons, or of one, with placeholders for secrets. It
// needs neither a store nor a cluster.
func (a *App) Render(only string) ([]byte, error) {
	sets, err := a.renderOffline(only)
	if err != nil {
		return nil, err
	}
	return addon.WriteYAML(slices.Concat(sets...))
}

// RenderList returns the objects of Render as a List.
func (a *App) RenderList(only string) (map[string]any, error) {
	sets, err := a.renderOffline(only)
	items := []any{}
	for _, o := range slices.Concat(sets...) {
		items = append(items, addon.Readable(o.Unstructured).Object)
	}
	return map[string]any{"apiVersion": "v1", "kind": "List", "items": items}, err
}

// renderOffline renders every add-on with placeholders, and finds secrets outside of Secrets. The
// sets of add-ons other than only are empty, unless only is.
func (a *App) renderOffline(only string) ([][]addon.Object, error) {
	if only != "" && !slices.Contains(a.addonNames(), only) {
		return nil, hint.With(fmt.Errorf("%s has no add-on %q", a.Name(), only), "%s", a.unlisted(only))
	}
	tokens := secret.Placeholders(a.renderSpecs())
	sets, err := a.render(tokens, a.offlineSite())
	if err != nil {
		return nil, err
	}
	others, err := a.render(tokens.WithFakeSecrets("twice"), a.offlineSite())
	if err != nil {
		return nil, err
	}
	for i, c := range a.addons {
		if only != "" && only != c.Name {
			sets[i] = nil
		} else if err := addon.CheckSecrets(sets[i], others[i]); err != nil {
			return nil, err
		}
	}
	return sets, nil
}

// renderedFiles lists the files that RenderTo wrote into a folder, so that the next run can
// replace them.
const renderedFiles = ".clusterup-render"

// RenderTo writes a folder for each add-on, with a file for each template, and returns their
// names. It replaces the files of an earlier render: of all add-ons, or of only. It refuses
// a folder with other files.
func (a *App) RenderTo(dir, only string) ([]string, error) {
	sets, err := a.renderOffline(only)
	if err != nil {
		return nil, err
	}
	earlier, err := earlierRender(dir)
	if err != nil {
		return nil, err
	}
	files := map[string][]addon.Object{}
	for i, c := range a.addons {
		for _, o := range sets[i] {
			name := filepath.Join(c.Name, renderedFile(c.Addon, o))
			files[name] = append(files[name], o)
		}
	}
	written := sortedKeys(files)
	all := slices.Clone(written)
	for _, name := range earlier {
		if only != "" && !strings.HasPrefix(name, only+string(filepath.Separator)) {
			all = append(all, name) // of another add-on
		} else if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("rendering into %s: %w", dir, err)
		}
		_ = os.Remove(filepath.Dir(filepath.Join(dir, name))) // if it is empty
	}
	slices.Sort(all)
	if err := writeFile(dir, renderedFiles, []byte(strings.Join(all, "\n")+"\n")); err != nil { // first, so that it names every file
		return nil, err
	}
	for _, name := range written {
		text, err := addon.WriteYAML(files[name])
		if err == nil {
			err = writeFile(dir, name, text)
		}
		if err != nil {
			return nil, err
		}
	}
	return written, nil
}

// earlierRender lists the files that a render wrote into dir. It refuses a folder with files
// but without a render.
func earlierRender(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0 {
		return nil, nil
	}
	text, readErr := os.ReadFile(filepath.Join(dir, renderedFiles))
	switch {
	case err == nil && errors.Is(readErr, fs.ErrNotExist):
		return nil, hint.With(fmt.Errorf("%s is not empty, and no render wrote it", dir), "name another folder")
	case err != nil || readErr != nil:
		return nil, fmt.Errorf("rendering into %s: %w", dir, errors.Join(err, readErr))
	}
	files := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	for _, name := range files {
		if !filepath.IsLocal(name) {
			return nil, fmt.Errorf("%s: it lists %s, which is outside of the folder", filepath.Join(dir, renderedFiles), name)
		}
	}
	return files, nil
}

// renderedFile is the file of an object below the add-on's folder: that of its template, or
// namespace.yaml for a namespace that clusterup adds.
func renderedFile(a *addon.Addon, o addon.Object) string {
	name := strings.TrimPrefix(o.File, a.Dir+"/")
	if name == addon.MetadataFile {
		return "namespace.yaml"
	}
	name = strings.TrimPrefix(name, "manifests/")
	if !filepath.IsLocal(name) {
		return filepath.Base(name)
	}
	return filepath.FromSlash(name)
}

func writeFile(dir, name string, content []byte) error {
	path := filepath.Join(dir, name)
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, content, 0o644)
	}
	if err != nil {
		return fmt.Errorf("rendering into %s: %w", dir, err)
	}
	return nil
}
