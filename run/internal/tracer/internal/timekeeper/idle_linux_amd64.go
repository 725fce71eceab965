package timekeeper

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// This file finds out whether all threads of one tracer sleep, and until when.

// briefWait is the length below which a wait is part of the work, such as the back-off of a lock.
const briefWait = millisecond

// threadState is what /proc/TID/syscall says.
type threadState struct {
	running bool
	exited  bool
	denied  bool
	number  int64 // the call in which the thread is blocked, or -1
	args    Arguments
}

func (th *thread) inspect() (s threadState) {
	var buffer [192]byte
	size, err := unix.Pread(th.call, buffer[:], 0)
	text := buffer[:max(size, 0)]
	switch {
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.EACCES):
		return threadState{running: true, denied: true}
	case err != nil, bytes.HasPrefix(text, []byte("running")):
		return threadState{running: true}
	case bytes.HasPrefix(text, []byte("-1")):
		return threadState{number: -1, exited: bytes.HasPrefix(text, []byte("-1 0x0 0x0"))}
	}
	field, text, _ := bytes.Cut(text, []byte(" "))
	s.number, _ = strconv.ParseInt(string(field), 10, 64) // the kernel wrote it
	for i := range s.args {
		field, text, _ = bytes.Cut(text, []byte(" "))
		s.args[i], _ = strconv.ParseUint(string(bytes.TrimPrefix(field, []byte("0x"))), 16, 64)
	}
	return s
}

// wakeUps returns how often a thread has been given a CPU.
func (th *thread) wakeUps() (count uint64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/schedstat", th.process.pid, th.tid))
	var ran, waited uint64
	_, _ = fmt.Sscan(string(text), &ran, &waited, &count) // 0 if the thread has been killed
	return count
}

// isIn reports whether a blocked thread is still in a wait.
func (th *thread) isIn(w *wait, s threadState) bool {
	return w.is(s.number, s.args) && (w.wakeUps == 0 || w.interrupted || w.wakeUps == th.wakeUps())
}

// sleepCalls lists the calls without a time limit that wait for another process. In any other
// call, a thread waits for the kernel or a disk.
var sleepCalls = []int64{
	unix.SYS_RESTART_SYSCALL, unix.SYS_WAIT4, unix.SYS_WAITID, unix.SYS_PAUSE, unix.SYS_RT_SIGSUSPEND,
	unix.SYS_FLOCK, unix.SYS_FCNTL, unix.SYS_SEMOP, unix.SYS_MSGRCV, unix.SYS_MSGSND,
}

// transferCalls has, for each call that waits for its first argument, the socket option that limits it.
var transferCalls = map[int64]int{
	unix.SYS_READ: unix.SO_RCVTIMEO, unix.SYS_READV: unix.SO_RCVTIMEO, unix.SYS_RECVFROM: unix.SO_RCVTIMEO,
	unix.SYS_RECVMSG: unix.SO_RCVTIMEO, unix.SYS_RECVMMSG: unix.SO_RCVTIMEO, unix.SYS_SPLICE: unix.SO_RCVTIMEO,
	unix.SYS_ACCEPT: unix.SO_RCVTIMEO, unix.SYS_ACCEPT4: unix.SO_RCVTIMEO,
	unix.SYS_WRITE: unix.SO_SNDTIMEO, unix.SYS_WRITEV: unix.SO_SNDTIMEO, unix.SYS_SENDTO: unix.SO_SNDTIMEO,
	unix.SYS_SENDMSG: unix.SO_SNDTIMEO, unix.SYS_SENDMMSG: unix.SO_SNDTIMEO,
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
	if s.number == unix.SYS_NANOSLEEP && s.args[1] == 0 {
		length, _ := th.process.readTime(s.args[0], timespec)
		if length < briefWait {
			return false
		}
		k.addFoundWait(th, s, waitCalls[s.number], length)
	}
	if option, transfers := transferCalls[s.number]; transfers {
		return k.sleepsInTransfer(th, s, option)
	}
	return waitCalls[s.number] != nil || slices.Contains(sleepCalls, s.number)
}

// sleepsInTransfer reports whether a blocked read or write waits for something other than a disk.
func (k *Keeper) sleepsInTransfer(th *thread, s threadState, option int) bool {
	var status unix.Statx_t
	path := "/proc/" + strconv.Itoa(th.tid) + "/fd/" + strconv.Itoa(int(int32(s.args[0])))
	if unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &status) != nil {
		return true // another thread has closed the descriptor
	}
	switch status.Mode & unix.S_IFMT {
	case unix.S_IFREG, unix.S_IFBLK:
		return strings.HasPrefix(target(th.tid, s.args[0]), "anon_inode:")
	case unix.S_IFSOCK:
		if k.socketTimeouts {
			k.noteSocketTimeout(th, s, option)
		}
	}
	return true
}

func (k *Keeper) noteSocketTimeout(th *thread, s threadState, option int) {
	k.borrow(th.process, int(int32(s.args[0])), func(socket int) {
		limit, err := unix.GetsockoptTimeval(socket, unix.SOL_SOCKET, option)
		if err == nil && limit.Nano() > 0 {
			k.addFoundWait(th, s, socketWait, limit.Nano())
		}
	})
}

// addFoundWait records a wait whose call is not trapped. The wait counts from now, which is never
// too early.
func (k *Keeper) addFoundWait(th *thread, s threadState, call *waitCall, length int64) {
	if length < longestWait {
		k.setWait(th, &wait{
			call: call, number: s.number, args: s.args, wakeUps: th.wakeUps(),
			length: length, deadline: k.Now() + length, kernelOffset: k.offset,
		})
	}
}

// cpuTime returns a number that changes whenever one of the processes runs.
func (k *Keeper) cpuTime() (sum int64) {
	const schedulerClock = 2 // see clock_getcpuclockid
	for pid := range k.processes {
		sum += machineTime(int32(^pid<<3 | schedulerClock))
	}
	return sum
}

// findAwake returns a thread that does not sleep, or nil.
func (k *Keeper) findAwake() *thread {
	for _, th := range k.threads {
		if !k.sleeps(th) {
			return th
		}
	}
	return nil
}

// report describes the threads of one tracer at a moment when all of them slept.
type report struct {
	CPUTime  int64
	Next     timers
	Ends     []end
	Obstacle string // a clause that says why the clock must not jump now, or ""
	Stopped  string // see Keeper.stopped
}

// survey returns a report if all threads sleep, and otherwise the name of a process that does not.
// The threads are read one by one, so the result counts only if no process has run meanwhile.
func (k *Keeper) survey() (r report, awake string, idle bool) {
	if th := k.suspect; th != nil && k.threads[th.tid] == th && !k.sleeps(th) {
		return r, th.process.name, false
	}
	r.CPUTime = k.cpuTime()
	k.suspect = k.findAwake()
	if k.suspect != nil {
		return r, k.suspect.process.name, false
	}
	if !k.loop.Settled() || k.cpuTime() != r.CPUTime {
		return r, "", false
	}
	r.Next = k.nextTimers()
	if r.Next.Any-k.Now() < smallestJump {
		return r, "", false
	}
	r.Obstacle = k.openRequest()
	r.Ends = k.listEnds()
	r.Stopped = k.stopped
	return r, "", k.cpuTime() == r.CPUTime
}

// timers says when the next timer of each kind is due, or never.
type timers struct {
	Any       int64
	Long      int64 // among those that are longer than the jump's grain
	UnderTest int64 // among those of the service under test
}

var noTimers = timers{never, never, never}

func (t timers) earlier(other timers) timers {
	return timers{min(t.Any, other.Any), min(t.Long, other.Long), min(t.UnderTest, other.UnderTest)}
}

func (k *Keeper) nextTimers() timers {
	next := noTimers
	add := func(p *process, deadline, length int64) {
		next.Any = min(next.Any, deadline)
		if length > k.grain() {
			next.Long = min(next.Long, deadline)
		}
		if p.underTest {
			next.UnderTest = min(next.UnderTest, deadline)
		}
	}
	for _, th := range k.threads {
		if th.wait != nil && !th.parked {
			add(th.process, k.dueAt(th), th.wait.length)
		}
	}
	now := k.Now()
	for _, p := range k.processes {
		for _, a := range p.alarms {
			if a.deadline != 0 {
				add(p, a.deadline, a.length)
			}
		}
		for _, f := range p.timerFiles {
			add(p, f.next(now), max(f.length, f.interval))
		}
	}
	return next
}
