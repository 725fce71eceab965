package checker

import "pestle/history"

// boundedMemory: what a broker holds does not grow with what has been finished.
//
// Evidence is what it holds at quiet points, when nothing waits and nothing is
// in flight: there is nothing then that it would have to remember. It does not hold
// more than at its first one by more than the plan's bound, which leaves room for
// what fills up once, nor more entries than there are topics, channels, clients and
// brokers to look up: not at the last one of the run, nor at two in a row. At a single
// one a slow disk may still have to take what is held.
type boundedMemory struct {
	*run
	findings
	first   []int        // by broker, plus 1; 0: not known
	above   []*Violation // by broker: it held too much at its last quiet point; nil: it did not
	latest  int64        // quiet point of any
	points  int64
	most    int64
	entries int64
}

const samePoint = 1e9 // ns: what brokers hold at one quiet point is told within less

func (p *boundedMemory) holds(broker int, e *history.Event) {
	p.first, p.above, p.latest = grown(p.first, broker), grown(p.above, broker), e.T
	p.entries = max(p.entries, int64(e.Held))
	if p.first[broker] == 0 {
		p.first[broker] = e.Size + 1
	} else {
		p.points++
		p.most = max(p.most, int64(e.Size+1-p.first[broker]))
	}
	before := p.above[broker]
	p.above[broker] = p.tooMuch(broker, e)
	if before != nil && p.above[broker] != nil {
		p.add(*before)
	}
}

// tooMuch returns what is wrong with what a broker holds, nil if nothing is.
func (p *boundedMemory) tooMuch(broker int, e *history.Event) *Violation {
	first := p.first[broker] - 1
	switch {
	case p.cfg.Memory > 0 && int64(e.Size-first) > p.cfg.Memory:
		v := breach(e, causeMemoryGrows,
			"%s held %d bytes at its first quiet point and %d at %s; the plan allows %d more",
			e.Target, first, e.Size, p.at(e.T), p.cfg.Memory)
		return &v
	case p.cfg.Entries > 0 && e.Held > p.cfg.Entries:
		v := breach(e, causeTablesGrow,
			"%s had %d entries in its tables at %s, when nothing waited and nothing was in flight; its topics, channels, clients and other brokers explain %d",
			e.Target, e.Held, p.at(e.T), p.cfg.Entries)
		return &v
	}
	return nil
}

func (p *boundedMemory) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{
		"memory-samples": p.points, "max-growth-bytes": p.most, "max-table-entries": p.entries,
	}}
	for _, last := range p.above {
		if last != nil && p.latest-last.T < samePoint {
			j.findings.add(*last)
		}
	}
	switch {
	case p.points == 0:
		j.missing = append(j.missing, "no broker told its memory at two quiet points")
	case p.cfg.Memory <= 0:
		j.missing = append(j.missing, "no bound is known to judge by")
	}
	return j
}
