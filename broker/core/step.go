package core

import (
	"fmt"

	"pestle/broker/step"
)

// Step takes one event and appends what is to be done about it.
func (c *Core) Step(now step.Time, ev step.Event, fx *step.Effects) {
	c.Take(now, ev, fx)
	c.Settle(now, fx)
}

// Take takes one event of several that have arrived. Settle must follow the last
// of them, at the same time, before anything that is in fx is done. Deadlines
// that have passed are served first, whatever the event.
func (c *Core) Take(now step.Time, ev step.Event, fx *step.Effects) {
	if c.Exited || c.Stopping == step.Stopped {
		return
	}
	c.Now = now
	if c.Recovered {
		c.writer.WatchClock(now)
	}
	for {
		d, due := c.Deadlines.Passed(now.Mono)
		if !due {
			break
		}
		d.What.Expire(now, fx)
	}
	c.handle(now, ev, fx)
}

func (c *Core) handle(now step.Time, ev step.Event, fx *step.Effects) {
	switch ev.Kind {
	case step.EvOpened:
		c.clients.Opened(now, ev)
	case step.EvData:
		c.clients.Received(now, ev, fx)
	case step.EvSent:
		c.clients.Sent(now, ev)
	case step.EvRefused:
		c.clients.RefuseInput(ev)
	case step.EvClosed:
		c.clients.Closed(ev, fx)
	case step.EvTimer:
	case step.EvCreated:
		c.created(now, ev, fx)
	case step.EvSynced:
		c.synced(now, ev, fx)
	case step.EvRead:
		c.writer.Read(ev, fx)
		c.delivery.BodyRead(now, ev, fx)
	case step.EvRequest:
		if ev.Request.Kind == step.ReqStats {
			c.curious = append(c.curious, ev.Request)
			return
		}
		c.clients.Requested(now, ev.Request, fx)
	case step.EvTold:
		c.consensus.Receive(now, ev.Data, fx)
	case step.EvStop:
		c.stop(now, fx)
	default:
		panic(fmt.Sprintf("core: there is no event of kind %d", ev.Kind))
	}
}

// Settle carries what was taken through to its end: what is committed is applied,
// what can be delivered is, what is to be proposed is, until nothing moves.
// Publishes that arrived together share an entry, a write and a sync.
func (c *Core) Settle(now step.Time, fx *step.Effects) {
	if c.Exited || c.Stopping == step.Stopped {
		return
	}
	c.Now = now
	for c.Recovered {
		moved := c.consensus.Run(now, fx)
		if c.Exited {
			return
		}
		c.clients.ServeResumed(now, fx)
		c.delivery.Run(now, fx)
		if c.Stopping == step.Draining {
			c.delivery.ProposeAllLedgers(now)
		}
		c.consensus.HandInAll(fx)
		released := !c.consensus.Pending() && c.consensus.Write(now, fx) // else more shares the sync
		c.writer.Retire(fx)
		c.writer.Compact(fx)
		moved = c.clients.HangUpRefused(now, fx) || moved
		if !moved && !released && !c.consensus.Pending() && !c.writer.Writable() {
			break
		}
	}
	c.writer.Cache.Trim()
	c.answerCurious(fx)
	c.goOnStopping(now, fx)
	c.clients.FlushAll(now, fx)
	c.peers.Flush(c.consensus.Begun(), fx)
}

func (c *Core) created(now step.Time, ev step.Event, fx *step.Effects) {
	c.writer.Created(now, ev, fx)
	c.consensus.FileCreated(now, fx)
}

func (c *Core) synced(now step.Time, ev step.Event, fx *step.Effects) {
	c.writer.Synced(now, ev, fx)
	if c.Exited {
		return
	}
	if !c.Recovered {
		c.recovered(now, fx)
		return
	}
	c.consensus.Synced(fx)
	c.consensus.Birth(fx)
}

// stop begins a graceful stop. Other nodes take over first what this one
// leads.
func (c *Core) stop(now step.Time, fx *step.Effects) {
	if c.Stopping != step.Serving {
		return
	}
	c.Stopping = step.Draining
	c.clients.Stop(fx)
	c.Deadlines.Set(&c.patience, now.Mono+stopPatience, stopTimer{c})
}

// stopPatience is how long a stop waits for what other nodes, or a full disk,
// have to do with it.
const stopPatience = 2000 * step.Millisecond

// stopTimer is due when a stop waits no longer.
type stopTimer struct{ c *Core }

func (t stopTimer) Expire(_ step.Time, fx *step.Effects) {
	c := t.c
	c.hurry = true
	if n := c.consensus.Unfinished(); n > 0 {
		fx.Log(step.Warn, "stopping: %d entries are not written or not committed: what consumers finished last may be delivered again", n)
	}
}

// goOnStopping takes the next step of a graceful stop when it is time: first
// what was proposed comes back, ledgers too; then one durable mark; then the
// connections are closed.
func (c *Core) goOnStopping(now step.Time, fx *step.Effects) {
	if !c.Recovered || c.writer.Syncing() {
		return
	}
	if c.Stopping == step.Draining && c.writer.Idle() && (c.hurry || c.consensus.Idle()) {
		c.Deadlines.Cancel(&c.patience)
		c.writer.Close(now, fx)
		c.Stopping = step.Closing
	}
	if c.Stopping == step.Closing && !c.writer.Syncing() {
		c.clients.HangUpAll(now, fx)
		fx.Add(step.Effect{Kind: step.FxStopped})
		c.Stopping = step.Stopped
	}
}
