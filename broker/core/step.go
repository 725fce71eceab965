package core

import (
	"fmt"

	"pestle/broker/step"
)

// Step processes one event and appends the I/O that it requires to fx.
func (c *Core) Step(now step.Time, ev step.Event, fx *step.Effects) {
	c.Take(now, ev, fx)
	c.Settle(now, fx)
}

// Take processes one event of a batch. After the last event, the caller must call Settle
// with the same time, before it performs any of the I/O in fx. Expired deadlines run before
// the event, unless there are too many for one step.
func (c *Core) Take(now step.Time, ev step.Event, fx *step.Effects) {
	if c.Exited || c.Stopping == step.Stopped {
		return
	}
	c.Now = now
	if c.Recovered {
		c.writer.WatchClock(now)
	}
	c.expire(now, fx)
	c.Work++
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
	case step.EvUpgraded:
		c.clients.Upgraded(now, ev)
	case step.EvRefused:
		c.clients.RefuseInput(ev)
	case step.EvClosed:
		c.clients.Closed(ev, fx)
	case step.EvTimer:
	case step.EvCreated:
		c.writer.Created(now, ev, fx)
	case step.EvExtended:
		c.writer.Extended(ev)
	case step.EvSynced:
		c.synced(now, ev, fx)
	case step.EvRead:
		c.writer.Read(ev, fx)
		c.delivery.BodyRead(now, ev, fx)
	case step.EvRequest:
		if ev.Request.Kind == step.ReqStats {
			c.statsRequests = append(c.statsRequests, statsJob{Request: ev.Request})
			return
		}
		c.clients.Requested(now, ev.Request, fx)
	case step.EvTold:
		c.consensus.Receive(now, ev.Data, fx)
	case step.EvReached:
		c.peers.Reached(ev.Node, ev.Text)
	case step.EvStop:
		c.beginGrace(now, step.Nanos(int64(ev.N)), fx)
	default:
		panic(fmt.Sprintf("core: unknown event kind %d", ev.Kind))
	}
}

// Settle completes the work that Take started. It applies committed entries, delivers
// messages and submits proposals until there is no more progress. Publishes that arrived in
// one batch share an entry, a write and a sync.
func (c *Core) Settle(now step.Time, fx *step.Effects) {
	if c.Exited || c.Stopping == step.Stopped {
		return
	}
	c.Now = now
	c.timersBehind, c.timerWork = c.timerWork >= jobWork, 0
	c.consensus.BeginStep()
	c.delivery.BeginStep()
	c.endGraceEarly(now, fx)
	if c.Recovered {
		c.runParts(now, fx)
	}
	if c.Exited {
		return
	}
	c.writer.Cache.Trim()
	if c.Recovered && !c.peers.Exist() { // A node with peers wakes up on every tick.
		c.writer.KeepWatchingClock(now)
	}
	c.answerStatsRequests(fx)
	c.advanceStop(now, fx)
	c.clients.FlushAll(now, fx)
	c.relay.Flush()
	c.peers.Flush(c.consensus.Begun(), fx)
	c.WatchSpares()
}

func (c *Core) synced(now step.Time, ev step.Event, fx *step.Effects) {
	c.writer.Synced(now, ev, fx)
	if c.Exited {
		return
	}
	if !c.Recovered {
		c.startServing(now, fx)
		return
	}
	c.consensus.Synced(fx)
	c.consensus.Birth(fx)
}

// stop continues a graceful stop after its grace period. The node first transfers its leadership to other nodes.
func (c *Core) stop(now step.Time, fx *step.Effects) {
	if c.Stopping != step.Serving {
		return
	}
	c.Deadlines.Cancel(&c.graceDeadline)
	c.Stopping = step.Draining
	c.clients.Stop(fx)
	c.Deadlines.Set(&c.stopDeadline, now.Mono+stopTimeout, stopTimer{c})
}

// stopTimeout is how long a graceful stop waits for other nodes or for a full disk.
const stopTimeout = 2000 * step.Millisecond

// stopTimer fires when a graceful stop has waited for stopTimeout.
type stopTimer struct{ c *Core }

func (t stopTimer) Expire(_ step.Time, fx *step.Effects) {
	c := t.c
	c.stopTimedOut = true
	if n := c.consensus.Unfinished(); n > 0 {
		fx.Warn("stopping with uncommitted entries; recently finished messages may be redelivered", step.Int("entries", n))
	}
}

// advanceStop moves a graceful stop to its next phase when possible. The stop first waits
// for all proposals, including the channels' delivery progress, then syncs a last journal
// batch that records the clean shutdown, and then closes the connections.
func (c *Core) advanceStop(now step.Time, fx *step.Effects) {
	if !c.Recovered || c.writer.Syncing() {
		return
	}
	if c.Stopping == step.Draining && c.writer.Idle() && (c.stopTimedOut || c.consensus.Idle() && c.relay.Reported()) {
		c.Deadlines.Cancel(&c.stopDeadline)
		c.writer.Close(now, fx)
		c.Stopping = step.Closing
	}
	if c.Stopping == step.Closing && !c.writer.Syncing() {
		c.clients.HangUpAll(now, fx)
		fx.Add(step.Effect{Kind: step.FxStopped})
		c.Stopping = step.Stopped
	}
}
