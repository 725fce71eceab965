package workload

// This file decides how long a producer goes on trying a message.

const (
	// UntilRecovered is the value of ProducerConfig.Tries for a producer that gives up a message only when
	// the target has had its time to recover from the last fault. No run is long enough for so many tries.
	UntilRecovered = 1_000_000
	// LeastTries is the number of tries that such a producer makes in any case.
	LeastTries = 4

	maxRetryPause      = 60_000_000_000 // upper limit of the backoff, in ns
	maxPersistentPause = 250_000_000    // its limit with UntilRecovered, so that a recovery is seen soon
	maxSentinelPause   = 500_000_000    // its limit for the end-of-run marker, and for a Caller
)

// retryPause returns the backoff after the given number of attempts. It starts at Backoff, and doubles
// with each attempt up to a limit.
func (p *Producer) retryPause(tries int) int64 {
	limit := int64(maxRetryPause)
	switch {
	case p.cfg.Caller:
		limit = maxSentinelPause
	case p.cfg.Tries == UntilRecovered:
		limit = maxPersistentPause
	}
	pause := p.cfg.Backoff
	for ; tries > 1 && pause < limit; tries-- {
		pause = min(2*pause, limit)
	}
	return pause
}

// hasTriedEnough reports whether the producer gives up a message whose latest attempt was not acked.
func (p *Producer) hasTriedEnough(now int64, m *outgoing) bool {
	hadTimeToRecover := p.phase > producing && now-p.drainFrom >= p.cfg.Recovery
	return m.try >= p.cfg.Tries || p.cfg.Tries == UntilRecovered && hadTimeToRecover && m.try >= LeastTries
}
