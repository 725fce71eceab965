package sim

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"pestle/broker/nsq"
	"pestle/internal/nsqframe"
	"pestle/sim/internal/network"
)

// probeConn is a connection of the epilogue. It sends raw commands, because the NSQ client
// of the workload keeps within the limits.
type probeConn struct {
	e       *epilogue
	id      network.ConnID
	broker  *broker
	open    bool
	closed  bool
	unread  []byte
	replies []string // responses and errors that have not been taken yet
	beats   int      // number of heartbeats received

	onMessage func(probeMessage) // called for each delivery; may be nil
}

// probeMessage is a delivery.
type probeMessage struct {
	conn     *probeConn
	id       string
	attempts uint16
	body     []byte
}

// dial connects to a broker and sends an IDENTIFY with the given JSON fields. The caller
// must take the reply.
func (e *epilogue) dial(b *broker, identify string) *probeConn {
	c := &probeConn{e: e, broker: b, id: e.net.Dial(e.now(), e.host, b.host)}
	e.conns = append(slices.DeleteFunc(e.conns, func(c *probeConn) bool { return c.closed }), c)
	e.await(epiloguePatience, func() bool { return c.open || c.closed })
	c.send(withBody(nsq.Magic+"IDENTIFY", []byte("{"+identify+"}")))
	return c
}

// withBody returns a command that consists of a line and a body.
func withBody(line string, body []byte) []byte { return appendSized([]byte(line+"\n"), body) }

func appendSized(dst, body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(dst, uint32(len(body))), body...)
}

func (c *probeConn) send(data []byte) {
	if c.open && !c.closed {
		c.e.net.Send(c.e.now(), c.id, network.Dialer, data)
	}
}

// command sends a command without a body.
func (c *probeConn) command(format string, args ...any) {
	c.send(append(fmt.Appendf(nil, format, args...), '\n'))
}

// noReply is what reply returns if the connection ends or stays silent.
const noReply = "no reply"

// reply waits for the next response or error.
func (c *probeConn) reply() string {
	if c.e.await(epiloguePatience, func() bool { return len(c.replies) > 0 || c.closed }); len(c.replies) == 0 {
		return noReply
	}
	first := c.replies[0]
	c.replies = c.replies[1:]
	return first
}

func (c *probeConn) close() {
	if !c.closed {
		c.closed = true
		c.e.net.Close(c.e.now(), c.id, network.Dialer)
	}
}

func (e *epilogue) handle(now int64, in *input) {
	n := &in.notice
	i := slices.IndexFunc(e.conns, func(c *probeConn) bool { return c.id == n.Conn && !c.closed })
	if in.event.Kind != evNotice || i < 0 {
		return
	}
	switch c := e.conns[i]; n.Kind {
	case network.Connected:
		c.open = true
	case network.Data:
		e.net.Consumed(now, n.Conn, network.Dialer, len(n.Data))
		c.unread = append(c.unread, n.Data...)
		c.readFrames()
	case network.Closed, network.Refused:
		c.close()
	}
}

// readFrames handles the complete frames in c.unread.
func (c *probeConn) readFrames() {
	for {
		frame, err := nsqframe.Peek(c.unread, math.MaxInt32)
		if err != nil {
			c.e.violate(c.broker.name, "%s sent an invalid frame: %v", c.broker.name, err)
			c.close()
		}
		if !frame.Complete() {
			return
		}
		c.unread = c.unread[frame.Size:]
		switch m, ok := frame.Message(); {
		case frame.IsHeartbeat():
			c.beats++
		case frame.Type != nsqframe.TypeMessage:
			c.replies = append(c.replies, string(frame.Data))
		case !ok:
			c.e.violate(c.broker.name, "%s sent a message frame of only %d bytes", c.broker.name, len(frame.Data))
		case c.onMessage != nil:
			c.onMessage(probeMessage{c, string(m.ID[:]), m.Attempts, m.Body})
		}
	}
}

// probeConsumer subscribes to a channel at every broker, as NSQ's consumers do.
type probeConsumer struct {
	e              *epilogue
	topic, channel string
	identify       string // JSON fields of the IDENTIFY
	ready          int64
	onMessage      func(probeMessage)
	conns          []*probeConn
}

// connect subscribes at each ready broker to which the consumer has no connection.
func (s *probeConsumer) connect() {
	s.conns = slices.DeleteFunc(s.conns, func(c *probeConn) bool { return c.closed })
	for _, b := range s.e.members {
		if !b.ready || slices.ContainsFunc(s.conns, func(c *probeConn) bool { return c.broker == b }) {
			continue
		}
		c := s.e.dial(b, s.identify)
		c.onMessage = s.onMessage
		c.command("SUB %s %s\nRDY %d", s.topic, s.channel, s.ready)
		s.conns = append(s.conns, c)
	}
}

// keepAlive sends a NOP on each connection.
func (s *probeConsumer) keepAlive() {
	for _, c := range s.conns {
		c.command("NOP")
	}
}

func (s *probeConsumer) close() {
	for _, c := range s.conns {
		c.close()
	}
}
