package invariant

import "fmt"

// Names of the invariants about resources.
const (
	NoLeaks      = "no-leaks"
	BoundedWork  = "bounded-work"
	BoundedWaits = "bounded-waits"
)

// BytesPerUnit is the number of bytes of input that count as one unit. It is the size of the
// shortest command.
const BytesPerUnit = 4

const (
	freeWork     = 64 // units that any step may use
	workPerUnit  = 4  // units of work for each unit of input, each object and each message of the quota
	freeProposed = 16 // entries that any step may propose
	freeRepeats  = 2  // further copies of an append, which a heartbeat and a rejection may cause
)

// Step describes the cost of one step of a broker, and the sizes that can justify it.
type Step struct {
	Work     int64 // counted events, timers and loop iterations
	Proposed int64 // entries proposed
	Moved    int64 // dead letters among them, which count against Quota

	// Further copies of one append to one follower, and their size. Without such copies, Raft's window
	// bounds the bytes that a step sends.
	Repeats, RepeatedBytes int64

	Input   int64 // events, plus their bytes in units of BytesPerUnit
	Applied int64 // size of the applied entries, multiplied by the channels that each affects
	Sweeps  int64 // requests and entries that may visit everything once, such as /stats or a deletion
	Objects int64 // topics, channels, settings, connections, timers and messages in flight
	Backlog int64 // unfinished messages, counted once for each channel
	Quota   int64 // messages of the backlog that the broker means to handle in one step
}

// Excess describes how the step exceeds its bounds, or returns "" if it does not. The bounds
// are linear, and the backlog counts only up to the quota. A step exceeds them if its cost is
// quadratic, or if it does a job that should be spread over several steps.
func (s Step) Excess() string {
	size := s.Input + s.Applied + s.Objects
	allowed := freeWork + workPerUnit*(size+min(s.Quota, s.Backlog)+s.Sweeps*(s.Objects+s.Backlog))
	allowedEntries := freeProposed + size + min(s.Moved, s.Quota)
	switch {
	case s.Work > allowed:
		return fmt.Sprintf("did %d units of work in one step, where %d are allowed for %d units of input, %d objects and a quota of %d messages",
			s.Work, allowed, s.Input+s.Applied, s.Objects, s.Quota)
	case s.Repeats > freeRepeats:
		return fmt.Sprintf("sent a follower the same entries %d more times in one step, which took %d bytes", s.Repeats, s.RepeatedBytes)
	case s.Proposed > allowedEntries:
		return fmt.Sprintf("proposed %d entries in one step, where %d are allowed for %d units of input and %d objects",
			s.Proposed, allowedEntries, s.Input+s.Applied, s.Objects)
	}
	return ""
}
