package delivery

import (
	"cmp"
	"container/list"
	"slices"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Consumer is the state of one client's subscription to a channel.
type Consumer struct {
	Client Client
	Member
	Name  uint64 // hash of the client's identity, which its connections to all nodes share; 0 if unknown
	Relay Relay  // nil unless the messages are relayed
	// Shares means that the consumer's credit may be at other partitions of the topic.
	Shares bool
	// Passive marks a connection's own Consumer while its messages are relayed. It takes no
	// messages, and only represents the client in statistics and on an ephemeral channel.
	Passive bool
	// Skipping is set while the node finishes messages outside the client's sample. Those say
	// nothing about the client's speed.
	Skipping bool
	// TakesReferences means that the consumer's node reads a message itself if it is not in memory here.
	TakesReferences bool

	Channel  *Channel // subscribed channel, or nil
	Ready    int64    // the client's RDY count: the most messages it accepts in flight
	InFlight int64
	first    *item   // head of the list of in-flight messages, in delivery order
	last     *item   // tail of the list of in-flight messages
	outbox   []*item // in-flight messages not yet passed to the client, because the first one's body is being read
	queued   int64   // total size of the messages in outbox, in bytes
	Framed   int64   // bytes passed to the Client that it has not flushed to the network yet
	Pooled   *int64  // if not nil, the sum of queued over the consumers that share this pointer

	Delivered int64
	Finished  int64
	Requeued  int64

	rank          uint64    // increases with the consumer's position in Channel.consumers
	ahead, behind *Consumer // links in the channel's round-robin queue of consumers
	turn          uint64    // number of the last delivery to this consumer in that queue; 0 if none

	siblings *siblings // the channel's consumers with the same Name
	sibling  int       // position in siblings.members
	aside    bool      // the consumer is in siblings.aside
	caughtUp bool      // the latest message is no longer in flight, so the earlier ones have arrived

	hunger *list.Element // position in one of the lists of Channel.hunger, or nil
	asked  bool          // the list is hunger.asked

	window window
	bar    bar

	graceUntil int64 // while Ready is 0, the monotonic time until which it may own partitions
}

// Client is the connection of a consumer.
type Client interface {
	// Takes reports whether the connection can accept another message, given the number of
	// bytes that are already queued for it.
	Takes(queued int64) bool
	// Message sends a message to the client, given its stored bytes and their checksum; see
	// state.Open. The bytes are valid only during the call. They are empty in a reference; see
	// Consumer.TakesReferences.
	Message(log int64, attempts uint16, id nsq.MessageID, stored []byte, sum uint32)
	// Timeout returns the time that the client has to finish a message, in ns.
	Timeout() int64
	// HangUp closes the connection.
	HangUp(fx *step.Effects)
	// Stats returns the connection's statistics.
	Stats() step.ClientStats
}

// hasCredit reports whether the consumer can accept another message.
func (cn *Consumer) hasCredit() bool {
	return cn.InFlight < cn.Allowed(cn.Ready) && !cn.HoldsSuspect() && cn.Client.Takes(cn.queued+cn.Framed)
}

// Queued returns the bytes of the consumer's messages that wait for a read from the journal.
func (cn *Consumer) Queued() int64 { return cn.queued }

// addQueued records that the size of the consumer's outbox has changed by n bytes.
func (cn *Consumer) addQueued(n int64) {
	if cn.queued += n; cn.Pooled != nil {
		*cn.Pooled += n
	}
}

// hold appends an item to the consumer's list of in-flight messages.
func (cn *Consumer) hold(it *item) {
	it.prev, it.next = cn.last, nil
	if cn.last != nil {
		cn.last.next = it
	} else {
		cn.first = it
	}
	cn.last, cn.caughtUp = it, false
	if cn.siblings != nil {
		cn.siblings.served(cn)
	}
}

func (cn *Consumer) release(it *item) {
	if it.prev != nil {
		it.prev.next = it.next
	} else {
		cn.first = it.next
	}
	if it.next != nil {
		it.next.prev = it.prev
	} else {
		cn.last, cn.caughtUp = it.prev, cn.caughtUp || it.framed
	}
	it.next, it.prev = nil, nil
}

// Join makes a client a consumer of a channel.
func (ch *Channel) Join(cn *Consumer) {
	cn.Channel = ch
	if n := len(ch.consumers); n > 0 {
		cn.rank = ch.consumers[n-1].rank + 1
	}
	ch.consumers = append(ch.consumers, cn)
	ch.addSibling(cn)
	ch.core.consumerChanged(ch, cn)
	if cn.Relay != nil {
		ch.relayed++
	}
}

func (ch *Channel) removeConsumer(cn *Consumer) {
	i, _ := slices.BinarySearchFunc(ch.consumers, cn.rank, func(x *Consumer, rank uint64) int { return cmp.Compare(x.rank, rank) })
	ch.consumers = state.RemoveAt(ch.consumers, i)
	ch.removeSibling(cn)
	ch.sate(cn)
	ch.turns.remove(cn)
	if cn.Relay != nil {
		ch.relayed--
	}
}

// Resume must be called whenever a consumer may have become able to take another message.
// It adds the consumer to the round-robin queue and wakes its channel.
func (c *Delivery) Resume(cn *Consumer) {
	if ch := cn.Channel; ch != nil {
		if f := cn.siblings; f != nil && len(f.aside) > 0 {
			f.recall()
		}
		ch.turns.add(cn)
		c.Wake(ch)
	}
}

// ResumeLast is like Resume, but also moves a consumer that is in the queue already to its end.
func (c *Delivery) ResumeLast(cn *Consumer) {
	if ch := cn.Channel; ch != nil {
		ch.turns.remove(cn)
	}
	c.Resume(cn)
}

// SetReady sets the consumer's RDY count, the maximum number of messages that it accepts in
// flight.
func (c *Delivery) SetReady(cn *Consumer, n int64) {
	was := cn.Ready
	cn.Ready = n
	c.readyChanged(cn, was)
	c.TakeBackUnsent(cn, n)
	c.Resume(cn)
}

// Leave unsubscribes a consumer and gives up its in-flight messages; see abandon.
func (c *Delivery) Leave(cn *Consumer, fx *step.Effects) {
	if cn.Channel == nil {
		return
	}
	if cn.InFlight > 0 {
		fx.Point(step.PointConsumerLost)
	}
	ch := cn.Channel
	c.TakeBackUnsent(cn, 0)
	c.witnessChannel(step.FactLeft, ch, cn)
	if cn.InFlight == 1 && !cn.Shares {
		cn.first.alone = true
	}
	for cn.first != nil {
		c.abandon(cn.first)
	}
	ch.removeConsumer(cn)
	cn.Channel = nil
	c.consumerChanged(ch, cn)
	c.Wake(ch)
	if cn.Relay == nil {
		c.awaitClients(ch)
	}
}
