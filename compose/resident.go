package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"
	"github.com/hashicorp/yamux"

	"pestle/compose/internal/supervisor"
	"pestle/internal/runclock"
)

// This file adds a supervisor to a container that has another first process, for the requests that recur.

// residence is the connection to that resident process, which ends with its container.
type residence struct {
	mu        sync.Mutex
	session   *yamux.Session // nil before the first request
	startedAt int64          // process.startedAt when the session began
}

// dialResident opens a connection to the resident process, which it starts if need be.
func (p *process) dialResident(ctx context.Context) (net.Conn, error) {
	r := &p.residence
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.isDown() || p.frozen.Load() {
		return nil, errors.New("its container is not running")
	}
	startedAt := p.startedAt.Load()
	if r.session == nil || r.session.IsClosed() || r.startedAt != startedAt {
		session, err := p.startResident(ctx)
		if err != nil {
			return nil, err
		}
		r.session = session
		r.startedAt = startedAt
	}
	return r.session.Open()
}

// startResident starts the resident process, and waits until it answers.
func (p *process) startResident(ctx context.Context) (*yamux.Session, error) {
	_, streams, err := p.beginExec(ctx, container.ExecOptions{Cmd: []string{programPath, InsideCommand, supervisorTask}, AttachStdin: true})
	if err != nil {
		return nil, err
	}
	output, w := io.Pipe()
	go func() {
		defer streams.Close()
		_, err := stdcopy.StdCopy(w, io.Discard, streams.Reader)
		w.CloseWithError(err)
	}()
	defer context.AfterFunc(ctx, streams.Close)()
	session, err := yamux.Client(duplex{output, streams.Conn}, tunnelConfig())
	if err == nil {
		_, err = session.Ping()
	}
	return session, err
}

// askResident makes one request. The error matches supervisor.ErrNotStarted if it was not sent.
func (p *process) askResident(ctx context.Context, ask func(net.Conn) error) error {
	defer runclock.Hold()()
	conn, err := p.dialResident(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", supervisor.ErrNotStarted, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })() // the read reports it
	return ask(conn)
}

// query is like exec, but quicker for a command that recurs. It uses only the command and the variables
// of o. What the resident process cannot start goes to the engine, which runs it or says why not.
func (p *process) query(ctx context.Context, o container.ExecOptions, stdout, stderr io.Writer) error {
	var status int
	err := p.askResident(ctx, func(conn net.Conn) (err error) {
		status, err = supervisor.Query(conn, supervisor.Command{Args: o.Cmd, Env: o.Env}, stdout, stderr)
		return err
	})
	switch {
	case errors.Is(err, supervisor.ErrNotStarted) && ctx.Err() == nil:
		return p.exec(ctx, o, stdout, stderr)
	case errors.Is(err, io.EOF):
		return errors.New("its container has stopped")
	case err != nil:
		return cmp.Or(ctx.Err(), err)
	case status != 0:
		return errors.New(exitOf(status, false).How)
	}
	return nil
}
