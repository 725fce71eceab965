package tracer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/seccomp"
)

type arguments = [6]uint64

// handler handles a thread that is stopped before a call.
type handler func(*service, *thread, arguments)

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
	unix.SYS_FSYNC:           (*service).enterSync,
	unix.SYS_FDATASYNC:       (*service).enterSync,
	unix.SYS_FCNTL:           (*service).enterLock,
	unix.SYS_CONNECT:         (*service).enterConnect,
	unix.SYS_LISTEN:          func(_ *service, th *thread, _ arguments) { th.process.networked = true },
	unix.SYS_ACCEPT:          (*service).enterAccept,
	unix.SYS_ACCEPT4:         (*service).enterAccept,
}

// serviceRules returns the rules of the filter that stops a service at the calls in the table.
func serviceRules() (rules []seccomp.Rule) {
	for _, number := range slices.Sorted(maps.Keys(calls)) {
		rule := seccomp.Rule{Call: number}
		if number == unix.SYS_FCNTL {
			rule.If = append(rule.If, seccomp.OneOf(1, math.MaxUint32, unix.F_SETLK, unix.F_SETLKW, unix.F_OFD_SETLK, unix.F_OFD_SETLKW))
		}
		rules = append(rules, rule)
	}
	return rules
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

func (s *service) reportBlind(why error) {
	if !s.blind {
		s.blind = true
		s.send(untraced(why))
	}
}

// report completes and sends an event, and decides whether the thread waits.
func (s *service) report(th *thread, op Op, e Event) {
	e.Op, e.At, e.PID, e.TID = op, s.tracer.clock.Now(), th.process.pid, th.tid
	if op.Changes() {
		e.Child, e.Waiting = s.tracer.isChild(th.process), s.mustWait()
	}
	s.tracer.clock.NoteTransfer(th.tid, e.transfer())
	th.waiting = s.send(e) && e.Waiting
}

func reads(buffers layout) handler {
	const wakeUpSize = 8 // a pipe that carries no more than this only wakes a thread
	return func(s *service, th *thread, args arguments) {
		e := s.describe(th.tid, args[0])
		if e.Medium == 0 || e.Medium == File {
			return
		}
		th.atExit = func(size int) {
			if size > 0 && s.interceptReply(th, e.Conn) {
				return
			}
			if size > wakeUpSize || size > 0 && e.Medium != Pipe {
				e.Size, e.Data = size, gather(th.tid, buffers(th.tid, args), s.tracer.buffer[:min(size, maxData)])
				s.report(th, Read, e)
			}
		}
	}
}

func writes(descriptor int, buffers layout) handler {
	return func(s *service, th *thread, args arguments) {
		s.reportWrite(th, pendingWrite{Event: s.describe(th.tid, args[descriptor]), fd: int(int32(args[descriptor]))}, buffers, args)
	}
}

func writesAt(buffers layout) handler {
	return func(s *service, th *thread, args arguments) {
		e := s.describe(th.tid, args[0])
		e.Paged = args[3] != math.MaxUint64 // an offset of -1 is the current position
		s.reportWrite(th, pendingWrite{Event: e, fd: int(int32(args[0]))}, buffers, args)
	}
}

func (s *service) reportWrite(th *thread, w pendingWrite, buffers layout, args arguments) {
	if w.Medium == 0 || w.Medium == Pipe {
		return
	}
	w.parts = buffers(th.tid, args)
	for _, part := range w.parts {
		w.Size += part.Len
	}
	isEmpty := w.Size <= 0 && w.parts != nil
	if isEmpty || s.interceptWrite(th, &w) {
		return
	}
	w.Data = gather(th.tid, w.parts, s.tracer.buffer)
	s.report(th, Write, w.Event)
	if th.waiting {
		th.write = &w
	}
}

// changesName handles a call that creates or removes the name in the given arguments.
func changesName(op Op, directory, name int) handler {
	return func(s *service, th *thread, args arguments) {
		path := pathArgument(th.tid, args, directory, name)
		if s.isStored(path) {
			s.report(th, op, Event{Medium: File, Target: path})
		}
	}
}

// pathArgument returns the absolute path that two arguments of a call name.
func pathArgument(tid int, args arguments, directory, name int) string {
	path := unix.ByteSliceToString(peek(tid, args[name], unix.PathMax))
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	base := fmt.Sprintf("/proc/%d/cwd", tid)
	if directory != noDirectory && int32(args[directory]) != unix.AT_FDCWD {
		base = descriptorPath(tid, args[directory])
	}
	base, _ = os.Readlink(base) // on an error, the path stays relative and is not reported
	return filepath.Join(base, path)
}

func (s *service) enterSync(th *thread, args arguments) {
	if e := s.describe(th.tid, args[0]); e.Medium == File {
		s.report(th, Sync, e)
	}
}

func (s *service) enterLock(th *thread, args arguments) {
	e, kind := s.describe(th.tid, args[0]), peek(th.tid, args[2], 2)
	if e.Medium != File || len(kind) < 2 {
		return
	}
	switch binary.NativeEndian.Uint16(kind) {
	case unix.F_WRLCK:
		s.report(th, Lock, e)
	case unix.F_UNLCK:
		s.report(th, Unlock, e)
	}
}

func (s *service) enterConnect(th *thread, args arguments) {
	if _, err := os.Readlink(descriptorPath(th.tid, args[0])); errors.Is(err, os.ErrPermission) {
		s.reportBlind(errors.New("a process of the service has changed its user or forbids inspection; start it as its final user, or allow CAP_SYS_PTRACE"))
	}
	var peer socket
	address := parseAddress(peek(th.tid, args[1], int(min(uint32(args[2]), unix.SizeofSockaddrAny))))
	if isPeer(address) && !isUDP(th.tid, args[0]) {
		peer = socket{Outgoing, address}
		th.process.networked = true
		s.interceptConnect(th, address)
	}
	s.addSocket(th.tid, args[0], peer, s.tracer.processes)
}

func (s *service) enterAccept(th *thread, _ arguments) {
	th.atExit = func(fd int) { s.addSocket(th.tid, uint64(fd), socket{medium: Incoming}, s.tracer.processes) }
}
