package pestle

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/target"
)

// The topics that the background clients use, and the channel without consumers that holds
// their backlog.
const (
	backlogTopic  = "neighbours.backlog"
	listenerTopic = "neighbours.listeners"
	deferralTopic = "neighbours.deferrals"
	stalledTopic  = "neighbours.stalled"
	unread        = "unread"
)

const (
	backlogBatch = 2000 // backlog messages per MPUB, unless the broker's size limit allows fewer
	batchCost    = 8    // bytes to allow per message in an MPUB
	deferEvery   = 500 * time.Millisecond
	stallEvery   = 5 * time.Second // delay before a stalled upload is restarted
	retryDelay   = 100 * time.Millisecond
	ackTimeout   = 3 * time.Second

	// maxAbsence is how long a background subscriber may be disconnected and still expect
	// its ephemeral channel to exist. It is half of what the broker guarantees.
	maxAbsence = time.Minute
)

// neighbours implements systems.Neighbours.
type neighbours struct {
	System
	target.Neighbours
	nodes     []systems.Node
	listeners []*listener
	bulk      *bulk  // nil unless the stream of large messages has started
	crashed   string // the complaint of the crash-looping consumer, or ""
}

// listener holds an ephemeral channel open at one node without consuming from it. It never
// disconnects voluntarily, and reconnects if the node closes the connection.
type listener struct {
	node       systems.Node
	subscribed atomic.Bool
	timedOut   atomic.Bool // was disconnected for longer than maxAbsence, so its channel may have been deleted
}

func (l *listener) channel() string { return l.node.Name + "#ephemeral" }

// Settle implements systems.Shared.
func (s System) Settle(ctx context.Context, nodes []systems.Node, who target.Neighbours) (systems.Neighbours, error) {
	n := &neighbours{System: s, Neighbours: who, nodes: nodes}
	if who.Backlog > 0 {
		n.fill(ctx)
	}
	if who.CrashLoop {
		n.crashed = n.crashLoop(ctx)
	}
	if who.Regular {
		for _, node := range nodes {
			l := &listener{node: node}
			n.listeners = append(n.listeners, l)
			go l.listen(ctx)
			for !l.subscribed.Load() && wait.Sleep(ctx, retryDelay) {
			}
		}
		n.publish(ctx, listenerTopic, 1)
	}
	return n, ctx.Err()
}

// fill publishes the background clients' backlog: messages that nobody consumes.
func (n *neighbours) fill(ctx context.Context) {
	for n.Create(ctx, n.nodes[0], backlogTopic, "") != nil || n.Create(ctx, n.nodes[0], backlogTopic, unread) != nil {
		if !wait.Sleep(ctx, retryDelay) {
			return
		}
	}
	n.publish(ctx, backlogTopic, n.Backlog)
}

// publish publishes small messages until the given number are acknowledged, trying the
// nodes in turn.
func (n *neighbours) publish(ctx context.Context, topic string, left int64) {
	batch := slices.Repeat([][]byte{[]byte("wait")}, int(min(backlogBatch, n.largestBatch()/batchCost-1)))
	for turn := 0; left > 0 && wait.Sleep(ctx, retryDelay); turn++ {
		withNSQConn(ctx, n.nodes[turn%len(n.nodes)], func(conn *nsqconn.Conn) {
			for left > 0 {
				size := min(left, int64(len(batch)))
				if !succeeds(ctx, conn, func(c *wire.Client) { c.MultiPublish(topic, batch[:size]) }) {
					return
				}
				left -= size
			}
		})
	}
}

// largestBatch returns the size of the largest MPUB that the brokers accept, in bytes.
func (n *neighbours) largestBatch() int64 {
	if n.Knobs != nil && n.Knobs.Largest > 0 {
		return n.Knobs.Largest
	}
	return wire.DefaultLimits().MaxBodySize
}

func (l *listener) listen(ctx context.Context) {
	for left := time.Now(); ctx.Err() == nil; wait.Sleep(ctx, retryDelay) {
		withNSQConn(ctx, l.node, func(conn *nsqconn.Conn) {
			if !succeeds(ctx, conn, func(c *wire.Client) { c.Subscribe(listenerTopic, l.channel()) }) {
				return
			}
			if time.Since(left) > maxAbsence {
				l.timedOut.Store(true)
			}
			l.subscribed.Store(true)
			for err := error(nil); err == nil; {
				_, err = conn.Receive(0)
			}
			l.subscribed.Store(false)
			left = time.Now()
		})
	}
}

// Disturb implements systems.Neighbours.
func (n *neighbours) Disturb(ctx context.Context) {
	for _, l := range n.listeners {
		go publishDeferred(ctx, l.node)
	}
	if n.BulkSize > 0 {
		ready := int64(bulkReady)
		if n.Knobs != nil && n.Knobs.Ready > 0 {
			ready = min(ready, n.Knobs.Ready)
		}
		n.bulk = startBulk(ctx, n.nodes, n.BulkSize, ready)
	}
	if n.Stalled > 0 {
		upload := n.truncatedUpload()
		for range n.Stalled {
			go stall(ctx, n.nodes[0], upload)
		}
	}
}

// publishDeferred periodically publishes messages deferred by 1 to 8 hours. The node is
// free to reject delays above its limit.
func publishDeferred(ctx context.Context, node systems.Node) {
	for turn := 0; wait.Sleep(ctx, deferEvery); turn++ {
		withNSQConn(ctx, node, func(conn *nsqconn.Conn) {
			succeeds(ctx, conn, func(c *wire.Client) {
				c.DeferredPublish(deferralTopic, time.Hour.Milliseconds()<<(turn%4), []byte("later"))
			})
		})
	}
}

// truncatedUpload returns the bytes of an upload that never completes. They disable
// heartbeats and then send the largest allowed MPUB without its last byte.
func (n *neighbours) truncatedUpload() []byte {
	const messages = 8
	c := wire.NewClient(wire.ClientConfig{HeartbeatMS: -1})
	c.MultiPublish(stalledTopic, slices.Repeat([][]byte{make([]byte, n.largestBatch()/messages-batchCost)}, messages))
	all := c.TakeOutput()
	return all[:len(all)-1]
}

// Complaints implements systems.Neighbours.
func (n *neighbours) Complaints(ctx context.Context, nodes, replaced []systems.Node) []string {
	left := map[string]map[string]int64{}
	for _, topic := range []string{backlogTopic, listenerTopic} {
		if topic == backlogTopic && n.Backlog == 0 || topic == listenerTopic && !n.Regular {
			continue
		}
		if left[topic] = n.Survey(ctx, nodes, topic).Left; left[topic] == nil {
			return []string{"no leader of topic " + topic + " reports statistics"}
		}
	}
	list := n.complaints(left[backlogTopic][unread], left[listenerTopic], replaced)
	if n.crashed != "" {
		list = append(list, n.crashed)
	}
	if n.bulk != nil {
		list = append(list, n.bulk.complaints(nodes, n.Durability != "memory")...)
	}
	for _, l := range n.listeners {
		if l.subscribed.Load() && !acceptsPublish(ctx, l.node) {
			list = append(list, l.node.Name+" serves subscribers but does not acknowledge a publish to topic "+deferralTopic)
		}
	}
	return list
}

// acceptsPublish reports whether a node acknowledges an ordinary message on the topic that
// holds the deferred messages.
func acceptsPublish(ctx context.Context, node systems.Node) (acked bool) {
	ctx, cancel := context.WithTimeout(ctx, ackTimeout)
	defer cancel()
	withNSQConn(ctx, node, func(conn *nsqconn.Conn) {
		acked = succeeds(ctx, conn, func(c *wire.Client) { c.Publish(deferralTopic, []byte("now")) })
	})
	return acked
}

// complaints checks that the background clients' backlog and ephemeral channels still
// exist, and returns a description of each violation.
func (n *neighbours) complaints(backlog int64, channels map[string]int64, replaced []systems.Node) (list []string) {
	if backlog < n.Backlog {
		list = append(list, fmt.Sprintf("topic %s holds %d of its %d acknowledged messages, although none was consumed", backlogTopic, backlog, n.Backlog))
	}
	for _, l := range n.listeners {
		switch held, there := channels[l.channel()]; {
		case there && slices.Contains(replaced, l.node):
			list = append(list, fmt.Sprintf("ephemeral channel %s still exists, but should have been deleted: its only client was connected to %s, and that broker was replaced", l.channel(), l.node.Name))
		case held == 0 && l.subscribed.Load() && !l.timedOut.Load():
			list = append(list, fmt.Sprintf("ephemeral channel %s lost the message that a background client kept in it, although that client never closed its connection", l.channel()))
		}
	}
	return list
}
