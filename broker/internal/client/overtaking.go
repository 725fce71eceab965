package client

import (
	"pestle/broker/internal/consensus"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A busy refusal is true of a whole pipeline only if no later publish was submitted. Publishes to
// different partitions overtake each other in the lanes, so these rules apply to a client that may take
// one error for all:
//
//   - Its publishes are proposed in command order.
//   - Before a publish is proposed to another partition, the earlier ones that are still in a lane become
//     firm. A firm publish is never shed.
//   - If their lane has no room for more firm publishes, the new publish is held in its pipeline.
//
// Only a held publish, or one of the last run to a single partition, can therefore be refused as busy.
// Whatever follows it is behind it in the same lane, or is not proposed yet, and so can be withdrawn.
// A lane has room for its share of the window, so holding does not keep a group from filling its window.

// keepsOrder reports whether the rules apply to an operation.
func (op *operation) keepsOrder() bool {
	return op.sender != nil && !op.sender.session.MatchesErrorsInOrder(op.slot)
}

// arrivedAt returns the monotonic time at which an unanswered operation began.
func (op *operation) arrivedAt() int64 { return op.timer.At - operationTimeout }

// takeTurn reports whether a publish may be proposed to a partition now. If not, it holds or refuses the publish.
func (c *operations) takeTurn(op *operation, to state.Placement, fx *step.Effects) bool {
	if !op.keepsOrder() {
		return true
	}
	l := &op.sender.pipeline
	if op != l.unproposed || !c.makeWay(l, to.Partition) {
		if !op.wasHeld {
			op.copyBodies()
		}
		op.held = true
		op.wasHeld = true
		op.target = to.Partition
		c.attend(op.sender)
		return false
	}
	if op.wasHeld && c.consensus.ShedsLate(to, op.arrivedAt(), fx) {
		c.deny(op, codeRefused, consensus.BusyText, fx)
		return false
	}
	return true
}

// noteProposed records that a publish is in an entry.
func (op *operation) noteProposed() {
	if op.sender == nil {
		return
	}
	l := &op.sender.pipeline
	if l.unproposed == op {
		l.unproposed = op.later
	}
	op.loose = true
	l.looseBytes += op.Bytes()
	if op.wasHeld {
		op.Entry.Arrived = min(op.Entry.Arrived, op.arrivedAt())
	}
}

// makeWay prepares a pipeline for a publish to a partition, by making its loose publishes firm if the new one
// could overtake them. It reports false if their lane has no room for that.
func (c *operations) makeWay(l *pipeline, partition uint32) bool {
	for l.firstLoose != l.unproposed && !l.firstLoose.IsInLane() {
		l.dropLoose(l.firstLoose)
	}
	if l.firstLoose == l.unproposed || l.firstLoose.Entry.Partition == partition {
		return true
	}
	if !c.consensus.HasFirmRoom(l.firstLoose.Entry, l.looseBytes) {
		return false
	}
	for l.firstLoose != l.unproposed {
		op := l.firstLoose
		if op.IsInLane() {
			c.consensus.Replica(op.Entry.Group).Proposed.MakeFirm(&op.Share)
		}
		l.dropLoose(op)
	}
	return true
}

// dropLoose removes a publish from the loose ones, if it is among them.
func (l *pipeline) dropLoose(op *operation) {
	if op.loose {
		op.loose = false
		l.looseBytes -= op.Bytes()
	}
	if l.firstLoose == op {
		l.firstLoose = op.later
	}
}

// releaseHeld advances the held publishes of a pipeline that need wait no longer. It reports whether there were any.
func (c *operations) releaseHeld(now step.Time, l *pipeline, fx *step.Effects) (some bool) {
	for c.canRelease(l) && c.pipelineWork.Take(c.Loop, 1, pipelineBudget) {
		op := l.unproposed
		op.held = false
		some = true
		c.Progressed()
		if c.Stopping != step.Serving {
			c.fail(op, codeExiting, StopText, fx)
			continue
		}
		c.advanceOrWait(now, op, fx)
	}
	return some
}

// canRelease reports whether the next publish of a pipeline is held, and need wait no longer.
func (c *operations) canRelease(l *pipeline) bool {
	op := l.unproposed
	if op == nil || !op.held || op.FollowsFailure() {
		return false
	}
	return c.Stopping != step.Serving || c.makeWay(l, op.target)
}
