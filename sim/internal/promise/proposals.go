package promise

import (
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// proposed checks an entry in which a leader replicates its own decisions.
func (o *Observer) proposed(f *step.Fact) {
	content, _ := state.Decode(f.Entry, f.Payload) // the invariant valid-entries reports an error
	switch e := content.(type) {
	case state.Trim:
		o.checkTrim(f, e)
	case state.Ledger:
		if l := o.leaders.get(leaderKey(e.Partition, e.Channel)); l != nil && l.catchUp(f) {
			l.checkLedger(&e)
		}
	case state.DeadLetter:
		if l := o.leaders.get(leaderKey(e.Partition, e.Channel)); l != nil && l.catchUp(f) {
			if x := l.record(e.Offset); x != nil {
				l.checkDeadLetter(x, e)
			}
		}
	}
}

// checkLedger checks that a progress entry has all that the leader has done since the previous one,
// and removes no other message.
func (l *leader) checkLedger(e *state.Ledger) {
	if e.Epoch != l.epoch || e.Watermark != l.watermark {
		l.fail(invariant.ProgressRecorded, "%s records deliveries up to offset %d in epoch %d, and must record %d in epoch %d", l.name(), e.Watermark, e.Epoch, l.watermark, l.epoch)
	}
	if l.channel.Removed == 0 { // otherwise some expired messages may be gone from the records
		for why, n := range e.ExpiredBy.All {
			if want := count(l.records, func(x *record) bool { return x.unsaved && x.exit == why.String() }); n != want {
				l.fail(invariant.ProgressRecorded, "%s counts %d messages as expired for %s, and must count %d", l.name(), n, why, want)
			}
		}
	}
	l.checkExits(e.Finished, true)
	l.checkExits(e.Expired, false)
	for _, x := range l.records {
		switch {
		case !x.unsaved || x.phase == moving:
		case x.phase == done:
			l.blame(invariant.ProgressRecorded, x.offset, "is done (%s), but the next progress entry leaves it out", x.exit)
		default:
			l.checkProgress(x, e)
		}
		x.unsaved = false
	}
}

func (l *leader) checkExits(spans []state.Span, byConsumer bool) {
	for _, s := range spans {
		for offset := s.Lo; offset < s.Hi && l.breach == nil; offset++ {
			if x := l.records.get(offset); x != nil && x.phase == done && byConsumer == (x.exit == finished.String()) {
				x.unsaved = false
			} else if l.channel.Unfinished(offset) {
				l.blame(invariant.ProgressRecorded, offset, "is removed by a progress entry for a reason that never occurred")
			}
		}
	}
}

// checkProgress checks what the next leader would know about a message after a progress entry.
func (l *leader) checkProgress(x *record, e *state.Ledger) {
	saved, retrying := progressOf(l.channel, x.offset), l.channel.Failures.Has(x.offset)
	if i := slices.IndexFunc(e.Attempts, func(a state.Attempts) bool { return a.Offset == x.offset }); i >= 0 {
		saved.attempts, saved.unsent = e.Attempts[i].Count, e.Attempts[i].Count == 0
	}
	if i := slices.IndexFunc(e.Due, func(d state.DueTime) bool { return d.Offset == x.offset }); i >= 0 {
		saved.due = e.Due[i].At
	}
	if i := slices.IndexFunc(e.Failures, func(f state.Failures) bool { return f.Offset == x.offset }); i >= 0 {
		saved.failures, retrying = e.Failures[i], true
	}
	least, most := x.attempts, max(1, x.most)
	if e.Level >= state.Level5 && x.phase == assigned {
		least--
	}
	if l.exact && x.attempts < state.MaxAttempts-1 {
		most = x.attempts
	}
	switch attempts := attemptsIn(saved, x.message, e.Watermark); {
	case retrying != x.retrying || saved.failures.Count != x.failures || saved.failures.First != x.firstFailure:
		l.blame(invariant.ProgressRecorded, x.offset, "has %d failures since %d (retrying: %t), but %d since %d are replicated (retrying: %t)",
			x.failures, x.firstFailure, x.retrying, saved.failures.Count, saved.failures.First, retrying)
	case attempts < least && !x.moved || attempts > most:
		l.blame(invariant.Attempts, x.offset, "has had %d deliveries, but %d are replicated", x.attempts, attempts)
	case x.scheduled && min(saved.due, never) != x.eligible.clock || x.retrying && saved.due == 0:
		l.blame(invariant.ProgressRecorded, x.offset, "is due at %d, but %d is replicated", x.eligible.clock, saved.due)
	}
}
