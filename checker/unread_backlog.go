package checker

// This file remembers when a channel surely had no connection. A broker cannot have begun to deliver a
// message that was sent then, so no disconnect can have moved it.

// recordReader records the time without a connection that ends now, as by connects to s.
func (r *run) recordReader(s *stream, by *consumer) {
	previous := s.lastReader
	s.lastReader = r.now + 1
	// After a fault, the consumer may have opened and lost a connection before it could note that.
	if len(s.consumers) != 1 || r.faults.lastEffective > by.startedAt {
		return
	}
	if previous == 0 {
		s.unread.add(period{0, r.now})
		return
	}
	death, wasKilled := by.timeline(killed).next(previous)
	if !wasKilled {
		return
	}
	path := []*scope{&by.scope, &by.links.any, &r.onBrokers.any}
	for _, part := range path {
		if part.during(previous, death.from+noticeLag, networkFault|connectionReset) != 0 { // The broker may never learn of the death.
			return
		}
	}
	noticed, _ := r.unexcusedUntil(death.from, noticeLag, stalled|cpuStarved, path...)
	if noticed < r.now {
		s.unread.add(period{noticed, r.now})
	}
}

// unreadUntil returns when a consumer first connected after t, if s surely had no connection at t.
func (s *stream) unreadUntil(t int64) (connected int64, wasUnread bool) {
	p, found := s.unread.next(t)
	return p.to, found && p.from <= t
}
