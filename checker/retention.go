package checker

import (
	"fmt"
	"sort"

	"pestle/history"
)

// Retention holds the limits beyond which a topic may discard its oldest messages, whether
// or not they were consumed. A limit of 0 does not apply, so the zero value means that the
// topic discards nothing.
//
// The checker learns of the limits from a history.NoteRetention event. A message that is
// missing after it passed a limit counts as expired. One that was seen to be missing
// earlier is lost, even if it would have expired by the end of the run.
type Retention struct {
	Age      int64 // Time for which a message is kept, in ns.
	Bytes    int64 // Size of the newest messages that are kept.
	Messages int64 // Number of the newest messages that are kept.
}

// Event returns the history note that declares r as the retention of a topic.
func (r Retention) Event(topic string) history.Event {
	return history.Event{Ev: history.Note, What: history.NoteRetention, Topic: topic, Defer: r.Age, Size: int(r.Bytes), Held: int(r.Messages)}
}

const (
	// expiryGrain allows for the target's timestamps, which are rounded and come from the
	// wall clock. It is in nanoseconds.
	expiryGrain = 100_000_000
	// storedOverhead is the most that a target is assumed to store with each payload, in
	// bytes: the ID, the checksum and its own headers.
	storedOverhead = 512
	// catchUpEvery is the shortest time between two recorded catchUp values of a channel,
	// in nanoseconds.
	catchUpEvery = 500_000_000
)

// volume is an amount of messages.
type volume struct{ messages, bytes int64 }

func (v *volume) add(m *message) {
	v.messages++
	v.bytes += int64(m.size) + storedOverhead
}

// answeredSend is a definite outcome of a send, with the volume of all sends that were answered
// before it.
type answeredSend struct {
	at     int64
	before volume
}

// expiry tracks which messages of one topic its retention may have discarded. The methods
// that record events do nothing on a nil expiry, which stands for a topic without retention.
//
// A size limit may discard a message once enough other messages may have been stored after
// it. Those are all sends except the ones that were answered before the message was sent.
type expiry struct {
	Retention
	sent, answered volume
	answers        []answeredSend // The answers since displacedTo, oldest first.
	displacedTo    int64          // A size limit may have discarded the messages first sent up to this time.
}

// declareRetention handles a history.NoteRetention event.
func (r *run) declareRetention(e *history.Event) error {
	if e.Topic == "" || e.Defer < 0 || e.Size < 0 || e.Held < 0 {
		return fmt.Errorf("a retention note must have a topic and no negative limit")
	}
	r.topicNamed(e.Topic).expiry = &expiry{Retention: Retention{Age: e.Defer, Bytes: int64(e.Size), Messages: int64(e.Held)}}
	return nil
}

func (x *expiry) limitsSize() bool { return x != nil && (x.Bytes > 0 || x.Messages > 0) }

// attempted records the start of a send of m.
func (x *expiry) attempted(m *message, now int64) {
	if !x.limitsSize() {
		return
	}
	x.sent.add(m)
	for len(x.answers) > 0 && x.exceededSince(x.answers[0].before) {
		x.displacedTo, x.answers = x.answers[0].at, x.answers[1:]
	}
	if x.exceededSince(x.answered) {
		x.displacedTo = now
	}
}

// exceededSince reports whether the sends beyond the given volume reach a size limit.
func (x *expiry) exceededSince(v volume) bool {
	return x.Bytes > 0 && x.sent.bytes-v.bytes >= x.Bytes || x.Messages > 0 && x.sent.messages-v.messages >= x.Messages
}

// settled records that a send of m was acked or refused.
func (x *expiry) settled(m *message, now int64) {
	if x.limitsSize() {
		x.answers = append(x.answers, answeredSend{now, x.answered})
		x.answered.add(m)
	}
}

// mayHaveExpired reports whether the retention of t allows a message that was first sent at
// the given time to be gone at time at. A wrong clock can make any message look old.
func (r *run) mayHaveExpired(t *topic, sent, at int64) bool {
	x := t.expiry
	if x == nil {
		return false
	}
	return x.Age > 0 && (at+expiryGrain-sent >= x.Age || r.anywhere.since(sent, badClock)) || x.limitsSize() && sent <= x.displacedTo
}

// recordSendTime records when the message at this offset was first sent, if the topic has
// retention.
func (p place) recordSendTime(m *message) {
	if p.topic.expiry == nil {
		return
	}
	if p.sentAt == nil {
		p.sentAt = map[uint64]*[blockSize]int64{}
	}
	b := p.sentAt[p.offset/blockSize]
	if b == nil {
		b = &[blockSize]int64{}
		p.sentAt[p.offset/blockSize] = b
	}
	b[p.offset%blockSize] = m.firstAttempt()
}

// firstRetainedIn returns the first offset in [from, to) of l that is known to hold a
// message which cannot have expired at time at.
func (r *run) firstRetainedIn(l *log, from, to uint64, at int64) (offset uint64, found bool) {
	for ; ; from = offset + 1 {
		if offset, found = l.firstIn(from, to); !found || l.topic.expiry == nil {
			return offset, found
		}
		if b := l.sentAt[offset/blockSize]; b != nil && !r.mayHaveExpired(l.topic, b[offset%blockSize], at) {
			return offset, true
		}
	}
}

// skips holds the evidence that a channel passed over messages before they could expire.
type skips struct {
	ids      map[uint32]bool // In a log: the hashes of the IDs at the skipped offsets.
	catchUps []catchUp       // In an ordered queue: the times when the channel was up to date, oldest first.
}

// catchUp is a time at which a channel must have received every retained message that was
// acked before a given time.
type catchUp struct {
	at, ackedBefore int64
	displacedTo     int64 // Value of expiry.displacedTo at that time.
}

// recordSkippedOffsets records the retained messages between the offset from and the one
// that channel s has just consumed.
func (r *run) recordSkippedOffsets(s *stream, from uint64, consumed place) {
	for s.topic.expiry != nil {
		offset, found := r.firstRetainedIn(consumed.log, from, consumed.offset, r.now)
		if !found {
			return
		}
		if s.skips.ids == nil {
			s.skips.ids = map[uint32]bool{}
		}
		s.skips.ids[consumed.holds[offset/blockSize][offset%blockSize]] = true
		from = offset + 1
	}
}

// recordCatchUp runs at the first delivery of m on a channel that is not a log. If the
// target delivers in order, it has sent all earlier messages. It has also repeated those
// that were lost in transit, if nothing was disrupted for a lease and the recovery time.
func (r *run) recordCatchUp(m *message, s *stream) {
	if s.topic.expiry == nil || r.cfg.Order == OrderNone || len(s.topic.logs) > 0 || len(s.partitions) > 1 || m.reopened {
		return
	}
	list, calmSince := s.skips.catchUps, m.firstAttempt()-r.lease()-r.recovery()
	if n := len(list); (n == 0 || calmSince >= list[n-1].ackedBefore+catchUpEvery) && !r.anywhere.since(calmSince, anyDisruption) {
		s.skips.catchUps = append(list, catchUp{r.now, calmSince, s.topic.expiry.displacedTo})
	}
}

// expired reports whether retention explains why channel s has not finished m at time at.
func (r *run) expired(m *message, s *stream, at int64) bool {
	if !r.mayHaveExpired(m.topic, m.firstAttempt(), at) {
		return false
	}
	if m.arrivals[s.slot].consumed || m.deferral > 0 {
		return true
	}
	if s.skips.ids[idPrint(m.String())] {
		return false
	}
	list, x := s.skips.catchUps, m.topic.expiry
	i := sort.Search(len(list), func(i int) bool { return list[i].ackedBefore > m.ackedLast })
	if i == len(list) || r.anywhere.since(m.firstAttempt(), badClock) {
		return true
	}
	return x.Age > 0 && list[i].at+expiryGrain-m.firstAttempt() >= x.Age || x.limitsSize() && m.firstAttempt() <= list[i].displacedTo
}
