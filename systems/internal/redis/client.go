package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/gomodule/redigo/redis"

	"pestle/history"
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

// errNoStream stands for the nil with which a server refuses XADD NOMKSTREAM.
const errNoStream = redis.Error("the stream does not exist")

// server is a client for one Redis server.
type server struct {
	conns *pool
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
		patient := s.clientPool(config.Name, to, sendTimeout)
		p.servers = append(p.servers, server{patient, links, to, s.acknowledgements()})
	}
	return adapter.Implementing(adapter.NewProducer(report, p.publish), target.Batch)
}

// errWritableReplica takes the place of the refusal that a read-only replica sends.
const errWritableReplica = redis.Error("READONLY the server is a replica, although it accepts writes")

// clientPool returns the connections of a producer or a consumer. In a cluster, none leads to a replica with
// "replica-read-only no", which would run the commands for itself alone.
func (s System) clientPool(name string, to workload.Broker, timeout time.Duration) *pool {
	p := newPool(name, secure.Broker(to, s.Auth), timeout)
	if s.Size() == 1 {
		return p
	}
	dial := p.dial
	p.dial = func(ctx context.Context) (*conn, error) {
		c, err := dial(ctx)
		if err != nil {
			return nil, err
		}
		if err := refuseWritableReplica(ctx, c); err != nil {
			c.close()
			return nil, err
		}
		return c, nil
	}
	return p
}

func refuseWritableReplica(ctx context.Context, c *conn) error {
	info, err := infoOf(c.do(ctx, "INFO", "replication"))
	switch {
	case answered(err): // a proxy may lack the command
		return nil
	case info["slave_read_only"] == "0":
		return errWritableReplica
	}
	return err
}

// producer publishes to the primary, which it finds by trying each server: replicas reject
// writes.
type producer struct {
	field   string // see fieldsOf
	servers []server
	turn    atomic.Int64 // index of the presumed primary, modulo len(servers)
}

func (p *producer) publish(ctx context.Context, e workload.Effect) (positions []string, err error) {
	var full error // the replicas' refusals must not take its place
	for range p.servers {
		turn := p.turn.Load()
		s := p.servers[int(turn)%len(p.servers)]
		positions, err = s.publish(ctx, e, p.field)
		if err == nil {
			return positions, nil
		}
		p.turn.CompareAndSwap(turn, turn+1)
		if needsFault(err) {
			err = adapter.Because(history.CauseErrorCode, err)
		}
		if !refused(err) {
			return nil, err
		}
		if isAtMaxmemory(err) {
			full = err
		}
	}
	return nil, adapter.Refused(cmp.Or(full, err))
}

// needsFault reports whether an error is a server's answer that only a fault can justify. A server that has
// reached maxmemory is right to refuse, and a vanished stream is a violation of its own.
func needsFault(err error) bool {
	return answered(err) && !errors.Is(err, errNoStream) && !isAtMaxmemory(err)
}

// isAtMaxmemory reports whether an error is the refusal of a server that has reached maxmemory. It may
// reach that only at the end of a transaction.
func isAtMaxmemory(err error) bool {
	return hasCode(err, "OOM", "EXECABORT Transaction discarded because of: OOM")
}

// publish appends the messages to the stream, and waits until they count as acknowledged.
func (s server) publish(ctx context.Context, e workload.Effect, field string) (positions []string, err error) {
	connected := false
	err = s.conns.with(ctx, func(c *conn) error {
		connected = true
		positions, err = add(ctx, c, e, field)
		s.reportLink(err)
		if err != nil {
			return err
		}
		return s.acks.await(ctx, c) // WAIT covers only the writes made on the same connection
	})
	if !connected {
		s.reportLink(err)
	}
	return positions, err
}

// add appends one entry to the stream, or several in a transaction. It does not recreate a stream
// that has vanished. If it returns a server's error, nothing was stored.
func add(ctx context.Context, c *conn, e workload.Effect, field string) (positions []string, err error) {
	var commands []command
	for _, one := range e.Sends {
		commands = append(commands, command{"XADD", append([]any{e.Topic, "NOMKSTREAM", "*"}, fieldsOf(field, one.Body)...)})
	}
	var replies []any
	if len(commands) == 1 {
		replies, err = c.pipeline(ctx, c.timeout, commands...)
	} else {
		replies, err = c.transact(ctx, commands...)
	}
	if err != nil {
		return nil, err
	}
	var refusal error
	for _, reply := range replies {
		position, err := redis.String(reply, nil)
		switch {
		case err == nil:
			positions = append(positions, position)
		case reply == nil:
			refusal = errNoStream
		case answered(err):
			refusal = err
		default:
			return nil, err
		}
	}
	if refusal != nil && len(positions) > 0 {
		return nil, fmt.Errorf("the server stored only %d of %d messages: %s", len(positions), len(replies), refusal.Error())
	}
	return positions, refusal
}

// reportLink reports the connection as up if the server responded, even with an error, and
// otherwise as down.
func (s server) reportLink(err error) {
	if err == nil || answered(err) {
		s.Up(s.Name)
	} else {
		s.Down(s.Name, err.Error())
	}
}

// refused reports whether an error proves that nothing was stored: the server rejected the
// command, or the dial failed.
func refused(err error) bool {
	broken, ok := errors.AsType[*net.OpError](err)
	return answered(err) || ok && broken.Op == "dial"
}

// read implements adapter.Read. It reads new entries, and periodically takes over the
// group's pending entries whose message timeout has expired.
func (s System) read(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
	return server{s.clientPool(c.Name, to, responseTimeout), c.Links, to, s.acknowledgements()}.read(ctx, c)
}

func (s server) read(ctx context.Context, c *adapter.Consumer) error {
	defer s.conns.close()
	err := s.conns.with(ctx, func(to *conn) error {
		created, err := createGroup(ctx, to, c.Topic, c.Channel)
		if !created {
			return err
		}
		return to.run(ctx, "XGROUP", "CREATECONSUMER", c.Topic, c.Channel, markerConsumer)
	})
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
		entries, err := s.fetch(c, room)
		if err != nil {
			return err
		}
		s.Up(s.Name)
		for _, one := range entries {
			s.deliver(c, one, 1, asked)
		}
	}
	<-c.Settled()
	return nil
}

// fetch returns entries that the group has not yet received, or none after blockFor.
func (s server) fetch(c *adapter.Consumer, most int) (entries []entry, err error) {
	// Do not cancel this call: entries in an abandoned response would be unavailable until
	// their message timeout expired.
	ctx := context.Background()
	err = s.conns.with(ctx, func(from *conn) error {
		entries, err = readEntriesOf(from.doBlocking(ctx, blockFor,
			"XREADGROUP", "GROUP", c.Channel, c.Name, "COUNT", most, "BLOCK", blockFor.Milliseconds(), "STREAMS", c.Topic, ">"))
		return err
	})
	return entries, err
}

// claim takes over and delivers the pending entries whose lease has expired.
func (s server) claim(c *adapter.Consumer, most int, lease time.Duration) error {
	ctx := context.Background()
	asked := stream.Now()
	entries, err := claimedEntriesOf(s.conns.do(ctx, "XAUTOCLAIM", c.Topic, c.Channel, c.Name, lease.Milliseconds(), "0", "COUNT", most))
	if err != nil {
		return err
	}
	for _, one := range entries {
		state, err := pendingEntriesOf(s.conns.do(ctx, "XPENDING", c.Topic, c.Channel, one.ID, one.ID, 1))
		if err != nil {
			return err
		}
		// A slow server can answer after the lease has expired again. If another consumer has
		// claimed the entry since, the count belongs to that consumer's delivery.
		stillOwned := len(state) == 1 && state[0].Consumer == c.Name
		if stillOwned {
			s.deliver(c, one, state[0].Deliveries, asked)
		}
	}
	return nil
}

func (s server) deliver(c *adapter.Consumer, one entry, attempts int, asked int64) {
	d := workload.Delivery{Position: one.ID, Attempts: attempts, Body: bodyOf(one), AskedAt: asked}
	c.Deliver(d, func(ctx context.Context, e workload.Effect) error {
		if e.Kind == workload.FxTouch { // XCLAIM resets the entry's idle time, which restarts its message timeout
			_, err := s.conns.do(ctx, "XCLAIM", c.Topic, c.Channel, c.Name, 0, one.ID, "JUSTID")
			return err
		}
		removed, err := redis.Int(s.conns.do(ctx, "XACK", c.Topic, c.Channel, one.ID))
		if removed == 1 && s.acks.finalXAck {
			c.Confirm(d)
		}
		return err
	})
}
