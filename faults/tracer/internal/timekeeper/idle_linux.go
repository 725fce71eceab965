//go:build amd64 || arm64

package timekeeper

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// This file finds out whether all threads of one tracer sleep, and until when.

// threadState is what /proc/TID/syscall says.
type threadState struct {
	running bool
	exited  bool
	denied  bool
	number  int64 // the call in which the thread is blocked, or -1
	args    Arguments
}

func (th *thread) inspect() (s threadState) {
	const privateFlag = 128 // FUTEX_PRIVATE_FLAG
	th.inPrivateFutex = false
	var buffer [192]byte
	size, err := rawTransfer(unix.SYS_PREAD64, th.call, buffer[:], 0)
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
	th.inPrivateFutex = s.number == unix.SYS_FUTEX && s.args[1]&privateFlag != 0
	return s
}

// cpuTime returns a number that changes whenever one of the processes runs.
func (k *Keeper) cpuTime() (sum int64) {
	const schedulerClock = 2 // see clock_getcpuclockid
	for pid, p := range k.processes {
		p.cpuTime = machineTime(int32(^pid<<3 | schedulerClock))
		sum += p.cpuTime
	}
	return sum
}

// findAwake returns a thread that does not sleep, or nil. It begins with the processes that have run
// since their latest scan, and there with the threads that were last seen awake. Only a thorough scan goes
// on to the others, in which a thread may have been woken and not have got a CPU yet.
func (k *Keeper) findAwake(thorough bool) *thread {
	const usualThreads = 128 // so many stay on the stack
	ran := make([]*thread, 0, usualThreads)
	rested := make([]*thread, 0, usualThreads)
	now := k.Now()
	for _, th := range k.threads {
		switch {
		case th.sleptAt != th.process.cpuTime:
			ran = append(ran, th)
		case thorough && !th.onlySiblingsWake(now):
			rested = append(rested, th)
		}
	}
	slices.SortFunc(ran, func(a, b *thread) int { return cmp.Compare(b.awakeAt, a.awakeAt) })
	for _, th := range ran {
		if !k.scan(th) {
			return th
		}
	}
	for _, th := range rested {
		if th.inspect().running { // without CPU time, it cannot have begun another call
			th.sleptAt = unscanned
			return th
		}
	}
	return nil
}

// noteAwake makes a thread the first that the next survey inspects.
func (k *Keeper) noteAwake(th *thread) {
	k.suspect = th
	th.awakeAt = realNow()
}

// scan reports whether a thread sleeps, and remembers that for as long as its process does not run.
func (k *Keeper) scan(th *thread) bool {
	th.sleptAt = unscanned
	if !k.sleeps(th) {
		return false
	}
	th.sleptAt = th.process.cpuTime
	return true
}

// forgetScans is for a signal that may go to any thread, such as that of an alarm or a child's exit.
func (k *Keeper) forgetScans() {
	for _, th := range k.threads {
		th.sleptAt = unscanned
	}
}

// onlySiblingsWake reports whether a sleeping thread needs its own process to run before it wakes, as the
// idle threads of a pool do. The kernel gives a signal from another process to the first thread if it can.
func (th *thread) onlySiblingsWake(now int64) bool {
	mayTimeOut := th.wait != nil && th.wait.deadline-now < second
	return th.inPrivateFutex && !mayTimeOut && !th.parked && th.tid != th.process.pid
}

// report describes the threads of one tracer at a moment when all of them slept.
type report struct {
	CPUTime  int64
	Partial  bool // it comes from a quick scan, has no Ends or Obstacle, and allows no jump
	Next     timers
	Ends     []end
	Obstacle string // a clause that says why the clock must not jump now, or ""
	Stopped  string // see Keeper.stopped
}

// survey returns a report if all threads sleep, and otherwise the name of a process that does not.
// The threads are read one by one, so the result counts only if no process has run meanwhile.
//
// In a group, a jump needs two surveys between which no process has run. The first only has to read the
// CPU time, so its report is partial. So is that of a later one in which this time has changed.
func (k *Keeper) survey(first bool) (r report, awake string, idle bool) {
	if k.suspectIsAwake() {
		return r, k.suspect.process.name, false
	}
	r.CPUTime = k.cpuTime()
	inGroup := k.follower != nil || len(k.leader.members) > 0
	r.Partial = inGroup && (first || r.CPUTime != k.reportedCPU)
	if th := k.findAwake(!r.Partial); th != nil {
		k.noteAwake(th)
		return r, th.process.name, false
	}
	k.suspect = nil
	if !k.loop.Settled() || k.hasImminentTimer() {
		return r, "", false
	}
	if !r.Partial {
		r.Obstacle = k.openRequest()
		r.Ends = k.listEnds()
		k.noteLinks(k.Now())
	}
	if k.cpuTime() != r.CPUTime {
		return r, "", false
	}
	r.Next = k.nextTimers(k.Now())
	r.Stopped = k.stopped
	k.reportedCPU = r.CPUTime
	return r, "", true
}

// suspectIsAwake reports whether the thread that is likeliest to be awake makes a scan useless.
func (k *Keeper) suspectIsAwake() bool {
	th := k.suspect
	if th == nil || k.threads[th.tid] != th {
		return false
	}
	justResumed := k.backoff == 0 && th.wait == nil && !th.parked
	if justResumed {
		k.backoff = workPause
		return true
	}
	return !k.sleeps(th)
}

// hasImminentTimer reports whether a thread is about to wake anyway.
func (k *Keeper) hasImminentTimer() (imminent bool) {
	now := k.Now()
	k.eachTimer(now, func(t timer) { imminent = imminent || t.deadline-now < smallestJump })
	return imminent
}
