package checker

import (
	"strings"

	"pestle/history"
)

// Refusals is the name (slug) of the property refusals.
const Refusals = "refusals"

const (
	causeConnectionClosed = "connection-closed"
	causeIDRefused        = "id-refused"
	causeSendRefused      = "send-refused"
	causeSendUnanswered   = "send-unanswered"
)

func declareRefusals() declaration {
	return declaration{
		Entry: Entry{
			Slug: Refusals, Class: Safety,
			Statement:  "the target does not refuse or ignore a send, or close a connection, unless there is a fault, and does not refuse a message ID that it has not stored once no earlier try can be pending",
			Needs:      "the history must have at least one event",
			Exemptions: "errors are allowed for the length of the recovery bound after an admin operation, a flood of an episode, or a fault on any broker or the client, and while a restarted broker is within the deadline that comes-back gives it; a broker with damaged data may refuse until it shows that it is sound; the time for an answer starts when the producer's earlier sends are acked",
			Headline:   "A send was refused or not answered, or a connection was closed, without a cause",
		},
		causes: []Cause{
			{Refusals, causeConnectionClosed, "666cf4c5", nil, "connection closed without a fault to explain it"},
			{Refusals, causeIDRefused, "39ddbc43", nil, "message ID refused as in use, although it was neither stored nor pending"},
			{Refusals, causeSendRefused, "6112c71d", nil, "send refused without a fault to explain it"},
			{Refusals, causeSendUnanswered, "45abe5b3", nil, "send not answered, without a fault to explain it"},
		},
		counters: []Counter{
			{Refusals, "sends-refused", "sends refused", "send refused"},
			{Refusals, "sends-unanswered", "sends unanswered", "send unanswered"},
			{Refusals, "consumer-disconnects", "consumer disconnects", "consumer disconnect"},
		},
	}
}

// refusals checks that the target does not refuse a send or close a connection without a
// cause.
//
// A refusal is any response with an error code, whether or not it rules out that the
// message was stored. Valid causes are a broker disruption or an admin operation that ended
// at most the recovery bound before the send started. A disruption of another client is not
// a cause. A broker with damaged data may refuse until it shows that it is sound.
//
// The cause of a closed connection may be recorded up to noticeLag after the close. The
// target may disconnect a producer that sent an invalid publish. A broker in a cluster may
// disconnect a consumer that it has delivered to, because leadership can move without a
// fault. Closed connections and unanswered sends are checked only in simulated time,
// because heartbeats are late on a busy machine.
type refusals struct {
	run *run
	findings
	recoveries  *comesBack
	loss        *noDataLoss
	ids         refusedIDs
	obligations int64 // Number of outcomes of sends, and of closed connections that were judged.
	refused     int64
	ended       int64 // Number of consumer connections that closed.
	unanswered  int64
	flood       *excuse // The flood of the episode in progress.
	stopping    bool    // The run is shutting its clients down.
}

// note handles the notes that begin and end a flood.
func (p *refusals) note(e *history.Event) {
	switch e.What {
	case history.NoteFlood:
		p.flood = p.run.onWorkload.open(flooded, e.T)
	case history.NoteSettling, history.NoteEpisodeEnded:
		p.flood.end(e.T)
	}
}

// responseTimeout is how long a target may take to respond to a send, in nanoseconds.
const responseTimeout = 900_000_000

// answered checks a send that started at time sent and ended without an ack.
func (p *refusals) answered(by *producer, sent int64, e *history.Event) {
	switch {
	case e.HasErrorCode():
		p.refused++
		p.checkProducerError(by, sent, 0, newViolation(e, causeSendRefused,
			"%s was refused at %s (%.200s), although no broker had had a fault since %s", e.ID, p.run.at(e.T), e.Text, p.run.at(sent-p.run.cfg.Recovery)))
	case p.run.cfg.Exact && e.Ev == history.Unknown && e.T-sent >= responseTimeout:
		p.unanswered++
		// Responses come in order, so a send waits for earlier ones, which may be large.
		if p.excuse(backlog.when(by.lastAck.sent < sent && e.T-by.lastAck.at < responseTimeout)) {
			return
		}
		p.checkProducerError(by, sent, damagedBroker, newViolation(e, causeSendUnanswered,
			"%s, sent at %s, still had no response at %s (%.200s), although there had been no recent fault", e.ID, p.run.at(sent), p.run.at(e.T), e.Text))
	}
}

// producerDisconnected handles the close of a producer's connection to a broker. An idle
// producer without heartbeats may notice the close long after its cause.
func (p *refusals) producerDisconnected(by *producer, broker int, e *history.Event) {
	if !p.run.cfg.Exact || p.stopping {
		return
	}
	p.obligations++
	worked := by.lastContactWith(broker)
	if !p.excuse(by.since(worked-p.run.cfg.Recovery, invalidPublish.when(strings.HasPrefix(e.Text, "E_"))) | p.run.onBrokers.since(broker, worked, damagedBroker)) {
		p.checkProducerError(by, worked, damagedBroker, newViolation(e, causeConnectionClosed,
			"%s lost its connection to %s at %s (%.200s), although neither had had a recent fault", e.Src, e.Target, p.run.at(e.T), e.Text))
	}
}

// checkProducerError checks an error of a request that started at time sent. Its excuse, such
// as an admin operation, may be recorded later. The causes in ofMajority count if they affect
// at least half of the brokers.
func (p *refusals) checkProducerError(by *producer, sent int64, ofMajority excuseCause, v Violation) {
	if p.run.cfg.Recovery <= 0 {
		return
	}
	since := sent - p.run.cfg.Recovery
	excused := func() excuseCause {
		return by.since(since, anyDisruption) | p.run.onBrokers.any.since(since, anyDisruption) | p.run.onWorkload.since(since, adminOperation|flooded) | p.run.onMajority(sent, ofMajority)
	}
	known := excused() | p.run.onWorkload.since(sent, slowStart) | p.recoveries.mayBeStarting(sent)
	for broker, connected := range by.brokers {
		known |= p.run.onBrokers.since(broker, sent, damagedBroker.when(connected))
	}
	if !p.excuse(known) {
		p.run.suspect(&p.findings, noticeLag, v, excused)
	}
}

// consumerDisconnected handles the close of a consumer's connection to a broker. Call it
// before the close is recorded as an excuse, because it must not excuse itself.
func (p *refusals) consumerDisconnected(by *consumer, broker int, e *history.Event) {
	p.ended++
	conn := by.connectionTo(broker)
	if !p.run.cfg.Exact || p.run.cfg.Recovery <= 0 || p.stopping || conn.openedAt == 0 || conn.hasDelivered && len(p.run.brokers) > 1 {
		return
	}
	p.obligations++
	if p.excuse(by.links.since(broker, e.T-p.run.cfg.Recovery, lost)) { // The link was reset, or the previous connection was lost recently.
		return
	}
	closed, since := e.T, e.T-p.run.cfg.Recovery-failoverLag
	p.run.suspect(&p.findings, noticeLag, newViolation(e, causeConnectionClosed,
		"%s lost its connection to %s at %s (%.200s), although neither had had a recent fault", e.Src, e.Target, p.run.at(e.T), e.Text), func() excuseCause {
		return by.since(since, anyDisruption) | by.links.since(broker, since, anyDisruption&^lost) | by.links.since(broker, closed, connectionReset) |
			p.run.onBrokers.any.since(since, anyDisruption) | p.run.onWorkload.since(since, adminOperation|flooded)
	})
}

// result leaves out the errors of the last noticeLag, because a run may end before their
// cause is recorded.
func (p *refusals) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.obligations - p.excused.total(), bounds: Bounds{boundRecovery: p.run.cfg.Recovery, boundNoticeLag: noticeLag},
		exposure: counts{"sends-refused": p.refused, "sends-unanswered": p.unanswered, "consumer-disconnects": p.ended}}
	if len(p.ids.suspects) > 0 && p.loss.couldShowLoss() {
		p.ids.addUnstored(&j.findings)
	}
	if p.run.now == 0 {
		j.missing = append(j.missing, emptyHistory)
	}
	return j
}
