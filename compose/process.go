package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"pestle/internal/logtail"
	"pestle/internal/runclock"
	"pestle/internal/secret"
	"pestle/internal/wait"
	"pestle/run/driver"
)

const (
	callWithin    = time.Minute // timeout for one call to the engine
	commandWithin = time.Second // timeout for writing a command to a client's standard input
)

// process is one process of the run. It is the first process of a container that is reused at each restart,
// or it runs under a supervisor in a container that keeps running.
type process struct {
	engine *Engine
	name   string // process name, as in the plan
	id     string // container id; "" with a supervision
	log    string // path of the log file
	pipe   string // path of the named pipe that is its standard input, or "" for the engine's stream

	supervision *supervision // nil if it is the first process of its container

	logStart  atomic.Int64  // the size of the log at the latest start
	startedAt atomic.Int64  // the time of the latest start, in Unix ns
	terminal  bool          // the container has a TTY, whose output is one plain stream
	powerless atomic.Bool   // its output is dropped, because a child may outlive its disk by a moment
	unfrozen  atomic.Bool   // it was to be paused, which the engine cannot do
	secrets   *secret.Hider // hidden in the log; may be nil
	// freezing keeps a pause from meeting the start of a further program, which can hang the container.
	freezing  sync.RWMutex
	frozen    atomic.Bool // the container is paused
	residence residence
	env       atomic.Pointer[[]string] // the variables of the container; nil until a further program needs them

	mu          sync.Mutex
	incarnation int           // number of times the process has been started
	up          chan struct{} // closed once the latest start has succeeded or failed
	over        bool          // the process has exited since its latest start
	starved     bool          // an out-of-memory fault is being injected into the running process
	terminated  bool          // the running process was sent SIGTERM
	stdin       input         // nil while the process is down
}

// input is the standard input of a process.
type input interface {
	io.WriteCloser
	SetWriteDeadline(time.Time) error
}

// start runs a preparation callback and then starts the process, both in the background. It
// calls the exit callback when the process ends. The returned channel is closed once the
// process has started or failed to start.
func (p *process) start(ctx context.Context, first func(context.Context) error, exit func(driver.Exit)) <-chan struct{} {
	p.mu.Lock()
	p.incarnation++
	p.powerless.Store(false)
	p.frozen.Store(false)
	number, up := p.incarnation, make(chan struct{})
	p.up, p.over, p.starved, p.terminated = up, false, false, false
	p.mu.Unlock()
	go func() {
		var end driver.Exit
		if err := first(ctx); err != nil {
			close(up)
			end.Err = fmt.Errorf("start %s: %w", p.name, err)
		} else {
			defer runclock.Expect(p.name)()
			end = p.runIncarnation(ctx, up)
		}
		end.Process, end.Life = p.name, number
		p.mu.Lock()
		p.over = true
		p.mu.Unlock()
		exit(end)
	}()
	return up
}

// startTime returns when the container last started.
func (p *process) startTime() time.Time { return time.Unix(0, p.startedAt.Load()) }

// life returns how often the process has been started.
func (p *process) life() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.incarnation
}

// isDown reports whether the process is neither running nor starting.
func (p *process) isDown() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.incarnation == 0 || p.over
}

// runIncarnation starts the process, copies its output to the log and waits for it to exit.
func (p *process) runIncarnation(ctx context.Context, up chan struct{}) driver.Exit {
	release := runclock.Hold()
	begun := sync.OnceFunc(func() {
		close(up)
		release()
	})
	defer begun()
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return driver.Exit{Err: fmt.Errorf("start %s: open its log: %w", p.name, err)}
	}
	defer log.Close()
	if p.supervision != nil {
		return p.runSupervised(ctx, log, begun)
	}
	return p.runContainer(ctx, log, begun)
}

// noteStart records that the process has just started, and returns the size of its log until then.
func (p *process) noteStart(log *os.File) (logged int64) {
	p.startedAt.Store(time.Now().UnixNano())
	logged, _ = log.Seek(0, io.SeekEnd)
	p.logStart.Store(logged)
	return logged
}

// runContainer runs the process's container to its end. It calls begun once that has started.
func (p *process) runContainer(ctx context.Context, log *os.File, begun func()) driver.Exit {
	// Attach and register for the exit before starting the container, so that neither the
	// first output nor an immediate exit is missed.
	stream, err := p.engine.attach(ctx, p.id)
	if err != nil {
		return driver.Exit{Err: fmt.Errorf("start %s: attach to its container: %w", p.name, err)}
	}
	defer stream.Close()
	var stdin input = stream.Conn
	if p.pipe != "" {
		stdin, err = createPipe(p.pipe)
		if err != nil {
			return driver.Exit{Err: fmt.Errorf("start %s: %w", p.name, err)}
		}
		defer stdin.Close()
	}
	ended, failed := p.engine.api.ContainerWait(ctx, p.id, container.WaitConditionNextExit)
	if err := p.engine.start(ctx, p.id); err != nil {
		return driver.Exit{Err: fmt.Errorf("start %s: %w", p.name, err)}
	}
	logged := p.noteStart(log)
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		p.copyOutput(log, stream.Reader)
	}()
	p.setInput(stdin)
	begun()
	defer p.setInput(nil)

	select {
	case end := <-ended:
		if end.Error != nil {
			return driver.Exit{Err: fmt.Errorf("wait for %s: %s", p.name, end.Error.Message)}
		}
		select {
		case <-copied:
		case <-time.After(callWithin):
			return driver.Exit{Err: fmt.Errorf("wait for %s: its output is still open %v after it exited", p.name, callWithin)}
		}
		if err := logtail.TracerError(p.log, logged, int(end.StatusCode)); err != nil {
			return driver.Exit{Err: fmt.Errorf("the container of %s has ended, because %w", p.name, err)}
		}
		size, _ := log.Seek(0, io.SeekEnd)
		return p.exit(ctx, int(end.StatusCode), size == logged)
	case err := <-failed:
		return driver.Exit{Err: fmt.Errorf("wait for %s: %w", p.name, err)}
	}
}

// copyOutput returns when the process exits or the engine's connection closes. It ignores errors,
// because the log is only for people.
func (p *process) copyOutput(log io.Writer, output io.Reader) {
	log = mutedWriter{log, &p.powerless}
	stdout, stderr := p.secrets.Writer(log), p.secrets.Writer(log)
	if p.terminal {
		_, _ = io.Copy(stdout, output)
	} else {
		_, _ = stdcopy.StdCopy(stdout, stderr, output)
	}
	_, _ = stdout.Flush(), stderr.Flush()
}

// mutedWriter drops what is written while muted is set.
type mutedWriter struct {
	to    io.Writer
	muted *atomic.Bool
}

func (w mutedWriter) Write(data []byte) (int, error) {
	if w.muted.Load() {
		return len(data), nil
	}
	return w.to.Write(data)
}

// exit describes how the process ended, from its exit code and Docker's out-of-memory flag.
func (p *process) exit(ctx context.Context, code int, silent bool) driver.Exit {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	seen, err := p.engine.api.ContainerInspect(ctx, p.id)
	if err != nil {
		return driver.Exit{Err: fmt.Errorf("read the exit status of %s: %w", p.name, err)}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	// A Go program that has no handler for SIGTERM yet sends itself that signal. A container's first
	// process survives this, and exits with 2 without a word.
	if code == 2 && silent && p.terminated {
		code = 128 + int(syscall.SIGTERM)
	}
	return exitOf(code, seen.State.OOMKilled || p.starved)
}

// expectOOM records that a SIGKILL from now on means out of memory. It returns false if the
// process has already exited.
func (p *process) expectOOM() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.starved = !p.over
	return p.starved
}

// exitOf interprets a container's exit code. A code of 128+n means signal n.
func exitOf(code int, outOfMemory bool) driver.Exit {
	end := driver.Exit{Code: code, How: fmt.Sprintf("exit status %d", code)}
	if code > 128 && code < 128+65 {
		end.Signal = syscall.Signal(code - 128)
		end.How = "signal: " + end.Signal.String()
	}
	if outOfMemory && end.Signal == syscall.SIGKILL {
		end.How = "out of memory, " + end.How
	}
	return end
}

// signal waits until the process has started and sends it a signal.
func (p *process) signal(ctx context.Context, s syscall.Signal) error {
	if err := p.await(ctx); err != nil {
		return fmt.Errorf("send %v to %s: %w", s, p.name, err)
	}
	defer runclock.Hold()()
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	p.mu.Lock()
	p.terminated = p.terminated || s == syscall.SIGTERM
	p.mu.Unlock()
	if err := p.send(ctx, s); err != nil {
		return fmt.Errorf("send %v to %s: %w", s, p.name, err)
	}
	return nil
}

// send sends a signal at once. It returns os.ErrProcessDone if the process is not running.
func (p *process) send(ctx context.Context, s syscall.Signal) error {
	if p.supervision != nil {
		return p.supervision.signal(ctx, s)
	}
	err := p.engine.api.ContainerKill(ctx, p.id, fmt.Sprint(int(s)))
	if errdefs.IsConflict(err) {
		return os.ErrProcessDone
	}
	return err
}

// await waits until the latest start of the process has succeeded or failed.
func (p *process) await(ctx context.Context) error {
	p.mu.Lock()
	up := p.up
	p.mu.Unlock()
	if up == nil {
		return errors.New("the process was never started")
	}
	select {
	case <-up:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// sendCommand writes one control command to the container's standard input.
func (p *process) sendCommand(ctx context.Context, line string) error {
	if err := p.await(ctx); err != nil {
		return fmt.Errorf("send the command %q to %s: %w", line, p.name, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stdin == nil {
		return fmt.Errorf("send the command %q to %s: the process is not running", line, p.name)
	}
	err := p.stdin.SetWriteDeadline(time.Now().Add(commandWithin))
	if err == nil {
		_, err = io.WriteString(p.stdin, line+"\n")
	}
	if err != nil {
		return fmt.Errorf("send the command %q to %s: %w", line, p.name, err)
	}
	return nil
}

func (p *process) setInput(stdin input) {
	p.mu.Lock()
	p.stdin = stdin
	p.mu.Unlock()
}

// attach connects to a container's standard streams. Closing the connection closes the
// container's standard input but does not stop the container.
func (e *Engine) attach(ctx context.Context, id string) (types.HijackedResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	for {
		streams, err := e.api.ContainerAttach(ctx, id, container.AttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
		// Podman reports an exit before it has cleaned up after it, and refuses to attach until then.
		if err == nil || !e.podman || !wait.Sleep(ctx, checkEvery) {
			return streams, err
		}
	}
}

func (e *Engine) start(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	return e.api.ContainerStart(ctx, id, container.StartOptions{})
}
