package checker

import "fmt"

// producerProgress: with faults stopped, every producer gets acks.
//
// Judged for each quiet window and each producer: every message that it sends
// in the window is acked within the recovery bound after its first try there,
// and a send that was under way when the window began is answered within it. A
// message whose bound ends after the window is not judged, nor is one that the
// producer gave up while the target was still allowed to recover. A producer
// without a judged message gives no exposure for that window.
//
// The bound also holds whatever the harness announces: while no fault is active, or all
// that is wrong is that a minority of the brokers does nothing, producers that keep
// trying for so long, after the first one has failed, have an ack.
type producerProgress struct {
	*run
	findings
	windows int64
	each    []windowSends // by producer

	calm  int64 // since when the target has to work; 0: it has not to
	tried int64 // sends that ended without an ack since then, and since the last one
	first int64 // when the first of them did: who waits for a broker that hangs is patient
	stood int64 // standstill before that
}

// fewSends is how many sends without an ack say that the target does not work.
const fewSends = 3

// windowSends is one producer in the open window, and its windows so far.
type windowSends struct {
	owed   []uint64 // counters of messages, by time
	judged int64    // messages of the window that were judged
	counts int64    // windows that gave exposure
}

func (p *producerProgress) opened() {
	for i, producer := range p.producers {
		w := &p.each[i]
		w.judged, w.owed = 0, w.owed[:0]
		for _, counter := range producer.underWay() {
			m := producer.open[counter]
			m.owedSince, m.owesAnswer = p.now, true
			w.owed = append(w.owed, counter)
		}
	}
}

// attempted notes that a try of m was started.
func (p *producerProgress) attempted(m *message) {
	if !p.quiet.open || p.quiet.holds(m.owedSince) && !m.owesAnswer {
		return
	}
	w := &p.each[m.producer.index]
	for len(w.owed) > 0 && !p.owes(m.producer, w.owed[0]) {
		w.owed = w.owed[1:]
	}
	m.owedSince, m.owesAnswer = p.now, false
	w.owed = append(w.owed, m.counter)
}

func (p *producerProgress) owes(producer *producer, counter uint64) bool {
	m := producer.open[counter]
	return m != nil && p.quiet.holds(m.owedSince)
}

// failed notes that a try of m has ended without an ack.
func (p *producerProgress) failed(m *message) {
	if p.troubles.since(m.producer.newest, m.tries[len(m.tries)-1].at, anything) {
		return // it waited for a broker that does nothing: others may work
	}
	if p.tried++; p.tried == 1 {
		p.first, p.stood = p.now, p.still.total
	}
	if p.calm > 0 && p.tried > fewSends && p.now > p.first+p.recovery()+p.still.total-p.stood {
		p.tooLate(&p.findings, Violation{
			ID: m.String(), T: p.now,
			Code: causeNoAckWhileAvailable,
			Detail: fmt.Sprintf("no fault, or only one of a minority, was active since %s, and %d sends ended from %s until %s, none of them with an ack",
				p.at(p.calm), p.tried, p.at(p.first), p.at(p.now)),
		})
		p.calm = 0
	}
}

// answered judges the outcome of a try of m.
func (p *producerProgress) answered(m *message, how outcome) {
	if how == acked {
		if p.tried = 0; p.calm == 0 && p.faults.active == 0 {
			p.calmed() // it works, and nothing is wrong
		}
	} else {
		p.failed(m)
	}
	if !p.quiet.holds(m.owedSince) || how != acked && !m.owesAnswer {
		return
	}
	if due := m.owedSince + p.bound(); p.now > due {
		p.overdue(m, due)
	}
	p.each[m.producer.index].judged++
	m.owedSince = 0
}

// gaveUp notes that m is not tried again.
func (p *producerProgress) gaveUp(m *message) {
	if p.quiet.holds(m.owedSince) && p.now < p.quiet.start+p.bound() {
		m.owedSince = 0
	}
}

func (p *producerProgress) closed() {
	after := p.faults.effective > 0
	if after {
		p.windows++
	}
	for i, producer := range p.producers {
		w := &p.each[i]
		for _, counter := range w.owed {
			if !p.owes(producer, counter) {
				continue
			}
			m := producer.open[counter]
			if due := m.owedSince + p.bound(); due <= p.now {
				p.overdue(m, due)
				w.judged++
			}
			m.owedSince = 0
		}
		if w.judged > 0 && after {
			w.counts++
		}
	}
}

func (p *producerProgress) overdue(m *message, due int64) {
	p.tooLate(&p.findings, Violation{
		ID: m.String(), T: due,
		Code: causeNoAckInQuietWindow,
		Detail: fmt.Sprintf("%s was under way or sent at %s, in the quiet window that began at %s, and not acked by %s",
			m, p.at(m.owedSince), p.at(p.quiet.start), p.at(due)),
	})
}

// calmed notes that no fault is active any more that the target may stop for.
func (p *producerProgress) calmed() {
	if p.cfg.Recovery > 0 {
		p.calm, p.tried = p.now, 0
	}
}

func (p *producerProgress) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"quiet-windows": p.windows}}
	var total int64
	for i, producer := range p.producers {
		total += p.each[i].counts
		if p.windows > 0 && p.each[i].counts == 0 {
			j.missing = append(j.missing, producer.name+" started no send early enough in any quiet window")
		}
	}
	j.exposure["windows-with-sends"] = total
	if p.windows == 0 {
		j.missing = append(j.missing, p.noWindow())
	}
	if len(p.producers) == 0 {
		j.missing = append(j.missing, "the plan has no producer")
	}
	return j
}
