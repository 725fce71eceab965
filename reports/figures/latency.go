package figures

import "pestle/history"

// This file records the latency of a message, and of those that its producer missed while it was late.
// Leaving them out would hide a stall, because a stall keeps the producer from sending.

// schedule is the place of a message in its producer's schedule.
type schedule struct {
	due       int64 // when it was to be sent
	missed    int64 // number of the messages that were due after it, and were never sent
	calmSince int64 // from when a due message is not held up by a fault or by the producer's start
	isExtra   bool  // Pestle made the producer exceed its rate
}

// scheduleOf returns the schedule of a first try.
func (p *producer) scheduleOf(e *history.Event) schedule {
	s := schedule{due: e.T, calmSince: p.calmSince, isExtra: e.What == history.AttemptExtra}
	if due := e.T - e.Late; e.Late > 0 && due >= p.pausedUntil {
		s.due = due
		if p.interval > 0 {
			s.missed = min(int64(e.Missed), e.Late/p.interval)
		}
	}
	return s
}

// recordMessage adds a message that has had its outcome. isJudged is false if all its tries fell into left-out time.
func (m *Meter) recordMessage(p *producer, sent *message, isAcked, isJudged bool) {
	if sent.isMarker {
		return
	}
	o := outcome{message: sent, by: p, waited: m.now - sent.firstAt - sent.postponed, isAcked: isAcked, isJudged: isJudged, metFault: m.metFault(sent)}
	if len(m.faults) > 0 {
		o.incident = m.scopes.current()
	}
	if o.metFault && p.calmSince != never {
		p.calmSince = m.now
	}
	if m.OnMessage != nil {
		whole, _ := o.latencyFrom(sent.due)
		m.OnMessage(sent.due, whole)
	}
	m.starvation.judge(period{sent.due, m.now}, func(isStarved bool) {
		for n := range sent.missed + 1 {
			m.recordLatency(&o, sent.due+n*p.interval, isStarved)
		}
	})
}

// outcome is a message that was acknowledged or given up.
type outcome struct {
	*message
	by       *producer
	incident *incident // nil before the first fault
	waited   int64     // the time since its first try

	isAcked, isJudged, metFault bool
}

// latencyFrom returns the whole and the counted latency of the message, or of a missed one that was due later.
func (o *outcome) latencyFrom(due int64) (whole, counted int64) {
	if !o.isAcked && due == o.due {
		return GivenUp, GivenUp
	}
	delay := period{due, o.firstAt}
	return delay.length() + o.waited, o.by.unserved.outside(delay) + o.counted
}

func (m *Meter) recordLatency(o *outcome, due int64, isStarved bool) {
	whole, counted := o.latencyFrom(due)
	isMissed := due != o.due
	m.all.add(whole, isMissed)
	isCalm := !o.metFault && due >= o.calmSince
	switch {
	case isCalm && !o.isExtra:
		m.scopes.calm.addLatency(whole, isMissed, isStarved)
		m.recordLoad(o, isMissed, isStarved)
	case !isCalm && o.isJudged && o.incident != nil:
		o.incident.addLatency(counted, isMissed, isStarved)
	}
}

func (m *Meter) recordLoad(o *outcome, isMissed, isStarved bool) {
	if !m.config.SetsRate || o.by.interval == 0 {
		return
	}
	m.load.Due++
	m.load.Time += o.by.interval / int64(len(m.config.Intervals))
	switch {
	case !isMissed:
		m.load.Sent++
		m.load.Waited += o.waited
	case isStarved:
		m.load.Starved++
	}
}

// metFault reports whether a message was open during a fault or before its producer and the brokers had
// recovered from one, or had a failed try soon after one.
func (m *Meter) metFault(sent *message) bool {
	failedSoonAfter := sent.hadChance && len(m.faults) > 0 && sent.firstAt < m.lastFault+m.config.Recovery
	return sent.metFault || len(m.faults) > sent.faultsBefore || failedSoonAfter
}
