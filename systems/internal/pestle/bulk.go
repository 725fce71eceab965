package pestle

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/internal/wait"
	"pestle/systems"
)

const (
	bulkTopic, bulkChannel = "neighbours.bulk", "blocked"

	bulkEvery = 60 * time.Millisecond // interval between two messages
	// A reader alternates between reading and leaving its socket alone. The messages that
	// arrive while it is blocked are several times what the two socket buffers hold.
	readFor, blockFor = 2 * time.Second, 4 * time.Second
	bulkReady         = 200
	bulkTimeoutMS     = 8000 // message timeout; longer than blockFor

	// The receive buffer and segment size of a reader, in bytes. The kernel sizes the
	// broker's send buffer by the segment size, which is 64 KiB on the loopback device.
	readerBuffer, readerSegment = 8 << 10, 1400
)

// bulk is a stream of large messages whose consumers block the brokers' sockets. It also
// loads the links between the brokers and turns over their journal files.
type bulk struct {
	size    int
	ending  atomic.Bool     // the run is over: publish no more, and read without blocking
	readers map[string]bool // names of the nodes that have a reader
	read    func(systems.Node)

	mu       sync.Mutex
	acked    []uint64
	received map[uint64]bool
	damage   string // the first damaged message or frame
}

// startBulk starts the publisher and a reader at each node. They run until ctx is done.
func startBulk(ctx context.Context, nodes []systems.Node, size, ready int64) *bulk {
	b := &bulk{size: max(int(size), 8), readers: map[string]bool{}, received: map[uint64]bool{}}
	b.read = func(node systems.Node) {
		for ; ctx.Err() == nil; wait.Sleep(ctx, retryDelay) {
			b.consume(ctx, node, ready)
		}
	}
	b.addReaders(nodes)
	go b.publish(ctx, nodes)
	return b
}

func (b *bulk) addReaders(nodes []systems.Node) {
	for _, node := range nodes {
		if !b.readers[node.Name] {
			b.readers[node.Name] = true
			go b.read(node)
		}
	}
}

// body returns the message with the given number: the number, repeated.
func (b *bulk) body(number uint64) []byte {
	return bytes.Repeat(binary.BigEndian.AppendUint64(nil, number), b.size/8)
}

func (b *bulk) publish(ctx context.Context, nodes []systems.Node) {
	number := uint64(0)
	for turn := 0; !b.ending.Load() && wait.Sleep(ctx, retryDelay); turn++ {
		withNSQConn(ctx, nodes[turn%len(nodes)], func(conn *nsqconn.Conn) {
			for wait.Sleep(ctx, bulkEvery) && !b.ending.Load() {
				number++
				conn.Send(func(c *wire.Client) { c.Publish(bulkTopic, b.body(number)) })
				if _, err := conn.Receive(ackTimeout); err != nil {
					return
				}
				b.mu.Lock()
				b.acked = append(b.acked, number)
				b.mu.Unlock()
			}
		})
	}
}

// consume reads from one connection until it breaks.
func (b *bulk) consume(ctx context.Context, node systems.Node, ready int64) {
	narrow := dialer
	narrow.Control = func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { // if an option is refused, the socket only blocks later
			_ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, readerBuffer)
			_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, readerSegment)
		})
	}
	withDialedSocket(ctx, &narrow, node, func(socket net.Conn) {
		c := wire.NewClient(wire.ClientConfig{ClientID: "blocked-reader", HeartbeatMS: heartbeatMS, MsgTimeoutMS: bulkTimeoutMS})
		c.Subscribe(bulkTopic, bulkChannel)
		c.Ready(ready)
		block := make([]byte, 64<<10)
		for since := time.Now(); ; {
			if _, err := socket.Write(c.TakeOutput()); err != nil {
				return
			}
			if time.Since(since) > readFor && !b.ending.Load() {
				wait.Sleep(ctx, blockFor)
				since = time.Now()
			}
			n, err := socket.Read(block)
			if err != nil {
				return
			}
			c.Feed(block[:n])
			for notice, more := c.Next(); more; notice, more = c.Next() {
				b.observe(node, &notice)
				switch notice.Kind {
				case wire.NoticeDelivered:
					c.Finish(notice.ID)
				case wire.NoticeRefused, wire.NoticeBroken:
					return
				}
			}
		}
	})
}

// observe records a delivery or a protocol violation.
func (b *bulk) observe(node systems.Node, n *wire.Notice) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.damage != "":
	case n.Kind == wire.NoticeBroken:
		b.damage = node.Name + " broke the protocol on a connection whose consumer read slowly: " + n.Text
	case n.Kind != wire.NoticeDelivered:
	case len(n.Body) < 8 || !bytes.Equal(n.Body, b.body(binary.BigEndian.Uint64(n.Body))):
		b.damage = node.Name + " delivered a damaged message to a consumer that read slowly"
	default:
		b.received[binary.BigEndian.Uint64(n.Body)] = true
	}
}

// complaints ends the stream and describes what its consumers have not received intact so
// far. If durable is false, the brokers may lose messages.
func (b *bulk) complaints(nodes []systems.Node, durable bool) []string {
	b.ending.Store(true)
	b.addReaders(nodes)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.damage != "" {
		return []string{b.damage}
	}
	missing := 0
	for _, number := range b.acked {
		if !b.received[number] {
			missing++
		}
	}
	if missing > 0 && durable {
		return []string{fmt.Sprintf("%d of the %d acknowledged messages of topic %s never reached its consumers, which read slowly", missing, len(b.acked), bulkTopic)}
	}
	return nil
}
