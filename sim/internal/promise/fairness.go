package promise

import (
	"slices"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

const (
	// lateAfter is how long a message may be overdue before it counts as late.
	lateAfter = 250 * step.Millisecond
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
func (l *leader) checkTurn(f *step.Fact) {
	l.clients = l.node.ReadyClients(l.clients[:0], f.Partition, f.Channel, mostConnections)
	if len(l.clients) == mostConnections || !slices.Contains(l.clients, f.Client) {
		l.turns = nil // the partition may have an owner, or more connections than the tracker sees
		return
	}
	l.turns = slices.DeleteFunc(l.turns, func(t turn) bool { return t.client == f.Client || !slices.Contains(l.clients, t.client) })
	for _, client := range l.clients {
		if client != f.Client && !slices.ContainsFunc(l.turns, func(t turn) bool { return t.client == client }) {
			l.turns = append(l.turns, turn{client: client})
		}
	}
	for i := range l.turns {
		t := &l.turns[i]
		if t.passed, t.rivals = t.passed+1, max(t.rivals, len(l.clients)); t.passed > roundsToWait*(t.rivals+1) {
			l.fail(invariant.FairShare, "the client %s had credit on %s, but the last %d messages all went to other clients", t.client, l.name(), t.passed)
		}
	}
}

// stall is a period in which a channel delivers nothing although it could.
type stall struct {
	since  int64 // on the group's clock; 0 if the channel is not stalled
	served int64 // deliveries of all channels when the stall began
}

// auditDelivery checks that the channel does not sit on an overdue message while a consumer is ready.
func (l *leader) auditDelivery(at *step.Fact, diskWorks bool) {
	_, onlyRetries := l.atRetryLimit()
	m, since, _ := l.head(at.Clock-lateAfter, onlyRetries)
	switch served := l.tracker.served; {
	case m == nil || !diskWorks || l.channel.Paused || len(l.node.ReadyClients(l.clients[:0], l.partition.ID, l.channel.ID, mostConnections)) == 0:
		l.stall = stall{}
	case l.stall.since == 0:
		l.stall = stall{at.Clock, served}
	case at.Clock-l.stall.since <= stallAfter:
	case served > l.stall.served && since == m.logTime:
		l.blame(invariant.FairShare, m.offset, "has waited for %s although a consumer had credit, while other channels delivered %d messages", span(at.Clock-l.stall.since), served-l.stall.served)
	default:
		l.blame(invariant.DueTime, m.offset, "is overdue by %s although a consumer has credit", span(at.Clock-since))
	}
}
