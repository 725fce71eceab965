package checker

import (
	"slices"

	"pestle/history"
)

// This file is the publishing side of delivery-guarantee: every stored copy of a message needs a
// send of its own.

// knownCopy is one position at which a message was seen.
type knownCopy struct {
	position uint64 // Hash of the position.
	from     source // How it was seen; empty if its transaction may have been aborted since.
	aborted  bool   // Its transaction was surely aborted.
}

// countCopies returns the number of copies that were seen in one of the given ways.
func (m *message) countCopies(from source) (n int) {
	if m.misplaced { // wrong-destination has reported that the ack is wrong.
		from &= fromRead
	}
	for _, c := range m.copies {
		if c.from&from != 0 {
			n++
		}
	}
	return n
}

// surplus returns the number of copies of m that its sends do not explain. The first copy is
// never surplus: refusedSeen reports it if there should be none.
func (p *deliveryGuarantee) surplus(m *message) int {
	n := m.countCopies(fromWrite|fromAck|fromRead) - max(1, len(m.tries)-m.failed-m.duplicates)
	if p.run.cfg.AtMostOnce || p.run.cfg.Idempotent && !m.keyForgotten {
		n = max(n, m.countCopies(fromAck|fromRead)-1)
	}
	return max(0, n)
}

// sighted checks that m was sent often enough to explain a copy. It reports whether the copy is
// both new and explained.
func (p *deliveryGuarantee) sighted(m *message, from source, e *history.Event) bool {
	refused := m.everyTryFailed()
	if from == fromRead && m.firstRead.consumer == "" {
		m.firstRead = sighting{at: e.T, consumer: e.Src, broker: e.Target, pos: e.Pos}
	}
	if from == fromRead && refused {
		p.refusedSeen(m, e)
	}
	if e.Pos == "" || from == fromWrite && refused {
		return false
	}
	position, before := fingerprint(e.Pos), p.surplus(m)
	i := slices.IndexFunc(m.copies, func(c knownCopy) bool { return c.position == position })
	isNew := i < 0
	if isNew {
		i = min(len(m.copies), maxPositions)
		if m.copies = append(m.copies[:i], knownCopy{position: position}); i == maxPositions {
			before = p.surplus(m) // The new copy has replaced the last one.
		}
	}
	had := m.copies[i]
	m.copies[i] = knownCopy{position: position, from: had.from | from}
	if p.surplus(m) > before {
		p.excuseForgottenKey(m, e)
	}
	switch {
	case refused:
		return false
	case p.surplus(m) > before, had.aborted && from == fromRead:
		p.tooMany(m, e)
		return false
	case from == fromRead && had.from&fromRead == 0 && m.countCopies(fromRead) > 1:
		p.copies++
	}
	return isNew
}

// acked records an ack. One that calls its send a duplicate leaves a copy less to be explained.
func (p *deliveryGuarantee) acked(m *message, e *history.Event) {
	if m.ackedPos = e.Pos; e.What != history.AckDuplicate {
		return
	}
	p.recognized++
	if p.run.cfg.HiddenRetries {
		return
	}
	before := p.surplus(m)
	if m.duplicates++; p.surplus(m) > before {
		p.tooMany(m, e)
	}
}

// failedTry records that a send of m was refused. A refused send stores nothing, so the other
// sends must explain all copies. A write does not say which send it belongs to, so none counts
// any longer.
func (p *deliveryGuarantee) failedTry(m *message, e *history.Event) {
	before := p.surplus(m)
	m.failed++
	for i := range m.copies {
		c := &m.copies[i]
		c.from &^= fromWrite
		c.aborted = c.aborted || c.from == 0 && m.everyTryFailed()
	}
	if m.everyTryFailed() && m.firstRead.consumer != "" {
		p.refusedSeen(m, e)
	} else if p.surplus(m) > before {
		p.tooMany(m, e)
	}
}

func (p *deliveryGuarantee) tooMany(m *message, e *history.Event) {
	if p.run.deduplicates(e.ID) {
		p.add(newViolation(e, causeRetryStoredAgain, "%s was stored at a second position (detected at %s), although all its sends had the same idempotency key or sequence number%s", e.ID, p.run.at(e.T), p.run.copiesSeen(m, e)))
		return
	}
	p.add(newViolation(e, causeMoreCopiesThanTries,
		"%s was stored at a position that no send explains (detected at %s): it had only %s, of which the target refused %d%s",
		e.ID, p.run.at(e.T), count(len(m.tries), "try", "tries"), m.failed, p.run.copiesSeen(m, e)))
}
