// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"slices"

	"gopkg.in/yaml.v3"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret/unresolved"
)

// checkUnresolved refuses ciphertext and references of other tools in an environment file. The values of an add-on are
// checked when it is rendered, because they may be meant for a controller.
func checkUnresolved(path string, data []byte) error {
	const advice = `write the value itself, or for a secret see "Secrets of other tools" in docs/addons.md`
	if err := unresolved.CheckFile(data); err != nil {
		return hint.With(fmt.Errorf("%s: %w", path, err), advice)
	}
	var document map[string]any
	_ = yaml.Unmarshal(data, &document) // the caller reports errors with their lines
	for _, v := range unresolved.Find(document) {
		switch prefix := v.Path[:min(2, len(v.Path))]; {
		case slices.Equal(prefix, []any{"spec", "addons"}):
		case slices.Equal(prefix, []any{"spec", "cluster"}) && slices.Contains(v.Path, "variables"):
			return hint.With(fmt.Errorf("%s: %w", path, v),
				"write the value itself, or let your Terraform module read the secret with a data source")
		default:
			return hint.With(fmt.Errorf("%s: %w", path, v), advice)
		}
	}
	return nil
}
