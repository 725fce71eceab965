package promise

import (
	"fmt"
	"math"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

const (
	// lateAfter is how long a message may be overdue before it counts as late.
	lateAfter = 250 * step.Millisecond
	// grain allows for rounding in the simulated clocks.
	grain = step.Millisecond
)

// channel is the tracked state of one channel on one partition.
type channel struct {
	name            string
	partition       *partition
	partitionID, id uint32
	paused          bool
	start           uint64    // messages below this offset were discarded, or precede the channel
	floor           uint64    // messages below this offset are durably finished or discarded
	first           uint64    // offset of messages[0]
	messages        []message // grows as messages are delivered

	// The remaining fields describe the current leader.
	term    uint64
	pending []change // what the leader has done that is not known to be committed, oldest first
	newest  int64    // latest due time among the messages that the leader has delivered
	turns   []turn
	stall   stall
}

// promised is what a leader must know about a message.
type promised struct {
	attempts uint16  // number of deliveries
	due      dueTime // set by the last requeue
	finished bool
}

// message is the state of one message on one channel.
type message struct {
	durable promised // binds every leader
	live    promised // binds the leader of term
	term    uint64
	taken   bool // the leader of term has chosen a consumer, and has not accepted a requeue since
	counted bool // the leader of term has sent the message, so live.attempts is exact

	// Upper bounds, which include what earlier leaders may have failed to commit.
	assigned  int   // number of times that a consumer was chosen
	latestDue int64 // latest due time of any requeue, on the group's clock
	maybeDone bool  // some leader accepted a FIN
}

// change is the state of a message after its leader changed it.
type change struct {
	clock  int64
	offset uint64
	to     promised
}

func (ch *channel) enterTerm(term uint64) {
	if ch.term != term {
		ch.term, ch.pending, ch.newest, ch.turns, ch.stall = term, ch.pending[:0], 0, nil, stall{}
	}
}

// message returns the state of a message as the current leader must see it.
func (ch *channel) message(offset uint64) *message {
	if offset < ch.first {
		return &message{}
	}
	for offset-ch.first >= uint64(len(ch.messages)) {
		ch.messages = append(ch.messages, message{})
	}
	x := &ch.messages[offset-ch.first]
	if x.term != ch.term {
		x.term, x.live, x.taken, x.counted = ch.term, x.durable, false, false
	}
	return x
}

func (ch *channel) describe(offset uint64) string {
	return fmt.Sprintf("message %d of %s", offset, ch.name)
}

// commit makes durable what the leader of a term did before it proposed a progress entry at
// the time asOf.
func (ch *channel) commit(term uint64, asOf int64) {
	n := 0
	for ; term == ch.term && n < len(ch.pending) && ch.pending[n].clock < asOf; n++ {
		ch.message(ch.pending[n].offset).durable = ch.pending[n].to
	}
	ch.pending = ch.pending[:copy(ch.pending, ch.pending[n:])]
	for ch.floor-ch.first < uint64(len(ch.messages)) && ch.messages[ch.floor-ch.first].durable.finished {
		ch.floor++
	}
}

func (ch *channel) changed(f step.Fact, x *message) {
	ch.pending = append(ch.pending, change{f.Clock, f.Offset, x.live})
}

// dueBy returns the time on the group's clock by which a waiting message is certainly due.
func (ch *channel) dueBy(offset uint64, x *message) int64 {
	msg := ch.partition.at(offset)
	return min(never, max(msg.due.clock, msg.seen, x.latestDue))
}

// assigned checks that the leader may deliver a message now.
func (tr *Tracker) assigned(now int64, n Node, ch *channel, f step.Fact) *invariant.Breach {
	x, msg := ch.message(f.Offset), ch.partition.at(f.Offset)
	again := x.taken
	x.assigned, x.taken, ch.stall = x.assigned+1, true, stall{}
	if found := ch.checkAllowed(f, x); found != nil {
		return found
	}
	due, how := msg.due, "published with a delay"
	if x.live.due.clock != 0 {
		due, how = x.live.due, "requeued with a delay"
	}
	delayed := msg.deferred || x.live.due.clock != 0
	switch overtaken := ch.newest - ch.dueBy(f.Offset, x); {
	case delayed && f.Clock < min(due.clock, never):
		return breach(invariant.DueTime, "%s was %s, and is delivered %s before it is due", ch.describe(f.Offset), how, span(due.clock-f.Clock))
	case delayed && now+grain+tr.Skew < due.true:
		return breach(invariant.DueTime, "%s was %s, and is delivered %s before it is due, because the clock of group %d has jumped ahead", ch.describe(f.Offset), how, span(due.true-now), f.Group)
	case !again && ch.newest > 0 && overtaken > lateAfter && n.Intact() && !ch.partition.managed:
		return breach(invariant.DueTime, "%s is delivered late: it had to wait for a message that was due %s after it", ch.describe(f.Offset), span(overtaken))
	}
	if !again { // a message that a new leader has adopted does not wait for its turn
		ch.newest = max(ch.newest, min(due.clock, f.Clock))
	}
	return nil
}

// checkAllowed checks that a message is neither done with nor held back by a pause.
func (ch *channel) checkAllowed(f step.Fact, x *message) *invariant.Breach {
	p := ch.partition
	switch {
	case x.durable.finished:
		return breach(invariant.StaysDone, "%s is delivered again although its FIN was committed", ch.describe(f.Offset))
	case x.live.finished:
		return breach(invariant.StaysDone, "%s is delivered again by the leader that accepted its FIN", ch.describe(f.Offset))
	case f.Index < p.changedAt: // a leader with a slow disk applies an entry later than its followers
	case f.Offset < ch.start || p.at(f.Offset).discarded:
		return breach(invariant.StaysDone, "%s is delivered although it was discarded or precedes the channel", ch.describe(f.Offset))
	case ch.paused:
		return breach(invariant.StaysPaused, "%s is delivered although the channel is paused", ch.describe(f.Offset))
	case f.Offset >= p.end():
		return breach(invariant.StaysPaused, "%s is delivered although it was published while the topic is paused", ch.describe(f.Offset))
	}
	return nil
}

// sent checks the attempt count with which a message goes to its consumer.
func (ch *channel) sent(f step.Fact) *invariant.Breach {
	x := ch.message(f.Offset)
	least, most := min(int(x.live.attempts)+1, math.MaxUint16), x.assigned
	if x.counted {
		most = least
	}
	switch got := int(f.Attempts); {
	case f.Offset < ch.start:
	case got < least:
		return breach(invariant.Attempts, "%s is delivered as attempt %d, although attempt %d is already on record", ch.describe(f.Offset), got, x.live.attempts)
	case got > most:
		return breach(invariant.Attempts, "%s is delivered as attempt %d, although this is at most its delivery number %d", ch.describe(f.Offset), got, most)
	}
	x.live.attempts, x.counted = f.Attempts, true
	ch.changed(f, x)
	return nil
}

// adopted records that a new leader has learned that a consumer still holds a message. A
// deposed leader may have delivered it, so the attempt count can be higher than known.
func (ch *channel) adopted(f step.Fact) {
	x := ch.message(f.Offset)
	x.taken, x.counted, x.assigned = true, false, max(x.assigned, int(f.Attempts))
}

// takenBack withdraws the last delivery of a message, which a relay could not pass on.
func (ch *channel) takenBack(f step.Fact) {
	x := ch.message(f.Offset)
	x.live.attempts, x.durable.attempts = f.Attempts, min(x.durable.attempts, f.Attempts)
	for i := range ch.pending {
		if c := &ch.pending[i]; c.offset == f.Offset {
			c.to.attempts = min(c.to.attempts, f.Attempts)
		}
	}
}

func (ch *channel) requeued(now int64, f step.Fact) {
	x := ch.message(f.Offset)
	x.live.due, x.taken = dueTime{later(f.Clock, f.Delay), later(now, f.Delay)}, false
	x.latestDue = max(x.latestDue, x.live.due.clock)
	ch.changed(f, x)
}

func (ch *channel) finished(f step.Fact) {
	x := ch.message(f.Offset)
	x.live.finished, x.maybeDone = true, true
	ch.changed(f, x)
}
