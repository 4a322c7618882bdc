// SPDX-License-Identifier: Apache-2.0

package checkout

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"clusterup.dev/clusterup/internal/release"
	"clusterup.dev/clusterup/internal/secret"
)

// Inputs are the digests of what a run applies, by the names that messages use: "add-on web".
type Inputs map[string]string

// OfRelease returns an input for the objects of each add-on, and one for the list of add-ons.
func OfRelease(index release.Index) Inputs {
	inputs := Inputs{}
	for _, entry := range index.Addons {
		inputs["add-on "+entry.Name] = entry.Objects + entry.Secrets
	}
	inputs["spec.addons"] = strings.Join(slices.Sorted(maps.Keys(inputs)), ",")
	return inputs
}

// Skip removes the add-ons that a run doesn't apply, and with them the list of add-ons unless the run changes it.
func (i Inputs) Skip(addons []string, changesList bool) {
	for _, name := range addons {
		delete(i, "add-on "+name)
	}
	if len(addons) > 0 && !changesList {
		delete(i, "spec.addons")
	}
}

// AddSettings adds an input that a release doesn't have: settings, which are values as YAML has them, and the
// Terraform files and policies in a folder, which may be nil. The digest is keyed, so it confirms no guess.
func (i Inputs) AddSettings(key secret.Value, name string, folder fs.FS, settings ...any) {
	parts := [][]byte{[]byte("clusterup checkout v1"), fmt.Appendf(nil, "%v", settings)} // fmt sorts maps
	if folder != nil {
		// The step that uses a file reports if it can't be read.
		_ = fs.WalkDir(folder, ".", func(file string, d fs.DirEntry, err error) error {
			isHidden := file != "." && strings.HasPrefix(path.Base(file), ".")
			if err == nil && isHidden && d.IsDir() {
				return fs.SkipDir
			}
			if !isHidden && slices.Contains([]string{".tf", ".tofu", ".hcl"}, path.Ext(strings.TrimSuffix(file, ".json"))) {
				text, _ := fs.ReadFile(folder, file)
				parts = append(parts, []byte(file), text)
			}
			return nil
		})
	}
	i[name] = secret.HMAC(key, parts...)
}
