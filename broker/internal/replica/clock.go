package replica

import "pestle/broker/step"

// Clock tracks a group's log time, the clock with which the leader timestamps entries. It
// never goes back while a node leads.
//
// A follower sets its clock from each entry that it applies, even if that moves the clock
// back, because the next leader must measure deferrals against the current leader's
// timestamps. An entry can arrive long after it was stamped, so followers also set the
// clock from the leader's heartbeats. A new leader continues from its own clock, which may
// be late by one network delay but is never early.
//
// The last entry that a node applies before it leads may be very old, for example after an
// hour without a leader. The clock therefore also saves the current log time whenever a
// leader reports it, and when this node becomes leader or starts.
type Clock struct {
	Log  int64 // The group's clock at the monotonic time Mono, in ns.
	Mono int64 // Monotonic time at which Log was set, in ns.

	savedOffset int64  // The group's clock minus monotonic time, as last saved by Keep.
	term        uint64 // Term in which savedOffset was saved.
}

// At returns the reading of the group's clock (its log time) at the given local time.
func (k Clock) At(now step.Time) int64 { return k.Log + now.Mono - k.Mono }

// MonoAt converts a time on the group's clock to this node's monotonic time.
func (k Clock) MonoAt(log int64) int64 { return k.Mono + log - k.Log }

// Hear sets the group's clock to a reading received from the leader.
func (k *Clock) Hear(now step.Time, log int64) { k.Log, k.Mono = log, now.Mono }

// HearInTerm is Hear followed by Keep. It does nothing if a reading of a later term is saved.
func (k *Clock) HearInTerm(now step.Time, log int64, term uint64) {
	if term >= k.term {
		k.Hear(now, log)
		k.Keep(term)
	}
}

// Keep saves the clock's reading as the best known current time in the given term. If this
// node later becomes the leader, its clock never starts from an earlier time.
func (k *Clock) Keep(term uint64) { k.savedOffset, k.term = k.Log-k.Mono, term }

// Follow sets the clock to the timestamp of an applied entry. If the entry is from a newer
// term, it also saves the reading, because each leader's own clock is authoritative.
func (k *Clock) Follow(now step.Time, log int64, term uint64) {
	if k.Hear(now, log); term > k.term {
		k.Keep(term)
	}
}

// Lead starts the clock for this node's leadership in a term. The clock starts no earlier
// than stamp, the last applied timestamp, because the timestamps of a channel's progress
// entries (state.Ledger) must not decrease.
func (k *Clock) Lead(now step.Time, stamp int64, term uint64) {
	k.Hear(now, max(k.At(now), k.savedOffset+now.Mono, stamp))
	k.Keep(term)
}

// Saved returns the reading that Keep has saved, advanced to the given local time, and its term.
func (k Clock) Saved(now step.Time) (log int64, term uint64) { return k.savedOffset + now.Mono, k.term }
