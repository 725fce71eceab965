package rabbitmq

import (
	"context"
	"errors"
	"time"

	"github.com/Azure/go-amqp"

	"pestle/systems/adapter"
	"pestle/systems/internal/rabbitmq/stream"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// storePause is the delay between offset commits, each of which appends a chunk to the
	// stream.
	storePause = 100 * time.Millisecond

	// round is the group generation reported for every assignment. RabbitMQ does not number
	// generations, and reassigns a stream only when its active consumer is gone.
	round = 1
)

// Connect implements systems.System.
func (s *Streams) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, func(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
			return member{Consumer: c, report: report, broker: to.Name}.read(ctx, secure.Broker(to, s.Auth))
		}), target.Credit), nil
	}
	line := &adapter.Line[*stream.Conn]{Links: adapter.NewLinks(report), Brokers: config.Brokers, Dial: func(ctx context.Context, to workload.Broker) (*stream.Conn, error) {
		return dialStream(ctx, config.Name, secure.Broker(to, s.Auth))
	}}
	return adapter.Implementing(adapter.NewProducer(report, func(ctx context.Context, e workload.Effect) ([]string, error) {
		return nil, publishOver(ctx, line, e)
	})), nil
}

func publishOver(ctx context.Context, line *adapter.Line[*stream.Conn], e workload.Effect) error {
	conn, generation, err := line.Get(ctx)
	if err == nil && conn.Err() != nil { // the connection was lost while idle
		line.Lost(generation, conn.Err())
		conn, generation, err = line.Get(ctx)
	}
	if err != nil {
		return err
	}
	message, err := (&amqp.Message{Data: [][]byte{e.Sends[0].Body}}).MarshalBinary()
	if err != nil {
		return adapter.Refused(err)
	}
	to, err := conn.Publisher(ctx, e.Topic)
	if err != nil {
		err = adapter.Refused(err)
	} else {
		err = to.Publish(ctx, message)
	}
	if conn.Err() != nil {
		line.Lost(generation, conn.Err())
	}
	if code, ok := errors.AsType[stream.Code](err); ok && code.NotStored() {
		return adapter.Refused(err)
	}
	return err
}

// member is a consumer in a channel's consumer group, for the lifetime of one connection.
type member struct {
	*adapter.Consumer
	report func(workload.Event)
	broker string
}

// read implements adapter.Read. The member receives messages only after it becomes the
// group's active consumer.
func (m member) read(ctx context.Context, to secure.Endpoint) error {
	within, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := dialStream(within, m.Name, to)
	if err != nil {
		return err
	}
	defer conn.Close()
	group, err := conn.Join(within, m.Topic, m.Channel)
	if err != nil {
		return err
	}
	m.Up(m.broker)
	var from uint64
	err = group.Turn(ctx, func() (stream.From, error) {
		within, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		from, err = storedOf(within, conn, m.Topic, m.Channel)
		return stream.At(from), err
	})
	if err != nil {
		return err
	}
	m.report(workload.Event{Kind: workload.EvAssigned, Position: position(from), Try: round})
	finished, stored := adapter.FinishedTo(int64(from)), make(chan struct{})
	storing, stop := context.WithCancel(context.Background())
	go func() {
		defer close(stored)
		finished.Commit(storing, storePause, func(offset int64) error { return conn.Store(m.Topic, m.Channel, uint64(offset)) })
	}()
	defer func() {
		stop()
		<-stored
	}()
	if err := m.follow(ctx, conn, group, from, finished); ctx.Err() == nil {
		return err
	}
	<-m.Settled()
	stop()
	<-stored
	within, cancel = context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	_, err = conn.Stored(within, m.Topic, m.Channel) // this round trip ensures that the node received the last Store
	return err
}

// follow delivers the stream's messages to the workload, starting at the given offset.
func (m member) follow(ctx context.Context, conn *stream.Conn, group *stream.Subscription, from uint64, finished *adapter.Finished) error {
	for {
		chunk, err := group.Next(ctx)
		if err != nil {
			return err
		}
		for _, one := range chunk {
			if one.Offset < from {
				continue
			}
			if m.Room() == 0 {
				return ctx.Err()
			}
			if conn.Err() != nil {
				return conn.Err()
			}
			finished.Begin(int64(one.Offset))
			body, damage := bodyOf(one)
			m.Deliver(workload.Delivery{Target: m.broker, Position: position(one.Offset), Attempts: 1, Body: body, Damage: damage},
				func(context.Context, workload.Effect) error { finished.End(int64(one.Offset)); return nil })
		}
	}
}
