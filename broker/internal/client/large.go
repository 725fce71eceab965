package client

import (
	"fmt"

	"pestle/broker/state"
	"pestle/broker/step"
)

const (
	// maxLevel1Publish is the most bytes of messages in one publish at feature level 1, whose
	// format is that of release 0.2.0.
	maxLevel1Publish = 8 << 20

	// maxBatch is the most messages in one publish: as many as /mpub can carry in 8 MiB. It
	// bounds the size of the entry, which has a header for each message.
	maxBatch = 4 << 20
)

// refuseLarge fails a publish that is too large for the cluster, and reports whether it did.
// It takes an upper bound on the size of the entry.
func (c *operations) refuseLarge(op *operation, encoded int, fx *step.Effects) bool {
	if len(op.bodies) > maxBatch {
		c.deny(op, "BODY_TOO_BIG", fmt.Sprintf("the batch has %d messages, which is more than %d", len(op.bodies), maxBatch), fx)
		return true
	}
	if encoded <= maxLevel1Publish {
		return false
	}
	size := 0
	for _, body := range op.bodies {
		size += len(body)
	}
	if size <= maxLevel1Publish || c.Meta.Level >= state.Level2 {
		return false
	}
	c.deny(op, CodeLevelTooLow, c.levelAdvice(state.Level2, "a publish of more than 8 MiB"), fx)
	return true
}
