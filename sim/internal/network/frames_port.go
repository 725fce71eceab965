package network

import "slices"

// Sharing says which streams of frames share one bandwidth.
type Sharing uint8

// The ways to share a bandwidth.
const (
	PerLink     Sharing = iota // each direction between two hosts has its own
	PerReceiver                // all streams into a host share it
	PerSender                  // all streams out of a host share it
)

// Limit is a bandwidth for frames that replaces the one of the Profile. The zero value is no limit.
type Limit struct {
	BytesPerSecond int64
	Sharing        Sharing
	Hosts          []Host // the receivers that it applies to, or the senders with PerSender
}

// SetLimit sets the bandwidth for all bytes that have not left yet.
func (f *Frames) SetLimit(l Limit) { f.limit, f.ports = l, map[pair]*port{} }

// port is a bandwidth. Its streams take turns to send a piece, as TCP connections roughly do.
type port struct {
	rate    int64 // in bytes per second; 0 means unlimited
	busy    bool
	waiting []*stream
}

const (
	// A piece takes pieceTime to send, unless it would then be smaller than one packet.
	pieceTime  = 2 * millisecond
	packetSize = 1460

	anyHost = ^Host(0)
)

func (f *Frames) portOf(l *link) *port {
	key, limited := pair{l.from, l.to}, l.to
	if f.limit.Sharing == PerSender {
		limited = l.from
	}
	rate := f.network.profile.BytesPerSecond
	if slices.Contains(f.limit.Hosts, limited) {
		rate = f.limit.BytesPerSecond
		switch f.limit.Sharing {
		case PerReceiver:
			key.from = anyHost
		case PerSender:
			key.to = anyHost
		}
	}
	if f.ports[key] == nil {
		f.ports[key] = &port{rate: rate}
	}
	return f.ports[key]
}

func (s *stream) wantsToSend() bool { return s.state == connected && !s.stalled && len(s.queue) > 0 }

// offer lets a stream wait for its turn at its port, if it has something to send.
func (f *Frames) offer(now int64, s *stream) {
	if s.port != nil || !s.wantsToSend() {
		return
	}
	s.port = f.portOf(s.link)
	s.port.waiting = append(s.port.waiting, s)
	f.serve(now, s.port)
}

// serve makes an idle port send a piece of the next stream.
func (f *Frames) serve(now int64, p *port) {
	for !p.busy && len(p.waiting) > 0 {
		s := p.waiting[0]
		p.waiting = slices.Delete(p.waiting, 0, 1)
		if !s.wantsToSend() || !f.passes(now, s) {
			s.port = nil
			continue
		}
		rate := p.rate
		if r := s.link.state.BytesPerSecond; r > 0 && (rate == 0 || r < rate) {
			rate = r
			s.link.markEffective(narrowing)
		}
		s.piece = s.queue[0].size() - s.sent
		took := int64(0)
		if rate > 0 {
			s.piece = min(s.piece, max(packetSize, int(rate*pieceTime/second)))
			took = int64(s.piece) * second / rate
		}
		s.link.countNarrowed(s.piece)
		p.busy = true
		f.add(now+took, evPieceLeft, s)
	}
}

// endPiece frees the port that has sent a piece of s. The piece counts only if its connection still
// exists.
func (f *Frames) endPiece(now int64, s *stream, counts bool) {
	p := s.port
	p.busy, s.port = false, nil
	if counts {
		s.sent += s.piece
		if s.sent == s.queue[0].size() {
			f.launch(now, s)
		}
	}
	f.offer(now, s)
	f.serve(now, p)
}
