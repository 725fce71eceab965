package network

import "pestle/sim/internal/schedule"

// Frames carries frames between brokers as broker/internal/peer does. Each direction between two
// hosts is one ordered stream with a bounded queue, and a frame arrives whole. A frame is dropped
// if the queue is full, if its connection breaks, or while the sender waits to reconnect.
//
// Frames that have left on an old connection can arrive after those of a new one. No frame arrives
// twice. A fault that loses packets loses single frames, like a connection that breaks and is
// replaced at once.
type Frames struct {
	network *Network
	actor   schedule.Actor

	current map[pair]*stream // the streams of the running processes
	streams []*stream        // all streams, indexed by ID
	lives   map[Host]uint64  // the ID of each host's running process; 0 if there is none
	starts  uint64           // the source of those IDs
	limit   Limit
	ports   map[pair]*port

	flying []flyingFrame // an index is reused once its frame arrives
	free   []uint64      // unused indexes in flying
	met    Met
}

// flyingFrame is a frame that has left its sender.
type flyingFrame struct {
	Packet
	receiver uint64 // ID of the process that accepted the connection
}

// The limits of broker/internal/peer.
const (
	frameHeader = 8
	// MaxQueued is the size of a stream's queue, in bytes.
	MaxQueued = 96<<20 + frameHeader

	minPause, maxPause = 20 * millisecond, 500 * millisecond // between attempts to connect
	openTimeout        = 500 * millisecond                   // for the dial, and again for the handshake
	deadAfter          = 4 * second                          // without a TCP acknowledgement
)

// Kinds of events of Frames. Field A is the ID of a stream, except for evFrameArrives.
const (
	evFrameArrives uint8 = iota + 1 // A is an index in Frames.flying
	evPieceLeft                     // the stream's port has sent a piece of it
	evDialEnds
	evDialTimesOut
	evPauseEnds
	evRetransmit
)

// NewFrames returns a frame service for the hosts of n. Its events in the queue are addressed to
// actor.
func NewFrames(n *Network, actor schedule.Actor) *Frames {
	return &Frames{network: n, actor: actor, current: map[pair]*stream{}, lives: map[Host]uint64{}, ports: map[pair]*port{}}
}

// Met returns the number of frames that faults have corrupted so far.
func (f *Frames) Met() Met { return f.met }

// Send queues a frame, and connects if necessary. The network takes ownership of p.Data.
func (f *Frames) Send(now int64, p Packet) {
	s := f.streamOf(p.From, p.To)
	size := frameHeader + len(p.Data)
	if s.state == suspended || s.queued+size > MaxQueued {
		f.noteDrop(s)
		return
	}
	s.queue = append(s.queue, queuedFrame{p.Data, now})
	s.queued += size
	if s.state == unconnected {
		f.dial(now, s)
	}
	f.offer(now, s)
}

func (f *Frames) streamOf(from, to Host) *stream {
	s := f.current[pair{from, to}]
	if s == nil {
		s = &stream{id: uint64(len(f.streams)), link: f.network.link(from, to), back: f.network.link(to, from), pause: minPause}
		f.current[pair{from, to}] = s
		f.streams = append(f.streams, s)
	}
	return s
}

func (f *Frames) add(at int64, kind uint8, s *stream) {
	f.network.queue.Add(schedule.Event{At: at, To: f.actor, Kind: kind, Life: s.epoch, A: s.id})
}

// Step processes one event. It returns true if that was the arrival of a frame.
func (f *Frames) Step(ev schedule.Event) (Packet, bool) {
	if ev.Kind == evFrameArrives {
		x := f.flying[ev.A]
		f.flying[ev.A] = flyingFrame{}
		f.free = append(f.free, ev.A)
		return x.Packet, f.lives[x.To] == x.receiver
	}
	switch s := f.streams[ev.A]; {
	case ev.Kind == evPieceLeft:
		f.endPiece(ev.At, s, ev.Life == s.epoch)
	case ev.Life != s.epoch:
	case ev.Kind == evDialEnds:
		f.endDial(ev.At, s)
	case ev.Kind == evDialTimesOut:
		f.disconnect(ev.At, s)
	case ev.Kind == evPauseEnds:
		s.enter(unconnected)
	case ev.Kind == evRetransmit:
		s.stalled, s.resumedAt = false, ev.At
		f.offer(ev.At, s)
	}
	return Packet{}, false
}

// launch puts the first frame of a stream on its way, after its last byte has been sent.
func (f *Frames) launch(now int64, s *stream) {
	frame, l := s.pop(), s.link
	if lost := l.state.LossPermille; lost > 0 && l.stream.Permille(lost) {
		l.markEffective(losing)
		return
	}
	if twice := l.state.DuplicatePermille; twice > 0 && l.stream.Permille(twice) {
		l.markEffective(doubling) // the receiving kernel drops the duplicate
	}
	if c := l.state.CorruptPermille; c > 0 && len(frame.data) > 0 && l.stream.Permille(c) {
		l.markEffective(corrupting)
		frame.data = l.corrupted(frame.data)
		f.met.Damaged++
	}
	s.lastArrival = max(now+l.latency(&f.network.profile), s.lastArrival+1)
	l.reportTime(s.lastArrival - max(frame.queuedAt, s.resumedAt))
	x := flyingFrame{Packet{From: l.from, To: l.to, Data: frame.data}, s.receiver}
	slot := uint64(len(f.flying))
	if last := len(f.free) - 1; last >= 0 {
		slot, f.free = f.free[last], f.free[:last]
		f.flying[slot] = x
	} else {
		f.flying = append(f.flying, x)
	}
	f.network.queue.Add(schedule.Event{At: s.lastArrival, To: f.actor, Kind: evFrameArrives, A: slot})
}

// noteDrop reports a dropped frame to Network.Timed, unless nobody could have received it.
func (f *Frames) noteDrop(s *stream) {
	if f.lives[s.link.to] != 0 {
		s.link.reportTime(Lost)
	}
}

// InTransit reports whether any frame is on its way to a running process.
func (f *Frames) InTransit() bool {
	for _, s := range f.streams {
		if len(s.queue) > 0 && f.lives[s.link.to] != 0 {
			return true
		}
	}
	return len(f.free) < len(f.flying)
}

// Start makes a new process on a host accept connections.
func (f *Frames) Start(h Host) {
	f.starts++
	f.lives[h] = f.starts
}

// Exit ends the process on a host. Unless the host loses power, its kernel closes the connections,
// and still sends the frames that it has accepted.
func (f *Frames) Exit(now int64, h Host, power bool) {
	f.lives[h] = 0
	for _, s := range f.streams {
		switch {
		case s.link.from == h && power:
			f.orphan(s, 0)
		case s.link.from == h:
			f.orphan(s, f.network.profile.Window)
		case s.link.to == h && s.state == connected && !power && !s.back.state.Cut:
			f.disconnect(now, s)
		}
	}
}

// orphan separates a stream from its process, and keeps only the frames within its first bytes.
func (f *Frames) orphan(s *stream, bytes int) {
	if key := (pair{s.link.from, s.link.to}); f.current[key] == s {
		delete(f.current, key)
	}
	kept := 0
	for s.queued = 0; s.state == connected && kept < len(s.queue) && s.queued+s.queue[kept].size() <= bytes; kept++ {
		s.queued += s.queue[kept].size()
	}
	s.queue = s.queue[:kept]
	if kept == 0 {
		s.drop()
		s.enter(unconnected)
	}
}

// Reset breaks every connection from or to a host.
func (f *Frames) Reset(now int64, h Host) {
	for _, s := range f.streams {
		if s.state == connected && (s.link.from == h || s.link.to == h) {
			f.disconnect(now, s)
		}
	}
}
