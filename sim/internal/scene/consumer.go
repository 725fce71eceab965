package scene

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

const (
	// messageTimeout outlasts two faults in a row.
	messageTimeout = 3 * second
	requeueDelay   = 200 * millisecond
)

// consumer reads one channel. When it loses its connection, it connects to the next node.
type consumer struct {
	home           int // the node to try first
	topic, channel string
	ready          int  // RDY count; 0 means 1
	requeues       int  // how many deliveries of message 1 it requeues; it finishes all others
	holding        bool // it answers nothing until it is released

	world      *World
	name       string
	conn       *conn // nil while it has none
	number     int   // of the connection in the history
	subscribed bool
	refusal    string // the fatal error on the connection
	held       []queue.Message
	connectAt  int64
	left       bool
}

func (w *World) consume(c consumer) {
	c.world, c.name = w, "consumer-"+strconv.Itoa(len(w.consumers)+1)
	c.topic, c.channel, c.ready = cmp.Or(c.topic, topic), cmp.Or(c.channel, liveChannel), max(1, c.ready)
	w.consumers = append(w.consumers, &c)
	c.connect()
}

func (w *World) hasConsumer(topic, channel string) bool {
	return slices.ContainsFunc(w.consumers, func(c *consumer) bool { return c.topic == topic && c.channel == channel && !c.left })
}

func (w *World) readyCountOf(name string) int64 {
	for _, c := range w.consumers {
		if c.name == name {
			return int64(c.ready)
		}
	}
	return 0
}

// connect subscribes if that is due and a node serves, and reports whether it did.
func (c *consumer) connect() bool {
	w := c.world
	if c.conn != nil || c.left || w.now < c.connectAt {
		return false
	}
	n := w.servingFrom(c.home)
	if n == nil {
		return false
	}
	w.subscriptions++
	c.number = w.subscriptions
	w.record(&queue.Subscribe{
		Conn: c.number, Client: c.name, Process: queue.Clients, Broker: n.name,
		Topic: c.topic, Channel: c.channel, MsgTimeout: messageTimeout, Extended: true,
	})
	w.record(&queue.Ready{Conn: c.number, Count: c.ready})
	w.note(Step{Kind: StepRequest, At: c.name}, "%s subscribes to %s/%s at %s", c.name, c.topic, c.channel, n.name)
	c.conn = w.dial(n, c, nsq.ClientConfig{ClientID: c.name, MsgTimeoutMS: messageTimeout / millisecond, Extended: true})
	c.conn.Subscribe(c.topic, c.channel)
	c.conn.Ready(int64(c.ready))
	c.conn.flush()
	return true
}

func (c *consumer) handle(n *nsq.Notice) {
	w := c.world
	switch n.Kind {
	case nsq.NoticeSubscribed:
		c.subscribed = true
		w.record(&queue.Subscribed{Conn: c.number})
	case nsq.NoticeRefused:
		c.refusal = string(cmp.Or(n.Failure().Cause, n.Code))
	case nsq.NoticeFailed:
		f := n.Failure()
		position, _ := f.ID.Position()
		verb := strings.TrimSuffix(strings.TrimPrefix(string(f.Code), "E_"), "_FAILED")
		w.record(&queue.Rejected{Conn: c.number, Verb: queue.Verb(verb), Pos: position, Code: string(f.Cause)})
		w.note(Step{Kind: StepRefusal, At: c.conn.node.name, To: c.name}, "the %s of %s fails", verb, c.name)
	case nsq.NoticeDelivered:
		m := w.messageOf(n)
		w.record(&queue.Delivery{Conn: c.number, Message: m})
		w.note(Step{Kind: StepDelivery, At: c.conn.node.name, To: c.name}, "%s gets message %d (ID %016x, attempt %d)", c.name, m.Number, m.Pos, m.Attempts)
		if c.held = append(c.held, m); !c.holding {
			c.release()
		}
	}
}

func (w *World) messageOf(n *nsq.Notice) queue.Message {
	m := queue.Message{Number: slices.Index(w.bodies, string(n.Body)) + 1, Timestamp: n.Timestamp, Attempts: int(n.Attempts)}
	m.Pos, _ = n.ID.Position()
	if x := n.Extension; x != nil {
		var headers []queue.Header
		for _, h := range x.Headers {
			headers = append(headers, queue.Header{Name: string(h.Name), Value: string(h.Value)})
		}
		if m.Headers, m.Death = queue.DigestOf(headers), queue.DeathOf(headers); x.Key != nil {
			m.Key = queue.KeyOf(string(x.Key))
		}
	}
	return m
}

// release answers the held messages, and from then on each message as it arrives.
func (c *consumer) release() {
	for _, m := range c.held {
		answer := queue.Answer{Conn: c.number, Verb: queue.Finish, Pos: m.Pos}
		if m.Number == 1 && c.requeues > 0 {
			c.requeues--
			answer.Verb, answer.Delay = queue.Requeue, requeueDelay
			c.conn.Requeue(nsq.ID(m.Pos), requeueDelay/millisecond)
		} else {
			c.conn.Finish(nsq.ID(m.Pos))
		}
		c.world.record(&answer)
		c.world.note(Step{Kind: StepRequest, At: c.name}, "%s sends %s for message %d", c.name, answer.Verb, m.Number)
		c.conn.flush()
	}
	c.held, c.holding = nil, false
}

// leave closes the connection for good, without answering the held messages.
func (c *consumer) leave() {
	c.world.note(Step{Kind: StepScript, At: c.name}, "%s leaves", c.name)
	if c.left = true; c.conn != nil {
		c.world.record(&queue.Closed{Conn: c.number})
		c.conn.close()
	}
}

func (c *consumer) disconnected() {
	w := c.world
	w.record(&queue.Closed{Conn: c.number, ByBroker: true, Code: c.refusal})
	w.note(Step{Kind: StepRefusal, At: c.name}, "%s loses its connection to %s", c.name, c.conn.node.name)
	c.home, c.connectAt = c.conn.node.id+1, w.now+retryAfter
	c.conn, c.subscribed, c.refusal, c.held = nil, false, "", nil
}
