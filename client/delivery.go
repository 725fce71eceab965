package client

import (
	"fmt"
	"strings"
	"time"

	"pestle/broker/nsq"
)

// Delivery is a message that a consumer has received. Answer it once, with Finish, Retry, Postpone
// or Reject; Consume does so with the handler's result. The methods are safe for concurrent use,
// and return ErrLeaseLost if it is too late.
//
// Delivery is at least once: a failover just after any answer can deliver the message again.
type Delivery struct {
	ID        string
	Topic     string
	Key       string
	Headers   map[string]string // nil if there are none
	Body      []byte
	Timestamp time.Time // of the publish
	Attempts  int       // the number of deliveries, including this one; a policy's max_reported_attempts caps it
	Address   string    // the node that delivered the message

	Partition int           // -1 if the broker does not say
	Offset    uint64        // in the partition; 0 if the broker does not say
	TTL       time.Duration // as it was published; 0 for none

	*lease
	lane lane
}

// partitionDigits is the length of the part of an ID that the messages of a partition share.
const partitionDigits = 5

func newDelivery(l *lease, n *nsq.Notice) *Delivery {
	s := l.from
	d := &Delivery{
		ID: n.ID.String(), Topic: s.topic, Body: n.Body, Timestamp: time.Unix(0, n.Timestamp), Attempts: int(n.Attempts),
		Address: s.conn.Address, Partition: n.Origin.Partition, Offset: n.Origin.Offset, lease: l,
	}
	if n.Origin.Ordered {
		d.lane = lane{s.cluster, d.ID[:partitionDigits]}
	} else if !s.conn.Server.Capabilities.Has(nsq.CapOrigin) {
		d.Partition, d.lane = -1, lane{s.cluster, d.ID} // nsqd has no partitions
	}
	if x := n.Extension; x != nil {
		d.Key, d.TTL = string(x.Key), time.Duration(x.TTL())
		for _, h := range x.Headers {
			name := string(h.Name)
			if name == nsq.DelayField {
				continue
			}
			if d.Headers == nil {
				d.Headers = make(map[string]string, len(x.Headers))
			}
			d.Headers[name] = string(h.Value)
		}
		if ttl, expires := d.Headers[nsq.TTLHeader]; expires {
			d.Headers[deliveredTTLHeader] = ttl
		}
	}
	return d
}

// Finish removes the message from its channel. It does not wait for the broker. After the lease has
// expired, the broker decides whether it is too late, and Stats.LateAnswers counts the refusals.
//
// In a Handler, it first waits for the handler's asynchronous publishes. After a failure that the
// handler has not looked at, it retries the message and returns that failure. In a callback of
// PublishAsync, which must not wait, it returns nil and leaves that wait to another goroutine.
func (d *Delivery) Finish() error {
	return d.afterOutputs(func() error { return d.answerNow(finished, func(c *nsq.Client) { c.Finish(d.id) }) })
}

// afterOutputs gives an answer that removes the message, unless an output of its handler is missing.
func (d *Delivery) afterOutputs(answer func() error) error {
	if d.context == nil {
		return answer()
	}
	conclude := func() error {
		if err := d.awaitOutputs(false); err != nil {
			answerWith(d, err)
			return err
		}
		return answer()
	}
	if pending, _ := d.outputs.awaited.state(false); pending != nil && isInCallback() {
		go func() { _ = conclude() }() // a failure is logged
		return nil
	}
	return conclude()
}

// awaitOutputs waits for the publishes of the delivery's handler, and returns an error if the message must come again.
func (d *Delivery) awaitOutputs(withCallbacks bool) error {
	if err := d.outputs.awaited.wait(d.context.Context, withCallbacks); err != nil {
		return fmt.Errorf("a publish of the handler is not known to be stored: %w", err)
	}
	return nil
}

// Retry counts a failure, and has the message delivered again after the delay. The channel's policy,
// if it has one, chooses the delay instead. Retry does not wait for the broker.
func (d *Delivery) Retry(delay time.Duration) error {
	return d.answerNow(retried, func(c *nsq.Client) { c.Requeue(d.id, milliseconds(delay)) })
}

// Postpone has the message delivered again after the delay, and counts no failure. It waits for the
// node's response. After any error except ErrLeaseLost, the message still needs an answer.
func (d *Delivery) Postpone(delay time.Duration) error {
	return d.answerAndWait(postponed, nsq.CapPostpone, "POSTPONE", func(c *nsq.Client) { c.Postpone(d.id, min(milliseconds(delay), nsq.MaxDelayMS)) })
}

// Reject makes the message a dead letter, with the first 1,024 bytes of the reason in its header
// dead-letter-error. It waits for the node's response, and fails if the channel has no dead-letter
// topic. After any error except ErrLeaseLost, the message still needs an answer. In a Handler, it first
// waits for the handler's asynchronous publishes, and may retry the message instead, as Finish does.
func (d *Delivery) Reject(reason string) error {
	if d.context != nil {
		d.outputs.awaited.noteRejection(reason)
	}
	return d.afterOutputs(func() error { return d.reject(reason) })
}

func (d *Delivery) reject(reason string) error {
	reason = strings.ToValidUTF8(reason[:min(len(reason), nsq.MaxReason)], "?")
	return d.answerAndWait(rejected, nsq.CapReject, "REJECT", func(c *nsq.Client) { c.Reject(d.id, reason) })
}

// Extend starts the lease again, up to the broker's --max-msg-timeout after the delivery. Consume
// does that by itself. Extend does not wait for the broker.
func (d *Delivery) Extend() error {
	d.from.to.Lock()
	defer d.from.to.Unlock()
	if !d.isLive() {
		d.lossSeen = true
		return ErrLeaseLost
	}
	d.extend()
	return nil
}

// Lost reports whether the lease is known to have ended without an answer. Once it has, a Handler
// that returns nil no longer finishes the message; call Finish if the work is done.
func (d *Delivery) Lost() bool {
	d.from.to.Lock()
	defer d.from.to.Unlock()
	d.lossSeen = !d.isLive() && d.state == lost
	return d.lossSeen
}

// finishImplicitly answers for a handler that has returned nil. After seeing a loss, it may have given up.
func (d *Delivery) finishImplicitly() {
	d.from.to.Lock()
	defer d.from.to.Unlock()
	mayHaveGivenUp := d.state == lost && (d.lossSeen || d.context.used.Load())
	if !mayHaveGivenUp {
		_ = d.answer(finished, func(c *nsq.Client) { c.Finish(d.id) }) // it is answered, or the loss is reported
	}
}

func (d *Delivery) answerNow(to leaseState, command func(*nsq.Client)) (err error) {
	d.from.change(func() { err = d.answer(to, command) })
	return err
}

func (d *Delivery) answerAndWait(to leaseState, needs nsq.Capabilities, name string, command func(*nsq.Client)) (err error) {
	s := d.from
	if !s.conn.Server.Capabilities.Has(needs | nsq.CapPing) {
		return unsupported(s.conn, name)
	}
	var result <-chan error
	s.change(func() {
		if err = d.answer(confirming, command); err == nil {
			result = s.request((*nsq.Client).Ping, &confirmation{lease: d.lease, answer: to})
		}
	})
	if err != nil {
		return err
	}
	return <-result
}
