package delivery

import (
	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file enforces the limits on the messages that wait for a partition's first channel.

// revisitCost is how much each delayed message that a round passes over postpones the next round.
// However many there are, an idle partition thus looks at about a thousand a second.
const revisitCost = step.Millisecond

// behindScan is the progress of a round through the messages behind a delayed one.
type behindScan struct {
	next   uint64 // offset at which the round continues; 0 starts a new one
	passed int64  // delayed messages that it has passed over
	began  int64  // log time
}

// unclaimed returns the offset below which all messages must expire, and the later ones that must.
// The messages below from are known to expire.
func (s *sweeper) unclaimed(p *state.Partition, from uint64, now int64, fx *step.Effects) (keepFrom uint64, later state.SpanList) {
	waiting, delayed := p.WaitingFrom(from), false
	keepFrom = s.scan(p, from, &s.oldest[1], fx, func(m index.Message) bool {
		_, exceeded := exceededLimit(p, m, 0, now, waiting)
		waiting, delayed = waiting-1, !exceeded && m.Due != 0
		return exceeded
	})
	if delayed && s.c.consensus.LevelFor(s.group) >= state.Level4 {
		later = s.expiredBehind(p, keepFrom, now, fx)
	}
	return keepFrom, later
}

// expiredBehind continues the round behind the delayed message at an offset, and returns the
// messages that exceed a limit. It leaves those that are retained for a replay.
func (s *sweeper) expiredBehind(p *state.Partition, offset uint64, now int64, fx *step.Effects) state.SpanList {
	x := &s.behind
	if x.next <= offset {
		*x = behindScan{next: offset, began: now}
	}
	var expired state.Offsets
	var waiting int64
	if p.Retention.DropOldest {
		waiting = p.WaitingFrom(x.next)
	}
	x.next = s.scan(p, x.next, &s.oldest[3], fx, func(m index.Message) bool {
		_, exceeded := exceededLimit(p, m, 0, now, waiting)
		switch waiting--; {
		case m.Offset >= p.UnretainedEnd() || !exceeded && m.Due == 0:
			return false
		case exceeded && p.NextSpared(m.Offset) != m.Offset:
			expired.Add(state.Span{Lo: m.Offset, Hi: m.Offset + 1})
		default:
			x.passed++
		}
		return true
	})
	if !s.more && !s.loading && now-x.began >= x.passed*revisitCost {
		x.next = 0
	}
	return state.ListOf(expired.Spans())
}
