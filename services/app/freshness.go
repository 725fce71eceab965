package app

import "time"

// This file leaves out the listings that could show nothing new.
//
// A listing that is left out is not recorded, so a wrong guess only delays an effect. Each deadline
// ends with a listing that is never left out.

// freshFor limits that delay.
const freshFor = time.Minute

// freshness compares the listings with the work that the tracers see.
type freshness struct {
	listedAt   time.Time // when the latest listing began; zero if it is known to be out of date
	activity   uint64    // steps.Watcher.Activity at that time
	unprompted bool      // no work was seen between it and the listing before it
	unreliable bool      // an effect has appeared without such work, as in a store that indexes later
}

// isFresh reports whether the latest listing probably still has all effects.
func (f *freshness) isFresh(now time.Time, activity uint64) bool {
	return !f.unreliable && activity == f.activity && now.Sub(f.listedAt) < freshFor
}

// begin records that a listing begins.
func (f *freshness) begin(now time.Time, activity uint64) {
	f.unprompted = activity == f.activity && !f.listedAt.IsZero()
	f.listedAt = now
	f.activity = activity
}

// foundEffects records that the listing had new effects.
func (f *freshness) foundEffects(activity uint64) {
	f.unreliable = f.unreliable || f.unprompted && activity == f.activity
}

// expire is for a listing that has failed, and for a write that takes place after it was seen.
func (f *freshness) expire() {
	f.listedAt = time.Time{}
	f.unprompted = false
}

// demand says how much the trials want the next listing.
type demand uint8

const (
	unlessLazy demand = iota
	unlessFresh
	inAnyCase
)

// demandReading has the effects read soon, even if they are read lazily.
func (a *App) demandReading(d demand) {
	if a.Skips() {
		a.reading.demand = max(a.reading.demand, d)
		a.reading.wake()
	}
}

// beginListing reports whether the listing that is due is to be made.
func (a *App) beginListing() bool {
	r := &a.reading
	wanted := r.demand
	r.demand = unlessLazy
	if !a.Skips() || !a.listsByCommand() {
		return true
	}
	activity := a.tracing.watcher.Activity()
	learned := a.tracing.names != nil // until then, the listings test whether the tracers see all work
	needless := r.lazy && wanted == unlessLazy || learned && r.fresh.isFresh(time.Now(), activity)
	if needless && wanted != inAnyCase && !r.draining.Load() {
		return false
	}
	r.fresh.begin(time.Now(), activity)
	return true
}
