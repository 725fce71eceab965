package wake

import (
	"fmt"
	"os"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Signal interrupts the tracing thread's wait. Go handles and ignores this real-time signal. The
// caller must have cleared its flag SA_RESTART.
const Signal = unix.Signal(50)

// repeatEvery is the shortest interval at which the timer's signal is repeated. A signal has no
// effect if it arrives just before the thread begins to wait.
const repeatEvery = time.Millisecond

// Loop belongs to the thread that created it. Only Interrupt may be called from another one.
type Loop struct {
	tid        int
	timer      int32
	sockets    []*Socket
	polled     []unix.PollFd
	justPolled bool // a Wait has found no socket ready, and a tracee has ended it
}

// NewLoop returns the Loop of the calling thread, which must be locked to its goroutine.
func NewLoop() (*Loop, error) {
	const notifyThread = 4 // SIGEV_THREAD_ID
	l := &Loop{tid: unix.Gettid()}
	event := struct {
		value               uint64
		signal, notify, tid int32
		_                   [11]int32
	}{signal: int32(Signal), notify: notifyThread, tid: int32(l.tid)}
	_, _, errno := unix.RawSyscall(unix.SYS_TIMER_CREATE, unix.CLOCK_MONOTONIC, uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&l.timer)))
	if errno != 0 {
		return nil, fmt.Errorf("create a timer: %w", errno)
	}
	return l, nil
}

// Interrupt ends a Wait that is in progress.
func (l *Loop) Interrupt() {
	_ = unix.Tgkill(os.Getpid(), l.tid, Signal) // the thread lives as long as the process
}

// Wait returns the next change of a tracee. It returns the thread id 0 if the time limit passes
// or a socket needs Exchange. The error is ECHILD if no tracee is left.
func (l *Loop) Wait(limit time.Duration) (tid int, status unix.WaitStatus, err error) {
	const anyChild = ^uintptr(0)
	options := unix.WALL | unix.WNOHANG
	if limit > 0 {
		l.setTimer(limit)
		if !l.poll() {
			options = unix.WALL
		}
	}
	// Go's runtime would answer each blocking call with a dozen wake-ups of its own threads. The timer
	// bounds the time for which a raw call keeps the runtime waiting.
	changed, _, errno := unix.RawSyscall6(unix.SYS_WAIT4, anyChild, uintptr(unsafe.Pointer(&status)), uintptr(options), 0, 0, 0)
	if limit > 0 {
		l.justPolled = options == unix.WALL && errno == 0
	}
	switch errno {
	case 0:
		return int(changed), status, nil
	case unix.EINTR:
		return 0, 0, nil
	}
	return 0, 0, errno
}

func (l *Loop) setTimer(after time.Duration) {
	times := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(after)), Interval: unix.NsecToTimespec(int64(max(after, repeatEvery)))}
	_, _, _ = unix.RawSyscall6(unix.SYS_TIMER_SETTIME, uintptr(l.timer), 0, uintptr(unsafe.Pointer(&times)), 0, 0, 0) // the timer and the times are valid
}

// Settled reports whether no tracee and no socket waits for the tracing thread.
func (l *Loop) Settled() bool {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WSTOPPED|unix.WNOHANG|unix.WNOWAIT|unix.WALL, nil)
	return err == nil && info.Signo == 0 && !l.poll()
}

// poll reports whether some socket can make progress.
func (l *Loop) poll() bool {
	l.sockets = slices.DeleteFunc(l.sockets, (*Socket).Closed)
	l.polled = l.polled[:0]
	for _, s := range l.sockets {
		events := int16(unix.POLLIN)
		if len(s.output) > 0 {
			events |= unix.POLLOUT
		}
		l.polled = append(l.polled, unix.PollFd{Fd: int32(s.fd), Events: events})
	}
	if len(l.polled) == 0 {
		return false
	}
	var atOnce unix.Timespec
	ready, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&l.polled[0])), uintptr(len(l.polled)), uintptr(unsafe.Pointer(&atOnce)), 0, 0, 0)
	return ready > 0 || errno != 0
}

// Exchange reads and writes all that the sockets allow, and calls their receivers. Between two stops of
// tracees, it leaves the polling to Wait.
func (l *Loop) Exchange() {
	skip := l.justPolled
	l.justPolled = false
	if skip || !l.poll() {
		return
	}
	for i, state := range slices.Clone(l.polled) {
		if state.Revents != 0 {
			l.sockets[i].exchange()
		}
	}
}

// AwaitSockets waits until a socket may need Exchange. It is for the time before the first tracee.
func (l *Loop) AwaitSockets() {
	if !l.poll() && len(l.polled) > 0 {
		_, _ = unix.Poll(l.polled, -1) // a signal ends it too
	}
}

// Flush sends the backlog of every socket. It is for the time after the last tracee, and gives up
// on a socket whose other end does not read for a second.
func (l *Loop) Flush() {
	const patience = 1000 // ms
	l.setTimer(time.Hour)
	for _, s := range l.sockets {
		for !s.Closed() && len(s.output) > 0 {
			ready, err := unix.Poll([]unix.PollFd{{Fd: int32(s.fd), Events: unix.POLLOUT}}, patience)
			if ready == 0 && err == nil {
				break
			}
			s.flush()
		}
	}
}
