package tracer

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// tracer follows the threads of one service. Only the tracing thread changes its fields; other
// goroutines go through interrupt.
type tracer struct {
	*link
	family
	descriptors
	tid     int // the tracing thread
	tasks   chan func()
	signals <-chan os.Signal
	stop    unix.Signal // the signal that asked the service to stop, or 0
	started bool        // the service's program has been executed
	blind   bool        // the harness has been told that calls cannot be inspected
	buffer  []byte      // holds the data of the current event
}

func newTracer(l *link, root int, signals <-chan os.Signal) *tracer {
	return &tracer{
		link: l, family: newFamily(root), descriptors: newDescriptors(),
		tid: unix.Gettid(), tasks: make(chan func(), 1), signals: signals, buffer: make([]byte, maxData),
	}
}

// follow handles stops until the service has ended, and returns the status of its first process.
func (t *tracer) follow() (result unix.WaitStatus) {
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // if it fails, init reaps the orphans
	for {
		select {
		case task := <-t.tasks:
			task()
		default:
		}
		var status unix.WaitStatus
		tid, err := unix.Wait4(-1, &status, unix.WALL, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return result
		case status.Stopped():
			t.handleStop(t.thread(tid), status)
		case tid != t.root:
			t.forget(tid)
		case t.stop == 0 || status == 0:
			return status
		default: // a script died of the stop signal, and its children are still shutting down
			result = status
			t.forget(tid)
			t.stopOrphans()
		}
	}
}

// handleStop handles one stop of a thread, and resumes the thread unless it must wait.
func (t *tracer) handleStop(th *thread, status unix.WaitStatus) {
	const callExit = unix.SIGTRAP | 0x80
	request, deliver := unix.PTRACE_CONT, unix.Signal(0)
	switch event, sig := int(status>>16), status.StopSignal(); {
	case event == unix.PTRACE_EVENT_SECCOMP:
		if t.enterCall(th); th.waiting {
			return
		}
		if th.atExit != nil {
			request = unix.PTRACE_SYSCALL
		}
	case sig == callExit && th.waiting: // after the order Pass
		return
	case sig == callExit:
		t.leaveCall(th)
	case event == unix.PTRACE_EVENT_EXEC:
		t.noteExec(th)
		if !t.started {
			t.started = true
			go t.forwardSignals()
			go t.receiveOrders()
		}
	case event == unix.PTRACE_EVENT_STOP && sig != unix.SIGTRAP:
		request = unix.PTRACE_LISTEN // stays stopped until SIGCONT
	case event == 0:
		deliver = sig
	}
	_ = ptrace(request, th.tid, uintptr(deliver)) // fails if the thread has been killed
}

// interrupt hands a task to the tracing thread. The signal is repeated, because it has no effect
// if it arrives just before the thread begins to wait.
func (t *tracer) interrupt(task func()) {
	taken := make(chan struct{})
	t.tasks <- func() { close(taken); task() }
	for {
		_ = unix.Tgkill(os.Getpid(), t.tid, wakeSignal) // the thread lives as long as the process
		select {
		case <-taken:
			return
		case <-time.After(time.Millisecond):
		}
	}
}

// receiveOrders obeys the harness. When the harness is gone, no thread waits any longer.
func (t *tracer) receiveOrders() {
	for {
		var o Order
		if t.orders.Decode(&o) != nil {
			break
		}
		t.interrupt(func() { t.obey(o) })
	}
	t.interrupt(func() {
		t.asking = false
		for tid := range t.threads {
			t.obey(Order{Verb: Resume, TID: tid})
		}
	})
}

func (t *tracer) obey(o Order) {
	switch th := t.threads[o.TID]; {
	case o.Verb == Ask || o.Verb == Report:
		t.asking = o.Verb == Ask
	case th == nil || !th.waiting:
	case o.Verb == Kill:
		th.waiting = false
		_ = unix.Kill(th.process.pid, unix.SIGKILL) // fails if the process is already dead
	case o.Verb == Pass:
		_ = ptrace(unix.PTRACE_SYSCALL, th.tid, 0) // fails if the thread has been killed
	case o.Verb == Resume:
		th.waiting = false
		_ = ptrace(unix.PTRACE_CONT, th.tid, 0) // fails if the thread has been killed
	}
}
