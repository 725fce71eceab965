package check

import "pestle/internal/finding"

// This file lists all that the checks need from the checker. Times are in ns.

// Config holds the parts of the plan that the checks need.
type Config struct {
	Recovery, MsgTimeout int64
	HasConsumers         bool // Pestle's own consumers read the inputs too
	HiddenRetries        bool // a client library may repeat a send by itself
	KeepsOrder           bool // the brokers keep the order of a partition
	ReordersAfterFaults  bool // a fault may change that order
	Causes               Causes
}

// Causes holds the sets of causes that the checks tell apart.
type Causes struct {
	Gone       finding.Excuse // a fault has ended a process
	Redelivery finding.Excuse // a fault can have caused a redelivery

	Backlog, LatePublish, MalformedInput, NotPromised, StaleDelivery finding.Excuse
}

// Run answers the checks' questions about the rest of the history.
type Run interface {
	// State returns the state after the events so far.
	State() State
	// RecentFaults returns the latest faults, oldest first.
	RecentFaults() []Fault
	// OnBrokers returns those of the given causes that affected some broker between two times.
	OnBrokers(from, to int64, of finding.Excuse) finding.Excuse
	// Deduplicates reports whether the brokers store only one copy of an input that is sent again.
	Deduplicates(id string) bool
	// Counter returns the number in an input's ID.
	Counter(id string) uint64
	// Partition returns the partition of a position, or "".
	Partition(pos string) string
	// At formats a time.
	At(t int64) string
}

// State is the state of a run.
type State struct {
	Now            int64
	LostLines      bool  // lines are missing from the history
	Faulted        bool  // a fault has taken effect
	LastFaultEnded int64 // the time at which a fault last ended
	Quiet          bool  // a quiet window is open
	QuietSince     int64 // the start of the latest quiet window
}

// isQuietAt reports whether a quiet window is open and contains time t.
func (s State) isQuietAt(t int64) bool { return s.Quiet && t >= s.QuietSince }

// Fault is a fault that has taken effect.
type Fault struct {
	Kind, Target string
	Began        int64
}

// Deadline is an obligation of the service to do something within a time.
type Deadline struct {
	From, Allowed    int64
	Slack            int64 // the further time that a slow start adds
	IgnoresSlowStart bool  // a slow start of the brokers does not extend it
}

// plain returns the deadline without any extension.
func (d Deadline) plain() int64 { return d.From + d.Allowed }

// Deadlines judges the service's deadlines, whose clock stops while the test machine is slow.
type Deadlines interface {
	// Starved records that an instance waited for a CPU.
	Starved(from, to int64)
	// SetCoarseJumps says whether gaps in the harness's heartbeats are jumps of the clock, which extend nothing.
	SetCoarseJumps(coarse bool)
	// Timeout returns the deadline for something that the harness has waited for from a time until now.
	Timeout(from int64) Deadline
	// BrokersSlack returns by how much the brokers' own deadline for progress from a time is extended.
	BrokersSlack(from int64) int64
	// Passed reports whether the extended deadline is before time t.
	Passed(d Deadline, t int64) bool
	// MetAt checks an obligation that was met at time t. The function describes the violation.
	MetAt(d Deadline, t int64, violation func(due int64) finding.Violation)
	// Missed returns the violations of the obligations that were passed to MetAt.
	Missed() []finding.Violation
}

type run struct {
	Run
	Deadlines
	cfg Config
}
