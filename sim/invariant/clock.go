package invariant

// clock tracks a broker's log time in one group.
type clock struct {
	startIndex     uint64 // last log index at startup; up to that index the broker keeps time by itself
	followsEntries bool   // the broker is a follower past startIndex, so new entries set its log time
	stamp          int64  // timestamp of the last applied entry
}

// maxClockLag is how far an entry's timestamp may be behind that of an earlier entry, in
// ns. Consumers' FINs are written some time after they were collected.
const maxClockLag = 1_000_000_000

// update records a broker's new view v, given its previous view.
func (k *clock) update(alive bool, before, v View) {
	if !alive {
		*k = clock{startIndex: v.Last}
	}
	k.followsEntries = alive && before.Applied >= k.startIndex && !before.Leads && !v.Leads
}

// Time checks a broker's log time in a group against stamp, the latest timestamp among its
// applied entries. Call it after Show, for the same event.
func (w *Watch) Time(node uint64, number uint32, clock, stamp int64) *Breach {
	k, who := &w.group(number).broker(node).clock, place{node: node, group: number}
	told := k.followsEntries && stamp > k.stamp
	k.stamp = stamp
	switch {
	case clock < stamp-maxClockLag:
		return violation(LogTime, "%s: its log time is %d ms behind that of an entry which it has applied: what is held back comes late", who, (stamp-clock)/1_000_000)
	case told && clock > stamp:
		return violation(LogTime, "%s: its log time is %d ms ahead of the entry that it has just applied: if it leads next, what is held back comes early", who, (clock-stamp)/1_000_000)
	}
	return nil
}
