package client

import (
	"bytes"
	"encoding/binary"

	"pestle/broker/internal/guard"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A large message is not copied into the output of each connection that receives it. The node
// keeps one copy for as long as any connection has not sent it, and the outputs refer to that.

// bodyKey identifies a stored message well enough to find a candidate for comparison.
type bodyKey struct {
	size int
	sum  uint32
}

// sharedBody is a stored message that the outputs of connections refer to. It is never modified.
type sharedBody struct {
	key    bodyKey
	stored []byte
	users  int
}

// sharedUse is one reference to a sharedBody in a connection's output.
type sharedUse struct {
	*sharedBody
	before  []byte // the output that precedes the body, until it is flushed
	payload []byte // the part of the stored message that the client receives
	end     int64  // value of Conn.flushed after the body
}

// share returns the node's copy of a stored message, and counts a reference to it. If the
// caller's bytes may change later, it does not keep them.
func (c *connections) share(stored []byte, sum uint32, mayChange bool) *sharedBody {
	key := bodyKey{len(stored), sum}
	x := c.bodies[key]
	if x == nil || !bytes.Equal(x.stored, stored) {
		if mayChange {
			stored = bytes.Clone(stored)
		}
		x = &sharedBody{key: key, stored: stored}
		c.bodies[key] = x
	}
	x.users++
	return x
}

// sendShared adds a message to the connection's output without copying its body. It reports false
// if the message is too small for that to pay, or may have to wait for a response.
func (cn *Conn) sendShared(log int64, attempts uint16, id nsq.MessageID, stored []byte, sum uint32) bool {
	if len(stored) < cn.core.Config.Thresholds.Shared() || cn.session.Pending() > 0 || cn.session.Done() {
		return false
	}
	cn.core.Config.Guards.Add(guard.SharedBytes)
	x := cn.core.share(stored, sum, cn.Passive) // a relayed message is in the buffer of its stream
	m := state.Open(x.stored, sum)
	out := cn.session.TakeOutput()
	start := len(out)
	out = nsq.AppendMessage(out, log, attempts, id, cn.appendPreamble(nil, id, m))
	binary.BigEndian.PutUint32(out[start:], binary.BigEndian.Uint32(out[start:])+uint32(len(m.Body))) // the frame's size
	cn.toShare = append(cn.toShare, sharedUse{sharedBody: x, before: out, payload: m.Body})
	return true
}

// flushShared sends the connection's output up to the end of its last shared body.
func (cn *Conn) flushShared(now step.Time, fx *step.Effects) {
	for _, x := range cn.toShare {
		cn.noteOutput(now, len(x.before)+len(x.payload))
		fx.Add(step.Effect{Kind: step.FxSend, Conn: cn.id, Data: x.before})
		if len(x.payload) > 0 {
			fx.Add(step.Effect{Kind: step.FxSend, Conn: cn.id, Data: x.payload, Shared: true})
		}
		cn.sharing = append(cn.sharing, sharedUse{sharedBody: x.sharedBody, end: cn.flushed})
	}
	cn.toShare = nil
}

// releaseSent drops the references to the shared bodies that the network has accepted.
func (cn *Conn) releaseSent() {
	for len(cn.sharing) > 0 && cn.sharing[0].end <= cn.flushed-cn.Unsent {
		cn.core.release(cn.sharing[0].sharedBody)
		cn.sharing[0], cn.sharing = sharedUse{}, cn.sharing[1:]
	}
}

// releaseAll drops all references of a connection that is closed.
func (cn *Conn) releaseAll() {
	for _, x := range append(cn.sharing, cn.toShare...) {
		cn.core.release(x.sharedBody)
	}
	cn.sharing, cn.toShare = nil, nil
}

func (c *connections) release(x *sharedBody) {
	if x.users--; x.users == 0 && c.bodies[x.key] == x {
		delete(c.bodies, x.key)
	}
}
