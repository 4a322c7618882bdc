// SPDX-License-Identifier: Apache-2.0

package terraform

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"github.com/hashicorp/terraform-exec/tfexec"
)

// event is a line of Terraform's machine-readable output.
type event struct {
	Type       string
	Diagnostic *diagnostic
	Change     *struct {
		Resource  resource
		Importing *struct{ ID string }
	}
	Hook *struct {
		Resource       resource
		Action, Output string
		Elapsed        float64 `json:"elapsed_seconds"`
	}
}

type resource struct{ Addr string }

// parseEvent returns the zero event for lines that are no events, such as those about a lock.
func parseEvent(line []byte) event {
	var e event
	if json.Unmarshal(line, &e) != nil {
		return event{}
	}
	return e
}

var verbs = map[string]string{"create": "creating", "update": "changing", "delete": "deleting", "replace": "replacing"}

// progress describes an event, or returns "". It never contains the command of a provisioner.
func (e event) progress() string {
	if e.Hook == nil {
		return ""
	}
	address, verb := oneLine(e.Hook.Resource.Addr), verbs[e.Hook.Action]
	switch {
	case e.Type == "apply_start" && verb != "":
		return address + ": " + verb
	case e.Type == "apply_progress":
		return fmt.Sprintf("%s: %s, %s so far", address, verb, time.Duration(e.Hook.Elapsed)*time.Second)
	case e.provisionerOutput() != "":
		return address + ": " + e.provisionerOutput()
	case e.Type == "apply_errored", e.Type == "provision_errored":
		return address + ": failed"
	}
	return ""
}

func (e event) provisionerOutput() string {
	if e.Type != "provision_progress" || e.Hook == nil {
		return ""
	}
	line := oneLine(e.Hook.Output)
	if strings.HasPrefix(line, "Executing: [") {
		return ""
	}
	return line
}

// oneLine replaces line breaks and control characters, which could disturb a terminal.
func oneLine(s string) string {
	s = strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, s)
	return strings.Join(strings.Fields(s), " ")
}

// events parses Terraform's output and reports progress.
type events struct {
	report   func(string)
	provider *tfexec.ReattachOption // for the command

	mu          sync.Mutex
	line        []byte
	imports     map[string]string // IDs by address
	diagnostics []diagnostic
	output      map[string][]string // of provisioners, by resource
}

func newEvents(ctx context.Context) *events {
	return &events{report: func(s string) { converge.Progress(ctx, "%s", s) }, imports: map[string]string{}, output: map[string][]string{}}
}

// Write accepts parts of lines.
func (s *events) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.line = append(s.line, p...)
	for {
		line, rest, complete := bytes.Cut(s.line, []byte{'\n'})
		if !complete {
			return len(p), nil
		}
		s.add(parseEvent(line))
		s.line = rest
	}
}

func (s *events) add(e event) {
	if e.Diagnostic != nil {
		s.diagnostics = append(s.diagnostics, *e.Diagnostic)
	}
	if e.Type == "planned_change" && e.Change != nil && e.Change.Importing != nil {
		s.imports[e.Change.Resource.Addr] = e.Change.Importing.ID
	}
	if line := e.provisionerOutput(); line != "" {
		s.output[e.Hook.Resource.Addr] = append(s.output[e.Hook.Resource.Addr], line)
	}
	if text := e.progress(); text != "" {
		s.report(text)
	}
}

type diagnostic struct {
	Severity        string // "error" or "warning"
	Summary, Detail string
	Address         string // of a resource
	Range           *struct {
		Filename string
		Start    struct{ Line int }
	}
}

// commandError is a failed command. Its text is the first error of Terraform in one line.
type commandError struct {
	operation, text string
	err             error
}

func (e *commandError) Error() string { return "terraform " + e.operation + ": " + e.text }
func (e *commandError) Unwrap() error { return e.err }

// ErrLocked is returned if another process holds Terraform's lock on the state.
var ErrLocked = errors.New("the Terraform state is locked")

const undeclaredVariable = "Value for undeclared variable"

// checkVariables returns an error for variables that the module doesn't have. Terraform only warns of them.
func (s *events) checkVariables() error {
	for i, d := range s.diagnostics {
		if d.Summary == undeclaredVariable {
			s.diagnostics[i].Severity = "error"
			return errors.New(d.Summary)
		}
	}
	return nil
}

// failure returns nil or an error with the cause of err.
func (s *events) failure(ctx context.Context, operation string, err error) error {
	if err == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	e := &commandError{operation: operation} // without err: its exit code would become that of clusterup
	if ctx.Err() != nil {
		e.err = context.Cause(ctx)
		e.text = e.err.Error()
		return e
	}
	for _, d := range s.diagnostics {
		if d.Severity == "error" {
			var help string
			e.text, help = s.describe(d)
			if strings.HasPrefix(d.Summary, "Saved plan") { // "is stale", "does not match the given state"
				e.err = converge.ErrStale
			} else if d.Summary == lockFailed {
				e.err = ErrLocked
			}
			return hint.With(e, "%s", help)
		}
	}
	// tfexec appends what Terraform wrote to stderr, in a frame.
	e.text = oneLine(strings.NewReplacer("╷", "", "│", "", "╵", "").Replace(err.Error()))
	if _, message, found := strings.Cut(e.text, "Error: "); found {
		e.text = message
	}
	var old *tfexec.ErrVersionMismatch
	if errors.As(err, &old) {
		return hint.With(e, tooOldHint)
	}
	return e
}

// hintPrefix begins the detail of an error if it is a hint.
const hintPrefix = "hint: "

const lockFailed = "Error acquiring the state lock"

var (
	provisionerStatus = regexp.MustCompile(`(?s)^Error running command .*: ((?:exit status|signal:) [a-z0-9 ]+)\. Output: `)
	lockOwner         = regexp.MustCompile(`(?m)^\s*Who:\s+(\S+)`)
	lockCreated       = regexp.MustCompile(`(?m)^\s*Created:\s+(\S+ [^. ]+)`)
	variableName      = regexp.MustCompile(`variable (?:named )?"([^"]+)"`)
)

// describe returns a diagnostic in one line, and a hint.
func (s *events) describe(d diagnostic) (text, help string) {
	const variablesHint = "look at spec.cluster.terraform.variables and the module's variables"
	variable := firstMatch(variableName, d.Detail)
	switch summary := oneLine(d.Summary); {
	case strings.Contains(summary, "local-exec provisioner error"):
		return s.describeProvisioner(d), ""
	case strings.HasPrefix(summary, "Saved plan"):
		return summary, ""
	case summary == lockFailed:
		text = ErrLocked.Error()
		if owner := firstMatch(lockOwner, d.Detail); owner != "" {
			text += fmt.Sprintf(" by %s since %s UTC", owner, firstMatch(lockCreated, d.Detail))
		}
		return text, "let that run end; the next `clusterup create` cleans up after a killed one"
	case strings.HasPrefix(summary, "Unsupported Terraform Core version"), strings.HasPrefix(summary, "Unsupported OpenTofu Core version"):
		text, _, _ = strings.Cut(oneLine(d.Detail), ". ")
		return text, tooOldHint
	case strings.HasSuffix(summary, "cannot be destroyed"):
		text, _, _ = strings.Cut(oneLine(d.Detail), ". ")
		return summary + ": " + text, "to delete the resource, remove its prevent_destroy from the module"
	case summary == undeclaredVariable:
		return fmt.Sprintf("the module has no variable %q", variable), variablesHint
	case summary == "No value for required variable":
		return fmt.Sprintf("the module's variable %q is not set", variable), variablesHint
	case summary == "Invalid value for input variable", summary == "Invalid value for variable":
		return oneLine(summary + ": " + d.Detail), variablesHint // without the range, which is in a temporary file
	default:
		text = summary
	}
	if d.Address != "" {
		text = oneLine(d.Address) + ": " + text
	}
	if help, ok := strings.CutPrefix(d.Detail, hintPrefix); ok { // our own provider's
		return text, oneLine(help)
	}
	if d.Range != nil {
		text = fmt.Sprintf("%s:%d: %s", oneLine(d.Range.Filename), d.Range.Start.Line, text)
	}
	if detail := oneLine(d.Detail); detail != "" {
		text += ": " + detail
	}
	return text, ""
}

func firstMatch(pattern *regexp.Regexp, text string) string {
	if match := pattern.FindStringSubmatch(text); match != nil {
		return match[1]
	}
	return ""
}

// describeProvisioner returns the last line that the provisioner printed, without its command.
func (s *events) describeProvisioner(d diagnostic) string {
	text := "failed"
	if lines := s.output[d.Address]; len(lines) > 0 {
		text = lines[len(lines)-1]
	} else if status := firstMatch(provisionerStatus, d.Detail); status != "" {
		text = status
	}
	return oneLine(d.Address) + ": " + text
}
