package promise

import (
	"slices"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

const (
	// mostConnections limits how many of a channel's connections the tracker looks at.
	mostConnections = 16
	// roundsToWait is how many rounds of deliveries to all other ready connections a client
	// may sit out. A round-robin broker needs one; the rest allows for other fair policies.
	roundsToWait = 4
	// stallAfter is how long a channel may deliver nothing although it has an overdue message
	// and a ready consumer. It exceeds the broker's pause after a failed read.
	stallAfter = 1500 * step.Millisecond
)

// turn counts the consecutive deliveries that went to others while a client had credit.
type turn struct {
	client string
	passed int
	rivals int // most connections that were ready at one of those deliveries
}

// checkTurn checks that a delivery does not pass over a client that has waited too long.
// All connections of one client count as one, because a broker may prefer one of them to
// keep the messages in order.
func (tr *Tracker) checkTurn(n Node, ch *channel, f step.Fact) *invariant.Breach {
	tr.clients = n.ReadyClients(tr.clients[:0], f.Partition, f.Channel, mostConnections)
	if ch.partition.managed || len(tr.clients) == mostConnections || !slices.Contains(tr.clients, f.Client) {
		ch.turns = nil // the partition may have an owner, or more connections than the tracker sees
		return nil
	}
	ch.turns = slices.DeleteFunc(ch.turns, func(t turn) bool { return t.client == f.Client || !slices.Contains(tr.clients, t.client) })
	for _, client := range tr.clients {
		if client != f.Client && !slices.ContainsFunc(ch.turns, func(t turn) bool { return t.client == client }) {
			ch.turns = append(ch.turns, turn{client: client})
		}
	}
	for i := range ch.turns {
		t := &ch.turns[i]
		if t.passed, t.rivals = t.passed+1, max(t.rivals, len(tr.clients)); t.passed > roundsToWait*(t.rivals+1) {
			return breach(invariant.FairShare, "the client %s had credit on %s, but the last %d messages all went to other clients", t.client, ch.name, t.passed)
		}
	}
	return nil
}

// stall is a period in which a channel delivers nothing although it could.
type stall struct {
	since  int64 // on the group's clock; 0 if the channel is not stalled
	served int64 // deliveries of all channels when the stall began
}

// Audit checks that no channel that a broker leads sits on an overdue message while a
// consumer is ready. The last argument says whether the broker's disk can be read at its
// usual speed; if not, the broker cannot be blamed for waiting.
func (tr *Tracker) Audit(n Node, diskWorks bool) *invariant.Breach {
	served := int64(0)
	for _, g := range tr.groups {
		served += g.served
	}
	for number, g := range tr.groups {
		if len(g.channels) == 0 {
			continue
		}
		at := n.Position(uint32(number))
		if !at.Leads || at.Term < g.term {
			continue
		}
		g.term = at.Term
		for _, ch := range g.channels {
			ch.enterTerm(at.Term)
			offset, could := tr.couldDeliver(n, ch, at)
			switch {
			case !could || !diskWorks || !n.Intact():
				ch.stall = stall{}
			case ch.stall.since == 0:
				ch.stall = stall{at.Clock, served}
			case at.Clock-ch.stall.since <= stallAfter:
			case served > ch.stall.served && !ch.wasDelayed(offset):
				return breach(invariant.FairShare, "%s has waited for %s although a consumer had credit, while other channels delivered %d messages", ch.describe(offset), span(at.Clock-ch.stall.since), served-ch.stall.served)
			default:
				return breach(invariant.DueTime, "%s is overdue by %s although a consumer has credit", ch.describe(offset), span(at.Clock-ch.dueBy(offset, ch.message(offset))))
			}
		}
	}
	return nil
}

// wasDelayed reports whether a message was published with a delay or requeued.
func (ch *channel) wasDelayed(offset uint64) bool {
	return ch.partition.at(offset).deferred || ch.message(offset).latestDue != 0
}

// couldDeliver returns an overdue message of a channel that has a ready consumer.
func (tr *Tracker) couldDeliver(n Node, ch *channel, at step.Fact) (offset uint64, could bool) {
	p := ch.partition
	if p.managed || ch.paused || at.Index < p.changedAt || ch.floor >= p.end() {
		return 0, false
	}
	if tr.clients = n.ReadyClients(tr.clients[:0], ch.partitionID, ch.id, mostConnections); len(tr.clients) == 0 {
		return 0, false
	}
	for o := ch.floor; o < p.end(); o++ {
		if x := ch.message(o); !x.taken && !x.maybeDone && !p.at(o).discarded && ch.dueBy(o, x)+lateAfter < at.Clock {
			return o, true
		}
	}
	return 0, false
}
