package checker

import (
	"cmp"
	"slices"
)

// producer holds the state of one producer process and all its messages.
//
// The full state of a message takes about 500 bytes. Once the message is finished and no
// redelivery is expected, it is compacted into the 24 bytes needed to check a late
// duplicate: topic, position, checksum, send time and how certain its finish is. Memory use
// is therefore that of the messages in progress, plus 24 bytes per message ever sent.
type producer struct {
	scope     // Excuses of the producer and its connections.
	name      string
	index     int
	open      map[uint64]*message // Messages whose full state is still needed, by sequence number.
	compacted map[uint64]*block   // Compact summaries of all other messages, by sequence number / blockSize.
	spare     []*message          // Free list of message structs for reuse.

	brokers      []bool                   // Whether the producer is connected to each broker, by broker number.
	namesBrokers bool                     // The history names the brokers that the producer connects to.
	newest       int                      // Broker of the most recent connection.
	lastContact  int64                    // Time of the latest connect or ack.
	lastAck      struct{ sent, at int64 } // When the most recently acked send started, and when it was acked.
	idleSince    []int64                  // By broker, the time since which the connection may have been unused; 0 if it is the producer's only one.
	openTries    int                      // Number of sends since the last restart that have no outcome yet.
	before       uint64                   // Highest sequence number among the fully tracked messages at the last restart; 0 if there were none.
	sentinel     uint64                   // Sequence number of the producer's last message of the run; 0 if unknown.
	request      request                  // The most recently started request.
}

// connected records whether the producer is connected to the broker.
func (p *producer) connected(broker int, does bool) {
	p.namesBrokers = p.namesBrokers || broker != anyBroker
	p.brokers = grown(p.brokers, broker)
	p.idleSince = grown(p.idleSince, broker)
	if p.brokers[broker], p.idleSince[broker] = does, 0; !does {
		return
	}
	p.newest = broker
	for other, open := range p.brokers {
		if open && other != broker { // An ack does not show which connection carried it.
			p.idleSince[other], p.idleSince[broker] = cmp.Or(p.idleSince[other], p.lastContact), p.lastContact
		}
	}
}

// lastContactWith returns the last time at which the connection to a broker is known to have
// worked.
func (p *producer) lastContactWith(broker int) int64 {
	p.idleSince = grown(p.idleSince, broker)
	return cmp.Or(p.idleSince[broker], p.lastContact)
}

// pendingSends returns the sorted sequence numbers of the messages that were sent since the
// last restart and await a response.
func (p *producer) pendingSends() (list []uint64) {
	//det:orderfree the result is sorted
	for counter, m := range p.open {
		if counter > p.before && m.tries[len(m.tries)-1].outcome == open {
			list = append(list, counter)
		}
	}
	slices.Sort(list)
	return list
}

// started records that the producer process started or restarted. It does not resend
// messages from before a restart.
func (p *producer) started() {
	p.openTries, p.brokers = 0, nil
	p.request = request{} // Batch numbers may restart.
	//det:orderfree the largest is the same in any order
	for counter := range p.open {
		p.before = max(p.before, counter)
	}
}

// blockSize is the number of consecutive messages whose summaries are stored in one array.
// It balances the memory wasted on gaps against the size of the map.
const blockSize = 256

// block holds the compact summaries of blockSize consecutive messages.
type block [blockSize]compactMessage

// compactMessage is the 24-byte summary that replaces a message's full state once it is
// finished and no redelivery is expected.
type compactMessage struct {
	position uint64 // Hash of the broker-assigned ID or offset; 0 if it is unknown.
	sum      uint32 // Low 32 bits of the hash of the checksum.
	sent     uint32 // Send time since the first event, in sentUnit, rounded down.
	inBatch  uint32 // 1-based index in the message's publish batch; 0 if it is not checked as part of a batch.
	topic    uint8  // Topic index plus 1; 0 if the entry is unused.
	rest     certainty
	kept     bool   // The message was found when reading the topic back after the drain.
	missed   uint16 // Channels that did not get the message and need not, one bit per channel of the topic.
}

// sentUnit is the resolution of compactMessage.sent in nanoseconds. At 65.5 µs, 32 bits
// cover 78 hours.
const sentUnit = 1 << 16

// compact converts m to a compactMessage and recycles its struct. A message that does not
// fit that form keeps its full state.
func (p *producer) compact(m *message, origin int64) {
	sent := (m.firstAttempt() - origin) / sentUnit
	if sent > 1<<32-1 || m.topic.index >= 255 || len(m.arrivals) > 16 || m.sum == "" && !m.reopened {
		return
	}
	b := p.compacted[m.counter/blockSize]
	if b == nil {
		b = &block{}
		p.compacted[m.counter/blockSize] = b
	}
	facts := compactMessage{sum: m.sumPrint, sent: uint32(sent), topic: uint8(m.topic.index) + 1, rest: m.finishCertainty(), kept: m.foundInReadBack, inBatch: m.inBatch}
	if !m.reopened {
		facts.sum = sumPrint(m.sum)
	}
	if len(m.copies) > 0 {
		facts.position = m.copies[0].position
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

// blank returns an empty message with the given counter, reusing a free struct if possible.
func (p *producer) blank(counter uint64) *message {
	m := &message{}
	if last := len(p.spare) - 1; last >= 0 {
		m, p.spare = p.spare[last], p.spare[:last]
	}
	*m = message{messageID: messageID{producer: p, counter: counter},
		tries: m.tries[:0], copies: m.copies[:0], positions: m.positions[:0], deliveries: m.deliveries[:0], arrivals: m.arrivals[:0]}
	return m
}

// compactForm returns the compact form of a message and its topic index. The index is
// negative if the message is not compacted.
func (p *producer) compactForm(counter uint64) (facts compactMessage, topic int) {
	if b := p.compacted[counter/blockSize]; b != nil {
		facts = b[counter%blockSize]
	}
	return facts, int(facts.topic) - 1
}

// confirmPosition reports whether a compacted message can be at a position, which may be "". It
// records the position if none was known.
func (p *producer) confirmPosition(counter uint64, pos string) bool {
	if pos == "" {
		return true
	}
	facts := &p.compacted[counter/blockSize][counter%blockSize]
	facts.position = cmp.Or(facts.position, fingerprint(pos))
	return facts.position == fingerprint(pos)
}

// dropCompacted clears the compacted entry of the message with the given counter.
func (p *producer) dropCompacted(counter uint64) {
	p.compacted[counter/blockSize][counter%blockSize].topic = 0
}
