package figures

import (
	"strings"

	"pestle/history"
)

// This file measures the wait for one partition while the others are served, which would otherwise
// hide it. A partition is known only from the position of a message that it has served in the end.

// promptWithin is the longest time from an acknowledgement to a delivery that shows a channel without a
// backlog. With a backlog, a consumer may read one partition after the other.
const promptWithin = 1_000_000_000

// partitionOf returns the partition in an event's position, or "".
func partitionOf(e *history.Event) string {
	name, _, isLog := strings.Cut(e.Pos, "/")
	if !isLog {
		return ""
	}
	return name
}

// lastServed holds, for each partition, the reading of a clock at its latest acknowledgement or delivery.
type lastServed[Reading any] map[string]*Reading

// swap stores a partition's new reading, and returns the one before.
func (l lastServed[Reading]) swap(partition string, now Reading) (before Reading) {
	if l[partition] == nil {
		l[strings.Clone(partition)] = new(Reading)
	}
	before, *l[partition] = *l[partition], now
	return before
}

// endPartitionWait records how long a message has waited without any acknowledgement from its partition.
func (m *Meter) endPartitionWait(p *producer, sent *message, e *history.Event) {
	partition := partitionOf(e)
	if partition == "" {
		return
	}
	before := p.partitions.swap(partition, p.clocks)
	wait := min(p.wait-before.wait, m.now-sent.firstAt-sent.postponed)
	wereOthersServed := wait > m.now-p.askedAt
	if !wereOthersServed || wait <= overdueAfter || !m.metFault(sent) || len(m.faults) == 0 {
		return
	}
	after := m.faultBefore(m.now - wait + overdueAfter)
	o := after.outage()
	o.Producer, o.Wait = p.name, min(wait, m.now-after.began)
	o.Counted = min(o.Wait, sent.counted, p.counted-before.counted)
	m.recordOutage(after, o)
}

// promptTimes returns each channel's time without a backlog.
func (c *channels) promptTimes() []int64 {
	times := make([]int64, len(c.list))
	for i, ch := range c.list {
		times[i] = ch.promptTime
	}
	return times
}

// partitionWait handles the first delivery of a message, for which the channel has asked during a time. It returns
// how long the message's partition delivered nothing while others were prompt.
func (ch *channel) partitionWait(m *undelivered, e *history.Event, asked int64) int64 {
	partition := partitionOf(e)
	if partition == "" || m.deferral > 0 {
		return 0
	}
	isPrompt := e.T-promptWithin <= m.readyAt
	if isPrompt {
		ch.promptTime += asked
	}
	before := ch.partitions.swap(partition, ch.promptTime)
	if isPrompt || m.promptTimes == nil {
		return 0
	}
	return min(ch.promptTime-max(before, m.promptTimes[ch.index]), e.T-m.readyAt)
}
