// Package fileops is the harness's side of the tracer for a broker's files. It holds a broker before
// each operation in its data directory, and lets the caller decide what becomes of the call. It needs
// no privilege, and knows nothing of plans or histories.
//
//	w, err := fileops.Listen(runDir, func(c fileops.Call) fileops.Answer {
//		return fileops.Proceed // the broker's file operations wait until this function returns
//	})
//	defer w.Close()
//	command = fileops.Traced(command, pestle, runDir, "broker-1")
//
// # What counts as synced
//
// A write is durable after fsync, fdatasync, msync with MS_SYNC, syncfs or sync. One with O_SYNC,
// O_DSYNC, RWF_SYNC or RWF_DSYNC, or to a file with chattr +S, saves only its own pages. O_DIRECT and
// sync_file_range make nothing durable.
//
// Where [Unsynced] is unsure, it keeps all earlier writes to a file: after the file is shortened or
// mapped, after an msync of any part of it, and after any io_submit. A sweep misses a defect that needs
// the loss of those writes.
package fileops

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"pestle/faults/tracer"
	"pestle/internal/filepoint"
	"pestle/internal/rundir"
	"pestle/systems"
)

// Call is a file operation that a broker is about to make.
type Call struct {
	Broker string
	Op     filepoint.Op
	Path   string // relative to the broker's data directory

	SyncsFileSystem bool // the call is sync or syncfs

	event tracer.Event
}

// OnMessages reports whether the file holds the workload's messages, has held them, or is about to.
func (c Call) OnMessages() bool { return c.event.OnMessages }

// Name returns the text by which a filepoint.Trigger selects the call.
func (c Call) Name() string {
	if c.OnMessages() {
		return filepoint.MessageCallName(c.Op, c.Path)
	}
	return filepoint.CallName(c.Op, c.Path)
}

// Answer says what becomes of a Call.
type Answer struct {
	verb  tracer.Verb
	errno syscall.Errno
}

// Proceed lets the call happen.
var Proceed = Answer{verb: tracer.Resume}

// Hold keeps the call from ever happening. The caller must kill the broker.
var Hold = Answer{}

// Evidence says what an answer that impairs a call has done to it.
func (a Answer) Evidence() string {
	if a.verb == tracer.Shorten {
		return "the call wrote half of its data"
	}
	return "the call failed (" + a.errno.Error() + ")"
}

// Traced returns a broker's command under a tracer that reports to the Watcher of a run directory.
func Traced(c systems.Command, pestle, runDir, broker string) systems.Command {
	return underTracer(c, pestle, runDir, broker)
}

// TracedSyncs is like Traced, but the broker is held only before sync and syncfs.
func TracedSyncs(c systems.Command, pestle, runDir, broker string) systems.Command {
	return underTracer(c, pestle, runDir, broker, "--only-syncs")
}

func underTracer(c systems.Command, pestle, runDir, broker string, flags ...string) systems.Command {
	launcher := []string{pestle, "workload", "trace", "--dir", socketDir(runDir), "--instance", broker, "--files", rundir.Data(runDir, broker)}
	c.Args = slices.Concat(launcher, flags, []string{"--"}, c.Args)
	if c.User != nil { // the tracer changes the user itself
		c.Env = append([]string{tracer.AsUser(*c.User)}, c.Env...)
		c.User = nil
	}
	return c
}

// socketDir differs from the directory of the socket for a service's tracers.
func socketDir(runDir string) string { return filepath.Join(runDir, rundir.StateDir) }

// Watcher answers the tracers of a run's brokers.
type Watcher struct {
	socket  string
	decide  func(Call) Answer
	stop    context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex
	untraced error
	mode     tracer.Verb // see Follow
	tracers  map[net.Conn]bool
}

// Listen starts a Watcher. decide gets the calls of one start of a broker in order, and those of different
// brokers concurrently.
func Listen(runDir string, decide func(Call) Answer) (*Watcher, error) {
	dir := socketDir(runDir)
	listener, err := tracer.Listen(dir)
	if err != nil {
		return nil, fmt.Errorf("create the socket for tracing in %s: %w; use a directory on a local file system", dir, err)
	}
	ctx, stop := context.WithCancel(context.Background())
	context.AfterFunc(ctx, func() { _ = listener.Close() }) // it has no data
	w := &Watcher{socket: filepath.Join(dir, tracer.SocketName), decide: decide, stop: stop, mode: tracer.Ask, tracers: map[net.Conn]bool{}}
	w.running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			w.running.Go(func() { w.serve(ctx, conn) })
		}
	})
	return w, nil
}

// serve answers one tracer until it is gone.
func (w *Watcher) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	events := gob.NewDecoder(conn)
	var hello tracer.Hello
	defer w.forget(conn)
	err := errors.Join(w.greet(conn), events.Decode(&hello))
	for err == nil {
		var e tracer.Event
		err = events.Decode(&e)
		switch e.Op {
		case tracer.Untraced:
			w.mu.Lock()
			w.untraced = fmt.Errorf("the file operations of %s cannot be traced: %s", hello.Instance, e.Data)
			w.mu.Unlock()
		case tracer.FileCall:
			answer := w.decide(Call{Broker: hello.Instance, Op: e.FileOp, Path: e.Target, SyncsFileSystem: e.SyncsFileSystem, event: e})
			if answer != Hold {
				_, err = conn.Write(tracer.Order{Verb: answer.verb, TID: e.TID, Errno: int(answer.errno)}.Encode())
			}
		}
	}
}

func (w *Watcher) greet(conn net.Conn) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.tracers[conn] = true
	_, err := conn.Write(tracer.Order{Verb: w.mode}.Encode())
	return err
}

func (w *Watcher) forget(conn net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.tracers, conn)
}

// Interest says which calls the tracers report. Each report holds the broker up, and a start may have
// hundreds of thousands of reads.
type Interest tracer.Verb

// A new Watcher has AllCalls.
const (
	NoCalls     = Interest(tracer.Report)
	ExceptReads = Interest(tracer.AskUnlessReading)
	AllCalls    = Interest(tracer.Ask)
)

// Follow sets the calls that the tracers report. It does not wait until they have learned of it.
func (w *Watcher) Follow(calls Interest) {
	mode := tracer.Verb(calls)
	w.mu.Lock()
	defer w.mu.Unlock()
	if mode == w.mode {
		return
	}
	w.mode = mode
	for conn := range w.tracers {
		_, _ = conn.Write(tracer.Order{Verb: mode}.Encode()) // fails if the broker has exited
	}
}

// Untraced returns an error if a broker runs without being watched.
func (w *Watcher) Untraced() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.untraced
}

// Close waits for the decisions in progress, and removes the socket. The brokers keep running.
func (w *Watcher) Close() error {
	w.stop()
	w.running.Wait()
	return os.Remove(w.socket)
}
