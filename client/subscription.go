package client

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
)

// closeTimeout limits the wait for the node to confirm the end of a subscription.
const closeTimeout = 5 * time.Second

// subscription is one connection that has subscribed to a channel, and the messages in flight to it.
// Its lock is that of its subscriber.
type subscription struct {
	Channel
	cluster             string
	conn                *nsqconn.Conn
	to                  subscriber
	timeout, maxTimeout time.Duration // the length of a lease, without and with extensions
	ended               chan struct{} // closed after the connection
	pullEnded           chan error

	held        map[nsq.MessageID]*lease // those in the states waiting and handling
	unconfirmed []*confirmation          // in the order of their commands
	batch       []*Delivery              // the messages of the current pull
	closing     bool
}

// confirmation waits for the response to a PING or CLS, which follows the errors of all earlier commands.
type confirmation struct {
	lease   *lease // nil unless an answer is being confirmed
	answer  leaseState
	refusal error
	result  chan error
}

// serveSubscription passes a connection's messages to the subscriber, until the connection fails,
// or until the context has ended and the subscriber is drained.
func serveSubscription(ctx context.Context, ch Channel, cluster string, conn *nsqconn.Conn, to subscriber, drained <-chan struct{}) error {
	s := &subscription{
		Channel: ch, cluster: cluster, conn: conn, to: to, timeout: max(time.Second, time.Duration(conn.Server.MsgTimeout)*time.Millisecond),
		ended: make(chan struct{}), pullEnded: make(chan error, 1), held: map[nsq.MessageID]*lease{},
	}
	s.maxTimeout = max(s.timeout, time.Duration(conn.Server.MaxMsgTimeout)*time.Millisecond)
	s.change(func() { to.attach(s) })
	var tasks sync.WaitGroup
	tasks.Go(s.reviewLeases)
	tasks.Go(func() { s.closeAfter(ctx, drained) })
	defer tasks.Wait()
	for {
		notice, err := conn.Receive(ch.client.cfg.silence())
		if err != nil {
			s.change(func() { s.end(err) })
			return err
		}
		s.change(func() { s.handle(&notice) })
	}
}

func (s *subscription) change(apply func()) {
	s.to.Lock()
	defer s.to.Unlock()
	apply()
}

func (s *subscription) handle(notice *nsq.Notice) {
	switch {
	case notice.Kind == nsq.NoticeDelivered && s.closing:
		s.hold(notice.ID).giveBack()
	case notice.Kind == nsq.NoticeDelivered:
		s.to.receive(newDelivery(s.hold(notice.ID), notice))
	case notice.Kind == nsq.NoticePullEnded:
		s.endPull(nil)
	case notice.Code == nsq.CodePullFailed:
		s.endPull(newBrokerError(s.conn.Address, notice.Failure()))
	case notice.Kind == nsq.NoticeFailed:
		s.handleRefusal(notice.Failure())
	case notice.Kind == nsq.NoticePong, notice.Kind == nsq.NoticeCloseWait:
		s.confirmOldest()
	}
}

func (s *subscription) end(reason error) {
	s.to.detach(s)
	for _, l := range s.held {
		l.lose(reason)
	}
	for len(s.unconfirmed) > 0 {
		s.unconfirmed[0].refusal = ErrLeaseLost
		s.confirmOldest()
	}
	close(s.ended)
}

func (s *subscription) hasEnded() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

func (s *subscription) endPull(err error) {
	select {
	case s.pullEnded <- err:
	default: // the server has ended a pull that was never started
		s.conn.Close()
	}
}

func (s *subscription) reviewLeases() {
	for ticks := time.Tick(min(s.timeout/reviewsPerLease, maxReviewInterval)); ; {
		select {
		case <-s.ended:
			return
		case <-ticks:
			s.change(func() {
				for _, l := range s.leases() {
					l.review()
				}
			})
		}
	}
}

// leases returns the held leases in the order of their messages, which giving them back preserves.
func (s *subscription) leases() []*lease {
	return slices.SortedFunc(maps.Values(s.held), func(a, b *lease) int { return slices.Compare(a.id[:], b.id[:]) })
}

func (s *subscription) giveBackAll(state leaseState) {
	for _, l := range s.leases() {
		if l.state == state {
			l.giveBack()
		}
	}
}

// closeAfter ends the subscription in an orderly way once the context has ended. Without PING, only
// CLS can confirm the last answers, so it is kept for that.
func (s *subscription) closeAfter(ctx context.Context, drained <-chan struct{}) {
	select {
	case <-s.ended:
		return
	case <-ctx.Done():
	}
	defer s.conn.Close()
	var stopped, answered <-chan error
	last := (*nsq.Client).StartClose
	s.change(func() {
		if s.closing = true; s.conn.Server.Capabilities.Has(nsq.CapPing) {
			stopped, last = s.request(last, &confirmation{}), (*nsq.Client).Ping
		} else {
			s.conn.Send(func(c *nsq.Client) { c.Ready(0) })
		}
		s.to.detach(s)
		s.giveBackAll(waiting)
	})
	<-drained
	defer time.AfterFunc(closeTimeout, s.conn.Close).Stop()
	err := s.await(stopped)
	s.change(func() {
		s.giveBackAll(handling)
		answered = s.request(last, &confirmation{})
	})
	if err = cmp.Or(err, s.await(answered)); err != nil {
		s.warn("pestle: the broker did not confirm the end of a subscription, so the last messages may be delivered again", err)
	}
	s.conn.SendNow(nil)
}

// request sends a PING or CLS, and returns the channel for its result.
func (s *subscription) request(command func(*nsq.Client), c *confirmation) <-chan error {
	c.result = make(chan error, 1)
	s.unconfirmed = append(s.unconfirmed, c)
	s.conn.Send(command)
	return c.result
}

// await waits for the result of a request, if one was made.
func (s *subscription) await(result <-chan error) error {
	if result == nil {
		return nil
	}
	select {
	case err := <-result:
		return err
	case <-s.ended:
		return ErrUnavailable
	}
}

func (s *subscription) handleRefusal(f nsq.Failure) {
	err := newBrokerError(s.conn.Address, f)
	switch f.Code {
	case nsq.CodeTouchFailed:
		if l := s.held[f.ID]; l != nil {
			l.expire(err)
		}
	case nsq.CodeRejectFailed, nsq.CodePostponeFailed:
		if i := slices.IndexFunc(s.unconfirmed, func(c *confirmation) bool { return c.lease != nil && c.lease.id == f.ID }); i >= 0 {
			s.unconfirmed[i].refusal = err
		} else if f.Cause != nsq.CodeLeaseLost && s.held[f.ID] == nil {
			s.conn.Send(func(c *nsq.Client) { c.Requeue(f.ID, 0) })
		}
	default:
		s.client.counters.lateAnswers.Add(1)
		s.warn("pestle: the broker refused an answer, so the message may be delivered again", err)
	}
}

func (s *subscription) confirmOldest() {
	c := s.unconfirmed[0]
	s.unconfirmed = without(s.unconfirmed, c)
	switch l := c.lease; {
	case l == nil:
	case c.refusal == nil:
		l.become(c.answer)
	case errors.Is(c.refusal, ErrLeaseLost), s.held[l.id] != nil:
		l.lose(c.refusal)
	default:
		l.become(handling)
	}
	c.result <- c.refusal
}

func (s *subscription) warn(message string, err error, attributes ...any) {
	s.client.cfg.Log.Warn(message, append(attributes, "topic", s.topic, "channel", s.name, "error", err)...)
}
