package model

import (
	"slices"

	"pestle/history/queue"
)

// checkStats compares the counters of a topic and its channels with the messages that the model
// follows.
func (t *topic) checkStats(r *request, from int64) {
	for _, ch := range t.channels.all {
		exists, paused := &ch.exists, &ch.paused
		if ch.name == "" {
			exists, paused = &t.exists, &t.paused
		}
		i := slices.IndexFunc(r.counters, func(c *queue.Counters) bool { return c.Channel == ch.name })
		if !exists.may(from, r.to, func(v bool) bool { return v == (i >= 0) }) {
			t.report(WrongSetting, r.to, "%s is wrong at %s about whether %s exists", r, moment(r.to), ch)
		}
		if i < 0 || !exists.must(from, r.to, isSet) {
			continue
		}
		c := r.counters[i]
		if !paused.may(from, r.to, func(v bool) bool { return v == c.Paused }) && (!c.Paused || !ch.selfPauses.touches(from, r.to)) {
			t.report(WrongSetting, r.to, "%s is wrong at %s about whether %s is paused", r, moment(r.to), ch)
		}
		if ch.name == "" {
			ch.checkTopicCounters(r, from, c)
		} else {
			ch.checkCounters(r, from, c)
		}
	}
}

func (ch *channel) checkCount(r *request, what string, got, least, most int) {
	if got < least {
		ch.report(WrongCount, r.to, "%s counts %d %s for %s at %s, but there must be at least %d", r, got, what, ch, moment(r.to), least)
	} else if got > most {
		ch.report(WrongCount, r.to, "%s counts %d %s for %s at %s, but there can be at most %d", r, got, what, ch, moment(r.to), most)
	}
}

func (ch *channel) checkTopicCounters(r *request, from int64, c *queue.Counters) {
	t := ch.topic
	least, most := t.partitions(from, r.to)
	ch.checkCount(r, "partitions", max(1, c.Partitions), least, most)
	least = countIf(t.copies, func(c *storedCopy) bool {
		return c.stored.sure && c.stored.to < from && firstPossible(c.stored.from, t.deletions) > r.to
	})
	ch.checkCount(r, "stored messages", c.Messages, least, c.Messages) // a simulated cluster may start at a high count
}

func (ch *channel) checkCounters(r *request, from int64, c *queue.Counters) {
	unseen := ch.mostUnseen(r.to)
	ch.checkCount(r, "unfinished messages", c.Unfinished,
		countIf(ch.tracks, func(k *track) bool { return !k.lost && k.mustHold(from, r.to) != nil }),
		min(countIf(ch.tracks, func(k *track) bool { return k.mayHold(from, r.to) }), ch.mostAfterDropping(from, r.to))+unseen)

	// Each of these counts is bounded by the stays that can have ended in its way.
	may := func(at func(*stay) int64) int {
		return unseen + ch.countStays(func(k *track, s *stay) bool {
			return at(s) <= min(r.to, ch.settledBy(s.goneBy)) && (s.exit.rule != FinishedReturned || len(k.stays) > 1 || at(s) == s.mayBeDiscarded)
		})
	}
	counted := func(c *storedCopy) bool {
		return c.stored.to < from && firstPossible(c.tries[0].from, ch.deletions) > r.to
	}
	dead, returned := 0, 0
	for _, k := range ch.tracks {
		if dead += countIf(k.letters(), counted); k.origin == redriven && k.only == ch && counted(k.storedCopy) {
			returned++
		}
	}
	expired := ch.countStays(func(k *track, s *stay) bool {
		return s.exit.rule == ExpiredDelivered && s.goneBy < from && s.since < s.mayLeave && counted(k.storedCopy) && min(s.mayBeDiscarded, ch.sampledFrom(s.entered.from)) > r.to
	})
	ch.checkCount(r, "expired messages", c.Expired, expired, may(func(s *stay) int64 { return s.mayExpire }))
	ch.checkCount(r, "discarded messages", max(0, c.Discarded-1), 0, may(func(s *stay) int64 { return s.mayBeDiscarded }))
	mostDead, mostReturned := may(func(s *stay) int64 { return s.mayDie }), 0
	if ch.unseenFrom() <= r.to { // a copy may die and return any number of times unseen
		if mostDead, mostReturned = mostDead+c.Redriven, c.Dead; len(ch.deletions) > 0 || c.Dead > 0 && ch.mayHaveCopiedLetters(r.to) {
			mostReturned = c.Redriven
		}
	}
	ch.checkCount(r, "dead letters", c.Dead, dead, mostDead)
	ch.checkCount(r, "redriven messages", c.Redriven, returned, mostReturned)
}

// mostAfterDropping returns how many messages drop_oldest can have left on a channel whose consumers
// are away.
func (ch *channel) mostAfterDropping(from, to int64) int {
	from -= sweepWithin
	_, limit := ch.topic.retention.bounds(from, to, func(r queue.Retention) int64 {
		if !r.DropOldest {
			return never
		}
		return int64(r.MaxLength)
	})
	if limit == never || len(ch.seeks) > 0 || ch.topic.disturbances.touches(from, to) || ch.policy.may(from, to, isOrdered) ||
		slices.ContainsFunc(ch.connections, func(c *connection) bool { return c.life().overlaps(span{from, to}) }) {
		return len(ch.tracks)
	}
	_, partitions := ch.topic.partitions(from, to)
	return partitions*int(limit) + countIf(ch.tracks, func(k *track) bool {
		return k.mayHold(from, to) && (max(k.dueBy(0), k.visible.to) >= from || k.absences().touches(from, to))
	})
}

// checkSkipped checks the skipped_count of a seek.
func (ch *channel) checkSkipped(r *request, from int64) {
	if r.result.Discarded == 0 {
		return
	}
	most := countIf(ch.tracks, func(k *track) bool {
		return k.mayHold(from, r.to) && k.placeIn(r).before && (slices.ContainsFunc(k.stays, func(s *stay) bool { return s.seek != nil && s.seek != r }) || ch.maySkip(r, k.storedCopy))
	})
	ch.checkCount(r, "skipped messages", r.result.Discarded-1, 0, most+ch.mostUnseen(r.to))
}
