package checker

import (
	"cmp"
	"fmt"
	"strings"

	"pestle/history"
)

// refusedSeen reports the delivery of a message whose every send was refused. If the producer
// aborted the message's transaction, that is an aborted read (Adya's G1a).
func (p *deliveryGuarantee) refusedSeen(m *message, e *history.Event) {
	if m.refused {
		return
	}
	m.refused = true
	read := m.firstRead
	what := "the target had refused every send of it"
	if m.aborted {
		what = abortedRead
	}
	v := newViolation(e, causeRefusedMessageAppeared, "%s was consumed although %s (%s, the first at %s): %s delivered it to %s from position %.80s at %s%s",
		e.ID, what, count(len(m.tries), "try", "tries"), p.run.at(m.firstAttempt()),
		cmp.Or(read.broker, "the target"), read.consumer, read.pos, p.run.at(read.at), p.run.faultNear(m.firstAttempt(), read.at))
	v.Pos = read.pos
	p.add(v)
}

// copiesSeen returns the clauses that say where a message with too many copies was read, and
// which fault was near. The event e shows the surplus copy, or refuses its send.
func (r *run) copiesSeen(m *message, e *history.Event) (text string) {
	if m.aborted {
		text = "; a transaction with it was aborted, so this is an aborted read (G1a) or a duplicate"
	}
	if m.duplicates > 0 {
		text += "; the target acked a retry as a duplicate, which stores nothing"
	}
	if m.ackedPos != "" {
		text += fmt.Sprintf("; it was acked at position %.80s", m.ackedPos)
	} else if m.written != nil {
		text += fmt.Sprintf("; its transaction wrote it at position %.80s", m.written.pos)
	}
	reads := []sighting{m.firstRead}
	if e.Ev != history.Ack && e.What != history.NoteCommitting && e.Pos != m.firstRead.pos {
		reads = append(reads, sighting{broker: e.Target, pos: e.Pos})
	}
	for _, read := range reads {
		if read.pos != "" {
			text += fmt.Sprintf("; %s served it from position %.80s", cmp.Or(read.broker, "the target"), read.pos)
		}
	}
	return text + r.faultNear(m.firstAttempt(), e.T)
}

const abortedRead = "its transaction was aborted, which is a read of uncommitted data"

// Refused reports whether the violation is the delivery of a message that the target refused.
func (v Violation) Refused() bool { return v.Code == causeRefusedMessageAppeared }

// AbortedRead reports whether the violation is the delivery of a message from an aborted
// transaction.
func (v Violation) AbortedRead() bool {
	return v.Refused() && strings.Contains(v.Detail, abortedRead)
}

// faultNear returns a clause that names the fault closest to a send, among those that were
// active between the send and time t. It returns "" if there was none.
func (r *run) faultNear(sent, t int64) string {
	var near *fault
	for _, f := range r.faults.recent {
		if f.began <= t && (f.ended == 0 || f.ended >= sent) && (near == nil || max(f.began-sent, sent-f.began) < max(near.began-sent, sent-near.began)) {
			near = f
		}
	}
	switch {
	case near == nil:
		return ""
	case near.began < sent:
		return fmt.Sprintf("; the fault %s had hit %s %s before the send", near.kind, near.target, duration(sent-near.began))
	}
	return fmt.Sprintf("; the fault %s hit %s %s after the send", near.kind, near.target, duration(near.began-sent))
}
