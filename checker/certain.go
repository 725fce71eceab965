package checker

import (
	"slices"

	"pestle/history"
)

// This file answers what a harness asks while its run is in progress: which violations are certain,
// and whether waiting could still show anything. No answer changes the verdict.

// Certain returns the properties that are violated whatever follows, in catalog order. Each has only
// its Slug and its first violation. Unlike Verdict, it leaves out what a later event may still excuse.
// The exception is a stranded message, which violates no-data-loss in place of drain if it proves to be lost.
func (c *Checker) Certain() (list []Property) {
	for _, p := range []struct {
		slug  string
		found []Violation
	}{
		{NoDataCorruption, c.corruption.list},
		{NoPhantomMessages, c.phantoms.list},
		{MessageOrdering, c.ordering.list},
		{NoDataLoss, c.loss.list},
		{ProducerProgress, c.producing.list},
		{ConsumerProgress, c.consuming.list},
		{DeliveryGuarantee, c.guarantee.list},
		{AckFinality, c.finality.list},
		{Drain, append(c.drain.stranded.first(), c.drain.list...)},
		{FlowControl, c.flow.list},
		{NotEarly, c.notEarly.list},
		{PositionConsistency, c.positions.list},
		{AckPositionOrder, c.ackOrder.list},
		{PollMonotonic, c.polling.list},
		{CommitMonotonic, c.committing.list},
		{ExclusiveDelivery, c.exclusive.list},
		{WrongDestination, c.destination.list},
		{Punctual, c.punctual.list},
		{AttemptsTruthful, c.attempts.list},
		{Administration, c.admin.list},
		{Refusals, c.refusals.list},
		{BoundedMemory, c.memory.list},
		{BoundedStorage, c.storage.list},
		{ComesBack, c.recoveries.certain()},
		{Invariants, c.invariants.list},
		{OrderByKey, c.keys.rule.list},
		{AdminCalls, c.calls.list},
		{LastValue, c.values.list},
		{ConfirmedFinish, c.confirmed.list},
		{TransactionIsolation, c.isolation.list},
		{EachTopic, c.topics.list},
	} {
		if len(p.found) > 0 && c.isPromised(p.slug) {
			list = append(list, Property{Slug: p.slug, Violations: []Violation{p.found[0]}})
		}
	}
	return list
}

func (c *Checker) isPromised(slug string) bool {
	_, unpromised := c.cfg.Unpromised[slug]
	return !unpromised && (slug != MessageOrdering || c.cfg.Order != OrderNone)
}

// certain returns the violations so far, or else a deadline that a starting broker has missed.
func (p *comesBack) certain() []Violation {
	for _, b := range p.brokers {
		if b.overdue != nil && p.total == 0 {
			return []Violation{b.overdue("was still not ready at " + p.run.at(p.run.now))}
		}
	}
	return p.list
}

// watchService records when the brokers last served, or had a fault that kept them from it.
func (c *Checker) watchService(e *history.Event) {
	underFault := c.run.faults.active > c.run.faults.onClients
	if underFault || e.Ev == history.Ack || e.Ev == history.Consume {
		c.owedSince = e.T
	}
}

// Down reports whether the events so far prove that the brokers have not come back. A violation says
// so, and they have served no client for their whole bound, with any extension for a busy machine.
// They may still come back late.
func (c *Checker) Down() bool {
	if !c.chaos || c.cfg.Recovery == 0 {
		return false
	}
	d := deadline{from: c.owedSince, allowed: c.cfg.Recovery, slack: c.recoveries.allowance(), on: &c.run.onBrokers.any, ignores: slowStart}
	isNeeded := c.recoveries.halfDown() || c.producing.sendsAfter(d.plain())
	return isNeeded && c.run.provesMiss(d, c.run.now-starvationLag) && c.hasMissedRecovery()
}

// hasMissedRecovery reports whether a violation of a broker's or a producer's recovery is certain.
func (c *Checker) hasMissedRecovery() bool {
	ofBroker := len(c.recoveries.certain()) > 0
	ofProducer := c.producing.total > 0 || c.producing.isOverdueInWindow()
	return ofBroker && c.isPromised(ComesBack) || ofProducer && c.isPromised(ProducerProgress)
}

// sendsAfter reports whether a producer has waited in vain for an ack after time t.
func (p *producerProgress) sendsAfter(t int64) bool {
	return slices.ContainsFunc(p.run.producers, func(by *producer) bool { return by.openTries > 0 || p.each[by.index].lastFailed > t })
}

// isOverdueInWindow reports whether a producer has missed a deadline that the end of the open quiet
// window will report.
func (p *producerProgress) isOverdueInWindow() bool {
	return p.run.quiet.open && slices.ContainsFunc(p.each, func(w windowSends) bool {
		isWaiting := w.open && w.pace.waitingSince > 0
		return isWaiting && p.run.provesMiss(p.run.ackBy(w.pace.waitingSince), p.run.now-starvationLag)
	})
}

// BacklogNotAwaited is the text of a history.NoteBacklog for a channel whose drain the harness has ended
// before its bound. Such a drain proves nothing by its end. Stored runs have this text, so it never changes.
const BacklogNotAwaited = "its backlog was not awaited, because the topic had lost messages"

// WouldMiss reports whether a read of a topic to its end, with these IDs, proves the loss of a message.
// The read must have begun after the last ack.
func (c *Checker) WouldMiss(topic string, read map[string]bool) (misses bool) {
	t := c.run.topicByName[topic]
	if t == nil || !c.isPromised(NoDataLoss) {
		return false
	}
	check := func(id messageID, sent int64) {
		misses = misses || !read[id.String()] && !c.run.mayHaveExpired(t, sent, c.run.now)
	}
	c.loss.eachFinishedAndUnread(t, check)
	isOwed := func(a arrival) bool { return a.expected() && !c.run.mayLackFinish(&a) }
	for m := c.run.waiting.first; m != nil; m = m.next {
		if m.topic == t && m.ackedAt < c.drain.began && slices.ContainsFunc(m.arrivals, isOwed) {
			check(m.messageID, m.firstAttempt())
		}
	}
	return misses
}
