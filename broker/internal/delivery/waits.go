package delivery

import (
	"slices"

	"pestle/broker/internal/waits"
)

// ReportWaits reports what the channels that this node delivers are waiting for.
func (c *Delivery) ReportWaits(report func(waits.Wait)) {
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			inTopic := func(w waits.Wait) { report(w.In(p.Topic)) }
			if s := c.sweepers[p.ID]; s != nil {
				s.reportWaits(inTopic)
			}
			for _, shared := range p.Channels {
				if ch := c.Channel(p.ID, shared.ID); ch.leads {
					ch.reportWaits(inTopic)
				}
			}
		}
	}
}

func (ch *Channel) reportWaits(report func(waits.Wait)) {
	c := ch.core
	if ch.isHeldUp() && !ch.pending.isFull() || !ch.isParked() {
		report(waits.Local("the end of a pause in a channel's delivery", ch, ch.cursor, uint64(ch.done), uint64(ch.requeues), uint64(ch.timeouts)))
	}
	if l := &ch.pending; l.changes > 0 {
		report(waits.ForCluster("its turn to replicate a channel's progress", ch, uint64(l.since)))
	}
	if o := &ch.order; o.active && o.owner == nil && slices.ContainsFunc(ch.consumers, c.mayOwn) {
		report(waits.ForCluster("an owner of an ordered partition", ch, uint64(ch.done)))
	}
	if ch.lifetimes.reading {
		report(waits.Local("the times to live of waiting messages", ch, ch.lifetimes.read.Hi, uint64(ch.done)))
	}
	if r := c.redrivers[redriveKey{ch.group, ch.State.ID}]; r != nil && !r.timer.IsSet() {
		report(waits.ForCluster("the next step of a redrive", r, uint64(r.timer.At)))
	}
	for _, cn := range ch.consumers {
		if len(cn.outbox) > 0 {
			report(waits.Local("the body of a message", cn.outbox[0], cn.outbox[0].reading))
		}
	}
}

func (s *sweeper) reportWaits(report func(waits.Wait)) {
	if s.proposed != 0 {
		report(waits.ForCluster("the outcome of a trim", s, s.proposed))
	}
	if s.loading {
		report(waits.Local("an index page for a trim", s, s.c.Group(s.group).Partition(s.partition).RetainFrom))
	}
}
