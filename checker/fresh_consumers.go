package checker

// freshRound is what the consumers got that the harness last started after the drain. It is the evidence
// of a loss if the target cannot count its backlog.
type freshRound struct {
	began, ended int64
	first        int64 // When the first round began.

	gotNew, gotMissing map[int32]bool // By the index of the stream.
}

// beginFreshRound ends the drain, which no later delivery can make up for.
func (c *Checker) beginFreshRound(now int64) {
	c.endDrain(now)
	first := c.loss.fresh.first
	if first == 0 {
		first = now
	}
	c.loss.fresh = freshRound{began: now, first: first, gotNew: map[int32]bool{}, gotMissing: map[int32]bool{}}
}

func (c *Checker) endDrain(now int64) {
	c.drainWithoutCounts()
	c.drain.end(now)
	c.refusals.stopping = true
}

// delivered records a delivery, before the checker counts it.
func (r *freshRound) delivered(m *message, s *stream, by *consumer) {
	switch {
	case r.began == 0 || r.ended > 0:
	case m.firstAttempt() > r.began && by.startedAt > r.began:
		r.gotNew[s.index] = true
	case m.acked > 0 && m.ackedAt < r.first && m.arrivals[s.slot].expected():
		r.gotMissing[s.index] = true
	}
}

// provesLoss reports whether the round is over, and a channel got a new message in it but none of the missing ones.
func (r *freshRound) provesLoss(s *stream) bool {
	return r.ended > 0 && r.gotNew[s.index] && !r.gotMissing[s.index]
}
