package pestle

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	wire "pestle/broker/nsq"
	"pestle/systems"
	"pestle/systems/target"
)

// The topics of the neighbours, and the channel that keeps the backlog.
const (
	backlogTopic  = "neighbours.backlog"
	listenerTopic = "neighbours.listeners"
	deferralTopic = "neighbours.deferrals"
	stalledTopic  = "neighbours.stalled"
	unread        = "unread"
)

const (
	batchOf    = 2000 // messages of the backlog at once, as far as a broker takes them
	batchCost  = 8    // bytes of each in a batch, or more
	deferEvery = 500 * time.Millisecond
	stallEvery = 5 * time.Second // after a stalled upload was ended
	againEvery = 100 * time.Millisecond
	ackWithin  = 3 * time.Second

	// awayAtMost is for how long a broker surely keeps the ephemeral channel of a client that
	// it has lost: half of what it promises.
	awayAtMost = time.Minute
)

// neighbours implements systems.Neighbours.
type neighbours struct {
	System
	target.Neighbours
	nodes     []systems.Node
	listeners []*listener
}

// listener keeps an ephemeral channel at one node, and takes nothing from it. It never
// ends its connection, and makes another one when the node has.
type listener struct {
	node       systems.Node
	subscribed atomic.Bool
	excused    atomic.Bool // it was away for so long that its channel may have gone
}

func (l *listener) channel() string { return l.node.Name + "#ephemeral" }

// Settle implements systems.Shared.
func (s System) Settle(ctx context.Context, nodes []systems.Node, who target.Neighbours) (systems.Neighbours, error) {
	n := &neighbours{System: s, Neighbours: who, nodes: nodes}
	if who.Backlog > 0 {
		n.fill(ctx)
	}
	if who.Regular {
		for _, node := range nodes {
			l := &listener{node: node}
			n.listeners = append(n.listeners, l)
			go l.listen(ctx)
			for !l.subscribed.Load() && sleep(ctx, againEvery) {
			}
		}
		n.publish(ctx, listenerTopic, 1)
	}
	return n, ctx.Err()
}

// fill publishes the backlog.
func (n *neighbours) fill(ctx context.Context) {
	for n.Create(ctx, n.nodes[0], backlogTopic, "") != nil || n.Create(ctx, n.nodes[0], backlogTopic, unread) != nil {
		if !sleep(ctx, againEvery) {
			return
		}
	}
	n.publish(ctx, backlogTopic, n.Backlog)
}

// publish returns when so many small messages were acked, by whichever node does it.
func (n *neighbours) publish(ctx context.Context, topic string, left int64) {
	batch := slices.Repeat([][]byte{[]byte("wait")}, int(min(batchOf, n.largestBatch()/batchCost-1)))
	for turn := 0; left > 0 && sleep(ctx, againEvery); turn++ {
		talk(ctx, n.nodes[turn%len(n.nodes)], func(c *conversation) {
			for left > 0 {
				size := min(left, int64(len(batch)))
				if c.MultiPublish(topic, batch[:size]); !c.await(wire.NoticePublished) {
					return
				}
				left -= size
			}
		})
	}
}

// largestBatch is the size of the largest MPUB that the brokers take, in bytes.
func (n *neighbours) largestBatch() int64 {
	if n.Knobs != nil && n.Knobs.Largest > 0 {
		return n.Knobs.Largest
	}
	return wire.DefaultLimits().MaxBodySize
}

func (l *listener) listen(ctx context.Context) {
	for left := time.Now(); ctx.Err() == nil; sleep(ctx, againEvery) {
		talk(ctx, l.node, func(c *conversation) {
			if c.Subscribe(listenerTopic, l.channel()); !c.await(wire.NoticeSubscribed) {
				return
			}
			if time.Since(left) > awayAtMost {
				l.excused.Store(true)
			}
			l.subscribed.Store(true)
			c.await(0)
			l.subscribed.Store(false)
			left = time.Now()
		})
	}
}

// Disturb implements systems.Neighbours.
func (n *neighbours) Disturb(ctx context.Context) {
	for _, l := range n.listeners {
		go postpone(ctx, l.node)
	}
	if n.Stalled > 0 {
		upload := n.unfinished()
		for range n.Stalled {
			go stall(ctx, n.nodes[0], upload)
		}
	}
}

// postpone publishes messages that are deferred by 1 to 8 hours. What a node allows of that
// is for it to say.
func postpone(ctx context.Context, node systems.Node) {
	for turn := 0; sleep(ctx, deferEvery); turn++ {
		talk(ctx, node, func(c *conversation) {
			c.DeferredPublish(deferralTopic, time.Hour.Milliseconds()<<(turn%4), []byte("later"))
			c.await(wire.NoticePublished)
		})
	}
}

// unfinished returns what a client without heartbeats sends for the largest batch, but for
// the last byte.
func (n *neighbours) unfinished() []byte {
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
			return []string{"no broker that leads topic " + topic + " gives statistics"}
		}
	}
	list := n.complaints(left[backlogTopic][unread], left[listenerTopic], replaced)
	for _, l := range n.listeners {
		if l.subscribed.Load() && !takes(ctx, l.node) {
			list = append(list, l.node.Name+" has subscribers, and takes no message for topic "+deferralTopic)
		}
	}
	return list
}

// takes tells whether a node acks a plain message behind the deferred ones.
func takes(ctx context.Context, node systems.Node) (acked bool) {
	ctx, cancel := context.WithTimeout(ctx, ackWithin)
	defer cancel()
	talk(ctx, node, func(c *conversation) {
		c.Publish(deferralTopic, []byte("now"))
		acked = c.await(wire.NoticePublished)
	})
	return acked
}

// complaints judges how many messages the backlog has, and the channels of the listeners.
func (n *neighbours) complaints(backlog int64, channels map[string]int64, replaced []systems.Node) (list []string) {
	if backlog < n.Backlog {
		list = append(list, fmt.Sprintf("topic %s holds %d messages of %d that were acked, and nobody has read any", backlogTopic, backlog, n.Backlog))
	}
	for _, l := range n.listeners {
		switch held, there := channels[l.channel()]; {
		case there && slices.Contains(replaced, l.node):
			list = append(list, fmt.Sprintf("channel %s is still there, though its only client was at %s, which was replaced", l.channel(), l.node.Name))
		case held == 0 && l.subscribed.Load() && !l.excused.Load():
			list = append(list, fmt.Sprintf("channel %s has lost its message, though its client never left", l.channel()))
		}
	}
	return list
}
