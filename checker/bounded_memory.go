package checker

import (
	"pestle/history"
	"pestle/internal/runnote"
)

// BoundedMemory is the name (slug) of the property bounded-memory.
const BoundedMemory = "bounded-memory"

const (
	causeMemoryGrows = "memory-grows"
	causeTablesGrow  = "tables-grow"
)

func declareBoundedMemory() declaration {
	return declaration{
		Entry: Entry{
			Slug: BoundedMemory, Class: Safety,
			Statement:  "an idle broker's memory usage does not grow with the number of finished messages",
			Needs:      "the run must sample one broker's memory twice while no message is queued or in flight",
			Exemptions: "no fault justifies a violation; a single high sample is tolerated unless it is the last one",
			Headline:   "A broker's memory usage grew although no message was queued or in flight",
		},
		causes: []Cause{
			{BoundedMemory, causeMemoryGrows, "f7716bc7", nil, "memory usage of an idle broker grew beyond the limit"},
			{BoundedMemory, causeTablesGrow, "0b3e3978", nil, "an idle broker has more table entries than expected"},
		},
		counters: []Counter{
			{BoundedMemory, "max-growth-bytes", "peak memory growth", "peak memory growth"},
			{BoundedMemory, "memory-samples", "memory samples", "memory sample"},
			{BoundedMemory, "max-table-entries", "table entries at the peak", "table entry at the peak"},
		},
	}
}

// boundedMemory checks that a broker's memory does not grow with the number of finished
// messages.
//
// Memory is sampled at idle moments, when no message is queued or in flight. A sample may
// exceed the broker's first sample by at most the plan's bound, which allows for buffers
// that fill once. The broker's tables may have no more entries than there are topics,
// channels, clients and brokers. Exceeding a limit is a violation at the last idle moment
// or at two consecutive ones. A single excess is tolerated, because data may still be
// waiting for a slow disk.
type boundedMemory struct {
	run *run
	findings
	first   []int        // Each broker's first memory sample in bytes, plus 1; 0 if there is none.
	above   []*Violation // Each broker's possible violation at its latest sample; nil if that sample was within the limits.
	latest  int64        // Time of the latest sample of any broker.
	points  int64
	most    int64
	entries int64
}

// samePoint is how far apart, in ns, the memory samples of two brokers may be and still
// count as one measurement of the idle cluster.
const samePoint = 1e9

func (p *boundedMemory) checkSample(broker int, e *history.Event) {
	sample := runnote.Read[runnote.Memory](e)
	p.first, p.above, p.latest = grown(p.first, broker), grown(p.above, broker), e.T
	p.entries = max(p.entries, int64(sample.Entries))
	if p.first[broker] == 0 {
		p.first[broker] = sample.Bytes + 1
	} else {
		p.points++
		p.most = max(p.most, int64(sample.Bytes+1-p.first[broker]))
	}
	before := p.above[broker]
	p.above[broker] = p.checkLimits(broker, sample, e)
	if before != nil && p.above[broker] != nil {
		p.add(*before)
	}
}

// checkLimits returns a violation if a memory sample exceeds a limit, and nil otherwise.
func (p *boundedMemory) checkLimits(broker int, sample runnote.Memory, e *history.Event) *Violation {
	first := p.first[broker] - 1
	switch {
	case p.run.cfg.Memory > 0 && int64(sample.Bytes-first) > p.run.cfg.Memory:
		v := newViolation(e, causeMemoryGrows,
			"%s used %s of memory when it was first idle, and %s when it was idle at %s; the plan allows a growth of %s",
			e.Target, byteSize(int64(first)), byteSize(int64(sample.Bytes)), p.run.at(e.T), byteSize(p.run.cfg.Memory))
		return &v
	case p.run.cfg.Entries > 0 && sample.Entries > p.run.cfg.Entries:
		v := newViolation(e, causeTablesGrow,
			"%s had %d entries in its internal tables at %s, when no message was queued or in flight; its topics, channels, clients and peers account for only %d",
			e.Target, sample.Entries, p.run.at(e.T), p.run.cfg.Entries)
		return &v
	}
	return nil
}

func (p *boundedMemory) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.points, bounds: Bounds{boundMemory: p.run.cfg.Memory, boundEntries: int64(p.run.cfg.Entries)}, exposure: counts{
		"memory-samples": p.points, "max-growth-bytes": p.most, "max-table-entries": p.entries,
	}}
	for _, last := range p.above {
		if last != nil && p.latest-last.T < samePoint {
			j.findings.add(*last)
		}
	}
	switch {
	case p.points == 0:
		j.missing = append(j.missing, "memory growth could not be measured, because no broker reported its memory usage twice while idle")
	case p.run.cfg.Memory <= 0:
		j.missing = append(j.missing, "the run has no limit on memory growth to check against")
	}
	return j
}
