package checker

import (
	"math/bits"
	"strconv"
	"strings"
)

// messageID is a message's name taken apart: producer-1-42 is counter 42 of
// producer-1.
type messageID struct {
	producer *producer
	counter  uint64
}

func (id messageID) String() string {
	return id.producer.name + "-" + strconv.FormatUint(id.counter, 10)
}

// parseID splits an id into producer name and counter, or reports that it is
// none. A counter has no leading zero, so that each message has one id.
func parseID(id string) (name string, counter uint64, ok bool) {
	dash := strings.LastIndexByte(id, '-')
	if dash <= 0 || dash == len(id)-1 || id[dash+1] < '1' || id[dash+1] > '9' {
		return "", 0, false
	}
	counter, err := strconv.ParseUint(id[dash+1:], 10, 64)
	return id[:dash], counter, err == nil
}

// sent is an id with what it says.
type sent struct {
	id      string
	by      *producer // nil: it is none of ours
	counter uint64
}

// sender returns the producer and the counter of an id. It is often asked for the same
// one again: a finish has that of its consume.
func (r *run) sender(id string) (*producer, uint64) {
	if id != r.sent.id {
		r.sent = sent{id: id}
		if name, counter, ok := parseID(id); ok {
			r.sent.by, r.sent.counter = r.producerByName[name], counter
		}
	}
	return r.sent.by, r.sent.counter
}

// outcome is how a try ended.
type outcome uint8

const (
	open outcome = iota // no answer yet, or never: the producer was killed
	acked
	failed
	unknown
)

// try is one send of a message.
type try struct {
	at      int64 // when it was started
	outcome outcome
}

// arrival is what one stream saw of a message.
type arrival struct {
	consumed bool
	finished bool  // confirmed at least once; until then the target has to deliver it
	unowed   bool  // it was not meant for the channel, or was thrown away
	stored   int64 // when it was last seen, one by one, still stored; 0: never

	final   int64 // since when its finish is proven durable; 0: it is not
	finalBy int   // broker by whose deliveries that was proven
}

// owed reports that the target still has to deliver it.
func (a *arrival) owed() bool { return !a.finished && !a.unowed }

// delivery is what happened to one position of a message on one stream.
type delivery struct {
	position uint64 // fingerprint
	stream   int32
	consumes int32
	attempts int32  // as the target counted the last one
	seenBy   uint64 // consumers that had it, by index

	// The last time that it came:
	by       *consumer
	broker   int
	came     int64
	leased   int64     // since when its lease counts
	finished int64     // when it was confirmed; 0: it was not
	returned int64     // when it was given back; 0: it was not
	due      int64     // not before then; 0: at once
	again    *consumer // who gave it back when it was theirs no more: that can be their next delivery, which was on its way
	done     *consumer // who finished it then, likewise
	rest     rest
	late     bool // it may have been given before the time before, and read after it
	over     bool // the delivery before was given back when its lease was over: a delivery more may come of that
}

// maxConsumers is how many consumers are told apart by delivery.seenBy.
const maxConsumers = 64

func (d *delivery) seen(by *consumer) bool {
	return by.index >= maxConsumers || d.seenBy>>by.index&1 == 1
}

// message is everything known of a message that later events may still be
// judged by: an open one. Others are folded, see producer.
type message struct {
	messageID
	topic *topic
	size  int
	sum   string // empty: not known

	deferral int64  // how long the target was asked to hold it back, ns
	sumPrint uint32 // of a message that was folded, instead of size and sum
	inBatch  uint32 // its counter minus that of the first message of its batch, plus 1; 0: it is not checked as part of one

	tries                  []try
	acked, failed, unknown int   // tries by outcome
	ackedAt, ackedLast     int64 // first and last ack; meaningful when acked > 0
	gaveUp                 bool

	sentTo, seenIn *log // partitions that an ack named, and where it was consumed; nil: not known
	scattered      bool // its acks name several

	positions  []uint64   // fingerprints of the distinct positions it was seen at
	deliveries []delivery //
	arrivals   []arrival  // one for each stream of the topic
	missing    int        // streams of the topic that have to get it, and have not confirmed it

	owedSince  int64 // from when on the quiet window owes it an ack; 0: it does not
	owesAnswer bool  // or any answer, to a try from before

	kept      bool // it was read back from the topic after the drain
	covered   bool // counted as exposure of no-data-loss
	refused   bool // reported as appearing although every try failed
	reopened  bool // was folded: size, sum and ackedAt are not known any more
	isWaiting bool // in the list of acked messages that a stream misses
	prev      *message
	next      *message
}

// firstAttempt is when its first try was started.
func (m *message) firstAttempt() int64 { return m.tries[0].at }

// begun is when the first try was started that may have left a copy: none does that was
// refused for sure.
func (m *message) begun() int64 {
	for i := range m.tries {
		if m.tries[i].outcome != failed {
			return m.tries[i].at
		}
	}
	return m.firstAttempt()
}

// ackedWhole reports that the target confirmed every try that can have left a
// copy, the last of them before t.
func (m *message) ackedWhole(t int64) bool {
	return m.acked > 0 && m.acked+m.failed == len(m.tries) && m.ackedLast < t
}

// everyTryFailed reports that, so far, the target refused each try for sure.
func (m *message) everyTryFailed() bool { return m.failed == len(m.tries) }

// delivery returns what happened to a position on a stream, which it creates on
// first use.
func (m *message) delivery(position uint64, stream int32) *delivery {
	for i := range m.deliveries {
		if d := &m.deliveries[i]; d.position == position && d.stream == stream {
			return d
		}
	}
	m.deliveries = append(m.deliveries, delivery{position: position, stream: stream})
	return &m.deliveries[len(m.deliveries)-1]
}

// lastCame is when any copy last came to a stream.
func (m *message) lastCame(stream int32) (t int64) {
	for i := range m.deliveries {
		if d := &m.deliveries[i]; d.stream == stream {
			t = max(t, d.came)
		}
	}
	return t
}

// rest returns how sure it is that nothing of it comes again: acked at its only
// try, seen at one position, and finished by every stream.
func (m *message) rest() rest {
	if m.acked != 1 || len(m.tries) != 1 || m.missing > 0 || len(m.positions) > 1 {
		return restless
	}
	least := forGood
	for i := range m.deliveries {
		least = min(least, m.deliveries[i].rest)
	}
	return least
}

// waitingList holds the acked messages that some stream has not confirmed, in
// the order of their acks.
type waitingList struct{ first, last *message }

func (l *waitingList) push(m *message) {
	m.isWaiting = true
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
}

// fingerprint is a 64-bit hash of s, made of eight bytes at a time. Two positions or
// checksums with one fingerprint can hide a violation, with odds of 2^-32 for a folded
// sum; they can never make one up.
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
