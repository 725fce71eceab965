package core

import "pestle/broker/step"

// beginGrace starts a graceful stop. For at most the given time in ns, the node's consumers
// may finish the messages that they hold, and get no new ones. Everything else continues,
// because a consumer may have to publish before it can finish a message.
func (c *Core) beginGrace(now step.Time, grace int64, fx *step.Effects) {
	if c.Stopping != step.Serving || c.clients.Finishing {
		return
	}
	c.peers.Withdraw()
	if grace > 0 {
		if holders := c.clients.BeginGrace(); holders > 0 {
			fx.Info("stopping: waiting for consumers to finish their messages", step.Int("consumers", holders), step.Int("grace_ms", grace/step.Millisecond))
			c.Deadlines.Set(&c.graceDeadline, now.Mono+grace, graceTimer{c})
			return
		}
	}
	c.stop(now, fx)
}

// endGraceEarly continues a graceful stop as soon as no consumer holds a message.
func (c *Core) endGraceEarly(now step.Time, fx *step.Effects) {
	if c.graceDeadline.IsSet() && !c.clients.Holding() {
		c.stop(now, fx)
	}
}

// graceTimer fires at the end of the grace period.
type graceTimer struct{ c *Core }

func (t graceTimer) Expire(now step.Time, fx *step.Effects) {
	if t.c.clients.Holding() {
		fx.Warn("the grace period has ended; unfinished messages will be redelivered", step.Advice("raise --stop-grace-period if consumers need more time"))
	}
	t.c.stop(now, fx)
}
