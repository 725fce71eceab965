package relay

import (
	"container/list"
	"fmt"
	"maps"
	"slices"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/delivery"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// peerWindow is the most relayed bytes that may be on their way to one node, over all
// groups. It bounds the memory of the sessions and of the link's lanes. A fast stream may exceed its share;
// see maxGrowth.
const peerWindow = 1 << 20

// Relay holds both ends of a node's sessions.
type Relay struct {
	*step.Loop
	*state.Shared
	writer    *storage.Writer
	peers     *cluster.Peers
	consensus *consensus.Consensus
	delivery  *delivery.Delivery

	groups    []*group              // indexed by group ID less 1
	audiences map[uint32]*list.List // *Subscription, by channel ID
	changed   []*Subscription       // subscriptions whose credit must be redistributed
	ticked    uint64                // value of Loop.Ticks at the last periodic work
	loopback  []looped              // segments that this node has sent to itself

	waitingBytes int64 // sum of waitingRecord.booked
}

// group is the state of one data group: the session with its leader, and the sessions that
// this node has as its leader.
type group struct {
	id uint32
	link
	host
}

// looped is a segment for a partition that this node leads itself.
type looped struct {
	group *group
	segment
}

// New returns a Relay without subscriptions.
func New(loop *step.Loop, shared *state.Shared, writer *storage.Writer, peers *cluster.Peers, consensus *consensus.Consensus, delivery *delivery.Delivery) *Relay {
	return &Relay{Loop: loop, Shared: shared, writer: writer, peers: peers, consensus: consensus, delivery: delivery, audiences: map[uint32]*list.List{}}
}

func (r *Relay) group(id uint32) *group {
	for uint32(len(r.groups)) < id {
		r.groups = append(r.groups, &group{
			id: uint32(len(r.groups) + 1), link: link{taps: map[uint64]*tap{}, finished: map[delivery.Key]*finishes{}},
		})
	}
	return r.groups[id-1]
}

// enabled reports whether all nodes understand the relay's items.
func (r *Relay) enabled() bool { return r.Meta.Level >= state.Level2 }

// window returns the most bytes that a stream may have unacknowledged.
func (r *Relay) window() int {
	if w := r.Config.Thresholds.OutputWindow; w != 0 {
		return min(maxWindow, max(4*w, resendBytes))
	}
	return min(maxWindow, max(peerWindow/max(len(r.groups), 1), resendBytes))
}

// Gained starts to serve a group's consumers after this node became its leader. Call it
// after Delivery.Gained.
func (r *Relay) Gained(now step.Time, id uint32) {
	if r.enabled() {
		g := r.group(id)
		r.awaitReports(g)
		r.follow(now, g)
	}
}

// Lost keeps a group's consumers connected after this node lost its leadership. Call it
// before Delivery.Lost.
func (r *Relay) Lost(id uint32, fx *step.Effects) {
	g := r.group(id)
	r.stopHosting(g, fx)
	if r.enabled() {
		r.rememberUnreplicated(g)
		r.follow(r.Now, g)
	}
}

// Receive handles a cluster.Relay item from another node.
func (r *Relay) Receive(now step.Time, from uint64, id uint32, body []byte, fx *step.Effects) error {
	s, err := decodeSegment(body)
	if err != nil {
		return err
	}
	if id == 0 || id > r.Meta.Groups {
		return nil // a node that is joining may not know the groups yet
	}
	return r.receive(now, from, r.group(id), s, fx)
}

func (r *Relay) receive(now step.Time, from uint64, g *group, s segment, fx *step.Effects) error {
	if s.kind == toLeader {
		return r.receiveAsLeader(now, from, g, s, fx)
	}
	return r.receiveAsHome(now, from, g, s, fx)
}

// Run follows leader changes, does the periodic work once per tick, and calls Exchange.
func (r *Relay) Run(now step.Time, fx *step.Effects) {
	if r.Quarantine != "" {
		r.standDown(fx)
		return
	}
	tick := r.ticked != r.Ticks
	r.ticked = r.Ticks
	for id := uint32(1); r.enabled() && id < uint32(len(r.consensus.Replicas)); id++ {
		r.follow(now, r.group(id))
	}
	if tick {
		r.Progressed()
		r.delivery.Nodes = 1 + r.peers.Others(r.peers.Voters, nil)
		for _, g := range r.groups {
			r.tickLink(g, fx)
			r.tickHost(g, fx)
		}
	}
	r.Exchange(now, fx)
}

// Exchange redistributes credit, and carries out the sessions that this node has with
// itself. It reports whether that made any progress.
func (r *Relay) Exchange(now step.Time, fx *step.Effects) (moved bool) {
	before := r.Progress()
	for {
		r.lendAll()
		for _, g := range r.groups {
			r.resumeStalled(g)
		}
		if r.transmitAll(true); len(r.loopback) == 0 {
			return r.Progress() != before
		}
		r.receiveLooped(now, fx)
	}
}

// Flush queues the pending segments for the other nodes. Call it at the end of a step, so
// that everything from that step shares a segment.
func (r *Relay) Flush() { r.transmitAll(false) }

// transmitAll sends the pending segments of the sessions with this node itself, or of those
// with other nodes.
func (r *Relay) transmitAll(self bool) {
	for _, g := range r.groups {
		if g.lead != 0 && (g.lead == r.Config.Node) == self {
			r.transmit(g, g.lead, toLeader, g.session, &g.stream)
		}
		for _, x := range g.guests {
			if (x.node == r.Config.Node) == self {
				r.transmit(g, x.node, toHome, x.session, &x.stream)
			}
		}
	}
}

// Stop takes back all credit when the node starts to shut down. Its consumers can still
// answer the messages that they hold.
func (r *Relay) Stop() {
	for _, g := range r.groups {
		r.Work.Add(len(g.taps))
		for _, id := range slices.Sorted(maps.Keys(g.taps)) {
			r.EndPulls(g.taps[id].sub)
			r.change(g.taps[id].sub)
		}
	}
}

// receiveLooped handles the segments that this node has sent to itself.
func (r *Relay) receiveLooped(now step.Time, fx *step.Effects) {
	step.Drain(r.Loop, &r.loopback, func(x looped) {
		if err := r.receive(now, r.Config.Node, x.group, x.segment, fx); err != nil {
			panic(fmt.Sprintf("relay: cannot decode this node's own record: %v", err))
		}
	})
}

// transmit sends the pending segments of a stream.
func (r *Relay) transmit(g *group, to uint64, kind byte, id sessionID, s *stream) {
	if to == r.Config.Node && s.received > s.confirmed {
		s.confirm = true // a node without peers has no ticks
	}
	s.isCopied = to != r.Config.Node
	for window := r.window(); ; {
		at, data, ok := s.nextSegment(window)
		if !ok {
			return
		}
		x := segment{kind: kind, session: id, ack: s.received, at: at, data: data}
		for to != r.Config.Node && len(x.data) > r.peers.PieceBytes(to)-segmentHead { // Each part is acknowledged by itself.
			part := x
			part.data = x.data[:r.peers.PieceBytes(to)-segmentHead]
			r.send(g, to, part)
			x.at += uint64(len(part.data))
			x.data = x.data[len(part.data):]
		}
		r.send(g, to, x)
	}
}

// segmentHead is the most bytes of a segment before its data.
const segmentHead = 48

func (g *group) linkStream() cluster.Stream { return cluster.Stream{Kind: cluster.Relay, Group: g.id} }

// tickStream does the periodic work of a stream. Bytes that the link to the other end may still hold are not resent.
func (r *Relay) tickStream(g *group, to uint64, s *stream) {
	s.delay = 0
	if to != 0 && to != r.Config.Node && s.sent > s.acked {
		s.delay = r.peers.DelayTicks(to)
		if r.peers.IsWaiting(to, g.linkStream()) {
			s.resendAt = s.stuck
		}
	}
	s.tick()
}

func (r *Relay) send(g *group, to uint64, s segment) {
	if r.Work++; to == r.Config.Node {
		r.loopback = append(r.loopback, looped{g, s}) // such a stream never overwrites its output
		return
	}
	r.peers.SendData(to, g.linkStream(), segmentHead+len(s.data), func(dst []byte) []byte {
		return s.appendTo(codec.AppendUint(dst, uint64(g.id)))
	})
}

// standDown disconnects all consumers of a node that takes no part in the cluster any more.
func (r *Relay) standDown(fx *step.Effects) {
	for _, g := range r.groups {
		r.stopHosting(g, fx)
		if r.closeLink(g); r.enabled() {
			r.hangUp(g, "this node takes no part in the cluster", fx)
		}
	}
	r.lendAll()
}

// Refusal returns why this node can serve no new subscription, or "".
func (r *Relay) Refusal() string {
	if r.Quarantine == "" || !r.enabled() {
		return ""
	}
	return "this node is in quarantine: " + r.Quarantine
}

// Reported reports whether every reachable leader has all that this node's consumers have
// answered. A graceful stop waits for that, also through a short election.
func (r *Relay) Reported() bool {
	return !r.enabled() || !r.peers.Exist() || r.Quarantine != "" || !slices.ContainsFunc(r.groups, func(g *group) bool {
		lead := r.consensus.Replica(g.id).Lead
		return lead != r.Config.Node && (lead == 0 || r.peers.Active(lead)) && (g.lead == 0 || len(g.stream.out) > 0) && g.stuck < reportTicks
	})
}
