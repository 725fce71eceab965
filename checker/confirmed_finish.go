package checker

import (
	"pestle/history"
	"pestle/internal/runnote"
)

// ConfirmedFinish is the name (slug) of the property confirmed-finish.
const ConfirmedFinish = "confirmed-finish"

const causeRedeliveredAfterConfirmation = "redelivered-after-confirmation"

func declareConfirmedFinish() declaration {
	return declaration{
		Entry: Entry{
			Slug: ConfirmedFinish, Class: Safety,
			Statement:  "once the target has confirmed a finish as durable, no later request for messages returns that message on the channel",
			Needs:      "the target must confirm a finish, and a fault must take effect afterwards",
			Exemptions: "damage to the delivering broker's data; in a cluster, also a network fault or pause that cut that broker off from about the confirmation until the request, because a former leader may still deliver",
			Headline:   "Message {id} was delivered again after the broker had confirmed its acknowledgement",
		},
		causes: []Cause{
			{ConfirmedFinish, causeRedeliveredAfterConfirmation, "b924e83b", nil, "message redelivered after the target had confirmed its finish"},
		},
		counters: []Counter{
			{ConfirmedFinish, "finishes-confirmed", "finishes confirmed", "finish confirmed"},
		},
	}
}

// keptConfirmations is the least number of recent confirmations that the checker remembers.
const keptConfirmations = 1 << 16

// confirmedFinish checks systems that answer a consumer's acknowledgement. Unlike ackFinality, it
// need not infer that a finish is durable, so it covers the last moment before a crash.
//
// A copy may be in transit when the finish is confirmed. A redelivery therefore counts only if
// the consumer asked for it after the confirmation.
type confirmedFinish struct {
	run *run
	findings
	recent, older map[finishedCopy]int64 // Times of the confirmations.
	confirmed     int64
	firstAt       int64
}

// finishedCopy is one stored copy of a message on one channel.
type finishedCopy struct {
	stream       int32
	id, position uint64
}

func copyIn(s *stream, e *history.Event) finishedCopy {
	return finishedCopy{s.index, fingerprint(e.ID), fingerprint(e.Pos)}
}

func (p *confirmedFinish) recordConfirmation(s *stream, e *history.Event) {
	if p.recent == nil || len(p.recent) == keptConfirmations {
		p.recent, p.older = map[finishedCopy]int64{}, p.recent
	}
	if p.confirmed++; p.confirmed == 1 {
		p.firstAt = e.T
	}
	p.recent[copyIn(s, e)] = e.T
}

func (p *confirmedFinish) consumed(s *stream, e *history.Event) {
	sinceAsked := runnote.SinceAsked(e)
	if sinceAsked == 0 {
		return // The time of the request is unknown.
	}
	key, asked := copyIn(s, e), e.T-sinceAsked
	at := max(p.recent[key], p.older[key])
	if at == 0 || at >= asked {
		return
	}
	broker := p.run.brokers.of(e.Target) // Any broker, if the client cannot tell.
	p.addUnless(p.formerLeader(broker, at, asked)|p.run.onBrokers.since(broker, at, dataDamaged), newViolation(e, causeRedeliveredAfterConfirmation,
		"the finish of %s on %s (position %.80q) was confirmed at %s, but a request that %s made at %s returned the message again",
		e.ID, s, e.Pos, p.run.at(at), e.Src, p.run.at(asked)))
}

// formerLeader returns the faults because of which a broker may not have known of a confirmation
// when it was asked for messages. A broker that was undisturbed for longer than a failover takes
// has learned of it.
func (p *confirmedFinish) formerLeader(broker int, confirmed, asked int64) (by excuseCause) {
	for b := 1; b <= len(p.run.brokers) && p.run.clusterSize() > 1; b++ {
		learned, _ := p.run.unexcusedUntil(confirmed, failoverLag+noticeLag, anyDisruption|cpuStarved, p.run.onBrokers.of(anyBroker), p.run.onBrokers.of(b))
		by |= p.run.onBrokers.since(b, asked-failoverLag, networkFault|processStalled).when(maybeSameBroker(broker, b) && asked <= learned)
	}
	return by
}

func (p *confirmedFinish) result() rawResult {
	j := rawResult{findings: p.clone(), checked: max(0, p.confirmed-p.excused.total()), exposure: counts{"finishes-confirmed": p.confirmed}}
	if p.confirmed == 0 {
		p.run.markUncheckable(&j, "the target confirmed no finish as durable")
	} else if p.run.faults.lastEffective < p.firstAt {
		j.missing = []string{"no fault took effect after a confirmed finish"}
	}
	return j
}
