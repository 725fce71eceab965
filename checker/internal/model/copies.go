package model

import (
	"fmt"
	"slices"

	"pestle/history/queue"
)

// offsetBits is the number of low bits of a position that hold the offset. The others identify the
// partition.
const offsetBits = 44

// message is a body that a producer has sent.
type message struct {
	number int
	home   *topic
	sent   *queue.Request
	tries  []*request    // those that were not refused
	copies []*storedCopy // in all topics
}

// origin says how a copy came to be stored.
type origin int

const (
	unclear origin = iota // the records allow several explanations, or none
	published
	deadLetter
	redriven
)

// storedCopy is one stored copy of a message: a position in a topic.
type storedCopy struct {
	*message
	topic  *topic
	pos    uint64
	placed bool // if false, no client has seen the position

	timestamp int64
	death     queue.Death
	described bool // some client has seen its headers
	seenAt    int64
	seenOn    []*channel
	receipt   *request // the publish whose response has the position

	origin  origin
	only    *channel // the channel that it is private to, or may be if its origin is unclear
	stored  effect
	reach   int64 // the highest stored.to of this copy and those before it in topic.copies
	visible span  // when the topic passed it on to its channels
	tracks  []*track
}

func (c *storedCopy) String() string {
	if !c.placed {
		return fmt.Sprintf("m%d", c.number)
	}
	return fmt.Sprintf("m%d (ID %016x)", c.number, c.pos)
}

func (c *storedCopy) partition() uint64 { return c.pos >> offsetBits }

// mayShare reports whether two copies may be in the same partition.
func (c *storedCopy) mayShare(o *storedCopy) bool {
	return !c.placed || !o.placed || c.partition() == o.partition()
}

// isIn reports whether the copy may be, and whether it surely is, in a partition that is given by
// its number plus 1. All copies are in partition 0.
func (c *storedCopy) isIn(partition int) (may, must bool) {
	if partition == 0 {
		return true, true
	}
	known := c.topic.numbers[c.partition()]
	if !c.placed || known == 0 {
		return true, false
	}
	return known == partition, known == partition
}

// delay returns the delay that the copy may have. Dead letters and redriven copies have none.
func (c *storedCopy) delay() int64 {
	if c.origin == deadLetter || c.origin == redriven {
		return 0
	}
	return c.sent.Delay
}

// dueFrom returns the earliest time at which the copy has been due for the given time.
func (c *storedCopy) dueFrom(age int64) int64 {
	if c.origin == published {
		age += c.delay()
	}
	return c.topic.earliest(c.stored.from, age)
}

// dueBy returns the latest time at which the copy has been due for the given time.
func (c *storedCopy) dueBy(age int64) int64 {
	if age+c.delay() == 0 {
		return c.stored.to
	}
	return c.topic.latest(c.stored.to, c.delay()+age)
}

// findCopies collects the positions that responses and deliveries show.
func (t *topic) findCopies() {
	for _, r := range t.requests {
		if r.Op == queue.Publish && r.sure && r.result.Partition > 0 {
			t.addReceipt(r)
		}
	}
	for _, ch := range t.channels.all {
		for _, c := range ch.connections {
			for _, e := range c.events {
				if d, ok := e.record.(*queue.Delivery); ok {
					t.see(e.at, d.Message, c.Extended, ch)
				}
			}
		}
	}
	for _, r := range t.requests {
		for _, l := range r.listed {
			if r.State == queue.Dead || !r.sure { // the response does not name the dead-letter topic
				continue
			}
			if t.see(r.to, l.Message, true, t.channelNamed(r.Channel)); r.Partition > 0 {
				t.numbers[l.Pos>>offsetBits] = r.Partition
			}
		}
	}
}

func (t *topic) addReceipt(r *request) {
	t.numbers[r.result.Pos>>offsetBits] = r.result.Partition
	if r.result.Duplicate && t.sharesKey(r) {
		return
	}
	for i := range r.Count {
		c := t.see(r.to, queue.Message{Number: r.First + i, Pos: r.result.Pos + uint64(i)}, false, nil)
		if c != nil && (c.receipt == nil || !r.result.Duplicate) {
			c.receipt = r
		}
	}
}

// sharesKey reports whether another message may have been stored under a publish's idempotency key.
func (t *topic) sharesKey(r *request) bool {
	return slices.ContainsFunc(t.publishes[r.IdempotencyKey], func(o *request) bool { return o.First != r.First && o.from <= r.to })
}

// see records that a client saw a message in the topic, and checks its content. The channel may be
// nil. It returns nil if the message cannot be there.
func (t *topic) see(at int64, seen queue.Message, withHeaders bool, on *channel) *storedCopy {
	m := t.messages.byKey[seen.Number]
	if m == nil || m.tries[0].from > at {
		t.report(NeverSent, at, "%s holds a message with the ID %016x and the number %d, which was not sent or was refused", t.name, seen.Pos, seen.Number)
		return nil
	}
	c := t.byPos[seen.Pos]
	if c == nil {
		c = &storedCopy{message: m, topic: t, pos: seen.Pos, placed: true, seenAt: at}
		t.byPos[c.pos], m.copies = c, append(m.copies, c)
	}
	if c.message != m {
		t.report(Altered, max(at, c.seenAt), "%s of %s has the same ID as m%d", c, t.name, m.number)
		return nil
	}
	if c.seenAt = min(c.seenAt, at); on != nil && on.name != "" && !slices.Contains(c.seenOn, on) {
		c.seenOn = append(c.seenOn, on)
	}
	if c.timestamp == 0 {
		c.timestamp = seen.Timestamp
	} else if seen.Timestamp != 0 && seen.Timestamp != c.timestamp {
		t.report(Altered, at, "%s of %s was seen with the timestamps %d and %d", c, t.name, c.timestamp, seen.Timestamp)
	}
	if withHeaders {
		c.describe(at, seen)
	}
	return c
}

func (c *storedCopy) describe(at int64, seen queue.Message) {
	t := c.topic
	if seen.Key != c.sent.Key || seen.Headers != c.sent.Headers || c.described && seen.Death != c.death {
		t.report(Altered, at, "%s of %s was seen at %s with another key or other headers than it was stored with", c, t.name, moment(at))
	}
	c.described, c.death = true, seen.Death
	if ch := c.source(); ch != nil {
		ch.topic.see(at, queue.Message{Number: c.number, Pos: c.death.Pos}, false, ch)
	}
}

// source returns the channel that a dead letter's headers name, or nil.
func (c *storedCopy) source() *channel {
	if t := c.topic.topics.byKey[c.death.Topic]; t != nil && c.death.Channel != "" {
		return t.channels.byKey[c.death.Channel]
	}
	return nil
}

// sortCopies orders the topic's copies, and gives each a track on every channel.
func (t *topic) sortCopies() {
	sortBy(t.copies, func(c *storedCopy) int64 { return c.stored.from })
	reach := -never
	for _, c := range t.copies {
		reach = max(reach, c.stored.to)
		c.reach, c.visible = reach, span{c.stored.from, t.pauses.after(c.stored.to, 0)}
		if resumed := t.paused.firstMay(c.stored.from, never, isUnset); c.origin == published {
			c.visible.from = min(resumed, c.visible.to)
		}
		for _, ch := range t.channels.all {
			k := &track{storedCopy: c, channel: ch}
			c.tracks, ch.tracks = append(c.tracks, k), append(ch.tracks, k)
		}
		if c.delay() > 0 {
			t.delayed = append(t.delayed, c)
		}
	}
	sortBy(t.delayed, func(c *storedCopy) int64 { return c.stored.from + c.delay() })
}

// trackAt returns the channel's track of the copy at a position, or nil.
func (ch *channel) trackAt(pos uint64) *track {
	if c := ch.topic.byPos[pos]; c != nil {
		return c.trackOn(ch)
	}
	return nil
}

func (c *storedCopy) trackOn(ch *channel) *track {
	return c.tracks[slices.Index(c.topic.channels.all, ch)]
}
