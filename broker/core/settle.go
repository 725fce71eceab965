package core

import (
	"fmt"

	"pestle/broker/step"
)

// part is a piece of the core that does the work that events and other parts have left for it. It
// reports that it has done some through step.Loop.Progressed, and in no other way.
type part struct {
	name string
	run  func(*Core, step.Time, *step.Effects)
}

// parts lists what Settle runs. Any order completes the work. This one follows the path of a message.
//
//det:table the parts of the core, written only by tests
var parts = [...]part{
	{"Raft's output", func(c *Core, now step.Time, fx *step.Effects) { c.consensus.Run(now, fx) }},
	{"resumed connections", func(c *Core, now step.Time, fx *step.Effects) { c.clients.ServeResumed(now, fx) }},
	{"pipelined publishes", func(c *Core, now step.Time, fx *step.Effects) { c.clients.AdvancePipelines(now, fx) }},
	{"watches", func(c *Core, _ step.Time, fx *step.Effects) { c.clients.ServeWatches(fx) }},
	{"delivery", (*Core).deliver},
	{"skipped messages", func(c *Core, now step.Time, _ *step.Effects) { c.clients.FinishSkipped(now) }},
	{"proposals", (*Core).handIn},
	{"the journal's next batch", (*Core).write},
	{"old journal files", (*Core).reclaim},
	{"refused consumers", func(c *Core, now step.Time, fx *step.Effects) { c.clients.HangUpRefused(now, fx) }},
}

// runParts runs the parts in turn, until each of them has run since the last progress.
func (c *Core) runParts(now step.Time, fx *step.Effects) {
	loop := c.Loop
	seen, quiet := loop.Progress(), 0
	for {
		for i := range parts {
			parts[i].run(c, now, fx)
			quiet++
			if progress := loop.Progress(); progress != seen {
				seen, quiet = progress, 0
			}
			if quiet == len(parts) || loop.Exited {
				return
			}
		}
	}
}

// unsettled runs each part once more after a step. It describes the first one that still has work, or
// returns "". Such work shows that some part has not reported its progress.
func (c *Core) unsettled() string {
	progress, work := c.Progress(), c.Work
	var fx step.Effects
	for _, p := range parts {
		p.run(c, c.Now, &fx)
		if c.Progress() != progress || len(fx.List) > 0 {
			return fmt.Sprintf("work on %s left after a step", p.name)
		}
	}
	c.Work = work
	return ""
}

// deliver passes messages to consumers and credit to leaders until neither has more to do.
func (c *Core) deliver(now step.Time, fx *step.Effects) {
	c.relay.Run(now, fx)
	for {
		before := c.Progress()
		c.delivery.Run(now, fx)
		if c.Progress() == before {
			return
		}
		c.relay.Exchange(now, fx)
	}
}

// handIn submits the queued proposals. A node that stops adds the progress of all its channels.
func (c *Core) handIn(now step.Time, fx *step.Effects) {
	if c.Stopping == step.Draining {
		c.delivery.ProposeAllLedgers(now)
	}
	c.consensus.HandInAll(fx)
}

// write writes the journal's next batch. While Raft has more output, it waits for that, so that more
// entries share the sync.
func (c *Core) write(now step.Time, fx *step.Effects) {
	if c.consensus.Pending() {
		c.Progressed() // Some part has called Raft.
		return
	}
	c.consensus.Write(now, fx)
}

// reclaim removes the journal files that are unused, and moves the last messages out of the oldest one.
func (c *Core) reclaim(_ step.Time, fx *step.Effects) {
	c.writer.Retire(fx)
	c.writer.Compact(fx)
}
