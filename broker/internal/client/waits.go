package client

import (
	"maps"
	"slices"

	"pestle/broker/internal/waits"
	"pestle/broker/state"
	"pestle/broker/step"
)

// ReportWaits reports the commands of TCP clients that have no response yet. It leaves out requests, which
// the driver sees come and go.
func (c *Clients) ReportWaits(report func(waits.Wait)) {
	for d := range c.Deadlines.All {
		if op, ok := d.What.(*operation); ok && !op.http {
			report(waits.ForOutcome("the outcome of a TCP command", op, uint64(d.At)).In(op.topic))
		}
	}
}

// WakeAll retries the operations that wait for a topic or channel, unless that may rightly change
// something.
func (c *Clients) WakeAll(now step.Time, fx *step.Effects) {
	for _, topic := range slices.Sorted(maps.Keys(c.Works)) {
		if !c.mayGainFromRetry(topic) {
			c.retryTopic(now, topic, fx)
		}
	}
}

// mayGainFromRetry reports whether a topic's operations may act sooner if they are retried, although
// their next entry retries them anyway. They may notice a partition that the topic has gained. If they wait for
// current metadata, they may notice that the node has lost its quorum. A publish may begin to wait for
// that metadata, because the node has since been absent or has prepared for a higher feature level.
func (c *Clients) mayGainFromRetry(topic string) bool {
	t := c.Meta.ByName[topic]
	hasGrown := t != nil && len(t.EarlierWidths)+t.Added > 0
	return hasGrown || c.catchUp.topics[topic] || t != nil && c.anyMayMisroute(t)
}

// anyMayMisroute reports whether a publish that waits for a topic would now wait for current metadata.
func (c *Clients) anyMayMisroute(t *state.Topic) bool {
	w := c.Works[t.Name]
	if w == nil {
		return false
	}
	//det:orderfree any match gives the same result
	for _, list := range w.waiting {
		if slices.ContainsFunc(list, func(op *operation) bool { return op.kind == opPublish && c.mayMisroute(op, t) }) {
			return true
		}
	}
	return false
}
