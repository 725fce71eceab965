package promise_test

import (
	"cmp"

	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/internal/promise"
	"pestle/sim/invariant"
)

const ms = step.Millisecond

// cluster plays the leaders of one group with one partition and two channels.
type cluster struct {
	tracker     *promise.Tracker
	observer    *promise.Observer
	group       *state.Group
	now, skew   int64 // the group's clock is now+skew
	index, term uint64
	channel     uint32
	consumer    uint64
	ready       []string
	stopping    bool
	instead     []byte // the payload that the broker applies in place of the next entry
	broken      *invariant.Breach
}

func newCluster() *cluster {
	c := new(cluster)
	c.begin(0)
	return c
}

// begin starts the cluster anew, with a limit on the keys of the topics that have no window.
func (c *cluster) begin(maxKeys int) {
	*c = cluster{tracker: promise.New(maxKeys), group: &state.Group{Keep: state.Nowhere{}, Level: state.MaxLevel}, now: 1000 * ms, channel: 1, consumer: 1, ready: []string{"a"}}
	c.failOver()
	c.apply(state.KindPartitionOpen, state.PartitionOpen{Partition: 1, Topic: "t"}.Encode())
	c.apply(state.KindChannelOpen, state.ChannelOpen{Partition: 1, Channel: 1, Name: "one"}.Encode())
	c.apply(state.KindChannelOpen, state.ChannelOpen{Partition: 1, Channel: 2, Name: "two"}.Encode())
	c.failOver()
}

func (c *cluster) failOver() {
	meta := state.NewMetadata()
	meta.Level = state.MaxLevel
	c.term++
	c.observer = c.tracker.Watch(c, &state.Shared{Meta: meta, Groups: []*state.Group{c.group}})
	c.report(step.Fact{Kind: step.FactStarted, Channel: 1})
	c.report(step.Fact{Kind: step.FactStarted, Channel: 2})
}

func (c *cluster) Position(uint32) step.Fact {
	return step.Fact{Group: 1, Index: c.index, Term: c.term, Leads: true, Clock: c.now + c.skew, Mono: c.now}
}

func (c *cluster) ReadyClients(list []string, _, channel uint32, _ int) []string {
	if channel != 1 {
		return list
	}
	return append(list, c.ready...)
}

func (c *cluster) Intact() bool { return true }

func (c *cluster) Stopping() bool { return c.stopping }

func (c *cluster) report(f step.Fact) {
	f.Group, f.Index, f.Term, f.Leads, f.Clock, f.Mono = 1, c.index, c.term, true, c.now+c.skew, c.now
	f.Partition, f.Channel, f.Consumer.Conn, f.Timeout, f.MaxTimeout = 1, cmp.Or(f.Channel, c.channel), c.consumer, 10_000*ms, 15_000*ms
	c.broken = cmp.Or(c.broken, c.observer.Observe(c.now, &f))
}

func (c *cluster) apply(kind uint8, payload []byte) {
	c.now, c.index = c.now+ms, c.index+1
	applied := payload
	if c.instead != nil {
		applied, c.instead = c.instead, nil
	}
	state.Stamp(kind, payload, c.now+c.skew)
	state.Stamp(kind, applied, c.now+c.skew)
	done, err := c.group.Apply(kind, applied, journal.Position{File: 1, Offset: int64(c.index) << 10})
	if err != nil {
		panic(err)
	}
	c.report(step.Fact{Kind: step.FactApplied, Entry: kind, Payload: payload, Result: &done})
	c.now += ms
}

func publishOf(r state.Run) []byte {
	r.Count = 1
	return state.AppendMessage(r.Append(state.PublishHead(state.MaxLevel, 1, 0)), []byte("x"))
}

func (c *cluster) publish(delay int64) {
	c.apply(state.KindPublish, publishOf(state.Run{Delay: delay}))
}

func (c *cluster) control(verb uint8, channel uint32) {
	c.apply(state.KindControl, state.Control{Verb: verb, Partition: 1, Channel: channel}.Encode())
}

func (c *cluster) limit(r state.Retention) {
	c.apply(state.KindSetting, state.Setting{Partition: 1, Name: state.RetentionSetting, Value: r.Encode()}.Encode())
}

// setPolicy gives channel 1 a backoff of 100 ms, which doubles, and three attempts.
func (c *cluster) setPolicy(maxRetrying int64, ordered bool) {
	p := state.Policy{MaxAttempts: 3, Backoff: 100 * ms, Multiplier: 2000, MaxBackoff: 1000 * ms, DeadLetterTopic: "dead", MaxRetrying: maxRetrying, PauseWindow: 1000 * ms, Ordered: ordered}
	c.apply(state.KindSetting, state.Setting{Partition: 1, Channel: 1, Name: "policy", Value: p.Encode()}.Encode())
}

// commit proposes and applies a progress entry of channel 1 that covers message 0.
func (c *cluster) commit(e state.Ledger) {
	e.Partition, e.Channel, e.Watermark, e.Level = 1, 1, 1, state.MaxLevel
	c.report(step.Fact{Kind: step.FactProposed, Entry: state.KindLedger, Payload: e.Encode()})
	c.apply(state.KindLedger, e.Encode())
}

func (c *cluster) deliver(offset uint64, attempts uint16) {
	c.report(step.Fact{Kind: step.FactAssigned, Offset: offset, Client: c.ready[0]})
	c.report(step.Fact{Kind: step.FactSent, Offset: offset, Attempts: attempts})
}

// do reports a fact about message 0.
func (c *cluster) do(kind step.FactKind) { c.report(step.Fact{Kind: kind}) }

// requeue gives message 0 the delay that its consumer asks for.
func (c *cluster) requeue(delay int64) {
	c.report(step.Fact{Kind: step.FactAnswered, Answer: step.Answer{DelayMS: delay / ms}})
	c.report(step.Fact{Kind: step.FactRequeued, Delay: delay})
}

// retry lets message 0 fail, wait and be delivered again for each of the delays.
func (c *cluster) retry(delays ...int64) {
	for i, delay := range delays {
		c.requeue(delay)
		c.now += delay
		c.deliver(0, uint16(i+2))
	}
}

// expire gives up message 0 on channel 2.
func (c *cluster) expire(reason string, credit int64) {
	c.report(step.Fact{Kind: step.FactExpired, Channel: 2, Reason: reason, Credit: credit})
}

// wait lets time pass with regular audits.
func (c *cluster) wait(d int64, diskWorks bool) {
	for end := c.now + d; c.now < end; c.now += 250 * ms {
		c.broken = cmp.Or(c.broken, c.observer.Audit(diskWorks))
	}
}

// serveFirst gives many messages to the first of the ready connections.
func (c *cluster) serveFirst(clients ...string) {
	c.ready = clients
	for offset := range uint64(20) {
		c.publish(0)
		c.deliver(offset+1, 1)
	}
}

// proposeTrim proposes to drop message 0 from the history.
func (c *cluster) proposeTrim() {
	c.report(step.Fact{Kind: step.FactProposed, Entry: state.KindTrim, Payload: state.Trim{Partition: 1, RetainFrom: 1}.Encode()})
}

// commitProposals reports an entry for each ticket, as two replicas would.
func (c *cluster) commitProposals(kind uint8, tickets ...uint64) {
	for _, ticket := range tickets {
		c.index++
		for range 2 {
			c.report(step.Fact{Kind: step.FactCommitted, Entry: kind, Proposal: step.FactProposal{Node: 1, Ticket: ticket}})
		}
	}
}

// spare adds a delayed message that a trim passes over, and that is then too old.
func (c *cluster) spare() {
	limits := state.Retention{MaxAge: ms, KeepUnfinished: true}
	c.limit(limits)
	c.publish(ms)
	c.apply(state.KindTrim, state.Trim{Partition: 1, Retention: limits, RetainFrom: 2, Spared: state.ListOf([]state.Span{{Lo: 1, Hi: 2}})}.Encode())
	c.ready = nil
}
