package client

import (
	"pestle/broker/state"
	"pestle/broker/step"
)

// levelTimeout is how long a request waits for a feature level that this node has prepared
// for.
const levelTimeout = 3000 * step.Millisecond

// levelWait is a request that waits for this node to learn the cluster's feature level.
type levelWait struct {
	node     *node
	level    state.Level // the level that the request needs
	handle   func(step.Time, *step.Effects)
	deadline int64 // monotonic time at which the request is handled regardless
	timer    step.Deadline
}

// whenLevelKnown calls handle once the metadata has the given feature level, or the lower one
// that this node has prepared for, or after levelTimeout. The metadata is briefly behind in a
// new cluster and after a crash, and a refusal would then wrongly ask the operator to upgrade.
func (c *node) whenLevelKnown(now step.Time, level state.Level, handle func(step.Time, *step.Effects), fx *step.Effects) {
	(&levelWait{node: c, level: level, handle: handle, deadline: now.Mono + levelTimeout}).Expire(now, fx)
}

// Expire handles the request if the wait is over, and otherwise checks again after a tick.
func (w *levelWait) Expire(now step.Time, fx *step.Effects) {
	c := w.node
	if c.Meta.Level >= min(w.level, c.peers.Identity.Level) || now.Mono >= w.deadline || c.Stopping != step.Serving {
		w.handle(now, fx)
		return
	}
	c.Deadlines.Set(&w.timer, now.Mono+c.Config.Tick, w)
}
