package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Delays after a handler's error, on a channel without a policy. They equal a policy's defaults.
const (
	firstRequeueDelay = time.Second
	maxRequeueDelay   = 30 * time.Second
)

// Handler processes a message. It returns nil to finish the message, the result of Reject or
// Postpone, or any other error to have it retried. If it has answered the delivery itself, its
// result has no effect. A panic is logged, and counts as an error. After a lost lease, nil finishes
// nothing if the handler has used its context, or has learnt of the loss from the Delivery.
//
// A finish or a rejection first waits for the handler's asynchronous publishes, also those of a
// Batch. If one has failed, and no callback, Wait or Flush has told the handler, the message is retried.
//
// Its context has the values of the one given to Consume, and the message's trace. It ends, with
// the cause ErrLeaseLost, when the lease ends without an answer or a shutdown gives up the handler.
// It does not end when the handler returns, so PublishAsync may use it. At the latest, it ends
// with the cause ErrClosed when the client has closed; the package comment has the one exception.
type Handler func(ctx context.Context, d *Delivery) error

type rejection struct{ error }

func (r rejection) Unwrap() error { return r.error }

// Reject returns the result of a Handler whose message can never succeed; see Delivery.Reject. If
// the broker refuses the rejection, Consume logs that and retries the message.
func Reject(reason error) error {
	if reason == nil {
		reason = errors.New("rejected")
	}
	return rejection{reason}
}

type postponement time.Duration

func (p postponement) Error() string { return "postponed for " + time.Duration(p).String() }

// Postpone returns the result of a Handler whose message must wait; see Delivery.Postpone. If the
// broker cannot postpone, Consume logs that and retries the message with that delay.
func Postpone(delay time.Duration) error { return postponement(delay) }

// ConsumeOption is a setting of Consume.
type ConsumeOption func(*consumer)

// Concurrency sets how many handlers run at once. The default is 1.
func Concurrency(n int) ConsumeOption { return func(c *consumer) { c.concurrency = n } }

// Prefetch sets how many messages may be in flight from each cluster, including those being
// handled. The default is the concurrency, and the limit is the broker's --max-rdy-count.
func Prefetch(n int) ConsumeOption { return func(c *consumer) { c.prefetch = n } }

// Consume passes the channel's messages to the handler, extends their leases, and reconnects after
// failures. When the context ends, it starts no more handlers, gives back the other messages, lets
// the running handlers answer for up to Config.ShutdownTimeout, and returns nil. If a handler still
// runs a second after that, the error is ErrAbandoned. Consume stops in the same way, but with an
// error, after Close or if all nodes of a cluster refuse the subscription for a lasting reason.
func (ch Channel) Consume(ctx context.Context, handler Handler, options ...ConsumeOption) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c := &consumer{
		client: ch.client, ctx: ctx, handler: handler, concurrency: 1, idle: make(chan struct{}),
		credits: map[*subscription]int64{}, running: map[*lease]context.CancelCauseFunc{}, busy: map[lane]bool{},
	}
	for _, apply := range options {
		apply(c)
	}
	if c.prefetch == 0 {
		c.prefetch = c.concurrency
	}
	if handler == nil || c.concurrency < 1 || c.prefetch < 1 {
		return fmt.Errorf("%w: Consume needs a handler, and a Concurrency and a Prefetch of at least 1", ErrInvalid)
	}
	ch.client.change(func() { ch.client.consumers[c], c.paused = ch, ch.client.paused[ch] })
	defer ch.client.change(func() { delete(ch.client.consumers, c) })
	err := ch.subscribe(ctx, cancel, c, func(string, error) {})
	if left := c.awaitHandlers(returnTimeout); left > 0 {
		err = errors.Join(err, fmt.Errorf("%w: handlers of %s/%s that ignore their contexts and still run: %d", ErrAbandoned, ch.topic, ch.name, left))
	}
	if ch.client.selfClosed.Load() && ch.client.roles.ofCaller() == outsider { // perhaps nobody else waits for the shutdown
		if failure := ch.client.Close(); failure != nil {
			return errors.Join(err, failure)
		}
	}
	return err
}

// PauseConsuming keeps this client's present and future calls of Consume for the channel from
// starting handlers. Running handlers continue, and prefetched messages go back within a second.
// Fetch and other clients are not affected.
func (ch Channel) PauseConsuming() { ch.setPaused(true) }

// ResumeConsuming undoes PauseConsuming.
func (ch Channel) ResumeConsuming() { ch.setPaused(false) }

func (ch Channel) setPaused(paused bool) {
	ch.client.change(func() {
		if ch.client.paused[ch] = paused; !paused {
			delete(ch.client.paused, ch)
		}
		for c, of := range ch.client.consumers {
			if of == ch {
				c.setPaused(paused)
			}
		}
	})
}

// retryDelay returns the delay after a failure, on a channel without a policy.
func (d *Delivery) retryDelay() time.Duration {
	return backoff(firstRequeueDelay, max(0, d.Attempts-1), maxRequeueDelay)
}

// answerWith turns a handler's result into an answer. After ErrLeaseLost nothing is left to do:
// the handler has answered, or the loss has been reported.
func answerWith(d *Delivery, result error) {
	if result == nil {
		d.finishImplicitly()
		return
	}
	delay := d.retryDelay()
	var wait postponement
	var refusal error
	switch {
	case errors.As(result, new(rejection)):
		refusal = d.reject(result.Error())
	case errors.As(result, &wait):
		delay = time.Duration(wait)
		refusal = d.Postpone(delay)
	}
	if d.Retry(delay) == nil { // it fails if the broker has accepted another answer
		d.from.warn("pestle: a message has failed and is requeued", errors.Join(result, refusal), "id", d.ID, "attempts", d.Attempts)
	}
}
