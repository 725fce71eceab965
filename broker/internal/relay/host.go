package relay

import (
	"cmp"
	"maps"
	"slices"

	"pestle/broker/internal/delivery"
	"pestle/broker/internal/guard"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

const (
	// reportTicks is how long a new leader waits for the other nodes to report what their
	// consumers hold, before it delivers those messages again.
	reportTicks = 8
	// silenceTicks is how long a leader keeps the messages of a home that is silent, or that
	// acknowledges nothing.
	silenceTicks = 40
	// wakeBatch is the number of consumers that are resumed at once when a session's window
	// opens. Resuming thousands for every acknowledgement would cost more than the messages.
	wakeBatch = 32
	// keptLives is the number of a node's incarnations whose closed sessions a leader
	// remembers, so that a delayed segment cannot open one again.
	keptLives = 4
)

// host is a leader's state for the sessions of one group.
type host struct {
	guests  []*guest // one for each home node
	awaited []uint64 // nodes that have not reported yet to this new leader
	waited  int      // ticks for which they have been awaited
}

// guest is a leader's end of its session with one home.
type guest struct {
	relay   *Relay
	node    uint64
	past    []sessionID // the latest session of each of the node's last incarnations
	session sessionID   // zero while there is no session
	stream  stream
	silent  int // ticks since the last segment

	proxies map[uint64]*proxy // by tap ID
	stalled []*proxy          // proxies that wait for room in the stream
	reading int64             // bytes of the proxies' messages that wait for a read from the journal

	// early is a subscription to a channel that this leader does not know yet. It and the
	// records after it wait until the entry earlyUntil is applied.
	early      *record
	earlyUntil uint64
}

// awaitReports suspends a new leader's deliveries until the active nodes have reported.
func (r *Relay) awaitReports(g *group) {
	g.awaited, g.waited = nil, 0
	for _, node := range r.consensus.Recipients() {
		if node != r.Config.Node && r.peers.Active(node) {
			g.awaited = append(g.awaited, node)
		}
	}
	if len(g.awaited) > 0 {
		r.delivery.Suspend(g.id, true)
	}
}

// stopAwaiting stops waiting for the report of one node, or of all nodes if it is 0.
func (r *Relay) stopAwaiting(g *group, node uint64) {
	if len(g.awaited) == 0 {
		return
	}
	if g.awaited = slices.DeleteFunc(g.awaited, func(id uint64) bool { return id == node || node == 0 }); len(g.awaited) == 0 {
		r.delivery.Suspend(g.id, false)
	}
}

// stopHosting closes all sessions that this node has as the group's leader.
func (r *Relay) stopHosting(g *group, fx *step.Effects) {
	r.stopAwaiting(g, 0)
	for _, x := range g.guests {
		x.close(fx)
	}
	g.guests = nil
}

// close ends the session, and requeues the messages in flight to its consumers.
func (x *guest) close(fx *step.Effects) {
	for _, id := range slices.Sorted(maps.Keys(x.proxies)) {
		x.proxies[id].leave(true, fx)
	}
	x.session, x.stream, x.stalled, x.silent, x.early = sessionID{}, stream{}, nil, 0, nil
}

// tickHost does a leader's periodic work for one group.
func (r *Relay) tickHost(g *group, fx *step.Effects) {
	if g.waited++; g.waited >= reportTicks {
		r.stopAwaiting(g, 0)
	}
	g.guests = slices.DeleteFunc(g.guests, func(x *guest) bool {
		r.tickStream(g, x.node, &x.stream)
		x.silent++
		gone := x.silent >= silenceTicks && x.node != r.Config.Node
		if r.wasRemoved(x.node) { // It has disconnected its consumers, and can no longer report that.
			x.close(fx)
		}
		if len(x.proxies) > 0 && (gone || x.stream.stuck >= silenceTicks) {
			fx.Warn("lost contact with the node of some consumers; requeueing their messages", step.Int("group", g.id), step.Int("peer", x.node))
			x.close(fx)
		}
		return gone && !r.consensus.Replica(g.id).Log.Conf.Has(x.node)
	})
}

// wasRemoved reports whether the removal of another node from the cluster is complete.
func (r *Relay) wasRemoved(node uint64) bool {
	m := r.Meta.Member(node)
	return node != r.Config.Node && m != nil && m.Retired && !r.consensus.Replica(0).Log.Conf.Has(node)
}

// guestFor returns the guest of a session, which it opens if it is new. It returns nil if
// the session is closed.
func (r *Relay) guestFor(g *group, node uint64, id sessionID, fx *step.Effects) *guest {
	i := slices.IndexFunc(g.guests, func(x *guest) bool { return x.node == node })
	if i < 0 {
		i, g.guests = len(g.guests), append(g.guests, &guest{relay: r, node: node, proxies: map[uint64]*proxy{}})
	}
	x := g.guests[i]
	if x.session == id {
		return x
	}
	if i = slices.IndexFunc(x.past, func(old sessionID) bool { return old.life == id.life }); i >= 0 {
		if x.past[i].number >= id.number {
			return nil
		}
		x.past = slices.Delete(x.past, i, i+1)
	}
	x.close(fx)
	x.session, x.past = id, append(x.past[max(0, len(x.past)-keptLives+1):], id)
	return x
}

// receiveAsLeader handles a segment from a home.
func (r *Relay) receiveAsLeader(now step.Time, from uint64, g *group, s segment, fx *step.Effects) error {
	if replica := r.consensus.Replica(g.id); !replica.Leads || replica.Serving != s.session.term {
		return nil
	}
	x := r.guestFor(g, from, s.session, fx)
	if x == nil {
		r.send(g, from, segment{kind: closed, session: s.session})
		return nil
	}
	x.silent = 0
	x.stream.acknowledge(s.ack)
	x.stream.accept(s.at, s.data)
	replica := r.consensus.Replica(g.id)
	if rec := x.early; rec != nil {
		if replica.Applied < x.earlyUntil && r.delivery.Channels[rec.key] == nil {
			return nil // the next segment, at the latest a ping, tries again
		}
		x.early = nil
		r.handleAsLeader(now, g, x, rec, fx)
	}
	for body, ok := x.stream.next(); ok; body, ok = x.stream.next() {
		rec, err := decodeRecord(body)
		if err != nil {
			x.close(fx)
			return err
		}
		r.Work++
		// A home can apply the entry that opens a channel before a leader with a slow disk does.
		if rec.verb == verbSubscribe && r.delivery.Channels[rec.key] == nil && replica.Applied < replica.Log.Last() {
			x.early, x.earlyUntil = new(rec), replica.Log.Last()
			return nil
		}
		r.handleAsLeader(now, g, x, &rec, fx)
	}
	return nil
}

func (r *Relay) handleAsLeader(now step.Time, g *group, x *guest, rec *record, fx *step.Effects) {
	if p := x.proxies[rec.tap]; p != nil {
		p.handle(now, rec, fx)
		return
	}
	ch := r.delivery.Channels[rec.key]
	switch {
	case rec.verb == verbReported:
		r.stopAwaiting(g, x.node)
		x.stream.confirm = true
	case ch == nil || ch.Group() != g.id: // the channel was deleted, as the home will learn from the log
	case rec.verb == verbFinished:
		r.delivery.FinishClaimed(now, ch, rec.claim.Epoch, spanOf(rec.claim.Offset, rec.count))
	case rec.verb == verbSubscribe:
		p := &proxy{guest: x, tap: rec.tap, timeout: step.Nanos(rec.timeout)}
		p.cn = delivery.Consumer{Client: p, Relay: p, Member: delivery.Member{Node: x.node, Conn: rec.conn}, Name: rec.name, Shares: rec.flag, Pooled: &x.reading}
		x.proxies[p.tap] = p
		ch.Join(&p.cn)
	}
}

func spanOf(offset uint64, count int64) state.Span {
	return state.Span{Lo: offset, Hi: offset + uint64(count)}
}

// resumeStalled resumes some of the consumers that wait for room in a stream that has room
// again. They get their turns in the order in which they stalled, even if new credit has resumed one of them.
func (r *Relay) resumeStalled(g *group) {
	for _, x := range g.guests {
		if len(x.stalled) == 0 || x.full() {
			continue
		}
		n := min(cmp.Or(r.Config.Thresholds.WakeBatch, wakeBatch), len(x.stalled))
		r.Config.Guards.AddIf(guard.WakeBatch, n < len(x.stalled))
		for _, p := range x.stalled[:n] {
			p.stalled = false
			r.delivery.ResumeLast(&p.cn)
		}
		r.Work.Add(n)
		clear(x.stalled[:n])
		x.stalled = x.stalled[n:]
		r.Progressed()
	}
}

// full reports whether the stream has as many bytes as it may send without an
// acknowledgement, including those that are still being read.
func (x *guest) full() bool {
	return len(x.stream.out)+int(x.reading) >= x.stream.grow(x.relay.window())
}

// proxy stands for a relayed consumer at a partition's leader.
type proxy struct {
	guest   *guest
	tap     uint64
	cn      delivery.Consumer
	timeout int64 // the client's message timeout, in ns
	stalled bool  // the proxy is in guest.stalled
	marked  bool  // a verbAlone has come, which applies to the next record

	round    int64
	credit   int64    // messages that may still be sent
	bytes    int64    // a message may be sent while cn.Framed is below this
	received int64    // messages of this round that the home is known to have
	underway []uint64 // offsets of the later messages of this round
}

func (p *proxy) handle(now step.Time, rec *record, fx *step.Effects) {
	d, cn := p.guest.relay.delivery, &p.cn
	id := cn.Channel.ID(rec.claim.Offset)
	switch rec.verb {
	case verbClaim:
		d.Adopt(now, cn, delivery.Lease{Claim: rec.claim, Started: now.Mono, Until: now.Mono + p.Timeout()})
	case verbCredit:
		p.confirm(rec.received)
		p.credit, p.bytes = rec.count-int64(len(p.underway)), rec.bytes
		d.SetReady(cn, rec.ready)
	case verbRevoke:
		p.confirm(rec.received)
		d.TakeBackUnsent(cn, 0)
		for _, offset := range p.underway {
			d.TakeBack(cn, cn.Channel.ID(offset))
		}
		p.round, p.credit, p.bytes, p.received, p.underway, cn.Framed = p.round+1, 0, 0, 0, nil, 0
		d.Resume(cn)
	case verbFinish:
		d.Finish(now, cn, id)
	case verbFinishLate:
		p.guest.stream.write(&record{verb: verbLate, tap: p.tap, claim: rec.claim, flag: d.Finish(now, cn, id)})
	case verbRequeue:
		d.Requeue(now, cn, id, rec.timeout)
	case verbPostpone:
		d.GiveBack(now, cn, id, step.Answer{Action: step.Postpone, DelayMS: rec.timeout, InPlace: p.marked})
		p.marked = false
	case verbReject:
		d.GiveBack(now, cn, id, step.Answer{Action: step.Reject, Reason: rec.reason})
	case verbReferences:
		cn.TakesReferences = rec.flag
	case verbAlone:
		p.marked = true
	case verbTimeOut:
		if p.marked {
			d.TimeOutInBatch(now, cn, id, fx)
		} else {
			d.TimeOut(now, cn, id, fx)
		}
		p.marked = false
	case verbLeave:
		p.leave(rec.flag, fx)
	}
}

// confirm records how many messages of this round the home has received.
func (p *proxy) confirm(received int64) {
	n := min(max(0, received-p.received), int64(len(p.underway)))
	p.received, p.underway = p.received+n, p.underway[n:]
}

// leave unsubscribes the consumer. blameless means that a node ended the subscription, not
// the client.
func (p *proxy) leave(blameless bool, fx *step.Effects) {
	d := p.guest.relay.delivery
	if blameless {
		d.Surrender(&p.cn)
	}
	d.LimitLeases(&p.cn, p.timeout)
	d.Leave(&p.cn, fx)
	delete(p.guest.proxies, p.tap)
}

// Takes reports whether the consumer has credit for another message, and the session room.
func (p *proxy) Takes(queued int64) bool {
	return p.cn.Unsent() < p.credit && queued < p.bytes && !p.guest.full()
}

// Message relays a message.
func (p *proxy) Message(log int64, attempts uint16, id nsq.MessageID, stored []byte, sum uint32) {
	position, _ := id.Position()
	p.credit, p.underway = p.credit-1, append(p.underway, position&offsetMask)
	if (p.cn.Shares || p.cn.IsPool()) && p.cn.Channel.MustBeAlone(position&offsetMask) && p.guest.relay.Meta.Level >= state.Level3 {
		p.guest.stream.write(&record{verb: verbAlone, tap: p.tap})
	}
	p.guest.stream.write(&record{
		verb: verbMessage, tap: p.tap, round: p.round, claim: p.cn.Channel.ClaimOf(position & offsetMask),
		reported: attempts, logTime: log, sum: sum, stored: stored,
	})
}

// Timeout returns a lease that outlasts any that the home grants, because the home reports
// the real timeout.
func (p *proxy) Timeout() int64 {
	const margin = 60_000 // in ms
	return step.Nanos(2*p.guest.relay.Config.Limits.MaxMsgTimeoutMS + margin)
}

// HangUp is called when the channel is deleted. The home disconnects the client when it
// applies the deletion.
func (p *proxy) HangUp(fx *step.Effects) { p.leave(true, fx) }

// Stats returns nothing, because a client is listed by the node that holds its connection.
func (p *proxy) Stats() step.ClientStats { return step.ClientStats{} }

// Stalled queues the proxy for the next acknowledgement, if the stream is full.
func (p *proxy) Stalled() {
	if !p.stalled && p.guest.full() {
		p.stalled, p.guest.stalled = true, append(p.guest.stalled, p)
	}
}

// Hungry tells the home whether the partition needs the consumer's credit.
func (p *proxy) Hungry(hungry bool) {
	p.guest.stream.write(&record{verb: verbHungry, tap: p.tap, flag: hungry})
}

// Dropped tells the home that the consumer's messages are no longer in flight.
func (p *proxy) Dropped() { p.guest.stream.write(&record{verb: verbDropped, tap: p.tap}) }
