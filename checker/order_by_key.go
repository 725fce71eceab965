package checker

import (
	"pestle/checker/internal/model"
	"pestle/history"
)

// OrderByKey is the name (slug) of the property order-by-key.
const OrderByKey = "order-by-key"

const (
	causeKeyOutOfOrder = "key-out-of-order"
	causeKeySplit      = "key-in-two-partitions"
)

func declareOrderByKey() declaration {
	return declaration{
		Entry: Entry{
			Slug: OrderByKey, Class: Safety,
			Statement:  "messages with one key share a partition, and one that was acked before another was sent has its first delivery first, whichever consumers of an ordered channel or a consumer group get them",
			Needs:      "an ordered channel, or a channel of a workload with workload.keys, must deliver two messages with the same key",
			Exemptions: "redeliveries are not compared; under a limit on attempts, a fault may bring back an earlier message that had become a dead letter; with workload.keys, the exemptions of message-ordering apply, and with at-most-once delivery, a consumer that a fault has held up may be overtaken by another with one message of each partition",
			Headline:   "Messages with one key were not delivered in order",
		},
		causes: []Cause{
			{OrderByKey, causeKeyOutOfOrder, "bdabd6fe", nil, "message delivered ahead of an earlier one with the same key"},
			{OrderByKey, causeKeySplit, "907c4179", nil, "messages with one key stored in different partitions"},
			{OrderByKey, string(model.WrongPartition), "271f2458", nil, "message stored in a partition that its publish does not select"},
		},
		counters: []Counter{
			{OrderByKey, "pairs-checked", "pairs of messages with one key checked", "pair of messages with one key checked"},
		},
	}
}

// keyOrder checks the keys of the workload's topic. It applies the rule of messageOrdering to the messages of each
// key, on every channel. The reference model checks the keys of the side topics.
//
// A log keeps that order through any rebalance, because a consumer reads on from an offset below which every
// message has been delivered.
type keyOrder struct {
	rule  messageOrdering
	lanes map[keyLane]*laneOrder
	homes map[uint64]*keyHome // By key.
	pairs int64

	excusedAt   map[partitionOwner]int64 // The time of the latest delivery that was committed ahead.
	ignoresKeys bool                     // The keys were optional, and one has been in two partitions.
}

type partitionOwner struct {
	groupLog
	consumer string
}

// keyLane identifies the messages with one key in one partition, as one channel gets them.
type keyLane struct {
	groupLog
	key uint64
}

type laneOrder struct {
	partitionOrder
	reader *consumer // The consumer that had the latest first delivery.
}

// keyHome is the partition in which a key was first seen.
type keyHome struct {
	log     *log
	first   messageID
	isSplit bool // The key has been reported.
}

func (p *keyOrder) firstConsume(m *message, s *stream, by *consumer, conn *connection, e *history.Event) {
	r := p.rule.run
	if r.cfg.Keys == 0 || !isComparable(m, e) {
		return
	}
	key := m.counter % uint64(r.cfg.Keys)
	if place, isLog := r.placeOf(s.topic, e.Pos); isLog {
		p.checkHome(key, m, place, e)
	}
	partition := groupLog{s.index, r.partition(s, e.Pos)}
	lane := p.laneOf(keyLane{partition, key})
	previous := lane.reader
	lane.reader = by
	isOvertaken := m.acked > 0 && m.ackedAt < lane.attempted
	if r.cfg.AtMostOnce && isOvertaken && previous != by && p.excuseCommittedAhead(m, by, partition, e.T) {
		lane.reader = previous
		return
	}
	before := p.rule.checked
	p.rule.compare(&lane.partitionOrder, causeKeyOutOfOrder, m, s, by, conn, e)
	if previous != nil {
		p.pairs += p.rule.checked - before
	}
}

// excuseCommittedAhead excuses a consumer that was held up after it had committed m, so that the next owner
// began after it. It commits only one message of a partition ahead, so another needs another fault.
func (p *keyOrder) excuseCommittedAhead(m *message, by *consumer, partition groupLog, now int64) bool {
	owner := partitionOwner{partition, by.name}
	if !p.rule.excuse(by.onLink(anyBroker, max(m.firstAttempt(), p.excusedAt[owner]), stalled|networkFault)) {
		return false
	}
	if p.excusedAt == nil {
		p.excusedAt = map[partitionOwner]int64{}
	}
	p.excusedAt[owner] = now
	return true
}

func (p *keyOrder) laneOf(id keyLane) *laneOrder {
	if p.lanes == nil {
		p.lanes = map[keyLane]*laneOrder{}
	}
	if p.lanes[id] == nil {
		p.lanes[id] = &laneOrder{}
	}
	return p.lanes[id]
}

// checkHome reports a key, once, whose messages are in two partitions.
func (p *keyOrder) checkHome(key uint64, m *message, place place, e *history.Event) {
	if p.homes == nil {
		p.homes = map[uint64]*keyHome{}
	}
	home := p.homes[key]
	switch {
	case home == nil:
		p.homes[key] = &keyHome{log: place.log, first: m.messageID}
	case home.log != place.log && p.rule.run.cfg.OptionalKeys:
		p.ignoresKeys = true
	case home.log != place.log && !home.isSplit:
		home.isSplit = true
		p.rule.add(newViolation(e, causeKeySplit, "%s was delivered from partition %s at %s, but %s, which also has the key key-%d, from partition %s",
			e.ID, place.name, p.rule.run.at(e.T), home.first, key, home.log.name))
	}
}

func (p *keyOrder) result() rawResult {
	j := rawResult{findings: p.rule.clone(), checked: p.pairs, exposure: counts{"pairs-checked": p.pairs}}
	p.rule.addSuspects(&j.findings)
	switch {
	case p.ignoresKeys:
		j.missing = append(j.missing, "the client program did not send the keys; set workload.keys to require them")
	case p.pairs == 0:
		j.missing = append(j.missing, "no channel delivered two messages with one key")
	}
	return j
}
