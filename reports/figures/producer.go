package figures

import (
	"slices"
	"strings"

	"pestle/history"
)

// This file follows one producer: its open messages, and its wait for the next acknowledgement.

// overdueAfter is the time after which a send without an answer is taken for the effect of an earlier
// fault, and not of one that begins now. It only decides which fault an outage is named after.
const overdueAfter = 100_000_000

// clocks are stopwatches that run only in some states of a producer. A length of time is the difference
// between two readings, so an event costs the same however many messages are open.
type clocks struct {
	leftOut  int64 // nobody can serve the producer
	servable int64 // somebody could
	starting int64 // the part of servable in which the brokers are not ready
	wait     int64 // the producer has an open message, or had one less than an interval ago
	counted  int64 // the part of wait that a policy judges
}

// message has been tried, and is neither acknowledged nor given up.
type message struct {
	firstAt, tryAt int64 // the starts of its first and its latest try
	try            int
	sending        bool
	heldBack       bool   // it backs off after a try that ended in left-out time
	hadChance      bool   // a try lay wholly in counted time, and failed
	metFault       bool   // see Meter.metFault
	faultsBefore   int    // number of the faults that had begun before its first try
	isMarker       bool   // it only marks the end of the run
	counted        int64  // its counted time until since
	since          clocks // the readings at its latest event
	postponedAt    int64  // when Pestle last began to keep back its retry
	postponed      int64  // the time for which it has done so
	schedule
}

// mark is the start of a wait, as far as one fault is concerned.
type mark struct {
	fault   *Fault
	at      clocks
	carried bool // the fault had begun before the latest acknowledgement
}

type producer struct {
	name     string
	interval int64
	service  service

	clocks
	now       int64 // the time of the readings
	idleUntil int64 // without an open message, the wait runs until then

	open      map[string]*message
	heldBack  int                 // number of the open messages that are
	postponed map[string]*message // the messages that are not open while Pestle keeps back their retry

	partitions lastServed[clocks]

	unserved    periods // when the clock counted stood still, unless the producer had nothing to send
	calmSince   int64   // see schedule; never until the first acknowledgement of its process
	pausedUntil int64   // the end of the latest fault that froze it; never while that lasts

	askedAt     int64 // the time from which it has wanted an acknowledgement, if asking
	asking      bool
	failed      bool // a try has failed since the latest acknowledgement
	recovered   bool // it has had an acknowledgement since a fault last began or ended
	marks       []mark
	suspect     *Fault // the fault that last began or ended, among those that concern it
	isBystander bool   // no fault has concerned it yet, so the suspect is the run's first
}

// advance runs the clocks until now. Call it before any change of the producer's state.
func (p *producer) advance(now int64) {
	passed := max(0, now-p.now)
	waited := passed
	if len(p.open) == 0 {
		waited = min(passed, max(0, p.idleUntil-p.now))
	}
	allBackOff := len(p.open) > 0 && p.heldBack == len(p.open)
	if passed > 0 && (p.service == impossible || p.service == possible && allBackOff) {
		p.unserved.add(period{p.now, now})
	}
	p.now = max(p.now, now)
	p.wait += waited
	switch p.service {
	case impossible:
		p.leftOut += passed
	case starting:
		p.servable += passed
		p.starting += passed
		p.counted += waited
	case possible:
		p.servable += passed
		if !allBackOff {
			p.counted += waited
		}
	}
}

// settle adds the time since a message's latest event to its counted time, and ends its backoff.
func (p *producer) settle(m *message) {
	if m.heldBack {
		m.counted += p.starting - m.since.starting
		m.heldBack = false
		p.heldBack--
	} else {
		m.counted += p.servable - m.since.servable
	}
	m.since = p.clocks
}

func (p *producer) beginTry(m *message, try int) {
	p.settle(m)
	m.try, m.tryAt, m.sending = try, p.now, true
	if !p.asking {
		p.asking, p.askedAt = true, p.now
	}
}

// failTry handles a try that was refused, or whose outcome is unknown.
func (p *producer) failTry(m *message, e *history.Event) {
	if !m.sending || e.Try != m.try || e.What == history.CauseNotWaitedFor {
		return
	}
	isLeftOut := p.service == impossible
	m.hadChance = m.hadChance || !isLeftOut && p.leftOut == m.since.leftOut
	p.settle(m)
	m.sending, p.failed = false, true
	if isLeftOut {
		m.heldBack = true
		p.heldBack++
	}
}

func (p *producer) close(id string, m *message) {
	p.settle(m)
	delete(p.open, id)
	p.idleUntil = p.now + p.interval
}

// postpone stops the clocks of a message.
func (p *producer) postpone(id string) {
	if m := p.open[id]; m != nil {
		p.close(id, m)
		m.postponedAt = p.now
		p.postponed[strings.Clone(id)] = m
	}
}

// find returns the open message with an ID, or nil. It ends the message's postponement.
func (p *producer) find(id string) *message {
	if m := p.postponed[id]; m != nil {
		delete(p.postponed, id)
		m.postponed += p.now - m.postponedAt
		m.since = p.clocks
		p.open[strings.Clone(id)] = m
	}
	return p.open[id]
}

// faultBegan starts to measure the outage of a fault.
func (p *producer) faultBegan(f *Fault) {
	if !p.isOverdue() {
		p.marks = slices.DeleteFunc(p.marks, func(m mark) bool { return m.carried })
	}
	p.marks = append(p.marks, mark{fault: f, at: p.clocks})
	p.suspect = f
}

// blame names the current wait after one fault.
func (p *producer) blame(f *Fault) {
	for i := range p.marks {
		p.marks[i].fault = f
	}
}

func (p *producer) isOverdue() bool { return p.failed || p.asking && p.now-p.askedAt > overdueAfter }

// outages calls visit with the current wait, once for each fault that it follows.
func (p *producer) outages(visit func(*Fault, Outage)) {
	for _, m := range p.marks {
		o := m.fault.outage()
		o.Producer, o.Wait, o.Counted = p.name, p.wait-m.at.wait, p.counted-m.at.counted
		// If the producer has kept its pace, the pause before its send was no outage.
		if asked := p.now - p.askedAt; !p.failed && asked <= p.interval {
			o.Wait, o.Counted = min(o.Wait, asked), min(o.Counted, asked)
		}
		visit(m.fault, o)
	}
}

// beginWait starts the wait for the next acknowledgement.
func (p *producer) beginWait() {
	p.asking, p.askedAt, p.failed = len(p.open) > 0, p.now, false
	p.marks = p.marks[:0]
	if p.suspect != nil {
		p.marks = append(p.marks, mark{fault: p.suspect, at: p.clocks, carried: true})
	}
}
