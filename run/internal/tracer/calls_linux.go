package tracer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"
)

type arguments [6]uint64

// handler handles a thread that is stopped before a call.
type handler func(*tracer, *thread, arguments)

// noDirectory stands for the directory argument of a call that has none.
const noDirectory = -1

// calls holds the traced system calls by number.
var calls = map[int64]handler{
	unix.SYS_READ:            reads(plainBuffer),
	unix.SYS_RECVFROM:        reads(plainBuffer),
	unix.SYS_READV:           reads(vectorBuffers),
	unix.SYS_RECVMSG:         reads(messageBuffers),
	unix.SYS_WRITE:           writes(0, plainBuffer),
	unix.SYS_SENDTO:          writes(0, plainBuffer),
	unix.SYS_WRITEV:          writes(0, vectorBuffers),
	unix.SYS_SENDMSG:         writes(0, messageBuffers),
	unix.SYS_SENDMMSG:        writes(0, messageBuffers),
	unix.SYS_SENDFILE:        writes(0, noBuffers),
	unix.SYS_SPLICE:          writes(2, noBuffers),
	unix.SYS_COPY_FILE_RANGE: writes(2, noBuffers),
	unix.SYS_PWRITE64:        writesAt(plainBuffer),
	unix.SYS_PWRITEV:         writesAt(vectorBuffers),
	unix.SYS_PWRITEV2:        writesAt(vectorBuffers),
	unix.SYS_RENAMEAT:        changesName(Rename, 2, 3),
	unix.SYS_RENAMEAT2:       changesName(Rename, 2, 3),
	unix.SYS_LINKAT:          changesName(Link, 2, 3),
	unix.SYS_UNLINKAT:        changesName(Unlink, 0, 1),
	unix.SYS_FSYNC:           (*tracer).enterSync,
	unix.SYS_FDATASYNC:       (*tracer).enterSync,
	unix.SYS_FCNTL:           (*tracer).enterLock,
	unix.SYS_CONNECT:         (*tracer).enterConnect,
	unix.SYS_LISTEN:          func(_ *tracer, th *thread, _ arguments) { th.process.networked = true },
	unix.SYS_ACCEPT:          (*tracer).enterAccept,
	unix.SYS_ACCEPT4:         (*tracer).enterAccept,
}

// callInfo is the start of the kernel's struct ptrace_syscall_info.
type callInfo struct {
	_     [3]uint64
	value int64 // the call's number at its entry, and its result at its exit
	args  arguments
}

func inspectCall(tid int) (info callInfo, errno unix.Errno) {
	_, _, errno = unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_GET_SYSCALL_INFO, uintptr(tid), unsafe.Sizeof(info), uintptr(unsafe.Pointer(&info)), 0, 0)
	return info, errno
}

func (t *tracer) enterCall(th *thread) {
	info, errno := inspectCall(th.tid)
	if handle := calls[info.value]; errno == 0 && handle != nil && t.started {
		handle(t, th, info.args)
	} else if errno == unix.EIO {
		t.reportBlind(errors.New("tracing needs Linux 5.3 or later"))
	}
}

func (t *tracer) leaveCall(th *thread) {
	if info, errno := inspectCall(th.tid); errno == 0 && info.value >= 0 && th.atExit != nil {
		th.atExit(int(info.value))
	}
	th.atExit = nil
}

func (t *tracer) reportBlind(why error) {
	if !t.blind {
		t.blind = true
		t.sendUntraced(why)
	}
}

// report completes and sends an event, and decides whether the thread waits.
func (t *tracer) report(th *thread, op Op, e Event) {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // this clock always exists
	e.Op, e.At, e.PID, e.TID = op, now.Nano(), th.process.pid, th.tid
	if op.Changes() {
		e.Child, e.Waiting = t.isChild(th.process), t.asking
	}
	th.waiting = t.send(e) && e.Waiting
}

func reads(buffers layout) handler {
	const wakeUpSize = 8 // a pipe that carries no more than this only wakes a thread
	return func(t *tracer, th *thread, args arguments) {
		e := t.describe(th.tid, args[0])
		if e.Medium == 0 || e.Medium == File {
			return
		}
		th.atExit = func(size int) {
			if size > wakeUpSize || size > 0 && e.Medium != Pipe {
				e.Size, e.Data = size, gather(th.tid, buffers(th.tid, args), t.buffer[:min(size, maxData)])
				t.report(th, Read, e)
			}
		}
	}
}

func writes(descriptor int, buffers layout) handler {
	return func(t *tracer, th *thread, args arguments) {
		t.reportWrite(th, t.describe(th.tid, args[descriptor]), buffers, args)
	}
}

func writesAt(buffers layout) handler {
	return func(t *tracer, th *thread, args arguments) {
		e := t.describe(th.tid, args[0])
		e.Paged = args[3] != math.MaxUint64 // an offset of -1 is the current position
		t.reportWrite(th, e, buffers, args)
	}
}

func (t *tracer) reportWrite(th *thread, e Event, buffers layout, args arguments) {
	if e.Medium == 0 || e.Medium == Pipe {
		return
	}
	parts := buffers(th.tid, args)
	for _, part := range parts {
		e.Size += part.Len
	}
	if e.Size > 0 || parts == nil {
		e.Data = gather(th.tid, parts, t.buffer)
		t.report(th, Write, e)
	}
}

// changesName handles a call that creates or removes the name in the given arguments.
func changesName(op Op, directory, name int) handler {
	return func(t *tracer, th *thread, args arguments) {
		path := unix.ByteSliceToString(peek(th.tid, args[name], unix.PathMax))
		if !filepath.IsAbs(path) {
			base := fmt.Sprintf("/proc/%d/cwd", th.tid)
			if directory != noDirectory && int32(args[directory]) != unix.AT_FDCWD {
				base = descriptorPath(th.tid, args[directory])
			}
			base, _ = os.Readlink(base) // on an error, the path stays relative and is not reported
			path = filepath.Join(base, path)
		}
		if t.isStored(path) {
			t.report(th, op, Event{Medium: File, Target: path})
		}
	}
}

func (t *tracer) enterSync(th *thread, args arguments) {
	if e := t.describe(th.tid, args[0]); e.Medium == File {
		t.report(th, Sync, e)
	}
}

func (t *tracer) enterLock(th *thread, args arguments) {
	e, kind := t.describe(th.tid, args[0]), peek(th.tid, args[2], 2)
	if e.Medium != File || len(kind) < 2 {
		return
	}
	switch binary.NativeEndian.Uint16(kind) {
	case unix.F_WRLCK:
		t.report(th, Lock, e)
	case unix.F_UNLCK:
		t.report(th, Unlock, e)
	}
}

func (t *tracer) enterConnect(th *thread, args arguments) {
	if _, err := os.Readlink(descriptorPath(th.tid, args[0])); errors.Is(err, os.ErrPermission) {
		t.reportBlind(errors.New("a process of the service has changed its user or forbids inspection; start it as its final user, or allow CAP_SYS_PTRACE"))
	}
	var s socket
	address := parseAddress(peek(th.tid, args[1], int(min(uint32(args[2]), unix.SizeofSockaddrAny))))
	if isPeer(address) && !isUDP(th.tid, args[0]) {
		s, th.process.networked = socket{Outgoing, address}, true
	}
	t.addSocket(th.tid, args[0], s, t.processes)
}

func (t *tracer) enterAccept(th *thread, _ arguments) {
	th.atExit = func(fd int) { t.addSocket(th.tid, uint64(fd), socket{medium: Incoming}, t.processes) }
}
