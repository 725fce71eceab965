package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"pestle/broker/nsq"
	"pestle/scenarios"
	"pestle/sim/internal/network"
	"pestle/sim/internal/overload"
	"pestle/sim/invariant"
)

const (
	// fillPending is the number of publishes that each producer keeps open.
	fillPending = 8
	// fillWithin is the longest time that the load lasts. It ends when nothing was stored for fillsOnFor.
	fillWithin, fillsOnFor = 30 * second, 2 * second
	// refusedPause is the time for which a producer waits after a refusal.
	refusedPause = 500 * millisecond
	// freeWithin is how long a cluster with full disks may take to free messages, and then to take publishes.
	// A follower may need a snapshot for that, which it is offered every few seconds.
	freeWithin = 30 * second
	// freeRetry is the pause before a request that has failed is repeated.
	freeRetry = 250 * millisecond
)

// fillRun is the part of the epilogue that fills all disks at once. It checks one rule, frees-space:
// consuming, emptying and deleting keep working, and when nothing keeps a message any more, the cluster takes
// publishes again without larger disks. On the way it checks the size of the journal files.
type fillRun struct {
	*epilogue
	*scenarios.FullDisks
	clients *loadClients
	body    []byte

	up   []*broker // the members that run
	down *broker   // the member that does not, or nil

	hasLostOne bool // a member is down or has been

	topics    []*filledTopic
	producers []*filler
	storedAt  int64 // time of the last acknowledgement
	turn      int   // selects the broker that gets the next request
}

// filledTopic is a topic with the channel filledChannel.
type filledTopic struct {
	name      string
	isKept    bool // a retention or a dead-letter topic keeps its messages too, so it must be deleted
	acked     int
	delivered map[nsq.MessageID]bool
	consumer  *loadConn
}

const (
	filledChannel  = "c"
	failingChannel = "failing"
	filledLetters  = probePrefix + ".letters"
)

// filler is a producer that publishes to all topics in turn.
type filler struct {
	conn     *loadConn
	open     []*filledTopic // the topics of the publishes without a response, oldest first
	next     int
	resumeAt int64
}

// checkFullDisks fills the disks, and frees them again.
func (e *epilogue) checkFullDisks() {
	if len(e.members) < 3 || e.halted() {
		return
	}
	r := &fillRun{epilogue: e, up: e.members, FullDisks: e.plan.Simulation.FullDisks, clients: &loadClients{process: e.add("load", "", 0)}}
	r.body = bytes.Repeat([]byte("x"), int(r.Size))
	r.clients.node = r.clients
	r.clients.start(e.now())
	r.check = invariant.FreesSpace
	r.createTopics()
	r.limitCapacities()
	if r.Down == scenarios.DownBeforeLoad || r.Down == scenarios.DownWithLoad {
		r.stopOne()
	}
	if r.Down == scenarios.DownBeforeLoad {
		r.sleep(noticeDownWithin)
	}
	r.fill()
	if r.Down == scenarios.DownWhenFull {
		r.stopOne()
	}
	if r.Restart {
		r.restartAll()
	}
	r.freeMessages()
	r.requireRoom()
	if r.down != nil {
		r.startDown()
		r.requireRoom()
	}
	r.requirePublishes()
	r.checkFileSizes()
}

// createTopics creates as many topics as there are data groups. The brokers place them in turn.
func (r *fillRun) createTopics() {
	for i := range r.groups() - 1 {
		t := &filledTopic{name: fmt.Sprintf("%s.filled.%d", probePrefix, i), delivered: map[nsq.MessageID]bool{}}
		r.topics = append(r.topics, t)
		r.ask("/topic/create?topic="+t.name, "")
		r.ask("/channel/create?topic="+t.name+"&channel="+filledChannel, "")
	}
	if !r.Keepers {
		return
	}
	first, last := r.topics[0], r.topics[len(r.topics)-1]
	first.isKept, last.isKept = true, true
	failing := "?topic=" + first.name + "&channel=" + failingChannel
	r.ask("/topic/create?topic="+filledLetters, "")
	r.ask("/channel/create"+failing, "")
	r.ask("/channel/policy"+failing, fmt.Sprintf(`{"max_attempts": 1, "dead_letter_topic": %q}`, filledLetters))
	r.ask("/topic/retention?topic="+last.name, `{"max_age": "1h"}`)
}

func (r *fillRun) limitCapacities() {
	r.settle()
	limit := network.Limit{BytesPerSecond: r.LinkRate}
	for _, b := range r.members {
		b.disk.SetCapacity(b.disk.Used() + r.Spare)
		b.disk.SetThroughput(r.DiskRate)
		limit.Hosts = append(limit.Hosts, b.host)
	}
	r.peerStreams.SetLimit(limit)
	r.overloads = true
}

// fill publishes until the cluster stores nothing any more.
func (r *fillRun) fill() {
	r.announce("full disks: %s", r.FullDisks)
	for i := range r.Producers {
		r.producers = append(r.producers, r.connectFiller(i))
	}
	var failing *loadConn
	if r.Keepers {
		failing = r.subscribe(r.topics[0].name, failingChannel, func(c *loadConn, id nsq.MessageID) { c.client.Requeue(id, 0) })
	}
	r.storedAt = r.now()
	for end := r.now() + fillWithin; r.now() < min(end, r.storedAt+fillsOnFor) && !r.halted(); r.sleep(loadTick) {
		for _, p := range r.producers {
			r.offer(p)
		}
		r.checkFileSizes()
	}
	for _, p := range r.producers {
		r.clients.hangUp(p.conn)
	}
	r.clients.hangUp(failing)
	r.announce("the load ends")
	r.sleep(overload.AnswerWithin) // A publish that is still pending could be stored after its topic was freed.
}

func (r *fillRun) connectFiller(number int) *filler {
	p := &filler{next: number}
	p.conn = r.clients.dial(r.up[number%len(r.up)], func(n *nsq.Notice) {
		switch {
		case n.Kind == nsq.NoticePublished:
			p.open[0].acked++
			r.storedAt = r.now()
		case n.Ticket != 0:
			p.resumeAt = r.now() + refusedPause
		default:
			return
		}
		p.open = p.open[1:]
	})
	return p
}

func (r *fillRun) offer(p *filler) {
	for len(p.open) < fillPending && r.now() >= p.resumeAt && r.net.Pending(p.conn.id, network.Dialer) == 0 {
		t := r.topics[p.next%len(r.topics)]
		p.next++
		p.open = append(p.open, t)
		p.conn.client.Publish(t.name, r.body)
		r.clients.flush(p.conn)
	}
}

// nextMember returns the brokers in turn.
func (r *fillRun) nextMember() *broker {
	r.turn++
	return r.up[r.turn%len(r.up)]
}

func (r *fillRun) subscribe(topic, channel string, answer func(*loadConn, nsq.MessageID)) *loadConn {
	var c *loadConn
	c = r.clients.dial(r.nextMember(), func(n *nsq.Notice) {
		if n.Kind == nsq.NoticeDelivered {
			answer(c, n.ID)
		}
	})
	c.client.Subscribe(topic, channel)
	c.client.Ready(loadReady)
	return c
}

// restartAll stops the brokers at once, and starts them again.
func (r *fillRun) restartAll() {
	for _, b := range r.up {
		b.post(r.now(), evTerminate, 0)
	}
	isRunning := func(b *broker) bool { return b.running }
	if !r.await(epiloguePatience, func() bool { return !slices.ContainsFunc(r.up, isRunning) }) {
		r.violate(r.up[0].name, "the brokers did not stop within %d s after their disks had filled up", epiloguePatience/second)
		return
	}
	for _, b := range r.up {
		b.start(r.now())
	}
	isStarting := func(b *broker) bool { return !b.ready }
	r.await(epiloguePatience, func() bool { return !slices.ContainsFunc(r.up, isStarting) })
}

// freeMessages frees every message in the way that the plan says.
func (r *fillRun) freeMessages() {
	if r.Free == scenarios.FreeByConsuming {
		r.consumeAll()
	}
	for _, t := range r.topics {
		switch {
		case t.isKept || r.Free == scenarios.FreeByDeleting:
			r.insist(r.nextMember, "/topic/delete?topic="+t.name, "")
		case r.Free == scenarios.FreeByEmptying:
			r.insist(r.nextMember, "/channel/empty?topic="+t.name+"&channel="+filledChannel, "")
		}
	}
	if r.Keepers {
		r.insist(r.nextMember, "/topic/delete?topic="+filledLetters, "")
	}
}

// consumeAll requires that every acknowledged message is delivered. The consumers stay, and also finish the
// messages whose publishes had no response.
func (r *fillRun) consumeAll() {
	for end := r.now() + freeWithin; !r.halted(); r.pause() {
		i := slices.IndexFunc(r.topics, func(t *filledTopic) bool { return len(t.delivered) < t.acked })
		if i < 0 {
			return
		}
		if t := r.topics[i]; r.isOverdue(&end) {
			r.violate(r.up[0].name, "with full disks, only %d of the %d acknowledged messages of %s were delivered in %d s",
				len(t.delivered), t.acked, t.name, freeWithin/second)
		}
	}
}

func (r *fillRun) connectConsumers() {
	for _, t := range r.topics {
		if t.consumer != nil && !t.consumer.closed {
			continue
		}
		t.consumer = r.subscribe(t.name, filledChannel, func(c *loadConn, id nsq.MessageID) {
			t.delivered[id] = true
			c.client.Finish(id)
		})
	}
}

// requireRoom requires that every broker frees its disk. No publish may come before that, because a follower that
// lags needs room for the new message too.
func (r *fillRun) requireRoom() {
	isFull := func(b *broker) bool { return b.core.IsDiskFull() }
	for end := r.now() + freeWithin; !r.halted() && slices.ContainsFunc(r.up, isFull); r.pause() {
		if r.isOverdue(&end) {
			b := r.up[slices.IndexFunc(r.up, isFull)]
			r.violate(b.name, "the disk of %s is still full, %d s after all messages were freed", b.name, freeWithin/second)
		}
	}
}

// pause waits for freeRetry, and then replaces the consumers that have lost their connections.
func (r *fillRun) pause() {
	r.sleep(freeRetry)
	if r.Free == scenarios.FreeByConsuming {
		r.connectConsumers()
	}
}

// requirePublishes requires that each broker takes a message of the load's size. It then takes a small
// one for every topic.
func (r *fillRun) requirePublishes() {
	for _, b := range r.up {
		r.insist(func() *broker { return b }, "/pub?topic="+r.topics[0].name, string(r.body))
	}
	for _, t := range r.topics {
		r.insist(r.nextMember, "/pub?topic="+t.name, "x")
	}
}

// insist repeats a request until it succeeds, for at most freeWithin. A topic that an earlier try has deleted
// counts as a success.
func (r *fillRun) insist(at func() *broker, target, body string) {
	const notFound = 404
	for end := r.now() + freeWithin; !r.halted(); r.pause() {
		b := at()
		response := r.request(b, target, body)
		if response.Status == statusOK || response.Status == notFound && strings.HasPrefix(target, "/topic/delete") {
			return
		}
		if r.isOverdue(&end) {
			r.violate(b.name, "after the disks had filled up, POST %s failed for %d s, at last at %s with %d %s",
				target, freeWithin/second, b.name, response.Status, bytes.TrimSpace(response.Body))
		}
	}
}

// checkFileSizes requires that no journal file exceeds the configured size by more than half. In place of a
// broker that is down, another one may add what is left of its disk to a file, which is less than one more file.
func (r *fillRun) checkFileSizes() {
	configured := r.plan.Target.Knobs.FileSize
	limit := configured * 3 / 2
	if r.hasLostOne {
		limit += configured
	}
	for _, b := range r.members {
		for _, name := range b.disk.Files() {
			if size, _ := b.disk.Size(name); size > limit && !r.halted() {
				r.reportViolation(r.now(), b.name, &invariant.Breach{Name: invariant.FileSize, Detail: fmt.Sprintf(
					"%s has a journal file of %d bytes, although files are configured to have %d, and messages have %d", b.name, size, configured, r.Size)})
			}
		}
	}
}
