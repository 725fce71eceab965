package relay

import "pestle/broker/step"

// With drop_oldest, a leader spares as many messages as a consumer's RDY count exceeds what it holds
// of that partition. The home therefore tells a hungry leader a count without the part that other
// partitions use. In a burst, any of them may need all the rest. If their hunger lasts, they divide it.

// burstLength is how long each hungry partition may count on all of the unused RDY. It is also the
// interval at which a subscription with hungry partitions notices changed settings.
const burstLength = 500 * step.Millisecond

// sparing is a subscription's state for reporting its unused RDY.
type sparing struct {
	reduced     bool  // hungry leaders are told a reduced count
	hungrySince int64 // monotonic time since which several partitions have been hungry
	recheck     step.Deadline
}

// reviewUnused marks the taps whose leaders may need another RDY count.
func (r *Relay) reviewUnused(s *Subscription) {
	if len(s.hungry) == 0 {
		return
	}
	if !s.recheck.IsSet() {
		r.Deadlines.After(&s.recheck, r.Now, burstLength, recheckTimer{r, s})
	}
	ch, was := s.hungry[0].ch, s.reduced
	if s.reduced = ch.Partition().Retention.DropOldest && !ch.Policy.Ordered; s.reduced || was {
		r.Work.Add(len(s.hungry))
		for _, t := range s.hungry {
			r.review(t)
		}
	}
}

// readyAt returns the RDY count that a tap's leader is told.
func (r *Relay) readyAt(t *tap) int64 {
	s := t.sub
	if !s.reduced || !t.hungry {
		return s.ready
	}
	unused := s.own.Allowed(s.ready) - s.Relayed()
	if r.Now.Mono >= s.hungrySince+burstLength {
		unused = t.lent + (unused-(s.lent-s.spare))/int64(len(s.hungry))
	}
	return min(s.ready, int64(t.held.Len())+max(t.lent, unused))
}

// recheckTimer fires when a subscription's unused RDY must be reviewed.
type recheckTimer struct {
	r *Relay
	s *Subscription
}

func (t recheckTimer) Expire(step.Time, *step.Effects) { t.r.change(t.s) }
