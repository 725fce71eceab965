package delivery

import (
	"cmp"

	"pestle/broker/index"
	"pestle/broker/internal/guard"
	"pestle/broker/state"
	"pestle/broker/step"
)

// oldestMessage remembers the timestamp of a channel's oldest unfinished message, because
// that message's index page is usually not in memory if the channel has a backlog.
type oldestMessage struct {
	offset  uint64
	logTime int64
}

// maxOldestReads is the number of index pages that are read at once for statistics. A
// channel beyond it is refreshed by a later request.
const maxOldestReads = 64

// oldestUnfinished returns the channel's oldest unfinished message, if it has one.
func (ch *Channel) oldestUnfinished() (m index.Message, exists bool) {
	if floor := ch.State.Floor(); floor < ch.part.End() {
		return ch.part.Messages.At(floor)
	}
	return m, false
}

// oldestAge returns the age, in ns, of the channel's oldest unfinished message, or 0 if it
// has none. If the message's timestamp is not in memory, it uses the one that ReadOldest
// last found.
func (ch *Channel) oldestAge() int64 {
	m, exists := ch.oldestUnfinished()
	if m.Unread != nil {
		m.LogTime = ch.oldest.logTime
	}
	if !exists || m.LogTime == 0 {
		return 0
	}
	return max(0, ch.core.clock(ch).At(ch.core.Now)-m.LogTime)
}

// ReadOldest starts to read the timestamps that the statistics of some topics lack.
func (c *Delivery) ReadOldest(topics []*state.Topic, fx *step.Effects) {
	for _, t := range topics {
		for _, x := range t.Placements {
			for _, info := range t.Channels {
				if ch := c.Channel(x.Partition, info.ID); ch != nil && !c.Config.Guards.AddIf(guard.MaxOldestReads, c.OldestReads >= cmp.Or(c.Config.Thresholds.MaxOldestReads, maxOldestReads)) {
					c.readOldest(ch, fx)
				}
			}
		}
	}
}

func (c *Delivery) readOldest(ch *Channel, fx *step.Effects) {
	m, _ := ch.oldestUnfinished()
	if m.Unread == nil || ch.oldest.offset == m.Offset && ch.oldest.logTime != 0 {
		return
	}
	c.OldestReads++
	c.writer.LoadPage(m.Unread, fx, func(*step.Effects) {
		c.OldestReads--
		if m, _ := ch.part.Messages.At(m.Offset); m.LogTime != 0 {
			ch.oldest = oldestMessage{m.Offset, m.LogTime}
		}
	})
}

// HistoryStats returns the counters of the channel's expired and removed messages, and the
// age of its oldest one.
func (ch *Channel) HistoryStats() step.HistoryStats {
	return step.HistoryStats{Expired: int64(ch.State.Expired), Removed: int64(ch.State.Removed), OldestAge: ch.oldestAge(), Removals: ch.State.Removals()}
}
