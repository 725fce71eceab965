package relay

import (
	"cmp"
	"maps"
	"slices"

	"pestle/broker/internal/delivery"
	"pestle/broker/internal/guard"
	"pestle/broker/state"
	"pestle/broker/step"
)

const (
	// pingTicks is how long a session with consumers may be idle before the home proves that
	// it is alive.
	pingTicks = 8
	// cutOffTicks is how long a node keeps its consumers while it cannot reach a group's
	// leader. It is longer than several elections take, because a stock client waits a minute
	// before it reconnects.
	cutOffTicks = 120
	// maxRemembered is the most finishes of one channel and partition that a home keeps for
	// the next leader. Others may be delivered again after a failover.
	maxRemembered = 1 << 15
	// rememberTicks is how long a home keeps the finishes of an idle channel that no leader
	// replicates, for example because the message is in flight to another consumer.
	rememberTicks = 400
)

// link is a home's end of its session with a group's leader.
type link struct {
	lead    uint64 // the leader's node ID; 0 while there is no session
	session sessionID
	stream  stream
	idle    int // ticks since the stream last had something to send
	stuck   int // ticks since the leader last acknowledged something, while it had reason to

	taps     map[uint64]*tap // by ID, whether they are served directly or not
	finished map[delivery.Key]*finishes

	unrecorded []unrecorded // in the order in which they were sent
}

// finishes holds the offsets that this node's consumers have finished on one channel of one
// partition, until this node has applied the entry that records them.
type finishes struct {
	ch      *delivery.Channel
	epoch   uint32
	offsets state.Offsets
	age     int // ticks since the last finish
}

// follow opens a session with the group's leader if the leader or the term has changed.
func (r *Relay) follow(now step.Time, g *group) {
	s := r.consensus.Replica(g.id)
	lead := s.Lead
	if s.Serving == 0 || lead == r.Config.Node && !s.Leads {
		lead = 0
	}
	if lead == g.lead && (lead == 0 || s.Serving == g.session.term) {
		return
	}
	r.Progressed()
	r.closeLink(g)
	if g.lead = lead; lead != 0 {
		r.oweUnrecorded(g, s.Serving)
		g.session = sessionID{term: s.Serving, life: r.Config.Salt, number: g.session.number + 1}
		r.reportFinishes(now, g)
	}
	r.Work.Add(len(g.taps))
	for _, id := range slices.Sorted(maps.Keys(g.taps)) {
		r.connect(now, g.taps[id])
	}
	if lead != 0 {
		g.stream.write(&record{verb: verbReported})
	}
}

// closeLink ends the session with the group's leader, and takes back all credit.
func (r *Relay) closeLink(g *group) {
	if g.lead == 0 {
		return
	}
	g.lead, g.stream = 0, stream{}
	r.Work.Add(len(g.taps))
	for _, id := range slices.Sorted(maps.Keys(g.taps)) {
		r.disconnect(g.taps[id])
	}
}

// remember records a finish for the next leader.
func (r *Relay) remember(g *group, ch *delivery.Channel, epoch uint32, offset uint64) {
	if !r.peers.Exist() {
		return
	}
	f := g.finished[ch.Key()]
	if f == nil || f.epoch < epoch {
		f = &finishes{ch: ch, epoch: epoch}
		g.finished[ch.Key()] = f
	}
	if f.age = 0; f.epoch == epoch && !r.Config.Guards.AddIf(guard.MaxRemembered, f.offsets.Count() >= int64(cmp.Or(r.Config.Thresholds.MaxRemembered, maxRemembered))) && f.offsets.Next(offset) == offset {
		f.offsets.Add(state.Span{Lo: offset, Hi: offset + 1})
	}
}

// rememberUnreplicated records the finishes that this node accepted as the group's leader
// and may not have replicated.
func (r *Relay) rememberUnreplicated(g *group) {
	for _, p := range r.Group(g.id).Partitions {
		r.Work.Add(1 + len(p.Channels))
		for _, shared := range p.Channels {
			ch, room := r.delivery.Channel(p.ID, shared.ID), cmp.Or(r.Config.Thresholds.MaxRemembered, maxRemembered)
			for _, s := range ch.Unreplicated() {
				for o := s.Lo; o < s.Hi && room > 0; o, room = o+1, room-1 {
					r.Work++
					r.remember(g, ch, shared.Epoch, o)
				}
			}
		}
	}
}

// reportFinishes passes the remembered finishes to a new leader.
func (r *Relay) reportFinishes(now step.Time, g *group) {
	for _, key := range slices.Sorted(maps.Keys(g.finished)) {
		f := g.finished[key]
		for _, s := range f.offsets.Spans() {
			if r.Work++; g.lead != r.Config.Node {
				g.stream.write(&record{verb: verbFinished, key: key, claim: delivery.Claim{Epoch: f.epoch, Offset: s.Lo}, count: int64(s.Hi - s.Lo)})
			} else if r.delivery.Channels[key] == f.ch {
				r.delivery.FinishClaimed(now, f.ch, f.epoch, s)
			}
		}
	}
}

// forgetReplicated drops the remembered finishes that this node has applied.
func (r *Relay) forgetReplicated(g *group) {
	//det:orderfree each iteration changes only its own entry
	for key, f := range g.finished {
		if f.age++; f.age > rememberTicks || r.delivery.Channels[key] != f.ch || f.ch.State.Epoch > f.epoch {
			delete(g.finished, key)
			continue
		}
		if f.ch.State.Epoch < f.epoch {
			continue
		}
		var rest state.Offsets
		for _, s := range f.offsets.Spans() {
			r.Work++
			if s.Lo = f.ch.State.Finished.Next(max(s.Lo, f.ch.State.Start)); s.Lo < s.Hi {
				rest.Add(s)
			}
		}
		if f.offsets = rest; rest.Count() == 0 {
			delete(g.finished, key)
		}
	}
}

// tickLink does a home's periodic work for one group.
func (r *Relay) tickLink(g *group, fx *step.Effects) {
	r.forgetReplicated(g)
	r.forgetRecorded(g)
	r.tickStream(g, g.lead, &g.stream)
	if len(g.stream.out) > 0 {
		g.idle = 0
	} else if g.idle++; g.idle >= pingTicks && len(g.taps) > 0 && g.lead != 0 && g.lead != r.Config.Node {
		g.idle = 0 // the acknowledgement may empty the stream before the next tick
		g.stream.write(&record{verb: verbPing})
	}
	if g.lead != 0 && g.stream.sent == g.stream.acked || !r.enabled() {
		return
	}
	if g.stuck++; g.stuck%cutOffTicks == 0 {
		r.hangUp(g, "this node cannot reach the leader of the topic's group", fx)
	}
}

// hangUp disconnects the consumers that need a group, so that they can try another node.
func (r *Relay) hangUp(g *group, reason string, fx *step.Effects) {
	if len(g.taps) == 0 {
		return
	}
	fx.Point(step.PointConsumerSentAway)
	fx.Warn("disconnecting consumers", step.Int("group", g.id), step.String("reason", reason))
	r.Work.Add(len(g.taps))
	for _, id := range slices.Sorted(maps.Keys(g.taps)) {
		if t := g.taps[id]; t != nil {
			t.sub.Excuse()
			t.sub.client.HangUp(fx)
		}
	}
}

// receiveAsHome handles a segment from a group's leader.
func (r *Relay) receiveAsHome(now step.Time, from uint64, g *group, s segment, fx *step.Effects) error {
	if from != g.lead || s.session != g.session {
		return nil
	}
	if s.kind == closed {
		r.closeLink(g)
		return nil
	}
	if g.stream.acknowledge(s.ack) {
		g.stuck = 0
	}
	g.stream.accept(s.at, s.data)
	for body, ok := g.stream.next(); ok; body, ok = g.stream.next() {
		x, err := decodeRecord(body)
		if err != nil {
			r.closeLink(g)
			return err
		}
		if r.Work++; g.taps[x.tap] != nil && g.taps[x.tap].open {
			r.receiveInOrder(now, g.taps[x.tap], &x, fx)
		}
	}
	return nil
}

func (r *Relay) handleAsHome(now step.Time, t *tap, x *record) {
	switch x.verb {
	case verbMessage:
		r.arrived(now, t, x)
	case verbAlone:
		r.isolate(t)
	case verbHungry:
		r.setHungry(t, x.flag)
	case verbDropped:
		for t.held.Len() > 0 {
			r.release(t.held.Front().Value.(*lease))
		}
	case verbLate:
		t.finishedLate(x.claim.Offset, x.flag)
	}
}
