package pestle

import (
	"context"
	"io"
	"net"
	"time"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/internal/wait"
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
	if conn, err := secure.Node(node).UpgradeNSQ(ctx, socket); err == nil {
		use(conn)
	}
}

// withNSQConn is like withSocket, but completes the handshake of the NSQ protocol.
func withNSQConn(ctx context.Context, node systems.Node, use func(*nsqconn.Conn)) {
	secured, err := secure.Node(node).NSQConfig()
	if err != nil {
		return
	}
	conn, err := nsqconn.Dial(ctx, node.TCP, nsqconn.Config{
		Identify: wire.ClientConfig{ClientID: "neighbour", HeartbeatMS: heartbeatMS}, TLS: secured.TLS, Token: secured.Token, Dial: dialer.DialContext,
	})
	if err != nil {
		return
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Close)()
	use(conn)
}

// succeeds sends a command, and reports whether the broker accepts it.
func succeeds(ctx context.Context, conn *nsqconn.Conn, command func(*wire.Client)) bool {
	_, err := conn.Call(ctx, command)
	return err == nil
}

// stall repeatedly sends an incomplete upload and waits for the node to close the
// connection, until ctx is done.
func stall(ctx context.Context, node systems.Node, upload []byte) {
	for ; ctx.Err() == nil; wait.Sleep(ctx, stallEvery) {
		withSocket(ctx, node, func(socket net.Conn) {
			if _, err := socket.Write(upload); err == nil {
				_, _ = io.Copy(io.Discard, socket) // wait for the connection to close, for any reason
			}
		})
	}
}
