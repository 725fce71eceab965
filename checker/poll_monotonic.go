package checker

import "pestle/history"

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
			Exemptions: "no fault justifies a violation; the check restarts with each partition assignment and each restart of the consumer; on a compacted topic, a consumer may skip a copy of a message that was sent again",
			Headline:   "A consumer moved backwards in a partition or skipped a message, at message {id}",
		},
		causes: []Cause{
			{PollMonotonic, causeReadBackwards, "e142bb93", nil, "a consumer moved backwards in a partition"},
			{PollMonotonic, causeReadSkipped, "f3762b80", nil, "a consumer skipped a message in a partition"},
		},
		counters: []Counter{
			{PollMonotonic, "messages-read", "messages read in turn", "messages read from a partition", "message read from a partition"},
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
	*run
	findings
	readers map[reading]*uint64 // Next expected offset of each consumer in each partition.
	gaps    []gapInLog
	read    int64
}

// reading identifies a consumer and a partition that it reads, by their indexes.
type reading struct{ consumer, log int }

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
		p.readers = map[reading]*uint64{}
	}
	next := place.offset
	p.readers[reading{by.index, place.index}] = &next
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

func (p *pollMonotonic) consumed(by *consumer, place place, e *history.Event) {
	next := p.readers[reading{by.index, place.index}]
	if next == nil {
		return
	}
	p.read++
	switch {
	case place.offset < *next:
		p.add(newViolation(e, causeReadBackwards, "%s read offset %s at %s, although it had already advanced to %s/%d", e.Src, place, p.at(e.T), place.name, *next))
	case place.offset > *next:
		p.skipped(gapInLog{place.log, *next, place.offset, newViolation(e, causeReadSkipped,
			"%s jumped from offset %s/%d to %s at %s and skipped a message", e.Src, place.name, *next, place, p.at(e.T))})
	}
	*next = place.offset + 1
}

// skipped reports a gap that is known to contain a message. Otherwise it keeps the gap for
// a recheck, because a later ack may reveal a message in it.
func (p *pollMonotonic) skipped(g gapInLog) {
	if _, found, _ := p.firstRetainedIn(g.log, g.from, g.to, g.violation.T); found {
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
	if _, found, by := p.firstRetainedIn(g.log, g.from, g.to, g.violation.T); found {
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
	switch {
	case p.readers == nil:
		p.markUncheckable(&j, "no consumer reported its starting offset in a partition")
	case p.read == 0:
		j.missing = append(j.missing, "no message was read from a partition")
	}
	return j
}
