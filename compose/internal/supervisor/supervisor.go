// Package supervisor starts, signals and measures programs in a container that is already running. That
// takes milliseconds, whereas the engine needs a third of a CPU-second to start a container. The package
// has both sides of the exchange, and never talks to the engine. Each request has a connection of its own.
//
//	go supervisor.Serve(listener) // in the container
//
//	program, err := supervisor.Start(conn, supervisor.Command{Args: args})
//	_, err = conn.Write(line) // its standard input
//	err = supervisor.Signal(otherConn, program.PID, syscall.SIGKILL)
//	status, err := program.Wait(stdout, stderr)
//
//	status, err = supervisor.Query(thirdConn, supervisor.Command{Args: args}, stdout, stderr)
package supervisor

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// ErrNotStarted means that a command has not run.
var ErrNotStarted = errors.New("the command could not be started")

// FirstProcess is the pid with which Meter measures the container's first process and its descendants.
const FirstProcess = 1

// Command is a program with its arguments. It inherits the variables of the supervisor.
type Command struct {
	Args []string
	Env  []string // further variables, as NAME=VALUE
	Dir  string
	User *syscall.Credential // nil is the supervisor's user
}

// request is the only value that a client sends. It starts a command, or else concerns the program PID.
type request struct {
	Start   *Command
	IsQuery bool // the command has no input, and ends with the connection
	PID     int
	Signal  syscall.Signal // 0 asks for the program's times
}

// reply is a value of the gob stream that answers a request.
type reply struct {
	Err  string
	Gone bool // the program has exited
	PID  int

	Stdout, Stderr []byte
	Ended          bool
	Status         int

	Ran, Waited time.Duration
}

// ask sends a request, and returns its first reply and the source of the others.
func ask(conn io.ReadWriter, r request) (first reply, others *gob.Decoder, err error) {
	if err := gob.NewEncoder(conn).Encode(r); err != nil {
		return first, nil, err
	}
	others = gob.NewDecoder(conn)
	err = others.Decode(&first)
	switch {
	case err != nil:
	case first.Gone:
		err = os.ErrProcessDone
	case first.Err != "" && r.Start != nil:
		err = fmt.Errorf("%w: %s", ErrNotStarted, first.Err)
	case first.Err != "":
		err = errors.New(first.Err)
	}
	return first, others, err
}

// Program is a started Command.
type Program struct {
	PID     int // in the supervisor's container
	replies *gob.Decoder
}

// Start starts a command. What is then written to conn is its standard input, which ends when conn is closed.
func Start(conn io.ReadWriter, c Command) (*Program, error) {
	first, others, err := ask(conn, request{Start: &c})
	if err != nil {
		return nil, err
	}
	return &Program{PID: first.PID, replies: others}, nil
}

// Wait copies the program's output until it exits, and returns its exit status as a shell gives it. It
// ignores the errors of the writers.
func (p *Program) Wait(stdout, stderr io.Writer) (status int, err error) {
	return copyOutput(p.replies, lossyWriter{stdout}, lossyWriter{stderr})
}

// lossyWriter drops what it cannot write.
type lossyWriter struct{ to io.Writer }

func (w lossyWriter) Write(data []byte) (int, error) {
	_, _ = w.to.Write(data)
	return len(data), nil
}

// Query runs a command with an empty input to its end, and returns its exit status as a shell gives it.
// Closing the connection kills the command.
func Query(conn io.ReadWriter, c Command, stdout, stderr io.Writer) (status int, err error) {
	setsPath := slices.ContainsFunc(c.Env, func(pair string) bool { return strings.HasPrefix(pair, "PATH=") })
	if setsPath { // the program would be sought on the supervisor's own PATH
		return 0, ErrNotStarted
	}
	_, others, err := ask(conn, request{Start: &c, IsQuery: true})
	if err != nil {
		return 0, err
	}
	return copyOutput(others, stdout, stderr)
}

// copyOutput reads the replies of a started command until the last, and returns its exit status.
func copyOutput(replies *gob.Decoder, stdout, stderr io.Writer) (status int, err error) {
	for {
		var r reply
		err := replies.Decode(&r)
		switch {
		case err != nil:
		case len(r.Stdout) > 0:
			_, err = stdout.Write(r.Stdout)
		case len(r.Stderr) > 0:
			_, err = stderr.Write(r.Stderr)
		}
		if err != nil || r.Ended {
			return r.Status, err
		}
	}
}

// Signal sends a signal, by its number on Linux. After SIGKILL, it waits for the exit. It returns
// os.ErrProcessDone if the program had already exited.
func Signal(conn io.ReadWriter, pid int, s syscall.Signal) error {
	_, _, err := ask(conn, request{PID: pid, Signal: s})
	return err
}

// Meter returns how long a program has run, and has waited for a CPU, since the previous call.
func Meter(conn io.ReadWriter, pid int) (ran, waited time.Duration, err error) {
	r, _, err := ask(conn, request{PID: pid})
	return r.Ran, r.Waited, err
}
