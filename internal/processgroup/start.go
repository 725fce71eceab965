package processgroup

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"pestle/internal/platform"
)

// graceWithin limits two waits: for the rest of a program's output after its exit, because one of
// its children may keep the pipe open, and for its exit after the end of its input.
const graceWithin = time.Second

// Scope says which processes belong to a program, and when they end.
//
// Every scope but CallersGroup is a new session. Ctrl-C then reaches only the caller, which stops
// its programs gracefully. With autogroup scheduling, a session also keeps a program from being
// starved of CPU by a parallel build.
type Scope uint8

// The scopes.
const (
	CallersGroup Scope = iota // the program stays in the caller's process group, and gets that group's signals
	Detached                  // what the program leaves running outlives the caller
	OwnGroup                  // the program's process group ends with Kill, or with the caller
	OwnTree                   // all of the program's descendants end with Kill, or with the caller
)

// Command says how to start a program.
type Command struct {
	Args  []string            // the program and its arguments; no shell reads them
	Env   []string            // NAME=value, in addition to the caller's environment
	Dir   string              // the working directory; "" is the caller's
	User  *syscall.Credential // nil is the caller's user
	Scope Scope

	Stdin          io.Reader // nil is an empty input, unless PipeStdin is set
	PipeStdin      bool      // the caller writes the input to Program.Stdin
	Stdout, Stderr io.Writer // nil discards the output

	// DiesWithThread makes the kernel kill the program when the thread that has started it ends.
	DiesWithThread bool

	// Via calls the Start method of its argument, for example on a thread that is in other
	// namespaces. It may be nil.
	Via func(*exec.Cmd) error
}

// Program is a started Command. Its methods are safe for concurrent use.
type Program struct {
	Process *os.Process
	Stdin   io.WriteCloser // nil without Command.PipeStdin; closed when the program exits
	Tree    *Tree          // nil unless the scope is OwnTree

	cmd    *exec.Cmd
	tether io.Closer // nil unless the scope is OwnGroup
	exited chan struct{}
	err    error // set before exited is closed
}

// Start starts a program. When ctx is done, a program with PipeStdin has its input closed, and is
// killed a second later. Any other program is killed at once, with its process group if it has one.
func Start(ctx context.Context, c Command) (*Program, error) {
	p, err := prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	start := c.Via
	if start == nil {
		start = (*exec.Cmd).Start
	}
	if err := start(p.cmd); err != nil {
		return nil, causeOf(ctx, err)
	}
	p.Process = p.cmd.Process
	if err := p.tieToCaller(c.Scope); err != nil {
		_ = p.killGroup() // err says what went wrong
		_ = p.cmd.Wait()
		return nil, err
	}
	go func() {
		p.err = causeOf(ctx, p.cmd.Wait())
		close(p.exited)
	}()
	return p, nil
}

// prepare returns a Program that has yet to be started.
func prepare(ctx context.Context, c Command) (p *Program, err error) {
	if len(c.Args) == 0 {
		return nil, errors.New("the command is empty")
	}
	cmd := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	cmd.Dir = c.Dir
	cmd.Env = append(cmd.Environ(), c.Env...)
	cmd.Stdin = c.Stdin
	cmd.Stdout = c.Stdout
	cmd.Stderr = c.Stderr
	cmd.WaitDelay = graceWithin
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: c.Scope != CallersGroup, Credential: c.User}
	if c.DiesWithThread {
		platform.KillWithParent(cmd.SysProcAttr)
	}
	p = &Program{cmd: cmd, exited: make(chan struct{})}
	if c.Scope == OwnTree {
		p.Tree = newTree()
		cmd.Env = append(cmd.Env, p.Tree.marker)
	}
	switch {
	case c.PipeStdin:
		p.Stdin, err = cmd.StdinPipe()
		if err != nil {
			return nil, err
		}
		cmd.Cancel = p.Stdin.Close
	case c.Scope != CallersGroup:
		cmd.Cancel = p.killGroup
	}
	return p, nil
}

// causeOf replaces an error with the reason why ctx is done, if it is.
func causeOf(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// tieToCaller makes the processes of a scope end when this process does.
func (p *Program) tieToCaller(scope Scope) (err error) {
	switch scope {
	case OwnGroup:
		p.tether, err = platform.TetherGroup(p.Process.Pid)
	case OwnTree:
		err = p.Tree.follow(p.Process.Pid)
	}
	return err
}

func (p *Program) killGroup() error { return syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) }

// Exited returns a channel that is closed when the program has exited and its output is written.
func (p *Program) Exited() <-chan struct{} { return p.exited }

// Wait waits until Exited is closed. The error is that of exec.Cmd.Wait or, if the context of Start
// has ended the program, the context's cause.
func (p *Program) Wait() error {
	<-p.exited
	return p.err
}

// State returns the exit status. Call it only after Exited is closed.
func (p *Program) State() *os.ProcessState { return p.cmd.ProcessState }

// Kill kills the program and, with OwnGroup or OwnTree, the other processes of its scope. It waits
// for the program's exit. It may be called again, and after that exit.
func (p *Program) Kill() {
	switch {
	case p.Tree != nil:
		_ = p.Tree.Signal(syscall.SIGKILL) // fails if the processes have exited
		defer p.Tree.Close()
	case p.tether != nil:
		_ = p.tether.Close() // cannot fail
	}
	_ = p.Process.Kill() // fails if the program has exited
	<-p.exited
}
