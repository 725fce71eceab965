package tracer

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/seccomp"
	"pestle/faults/tracer/internal/wake"
	"pestle/internal/runclock"
)

// gateVariable marks the copy of the launcher that becomes the program, and holds the descriptor
// of a socket to the launcher. Go cannot install a filter between fork and exec.
const gateVariable = "PESTLE_TRACE_GATE"

// The bits of the byte that opens the gate. They say which filters the program gets.
const serviceFilter, clockFilter, fileTimeFilter, fileFilter, syncFilter = 1, 2, 4, 8, 16

const traceOptions = unix.PTRACE_O_EXITKILL | unix.PTRACE_O_TRACESECCOMP | unix.PTRACE_O_TRACESYSGOOD |
	unix.PTRACE_O_TRACECLONE | unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACEVFORK | unix.PTRACE_O_TRACEEXEC

// Run runs the program, and ends this process with the program's exit code or signal. It returns
// only if the program could not be started. It starts this program again with the same arguments,
// which must lead to the same call. A ctx that is done at the start stands for an early SIGTERM.
func Run(ctx context.Context, o Options) error {
	runtime.LockOSThread() // a tracer, a tracee and a filter are each one thread
	if fd, err := strconv.Atoi(os.Getenv(gateVariable)); err == nil {
		return passGate(fd, o)
	}
	if runclock.Active() {
		return joinOwnTracer(ctx, o)
	}
	harness := dialHarness(o)
	if err := becomeUser(); err != nil {
		return err
	}
	why := trace(ctx, o, harness)
	declineClock(o, why)
	if err := dropBorrowed(o); err != nil {
		return err
	}
	return runUntraced(o, harness, why)
}

// becomeUser carries out AsUser.
func becomeUser() error {
	user := os.Getuid()
	err := changeUser()
	if os.Getuid() != user { // the change has cleared the signal with which the harness started this process
		_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0) // it fails only for an invalid signal
	}
	return err
}

// joinOwnTracer replaces a launcher that is on a clock with the program.
func joinOwnTracer(ctx context.Context, o Options) error {
	if ctx.Err() != nil {
		dieBy(unix.SIGTERM)
	}
	description, _ := json.Marshal(Options{Dir: o.Dir, Instance: o.Instance, Service: o.Service}) // it has only strings
	filters := byte(fileTimeFilter)
	if !o.ClockOnly && runclock.Watch(description) {
		filters |= serviceFilter
	}
	if err := errors.Join(becomeUser(), installFilters(filters)); err != nil {
		return err
	}
	return execute(o.Args)
}

// installFilters installs one filter with the rules that the bits select.
func installFilters(filters byte) error {
	var rules []seccomp.Rule
	if filters&serviceFilter != 0 {
		rules = append(rules, serviceRules()...)
	}
	if filters&fileFilter != 0 {
		rules = append(rules, fileRules()...)
	}
	if filters&syncFilter != 0 {
		rules = append(rules, seccomp.Rule{Call: unix.SYS_SYNC}, seccomp.Rule{Call: unix.SYS_SYNCFS})
	}
	if filters&clockFilter != 0 {
		rules = append(rules, clockRules()...)
	}
	if filters&fileTimeFilter != 0 {
		rules = append(rules, fileTimeRules()...)
	}
	return seccomp.Install(rules)
}

// passGate waits until this thread is traced, installs the filters and executes the program.
func passGate(fd int, o Options) error {
	unix.CloseOnExec(fd)
	gate := os.NewFile(uintptr(fd), "gate")
	skipPIDsBelow(firstChildPID)
	var filters byte
	err := errors.Join(os.Unsetenv(gateVariable), binary.Write(gate, binary.NativeEndian, int32(unix.Gettid())))
	if err == nil {
		err = binary.Read(gate, binary.NativeEndian, &filters)
	}
	if err == nil {
		err = errors.Join(installFilters(filters), dropBorrowed(o))
	}
	if err != nil {
		fmt.Fprint(gate, err)
		os.Exit(1)
	}
	return execute(o.Args)
}

// trace starts the program and follows it. It returns only if the program has not run, and then
// has not used the connection to the harness, which may be nil.
func trace(ctx context.Context, o Options, harness *net.UnixConn) error {
	t := &tracer{signals: catchSignals(), tasks: make(chan func(), 1), buffer: make([]byte, maxData)}
	if ctx.Err() != nil {
		dieBy(unix.SIGTERM)
	}
	filters, err := t.prepare(o, harness)
	if err != nil {
		return err
	}
	pid, gate, err := startCopy()
	if err != nil {
		return fmt.Errorf("the launcher cannot start a copy of itself: %w", err)
	}
	defer gate.Close()
	t.root = pid
	t.runsBroker = o.Files != ""
	t.underInit = o.UnderInit
	t.inContainer = os.Getpid() == 1 || o.UnderInit || o.Clock == FollowClock && o.ClockOnly
	t.signalsRoot = t.inContainer || filters&serviceFilter != 0
	if err := seize(gate, filters); err != nil {
		_ = unix.Kill(pid, unix.SIGKILL) // err says what went wrong
		_, _ = unix.Wait4(pid, nil, 0, nil)
		return fmt.Errorf("ptrace is not allowed (%w); check kernel.yama.ptrace_scope, the container's seccomp profile, and that no debugger is attached", err)
	}
	status := t.follow()
	if !t.started {
		if why, _ := io.ReadAll(gate); len(why) > 0 {
			return errors.New(string(why))
		}
	}
	t.loop.Flush()
	if status.Signaled() {
		dieBy(status.Signal())
	}
	syscall.Exit(status.ExitStatus())
	return nil
}

// prepare opens the tracer's clock, and returns the filters that its program needs. An instance
// whose clock cannot be kept is still traced, in real time.
func (t *tracer) prepare(o Options, harness *net.UnixConn) (filters byte, err error) {
	t.family = newFamily(realTime{})
	t.begin = func() {}
	t.loop, err = wake.NewLoop()
	if err != nil {
		return 0, err
	}
	err = errors.New("there is nothing to trace")
	if o.Clock != RealTime {
		var kept clock
		kept, err = openClock(o, t.loop)
		if err == nil {
			t.clock = kept
			filters |= clockFilter
		} else if harness != nil {
			declineClock(o, err)
		}
	}
	if filters != 0 && o.Clock == FollowClock {
		filters |= fileTimeFilter
	}
	if harness != nil {
		filters |= o.callFilter()
		t.begin = func() { t.watchRoot(o, harness) }
	}
	if filters == 0 {
		return 0, err
	}
	return filters, nil
}

// callFilter returns the filter for the calls that the harness is told about.
func (o Options) callFilter() byte {
	switch {
	case o.OnlySyncs:
		return syncFilter
	case o.Files != "":
		return fileFilter
	}
	return serviceFilter
}

// watchRoot reports the calls of a program that has just been executed.
func (t *tracer) watchRoot(o Options, harness *net.UnixConn) {
	root := t.processes[t.root]
	if err := t.watch(root, Hello{Instance: o.Instance, Service: o.Service}, harness); err != nil {
		fmt.Fprintf(os.Stderr, "pestle: %s is not traced: %v\n", o.Instance, err)
		return
	}
	if o.Files != "" {
		root.service.calls = fileCalls
		root.service.data = newDataDirectory(o.Files)
	}
	root.service.started = true
}

// startCopy starts the process that becomes the program.
func startCopy() (pid int, gate *os.File, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return 0, nil, err
	}
	unix.CloseOnExec(ends[0])
	skipPIDsBelow(programPID)
	pid, err = syscall.ForkExec("/proc/self/exe", os.Args, &syscall.ProcAttr{
		Env:   append(os.Environ(), gateVariable+"="+strconv.Itoa(ends[1])),
		Files: []uintptr{0, 1, 2},
		Sys:   &syscall.SysProcAttr{Setpgid: true, Foreground: ownsTerminal()},
	})
	_ = unix.Close(ends[1]) // nothing was written to it
	return pid, os.NewFile(uintptr(ends[0]), "gate"), err
}

// ownsTerminal reports whether the launcher is in the foreground of a terminal on its standard
// input. A program in the background would be stopped when it reads there.
func ownsTerminal() bool {
	group, err := unix.IoctlGetUint32(0, unix.TIOCGPGRP)
	return err == nil && int(group) == os.Getpid()
}

// seize attaches to the thread that waits at the gate, and lets it go on.
func seize(gate *os.File, filters byte) error {
	var tid int32
	if err := binary.Read(gate, binary.NativeEndian, &tid); err != nil {
		return err
	}
	if err := ptrace(unix.PTRACE_SEIZE, int(tid), traceOptions); err != nil {
		return err
	}
	_, err := gate.Write([]byte{filters})
	return err
}

func ptrace(request, tid int, data uintptr) error {
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(tid), 0, data, 0, 0); errno != 0 {
		return errno
	}
	return nil
}
