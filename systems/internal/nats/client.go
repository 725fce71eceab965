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

	"pestle/history"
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

// idInProcess is the API error for a message ID that the leader has proposed to Raft, and not stored yet.
const idInProcess jetstream.ErrorCode = 10158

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
	case answered && answer.ErrorCode == idInProcess:
		return adapter.Because(history.CauseIDInUse, err)
	}
	return err
}

// consumerConfig returns the configuration of a channel's durable consumer. A lease of 0
// selects NATS's default.
func consumerConfig(channel string, lease time.Duration) jetstream.ConsumerConfig {
	return jetstream.ConsumerConfig{Durable: channel, AckPolicy: jetstream.AckExplicitPolicy, AckWait: lease}
}

// read implements adapter.Read.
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
	config := s.withDelivery(c.Topic, s.channelConfig(c.Channel, time.Duration(c.MsgTimeout)))
	config.FilterSubject = s.filterOf(c.Topic)
	if err := ensureConsumer(ctx, js, c.Topic, config); err != nil {
		return err
	}
	if s.pushes() {
		err = s.receive(ctx, c, conn, config)
	} else {
		err = s.pull(ctx, c, js)
	}
	if err != nil {
		return err
	}
	<-c.Settled()
	return conn.FlushTimeout(time.Second)
}

// ensureConsumer makes sure that a channel's durable consumer exists, with the lease of config. It
// changes as little as it can, so that it does not hide the loss of that consumer.
func ensureConsumer(ctx context.Context, js jetstream.JetStream, topic string, config jetstream.ConsumerConfig) error {
	current, err := storedConfig(ctx, js, topic, config.Durable)
	switch {
	case hasCode(err, jetstream.JSErrCodeConsumerNotFound):
		config.Description = createdByClient
		_, err = js.CreateConsumer(ctx, topic, config)
	case err == nil && current.AckWait != config.AckWait:
		config.Description = current.Description
		_, err = js.UpdateConsumer(ctx, topic, config)
	}
	return err
}

// storedConfig returns the configuration of a pull or push consumer.
func storedConfig(ctx context.Context, js jetstream.JetStream, topic, channel string) (jetstream.ConsumerConfig, error) {
	var info struct{ Config jetstream.ConsumerConfig }
	err := call(ctx, js, "CONSUMER.INFO."+topic+"."+channel, nil, &info)
	return info.Config, err
}

// pull delivers messages until the consumer stops. Each fetch asks for as many messages as the
// consumer's in-flight limit still allows.
func (s System) pull(ctx context.Context, c *adapter.Consumer, js jetstream.JetStream) error {
	consumer, err := js.Consumer(ctx, c.Topic, c.Channel)
	if err != nil {
		return err
	}
	for room := c.Room(); room > 0; room = c.Room() {
		if err := s.fetch(c, consumer, room); err != nil {
			time.Sleep(retryDelay)
		}
	}
	return nil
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
		s.deliver(c, m, d)
	}
	return batch.Error()
}

// answerable is a delivered message.
type answerable interface {
	InProgress() error
	DoubleAck(ctx context.Context) error
	Nak() error
	NakWithDelay(delay time.Duration) error
}

// deliver hands a message to the workload.
func (s System) deliver(c *adapter.Consumer, m answerable, d workload.Delivery) {
	c.Deliver(d, func(ctx context.Context, e workload.Effect) error {
		err := answer(ctx, m, e)
		if err == nil && e.Kind == workload.FxFinish && s.Settings["double_ack"] == "final" {
			c.Confirm(d)
		}
		return err
	})
}

// answer sends the workload's response to a delivery. For a finish (an ack in NATS) it
// waits for the server's confirmation. A server that syncs every write processes acks more
// slowly than it delivers, so unconfirmed acks would queue up until their messages timed
// out.
func answer(ctx context.Context, m answerable, e workload.Effect) error {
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
