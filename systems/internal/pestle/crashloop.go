package pestle

import (
	"context"
	"fmt"
	"time"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/internal/wait"
	"pestle/systems"
)

const (
	crashTopic, crashChannel = "neighbours.crashes", "crashing"

	// clientAttempts is the number of deliveries after which NSQ's clients discard a message
	// by default.
	clientAttempts = 5
	crashes        = clientAttempts + 2
	crashHolds     = 4                      // messages that the consumer holds when it crashes
	crashWithin    = 500 * time.Millisecond // how long the consumer waits for those messages
)

// crashLoop runs a consumer that crashes repeatedly while it holds messages, with enough
// other messages waiting. It returns a complaint if the crashes use up a message's attempts.
func (n *neighbours) crashLoop(ctx context.Context) (complaint string) {
	n.publish(ctx, crashTopic, 4*crashes*crashHolds)
	// Some releases deliver only at the topic's leader, so move on from a node that is silent.
	for crashed, silent := 0, 0; crashed < crashes && silent < 2*len(n.nodes) && ctx.Err() == nil; {
		switch attempts := crashOnce(ctx, n.nodes[silent%len(n.nodes)]); {
		case attempts == 0:
			silent++
		case attempts > clientAttempts:
			return fmt.Sprintf("after %d quick crashes of a consumer, a message of topic %s was delivered with attempt %d while other messages had not been tried, so an NSQ client would discard it", crashed, crashTopic, attempts)
		default:
			crashed++
		}
	}
	return ""
}

// crashOnce takes messages and disconnects without responding. It returns their highest
// attempt number, or 0 if no message arrived.
func crashOnce(ctx context.Context, node systems.Node) (attempts uint16) {
	ctx, cancel := context.WithTimeout(ctx, crashWithin)
	defer cancel()
	withNSQConn(ctx, node, func(conn *nsqconn.Conn) {
		if !succeeds(ctx, conn, func(c *wire.Client) { c.Subscribe(crashTopic, crashChannel) }) {
			return
		}
		conn.Send(func(c *wire.Client) { c.Ready(crashHolds) })
		for range crashHolds {
			delivery, err := conn.Receive(0)
			if err != nil {
				return
			}
			attempts = max(attempts, delivery.Attempts)
		}
	})
	wait.Sleep(ctx, retryDelay) // the time that the consumer takes to restart
	return attempts
}
