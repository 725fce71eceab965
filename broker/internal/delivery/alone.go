package delivery

import "pestle/broker/internal/guard"

// A message that crashes its consumer makes it abandon the other prefetched messages too. If
// that counted as a failure for all of them, they would become dead letters together. On a
// channel that has dead letters, a message that was abandoned twice is therefore only a suspect.
// It is delivered first and alone from then on, and fails if its consumer disconnects again.

// suspect records that a message was abandoned repeatedly. Its timeout is then no failure,
// unless the consumer held nothing else.
func (it *item) suspect() {
	l := &it.ch.pending
	if it.excused = !it.alone; it.ch.Policy.MaxAttempts == 0 {
		return
	}
	it.ch.core.Config.Guards.Add(guard.AbandonedTwice)
	if l.suspects == nil {
		l.suspects = map[uint64]struct{}{}
	}
	l.suspects[it.offset] = struct{}{}
}

func (it *item) isSuspect() bool {
	_, is := it.ch.pending.suspects[it.offset]
	return is
}

// isolates reports whether the channel's next message is a suspect, which only a consumer that
// holds nothing may receive.
func (ch *Channel) isolates() bool {
	return len(ch.pending.suspects) > 0 && ch.ready.Len() > 0 && ch.ready.next(false).isSuspect()
}

// noteIsolation returns the consumers that were too busy for a suspect to the round-robin queue,
// once no suspect waits any more.
func (c *Delivery) noteIsolation(ch *Channel) {
	was := ch.isolating
	if ch.isolating = ch.isolates(); was && !ch.isolating {
		c.Work.Add(len(ch.consumers))
		for _, cn := range ch.consumers {
			ch.turns.add(cn)
		}
	}
}

// HoldsSuspect reports whether the consumer has a message that must stay its only one.
func (cn *Consumer) HoldsSuspect() bool { return cn.first != nil && cn.first.alone && !cn.IsPool() }

// takesSuspect reports whether a suspect would be alone at the consumer.
func (cn *Consumer) takesSuspect() bool { return cn.InFlight == 0 || cn.IsPool() }

// MustBeAlone reports whether the message in flight at an offset is delivered as a suspect.
func (ch *Channel) MustBeAlone(offset uint64) bool { return ch.Items[offset].alone }
