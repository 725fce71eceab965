package model

import (
	"slices"

	"pestle/history/queue"
)

// sortOutStarts gives each channel its seeks. The start of a channel is a seek only if the channel
// is new.
func (t *topic) sortOutStarts() {
	all := t.seeks
	t.seeks = nil
	for _, r := range all {
		ch := t.channelNamed(r.Channel)
		if r.Op == queue.CreateChannel {
			from := t.knownFrom(r.from)
			if ch.exists.must(r.from, r.to, isSet) {
				continue
			}
			creators := countIf(ch.exists.during(from, r.to), func(w write[bool]) bool { return w.value })
			r = &request{r.call, effect{r.span, r.sure && creators == 1}}
		}
		t.seeks, ch.seeks, t.UsesReplay = append(t.seeks, r), append(ch.seeks, r), true
	}
}

// placement says where a copy may lie relative to the position of a seek.
type placement struct {
	before, covered bool
	unaffected      bool // it is in another partition, or was not there yet
}

func (p placement) isCovered() bool { return p == placement{covered: true} }
func (p placement) isBefore() bool  { return p == placement{before: true} }

// mayMove reports whether a seek may, and whether it must, move the partition of a copy.
func (c *storedCopy) mayMove(seek *request) (may, must bool) {
	if seek.To.Kind == queue.AtMessage {
		same := c.partition() == seek.To.Value>>offsetBits
		return same || !c.placed, same && c.placed
	}
	return c.isIn(seek.Partition)
}

func (c *storedCopy) placeIn(seek *request) placement {
	may, must := c.mayMove(seek)
	if !may || c.visible.from > seek.to {
		return placement{unaffected: true}
	}
	p := placement{true, true, !must || c.visible.to > seek.from}
	switch to := seek.To; to.Kind {
	case queue.AtEarliest:
		p.before = false
	case queue.AtLatest:
		p.covered = false
	case queue.AtOffset, queue.AtMessage:
		if c.placed {
			const mask = 1<<offsetBits - 1
			p.before = c.pos&mask < to.Value&mask
			p.covered = !p.before
		}
	case queue.AtTime:
		p.before, p.covered = c.placeInTime(int64(to.Value))
	case queue.AtAge:
		// The node that takes the request reads its own view of the group's clock.
		if t := c.topic; !t.disturbances.touches(seek.from-to.Back-t.commit, seek.to) && t.WrongClock(c.stored.from, seek.to, t.commit) == 0 {
			p.before, p.covered = c.stored.from+to.Back-t.commit <= seek.to, c.stored.to+to.Back+t.commit >= seek.from
		}
	}
	return p
}

// placeInTime reports whether the copy may lie before, and whether it may lie at or after, the first
// message whose timestamp is not before the given one.
func (c *storedCopy) placeInTime(timestamp int64) (before, covered bool) {
	if c.timestamp == 0 {
		return true, true
	}
	return c.timestamp < timestamp, c.timestamp >= timestamp
}

// soughtFrom returns the first time from t on at which a seek, other than the given one, may move
// the message's partition.
func (k *track) soughtFrom(t int64, except *request) int64 {
	for _, s := range k.channel.seeks {
		if may, _ := k.mayMove(s); may && s != except && s.to >= t {
			return max(t, s.from)
		}
	}
	return never
}

// mayRestart reports whether the message's attempts, failures and delays may have started again in
// an interval.
func (k *track) mayRestart(from, to int64) bool {
	return slices.ContainsFunc(k.channel.seeks, func(s *request) bool {
		return s.overlaps(span{from, to}) && k.placeIn(s).covered
	})
}

// restartedBefore returns the earliest time from which attempts and failures may still count at t.
func (k *track) restartedBefore(t int64) int64 {
	from := k.stored.from
	for _, s := range k.channel.seeks {
		if s.sure && s.to < t && k.placeIn(s).isCovered() {
			from = max(from, s.from)
		}
	}
	return from
}

// maySkip reports whether a seek may give up the unfinished messages before its position, in the
// partition of a copy.
func (ch *channel) maySkip(seek *request, c *storedCopy) bool {
	if seek.Op != queue.Seek || ch.levelAt(seek.from).Least < 3 || seek.To.Kind == queue.AtLatest || !c.placed {
		return true
	}
	wasDelivered := func(k *track) bool {
		return slices.ContainsFunc(k.leases, func(l *lease) bool {
			return l.at < seek.from && !ch.disturbances.touches(l.sent, l.at+ch.commit) && firstPossible(l.decided, ch.deletions) > seek.to &&
				k.soughtFrom(l.decided, seek) > l.at+ch.commit
		})
	}
	if seek.To.Kind == queue.AtOffset || seek.To.Kind == queue.AtMessage {
		return !slices.ContainsFunc(ch.tracks, func(k *track) bool {
			return k.placed && k.mayShare(c) && !k.placeIn(seek).before && wasDelivered(k)
		})
	}
	return ch.unseenFrom() <= seek.to || slices.ContainsFunc(ch.tracks, func(k *track) bool {
		return k.mayShare(c) && (k.delay() == 0 || k.origin == unclear) && !k.isForeign() && !wasDelivered(k) && k.placeIn(seek).before
	})
}

// mustSkip reports whether a seek surely gives up the unfinished messages before its position.
func (ch *channel) mustSkip(seek *request) bool {
	onePartition := seek.Partition > 0 || seek.To.Kind == queue.AtMessage
	first := seek == ch.seeks[0] && (len(ch.seeks) == 1 || ch.seeks[1].from > seek.to)
	return seek.sure && (seek.To.Kind == queue.AtLatest || ch.levelAt(seek.to).Most < 3 || onePartition && first && seek.result.Discarded > 1)
}

// claimsNoSkips reports whether the response to a seek says that nothing was skipped. The model
// holds the broker to that.
func (ch *channel) claimsNoSkips(seek *request) bool {
	return seek.result.Discarded == 1 && !ch.topic.disturbances.touches(seek.from, seek.to)
}

// unseenFrom returns the time from which the channel may hold copies that no client has seen.
func (ch *channel) unseenFrom() int64 {
	return min(ch.topic.lettersFrom, ch.redrive.firstMay(-never, never, isRunning))
}
