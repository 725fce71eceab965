//go:build amd64 || arm64

package timekeeper

import (
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// This file decides whether one blocked thread sleeps.

// briefWait is the length below which a wait is part of the work, such as the back-off of a lock.
const briefWait = millisecond

// sleepCalls lists the calls without a time limit that wait for another process. A thread in
// one of them sleeps at once, without the delay of isBlockedForGood.
var sleepCalls = []int64{
	unix.SYS_RESTART_SYSCALL, unix.SYS_WAIT4, unix.SYS_WAITID, unix.SYS_RT_SIGSUSPEND,
	unix.SYS_FLOCK, unix.SYS_FCNTL, unix.SYS_SEMOP, unix.SYS_MSGRCV, unix.SYS_MSGSND,
}

// transferCalls has, for each call that waits for its first argument, the socket option that limits it.
var transferCalls = map[int64]int{
	unix.SYS_READ: unix.SO_RCVTIMEO, unix.SYS_READV: unix.SO_RCVTIMEO, unix.SYS_RECVFROM: unix.SO_RCVTIMEO,
	unix.SYS_RECVMSG: unix.SO_RCVTIMEO, unix.SYS_RECVMMSG: unix.SO_RCVTIMEO, unix.SYS_SPLICE: unix.SO_RCVTIMEO,
	unix.SYS_ACCEPT: unix.SO_RCVTIMEO, unix.SYS_ACCEPT4: unix.SO_RCVTIMEO,
	unix.SYS_WRITE: unix.SO_SNDTIMEO, unix.SYS_WRITEV: unix.SO_SNDTIMEO, unix.SYS_SENDTO: unix.SO_SNDTIMEO,
	unix.SYS_SENDMSG: unix.SO_SNDTIMEO, unix.SYS_SENDMMSG: unix.SO_SNDTIMEO,
	unix.SYS_PREADV2: unix.SO_RCVTIMEO, unix.SYS_PWRITEV2: unix.SO_SNDTIMEO,
	unix.SYS_CONNECT: unix.SO_SNDTIMEO, unix.SYS_SENDFILE: unix.SO_SNDTIMEO,
}

// socketWait stands for a call on a socket that has a timeout.
var socketWait = &waitCall{limit: -1, timeout: unix.EAGAIN}

// sleeps reports whether a thread waits for another process or a timer. It brings the thread's
// record of a wait up to date.
func (k *Keeper) sleeps(th *thread) bool {
	s := th.inspect()
	if s.denied {
		k.stop(th.process.name + " forbids its tracer to inspect it")
	}
	switch {
	case s.running:
		return false
	case th.parked:
		return true
	case s.number < 0: // a page fault, or a first thread that has exited before the others
		return s.exited && th.tid == th.process.pid
	}
	if th.wait != nil && !th.isIn(th.wait, s) {
		th.wait = nil
	}
	if w := th.wait; w != nil {
		return !w.interrupted && w.length >= briefWait
	}
	if length, bare := th.readBareSleep(s.number, s.args); bare {
		if length < briefWait {
			return false
		}
		k.addFoundWait(th, s, waitCalls[s.number], length)
	}
	if option, transfers := transferCalls[s.number]; transfers {
		return k.sleepsInTransfer(th, s, option)
	}
	return waitCalls[s.number] != nil || slices.Contains(sleepCalls, s.number) || th.isBlockedForGood(s.number)
}

// readBareSleep reports whether a call is a nanosleep that is not trapped, and returns its length.
func (th *thread) readBareSleep(number int64, args Arguments) (length int64, bare bool) {
	if number != unix.SYS_NANOSLEEP || args[1] != 0 {
		return 0, false
	}
	length, _ = th.process.readTime(args[0], timespec)
	return length, true
}

// sleepsInTransfer reports whether a blocked read or write waits for something other than a disk.
func (k *Keeper) sleepsInTransfer(th *thread, s threadState, option int) bool {
	mayWaitForMore := s.number == unix.SYS_SENDFILE || s.number == unix.SYS_CONNECT // for a disk or a handshake
	if mayWaitForMore && !th.isBlockedForGood(s.number) {
		return false
	}
	var status unix.Statx_t
	path := "/proc/" + strconv.Itoa(th.tid) + "/fd/" + strconv.Itoa(int(int32(s.args[0])))
	if unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &status) != nil {
		return true // another thread has closed the descriptor
	}
	switch status.Mode & unix.S_IFMT {
	case unix.S_IFREG, unix.S_IFBLK:
		return strings.HasPrefix(target(th.tid, s.args[0]), "anon_inode:") || th.isBlockedForGood(s.number)
	case unix.S_IFSOCK:
		if k.socketTimeouts {
			k.noteSocketTimeout(th, s, option)
		}
	}
	return true
}

func (k *Keeper) noteSocketTimeout(th *thread, s threadState, option int) {
	k.borrow(th.process, int(int32(s.args[0])), func(socket int) {
		if s.number == unix.SYS_CONNECT && !isLocalSocket(socket) {
			return // the clock does not jump during a handshake of TCP, so the kernel ends it in time
		}
		limit, err := unix.GetsockoptTimeval(socket, unix.SOL_SOCKET, option)
		if err == nil && limit.Nano() > 0 {
			k.addFoundWait(th, s, socketWait, limit.Nano())
		}
	})
}

func isLocalSocket(socket int) bool {
	domain, _ := unix.GetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_DOMAIN)
	return domain == unix.AF_UNIX
}

// addFoundWait records a wait whose call is not trapped. The wait counts from now, which is never
// too early.
func (k *Keeper) addFoundWait(th *thread, s threadState, call *waitCall, length int64) {
	if length < longestWait {
		k.setWait(th, &wait{
			call: call, number: s.number, args: s.args, blocks: th.readStatus().blocks(),
			length: length, deadline: k.Now() + length, kernelOffset: k.offset,
		})
	}
}
