package tracer

import (
	"time"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/timekeeper"
)

// clock is the time of a tracer's programs. See timekeeper.Keeper for its methods.
type clock interface {
	Now() int64
	Add(tid, pid, parent int)
	MarkUnderTest(pid int)
	AddStandIn(fd int)
	Forget(tid int)
	Exec(pid int)
	Park(tid int, parked bool)
	Enter(tid int, number int64, args arguments) (followExit bool)
	Stopped(tid int, stop timekeeper.Stop, result int64)
	NoteTransfer(tid int, t timekeeper.Transfer)
	Answer(tid, result int)
	Advance() (pause int64)
}

// transfer returns what the clock needs to know about a call.
func (e *Event) transfer() timekeeper.Transfer {
	return timekeeper.Transfer{Target: e.Target, Sends: e.Op == Write, Data: e.Data}
}

// realTime is the clock of a tracer that skips no time.
type realTime struct{}

func (realTime) Add(int, int, int)                     {}
func (realTime) MarkUnderTest(int)                     {}
func (realTime) AddStandIn(int)                        {}
func (realTime) Forget(int)                            {}
func (realTime) Exec(int)                              {}
func (realTime) Park(int, bool)                        {}
func (realTime) Enter(int, int64, arguments) bool      { return false }
func (realTime) Stopped(int, timekeeper.Stop, int64)   {}
func (realTime) NoteTransfer(int, timekeeper.Transfer) {}
func (realTime) Answer(int, int)                       {}

// Advance returns the time after which a signal that came just before the tracer's wait is made up for.
func (realTime) Advance() int64 { return int64(100 * time.Millisecond) }

func (realTime) Now() int64 {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // this clock always exists
	return now.Nano()
}
