package delivery

import (
	"pestle/broker/internal/guard"
	"pestle/broker/internal/storage"
	"pestle/broker/internal/tally"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A message's own time to live is in a header, so it is normally checked only on delivery. Under
// a length limit, expired messages would then keep a channel without consumers full. The sweep
// therefore reads the messages at the head of such a channel.

// lifetimes holds the times to live of a run of messages that the sweep has read.
type lifetimes struct {
	read    state.Span
	of      map[uint64]int64 // by offset; only those that are not 0
	reading bool
}

// expireByOwnTTL makes the item that Channel.take returned expire if the topic has a length limit
// and the message's own time to live has ended, and reports whether it did. If the message is not
// in memory, it starts a read for a later sweep.
func (c *Delivery) expireByOwnTTL(now step.Time, it *item, fx *step.Effects) bool {
	ch, ttl := it.ch, int64(0)
	if ch.part.Retention.MaxLength == 0 {
		return false
	}
	switch m, known := it.message(), &ch.lifetimes; {
	case m.Body != nil:
		ttl = state.TimeToLive(m.Body, m.Sum)
	case known.read.Lo <= m.Offset && m.Offset < known.read.Hi:
		ttl = known.of[m.Offset]
	case !known.reading:
		c.readLifetimes(ch, m.Offset, fx)
	}
	if !c.outlived(now, it, ttl) {
		return false
	}
	c.expire(now, it, tally.TTL)
	return true
}

// readLifetimes reads the times to live from an offset on. It reads only one message, unless the
// previous read has shown that the topic's messages have them.
func (c *Delivery) readLifetimes(ch *Channel, from uint64, fx *step.Effects) {
	f := &storage.Fetch{Group: ch.group, Partition: ch.part.ID, From: from, UpTo: ch.part.End(), Most: 1, Bytes: scanBytes}
	if len(ch.lifetimes.of) > 0 {
		f.Most = scanMessages
	}
	f.Done = func(*step.Effects) {
		c.Work.Add(len(f.Items))
		ch.lifetimes = lifetimes{read: state.Span{Lo: f.From, Hi: f.UpTo}, of: map[uint64]int64{}}
		for _, x := range f.Items {
			if ttl := state.TimeToLive(x.Content, x.Sum); ttl != 0 {
				ch.lifetimes.of[x.Offset] = ttl
			}
		}
		if len(ch.lifetimes.of) > 0 && c.Channels[ch.Key()] == ch {
			c.EnforceLimits(c.Now, ch.group, ch.part)
		}
	}
	c.Config.Guards.Add(guard.LifetimeOnDisk)
	ch.lifetimes.reading = true
	c.writer.Fetch(f, fx)
}
