package invariant

// clock tracks a broker's log time in one Raft group. Log time is the replicated clock that
// schedules deferred messages; it follows the timestamps of the log entries.
type clock struct {
	startIndex     uint64 // last log index at startup; until that entry is applied, the broker uses its own clock
	followsEntries bool   // the broker is a follower that has replayed its log, so entry timestamps set its replicated clock
	stamp          int64  // timestamp of the last applied entry
}

// maxClockLag is how much older an entry's timestamp may be than that of an earlier entry,
// in ns. Timestamps can go back because consumers' FINs are written to the log some time
// after they were collected.
const maxClockLag = 1_000_000_000

// update notes whether entry timestamps now drive the broker's replicated clock, given its
// previous and its new Raft state.
func (k *clock) update(alive bool, before, v View) {
	if !alive {
		*k = clock{startIndex: v.Last}
	}
	k.followsEntries = alive && before.Applied >= k.startIndex && !before.Leads && !v.Leads
}

// Time checks a broker's replicated clock, which schedules deferred messages. The last
// argument is the latest timestamp among the entries that the broker has applied. Call Show
// first to record the broker's Raft state.
func (w *Watch) Time(node uint64, number uint32, clock, stamp int64) *Breach {
	k, who := &w.group(number).broker(node).clock, place{node: node, group: number}
	advanced := k.followsEntries && stamp > k.stamp
	k.stamp = stamp
	switch {
	case clock < stamp-maxClockLag:
		return violation(LogTime, "%s: the clock for deferred messages (log time) is %d ms behind the timestamp of an applied entry, so deferred messages would be delivered late", who, (stamp-clock)/1_000_000)
	case advanced && clock > stamp:
		return violation(LogTime, "%s: the clock for deferred messages (log time) is %d ms ahead of the last applied entry, so deferred messages would be delivered early if this broker became leader", who, (clock-stamp)/1_000_000)
	}
	return nil
}

// leaderReading is the clock of a group's latest leader, minus the true time.
type leaderReading struct {
	term   uint64
	offset int64
}

// Saves checks that a follower could not take over with a clock that is ahead of its leader's, which
// would make delayed messages early. It takes the reading that the broker has saved in a term, minus the
// true time, and the total by which faults have moved the clocks, both in ns. Call it after Show.
func (w *Watch) Saves(node uint64, number uint32, term uint64, offset, skew int64) *Breach {
	g := w.group(number)
	switch v := g.broker(node).last; {
	case term != v.Term:
	case v.Leads && term > g.reading.term:
		g.reading = leaderReading{term, offset}
	case term == g.reading.term && offset-g.reading.offset > skew:
		return violation(LogTime, "%s: would continue the group's clock %d µs ahead of the leader of term %d", place{node: node, group: number}, (offset-g.reading.offset)/1000, term)
	}
	return nil
}
