package client

import (
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// A failed publish ends a connection without nsq.CapReceipts, and its client may take the error for
// all its unanswered publishes. The node therefore withdraws the later ones that are in no log yet.
// The session words the error by what becomes of the others.

// withdrawnText explains why a publish was withdrawn.
const withdrawnText = codeRefused + " an earlier publish on this connection has failed; nothing was stored, so try again"

// pipelined links a publish to the other unanswered ones of its connection, in command order.
type pipelined struct {
	sender         *Conn // nil unless the publish is linked
	earlier, later *operation

	entryRefused bool // all waiters of the publish's entry are being failed
	withdrawn    bool // the publish has its response, although it may still be listed as waiting
}

// link makes op the connection's newest unanswered publish.
func (cn *Conn) link(op *operation) {
	op.sender, op.earlier = cn, cn.newestPublish
	if op.earlier != nil {
		op.earlier.later = op
	}
	cn.newestPublish = op
}

// unlink removes op from its connection's unanswered publishes, if it is among them.
func (op *operation) unlink() {
	if op.sender == nil {
		return
	}
	if op.earlier != nil {
		op.earlier.later = op.later
	}
	if op.later != nil {
		op.later.earlier = op.earlier
	} else {
		op.sender.newestPublish = op.earlier
	}
	op.sender, op.earlier, op.later = nil, nil, nil
}

// withdrawAfter withdraws the publishes that follow a failed one on its connection, unless they
// were submitted. It must run before the next submission, which could otherwise store one of them.
// It unlinks them all, so that no publish is visited twice.
func (c *operations) withdrawAfter(failed *operation, cn *Conn, fx *step.Effects) {
	for failed.later != nil {
		op := failed.later
		op.unlink()
		c.Work++
		switch {
		case op.waitsForTopic(): // A caller may be going through its list, so it leaves that at its next retry or timeout.
		case op.Entry.Term != 0:
			continue
		case op.Entry == failed.Entry && failed.entryRefused:
			continue
		default:
			c.consensus.Withdraw(op.Entry.Group, op)
			c.finish(op)
		}
		op.withdrawn = true
		c.countRefusal(op, codeRefused, fx)
		cn.session.Fail(op.slot, nsq.PublishFailed(op.verb), withdrawnText)
	}
}
