// SPDX-License-Identifier: Apache-2.0

package app

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/Masterminds/semver/v3"
	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	yamlv3 "gopkg.in/yaml.v3"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	"helm.sh/helm/v4/pkg/chart/v2/util"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/addon/lint"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret/unresolved"
)

// ChartSource is a Helm chart for `addon new`.
type ChartSource struct {
	Chart      string // an archive, a folder, oci://REGISTRY/PATH, or the name in Repository
	Repository string // the URL of a chart repository
	Version    string // in a registry or repository
	Values     string // a file, as for helm --values
}

// chartMetadata is the addon.yaml of a chart.
type chartMetadata struct {
	APIVersion  string `yaml:"apiVersion"`
	Kind        string `yaml:"kind"`
	Name        string `yaml:"name"`
	Version     string `yaml:"version"`
	Description string `yaml:"description,omitempty"`
	Source      struct {
		Chart  string            `yaml:"chart"`
		From   string            `yaml:"from,omitempty"`
		Digest string            `yaml:"digest,omitempty"`
		Values string            `yaml:"values,omitempty"`
		Hooks  map[string]string `yaml:"hooks,omitempty"`
	} `yaml:"source"`
	Replace []string            `yaml:"replace,omitempty"` // Jobs, which can't be changed
	Tokens  []map[string]string `yaml:"tokens,omitempty"`
}

// writeChart writes an add-on that consists of a chart. It applies the hooks that run at the
// installation.
func writeChart(ctx context.Context, dir, name string, from ChartSource) error {
	folder := filepath.Join(dir, "chart")
	if err := from.copyTo(ctx, folder); err != nil {
		return err
	}
	chart, err := util.LoadChartfile(filepath.Join(folder, "Chart.yaml"))
	if err != nil {
		return fmt.Errorf("%s is not a Helm chart: %w", from.Chart, err)
	}
	m := chartMetadata{APIVersion: addon.APIVersion, Kind: addon.Kind, Name: name, Version: chart.Version, Description: chart.Description}
	m.Source.Chart, m.Source.From = "chart", from.origin()
	if from.Values != "" {
		values, err := os.ReadFile(from.Values)
		if err != nil {
			return err
		}
		if m.Source.Values = "values.yaml"; filepath.Ext(from.Values) == ".gotmpl" {
			m.Source.Values += ".gotmpl"
			for _, call := range regexp.MustCompile(`token "`+name+`/([a-z0-9-]+)"`).FindAllSubmatch(values, -1) {
				if token := string(call[1]); !slices.ContainsFunc(m.Tokens, func(t map[string]string) bool { return t["name"] == token }) {
					m.Tokens = append(m.Tokens, map[string]string{"name": token, "kind": "password"})
				}
			}
		}
		if err := writeFile(dir, m.Source.Values, values); err != nil {
			return err
		}
	}
	if err := errors.Join(writeFile(dir, "testdata/default/values.yaml", nil), m.write(dir)); err != nil {
		return err
	}
	a, err := addon.Load(os.DirFS(dir), dir)
	if err != nil {
		return err
	}
	if m.Source.Digest, err = a.ChartDigest(); err != nil {
		return err
	}
	var undecided *addon.HookError
	if _, err = lint.Render(&addon.Catalog{}, a, a.Values); errors.As(err, &undecided) {
		m.Source.Hooks = make(map[string]string)
		for _, hook := range undecided.Hooks {
			if m.Source.Hooks[hook] = "apply"; strings.HasPrefix(hook, "Job/") {
				m.Replace = append(m.Replace, hook)
			}
		}
		a.Upstream.Hooks = m.Source.Hooks
		_, err = lint.Render(&addon.Catalog{}, a, a.Values)
	}
	if _, isUnresolved := errors.AsType[*unresolved.Value](err); isUnresolved { // Lint reports other errors
		text := err.Error()
		if from.Values != "" { // the copy is removed
			text = strings.Replace(text, dir+"/"+m.Source.Values, from.Values, 1)
		}
		return hint.With(errors.New(text), "%s", hint.Of(err))
	}
	return m.write(dir)
}

func (m chartMetadata) write(dir string) error {
	var text bytes.Buffer
	encoder := yamlv3.NewEncoder(&text) // keeps the order
	encoder.SetIndent(2)
	if err := encoder.Encode(m); err != nil {
		return err
	}
	return writeFile(dir, addon.MetadataFile, text.Bytes())
}

const ociScheme = "oci://"

// origin is where `addon update` finds other versions; empty for files.
func (s ChartSource) origin() string {
	switch {
	case s.Repository != "":
		return strings.TrimSuffix(s.Repository, "/") + "/" + s.Chart
	case strings.HasPrefix(s.Chart, ociScheme):
		return s.Chart
	}
	return ""
}

const chartTimeout = 5 * time.Minute // for downloading a chart

// copyTo unpacks the chart.
func (s ChartSource) copyTo(ctx context.Context, dir string) error {
	if info, err := os.Stat(s.Chart); s.Repository == "" && err == nil && info.IsDir() {
		return os.CopyFS(dir, os.DirFS(s.Chart))
	}
	ctx, cancel := context.WithTimeout(ctx, chartTimeout)
	defer cancel()
	packed, err := s.read(ctx)
	if err != nil {
		return fmt.Errorf("reading the chart %s: %w", s.Chart, err)
	}
	files, err := archive.LoadArchiveFiles(bytes.NewReader(packed))
	if err != nil {
		return fmt.Errorf("unpacking the chart %s: %w", s.Chart, err)
	}
	for _, f := range files {
		if !filepath.IsLocal(f.Name) {
			return fmt.Errorf("unpacking the chart %s: %s is outside of it", s.Chart, f.Name)
		}
		if err := writeFile(dir, f.Name, f.Data); err != nil {
			return err
		}
	}
	return nil
}

func (s ChartSource) read(ctx context.Context) ([]byte, error) {
	path, isRegistry := strings.CutPrefix(s.Chart, ociScheme)
	switch {
	case isRegistry:
		return readRegistry(ctx, path, s.Version)
	case s.Repository == "":
		return os.ReadFile(s.Chart)
	}
	return s.readRepository(ctx)
}

// newest returns the newest version that is no pre-release, or "".
func newest(versions []string) string {
	var best *semver.Version
	for _, text := range versions {
		if v, err := semver.NewVersion(text); err == nil && v.Prerelease() == "" && (best == nil || v.GreaterThan(best)) {
			best = v
		}
	}
	if best == nil {
		return ""
	}
	return best.Original()
}

// readRegistry reads a chart with the credentials of `docker login`.
func readRegistry(ctx context.Context, path, version string) ([]byte, error) {
	repository, err := name.NewRepository(path)
	if err != nil {
		return nil, err
	}
	options := []remote.Option{remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain)}
	if version == "" {
		tags, err := remote.List(repository, options...)
		if err != nil {
			return nil, err
		}
		version = newest(strings.Fields(strings.ReplaceAll(strings.Join(tags, " "), "_", "+")))
	}
	image, err := remote.Image(repository.Tag(strings.ReplaceAll(version, "+", "_")), options...) // as Helm writes tags
	if err != nil {
		return nil, err
	}
	layers, err := image.Layers()
	if err != nil {
		return nil, err
	}
	for _, layer := range layers {
		if kind, err := layer.MediaType(); err != nil || kind != "application/vnd.cncf.helm.chart.content.v1.tar+gzip" {
			continue
		}
		packed, err := layer.Compressed()
		if err != nil {
			return nil, err
		}
		defer func() { _ = packed.Close() }()
		return io.ReadAll(packed) // verifies the digest
	}
	return nil, errors.New("the image contains no Helm chart")
}

func (s ChartSource) readRepository(ctx context.Context) ([]byte, error) {
	repository := strings.TrimSuffix(s.Repository, "/") + "/"
	text, err := download(ctx, repository+"index.yaml")
	if err != nil {
		return nil, err
	}
	var index struct {
		Entries map[string][]struct {
			Version, Digest string
			URLs            []string
		}
	}
	if err := yaml.Unmarshal(text, &index); err != nil {
		return nil, fmt.Errorf("%sindex.yaml: %w", repository, err)
	}
	var versions []string
	for _, e := range index.Entries[s.Chart] {
		versions = append(versions, e.Version)
	}
	s.Version = cmp.Or(s.Version, newest(versions))
	for _, e := range index.Entries[s.Chart] {
		if strings.TrimPrefix(e.Version, "v") != strings.TrimPrefix(s.Version, "v") || len(e.URLs) == 0 {
			continue
		}
		url := e.URLs[0]
		if !strings.Contains(url, "://") {
			url = repository + url
		}
		packed, err := download(ctx, url)
		if digest := sha256.Sum256(packed); err == nil && e.Digest != "" && strings.TrimPrefix(e.Digest, "sha256:") != hex.EncodeToString(digest[:]) {
			return nil, fmt.Errorf("%s is not what the repository's index describes", url)
		}
		return packed, err
	}
	return nil, hint.With(fmt.Errorf("%s has no version %s", repository, s.Version), "it has: %s", strings.Join(versions[:min(len(versions), 5)], ", "))
}

func download(ctx context.Context, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, response.Status)
	}
	return io.ReadAll(response.Body)
}
