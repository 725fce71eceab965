package checker

import (
	"cmp"
	"slices"
	"sort"

	"pestle/history"
)

// AckPositionOrder is the name (slug) of the property ack-position-order.
const AckPositionOrder = "ack-position-order"

const causeStoredOutOfOrder = "stored-out-of-order"

func declareAckPositionOrder() declaration {
	return declaration{
		Entry: Entry{
			Slug: AckPositionOrder, Class: Safety,
			Statement:  "within one partition, a message that a producer sends after an ack gets a higher offset than the acked message, and the messages of a transaction keep their order",
			Needs:      "a producer must send a message after an earlier ack, and get an ack with an offset for it",
			Exemptions: "none",
			Headline:   "Message {id} was stored in another order than it was sent",
		},
		causes: []Cause{
			{AckPositionOrder, causeStoredOutOfOrder, "e3c5c982", nil, "message stored at a lower offset than one that was acked earlier"},
		},
		counters: []Counter{
			{AckPositionOrder, "acks-compared", "acks compared with an earlier ack", "ack compared with an earlier ack"},
		},
	}
}

// ackPositionOrder checks that a message which a producer sends after receiving an ack gets
// a higher offset than the acked message, within one partition.
//
// Each copy is compared with all acks that the producer had received when the send started.
// Only the last rememberedAcks are sure to be kept, and a send older than the kept acks is
// not checked.
type ackPositionOrder struct {
	run *run
	findings
	producers []map[int][]ackedPlace // Recent acks, by producer index and log index.
	checked   int64
}

// ackedPlace is the highest offset acked to one producer in one partition, as of some time.
type ackedPlace struct {
	at      int64  // Time of the ack.
	highest uint64 // Highest offset acked up to that time.
}

const rememberedAcks = 1024

// sighted checks that a new copy's offset is above those that the producer had already received
// when it sent the message, and remembers the offset of an ack.
func (p *ackPositionOrder) sighted(m *message, place place, from source, isNew bool, e *history.Event) {
	var acks []ackedPlace
	if m.producer.index < len(p.producers) {
		acks = p.producers[m.producer.index][place.index]
	}
	sent := m.firstUnrefusedTry() // A target that deduplicates may ack with the offset of an earlier send.
	before := sort.Search(len(acks), func(i int) bool { return acks[i].at >= sent })
	switch {
	case !isNew:
	case before > 0 && acks[before-1].highest >= place.offset:
		p.add(newViolation(e, causeStoredOutOfOrder,
			"%s, sent at %s, was stored at partition/offset %s, although offset %s/%d had already been acked at %s",
			e.ID, p.run.at(sent), place, place.name, acks[before-1].highest, p.run.at(acks[before-1].at)))
	case len(m.tries)-m.failed == 1: // Otherwise the copy's batch is unknown.
		p.checkBatch(m, place, e)
	}
	if from == fromAck {
		p.checked += int64(min(before, 1))
		p.remember(m.producer, acks, place)
	}
}

// batchOffsets lists the known offsets of an atomic batch, by partition and then in the order of
// their sends.
type batchOffsets []batchOffset

type batchOffset struct {
	place
	counter uint64
}

// checkBatch checks that a copy lies between its neighbours in the batch that stored it.
func (p *ackPositionOrder) checkBatch(m *message, place place, e *history.Event) {
	batch := m.tries[slices.IndexFunc(m.tries, func(t try) bool { return t.outcome != failed })].batch
	if batch == nil {
		return
	}
	own := batchOffset{place, m.counter}
	i, _ := slices.BinarySearchFunc(*batch, own, func(a, b batchOffset) int {
		return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.counter, b.counter))
	})
	for _, other := range (*batch)[max(0, i-1):min(i+1, len(*batch))] {
		if other.log == own.log && cmp.Compare(other.counter, own.counter)*cmp.Compare(other.offset, own.offset) < 0 {
			p.add(newViolation(e, causeStoredOutOfOrder, "%s was stored at %s and %s at %s, although one transaction sent them in the opposite order (detected at %s)",
				e.ID, place, messageID{m.producer, other.counter}, other.place, p.run.at(e.T)))
			return
		}
	}
	*batch = slices.Insert(*batch, i, own)
}

// remember adds an offset to a producer's recent acks in its partition.
func (p *ackPositionOrder) remember(by *producer, acks []ackedPlace, place place) {
	for len(p.producers) <= by.index {
		p.producers = append(p.producers, map[int][]ackedPlace{})
	}
	highest := place.offset
	if len(acks) > 0 {
		highest = max(highest, acks[len(acks)-1].highest)
	}
	if len(acks) == 2*rememberedAcks {
		acks = append(acks[:0], acks[rememberedAcks:]...)
	}
	p.producers[by.index][place.index] = append(acks, ackedPlace{p.run.now, highest})
}

func (p *ackPositionOrder) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.checked, exposure: counts{"acks-compared": p.checked}}
	switch {
	case len(p.producers) == 0:
		p.run.markUncheckable(&j, noPositions)
	case p.checked == 0:
		j.missing = append(j.missing, "the order of offsets could not be checked, because no producer sent a message after it had received an ack")
	}
	return j
}
