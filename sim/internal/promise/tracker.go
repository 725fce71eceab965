package promise

import (
	"fmt"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

// Node is the tracker's view of one broker.
type Node interface {
	// Position returns the broker's applied index, term, role and clock in a data group.
	// It returns the zero value if the broker does not know the group.
	Position(group uint32) step.Fact
	// ReadyClients appends the name of the client of each connection that could take a
	// message of a channel now. It looks at no more than limit connections.
	ReadyClients(list []string, partition, channel uint32, limit int) []string
	// Intact reports whether the broker's disk has kept all data. A broker may skip a
	// damaged message.
	Intact() bool
}

// Tracker holds the promises of one cluster. All times are in ns.
type Tracker struct {
	// Skew is the total by which faults have moved the brokers' clocks. A message may be
	// that much early or late in true time, though never early on its group's clock.
	Skew int64
	// Delay is the total time for which faults may have held up entries and heartbeats. A
	// new leader's clock may lag by that much.
	Delay int64

	groups     []*group // indexed by group number
	partitions map[uint32]*partition
	opened     map[uint32]bool // includes the partitions that are no longer modelled
	clients    []string        // reused result of Node.ReadyClients
}

// group is the tracked state of one Raft group.
type group struct {
	index    uint64 // last entry that the tracker has applied
	term     uint64 // latest term that is known to have had a leader
	lead     int64  // highest reading of a leader's clock, minus the true time
	led      bool   // the field lead is set
	served   int64  // number of deliveries
	channels []*channel
}

// partition is the tracked state of one log of messages.
type partition struct {
	first    uint64 // offset of messages[0]
	messages []published
	channels map[uint32]*channel
	// managed is set once the partition has a setting, such as a retry policy or a TTL, or a
	// message with its own TTL or for one channel. Its messages may then be held back or dropped,
	// so the tracker judges only what is delivered.
	managed   bool
	paused    bool
	pausedAt  uint64 // while paused, the first offset that the channels must not see
	changedAt uint64 // index of the last entry that paused, resumed or emptied the partition or a channel
}

func (p *partition) next() uint64 { return p.first + uint64(len(p.messages)) }

func (p *partition) at(offset uint64) *published { return &p.messages[offset-p.first] }

// published is what all channels share about a message.
type published struct {
	due       dueTime // for a message without a delay, only the timestamp
	deferred  bool
	seen      int64 // the group's clock when the leader applied the publish
	discarded bool  // the topic was emptied before any channel saw the message
}

// dueTime is the earliest time at which a message may be delivered.
type dueTime struct {
	clock int64 // on the group's clock
	true  int64 // in true time; 0 if unknown
}

// New returns a tracker for an empty cluster.
func New() *Tracker { return &Tracker{partitions: map[uint32]*partition{}, opened: map[uint32]bool{}} }

func (tr *Tracker) group(number uint32) *group {
	for int(number) >= len(tr.groups) {
		tr.groups = append(tr.groups, &group{})
	}
	return tr.groups[number]
}

// Observe records a fact that a broker reports at the true time now. It returns the broken
// promise that the fact reveals, or nil.
func (tr *Tracker) Observe(now int64, n Node, f step.Fact) *invariant.Breach {
	g := tr.group(f.Group)
	if f.Kind == step.FactApplied {
		tr.applied(now, g, f)
		return nil
	}
	if f.Term < g.term {
		return nil // a deposed leader cannot know what its successor has promised
	}
	g.term = f.Term
	p := tr.partitions[f.Partition]
	if p == nil || p.channels[f.Channel] == nil || f.Offset < p.first || f.Offset >= p.next() {
		return nil
	}
	ch := p.channels[f.Channel]
	ch.enterTerm(f.Term)
	switch f.Kind {
	case step.FactAssigned:
		g.served++
		if found := tr.checkClock(now, g, f); found != nil {
			return found
		}
		if found := tr.assigned(now, n, ch, f); found != nil {
			return found
		}
		return tr.checkTurn(n, ch, f)
	case step.FactAdopted:
		ch.adopted(f)
	case step.FactTakenBack:
		ch.takenBack(f)
	case step.FactSent:
		return ch.sent(f)
	case step.FactRequeued:
		ch.requeued(now, f)
	case step.FactFinished:
		ch.finished(f)
	}
	return nil
}

// clockLag is how much a group's clock may lose without any fault, through network and disk
// latency and during elections.
const clockLag = 2000 * step.Millisecond

// checkClock checks that a leader's clock has not fallen behind that of earlier leaders,
// which would make every delayed message late.
func (tr *Tracker) checkClock(now int64, g *group, f step.Fact) *invariant.Breach {
	lead := f.Clock - now
	if !g.led || lead > g.lead {
		g.lead, g.led = lead, true
	}
	if lost := g.lead - lead; lost > clockLag+tr.Skew+tr.Delay {
		return breach(invariant.DueTime, "the clock of group %d has lost %s since an earlier leader, which is more than the faults explain, so all delayed messages are late", f.Group, span(lost))
	}
	return nil
}

func breach(name, format string, args ...any) *invariant.Breach {
	return &invariant.Breach{Name: name, Detail: fmt.Sprintf(format, args...)}
}

// span formats a duration.
func span(ns int64) string { return fmt.Sprintf("%d ms", ns/step.Millisecond) }
