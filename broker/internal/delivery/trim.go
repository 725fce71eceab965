package delivery

import (
	"pestle/broker/index"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// sweepInterval is how often the leader enforces a partition's retention limits.
const sweepInterval = 1000 * step.Millisecond

// sweeper enforces the retention limits of one partition while this node leads its group.
// It makes waiting messages expire, and proposes a state.Trim for the history that is too
// old or too large. It ends itself once it has no job any more.
type sweeper struct {
	c                *Delivery
	group, partition uint32
	term             uint64 // the term in which this node leads
	timer            step.Deadline
	proposed         uint64 // proposal ID of the last uncommitted Trim, or 0
	more             bool   // the last scan stopped early, so the next one must follow at once
	loading          bool   // an index page is being read
	keysSwept        int64  // log time of the last proposal to expire keys

	// oldest remembers the messages at which the four scans last stopped, so that an idle
	// partition needs no disk read.
	oldest [4]index.Message
	// sizes holds the last measurements of the history, without and with its spared messages.
	sizes  [2]historySize
	spared sparedScan
	behind behindScan
	// last is where the scans of the last Trim ended, or nil if they cannot continue before it is applied.
	last *trimProgress
}

// trimProgress lets a scan that stopped early continue while its Trim is being committed. A scan stops at
// every index page, and publishers can fill more than one page for each commit.
type trimProgress struct {
	state.Trim
	excess int64 // bytes that have yet to be discarded
}

// historySize is the number of bytes by which a partition's messages from some offset on exceeded
// MaxBytes. It is measured again when the offsets or the limit change.
type historySize struct {
	excess   int64
	measured [3]uint64
}

func hasLimits(p *state.Partition) bool {
	return p.Retention != (state.Retention{}) || p.KeyLifetime() != 0
}

// EnforceLimits makes the leader check the partition's retention limits soon, and from then
// on regularly. It does nothing on other nodes and for a partition without limits.
func (c *Delivery) EnforceLimits(now step.Time, group uint32, p *state.Partition) {
	r := c.consensus.Replica(group)
	if p == nil || !r.Leads || !hasLimits(p) {
		return
	}
	s := c.sweepers[p.ID]
	if s == nil || s.term != r.Serving {
		if s != nil {
			c.Deadlines.Cancel(&s.timer)
		}
		s = &sweeper{c: c, group: group, partition: p.ID, term: r.Serving}
		c.sweepers[p.ID] = s
	}
	if at := now.Mono + ledgerDelay; !s.timer.IsSet() || s.timer.At > at {
		c.Deadlines.Set(&s.timer, at, s)
	}
}

// Trimmed handles an applied state.Trim with the given proposal ID.
func (c *Delivery) Trimmed(now step.Time, p *state.Partition, ticket uint64) {
	if p == nil {
		return
	}
	if s := c.sweepers[p.ID]; s != nil && s.proposed != 0 && s.proposed == ticket {
		s.proposed = 0
		if s.more {
			c.Deadlines.Set(&s.timer, now.Mono+step.Millisecond, s)
		} else if p.Retention.MaxBytes != 0 { // the size limit has just made messages expire
			c.Deadlines.Set(&s.timer, now.Mono+ledgerDelay, s)
		}
	}
}

// Expire enforces the limits once.
func (s *sweeper) Expire(now step.Time, fx *step.Effects) {
	c := s.c
	r, p := c.consensus.Replica(s.group), c.Group(s.group).Partition(s.partition)
	if p == nil || !r.Leads || r.Serving != s.term || !hasLimits(p) || c.Stopping != step.Serving {
		delete(c.sweepers, s.partition)
		return
	}
	complete := true
	if limits := p.Retention; limits.Lifetime() != 0 || limits.MaxLength != 0 || limits.MaxBytes != 0 && !limits.KeepUnfinished {
		for _, shared := range p.Channels {
			complete = c.expireWaiting(now, c.Channel(p.ID, shared.ID), fx) && complete
		}
	}
	s.sweepKeys(p, r.Clock.At(now))
	if s.mayTrim(p) && !s.loading && p.Retention != (state.Retention{}) {
		s.trim(p, r.Clock.At(now), fx)
	}
	wait := int64(sweepInterval)
	if !complete || s.more && s.mayTrim(p) {
		wait = step.Millisecond
	}
	c.Deadlines.Set(&s.timer, now.Mono+wait, s)
}

// mayTrim reports whether no Trim is uncommitted, or the next one can continue the last.
func (s *sweeper) mayTrim(p *state.Partition) bool {
	if s.proposed == 0 {
		return true
	}
	if !s.more || s.last == nil {
		return false
	}
	overtaken := p.RetainFrom > s.last.RetainFrom || p.KeepFrom > s.last.KeepFrom
	return !overtaken && p.Retention == s.last.Retention
}

// startTrim returns the point from which the next Trim's scans start.
func (s *sweeper) startTrim(p *state.Partition, now int64, fx *step.Effects) trimProgress {
	if s.proposed != 0 {
		return *s.last
	}
	e := trimProgress{Trim: state.Trim{Partition: p.ID, Retention: p.Retention, RetainFrom: p.RetainFrom, TrimmedAt: p.TrimmedAt, KeepFrom: p.KeepFrom}}
	if p.Retention.Retains() {
		e.Released = state.ListOf(s.overdue(p, now, fx))
		e.excess = s.excessOf(p, p.RetainFrom, &s.sizes[0], fx)
	}
	return e
}

// trim proposes a Trim if the partition has history to discard, or has no channel and
// messages that must expire. The argument now is the time on the group's clock.
func (s *sweeper) trim(p *state.Partition, now int64, fx *step.Effects) {
	limits := p.Retention
	s.more = false
	start := s.startTrim(p, now, fx)
	e, excess := start.Trim, start.excess
	if limits.Retains() {
		var spared state.Offsets
		spares := s.c.consensus.LevelFor(s.group) >= state.Level4
		e.RetainFrom = s.scan(p, e.RetainFrom, &s.oldest[0], fx, func(m index.Message) bool {
			if excess <= 0 && (limits.MaxAge == 0 || now-m.LogTime < limits.MaxAge) {
				return false
			}
			if spares && excess <= 0 && m.Due != 0 && now-m.Due < limits.MaxAge {
				spared.Add(state.Span{Lo: m.Offset, Hi: m.Offset + 1})
				s.c.Config.Guards.Add(guard.DelayedMessageSpared)
				s.spared.note(m.Due)
			}
			excess, e.TrimmedAt = excess-int64(m.Size), m.LogTime
			return true
		})
		e.Spared = state.ListOf(spared.Spans())
	}
	if len(p.Channels) == 0 {
		e.KeepFrom, e.Expired = s.unclaimed(p, e.KeepFrom, now, fx)
	}
	listsMessages := !e.Spared.IsEmpty() || !e.Released.IsEmpty() || !e.Expired.IsEmpty()
	s.last = nil
	if !listsMessages { // the next entry then includes this one, and is right even if this one has no effect
		s.last = &trimProgress{e, excess}
	}
	if e.RetainFrom > start.RetainFrom || e.KeepFrom > start.KeepFrom || listsMessages {
		s.proposed = s.c.consensus.Propose(proposal.Proposal{Group: s.group, Kind: state.KindTrim, Payload: e.Encode(), Essential: true, InTerm: s.term}).Ticket
	}
}

// excessOf returns by how many bytes the partition's messages from an offset on exceed its size limit.
// It returns 0 while it reads an index page.
//
// Messages in on-disk index pages count with the mean size of their page, which is right only for a
// whole page. The rest of a partly trimmed page may be far smaller, so it is measured before anything
// is discarded.
func (s *sweeper) excessOf(p *state.Partition, from uint64, last *historySize, fx *step.Effects) int64 {
	limit := p.Retention.MaxBytes
	if limit == 0 {
		return 0
	}
	now := [...]uint64{from, p.Next, uint64(limit)}
	if now == last.measured {
		return last.excess
	}
	size, visited := p.Messages.BytesFrom(from)
	s.c.Work.Add(visited)
	if size > limit {
		surplus, visited, unread := p.Messages.Overestimate(p.RetainFrom, p.Messages.FirstPageEnd(p.RetainFrom))
		s.c.Work.Add(visited / sizesPerWork)
		if unread != nil {
			s.load(unread, fx)
			return 0
		}
		size -= surplus
	}
	*last = historySize{excess: size - limit, measured: now}
	return last.excess
}

// sizesPerWork is the number of index entries whose sizes are added up in one unit of Work.
const sizesPerWork = 64

// scan passes over the stored messages from an offset on for as long as discard returns
// true, and returns the offset after the last of them. It sets s.more if it stops early,
// because it has used up the step's budget or must read an index page.
func (s *sweeper) scan(p *state.Partition, from uint64, oldest *index.Message, fx *step.Effects, discard func(index.Message) bool) uint64 {
	c, done := s.c, 0
	c.refill()
	p.Messages.From(from, func(m index.Message) bool {
		if m.Unread != nil && m.Offset == oldest.Offset && oldest.Size != 0 {
			m = *oldest
		}
		switch c.Work++; {
		case m.Offset >= p.End():
			return false
		case m.Unread != nil:
			s.load(m.Unread, fx)
			return false
		case c.budget == 0 && done >= c.minBatch():
			s.more = true
			return false
		case !discard(m):
			*oldest = index.Message{Offset: m.Offset, LogTime: m.LogTime, Due: m.Due, Size: m.Size}
			return false
		}
		from, done, c.budget = m.Offset+1, done+1, max(0, c.budget-1)
		return true
	})
	return from
}

// load reads an index page, and repeats the sweep while the page is in memory. If the page
// is unreadable, the next regular sweep tries again.
func (s *sweeper) load(page *index.Page, fx *step.Effects) {
	if s.loading {
		return
	}
	s.loading = true
	s.c.writer.LoadPage(page, fx, func(fx *step.Effects) {
		if s.loading = false; page.IsLoaded() && s.c.sweepers[s.partition] == s {
			s.c.Deadlines.Cancel(&s.timer)
			s.more = true
			s.Expire(s.c.Now, fx)
		}
	})
}
