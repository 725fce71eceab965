package checker

import (
	"fmt"

	"pestle/history"
)

// flowControl: no more is in flight to a consumer than its RDY allows.
//
// Only the client sees what is in flight to it, so the evidence is its own: it
// counts, at every delivery, those of the same connection that it has not
// answered and whose lease cannot have run out. The server, which learns of an answer later than it is
// given, can only count more. Each connection has the whole RDY: of a cluster
// only the broker that leads the partition delivers. A count above the RDY in force is an overrun
// note. Clients that do not count give no exposure.
//
// A client cannot know when a lower RDY has arrived. While nothing is wrong it is
// in force a second later.
type flowControl struct {
	*run
	findings
	pending  doubts
	overruns []overrun
	lowered  int64 // deliveries judged by an RDY that had changed
	counted  int64
	full     int64 // deliveries that filled the window
}

// credit is what a consumer takes at a time since it last changed its mind.
type credit struct {
	known        bool
	count, since int64
}

func (p *flowControl) consumed(by *consumer, e *history.Event) {
	if e.Held == 0 {
		return
	}
	p.counted++
	if by.ready > 0 && int64(e.Held) >= by.ready {
		p.full++
	}
	c := by.credit
	if !c.known || e.T < c.since+noticeLag {
		return
	}
	broker := p.brokers.of(e.Target)
	p.lowered++
	if int64(e.Held) > c.count {
		p.pending.add(e.T+noticeLag, []way{{by, broker, c.since}}, anything&^resting, breach(e, causeRDYExceeded,
			"%s was sent to %s on %s/%s, received at %s as one of %d without an answer, although its RDY had been %d since %s",
			e.ID, e.Src, e.Topic, e.Channel, p.at(e.T), e.Held, c.count, p.at(c.since)))
	}
}

// overrun is a delivery too many, unless the channel was emptied: then the server counts
// nothing of what its clients still work on.
type overrun struct {
	at     int64
	stream *stream
	breach Violation
}

func (p *flowControl) overrun(s *stream, by *consumer, e *history.Event) {
	allowed := "an unknown number"
	if by.ready > 0 {
		allowed = fmt.Sprint(by.ready)
	}
	p.overruns = append(p.overruns, overrun{e.T, s, breach(e, causeRDYExceeded,
		"%s was sent to %s on %s/%s, received at %s, although its RDY, %s, allowed no more: %s",
		e.ID, e.Src, e.Topic, e.Channel, p.at(e.T), allowed, e.Text)})
}

func (p *flowControl) judgeOverrun(x overrun, found *findings) {
	if x.stream.emptiedAt == 0 || x.stream.emptiedAt+p.lease() < x.at {
		found.add(x.breach)
	}
}

// passed judges the deliveries that no later cause can explain any more.
func (p *flowControl) passed() {
	p.pending.settle(p.run, &p.findings)
	for len(p.overruns) > 0 && p.now > p.overruns[0].at+noticeLag {
		p.judgeOverrun(p.overruns[0], &p.findings)
		p.overruns = p.overruns[1:]
	}
}

func (p *flowControl) judge() judgement {
	j := judgement{findings: p.clone()}
	p.pending.judge(p.run, &j.findings)
	for _, x := range p.overruns {
		p.judgeOverrun(x, &j.findings)
	}
	j.exposure = counts{
		"deliveries-counted":          p.counted,
		"deliveries-at-limit":         p.full,
		"deliveries-after-rdy-change": p.lowered,
	}
	switch {
	case p.counted == 0:
		j.missing = append(j.missing, "no client counted what was in flight to it")
	case p.full == 0 && len(p.cfg.Ready) > 0: // without a plan nobody knows how wide a window is
		j.missing = append(j.missing, "no consumer ever held as many deliveries as its RDY allows")
	}
	return j
}
