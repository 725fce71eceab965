package generator

import (
	"fmt"
	"slices"
	"strings"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

// consumer is a client of one channel, with a connection to one broker or to each.
type consumer struct {
	*topic
	behaviour
	channel *channel
	name    string

	links     []*subscription
	awayUntil int64 // it opens no connection before this time
	hungUntil int64 // its handlers do nothing before this time
	retired   bool

	prefetched []held // messages that wait for the one handler of a serial consumer
	busy       bool   // that handler is working
}

// subscription is one connection of a consumer.
type subscription struct {
	*socket
	number int    // in the history
	code   string // the broker's fatal error
	ending bool   // CLS has been sent
	extensions
	httpLeases
}

// held is a message that a consumer has received.
type held struct {
	on *subscription
	id nsq.MessageID
	message
	receipt string // "" unless it was pulled over HTTP
	arrived int64
}

func (t *topic) startConsumers(ch *channel) {
	for _, b := range ch.consumers {
		t.later(t.draws.Below(b.startsAfter+1), func() { t.addConsumer(ch, b) })
	}
}

func (t *topic) addConsumer(ch *channel, b behaviour) {
	c := &consumer{topic: t, behaviour: b, channel: ch, name: fmt.Sprintf("%s-%s-%d", t.name, ch.name, len(t.clients)+1)}
	if t.clients = append(t.clients, c); b.pulls {
		c.name += pullingSuffix
	}
	c.ready = min(c.ready, t.MaxReady)
	c.keepConnected()
	c.every(b.hangsEvery, func() { c.hungUntil = c.world.Now() + c.draws.Between(second, 8*second) })
	c.every(b.deafEvery, c.stopReading)
	c.every(b.leavesEvery, c.leave)
	c.every(b.adjustsEvery, c.adjust)
}

// every repeats an action at random intervals of at most the given length, unless that is 0.
func (c *consumer) every(longest int64, do func()) {
	if longest > 0 {
		c.later(c.draws.Between(longest/8, longest), func() {
			do()
			c.every(longest, do)
		})
	}
}

// keepConnected opens the connections that the consumer lacks, a few times a second. At feature
// level 1 only a topic's leader delivers, so every consumer connects to all brokers.
func (c *consumer) keepConnected() {
	if c.retired {
		return
	}
	c.world.After(c.draws.Between(100*millisecond, 500*millisecond), c.keepConnected)
	switch {
	case c.world.Now() < c.awayUntil:
	case c.everyNode || c.level < 2:
		for _, broker := range c.world.Brokers() {
			if !slices.ContainsFunc(c.links, func(s *subscription) bool { return s.broker == broker }) {
				c.subscribe(broker)
			}
		}
	case len(c.links) == 0, len(c.links) <= c.spareLinks && !c.pulls:
		if broker := c.anyBroker(); broker != "" {
			c.subscribe(broker)
		}
	}
}

func (c *consumer) subscribe(broker string) {
	c.subscribers++
	s := &subscription{number: c.subscribers, extensions: c.usableExtensions()}
	c.record(&queue.Subscribe{
		Conn: s.number, Client: c.name, Process: c.Process, Broker: broker, Topic: c.topic.name, Channel: c.channel.name,
		MsgTimeout: c.msgTimeout, Extended: c.extended || s.overHTTP, Sampled: c.sampleRate > 0, MaxBytes: s.maxBytes, OverHTTP: s.overHTTP,
	})
	if s.overHTTP {
		s.socket, s.target = &socket{Generator: c.Generator, conn: noConn, broker: broker}, queue.Request{Topic: c.topic.name, Channel: c.channel.name}
		c.pullNext(s)
	} else {
		s.socket = c.dial(broker, nsq.ClientConfig{
			ClientID: c.name, HeartbeatMS: c.heartbeat / millisecond, MsgTimeoutMS: c.msgTimeout / millisecond,
			Extended: c.extended, SampleRate: c.sampleRate, Capabilities: s.capabilities(), MaxInFlightBytes: s.maxBytes,
		})
		s.client.Subscribe(c.topic.name, c.channel.name)
	}
	s.notice = func(n nsq.Notice) { c.handleNotice(s, n) }
	s.closed = func(byBroker bool) {
		for _, a := range s.unanswered {
			s.recordFailed(a, "")
		}
		c.record(&queue.Closed{Conn: s.number, ByBroker: byBroker, Code: s.code})
		c.links = slices.DeleteFunc(c.links, func(other *subscription) bool { return other == s })
	}
	c.links = append(c.links, s)
	s.setReady(c.ready)
}

func (s *subscription) setReady(count int64) {
	if !s.ending && !s.pulls {
		s.record(&queue.Ready{Conn: s.number, Count: int(count)})
		s.client.Ready(count)
		s.flush()
	}
}

func (c *consumer) handleNotice(s *subscription, n nsq.Notice) {
	switch n.Kind {
	case nsq.NoticeSubscribed:
		if c.record(&queue.Subscribed{Conn: s.number}); s.pulls {
			c.pullNext(s)
		}
	case nsq.NoticePullEnded:
		c.pullEnded(s, int(n.Count), "")
	case nsq.NoticeRefused:
		s.code = codeOf(n)
		s.close(true)
	case nsq.NoticeFailed:
		if f := n.Failure(); f.Code == nsq.CodePullFailed {
			c.pullEnded(s, 0, f.Cause)
		} else {
			verb := strings.TrimSuffix(strings.TrimPrefix(string(f.Code), "E_"), "_FAILED")
			c.record(&queue.Rejected{Conn: s.number, Verb: queue.Verb(verb), Pos: positionOf(f.ID.String()), Code: string(f.Cause)})
		}
	case nsq.NoticeDelivered:
		c.receive(s, n)
	}
}

func (c *consumer) receive(s *subscription, n nsq.Notice) {
	var key *string
	var headers []queue.Header
	if x := n.Extension; x != nil {
		if x.Key != nil {
			key = new(string(x.Key))
		}
		for _, h := range x.Headers {
			headers = append(headers, queue.Header{Name: string(h.Name), Value: string(h.Value)})
		}
	}
	c.accept(s, n, key, headers)
}

// accept records a message, and passes it to a handler.
func (c *consumer) accept(s *subscription, n nsq.Notice, key *string, headers []queue.Header) {
	sent := parseBody(n.Body)
	m := describe(sent, key, headers)
	m.Pos, m.Timestamp, m.Attempts = positionOf(n.ID.String()), n.Timestamp, int(n.Attempts)
	delivery := &queue.Delivery{Conn: s.number, Message: m}
	if s.maxBytes > 0 {
		delivery.Size = len(n.Body)
	}
	c.record(delivery)
	if c.activeAt = c.world.Now(); m.Attempts == 1 && c.draws.Permille(500) {
		c.remember(sighting{position: m.Pos, partition: -1, timestamp: m.Timestamp})
	}
	h := held{s, n.ID, sent, s.receipts[n.ID], c.world.Now()}
	if !c.serial {
		c.handle(h, func() {})
		return
	}
	if c.prefetched = append(c.prefetched, h); !c.busy {
		c.handleNext()
	}
}

// handleNext passes the oldest prefetched message to a serial consumer's handler.
func (c *consumer) handleNext() {
	c.prefetched = slices.DeleteFunc(c.prefetched, func(h held) bool { return h.on.conn == 0 })
	if c.busy = len(c.prefetched) > 0; c.busy {
		h := c.prefetched[0]
		c.prefetched = c.prefetched[1:]
		c.handle(h, c.handleNext)
	}
}

// handle works on a message for a while, and then answers it.
func (c *consumer) handle(h held, then func()) {
	doneAt := c.world.Now() + c.draws.Below(c.work+1)
	var step func()
	step = func() {
		switch now := c.world.Now(); {
		case h.on.conn == 0:
			then()
		case now < c.hungUntil:
			c.world.After(c.hungUntil-now, step)
		case now < doneAt:
			h.answer(queue.Touch, 0)
			c.world.After(min(doneAt-now, c.msgTimeout/2), step)
		case c.heldShare > 0 && !c.stopped && c.aimDraws.Permille(c.heldShare):
			c.concludeAtPoint(h, h.arrived+c.msgTimeout)
			then()
		default:
			c.conclude(h)
			then()
		}
	}
	first := doneAt - c.world.Now()
	if c.touches {
		first = min(first, c.msgTimeout/4)
	}
	c.world.After(first, step)
}

// conclude finishes a message, or fails it if it is meant to fail.
func (c *consumer) conclude(h held) {
	ways := c.requeues + c.ignores + c.crashes
	if ways == 0 || c.channel.failed[h.number] >= h.failures {
		h.answer(queue.Finish, 0)
		return
	}
	if c.channel.failed == nil {
		c.channel.failed = map[int]int{}
	}
	c.channel.failed[h.number]++
	c.lastFailed = positionOf(h.id.String())
	switch way := c.draws.Below(ways); {
	case way < c.requeues:
		// A poison message that returns at once would take most of a run's time.
		least := min(int64(c.channel.failed[h.number]/4)*200*millisecond, 3*second)
		delay := max(least, c.draws.Below(c.requeueDelay+1)/millisecond*millisecond)
		if c.wake(&c.failing) {
			h.on.after(c.draws.Below(pick[int64](c.draws, 3, 8)*millisecond), func() { c.giveBack(h, delay) })
		} else {
			c.giveBack(h, delay)
		}
	case way < c.requeues+c.crashes:
		c.disconnect(c.draws.Below(500 * millisecond))
	}
}

func (h held) answer(verb queue.Verb, delay int64) { h.send(queue.Answer{Verb: verb, Delay: delay}) }

// send records answers and sends them together. The history does not say which delivery an answer
// is for, so it leaves out those with the receipt of an earlier one.
func (h held) send(answers ...queue.Answer) {
	s := h.on
	if h.receipt != s.receipts[h.id] {
		return
	}
	for i := range answers {
		answers[i].Conn, answers[i].Pos = s.number, positionOf(h.id.String())
		s.record(&answers[i])
	}
	if s.overHTTP {
		h.sendOverHTTP(answers)
		return
	}
	for _, a := range answers {
		switch a.Verb {
		case queue.Finish:
			s.client.Finish(h.id)
		case queue.Requeue:
			s.client.Requeue(h.id, a.Delay/millisecond)
		case queue.Postpone:
			s.client.Postpone(h.id, a.Delay/millisecond)
		case queue.Reject:
			s.client.Reject(h.id, a.Reason)
		case queue.Touch:
			s.client.Touch(h.id)
		}
	}
	s.flush()
}

// disconnect closes all connections without warning, and stays away for the given time.
func (c *consumer) disconnect(away int64) {
	c.awayUntil = c.world.Now() + away
	for len(c.links) > 0 {
		c.links[0].close(false)
	}
}

// leave disconnects for a while. Half of the time it first sends CLS, and answers what it holds.
func (c *consumer) leave() {
	away := drawDuration(c.draws)
	if c.draws.Permille(500) {
		c.disconnect(away)
		return
	}
	for _, s := range c.links {
		if !s.ending && !s.overHTTP {
			if s.ending = true; s.pulls {
				s.cancelPull()
			}
			s.record(&queue.Ready{Conn: s.number})
			s.client.StartClose()
			s.flush()
		}
	}
	c.later(drawDuration(c.draws)/4, func() { c.disconnect(away) })
}

// adjust changes the RDY count of each connection, and restores it after a while.
func (c *consumer) adjust() {
	for _, s := range c.links {
		s.setReady(c.draws.Below(c.ready + 1))
		s.after(drawDuration(c.draws), func() { s.setReady(c.ready) })
	}
}

// stopReading leaves the broker's output unread for a while, heartbeats included.
func (c *consumer) stopReading() {
	for _, s := range c.links {
		if s.connected && !s.deaf {
			s.setReading(false)
			s.after(drawDuration(c.draws), func() { s.setReading(true) })
		}
	}
}

func (s *subscription) setReading(reading bool) {
	s.deaf, s.heardAt = !reading, s.world.Now()
	s.record(&queue.Reading{Conn: s.number, Stopped: !reading})
	if s.world.SetReading(s.conn, reading); !reading {
		return
	}
	unread := s.unread
	s.unread = nil
	if s.Received(s.conn, unread); s.ended {
		s.close(true)
	}
}

// retire disconnects the consumer for good.
func (c *consumer) retire() {
	c.retired = true
	c.disconnect(0)
}
