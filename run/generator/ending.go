package generator

import (
	"maps"
	"slices"

	"pestle/history/queue"
)

// This file ends a run as package history/queue describes, so that the checker can decide
// whether a message was lost.

const (
	// quietFor is how long nothing must have been delivered before the final listing.
	quietFor    = 3 * second
	settleEvery = 500 * millisecond
	// pageSize is the number of messages that the final listing asks for at once.
	pageSize = 100
)

// ending is the state of the end of a run.
type ending struct {
	stopped  bool
	deadline int64 // when to begin the final listing at the latest
	activeAt int64 // time of the latest delivery or unknown outcome
	done     bool

	afterwards func() // runs when the generator is done; may be nil
}

// Stop ends the drawing of requests. The generator lists what is left once healthy consumers have
// worked off the backlog, or at the deadline.
func (g *Generator) Stop(deadline int64) {
	g.stopped, g.deadline, g.activeAt = true, deadline, g.world.Now()
	if g.level == 0 { // the cluster has been down throughout
		g.Abort()
		return
	}
	g.retireConsumers()
	g.whenIdle(func() {
		each(g.topics, (*topic).release, g.settle)
	})
}

// Done reports whether the generator has been stopped and has no work left.
func (g *Generator) Done() bool { return g.done }

func (g *Generator) retireConsumers() {
	for _, t := range g.topics {
		for _, c := range t.clients {
			c.retire()
		}
	}
}

// Abort closes all connections. The generator records nothing afterwards.
func (g *Generator) Abort() {
	g.stopped = true
	g.retireConsumers()
	for _, conn := range slices.Sorted(maps.Keys(g.sockets)) {
		g.sockets[conn].close(false)
	}
	g.done = true
	if then := g.afterwards; then != nil {
		g.afterwards = nil
		then()
	}
}

// whenIdle runs the callback once every request has its result.
func (g *Generator) whenIdle(then func()) {
	switch {
	case g.done:
	case g.pending == 0:
		then()
	default:
		g.world.After(50*millisecond, func() { g.whenIdle(then) })
	}
}

// each starts a task for every item at once, and calls then when all of them are over.
func each[T any](items []T, do func(item T, done func()), then func()) {
	open := len(items) + 1
	done := func() {
		if open--; open == 0 {
			then()
		}
	}
	for _, item := range items {
		do(item, done)
	}
	done()
}

// conclusively sends a request until it succeeds, or the broker says that it does not apply. The
// callback learns whether it succeeded.
func (g *Generator) conclusively(c *call, then func(succeeded bool)) {
	g.send(c, func(r queue.Result) {
		if r.Outcome == queue.OK || r.Outcome == queue.Refused && !isTemporary(r.Code) && r.Code != "MESSAGE_UNREADABLE" {
			then(r.Outcome == queue.OK)
			return
		}
		g.world.After(100*millisecond, func() { g.conclusively(c, then) })
	})
}

func (g *Generator) sendAll(calls []*call, then func()) {
	each(calls, func(c *call, done func()) { g.conclusively(c, func(bool) { done() }) }, then)
}

// release cancels the topic's redrives, and resumes it and its channels.
func (t *topic) release(then func()) {
	calls := []*call{t.topicCall("unpause", queue.ResumeTopic)}
	for _, name := range t.redriven {
		calls = append(calls, t.cancelRedriveCall(name))
	}
	for _, ch := range t.channels {
		calls = append(calls, t.channelCall("unpause", queue.ResumeChannel, ch.name))
	}
	t.sendAll(calls, then)
}

// settle waits until the channels have nothing left to deliver, and then lists what remains.
func (g *Generator) settle() {
	quiet := g.world.Now() >= g.activeAt+quietFor
	each(g.topics, func(t *topic, done func()) {
		t.workOff(quiet, func(idle bool) {
			quiet = quiet && idle
			done()
		})
	}, func() {
		if now := g.world.Now(); now < g.deadline && (!quiet || now < g.activeAt+quietFor) {
			g.world.After(settleEvery, g.settle)
			return
		}
		g.record(&queue.Final{})
		each(g.topics, (*topic).audit, g.Abort)
	})
}

// workOff gives each channel that exists a healthy consumer, and resumes those that have paused
// themselves. If thorough is set, it also looks for messages that are waiting or in flight. The
// callback learns whether it found nothing to do.
func (t *topic) workOff(thorough bool, then func(idle bool)) {
	idle := true
	var calls []*call
	t.conclusively(t.statsCall(func(stats topicJSON) {
		for _, ch := range stats.Channels {
			if !slices.ContainsFunc(t.clients, func(c *consumer) bool { return !c.retired && c.channel.name == ch.Name }) {
				b := healthy(MostReady)
				b.msgTimeout, b.work = 10*second, 0
				t.addConsumer(&channel{name: ch.Name}, b)
				idle = false
			}
			if ch.Paused {
				calls, idle = append(calls, t.channelCall("unpause", queue.ResumeChannel, ch.Name)), false
			}
			for _, state := range []queue.State{queue.Waiting, queue.InFlight} {
				if thorough && ch.unfinished() > 0 {
					calls = append(calls, t.peekCall(ch.Name, state, func(page listJSON) { idle = idle && len(page.Messages) == 0 }).with("limit", 1))
				}
			}
		}
	}), func(bool) { t.sendAll(calls, func() { then(idle) }) })
}

// audit lists everything that the topic still holds. It asks one broker, whose statistics show that
// it follows the cluster, and starts again if that fails.
func (t *topic) audit(then func()) {
	var lists []func(done func())
	l := &listing{topic: t, complete: true}
	stats := t.statsCall(func(stats topicJSON) {
		for _, ch := range stats.Channels {
			lists = append(lists, func(done func()) { l.listChannel(ch.Name, "", done) })
		}
		for partition := 0; len(stats.Channels) == 0 && partition < max(1, len(stats.Partitions)); partition++ {
			lists = append(lists, func(done func()) { l.listPartition(partition, 0, done) })
		}
	})
	t.conclusively(stats, func(succeeded bool) {
		l.broker = stats.broker
		each(lists, func(list func(func()), done func()) { list(done) }, func() {
			if !succeeded || !l.complete {
				t.world.After(100*millisecond, func() { t.audit(then) })
				return
			}
			t.record(&queue.Audited{Topic: t.name})
			then()
		})
	})
}

// listing is one attempt to list a topic.
type listing struct {
	*topic
	broker   string
	complete bool // no request has failed
}

// listChannel peeks at a channel's messages from a cursor on.
func (l *listing) listChannel(channel, from string, then func()) {
	next := ""
	c := l.peekCall(channel, "", func(page listJSON) { next = page.Next }).with("limit", pageSize)
	if from != "" {
		c.with("from", from)
	}
	l.send(c.at(l.broker), func(r queue.Result) {
		if l.complete = l.complete && r.Outcome == queue.OK; next == "" {
			then()
			return
		}
		l.listChannel(channel, next, then)
	})
}

// listPartition is like listChannel for the stored messages of a partition, from an offset on.
func (l *listing) listPartition(partition int, offset uint64, then func()) {
	next := offset
	c := l.logCall(partition, offset, func(page listJSON) {
		for _, m := range page.Messages {
			next = m.Offset + 1
		}
	})
	l.send(c.with("count", mostLogged).at(l.broker), func(r queue.Result) {
		if l.complete = l.complete && r.Outcome == queue.OK; next == offset {
			then()
			return
		}
		l.listPartition(partition, next, then)
	})
}
