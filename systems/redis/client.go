package redis

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"pestle/history/stream"
	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	responseTimeout = 3 * time.Second

	// sendTimeout is the socket timeout for sends, most of which have an earlier deadline.
	// It is long because a paused primary still responds to all pending commands when it
	// resumes.
	sendTimeout = 10 * time.Second

	// blockFor is how long XREADGROUP waits for new entries before it returns none.
	blockFor = 200 * time.Millisecond
)

// server is a client for one Redis server.
type server struct {
	client *redis.Client // embedding it would compile a wrapper for each of its hundreds of methods
	*adapter.Links
	workload.Broker
	acks acknowledgements
}

func (s System) open(config workload.ClientConfig, report func(workload.Event)) workload.Client {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, s.read), target.Forget, target.Touch, target.Credit)
	}
	p := &producer{field: s.NamesOf(config.Topic).Field}
	links := adapter.NewLinks(report)
	for _, to := range config.Brokers {
		patient := connect(config.Name, secure.Broker(to, s.Auth)).WithTimeout(sendTimeout)
		p.servers = append(p.servers, server{patient, links, to, s.acknowledgements()})
	}
	return adapter.Implementing(adapter.NewProducer(report, p.publish), target.Batch)
}

// producer publishes to the primary, which it finds by trying each server: replicas reject
// writes.
type producer struct {
	field   string // see fieldsOf
	servers []server
	turn    atomic.Int64 // index of the presumed primary, modulo len(servers)
}

func (p *producer) publish(ctx context.Context, e workload.Effect) (positions []string, err error) {
	for range p.servers {
		turn := p.turn.Load()
		s := p.servers[int(turn)%len(p.servers)]
		positions, err = s.publish(ctx, e, p.field)
		if err == nil {
			return positions, nil
		}
		p.turn.CompareAndSwap(turn, turn+1)
		if !refused(err) {
			return nil, err
		}
	}
	return nil, adapter.Refused(err)
}

// publish appends one entry to the stream, or several in a transaction. It does not
// recreate a stream that has vanished.
func (s server) publish(ctx context.Context, e workload.Effect, field string) ([]string, error) {
	var added []*redis.StringCmd
	add := func(to redis.Cmdable) error {
		for _, one := range e.Sends {
			added = append(added, to.XAdd(ctx, &redis.XAddArgs{Stream: e.Topic, NoMkStream: true, Values: fieldsOf(field, one.Body)}))
		}
		return added[0].Err()
	}
	conn := s.client.Conn()             // WAIT covers only the writes made on the same connection
	defer func() { _ = conn.Close() }() // returns the connection to the pool
	var err error
	if len(e.Sends) == 1 {
		err = add(conn)
	} else {
		_, err = conn.TxPipelined(ctx, func(p redis.Pipeliner) error { return add(p) })
	}
	if s.reportLink(err); err != nil {
		return nil, err
	}
	if err := s.acks.await(ctx, conn); err != nil {
		return nil, err
	}
	var positions []string
	for _, one := range added {
		positions = append(positions, one.Val())
	}
	return positions, nil
}

// reportLink reports the connection as up if the server responded, even with an error, and
// otherwise as down.
func (s server) reportLink(err error) {
	if _, answered := errors.AsType[redis.Error](err); err == nil || answered {
		s.Up(s.Name)
	} else {
		s.Down(s.Name, err.Error())
	}
}

// refused reports whether an error proves that nothing was stored: the server rejected the
// command, or the dial failed.
func refused(err error) bool {
	_, answered := errors.AsType[redis.Error](err)
	broken, ok := errors.AsType[*net.OpError](err)
	return answered || ok && broken.Op == "dial"
}

// read implements adapter.Read. It reads new entries, and periodically takes over the
// group's pending entries whose message timeout has expired.
func (s System) read(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
	return server{connect(c.Name, secure.Broker(to, s.Auth)), c.Links, to, s.acknowledgements()}.read(ctx, c)
}

func (s server) read(ctx context.Context, c *adapter.Consumer) error {
	defer s.client.Close()
	created, err := createGroup(ctx, s.client, c.Topic, c.Channel)
	if created {
		err = s.client.XGroupCreateConsumer(ctx, c.Topic, c.Channel, markerConsumer).Err()
	}
	if err != nil {
		return err
	}
	lease := time.Duration(c.MsgTimeout)
	var claimed time.Time
	for room := c.Room(); room > 0; room = c.Room() {
		if time.Since(claimed) > lease/10 {
			claimed = time.Now()
			if err := s.claim(c, room, lease); err != nil {
				return err
			}
			continue
		}
		asked := stream.Now()
		// Do not cancel this call with ctx: entries in an abandoned response would be
		// unavailable until their message timeout expired.
		streams, err := s.client.XReadGroup(context.Background(), &redis.XReadGroupArgs{
			Group: c.Channel, Consumer: c.Name, Streams: []string{c.Topic, ">"}, Count: int64(room), Block: blockFor,
		}).Result()
		if err != nil && !errors.Is(err, redis.Nil) {
			return err
		}
		s.Up(s.Name)
		for _, one := range streams {
			for _, entry := range one.Messages {
				s.deliver(c, entry, 1, asked)
			}
		}
	}
	<-c.Settled()
	return nil
}

// claim takes over and delivers the pending entries whose lease has expired.
func (s server) claim(c *adapter.Consumer, most int, lease time.Duration) error {
	ctx := context.Background()
	asked := stream.Now()
	entries, _, err := s.client.XAutoClaim(ctx, &redis.XAutoClaimArgs{
		Stream: c.Topic, Group: c.Channel, Consumer: c.Name, MinIdle: lease, Start: "0", Count: int64(most),
	}).Result()
	if err != nil {
		return err
	}
	for _, entry := range entries {
		state, err := s.client.XPendingExt(ctx, &redis.XPendingExtArgs{Stream: c.Topic, Group: c.Channel, Start: entry.ID, End: entry.ID, Count: 1}).Result()
		if err != nil {
			return err
		}
		if len(state) == 1 {
			s.deliver(c, entry, int(state[0].RetryCount), asked)
		}
	}
	return nil
}

func (s server) deliver(c *adapter.Consumer, entry redis.XMessage, attempts int, asked int64) {
	d := workload.Delivery{Position: entry.ID, Attempts: attempts, Body: bodyOf(entry), AskedAt: asked}
	c.Deliver(d, func(ctx context.Context, e workload.Effect) error {
		if e.Kind == workload.FxTouch { // XCLAIM resets the entry's idle time, which restarts its message timeout
			return s.client.XClaimJustID(ctx, &redis.XClaimArgs{Stream: c.Topic, Group: c.Channel, Consumer: c.Name, Messages: []string{entry.ID}}).Err()
		}
		removed, err := s.client.XAck(ctx, c.Topic, c.Channel, entry.ID).Result()
		if removed == 1 && s.acks.finalXAck {
			c.Confirm(d)
		}
		return err
	})
}
