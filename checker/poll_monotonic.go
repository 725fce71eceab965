package checker

import "pestle/history"

// pollMonotonic: who was given a partition of a log reads on from there: never
// back, and past no message.
//
// It is judged from the note of an assignment to the next one, or to the end of
// the process. A gap is a violation once some message is known to be in it: a log
// may have positions without any, and messages that nobody was told of.
type pollMonotonic struct {
	*run
	findings
	readers map[reading]*uint64 // the offset that comes next
	gaps    []gapInLog
	read    int64
}

// reading is a consumer and the partition that it reads, by their indexes.
type reading struct{ consumer, log int }

// keptGaps is how many gaps are looked at again: a log of transactions has one for each.
const keptGaps = 1000

// gapInLog is what a consumer went past.
type gapInLog struct {
	log      *log
	from, to uint64 // to is not in it
	breach   Violation
}

// begins notes that a consumer was given a partition from a place on.
func (p *pollMonotonic) begins(by *consumer, place place) {
	if p.readers == nil {
		p.readers = map[reading]*uint64{}
	}
	next := place.offset
	p.readers[reading{by.index, place.index}] = &next
}

// ends notes that the consumer's process is another one.
func (p *pollMonotonic) ends(by *consumer) {
	//det:orderfree each is judged alone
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
		p.add(breach(e, causeReadBackwards, "%s read %s at %s, after it had come to %s/%d", e.Src, place, p.at(e.T), place.name, *next))
	case place.offset > *next:
		p.skipped(gapInLog{place.log, *next, place.offset, breach(e, causeReadSkipped,
			"%s went from %s/%d to %s at %s, past a message", e.Src, place.name, *next, place, p.at(e.T))})
	}
	*next = place.offset + 1
}

// skipped judges a gap. Of those in which no message is known the last ones are kept: an
// ack may tell of one later.
func (p *pollMonotonic) skipped(g gapInLog) {
	if _, found := g.log.firstIn(g.from, g.to); found {
		p.add(g.breach)
		return
	}
	if len(p.gaps) == keptGaps {
		p.gaps = p.gaps[1:]
	}
	p.gaps = append(p.gaps, g)
}

func (p *pollMonotonic) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"messages-read": p.read}}
	for _, g := range p.gaps {
		if _, found := g.log.firstIn(g.from, g.to); found {
			j.findings.add(g.breach)
		}
	}
	switch {
	case p.readers == nil:
		p.unseen(&j, "no consumer said where it begins to read a log")
	case p.read == 0:
		j.missing = append(j.missing, "nothing was read of a log")
	}
	return j
}
