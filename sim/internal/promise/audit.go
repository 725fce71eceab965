package promise

import (
	"slices"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

// patience is the number of consecutive audits without a fault for which a leader may leave the same
// work undone. That is over two of its sweeps.
const patience = 10

// debt is work that a leader has to do by itself.
type debt struct {
	offset uint64
	audits int
}

// isOverdue records the message for which the work is owed now, or nil, and reports whether it has
// been the same for too long.
func (d *debt) isOverdue(m *message, calm bool) bool {
	switch {
	case m == nil || !calm:
		*d = debt{}
	case m.offset != d.offset:
		*d = debt{offset: m.offset}
	default:
		d.audits++
	}
	return d.audits > patience
}

// Audit checks that the broker does not neglect the partitions that it leads. The argument says
// whether its disk can be read at its usual speed; if not, it cannot be blamed for waiting. A broker that
// is stopping starts no removal of messages or keys, but its leases must still end.
func (o *Observer) Audit(diskWorks bool) *invariant.Breach {
	diskWorks = diskWorks && o.node.Intact()
	calm := diskWorks && o.delay == o.tracker.Delay
	removes := calm && !o.node.Stopping()
	o.delay = o.tracker.Delay
	for number, g := range o.tracker.groups {
		if len(g.partitions) == 0 {
			continue
		}
		at := o.node.Position(uint32(number))
		if !at.Leads || at.Term < g.term {
			continue
		}
		for _, p := range g.partitions {
			if at.Index == g.index {
				o.auditPartition(p, &at, removes)
			}
			for _, l := range o.leaders.between(leaderKey(p.id, 0), leaderKey(p.id+1, 0)) {
				l.catchUp(&at)
				l.auditDelivery(&at, diskWorks)
				l.auditRemovals(&at, removes)
				l.auditLeases(&at, calm)
			}
		}
	}
	return o.breach
}

func (o *Observer) auditPartition(p *partition, at *step.Fact, calm bool) {
	if m := p.overdueTrim(o.actual.Group(at.Group).Partition(p.id), at.Clock); p.owedTrim.isOverdue(m, calm) && p.owedTrim.audits > patience+p.auditsToReach(m) {
		o.fail(invariant.RemovalReason, "message %d of %s is still kept at the age of %s, although the limits are %+v", m.offset, p.topic, span(at.Clock-m.born()), p.limits)
	}
	var keyed *message
	if p.keys.isOverdue(at.Clock - max(1000*step.Millisecond, p.keys.rules.Window/8)) {
		keyed = &message{offset: p.keys.list[0].offset}
	}
	if p.keys.owedExpiry.isOverdue(keyed, calm) {
		o.fail(invariant.RemovalReason, "%s keeps idempotency keys long after their window of %s", p.topic, span(p.keys.rules.Window))
	}
}

// auditsToReach returns how long a leader may need to come back to a delayed message that an earlier trim
// has spared. It goes round those messages, and with a tiny quota each sweep visits only one.
func (p *partition) auditsToReach(m *message) int {
	const auditsPerSweep = 4
	if m.offset >= p.trimmed {
		return 0
	}
	return auditsPerSweep * int(count(p.messages, func(x *message) bool { return x.offset < p.trimmed && x.due.clock != 0 }))
}

// find returns the message of the first record that matches, or nil.
func (l *leader) find(matches func(*record) bool) *message {
	if i := slices.IndexFunc(l.records, matches); i >= 0 {
		return l.records[i].message
	}
	return nil
}

func (l *leader) auditRemovals(at *step.Fact, calm bool) {
	if m := l.overdueExpiry(at.Clock); l.owedExpiry.isOverdue(m, calm) {
		l.blame(invariant.RemovalReason, m.offset, "does not expire at the age of %s, although the limits are %+v", span(at.Clock-m.born()), l.partition.Retention)
	}
	mustExit := func(x *record) bool {
		waitsForShare := x.phase == dying && l.tracker.Overloaded
		return x.phase >= returning && !waitsForShare
	}
	if m := l.find(mustExit); l.owedExit.isOverdue(m, calm) {
		l.blame(invariant.ProgressRecorded, m.offset, "has been %s for seconds, but no entry removes it", l.records.get(m.offset).phase)
	}
}

func (l *leader) auditLeases(at *step.Fact, calm bool) {
	// A step that has too many timers leaves some to the next, so a lease must be over at two audits.
	if m := l.find(func(x *record) bool {
		return (x.phase == sent || x.phase == abandoned) && !x.holder.Relayed && !x.adopted && x.until < l.auditedAt
	}); m != nil && calm {
		l.blame(invariant.Leases, m.offset, "does not time out")
	}
	l.auditedAt = at.Mono
}
