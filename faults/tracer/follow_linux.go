package tracer

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/timekeeper"
	"pestle/faults/tracer/internal/wake"
	"pestle/internal/runclock"
)

// stopsInARow is the number of stops after which timers and sockets get their turn.
const stopsInARow = 32

// tracer follows the threads of one program and its descendants. Only the tracing thread changes
// its fields; other goroutines go through interrupt.
type tracer struct {
	family
	loop    *wake.Loop
	tasks   chan func()
	signals <-chan os.Signal
	stop    unix.Signal // the signal that asked the program to stop, or 0
	started bool        // the program has been executed
	begin   func()      // is called at that moment
	buffer  []byte      // holds the data of the current event

	signalsRoot bool // signals go to the program's first process, as a container engine's do, and not to its group
	runsBroker  bool // every signal asks the program to stop, because a system chooses its stop signal
	inContainer bool // the launcher stands for a container's first process
	underInit   bool // see Options.UnderInit
}

// follow handles stops until the program has ended, and returns the status of its first process.
func (t *tracer) follow() (result unix.WaitStatus) {
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // if it fails, init reaps the orphans
	for stops := 0; ; stops++ {
		var pause time.Duration
		if stops%stopsInARow == 0 {
			pause = t.attend()
		}
		tid, status, err := t.loop.Wait(pause)
		switch {
		case err != nil:
			return result
		case tid == 0:
			stops = -1
		case status.Stopped():
			t.handleStop(t.thread(tid), status)
		case tid != t.root:
			t.forget(tid)
		case t.stop == 0 || status == 0 || t.underInit:
			return status
		default: // a script died of the stop signal, and its children are still shutting down
			result = status
			t.forget(tid)
			t.stopOrphans()
		}
	}
}

// attend does all that is no stop, and returns for how long the tracer may then wait.
func (t *tracer) attend() time.Duration {
	select {
	case task := <-t.tasks:
		task()
	default:
	}
	t.loop.Exchange()
	for s := range t.services {
		s.endDueImpairments()
	}
	return time.Duration(t.clock.Advance())
}

// handleStop handles one stop of a thread, and resumes the thread unless it must wait.
func (t *tracer) handleStop(th *thread, status unix.WaitStatus) {
	const callExit = unix.SIGTRAP | 0x80
	request, deliver := unix.PTRACE_CONT, unix.Signal(0)
	switch event, sig := int(status>>16), status.StopSignal(); {
	case event == unix.PTRACE_EVENT_SECCOMP:
		if followExit := t.enterCall(th); followExit {
			request = unix.PTRACE_SYSCALL
		}
	case sig == callExit && th.waiting: // after the order Pass
	case sig == callExit:
		t.leaveCall(th)
	case event == unix.PTRACE_EVENT_EXEC:
		t.noteExec(th)
		if !t.started {
			t.started = true
			t.begin()
			go t.forwardSignals()
		}
	case event == unix.PTRACE_EVENT_STOP && sig != unix.SIGTRAP:
		t.clock.Stopped(th.tid, timekeeper.Signalled, 0)
		request = unix.PTRACE_LISTEN // stays stopped until SIGCONT
	case event == unix.PTRACE_EVENT_STOP:
		t.clock.Stopped(th.tid, timekeeper.Interrupted, 0)
	case event == 0:
		t.clock.Stopped(th.tid, timekeeper.Signalled, 0)
		deliver = sig
	default:
		t.noteClone(th)
	}
	if th.waiting && (status>>16 == unix.PTRACE_EVENT_SECCOMP || status.StopSignal() == callExit) {
		t.clock.Park(th.tid, true)
	} else {
		t.resume(th, request, deliver)
	}
}

func (t *tracer) resume(th *thread, request int, deliver unix.Signal) {
	t.clock.Park(th.tid, request == unix.PTRACE_LISTEN)
	_ = ptrace(request, th.tid, uintptr(deliver)) // fails if the thread has been killed
}

// enterCall handles a thread that is stopped before a call. It reports whether the thread must
// stop again when the call returns.
func (t *tracer) enterCall(th *thread) (followExit bool) {
	info, errno := inspectCall(th.tid)
	s := th.process.service
	if errno == unix.EIO && s != nil {
		s.reportBlind(errors.New("tracing needs Linux 5.3 or later"))
	}
	if errno != 0 {
		return false
	}
	followExit = t.clock.Enter(th.tid, info.value, info.args)
	if info.value == unix.SYS_GETPPID && runclock.Request(info.args[1]) == runclock.AskWatch {
		t.answerWatch(th, info.args)
	}
	if s != nil && s.started && !s.ignoresFiles() && s.calls[info.value] != nil {
		s.calls[info.value](s, th, info.args)
	}
	return followExit || th.atExit != nil
}

func (t *tracer) leaveCall(th *thread) {
	info, errno := inspectCall(th.tid)
	if errno == 0 {
		t.clock.Stopped(th.tid, timekeeper.Returned, info.value)
	}
	if errno == 0 && info.value >= 0 && th.atExit != nil {
		th.atExit(int(info.value))
	}
	th.atExit = nil
	if th.undo != nil {
		th.undo()
		th.undo = nil
	}
}

// interrupt hands a task to the tracing thread. The signal is repeated, because it has no effect
// if it arrives just before the thread begins to wait.
func (t *tracer) interrupt(task func()) {
	taken := make(chan struct{})
	t.tasks <- func() { close(taken); task() }
	for {
		t.loop.Interrupt()
		select {
		case <-taken:
			return
		case <-time.After(time.Millisecond):
		}
	}
}
