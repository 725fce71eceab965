package supervisor

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"

	"pestle/faults/proctree"
	"pestle/internal/preload"
	"pestle/internal/processgroup"
)

// signalled is added to the number of a signal, to give the exit status of a program that it has ended.
const signalled = 128

type server struct {
	mu       sync.Mutex
	children map[int]*child // those that are running, by their pid
	first    proctree.Meter // of FirstProcess
}

type child struct {
	*processgroup.Program
	meter proctree.Meter // guarded by server.mu
}

// Serve answers requests, several at a time, until the listener fails. It then kills its programs.
func Serve(l net.Listener) {
	s := server{children: map[int]*child{}}
	for {
		conn, err := l.Accept()
		if err != nil {
			break
		}
		go s.answer(conn)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.children {
		_ = c.Process.Kill() // it may just have exited
	}
}

// replies sends the replies to one request. It is safe for concurrent use.
type replies struct {
	mu      sync.Mutex
	encoder *gob.Encoder
}

func (r *replies) send(value reply) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.encoder.Encode(value) // the client may have given up
}

func (s *server) answer(conn net.Conn) {
	defer conn.Close()
	input := bufio.NewReader(conn) // so that the decoder takes nothing of a program's input
	var r request
	if err := gob.NewDecoder(input).Decode(&r); err != nil {
		return
	}
	out := &replies{encoder: gob.NewEncoder(conn)}
	switch {
	case r.Start != nil:
		out.send(s.run(r, input, out))
	case r.Signal != 0:
		out.send(s.signal(r.PID, r.Signal))
	default:
		out.send(s.meter(r.PID))
	}
}

// run sends the pid and the output of a command, and returns the last reply.
func (s *server) run(r request, input io.Reader, out *replies) reply {
	stdout, err := startRelay(output{replies: out})
	if err != nil {
		return reply{Err: err.Error()}
	}
	defer stdout.finish()
	c := processgroup.Command{
		Args: r.Start.Args, Env: r.Start.Env, Dir: r.Start.Dir, User: r.Start.User, Scope: processgroup.Detached,
		PipeStdin: !r.IsQuery, Stdout: stdout.input, Stderr: output{replies: out, isStderr: true},
	}
	if r.IsQuery && len(c.Args) > 0 {
		c.Env = append(preload.Additions(c.Args[0]), c.Env...)
	}
	ctx, kill := context.WithCancel(context.Background())
	defer kill()
	program, err := s.start(ctx, c, out)
	if err != nil {
		return reply{Err: err.Error()}
	}
	go func() {
		if r.IsQuery {
			_, _ = io.Copy(io.Discard, input) // until the client closes it
			kill()
			return
		}
		_, _ = io.Copy(program.Stdin, input) // the program may exit first
		program.Stdin.Close()
	}()
	<-program.Exited()
	s.mu.Lock()
	delete(s.children, program.Process.Pid)
	s.mu.Unlock()
	if status, ok := program.State().Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return reply{Ended: true, Status: signalled + int(status.Signal())}
	}
	return reply{Ended: true, Status: program.State().ExitCode()}
}

// start sends the pid of a command before any of its output.
func (s *server) start(ctx context.Context, c processgroup.Command, out *replies) (*processgroup.Program, error) {
	out.mu.Lock()
	defer out.mu.Unlock()
	program, err := processgroup.Start(ctx, c)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	s.children[program.Process.Pid] = &child{Program: program}
	s.mu.Unlock()
	_ = out.encoder.Encode(reply{PID: program.Process.Pid}) // the client may have given up
	return program, nil
}

func (s *server) signal(pid int, signal syscall.Signal) reply {
	s.mu.Lock()
	c := s.children[pid]
	s.mu.Unlock()
	if c == nil {
		return reply{Gone: true}
	}
	if err := c.Process.Signal(signal); err != nil {
		return reply{Err: err.Error(), Gone: errors.Is(err, os.ErrProcessDone)}
	}
	if signal == syscall.SIGKILL {
		<-c.Exited()
	}
	return reply{}
}

func (s *server) meter(pid int) (r reply) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.children[pid]
	switch {
	case pid == FirstProcess:
		r.Ran, r.Waited = s.first.Read(pid)
	case c != nil:
		r.Ran, r.Waited = c.meter.Read(pid)
	default:
		r.Gone = true
	}
	return r
}

// output sends each write as a reply.
type output struct {
	replies  *replies
	isStderr bool
}

func (o output) Write(data []byte) (int, error) {
	if o.isStderr {
		o.replies.send(reply{Stderr: data})
	} else {
		o.replies.send(reply{Stdout: data})
	}
	return len(data), nil
}
