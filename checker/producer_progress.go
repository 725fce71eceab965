package checker

import (
	"cmp"
	"fmt"
)

// ProducerProgress is the name (slug) of the property producer-progress.
const ProducerProgress = "producer-progress"

const (
	causeNoAckInQuietWindow  = "no-ack-in-quiet-window"
	causeNoAckWhileAvailable = "no-ack-while-available"
)

func declareProducerProgress() declaration {
	return declaration{
		Entry: Entry{
			Slug: ProducerProgress, Class: Liveness,
			Statement:  "once faults have stopped, every producer gets acks within the recovery bound",
			Needs:      "every producer must get an ack in a quiet window (fault-free period) after a fault, and that window must outlast the bound or have steady progress",
			Exemptions: "acks may stop while any fault is active; however, a cluster must serve every producer in the long outage of an episode, and a target that promises availability must keep acking whenever only a minority of its brokers is killed, stopped, paused or otherwise down",
			Headline:   "Producers got no acknowledgements although the target should have been available",
		},
		causes: []Cause{
			{ProducerProgress, causeNoAckInQuietWindow, "c8b7cbb8", nil, "send not acked within the recovery bound while no fault was active"},
			{ProducerProgress, causeNoAckWhileAvailable, "93484049", []string{"9cb93dab"}, "sends not acked in time although the target should have been available"},
		},
		counters: []Counter{
			{ProducerProgress, "quiet-windows", "quiet windows after a fault", "quiet window after a fault"},
			{ProducerProgress, "windows-with-sends", "producer recoveries checked", "producer recovery checked"},
		},
	}
}

// producerProgress checks that every producer gets acks once faults have stopped.
//
// In each quiet (fault-free) window, every message must be acked within the recovery bound
// after its first try in the window. A send pending at the window's start must get a
// response within the bound. A message is not checked if its deadline is after the window,
// or if the producer gave up while the target was still allowed to recover. Even then, a
// producer that keeps sending must get some ack within the bound. A window counts as coverage
// only for a producer that got an ack in it, and only if it was long enough; see tooShort.
//
// The bound also applies outside quiet (fault-free) windows, while no fault is active or
// only a minority of the brokers is down. Producers that keep trying must then get an ack
// within the bound after the first failed send.
type producerProgress struct {
	run *run
	findings
	each []windowSends // State of each producer, by producer index.

	availableSince int64 // Time since which the target must be available; 0 if it need not be.
	tried          int64 // Number of consecutive unacked sends since availableSince.
	first          int64 // Time when the first unacked send ended. The outage counts from here, not from the start of that send.
}

// fewSends is the number of consecutive unacked sends tolerated before the target can count
// as unavailable.
const fewSends = 3

// windowSends holds one producer's progress in the current fault-free window, and its total
// over all such windows.
type windowSends struct {
	awaited    []uint64 // Sequence numbers of the messages that await an ack, in send order.
	open       bool     // The current window is being checked for this producer.
	pace       pace
	overdue    bool  // A message missed its deadline in the current window.
	lastFailed int64 // Time when a send last ended without an ack.
	counts     int64 // Number of fault-free windows that count as coverage.
}

func (p *producerProgress) opened() {
	for i, producer := range p.run.producers {
		w := &p.each[i]
		*w = windowSends{open: true, awaited: w.awaited[:0], counts: w.counts}
		for _, counter := range producer.pendingSends() {
			m := producer.open[counter]
			m.awaitedSince, m.anyResponseSuffices = p.run.now, true
			w.awaited = append(w.awaited, counter)
			w.pace.wait(p.run.now)
		}
	}
}

// attempted records that a send of m started.
func (p *producerProgress) attempted(m *message) {
	w := &p.each[m.producer.index]
	if !p.run.quiet.open || !w.open {
		return
	}
	w.pace.wait(p.run.now)
	if p.run.quiet.contains(m.awaitedSince) && !m.anyResponseSuffices {
		return
	}
	for len(w.awaited) > 0 && !p.awaitsAck(m.producer, w.awaited[0]) {
		w.awaited = w.awaited[1:]
	}
	m.awaitedSince, m.anyResponseSuffices = p.run.now, false
	w.awaited = append(w.awaited, m.counter)
}

func (p *producerProgress) awaitsAck(producer *producer, counter uint64) bool {
	m := producer.open[counter]
	return m != nil && p.run.quiet.contains(m.awaitedSince)
}

// failed records that a send of m ended without an ack, and reports a violation if the
// outage has lasted too long.
func (p *producerProgress) failed(m *message) {
	p.each[m.producer.index].lastFailed = p.run.now
	if sent := m.tries[len(m.tries)-1].at; p.run.onBrokers.since(m.producer.newest, sent, anyDisruption)|m.producer.since(sent, anyDisruption) != 0 {
		return // The producer or its broker was disrupted; other brokers may be working.
	}
	if p.tried++; p.tried == 1 {
		p.first = p.run.now
	}
	if d := p.run.ackBy(p.first); p.availableSince > 0 && p.tried > fewSends && p.run.passed(d, p.run.now) {
		p.run.metAt(&p.findings, d, p.run.now, always(Violation{
			ID: m.String(), T: p.run.now,
			Code: causeNoAckWhileAvailable,
			Detail: fmt.Sprintf("faults had affected at most a minority of the brokers since %s, but none of the %d sends that ended from %s to %s was acked",
				p.run.at(p.availableSince), p.tried, p.run.at(p.first), p.run.at(p.run.now)),
		}))
		p.availableSince = 0
	}
}

// answered checks that a send of m got its outcome in time.
func (p *producerProgress) answered(m *message, how outcome) {
	if how == acked {
		p.tried = 0
		if p.availableSince == 0 && p.run.faults.active == 0 {
			p.faultsCleared() // The target acks and no fault is active.
		}
	} else {
		p.failed(m)
	}
	if !p.run.quiet.contains(m.awaitedSince) || how != acked && !m.anyResponseSuffices {
		return
	}
	w := &p.each[m.producer.index]
	if d := p.run.ackBy(m.awaitedSince); p.run.now > d.plain() {
		w.overdue = w.overdue || p.run.passed(d, p.run.now)
		p.run.metAt(&p.findings, d, p.run.now, p.unacked(m))
	}
	if m.awaitedSince = 0; how == acked {
		w.pace.step(p.run.now)
	}
}

// gaveUp records that the producer will not retry m. The message then need not be acked if
// the target was still allowed to recover, or the machine held it up, unless its extended
// deadline has passed.
func (p *producerProgress) gaveUp(m *message) {
	if !p.run.quiet.contains(m.awaitedSince) || p.run.passed(p.run.ackBy(m.awaitedSince), p.run.now-starvationLag) {
		return
	}
	if !p.run.passed(p.run.ackBy(p.run.quiet.start), p.run.now+1) || p.run.slowSince(m.awaitedSince) != 0 {
		m.awaitedSince = 0
	}
}

// close checks the current window for one producer, and ends it. The cause is what cut it
// short, if anything did.
func (p *producerProgress) close(by *producer, cut excuseCause) {
	w := &p.each[by.index]
	if !w.open {
		return
	}
	for _, counter := range w.awaited {
		if !p.awaitsAck(by, counter) {
			continue
		}
		m := by.open[counter]
		if d := p.run.ackBy(m.awaitedSince); d.plain() <= p.run.now {
			w.overdue = w.overdue || p.run.passed(d, p.run.now+1)
			p.run.unmet(&p.findings, d, p.unacked(m), p.run.doubtIfSlowMachine)
		}
		m.awaitedSince = 0
	}
	p.checkSomeAck(by, w)
	switch w.open = false; {
	case p.run.faults.effective == 0 || w.pace == pace{}:
	case w.overdue:
		w.counts++
	case !p.excuse(cmp.Or(cut, p.run.tooShort(p.run.ackBy(p.run.quiet.start), w.pace), windowEnded.when(w.pace.steps == 0))):
		w.counts++
	}
}

// checkSomeAck checks a producer that got no ack in the whole window, although no single
// message missed its deadline, because the producer gave up on each in time.
func (p *producerProgress) checkSomeAck(by *producer, w *windowSends) {
	d := p.run.ackBy(w.pace.waitingSince)
	if w.overdue || w.pace.steps > 0 || d.from == 0 || d.plain() > p.run.now {
		return
	}
	start, end, lastFailed := p.run.quiet.start, p.run.now, w.lastFailed
	if by.openTries > 0 {
		lastFailed = end
	}
	if lastFailed < d.plain() {
		return // The producer stopped sending.
	}
	w.overdue = p.run.passed(d, lastFailed+1)
	p.run.judgeLater(&p.findings, starvationLag, func(f *findings) {
		p.run.judgeUnmet(f, d, lastFailed, func(due int64) Violation {
			return Violation{T: due, Code: causeNoAckInQuietWindow, Detail: fmt.Sprintf("%s kept sending from %s, in the quiet window from %s to %s, and had to get an ack by %s, but got none",
				by.name, p.run.at(d.from), p.run.at(start), p.run.at(end), p.run.at(due))}
		}, p.run.addDoubt)
	})
}

// unacked returns the description of a missed deadline for the ack of m.
func (p *producerProgress) unacked(m *message) func(due int64) Violation {
	id, since, start := m.messageID, m.awaitedSince, p.run.quiet.start
	return func(due int64) Violation {
		return Violation{
			ID: id.String(), T: due,
			Code: causeNoAckInQuietWindow,
			Detail: fmt.Sprintf("%s was sent or still pending at %s, in the quiet window that began at %s, but was not acked by %s",
				id, p.run.at(since), p.run.at(start), p.run.at(due)),
		}
	}
}

// faultsCleared records that the last fault that can justify an outage has ended.
func (p *producerProgress) faultsCleared() {
	if p.run.cfg.Recovery > 0 {
		p.availableSince, p.tried = p.run.now, 0
	}
}

func (p *producerProgress) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), bounds: p.run.progressBounds(), exposure: counts{"quiet-windows": p.run.quiet.completed}}
	var total int64
	for i, producer := range p.run.producers {
		total += p.each[i].counts
		if p.run.quiet.completed > 0 && p.each[i].counts == 0 {
			j.missing = append(j.missing, producer.name+" got no ack in any quiet window that was long enough for the recovery bound to be checked")
		}
	}
	j.checked, j.exposure["windows-with-sends"] = total, total
	if p.run.quiet.completed == 0 {
		j.missing = append(j.missing, p.run.noWindow())
	}
	if len(p.run.producers) == 0 {
		j.missing = append(j.missing, "the plan has no producer")
	}
	return j
}
