// SPDX-License-Identifier: Apache-2.0

package output

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"

	"clusterup.dev/clusterup/internal/converge"
)

// Terminal describes what a stream can show. The zero value is a file or a pipe.
type Terminal struct {
	Live    bool // lines may be rewritten
	All     bool // print every message on a line of its own
	Color   bool
	Columns int // 0: lines are not wrapped
}

// TerminalOf returns what w can show. NO_COLOR disables colors.
func TerminalOf(w io.Writer) Terminal {
	file, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return Terminal{}
	}
	columns, _, err := term.GetSize(int(file.Fd()))
	if err != nil || columns <= 0 {
		columns = 80
	}
	return Terminal{Live: true, Color: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb", Columns: max(columns, minColumns)}
}

// minColumns is the least width that text is wrapped to.
const minColumns = 40

// Wrap breaks lines that are too long for the terminal w between words, and makes control
// characters visible: an error may quote text from the cluster.
func Wrap(w io.Writer, text string) string {
	columns := TerminalOf(w).Columns
	lines := strings.Split(visible(text), "\n")
	for i, line := range lines {
		lines[i] = wrap(line, columns, "    ")
	}
	return strings.Join(lines, "\n")
}

// Line prints a text with Wrap and a newline.
func Line(w io.Writer, text string) { fmt.Fprintln(w, Wrap(w, text)) }

const (
	red    = "31"
	green  = "32"
	yellow = "33"
	cyan   = "36"
)

func (t Terminal) paint(text, color string) string {
	if !t.Color || color == "" {
		return text
	}
	return "\x1b[" + color + "m" + text + "\x1b[0m"
}

// word matches a word with the spaces before it. A command in backticks is one word, so that
// it can be copied.
var word = regexp.MustCompile("\\s*(?:`[^`]*`|\\S)+")

// wrap breaks a line between words to fit into columns, and indents all lines but the first.
// Words longer than a line aren't broken.
func wrap(line string, columns int, indent string) string {
	if columns == 0 || utf8.RuneCountInString(line) < columns {
		return line
	}
	var b strings.Builder
	width := 0
	for _, w := range word.FindAllString(line, -1) {
		size := utf8.RuneCountInString(w)
		if width > 0 && width+size >= columns {
			w = indent + strings.TrimLeftFunc(w, unicode.IsSpace)
			width, size = 0, utf8.RuneCountInString(w)
			b.WriteByte('\n')
		}
		b.WriteString(w)
		width += size
	}
	b.WriteString(line[len(strings.TrimRightFunc(line, unicode.IsSpace)):])
	return b.String()
}

var hidden = regexp.MustCompile(`[^\PC\n\t]`) // Unicode's category C: control and format characters

// visible escapes control characters as Go does ("\x1b"), so that values from the cluster
// can't control the terminal.
func visible(text string) string {
	return hidden.ReplaceAllStringFunc(text, func(char string) string { return strings.Trim(strconv.Quote(char), `"`) })
}

// Rows prints a table with aligned columns. On a terminal, the last column is wrapped.
func Rows(w io.Writer, rows [][]string) { writeRows(w, TerminalOf(w).Columns, rows) }

var oneLine = strings.NewReplacer("\r", "", "\n", " ", "\t", " ")

func writeRows(w io.Writer, columns int, rows [][]string) {
	var table strings.Builder
	t := tabwriter.NewWriter(&table, 0, 4, 2, ' ', 0)
	rows = slices.Clone(rows)
	for i, row := range rows {
		row = slices.Clone(row)
		for n, cell := range row {
			row[n] = strings.TrimSpace(oneLine.Replace(cell)) // messages of pods may have several lines
		}
		rows[i] = row
		fmt.Fprintln(t, "  "+visible(strings.Join(row, "\t")))
	}
	_ = t.Flush()
	lines := strings.Split(table.String(), "\n")
	for i, row := range rows {
		line, last, start := strings.TrimRight(lines[i], " "), "", 2
		if len(row) > 0 {
			last = visible(row[len(row)-1])
			start = utf8.RuneCountInString(lines[i]) - utf8.RuneCountInString(last)
		}
		if columns > 0 && start > columns/2 && utf8.RuneCountInString(line) >= columns { // the other columns leave too little space
			fmt.Fprintln(w, strings.TrimRight(strings.TrimSuffix(line, last), " "))
			line, start = "    "+last, 4
		}
		fmt.Fprintln(w, wrap(line, columns, strings.Repeat(" ", start)))
	}
}

// Undone prints the failed steps, and the steps that each of them blocked.
func Undone(w io.Writer, results []converge.Result) {
	failed, blocked := []string{}, map[string][]string{}
	for _, r := range results {
		if r.Outcome == converge.Failed {
			failed = append(failed, r.Step)
		}
		blocked[r.Needs] = append(blocked[r.Needs], r.Step)
	}
	if len(failed) == 0 {
		return
	}
	rows := [][]string{{"failed", strings.Join(failed, ", ")}}
	for _, step := range failed {
		if blocked[step] != nil {
			rows = append(rows, []string{"blocked by " + step, strings.Join(blocked[step], ", ")})
		}
	}
	fmt.Fprintln(w)
	Rows(w, rows)
}

// Changes prints changes below a title.
func Changes(w io.Writer, t Terminal, title string, changes []converge.Change) {
	fmt.Fprintln(w, title)
	for _, c := range changes {
		change(w, t, c)
	}
}

// Without a terminal, a running step prints a new message at most every newInterval, and
// repeats the same one every repeatInterval.
const (
	newInterval    = 5 * time.Second
	repeatInterval = 30 * time.Second
)

// Progress prints the progress of steps: on a terminal as a live message below the finished
// steps, otherwise as lines for a log.
type Progress struct {
	mu sync.Mutex
	w  io.Writer
	Terminal
	width   int            // of the widest step name
	drawn   int            // lines of the live message
	running []*runningStep // the oldest first
	clock   func() time.Time
}

type runningStep struct {
	name      string
	started   time.Time
	message   string
	printed   string    // the message that was last printed
	printedAt time.Time // at first when the step started
}

// NewProgress returns a Progress that prints to w. steps are needed to align the output.
func NewProgress(w io.Writer, t Terminal, steps []string) *Progress {
	if t.Live {
		t.Columns = max(t.Columns, minColumns)
	}
	p := &Progress{w: w, Terminal: t, clock: time.Now}
	for _, s := range steps {
		p.width = max(p.width, len(s))
	}
	return p
}

// Event prints an event. It can be called from many goroutines.
func (p *Progress) Event(e converge.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := slices.IndexFunc(p.running, func(s *runningStep) bool { return s.name == e.Step })
	if e.Kind == converge.Started || e.Kind == converge.Working {
		if at < 0 {
			at = len(p.running)
			p.running = append(p.running, &runningStep{name: e.Step, started: p.clock(), printedAt: p.clock()})
		}
		if e.Kind == converge.Working {
			p.working(p.running[at], e.Message)
		}
	} else if at >= 0 {
		p.running = slices.Delete(p.running, at, at+1)
	}
	switch e.Kind {
	case converge.Done:
		p.finish(e, "✓", green)
	case converge.Failed:
		p.finish(e, "✗", red)
	default:
	}
	p.draw()
}

func (p *Progress) working(s *runningStep, message string) {
	s.message = message
	isNew, silence := s.printed != message, p.clock().Sub(s.printedAt)
	if p.All && isNew || !p.All && !p.Live && (isNew && silence >= newInterval || silence >= repeatInterval) {
		s.printed, s.printedAt = message, p.clock()
		fmt.Fprintln(p.w, wrap(fmt.Sprintf("  … %-*s  %s", p.width, s.name, visible(message)), p.Columns, "      "))
	}
}

func (p *Progress) finish(e converge.Event, mark, color string) {
	p.clear()
	took := ""
	if e.Took > 0 {
		took = Seconds(e.Took)
	}
	line := fmt.Sprintf("  %s %-*s  %6s", p.paint(mark, color), p.width, e.Step, took)
	fmt.Fprintln(p.w, strings.TrimRight(line, " "))
}

// Say prints a line above the live message.
func (p *Progress) Say(line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	fmt.Fprintln(p.w, wrap("  "+visible(line), p.Columns, "    "))
	p.draw()
}

// Pause holds back all output until resume is called, so that a question can be read. Steps continue meanwhile.
func (p *Progress) Pause() (resume func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	w, isLive, held := p.w, p.Live, &strings.Builder{}
	p.w, p.Live = held, false
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.w, p.Live = w, isLive
		fmt.Fprint(w, held)
	}
}

// End removes the live message.
func (p *Progress) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
}

const maxLines = 3

// draw updates the live message: the step that runs longest, and its message.
func (p *Progress) draw() {
	if !p.Live {
		return
	}
	p.clear()
	if len(p.running) == 0 {
		return
	}
	oldest := p.running[0]
	text := fmt.Sprintf("  … %s %s", oldest.name, Seconds(p.clock().Sub(oldest.started)))
	if oldest.message != "" {
		text += "  " + visible(strings.ReplaceAll(oldest.message, "\n", " "))
	}
	if more := len(p.running) - 1; more > 0 {
		text += fmt.Sprintf("  (and %d more)", more)
	}
	lines := strings.Split(wrap(text, p.Columns, "    "), "\n")
	if len(lines) > maxLines {
		lines = lines[:maxLines]
		lines[maxLines-1] += " …"
	}
	for i, line := range lines { // clear doesn't know about lines that the terminal wraps
		if runes := []rune(line); len(runes) >= p.Columns {
			lines[i] = string(runes[:p.Columns-2]) + "…"
		}
	}
	p.drawn = len(lines)
	fmt.Fprint(p.w, strings.Join(lines, "\n"))
}

func (p *Progress) clear() {
	if p.Live {
		fmt.Fprint(p.w, "\r\x1b[K"+strings.Repeat("\x1b[A\x1b[K", max(p.drawn-1, 0)))
		p.drawn = 0
	}
}

// Seconds formats a duration: "0.3s", "41.2s", "3m04s".
func Seconds(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
}
