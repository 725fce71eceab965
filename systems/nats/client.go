package nats

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/history/stream"
	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	// fetchWait is how long a server may hold a consumer's fetch before it returns no
	// messages. A server that crashes never responds.
	fetchWait = 500 * time.Millisecond

	// retryDelay is the delay before a consumer fetches again after an error.
	retryDelay = 100 * time.Millisecond
)

// notStored lists the API errors that prove that no server has the message. A leader
// returns them before it proposes the message to Raft, and they depend only on the message
// and the stream's configuration. Other codes, such as 10002, 10023, 10063 and 10077, prove
// nothing: a leader can return them when it fails to apply an entry that its followers have
// stored.
var notStored = []jetstream.ErrorCode{
	10054, // the message exceeds the maximum size
	10060, // the expected stream does not match
	10097, // the header exceeds the maximum size
	10109, // the stream is sealed
}

func (s System) open(config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, s.read), target.Requeue, target.RequeueDelay, target.Forget, target.Touch, target.Credit), nil
	}
	conn, err := s.connect(config.Name, config.Brokers, adapter.NewLinks(report))
	if err != nil {
		return nil, err
	}
	js, err := jetstream.New(conn)
	if err != nil {
		return nil, err
	}
	var subject existingSubject
	return adapter.Implementing(adapter.NewProducer(report, func(ctx context.Context, e workload.Effect) ([]string, error) {
		id := e.Sends[0].ID.String()
		if s.ExistingTopic == "" {
			return publish(ctx, js, s.subjectOf(e.Topic), id, e)
		}
		to, err := subject.find(ctx, js, e.Topic)
		if err != nil {
			return nil, adapter.Refused(err)
		}
		return publish(ctx, js, to, fmt.Sprintf("%s-%x", id, sha256.Sum256(e.Sends[0].Body)), e) // other runs have the same IDs
	})), nil
}

// connect returns a connection that connects and reconnects in the background. It buffers
// nothing while it is disconnected.
func (s System) connect(name string, brokers []workload.Broker, links *adapter.Links) (*nats.Conn, error) {
	o := nats.GetDefaultOptions()
	o.Name, o.NoRandomize, o.RetryOnFailedConnect = name, true, true
	o.MaxReconnect, o.ReconnectWait, o.ReconnectBufSize = -1, 200*time.Millisecond, -1
	o.PingInterval, o.Timeout = 2*time.Second, time.Second
	o.IgnoreDiscoveredServers = true // the cluster may advertise addresses other than the ones to dial
	if err := login(s.Auth)(&o); err != nil {
		return nil, err
	}
	names, dialer := map[string]string{}, redirects{}
	o.CustomDialer, o.SkipHostLookup, o.IgnoreAuthErrorAbort = dialer, true, true
	for _, b := range brokers {
		own := cmp.Or(b.Known, b.Address)
		dialer[own] = b.Address
		o.Servers = append(o.Servers, "nats://"+own)
		names["nats://"+own] = b.Name
	}
	if links != nil {
		var mu sync.Mutex
		var server string // name of the most recently connected server
		o.ConnectedCB = func(c *nats.Conn) {
			mu.Lock()
			defer mu.Unlock()
			server = names[c.ConnectedUrl()]
			links.Up(server)
		}
		o.ReconnectedCB = o.ConnectedCB
		o.DisconnectedErrCB = func(_ *nats.Conn, err error) {
			if err == nil {
				err = nats.ErrConnectionClosed
			}
			mu.Lock()
			defer mu.Unlock()
			links.Down(server, err.Error())
		}
	}
	return o.Connect()
}

// publish sends a message with id as the JetStream message ID, so the stream drops
// duplicates; see duplication.
func publish(ctx context.Context, js jetstream.JetStream, subject, id string, e workload.Effect) ([]string, error) {
	ack, err := js.Publish(ctx, subject, e.Sends[0].Body, jetstream.WithMsgID(id), jetstream.WithRetryAttempts(0))
	if err != nil {
		return nil, outcome(err)
	}
	if ack.Duplicate {
		err = adapter.ErrDuplicate
	}
	if ack.Sequence == 0 { // releases before 2.11 name no sequence for a duplicate of a message that they are still replicating
		return nil, err
	}
	return []string{positionOf(ack.Sequence)}, err
}

// outcome marks the errors after which the message is surely not stored. After any other
// error the outcome is unknown.
func outcome(err error) error {
	answer, answered := errors.AsType[*jetstream.APIError](err)
	switch {
	case errors.Is(err, jetstream.ErrNoStreamResponse), // no server was subscribed to the NATS subject
		errors.Is(err, nats.ErrReconnectBufExceeded), // there was no connection
		answered && slices.Contains(notStored, answer.ErrorCode):
		return adapter.Refused(err)
	}
	return err
}

// consumerConfig returns the configuration of a channel's durable consumer. A lease of 0
// selects NATS's default.
func consumerConfig(channel string, lease time.Duration) jetstream.ConsumerConfig {
	return jetstream.ConsumerConfig{Durable: channel, AckPolicy: jetstream.AckExplicitPolicy, AckWait: lease}
}

// read implements adapter.Read. Each fetch asks for as many messages as the consumer's
// in-flight limit still allows.
func (s System) read(ctx context.Context, c *adapter.Consumer, _ workload.Broker) error {
	conn, err := s.connect(c.Name, c.Brokers, c.Links)
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	config := s.channelConfig(c.Channel, time.Duration(c.MsgTimeout))
	config.FilterSubject = s.filterOf(c.Topic)
	consumer, err := openConsumer(ctx, js, c.Topic, config)
	if err != nil {
		return err
	}
	for room := c.Room(); room > 0; room = c.Room() {
		if err := s.fetch(c, consumer, room); err != nil {
			time.Sleep(retryDelay)
		}
	}
	<-c.Settled()
	return conn.FlushTimeout(time.Second)
}

// openConsumer returns a channel's durable consumer, with the lease of config. It changes as little
// as it can, so that it does not hide the loss of that consumer.
func openConsumer(ctx context.Context, js jetstream.JetStream, topic string, config jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	consumer, err := js.Consumer(ctx, topic, config.Durable)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		config.Description = createdByClient
		return js.CreateConsumer(ctx, topic, config)
	}
	if err != nil || consumer.CachedInfo().Config.AckWait == config.AckWait {
		return consumer, err
	}
	config.Description = consumer.CachedInfo().Config.Description
	return js.UpdateConsumer(ctx, topic, config)
}

// fetch requests a batch of messages and delivers them. It waits until the server ends the
// request, or one second past the request's expiry. Returning earlier would cause messages
// in transit to be redelivered later, out of order.
func (s System) fetch(c *adapter.Consumer, from jetstream.Consumer, most int) error {
	asked := stream.Now()
	batch, err := from.Fetch(most, jetstream.FetchMaxWait(fetchWait))
	if err != nil {
		return err
	}
	for m := range batch.Messages() {
		about, err := m.Metadata()
		if err != nil {
			return err
		}
		d := workload.Delivery{Position: positionIn(m.Headers(), about.Sequence.Stream), Attempts: int(about.NumDelivered), Body: m.Data(), AskedAt: asked}
		c.Deliver(d, func(ctx context.Context, e workload.Effect) error {
			err := answer(ctx, m, e)
			if err == nil && e.Kind == workload.FxFinish && s.Settings["double_ack"] == "final" {
				c.Confirm(d)
			}
			return err
		})
	}
	return batch.Error()
}

// answer sends the workload's response to a delivery. For a finish (an ack in NATS) it
// waits for the server's confirmation. A server that syncs every write processes acks more
// slowly than it delivers, so unconfirmed acks would queue up until their messages timed
// out.
func answer(ctx context.Context, m jetstream.Msg, e workload.Effect) error {
	switch {
	case e.Kind == workload.FxTouch:
		return m.InProgress()
	case e.Kind == workload.FxFinish:
		return m.DoubleAck(ctx)
	case e.Delay > 0:
		return m.NakWithDelay(time.Duration(e.Delay))
	}
	return m.Nak()
}
