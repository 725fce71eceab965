package checker

import (
	"fmt"
	"slices"

	"pestle/hazards"
	"pestle/history"
	"pestle/history/failover"
)

// survival checks that a cluster serves every producer and every channel without one broker. It judges an
// outage that a history.NoteFailover announces, and follows the others only as evidence of a hazard. Its
// violations belong to the progress properties.
type survival struct {
	run       *run
	producing *producerProgress
	consuming *consumerProgress

	watch  *failover.Watch // nil while there is nothing to find out
	down   *fault          // The latest fault that has ended a broker, while it lasts.
	began  int64
	bound  int64 // 0 if the outage is not judged.
	result hazards.Failover
}

// faultBegan handles a fault on a broker, or between two. A further one ends the judgement of an outage.
func (p *survival) faultBegan(f *fault) {
	p.bound = 0
	if !f.spec.Ends || p.run.nodes() < 2 {
		return
	}
	p.down = f
	if f.spec.Graceful { // The broker may serve while it stops.
		p.follow(p.run.now + p.run.cfg.Recovery/2)
		return
	}
	p.follow(p.run.now)
}

func (p *survival) follow(from int64) {
	var channels []string
	for _, s := range p.run.streams {
		channels = append(channels, s.channel)
	}
	p.watch, p.began, p.result = failover.New(from, p.run.cfg.Producers, channels), from, hazards.Failover{}
}

// observe handles any event, after the rest of the checker.
func (p *survival) observe(e *history.Event) {
	if e.What == history.NoteFailover && p.down != nil {
		p.follow(e.T)
		p.bound, p.result.Awaited = e.Failover().Within, true
	}
	if p.watch == nil {
		return
	}
	p.watch.Observe(e)
	switch {
	case p.watch.ServesProducers() && !slices.ContainsFunc(p.run.streams, p.lacksService):
		p.watch, p.result.Served = nil, true
	case p.bound > 0 && p.run.now > p.began+p.bound:
		p.judge(false)
	}
}

// faultEnded handles the end of a fault, before the observers of the hazards do.
func (p *survival) faultEnded(f *fault) {
	if f != p.down {
		return
	}
	if p.watch != nil && p.bound > 0 && !f.noEffect {
		p.judge(true)
	}
	p.watch, p.down, p.bound = nil, nil, 0
}

// lacksService reports whether a channel has consumers, and has not been served. One whose consumers are
// about to return from a kill counts only in an outage that waits for them.
func (p *survival) lacksService(s *stream) bool {
	isAway := !p.result.Awaited && slices.ContainsFunc(s.consumers, func(by *consumer) bool { return by.active(anyDisruption) != 0 })
	isRead := !s.absent && !s.paused && !s.gone && !s.ephemeral && !isAway
	return isRead && !p.watch.ServesChannel(s.channel)
}

// judge reports the clients that have missed their deadline. A channel owes nothing until the producers are served.
func (p *survival) judge(ends bool) {
	if !p.watch.ServesProducers() {
		p.judgeProducers(ends)
	} else {
		p.judgeChannels(ends)
	}
	if p.result.Failed {
		p.watch = nil
	}
}

func (p *survival) judgeProducers(ends bool) {
	late := p.began + p.bound/2
	for _, by := range p.run.producers {
		waitsInVain := p.producing.each[by.index].lastFailed > late || by.openTries > 0 && by.lastAck.at < late
		if p.watch.ServesProducer(by.name) || !waitsInVain || by.since(p.began, gone|stalled|networkDown) != 0 {
			continue
		}
		what := "got no ack"
		if by.lastAck.at > late {
			what = "got acks for only some of its messages"
		}
		// Any stall may be that of a replica which the majority needs now.
		p.check(&p.producing.findings, p.deadline(p.began, &p.run.stalls.ofAny), ends, Violation{Code: causeNoAckWhileAvailable, Detail: by.name + " " + what})
	}
}

func (p *survival) judgeChannels(ends bool) {
	for _, s := range p.run.streams {
		if !p.lacksService(s) {
			continue
		}
		what := " delivered nothing"
		if s.lastDeliveredAt > p.began+p.bound/2 {
			what = " delivered only some of the new messages"
		}
		v := Violation{Channel: s.channel, Code: causeNoDeliveryWhileAvailable, Detail: s.String() + what}
		p.check(&p.consuming.findings, p.deadline(p.watch.WaitsSince(s.channel, p.bound), &p.run.stalls.ofDeliveries), ends, v)
	}
}

func (p *survival) deadline(from int64, stalls *scope) deadline {
	return deadline{from: from, allowed: p.bound, on: &p.run.onBrokers.any, stalls: stalls, ignores: slowStart}
}

// check adds a violation once its extended deadline has passed. If the outage ends before that, a missed
// plain deadline rules out a pass.
func (p *survival) check(f *findings, d deadline, ends bool, v Violation) {
	if p.run.now <= d.plain() {
		return
	}
	due, by := p.run.due(d)
	isCertain := p.run.now > due+starvationLag || p.run.now > due && (p.run.cfg.Exact || ends)
	if !isCertain && !ends {
		return
	}
	v.T = min(due, p.run.now)
	v.Detail = fmt.Sprintf("%s by %s, although only %s was down, since %s; the bound without one broker is %s",
		v.Detail, p.run.at(v.T), p.down.target, p.run.at(p.down.began), duration(p.bound))
	if !isCertain {
		p.run.excuseWithDoubt(f, v, by)
		return
	}
	if p.run.lackedCPU(d, max(due, p.run.now-starvationLag)) {
		p.run.doubtForCPU(f, v)
		return
	}
	f.add(v)
	p.result.Failed = true
}

// Unserved reports whether the outage in progress has outlasted a client's deadline. A harness can then end it.
func (c *Checker) Unserved() bool { return c.survival.down != nil && c.survival.result.Failed }

// IsAboutFailover reports whether a cause is that of a client that was not served while a minority of the
// brokers was down.
func IsAboutFailover(code string) bool {
	return code == causeNoAckWhileAvailable || code == causeNoDeliveryWhileAvailable
}
