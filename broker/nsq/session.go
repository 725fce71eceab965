package nsq

import (
	"fmt"
	"slices"

	"pestle/broker/internal/spare"
)

// State is the protocol state of a connection. The values match those in NSQ's /stats.
type State int

// States of a connection.
const (
	StateInit       State = 0 // not subscribed; the client may publish
	StateSubscribed State = 3
	StateClosing    State = 4 // after CLS: deliveries stop, but FIN, REQ and TOUCH still work
)

// Slot is the position of a response in its connection's response order, starting at 1.
// Zero means no slot.
type Slot uint64

// readAhead is how many unparsed bytes a session may buffer beyond the largest command
// body. It allows for a command line and a few reads.
const readAhead = 64 << 10

// Session is the server side of one connection.
//
// The caller passes received bytes to Feed, handles commands from Next until it returns
// false, and sends the bytes from TakeOutput. A command that needs a response has a Slot,
// and slots may be answered at any time and in any order. Responses are always sent in
// command order. Messages and heartbeats are sent immediately.
//
// Session checks syntax, state and limits, so every command that Next returns is valid. An
// error that it detects takes a slot like any other response, and so cannot overtake the OK
// of an earlier command. After a fatal error, parsing stops. The caller must still answer
// the commands that Next has already returned, because the error may wait for their outcomes:
// no client is told that a stored message was refused.
type Session struct {
	limits   Limits
	identity *Identity

	in        inbox
	magicRead bool // Magic was read
	state     State
	sub       Slot // position in the response order of a SUB that is still unanswered; 0 if none
	stopped   bool // parsing has stopped for good
	batch     batchProgress
	topic     string // topic of the last publish, cached to avoid validating it again

	auth authState

	offered    Capabilities
	clusterTag uint32 // see OfferWatch
	identified Slot   // position of the latest IDENTIFY in the response order
	credit     creditMode
	withdrawn  bool // the latest RDY or PULL had the count 0

	transport Transport
	upgrade   Upgrade // layers that IDENTIFY has added but that are not in place yet
	switching bool    // the caller is adding those layers, so nothing may be sent

	announced int // declared size of the incomplete command in the inbox; 0 if unknown

	responses []answer // responses not yet sent, in command order
	first     Slot     // sequence number of responses[0]
	ended     bool     // the connection's final frame is in the output buffer
	out       []byte

	queued   [effects]int // number of responses with each effect
	draining bool         // a fatal error was sent, and the connection ends after the remaining responses

	okFrame    []byte // the response to every publish, encoded once
	lastOutput int    // size of the latest output that the caller took
}

// answer is a pending response in a session's queue.
type answer struct {
	given bool
	frame []byte // encoded frame; nil to close the connection without an error frame
	last  bool   // close the connection after this response

	refused bool   // the response is an error that rules out any effect
	effect  effect // set by setEffect
}

// NewSession returns the session for a newly accepted connection. The host part of remote,
// the client's address, serves as the client's name until it sends IDENTIFY.
func NewSession(limits Limits, remote string) *Session {
	return &Session{limits: limits, identity: anonymous(limits, remote), first: 1}
}

// Feed buffers a copy of the received bytes p. Next parses them.
func (s *Session) Feed(p []byte) {
	switch {
	case s.stopped, len(p) == 0:
	case s.upgrading():
		s.refuse(*inputBeforeUpgrade())
	default:
		s.in.expect(s.announced, len(p))
		s.in.add(p)
	}
}

// ShareBuffers lets the session take its large input buffers from spares, and return them. The bodies
// of its commands are then valid only until its next Feed or Next.
func (s *Session) ShareBuffers(spares *spare.Pool) { s.in.spares = spares }

// Buffered returns the number of unparsed bytes: an incomplete command, or commands that
// wait for an earlier SUB to be answered.
func (s *Session) Buffered() int { return s.in.len() }

// Announced returns the declared size in bytes of the incomplete command, or 0 if the size
// is not known yet. The size has passed the limit checks. An MPUB may turn out to be larger
// than it declares.
func (s *Session) Announced() int { return s.announced }

// Full reports whether the caller should stop reading until Next has consumed input. This
// is the only limit on input that queues up while a SUB is unanswered. A single incomplete
// command never makes a session full.
func (s *Session) Full() bool {
	return int64(s.in.len()) > max(s.limits.MaxBodySize, s.limits.MaxMessageSize)+readAhead
}

// Next returns the next command. It returns false if no command is complete, a SUB is
// unanswered, or the connection is closing. Call it again after Feed and after Subscribed.
func (s *Session) Next() (Command, bool) {
	s.in.release()
	for !s.stopped && !s.Blocked() {
		if !s.magicRead {
			if !s.readMagic() {
				return Command{}, false
			}
			continue
		}
		c, n, refused := s.parse(s.in.bytes())
		if refused != nil {
			s.refuse(*refused)
			break
		}
		if n == 0 {
			return Command{}, false
		}
		s.apply(&c)
		s.in.take(n)
		s.announced = 0
		return c, true
	}
	return Command{}, false
}

// Blocked reports whether parsing is paused until a SUB or AUTH is answered.
func (s *Session) Blocked() bool {
	return s.auth.pending != 0 || s.sub != 0 && !s.responses[s.sub-s.first].given
}

// readMagic consumes and checks the protocol magic. It returns false if more bytes are
// needed.
func (s *Session) readMagic() bool {
	in := s.in.bytes()
	if len(in) < len(Magic) {
		return false
	}
	if string(in[:len(Magic)]) != Magic {
		s.refuse(refusal{code: CodeBadProtocol})
		return true
	}
	s.in.take(len(Magic))
	s.magicRead = true
	return true
}

// apply updates the session's state for a valid command. If the caller must respond to the
// command, apply reserves the next position in the response order for it.
func (s *Session) apply(c *Command) {
	switch c.Kind {
	case CmdIdentify:
		s.identity, s.upgrade = c.Identity, c.Identity.upgrade
		s.identified = s.reserveSlot()
		s.Reply(s.identified, c.Identity.response(s.limits, s.auth.announced || s.auth.enabled && s.can(CapAuth)))
	case CmdPing:
		s.Reply(s.reserveSlot(), Pong)
	case CmdRdy, CmdPull:
		s.noteCredit(c)
	case CmdAuth:
		s.auth.pending = s.reserveSlot()
	case CmdSub:
		c.Slot = s.reserveSlot()
		s.sub = c.Slot
	case CmdPub:
		c.Slot = s.reserveSlot()
		s.setEffect(c.Slot, unanswered)
	case CmdCls:
		c.Slot = s.reserveSlot()
		s.state = StateClosing
	}
}

// reserveSlot adds a pending response to the queue and returns its sequence number.
func (s *Session) reserveSlot() Slot {
	s.responses = append(s.responses, answer{})
	s.queued[storedNothing]++
	return s.first + Slot(len(s.responses)) - 1
}

// setEffect changes the effect of a queued response.
func (s *Session) setEffect(slot Slot, e effect) {
	a := &s.responses[slot-s.first]
	s.queued[a.effect]--
	s.queued[e]++
	a.effect = e
}

// Refuse rejects the incomplete command with a fatal E_INVALID error, which is sent after
// all earlier responses. It does nothing if the connection is already closing.
func (s *Session) Refuse(text string) {
	if !s.stopped {
		s.refuse(refusal{code: CodeInvalid, text: text})
	}
}

// refuse rejects the command being parsed with a fatal error.
func (s *Session) refuse(r refusal) {
	s.stop()
	if r.code == "" {
		s.setResponse(s.reserveSlot(), answer{last: true})
		return
	}
	s.Fail(s.reserveSlot(), r.code, r.text)
}

// stop ends parsing and discards the unparsed input.
func (s *Session) stop() {
	s.stopped = true
	s.in = inbox{}
}

// Reply sends a response frame, such as OK or CloseWait, for the command that has the given
// Command.Slot.
func (s *Session) Reply(slot Slot, body string) {
	if body != OK {
		s.setResponse(slot, answer{frame: AppendFrame(nil, FrameResponse, []byte(body))})
		return
	}
	if s.okFrame == nil {
		s.okFrame = slices.Clip(AppendFrame(nil, FrameResponse, []byte(OK)))
	}
	s.setResponse(slot, answer{frame: s.okFrame})
}

// Subscribed answers the SUB that has the given Command.Slot with OK. Messages may then be
// sent, and parsing resumes.
func (s *Session) Subscribed(slot Slot) {
	if slot != s.sub {
		panic(fmt.Sprintf("nsq: slot %d is not the slot of the pending SUB (%d)", slot, s.sub))
	}
	s.state = StateSubscribed
	s.Reply(slot, OK)
}

// Fail sends an error frame, with a code and a human-readable text, for the command that
// has the given Command.Slot. A fatal code stops parsing immediately, and ends the
// connection once the frame is sent. A failed publish counts as not stored, unless the text
// starts with a cause whose effect is unknown.
//
// For a command without a response, pass slot 0 to send the frame immediately. A fatal error
// must wait for its turn, because clients attribute it to their oldest pending command.
func (s *Session) Fail(slot Slot, code Code, text string) {
	body := string(code)
	if text != "" {
		body += " " + text
	}
	a := answer{frame: AppendFrame(nil, FrameError, []byte(body)), last: code.Fatal(), refused: !saysUnknown(text)}
	if s.wantsReceipt(slot) && code.Info().Closes == ClosesWithoutReceipts {
		a.last = false
	}
	if a.last {
		s.stop()
	}
	if slot == 0 && !a.last {
		s.send(a)
		return
	}
	s.setResponse(slot, a)
}

// setResponse stores the response to one command, and sends all responses that no longer
// wait for an earlier one.
func (s *Session) setResponse(slot Slot, a answer) {
	if s.ended {
		return
	}
	if slot < s.first || slot-s.first >= Slot(len(s.responses)) || s.responses[slot-s.first].given {
		panic(fmt.Sprintf("nsq: slot %d is not waiting for a response", slot))
	}
	if s.responses[slot-s.first].effect == unanswered {
		s.setEffect(slot, a.effectOnPublish())
	}
	a.given, a.effect = true, s.responses[slot-s.first].effect
	s.responses[slot-s.first] = a
	s.sendReady()
}

// sendReady sends the responses at the head of the queue that need not wait.
func (s *Session) sendReady() {
	for len(s.responses) > 0 && s.responses[0].given {
		next := s.responses[0]
		if next.last && !s.prepareFatal(&next) {
			return
		}
		if s.draining && len(s.responses) == 1 {
			next.last = true
		}
		s.queued[next.effect]--
		if s.first == s.sub {
			s.sub = 0
		}
		s.responses[0] = answer{} // let the frame be garbage collected
		if len(s.responses) > 1 {
			s.responses = s.responses[1:]
		} else {
			s.responses = s.responses[:0] // a client that waits for each response needs no new array
		}
		s.first++
		s.send(next)
	}
}

// send appends a response to the output.
func (s *Session) send(a answer) {
	if s.ended {
		return
	}
	if !s.switching {
		s.startOutput()
		s.out = append(s.out, a.frame...)
	}
	if a.last {
		s.ended = true
		s.responses = nil
	}
}

// Message sends a message frame. If the OK for the SUB is still waiting for an earlier
// response, the message is queued after that OK.
func (s *Session) Message(timestamp int64, attempts uint16, id MessageID, body []byte) {
	if s.ended {
		return
	}
	if s.state == StateInit {
		panic(fmt.Sprintf("nsq: message %s before Subscribed", id))
	}
	out := s.subscriptionOutput()
	*out = AppendMessage(*out, timestamp, attempts, id, body)
}

// subscriptionOutput returns the buffer for a frame that must not overtake the OK for the SUB.
func (s *Session) subscriptionOutput() *[]byte {
	if s.sub != 0 {
		return &s.responses[s.sub-s.first].frame
	}
	s.startOutput()
	return &s.out
}

// Heartbeat sends a heartbeat, which the client must answer to stay connected.
func (s *Session) Heartbeat() {
	if !s.ended && !s.upgrading() {
		s.out = AppendFrame(s.out, FrameResponse, []byte(heartbeat))
	}
}

// TakeOutput returns the bytes to send, or nil if there are none. The caller owns the
// slice.
func (s *Session) TakeOutput() []byte {
	out := s.out
	if len(out) > 0 {
		s.lastOutput = len(out)
	}
	s.out = nil
	return out
}

// maxPresized is the largest initial size of an output buffer, in bytes.
const maxPresized = 64 << 10

// startOutput allocates an empty output buffer with the size of the previous one, up to a
// limit. Growing it frame by frame would copy a busy connection's output several times.
func (s *Session) startOutput() {
	if s.out == nil {
		s.out = make([]byte, 0, min(s.lastOutput, maxPresized))
	}
}

// Pending returns the number of unsent responses, including those that are ready but wait
// for an earlier one.
func (s *Session) Pending() int { return len(s.responses) }

// Done reports whether a fatal error and all earlier responses are in the output. The
// caller should then send TakeOutput and close the connection.
func (s *Session) Done() bool { return s.ended }

// State returns the connection's protocol state.
func (s *Session) State() State { return s.state }

// Identity returns the client's name and negotiated settings, or the defaults before
// IDENTIFY. The caller must not modify the result.
func (s *Session) Identity() *Identity { return s.identity }
