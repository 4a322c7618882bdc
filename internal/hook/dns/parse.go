// SPDX-License-Identifier: Apache-2.0

package dns

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/coredns/caddy/caddyfile"
)

// token is a word of the Corefile or of a file that it imports.
type token struct {
	text    string
	file    string // the path of an imported file; "" for the Corefile
	line    int
	isFirst bool // in its line
}

func (t token) place() string {
	if t.file == "" {
		return fmt.Sprintf("line %d", t.line)
	}
	return fmt.Sprintf("line %d of %s", t.line, t.file)
}

func lex(file, text string) []token {
	var tokens []token
	d := caddyfile.NewDispenser(file, strings.NewReader(text))
	for last := 0; d.Next(); last = d.Line() + strings.Count(d.Val(), "\n") {
		tokens = append(tokens, token{text: d.Val(), file: file, line: d.Line(), isFirst: d.Line() > last})
	}
	return tokens
}

// configuration is what a Corefile and its imports mean to CoreDNS.
type configuration struct {
	keys       []token // of all server blocks
	hasReload  bool    // CoreDNS loads changes without a restart
	hasImports bool    // of files
	unreadable error   // the first import or variable that is unknown; the other fields lack what it has
}

// maxImports ends imports that form a cycle.
const maxImports = 1000

// parser uses the lexer of CoreDNS, but not its parser, which would read files and variables of this machine.
type parser struct {
	configuration
	container *Container
	snippets  map[string][]token
	imports   int
	depth     int // of braces
	open      int // keys whose block hasn't begun
}

// parse reads a Corefile as CoreDNS does in a container; with nil, all files and variables are unreadable. After an
// error of syntax, the result has what came before it.
func parse(text string, container *Container) (configuration, error) {
	p := &parser{container: container, snippets: map[string][]token{}}
	err := p.read(lex("", text))
	switch {
	case err != nil:
	case p.depth > 0:
		err = errors.New("a brace is missing at its end")
	case p.open > 0:
		err = fmt.Errorf("the block of %s has no braces", p.keys[len(p.keys)-p.open].text)
	}
	return p.configuration, err
}

func (p *parser) read(tokens []token) error {
	for i := 0; i < len(tokens); i++ {
		t, rest := tokens[i], tokens[i+1:]
		isDirective := t.isFirst || i == 0 || tokens[i-1].text == "{"
		switch {
		case t.text == "import" && isDirective:
			if len(rest) == 0 || rest[0].isFirst {
				return fmt.Errorf("%s: an import without a name", t.place())
			}
			if err := p.readImport(rest[0]); err != nil {
				return err
			}
			i++
		case t.text == "{":
			if p.depth == 0 && p.open == 0 {
				return fmt.Errorf("%s: a block without a key", t.place())
			}
			p.depth, p.open = p.depth+1, 0
		case t.text == "}":
			if p.depth--; p.depth < 0 {
				return fmt.Errorf("%s: a brace too many", t.place())
			}
		case p.depth > 0:
			p.hasReload = p.hasReload || p.depth == 1 && isDirective && t.text == "reload"
		case p.open == 0 && strings.HasPrefix(t.text, "(") && strings.HasSuffix(t.text, ")") && blockEnd(rest) > 0:
			end := blockEnd(rest)
			p.snippets[t.text[1:len(t.text)-1]] = rest[1:end]
			i += end + 1
		default:
			key, err := p.container.expand(t.text)
			p.noteUnreadable(t, err)
			t.text = strings.TrimSuffix(key, ",")
			p.keys, p.open = append(p.keys, t), p.open+1
		}
	}
	return nil
}

// blockEnd returns the index of the brace that closes the first token; 0 if there is none.
func blockEnd(tokens []token) int {
	depth := 0
	for i, t := range tokens {
		switch t.text {
		case "{":
			depth++
		case "}":
			depth--
		}
		if depth <= 0 {
			return i
		}
	}
	return 0
}

// readImport reads a snippet, or the files that a pattern matches.
func (p *parser) readImport(name token) error {
	if p.imports++; p.imports > maxImports {
		return fmt.Errorf("%s: the imports form a cycle", name.place())
	}
	pattern, err := p.container.expand(name.text)
	if snippet, ok := p.snippets[pattern]; ok {
		return p.read(snippet)
	}
	p.hasImports = true
	if name.file != "" && !path.IsAbs(pattern) {
		pattern = path.Join(path.Dir(name.file), pattern)
	}
	var files []string
	if err == nil {
		files, err = p.container.glob(pattern)
	}
	p.noteUnreadable(name, err)
	if err == nil && len(files) == 0 && !strings.ContainsAny(pattern, "*?[") {
		return fmt.Errorf("%s: there is no snippet or file %s to import", name.place(), pattern)
	}
	for _, file := range files {
		if err := p.read(lex(file, p.container.Files[file].Text)); err != nil {
			return err
		}
	}
	return nil
}

func (p *parser) noteUnreadable(t token, err error) {
	if err != nil && p.unreadable == nil {
		p.unreadable = fmt.Errorf("%s: %s can't be read: %w", t.place(), t.text, err)
	}
}
