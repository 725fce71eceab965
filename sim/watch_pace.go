package sim

import (
	"fmt"

	"pestle/sim/invariant"
)

// This file checks that a cluster runs at the pace of its fastest majority. A broker acknowledges and
// delivers a message when it applies the entry, so it must not wait for its own disk once a majority
// has committed that entry.

// checkPace requires that a broker has applied the entries of the data groups that it could have applied
// at the previous sample.
func (b *broker) checkPace(now int64) {
	if !b.ready || b.paused || b.slow != 0 || !b.core.TakesPart() || b.watch.over() || b.readySince > now-statesEvery {
		b.applicable = nil
		return
	}
	before := b.applicable
	b.applicable = make([]uint64, groupsOf(b.core))
	for group := uint32(1); group < groupsOf(b.core); group++ {
		b.applicable[group] = b.core.Applicable(group)
		applied := b.core.View(group).Applied
		if int(group) < len(before) && applied < min(before[group], b.applicable[group]) {
			b.reportViolation(now, &invariant.Breach{Name: invariant.MajorityPace, Detail: fmt.Sprintf(
				"%s has held the committed entry %d of group %d for %d ms without applying it", b.name, applied+1, group, statesEvery/millisecond)})
			return
		}
	}
}
