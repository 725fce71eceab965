package network

// stream is the queue and the connection with which one process sends frames to one host.
type stream struct {
	id         uint64
	link, back *link
	state      streamState
	epoch      uint32 // incremented at each change of state; events of earlier epochs are dropped
	pause      int64  // wait after the next failure

	queue  []queuedFrame
	queued int // bytes in queue, with headers
	sent   int // bytes of the first frame that have left

	port  *port // the port that sends a piece of the stream or at which it waits; nil if there is none
	piece int   // size of that piece

	receiver    uint64 // ID of the process that accepted the connection
	began       int64  // start of the dial, and then of the connection
	lastArrival int64  // arrival time of the connection's latest frame
	stalled     bool   // the connection waits for a retransmission
	unanswered  bool   // the latest data got no TCP acknowledgement
	silentSince int64  // time of the first such data
	resumedAt   int64  // time of the latest retransmission
}

type streamState uint8

const (
	unconnected streamState = iota // the next frame starts a dial
	dialing
	connected
	suspended // waiting to reconnect; new frames are dropped
)

type queuedFrame struct {
	data     []byte
	queuedAt int64
}

func (q queuedFrame) size() int { return frameHeader + len(q.data) }

func (s *stream) enter(state streamState) {
	s.state = state
	s.epoch++
	s.stalled, s.unanswered, s.lastArrival = false, false, 0
}

func (s *stream) pop() queuedFrame {
	first := s.queue[0]
	s.queue[0] = queuedFrame{}
	s.queue = s.queue[1:]
	s.queued -= first.size()
	s.sent = 0
	return first
}

func (s *stream) drop() { s.queue, s.queued, s.sent = nil, 0, 0 }

// dial starts to connect. That takes one round trip for TCP and one for the handshake.
func (f *Frames) dial(now int64, s *stream) {
	s.enter(dialing)
	s.began = now
	profile := &f.network.profile
	held := max(0, s.link.state.HeldUntil-now, s.back.state.HeldUntil-now)
	if s.link.state.HeldUntil > now {
		s.link.markEffective(holding)
	}
	roundTrip := s.link.latency(profile) + s.back.latency(profile)
	if held+roundTrip > openTimeout {
		f.add(now+openTimeout, evDialTimesOut, s)
		return
	}
	f.add(now+held+2*roundTrip, evDialEnds, s)
}

func (f *Frames) endDial(now int64, s *stream) {
	to := s.link.to
	switch {
	case s.link.state.Cut || s.back.state.Cut || f.network.host(to).vanished:
		s.link.markEffective(cutting)
		f.add(s.began+openTimeout, evDialTimesOut, s)
	case s.link.state.Refused || f.lives[to] == 0:
		s.link.markEffective(refusing)
		f.disconnect(now, s)
	default:
		s.enter(connected)
		s.began, s.receiver = now, f.lives[to]
		f.offer(now, s)
		if reverse := f.current[pair{to, s.link.from}]; reverse != nil {
			f.noteReachable(reverse)
		}
	}
}

// noteReachable is called when the receiver of a stream has connected to its sender. The sender then
// ends its pause, or gives up a connection that is retransmitting.
func (f *Frames) noteReachable(s *stream) {
	if s.state == suspended || s.stalled {
		s.drop()
		s.enter(unconnected)
	}
}

// disconnect ends a dial or a connection, and drops the queued frames.
func (f *Frames) disconnect(now int64, s *stream) {
	if s.state == connected && now-s.began > maxPause {
		s.pause = minPause
	}
	if len(s.queue) > 0 {
		f.noteDrop(s)
	}
	s.drop()
	s.enter(suspended)
	f.add(now+s.pause, evPauseEnds, s)
	s.pause = min(2*s.pause, maxPause)
}

// passes reports whether data that a connected stream sends now gets through. Otherwise it stalls or
// breaks the connection. Data still gets through for a while if only its acknowledgements are lost.
func (f *Frames) passes(now int64, s *stream) bool {
	l := s.link
	isHeld := l.state.HeldUntil > now
	isBlocked := l.state.Cut || isHeld || f.network.host(l.to).vanished
	wasUnanswered := s.unanswered
	s.unanswered = isBlocked || s.back.state.Cut
	if !wasUnanswered {
		s.silentSince = now
	}
	switch silence := now - s.silentSince; {
	case s.unanswered && silence >= deadAfter:
		f.disconnect(now, s)
	case isBlocked:
		l.markEffective(cutting | holding)
		retry := now + min(retransmitFirst+silence, retransmitAfterCut)
		if isHeld {
			retry = l.state.HeldUntil
		}
		s.stalled = true
		f.add(min(retry, s.silentSince+deadAfter), evRetransmit, s)
	case l.state.Refused || s.receiver != f.lives[l.to]:
		l.markEffective(refusing)
		f.disconnect(now, s)
	default:
		return true
	}
	return false
}
