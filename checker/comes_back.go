package checker

import (
	"fmt"
	"strings"

	"pestle/history"
)

// comesBack: a broker works until it is made to end, and again once it is
// started.
//
// A crash is never excused. An orderly end, and a broker that does not get
// ready or join, is excused only by a disk that failed it or may have lost what
// it stored. One that was started again after a fault is ready within the
// recovery bound, unless something else is wrong with it meanwhile.
type comesBack struct {
	*run
	findings
	brokers []awaited // by number
	tells   bool      // the harness notes when a broker is ready
	ready   int64     // brokers that were, after a fault had ended them
}

// awaited is a broker that was started and is not known to be ready.
type awaited struct {
	name  string
	left  bool  // a fault ended it
	since int64 // when it was started again; 0: it was not
	stood int64 // standstill before that
}

// left notes that a broker ended.
func (p *comesBack) left(broker int, name string) {
	p.brokers = grown(p.brokers, broker)
	p.brokers[broker] = awaited{name: strings.Clone(name), left: true}
}

// started notes that a broker was started again, or that the fault is over which had
// ended it, a moment later; void says that it had never ended.
func (p *comesBack) started(broker int, void bool) {
	p.brokers = grown(p.brokers, broker)
	if b := &p.brokers[broker]; void {
		*b = awaited{}
	} else if b.left {
		b.since, b.stood = p.now, p.still.total
	}
}

// answers notes that a broker is ready.
func (p *comesBack) answers(broker int) {
	p.tells = true
	p.brokers = grown(p.brokers, broker)
	if p.brokers[broker].left {
		p.ready++
	}
	if p.overdue(broker) {
		p.tooLate(&p.findings, p.late(broker, "was ready only at "+p.at(p.now)))
	}
	p.brokers[broker] = awaited{}
}

// misses reports that a broker has ended and is not ready again.
func (p *comesBack) misses(broker int) bool {
	return broker < len(p.brokers) && p.brokers[broker].left
}

// away reports that half of the brokers or more have ended and are not ready again.
func (p *comesBack) away() bool {
	away := 0
	for _, b := range p.brokers {
		if b.left {
			away++
		}
	}
	return away > 0 && 2*away >= len(p.run.brokers)
}

// due is when a broker has to be ready. One of a target that is not available without it
// may wait for the others, too: its bound begins when nothing is wrong with any.
func (p *comesBack) due(broker int) (at int64, excused bool) {
	b := p.brokers[broker]
	from, of := b.since, broker
	if !p.cfg.Available {
		from, of = max(from, p.troubles.over()), anyBroker
	}
	return from + p.recovery() + p.still.total - b.stood, p.troubles.since(of, from+1, anything) || p.troubles.since(broker, p.origin, harmed)
}

// overdue reports that a broker had to be ready before now, and was not.
func (p *comesBack) overdue(broker int) bool {
	due, excused := p.due(broker)
	return p.tells && p.cfg.Recovery > 0 && p.brokers[broker].since > 0 && p.now > due && !excused
}

func (p *comesBack) late(broker int, what string) Violation {
	b := p.brokers[broker]
	due, _ := p.due(broker)
	return Violation{
		T:      due,
		Code:   causeBrokerNotReady,
		Detail: fmt.Sprintf("%s was started again at %s, had to be ready by %s, and %s", b.name, p.at(b.since), p.at(due), what),
	}
}

// failed judges a note that a broker ended or stayed away without having been
// asked to.
func (p *comesBack) failed(broker int, e *history.Event) {
	code, excuse, since := causeBrokerExited, badDisk, e.T-failoverLag
	switch {
	case e.What == history.NoteCrashed:
		code, excuse = causeBrokerCrashed, 0
	case p.troubles.since(broker, p.origin, harmed):
		return
	case e.What == history.NoteAbsent:
		code, excuse = causeBrokerAbsent, anything&^(gone|lost)
	}
	if p.troubles.since(broker, since, excuse) {
		return
	}
	v := Violation{
		T: e.T, Code: code,
		Detail: fmt.Sprintf("%s %s at %s, and nothing that had befallen it permits that: %s", e.Target, e.What, p.at(e.T), e.Text),
	}
	if e.What == history.NoteAbsent {
		p.tooLate(&p.findings, v)
	} else {
		p.add(v)
	}
}

func (p *comesBack) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"brokers-recovered": p.ready}}
	for broker := range p.brokers {
		if p.overdue(broker) {
			p.tooLate(&j.findings, p.late(broker, "was not ready by "+p.at(p.now)))
		}
	}
	if p.ready == 0 {
		j.missing = append(j.missing, "no broker was ended by a fault and seen ready again")
	}
	return j
}
