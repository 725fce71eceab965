package checker

// This file answers the side topics' questions about all brokers together.

const (
	// anyDisturbance is everything that can make the brokers forget an answer or move a partition.
	anyDisturbance = anyDisruption&^tcpBackoff | election | procedure | slowCluster
	// anyHoldUp is the part of it under which a broker keeps running but may be slow or cut
	// off, so that leases expire and a deposed leader goes on delivering.
	anyHoldUp = anyDisturbance &^ (killed | connectionLost | election)
)

// disturbed returns those of the given causes that the brokers may have felt between two times.
func (r *run) disturbed(from, to int64, of excuseCause) excuseCause {
	return r.onBrokers.any.during(from-disturbanceLingers, to, of)
}

// wrongClock returns the clock faults that may have shortened a wait between two times by the
// given amount. An earlier fault counts only if another broker or process may have taken over
// the wait with its own clock.
func (r *run) wrongClock(from, to, amount int64) excuseCause {
	found := r.disturbed(from, to, clockJump) | r.skewedClock(to, amount).when(r.disturbed(from, to, anyDisturbance) != 0)
	if found&clockJump != 0 && !withinAJump(amount) {
		found &^= clockJump
	}
	return found
}

// skewedClock returns the faults up to time t that may have left some broker's clock, or the
// times in its data, wrong by the given amount. A drift does so by at most its own length.
func (r *run) skewedClock(t, amount int64) excuseCause {
	all := &r.onBrokers.any
	return all.during(r.origin, t, clockJump) | clockDrift.when(r.lasted(r.origin, t, amount, clockDrift, all))
}

// lasted reports whether the given causes applied to a scope for at least the given length of
// time between from and to.
func (r *run) lasted(from, to, length int64, of excuseCause, on *scope) bool {
	if length > to-from || on.during(from, to, of) == 0 {
		return false
	}
	if length == 0 {
		return true
	}
	end, _ := r.unexcusedUntil(from, to-from-length+1, of, on)
	return end > to
}
