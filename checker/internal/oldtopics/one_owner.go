package oldtopics

import (
	"math"

	"pestle/checker/internal/model"
	"pestle/history"
	"pestle/internal/finding"
)

// oneOwner checks that each partition of an ordered channel has one consumer at a time.
//
// A partition moves to another consumer only after a consumer has joined or left, and only
// once the previous owner has answered all its messages. A timeout moves it away from its owner
// for a limited time. While the brokers are disturbed,
// a consumer may still hold a message that the target has already taken back.
type oneOwner struct {
	check
	used                      bool
	deliveries, moves, exempt int64
}

// ownership is what the consumers have seen of one partition.
type ownership struct {
	consumer   string           // the consumer of the latest delivery
	by         *consumer        // its connections
	consumedAt int64            // time of that delivery
	held       map[string]int64 // times of that consumer's unanswered deliveries, by position
	timeouts   int              // number of its messages that may have timed out
	returnsBy  int64            // time by which the last of these timeouts has stopped moving it
}

// noteTimeout records that the delivery at the given time, unanswered until now, may have timed
// out. The consumer then loses the partition for four times as long as it held the message.
// Further timeouts double that, up to four times.
func (p *oneOwner) noteTimeout(ch *sideChannel, o *ownership, delivered int64) {
	const leastHeld, factor, doublings = 1_000_000_000, 4, 4
	if p.run.Now() >= p.run.EarliestTimeout(delivered, ch.settings[history.SettingMsgTimeout]) {
		o.returnsBy = max(o.returnsBy, p.run.Now()+max(p.run.Now()-delivered, leastHeld)*factor<<min(o.timeouts, doublings))
		o.timeouts++
	}
}

func (p *oneOwner) consumed(ch *sideChannel, e *history.Event) {
	if ch.settings[history.SettingOrdered] == 0 {
		return
	}
	p.used = true
	o := ch.partitions[sidePartition(e.Pos)]
	if o == nil {
		o = &ownership{held: map[string]int64{}}
		ch.partitions[sidePartition(e.Pos)] = o
	} else {
		if at, again := o.held[e.Pos]; again {
			p.noteTimeout(ch, o, at)
		}
		p.checkDelivery(ch, o, e)
	}
	if o.consumer != e.Consumer {
		clear(o.held)
	}
	o.consumer, o.by, o.consumedAt, o.held[e.Pos] = e.Consumer, ch.consumer(e), e.T, e.T
}

func (p *oneOwner) checkDelivery(ch *sideChannel, o *ownership, e *history.Event) {
	moved := o.consumer != e.Consumer
	if excused := p.run.Disturbed(o.consumedAt, e.T, p.run.Disturbance); excused != 0 {
		p.exempt++
		p.Excuse(excused.When(moved))
		return
	}
	if p.deliveries++; !moved {
		return
	}
	p.moves++
	// The end of the previous owner's connection, or a failover, may be recorded after the move.
	previous, since, movedAt := o.by, o.consumedAt, e.T
	excused := func() finding.Excuse {
		return p.run.reconnected(previous, since+1, math.MaxInt64) | p.run.Disturbed(since, movedAt+finding.NoticeLag, p.run.Disturbance)
	}
	latest := int64(0)
	//det:orderfree the loop takes a maximum
	for _, at := range o.held {
		latest = max(latest, at)
	}
	switch partition := sidePartition(e.Pos); {
	case latest != 0 && e.T < p.run.EarliestTimeout(latest, ch.settings[history.SettingMsgTimeout]):
		p.Suspect(finding.New(e, model.TwoOwners, "%s received %s from partition %s of %s at %s, while %s still held a message of that partition", e.Consumer, e.ID, partition, ch, p.run.At(e.T), o.consumer), excused)
	case max(ch.changedAt, o.returnsBy)+finding.DisturbanceLingers < o.consumedAt:
		p.Suspect(finding.New(e, model.OwnerChanged, "partition %s of %s moved from %s to %s at %s, although no consumer had joined or left since %s", partition, ch, o.consumer, e.Consumer, p.run.At(e.T), p.run.At(ch.changedAt)), excused)
	}
}

func (p *oneOwner) answered(ch *sideChannel, e *history.Event) {
	if o := ch.partitions[sidePartition(e.Pos)]; o != nil && o.consumer == e.Consumer && e.What != history.NoteSideIgnored {
		if at, held := o.held[e.Pos]; held {
			p.noteTimeout(ch, o, at)
		}
		delete(o.held, e.Pos)
	}
}

// left forgets the messages that a consumer held on its previous connection.
func (p *oneOwner) left(ch *sideChannel, e *history.Event) {
	//det:orderfree the partitions are independent
	for _, o := range ch.partitions {
		if o.consumer == e.Consumer {
			clear(o.held)
		}
	}
}

func (p *oneOwner) evidence() Evidence {
	return Evidence{
		Exposure: map[string]int64{"deliveries-checked": p.deliveries, "partitions-moved": p.moves, "deliveries-exempt": p.exempt},
		Checked:  p.deliveries, WithExcused: p.deliveries + p.exempt, Used: p.used, Feature: "ordered channel",
		Missing: "no partition of an ordered channel delivered two messages unaffected by faults",
	}
}
