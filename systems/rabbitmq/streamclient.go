package rabbitmq

import (
	"context"
	"errors"
	"time"

	"github.com/Azure/go-amqp"

	"pestle/systems/adapter"
	"pestle/systems/rabbitmq/stream"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// storePause is the pause after an offset was stored, for which the stream gets a chunk.
	storePause = 100 * time.Millisecond

	// round is that of every assignment: RabbitMQ does not number them, and gives a stream
	// to another member only when the one that had it is gone.
	round = 1
)

// Connect implements systems.System.
func (*Streams) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, func(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
			return member{Consumer: c, report: report, broker: to.Name}.read(ctx, to.Address)
		}), target.Credit), nil
	}
	line := &adapter.Line[*stream.Conn]{Links: adapter.NewLinks(report), Brokers: config.Brokers, Dial: func(ctx context.Context, to workload.Broker) (*stream.Conn, error) {
		return stream.Dial(ctx, config.Name, to.Address)
	}}
	return adapter.Implementing(adapter.NewProducer(report, func(ctx context.Context, e workload.Effect) ([]string, error) {
		return nil, publishOver(ctx, line, e)
	})), nil
}

func publishOver(ctx context.Context, line *adapter.Line[*stream.Conn], e workload.Effect) error {
	conn, life, err := line.Get(ctx)
	if err == nil && conn.Err() != nil { // it was lost while nobody sent
		line.Lost(life, conn.Err())
		conn, life, err = line.Get(ctx)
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
		line.Lost(life, conn.Err())
	}
	if code, told := errors.AsType[stream.Code](err); told && code.NotStored() {
		return adapter.Refused(err)
	}
	return err
}

// member is a consumer in its channel's group, over one connection.
type member struct {
	*adapter.Consumer
	report func(workload.Event)
	broker string
}

// read implements adapter.Read. It gets messages once it is the one that reads.
func (m member) read(ctx context.Context, address string) error {
	within, cancel := context.WithTimeout(ctx, dialWithin)
	defer cancel()
	conn, err := stream.Dial(within, m.Name, address)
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
		within, cancel := context.WithTimeout(ctx, dialWithin)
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
	within, cancel = context.WithTimeout(context.Background(), dialWithin)
	defer cancel()
	_, err = conn.Stored(within, m.Topic, m.Channel) // what was stored has arrived by then
	return err
}

// follow hands messages over from an offset on.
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
