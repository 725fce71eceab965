package checker

import (
	"math/bits"
	"strconv"
	"strings"
)

// messageID is a parsed message ID. For example, producer-1-42 is counter 42 of producer-1.
type messageID struct {
	producer *producer
	counter  uint64
}

func (id messageID) String() string {
	return id.producer.name + "-" + strconv.FormatUint(id.counter, 10)
}

// parseID splits a message ID into producer name and counter, and reports whether it is
// valid. Leading zeros are rejected, so that each message has exactly one ID.
func parseID(id string) (name string, counter uint64, ok bool) {
	dash := strings.LastIndexByte(id, '-')
	if dash <= 0 || dash == len(id)-1 || id[dash+1] < '1' || id[dash+1] > '9' {
		return "", 0, false
	}
	counter, err := strconv.ParseUint(id[dash+1:], 10, 64)
	return id[:dash], counter, err == nil
}

// sent caches the result of parsing a message ID.
type sent struct {
	id      string
	by      *producer // The ID's producer; nil if it is not in the plan.
	counter uint64
}

// sender returns the producer and counter of a message ID. It caches the last result,
// because a finish usually follows the consume of the same ID.
func (r *run) sender(id string) (*producer, uint64) {
	if id != r.sent.id {
		r.sent = sent{id: id}
		if name, counter, ok := parseID(id); ok {
			r.sent.by, r.sent.counter = r.producerByName[name], counter
		}
	}
	return r.sent.by, r.sent.counter
}

// outcome is the result of one send of a message.
type outcome uint8

const (
	open outcome = iota // No response yet, or none ever because the producer was killed.
	acked
	failed
	unknown
)

// try is one send of a message.
type try struct {
	at      int64 // Start time of the send.
	outcome outcome
	batch   *batchOffsets // Shared by the sends of one atomic batch; nil for any other send.
}

// arrival is the state of one message on one channel.
type arrival struct {
	consumed    bool
	finished    bool  // A consumer finished the message at least once.
	notExpected bool  // The channel need not deliver the message: it did not exist, or discarded the message.
	stranded    bool  // The message was reported as not delivered after an episode.
	stored      int64 // Time when the target last reported that it still stores the message; 0 if never.

	final   int64 // Time when the FIN became known to be durable; 0 if it is not.
	finalBy int   // Broker whose later deliveries showed that the FIN was committed.
}

// expected reports whether the target still has to deliver the message on this channel.
func (a *arrival) expected() bool { return !a.finished && !a.notExpected }

// delivery is the delivery state of one copy of a message on one channel.
type delivery struct {
	position uint64 // Hash of the copy's position (the target's ID for it, such as an offset).
	stream   int32
	consumes int32
	attempts int32  // Attempts field of the latest delivery.
	seenBy   uint64 // Bit set of the consumers that received the copy, by index.

	// The remaining fields describe the latest delivery.
	by             *consumer
	broker         int
	deliveredAt    int64
	leased         int64     // Time from which the message timeout counts.
	rivalDue       int64     // Time from which an earlier, unfinished delivery of another broker may come back; 0 if there is none.
	finished       int64     // Time of the finish; 0 if not finished.
	requeuedAt     int64     // Time of the requeue; 0 if not requeued.
	due            int64     // Earliest time for a redelivery after the requeue; 0 if there is no limit.
	staleRequeueBy *consumer // Consumer that sent REQ for an older delivery. The broker may apply that REQ to a newer one.
	staleFinishBy  *consumer // Consumer that sent FIN for an older delivery. The broker may apply that FIN to a newer one.
	certainty      certainty
	mayHoldOlder   bool // The consumer may also have an older delivery from the same broker.
	ignored        bool // The consumer has said that it will never answer the delivery.
	late           bool // The delivery may have been sent before the previous one but read after it.
	requeuedLate   bool // The previous delivery was requeued late, which may cause one more redelivery.
}

// rivalIsDue reports whether another broker may deliver the message again at time t, because
// the latest delivery came from a former leader.
func (d *delivery) rivalIsDue(t int64) bool { return d.rivalDue > 0 && t+dueGrain >= d.rivalDue }

// maxConsumers is the number of consumers that delivery.seenBy can track.
const maxConsumers = 64

func (d *delivery) seen(by *consumer) bool {
	return by.index >= maxConsumers || d.seenBy>>by.index&1 == 1
}

// message is the checker's full state for one message. Once the message is finished
// everywhere and no redelivery is expected, a compactMessage replaces it.
type message struct {
	messageID
	topic *topic
	size  int
	sum   string // Checksum of the payload; empty if unknown.

	deferral int64  // Requested delivery delay, in ns.
	sumPrint uint32 // Hash of the payload's checksum. It is set if the checker has dropped the checksum and size to save memory.
	inBatch  uint32 // 1-based index in the message's publish batch; 0 if it is not checked as part of a batch.

	tries                  []try
	acked, failed, unknown int    // Number of sends with each outcome.
	ackedAt, ackedLast     int64  // Times of the first and last ack; valid if acked > 0.
	duplicates             int    // Number of the acks that say that their send stored nothing.
	ackedPos               string // Position in the latest ack.
	gaveUp                 bool
	aborted                bool      // The latest refusal was that of an aborted transaction.
	firstRead              sighting  // The first read.
	written                *sighting // The latest write that a transaction asked to commit; nil if none was reported.

	sentTo, seenIn *log // Partition named in the ack, and partition consumed from; nil if unknown.
	misplaced      bool // The message was reported for being read from another partition than it was acked in.
	scattered      bool // Skip the partition check: the acks name several partitions.

	copies     []knownCopy // The stored copies, from all sightings.
	positions  []uint64    // Hashes of the positions of the copies that were delivered.
	deliveries []delivery  // One entry per copy and channel.
	arrivals   []arrival   // one for each channel of the topic
	missing    int         // Number of channels that still have to finish the message.

	awaitedSince        int64 // Start of the wait for an ack in the current fault-free window; 0 if no ack is due.
	anyResponseSuffices bool  // The send started before the fault-free window, so even an error response counts as progress.

	survived uint8 // A bit for each of crashKinds for which the message has been counted as evidence.

	foundInReadBack bool // The message was found when reading the topic back after the drain.
	keyForgotten    bool // The message is in run.forgottenKeys.
	covered         bool // The message was already counted as evidence for the no-data-loss property.
	refused         bool // The message was already reported for being delivered although every send was refused.
	reopened        bool // The message was rebuilt from a short summary, so its size, checksum and ack time are unknown.
	isWaiting       bool // The message is in run.waiting.
	prev            *message
	next            *message
}

// firstAttempt returns the time when the producer first sent the message.
func (m *message) firstAttempt() int64 { return m.tries[0].at }

// firstUnrefusedTry returns the start time of the first send that was not definitely
// refused, and so may have stored a copy.
func (m *message) firstUnrefusedTry() int64 {
	for i := range m.tries {
		if m.tries[i].outcome != failed {
			return m.tries[i].at
		}
	}
	return m.firstAttempt()
}

// fullyAckedBefore reports whether every send that may have stored a copy was acked before
// t.
func (m *message) fullyAckedBefore(t int64) bool {
	return m.acked > 0 && m.acked+m.failed == len(m.tries) && m.ackedLast < t
}

// everyTryFailed reports whether the target has definitely refused every send of m so far.
func (m *message) everyTryFailed() bool { return m.failed == len(m.tries) }

// delivery returns the delivery state of one stored copy of m on one channel, creating it
// on first use.
func (m *message) delivery(position uint64, stream int32) *delivery {
	for i := range m.deliveries {
		if d := &m.deliveries[i]; d.position == position && d.stream == stream {
			return d
		}
	}
	m.deliveries = append(m.deliveries, delivery{position: position, stream: stream})
	return &m.deliveries[len(m.deliveries)-1]
}

// lastDeliveredAt returns the time of the latest delivery of any copy of m on a channel.
func (m *message) lastDeliveredAt(stream int32) (t int64) {
	for i := range m.deliveries {
		if d := &m.deliveries[i]; d.stream == stream {
			t = max(t, d.deliveredAt)
		}
	}
	return t
}

// finishCertainty returns how certain it is that m will not be redelivered. The result is
// unsettled unless m was sent exactly once, acked, stored at most once and finished on
// every channel.
func (m *message) finishCertainty() certainty {
	if m.acked != 1 || len(m.tries) != 1 || m.missing > 0 || len(m.copies) > 1 {
		return unsettled
	}
	least := durable
	for i := range m.deliveries {
		least = min(least, m.deliveries[i].certainty)
	}
	return least
}

// waitingList is a linked list of the acked messages that some channel has not finished, in
// ack order.
type waitingList struct {
	first, last *message
	length      int
}

func (l *waitingList) push(m *message) {
	m.isWaiting = true
	l.length++
	m.prev, m.next = l.last, nil
	if l.last == nil {
		l.first = m
	} else {
		l.last.next = m
	}
	l.last = m
}

func (l *waitingList) remove(m *message) {
	if !m.isWaiting {
		return
	}
	if m.prev == nil {
		l.first = m.next
	} else {
		m.prev.next = m.next
	}
	if m.next == nil {
		l.last = m.prev
	} else {
		m.next.prev = m.prev
	}
	m.isWaiting, m.prev, m.next = false, nil, nil
	l.length--
}

// fingerprint returns a 64-bit hash of s, computed eight bytes at a time. A collision can
// hide a violation but cannot cause a false positive. Where only 32 bits are kept, as for
// the checksum of an old message, its probability is 2^-32.
func fingerprint(s string) uint64 {
	const odd = 0x9e3779b97f4a7c15
	h, last := uint64(len(s)+1)*odd, uint64(0)
	for ; len(s) >= 8; s = s[8:] {
		word := uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
			uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
		high, low := bits.Mul64(h^word, odd)
		h = high ^ low
	}
	for i := range len(s) {
		last = last<<8 | uint64(s[i])
	}
	high, low := bits.Mul64(h^last, odd)
	return high ^ low
}
