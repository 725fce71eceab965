package invariant

import (
	"fmt"
	"maps"
)

// Invariant names. They are stable identifiers that appear in findings.
const (
	OneLeader       = "one-leader"
	Order           = "order"
	NoWayBack       = "no-way-back"
	SameEntries     = "same-entries"
	SameState       = "same-state"
	DurableMajority = "durable-majority"
	Restart         = "restart"
	VoteKept        = "vote-kept"
	Statistics      = "statistics"
	Quarantine      = "quarantine"
	UsedOnce        = "used-once"
	NoIdling        = "no-idling"
	LetGo           = "let-go"
	DiskSyncs       = "disk-syncs"
	Descriptors     = "descriptors"
	Readable        = "readable"
	StepsDown       = "steps-down"
	SteadyLead      = "steady-lead"
	CatchesUp       = "catches-up"
	MajorityPace    = "majority-pace"
	OrderlyStop     = "orderly-stop"
	Agreement       = "agreement"
	CompleteLeader  = "complete-leader"
	Acknowledged    = "acknowledged"
	Repair          = "repair"
	LogTime         = "log-time"
	VoteWithData    = "vote-with-data"
	VoterCount      = "voter-count"
	ValidEntries    = "valid-entries"
	Tenants         = "tenants"
)

// Breach is a violation of an invariant.
type Breach struct {
	Name   string // name of the violated invariant
	Detail string // one-sentence description of the observed state
}

func violation(name, format string, args ...any) *Breach {
	return &Breach{Name: name, Detail: fmt.Sprintf(format, args...)}
}

// View is a broker's Raft state for one group.
type View struct {
	Leads    bool // the broker is the leader in Term
	Term     uint64
	Commit   uint64 // highest index that the broker knows to be committed
	Agreed   uint64 // term of the entry at Commit; 0 if the broker does not have that entry
	Applied  uint64
	Last     uint64 // index of the last entry in the journal; may be below Commit
	LastTerm uint64 // term of the entry at Last
	Held     uint64 // for a leader, the last index it had when elected or has written since; may exceed Last
	Chain    uint64 // running hash of all applied entries
	Vote     uint64 // broker voted for in Term; 0 if none
	GaveTerm uint64 // term of the last vote granted to another broker since the last restart; 0 if none
	Gave     uint64 // broker that received the vote in GaveTerm
	Members  uint64 // fingerprint of the voters and learners as of Applied
}

// Watch checks invariants against the states that the brokers of one run have reported.
type Watch struct {
	Now int64 // time of the next observation, in ns on any steady clock; set by the caller

	groups  []group // indexed by group number
	bodies  bodies
	removed map[uint64]int // for each removed node, the smallest size that the cluster was meant to have since
}

// group holds the observations of one Raft group.
type group struct {
	leaders  map[uint64]uint64 // leader of each term
	prefixes map[uint64]prefix // at each applied index that was observed
	states   map[uint64]state  // state observed at each applied index
	applied  uint64            // highest applied index on any broker
	newest   uint64            // highest term that had a leader
	commit   uint64            // highest commit index on any broker
	term     uint64            // highest term on any broker
	stable   stableLeader
	reading  leaderReading
	voters   []uint64    // most recent set of voters reported
	votedAt  uint64      // applied index at which the field voters was reported; 0 if it never was
	sizes    []groupSize // the sizes that the group has had, oldest first
	brokers  []broker    // indexed by node ID - 1
}

// prefix is the hash of the entries up to an index, and the fingerprint of the members after them.
type prefix struct{ chain, members uint64 }

// state is the hash of a replicated state and the broker that reported it.
type state struct{ node, sum uint64 }

// broker holds the latest observations of one broker in one group.
type broker struct {
	alive   bool // the broker has reported its Raft state since its last restart
	last    View
	durable View // state known to be durable when the broker last exited
	clock   clock
	lag     lag
}

// place identifies the source of a View in violation messages.
type place struct {
	node  uint64
	group uint32
	disk  bool // the Raft state was recovered from the broker's durable data
}

func (p place) String() string {
	text := fmt.Sprintf("broker-%d, group %d", p.node, p.group)
	if p.disk {
		text += ", on its disk"
	}
	return text
}

// New returns a Watch with no observations.
func New() *Watch { return &Watch{bodies: newBodies()} }

func (w *Watch) group(number uint32) *group {
	for int(number) >= len(w.groups) {
		w.groups = append(w.groups, group{leaders: map[uint64]uint64{}, states: map[uint64]state{}})
	}
	return &w.groups[number]
}

func (g *group) broker(node uint64) *broker {
	for uint64(len(g.brokers)) < node {
		g.brokers = append(g.brokers, broker{})
	}
	return &g.brokers[node-1]
}

// Begin records that a broker has started or restarted, and finished recovery.
func (w *Watch) Begin(node uint64) {
	for i := range w.groups {
		g := &w.groups[i]
		g.broker(node).alive = false
		if g.stable.node == node { // its downtime may have been too short to be observed
			g.stable.node = 0
		}
	}
}

// Forget records that a broker's disk may have lost data, so that it is not required to
// recover anything after a restart.
func (w *Watch) Forget(node uint64) {
	for i := range w.groups {
		w.groups[i].broker(node).durable = View{}
	}
}

// Applied returns the highest index that any broker has applied in a group.
func (w *Watch) Applied(number uint32) uint64 { return w.group(number).applied }

// Show records a broker's current Raft state in a group. It returns the invariant violation
// that this state reveals, or nil.
func (w *Watch) Show(node uint64, number uint32, v View) *Breach {
	g := w.group(number)
	b := g.broker(node)
	if b.alive && b.last == v {
		return nil
	}
	who := place{node: node, group: number}
	if found := checkOrder(who, v); found != nil {
		return found
	}
	if !b.alive {
		if found := b.checkRestart(who, v); found != nil {
			return found
		}
	} else if v.Term < b.last.Term || v.Commit < b.last.Commit || v.Applied < b.last.Applied {
		return violation(NoWayBack, "%s: Raft state went backwards to term %d, commit %d, applied %d from term %d, commit %d, applied %d",
			who, v.Term, v.Commit, v.Applied, b.last.Term, b.last.Commit, b.last.Applied)
	}
	b.clock.update(b.alive, b.last, v)
	deposed := g.checkStableLeader(who, w.Now, b, v)
	b.alive, b.last = true, v
	if v.Leads {
		if other, led := g.leaders[v.Term]; led && other != node {
			return violation(OneLeader, "%s: became leader of term %d, in which broker-%d was already leader", who, v.Term, other)
		}
		if v.Term > g.newest && max(v.Last, v.Held) < g.commit {
			return violation(CompleteLeader, "%s: became leader of term %d with a log that ends at index %d, but the commit index is %d", who, v.Term, max(v.Last, v.Held), g.commit)
		}
		g.leaders[v.Term], g.newest = node, max(g.newest, v.Term)
	}
	if found := g.checkCommit(who, v); found != nil {
		return found
	}
	if deposed != nil {
		return deposed
	}
	return g.checkApplied(who, v)
}

// checkCommit checks Raft's commit rule: the first broker to advance the commit index to an
// entry must be the leader of that entry's term. A later leader may commit older entries
// only by committing an entry of its own term.
func (g *group) checkCommit(who place, v View) *Breach {
	if v.Commit <= g.commit {
		return nil
	}
	g.commit = v.Commit
	if leader, led := g.leaders[v.Agreed]; led && leader != who.node { // the group's bootstrap entries have no leader
		return violation(Agreement, "%s: was the first to commit entry %d, but that entry is from term %d, whose leader was broker-%d", who, v.Commit, v.Agreed, leader)
	}
	return nil
}

// checkRestart checks that a restarted broker has the entries that were durable on its
// disk.
func (b *broker) checkRestart(who place, v View) *Breach {
	// The log may be shorter if the broker has seen a later term: that term's leader may
	// have truncated it, and even an unsynced truncation can survive a power loss.
	truncatable := v.Term > b.durable.LastTerm
	if v.Last < b.durable.Last && !truncatable || v.Applied < b.durable.Applied {
		return violation(Restart, "%s: restarted with last index %d and applied index %d, but last index %d and applied index %d were durable when it exited",
			who, v.Last, v.Applied, b.durable.Last, b.durable.Applied)
	}
	return nil
}

func checkOrder(who place, v View) *Breach {
	if v.Applied > v.Commit || v.Applied > v.Last || who.disk && v.Commit > v.Last {
		return violation(Order, "%s: log indexes are out of order: applied %d, commit %d, last %d", who, v.Applied, v.Commit, v.Last)
	}
	return nil
}

// checkApplied checks that the hash of the entries applied up to v.Applied and the members
// match earlier observations.
func (g *group) checkApplied(who place, v View) *Breach {
	if g.prefixes == nil {
		g.prefixes = map[uint64]prefix{}
	}
	switch known := g.prefixes[v.Applied]; {
	case known.chain == 0:
	case known.chain != v.Chain:
		return violation(SameEntries, "%s: the entries applied up to index %d have hash %016x, but another broker or an earlier incarnation had %016x", who, v.Applied, v.Chain, known.chain)
	case known.members != v.Members:
		return violation(SameState, "%s: has other voters or learners at applied index %d than another broker or an earlier incarnation had", who, v.Applied)
	}
	g.prefixes[v.Applied] = prefix{v.Chain, v.Members}
	g.applied = max(g.applied, v.Applied)
	forgetOld(g.prefixes, g.applied)
	return nil
}

// forgetOld removes the observations of old log indexes, once there are many.
func forgetOld[V any](byIndex map[uint64]V, latest uint64) {
	if len(byIndex) > 2*remembered {
		//det:orderfree each entry is kept or deleted on its own
		maps.DeleteFunc(byIndex, func(index uint64, _ V) bool { return index+remembered < latest })
	}
}

// Outvoted reports whether a broker still acts as a group's leader although a later term
// has had a leader.
func (w *Watch) Outvoted(node uint64, number uint32) bool {
	g := w.group(number)
	b := g.broker(node)
	return b.alive && b.last.Leads && b.last.Term < g.newest
}

// Holds records the hash of a broker's state at an applied index. It returns a violation if
// a different hash was recorded for that index.
func (w *Watch) Holds(node uint64, number uint32, applied, sum uint64) *Breach {
	g := w.group(number)
	known, held := g.states[applied]
	if held && known.sum != sum {
		return violation(SameState, "%s: state differs from that of broker-%d at the same applied index %d",
			place{node: node, group: number}, known.node, applied)
	}
	g.states[applied] = state{node, sum}
	forgetOld(g.states, g.applied)
	return nil
}

// Ended checks and records the durable state of a broker that has exited. The broker must
// recover all of it when it restarts.
func (w *Watch) Ended(node uint64, number uint32, durable View) *Breach {
	w.group(number).broker(node).durable = durable
	return w.Durable(node, number, durable)
}

// Durable checks the state that a broker would recover from its durable data alone.
func (w *Watch) Durable(node uint64, number uint32, v View) *Breach {
	who := place{node: node, group: number, disk: true}
	if b := w.group(number).broker(node); b.alive && b.last.GaveTerm > 0 && (v.Term < b.last.GaveTerm || v.Term == b.last.GaveTerm && v.Vote != b.last.Gave) {
		return violation(VoteKept, "%s: voted for broker-%d in term %d, but its disk has term %d and vote %d",
			place{node: node, group: number}, b.last.Gave, b.last.GaveTerm, v.Term, v.Vote)
	}
	if found := checkOrder(who, v); found != nil {
		return found
	}
	return w.group(number).checkApplied(who, v)
}

// Could checks a hypothetical restart: v is the Raft state that the broker would have
// recovered if a power loss had kept a different part of its unsynced data.
func (w *Watch) Could(node uint64, number uint32, v View) *Breach {
	if found := w.group(number).broker(node).checkRestart(place{node: node, group: number, disk: true}, v); found != nil {
		return found
	}
	return w.Durable(node, number, v)
}

// Majority checks that the highest applied entry of a group is durable on a majority of the
// voters. durable holds the state on each disk. Call it only while no disk has lost data.
func (w *Watch) Majority(number uint32, durable []View, voters int) *Breach {
	g, have := w.group(number), 0
	for _, v := range durable {
		if v.Last >= g.applied {
			have++
		}
	}
	if have <= voters/2 {
		return violation(DurableMajority, "group %d: entry %d was applied but is durable on only %d of %d disks", number, g.applied, have, voters)
	}
	return nil
}
