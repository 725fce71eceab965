package checker

import (
	"cmp"
	"errors"

	"pestle/history"
)

// This file handles a limit on the number of deliveries of a message, such as NATS' max_deliver.
// A message that has reached the limit is not delivered again. It must still be stored, so the
// limit is no excuse for no-data-loss.

// declareDeliveryLimit handles a history.NoteDeliveryLimit event. The lowest limit stays in
// force, because a higher one need not revive the messages that had reached it.
func (c *Checker) declareDeliveryLimit(e *history.Event) error {
	if e.Attempts < 1 {
		return errors.New("a delivery limit must have attempts of at least 1")
	}
	t := c.run.topicNamed(e.Topic)
	t.deliveryLimit = min(e.Attempts, cmp.Or(t.deliveryLimit, e.Attempts))
	return nil
}

// mayHaveReachedLimit reports whether a consumer of s saw the last delivery of m that the limit
// allows, or disruptions may have swallowed the deliveries up to that one.
func (r *run) mayHaveReachedLimit(m *message, s *stream) bool {
	limit := m.topic.deliveryLimit
	if limit == 0 {
		return false
	}
	seen := 0
	for _, d := range m.deliveries {
		if d.stream == s.index {
			seen = max(seen, int(d.attempts))
		}
	}
	if seen >= limit {
		return true
	}
	disrupted := r.disrupted(s, m.firstAttempt()-noticeLag, r.now)&causesRedelivery&^disruptiveCall != 0
	return disrupted && int64(limit-seen) <= r.mostUnseenDeliveries(m)
}

// mostUnseenDeliveries bounds the deliveries of m that no consumer saw. Each one after the first
// needs a fault or an expired lease.
func (r *run) mostUnseenDeliveries(m *message) int64 {
	leases := (r.now - m.firstAttempt()) / max(r.cfg.MsgTimeout, 1)
	return 1 + r.faults.effective + leases
}
