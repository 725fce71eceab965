package checker

import "pestle/history"

// commitMonotonic: what a channel has finished in a partition of a log stays
// finished, and is never more than it has consumed.
//
// The target confirms that a position was written down (committed), and says where
// a consumer has to go on (assigned). So a position never falls below one that was
// confirmed before, and none lies beyond the last message consumed with a message
// in between: that one would be passed over. At most once, a message is finished
// before it is handed over: the last one may never be.
type commitMonotonic struct {
	*run
	findings
	groups    map[groupLog]*groupProgress
	committed int64
	resumed   int64 // assignments after a commit
}

// groupLog is a channel and a partition that it reads, by their indexes.
type groupLog struct {
	stream int32
	log    int
}

type groupProgress struct {
	committed uint64 // all before it is finished, as was last confirmed
	consumed  uint64 // the offset after the last one consumed
}

func (p *commitMonotonic) of(s *stream, l *log) *groupProgress {
	if p.groups == nil {
		p.groups = map[groupLog]*groupProgress{}
	}
	g := p.groups[groupLog{s.index, l.index}]
	if g == nil {
		g = &groupProgress{}
		p.groups[groupLog{s.index, l.index}] = g
	}
	return g
}

func (p *commitMonotonic) consumed(s *stream, place place) {
	g := p.of(s, place.log)
	g.consumed = max(g.consumed, place.offset+1)
}

// commits takes a position that was confirmed.
func (p *commitMonotonic) commits(s *stream, place place, e *history.Event) {
	p.committed++
	p.judgePosition(s, place, e, "was confirmed as finished")
}

// begins takes the position where a consumer of the channel has to go on.
func (p *commitMonotonic) begins(s *stream, place place, e *history.Event) {
	if place.offset > 0 {
		p.resumed++
	}
	if g := p.of(s, place.log); s.since > 0 && *g == (groupProgress{}) {
		g.committed = place.offset // made later, it may begin at the end
	}
	p.judgePosition(s, place, e, "was where "+e.Src+" had to go on")
}

func (p *commitMonotonic) judgePosition(s *stream, place place, e *history.Event, what string) {
	g := p.of(s, place.log)
	if place.offset < g.committed {
		p.add(breach(e, causeCommitWentBack,
			"%s %s at %s on %s, although all before %s/%d was finished", place, what, p.at(e.T), s, place.name, g.committed))
		g.committed = place.offset
		return
	}
	end := place.offset
	if p.cfg.AtMostOnce && end > 0 {
		end--
	}
	missed, found := place.firstIn(max(g.consumed, g.committed), end)
	g.committed = place.offset
	if found {
		p.add(breach(e, causeCommitAhead,
			"%s %s at %s on %s, which never consumed %s/%d", place, what, p.at(e.T), s, place.name, missed))
	}
}

func (p *commitMonotonic) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{
		"positions-committed": p.committed,
		"consumers-resumed":   p.resumed,
	}}
	switch {
	case p.committed == 0:
		p.unseen(&j, "no position of a log was confirmed as finished")
	case p.resumed == 0:
		j.missing = append(j.missing, "no consumer went on from a committed position")
	}
	return j
}
