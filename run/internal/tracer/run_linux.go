package tracer

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// gateVariable marks the copy of the launcher that becomes the service, and holds the descriptor
// of a socket to the launcher. Go cannot install a filter between fork and exec.
const gateVariable = "PESTLE_TRACE_GATE"

const traceOptions = unix.PTRACE_O_EXITKILL | unix.PTRACE_O_TRACESECCOMP | unix.PTRACE_O_TRACESYSGOOD |
	unix.PTRACE_O_TRACECLONE | unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACEVFORK | unix.PTRACE_O_TRACEEXEC

// Run runs the service, and ends this process with the service's exit code or signal. It returns
// only if the service could not be started. It starts this program again with the same arguments,
// which must lead to the same call. A ctx that is done at the start stands for an early SIGTERM.
func Run(ctx context.Context, o Options) error {
	runtime.LockOSThread() // a tracer, a tracee and a filter are each one thread
	if fd, err := strconv.Atoi(os.Getenv(gateVariable)); err == nil {
		return becomeService(fd, o.Args)
	}
	user := os.Getuid()
	return launch(o, func(l *link) error {
		if os.Getuid() != user { // the change has cleared the signal with which the harness started this process
			_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0) // it fails only for an invalid signal
		}
		return trace(ctx, l)
	})
}

// becomeService waits until this thread is traced, installs the filter and executes the service.
func becomeService(fd int, args []string) error {
	unix.CloseOnExec(fd)
	gate := os.NewFile(uintptr(fd), "gate")
	err := errors.Join(os.Unsetenv(gateVariable), binary.Write(gate, binary.NativeEndian, int32(unix.Gettid())))
	if err == nil {
		_, err = gate.Read(make([]byte, 1))
	}
	if err == nil {
		err = installFilter()
	}
	if err != nil {
		fmt.Fprint(gate, err)
		os.Exit(1)
	}
	return execute(args)
}

// trace starts the service and follows it. It returns only if the service has not run.
func trace(ctx context.Context, l *link) error {
	signals := catchSignals()
	if ctx.Err() != nil {
		dieBy(unix.SIGTERM)
	}
	pid, gate, err := startCopy()
	if err != nil {
		return fmt.Errorf("the launcher cannot start a copy of itself: %w", err)
	}
	defer gate.Close()
	if err = seize(gate); err != nil {
		_ = unix.Kill(pid, unix.SIGKILL) // err says what went wrong
		_, _ = unix.Wait4(pid, nil, 0, nil)
		return fmt.Errorf("ptrace is not allowed (%w); check kernel.yama.ptrace_scope, the container's seccomp profile, and that no debugger is attached", err)
	}
	t := newTracer(l, pid, signals)
	status := t.follow()
	if !t.started {
		if why, _ := io.ReadAll(gate); len(why) > 0 {
			return errors.New(string(why))
		}
	}
	if status.Signaled() {
		dieBy(status.Signal())
	}
	syscall.Exit(status.ExitStatus())
	return nil
}

// startCopy starts the process that becomes the service.
func startCopy() (pid int, gate *os.File, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return 0, nil, err
	}
	unix.CloseOnExec(ends[0])
	pid, err = syscall.ForkExec("/proc/self/exe", os.Args, &syscall.ProcAttr{
		Env:   append(os.Environ(), gateVariable+"="+strconv.Itoa(ends[1])),
		Files: []uintptr{0, 1, 2},
		Sys:   &syscall.SysProcAttr{Setpgid: true},
	})
	_ = unix.Close(ends[1]) // nothing was written to it
	return pid, os.NewFile(uintptr(ends[0]), "gate"), err
}

// seize attaches to the thread that waits at the gate, and lets it go on.
func seize(gate *os.File) error {
	var tid int32
	if err := binary.Read(gate, binary.NativeEndian, &tid); err != nil {
		return err
	}
	if err := ptrace(unix.PTRACE_SEIZE, int(tid), traceOptions); err != nil {
		return err
	}
	_, err := gate.Write([]byte{1})
	return err
}

func ptrace(request, tid int, data uintptr) error {
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(tid), 0, data, 0, 0); errno != 0 {
		return errno
	}
	return nil
}
