package resident

import (
	"context"
	"encoding/gob"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"

	"pestle/faults/proctree"
	"pestle/internal/preload"
	"pestle/internal/processgroup"
)

// signalled is added to the number of a signal, to give the exit status of a program that it has ended.
const signalled = 128

type server struct {
	metering sync.Mutex
	meter    proctree.Meter
}

// Serve answers requests, several at a time, until the listener fails.
func Serve(l net.Listener) {
	var s server
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go s.answer(conn)
	}
}

func (s *server) answer(conn net.Conn) {
	defer conn.Close()
	var r request
	if err := gob.NewDecoder(conn).Decode(&r); err != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, conn) // until the client closes it
		cancel()
	}()
	replies := gob.NewEncoder(conn)
	var last reply
	if r.Meter {
		s.metering.Lock()
		last.Ran, last.Waited = s.meter.Read(1)
		s.metering.Unlock()
	} else {
		last = run(ctx, r.Command, replies)
	}
	_ = replies.Encode(last) // the client may have given up
}

// run sends the output of a command, and returns the last reply.
func run(ctx context.Context, c Command, replies *gob.Encoder) reply {
	setsPath := slices.ContainsFunc(c.Env, func(pair string) bool { return strings.HasPrefix(pair, "PATH=") })
	if setsPath || len(c.Args) == 0 { // with another PATH, the program would be sought on the server's own
		return reply{NotStarted: true}
	}
	stdout, err := startRelay(output{replies: replies})
	if err != nil {
		return reply{NotStarted: true}
	}
	defer stdout.finish()
	program, err := processgroup.Start(ctx, processgroup.Command{
		Args: c.Args, Env: append(preload.Additions(c.Args[0]), c.Env...), Scope: processgroup.Detached,
		Stdout: stdout.input, Stderr: output{replies: replies, isStderr: true},
	})
	if err != nil {
		return reply{NotStarted: true}
	}
	<-program.Exited()
	if status, ok := program.State().Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return reply{Ended: true, Status: signalled + int(status.Signal())}
	}
	return reply{Ended: true, Status: program.State().ExitCode()}
}

// output sends each write as a reply.
type output struct {
	replies  *gob.Encoder
	isStderr bool
}

func (o output) Write(data []byte) (int, error) {
	if o.isStderr {
		return len(data), o.replies.Encode(reply{Stderr: data})
	}
	return len(data), o.replies.Encode(reply{Stdout: data})
}
