package nsqtool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

const (
	// retryInterval is the time between two attempts to connect or to publish.
	retryInterval = time.Second
	// refusalInterval is the time after which a server that refused a subscription is asked again.
	refusalInterval = 15 * time.Second
)

// subscription is a connection that has subscribed to a topic.
type subscription struct {
	*nsqconn.Conn
	topic string
	since time.Time
	ended atomic.Bool

	// Only Consumer.Run uses these.
	ready int             // the latest RDY count
	held  []nsq.MessageID // messages that are not finished yet
}

// event tells Consumer.Run about a new subscription, one of its messages, or its end.
type event struct {
	from    *subscription
	message *Message
	ended   bool
	err     error // why it ended; nil if the server confirmed CLS
}

// target is a topic at a broker.
type target struct{ topic, address string }

// attempt is the latest attempt to subscribe to a target.
type attempt struct {
	subscription *subscription // nil if it failed
	err          error
	at           time.Time
}

func (a attempt) connected() bool { return a.subscription != nil && !a.subscription.ended.Load() }

// subscriber keeps a consumer subscribed to all its topics at all brokers.
type subscriber struct {
	*Consumer
	events   chan<- event
	running  sync.WaitGroup // the goroutines that read from subscriptions
	attempts map[target]attempt

	topics           []string
	targets          []target
	listed, lookedUp time.Time // when topics and targets were last refreshed
	incomplete       bool      // some topic has no broker
}

// run returns when the context ends, or with an error if no broker or directory can be used
// at the start. Later failures are logged and retried.
func (s *subscriber) run(ctx context.Context) error {
	everConnected, lastProblem := false, ""
	for first := true; ctx.Err() == nil; first = false {
		err := s.refresh(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && first:
			return err
		case err != nil && err.Error() != lastProblem:
			s.Log.Warn("cannot reach a directory; retrying", "error", err)
		case err == nil && first && s.incomplete:
			s.Log.Info("waiting for the directory to list a broker with the topic")
		}
		lastProblem = fmt.Sprint(err)
		connected, failures := s.connect(ctx, everConnected)
		if everConnected = everConnected || connected; !everConnected && len(failures) > 0 && ctx.Err() == nil {
			return errors.Join(failures...)
		}
		select {
		case <-ctx.Done():
		case <-time.After(retryInterval):
		}
	}
	return nil
}

// refresh updates the targets if they are old, or if one of them is not connected.
func (s *subscriber) refresh(ctx context.Context) error {
	stale := s.incomplete || time.Since(s.lookedUp) >= s.Config.LookupdPollInterval ||
		slices.ContainsFunc(s.targets, func(t target) bool { return !s.attempts[t].connected() })
	if s.Pattern != nil && time.Since(s.listed) >= s.TopicRefresh {
		found, err := s.Source.ask(ctx, "/topics", nil)
		if err != nil {
			return err
		}
		s.topics = slices.DeleteFunc(found.Topics, func(name string) bool { return !nsq.ValidName(name) || !s.Pattern.MatchString(name) })
		s.listed, stale = time.Now(), true
	}
	if !stale {
		return nil
	}
	var targets []target
	topics := distinct(slices.Concat(s.Topics, s.topics))
	s.incomplete = len(topics) == 0
	for _, topic := range topics {
		addresses, err := s.Source.brokers(ctx, topic, false)
		if err != nil {
			return err
		}
		s.incomplete = s.incomplete || len(addresses) == 0
		for _, address := range addresses {
			targets = append(targets, target{topic, address})
		}
	}
	s.targets, s.lookedUp = targets, time.Now()
	return nil
}

// connect subscribes to the targets that are not connected. It logs new failures, unless the
// caller is going to return them.
func (s *subscriber) connect(ctx context.Context, everConnected bool) (connected bool, failures []error) {
	due := slices.DeleteFunc(slices.Clone(s.targets), func(t target) bool {
		a := s.attempts[t]
		return a.connected() || IsRefusal(a.err) && time.Since(a.at) < refusalInterval && !nsqconn.IsTemporary(a.err)
	})
	results := make([]attempt, len(due))
	var dialing sync.WaitGroup
	for i, t := range due {
		dialing.Go(func() { results[i] = s.subscribe(ctx, t) })
	}
	dialing.Wait()
	connected = slices.ContainsFunc(results, func(a attempt) bool { return a.err == nil })
	for i, a := range results {
		before, retried := s.attempts[due[i]]
		s.attempts[due[i]] = a
		switch {
		case a.err == nil && retried:
			s.Log.Info("subscribed again", "topic", due[i].topic, "address", due[i].address)
		case a.err == nil || ctx.Err() != nil:
		case !everConnected && !connected:
			failures = append(failures, a.err)
		case before.err == nil:
			s.Log.Warn("cannot subscribe; retrying", "topic", due[i].topic, "error", a.err)
		}
	}
	return connected, failures
}

func (s *subscriber) subscribe(ctx context.Context, t target) attempt {
	since := time.Now()
	c, err := s.dial(ctx, t.address, s.Config.HeartbeatInterval)
	if err == nil && s.Watch && !c.Server.Watch {
		c.Close()
		err = fmt.Errorf("%s: %w", t.address, errCannotWatch)
	}
	if err == nil {
		err = call(ctx, c, nsq.NoticeSubscribed, func(c *nsq.Client) { c.Subscribe(t.topic, s.Channel) })
	}
	if err != nil {
		return attempt{err: err, at: time.Now()}
	}
	s.Log.Debug("subscribed", "topic", t.topic, "channel", s.Channel, "address", t.address)
	sub := &subscription{Conn: c, topic: t.topic, since: since}
	s.running.Go(func() {
		s.events <- event{from: sub}
		err := s.read(sub)
		sub.ended.Store(true)
		s.events <- event{from: sub, ended: true, err: err}
	})
	return attempt{subscription: sub}
}

// read passes a subscription's messages on, until it fails or the server confirms CLS.
func (s *subscriber) read(sub *subscription) error {
	for {
		notice, err := sub.Receive(max(s.Config.ReadTimeout, 2*s.Config.HeartbeatInterval))
		switch {
		case err != nil, notice.Kind == nsq.NoticeCloseWait:
			return err
		case notice.Kind == nsq.NoticeDelivered:
			s.events <- event{from: sub, message: &Message{notice, sub.topic}}
		case notice.Kind == nsq.NoticeFailed:
			s.Log.Warn("a message may be delivered again", "address", sub.Address, "error", &nsqconn.Refusal{Code: notice.Code, Text: notice.Text})
		}
	}
}
