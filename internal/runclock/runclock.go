// Package runclock lets a process talk to the tracer that keeps its clock. That tracer skips the
// time in which every process of a run sleeps. Without such a tracer, all requests do nothing.
//
//	release := runclock.Hold()          // the clock cannot see what this process now waits for
//	reply, err := engine.Call(request)
//	release()
//	runclock.KeepExact(2 * time.Second) // work is in flight
//	began := runclock.Real()            // for what concerns the machine, such as a stall
//
// A request is a call of getppid with Magic as its first argument, which the tracer intercepts.
package runclock

import (
	"encoding/json"
	"sync"
	"time"
)

// Magic marks a request. As the sixth argument of clock_gettime, it asks for the machine's time.
const Magic = 0x70657374

// Answered is added to the result of each request that a tracer has handled.
const Answered = 1 << 30

// Request is the second argument of the call. A number or the address of a buffer follows it, and
// then the buffer's size.
type Request uint64

// The requests.
const (
	AskPresence Request = iota + 1
	AskHold
	AskRelease
	AskExact  // with a duration in ns
	AskStatus // with a buffer, which gets a Status as JSON; the result is its length
	AskWatch  // with a buffer that describes an instance of the service under test
	AskExpect // with a buffer that has the name of a follower
	AskDismiss
	AskPatience
	AskLeeway // with a Leeway
)

// Leeway says which timers a long quiet wait may make more than a second late.
type Leeway uint8

// No leeway covers a timer of the service under test.
const (
	NoLeeway  Leeway = iota
	LateTicks        // timers after which a store or a broker causes no traffic
)

// Status is what the clock has done so far.
type Status struct {
	Skipped     time.Duration
	Jumps       int
	CoarseJumps int      // jumps that made a short timer late
	LateJumps   int      // those of them that made a timer of the service under test late
	Stopped     string   // a clause that says why time is no longer skipped, or ""
	Obstacle    string   // a clause that says what prevented most jumps since the previous Status, or ""
	Privileged  string   // a program that could not gain its privileges because it was traced, or ""
	Members     []string // the names of the other tracers that follow this clock
}

// Active reports whether a tracer keeps this process's clock.
var Active = sync.OnceValue(func() bool {
	_, answered := ask(AskPresence, 0, nil)
	return answered
})

// Hold makes time pass normally until release is called. release may be called again.
func Hold() (release func()) {
	ask(AskHold, 0, nil)
	return sync.OnceFunc(func() { ask(AskRelease, 0, nil) })
}

// Expect makes time pass normally whenever the tracer with a name does not follow the clock, until
// dismiss is called. That covers its program's start, and the time until the caller has seen its exit.
func Expect(follower string) (dismiss func()) {
	ask(AskExpect, 0, []byte(follower))
	return sync.OnceFunc(func() { ask(AskDismiss, 0, []byte(follower)) })
}

// KeepExact makes each jump end at the next timer, for the given time from now. Afterwards the
// jumps grow with the length of the quiet period.
func KeepExact(length time.Duration) { ask(AskExact, uintptr(length), nil) }

// Grant begins a long quiet wait with a leeway, or ends one with NoLeeway. KeepExact takes precedence.
func Grant(leeway Leeway) { ask(AskLeeway, uintptr(leeway), nil) }

// AllowLateTimers lets this process's timers of up to a second be several seconds late in a long quiet
// wait. It is for a process whose ticks only keep records: waking it at each jump would double the cost.
func AllowLateTimers() { ask(AskPatience, 0, nil) }

// Read returns the clock's status, which is zero unless Active.
func Read() (status Status) {
	buffer := make([]byte, 64<<10)
	if size, answered := ask(AskStatus, 0, buffer); answered {
		_ = json.Unmarshal(buffer[:size], &status) // the tracer is this same program
	}
	return status
}

// Watch asks the tracer to report the calls of this process and its descendants, from its next
// exec. It reports whether the tracer has agreed.
func Watch(description []byte) bool {
	_, answered := ask(AskWatch, 0, description)
	return answered
}

// RealSince returns the real time that has passed since a result of Real.
func RealSince(began time.Duration) time.Duration { return Real() - began }
