package described

import (
	"context"
	"io"
	"os"
	"strings"
	"unicode"

	"pestle/internal/processgroup"
	"pestle/systems"
)

// Process is a command of a system file that runs outside a run's host: the prepare command,
// or a node under "pestle systems check". Its Tree includes its descendants.
type Process struct {
	*processgroup.Tree
	program *processgroup.Program // its input is open as long as it runs, as in a run
	exited  chan struct{}
}

// Start starts a command, and appends its output to the file log.
func Start(c systems.Command, log string) (*Process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	program, err := processgroup.Start(context.Background(), processgroup.Command{
		Args: c.Args, Env: c.Env, Dir: c.Dir, User: c.User, Scope: processgroup.OwnTree,
		PipeStdin: true, Stdout: out, Stderr: out,
	})
	if err != nil {
		return nil, err
	}
	p := &Process{Tree: program.Tree, program: program, exited: make(chan struct{})}
	go func() {
		<-program.Exited()
		p.ForwardStop()
		close(p.exited)
	}()
	return p, nil
}

// Exited returns a channel that is closed when the command has exited.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// State returns the exit status. Call it only after Exited is closed.
func (p *Process) State() *os.ProcessState { return p.program.State() }

// Kill kills the command and its descendants, and waits until they are gone. It may be called
// again.
func (p *Process) Kill() {
	p.program.Kill()
	<-p.exited
}

// LogEnd returns the last lines of a log file, indented and under a heading, to be appended
// to an error message.
func LogEnd(log string) string {
	const mostBytes, mostLines = 4096, 10
	file, err := os.Open(log)
	if err != nil {
		return "\n  its log cannot be read: " + err.Error()
	}
	defer file.Close()
	_, _ = file.Seek(-mostBytes, io.SeekEnd) // fails for a shorter file, which is then read from its start
	end, _ := io.ReadAll(io.LimitReader(file, mostBytes))
	text := strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' {
			return ' '
		}
		return r
	}, string(end)))
	if text == "" {
		return "\n  its log is empty"
	}
	lines := strings.Split(text, "\n")
	return "\n  its log ends:\n    " + strings.Join(lines[max(0, len(lines)-mostLines):], "\n    ")
}

// ExitedEarly returns a clause that describes a node's exit before it was ready. how is the
// exit status, as os.ProcessState formats it.
func ExitedEarly(how string) string {
	clause := "exited before it was ready (" + how + ")"
	if how == "exit status 0" {
		clause += "; a node must stay in the foreground, so turn off any option that makes it a daemon"
	}
	return clause
}
