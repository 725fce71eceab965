package core

import (
	"pestle/broker/state"
	"pestle/broker/step"
)

// jobWork is the work after which one step runs no more timers, and again the work after
// which it answers no more statistics requests. The rest follows in later steps, between
// which the node handles Raft's messages.
const jobWork = 5000

// expire runs the deadlines that have passed. If they are too many for one step, the Raft
// tick overtakes the rest, because the node would otherwise send no heartbeat until all have
// run.
func (c *Core) expire(now step.Time, fx *step.Effects) {
	for c.timerWork < jobWork {
		d, due := c.Deadlines.Passed(now.Mono)
		if !due {
			return
		}
		before := c.Work
		c.Work++
		d.What.Expire(now, fx)
		c.timerWork += c.Work - before
	}
	c.consensus.TickIfDue(now, fx)
}

// answerStatsRequests responds to the pending ReqStats requests. It runs at the end of a
// step, when the state is consistent. Each response is made in one step, so that its numbers
// agree with each other. Brief requests never wait for full ones.
func (c *Core) answerStatsRequests(fx *step.Effects) {
	var work state.Work
	waiting := c.statsRequests[:0]
	for _, r := range c.statsRequests {
		reply, before := &step.Reply{}, c.Work
		switch {
		case r.Brief:
			reply.Stats = c.briefStats()
		case work >= jobWork && c.Stopping == step.Serving:
			waiting = append(waiting, r)
			continue
		default:
			reply.Stats = c.stats(r.Topic, r.Channel)
		}
		work += c.Work - before
		fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: reply})
	}
	clear(c.statsRequests[len(waiting):])
	if c.statsRequests = waiting; len(waiting) > 0 {
		c.Deadlines.Set(&c.statsLater, c.Now.Mono+1, step.Wake{})
	}
}
