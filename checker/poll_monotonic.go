package checker

import (
	"cmp"
	"maps"
	"slices"

	"pestle/history"
)

// PollMonotonic is the name (slug) of the property poll-monotonic.
const PollMonotonic = "poll-monotonic"

const (
	causeReadBackwards = "read-backwards"
	causeReadSkipped   = "read-skipped"
)

func declarePollMonotonic() declaration {
	return declaration{
		Entry: Entry{
			Slug: PollMonotonic, Class: Safety,
			Statement:  "a consumer reads a partition in offset order and skips no message",
			Needs:      "some consumer must report its starting offset and read a message",
			Exemptions: "no fault justifies a violation; the check restarts with each partition assignment and each restart of the consumer; a consumer goes back to a message that it requeued; on a compacted topic, a consumer may skip a copy of a message that was sent again",
			Headline:   "A consumer moved backwards in a partition or skipped a message, at message {id}",
		},
		causes: []Cause{
			{PollMonotonic, causeReadBackwards, "e142bb93", nil, "a consumer moved backwards in a partition"},
			{PollMonotonic, causeReadSkipped, "f3762b80", nil, "a consumer skipped a message in a partition"},
		},
		counters: []Counter{
			{PollMonotonic, "messages-read", "messages read from a partition", "message read from a partition"},
		},
	}
}

// pollMonotonic checks that a consumer reads a partition forward from its assigned offset
// and skips no message.
//
// The check covers each assignment until the next one or until the process exits. A gap is
// a violation only once it is known to contain a message, because a log may have empty
// offsets and messages that were never acked. Expired messages may be skipped.
type pollMonotonic struct {
	run *run
	findings
	readers map[reading]*cursor
	rewinds map[returnedOffset]rewind
	gaps    []gapInLog
	read    int64
}

// reading identifies a consumer and a partition that it reads, by their indexes.
type reading struct{ consumer, log int }

// cursor is a consumer's place in a partition.
type cursor struct {
	next   uint64 // Next expected offset.
	end    uint64 // Offset after the highest one that was read.
	readAt int64  // Time of the latest read.
}

// returnedOffset is an offset that a channel's consumer gave back, as an aborted transaction does.
type returnedOffset struct {
	groupLog
	offset uint64
}

// rewind is a consumer's duty to read a returned offset again.
type rewind struct {
	cursor    *cursor
	end       uint64 // The cursor's end when the offset was returned.
	violation Violation
}

// keptGaps is the maximum number of gaps kept for a later recheck. A transactional log has
// one gap per transaction.
const keptGaps = 1000

// gapInLog is a range of offsets that a consumer skipped.
type gapInLog struct {
	log       *log
	from, to  uint64 // The skipped offsets are [from, to).
	violation Violation
}

// begins records that a consumer was assigned a partition, starting at the given position.
func (p *pollMonotonic) begins(by *consumer, place place) {
	if p.readers == nil {
		p.readers = map[reading]*cursor{}
	}
	p.readers[reading{by.index, place.index}] = &cursor{next: place.offset}
}

// ends forgets the partition assignments of a consumer that has restarted.
func (p *pollMonotonic) ends(by *consumer) {
	//det:orderfree each entry is deleted independently
	for r := range p.readers {
		if r.consumer == by.index {
			delete(p.readers, r)
		}
	}
}

// requeued records that a consumer gave a message back.
func (p *pollMonotonic) requeued(s *stream, by *consumer, e *history.Event) {
	place, isLog := p.run.placeOf(s.topic, e.Pos)
	if !isLog {
		return
	}
	if p.rewinds == nil {
		p.rewinds = map[returnedOffset]rewind{}
	}
	if c := p.readers[reading{by.index, place.index}]; c != nil {
		p.rewinds[returnedOffset{groupLog{s.index, place.index}, place.offset}] = rewind{c, c.end, newViolation(e, causeReadSkipped,
			"%s gave offset %s back at %s, but read on and never returned to it", e.Src, place, p.run.at(e.T))}
	}
}

// consumed checks one read. unfinished says that the channel has read the message before, and has
// not finished it.
func (p *pollMonotonic) consumed(s *stream, by *consumer, place place, unfinished bool, e *history.Event) {
	key, at := reading{by.index, place.index}, returnedOffset{groupLog{s.index, place.index}, place.offset}
	_, returned := p.rewinds[at]
	delete(p.rewinds, at)
	c, inferred := p.readers[key], p.run.cfg.Streams[s.index].Sequential
	if inferred && (c == nil || place.offset != c.next && p.run.onPath(causesRedelivery, deliveryPath{by, p.run.brokers.of(e.Target), c.readAt - failoverLag}) != 0) { // A disruption may have caused a new assignment.
		p.begins(by, place)
		c = p.readers[key]
	}
	if c == nil {
		return
	}
	p.read++
	switch from := max(c.next, c.end); {
	case place.offset > from:
		p.skipped(gapInLog{place.log, from, place.offset, newViolation(e, causeReadSkipped,
			"%s jumped from offset %s/%d to %s at %s and skipped a message", e.Src, place.name, from, place, p.run.at(e.T))})
	case returned, inferred && unfinished:
	case place.offset < c.next:
		p.add(newViolation(e, causeReadBackwards, "%s read offset %s at %s, although it had already advanced to %s/%d", e.Src, place, p.run.at(e.T), place.name, c.next))
	}
	*c = cursor{next: place.offset + 1, end: max(c.end, place.offset+1), readAt: e.T}
}

// skipped reports a gap that is known to contain a message. Otherwise it keeps the gap for
// a recheck, because a later ack may reveal a message in it.
func (p *pollMonotonic) skipped(g gapInLog) {
	if _, found, _ := p.run.firstRetainedIn(g.log, g.from, g.to, g.violation.T); found {
		p.add(g.violation)
		return
	}
	if len(p.gaps) == keptGaps {
		p.recheck(p.gaps[0], &p.findings)
		p.gaps = p.gaps[1:]
	}
	p.gaps = append(p.gaps, g)
}

// recheck judges a kept gap for the last time.
func (p *pollMonotonic) recheck(g gapInLog, into *findings) {
	if _, found, by := p.run.firstRetainedIn(g.log, g.from, g.to, g.violation.T); found {
		into.add(g.violation)
	} else {
		into.excuse(by)
	}
}

func (p *pollMonotonic) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.read, exposure: counts{"messages-read": p.read}}
	for _, g := range p.gaps {
		p.recheck(g, &j.findings)
	}
	//det:orderfree the keys are sorted by all their fields
	for _, at := range slices.SortedFunc(maps.Keys(p.rewinds), func(a, b returnedOffset) int {
		return cmp.Or(cmp.Compare(a.stream, b.stream), cmp.Compare(a.log, b.log), cmp.Compare(a.offset, b.offset))
	}) {
		if r, s := p.rewinds[at], p.run.streams[at.stream]; r.cursor.end > r.end && s.ending.proven && s.ending.left == 0 {
			j.findings.addUnless(s.since(r.violation.T, discarded)|retentionLimit.when(s.topic.expiry != nil), r.violation)
		}
	}
	switch {
	case p.readers == nil:
		p.run.markUncheckable(&j, "no consumer reported its starting offset in a partition")
	case p.read == 0:
		j.missing = append(j.missing, "no message was read from a partition")
	}
	return j
}
