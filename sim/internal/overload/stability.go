package overload

import (
	"slices"

	"pestle/sim/invariant"
)

const (
	// A node lags if it has not applied an entry that a majority had applied lagAfter ago. Entries that it has
	// applied ahead of its disk do not count.
	lagAfter = 500 * millisecond
	// lagLingers is the time for which a node may still be treated as lagging after it has caught up.
	lagLingers = 2 * second
)

// Node is the state of a broker at one instant.
type Node struct {
	ID       uint64
	Unready  string    // reason for which the node is unready, or ""
	Replicas []Replica // by group; nil while the node is down
}

// Replica is the state of a broker in one group.
type Replica struct {
	Term, Applied uint64
	Leads         bool
	Stands        bool // the node has voted for itself in Term
	Partial       bool // the node still lacks messages of a snapshot
	Returns       bool // the group prefers this node, and a leader has just handed over
}

// Stability checks that overload alone causes no election, and makes no node unready. A node that lags
// may be unready, and may lose its leaderships and get them back. The zero value is ready to use.
type Stability struct {
	groups     []groupState
	laggedAt   map[uint64]int64
	faultUntil int64
	Elections  int // number of new terms, including the allowed ones
}

type groupState struct {
	term, leader uint64
	applied      []progress // of a majority; the first is the latest one that is lagAfter old
}

type progress struct {
	at    int64
	index uint64
}

// Reset records that the links were reset. That is a fault: the heartbeats that a full link held are lost.
func (s *Stability) Reset(now int64) { s.faultUntil = now + lagLingers }

// LaggedSince reports whether a node has lagged at or after the given time.
func (s *Stability) LaggedSince(node uint64, since int64) bool {
	at, ok := s.laggedAt[node]
	return ok && at >= since
}

// Observe takes the state of all members, of which a majority must be up.
func (s *Stability) Observe(now int64, nodes []Node) (found *invariant.Breach) {
	if s.laggedAt == nil {
		s.laggedAt = map[uint64]int64{}
	}
	for _, n := range nodes {
		for len(s.groups) < len(n.Replicas) {
			s.groups = append(s.groups, groupState{})
		}
	}
	for group := range s.groups {
		s.noteLag(now, group, nodes)
	}
	for group := range s.groups {
		b := s.checkTerm(now, group, nodes)
		if found == nil {
			found = b
		}
	}
	if now < s.faultUntil {
		return nil
	}
	if found != nil {
		return found
	}
	return s.checkReady(now, nodes)
}

func (s *Stability) noteLag(now int64, group int, nodes []Node) {
	applied := make([]uint64, len(nodes))
	for i, n := range nodes {
		if n.Replicas != nil {
			applied[i] = n.Replicas[group].Applied
		}
	}
	slices.Sort(applied)
	g := &s.groups[group]
	g.applied = append(g.applied, progress{now, applied[(len(nodes)-1)/2]})
	for len(g.applied) > 1 && g.applied[1].at <= now-lagAfter {
		g.applied = g.applied[1:]
	}
	old := g.applied[0]
	for _, n := range nodes {
		lacksMessages := n.Replicas == nil || n.Replicas[group].Partial
		if lacksMessages || old.at <= now-lagAfter && n.Replicas[group].Applied < old.index {
			s.laggedAt[n.ID] = now
		}
	}
}

func (s *Stability) checkTerm(now int64, group int, nodes []Node) (found *invariant.Breach) {
	g := &s.groups[group]
	for _, n := range nodes {
		if n.Replicas == nil {
			continue
		}
		r := n.Replicas[group]
		if r.Stands && r.Term > g.term && g.leader != 0 {
			s.Elections++
			if !r.Returns && !s.LaggedSince(g.leader, now-lagLingers) {
				found = breach(invariant.OverloadStable, "broker-%d started term %d of group %d although no fault was active, and the leader, broker-%d, did not lag", n.ID, r.Term, group, g.leader)
			}
		}
		if r.Stands {
			g.term = max(g.term, r.Term)
		}
		if r.Leads && r.Term >= g.term {
			g.term, g.leader = r.Term, n.ID
		}
	}
	return found
}

func (s *Stability) checkReady(now int64, nodes []Node) *invariant.Breach {
	for _, n := range nodes {
		if n.Unready != "" && !s.LaggedSince(n.ID, now-lagLingers) {
			return breach(invariant.OverloadStable, "broker-%d is unready although no fault is active, and it does not lag behind the others: %s", n.ID, n.Unready)
		}
	}
	if !slices.ContainsFunc(nodes, func(n Node) bool { return n.Unready == "" }) {
		return breach(invariant.OverloadStable, "all brokers are unready although no fault is active; broker-%d says: %s", nodes[0].ID, nodes[0].Unready)
	}
	return nil
}
