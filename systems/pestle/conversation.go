package pestle

import (
	"context"
	"io"
	"net"
	"time"

	wire "pestle/broker/nsq"
	"pestle/systems"
)

// heartbeatMS is longer than any fault: no broker takes a neighbour for gone.
const heartbeatMS = 60_000

// dialer finds out within seconds that the machine at the other end has lost its power.
var dialer = net.Dialer{
	Timeout:         time.Second,
	KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: heartbeatMS / 1000},
}

// conversation is a neighbour's connection, on which it waits for each answer.
type conversation struct {
	*wire.Client
	socket net.Conn
}

// connected calls use with a connection to a node, if one can be made. It lasts until use
// returns, or ctx ends.
func connected(ctx context.Context, node systems.Node, use func(net.Conn)) {
	socket, err := dialer.DialContext(ctx, "tcp", node.TCP)
	if err != nil {
		return
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	use(socket)
}

// talk is connected for one that speaks NSQ's protocol.
func talk(ctx context.Context, node systems.Node, use func(*conversation)) {
	connected(ctx, node, func(socket net.Conn) {
		use(&conversation{wire.NewClient(wire.ClientConfig{ClientID: "neighbour", HeartbeatMS: heartbeatMS}), socket})
	})
}

// await sends what was said, and reads until a notice of a kind comes. False: something was
// refused, or the connection has ended.
func (c *conversation) await(kind wire.NoticeKind) bool {
	block := make([]byte, 1<<10)
	for {
		for n, more := c.Next(); more; n, more = c.Next() {
			if n.Kind == kind || n.Kind == wire.NoticeRefused || n.Kind == wire.NoticeBroken {
				return n.Kind == kind
			}
		}
		if _, err := c.socket.Write(c.TakeOutput()); err != nil {
			return false
		}
		read, err := c.socket.Read(block)
		if err != nil {
			return false
		}
		c.Feed(block[:read])
	}
}

// stall sends an upload that is not whole, waits until the node ends the connection, and
// begins again.
func stall(ctx context.Context, node systems.Node, upload []byte) {
	for ; ctx.Err() == nil; sleep(ctx, stallEvery) {
		connected(ctx, node, func(socket net.Conn) {
			if _, err := socket.Write(upload); err == nil {
				_, _ = io.Copy(io.Discard, socket) // however it ends
			}
		})
	}
}

// sleep waits, and reports whether ctx lasts still.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
