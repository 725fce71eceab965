package client

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"pestle/broker/nsq/nsqconn"
)

// Channel is a channel of a topic, in all of the client's clusters. It is safe for concurrent use.
type Channel struct {
	client      *Client
	topic, name string
}

// Channel names a channel. It makes no request; the first Consume or Fetch creates the channel if
// the broker allows that.
func (c *Client) Channel(topic, name string) Channel { return Channel{c, topic, name} }

// subscriber is the part in which Consume and Fetch differ. Its lock also guards its subscriptions
// and their leases. All methods but drain are called with the lock held, and must not block.
type subscriber interface {
	sync.Locker
	// attach is called at the start of each connection, and detach at least once when it stops delivering.
	attach(*subscription)
	detach(*subscription)
	receive(*Delivery)
	// interrupt is called when a lease that the application holds is lost.
	interrupt(*lease)
	// wantsMessages reports whether waiting messages should be kept.
	wantsMessages() bool
	// extendsLeases reports whether the library extends the leases that the application holds.
	extendsLeases() bool
	// drain returns when no more answers are to be waited for.
	drain()
}

// subscribe keeps a subscription to each cluster until the context ends, and then closes them. It
// ends the context itself if the client is closed or a cluster refuses the subscription for good,
// and returns that reason. The callback learns of each cluster that cannot be reached.
func (ch Channel) subscribe(ctx context.Context, cancel context.CancelFunc, to subscriber, unreachable func(cluster string, err error)) error {
	defer cancel()
	c := ch.client
	if err := errors.Join(checkName("topic", ch.topic), checkName("channel", ch.name)); err != nil {
		return err
	}
	clientID, err := c.addSubscriber()
	if err != nil {
		return err
	}
	defer c.subscribed.Done()
	denials := make(chan error, len(c.cfg.Clusters))
	drained := make(chan struct{})
	var links sync.WaitGroup
	for cluster := range c.cfg.Clusters {
		l := link{
			Client: c, cluster: cluster, topic: ch.topic, channel: ch.name, clientID: clientID,
			serve: func(conn *nsqconn.Conn) (bool, error) {
				return false, serveSubscription(ctx, ch, cluster, conn, to, drained)
			},
			exhausted: func(err error, fatal bool) {
				if unreachable(cluster, err); fatal {
					denials <- fmt.Errorf("subscribe to %s/%s: %w", ch.topic, ch.name, err)
					<-ctx.Done()
				}
			},
		}
		links.Go(func() { l.run(ctx) })
	}
	select {
	case <-ctx.Done():
	case err = <-denials:
	case <-c.open.Done():
		err = ErrClosed
	}
	cancel()
	to.drain()
	close(drained)
	links.Wait()
	return err
}

// addSubscriber makes Close wait for a subscriber, and returns its client ID. The IDs differ,
// because a cluster delivers a partition to only one connection of a client at a time.
func (c *Client) addSubscriber() (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open.Err() != nil {
		return "", ErrClosed
	}
	c.subscribed.Add(1)
	if c.subscribers++; c.subscribers == 1 {
		return c.cfg.ClientID, nil
	}
	return fmt.Sprintf("%s/%d", c.cfg.ClientID, c.subscribers), nil
}
