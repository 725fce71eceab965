package nsqtool

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"time"

	"pestle/broker/nsq"
)

const (
	// closeTimeout is how long a consumer that stops waits for the servers' confirmations.
	closeTimeout = 10 * time.Second
	// tickInterval is the time between two calls of Sink.Tick.
	tickInterval = 250 * time.Millisecond
	// eventBuffer is the number of received messages that may wait for the sink.
	eventBuffer = 256
)

// Sink is where a Consumer puts messages. An error stops the consumer.
type Sink interface {
	Write(*Message) error
	// Flush makes the written messages safe. They are finished only after it has succeeded.
	Flush() error
	// Tick is called a few times a second.
	Tick() error
}

// Consumer receives the messages of one channel of some topics, from all brokers that have
// them, and reconnects after failures.
type Consumer struct {
	Client
	Source       Source
	Topics       []string
	Pattern      *regexp.Regexp // selects further topics from the directories; may be nil
	TopicRefresh time.Duration  // time between two searches for Pattern
	Channel      string
	MaxInFlight  int           // for each connection
	Limit        int64         // number of messages after which to stop; 0 for no limit
	Linger       time.Duration // how long a written message may wait for Flush while others can arrive
}

// consumption is the state of Consumer.Run.
type consumption struct {
	*Consumer
	sink              Sink
	subscriptions     map[*subscription]bool
	written, finished int64
	flushBy           time.Time       // zero if every written message has been finished
	warned            bool            // about nsqd's backlog, or about a gap in a watch
	shown             map[stream]mark // with Watch
}

// Run passes messages to the sink until the context ends, the limit is reached or the sink
// fails. It returns the number of messages that it finished. All others stay in the channel.
func (c *Consumer) Run(ctx context.Context, sink Sink) (int64, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	events := make(chan event, eventBuffer)
	var startErr error
	go func() {
		s := subscriber{Consumer: c, events: events, attempts: map[target]attempt{}}
		startErr = s.run(ctx)
		cancel(startErr)
		s.running.Wait()
		close(events)
	}()
	r := consumption{Consumer: c, sink: sink, subscriptions: map[*subscription]bool{}, shown: map[stream]mark{}}
	err := r.consume(ctx, events)
	cancel(nil)
	if err == nil {
		err = r.finish()
	}
	r.stop(events)
	return r.finished, errors.Join(err, startErr)
}

func (r *consumption) consume(ctx context.Context, events <-chan event) (err error) {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for err == nil && (r.Limit == 0 || r.written < r.Limit) {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			err = r.sink.Tick()
		case e, open := <-events:
			if !open {
				return nil
			}
			err = r.handle(e)
		}
		if err == nil && len(events) == 0 && !r.flushBy.IsZero() && !time.Now().Before(r.flushBy) {
			err = r.finish()
		}
	}
	return err
}

func (r *consumption) handle(e event) error {
	sub := e.from
	switch {
	case e.ended:
		r.Log.Warn("lost a connection; reconnecting", "topic", sub.topic, "address", sub.Address, "error", e.err)
		delete(r.subscriptions, sub)
		sub.Close()
		return nil
	case e.message == nil:
		r.subscriptions[sub] = true
		r.answer(sub, nil)
		return nil
	case r.Watch:
		return r.show(sub, e.message)
	}
	r.warnOfBacklog(sub, e.message)
	if err := r.sink.Write(e.message); err != nil {
		sub.held = append(sub.held, e.message.ID)
		return err
	}
	r.written++
	if sub.held = append(sub.held, e.message.ID); len(sub.held) >= sub.ready {
		return r.finish() // the connection delivers nothing more until then
	}
	wait := min(r.Linger, time.Duration(sub.Server.MsgTimeout)*time.Millisecond/2)
	if by := time.Now().Add(wait); r.flushBy.IsZero() || by.Before(r.flushBy) {
		r.flushBy = by
	}
	return nil
}

// warnOfBacklog warns if nsqd has given a topic's backlog to an ephemeral channel.
func (r *consumption) warnOfBacklog(sub *subscription, m *Message) {
	if !r.warned && !sub.IsPestle() && strings.HasSuffix(r.Channel, "#ephemeral") && m.Timestamp < sub.since.Add(-time.Second).UnixNano() {
		r.warned = true
		r.Log.Warn("nsqd has moved the topic's backlog to this ephemeral channel, and discards what is left of it when the channel closes", "topic", sub.topic, "channel", r.Channel)
	}
}

// finish flushes the sink, and then finishes the messages that were written to it.
func (r *consumption) finish() error {
	if r.finished == r.written {
		return nil
	}
	if err := r.sink.Flush(); err != nil {
		return err
	}
	r.finished, r.flushBy = r.written, time.Time{}
	for sub := range r.subscriptions {
		r.answer(sub, sub.held)
		sub.held = sub.held[:0]
	}
	return nil
}

// answer finishes messages. It first lowers the RDY count to the number of messages that are
// still wanted, so that the server does not deliver more.
func (r *consumption) answer(sub *subscription, finished []nsq.MessageID) {
	if r.Watch {
		return
	}
	ready := min(int64(r.MaxInFlight), sub.Server.MaxReady)
	if r.Limit > 0 {
		ready = min(ready, r.Limit-r.finished)
	}
	sub.SendNow(func(c *nsq.Client) {
		if sub.ready != int(ready) {
			sub.ready = int(ready)
			c.Ready(ready)
		}
		for _, id := range finished {
			c.Finish(id)
		}
	})
}

// stop closes all subscriptions. It waits for the responses to CLS, which show that the
// servers have processed every FIN, and returns the messages that were not finished.
func (r *consumption) stop(events <-chan event) {
	for sub := range r.subscriptions {
		if r.Watch { // it has nothing to confirm
			delete(r.subscriptions, sub)
			sub.Close()
			continue
		}
		sub.SendNow((*nsq.Client).StartClose)
	}
	timeout := time.After(closeTimeout)
	for {
		select {
		case <-timeout:
			for sub := range r.subscriptions {
				sub.Close()
			}
		case e, open := <-events:
			switch sub := e.from; {
			case !open:
				return
			case e.message != nil:
				sub.held = append(sub.held, e.message.ID)
			case !e.ended:
				sub.Close() // it has no messages, because it never sent RDY
			case r.subscriptions[sub]:
				if e.err != nil {
					r.Log.Warn("the server did not confirm the end of the subscription, so the last messages may be delivered again", "address", sub.Address, "error", e.err)
				}
				sub.giveBack()
				sub.Close()
			}
		}
	}
}

// giveBack requeues the unfinished messages, which nsqd would keep in flight until they time
// out. Pestle redelivers them when the connection closes, and would count a REQ as a failure
// under the channel's policy.
func (sub *subscription) giveBack() {
	if sub.IsPestle() {
		return
	}
	sub.SendNow(func(c *nsq.Client) {
		for _, id := range sub.held {
			c.Requeue(id, 0)
		}
	})
}
