package tracer

import (
	"os"
	"os/signal"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
	"pestle/faults/tracer/internal/wake"
)

// action is the kernel's struct sigaction. Its zero value is the default action.
type action struct{ handler, flags, restorer, mask uint64 }

func sigaction(sig unix.Signal, set, old *action) {
	const maskSize = 8
	// It fails only for SIGKILL, which always has the default action.
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(set)), uintptr(unsafe.Pointer(old)), maskSize, 0, 0)
}

// catchSignals sets up the launcher's signals, and returns those that are meant for the service.
func catchSignals() <-chan os.Signal {
	const restart = 0x10000000 // SA_RESTART
	var interrupting action
	sigaction(wake.Signal, nil, &interrupting)
	interrupting.flags &^= restart
	sigaction(wake.Signal, &interrupting, nil)
	sigaction(unix.SIGCHLD, &action{}, nil) // Go's handler would run at every stop

	signals := make(chan os.Signal, 16)
	signal.Notify(signals, unix.SIGTERM, unix.SIGINT, unix.SIGQUIT, unix.SIGHUP, unix.SIGUSR1, unix.SIGUSR2, unix.SIGWINCH, unix.SIGABRT,
		unix.SIGALRM, unix.SIGPWR)
	const firstRealTime, lastRealTime = 35, 64 // the C libraries reserve the lower ones
	for sig := unix.Signal(firstRealTime); sig <= lastRealTime; sig++ {
		if sig != wake.Signal {
			signal.Notify(signals, sig)
		}
	}
	return signals
}

// forwardSignals passes signals on to the processes that would have got them without a launcher.
func (t *tracer) forwardSignals() {
	for caught := range t.signals {
		sig := caught.(unix.Signal)
		t.interrupt(func() {
			if t.runsBroker || sig == unix.SIGTERM || sig == unix.SIGINT || sig == unix.SIGQUIT {
				t.stop = sig
			}
			target := -t.root
			scriptHasDied := t.processes[t.root] == nil && !t.inContainer
			if t.signalsRoot && !scriptHasDied {
				target = t.root
			}
			tracee.Signal(target, sig)
		})
	}
}

// stopOrphans passes the stop signal on to the process groups that have lost their parent. In a
// container, the first process's own group does not get it, as it would not without a launcher.
func (t *tracer) stopOrphans() {
	sent := map[int]bool{t.root: t.inContainer || !t.signalsRoot}
	for pid, p := range t.processes {
		if group, err := unix.Getpgid(pid); err == nil && t.processes[p.parent] == nil && !sent[group] {
			sent[group] = true
			tracee.Signal(-group, t.stop)
		}
	}
}

// dieBy ends this process with a signal. A container's first process cannot signal itself, and
// exits with the code that a shell would report.
func dieBy(sig unix.Signal) {
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // keeps the service's core file from being replaced
	sigaction(sig, &action{}, nil)
	_ = unix.Tgkill(os.Getpid(), unix.Gettid(), sig)
	os.Exit(128 + int(sig))
}
