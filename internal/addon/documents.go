// SPDX-License-Identifier: Apache-2.0

package addon

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/secret/unresolved"
)

// parseDocuments parses the output of a template. Empty documents are skipped, and a List
// is replaced by its items.
func (a *Addon) parseDocuments(t *tracker, places bool) ([]Object, error) {
	var objects []Object
	text := t.Bytes()
	for start := 0; start < len(text); {
		end, next, err := documentEnd(text, start)
		if err != nil {
			return nil, t.at(end).errorf("%v", err)
		}
		found, err := a.parseDocument(t, start, end, places)
		if err != nil {
			return nil, err
		}
		objects, start = append(objects, found...), next
	}
	return objects, nil
}

// documentEnd finds the separator line that ends the document at start.
func documentEnd(text []byte, start int) (end, next int, err error) {
	for at := start; at < len(text); {
		next := len(text)
		if i := bytes.IndexByte(text[at:], '\n'); i >= 0 {
			next = at + i + 1
		}
		line := string(bytes.TrimRight(text[at:next], " \t\r\n"))
		if rest, ok := strings.CutPrefix(line, "---"); ok || line == "..." {
			switch {
			case rest == "" || line == "..." || strings.HasPrefix(strings.TrimLeft(rest, " \t"), "#"):
				return at, next, nil
			case rest[0] == ' ' || rest[0] == '\t':
				return at, next, errors.New("a document can't start on the line of its ---")
			}
		}
		at = next
	}
	return len(text), len(text), nil
}

func (a *Addon) parseDocument(t *tracker, start, end int, places bool) ([]Object, error) {
	text := t.Bytes()[start:end]
	at := t.at(start + contentStart(text))
	content, warning, err := a.toJSON(t, start, end)
	if err != nil {
		return nil, err
	}
	var parsed any
	if err := utiljson.Unmarshal(content, &parsed); err != nil {
		return nil, at.errorf("parsing the document: %v", err)
	}
	if parsed == nil {
		return nil, nil
	}
	object, ok := parsed.(map[string]any)
	if !ok {
		return nil, at.errorf("the document is not an object")
	}
	o := Object{Unstructured: &unstructured.Unstructured{Object: object}, File: at.file, Line: at.line, Warning: warning}
	if places {
		o.document = newDocument(t, start, end)
	}
	if object["sops"] != nil && !isLiteral(o) { // its kind and name may be encrypted too
		if found := unresolved.Find(object); len(found) > 0 {
			return nil, a.refuseUnresolved(o.Where(), found[0])
		}
	}
	return flatten(o)
}

// toJSON converts a document. It remembers the result, because an add-on is rendered several
// times with other secrets and most documents contain none. What is written for Helm or kubectl
// may have duplicate keys, of which the last counts.
func (a *Addon) toJSON(t *tracker, start, end int) (content []byte, warning, err error) {
	document := t.Bytes()[start:end]
	key := sha256.Sum256(document)
	if known, ok := a.converted.Load(key); ok {
		return known.([]byte), nil, nil // nothing else is stored
	}
	if err := unresolved.CheckFile(document); err != nil {
		return nil, nil, a.refuseUnresolved(t.at(start).String(), err)
	}
	if content, err = yaml.YAMLToJSONStrict(document); err == nil {
		a.converted.Store(key, content)
		return content, nil, nil
	}
	warning = yamlError(t, start, end, err)
	if content, err = yaml.YAMLToJSON(document); err != nil || t.texts != nil {
		return nil, nil, warning
	}
	return content, warning, nil
}

// contentStart is the offset of the first line that is neither empty nor a comment.
func contentStart(document []byte) int {
	at := 0
	for line := range bytes.Lines(document) {
		if trimmed := bytes.TrimSpace(line); len(trimmed) > 0 && trimmed[0] != '#' {
			return at
		}
		at += len(line)
	}
	return 0
}

// yamlMessage is an error of the YAML library without its prefixes.
func yamlMessage(err error) string {
	return strings.TrimPrefix(strings.TrimPrefix(err.Error(), "error converting YAML to JSON: "), "yaml: ")
}

var yamlLine = regexp.MustCompile(`(?s)^(?:yaml: )?(?:unmarshal errors:\s*)?line (\d+): ([^\n]*)`)

// yamlError replaces the line of the document in an error by the line of the template.
func yamlError(t *tracker, start, end int, err error) error {
	text, document := yamlMessage(err), t.Bytes()[start:end]
	offset := contentStart(document)
	if m := yamlLine.FindStringSubmatch(text); m != nil {
		line, _ := strconv.Atoi(m[1])
		if strings.HasPrefix(m[2], "did not find expected") { // the library counts these from 0
			line++
		}
		text, offset = m[2], lineStart(document, line)
	}
	advice := ""
	if strings.Contains(text, "cannot start any token") || strings.Contains(text, "mapping values are not allowed") {
		advice = "quote values with special characters, and indent includes with nindent"
	}
	return hint.With(t.at(start+offset).errorf("the rendered YAML is not valid: %s", text), "%s", advice)
}

// flatten returns the items of a List, also of a typed one such as RoleList, or the object
// itself.
func flatten(o Object) ([]Object, error) {
	list, ok := o.Object["items"].([]any)
	itemKind, isList := strings.CutSuffix(o.GetKind(), "List")
	if !isList || itemKind == "" && o.GetAPIVersion() != "v1" || itemKind != "" && (!ok || o.GetName() != "") {
		return []Object{o}, o.check()
	}
	if !ok && o.Object["items"] != nil {
		return nil, o.errorf("the items of the List are not a list")
	}
	var objects []Object
	for i, item := range list {
		object, ok := item.(map[string]any)
		if !ok {
			return nil, o.errorf("item %d of the List is not an object", i)
		}
		if itemKind != "" && object["kind"] == nil {
			object["apiVersion"], object["kind"] = o.GetAPIVersion(), itemKind
		}
		one := o
		one.Unstructured, one.items = &unstructured.Unstructured{Object: object}, append(slices.Clone(o.items), i)
		if o.document != nil {
			one.File, one.Line = one.Place("apiVersion")
		}
		found, err := flatten(one)
		if err != nil {
			return nil, err
		}
		objects = append(objects, found...)
	}
	return objects, nil
}
