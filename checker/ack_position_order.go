package checker

import (
	"slices"

	"pestle/history"
)

// ackPositionOrder: what one producer sends after an ack comes behind it in the
// same partition of a log.
//
// So the position of an ack is behind that of every other ack which the producer
// had when it began the send. Only the last rememberedAcks of them are known: a
// send that is older than these is not judged.
type ackPositionOrder struct {
	*run
	findings
	producers []map[int][]ackedPlace // by producer, log
	judged    int64
}

// ackedPlace is how far the acks of one producer in one partition reached.
type ackedPlace struct {
	at      int64  // when this was so
	highest uint64 // offset
}

const rememberedAcks = 1024

// acked judges the ack of a message whose copy can be there since sent.
func (p *ackPositionOrder) acked(by *producer, place place, sent int64, e *history.Event) {
	for len(p.producers) <= by.index {
		p.producers = append(p.producers, map[int][]ackedPlace{})
	}
	acks := p.producers[by.index][place.index]
	before, _ := slices.BinarySearchFunc(acks, sent, func(a ackedPlace, t int64) int {
		if a.at < t {
			return -1
		}
		return 1
	})
	highest := place.offset
	if before > 0 {
		p.judged++
		if last := acks[before-1]; last.highest >= place.offset {
			p.add(breach(e, causeStoredOutOfOrder,
				"%s, sent at %s, was acked at %s, although %s/%d was acked by %s, before it was sent",
				e.ID, p.at(sent), place, place.name, last.highest, p.at(last.at)))
		}
	}
	if len(acks) > 0 {
		highest = max(highest, acks[len(acks)-1].highest)
	}
	if len(acks) == 2*rememberedAcks {
		acks = append(acks[:0], acks[rememberedAcks:]...)
	}
	p.producers[by.index][place.index] = append(acks, ackedPlace{p.now, highest})
}

func (p *ackPositionOrder) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"acks-compared": p.judged}}
	switch {
	case len(p.producers) == 0:
		p.unseen(&j, noPositions)
	case p.judged == 0:
		j.missing = append(j.missing, "no producer had an ack when it sent something more")
	}
	return j
}
