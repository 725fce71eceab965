package sim

import (
	"slices"

	"pestle/broker/nsq"
	"pestle/sim/internal/network"
	"pestle/sim/internal/overload"
)

// loadReady is the RDY count of a consumer in an overload.
const loadReady = 200

// loadClients is the process of the producers and consumers in an overload. It has no history.
type loadClients struct {
	*process
	conns []*loadConn
}

// loadConn is a connection to one broker.
type loadConn struct {
	id       network.ConnID
	broker   *broker
	client   *nsq.Client
	open     bool
	closed   bool
	onNotice func(*nsq.Notice)
}

func (s *loadClients) boot(int64)         {}
func (s *loadClients) terminate(int64)    {}
func (s *loadClients) gone(int64, bool)   {}
func (s *loadClients) due() (int64, bool) { return 0, false }

func (s *loadClients) dial(b *broker, onNotice func(*nsq.Notice)) *loadConn {
	config := nsq.ClientConfig{ClientID: probePrefix, HeartbeatMS: 60_000, Capabilities: nsq.CapReceipts, Trusting: true}
	c := &loadConn{id: s.net.Dial(s.now(), s.host, b.host), broker: b, client: nsq.NewClient(config), onNotice: onNotice}
	s.conns = append(s.conns, c)
	return c
}

func (s *loadClients) flush(c *loadConn) {
	if c.open && !c.closed {
		s.net.Send(s.now(), c.id, network.Dialer, c.client.TakeOutput())
	}
}

// hangUp closes a connection, which may be nil.
func (s *loadClients) hangUp(c *loadConn) {
	if c != nil && !c.closed {
		c.closed = true
		s.net.Close(s.now(), c.id, network.Dialer)
	}
}

func (s *loadClients) handle(now int64, in *input) {
	n := &in.notice
	i := slices.IndexFunc(s.conns, func(c *loadConn) bool { return c.id == n.Conn && !c.closed })
	if in.event.Kind != evNotice || i < 0 {
		return
	}
	c := s.conns[i]
	switch n.Kind {
	case network.Connected:
		c.open = true
	case network.Data:
		s.net.Consumed(now, n.Conn, network.Dialer, len(n.Data))
		c.client.Feed(n.Data)
		for notice, more := c.client.Next(); more; notice, more = c.client.Next() {
			c.onNotice(&notice)
		}
	case network.Closed, network.Refused:
		s.hangUp(c)
	}
	s.flush(c)
}

// loadTopic is a topic of an overload, with its producer and its consumers.
type loadTopic struct {
	name  string
	group uint32
	kind  topicKind

	size, rate int64 // of the offer: bytes in a message, and bytes per second
	credit     int64 // bytes that may be offered now, times 10^9
	offered    int64 // bytes offered while the load lasted

	producer  *loadConn
	publishes []overload.Publish
	sizes     []int64 // of publishes
	answered  int     // number of publishes that have ended; responses come in order

	channels  []string
	consumers []*loadConn // by channel; nil while the topic has none
}

type topicKind string

const (
	loudTopic    topicKind = "loud"
	quietTopic   topicKind = "quiet"
	modestTopic  topicKind = "modest"
	backlogTopic topicKind = "backlog"
	deadTopic    topicKind = "dead"
)

// sentBetween returns the publishes that were sent in a period.
func (t *loadTopic) sentBetween(from, to int64) []overload.Publish {
	return slices.DeleteFunc(slices.Clone(t.publishes), func(p overload.Publish) bool { return p.Sent < from || p.Sent >= to })
}

// awaits reports whether a publish that was sent before the given time has no response yet.
func (t *loadTopic) awaits(before int64) bool {
	return t.answered < len(t.publishes) && t.publishes[t.answered].Sent < before
}

// answer ends the oldest open publish.
func (t *loadTopic) answer(now int64, failure string) {
	p := &t.publishes[t.answered]
	p.Answered, p.Failure = now, failure
	t.answered++
}

// produce offers the messages that have become due in one tick. A producer does not wait for responses,
// but skips messages while the broker does not read from its connection.
func (r *overloadRun) produce(t *loadTopic) {
	if t.producer == nil || t.producer.closed {
		if t.rate == 0 {
			return
		}
		r.connectProducer(t)
	}
	for t.credit += t.rate * loadTick; t.credit >= t.size*second; t.credit -= t.size * second {
		if r.loaded {
			t.offered += t.size
		}
		if t.kind == loudTopic && r.loaded && r.net.Pending(t.producer.id, network.Dialer) > 0 {
			continue
		}
		r.publish(t)
	}
}

func (r *overloadRun) publish(t *loadTopic) {
	t.producer.client.Publish(t.name, r.body[:t.size])
	t.publishes, t.sizes = append(t.publishes, overload.Publish{Sent: r.now()}), append(t.sizes, t.size)
	r.clients.flush(t.producer)
}

func (r *overloadRun) connectProducer(t *loadTopic) {
	for t.awaits(never) {
		t.answer(r.now(), "the broker closed the connection")
	}
	entry := r.entryOf(t)
	t.producer = r.clients.dial(entry, func(n *nsq.Notice) {
		switch {
		case n.Kind == nsq.NoticePublished:
			r.noteStored(t, entry, t.sizes[t.answered])
			t.answer(r.now(), "")
		case n.Ticket != 0:
			t.answer(r.now(), string(n.Code)+" "+n.Text)
		}
	})
}

// consume keeps a topic's consumers at its leader, so that no delivery needs a link between brokers.
func (r *overloadRun) consume(t *loadTopic) {
	leader := r.leaders[t.group]
	if t.kind == deadTopic { // a dead letter stays in the group of its source
		leader = r.leaders[r.backlog.group]
	}
	for i, old := range t.consumers {
		if old != nil && !old.closed && old.broker == leader {
			continue
		}
		r.clients.hangUp(old)
		var c *loadConn
		c = r.clients.dial(leader, func(n *nsq.Notice) {
			if n.Kind == nsq.NoticeDelivered {
				r.answerDelivery(t, c, n)
			}
		})
		c.client.Subscribe(t.name, t.channels[i])
		c.client.Ready(loadReady)
		t.consumers[i] = c
	}
}

func (r *overloadRun) answerDelivery(t *loadTopic, c *loadConn, n *nsq.Notice) {
	if t.kind == backlogTopic {
		c.client.Requeue(n.ID, 0)
		return
	}
	c.client.Finish(n.ID)
	if t.kind == deadTopic && !r.moved[n.ID] {
		r.moved[n.ID] = true
		r.noteDeadLetter(t)
	}
}
