//go:build amd64 || arm64

package tracer

import (
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"pestle/internal/runclock"
)

// This file has a case for each intercepted call that returns at once, so that no signal interrupts it.

// instantCall makes a call in several ways, and notes what it observes.
type instantCall struct {
	number systemCall
	run    func(call systemCall, note noter)
}

type noter func(what string, observed ...any)

var instantCalls = map[string]instantCall{
	"getppid":          {unix.SYS_GETPPID, tryGetppid},
	"clock_gettime":    {unix.SYS_CLOCK_GETTIME, tryClockGettime},
	"gettimeofday":     {unix.SYS_GETTIMEOFDAY, tryGettimeofday},
	"setitimer":        {unix.SYS_SETITIMER, trySetitimer},
	"getitimer":        {unix.SYS_GETITIMER, tryGetitimer},
	"timer_create":     {unix.SYS_TIMER_CREATE, tryTimerCreate},
	"timer_settime":    {unix.SYS_TIMER_SETTIME, tryTimerSettime},
	"timer_gettime":    {unix.SYS_TIMER_GETTIME, tryTimerGettime},
	"timer_getoverrun": {unix.SYS_TIMER_GETOVERRUN, tryTimerGetoverrun},
	"timer_delete":     {unix.SYS_TIMER_DELETE, tryTimerDelete},
	"timerfd_settime":  {unix.SYS_TIMERFD_SETTIME, tryTimerfdSettime},
	"socket":           {unix.SYS_SOCKET, trySocket},
	"setsockopt":       {unix.SYS_SETSOCKOPT, trySetsockopt},
	"listen":           {unix.SYS_LISTEN, tryListen},
	"io_submit":        {unix.SYS_IO_SUBMIT, tryDiskRequest},
	"utimensat":        {unix.SYS_UTIMENSAT, settingFileTimes(signedArgument(unix.AT_FDCWD))},
	"fstat": {unix.SYS_FSTAT, readingFileTimes(modifiedInStat, func(path string, status uintptr) []uintptr {
		fd, _ := unix.Open(path, unix.O_RDONLY, 0)
		return []uintptr{uintptr(fd), status}
	})},
	"newfstatat": {unix.SYS_NEWFSTATAT, readingFileTimes(modifiedInStat, func(path string, status uintptr) []uintptr {
		return []uintptr{0, addressOfText(path), status, unix.AT_SYMLINK_NOFOLLOW}
	})},
	"statx": {unix.SYS_STATX, readingFileTimes(modifiedInStatx, func(path string, status uintptr) []uintptr {
		return []uintptr{0, addressOfText(path), 0, unix.STATX_MTIME, status}
	})},
}

func makeInstantCalls(string) outcomes {
	result := outcomes{}
	for _, name := range slices.Sorted(maps.Keys(instantCalls)) {
		c := instantCalls[name]
		c.run(c.number, func(what string, observed ...any) { result[name+": "+what] = fmt.Sprint(observed) })
	}
	return result
}

// ageOf returns how long ago a wall time was, by the clock of the vDSO.
func ageOf(seconds int64) time.Duration { return roughly(int64(time.Since(time.Unix(seconds, 0)))) }

func tryGetppid(call systemCall, note noter) {
	note("with arguments", call.with(runclock.Magic+1, 1) == uintptr(os.Getppid()))
}

func tryClockGettime(call systemCall, note noter) {
	for clock := range uintptr(unix.CLOCK_TAI + 2) {
		note(fmt.Sprint("clock ", clock), call.with(clock, addressOf(new(unix.Timespec))))
	}
	for _, clock := range []int32{unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE} {
		note(fmt.Sprint("time of clock ", clock), ageOf(int64(readClock(clock).Seconds())))
	}
	for _, clock := range []int32{unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_COARSE} {
		note(fmt.Sprint("time of clock ", clock), roughly(int64(readClock(clock))-runclock.Monotonic()))
	}
	note("CPU time", roughly(int64(readClock(unix.CLOCK_PROCESS_CPUTIME_ID))))
	note("bad address", call.with(unix.CLOCK_REALTIME, unmapped))
}

func tryGettimeofday(call systemCall, note noter) {
	var now unix.Timeval
	note("result", call.with(addressOf(&now)))
	note("time", ageOf(now.Sec), now.Usec < 1e6)
	note("no address", call.with(0))
	note("bad address", call.with(unmapped))
}

// timerSetting is a struct itimerspec or itimerval.
type timerSetting struct{ interval, value [2]int64 }

func (s *timerSetting) String() string {
	return fmt.Sprint("in ", roughly(s.value[0]*int64(time.Second)), " and every ", s.interval)
}

const periodInSeconds = 120

// periodic returns the setting of a timer that first expires at or after a number of seconds.
func periodic(first int64) uintptr {
	return addressOf(&timerSetting{interval: [2]int64{periodInSeconds}, value: [2]int64{first}})
}

// overdue returns the absolute setting of a timer that has expired three times, the last half a period ago.
func overdue() uintptr { return periodic(time.Now().Unix() - 5*periodInSeconds/2) }

// trySettings tries a call whose last arguments are a new setting and room for the old one.
func trySettings(call systemCall, note noter, unit time.Duration, first ...uintptr) {
	set := func(setting, old uintptr) any { return call.with(append(first, setting, old)...) }
	old := new(timerSetting)
	note("arm", set(periodic(1200), addressOf(old)), old)
	note("large fraction", set(addressOf(&timerSetting{value: [2]int64{600, int64(time.Second / unit)}}), 0))
	note("negative", set(periodic(-1), 0))
	note("bad address", set(unmapped, 0))
	note("arm again", set(periodic(1800), addressOf(old)), old)
	note("bad address for the old setting", set(periodic(2400), unmapped))
	note("disarm", set(addressOf(new(timerSetting)), addressOf(old)), old)
}

// getsAlarm reports whether SIGALRM comes within a minute after a timer has been armed.
func getsAlarm(arm func()) bool {
	alarms := make(chan os.Signal, 1)
	signal.Notify(alarms, unix.SIGALRM)
	defer signal.Stop(alarms)
	arm()
	select {
	case <-alarms:
		return true
	case <-time.After(time.Minute):
		return false
	}
}

func trySetitimer(call systemCall, note noter) {
	trySettings(call, note, time.Microsecond, unix.ITIMER_REAL)
	note("signal", getsAlarm(func() { call.with(unix.ITIMER_REAL, addressOf(&timerSetting{value: [2]int64{0, 1000}})) }))
}

func tryGetitimer(call systemCall, note noter) {
	setting := new(timerSetting)
	systemCall(unix.SYS_SETITIMER).with(unix.ITIMER_REAL, periodic(1200))
	note("armed", call.with(unix.ITIMER_REAL, addressOf(setting)), setting)
	systemCall(unix.SYS_SETITIMER).with(unix.ITIMER_REAL, periodic(0))
	note("disarmed", call.with(unix.ITIMER_REAL, addressOf(setting)), setting)
	note("no address", call.with(unix.ITIMER_REAL, 0))
	note("bad address", call.with(unix.ITIMER_REAL, unmapped))
}

// newPOSIXTimer returns a timer that sends SIGALRM.
func newPOSIXTimer() (id uintptr) {
	systemCall(unix.SYS_TIMER_CREATE).with(unix.CLOCK_REALTIME, 0, addressOf(&id))
	return id
}

func tryTimerCreate(call systemCall, note noter) {
	id := addressOf(new(int32))
	note("monotonic", call.with(unix.CLOCK_MONOTONIC, 0, id))
	note("CPU time", call.with(unix.CLOCK_PROCESS_CPUTIME_ID, 0, id))
	note("unknown clock", call.with(99, 0, id))
	note("bad address", call.with(unix.CLOCK_MONOTONIC, unmapped, id))
}

func tryTimerSettime(call systemCall, note noter) {
	id, old := newPOSIXTimer(), new(timerSetting)
	trySettings(call, note, time.Nanosecond, id, 0)
	note("absolute", call.with(id, unix.TIMER_ABSTIME, periodic(time.Now().Unix()+1200)))
	note("overdue", getsAlarm(func() { call.with(id, unix.TIMER_ABSTIME, overdue(), addressOf(old)) }), old)
	note("after overdue", call.with(id, 0, periodic(0), addressOf(old)), old)
	note("unknown timer", call.with(signedArgument(-1), 0, periodic(1200)))
}

func tryTimerGettime(call systemCall, note noter) {
	id, setting := newPOSIXTimer(), new(timerSetting)
	defer systemCall(unix.SYS_TIMER_DELETE).with(id)
	note("new", call.with(id, addressOf(setting)), setting)
	systemCall(unix.SYS_TIMER_SETTIME).with(id, 0, periodic(1200))
	note("armed", call.with(id, addressOf(setting)), setting)
	note("bad address", call.with(id, unmapped))
}

func tryTimerGetoverrun(call systemCall, note noter) {
	id := newPOSIXTimer()
	note("new", call.with(id))
	getsAlarm(func() { systemCall(unix.SYS_TIMER_SETTIME).with(id, unix.TIMER_ABSTIME, overdue()) })
	note("overdue", call.with(id))
	systemCall(unix.SYS_TIMER_SETTIME).with(id, 0, periodic(0))
	note("disarmed", call.with(id))
}

func tryTimerDelete(call systemCall, note noter) {
	id := newPOSIXTimer()
	note("first", call.with(id))
	note("second", call.with(id))
	note("arm afterwards", systemCall(unix.SYS_TIMER_SETTIME).with(id, 0, periodic(1200)))
}

func tryTimerfdSettime(call systemCall, note noter) {
	const unknownFlag = 1 << 8
	fd := uintptr(must(unix.TimerfdCreate(unix.CLOCK_REALTIME, 0)))
	noteExpiries := func(what string) {
		count, old := new(uint64), new(timerSetting)
		systemCall(unix.SYS_READ).with(fd, addressOf(count), 8)
		call.with(fd, 0, periodic(0), addressOf(old))
		note(what, *count, old)
	}
	trySettings(call, note, time.Nanosecond, fd, 0)
	note("unknown flag", call.with(fd, unix.TFD_TIMER_ABSTIME|unknownFlag, overdue()))
	note("no timer", call.with(uintptr(newPipe()[0]), unix.TFD_TIMER_ABSTIME, overdue()))
	note("absolute with a bad address", call.with(fd, unix.TFD_TIMER_ABSTIME, overdue(), unmapped))
	noteExpiries("overdue")

	// On the clock, the three expiries really pass.
	if runclock.Active() {
		call.with(fd, 0, periodic(periodInSeconds))
		time.Sleep(7 * periodInSeconds * time.Second / 2)
	} else {
		call.with(fd, unix.TFD_TIMER_ABSTIME, overdue())
	}
	noteExpiries("unread")
}

func trySocket(call systemCall, note noter) {
	fd, opened := call.with(unix.AF_INET, unix.SOCK_DGRAM).(uintptr)
	note("datagrams", opened, unix.Close(int(fd)))
	note("wrong protocol", call.with(unix.AF_INET, unix.SOCK_DGRAM, unix.IPPROTO_TCP))
}

func trySetsockopt(call systemCall, note noter) {
	const size = 16
	socket := newLocalSocket()
	note("result", call.with(uintptr(socket), unix.SOL_SOCKET, unix.SO_RCVTIMEO, addressOf(&unix.Timeval{Sec: 7}), size))
	note("bad address", call.with(uintptr(socket), unix.SOL_SOCKET, unix.SO_RCVTIMEO, unmapped, size))
	note("timeout", *must(unix.GetsockoptTimeval(socket, unix.SOL_SOCKET, unix.SO_RCVTIMEO)))
}

func tryListen(call systemCall, note noter) {
	listener, _ := listenForOne()
	note("socket", call.with(uintptr(listener), 1))
	note("pipe", call.with(uintptr(newPipe()[0]), 1))
}

func tryDiskRequest(call systemCall, note noter) {
	context, result := submitPoll(newPipe()[0])
	note("result", result)
	note("bad address", call.with(context, 1, unmapped))
}

// The words of a struct stat and a struct statx that have the seconds of the last modification.
const modifiedInStat, modifiedInStatx = 11, 14

func readingFileTimes(modified int, args func(path string, status uintptr) []uintptr) func(systemCall, noter) {
	return func(call systemCall, note noter) {
		file, link, dangling := newPath(), newPath(), newPath()
		must(0, os.WriteFile(file, nil, 0o600))
		must(0, os.Symlink(file, link))
		must(0, os.Symlink("nowhere", dangling))
		for what, path := range map[string]string{"new file": file, "link": link, "dangling link": dangling, "no file": newPath()} {
			status := new([32]int64)
			result := call.with(args(path, addressOf(status))...)
			note(what, result, "is new:", ageOf(status[modified]) == 0)
		}
		status := new([32]int64)
		call.with(args(must(os.Executable()), addressOf(status))...)
		note("old file", status[modified])
		note("bad address", call.with(args(file, unmapped)...))
	}
}

// settingFileTimes tries a call whose last arguments are a path and two times.
func settingFileTimes(first ...uintptr) func(systemCall, noter) {
	return func(call systemCall, note noter) {
		path := newPath()
		must(0, os.WriteFile(path, nil, 0o600))
		set := func(what string, times uintptr) {
			note(what, call.with(append(first, addressOfText(path), times)...), ageOf(must(os.Stat(path)).ModTime().Unix()))
		}
		earlier := time.Now().Unix() - 600
		set("earlier", addressOf(&[4]int64{earlier, 0, earlier, 0}))
		set("bad address", unmapped)
		set("now", 0)
	}
}
