package checker

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"pestle/history"
)

// A target with Config.AtomicBatches gives a channel all messages of one publish request or
// none of them. That also holds where the channel need not receive the messages: when it
// was created while the request was in progress, or when the request was never acked.
//
// The checker keeps no list of batches. Each message records its index in its batch, even
// in its compact form, and the batches are rebuilt from those indexes for the verdict.

// request is a send of one or more messages by one producer.
type request struct {
	number int // Batch number, from history.Event.Batch.
	at     int64
	topic  *topic
	first  uint64 // Sequence number of the request's first message; last is that of its latest.
	last   uint64

	offsets *batchOffsets // nil unless the request is a numbered, atomic batch.
	ackedAt int64         // Time of this producer's latest ack.
}

// joinBatch records the batch in which m is being sent. A message that is retried in a
// different batch is left out of the atomicity check.
func (r *run) joinBatch(m *message, e *history.Event) {
	if !r.cfg.AtomicBatches {
		return
	}
	q := &m.producer.request
	same := e.Batch == q.number && m.topic == q.topic && m.counter > q.last && m.counter-q.first < math.MaxUint32
	if e.Batch == 0 {
		same = same && e.T == q.at && m.counter == q.last+1
	}
	if !same {
		q.number, q.at, q.topic, q.first = e.Batch, e.T, m.topic, m.counter
		if q.offsets = nil; e.Batch != 0 {
			q.offsets = &batchOffsets{}
		}
	}
	q.last = m.counter
	place := uint32(m.counter-q.first) + 1
	// Some sends are recovered from a killed client's state file and have no checksum.
	// Their true time is unknown, so they cannot be grouped into batches by time.
	byTime := r.cfg.BatchesByTime && len(m.tries) == 0 && e.Sum != "" && e.Defer == 0
	if e.Batch == 0 && !byTime || len(m.tries) > 0 && m.inBatch != place {
		place = 0
	}
	m.inBatch = place
	r.batched = r.batched || place > 1
}

// answerBatch handles the outcome of a send in a history without batch numbers. There,
// messages count as one batch only if they were sent together and acked together. It
// removes m from its batch if m was not acked with the previous message.
func (r *run) answerBatch(m *message, how outcome, e *history.Event) {
	if !r.cfg.BatchesByTime {
		return
	}
	q := &m.producer.request
	if how != acked || m.inBatch > 1 && e.T != q.ackedAt {
		m.inBatch = 0
	}
	if how == acked {
		q.ackedAt = e.T
	}
}

// member is one message of a batch. It is built from the message's full state or from the
// compact summary that replaces it.
type member struct {
	messageID
	first uint64 // Sequence number of the first message of the batch.
	topic *topic
	sent  int64
	tries int
	acked bool

	open   *message // The message's full state, or nil if only its compact summary is left.
	missed uint16   // Bit set of the channels that did not get the message; used if open is nil.
}

// reached reports whether the channel consumed the message or still stores it.
func (m member) reached(s *stream) bool {
	if m.open == nil {
		return m.missed>>s.slot&1 == 0
	}
	a := &m.open.arrivals[s.slot]
	return a.consumed || a.stored > 0
}

// eachMember runs the callback for each of the producer's messages that was sent in a
// batch, in order of sequence number.
func (r *run) eachMember(p *producer, do func(member)) {
	open := slices.Sorted(maps.Keys(p.open))
	openUpTo := func(counter uint64) {
		for ; len(open) > 0 && open[0] <= counter; open = open[1:] {
			if m := p.open[open[0]]; m.inBatch > 0 {
				do(member{messageID: m.messageID, first: m.counter + 1 - uint64(m.inBatch), topic: m.topic,
					sent: m.firstAttempt(), tries: len(m.tries), acked: m.acked > 0, open: m})
			}
		}
	}
	for _, number := range slices.Sorted(maps.Keys(p.compacted)) {
		for i, facts := range p.compacted[number] {
			if counter := number*blockSize + uint64(i); facts.topic > 0 && facts.inBatch > 0 && !facts.kept {
				openUpTo(counter)
				do(member{messageID: messageID{p, counter}, first: counter + 1 - uint64(facts.inBatch), topic: r.topics[facts.topic-1],
					sent: r.origin + int64(facts.sent)*sentUnit, tries: 1, acked: true, missed: facts.missed})
			}
		}
	}
	openUpTo(math.MaxUint64)
}

// tornBatches adds a violation for each batch of which a channel got only a part.
func (p *noDataLoss) tornBatches(found *findings) {
	if !p.run.batched || p.run.lostLines > 0 {
		return
	}
	// Check a channel only once nothing more can arrive on it. An ephemeral channel may
	// have been deleted in the middle of a batch.
	endedAt := make([]int64, len(p.run.streams))
	for _, s := range p.run.streams {
		if why, since, left := p.streamEnd(s); why != "" && (left == 0 || p.proven(s)) && !s.ephemeral {
			endedAt[s.index] = since
		}
	}
	for _, by := range p.run.producers {
		var batch []member
		p.run.eachMember(by, func(m member) {
			if len(batch) > 0 && m.first != batch[0].first {
				p.checkBatch(batch, endedAt, found)
				batch = batch[:0]
			}
			batch = append(batch, m)
		})
		p.checkBatch(batch, endedAt, found)
	}
}

func (p *noDataLoss) checkBatch(batch []member, endedAt []int64, found *findings) {
	if len(batch) < 2 || slices.ContainsFunc(batch, func(m member) bool { return m.tries != batch[0].tries }) {
		return // A partial retry may have delivered only the retried messages.
	}
	first := batch[0]
	for _, s := range first.topic.streams {
		ended := endedAt[s.index]
		if ended <= first.sent || !first.acked && s.lastDeliveredAt > ended { // An unacked batch may still be arriving.
			continue
		}
		var got, missed *member
		for i := range batch {
			if m := &batch[i]; m.reached(s) {
				got = cmp.Or(got, m)
			} else {
				missed = cmp.Or(missed, m)
			}
		}
		if got != nil && missed != nil {
			// A fault that destroys stored data may take a part of any batch.
			excused := s.since(first.sent, discarded) | p.run.onBrokers.any.since(first.sent, dataDamaged) | retentionLimit.when(p.run.mayHaveExpired(first.topic, first.sent, ended))
			found.addUnless(excused, Violation{ID: missed.String(), Channel: s.channel, T: ended, Code: CauseBatchTorn,
				Detail: fmt.Sprintf("%s and %s were sent in one batch at %s; %s received the first message, but still lacked the second when it was drained at %s%s",
					got, missed, p.run.at(first.sent), s, p.run.at(ended), p.run.tornParts(got, missed, ended))})
		}
	}
}

// tornParts returns the clauses that say where the two messages of a torn batch were stored, as
// far as that is known, and which fault was near.
func (r *run) tornParts(got, missed *member, ended int64) (text string) {
	if m := missed.open; m != nil && m.written != nil {
		text = fmt.Sprintf("; this is a torn transaction: %s had stored the second message at offset %.80s", cmp.Or(m.written.broker, "the target"), m.written.pos)
	}
	if m := got.open; m != nil && m.firstRead.pos != "" {
		text += fmt.Sprintf("; %s served the first from position %.80s", cmp.Or(m.firstRead.broker, "the target"), m.firstRead.pos)
	}
	return text + r.faultNear(got.sent, ended)
}
