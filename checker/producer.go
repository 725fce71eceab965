package checker

import (
	"cmp"
	"slices"
)

// producer is one producer process and all its messages.
//
// An open message is a struct of some 500 bytes. One at rest is folded to
// the 24 bytes that a late duplicate is judged by: its topic, its position, its
// checksum, when it was sent and how sure it is that it is done. So memory is
// bounded by the open messages, plus 24 bytes for each message ever sent.
type producer struct {
	record // what befell it and its connections
	name   string
	index  int
	open   map[uint64]*message // by counter
	folded map[uint64]*block   // by counter / blockSize
	spare  []*message          // folded ones, whose memory the next ones take

	brokers   []bool  // by number: it has a connection to them
	newest    int     // broker to which it was connected last
	heard     int64   // when a connection was made, or a send acknowledged, last
	aside     []int64 // by broker: since when the connection may have lain unused beside another one; 0: it has not
	mistaken  bool    // it has published what had to be refused
	openTries int     // tries of this incarnation without an outcome
	before    uint64  // counter of the last message that the incarnations before have sent; 0: none
	sentinel  uint64  // counter of its last message of the run; 0: not known
	request   request // the last one that it began
}

// connected notes that it has a connection to the broker, or has none any more.
func (p *producer) connected(broker int, does bool) {
	p.brokers = grown(p.brokers, broker)
	p.aside = grown(p.aside, broker)
	if p.brokers[broker], p.aside[broker] = does, 0; !does {
		return
	}
	p.newest = broker
	for other, open := range p.brokers {
		if open && other != broker { // an ack does not say over which of them it came
			p.aside[other], p.aside[broker] = cmp.Or(p.aside[other], p.heard), p.heard
		}
	}
}

// heardOver is when the connection to a broker is known to have worked last.
func (p *producer) heardOver(broker int) int64 {
	p.aside = grown(p.aside, broker)
	return cmp.Or(p.aside[broker], p.heard)
}

// underWay returns the counters of the messages that this incarnation is sending,
// in order.
func (p *producer) underWay() (list []uint64) {
	//det:orderfree they are sorted
	for counter, m := range p.open {
		if counter > p.before && m.tries[len(m.tries)-1].outcome == open {
			list = append(list, counter)
		}
	}
	slices.Sort(list)
	return list
}

// started begins another incarnation, which sends nothing of what the ones before have sent.
func (p *producer) started() {
	p.openTries, p.brokers = 0, nil
	p.request = request{} // it may number its batches from the start again
	//det:orderfree the largest is the same in any order
	for counter := range p.open {
		p.before = max(p.before, counter)
	}
}

// blockSize is how many neighbouring counters share one block: few enough not
// to waste memory on a hole, enough to make the map small.
const blockSize = 256

// block holds what is left of the messages of blockSize neighbouring counters.
type block [blockSize]foldedFacts

// foldedFacts is what is left of a message at rest.
type foldedFacts struct {
	position uint64 // fingerprint; 0: no channel had to get it
	sum      uint32 // low half of the fingerprint of its checksum
	sent     uint32 // when, since the first event, in sentUnit, rounded down
	inBatch  uint32 // as in message
	topic    uint8  // index of the topic + 1; 0: it is not folded
	rest     rest
	kept     bool   // it was read back from the topic after the drain
	missed   uint16 // channels, by slot, that never had it and need not: they are new, or it was thrown away
}

// sentUnit is the grain of foldedFacts.sent in nanoseconds: 65.5 µs, so that
// 32 bits reach 78 hours.
const sentUnit = 1 << 16

// fold forgets m but for its facts. When they do not fit it stays open.
func (p *producer) fold(m *message, origin int64) {
	sent := (m.firstAttempt() - origin) / sentUnit
	if sent > 1<<32-1 || m.topic.index >= 255 || len(m.arrivals) > 16 || m.sum == "" && !m.reopened {
		return
	}
	b := p.folded[m.counter/blockSize]
	if b == nil {
		b = &block{}
		p.folded[m.counter/blockSize] = b
	}
	facts := foldedFacts{sum: m.sumPrint, sent: uint32(sent), topic: uint8(m.topic.index) + 1, rest: m.rest(), kept: m.kept, inBatch: m.inBatch}
	if !m.reopened {
		facts.sum = sumPrint(m.sum)
	}
	if len(m.positions) > 0 {
		facts.position = m.positions[0]
	}
	for slot := range m.arrivals {
		if !m.arrivals[slot].consumed {
			facts.missed |= 1 << slot
		}
	}
	b[m.counter%blockSize] = facts
	delete(p.open, m.counter)
	p.spare = append(p.spare, m)
}

// blank returns a message of which nothing is known yet.
func (p *producer) blank(counter uint64) *message {
	m := &message{}
	if last := len(p.spare) - 1; last >= 0 {
		m, p.spare = p.spare[last], p.spare[:last]
	}
	*m = message{messageID: messageID{producer: p, counter: counter},
		tries: m.tries[:0], positions: m.positions[:0], deliveries: m.deliveries[:0], arrivals: m.arrivals[:0]}
	return m
}

// facts returns what is left of a folded message; topic is negative when the
// message is not folded.
func (p *producer) facts(counter uint64) (facts foldedFacts, topic int) {
	if b := p.folded[counter/blockSize]; b != nil {
		facts = b[counter%blockSize]
	}
	return facts, int(facts.topic) - 1
}

// unfold forgets that the message was folded.
func (p *producer) unfold(counter uint64) { p.folded[counter/blockSize][counter%blockSize].topic = 0 }
