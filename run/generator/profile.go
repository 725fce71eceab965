package generator

import (
	"slices"
	"strconv"

	"pestle/history/queue"
	"pestle/scenarios"
)

// profile says how a topic is set up and used. Each part is absent from many profiles, because a
// topic on which everything happens at once allows almost any outcome.
type profile struct {
	drawn      bool // it is not a preset
	themed     bool // it has themes, which concentrate on the first channel
	undeclared bool // a publish creates the topic before it is set up
	partitions int  // 0 omits the parameter
	retention  setting[queue.Retention]
	channels   []*channel
	applied    bool // the topic is set up with /topic/apply

	producers []producer
	failures  []int // the failures of a message are one of these

	operations []operation // what the operators do
	operators  int
	pause      int64  // longest time between two operations of an operator
	opening    action // an operator's first action; may be nil
	reactions  int64  // share of the rare points at which an operator acts at once, in permille
	abandons   int64  // share of the operators' requests that they abandon, in permille; other clients abandon fewer
}

// channel describes a channel and its consumers.
type channel struct {
	name      string
	policy    setting[queue.Policy]
	consumers []behaviour

	failed      map[int]int // by message number, how many deliveries have failed
	firstWorker *consumer   // the first that has pulled over HTTP
}

// producer describes a producer. The shares are in permille of its publishes.
type producer struct {
	interval int64 // longest pause between two publishes
	burst    int64 // most messages in one publish, or publishes in one write
	size     int64 // most bytes of padding in a body
	keys     int64 // number of different keys
	patient  bool  // it repeats a publish until it succeeds
	modern   bool  // it asks for receipts and, at feature level 3, uses ##delay_ms, /publish and traceparent

	bursts, overTCP, keyed, withHeaders, idempotent, delayed, expiring, placed, private int64
}

// behaviour describes a consumer. A duration of 0 turns its trait off.
type behaviour struct {
	ready      int64 // RDY count of each connection
	msgTimeout int64
	heartbeat  int64
	extended   bool
	everyNode  bool  // it connects to all brokers, as with discovery
	spareLinks int   // further connections, to any brokers, if it does not
	sampleRate int64 // percent

	work    int64 // longest time for which it works on a message
	serial  bool  // it has one handler, so prefetched messages wait
	touches bool  // it extends the timeout of the message in its handler

	// How it fails a message that is meant to fail, as weights. It fails none if all are 0.
	requeues, ignores, crashes int64
	requeueDelay               int64 // longest delay in a REQ

	startsAfter int64
	// The longest times between two hangs, pauses in reading, disconnections and changes of RDY.
	hangsEvery, deafEvery, leavesEvery, adjustsEvery int64

	extensions
}

// drawProfile draws every part of a profile independently.
func (t *topic) drawProfile() profile {
	r := t.draws
	p := profile{
		drawn: true, partitions: pick(r, 0, 1, 2, 2, 3, 4, 4, 6), applied: r.Permille(250),
		operators: pick(r, 1, 1, 1, 1, 1, 2), pause: pick[int64](r, 1, 2, 4) * second,
		reactions: pick[int64](r, 0, 100, 300), abandons: pick[int64](r, 0, 0, 150),
		failures: pick(r, []int{0, 0, 0, 0, 0, 0, 0, 0, 1, forever}, []int{0, 0, 0, 1, 2, forever}, []int{0, 1, 1, 2, 3}),
	}
	if r.Permille(700) {
		p.retention = t.drawRetention()
	}
	for range pick(r, 0, 1, 1, 1, 2, 2, 2, 2, 2, 3) {
		p.channels = append(p.channels, t.drawChannel())
	}
	producers := r.Between(1, 2)
	for range producers {
		p.producers = append(p.producers, t.drawProducer(producers))
	}
	for _, o := range operations() {
		if r.Permille(o.chance) {
			p.operations = append(p.operations, o)
		}
	}
	return p
}

func (t *topic) drawChannel() *channel {
	r := t.draws
	t.channelsDrawn++
	ch := &channel{name: "c" + strconv.Itoa(t.channelsDrawn)}
	if r.Permille(650) {
		ch.policy = t.drawPolicy()
	}
	consumers := pick(r, 0, 1, 1, 1, 1, 2, 2, 2, 3)
	if ch.policy.value != nil && ch.policy.value.Ordered {
		consumers = pick(r, 1, 2, 2, 3, 4)
	}
	everyNode := pick[int64](r, 0, 0, 300, 1000)
	for range consumers {
		b := t.drawBehaviour()
		b.everyNode = r.Permille(everyNode)
		if consumers == 1 && r.Permille(80) {
			b.sampleRate = r.Between(1, 99)
		}
		ch.consumers = append(ch.consumers, b)
	}
	if slices.ContainsFunc(ch.consumers, func(b behaviour) bool { return b.overHTTP && b.sampleRate == 0 }) {
		for range r.Below(3) {
			ch.consumers = append(ch.consumers, t.drawWorker())
		}
	}
	return ch
}

// drawWorker draws a further HTTP consumer. Half of them pull from every broker, and so surely share one
// with the others.
func (t *topic) drawWorker() behaviour {
	b := t.drawBehaviour()
	b.pulls, b.overHTTP, b.maxBytes, b.everyNode = true, true, 0, t.draws.Permille(500)
	return b
}

// drawProducer draws one of the given number of producers, which share the topic's load.
func (t *topic) drawProducer(of int64) producer {
	r := t.draws
	p := producer{
		interval: of * pick[int64](r, 300, 600, 1200) * millisecond, burst: pick[int64](r, 3, 6, 16), size: pick[int64](r, 0, 20, 20, 200, 2000),
		keys: r.Between(1, 6), bursts: drawShare(r, 600) / 4,
		overTCP: drawShare(r, 400), keyed: drawShare(r, 600), withHeaders: drawShare(r, 500), idempotent: drawShare(r, 600),
		delayed: drawShare(r, 500) / 2, expiring: drawShare(r, 200) / 2, placed: drawShare(r, 200), private: drawShare(r, 300) / 3,
	}
	p.patient, p.modern = p.idempotent == 1000, r.Permille(400)
	return p
}

// healthy returns a consumer that finishes every message at once.
func healthy(ready int64) behaviour {
	return behaviour{ready: ready, msgTimeout: 2 * second, heartbeat: second, extended: true, work: 40 * millisecond}
}

func (t *topic) drawBehaviour() behaviour {
	r := t.draws
	b := healthy(pick[int64](r, 1, 1, 2, 5, 10, 20, MostReady))
	b.msgTimeout, b.heartbeat, b.extended = pick[int64](r, 1000, 1000, 1500, 3000)*millisecond, pick[int64](r, 1, 1, 4)*second, r.Permille(850)
	if r.Permille(300) {
		b.work = pick[int64](r, 200, 600, 2000) * millisecond
		b.serial, b.touches = r.Permille(700), r.Permille(300)
	}
	if r.Permille(600) {
		b.requeues, b.ignores, b.crashes = pick[int64](r, 0, 10, 10, 10), pick[int64](r, 0, 0, 3), pick[int64](r, 0, 0, 0, 10)
		b.requeueDelay, b.serial = pick(r, 0, drawDuration(r)), b.serial || b.crashes > 0
	}
	sometimes := func(chance int64) int64 {
		if !r.Permille(chance) {
			return 0
		}
		return r.Between(4, 20) * second
	}
	b.startsAfter, b.hangsEvery, b.deafEvery = sometimes(150), sometimes(200), sometimes(150)
	b.leavesEvery, b.adjustsEvery = sometimes(250), sometimes(150)/4
	b.extensions = t.drawExtensions()
	return b
}

// profileOf returns the profile for a kind of side topic. A preset concentrates on one feature.
func (t *topic) profileOf(kind string) profile {
	if scenarios.IsDrawnTopic(kind) {
		if t.level >= 2 && t.draws.Permille(800) {
			return t.drawThemedProfile()
		}
		return t.drawProfile()
	}
	r := t.draws
	steady := producer{interval: 600 * millisecond, keys: 2, patient: true, keyed: 1000, idempotent: 1000}
	failing := func(ready int64) behaviour {
		b := healthy(ready)
		b.requeues, b.ignores, b.requeueDelay = 30, min(1, ready-1), 100*millisecond
		return b
	}
	p := profile{partitions: int(r.Between(1, 4)), failures: []int{0}, operators: 1, pause: 8 * second, operations: []operation{{do: (*topic).addLateChannel}}}
	first := &channel{name: kind}
	switch kind {
	case scenarios.SidePoison, scenarios.SideRedrive:
		attempts, backoff, b := int(r.Between(2, 4)), r.Between(50, 400)*millisecond, failing(r.Between(1, 10))
		first.policy, first.consumers = t.retryPolicy(attempts, backoff, backoff*r.Between(1, 3)), []behaviour{b, b}
		p.failures = []int{0, 0, 1, attempts - 1, attempts, forever}
		if kind == scenarios.SideRedrive {
			p.pause, p.operations = 4*second, append(p.operations, operation{do: (*topic).redrive}, operation{do: (*topic).redrive})
		}
	case scenarios.SideMassRequeue:
		first.policy, first.consumers = t.retryPolicy(5, second, 2*second), []behaviour{failing(MostReady), failing(MostReady)}
		steady.interval, steady.burst, steady.bursts, p.failures = 16*second, 300, 1000, []int{1, 2}
	case scenarios.SideRebalance:
		b := failing(1 + 4*r.Below(2))
		b.leavesEvery = 25 * second
		first.policy, first.consumers = orderOnly(), []behaviour{b, b, b}
		p.partitions, steady.interval, steady.keys, p.failures = int(r.Between(2, 6)), 200*millisecond, 4, []int{0, 0, 0, 0, 1, 2}
	case scenarios.SideReplay:
		p.retention = retentionOf(queue.Retention{MaxAge: r.Between(3000, 6000) * millisecond, KeepUnfinished: true})
		first.consumers, steady.delayed = []behaviour{healthy(10), healthy(10)}, 200
		p.pause, p.operations = 2*second, append(p.operations, operation{do: (*topic).replayOnce}, operation{do: (*topic).cancelMessage}, operation{do: (*topic).deleteMessage})
	case scenarios.SideExpiry:
		b := healthy(1)
		b.leavesEvery = 25 * second
		p.retention = retentionOf(queue.Retention{TTL: r.Between(300, 1500) * millisecond})
		first.consumers, steady.delayed = []behaviour{b}, 200
		p.pause, p.operations = 2*second, append(p.operations, operation{do: (*topic).cancelMessage}, operation{do: (*topic).deleteMessage})
	}
	p.channels, p.producers = []*channel{first, {name: "plain", consumers: []behaviour{healthy(10)}}}, []producer{steady, steady}
	return p
}
