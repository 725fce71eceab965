package external

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"pestle/internal/processgroup"
)

// Program says how to start a client program.
type Program struct {
	Command []string  // the program and its arguments; no shell reads them
	Dir     string    // working directory, against which a relative Command[0] with a slash is resolved; "" is the caller's
	Env     []string  // NAME=value, in addition to the caller's environment
	Stderr  io.Writer // receives a copy of the program's standard error; may be nil

	// OwnGroup starts the program in a new process group, which is killed by Close or when
	// the caller dies. Otherwise the program joins the caller's group, so that the faults
	// of a workload process reach it.
	OwnGroup bool

	// HelloWithin limits the wait for the answer to hello. 0 means DefaultHelloWithin.
	HelloWithin time.Duration
	// SilentWithin limits how long the program may write nothing while a request is open.
	// 0 means DefaultSilentWithin.
	SilentWithin time.Duration
}

// The default time limits of a Program. Time during which the caller is paused does not
// count.
const (
	DefaultHelloWithin  = time.Minute
	DefaultSilentWithin = 30 * time.Second
)

const (
	// closeWithin is how long a program has to exit after its standard input is closed.
	closeWithin = 3 * time.Second
	// terminateWithin is how long a program then has to exit after SIGTERM.
	terminateWithin = time.Second
	// outputWithin limits the wait for the rest of a program's output after it has exited.
	// One of its children may keep the pipe open.
	outputWithin = time.Second
)

// process is a running program.
type process struct {
	*processgroup.Program
	stdin, stdout *os.File
	stderr        tail
}

func startProcess(program Program) (*process, error) {
	childIn, stdin, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer childIn.Close()
	stdout, childOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, stdin.Close())
	}
	defer childOut.Close()
	p := &process{stdin: stdin, stdout: stdout, stderr: tail{log: program.Stderr}}
	command := processgroup.Command{
		Args: program.Command, Env: program.Env, Dir: program.Dir,
		Stdin: childIn, Stdout: childOut, Stderr: &p.stderr,
	}
	if program.OwnGroup {
		command.Scope = processgroup.OwnGroup
	}
	p.Program, err = processgroup.Start(context.Background(), command)
	if err != nil {
		return nil, errors.Join(err, stdin.Close(), stdout.Close())
	}
	return p, nil
}

// exitsWithin reports whether the program exits within the given time.
func (p *process) exitsWithin(d time.Duration) bool { return closedWithin(p.Exited(), d) }

func closedWithin(c <-chan struct{}, d time.Duration) bool {
	select {
	case <-c:
		return true
	case <-time.After(d):
		return false
	}
}

// stop asks the program to exit, first by closing its input and then with SIGTERM.
func (p *process) stop() {
	_ = p.stdin.Close()
	if !p.exitsWithin(closeWithin) {
		_ = p.Process.Signal(syscall.SIGTERM) // fails only if the program has just exited
		p.exitsWithin(terminateWithin)
	}
}

// kill ends the program, waits for it and closes the pipes. It may be called more than once.
func (p *process) kill() {
	p.Kill()
	_, _ = p.stdin.Close(), p.stdout.Close()
}
