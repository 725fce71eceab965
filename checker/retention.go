package checker

import (
	"fmt"
	"slices"
	"sort"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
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
	return runnote.Line[history.Event](runnote.Retention{Topic: topic, Age: r.Age, Bytes: int(r.Bytes), Messages: int(r.Messages)})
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
	n := runnote.Read[runnote.Retention](e)
	if n.Topic == "" || n.Age < 0 || n.Bytes < 0 || n.Messages < 0 {
		return fmt.Errorf("a retention note must have a topic and no negative limit")
	}
	r.topicNamed(n.Topic).expiry = &expiry{Retention: Retention{Age: n.Age, Bytes: int64(n.Bytes), Messages: int64(n.Messages)}}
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
// the given time to be gone at time at.
func (r *run) mayHaveExpired(t *topic, sent, at int64) bool {
	x := t.expiry
	if x == nil {
		return false
	}
	return r.beyondLimits(x, sent, at, x.displacedTo)
}

// beyondLimits reports whether retention may have discarded a message by time at: either the message
// may be too old, or it was first sent no later than displacedTo, the time up to which a size limit discards.
func (r *run) beyondLimits(x *expiry, sent, at, displacedTo int64) bool {
	if x.limitsSize() && sent <= displacedTo {
		return true
	}
	early := x.Age - (at + expiryGrain - sent)
	return x.Age > 0 && (early <= 0 || r.agedByClock(sent, at+noticeLag, early))
}

// agedByClock reports whether a broker's clock may have made a message look older by the given
// amount, between its send and time at.
func (r *run) agedByClock(sent, at, amount int64) bool {
	all := &r.onBrokers.any
	return all.during(sent, at, clockJump) != 0 && withinAJump(amount) ||
		all.since(sent, clockDrift) != 0 && r.lasted(r.origin, at, amount, clockDrift, all)
}

// withinAJump reports whether clock jumps can make a time wrong by the given amount. One clock
// may be behind, and another ahead.
func withinAJump(amount int64) bool {
	spec, _ := faults.Find(faults.ClockJump)
	offset, _ := spec.Param("offset")
	return amount <= 2*offset.Max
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
// message which cannot have expired, or been replaced by compaction, at time at. It also
// returns the excuses for the known messages before that offset.
func (r *run) firstRetainedIn(l *log, from, to uint64, at int64) (offset uint64, found bool, by excuseCause) {
	for ; ; from = offset + 1 {
		if offset, found = l.firstIn(from, to); !found {
			return 0, false, by
		}
		switch sent := l.sentAt[offset/blockSize]; {
		case r.mayBeReplaced(l, offset, at):
			by |= copyCompacted
		case l.topic.expiry != nil && (sent == nil || r.mayHaveExpired(l.topic, sent[offset%blockSize], at)):
			by |= retentionLimit
		default:
			return offset, true, by
		}
	}
}

// skips holds the evidence that a channel passed over messages before they could expire.
type skips struct {
	ids      map[uint32]bool // In a log: the hashes of the IDs at the skipped offsets.
	catchUps []catchUp       // In an ordered queue: the times when the channel was up to date, oldest first.
	idle     []idleness      // In any queue: the long periods without a delivery, oldest first.
}

// catchUp is a time at which a channel must have received every retained message that was
// due before a given time.
type catchUp struct {
	at, dueBefore int64
	displacedTo   int64 // Value of expiry.displacedTo at that time.
}

// recordSkippedOffsets records the retained messages between the offset from and the one
// that channel s has just consumed.
func (r *run) recordSkippedOffsets(s *stream, from uint64, consumed place) {
	for s.topic.expiry != nil {
		offset, found, _ := r.firstRetainedIn(consumed.log, from, consumed.offset, r.now)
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
	if n := len(list); (n == 0 || calmSince >= list[n-1].dueBefore+catchUpEvery) && r.disruptedSince(s, calmSince) == 0 {
		s.skips.catchUps = append(list, catchUp{r.now, calmSince, s.topic.expiry.displacedTo})
	}
}

// idleness is a period in which a channel's consumers had room for a message and got none.
type idleness struct {
	period
	displacedTo int64 // Value of expiry.displacedTo at its end.
}

// deliveryTime returns how long a healthy target may need to get a message that is due to an
// idle consumer of s. Its first delivery may be lost and time out.
func (r *run) deliveryTime(s *stream) int64 { return r.lease() + r.recovery() + s.away }

// currentIdleness returns the period for which s has been idle until now, and whether that is
// long enough to show that no message was due at its start.
func (r *run) currentIdleness(s *stream) (idleness, bool) {
	from := max(s.lastDeliveredAt, s.answered, s.worksUntil, s.firstReader)
	return idleness{period{from, r.now}, s.topic.expiry.displacedTo}, r.cfg.Recovery > 0 && r.now-from > r.deliveryTime(s) &&
		s.answered >= s.lastDeliveredAt && s.answered+s.firstReader > 0 && len(s.topic.logs) == 0 && !s.ephemeral
}

// recordIdleness runs before a delivery on s is recorded.
func (r *run) recordIdleness(s *stream) {
	if s.topic.expiry == nil {
		return
	}
	if idle, long := r.currentIdleness(s); long {
		s.skips.idle = append(s.skips.idle, idle)
	}
}

// dueAgain returns when m last became due on s, and whether that is known.
func (r *run) dueAgain(m *message, s *stream) (due int64, known bool) {
	due = m.ackedLast + m.deferral
	for i := range m.deliveries {
		switch d := &m.deliveries[i]; {
		case d.stream != s.index:
		case d.requeuedAt > 0:
			due = max(due, d.due)
		case r.cfg.MsgTimeout == 0:
			return 0, false
		default:
			due = max(due, max(d.deliveredAt, d.leased)+r.lease())
		}
	}
	return due, true
}

// expired reports whether retention explains why channel s has not finished m at time at. It
// does not if the message was due, and was seen to be missing, before it passed a limit.
func (r *run) expired(m *message, s *stream, at int64) bool {
	sent, x := m.firstAttempt(), m.topic.expiry
	if !r.mayHaveExpired(m.topic, sent, at) || !m.arrivals[s.slot].consumed && m.deferral == 0 && s.skips.ids[idPrint(m.String())] {
		return false
	}
	due, known := r.dueAgain(m, s)
	if !known {
		return true
	}
	list := s.skips.catchUps
	if i := sort.Search(len(list), func(i int) bool { return list[i].dueBefore > due }); i < len(list) && !r.beyondLimits(x, sent, list[i].at, list[i].displacedTo) {
		return false
	}
	missedIn := func(idle idleness) bool {
		from := max(due, idle.from)
		to := from + r.deliveryTime(s)
		return to < idle.to && !r.beyondLimits(x, sent, to, idle.displacedTo) && r.disrupted(s, from, to)|r.onWorkload.during(from, to, cpuStarved|slowStart) == 0
	}
	current, long := r.currentIdleness(s)
	return !slices.ContainsFunc(s.skips.idle, missedIn) && (!long || !missedIn(current))
}
