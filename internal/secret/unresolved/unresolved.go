// SPDX-License-Identifier: Apache-2.0

// Package unresolved finds values that another tool has to decrypt or look up before they are used: ciphertext of
// SOPS, Ansible Vault and others, and references of vals, helm-secrets and argocd-vault-plugin.
package unresolved

import (
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"clusterup.dev/clusterup/internal/config/strictyaml"
)

// format is what a tool writes in place of a secret.
type format struct {
	what    string
	mark    string // every match contains it, which is faster to find
	pattern *regexp.Regexp
}

func newFormat(what, mark, pattern string) format {
	return format{what, mark, regexp.MustCompile(pattern)}
}

// encryptedFiles match a whole file or value.
var encryptedFiles = []format{
	newFormat("encrypted with git-crypt", "GITCRYPT", `^\x00GITCRYPT\x00`),
	newFormat("encrypted with Ansible Vault", "$ANSIBLE_VAULT;", `^\s*\$ANSIBLE_VAULT;\d`),
	newFormat("encrypted with age", "age-encryption.org", `^age-encryption\.org/v1\n`),
	newFormat("encrypted with age", "BEGIN AGE", `^\s*-----BEGIN AGE ENCRYPTED FILE-----`),
	newFormat("encrypted with PGP", "BEGIN PGP", `^\s*-----BEGIN PGP MESSAGE-----`),
	newFormat("encrypted with OpenSSL or transcrypt", "U2FsdGVkX1", `^U2FsdGVkX1[A-Za-z0-9+/]{20}`),
	newFormat("encrypted with Strongbox", "STRONGBOX", `^# STRONGBOX ENCRYPTED RESOURCE`),
}

// formats has no references that a controller resolves in the cluster, such as vault: of bank-vaults.
var formats = append([]format{
	newFormat("encrypted with SOPS", "ENC[", `ENC\[AES256_GCM,\s*data:[A-Za-z0-9+/=\\]*[,\]]`),
	newFormat("encrypted with eyaml", "ENC[", `ENC\[(?:PKCS7|GPG|KMS),[A-Za-z0-9+/=\s]+\]`),
	newFormat("encrypted with EJSON", "EJ[1:", `EJ\[1:[A-Za-z0-9+/=:]+\]`),
	newFormat("encrypted with Ansible Vault", "$ANSIBLE_VAULT;", `\$ANSIBLE_VAULT;\d\S*(?:\s|\\n)+[0-9a-f]{16}`),
	newFormat("a reference of vals", "ref+", `ref\+[a-z][a-z0-9_-]*://\.{0,2}[\w/~$%?][^\s"']*`),
	newFormat("a reference of helm-secrets", "://", `^(?:secrets(?:\+[a-z-]+)?|sops)://\S+`),
	newFormat("a reference of helm-secrets", "!vault ", `^!vault \S+#\S+`),
	newFormat("a reference of argocd-vault-plugin", "<path:", `<path:[^>#\s]+#[^>\n]+>`),
}, encryptedFiles...)

// Value is a value that another tool has to resolve. As an error it names the field, and never has the text.
type Value struct {
	Path []any  // keys (string) and indexes (int); empty for a whole file or value
	What string // "encrypted with SOPS", "a reference of vals"
	Text string // the ciphertext or reference, or its beginning
}

func (v *Value) Error() string {
	subject := "the content"
	if len(v.Path) > 0 {
		subject = strictyaml.Path(v.Path)
	}
	return fmt.Sprintf("%s is %s, which clusterup would use as text", subject, v.What)
}

// Find returns all such values in decoded YAML or JSON, also those in base64, in the order of their keys. It skips
// comments in a text, and fields named description that only mention a format.
func Find(document any) []*Value { return find(document, make([]any, 0, 32)) }

func find(node any, path []any) (found []*Value) {
	switch node := node.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(node)) {
			if text, _ := node[key].(string); key != "description" || !strings.Contains(text, " ") {
				found = append(found, find(node[key], append(path, key))...)
			}
		}
	case []any:
		for i, item := range node {
			found = append(found, find(item, append(path, i))...)
		}
	case string:
		found = findInText(node, formats)
		for _, v := range found {
			v.Path = slices.Clone(path)
		}
		if plain, err := base64.StdEncoding.DecodeString(node); len(found) == 0 && err == nil && len(plain) > 0 {
			return find(string(plain), path)
		}
	}
	return found
}

// comment matches the beginning of a line that continues in a comment.
var comment = regexp.MustCompile(`^\s*(?:#|//|;)|\s#\s`)

func findInText(text string, formats []format) (found []*Value) {
	for _, f := range formats {
		if !strings.Contains(text, f.mark) {
			continue
		}
		for _, at := range f.pattern.FindAllStringIndex(text, -1) {
			if before := text[strings.LastIndex(text[:at[0]], "\n")+1 : at[0]]; !comment.MatchString(before) {
				found = append(found, &Value{What: f.what, Text: text[at[0]:at[1]]})
			}
		}
	}
	return found
}

// CheckFile returns a *Value if a file is encrypted as a whole, or has a YAML tag that another tool resolves. Decoding
// would drop the tag.
func CheckFile(content []byte) error {
	if found := findInText(string(content), encryptedFiles); len(found) > 0 {
		return found[0]
	}
	for tag := range tags {
		if !strings.Contains(string(content), tag+" ") {
			continue
		}
		decoder := yaml.NewDecoder(strings.NewReader(string(content)))
		for document := new(yaml.Node); decoder.Decode(document) == nil; { // the caller reports invalid YAML
			if err := checkTags(document, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

var tags = map[string]string{
	"!vault":  "a value of Ansible Vault or helm-secrets",
	"!sops":   "a reference of helm-secrets",
	"!gopass": "a reference of helm-secrets",
}

func checkTags(node *yaml.Node, path []any) error {
	if what := tags[node.Tag]; what != "" {
		return &Value{Path: path, What: what}
	}
	for i, child := range node.Content {
		below := slices.Clone(path)
		switch node.Kind {
		case yaml.SequenceNode:
			below = append(below, i)
		case yaml.MappingNode:
			below = append(below, node.Content[i-i%2].Value)
		}
		if err := checkTags(child, below); err != nil {
			return err
		}
	}
	return nil
}
