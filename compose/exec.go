package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"pestle/internal/preload"
	"pestle/internal/runclock"
	"pestle/run/driver"
)

// This file runs further programs in a process's container. They are outside the run's clock, so
// time passes normally while the harness waits for one.

// executor is process.exec or process.query.
type executor func(p *process, ctx context.Context, o container.ExecOptions, stdout, stderr io.Writer) error

// beginExec starts a program in the container, and returns its id and its streams.
func (p *process) beginExec(ctx context.Context, o container.ExecOptions) (id string, streams types.HijackedResponse, err error) {
	defer runclock.Hold()()
	p.freezing.RLock()
	defer p.freezing.RUnlock()
	// A start that is abandoned would still be under way after the lock is released.
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	o.AttachStdout, o.AttachStderr = true, true
	preloads, err := p.preloadsFor(ctx, o.Cmd)
	if err != nil {
		return "", streams, err
	}
	o.Env = append(preloads, o.Env...)
	made, err := p.engine.api.ContainerExecCreate(ctx, p.id, o)
	if err != nil {
		return "", streams, err
	}
	if streams, err = p.engine.api.ContainerExecAttach(ctx, made.ID, container.ExecAttachOptions{}); err != nil {
		return "", streams, err
	}
	// Podman itself keeps a pause from meeting the start, and forgets the pid of a program that has ended.
	for ; !p.isDown() && !p.engine.podman; time.Sleep(2 * pollEvery) {
		if seen, err := p.engine.api.ContainerExecInspect(ctx, made.ID); err != nil || seen.Pid != 0 || seen.ExitCode != 0 {
			break
		}
	}
	return made.ID, streams, nil
}

// preloadsFor returns the variables with which a command gets the libraries that the container preloads,
// or else does not get them because it is Pestle's program.
func (p *process) preloadsFor(ctx context.Context, command []string) ([]string, error) {
	if p.env.Load() == nil {
		seen, err := p.engine.api.ContainerInspect(ctx, p.id)
		if err != nil {
			return nil, err
		}
		p.env.Store(&seen.Config.Env)
	}
	if len(command) > 0 && command[0] == programPath {
		return preload.Hide(*p.env.Load()), nil
	}
	return preload.Restore(*p.env.Load()), nil
}

// exec runs a program in the container to its end. The engine cannot end such a program, so it
// outlives ctx.
func (p *process) exec(ctx context.Context, o container.ExecOptions, stdout, stderr io.Writer) error {
	defer runclock.Hold()()
	id, streams, err := p.beginExec(ctx, o)
	if err != nil {
		return err
	}
	defer streams.Close()
	defer context.AfterFunc(ctx, func() { _ = streams.Conn.SetReadDeadline(time.Now()) })() // the read reports it
	if _, err := stdcopy.StdCopy(stdout, stderr, streams.Reader); err != nil {
		return err
	}
	for ; ; time.Sleep(pollEvery) {
		switch seen, err := p.engine.api.ContainerExecInspect(ctx, id); {
		case err != nil:
			return err
		case seen.Running:
		case seen.ExitCode != 0:
			return errors.New(exitOf(seen.ExitCode, false).How)
		case seen.Pid == 0 && !p.engine.podman:
			return errors.New("its container is not running")
		default:
			return nil
		}
	}
}

// cannotFreeze returns a clause that says why the engine cannot pause a container, or "" if it can.
func (e *Engine) cannotFreeze() string {
	rootlessOnV1 := e.hasSecurityOption("rootless") && e.info.CgroupVersion == "1"
	if e.info.CgroupDriver == "none" || rootlessOnV1 {
		return "the engine has no control groups, so it cannot pause the services of a Compose project"
	}
	return ""
}

// isBusy reports whether an error says that a process stayed in a system call for too long to be frozen, as
// it may on the FUSE file system. The container then keeps running.
func isBusy(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "unable to freeze") || strings.Contains(err.Error(), "waiting for the cgroup to freeze"))
}

// freeze pauses or resumes all processes of the container. A signal would reach only the first.
func (p *process) freeze(ctx context.Context, frozen bool) error {
	for began := time.Now(); ; {
		err := p.freezeOnce(ctx, frozen)
		if !isBusy(err) || time.Since(began) > callWithin {
			return err
		}
	}
}

// freezeIfAble pauses the container, unless one of its processes is busy.
func (p *process) freezeIfAble(ctx context.Context) error {
	if err := p.freezeOnce(ctx, true); !isBusy(err) {
		return err
	}
	return nil
}

func (p *process) freezeOnce(ctx context.Context, frozen bool) error {
	if why := p.engine.cannotFreeze(); why != "" {
		p.unfrozen.Store(true)
		return fmt.Errorf("%w: %s", driver.ErrNoEffect, why)
	}
	if err := p.await(ctx); err != nil {
		return err
	}
	defer runclock.Hold()()
	p.freezing.Lock()
	defer p.freezing.Unlock()
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	change := p.engine.api.ContainerUnpause
	if frozen {
		change = p.engine.api.ContainerPause
	}
	p.frozen.Store(frozen)
	err := change(ctx, p.id)
	if err == nil {
		return nil
	}
	switch seen, unseen := p.engine.api.ContainerInspect(ctx, p.id); {
	case strings.Contains(err.Error(), "not running"), unseen == nil && !seen.State.Running:
		return os.ErrProcessDone
	case unseen == nil && seen.State.Paused == frozen:
		return nil
	case !isBusy(err) && p.endsSoon(ctx):
		return os.ErrProcessDone
	}
	return fmt.Errorf("pause or resume %s: %w", p.name, err)
}

// endsSoon reports whether the container stops within a few seconds. The engine learns of an exit later than
// its runtime, so it may still call a container running that the runtime has refused to pause.
func (p *process) endsSoon(ctx context.Context) bool {
	const within = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	ended, failed := p.engine.api.ContainerWait(ctx, p.id, container.WaitConditionNotRunning)
	select {
	case <-ended:
		return true
	case <-failed:
		return false
	}
}

// standardOutput returns the standard output in the streams of a container or a program, and drops the rest.
func standardOutput(streams types.HijackedResponse) io.Reader {
	output, w := io.Pipe()
	go func() {
		_, err := stdcopy.StdCopy(w, io.Discard, streams.Reader)
		w.CloseWithError(err)
	}()
	return output
}
