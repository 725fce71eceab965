package cli

import (
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"
)

// Progress shows the progress of long work. On a terminal it redraws a single line in
// place; on other outputs it prints a new line periodically.
type Progress struct {
	Out      io.Writer
	Terminal bool
	Erase    bool      // Done erases the progress line instead of keeping it
	Shown    time.Time // time of the last update, maintained by the caller of Redraw
	dirty    bool      // the terminal shows a progress line with no newline yet
}

// NewProgress returns a Progress that writes to out.
func NewProgress(out io.Writer) *Progress { return &Progress{Out: out, Terminal: IsTerminal(out)} }

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// TerminalWidth returns the number of columns of w, and reports whether w is a terminal. A
// terminal of unknown size has 80 columns.
func TerminalWidth(w io.Writer) (columns int, isTerminal bool) {
	file, ok := w.(*os.File)
	if !ok || !IsTerminal(w) {
		return 0, false
	}
	columns, _, err := term.GetSize(int(file.Fd()))
	if err != nil || columns == 0 {
		return 80, true
	}
	return columns, true
}

// Interval returns the minimum time between two progress updates.
func (p *Progress) Interval() time.Duration {
	if p.Terminal {
		return 250 * time.Millisecond
	}
	return 5 * time.Second
}

// Line prints a permanent line below the current progress line.
func (p *Progress) Line(format string, args ...any) {
	p.Done()
	fmt.Fprintf(p.Out, format+"\n", args...)
}

// Redraw replaces the progress line with text on a terminal, and prints text as a new line
// otherwise.
func (p *Progress) Redraw(text string) {
	if !p.Terminal {
		fmt.Fprintln(p.Out, text)
		return
	}
	fmt.Fprintf(p.Out, "\r\x1b[K%s", text)
	p.dirty = true
}

// Done ends the current progress line, so that later output does not overwrite it.
func (p *Progress) Done() {
	switch {
	case p.dirty && p.Erase:
		fmt.Fprint(p.Out, "\r\x1b[K")
	case p.dirty:
		fmt.Fprintln(p.Out)
	}
	p.dirty = false
}

// Counting returns a function that shows how much of a long task is done. It shows nothing
// while the task has been short.
func (p *Progress) Counting(task, unit string) func(done, total int64) {
	p.Shown = time.Now().Add(time.Second - p.Interval())
	return func(done, total int64) {
		if time.Since(p.Shown) >= p.Interval() {
			p.Shown = time.Now()
			p.Redraw(fmt.Sprintf("%s: %d of %d %s (%d%%)", task, done, total, unit, 100*done/max(total, 1)))
		}
	}
}
