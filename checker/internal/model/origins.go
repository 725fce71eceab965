package model

import (
	"slices"

	"pestle/history/queue"
)

// traceCopies explains each copy of a message as a publish, a dead letter or a redriven copy. It
// adds the copies that the publishes may have stored without a client seeing them.
func (j *judge) traceCopies(m *message) {
	sortBy(m.copies, func(c *storedCopy) int64 { return c.seenAt })
	stored, open := m.publication()
	single := open == 1
	// Copies with a receipt are explained first, and those that a redrive can explain last.
	for _, takes := range []func(*storedCopy) bool{
		func(c *storedCopy) bool { return c.receipt != nil },
		func(c *storedCopy) bool { return !c.mayBeLetter() && c.redriver() == nil },
	} {
		for _, c := range m.copies {
			if c.origin == unclear && takes(c) {
				open--
				c.explainAsPublished(stored, open >= 0)
			}
		}
	}
	var original *storedCopy
	for _, c := range m.copies {
		if c.origin == published {
			original = c
		} else {
			c.explainAsMoved(open > 0)
		}
		stored.sure = stored.sure && (c.topic != m.home || c.origin == deadLetter)
	}
	for _, c := range m.copies {
		if single && original != nil && c.origin != published {
			c.dateBy(original)
		}
	}
	for ; open > 0; open-- {
		m.copies = append(m.copies, &storedCopy{message: m, topic: m.home, origin: published, only: m.addressee(), stored: stored})
		stored.sure = false
	}
	for _, c := range m.copies {
		c.topic.copies = append(c.topic.copies, c)
	}
}

// publication returns when the message's publishes stored it, and how many copies they may have
// stored.
func (m *message) publication() (stored effect, most int) {
	t := m.home
	stored.span = span{m.tries[0].from, m.tries[0].to}
	ackedAt := never
	for _, r := range m.tries {
		if !r.result.Duplicate {
			most, stored.to = most+1, max(stored.to, r.to)
		}
		// A response over TCP does not say whether the publish was a duplicate.
		if r.sure && (!t.sharesKey(r) || r.result.Partition > 0 && !r.result.Duplicate) {
			stored.sure, ackedAt = true, min(ackedAt, r.to)
		}
	}
	if most > 1 && m.sent.IdempotencyKey != "" && t.mustRemember(stored.span) {
		most = 1
	}
	if most == 1 {
		stored.to = min(stored.to, ackedAt)
	}
	return stored, most
}

// addressee returns the only channel that the message was published to, or nil.
func (m *message) addressee() *channel {
	if m.sent.Channel == "" {
		return nil
	}
	return m.home.channelNamed(m.sent.Channel)
}

func (c *storedCopy) explainAsPublished(stored effect, allowed bool) {
	if r := c.receipt; r != nil && !r.result.Duplicate {
		stored = r.effect
	}
	c.origin, c.only, c.stored = published, c.addressee(), effect{span{stored.from, min(stored.to, c.seenAt)}, true}
	switch t := c.topic; {
	case t != c.home:
		t.report(NeverSent, c.seenAt, "%s was published to %s, but is in %s without being a dead letter", c, c.home.name, t.name)
	case allowed || c.receipt != nil && c.receipt.result.Duplicate: // see checkDuplicate
	default:
		t.report(StoredTwice, c.seenAt, "%s is one more copy in %s than its publishes and the redrives can have stored", c, t.name)
	}
}

// mayBeLetter reports whether the copy may be a dead letter.
func (c *storedCopy) mayBeLetter() bool {
	if c.described {
		return c.death != queue.Death{}
	}
	return c.topic.lettersFrom <= c.seenAt
}

// redriver returns the channel whose redrive may have stored the copy, or nil. If the copy was seen
// only in the log, that is the channel without a name.
func (c *storedCopy) redriver() *channel {
	if len(c.seenOn) == 0 && c.topic.redrivenFrom <= c.seenAt {
		return c.topic.channels.all[0]
	}
	for _, ch := range c.seenOn {
		if c.mayBeRedrivenBy(ch) {
			return ch
		}
	}
	for _, ch := range c.topic.namedChannels() {
		if c.mayBeRedrivenBy(ch) && c.mayHaveLeakedFrom(ch) {
			return ch
		}
	}
	return nil
}

// mayHaveLeakedFrom reports whether each channel that showed the copy may have got it by a seek, although the
// redrive of another one stored it. A redriven copy does not name its channel at feature level 2.
func (c *storedCopy) mayHaveLeakedFrom(owner *channel) bool {
	storedFrom := owner.redrive.firstMay(c.tries[0].from, c.seenAt, isRunning)
	isUnsought := func(ch *channel) bool {
		return !slices.ContainsFunc(ch.seeks, func(s *request) bool { return s.to >= storedFrom })
	}
	return len(c.seenOn) > 0 && c.topic.levelAt(storedFrom).Least < 3 && !slices.ContainsFunc(c.seenOn, isUnsought)
}

func (c *storedCopy) mayBeRedrivenBy(ch *channel) bool {
	return ch.redrive.may(c.tries[0].from, c.seenAt, isRunning) && c.mayFollowDeath(ch)
}

// hasUnknownOwner reports whether the copy may belong to any of several channels. At feature level
// 2, a seek can have given it to the others, also if its owner has never shown it.
func (c *storedCopy) hasUnknownOwner() bool {
	sought := func(ch *channel) bool { return len(ch.seeks) > 0 }
	mayHaveLeaked := c.topic.levelAt(c.stored.from).Least < 3 && slices.ContainsFunc(c.seenOn, sought)
	return mayHaveLeaked && countIf(c.topic.channels.all, c.mayBeRedrivenBy) > 1
}

// mayFollowDeath reports whether another copy of the message may have failed on a channel before
// this one was seen.
func (c *storedCopy) mayFollowDeath(ch *channel) bool {
	return len(c.seenOn) == 1 && ch.isBlind(c.tries[0].from, c.seenAt) || slices.ContainsFunc(c.copies, func(o *storedCopy) bool {
		return o != c && o.topic == c.topic && (o.pos < c.pos || !o.mayShare(c))
	})
}

func isRunning(redrive *request) bool { return redrive != nil }

// explainAsMoved explains a copy that may be a dead letter or a redriven copy.
func (c *storedCopy) explainAsMoved(mayBePublished bool) {
	c.stored, c.only = effect{span{c.tries[0].from, c.seenAt}, true}, c.redriver()
	switch {
	case mayBePublished && c.topic == c.home && c.death == queue.Death{}:
		if c.only == nil {
			c.only = c.addressee()
		}
	case c.only == nil:
		c.origin = deadLetter
	case !c.mayBeLetter() && c.only.name != "" && !c.hasUnknownOwner():
		c.origin, c.stored.from = redriven, c.only.redrive.firstMay(c.stored.from, c.seenAt, isRunning)
	}
}

// dateBy narrows the interval in which the copy c was stored, using the difference between its
// timestamp and its original's. Both are in one Raft group, so one clock made both timestamps.
func (c *storedCopy) dateBy(original *storedCopy) {
	t, age := c.topic, c.timestamp-original.timestamp
	if c.timestamp == 0 || original.timestamp == 0 || age < 0 || t.WrongClock(original.stored.from, c.seenAt, 60*second) != 0 {
		return
	}
	c.stored.from = min(c.stored.to, max(c.stored.from, t.earliest(original.stored.from, age)-t.transit))
	c.stored.to = max(c.stored.from, min(c.stored.to, t.settledBy(t.latest(original.stored.to, age))))
}
