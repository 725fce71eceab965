package promise

import (
	"cmp"
	"fmt"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// Node is the view of one broker.
type Node interface {
	// Position returns the broker's applied index, term, role and clocks in a data group.
	// It returns the zero value if the broker does not know the group.
	Position(group uint32) step.Fact
	// ReadyClients appends the name of the client of each connection that could take a
	// message of a channel now. It looks at no more than limit connections.
	ReadyClients(list []string, partition, channel uint32, limit int) []string
	// Intact reports whether the broker's disk has kept all data. A broker may skip a
	// damaged message.
	Intact() bool
	// Stopping reports whether the broker has begun to shut down, and starts no new work.
	Stopping() bool
}

// Tracker holds the expected state of one cluster. All times are in ns.
type Tracker struct {
	// Skew is the total by which faults have moved the brokers' clocks. A message may be
	// that much early or late in true time, though never early on its group's clock.
	Skew int64
	// Delay is the total time for which faults may have held up entries and heartbeats. A
	// new leader's clock may lag by that much.
	Delay int64
	// Overloaded is set while the clients offer more than the cluster can take. A dying message
	// then waits for its share.
	Overloaded bool

	maxKeys int
	groups  []*group // indexed by group number
	served  int64    // number of deliveries
}

// group is the expected state of one Raft group.
type group struct {
	committed committedProposals

	index      uint64 // last entry that the tracker has applied
	term       uint64 // of that entry
	lead       int64  // highest reading of a leader's clock, minus the true time
	led        bool   // the field lead is set
	doubtsUpTo int64  // latest log time below feature level 5
	partitions table[*partition]
}

// New returns a tracker for an empty cluster. The argument is step.Thresholds.MaxProducers.
func New(maxKeys int) *Tracker { return &Tracker{maxKeys: cmp.Or(maxKeys, state.MaxProducers)} }

func (tr *Tracker) group(number uint32) *group {
	for int(number) >= len(tr.groups) {
		tr.groups = append(tr.groups, &group{})
	}
	return tr.groups[number]
}

// Observer checks one broker from its start to its exit.
type Observer struct {
	tracker *Tracker
	node    Node
	actual  *state.Shared
	leaders table[*leader]
	deaths  map[uint32][]int64 // by channel ID, the log times of the dead letters within pause_window
	breach  *invariant.Breach

	delay   int64    // Tracker.Delay at the last audit
	clients []string // reused result of Node.ReadyClients
}

// Watch returns the observer for a broker that has just recovered the given state.
func (tr *Tracker) Watch(n Node, actual *state.Shared) *Observer {
	return &Observer{tracker: tr, node: n, actual: actual, deaths: map[uint32][]int64{}}
}

// Observe records a fact that the broker reports at the true time now. It returns the first broken
// promise, or nil.
func (o *Observer) Observe(now int64, f *step.Fact) *invariant.Breach {
	switch key := leaderKey(f.Partition, f.Channel); {
	case o.breach != nil:
	case f.Kind == step.FactApplied:
		o.applied(now, f)
	case f.Kind == step.FactCommitted:
		o.checkOnce(f)
	case f.Kind == step.FactProposed:
		o.proposed(f)
	case f.Kind == step.FactStarted:
		o.started(f)
	case f.Kind == step.FactStopped || !f.Leads:
		o.leaders.remove(key)
	default:
		if l := o.leaders.get(key); l != nil && l.catchUp(f) {
			l.observe(now, f)
		}
	}
	return o.breach
}

func (o *Observer) fail(name, format string, args ...any) {
	if o.breach == nil {
		o.breach = &invariant.Breach{Name: name, Detail: fmt.Sprintf(format, args...)}
	}
}

// span formats a duration.
func span(ns int64) string { return fmt.Sprintf("%d ms", ns/step.Millisecond) }

// never is later than any time in a run, and leaves room for adding margins.
const never = 1<<63 - 1 - 1e15

// later adds a delay to a time without overflowing.
func later(t, delay int64) int64 {
	if delay > 0 && t > never-delay {
		return never
	}
	return t + delay
}
