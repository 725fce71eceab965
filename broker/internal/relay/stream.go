package relay

import (
	"cmp"
	"slices"

	"pestle/broker/internal/codec"
)

const (
	// resendTicks is how long bytes may stay unacknowledged before they are resent. The
	// receiver delays an acknowledgement by at most one tick. The interval doubles up to
	// maxResendTicks while nothing is acknowledged.
	resendTicks    = 3
	maxResendTicks = 12
	// resendBytes is the most that is resent at once. Resending a whole window would clog a
	// slow link, on which nothing was lost.
	resendBytes = 16 << 10
	// maxWindow is the largest number of unacknowledged bytes in one stream, unless it is fast.
	maxWindow = 256 << 10
	// A fast stream may have as many bytes unacknowledged as it has delivered in the last tick, up to
	// maxGrowth times its window. They delay other consumers' messages by about one tick.
	maxGrowth = 4
	// recordRoom is the most bytes of a record without its message or reason.
	recordRoom = 128
	// maxEarly is the number of segments that a receiver keeps while an earlier one is missing.
	maxEarly = 256
)

// stream is one end of a reliable, ordered byte stream over frames that may be lost,
// duplicated or reordered. Positions count bytes from the start of the stream.
type stream struct {
	out       []byte // bytes from position acked on
	acked     uint64 // the other end has all bytes below this position
	sent      uint64 // bytes below this position were sent at least once
	recovery  uint64 // until acked reaches this position, each acknowledgement triggers a resend
	resend    bool   // the next segment repeats the oldest unacknowledged bytes
	stuck     int    // ticks since bytes were last acknowledged, while some are outstanding
	resendAt  int    // value of stuck at which bytes are resent next, less resendTicks
	delay     int    // ticks that the link adds to resendTicks
	in        []byte // received bytes from the first incomplete record on
	read      int    // bytes at the start of in that next has returned
	received  uint64 // all bytes below this position have arrived
	confirmed uint64 // value of received in the last segment sent
	confirm   bool   // send an acknowledgement even if there is no data
	early     []piece

	ackedAtTick uint64 // value of acked at the last tick
	pace        int    // bytes that were acknowledged between the last two ticks

	// isCopied is set if the segments go to another node, and so do not refer to out. The array that
	// holds out is then kept in buffer, and used again.
	isCopied bool
	buffer   []byte
}

// piece is a part of a stream that arrived before an earlier part.
type piece struct {
	at   uint64
	data []byte
}

// write appends a record to the stream.
func (s *stream) write(r *record) {
	s.makeRoom(recordRoom + len(r.stored) + len(r.reason))
	s.out = r.appendTo(s.out)
}

// makeRoom moves the output to the start of a buffer if it has no room for size more bytes. It leaves as
// much room again as it has moved, so that a byte is moved about once.
func (s *stream) makeRoom(size int) {
	if size <= cap(s.out)-len(s.out) {
		return
	}
	buffer, need := s.buffer, 2*len(s.out)+size
	if cap(buffer) < need {
		buffer = make([]byte, 0, need+min(need/2, maxWindow))
	}
	s.out = append(buffer, s.out...)
	if s.isCopied {
		s.buffer = buffer
	}
}

// grow returns the most bytes that may be unacknowledged, given the usual window.
func (s *stream) grow(window int) int { return min(max(window, s.pace), maxGrowth*window) }

// nextSegment returns the position and bytes of the next segment, given the most bytes that
// may be unacknowledged. It returns false if there is nothing to send or to acknowledge.
func (s *stream) nextSegment(window int) (at uint64, data []byte, ok bool) {
	outstanding := int(s.sent - s.acked)
	switch end := min(len(s.out), s.grow(window)); {
	case s.resend && outstanding > 0:
		at, data = s.acked, s.out[:min(outstanding, resendBytes)]
	case end > outstanding:
		at, data = s.sent, s.out[outstanding:end]
		s.sent += uint64(len(data))
	case !s.confirm && s.received-s.confirmed <= uint64(window/4):
		return 0, nil, false
	}
	s.resend, s.confirm, s.confirmed = false, false, s.received
	return at, data, true
}

// acknowledge records that the other end has all bytes below a position, and reports
// whether that is news.
func (s *stream) acknowledge(upTo uint64) bool {
	if upTo <= s.acked || upTo > s.sent {
		return false
	}
	if s.out = s.out[upTo-s.acked:]; len(s.out) == 0 && cap(s.out) > maxWindow {
		s.out = nil
	}
	s.acked, s.stuck, s.resendAt, s.resend = upTo, 0, 0, upTo < s.recovery
	return true
}

// accept adds the bytes of a segment to the input. It invalidates the records that next has
// returned.
func (s *stream) accept(at uint64, data []byte) {
	if len(data) == 0 {
		return
	}
	if s.read > 0 {
		s.in, s.read = s.in[:copy(s.in, s.in[s.read:])], 0
	}
	s.confirm = s.confirm || at != s.received || len(s.early) > 0
	if at > s.received {
		i, found := slices.BinarySearchFunc(s.early, at, func(p piece, at uint64) int { return cmp.Compare(p.at, at) })
		if !found && len(s.early) < maxEarly && at-s.received < maxGrowth*maxWindow {
			s.early = slices.Insert(s.early, i, piece{at, slices.Clone(data)})
		}
		return
	}
	s.extend(at, data)
	n := 0
	for ; n < len(s.early) && s.early[n].at <= s.received; n++ {
		s.extend(s.early[n].at, s.early[n].data)
	}
	s.early = slices.Delete(s.early, 0, n)
}

// extend appends the part of data that has not arrived before.
func (s *stream) extend(at uint64, data []byte) {
	if known := s.received - at; known < uint64(len(data)) {
		s.in = append(s.in, data[known:]...)
		s.received = at + uint64(len(data))
	}
}

// next returns the encoding of the next record, or false if it has not arrived completely.
func (s *stream) next() ([]byte, bool) {
	d := codec.Decoder{In: s.in[s.read:]}
	body := d.Take(uint64(d.Fixed32()))
	if d.Err != nil {
		if s.read == len(s.in) && cap(s.in) > 2*maxWindow && !s.isCopied { // a node without peers has no ticks to release it
			s.in, s.read = nil, 0
		}
		return nil, false
	}
	s.read = len(s.in) - len(d.In)
	return body, true
}

// tick schedules the delayed acknowledgement and the resend, if either is due.
func (s *stream) tick() {
	s.pace, s.ackedAtTick = int(s.acked-s.ackedAtTick), s.acked
	s.shrinkBuffers()
	s.confirm = s.confirm || s.received > s.confirmed
	if s.sent == s.acked {
		return
	}
	s.stuck++
	if s.stuck >= s.resendAt+resendTicks+s.delay {
		s.resend, s.recovery = true, s.sent
		s.resendAt = s.stuck + min(s.stuck, maxResendTicks) - resendTicks
	}
}

// shrinkBuffers releases the large buffers that the stream does not need now.
func (s *stream) shrinkBuffers() {
	if cap(s.buffer) > maxWindow && s.pace+len(s.out) < cap(s.buffer)/8 {
		s.out, s.buffer = slices.Clone(s.out), nil
	}
	if cap(s.in) > 2*maxWindow && s.read == len(s.in) {
		s.in, s.read = nil, 0
	}
}
