package scene

import (
	"bytes"
	"slices"
	"strconv"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// retryAfter is how long a client waits before it reconnects or repeats a request.
const retryAfter = 100 * millisecond

// clients holds the clients of an execution. What they send is an event. What a node sends to them
// arrives at once.
type clients struct {
	conns     []*conn // by connection ID - 1
	calls     []*call // by request ID - 1
	producers []*producer
	consumers []*consumer
	bodies    []string // by message number - 1
}

// addMessage returns the number of a new message whose body has some bytes of padding.
func (c *clients) addMessage(padding int) int {
	number := len(c.bodies) + 1
	c.bodies = append(c.bodies, "m"+strconv.Itoa(number)+string(bytes.Repeat([]byte{byte('a' + number)}, padding)))
	return number
}

// resumeClients lets one client reconnect or retry, and reports whether any did.
func (w *World) resumeClients() bool {
	return slices.ContainsFunc(w.consumers, (*consumer).connect) || slices.ContainsFunc(w.producers, (*producer).send) || slices.ContainsFunc(w.calls, (*call).retry)
}

func (w *World) hasWaitingClient() bool {
	return slices.ContainsFunc(w.consumers, func(c *consumer) bool { return !c.subscribed && !c.left }) ||
		slices.ContainsFunc(w.producers, func(p *producer) bool { return !p.done }) ||
		slices.ContainsFunc(w.calls, func(c *call) bool { return !c.done })
}

// loseClients ends the connections and calls of a node that has exited.
func (w *World) loseClients(n *node) {
	for _, c := range w.conns {
		if c.node == n {
			c.lose()
		}
	}
	for _, c := range w.calls {
		if c.node == n {
			c.receive(&step.Reply{Code: "NO_ANSWER"})
		}
	}
}

// client is the user of a connection.
type client interface {
	handle(*nsq.Notice)
	disconnected()
}

// conn is the client's end of an NSQ connection.
type conn struct {
	*nsq.Client // nil once the connection is closed

	node   *node
	source source
	name   string
	user   client
}

// dial opens a connection and completes its IDENTIFY.
func (w *World) dial(n *node, user client, cfg nsq.ClientConfig) *conn {
	c := &conn{Client: nsq.NewClient(cfg), node: n, source: source{fromClient, len(w.conns) + 1, n.id}, name: cfg.ClientID, user: user}
	w.conns = append(w.conns, c)
	n.step(step.Event{Kind: step.EvOpened, Conn: step.ConnID(c.source.from), Text: c.name + ":" + strconv.Itoa(c.source.from)})
	c.arrive(string(c.TakeOutput()))
	return c
}

// flush sends the queued commands.
func (c *conn) flush() {
	if c.Client != nil && c.Unsent() > 0 {
		c.node.world.push(event{source: c.source, data: string(c.TakeOutput())})
	}
}

// close closes the connection after the commands that are on their way.
func (c *conn) close() {
	c.Client = nil
	c.node.world.push(event{source: c.source})
}

// arrive passes the client's data to the node. Empty data is the end of the connection.
func (c *conn) arrive(data string) {
	ev := step.Event{Kind: step.EvData, Conn: step.ConnID(c.source.from), Data: []byte(data)}
	if data == "" {
		ev.Kind = step.EvClosed
	}
	c.node.step(ev)
}

func (c *conn) receive(data []byte) {
	if c.Client == nil {
		return
	}
	c.Feed(data)
	for n, ok := c.Next(); ok; n, ok = c.Next() {
		if n.Kind == nsq.NoticeBroken {
			c.node.world.fail(keepsProtocol, "%s violates the protocol towards %s: %s", c.node.name, c.name, n.Text)
		}
		c.user.handle(&n)
	}
	c.flush()
}

// lose breaks the connection, with the commands that are on their way.
func (c *conn) lose() {
	c.node.world.discard(func(s source) bool { return s == c.source })
	if c.Client != nil {
		c.Client = nil
		c.user.disconnected()
	}
}
