package cluster

import (
	"cmp"
	"encoding/binary"
	"slices"

	"pestle/broker/internal/flow"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// The transport to a peer is one ordered queue, so every item waits for all bytes before it. A link
// therefore hands the transport only as many bytes of data as arrive within outboundTarget. The rest
// waits here, in one fair lane for each Stream. Control items never wait here.
//
// The sender learns what has arrived by putting a Mark between its items, which the receiver answers with
// a Receipt.

const (
	linkSpare     = 16 << 10 // Bytes that a link may always have under way.
	maxLinkWindow = 16 << 20

	// A Mark follows each 1/piecesPerWindow of the window, and no item is longer than that. The receiver
	// hears nothing until a frame is complete, so a frame ends at a Mark.
	piecesPerWindow = 8
	minPiece        = 8 << 10

	// burstBytes is the data after which a step leaves the rest to the next one. A returning follower is due
	// several MiB in every group at once, and encoding them would delay the heartbeats.
	burstBytes = 1 << 20
	maxPiece   = burstBytes + burstBytes/8 // Leaves the largest usual append whole.

	// markTicks is the longest time that sent data goes without a Mark. A lost Mark is repeated as often.
	markTicks = replica.HeartbeatTicks
	// giveUpTicks is the time without a Receipt after which a link drops its data, as the transport does.
	giveUpTicks = 160
)

// Stream names the data items that share a lane of a link. They arrive in order, unless they are lost.
type Stream struct {
	Kind  byte // Kind of the items.
	Group uint32
}

func (s Stream) key() uint64 { return uint64(s.Group)<<8 | uint64(s.Kind) }

// link is the state of the data that this node exchanges with one peer.
type link struct {
	node uint64

	waiting flow.Queue[*waitingItem]
	window  flow.Window
	marks   []mark // Marks without a Receipt, oldest first.
	open    mark   // Data that no Mark follows yet.

	underWay int64  // Bytes that were sent and have no Receipt.
	sentNow  int    // Bytes that this step has sent.
	markedAt uint64 // Tick of the last Mark, or at which data was sent on an idle link.
	stuck    int    // Ticks since the last Receipt, while data is under way.

	lateUntil uint64 // Tick until which the link counts as late.
	lateBy    int64  // Time for which its last late entries have waited, in ns.
	distance  int64  // Round trip without a queue, in ns.
	nextProbe uint64 // Tick from which the distance may be measured again.
	clock     peerClock
	received  flow.Rate // Rate of the peer's frames.
	busyAt    uint64    // Tick of the last sign that the peer has more pieces to send.
	lastMark  uint64    // Number of the last Mark from the peer.
	partial   []partialItem
}

// mark describes the data between two Mark items.
type mark struct {
	alone bool // Hardly any data was under way before the Mark.
	id    uint64
	sent  int64 // Monotonic time of the Mark.
	bytes int64
	trip  flow.Trip
}

// linkTo returns the link to a node, and creates it if necessary.
func (p *Peers) linkTo(node uint64) *link {
	for _, l := range p.links {
		if l.node == node {
			return l
		}
	}
	l := &link{node: node}
	p.links = append(p.links, l)
	return l
}

// SendData queues a data item for a node. The callback appends the item's body, whose length is about
// size. It is called at once.
func (p *Peers) SendData(to uint64, s Stream, size int, body func(dst []byte) []byte) {
	l := p.linkTo(to)
	if p.takesAtOnce(l, s, size) {
		p.sendOn(l, s.Kind, size, body)
		return
	}
	l.waiting.Push(s.key(), &waitingItem{stream: s, size: size, body: body(p.Spares.Take(size))})
}

// WouldWait reports whether a data item of the given size should go to SendDataLater, because the link to a node
// has no room for it or this step has sent enough.
func (p *Peers) WouldWait(to uint64, s Stream, size int) bool {
	l := p.linkTo(to)
	return !p.hasBudget(l) || !p.takesAtOnce(l, s, size)
}

// SendDataLater is like SendData, but calls the callback only when the link takes the item.
func (p *Peers) SendDataLater(to uint64, s Stream, size int, body func(dst []byte) []byte) {
	p.linkTo(to).waiting.Push(s.key(), &waitingItem{stream: s, size: size, encode: body})
}

// Discard drops the items of a stream that wait for the link to a node.
func (p *Peers) Discard(to uint64, s Stream) { p.linkTo(to).waiting.Discard(s.key()) }

// IsWaiting reports whether items of a stream wait for the link to a node. Their sender must not repeat them.
func (p *Peers) IsWaiting(to uint64, s Stream) bool { return p.linkTo(to).waiting.Has(s.key()) }

// IsMoving reports whether a stream waits for a link that still delivers data.
func (p *Peers) IsMoving(to uint64, s Stream) bool {
	l := p.linkTo(to)
	return l.waiting.Has(s.key()) && l.stuck < replica.ElectionTicks
}

// IsCongested reports whether data queues up on the link to a node.
func (p *Peers) IsCongested(to uint64) bool {
	l := p.linkTo(to)
	return l.underWay > 0 && l.window.Latency() > 2*l.clock.doubt+outboundTarget/2
}

// NoteLate records that the link to a node carries entries that were committed without that node, while they
// waited for some time, in ns.
func (p *Peers) NoteLate(to uint64, waited int64) {
	l := p.linkTo(to)
	l.lateUntil = p.Ticks + lateTicks
	l.lateBy = waited
}

// DelayTicks returns the time for which the link to a node may delay an item and its response.
func (p *Peers) DelayTicks(to uint64) int {
	l := p.linkTo(to)
	delay := l.window.Latency()
	if len(l.marks) > 0 {
		delay = max(delay, p.Now.Mono-l.marks[0].trip.Began)
	}
	return int(min(delay/p.Config.Tick, replica.ElectionTicks*2))
}

// PieceBytes returns the size of the largest item that the link to a node sends in one piece.
func (p *Peers) PieceBytes(to uint64) int { return p.pieceBytes(p.linkTo(to)) }

func (p *Peers) pieceBytes(l *link) int {
	return int(min(max(p.windowOf(l)/piecesPerWindow, minPiece), maxPiece))
}

func (p *Peers) windowOf(l *link) int64 {
	return min(l.window.Size(p.Now.Mono, p.limitsOf(l)), maxLinkWindow)
}

func (p *Peers) hasBudget(l *link) bool {
	return l.sentNow < cmp.Or(p.Config.Thresholds.BurstBytes, burstBytes)
}

func (p *Peers) isOpen(l *link) bool {
	return l.underWay < p.windowOf(l)
}

// takesAtOnce reports whether an item need not wait. It may pass other streams only while the window is far from full.
func (p *Peers) takesAtOnce(l *link, s Stream, size int) bool {
	if l.waiting.Len() > 0 && (l.waiting.Has(s.key()) || 2*l.underWay > p.windowOf(l)) {
		return false
	}
	return p.isOpen(l) && size <= p.pieceBytes(l)
}

// sendOn adds a data item to the next frame, and counts it against the link's window.
func (p *Peers) sendOn(l *link, kind byte, size int, body func(dst []byte) []byte) {
	if l.underWay <= probeBytes-idBytes && size > linkSpare/2 && p.Ticks >= l.nextProbe {
		p.probe(l)
	}
	before := len(p.out[l.node])
	p.Compose(l.node, kind, size, body)
	size = len(p.out[l.node]) - before
	l.sentNow += size
	p.count(l, size)
	if l.open.bytes >= int64(p.pieceBytes(l)) {
		p.sendMark(l)
	}
}

// count records that bytes are under way.
func (p *Peers) count(l *link, bytes int) {
	if l.underWay == 0 {
		l.markedAt = p.Ticks
	}
	if l.open.bytes == 0 {
		l.open.trip = l.window.Begin(p.Now.Mono)
	}
	l.open.bytes += int64(bytes)
	l.underWay += int64(bytes)
}

// probe sends a Mark ahead of a large item on a nearly empty link, to measure the distance.
func (p *Peers) probe(l *link) {
	p.count(l, idBytes)
	l.nextProbe = p.Ticks + probeTicks
	p.sendMark(l)
}

// sendMark asks for a Receipt for all data that is under way.
func (p *Peers) sendMark(l *link) {
	if l.open.bytes > 0 {
		l.open.id = p.nextID()
		l.open.sent = p.Now.Mono
		l.open.alone = l.underWay <= probeBytes
		l.marks = append(l.marks, l.open)
		l.open = mark{}
	}
	l.markedAt = p.Ticks
	id := l.marks[len(l.marks)-1].id
	p.Compose(l.node, Mark, idBytes, func(dst []byte) []byte { return binary.LittleEndian.AppendUint64(dst, id) })
}

func (p *Peers) sendReceipt(to, id uint64) {
	p.Compose(to, Receipt, 2*idBytes, func(dst []byte) []byte {
		return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, id), uint64(p.Now.Mono))
	})
}

const idBytes = 8

// nextID returns a number for a Mark or a Piece. An earlier incarnation of this node has used other numbers.
func (p *Peers) nextID() uint64 {
	p.lastID++
	return p.Config.Salt<<32 ^ p.Config.Salt + p.lastID
}

// readReceipt records that all data before a Mark has arrived or was lost.
func (p *Peers) readReceipt(l *link, id uint64, peerTime int64) {
	last := slices.IndexFunc(l.marks, func(m mark) bool { return m.id == id })
	if last < 0 {
		return
	}
	l.clock.note(l.marks[last].sent, peerTime, p.Now.Mono)
	p.noteDistance(l, l.marks[last])
	for _, m := range l.marks[:last+1] {
		l.underWay -= m.bytes
		p.traffic.add(p.Ticks, m.bytes)
		l.window.End(p.Now.Mono, m.trip, m.bytes, p.busiest, p.limitsOf(l))
	}
	p.busiest.Raise(p.Now.Mono, l.window.Rate)
	l.marks = slices.Delete(l.marks, 0, last+1)
	l.stuck = 0
}

// noteFrame records a frame from the link's peer.
func (p *Peers) noteFrame(l *link, f Frame) {
	l.received.Add(p.Now.Mono, int64(len(f.Items)))
	p.busiest.Raise(p.Now.Mono, l.received)
	p.traffic.add(p.Ticks, int64(len(f.Items)))
	if len(f.Items) >= minPiece {
		l.busyAt = p.Ticks
	}
}

// giveUp drops the link's data. The senders repeat what is still needed.
func (l *link) giveUp() {
	l.waiting = flow.Queue[*waitingItem]{}
	l.marks = nil
	l.open = mark{}
	l.underWay = 0
	l.stuck = 0
}

// TickLinks does the periodic work of the links. Call it on every tick.
func (p *Peers) TickLinks() {
	for _, l := range p.links {
		p.forgetPartialItems(l)
		if l.underWay == 0 {
			continue
		}
		l.stuck++
		if l.stuck >= giveUpTicks {
			l.giveUp()
		} else if p.Ticks-l.markedAt >= markTicks {
			p.sendMark(l)
		}
	}
}

// serveLinks sends the waiting data that the windows and the step's budget allow.
func (p *Peers) serveLinks() {
	for _, l := range p.links {
		for l.waiting.Len() > 0 && p.hasBudget(l) && p.isOpen(l) {
			p.sendNext(l)
		}
		l.sentNow = 0
		switch {
		case l.waiting.Len() == 0:
		case p.isOpen(l):
			p.Config.Guards.Add(guard.BurstBytes)
			p.Deadlines.Set(&p.sendLater, p.Now.Mono+1, step.Wake{})
		case l.open.bytes > 0:
			p.sendMark(l)
		}
	}
}
