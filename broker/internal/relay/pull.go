package relay

import (
	"container/list"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// A pull is credit that an answer does not renew. Only the home knows of it: it lends what the
// waiting pulls still need, and revokes the rest when one ends. To the leaders, the subscription
// is a consumer with a RDY count whose credit comes and goes.

const (
	// minPullWait gives the leaders on other nodes time to respond.
	minPullWait = 100 * step.Millisecond
	// pullLinger is how long a pull waits for more messages after its first.
	pullLinger = 10 * step.Millisecond
	// maxPullLinger replaces pullLinger while a leader with waiting messages has credit.
	// Otherwise a partition behind a slow link or disk would never be served.
	maxPullLinger = 250 * step.Millisecond
	// readyAfterPull is how long the leaders see a RDY count after the last pull. They report
	// their hunger meanwhile, so that successive pulls serve the partitions in turn.
	readyAfterPull = 1000 * step.Millisecond
)

// Pull is one request for messages. The caller sets the exported fields.
type Pull struct {
	Count int64       // the most messages
	Bytes int64       // the pull ends once its messages have this size; 0 for no limit
	Wait  int64       // in ns
	Lease int64       // message timeout, in ns
	From  step.Worker // only in a pool
	// Ended is called once, after the last message. It must not call the Relay.
	Ended func(messages int64)

	relay          *Relay
	sub            *Subscription
	place          *list.Element // in pulls.waiting; nil once the pull has ended
	batch          *batch        // nil outside a pool
	messages, size int64
	until          int64 // monotonic time at which the pull ends at the latest
	timer          step.Deadline
}

// pulls is the state of a subscription that takes its messages by pulls.
type pulls struct {
	pulled  bool      // there has been a pull
	waiting list.List // *Pull; the first one receives the messages
	demand  int64     // messages that the waiting pulls still need
	asked   int64     // sum of demand and the messages in flight when the latest pull began
	unready step.Deadline

	// Only a pool has these.
	workers workers
	lapsed  lapses
}

// prefetch returns the number of messages that the client wants to hold at once.
func (s *Subscription) prefetch() int64 {
	if s.pulled {
		return s.asked
	}
	return s.ready
}

// Ordered reports whether the subscription's channel is ordered, and so must not serve pulls.
func (s *Subscription) Ordered() bool { return s.own != nil && s.taps[0].ch.Policy.Ordered }

// Serial returns a number that identifies the current delivery of a pulled message among all since
// the node started, or 0 if the subscription does not hold the message.
func (s *Subscription) Serial(id nsq.MessageID) uint64 {
	if l := s.leaseOf(id); l != nil {
		return l.serial
	}
	return 0
}

// StartPull adds a pull to a subscription that does not use SetReady. It needs feature level 2.
func (r *Relay) StartPull(now step.Time, s *Subscription, p *Pull) {
	if s.own == nil || r.Stopping != step.Serving || !s.client.Open() {
		p.Ended(0)
		return
	}
	s.pulled = true
	r.stopServingDirectly(now, s)
	p.relay, p.sub, p.place, p.until = r, s, s.waiting.PushBack(p), now.Mono+max(p.Wait, minPullWait)
	r.Deadlines.Set(&p.timer, p.until, p)
	r.Deadlines.Cancel(&s.unready)
	s.demand += p.Count
	if s.own.IsPool() {
		p.batch = &batch{worker: s.workers.reserve(now, p.From, p.Count)}
	}
	if s.asked = min(s.Relayed()+s.demand, r.Config.Limits.MaxReady); s.asked > s.ready || s.asked < s.ready/2 { // a change costs a record for each partition
		r.SetReady(s, s.asked)
	}
	r.change(s)
}

// servedPull returns the pull that receives the next message, or nil.
func (s *Subscription) servedPull() *Pull {
	if e := s.waiting.Front(); e != nil {
		return e.Value.(*Pull)
	}
	return nil
}

// countPulled records that the client has received a message for a pull.
func (r *Relay) countPulled(now step.Time, p *Pull, l *lease) {
	p.messages, p.size, p.sub.demand = p.messages+1, p.size+l.size, p.sub.demand-1
	if l.batch = p.batch; l.batch != nil {
		l.batch.unanswered++
		l.batch.worker.stats.InFlight++
		l.batch.worker.stats.MessageCount++
		p.sub.lapsed.forget(positionOf(l.tap.ch, l.Offset))
	}
	switch {
	case p.messages == p.Count || p.Bytes > 0 && p.size >= p.Bytes || p.batch != nil && p.sub.singly > 0:
		r.EndPull(p)
	case p.messages == 1:
		p.until = min(p.until, now.Mono+maxPullLinger)
		p.linger(now)
	}
}

func (p *Pull) linger(now step.Time) {
	p.relay.Deadlines.Set(&p.timer, min(p.until, now.Mono+pullLinger), p)
}

// Expire ends the pull, unless it has time left and more messages are on their way.
func (p *Pull) Expire(now step.Time, _ *step.Effects) {
	if now.Mono < p.until && p.sub.lent > p.sub.spare {
		p.linger(now)
		return
	}
	p.relay.EndPull(p)
}

// EndPull ends a pull, if it is still waiting.
func (r *Relay) EndPull(p *Pull) {
	if p.place == nil {
		return
	}
	s := p.sub
	r.Work++
	r.Deadlines.Cancel(&p.timer)
	s.waiting.Remove(p.place)
	if p.place, s.demand = nil, s.demand-(p.Count-p.messages); s.waiting.Len() == 0 {
		r.Deadlines.After(&s.unready, r.Now, readyAfterPull, unreadyTimer{r, s})
	}
	r.change(s)
	if p.batch != nil {
		s.workers.release(r.Now, p.batch.worker, p.Count-p.messages)
	}
	p.Ended(p.messages)
}

// EndPulls ends all pulls of a subscription.
func (r *Relay) EndPulls(s *Subscription) {
	for s.waiting.Len() > 0 {
		r.EndPull(s.servedPull())
	}
}

// unreadyTimer fires when a subscription has had no pull for readyAfterPull.
type unreadyTimer struct {
	r *Relay
	s *Subscription
}

func (t unreadyTimer) Expire(step.Time, *step.Effects) { t.r.SetReady(t.s, 0) }
