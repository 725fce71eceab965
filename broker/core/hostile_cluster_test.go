package core

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"pestle/broker/index"
	"pestle/broker/internal/consensus"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/internal/testsize"
)

// network drops, duplicates, delays and reorders the frames between nodes.
type network struct {
	*rigs
	draw   *random.Stream
	loss   int64 // Frames dropped per thousand. The next two fields use the same unit.
	double int64
	late   int64
	most   int64 // Maximum delay of a frame, in ns.
	away   []frameOnItsWay
}

type frameOnItsWay struct {
	from uint64
	at   int64
	told step.Effect
}

func (n *network) carry(from uint64, told []step.Effect) (now []step.Effect) {
	for _, e := range told {
		copies := 1
		switch {
		case n.draw.Permille(n.loss):
			copies = 0
		case n.draw.Permille(n.double):
			copies = 2
		}
		for range copies {
			at := n.now.Mono
			if n.draw.Permille(n.late) {
				at += n.draw.Below(n.most)
			}
			n.away = append(n.away, frameOnItsWay{from, at, e})
		}
	}
	n.away = slices.DeleteFunc(n.away, func(f frameOnItsWay) bool {
		due := f.from == from && f.at <= n.now.Mono
		if due {
			now = append(now, f.told)
		}
		return due
	})
	return now
}

// faultyCluster is a cluster under random faults, with a record of the responses that its
// producers received.
type faultyCluster struct {
	*network
	producers map[uint64]*producer // Producer connections, by node ID.
	sent      int
	since     map[uint32]int64 // Monotonic send time of each body, by checksum.
	bodies    map[string]*sentBody
	lists     [][]*sentBody // Messages of each connection, in the order sent.
}

type producer struct {
	*connection
	sent     []*sentBody
	byTicket map[uint64]*sentBody
}

// sentBody is one published message and its outcome.
type sentBody struct {
	body     string
	acked    bool
	unwanted bool // The publish was refused, so no node may store it.
	finished bool // A FIN was sent, so the message may be gone.
}

func newFaultyCluster(t testing.TB, cfg step.Config, seed uint64) *faultyCluster {
	o := &faultyCluster{producers: map[uint64]*producer{}, since: map[uint32]int64{}, bodies: map[string]*sentBody{}}
	o.network = &network{rigs: newCluster(t, 3, cfg), draw: random.New(seed)}
	for id := range uint64(3) {
		o.publish(id+1, "OK", fmt.Sprint("first-", id))
	}
	o.consumer(1, 0)
	o.rigs.carry = o.network.carry
	return o
}

// act performs one action. The meaning of a.a and a.b depends on a.kind.
func (o *faultyCluster) act(a action) {
	id := uint64(a.a%3) + 1
	r := o.nodes[id]
	switch a.kind % faultActions {
	case 0, 1, 2:
		if r != nil {
			o.send(id, 1+a.b%4)
		}
	case 3:
		o.pass(int64(a.b%300) * step.Millisecond)
	case 4:
		o.stepRandomNodes(a.b % 200)
	case 5:
		if r != nil {
			o.collectResponses()
			o.rigs.kill(id)
			delete(o.producers, id)
		}
	case 6:
		o.powerLoss(id)
	case 13:
		for i := range 3 * (a.a % 10) {
			if at := uint64(i%3) + 1; o.nodes[at] != nil {
				o.send(at, 1)
				o.stepRandomNodes(int(o.draw.Below(6)))
			}
		}
		for id := range uint64(3) {
			o.powerLoss(id + 1)
		}
		for id := range uint64(3) {
			o.start(id + 1)
		}
	case 7:
		if r == nil {
			o.start(id)
		}
	case 8:
		o.cut = func(from, to uint64) bool { return from == id || to == id }
		if a.b%3 == 0 { // Cut only the outgoing direction.
			o.cut = func(from, _ uint64) bool { return from == id }
		}
	case 9:
		o.cut = nil
	case 10:
		o.loss, o.double, o.late, o.most = int64(a.a%200), int64(a.b%100), int64(a.a*7%500), 1+int64(a.b)*step.Millisecond
	case 11:
		if r != nil {
			r.request(step.Request{Kind: step.ReqTransfer, Group: step.AllGroups, Node: uint64(a.b%3) + 1})
		}
	case 12:
		o.pass(int64(a.b%7) * second)
	case 14:
		if r != nil {
			o.consume(r, int64(1+a.b%9))
		}
	}
	o.collectResponses()
	o.check()
}

const faultActions = 15

func (o *faultyCluster) powerLoss(id uint64) {
	r := o.nodes[id]
	if r == nil {
		return
	}
	o.collectResponses()
	r.powerLoss(func(size int) int { return int(o.draw.Below(int64(size) + 1)) })
	r.outbox = nil
	delete(o.nodes, id)
	delete(o.producers, id)
}

// send publishes n messages on one connection to a node.
func (o *faultyCluster) send(at uint64, n int) {
	p := o.producers[at]
	if p == nil || p.gone {
		p = &producer{connection: o.nodes[at].dial(), byTicket: map[uint64]*sentBody{}}
		o.producers[at] = p
	}
	for range n {
		o.sent++
		m := &sentBody{body: fmt.Sprintf("m%d%s", o.sent, strings.Repeat(".", o.sent%150))}
		o.bodies[m.body] = m
		p.byTicket[p.Publish("t", []byte(m.body))] = m
		o.since[journal.Sum([]byte(m.body))] = o.now.Mono
		p.sent = append(p.sent, m)
	}
	if len(p.sent) == n {
		o.lists = append(o.lists, nil)
	}
	o.lists[len(o.lists)-1] = p.sent
}

// collectResponses records the publish responses that have arrived.
func (o *faultyCluster) collectResponses() {
	for _, id := range slices.Sorted(maps.Keys(o.producers)) {
		p := o.producers[id]
		for _, n := range p.notices {
			m := p.byTicket[n.Ticket]
			switch n.Kind {
			case nsq.NoticePublished:
				m.acked = true
			case nsq.NoticeRefused:
				m.unwanted = !strings.Contains(n.Text, consensus.CodeQuorumLost)
			}
		}
		p.notices = nil
	}
}

// consume receives some messages at a node, if it is the leader. It finishes some of them
// and requeues the others.
func (o *faultyCluster) consume(r *rig, ready int64) {
	cl := r.dial()
	cl.Subscribe("t", "ch")
	cl.Ready(ready)
	o.pass(50 * step.Millisecond)
	for i, n := range cl.deliveries() {
		if i%3 == 2 {
			cl.Requeue(n.ID, 1000)
			continue
		}
		if m := o.bodies[string(n.Body)]; m != nil {
			m.finished = true
		}
		cl.Finish(n.ID)
	}
	o.pass(o.draw.Below(60) * step.Millisecond)
	if !cl.gone {
		cl.hangUp()
	}
}

// stepRandomNodes performs n single units of work at random nodes, so that the next crash
// interrupts operations in progress.
func (o *faultyCluster) stepRandomNodes(n int) {
	for range n {
		if len(o.nodes) == 0 {
			return
		}
		ids := slices.Sorted(maps.Keys(o.nodes))
		id := ids[o.draw.Below(int64(len(ids)))]
		r := o.nodes[id]
		r.work()
		told := r.outbox
		r.outbox = nil
		for _, e := range o.network.carry(id, told) {
			if to := o.nodes[e.Node]; to != nil && (o.cut == nil || !o.cut(id, e.Node)) {
				to.step(step.Event{Kind: step.EvTold, Data: e.Data})
			}
		}
	}
}

// check verifies the invariants that must hold after every action.
func (o *faultyCluster) check() {
	for _, id := range slices.Sorted(maps.Keys(o.nodes)) {
		r := o.nodes[id]
		if r.exited != "" {
			o.t.Fatalf("node %d ends: %s", id, r.exited)
		}
		if why := r.core.Quarantined(); why != "" {
			o.t.Fatalf("node %d: %s", id, why)
		}
		checkLive(o.t, r)
		o.checkLogTime(r)
	}
}

// checkLogTime checks that the leader's clock for the group has not run faster than real
// time since any message was sent. Deferrals are measured on that clock.
func (o *faultyCluster) checkLogTime(r *rig) {
	s := r.core.consensus.Replicas[1]
	if !s.Leads {
		return
	}
	for _, p := range r.core.Group(1).Partitions {
		p.Messages.Inspect(r.peek, func(m index.Message) {
			since, known := o.since[m.Sum]
			if early := s.Clock.At(o.now) - m.LogTime - (o.now.Mono - since); known && early > 0 {
				o.t.Fatalf("the log time of node %d is %d ns too early for message %d", r.cfg.Node, early, m.Offset)
			}
		})
	}
}

// checkLive recounts the live messages in each journal file and compares the result with
// the writer's counters.
func checkLive(t testing.TB, r *rig) {
	w := r.core.writer
	live := map[uint64]int64{}
	for _, g := range r.core.Groups {
		for _, p := range g.Partitions {
			p.Messages.Each(func(m index.Message) { live[m.Where.File]++ })
		}
	}
	for _, s := range r.core.consensus.Replicas {
		if s.Incoming != nil {
			for _, f := range s.Incoming.Fetched {
				f.Log.Each(func(m index.Message) { live[m.Where.File]++ })
			}
		}
	}
	for _, f := range w.Files {
		if f.Live != live[f.Seq] {
			t.Fatalf("node %d: journal file %d is kept for %d messages, and %d are in it", r.cfg.Node, f.Seq, f.Live, live[f.Seq])
		}
		delete(live, f.Seq)
	}
	if len(live) > 0 {
		t.Fatalf("node %d has messages in journal files that are gone: %v", r.cfg.Node, live)
	}
}

// heal removes all faults, lets the cluster recover and checks the final state.
func (o *faultyCluster) heal() {
	o.cut, o.rigs.carry = nil, nil
	for id := range uint64(3) {
		if o.nodes[id+1] == nil {
			o.start(id + 1)
		}
	}
	o.pass(12 * second)
	o.collectResponses()
	o.check()
	for id := range uint64(3) {
		o.publish(id+1, "OK", fmt.Sprint("last-", id))
	}
	o.pass(second)
	o.same()
	first := o.nodes[1].core
	for _, id := range slices.Sorted(maps.Keys(o.nodes)) {
		core := o.nodes[id].core
		if !bytes.Equal(core.Meta.Checkpoint(), first.Meta.Checkpoint()) {
			o.t.Fatalf("the metadata of node %d are others than those of node 1", id)
		}
		for i, g := range core.Groups {
			if !bytes.Equal(g.Checkpoint(), first.Groups[i].Checkpoint()) {
				o.t.Fatalf("group %d: the state of node %d is another than that of node 1", i+1, id)
			}
		}
		o.checkStored(id)
	}
}

// checkStored checks a node's stored messages against the responses that the producers received.
func (o *faultyCluster) checkStored(id uint64) {
	at, bodies := map[string]int{}, o.bodiesAt(id)
	for i, b := range bodies {
		if _, twice := at[b]; twice {
			o.t.Fatalf("node %d has %q twice", id, b)
		}
		at[b] = i
	}
	for _, list := range o.lists {
		before := -1
		for _, m := range list {
			i, have := at[m.body]
			switch {
			case m.acked && !have && !m.finished:
				o.t.Fatalf("node %d has not %q, which is acknowledged; it has %q", id, m.body, bodies)
			case m.unwanted && have:
				o.t.Fatalf("node %d has %q, which was refused", id, m.body)
			case have && i < before:
				o.t.Fatalf("node %d has %q out of order: %q", id, m.body, bodies)
			case have:
				before = i
			}
		}
	}
}

func (o *faultyCluster) bodiesAt(id uint64) (bodies []string) {
	from := uint64(0)
	for {
		reply := o.nodes[id].request(step.Request{Kind: step.ReqRead, Topic: "t", Offset: from, Count: maxRead})
		for _, m := range reply.Read {
			bodies = append(bodies, string(m.Body))
			from = m.Offset + 1
		}
		if len(reply.Read) == 0 {
			return bodies
		}
	}
}

// Under any faults of nodes, disks and frames:
//
//   - an acknowledged publish is stored exactly once, a refused one never, and any other at
//     most once;
//   - the publishes of one connection are stored in order;
//   - the clock that times deferrals never runs fast;
//   - all nodes reach the same state.
func TestRandomFaultsInACluster(t *testing.T) {
	testsize.Slow(t)
	rapid.Check(t, func(rt *rapid.T) {
		cfg := step.Config{
			FileSize:   rapid.SampledFrom([]int64{4 << 10, 16 << 10}).Draw(rt, "file size"),
			CacheBytes: rapid.SampledFrom([]int64{1, 1 << 20}).Draw(rt, "cache"),
			LogBytes:   rapid.SampledFrom([]int64{1, 2 << 10, 1 << 20}).Draw(rt, "log"),
		}
		list := rapid.SliceOfN(rapid.Custom(func(rt *rapid.T) action {
			return action{
				kind: rapid.IntRange(0, faultActions-1).Draw(rt, "kind"),
				a:    rapid.IntRange(0, 999).Draw(rt, "a"),
				b:    rapid.IntRange(0, 999).Draw(rt, "b"),
			}
		}), 20, 100).Draw(rt, "actions")
		o := newFaultyCluster(failer{t, rt}, cfg, rapid.Uint64().Draw(rt, "seed"))
		for _, a := range list {
			o.act(a)
		}
		o.heal()
	})
}
