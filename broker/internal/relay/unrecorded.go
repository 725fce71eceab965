package relay

import (
	"cmp"
	"slices"
)

// A leader may fail before it has replicated a delivery, while the message still reaches its consumer. If the
// consumer holds the message, its home reports the attempt count to the next leader. If the consumer has given it
// back, that answer is lost with the leader, and the next one would deliver the same attempt again.
//
// The home therefore keeps an answer until it has applied the entry that records the delivery, and repeats the
// answers that are left to the next leader. The log cannot have an answer without its delivery, so no failure
// counts twice.

// unrecorded is an answer to a delivery that the log does not have yet.
type unrecorded struct {
	answer
	tap  *tap
	tick uint64 // when it was sent
}

// keepAnswer remembers an answer that was sent to the tap's leader.
func (r *Relay) keepAnswer(t *tap, x answer) {
	g := t.group
	hasRoom := len(g.unrecorded) < cmp.Or(r.Config.Thresholds.MaxRemembered, maxRemembered)
	if r.peers.Exist() && hasRoom && t.ch.LacksDelivery(x.Claim) {
		g.unrecorded = append(g.unrecorded, unrecorded{answer: x, tap: t, tick: r.Ticks})
	}
}

// forgetRecorded drops the answers that no later leader needs.
func (r *Relay) forgetRecorded(g *group) {
	g.unrecorded = slices.DeleteFunc(g.unrecorded, func(x unrecorded) bool {
		r.Work++
		return r.Ticks-x.tick > rememberTicks || g.taps[x.tap.id] != x.tap || !x.tap.ch.LacksDelivery(x.Claim)
	})
}

// oweUnrecorded is called before a session with a leader of the given term replaces the last one. The answers are
// repeated only if this node has applied all that the former leader has committed.
func (r *Relay) oweUnrecorded(g *group, term uint64) {
	s := r.consensus.Replica(g.id)
	if applied, _ := s.Log.Term(s.Applied); applied == term && term != g.session.term {
		r.forgetRecorded(g)
		for _, x := range g.unrecorded {
			x.tap.owed = append(x.tap.owed, x.answer)
		}
	}
	g.unrecorded = nil
}
