package core

import (
	"bytes"
	"flag"
	"fmt"
	"slices"
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

var scaleFactor = flag.Int("scale", 1, "multiply the sizes in TestScale by this factor; 10 is the large table")

// scaleRun measures how costs grow with one kind of load, such as the number of channels.
// It takes a three-node cluster with a load of size n through a series of situations, and
// records the cost of each.
type scaleRun struct {
	*rigs
	n     int
	meter *meter
	names []string
	costs []meter
}

func newScaleRun(t *testing.T, n int) *scaleRun {
	limits := nsq.DefaultLimits()
	limits.MaxMessageSize = 8 << 20
	s := &scaleRun{rigs: newCluster(t, 3, step.Config{Limits: limits, FileSize: int64(min(4**scaleFactor, 16)) << 20, DataGroups: 1}), n: n, meter: &meter{}}
	for _, r := range s.nodes {
		r.meter, r.unlisted = s.meter, true
		r.fx.List = slices.Grow(r.fx.List, min(2*n, 50_000)) // The list is reused, so its growth belongs to no cell.
	}
	return s
}

// cell runs one situation and records its cost, including the following 100 ms, as a cell
// of the result table.
func (s *scaleRun) cell(name string, do func()) {
	*s.meter = meter{}
	do()
	s.pass(100 * step.Millisecond)
	s.names, s.costs = append(s.names, name), append(s.costs, *s.meter)
}

// limitStep checks that no single event in the last measured situation took more than the
// given units of work.
func (s *scaleRun) limitStep(work int64) {
	s.t.Helper()
	if last := len(s.costs) - 1; s.costs[last].largest > work {
		s.t.Errorf("%s, size %d: one step did %d units of work, want at most %d", s.names[last], s.n, s.costs[last].largest, work)
	}
}

// spreadWork is the most work allowed for one event, in a job that is spread over steps. A
// step can take the budgets of several jobs, such as timers and deliveries.
const spreadWork = 25_000

// lead returns the node that leads the data group.
func (s *scaleRun) lead() *rig { return s.nodes[s.leader(1)] }

// ask queues a request at the leader.
func (s *scaleRun) ask(q step.Request) step.RequestID {
	r := s.lead()
	r.lastReq++
	q.ID = r.lastReq
	r.arrived = append(r.arrived, step.Event{Kind: step.EvRequest, Request: &q})
	return q.ID
}

// askAll makes count requests at once and checks that all succeed.
func (s *scaleRun) askAll(count int, request func(i int) step.Request) {
	s.t.Helper()
	r := s.lead()
	var ids []step.RequestID
	for i := range count {
		ids = append(ids, s.ask(request(i)))
	}
	s.pass(100 * step.Millisecond)
	for _, id := range ids {
		if reply := r.replies[id]; reply == nil || reply.Code != "" {
			s.t.Fatalf("request %d: %+v", id, reply)
		}
	}
}

func (s *scaleRun) askOne(q step.Request) {
	s.t.Helper()
	s.askAll(1, func(int) step.Request { return q })
}

// subscribe connects count consumers to r at once.
func (s *scaleRun) subscribe(r *rig, count int, ready int64, names func(i int) (topic, channel string)) (list []*connection) {
	for i := range count {
		c := r.dial()
		c.Subscribe(names(i))
		c.Ready(ready)
		c.send()
		list = append(list, c)
	}
	s.pass(100 * step.Millisecond)
	return list
}

func (s *scaleRun) expect(want int, kind nsq.NoticeKind, clients ...*connection) {
	s.t.Helper()
	if got := countNotices(kind, clients...); got != want {
		s.t.Fatalf("after %q: the clients have %d notices of kind %d, want %d", s.names, got, kind, want)
	}
}

// answer calls do for each message that the clients have received, and sends their commands.
func (s *scaleRun) answer(clients []*connection, do func(c *connection, id nsq.MessageID)) {
	for _, c := range clients {
		for _, n := range c.notices {
			if n.Kind == nsq.NoticeDelivered {
				do(c, n.ID)
			}
		}
		c.notices = nil
		c.send()
	}
	s.pass(100 * step.Millisecond)
}

func finishMessage(c *connection, id nsq.MessageID) { c.Finish(id) }

func (s *scaleRun) hangUp(clients []*connection) {
	for _, c := range clients {
		c.hangUp()
	}
	s.pass(100 * step.Millisecond)
}

// fill publishes count small messages to topic t.
func (s *scaleRun) fill(count int, deferMS int64) {
	for batch := range slices.Chunk(slices.Repeat([][]byte{[]byte("m")}, count), 500) {
		s.ask(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: batch, DeferMS: deferMS})
		s.settle()
	}
}

// observe measures the cost of collecting statistics: in full, as for /stats and /metrics,
// and briefly, as for /ping.
func (s *scaleRun) observe() {
	s.cell("stats and metrics", func() { s.askOne(step.Request{Kind: step.ReqStats}) })
	once := s.meter.largest
	s.cell("20 stats at once", func() {
		r := s.lead()
		r.fx.Reset()
		s.meter.measure(r, func() {
			for range 20 {
				r.core.Take(r.now, step.Event{Kind: step.EvRequest, Request: &step.Request{Kind: step.ReqStats}}, &r.fx)
			}
			r.core.Settle(r.now, &r.fx)
		})
		r.collect()
	})
	s.limitStep(jobWork + once + 100)
	s.cell("ping", func() { // The rest of the cell may have the timers of other jobs.
		if s.askOne(step.Request{Kind: step.ReqStats, Brief: true}); s.meter.largest > 20 {
			s.t.Errorf("size %d: a ping did %d units of work", s.n, s.meter.largest)
		}
	})
}

// disrupt measures the cost of a leader change and of a restart of all nodes. Both
// disconnect the consumers.
func (s *scaleRun) disrupt() {
	s.changeLeader()
	s.restart()
}

func (s *scaleRun) changeLeader() {
	s.cell("leader change", func() {
		to := s.other(s.leader(1))
		s.ask(step.Request{Kind: step.ReqTransfer, Group: step.AllGroups, Node: to})
		if s.pass(200 * step.Millisecond); s.leader(1) != to {
			s.t.Fatal("the leader did not change")
		}
	})
}

func (s *scaleRun) restart() {
	s.cell("restart", func() {
		for id := uint64(1); id <= 3; id++ {
			s.kill(id)
		}
		for id := uint64(1); id <= 3; id++ {
			r := s.disks[id]
			s.nodes[id], r.now = r, s.now
			s.meter.measure(r, func() {
				if err := r.tryStart(); err != nil {
					s.t.Fatal(err)
				}
			})
		}
		s.meter.largest, s.meter.longest = 0, 0 // Exclude reading the journal, which happens before the node serves anyone.
		s.pass(5 * second)
	})
}

// beginFile measures the cost of starting a journal file, which begins with a copy of all
// replicated state.
func (s *scaleRun) beginFile() {
	s.cell("new journal file", func() {
		for range s.cfg.FileSize >> 20 {
			s.askOne(step.Request{Kind: step.ReqPublish, Topic: "filler", Bodies: [][]byte{make([]byte, 1<<20)}})
		}
	})
}

// isolate stops all nodes but one follower and returns it, once it knows of no leader.
func (s *scaleRun) isolate() *rig {
	at := s.other(s.leader(0), s.leader(1))
	for id := uint64(1); id <= 3; id++ {
		if id != at {
			s.kill(id)
		}
	}
	s.pass(second)
	return s.nodes[at]
}

// scaleNames returns a test that measures the life cycle of n topics or channels, each with
// one consumer.
func scaleNames(names func(i int) (topic, channel string), topics func(n int) int) func(*scaleRun) {
	return func(s *scaleRun) {
		var clients []*connection
		subscribe := func() {
			clients = s.subscribe(s.lead(), s.n, 1, names)
			s.expect(s.n, nsq.NoticeSubscribed, clients...)
		}
		s.cell("created", subscribe)
		s.cell("delivered", func() {
			s.askAll(topics(s.n), func(i int) step.Request {
				topic, _ := names(i)
				return step.Request{Kind: step.ReqPublish, Topic: topic, Bodies: [][]byte{[]byte("m")}}
			})
			s.expect(s.n, nsq.NoticeDelivered, clients...)
		})
		s.cell("finished", func() { s.answer(clients, finishMessage) })
		s.observe()
		s.disrupt()
		s.cell("resubscribed", subscribe)
		each := func(kind step.RequestKind) func(int) step.Request {
			return func(i int) step.Request {
				topic, channel := names(i)
				if topics(s.n) > 1 {
					channel = ""
				}
				return step.Request{Kind: kind, Topic: topic, Channel: channel}
			}
		}
		s.cell("emptied", func() { s.askAll(s.n, each(step.ReqEmpty)) })
		s.cell("deleted", func() { s.askAll(s.n, each(step.ReqDelete)) })
		s.cell("created one by one", func() {
			for i := range s.n {
				c := s.lead().dial()
				c.Subscribe(names(i))
				c.send()
				s.settle()
				clients[i] = c
			}
			s.pass(100 * step.Millisecond)
			s.expect(s.n, nsq.NoticeSubscribed, clients...)
		})
		s.cell("disconnected", func() { s.hangUp(clients) })
		s.beginFile()
		r := s.isolate()
		s.cell("timed out", func() {
			clients = s.subscribe(r, s.n, 1, func(i int) (string, string) { return names(s.n + i) })
			s.pass(5 * second)
			s.expect(s.n, nsq.NoticeRefused, clients...)
		})
		s.limitStep(spreadWork)
	}
}

func scaleTopics(suffix string) func(*scaleRun) {
	return scaleNames(func(i int) (string, string) { return fmt.Sprint("t", i, suffix), "ch" + suffix }, func(n int) int { return n })
}

func scaleChannels(suffix string) func(*scaleRun) {
	return scaleNames(func(i int) (string, string) { return "t", fmt.Sprint("ch", i, suffix) }, func(int) int { return 1 })
}

// scaleHeldChannels ends n channels that all wait for one deferred message and have
// finished a later one.
func scaleHeldChannels(s *scaleRun) {
	name := func(i int) string { return fmt.Sprint("ch", i, nsq.EphemeralSuffix) }
	var clients []*connection
	subscribe := func() { clients = s.subscribe(s.lead(), s.n, 1, func(i int) (string, string) { return "t", name(i) }) }
	s.cell("created", subscribe)
	s.cell("finished", func() {
		s.fill(1, 20_000)
		s.fill(1, 0)
		s.expect(s.n, nsq.NoticeDelivered, clients...)
		s.answer(clients, finishMessage)
	})
	s.cell("emptied", func() {
		s.askAll(s.n/2, func(i int) step.Request { return step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: name(i)} })
	})
	s.cell("disconnected", func() { s.hangUp(clients) })
	if topic, offset, found := s.lead().core.Surplus(1); found {
		s.t.Errorf("message %d of topic %s is still stored", offset, topic)
	}
	subscribe()
	s.fill(1, 20_000)
	s.observe()
	s.disrupt()
	s.cell("timed out", func() { s.pass(20 * second) })
	s.limitStep(spreadWork)
}

func oneChannel(int) (topic, channel string) { return "t", "ch" }

func scaleConnections(s *scaleRun) {
	var clients []*connection
	s.cell("created", func() { clients = s.subscribe(s.lead(), s.n, 1, oneChannel) })
	s.cell("delivered", func() { s.fill(3*s.n, 0) })
	s.expect(s.n, nsq.NoticeDelivered, clients...)
	s.cell("finished", func() { s.answer(clients, finishMessage) })
	s.expect(s.n, nsq.NoticeDelivered, clients...)
	s.observe()
	slices.Reverse(clients)
	s.cell("disconnected", func() { s.hangUp(clients) })
	clients = s.subscribe(s.lead(), s.n, 1, oneChannel)
	s.cell("timed out", func() { s.pass(61 * second) })
	s.limitStep(spreadWork)
	if !clients[0].gone {
		s.t.Fatal("a silent client is still connected")
	}
	s.subscribe(s.lead(), s.n, 1, oneChannel)
	s.disrupt()
}

// holders connects enough consumers to have s.n messages in flight.
func (s *scaleRun) holders() []*connection {
	return s.subscribe(s.lead(), (s.n+499)/500, 500, oneChannel)
}

// outwait keeps the clients connected until the messages that they hold have timed out.
func (s *scaleRun) outwait(clients []*connection) {
	for range 3 {
		s.answer(clients, func(*connection, nsq.MessageID) {})
		s.pass(20 * second)
		for _, c := range clients {
			c.Ready(500) // A command keeps the connection open.
		}
	}
}

func scaleInFlight(s *scaleRun) {
	// The messages come first. Otherwise each batch would be spread over all consumers, whose
	// number grows with s.n, and the larger run would make more socket writes for each message.
	var clients []*connection
	s.cell("created", func() {
		s.fill(s.n, 0)
		clients = s.holders()
	})
	s.expect(s.n, nsq.NoticeDelivered, clients...)
	s.observe()
	s.cell("timed out", func() { s.outwait(clients) })
	s.limitStep(spreadWork)
	s.expect(s.n, nsq.NoticeDelivered, clients...)
	s.cell("disconnected", func() { s.hangUp(clients) })
	s.holders()
	s.disrupt()
	clients = s.holders()
	s.expect(s.n, nsq.NoticeDelivered, clients...)
	s.cell("finished", func() { s.answer(clients, finishMessage) })
}

// scaleDelayed returns a test that measures the life cycle of n messages, which the given
// function delays by 20 seconds.
func scaleDelayed(delay func(s *scaleRun)) func(*scaleRun) {
	return func(s *scaleRun) {
		s.hangUp(s.subscribe(s.lead(), 1, 0, oneChannel))
		s.cell("created", func() { delay(s) })
		s.observe()
		s.changeLeader()
		s.limitStep(spreadWork)
		s.restart()
		s.limitStep(spreadWork)
		s.cell("passed over", func() {
			clients := s.subscribe(s.lead(), 1, 1, oneChannel)
			s.expect(0, nsq.NoticeDelivered, clients...)
			s.hangUp(clients)
		})
		s.limitStep(spreadWork)
		s.beginFile()
		s.cell("timed out", func() { s.pass(20 * second) })
		s.limitStep(spreadWork)
		if got := s.lead().stats("t", "ch"); got.Depth != int64(s.n) {
			s.t.Fatalf("%+v, want a depth of %d", got, s.n)
		}
		s.cell("emptied", func() { s.askOne(step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"}) })
	}
}

func deferAll(s *scaleRun) { s.fill(s.n, 20_000) }

func requeueAll(s *scaleRun) {
	clients := s.holders()
	s.fill(s.n, 0)
	s.answer(clients, func(c *connection, id nsq.MessageID) { c.Requeue(id, 20_000) })
	s.hangUp(clients)
}

// scalePipelined sends n publishes on one connection without waiting for responses.
func scalePipelined(publish func(c *connection, topic string, i int)) func(*scaleRun) {
	return func(s *scaleRun) {
		pipeline := func(r *rig, topic string) *connection {
			c := r.dial()
			for i := range s.n {
				publish(c, topic, i)
			}
			c.send()
			return c
		}
		var c *connection
		s.cell("created", func() { c = pipeline(s.lead(), "t") })
		s.expect(s.n, nsq.NoticePublished, c)
		s.cell("forwarded", func() { c = pipeline(s.nodes[s.other(s.leader(1))], "t") })
		s.expect(s.n, nsq.NoticePublished, c)
		s.cell("after a large message", func() {
			s.askOne(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{make([]byte, min(10*s.n, 1<<20))}})
			c = pipeline(s.lead(), "t")
		})
		s.expect(s.n, nsq.NoticePublished, c)
		// While the leader is cut off, its pipeline stays pending.
		pending := func() *connection {
			r := s.lead()
			s.cut = func(from, to uint64) bool { return from == r.cfg.Node }
			c := pipeline(r, "t")
			if s.settle(); r.core.Unanswered() == 0 {
				s.t.Fatal("no publish is waiting")
			}
			return c
		}
		c = pending()
		s.observe()
		s.cell("leader change", func() {
			s.pass(2 * second)
			s.cut = nil
			s.pass(second)
		})
		s.expect(s.n, nsq.NoticePublished, c)
		c = pending()
		s.cell("disconnected", func() {
			s.hangUp([]*connection{c})
			s.cut = nil
			s.pass(second)
		})
		pending()
		s.cut = nil
		s.restart()
		r := s.isolate()
		s.cell("timed out", func() {
			pipeline(r, "t")
			pipeline(r, "new")
			if s.settle(); r.core.Unanswered() == 0 {
				s.t.Fatal("no publish is waiting")
			}
			if s.pass(5*second + step.Millisecond); r.core.Unanswered() != 0 {
				s.t.Fatalf("%d bytes are still unanswered", r.core.Unanswered())
			}
		})
		s.limitStep(spreadWork)
	}
}

func scaleMessageSize(s *scaleRun) {
	clients := s.subscribe(s.lead(), 1, 1, oneChannel)
	s.cell("created", func() {
		p := s.lead().dial()
		p.Publish("t", bytes.Repeat([]byte("m"), s.n))
		p.send()
	})
	s.expect(1, nsq.NoticeDelivered, clients...)
	s.observe()
	s.cell("timed out", func() { s.outwait(clients) })
	s.expect(1, nsq.NoticeDelivered, clients...)
	s.disrupt()
	s.cell("finished", func() {
		clients = s.subscribe(s.lead(), 1, 1, oneChannel)
		s.expect(1, nsq.NoticeDelivered, clients...)
		s.answer(clients, finishMessage)
	})
}

// scaleSituations lists the situations in which every kind of load must be measured, each
// with its alternative names. Package server measures the rendering of the statistics.
var scaleSituations = [][]string{
	{"created"}, {"finished", "disconnected", "emptied", "deleted"}, {"timed out"},
	{"restart"}, {"leader change"}, {"stats and metrics"}, {"ping"},
}

// Ten times the load takes at most 15 times the work and entries, for every kind of load and in every
// situation. It may allocate 25 times the memory. Run go test -v to print the costs, and add
// -scale 10 for ten times the sizes. The count covers only instrumented loops, so add
// -cpuprofile cpu.out to look for others.
func TestScale(t *testing.T) {
	testsize.Slow(t)
	for _, dimension := range []struct {
		name string
		n    int
		run  func(*scaleRun)
	}{
		{"topics", 100, scaleTopics("")},
		{"ephemeral topics", 100, scaleTopics(nsq.EphemeralSuffix)},
		{"channels", 100, scaleChannels("")},
		{"ephemeral channels", 100, scaleChannels(nsq.EphemeralSuffix)},
		{"channels with a deferred message", 100, scaleHeldChannels},
		{"connections", 200, scaleConnections},
		{"connections at a follower", 100, scaleRelayed(1)},
		{"connections at a follower to four partitions", 20, scaleRelayed(4)},
		{"in flight", 2000, scaleInFlight},
		{"partitions", 25, scalePartitions},
		{"consumers of an ordered channel", 20, scaleOwners},
		{"idempotency keys", 50, scaleIdempotencyKeys},
		{"deferred", 5000, scaleDelayed(deferAll)},
		{"requeued", 5000, scaleDelayed(requeueAll)},
		{"retained", 2500, scaleRetained},
		{"in backoff", 1200, scaleDelayed(backOffAll)},
		{"dead letters", 150, scaleDeadLetters},
		{"channels with a policy", 30, scalePolicies},
		{"pipelined", 2000, scalePipelined(func(c *connection, topic string, _ int) { c.Publish(topic, []byte("m")) })},
		{"pipelined with delays", 500, scalePipelined(func(c *connection, topic string, i int) {
			c.DeferredPublish(topic, int64(1+i), []byte("m"))
		})},
		{"message size", 50_000, scaleMessageSize},
	} {
		t.Run(dimension.name, func(t *testing.T) {
			if dimension.name != "idempotency keys" { // the cheapest
				testsize.Large(t)
			}
			small := newScaleRun(t, dimension.n**scaleFactor)
			dimension.run(small)
			large := newScaleRun(t, 10*small.n)
			dimension.run(large)
			for _, names := range scaleSituations {
				if !slices.ContainsFunc(small.names, func(name string) bool { return slices.Contains(names, name) }) {
					t.Errorf("the table has no cell for %q", names)
				}
			}
			for i, name := range small.names {
				compareCosts(t, name, small.costs[i], large.costs[i])
			}
		})
	}
}

// compareCosts checks how the cost of one situation grows: a is the cost with a load of N,
// and b with 10 N.
func compareCosts(t *testing.T, situation string, a, b meter) {
	t.Logf("%-21s work %7d %8d  largest step %6d %7d  entries %5d %6d  KiB %6d %7d  ms %4d %5d  longest step ms %4d", situation,
		a.work, b.work, a.largest, b.largest, a.entries, b.entries, a.bytes>>10, b.bytes>>10, a.elapsed.Milliseconds(), b.elapsed.Milliseconds(), b.longest.Milliseconds())
	for _, x := range []struct {
		what string
		a, b int64
		most int64 // The largest allowed ratio.
		tiny int64 // The ratio is not checked up to this cost at 10 N, whatever N is.
	}{
		{"work", a.work, b.work, 15, 0},
		{"work in the largest step", a.largest, b.largest, 15, spreadWork}, // Flow control decides how much of a spread job shares a step.
		{"entries", a.entries, b.entries, 15, 15},                          // An election adds a few.
		{"allocated bytes", a.bytes, b.bytes, allocationRatio, 8 << 20},
	} {
		if x.b > max(x.most*x.a, x.tiny) {
			t.Errorf("%s: %s: %d at N and %d at 10 N, which is more than %d times as much", situation, x.what, x.a, x.b, x.most)
		}
	}
}

// allocationRatio is the limit on the growth of allocated bytes for ten times the load.
// Unlike the other costs they differ from run to run, because the runtime counts them a
// span at a time. Linear code reaches a ratio of 15, since append grows a large slice in
// smaller steps than a small one. Quadratic code approaches 100.
const allocationRatio = 25

// Salvage carries the index of a backlog from one journal file to the next without copying it.
func TestSalvageGrowsLinearly(t *testing.T) {
	allocated := func(messages int) int64 {
		r := newRig(t, paged())
		publishBacklog(r, r.settle, messages)
		var m meter
		before := m.allocated()
		if left, _, _ := r.salvage(); len(left["t"]) != messages {
			t.Fatalf("%d of %d messages were salvaged", len(left["t"]), messages)
		}
		return m.allocated() - before
	}
	if a, b := allocated(1000), allocated(10_000); b > allocationRatio*a {
		t.Errorf("salvage allocates %d KiB for 1,000 messages and %d KiB for 10,000", a>>10, b>>10)
	}
}
