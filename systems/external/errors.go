package external

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
)

// ErrNotSent means that a request was never written to the program.
var ErrNotSent = errors.New("not sent")

// errClosed is the result of a request that is still open when the pipe is closed.
var errClosed = errors.New("the client program was stopped")

// CallError is an error that the program gave as its answer to a request.
type CallError struct {
	Text    string
	Refused bool   // the request certainly had no effect
	Cause   string // see Answer.Cause
}

func (e *CallError) Error() string { return e.Text }

// ProtocolError means that a program broke the protocol or could not be started. It says
// nothing about the system under test.
type ProtocolError struct {
	Command []string `json:"command"`
	Problem string   `json:"problem"`          // what the program did, as a clause
	Line    string   `json:"line,omitempty"`   // the offending line, shortened; "" if the problem is not in a line
	Stderr  []string `json:"stderr,omitempty"` // the last lines of the program's standard error

	Unstarted bool `json:"unstarted,omitempty"` // the program could not be started, and Problem says why
}

// NotStarted returns the error of a program that cannot be started.
func NotStarted(command []string, why error) *ProtocolError {
	return &ProtocolError{Command: command, Problem: why.Error(), Unstarted: true}
}

func (e *ProtocolError) Error() string {
	var b strings.Builder
	what := "broke the protocol"
	if e.Unstarted {
		what = "could not be started"
	}
	fmt.Fprintf(&b, "the client program `%s` %s: %s", CommandLine(e.Command), what, e.Problem)
	if e.Line != "" {
		b.WriteString("\n  the line: " + e.Line)
	}
	if len(e.Stderr) > 0 {
		b.WriteString("\n  its standard error ends:\n    " + strings.Join(e.Stderr, "\n    "))
	}
	return b.String()
}

// CommandLine formats a command for a message, and quotes the arguments that need it.
func CommandLine(command []string) string {
	words := make([]string, len(command))
	for i, word := range command {
		if words[i] = word; word == "" || strings.ContainsAny(word, ` "'`) || printable(word) != word {
			words[i] = strconv.Quote(word)
		}
	}
	return strings.Join(words, " ")
}

// How much of a program's standard error a ProtocolError quotes.
const (
	tailBytes = 4096
	tailLines = 12
)

// tail remembers the end of what is written to it, and copies everything to a log.
type tail struct {
	log io.Writer // may be nil

	mu   sync.Mutex
	last []byte
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last = append(t.last, p...)
	t.last = t.last[max(0, len(t.last)-tailBytes):]
	if t.log != nil {
		_, _ = t.log.Write(p) // a full log must not block the program
	}
	return len(p), nil
}

// note writes a line of Pestle's own to the log.
func (t *tail) note(line string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.log != nil {
		_, _ = io.WriteString(t.log, line+"\n") // as in Write
	}
}

func (t *tail) lines() (lines []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for line := range strings.Lines(string(t.last)) {
		if line = strings.TrimRight(line, " \r\n"); line != "" {
			lines = append(lines, excerpt([]byte(line)))
		}
	}
	return lines[max(0, len(lines)-tailLines):]
}
