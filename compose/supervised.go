package compose

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"

	"pestle/compose/internal/supervisor"
	"pestle/run/driver"
	"pestle/systems"
)

// This file runs a process under a supervisor, instead of in a container of its own. Package placement
// says which processes run like that.

// supervisorCommand is the command of a supervisor's container, after Pestle's program.
var supervisorCommand = []string{InsideCommand, supervisorTask}

// serveSupervisor is the first process of such a container, or a resident one in any other. It ends with its input.
func serveSupervisor() error {
	session, err := yamux.Server(duplex{os.Stdin, os.Stdout}, tunnelConfig())
	if err == nil {
		supervisor.Serve(session)
	}
	return err
}

// startLocalSupervisor returns a session with a supervisor inside this process.
func startLocalSupervisor() (*yamux.Session, error) {
	near, far := net.Pipe()
	served, err := yamux.Server(far, tunnelConfig())
	if err != nil {
		return nil, err
	}
	go supervisor.Serve(served)
	return yamux.Client(near, tunnelConfig())
}

// sharesFor returns the CPU weight of a container with several processes. On a busy machine, they then get as
// much time as in a container each. It returns 0, which is the engine's default, if no weight is needed or possible.
func (e *Engine) sharesFor(processes int) int64 {
	const ofOneContainer = 1024
	if processes <= 1 || !e.info.CPUShares || e.cannotFreeze() != "" {
		return 0
	}
	return ofOneContainer * int64(processes)
}

// supervision is a command, and the supervisor that runs it.
type supervision struct {
	session *yamux.Session
	command supervisor.Command
	pid     atomic.Int64 // of its latest start
}

// supervise returns how a supervisor runs a process of the run.
func (o *runObjects) supervise(session *yamux.Session, c systems.Command) *supervision {
	return &supervision{session: session, command: supervisor.Command{Args: c.Args, Env: c.Env, Dir: runPath, User: o.credential()}}
}

// credential returns the user of the run's processes, or nil if that is root.
func (o *runObjects) credential() *syscall.Credential {
	var c syscall.Credential
	if _, err := fmt.Sscanf(o.user, "%d:%d", &c.Uid, &c.Gid); err != nil || c.Uid == 0 {
		return nil
	}
	return &c
}

// open returns a connection for one request. It ends with ctx, or with the returned function.
func (s *supervision) open(ctx context.Context) (conn net.Conn, end func(), err error) {
	conn, err = s.session.Open()
	if err != nil {
		return nil, nil, fmt.Errorf("its container has stopped: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) }) // the read reports it
	return conn, func() {
		stop()
		conn.Close()
	}, nil
}

func (s *supervision) signal(ctx context.Context, signal syscall.Signal) error {
	conn, end, err := s.open(ctx)
	if err != nil {
		return err
	}
	defer end()
	return supervisor.Signal(conn, int(s.pid.Load()), signal)
}

// meter returns zeros if the process is down.
func (s *supervision) meter(ctx context.Context) (ran, waited time.Duration) {
	conn, end, err := s.open(ctx)
	if err != nil {
		return 0, 0
	}
	defer end()
	ran, waited, _ = supervisor.Meter(conn, int(s.pid.Load()))
	return ran, waited
}

// runSupervised is runContainer for a process under a supervisor.
func (p *process) runSupervised(ctx context.Context, log *os.File, begun func()) driver.Exit {
	conn, end, err := p.supervision.open(ctx)
	if err != nil {
		return driver.Exit{Err: fmt.Errorf("start %s: %w", p.name, err)}
	}
	defer end()
	program, err := supervisor.Start(conn, p.supervision.command)
	if err != nil {
		return driver.Exit{Err: fmt.Errorf("start %s: %w", p.name, err)}
	}
	p.supervision.pid.Store(int64(program.PID))
	p.noteStart(log)
	p.setInput(conn)
	defer p.setInput(nil)
	begun()
	stdout, stderr := p.secrets.Writer(log), p.secrets.Writer(log)
	status, err := program.Wait(stdout, stderr)
	_, _ = stdout.Flush(), stderr.Flush() // the log is only for people
	if err != nil {
		return driver.Exit{Err: fmt.Errorf("wait for %s: its container has stopped: %w", p.name, cmp.Or(ctx.Err(), err))}
	}
	return exitOf(status, false)
}

// startSupervisedAgent starts the agent of a pod under the pod's supervisor, and returns the agent's streams.
func (p *pod) startSupervisedAgent(ctx context.Context, args []string) (io.ReadWriter, error) {
	conn, err := p.supervisor.Open()
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })() // the read reports it
	program, err := supervisor.Start(conn, supervisor.Command{Args: append([]string{programPath}, args...)})
	if err != nil {
		return nil, err
	}
	answers, w := io.Pipe()
	go func() {
		_, err := program.Wait(w, p.log)
		w.CloseWithError(err)
		_ = p.supervisor.Close() // the container ends with its agent, as a plain pod does
	}()
	return struct {
		io.Reader
		io.Writer
	}{answers, conn}, nil
}
