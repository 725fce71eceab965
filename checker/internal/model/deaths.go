package model

import (
	"slices"

	"pestle/history/queue"
)

// A move to the dead-letter topic, and a redrive, are atomic. The model therefore accepts one as the
// reason why a message has left only if the new copy was seen, or may have been discarded unseen.

// mayBeGivenUpFrom returns the earliest time from t on at which the message may have used up its
// attempts under a policy that meets a condition.
func (k *track) mayBeGivenUpFrom(t int64, meets func(queue.Policy) bool) int64 {
	first, killed := never, never
	for _, a := range k.answers {
		if a.kills && a.to >= t {
			killed = min(killed, a.from)
		}
	}
	for _, w := range k.channel.policy.during(t, never) {
		at := killed
		if n := w.value.MaxAttempts; n > 0 && n <= len(k.failures) {
			at = min(at, k.failures[n-1])
		}
		if at < never && at <= w.until && hasDeadLetters(w.value) && meets(w.value) {
			first = min(first, max(t, at, w.from))
		}
	}
	return first
}

// movedBy returns when a message has become a dead letter, if this delivery was its last and no fault
// interferes. After a deletion or growth, a partition of the dead-letter topic may be missing. The leader
// then creates and opens it, and tries again after each step and after a move that has failed.
func (l *lease) movedBy() int64 {
	const tries, retryAfter = 3, 250 * millisecond
	ch := l.track.channel
	by, wait := l.endsBy+ch.commit, tries*(retryAfter+ch.wakeUp)
	if ch.topic.lettersFrom <= by || slices.ContainsFunc(ch.topic.sizings, func(r *request) bool { return r.from <= by && ch.policy.may(r.from, r.to, hasDeadLetters) }) {
		by += wait
	}
	for _, w := range ch.policy.during(l.decided, by) {
		if dead := ch.topics.byKey[w.value.DeadLetterTopic]; dead != nil {
			for _, e := range dead.deletions {
				if e.from <= by {
					by = max(by, max(e.to, l.endsBy)+ch.commit+wait)
				}
			}
		}
	}
	return by
}

func anyPolicy(queue.Policy) bool { return true }

// mayDieFrom returns the earliest time from t on at which the message may have become a dead letter.
func (k *track) mayDieFrom(t int64) int64 {
	ch := k.channel
	at := k.mayBeGivenUpFrom(t, anyPolicy)
	if at == never || k.hasSuccessor(t) || ch.mayLoseLetters(at) || ch.redrive.may(at, never, isRunning) && ch.mayDiscard(at, k.message) {
		return at
	}
	return never
}

// hasSuccessor reports whether a copy was seen that may come from the message's death at t or later.
func (k *track) hasSuccessor(t int64) bool {
	return slices.ContainsFunc(k.copies, func(c *storedCopy) bool {
		switch {
		case c == k.storedCopy || c.origin == published || c.stored.to < t:
			return false
		case c.origin == redriven && c.topic == k.topic:
			return c.only == k.channel && (!k.placed || c.pos > k.pos || !c.mayShare(k.storedCopy))
		case c.origin == deadLetter && c.death.Topic == k.topic.name:
			return c.source() == k.channel && k.placed && c.death.Pos == k.pos
		}
		return true
	})
}

// letters returns the dead letters whose headers name the message.
func (k *track) letters() (list []*storedCopy) {
	for _, c := range k.copies {
		if c.origin == deadLetter && k.placed && c.death.Pos == k.pos && c.source() == k.channel {
			list = append(list, c)
		}
	}
	return list
}

// mayLoseLetters reports whether a dead letter of the channel may be discarded unseen from t on.
func (ch *channel) mayLoseLetters(t int64) bool {
	return ch.policy.may(t, never, func(p queue.Policy) bool {
		dead := ch.topics.byKey[p.DeadLetterTopic]
		return dead != nil && slices.ContainsFunc(dead.channels.all, func(holder *channel) bool {
			return holder.mayDiscard(t, nil) || holder.policy.may(t, never, func(p queue.Policy) bool { return p.MaxAttempts > 0 })
		})
	})
}

// mayHaveCopiedLetters reports whether a dead letter of the channel may have been stored again by a
// time: it has died on a channel of its own topic and was redriven there, while the topic kept the first copy.
func (ch *channel) mayHaveCopiedLetters(by int64) bool {
	return ch.policy.may(-never, by, func(p queue.Policy) bool {
		dead := ch.topics.byKey[p.DeadLetterTopic]
		return dead != nil && dead.redrivenFrom <= by
	})
}

// mayDiscard reports whether a new copy may leave the channel unseen from t on. The message is nil
// if its own time to live does not apply.
func (ch *channel) mayDiscard(t int64, m *message) bool {
	top := ch.topic
	return !top.isAudited() || top.wasListedInUnrest() || m != nil && m.sent.TTL > 0 || top.retention.may(t, never, discards) ||
		min(firstPossible(t, ch.deletions, ch.empties, top.empties), ch.sampledFrom(t)) < never ||
		slices.ContainsFunc(ch.seeks, func(s *request) bool { return s.to >= t && s.To.Kind != queue.AtEarliest && !ch.claimsNoSkips(s) })
}

// claimants returns the channels whose redrive may take the copy.
func (c *storedCopy) claimants() (list []*channel) {
	switch ch := c.source(); {
	case c.origin == published || !c.mayBeLetter():
	case ch != nil:
		list = append(list, ch)
	default:
		for _, t := range c.topic.topics.all {
			list = append(list, t.namedChannels()...)
		}
	}
	return list
}

// redrivenAwayFrom returns the first time from t on at which a redrive may take the copy.
func (c *storedCopy) redrivenAwayFrom(t int64) int64 {
	first := never
	for _, ch := range c.claimants() {
		first = min(first, ch.redrive.firstMay(t, never, isRunning))
	}
	return first
}

// mayHaveReturned reports whether the copy that a redrive made of a dead letter was seen, or may have
// been discarded unseen.
func (c *storedCopy) mayHaveReturned() bool {
	return slices.ContainsFunc(c.claimants(), func(ch *channel) bool {
		return ch.mayDiscard(c.stored.from, c.message) || ch.mayLoseLetters(c.stored.from) || slices.ContainsFunc(c.copies, func(o *storedCopy) bool {
			return o != c && o.stored.to >= c.stored.from && (o.origin == unclear || o.origin == redriven && o.only == ch || o.origin == deadLetter && !o.described)
		})
	})
}

// returnedBy returns the time by which a redrive has surely taken a dead letter: the message that
// died has a successor, and no replay or second publish can have made it die twice.
func (c *storedCopy) returnedBy() int64 {
	ch, first := c.source(), never
	if c.origin != deadLetter || ch == nil || !ch.hasOneLine(c.message) {
		return never
	}
	for _, o := range c.copies {
		if o.origin == redriven && o.only == ch && o.pos > c.death.Pos {
			first = min(first, o.stored.to)
		}
	}
	// A dead letter that dies again has successors of its own, and the redrive may have taken one of those.
	if slices.ContainsFunc(c.tracks, func(k *track) bool { return k.mayBeGivenUpFrom(c.stored.from, anyPolicy) <= first }) {
		return never
	}
	return first
}

// hasOneLine reports whether each copy of a message on the channel comes from the death of the one
// before it.
func (ch *channel) hasOneLine(m *message) bool {
	return ch.topic == m.home && ch.topic.lettersFrom == never && len(ch.seeks) == 0 && len(ch.deletions) == 0 &&
		countIf(m.copies, func(c *storedCopy) bool { return c.topic == m.home && c.origin != redriven }) == 1
}

// findSelfPauses works out when the channel may have been paused by pause_after_dead.
func (ch *channel) findSelfPauses() {
	var deaths []int64
	for _, k := range ch.tracks {
		for _, s := range k.stays {
			if s.mayDie < s.goneBy {
				deaths = append(deaths, s.mayDie)
			}
		}
	}
	slices.Sort(deaths)
	var list []Period
	for _, w := range ch.policy.writes {
		n, at := w.value.PauseAfterDead, ch.unseenFrom()
		if n > 0 && n <= len(deaths) {
			at = min(at, deaths[n-1])
		}
		if n > 0 && at < w.until {
			list = append(list, Period{From: max(at, w.from), To: never})
		}
	}
	ch.selfPauses = merge(list, 0, 0)
}
