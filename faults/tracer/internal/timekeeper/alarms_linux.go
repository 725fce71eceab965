//go:build amd64 || arm64

package timekeeper

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
)

// This file keeps the timers that are no waits: those that send a signal, and timer descriptors.

// intervalTimer is the id of the timer that alarm and setitimer share. POSIX timers count from 0.
const intervalTimer = -1

// alarm is a timer that sends a signal. The keeper runs it in place of the kernel.
type alarm struct {
	clock    int32
	signal   int32 // 0 if it sends none
	tid      int32 // the thread that gets the signal, or 0 for the process
	value    uint64
	deadline int64 // 0 if it is not armed
	length   int64
	interval int64
	overruns int32 // the expiries that its latest signal stood for, beyond the first
}

// schedule is a struct itimerspec or itimerval.
type schedule struct{ interval, value int64 }

// readSchedule reads a schedule, and reports whether the kernel would accept it.
func (p *process) readSchedule(address uint64, unit int64) (s schedule, ok bool) {
	var raw [2 * timeSize]byte
	if !p.read(address, raw[:]) {
		return s, false
	}
	interval, hasInterval := decodeTime(raw[:], unit)
	value, hasValue := decodeTime(raw[timeSize:], unit)
	largestFraction := max(binary.LittleEndian.Uint64(raw[8:]), binary.LittleEndian.Uint64(raw[timeSize+8:]))
	return schedule{min(interval, longestWait), value}, hasInterval && hasValue && largestFraction < uint64(second/unit)
}

// returnSchedule completes a call that writes a schedule to an address, unless that is 0.
func (th *thread) returnSchedule(address uint64, s schedule, unit int64) {
	if address == 0 || th.process.write(address, slices.Concat(encodeTime(s.interval, unit), encodeTime(s.value, unit))) {
		tracee.SetResult(th.tid, 0)
	} else {
		tracee.SetResult(th.tid, failure(unix.EFAULT))
	}
}

// left returns the schedule that an alarm has now.
func (k *Keeper) left(a *alarm) schedule {
	if a.deadline == 0 {
		return schedule{}
	}
	return schedule{a.interval, max(a.deadline-k.Now(), microsecond)}
}

// arm sets an alarm. A negative value is a time in the past.
func (k *Keeper) arm(a *alarm, s schedule) {
	a.deadline = 0
	a.overruns = 0
	if s.value != 0 && s.value < longestWait {
		a.deadline = k.Now() + s.value
		a.length = max(s.value, 1)
		a.interval = s.interval
		k.nextDue = min(k.nextDue, a.deadline)
	}
}

func (p *process) intervalTimer() *alarm {
	if p.alarms[intervalTimer] == nil {
		p.alarms[intervalTimer] = &alarm{signal: int32(unix.SIGALRM)}
	}
	return p.alarms[intervalTimer]
}

func (k *Keeper) enterAlarm(th *thread, args Arguments) {
	a := th.process.intervalTimer()
	left := k.left(a).value
	k.arm(a, schedule{value: int64(uint32(args[0])) * second})
	tracee.SetResult(th.tid, max((left+second/2)/second, min(left, 1)))
}

func (k *Keeper) enterSetitimer(th *thread, args Arguments) {
	p := th.process
	s, valid := p.readSchedule(args[1], timeval)
	if !valid && args[1] != 0 {
		return // the kernel refuses it
	}
	th.returnSchedule(args[2], k.left(p.intervalTimer()), timeval)
	k.arm(p.intervalTimer(), s)
}

func (k *Keeper) enterGetitimer(th *thread, args Arguments) {
	if args[1] != 0 {
		th.returnSchedule(args[1], k.left(th.process.intervalTimer()), timeval)
	}
}

// enterTimerCreate lets the kernel create a POSIX timer, which is then never armed there.
func (k *Keeper) enterTimerCreate(th *thread, args Arguments) {
	const notifyNobody, notifyThread = 1, 4 // SIGEV_NONE and SIGEV_THREAD_ID
	p := th.process
	th.atExit = func(result int64) {
		var id [4]byte
		if result != 0 || !isShifted(int32(args[0])) || !p.read(args[2], id[:]) {
			return
		}
		number := binary.LittleEndian.Uint32(id[:])
		a := &alarm{clock: int32(args[0]), signal: int32(unix.SIGALRM), value: uint64(number)}
		p.alarms[int32(number)] = a
		var event [20]byte // the start of a struct sigevent
		if args[1] == 0 || !p.read(args[1], event[:]) {
			return
		}
		a.value = binary.LittleEndian.Uint64(event[:])
		a.signal = int32(binary.LittleEndian.Uint32(event[8:]))
		switch binary.LittleEndian.Uint32(event[12:]) {
		case notifyNobody:
			a.signal = 0
		case notifyThread:
			a.tid = int32(binary.LittleEndian.Uint32(event[16:]))
		}
	}
}

// posixTimer returns the timer that a call names, or nil if the kernel runs it.
func (p *process) posixTimer(args Arguments) *alarm {
	if id := int32(args[0]); id != intervalTimer {
		return p.alarms[id]
	}
	return nil
}

func (k *Keeper) enterTimerSettime(th *thread, args Arguments) {
	p := th.process
	a := p.posixTimer(args)
	s, valid := p.readSchedule(args[2], timespec)
	if a == nil || !valid {
		return
	}
	if args[1]&unix.TIMER_ABSTIME != 0 && s.value != 0 {
		s.value = cmp.Or(k.until(a.clock, s.value), 1)
	}
	th.returnSchedule(args[3], k.left(a), timespec)
	k.arm(a, s)
}

func (k *Keeper) enterTimerGettime(th *thread, args Arguments) {
	if a := th.process.posixTimer(args); a != nil && args[1] != 0 {
		th.returnSchedule(args[1], k.left(a), timespec)
	}
}

func (k *Keeper) enterTimerGetoverrun(th *thread, args Arguments) {
	if a := th.process.posixTimer(args); a != nil {
		tracee.SetResult(th.tid, int64(a.overruns))
	}
}

func (k *Keeper) enterTimerDelete(th *thread, args Arguments) {
	if th.process.posixTimer(args) != nil {
		delete(th.process.alarms, int32(args[0]))
	}
}

// ringAlarms sends the signals that are due, and reports whether there were any.
func (k *Keeper) ringAlarms(p *process, now int64) (any bool) {
	for id, a := range p.alarms {
		if a.deadline != 0 && a.deadline <= now {
			any = true
			if a.interval == 0 {
				a.deadline = 0
			} else {
				missed := (now - a.deadline) / a.interval
				a.overruns = int32(min(missed, math.MaxInt32))
				a.deadline += (missed + 1) * a.interval
				a.length = a.interval
			}
			a.send(p.pid, id)
		}
		if a.deadline != 0 {
			k.nextDue = min(k.nextDue, a.deadline)
		}
	}
	return any
}

// send sends an alarm's signal as the kernel would.
func (a *alarm) send(pid int, id int32) {
	const fromTimer = -2 // SI_TIMER
	info := struct {
		signal, _, code, _ int32
		id, overruns       int32
		value              uint64
		_                  [12]uint64
	}{signal: a.signal, code: fromTimer, id: id, overruns: a.overruns, value: a.value}
	var errno unix.Errno
	switch {
	case a.signal == 0:
	case id == intervalTimer:
		tracee.Signal(pid, unix.SIGALRM)
	case a.tid == 0:
		_, _, errno = unix.RawSyscall(unix.SYS_RT_SIGQUEUEINFO, uintptr(pid), uintptr(a.signal), uintptr(unsafe.Pointer(&info)))
	default:
		_, _, errno = unix.RawSyscall6(unix.SYS_RT_TGSIGQUEUEINFO, uintptr(pid), uintptr(a.tid), uintptr(a.signal), uintptr(unsafe.Pointer(&info)), 0, 0)
	}
	tracee.CheckSignal(unix.Signal(a.signal), errno)
}

// timerFile is a timerfd. The kernel runs it, and the keeper winds it forward after each jump.
type timerFile struct {
	length   int64
	interval int64
	deadline int64 // of its first expiry, on the run's clock
	offset   int64 // the clock's offset when it was last set or wound
}

// next returns when the timer next expires, or never.
func (f *timerFile) next(now int64) int64 {
	switch {
	case f.deadline > now:
		return f.deadline
	case f.interval == 0:
		return never
	}
	return f.deadline + ((now-f.deadline)/f.interval+1)*f.interval
}

func (k *Keeper) enterTimerfdSettime(th *thread, args Arguments) {
	p := th.process
	fd := int(int32(args[0]))
	s, valid := p.readSchedule(args[2], timespec)
	if !valid || uint32(args[1])&^(unix.TFD_TIMER_ABSTIME|unix.TFD_TIMER_CANCEL_ON_SET) != 0 {
		return
	}
	delete(p.timerFiles, fd)
	if s.value == 0 {
		return
	}
	if args[1]&unix.TFD_TIMER_ABSTIME != 0 {
		s.value = k.until(int32(describeTimerFile(th.tid, fd, "clockid")), s.value)
		k.borrow(p, fd, func(copied int) {
			old, err := setTimerFile(copied, s, 0)
			if err == nil {
				th.returnSchedule(args[3], old, timespec)
			}
		})
	}
	if s.value < longestWait {
		p.timerFiles[fd] = &timerFile{length: max(s.value, 1), interval: s.interval, deadline: k.Now() + s.value, offset: k.offset}
	}
}

// describeTimerFile returns one of the numbers that the kernel shows about a thread's timer descriptor.
func describeTimerFile(tid, fd int, name string) uint64 {
	info, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", tid, fd)) // a call on the descriptor fails too
	return procNumber(string(info), name, 10)
}

// setTimerFile sets a timer descriptor, whose first expiry may be in the past. A periodic timer keeps
// its rhythm, and its next read counts all that it has missed, and some unread expiries.
func setTimerFile(fd int, s schedule, unread uint64) (old schedule, err error) {
	const setTicks = 0x40085400 // TFD_IOC_SET_TICKS
	if s.value <= 0 && s.interval > 0 {
		missed := -s.value/s.interval + 1
		unread += uint64(missed)
		s.value += missed * s.interval
	}
	old, err = armTimerFile(fd, schedule{s.interval, max(s.value, 1)})
	if err != nil || unread == 0 {
		return old, err
	}
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), setTicks, uintptr(unsafe.Pointer(&unread))); errno != 0 {
		_, err = armTimerFile(fd, schedule{s.interval, 1}) // a kernel without checkpoints can only expire it once
	}
	return old, err
}

func armTimerFile(fd int, s schedule) (old schedule, err error) {
	var was unix.ItimerSpec
	err = unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: unix.NsecToTimespec(s.interval), Value: unix.NsecToTimespec(s.value)}, &was)
	return schedule{was.Interval.Nano(), was.Value.Nano()}, err
}

// windTimerFiles applies the latest jumps to a process's timer descriptors, and reports whether
// one of them expires.
func (k *Keeper) windTimerFiles(p *process) (expires bool) {
	if p.heldBack == 0 {
		return false
	}
	p.heldBack = 0
	for fd, f := range p.timerFiles {
		exists := false
		k.borrow(p, fd, func(copied int) {
			var left unix.ItimerSpec
			exists = unix.TimerfdGettime(copied, &left) == nil && left.Value.Nano() > 0
			if exists && f.offset != k.offset { // a parent and its child share the timer
				value := left.Value.Nano() - (k.offset - f.offset)
				expires = expires || value <= 0
				f.deadline = k.Now() + value
				f.offset = k.offset
				exists = windTimerFile(copied, schedule{left.Interval.Nano(), value}) == nil
			}
		})
		if !exists {
			delete(p.timerFiles, fd)
		}
	}
	return expires
}

// windTimerFile sets a timer descriptor, and keeps the expiries that have not been read.
func windTimerFile(fd int, s schedule) error {
	var unread uint64
	if ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0); ready > 0 {
		unread = describeTimerFile(unix.Getpid(), fd, "ticks")
	}
	began := time.Now()
	_, err := setTimerFile(fd, s, unread)
	took := int64(time.Since(began))
	expiredMeanwhile := s.value > 0 && s.value <= took
	if err == nil && unread > 0 && expiredMeanwhile { // restoring the count may have erased that expiry
		s.value -= took
		_, err = setTimerFile(fd, s, unread)
	}
	return err
}
