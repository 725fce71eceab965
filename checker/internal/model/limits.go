package model

import (
	"slices"
	"sort"

	"pestle/history/queue"
)

const (
	// sweepWithin is how long a broker may take to apply a limit when no consumer asks for messages.
	// The manual says about a second.
	sweepWithin = 2500 * millisecond
	// storedOverhead is more than the bytes that a stored message takes beyond Request.Size.
	storedOverhead = 64
)

func retains(r queue.Retention) bool { return r.MaxAge > 0 || r.MaxBytes > 0 }

// discards reports whether limits can remove unfinished messages.
func discards(r queue.Retention) bool {
	return r.TTL > 0 || r.DropOldest || retains(r) && !r.KeepUnfinished
}

// orNever returns a limit, or never if it is 0.
func orNever(limit int64) int64 {
	if limit <= 0 {
		return never
	}
	return limit
}

// ageLimit returns the age since its publish at which max_age removes an unfinished message.
func ageLimit(r queue.Retention) int64 {
	if r.KeepUnfinished {
		return never
	}
	return orNever(r.MaxAge)
}

func ttlLimit(r queue.Retention) int64 { return orNever(r.TTL) }

// mayExpireFrom returns the earliest time at which a limit may end a stay.
func (k *track) mayExpireFrom(s *stay) int64 {
	t := k.topic
	replayed := s.seek != nil && s.fresh && t.levelAt(s.seek.from).Least >= 3
	outlives := func(ttl int64) int64 {
		if replayed {
			return max(k.dueFrom(ttl), t.earliest(s.seek.from, ttl))
		}
		return k.dueFrom(ttl)
	}
	first, from := never, k.visible.from
	if s.seek != nil {
		from = s.entered.from
	}
	if k.sent.TTL > 0 && k.origin != deadLetter {
		first = outlives(k.sent.TTL)
	}
	for _, w := range t.retention.during(from, never) {
		r, at := w.value, never
		if r.TTL > 0 {
			at = outlives(r.TTL)
		}
		if ageLimit(r) < never {
			at = min(at, k.dueFrom(r.MaxAge))
		}
		if r.MaxBytes > 0 && !r.KeepUnfinished {
			at = min(at, max(k.dueFrom(0), k.mayBeTrimmedFrom()))
		}
		if r.DropOldest && !replayed {
			at = min(at, max(k.dueFrom(0), k.displacedFrom(int64(r.MaxLength-k.mayOvertake()), func(*storedCopy) int64 { return 1 })))
		}
		if at <= w.until {
			first = min(first, max(at, w.from))
		}
	}
	return max(first, from)
}

// mayOvertake returns the number of earlier messages that may wait behind this one, because they
// were delayed or have come back from a consumer.
func (k *track) mayOvertake() int {
	return countIf(k.channel.tracks, func(o *track) bool {
		earlier := o.stored.to < k.stored.from || o.placed && k.placed && o.pos < k.pos
		return earlier && o.mayShare(k.storedCopy) && (o.delay() > 0 || len(o.failures) > 0 || len(o.leases) > 1) && (o.stored.from >= k.stored.from || o.mayHold(k.stored.from, never))
	})
}

// displacedFrom returns the earliest time at which the copy and the later ones in its partition may
// weigh more than a limit.
func (c *storedCopy) displacedFrom(limit int64, weight func(*storedCopy) int64) int64 {
	t := c.topic
	unseenFrom := min(t.lettersFrom, t.redrivenFrom)
	for _, o := range t.copies[sort.Search(len(t.copies), func(i int) bool { return t.copies[i].reach >= c.stored.from }):] {
		if o.stored.to < c.stored.from || !o.mayShare(c) || o.placed && c.placed && o.pos < c.pos {
			continue
		}
		if limit -= weight(o); limit < 0 {
			return min(unseenFrom, o.stored.from)
		}
	}
	return unseenFrom
}

// mayBeTrimmedFrom returns the earliest time at which the copy may fall out of the retained history.
func (c *storedCopy) mayBeTrimmedFrom() int64 {
	t := c.topic
	first := firstPossible(c.stored.from, t.empties)
	for _, w := range t.retention.during(c.stored.from, never) {
		at := never
		if w.value.MaxAge > 0 {
			at = t.earliest(c.stored.from, w.value.MaxAge)
			if t.levelAt(at).Least >= 4 {
				at = max(at, c.dueFrom(w.value.MaxAge))
			}
		}
		if w.value.MaxBytes > 0 {
			at = min(at, c.displacedFrom(w.value.MaxBytes, func(o *storedCopy) int64 { return int64(o.sent.Size) + storedOverhead }))
		}
		if at <= w.until {
			first = min(first, max(at, w.from))
		}
	}
	return first
}

// mustBeStored reports whether the topic has surely stored the copy throughout a span, unless a
// request has removed it.
func (c *storedCopy) mustBeStored(s span) bool {
	neededUntil := c.stored.from
	for _, k := range c.tracks {
		if k.channel.name != "" && k.mustHold(s.from, s.to) != nil {
			return true
		}
		for _, x := range k.stays {
			if x.since < x.mayLeave && x.mayLeave <= s.to {
				neededUntil = max(neededUntil, x.mayLeave)
			}
		}
	}
	return c.topic.retention.must(neededUntil, s.to, retains) && c.mayBeTrimmedFrom() > s.to
}

// mayBeStored reports whether the topic may still have stored the copy at a time.
func (c *storedCopy) mayBeStored(at int64) bool {
	t, neededUntil := c.topic, c.visible.to
	for _, k := range c.tracks {
		for _, s := range k.stays {
			neededUntil = max(neededUntil, s.goneBy)
		}
	}
	if neededUntil = t.settledBy(neededUntil); neededUntil >= at {
		return true
	}
	if c.only != nil && c.origin != unclear && t.levelAt(c.stored.from).Least >= 3 {
		return false
	}
	if !t.retention.may(neededUntil, neededUntil, retains) || !t.retention.may(at, at, retains) || firstCertain(neededUntil, t.empties) < at {
		return false
	}
	swept := t.disturbances.before(at, sweepWithin)
	_, age := t.retention.bounds(swept, at, func(r queue.Retention) int64 { return orNever(r.MaxAge) })
	return age == never || t.latest(c.visible.to, age) >= swept || t.levelAt(at).Most >= 4 && c.dueBy(age+c.scanTime(at)) >= swept || t.disturbances.touches(swept, at)
}

// scanTime returns how much longer than one sweep a leader may take to find an old delayed message.
// With a small budget, each sweep looks at only one of the partition's delayed messages.
func (c *storedCopy) scanTime(at int64) int64 {
	if c.delay() == 0 {
		return 0
	}
	return second * int64(countIf(c.topic.delayed, func(o *storedCopy) bool { return o != c && o.mayShare(c) && o.stored.from <= at }))
}

// isTooOld reports whether the message had surely exceeded a limit on its age throughout an interval.
func (k *track) isTooOld(from, to int64) bool {
	t := k.topic
	_, age := t.retention.bounds(from, to, ageLimit)
	_, ttl := t.retention.bounds(from, to, ttlLimit)
	if k.origin == published || k.origin == redriven && k.topic == k.home {
		ttl = min(ttl, orNever(k.sent.TTL))
	}
	replayed := slices.ContainsFunc(k.stays, func(s *stay) bool { return s.seek != nil && s.entered.from <= to })
	for _, seek := range k.channel.seeks {
		if replayed && ttl < never && seek.from <= to && t.latest(seek.to, ttl) >= from {
			ttl = never
		}
	}
	return min(age, ttl) < never && k.dueBy(min(age, ttl)) < from && t.WrongClock(k.stored.from, to, from-k.dueBy(min(age, ttl))) == 0
}

// expiredBy returns the time by which a message that no consumer asked for has surely expired.
func (k *track) expiredBy(s *stay) int64 {
	t, ch := k.topic, k.channel
	lifetime := func(r queue.Retention) int64 { return min(ageLimit(r), ttlLimit(r)) }
	_, limit := t.retention.bounds(s.entered.to, s.entered.to, lifetime)
	if limit == never || ch.name == "" || s.seek != nil {
		return never
	}
	// Messages expire in order, and an earlier one that has just become due is younger.
	old := max(k.dueBy(limit), s.entered.to)
	for _, o := range t.delayed {
		if o.mayShare(k.storedCopy) && o.stored.from <= k.stored.to && o.dueFrom(0) <= old+sweepWithin {
			old = max(old, o.dueBy(limit))
		}
	}
	by := old + sweepWithin
	if _, longest := t.retention.bounds(s.entered.to, by, lifetime); old >= t.end || longest > limit || t.disturbances.touches(old, by) ||
		k.soughtFrom(-never, nil) <= by || ch.policy.may(s.entered.from, by, isOrdered) ||
		ch.isBlind(s.entered.from, by) || slices.ContainsFunc(k.leases, func(l *lease) bool { return l.sent <= by }) {
		return never
	}
	return by
}

// mustRemember reports whether an idempotency key that was stored in a span is surely known until
// its end.
func (t *topic) mustRemember(s span) bool {
	// A topic without a window keeps at least this many of the keys that its group shares.
	const usualKeys, fewKeys = 1024, 8
	const minKeyAge = 30_000_000_000 // from feature level 5 on
	if firstPossible(s.from, t.deletions) <= s.to {
		return false
	}
	_, partitions := t.partitions(s.from, s.to)
	level := t.levelAt(s.from)
	newer := countIf(t.requests, func(r *request) bool { return r.IdempotencyKey != "" && r.overlaps(s) })
	return t.deduplication.must(s.from, s.to, func(d deduplication) bool {
		if d.window == 0 {
			isYoung := level.Least >= 5 && t.earliest(s.from, minKeyAge) > s.to+t.transit
			return isYoung || !level.FewKeys && newer <= usualKeys || level.Least >= 3 && newer <= fewKeys
		}
		return t.earliest(s.from, d.window) > s.to+t.transit && newer <= d.maxKeys/partitions
	})
}
