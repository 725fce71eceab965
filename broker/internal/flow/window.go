package flow

import (
	"math"

	"pestle/broker/step"
)

const (
	// maxSurge is the work that a window may add in one round trip, beyond doubling.
	maxSurge = 100 * step.Millisecond
	// equalPercent is the part of a rival's rate from which a sender counts as equally fast.
	equalPercent = 85
	// fullFor is the time for which a path counts as full after a trip has missed its target.
	fullFor = 2000 * step.Millisecond
	// openingTrips is the number of round trips by which the window of a full path may exceed its target.
	openingTrips = 8
	// A path counts as distant from a round trip of minDistance. Opening its window takes long, so the window
	// lasts for distantMemory, and shrinks only when a trip misses its target. While a full window causes a
	// queue of less than shortQueue, it grows by distantGrowth in each round trip.
	minDistance   = 10 * step.Millisecond
	distantMemory = 60_000 * step.Millisecond
	shortQueue    = 50 * step.Millisecond
	distantGrowth = 3
	// recentPeriod is the time whose arrivals limit the growth of a window.
	recentPeriod = 200 * step.Millisecond
	// memoryTrips is the number of round trips for which a window outlives the last arrival, if they exceed its target.
	memoryTrips = 8
)

// Limits configures a Window.
type Limits struct {
	Distance int64 // Time of a trip without any queue, in ns; 0 if unknown. Target must allow for it.
	Target   int64 // Time in which the bytes under way should arrive, in ns.
	Spare    int64 // Bytes that may always be under way.
	Bonus    int64 // Most time that is added to the target while a rival is faster, in ns.
	Gentle   bool  // The queue grows by only half of maxSurge in a round trip, because heartbeats wait in it.
	Gain     int64 // Factor by which the window may exceed what has recently arrived in that time.
}

// Window decides how many bytes may be under way: as many as arrive in the target time. It trusts only
// recent arrivals, so it knows nothing after a pause, and a short fast burst cannot inflate it.
// Times are monotonic.
type Window struct {
	Rate Rate // Rate of the arrivals.

	recent    counter
	arrived   int64 // Bytes of all arrivals.
	fullUntil int64 // Time until which the path counts as full.
	earned    int64 // Bytes that may be under way beyond Limits.Spare.
	expiry    int64 // Time at which earned is forgotten.
	latest    int64 // Duration of the last trip, in ns.
	previous  int64 // Value of latest when that trip began.
	longest   int64 // Duration of the longest trip that ended during the last one, which includes itself.
	longestAt int64 // Time at which that trip ended.
}

// Trip is the state of a Window when some bytes left.
type Trip struct{ Began, arrived, latest int64 }

// Begin returns the Trip of bytes that leave now.
func (w *Window) Begin(now int64) Trip { return Trip{Began: now, arrived: w.arrived, latest: w.latest} }

// End records the arrival of the bytes of a Trip. The rival is the fastest sender that may share a link or
// a disk with this one. A slower sender gets a bonus, which makes the rival yield until both are equal.
func (w *Window) End(now int64, t Trip, bytes int64, rival Rate, l Limits) {
	w.Rate.Add(now, bytes)
	w.recent.add(now, recentPeriod, bytes)
	w.arrived += bytes
	w.latest = now - t.Began
	w.previous = t.latest
	if w.longestAt < t.Began || w.latest >= w.longest {
		w.longest = w.latest
		w.longestAt = now
	}

	target := withBonus(l, w.Rate.In(now, ratePeriod), rival.In(now, ratePeriod))
	// A short trip may see the arrivals of a long one. A trip of twice the time has only waited for one more sync.
	took := max(w.latest, w.previous, w.longest/2)
	span := 2*took + maxSurge
	if l.Gentle {
		span /= 2
	}
	carried := scale(w.arrived-t.arrived, min(target, span), took)
	recent := w.recent.read(now, recentPeriod)

	// One trip says little about the capacity, whether it was small or lucky.
	least := min(w.Rate.In(now, l.Target), recent) / 2
	most := l.Gain * scale(recent, target, recentPeriod)
	if w.latest > target && w.arrived-t.arrived > 4*l.Spare { // A window that is just opening fills nothing.
		w.fullUntil = now + fullFor
	}
	ceiling := w.ceiling(now, target, l)
	earned := min(max(carried, least), most, ceiling)
	if l.Distance >= minDistance {
		w.earned = min(w.distantSize(now, w.arrived-t.arrived, earned, target, l), ceiling)
		w.expiry = now + distantMemory
		return
	}
	w.earned = earned
	w.expiry = now + max(l.Target, memoryTrips*w.latest)
}

// ceiling returns the most bytes that a window may earn. The rate of a full path is its capacity, and a bunch of
// arrivals shows no more. The longer a path is, the more its rate lags behind a window that is still opening.
func (w *Window) ceiling(now, target int64, l Limits) int64 {
	if now >= w.fullUntil {
		return math.MaxInt64
	}
	return w.Rate.In(now, target*3/2+openingTrips*l.Distance)
}

// distantSize returns the bytes that a distant path has earned, given those that arrived during the last trip
// and those that a near path would have earned.
func (w *Window) distantSize(now, arrived, earned, target int64, l Limits) int64 {
	if w.latest > target {
		return earned
	}
	before := w.Size(now, l) - l.Spare
	wasUsed := 2*arrived >= before
	queue := int64(shortQueue)
	if !l.Gentle {
		queue = max(queue, (target-l.Distance)/2)
	}
	if wasUsed && w.latest < l.Distance+queue {
		earned = max(earned, distantGrowth*arrived)
	}
	return max(earned, before)
}

// withBonus lengthens a target by half of itself for each time that the rival's rate exceeds the sender's own.
func withBonus(l Limits, own, rival int64) int64 {
	const percent = 100
	excess := min(equalPercent*rival/max(own, 1)-percent, percent*percent)
	return l.Target + min(max(l.Target/percent*excess/2, 0), l.Bonus)
}

// Size returns the bytes that may be under way.
func (w *Window) Size(now int64, l Limits) int64 {
	if now > w.expiry {
		return l.Spare
	}
	return l.Spare + w.earned
}

// Latency returns the time that a trip is expected to take, in ns. It is the shorter of two consecutive
// trips, because one stall says nothing about the next trip.
func (w *Window) Latency() int64 { return min(w.latest, w.previous) }
