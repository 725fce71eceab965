package pestle

import (
	"context"
	"io"
	"net"
	"time"

	wire "pestle/broker/nsq"
	"pestle/systems"
	"pestle/systems/internal/secure"
)

// heartbeatMS is the background clients' heartbeat interval. It is longer than any fault,
// so that brokers never time these clients out.
const heartbeatMS = 60_000

// dialer uses frequent TCP keepalives to detect within seconds that a broker's machine has
// lost power.
var dialer = net.Dialer{
	Timeout:         time.Second,
	KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: heartbeatMS / 1000},
}

// syncConn is a background client's NSQ connection. It is synchronous: the caller waits for
// each response.
type syncConn struct {
	*wire.Client
	socket net.Conn
}

// withSocket dials a node and runs the callback with the connection, or does nothing if the
// dial fails. The connection closes when the callback returns or ctx is done.
func withSocket(ctx context.Context, node systems.Node, use func(net.Conn)) {
	withDialedSocket(ctx, &dialer, node, use)
}

// withDialedSocket is like withSocket, but uses the given dialer.
func withDialedSocket(ctx context.Context, d *net.Dialer, node systems.Node, use func(net.Conn)) {
	socket, err := d.DialContext(ctx, "tcp", node.TCP)
	if err != nil {
		return
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	if conn, err := secure.UpgradeNSQ(ctx, socket, node.Certificates); err == nil {
		use(conn)
	}
}

// withNSQConn is like withSocket, but wraps the connection in an NSQ protocol client.
func withNSQConn(ctx context.Context, node systems.Node, use func(*syncConn)) {
	withSocket(ctx, node, func(socket net.Conn) {
		use(&syncConn{wire.NewClient(wire.ClientConfig{ClientID: "neighbour", HeartbeatMS: heartbeatMS}), socket})
	})
}

// await flushes the buffered commands and reads until a response of the given kind arrives.
// It returns false if the broker sends an error or the connection closes first.
func (c *syncConn) await(kind wire.NoticeKind) bool {
	_, ok := c.next(kind)
	return ok
}

// next is like await, but also returns the response.
func (c *syncConn) next(kind wire.NoticeKind) (wire.Notice, bool) {
	block := make([]byte, 1<<10)
	for {
		for n, more := c.Next(); more; n, more = c.Next() {
			if n.Kind == kind || n.Kind == wire.NoticeRefused || n.Kind == wire.NoticeBroken {
				return n, n.Kind == kind
			}
		}
		if _, err := c.socket.Write(c.TakeOutput()); err != nil {
			return wire.Notice{}, false
		}
		read, err := c.socket.Read(block)
		if err != nil {
			return wire.Notice{}, false
		}
		c.Feed(block[:read])
	}
}

// stall repeatedly sends an incomplete upload and waits for the node to close the
// connection, until ctx is done.
func stall(ctx context.Context, node systems.Node, upload []byte) {
	for ; ctx.Err() == nil; sleep(ctx, stallEvery) {
		withSocket(ctx, node, func(socket net.Conn) {
			if _, err := socket.Write(upload); err == nil {
				_, _ = io.Copy(io.Discard, socket) // wait for the connection to close, for any reason
			}
		})
	}
}

// sleep waits for d and returns true, or returns false as soon as ctx is done.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
