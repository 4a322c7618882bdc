// SPDX-License-Identifier: Apache-2.0

// Command reference generates docs/reference: the commands, and the schemas of environment
// files and of output with -o json. Run it in the root of the module.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/invopop/jsonschema"
	"github.com/spf13/cobra"

	"clusterup.dev/clusterup/internal/cli"
	"clusterup.dev/clusterup/internal/config"
	"clusterup.dev/clusterup/internal/config/strictyaml"
	"clusterup.dev/clusterup/internal/converge"
)

func main() {
	if err := write(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "error: "+err.Error())
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

func write(args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("want one output folder, got %d arguments", len(args))
	}
	if err := os.MkdirAll(args[0], 0o755); err != nil {
		return fmt.Errorf("creating the output folder: %w", err)
	}
	environment, err := environmentSchema()
	if err != nil {
		return err
	}
	files := map[string][]byte{"commands.md": describeCommands(cli.Commands()), "environment.schema.json": environment}
	reflector := &jsonschema.Reflector{Anonymous: true, AllowAdditionalProperties: true} // later versions may add fields
	reflector.Mapper = subject
	for _, folder := range []string{"./internal/status", "./internal/converge"} { // the comments are the descriptions
		if err := reflector.AddGoComments(module, folder, jsonschema.WithFullComment()); err != nil {
			return fmt.Errorf("reading the comments of %s: %w", folder, err)
		}
	}
	for name, answer := range cli.Answers() {
		if files[name+".schema.json"], err = encode(reflector.Reflect(answer), name); err != nil {
			return err
		}
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(args[0], name), content, 0o644); err != nil {
			return fmt.Errorf("writing %s: %w", name, err)
		}
	}
	return nil
}

const module = "clusterup.dev/clusterup"

func describeCommands(root *cobra.Command) []byte {
	var b bytes.Buffer
	b.WriteString("# Commands\n\nGenerated from the code by `make generate`.\n\n")
	fmt.Fprintf(&b, "%s\n\n## Flags of every command\n\n```\n%s```\n", root.Long, root.PersistentFlags().FlagUsages())
	describeBelow(&b, root)
	return b.Bytes()
}

func describeBelow(b *bytes.Buffer, parent *cobra.Command) {
	for _, c := range parent.Commands() {
		if c.Hidden || c.Name() == "help" || c.Name() == "completion" {
			continue
		}
		if c.HasSubCommands() {
			describeBelow(b, c)
			continue
		}
		fmt.Fprintf(b, "\n## %s\n\n%s\n", strings.TrimSuffix(c.UseLine(), " [flags]"), cmp.Or(c.Long, c.Short+"."))
		for _, block := range []string{c.Example, strings.TrimSuffix(c.LocalNonPersistentFlags().FlagUsages(), "\n")} {
			if block != "" {
				fmt.Fprintf(b, "\n```\n%s\n```\n", block)
			}
		}
	}
}

// environmentSchema describes environment files with the comments of their types.
func environmentSchema() ([]byte, error) {
	reflector := &jsonschema.Reflector{FieldNameTag: "yaml", RequiredFromJSONSchemaTags: true, Anonymous: true, Mapper: duration}
	if err := reflector.AddGoComments(module, "./internal/config", jsonschema.WithFullComment()); err != nil {
		return nil, fmt.Errorf("reading the comments of environment files: %w", err)
	}
	return encode(reflector.Reflect(&config.Environment{}), "environment")
}

// subject describes the subjects of changes, which are written as text.
func subject(t reflect.Type) *jsonschema.Schema {
	if t != reflect.TypeFor[converge.Ref]() {
		return nil
	}
	return &jsonschema.Schema{Type: "string"}
}

// duration describes durations, which are written as text.
func duration(t reflect.Type) *jsonschema.Schema {
	if t != reflect.TypeFor[strictyaml.Duration]() {
		return nil
	}
	return &jsonschema.Schema{Type: "string", Pattern: `^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`, Examples: []any{"90s", "5m", "1h30m"}}
}

func encode(schema *jsonschema.Schema, name string) ([]byte, error) {
	schema.Title = "clusterup " + name
	text, err := json.MarshalIndent(schema, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("schema of %s: %w", name, err)
	}
	return append(text, '\n'), nil
}
