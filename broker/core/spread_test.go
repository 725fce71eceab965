package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A new leader schedules a large number of requeued messages over several event loop steps.
// That changes neither their order nor their attempt counts, and the channel's counters
// stay correct after every step.
func TestRequeuedBacklogKeepsItsOrderAcrossSteps(t *testing.T) {
	const n = 12_000
	r := newRig(t, step.Config{FileSize: 1 << 20})
	r.unlisted = true
	c := r.consumer("t", "ch", 0)
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: slices.Repeat([][]byte{[]byte("m")}, n)})
	var want []nsq.MessageID
	r.watch = func(c *connection, m nsq.Notice) {
		if want = append(want, m.ID); len(want) == n {
			c.Requeue(m.ID, 10_000) // The message that is scheduled last is due first.
		} else {
			c.Requeue(m.ID, 20_000)
		}
	}
	c.Ready(2500)
	r.pass(second)
	r.watch = nil
	r.restart()
	if got := r.core.Stats().Topics[0].Channels[0].Deferred; got == n || r.core.Miscounted() != "" {
		t.Errorf("%d messages are scheduled in the first step; recount: %q", got, r.core.Miscounted())
	}
	r.kill()
	r.elapse(30 * second)
	r.start()
	c = r.consumer("t", "ch", 3)
	r.pass(second)
	var got []nsq.MessageID
	for _, m := range c.deliveries() {
		if got = append(got, m.ID); m.Attempts != 2 {
			t.Errorf("message %s has attempt %d, want 2", m.ID, m.Attempts)
		}
	}
	if want := []nsq.MessageID{want[n-1], want[0], want[1]}; !slices.Equal(got, want) || r.core.Miscounted() != "" {
		t.Errorf("delivered %s, want %s; recount: %q", got, want, r.core.Miscounted())
	}
}

// Subscriptions that arrive together open their channels in order, and the first channel
// receives the topic's backlog.
func TestSimultaneousSubscriptionsOpenInOrder(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "backlog")
	var clients []*connection
	for i := range 20 {
		c := r.dial()
		c.Subscribe("t", fmt.Sprint("ch", i%10))
		c.Ready(1)
		clients = append(clients, c)
	}
	clients[0].want("backlog/1")
	if got := countNotices(nsq.NoticeSubscribed, clients[1:]...); got != 19 || countNotices(nsq.NoticeDelivered, clients...) != 0 {
		t.Errorf("%d other clients are subscribed, with %d messages", got, countNotices(nsq.NoticeDelivered, clients...))
	}
	if len(r.core.clients.Works) != 0 {
		t.Errorf("work is still pending: %+v", r.core.clients.Works["t"])
	}
}

// The statistics of many topics are collected over several steps. A health check does not wait
// for them, and a topic that is deleted meanwhile is left out.
func TestStatisticsOfManyTopicsTakeSeveralSteps(t *testing.T) {
	const n = jobWork/2 + 100
	r := newRig(t, step.Config{FileSize: 1 << 20})
	r.meter = &meter{}
	for i := range n {
		r.arrived = append(r.arrived, step.Event{Kind: step.EvRequest, Request: &step.Request{Kind: step.ReqCreateTopic, Topic: fmt.Sprintf("t%05d", i)}})
	}
	r.pass(second)
	full := step.Request{Kind: step.ReqStats, ID: 1 << 40}
	r.step(step.Event{Kind: step.EvRequest, Request: &full})
	if r.replies[full.ID] != nil {
		t.Fatal("the statistics were collected in one step")
	}
	if _, err := r.core.Meta.Apply(state.KindDelete, state.Deletion{Partition: r.core.Meta.Topics[n-1].Partition}.Encode()); err != nil {
		t.Fatal(err)
	}
	if r.request(step.Request{Kind: step.ReqStats, Brief: true}) == nil {
		t.Error("the health check has no response")
	}
	if r.pass(step.Millisecond); r.replies[full.ID] == nil || len(r.replies[full.ID].Stats.Topics) != n-1 {
		t.Errorf("the response is missing or does not have %d topics", n-1)
	}
}

// Entries that commit together are applied over several steps.
func TestManyEntriesAreAppliedInSeveralSteps(t *testing.T) {
	const n = 12_000
	r := newRig(t, step.Config{FileSize: 4 << 20})
	p := r.dial()
	p.publish("t", "a")
	r.meter, r.hung = &meter{}, true
	for i := range n {
		p.DeferredPublish("t", int64(1+i), []byte("m")) // Each delay needs an entry of its own.
	}
	p.send()
	r.pass(10 * step.Millisecond)
	r.hung = false
	for before := appliedEntries(r.core); r.work(); before = appliedEntries(r.core) {
		if applied := appliedEntries(r.core) - before; applied > n/2 {
			t.Fatalf("%d entries were applied in one step", applied)
		}
	}
	if r.pass(step.Millisecond); countNotices(nsq.NoticePublished, p) != n {
		t.Errorf("%d of %d publishes are acknowledged", countNotices(nsq.NoticePublished, p), n)
	}
}

// A leader sends its heartbeats on time while a large number of timers expire.
func TestTickOvertakesABacklogOfTimers(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	r := c.nodes[1]
	timers := make([]step.Deadline, 3*jobWork)
	for i := range timers {
		r.core.Deadlines.Set(&timers[i], r.now.Mono, step.Wake{})
	}
	ticks := r.core.Ticks
	r.elapse(r.core.Config.Tick)
	if r.step(step.Event{Kind: step.EvTimer}); r.core.Ticks != ticks+1 || !timers[len(timers)-1].IsSet() {
		t.Errorf("%d ticks ran, and the last timer is pending: %t", r.core.Ticks-ticks, timers[len(timers)-1].IsSet())
	}
	if r.pass(0); timers[len(timers)-1].IsSet() {
		t.Error("the last timer never runs")
	}
}

// After one lost forward, a follower resends its whole backlog at the pace of the leader's
// responses, not one batch for each timeout.
func TestForwardsCatchUpAfterALoss(t *testing.T) {
	c := newCluster(t, 3, step.Config{Thresholds: step.Thresholds{ResendBytes: 1}})
	c.publish(1, "OK", "a")
	at := c.other(c.leader(1))
	p := c.nodes[at].dial()
	const n = 50
	for i := range n {
		c.cut = func(from, _ uint64) bool { return i == 0 && from == at }
		p.Publish("t", []byte("m"))
		c.settle()
	}
	if c.pass(second / 2); countNotices(nsq.NoticePublished, p) != n {
		t.Errorf("%d of %d publishes are acknowledged", countNotices(nsq.NoticePublished, p), n)
	}
}

// While a channel's progress cannot be committed, it delivers only a bounded number of
// messages, and continues afterwards.
func TestUncommittedProgressPausesDelivery(t *testing.T) {
	const n = 12_000
	r := newRig(t, step.Config{FileSize: 4 << 20})
	c := r.consumer("t", "ch", 0)
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: slices.Repeat([][]byte{[]byte("m")}, n)})
	finished := 0
	r.watch = func(c *connection, m nsq.Notice) {
		c.Finish(m.ID)
		finished++
	}
	r.hung = true
	c.Ready(500)
	if r.pass(step.Millisecond); finished == n {
		t.Error("all messages were delivered although the disk hangs")
	}
	r.hung = false
	if r.pass(step.Millisecond); finished != n {
		t.Errorf("%d of %d messages were delivered", finished, n)
	}
}
