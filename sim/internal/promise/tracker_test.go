package promise_test

import (
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/internal/promise"
	"pestle/sim/invariant"
)

const ms = step.Millisecond

// cluster plays the leaders of one group with one partition and two channels.
type cluster struct {
	tracker     *promise.Tracker
	now, skew   int64 // the group's clock is now+skew
	index, term uint64
	next        uint64
	channel     uint32
	ready       []string
	broken      *invariant.Breach
}

func newCluster() *cluster {
	c := &cluster{tracker: promise.New(), now: 1000 * ms, term: 1, channel: 1, ready: []string{"a"}}
	c.apply(step.Fact{Entry: state.KindPartitionOpen})
	c.apply(step.Fact{Entry: state.KindChannelOpen, Channel: 1, Name: "t/one"})
	c.apply(step.Fact{Entry: state.KindChannelOpen, Channel: 2, Name: "t/two"})
	return c
}

func (c *cluster) Position(uint32) step.Fact {
	return step.Fact{Group: 1, Index: c.index, Term: c.term, Leads: true, Clock: c.now + c.skew}
}

func (c *cluster) ReadyClients(list []string, _, channel uint32, _ int) []string {
	if channel != 1 {
		return list
	}
	return append(list, c.ready...)
}

func (c *cluster) Intact() bool { return true }

func (c *cluster) note(b *invariant.Breach) {
	if c.broken == nil {
		c.broken = b
	}
}

func (c *cluster) report(f step.Fact) {
	c.now += ms
	f.Group, f.Index, f.Term, f.Leads, f.Clock, f.Partition = 1, c.index, c.term, true, c.now+c.skew, 1
	c.note(c.tracker.Observe(c.now, c, f))
}

func (c *cluster) apply(f step.Fact) {
	c.index++
	f.Kind = step.FactApplied
	c.report(f)
}

func (c *cluster) publish(delay int64) {
	payload := state.AppendMessage(state.PublishHead(state.Level1, 1, delay), []byte("x"))
	state.Stamp(state.KindPublish, payload, c.now+c.skew)
	c.next++
	c.apply(step.Fact{Entry: state.KindPublish, Payload: payload, Offset: c.next - 1, Next: c.next})
}

func (c *cluster) control(verb uint8, channel uint32) {
	c.apply(step.Fact{Entry: state.KindControl, Payload: state.Control{Verb: verb, Partition: 1, Channel: channel}.Encode()})
}

// commit commits a progress entry that lists nothing.
func (c *cluster) commit() {
	c.apply(step.Fact{Entry: state.KindLedger, Payload: state.Ledger{Partition: 1, Channel: 1, AsOf: c.now + c.skew + 1}.Encode()})
}

func (c *cluster) deliver(offset uint64, attempts uint16) {
	c.report(step.Fact{Kind: step.FactAssigned, Channel: c.channel, Offset: offset, Client: c.ready[0]})
	c.report(step.Fact{Kind: step.FactSent, Channel: c.channel, Offset: offset, Attempts: attempts})
}

func (c *cluster) requeue(offset uint64, delay int64) {
	c.report(step.Fact{Kind: step.FactRequeued, Channel: 1, Offset: offset, Delay: delay})
}

func (c *cluster) finish(offset uint64) {
	c.report(step.Fact{Kind: step.FactFinished, Channel: 1, Offset: offset})
}

// wait lets time pass with regular audits.
func (c *cluster) wait(d int64, diskWorks bool) {
	for end := c.now + d; c.now < end; c.now += 100 * ms {
		c.note(c.tracker.Audit(c, diskWorks))
	}
}

func TestPromises(t *testing.T) {
	// Every case begins after message 0 was published and delivered once.
	for _, tc := range []struct {
		name, want string
		then       func(c *cluster)
	}{
		{"a committed requeue binds the next leader", invariant.DueTime, func(c *cluster) { c.requeue(0, 500*ms); c.commit(); c.term++; c.deliver(0, 2) }},
		{"an uncommitted requeue binds its own leader", invariant.DueTime, func(c *cluster) { c.requeue(0, 500*ms); c.deliver(0, 2) }},
		{"an uncommitted requeue may be forgotten", "", func(c *cluster) { c.requeue(0, 500*ms); c.term++; c.deliver(0, 1) }},
		{"a deferral binds the next leader", invariant.DueTime, func(c *cluster) { c.publish(500 * ms); c.term++; c.deliver(1, 1) }},
		{"a clock that jumps ahead", invariant.DueTime, func(c *cluster) { c.publish(500 * ms); c.term++; c.skew = 600 * ms; c.deliver(1, 1) }},
		{"a clock that a fault moved ahead", "", func(c *cluster) {
			c.publish(500 * ms)
			c.term, c.skew, c.tracker.Skew = 2, 600*ms, 600*ms
			c.deliver(1, 1)
		}},
		{"a clock that loses time", invariant.DueTime, func(c *cluster) { c.now += 5000 * ms; c.term++; c.skew = -3000 * ms; c.deliver(0, 1) }},
		{"an overtaken requeue", invariant.DueTime, func(c *cluster) {
			c.requeue(0, 100*ms)
			c.now += 900 * ms
			c.publish(0)
			c.deliver(1, 1)
			c.deliver(0, 2)
		}},
		{"a requeue that never comes due", invariant.DueTime, func(c *cluster) { c.requeue(0, 100*ms); c.wait(3000*ms, true) }},
		{"a stuck disk excuses waiting", "", func(c *cluster) { c.requeue(0, 100*ms); c.wait(3000*ms, false) }},
		{"a FIN that may have been committed", "", func(c *cluster) { c.finish(0); c.term++; c.wait(3000*ms, true) }},
		{"attempts go back", invariant.Attempts, func(c *cluster) { c.deliver(0, 2); c.commit(); c.term++; c.deliver(0, 2) }},
		{"a relay takes a delivery back", "", func(c *cluster) {
			c.commit()
			c.report(step.Fact{Kind: step.FactTakenBack, Channel: 1})
			c.deliver(0, 1)
		}},
		{"a deposed leader's delivery is adopted", "", func(c *cluster) {
			c.term++
			c.report(step.Fact{Kind: step.FactAdopted, Channel: 1, Attempts: 2})
			c.deliver(0, 3)
		}},
		{"attempts skip", invariant.Attempts, func(c *cluster) { c.term++; c.deliver(0, 3) }},
		{"a committed FIN is forgotten", invariant.StaysDone, func(c *cluster) { c.finish(0); c.commit(); c.term++; c.deliver(0, 2) }},
		{"a deposed leader delivers", "", func(c *cluster) { c.term++; c.finish(0); c.commit(); c.term--; c.deliver(0, 2) }},
		{"an emptied channel delivers", invariant.StaysDone, func(c *cluster) { c.control(state.ControlEmpty, 1); c.term++; c.deliver(0, 2) }},
		{"a paused channel delivers", invariant.StaysPaused, func(c *cluster) { c.control(state.ControlPause, 1); c.term++; c.deliver(0, 2) }},
		{"a leader has yet to apply the pause", "", func(c *cluster) { c.control(state.ControlPause, 1); c.index--; c.deliver(0, 2) }},
		{"a paused topic delivers", invariant.StaysPaused, func(c *cluster) { c.control(state.ControlPause, 0); c.publish(0); c.deliver(1, 1) }},
		{"a client starves", invariant.FairShare, func(c *cluster) { c.serveFirst("a", "b") }},
		{"one client has two connections", "", func(c *cluster) { c.serveFirst("a", "a") }},
		{"a message for another channel is not awaited", "", func(c *cluster) {
			run := state.Run{Count: 1, Channel: 2}.Append(state.PublishHead(state.Level2, 1, 0))
			c.apply(step.Fact{Entry: state.KindPublish, Payload: state.AppendMessage(run, []byte("x")), Offset: 1, Next: 2})
			c.wait(3000*ms, true)
		}},
		{"a channel starves", invariant.FairShare, func(c *cluster) {
			c.publish(0)
			c.wait(1000*ms, true)
			c.channel = 2
			c.deliver(0, 1)
			c.wait(2000*ms, true)
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster()
			c.publish(0)
			c.deliver(0, 1)
			tc.then(c)
			if c.broken == nil && tc.want != "" || c.broken != nil && c.broken.Name != tc.want {
				t.Errorf("got the violation %v, want %q", c.broken, tc.want)
			}
		})
	}
}

// serveFirst gives many messages to the first of the ready connections.
func (c *cluster) serveFirst(clients ...string) {
	c.ready = clients
	for range 20 {
		c.publish(0)
		c.deliver(c.next-1, 1)
	}
}
