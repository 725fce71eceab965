package nsq

import (
	"encoding/binary"
	"fmt"
	"strings"
)

// This file has helpers that build client input and record a session's behaviour as a
// transcript.

// sized returns body with its four-byte size prefix.
func sized(body string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(body)))) + body
}

// size returns only a size prefix, for testing wrong sizes and missing bodies.
func size(n int32) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }

// batch returns the body of an MPUB command.
func batch(bodies ...string) string {
	block := size(int32(len(bodies)))
	for _, body := range bodies {
		block += sized(body)
	}
	return sized(block)
}

// smallLimits returns limits low enough for tests to reach.
func smallLimits() Limits {
	limits := DefaultLimits()
	limits.MaxMessageSize = 8
	limits.MaxBodySize = 64
	limits.MaxReady = 10
	limits.MaxDeferMS = 5000
	limits.MaxRequeueMS = 6000
	limits.Version = "pestle-test"
	return limits
}

// transcript drives a session, answers each command immediately, and records what happens.
type transcript struct {
	*Session
	fail  Code // if set, the next command that can fail (including FIN, REQ and TOUCH) fails with this code
	hung  bool
	lines []string
}

func newTranscript(limits Limits) *transcript {
	return &transcript{Session: NewSession(limits, "10.0.0.7:51234")}
}

// feed passes p to the session and handles the resulting commands.
func (tr *transcript) feed(p string) {
	tr.Feed([]byte(p))
	for c, ok := tr.Next(); ok; c, ok = tr.Next() {
		tr.lines = append(tr.lines, describe(c))
		tr.answer(c)
		tr.flush()
	}
	tr.flush()
}

func (tr *transcript) answer(c Command) {
	if tr.fail != "" && c.Kind != CmdIdentify && c.Kind != CmdNop && c.Kind != CmdRdy {
		tr.Fail(c.Slot, tr.fail, "because the test says so")
		return
	}
	switch c.Kind {
	case CmdSub:
		tr.Subscribed(c.Slot)
	case CmdPub:
		tr.Reply(c.Slot, OK)
	case CmdCls:
		tr.Reply(c.Slot, CloseWait)
	}
}

// flush records the session's pending output frames.
func (tr *transcript) flush() {
	tr.lines = append(tr.lines, frames(tr.TakeOutput())...)
	if tr.Done() && !tr.hung {
		tr.lines = append(tr.lines, "hang up")
		tr.hung = true
	}
}

// describe formats a command and its fields as a transcript line.
func describe(c Command) string {
	switch c.Kind {
	case CmdIdentify:
		return fmt.Sprintf("identify %s %s %q heartbeat %d timeout %d buffer %d/%d", c.Identity.ClientID, c.Identity.Hostname,
			c.Identity.UserAgent, c.Identity.HeartbeatMS, c.Identity.MsgTimeoutMS, c.Identity.OutputBufferSize, c.Identity.OutputBufferTimeoutMS)
	case CmdSub:
		return fmt.Sprintf("sub %s %s", c.Topic, c.Channel)
	case CmdPub:
		return fmt.Sprintf("%s %s %q after %d ms", strings.ToLower(c.Verb), c.Topic, c.Bodies, c.DeferMS)
	case CmdRdy:
		return fmt.Sprintf("rdy %d", c.Count)
	case CmdFin:
		return fmt.Sprintf("fin %s", c.ID)
	case CmdReq:
		return fmt.Sprintf("req %s after %d ms", c.ID, c.DelayMS)
	case CmdTouch:
		return fmt.Sprintf("touch %s", c.ID)
	case CmdCls:
		return "cls"
	case CmdNop:
		return "nop"
	}
	return fmt.Sprintf("command of kind %d", c.Kind)
}

// frames decodes a server's output, independently of this package's parser.
func frames(out []byte) []string {
	var lines []string
	for len(out) > 0 {
		size := binary.BigEndian.Uint32(out)
		kind, data := binary.BigEndian.Uint32(out[4:]), out[8:4+size]
		out = out[4+size:]
		switch kind {
		case 0:
			lines = append(lines, "> "+string(data))
		case 1:
			lines = append(lines, "! "+string(data))
		case 2:
			lines = append(lines, fmt.Sprintf("* %s at %d, attempt %d: %s", data[10:26],
				binary.BigEndian.Uint64(data), binary.BigEndian.Uint16(data[8:]), data[26:]))
		default:
			lines = append(lines, fmt.Sprintf("frame of type %d", kind))
		}
	}
	return lines
}
