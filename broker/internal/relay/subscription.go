package relay

import (
	"container/list"
	"slices"

	"pestle/broker/internal/delivery"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Client is the connection of a subscription.
type Client interface {
	delivery.Client
	// Open reports whether the client still wants messages.
	Open() bool
	// ExtraWindow returns by how many bytes the connection's window has grown, because the client is fast.
	ExtraWindow() int64
	// FinishFailed tells the client that its FIN came too late.
	FinishFailed(id nsq.MessageID)
}

// Subscription is one connection's subscription to a channel, at the node that holds the
// connection. The zero value is not subscribed.
type Subscription struct {
	client Client
	// own is the connection's consumer on the topic's first partition. It holds the client's
	// counters, and it receives the messages while the subscription is served directly.
	own   *delivery.Consumer
	place *list.Element // in Relay.audiences

	ready   int64             // the client's RDY count
	taps    []*tap            // one for each partition
	byID    map[uint64]*tap   // the taps by the partition bits of a message ID, if there are several
	leases  map[uint64]*lease // the messages in flight that own does not hold, by the number in their ID
	singly  int               // number of further messages that the client gets one at a time; see isolate
	excused bool              // see Excuse
	loans
	pulls
	byteCredit
	sparing
}

// tap is a subscription's share of one partition.
type tap struct {
	id    uint64
	sub   *Subscription
	ch    *delivery.Channel
	group *group
	open  bool      // the leader knows the tap in the current session
	held  list.List // *lease, in delivery order
	owed  []answer  // answers that no leader has been sent
	loan
	local localReads

	finishing []*lapse // the late finishes of a pool that await the leader's response, in order
}

// Ready returns the client's RDY count.
func (s *Subscription) Ready() int64 { return s.ready }

// Relayed returns the number of messages in flight whose leases the relay times.
func (s *Subscription) Relayed() int64 { return int64(len(s.leases)) }

// direct reports whether package delivery serves the subscription without a session.
func (s *Subscription) direct() bool { return !s.own.Passive }

// Subscribe starts a subscription to a channel of a topic. The channel ch is the one on the
// topic's first partition, and the caller has set the Member and Name of own.
func (r *Relay) Subscribe(s *Subscription, client Client, own *delivery.Consumer, t *state.Topic, ch *delivery.Channel) {
	*s = Subscription{client: client, own: own}
	id := ch.State.ID
	if r.audiences[id] == nil {
		r.audiences[id] = list.New()
	}
	s.place = r.audiences[id].PushBack(s)
	for _, x := range t.Placements {
		r.addTap(s, r.delivery.Channel(x.Partition, id))
	}
	for _, g := range r.Groups { // a data group may be ahead of the metadata with a partition that the topic has gained
		for i := len(g.Partitions) - 1; i >= 0 && g.Partitions[i].ID > r.Meta.Partitions; i-- {
			r.addTap(s, r.delivery.Channel(g.Partitions[i].ID, id))
		}
	}
	own.Passive = !r.servesDirectly(s)
	ch.Join(own)
	for _, t := range s.taps {
		r.connect(r.Now, t)
	}
}

// Subscribers returns the number of this node's clients that are subscribed to a channel.
func (r *Relay) Subscribers(ch *delivery.Channel) int {
	if audience := r.audiences[ch.State.ID]; audience != nil {
		return audience.Len()
	}
	return 0
}

// Opened adds a partition to the existing subscriptions of channels that were just opened
// on it. That happens when a topic gains a partition.
func (r *Relay) Opened(now step.Time, p *state.Partition, channels ...*state.Channel) {
	for _, shared := range channels {
		if audience := r.audiences[shared.ID]; audience != nil {
			r.widen(now, audience, r.delivery.Channel(p.ID, shared.ID))
		}
	}
}

func (r *Relay) widen(now step.Time, audience *list.List, ch *delivery.Channel) {
	for e := audience.Front(); e != nil; e = e.Next() {
		s := e.Value.(*Subscription)
		if !r.addTap(s, ch) {
			continue
		}
		if first := s.taps[0]; len(s.taps) == 2 { // its leader must learn that the credit is shared now
			if first.open {
				r.revoke(first) // or the messages that are on their way would count as attempts
				first.group.stream.write(&record{verb: verbLeave, tap: first.id, flag: true})
			}
			r.disconnect(first)
			delete(first.group.taps, first.id)
			first.id = r.Token()
			first.group.taps[first.id] = first
			r.connect(now, first)
		}
		r.connect(now, s.taps[len(s.taps)-1])
	}
}

// addTap adds a partition's channel to a subscription, and reports whether it is new.
func (r *Relay) addTap(s *Subscription, ch *delivery.Channel) bool {
	if r.Work++; ch == nil || s.tapOf(positionOf(ch, 0)) != nil {
		return false
	}
	t := &tap{id: r.Token(), sub: s, ch: ch, group: r.group(ch.Group())}
	s.taps, t.group.taps[t.id] = append(s.taps, t), t
	if len(s.taps) == 2 {
		s.byID = map[uint64]*tap{positionOf(s.taps[0].ch, 0): s.taps[0]}
	}
	if s.byID != nil {
		s.byID[positionOf(ch, 0)] = t
	}
	return true
}

// offsetMask selects the offset from the number in a message ID.
const offsetMask = state.MaxOffset - 1

// positionOf returns the number in the ID of a partition's message.
func positionOf(ch *delivery.Channel, offset uint64) uint64 {
	return uint64(ch.Partition().ID)*state.MaxOffset | offset
}

// tapOf returns the tap of the partition that the number in a message ID names, or nil.
func (s *Subscription) tapOf(position uint64) *tap {
	if position &^= offsetMask; len(s.taps) == 1 && positionOf(s.taps[0].ch, 0) == position {
		return s.taps[0]
	}
	return s.byID[position]
}

// OriginOf describes a message that is being delivered to a subscription.
func (r *Relay) OriginOf(s *Subscription, id nsq.MessageID) nsq.Origin {
	position, _ := id.Position()
	origin := nsq.Origin{Partition: -1, Offset: position & offsetMask}
	if t := s.tapOf(position); t != nil {
		origin.Ordered = t.ch.Policy.Ordered
		if topic := r.Meta.ByName[t.ch.Partition().Topic]; topic != nil {
			origin.Partition = topic.NumberOf(t.ch.Partition().ID)
		}
	}
	return origin
}

// CutOff reports whether this node has given up waiting for the leader of one of a subscription's
// partitions.
func (r *Relay) CutOff(s *Subscription) bool {
	return slices.ContainsFunc(s.taps, func(t *tap) bool {
		_, refused := r.consensus.Refusal(t.group.id)
		return refused
	})
}

func (r *Relay) servesDirectly(s *Subscription) bool {
	return !r.enabled() || len(s.taps) == 1 && !s.pulled && s.maxBytes == 0 && r.consensus.Replica(s.taps[0].group.id).Leads
}

// stopServingDirectly moves a subscription to a session, because it has begun to use a kind of
// credit that package delivery does not have.
func (r *Relay) stopServingDirectly(now step.Time, s *Subscription) {
	if s.direct() {
		r.connect(now, s.taps[0])
	}
}

// connect introduces a tap to its partition's current leader, with the messages that the
// consumer holds. It first switches the subscription between direct and relayed delivery if
// that is necessary.
func (r *Relay) connect(now step.Time, t *tap) {
	s := t.sub
	if r.servesDirectly(s) {
		r.serveDirectly(now, t)
		return
	}
	if s.direct() {
		for _, x := range r.delivery.Surrender(s.own) {
			l := r.hold(s.taps[0], x.Claim, x.Started)
			r.Deadlines.Set(&l.timer, x.Until, l)
		}
		r.delivery.SetPassive(s.own, true)
	}
	if t.group.lead == 0 {
		return
	}
	out := &t.group.stream
	t.open = true
	out.write(&record{
		verb: verbSubscribe, tap: t.id, key: t.ch.Key(), conn: s.own.Conn, name: s.own.Name,
		timeout: s.client.Timeout() / step.Millisecond, flag: len(s.taps) > 1,
	})
	r.Work.Add(len(t.owed) + t.held.Len())
	for _, x := range t.owed {
		out.write(&record{verb: verbClaim, tap: t.id, claim: x.Claim})
		x.send(now, t)
	}
	t.owed = nil
	for e := t.held.Front(); e != nil; e = e.Next() {
		out.write(&record{verb: verbClaim, tap: t.id, claim: e.Value.(*lease).Claim})
	}
	r.review(t)
}

// serveDirectly hands a subscription to package delivery. A message that the channel cannot
// adopt keeps its lease here, and counts against the RDY count until it is answered.
func (r *Relay) serveDirectly(now step.Time, t *tap) {
	s := t.sub
	r.delivery.SetPassive(s.own, false)
	for _, x := range t.owed {
		r.answerDirectly(now, t, x)
	}
	t.owed = nil
	for e := t.held.Front(); e != nil; {
		l := e.Value.(*lease)
		if e = e.Next(); r.delivery.Adopt(now, s.own, delivery.Lease{Claim: l.Claim, Started: l.started, Until: l.timer.At}) {
			r.release(l)
		}
	}
	r.change(s)
}

// disconnect takes back a tap's credit when its session ends.
func (r *Relay) disconnect(t *tap) {
	t.endLateFinishes(len(t.finishing), nsq.CodeNoAnswer)
	r.dropWaiting(t)
	if t.open {
		r.setHungry(t, false)
		r.setLent(t, 0)
		t.open, t.loan = false, loan{reviewed: t.reviewed}
		r.change(t.sub)
	}
}

// SetReady handles RDY.
func (r *Relay) SetReady(s *Subscription, n int64) {
	if s.own == nil {
		return
	}
	if s.ready != n && !s.direct() {
		for _, t := range s.taps {
			r.review(t)
		}
	}
	if s.ready = n; s.direct() {
		r.lend(s)
	}
}

// StartClose must be called when the client is to get no more messages, as after CLS.
func (r *Relay) StartClose(s *Subscription) {
	if s.own != nil {
		r.EndPulls(s)
		r.delivery.TakeBackUnsent(s.own, 0)
		r.change(s)
	}
}

// Resume must be called when the network has accepted output of the connection.
func (r *Relay) Resume(s *Subscription) {
	switch {
	case s.own == nil:
	case s.direct():
		r.delivery.Resume(s.own)
	case len(s.clogged) > 0 || s.full:
		r.change(s)
		for _, t := range s.clogged {
			t.clogged = false
			r.review(t)
		}
		s.clogged = s.clogged[:0]
	}
}

// Excuse records that the client stops in an orderly way. The messages that it holds at the end are
// then delivered again at once, and are not suspected of having crashed it.
func (s *Subscription) Excuse() { s.excused = true }

// Leave ends a subscription, and lets the leaders requeue its messages in flight.
func (r *Relay) Leave(s *Subscription, fx *step.Effects) {
	if s.own == nil {
		return
	}
	r.EndPulls(s)
	r.Deadlines.Cancel(&s.unready)
	r.Deadlines.Cancel(&s.recheck)
	r.Work.Add(len(s.taps) + len(s.leases))
	for _, t := range s.taps {
		if t.open {
			r.revoke(t)
			t.group.stream.write(&record{verb: verbLeave, tap: t.id, flag: s.excused || r.Stopping != step.Serving})
		}
		for e := t.held.Front(); e != nil; e = e.Next() {
			r.Deadlines.Cancel(&e.Value.(*lease).timer)
		}
		t.endLateFinishes(len(t.finishing), nsq.CodeNoAnswer)
		r.dropWaiting(t)
		delete(t.group.taps, t.id)
	}
	id := s.taps[0].ch.State.ID
	if r.audiences[id].Remove(s.place); r.audiences[id].Len() == 0 {
		delete(r.audiences, id)
	}
	if s.excused && s.direct() {
		r.delivery.Surrender(s.own)
	}
	r.delivery.Leave(s.own, fx)
	*s = Subscription{}
}

// without removes a tap from a list.
func without(taps []*tap, t *tap) []*tap {
	return slices.DeleteFunc(taps, func(x *tap) bool { return x == t })
}
