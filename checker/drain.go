package checker

import (
	"fmt"
	"slices"
)

// Drain is the name (slug) of the property drain.
const Drain = "drain"

const (
	causeBacklogNotDrained   = "backlog-not-drained"
	causeFinishedMessageKept = "finished-message-kept"
	causeMessageStuck        = "message-stuck"
)

func declareDrain() declaration {
	return declaration{
		Entry: Entry{
			Slug: Drain, Class: Liveness,
			Statement:  "after the producers stop, the backlog reaches zero before the drain phase ends, and a work queue then stores no message; after an episode, each channel delivers the acked messages within their lease and the recovery bound",
			Needs:      "a completed drain phase",
			Exemptions: "no fault justifies a violation; a work queue keeps a message that may have reached its limit of deliveries; the result is inconclusive if the consumers were busy throughout, the status queries were slow and every message was finished, or the machine held up the brokers for half of the phase; a target that cannot count its backlog must have every acked message finished",
			Headline:   "Messages were left in the backlog although there was time to deliver them all",
		},
		causes: []Cause{
			{Drain, causeBacklogNotDrained, "1840f358", nil, "backlog not empty at the end of the drain phase"},
			{Drain, causeFinishedMessageKept, "5b0a626f", nil, "a work queue still stores a message that every channel finished"},
			{Drain, causeMessageStuck, "94e7cd4a", nil, "a work queue stores a message that it does not deliver"},
			{Drain, CauseMessageStranded, "782e8502", nil, "acked message not delivered in time after an episode"},
		},
		counters: []Counter{
			{Drain, "channels-drained", "channels drained", "channel drained"},
			{Drain, "messages-at-delivery-limit", "messages kept after their last allowed delivery", "message kept after its last allowed delivery"},
		},
	}
}

// drain checks that the backlog reaches zero within the plan's bound after the producers
// stop.
//
// During the drain phase, the harness records each channel that the target's statistics
// show as empty after it consumed every producer's last message. A channel without that
// record when the verify phase starts still has a backlog or could not be queried. No fault
// is active, so either case is a violation, unless the target has no statistics at all; see
// drainWithoutCounts. The result is inconclusive instead if the machine held up the target for
// half of the drain, or the consumers were busy for most of it.
type drain struct {
	run *run
	findings
	stranded stranded
	loss     *noDataLoss

	began   int64 // Start time of the drain; 0 if it has not started.
	ended   int64
	emptied []bool   // Whether each channel was seen empty.
	left    []string // Latest description of each channel's backlog.
	work    []int64  // Total processing time of the messages that each channel finished in the drain.
	slow    *stream  // A channel that did not drain because its consumers were busy; nil if none.
	drained int64
	parked  int64 // Number of messages that a work queue keeps after their last allowed delivery.

	slowStatus bool // The target's statistics came too late to prove a backlog.
	cutShort   bool // The harness ended the drain before its bound; see BacklogNotAwaited.
}

func (p *drain) begin(now int64) {
	p.began, p.ended = now, 0
	clear(p.emptied)
	clear(p.work)
}

// worked adds the processing time of a finished message to the channel's total for the
// drain.
func (p *drain) worked(s *stream, came, finished int64) {
	if p.began > 0 && p.ended == 0 {
		p.work[s.index] += finished - max(came, p.began)
	}
}

// busy reports whether the consumers of s worked near capacity during the drain.
func (p *drain) busy(s *stream) bool { return s.busy(p.work[s.index], p.ended-p.began) }

// busyShare defines when consumers count as busy: on average, they use at least 1/busyShare
// of their RDY count.
const busyShare = 3

// busy reports whether the channel's consumers worked near capacity in an interval, given
// their total processing time. They must have used a third of their RDY count on average;
// the rest may be taken by timed-out messages. If RDY is unknown, they must have worked for
// 90% of the interval.
func (s *stream) busy(work, length int64) bool {
	held := int64(0)
	for _, by := range s.consumers {
		held += by.ready
	}
	if held == 0 {
		return length > 0 && 10*work >= 9*length
	}
	return busyShare*work >= held*length
}

// mayMissLastMessages reports whether a channel was deleted, or was recreated during the
// drain, and so may have missed the last messages.
func (p *drain) mayMissLastMessages(s *stream) bool {
	return s.gone || s.ephemeral && s.createdAt > p.began
}

func (p *drain) empty(s *stream) { p.emptied[s.index] = true }

// drainWithoutCounts runs at the end of the drain, for a target that never reported the size
// of a backlog, or did so too slowly. A channel that has finished every acked message, including the producers' last
// ones, is drained whatever the target would count. Messages that are not yet due may remain,
// but then only a count could show that they still exist.
func (c *Checker) drainWithoutCounts() {
	counted := slices.ContainsFunc(c.run.streams, func(s *stream) bool { return s.ending.reportedAt > 0 })
	if c.drain.began == 0 || c.drain.ended > 0 || counted && !c.drain.slowStatus {
		return
	}
	if c.drain.slowStatus {
		c.drain.doubt = "the target's status queries were too slow to show that it had drained and caught up; raise phases.drain, or use a less loaded machine"
	}
	for _, s := range c.run.streams {
		due, delayed := len(c.loss.unseenSentinels(s)) > 0, false
		for m := c.run.waiting.first; m != nil && !due; m = m.next {
			if m.topic == s.topic && m.arrivals[s.slot].expected() && !c.run.expired(m, s, c.run.now) {
				due, delayed = m.ackedLast+m.deferral <= c.run.now, true
			}
		}
		if !due {
			c.drain.empty(s)
		}
		if !due && !delayed {
			s.ending = drainEvidence{proven: true, reportedAt: c.run.now}
		}
	}
}

// end checks that every channel was seen empty. It runs when the drain phase ends.
func (p *drain) end(now int64) {
	if p.began == 0 || p.ended > 0 {
		return
	}
	p.ended = now
	for _, s := range p.run.streams {
		if p.emptied[s.index] || p.mayMissLastMessages(s) {
			p.drained++
			continue
		}
		if p.cutShort {
			continue
		}
		if p.excuse(busyConsumers.when(p.busy(s))) {
			p.slow = s
			continue
		}
		left := p.left[s.index]
		if left == "" {
			left = "the size of its backlog is unknown"
		}
		p.run.unmet(&p.findings, p.run.timeout(p.began, &p.run.onWorkload), always(Violation{
			Channel: s.channel, T: now,
			Code: causeBacklogNotDrained,
			Detail: fmt.Sprintf("%s did not deliver all its messages in the drain phase from %s to %s: %s",
				s, p.run.at(p.began), p.run.at(now), left),
		}), p.run.excuseWithDoubt)
	}
}

func (p *drain) result() rawResult {
	j := rawResult{findings: p.stranded.addTo(p.run.conclude(&p.findings), p.loss), exposure: counts{"channels-drained": p.drained}}
	if p.drained < int64(len(p.run.streams)) && !p.cutShort { // Otherwise the drain ended before its bound.
		j.bounds = Bounds{boundDrain: p.ended - p.began}
	}
	if p.parked > 0 {
		j.exposure["messages-at-delivery-limit"] = p.parked
	}
	j.checked = p.drained + j.findings.total
	switch {
	case len(p.run.streams) == 0:
		j.missing = append(j.missing, "the plan has no channel")
	case p.began == 0:
		j.missing = append(j.missing, "the run has no drain phase")
	case p.ended == 0:
		j.missing = append(j.missing, "the drain phase did not end")
	case p.cutShort:
		j.missing = append(j.missing, "the drain phase was ended early, because the topic had lost messages")
	case p.slow != nil:
		j.missing = append(j.missing, fmt.Sprintf("the consumers of %s were still busy with a backlog when the drain phase ended", p.slow))
	}
	return j
}
