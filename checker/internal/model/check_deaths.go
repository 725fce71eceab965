package model

import (
	"slices"

	"pestle/history/queue"
)

// checkDeadLetters checks that each dead letter in the topic had used up its attempts, and says so
// in its headers.
func (t *topic) checkDeadLetters() {
	for _, c := range t.copies {
		if c.origin != deadLetter || !c.described {
			continue
		}
		t.DeadLetters++
		if ch := c.source(); ch == nil {
			t.report(WrongDeadLetter, c.seenAt, "the dead letter %s in %s names the unknown channel %s/%s", c, t.name, c.death.Topic, c.death.Channel)
		} else if k := ch.trackAt(c.death.Pos); k != nil {
			k.checkLetter(c)
		}
	}
}

func (k *track) checkLetter(c *storedCopy) {
	ch, by := k.channel, c.stored.to
	from := k.mayBeGivenUpFrom(k.stored.from, anyPolicy)
	most := countIf(k.possibleFailures(k.restartedBefore(c.stored.from)), func(at int64) bool { return at <= by })
	switch {
	case from > by:
		ch.report(DeadTooSoon, c.seenAt, "%s was a dead letter by %s, after at most %d failures, which no policy of the channel allows", k, moment(by), k.mostFailuresBy(by))
	case k.diedInBatch(c):
		ch.report(DeadTooSoon, c.seenAt, "%s was a dead letter by %s, although it last timed out together with other messages of its pull", k, moment(by))
	case slices.Index(k.letters(), c) >= len(k.stays):
		ch.report(CountedTwice, c.seenAt, "%s became a dead letter more often than it came to the channel", k)
	case !slices.ContainsFunc(k.stays, func(s *stay) bool {
		return s.exit.rule != FinishedReturned && s.goneBy >= c.stored.from || s.exit.rule == RetriedTooOften
	}) && len(k.stays) == 1:
		ch.report(CountedTwice, c.seenAt, "%s was %s by %s, but is also a dead letter", k, k.stays[0].exit.how, moment(k.stays[0].goneBy))
	case !ch.policy.may(from, by, func(p queue.Policy) bool { return p.DeadLetterTopic == c.topic.name }):
		ch.report(WrongDeadLetter, c.seenAt, "%s was moved to %s, which was not its channel's dead-letter topic", k, c.topic.name)
	case c.death.Reason == "rejected" || c.death.Error != "":
		if c.death.Reason != "rejected" || !k.wasRejectedFor(c.death.Error) {
			ch.report(WrongDeadLetter, c.seenAt, "the dead letter of %s gives the reason %q and the error %q, but no consumer rejected it so", k, c.death.Reason, c.death.Error)
		}
	case c.death.Failures > most || !ch.policy.may(from, by, func(p queue.Policy) bool { return p.MaxAttempts > 0 && p.MaxAttempts <= c.death.Failures }):
		ch.report(WrongDeadLetter, c.seenAt, "the dead letter of %s counts %d failures, which is below max_attempts or above the %d that it can have had", k, c.death.Failures, most)
	case !k.mayHaveReason(c):
		ch.report(WrongDeadLetter, c.seenAt, "the dead letter of %s gives the reason %q, which is not how it failed last", k, c.death.Reason)
	}
}

func (k *track) mayHaveReason(letter *storedCopy) bool {
	ch, reason := k.channel, letter.death.Reason
	if len(k.leases) == 0 || len(k.stays) != 1 {
		return true
	}
	switch last := k.leases[len(k.leases)-1]; {
	case !last.isCommitted() || !last.isLast(letter.stored.to) || ch.disturbances.touches(last.sent, letter.stored.to):
		return reason == "timeout" || reason == "unknown" || slices.ContainsFunc(k.answers, func(a *answer) bool { return a.reason == reason })
	case last.answer != nil:
		return reason == last.answer.reason
	}
	return reason == "timeout"
}

// checkRedrives checks the copies that have returned to the channel.
func (ch *channel) checkRedrives() {
	var returned []*track
	for _, k := range ch.tracks {
		if k.origin == redriven && k.only == ch {
			ch.Redriven++
			returned = append(returned, k)
			k.checkReturn()
		}
	}
	for _, w := range ch.redrive.writes {
		if w.value != nil {
			ch.checkRate(w, returned)
			ch.checkRedriveEnds(w.value)
		}
	}
}

// checkReturn checks that a redriven copy has a death of its own, which came before a redrive began.
func (k *track) checkReturn() {
	ch := k.channel
	if k.topic != k.home || k.topic.lettersFrom < never {
		return // a copy that no client saw may have died
	}
	deaths, diedFrom, returns, atHome := 0, never, 0, false
	for _, c := range k.copies {
		// A dead letter that dies again on one channel can return twice: as itself, and as its own dead letter.
		for _, o := range c.tracks {
			deaths += countIf(o.stays, func(s *stay) bool { return c.topic != k.topic && s.mayDie <= k.stored.to })
		}
		if c.topic != k.topic || c.placed && c.mayShare(k.storedCopy) && c.pos >= k.pos {
			continue
		}
		if atHome = atHome || c.mayShare(k.storedCopy); c.origin == redriven && c.only == ch && c.mayShare(k.storedCopy) {
			returns++
		}
		o := c.trackOn(ch)
		for _, s := range o.stays {
			if s.mayDie <= min(s.goneBy, k.stored.to) && (s.exit.rule != FinishedReturned || len(o.stays) > 1) {
				deaths, diedFrom = deaths+1, min(diedFrom, s.mayDie)
			}
		}
	}
	switch {
	case deaths <= returns:
		ch.report(StoredTwice, k.seenAt, "%s is redriven copy number %d of a message that can have died only %d times", k, returns+1, deaths)
	case !atHome && len(k.topic.deletions) == 0:
		ch.report(WrongRedrive, k.seenAt, "%s was redriven to another partition than that of its original", k)
	case !ch.redrive.may(k.stored.from, k.stored.to, func(r *request) bool { return r != nil && ch.settledBy(r.to) >= diedFrom }):
		ch.report(WrongRedrive, k.seenAt, "%s was redriven, although no redrive that began after its death at %s was running", k, moment(diedFrom))
	}
}

// checkRate checks that a redrive does not exceed its rate.
func (ch *channel) checkRate(w write[*request], returned []*track) {
	var times []int64
	for _, k := range returned {
		if ch.redrive.must(k.stored.from, k.stored.to, func(r *request) bool { return r == nil || r == w.value }) && k.stored.overlaps(span{w.from, w.until}) {
			times = append(times, k.stored.to)
		}
	}
	slices.Sort(times)
	for i, at := range times {
		if allowed := 2 + int64(w.value.Rate)*((at-w.from+ch.wakeUp)/millisecond)/1000; int64(i) >= allowed && ch.levelAt(w.from).Least >= 3 {
			ch.report(WrongRedrive, at, "%s moved %d messages within %s, at a rate of %d a second", w.value, i+1, length(at-w.from), w.value.Rate).
				Excuse = ch.topic.disturbances.during(w.from, at)
			return
		}
	}
}

// checkRedriveState checks the response to GetRedrive.
func (ch *channel) checkRedriveState(r *request, from int64) {
	running := ch.redrive.during(from, r.to)
	if len(running) != 1 || running[0].value == nil || !r.result.Done {
		return
	}
	ch.checkTaken(running[0].value, r.to)
}

// checkRedriveEnds checks a redrive that has had enough time, and nothing to wait for.
func (ch *channel) checkRedriveEnds(redrive *request) {
	_, partitions := ch.topic.partitions(redrive.from, never)
	letters := ch.countStays(func(_ *track, s *stay) bool { return s.mayDie <= redrive.to })
	needs := int64((letters+1)*partitions)*second/int64(max(1, redrive.Rate)) + 2*ch.patience
	for _, calm := range ch.topic.disturbances.gaps(redrive.to, ch.end) {
		by := calm.from + needs
		if by < calm.to && ch.topic.lettersFrom == never && ch.redrive.must(calm.from, by, func(r *request) bool { return r == redrive }) &&
			ch.topic.retention.must(calm.from, by, func(r queue.Retention) bool { return r.MaxLength == 0 }) &&
			!slices.ContainsFunc(ch.topics.all, func(t *topic) bool { return t.pauses.touches(calm.from, by) }) {
			ch.checkTaken(redrive, by)
			return
		}
	}
}

// checkTaken checks that a redrive has left none of its dead letters behind at a time.
func (ch *channel) checkTaken(redrive *request, at int64) {
	if redrive.Chosen || len(ch.deletions) > 0 {
		return
	}
	for _, k := range ch.tracks {
		for _, c := range k.letters() {
			isSource := redrive.From == c.topic.name || redrive.From == "" && ch.policy.must(ch.knownFrom(redrive.from), redrive.to, func(p queue.Policy) bool { return p.DeadLetterTopic == c.topic.name })
			if isSource && c.stored.to < redrive.from && c.isLeftAt(ch.settledBy(at)) {
				ch.report(WrongRedrive, at, "%s was a dead letter before %s, which was or had to be done at %s and has not taken it", k, redrive, moment(at))
			}
		}
	}
}

// isLeftAt reports whether a dead letter was surely still stored at a time: it is there at the end,
// or has returned only later.
func (c *storedCopy) isLeftAt(at int64) bool {
	if c.returnedBy() < never {
		return !c.source().isBlind(c.stored.from, at) && !slices.ContainsFunc(c.copies, func(o *storedCopy) bool { return o.origin == redriven && o.pos > c.death.Pos && o.stored.from <= at })
	}
	return at < c.topic.finalAt && !c.topic.wasListedInUnrest() && slices.ContainsFunc(c.tracks, (*track).isListedAtEnd)
}
