package nats

import (
	"cmp"
	"context"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/history/stream"
	"pestle/systems/adapter"
	"pestle/workload"
)

// This file reads channels through push consumers with flow control.

// maxPushed is how many messages of a channel may be unacknowledged. With NATS's default of 1,000,
// the acks of a backlog would wait for their syncs until the messages timed out. A standalone
// server processes acks more slowly still.
const maxPushed, maxPushedAlone = 64, 12

// pushes reports whether the channels are push consumers. Users' programs expect pull consumers.
func (s System) pushes() bool { return s.Settings["consumers"] == "push" && !s.Redeclared }

// withDelivery makes a channel's durable consumer a push consumer, if the settings ask for that.
func (s System) withDelivery(topic string, config jetstream.ConsumerConfig) jetstream.ConsumerConfig {
	if !s.pushes() {
		return config
	}
	config.DeliverSubject = "pestle.push." + topic + "." + config.Durable
	config.DeliverGroup = config.Durable
	config.FlowControl = true
	config.IdleHeartbeat = time.Second
	config.MaxAckPending = maxPushed
	if s.Size() == 1 {
		config.MaxAckPending = maxPushedAlone
	}
	return config
}

// receive delivers what the server pushes, until ctx ends. It holds nothing back, because a
// message's lease starts when the server sends it.
//
// The package jetstream is not used, because it ignores a heartbeat that reports a stall. One lost
// flow control request would then stop the channel for good.
func (s System) receive(ctx context.Context, c *adapter.Consumer, conn *nats.Conn, config jetstream.ConsumerConfig) error {
	asked := stream.Now()
	subscription, err := conn.QueueSubscribe(config.DeliverSubject, config.DeliverGroup, func(m *nats.Msg) {
		if to := flowControlReply(m); to != "" {
			_ = conn.Publish(to, nil) // the next heartbeat asks again
			return
		}
		about, err := m.Metadata()
		if err != nil {
			return // a heartbeat
		}
		position := positionIn(m.Header, about.Sequence.Stream)
		s.deliver(c, pushed{m}, workload.Delivery{Position: position, Attempts: int(about.NumDelivered), Body: m.Data, AskedAt: asked})
	})
	if err != nil {
		return err
	}
	<-ctx.Done()
	return subscription.Drain()
}

// flowControlReply returns the subject on which a control message asks for an answer, or "".
func flowControlReply(m *nats.Msg) string {
	if m.Header.Get("Status") != "100" {
		return ""
	}
	return cmp.Or(m.Reply, m.Header.Get("Nats-Consumer-Stalled"))
}

// pushed is the answerable form of a pushed message.
type pushed struct{ m *nats.Msg }

func (p pushed) InProgress() error                      { return p.m.InProgress() }
func (p pushed) DoubleAck(ctx context.Context) error    { return p.m.AckSync(nats.Context(ctx)) }
func (p pushed) Nak() error                             { return p.m.Nak() }
func (p pushed) NakWithDelay(delay time.Duration) error { return p.m.NakWithDelay(delay) }
