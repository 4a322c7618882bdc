// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"clusterup.dev/clusterup/internal/cli/output"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/status"
)

// timeFormat is how times are shown, in the local time zone.
const timeFormat = "2006-01-02 15:04"

// print writes the result of a command: value with -o json, otherwise the line.
func (o *options) print(value any, line string) error {
	if o.format == "json" {
		return writeJSON(o.Out, value)
	}
	if _, err := fmt.Fprintln(o.Out, output.Wrap(o.Out, line)); err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	return nil
}

// printWith is print for a text that write prints.
func (o *options) printWith(value any, write func(io.Writer)) error {
	if o.format == "json" {
		return writeJSON(o.Out, value)
	}
	write(o.Out)
	return nil
}

func writeJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	return nil
}

// notice writes a line to stderr, above the live progress if there is any.
func (o *options) notice(line string) {
	if p := o.running.Load(); p != nil {
		p.Say(line)
		return
	}
	output.Line(o.Err, "  "+line)
}

// info is notice for progress that -o json and --log-level error leave out.
func (o *options) info(line string) {
	if o.format == "text" && o.logLevel != "error" {
		o.notice(line)
	}
}

// newProgress shows the progress of steps on stderr as the log level says.
func (o *options) newProgress(steps []string) *output.Progress {
	terminal := o.terminal(o.Err)
	switch o.logLevel {
	case "error":
		return output.NewProgress(io.Discard, output.Terminal{}, steps)
	case "debug":
		terminal.Live, terminal.All = false, true
	}
	p := output.NewProgress(o.Err, terminal, steps)
	o.running.Store(p)
	return p
}

// terminal returns what w can show, as far as the flags allow it.
func (o *options) terminal(w io.Writer) output.Terminal {
	if o.format == "json" {
		return output.Terminal{}
	}
	t := output.TerminalOf(w)
	t.Color = t.Color && !o.noColor
	return t
}

// formatTime returns "" for the zero time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Local().Format(timeFormat)
}

func formatSize(bytes int64) string {
	if bytes < 1<<20 {
		return fmt.Sprintf("%.1f KiB", float64(bytes)/(1<<10))
	}
	return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
}

// Answers are the types that commands print with -o json, by the names of their schemas in
// docs/reference.
func Answers() map[string]any {
	return map[string]any{
		"status": status.Status{}, // of status
		"plan":   planResult{},    // of diff
		"run":    runResult{},     // of create, reconcile and release rollback
	}
}

type planResult struct {
	Steps []stepPlan `json:"steps"`
}

type stepPlan struct {
	Step    string            `json:"step"`
	After   string            `json:"knownAfter,omitempty"`
	Changes []converge.Change `json:"changes"`
	Notices []string          `json:"notices,omitempty"`
	Error   string            `json:"error,omitempty"`
}

type runResult struct {
	Environment string            `json:"environment"`
	Changed     bool              `json:"changed"`
	Seconds     float64           `json:"seconds"`
	Steps       []converge.Result `json:"steps,omitempty"`
	Status      *status.Status    `json:"status,omitempty"`
	Next        string            `json:"next,omitempty"` // while a release is pinned: what ends that
}

func newPlanResult(planned []converge.Planned) planResult {
	all := planResult{Steps: []stepPlan{}}
	for _, p := range planned {
		if p.Err == nil && p.Plan.Empty() && len(p.Plan.Notices) == 0 {
			continue
		}
		step := stepPlan{Step: p.Step.Name, After: p.Plan.After, Changes: append([]converge.Change{}, p.Plan.Changes...), Notices: p.Plan.Notices}
		if p.Err != nil {
			step.Error = p.Err.Error()
		}
		all.Steps = append(all.Steps, step)
	}
	return all
}

// answerTimeout is how long a question stays open. Other runs wait for the run lock meanwhile.
const answerTimeout = 30 * time.Minute

func (s Streams) isInteractive() bool { return s.In != nil && term.IsTerminal(int(s.In.Fd())) }

// confirm asks a yes/no question. Any answer but yes is an error that ends in outcome, such as "changed".
func (s Streams) confirm(ctx context.Context, question, outcome string) error {
	answer, err := s.ask(ctx, question+" [y/N] ", "--yes")
	if err != nil {
		return err
	}
	if a := strings.ToLower(answer); a != "y" && a != "yes" {
		return fmt.Errorf("not confirmed: nothing was %s", outcome)
	}
	return nil
}

// confirmName asks for the environment's name before data are deleted. given is the name from
// the command line, if any, and flag is how to give it there.
func (s Streams) confirmName(ctx context.Context, name, given, question, flag string) (err error) {
	if given == "" {
		if given, err = s.ask(ctx, question+"; type the environment's name to continue: ", flag); err != nil {
			return err
		}
	}
	if given != name {
		return errors.New("the name does not match: nothing was changed")
	}
	return nil
}

// ask reads one line from the terminal. The timeout of the run pauses meanwhile. flag is what
// answers the question without a terminal.
func (s Streams) ask(ctx context.Context, question, flag string) (string, error) {
	if !s.isInteractive() {
		return "", noTerminal(flag)
	}
	defer pauseDeadline(ctx)()
	fmt.Fprint(s.Err, output.Wrap(s.Err, question))
	answer, err := readLine(ctx, s.In)
	if err != nil {
		fmt.Fprintln(s.Err) // the question has no newline yet
	}
	return answer, err
}

func noTerminal(flag string) error {
	return hint.With(errors.New("no terminal to ask on"), "use %s to continue without a question", flag)
}

func readLine(ctx context.Context, in io.Reader) (string, error) {
	text, err := readUntil(ctx, func() ([]byte, error) { return bufio.NewReader(in).ReadBytes('\n') })
	return strings.TrimSpace(string(text)), err
}

// askHidden reads one line from the terminal without echo, or all of a PEM block or a JSON object that is pasted: the shell
// would get the rest.
func (s Streams) askHidden(ctx context.Context, question string) ([]byte, error) {
	fd := int(s.In.Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return nil, fmt.Errorf("reading the terminal: %w", err)
	}
	fmt.Fprint(s.Err, question)
	defer fmt.Fprintln(s.Err)
	text, err := readUntil(ctx, func() ([]byte, error) {
		text, err := term.ReadPassword(fd)
		for err == nil && isUnfinished(text) {
			var line []byte
			line, err = term.ReadPassword(fd)
			text = append(append(text, '\n'), line...)
		}
		return text, err
	})
	if errors.Is(err, io.EOF) {
		return nil, nil
	}
	if err != nil {
		_ = term.Restore(fd, state) // ReadPassword may still have the echo off
	}
	return text, err
}

func isUnfinished(text []byte) bool {
	first, _, _ := bytes.Cut(text, []byte("\n"))
	isPEM, isJSON := bytes.HasPrefix(first, []byte("-----BEGIN ")), string(bytes.TrimSpace(first)) == "{"
	return isPEM && !bytes.Contains(text, []byte("-----END ")) || isJSON && !json.Valid(text)
}

// readUntil returns what read returns, or an error when ctx ends or answerTimeout has passed.
// read then still blocks until the program ends.
func readUntil(ctx context.Context, read func() ([]byte, error)) ([]byte, error) {
	type answer struct {
		text []byte
		err  error
	}
	answers := make(chan answer, 1)
	go func() {
		text, err := read()
		answers <- answer{text, err}
	}()
	select {
	case a := <-answers:
		if a.err != nil {
			return nil, fmt.Errorf("reading the answer: %w", a.err)
		}
		return a.text, nil
	case <-time.After(answerTimeout):
		return nil, fmt.Errorf("no answer within %s: nothing was changed", answerTimeout)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// readFile reads at most limit bytes of a file, or of stdin for "-", into a buffer that the
// caller can clear.
func (s Streams) readFile(path string, limit int) ([]byte, error) {
	in := s.In
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }() // it was only read
		in = file
	}
	buffer := make([]byte, limit+1)
	n, err := io.ReadFull(in, buffer)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return buffer[:n], nil
	}
	clear(buffer)
	if err == nil {
		err = fmt.Errorf("%s is larger than %d bytes", path, limit)
	}
	return nil, err
}
