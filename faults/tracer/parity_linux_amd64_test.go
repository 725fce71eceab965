package tracer

import (
	"time"

	"golang.org/x/sys/unix"
)

// This file has the cases of the calls that arm64 lacks.

func init() {
	blockingCalls["poll"] = blockingCall{unix.SYS_POLL, timedOrNot, polling(timeLimit.milliseconds)}
	blockingCalls["select"] = blockingCall{unix.SYS_SELECT, timedOrNot, selecting(time.Microsecond)}
	blockingCalls["epoll_wait"] = blockingCall{unix.SYS_EPOLL_WAIT, timedOrNot, epolling(timeLimit.milliseconds)}

	byPath := func(path string, status uintptr) []uintptr { return []uintptr{addressOfText(path), status} }
	instantCalls["stat"] = instantCall{unix.SYS_STAT, readingFileTimes(modifiedInStat, byPath)}
	instantCalls["lstat"] = instantCall{unix.SYS_LSTAT, readingFileTimes(modifiedInStat, byPath)}
	instantCalls["utimes"] = instantCall{unix.SYS_UTIMES, settingFileTimes()}
	instantCalls["time"] = instantCall{unix.SYS_TIME, tryTime}
	instantCalls["alarm"] = instantCall{unix.SYS_ALARM, tryAlarm}
}

func tryTime(call systemCall, note noter) {
	var stored int64
	returned := int64(call.with(addressOf(&stored)).(uintptr))
	note("time", ageOf(returned), stored == returned)
	note("no address", ageOf(int64(call.with(0).(uintptr))))
	note("bad address", call.with(unmapped))
}

func tryAlarm(call systemCall, note noter) {
	note("arm", call.with(1200))
	note("disarm", roughly(int64(call.with(0).(uintptr))*int64(time.Second)))
	note("disarm again", call.with(0))
}
