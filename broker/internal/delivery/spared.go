package delivery

import (
	"math"

	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// The age of a delayed message counts from its due time, which may be years away. A trim therefore
// passes over such a message and spares it, and a later one releases it.

// sparedScan is the progress of a round through a partition's spared messages.
type sparedScan struct {
	next     uint64 // offset at which the round continues; 0 between rounds
	earliest int64  // between rounds, no spared message is due before this time
}

func (x *sparedScan) note(due int64) { x.earliest = min(x.earliest, due) }

// overdue returns ranges in which the spared messages exceed the partition's size or age limit.
func (s *sweeper) overdue(p *state.Partition, now int64, fx *step.Effects) []state.Span {
	first := p.NextSpared(0)
	if first == state.MaxOffset {
		return nil
	}
	if excess := s.excessOf(p, first, &s.sizes[1], fx); excess > 0 {
		end := s.scan(p, first, &s.oldest[2], fx, func(m index.Message) bool {
			over := excess > 0 && m.Offset < p.RetainFrom
			excess -= int64(m.Size)
			return over
		})
		if end > first {
			return []state.Span{{Lo: first, Hi: end}}
		}
	}
	if p.Retention.MaxAge == 0 {
		return nil
	}
	return s.dueBy(p, now-p.Retention.MaxAge)
}

// dueBy continues the round as far as the step's budget allows, and returns the spared messages that
// were due by the given time. It hurries only while most of them were.
func (s *sweeper) dueBy(p *state.Partition, limit int64) []state.Span {
	c, x := s.c, &s.spared
	if x.next == 0 {
		if x.earliest > limit {
			return nil
		}
		x.earliest = math.MaxInt64
	}
	c.refill()
	var old state.Offsets
	from, done := p.NextSpared(x.next), 0
	x.next = 0
	p.Messages.Deferred(from, func(m index.Message) bool {
		if c.budget == 0 && done >= c.minBatch() {
			x.next, s.more = m.Offset, s.more || 2*old.Count() > int64(done)
			return false
		}
		if c.Work++; p.NextSpared(m.Offset) == m.Offset {
			if x.note(m.Due); m.Due <= limit { // noted even then, because the entry may have no effect
				old.Add(state.Span{Lo: m.Offset, Hi: m.Offset + 1})
			}
		}
		done, c.budget = done+1, max(0, c.budget-1)
		return m.Offset < p.RetainFrom
	})
	return old.Spans()
}
