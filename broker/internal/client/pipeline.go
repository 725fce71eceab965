package client

import (
	"slices"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/proposal"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// A failed publish ends a connection without nsq.CapReceipts, and its client may take the error for
// all its unanswered publishes. The node therefore withdraws the later ones that are in no log yet.
// The session words the error by what becomes of the others. overtaking.go makes sure that there are
// no others after a busy refusal.

// pipelineBudget is the number of withdrawn or released publishes after which the rest wait for the next step.
const pipelineBudget = 4000

// pipeline lists the unanswered publishes of a connection without receipts, in command order.
type pipeline struct {
	proposal.Pipeline
	newest   *operation
	attended bool // the pipeline is in operations.attended

	// The publishes from firstLoose to just before unproposed are loose: they go to one partition, and
	// may be shed. Each of the two is nil if it would follow the newest publish.
	firstLoose, unproposed *operation
	looseBytes             int
}

// pipelined links a publish to the others of its pipeline.
type pipelined struct {
	sender         *Conn // nil unless the publish is linked
	earlier, later *operation

	withdrawn bool   // the publish has its response, although it may still be listed as waiting
	loose     bool   // the publish counts in pipeline.looseBytes
	held      bool   // the publish waits only for earlier ones of its pipeline
	target    uint32 // ID of the partition for which it is held
	wasHeld   bool
}

// link makes op the connection's newest unanswered publish.
func (cn *Conn) link(op *operation) {
	l := &cn.pipeline
	op.Pipeline = &l.Pipeline
	op.Position = uint64(op.slot)
	op.sender = cn
	op.earlier = l.newest
	if op.earlier != nil {
		op.earlier.later = op
	}
	l.newest = op
	if l.unproposed == nil {
		l.unproposed = op
	}
	if l.firstLoose == nil {
		l.firstLoose = op
	}
}

// unlink removes op from its connection's unanswered publishes, if it is among them.
func (op *operation) unlink() {
	if op.sender == nil {
		return
	}
	l := &op.sender.pipeline
	l.dropLoose(op)
	if l.unproposed == op {
		l.unproposed = op.later
	}
	if op.earlier != nil {
		op.earlier.later = op.later
	}
	if op.later != nil {
		op.later.earlier = op.earlier
	} else {
		l.newest = op.earlier
	}
	op.sender, op.earlier, op.later = nil, nil, nil
}

// withdrawAfter withdraws the publishes that follow a failed one on its connection, unless they
// were submitted. AdvancePipelines sends their responses.
func (c *operations) withdrawAfter(failed *operation) {
	if cn := failed.sender; cn != nil && !cn.dead && failed.later != nil {
		c.consensus.WithdrawAfter(&failed.Share)
		c.attend(cn)
	}
}

// attend makes AdvancePipelines visit a connection.
func (c *operations) attend(cn *Conn) {
	if !cn.pipeline.attended {
		cn.pipeline.attended = true
		c.attended = append(c.attended, cn)
		c.Progressed()
	}
}

// AdvancePipelines responds to withdrawn publishes, and proposes the held ones that need wait no longer.
// The connections take turns, because they compete for the room for firm publishes.
func (c *operations) AdvancePipelines(now step.Time, fx *step.Effects) {
	visited := c.attended
	c.attended = nil
	c.Work.Add(len(visited))
	waiting := slices.DeleteFunc(visited, func(cn *Conn) bool {
		l := &cn.pipeline
		c.answerWithdrawn(cn, fx)
		released := c.releaseHeld(now, l, fx)
		l.attended = l.unproposed != nil || l.newest != nil && l.newest.FollowsFailure()
		if l.attended && released {
			c.attended = append(c.attended, cn)
		}
		return !l.attended || released
	})
	c.attended = append(waiting, c.attended...)
}

// answerWithdrawn responds to the withdrawn publishes of a connection. Those that wait in an entry or for
// a topic end when they are next visited there, or at their timeout.
func (c *operations) answerWithdrawn(cn *Conn, fx *step.Effects) {
	l := &cn.pipeline
	for l.newest != nil && l.newest.FollowsFailure() && c.pipelineWork.Take(c.Loop, 1, pipelineBudget) {
		op := l.newest
		op.unlink()
		c.Work++
		c.Progressed()
		if !op.waitsForTopic() && op.Entry.Term != 0 {
			continue
		}
		op.withdrawn = true
		if op.held {
			c.finish(op)
		}
		c.countRefusal(op, codeRefused, fx)
		if !cn.dead {
			cn.session.Fail(op.slot, nsq.PublishFailed(op.verb), codeRefused+" "+consensus.WithdrawnText)
			c.conns.touch(cn)
		}
	}
}
