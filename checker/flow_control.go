package checker

import (
	"fmt"

	"pestle/history"
)

// FlowControl is the name (slug) of the property flow-control.
const FlowControl = "flow-control"

const causeRDYExceeded = "rdy-exceeded"

func declareFlowControl() declaration {
	return declaration{
		Entry: Entry{
			Slug: FlowControl, Class: Safety,
			Statement:  "a consumer never has more messages in flight than its RDY count allows",
			Needs:      "the clients must count their in-flight messages, and some delivery must reach the RDY limit",
			Exemptions: "excess deliveries are allowed if the consumer lowered its RDY count and a fault may have delayed that command, or if the channel was just emptied",
			Headline:   "A consumer was sent more messages at once than its RDY count allows",
		},
		causes: []Cause{
			{FlowControl, causeRDYExceeded, "280b61ee", nil, "more messages in flight to a consumer than its RDY count allows"},
		},
		counters: []Counter{
			{FlowControl, "deliveries-counted", "deliveries checked", "delivery checked"},
			{FlowControl, "deliveries-at-limit", "at the RDY limit", "at the RDY limit"},
			{FlowControl, "deliveries-after-rdy-change", "after a RDY change", "after a RDY change"},
		},
	}
}

// flowControl checks that a consumer never has more messages in flight than its RDY allows.
//
// At each delivery the client counts the unanswered messages on that connection whose
// leases cannot have expired. The server learns of responses later, so its count can only
// be higher. Each connection has the full RDY, as the protocol counts it per
// connection. The client records an overrun note when the count exceeds RDY. Clients that do
// not count provide no coverage.
//
// A client cannot know when a lowered RDY reaches the server. Without a disruption, the new
// value is assumed to apply after one second.
type flowControl struct {
	run *run
	findings
	lowered int64 // Number of deliveries checked against a changed RDY.
	counted int64
	full    int64 // Number of deliveries that reached the RDY limit.
}

// credit is a consumer's latest RDY count and the time when it was set.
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
	broker := p.run.brokers.of(e.Target)
	p.lowered++
	if int64(e.Held) > c.count {
		p.run.suspectOnPaths(&p.findings, noticeLag, newViolation(e, causeRDYExceeded,
			"%s was sent to %s on %s/%s and arrived at %s as one of %d in flight, although the consumer's RDY count had been %d since %s",
			e.ID, e.Src, e.Topic, e.Channel, p.run.at(e.T), e.Held, c.count, p.run.at(c.since)), anyDisruption&^resting, deliveryPath{by, broker, max(c.since, e.T-p.run.lease()-p.run.recovery()-failoverLag)})
	}
}

// overrun checks a delivery in excess of RDY. It is justified if the channel was just emptied,
// because the server then stops counting the messages that clients still hold.
func (p *flowControl) overrun(by *consumer, e *history.Event) {
	allowed := "unknown"
	if by.ready > 0 {
		allowed = fmt.Sprint(by.ready)
	}
	at := e.T
	p.run.suspect(&p.findings, noticeLag, newViolation(e, causeRDYExceeded,
		"%s was sent to %s on %s/%s and arrived at %s, in excess of the consumer's RDY count (%s): %s",
		e.ID, e.Src, e.Topic, e.Channel, p.run.at(e.T), allowed, e.Text), func() excuseCause { return by.links.any.since(at, channelEmptied) })
}

func (p *flowControl) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), bounds: Bounds{boundNoticeLag: noticeLag}}
	j.checked = p.counted - j.findings.excused.total()
	j.exposure = counts{
		"deliveries-counted":          p.counted,
		"deliveries-at-limit":         p.full,
		"deliveries-after-rdy-change": p.lowered,
	}
	switch {
	case p.counted == 0:
		j.missing = append(j.missing, "no consumer reported how many messages it had in flight")
	case p.full == 0 && len(p.run.cfg.Ready) > 0: // Without a plan, the RDY limits are unknown.
		j.missing = append(j.missing, "the RDY limit was never tested, because no consumer ever had as many messages in flight as its RDY count allows")
	}
	return j
}
