package scene

import (
	"cmp"
	"strconv"

	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/history/queue"
)

const producerName = "producers"

// producer makes one publish over its own connection.
type producer struct {
	home       int   // the node to try first
	count      int   // messages in the batch; 0 means 1
	padding    int   // extra bytes in each body
	delay      int64 // of a deferred publish
	idempotent bool  // the publish has an idempotency key, and is repeated until it succeeds

	world   *World
	first   int // number of the first message
	node    *node
	request int // number of the unanswered request, or 0
	sendAt  int64
	done    bool
}

func (w *World) publish(p producer) {
	p.world, p.first, p.count = w, len(w.bodies)+1, max(1, p.count)
	for range p.count {
		w.addMessage(p.padding)
	}
	w.producers = append(w.producers, &p)
	p.send()
}

// send sends the publish if it is due and a node serves, and reports whether it did.
func (p *producer) send() bool {
	w := p.world
	if p.done || p.request != 0 || w.now < p.sendAt {
		return false
	}
	if p.node = w.servingFrom(p.home); p.node == nil {
		return false
	}
	var bodies [][]byte
	for _, body := range w.bodies[p.first-1:][:p.count] {
		bodies = append(bodies, []byte(body))
	}
	c := w.dial(p.node, &attempt{producer: p}, nsq.ClientConfig{ClientID: producerName, Capabilities: nsq.CapReceipts, HeartbeatMS: -1})
	r := queue.Request{Op: queue.Publish, Topic: topic, First: p.first, Count: p.count, Size: len(bodies[0]), Delay: p.delay, TCP: c.source.from}
	switch {
	case p.idempotent:
		r.IdempotencyKey = queue.KeyOf(p.label())
		c.PublishExtended(topic, &nsq.Extension{IdempotencyKey: p.label()}, bodies[0])
	case p.delay > 0:
		c.DeferredPublish(topic, p.delay/millisecond, bodies[0])
	case p.count > 1:
		c.MultiPublish(topic, bodies)
	default:
		c.Publish(topic, bodies[0])
	}
	w.watch.Sends(p.label(), journal.Sum(bodies[0]))
	p.request = w.recordRequest(p.node, r)
	w.note(Step{Kind: StepRequest, At: producerName}, "a producer sends %s to %s", p.label(), p.node.name)
	c.flush()
	return true
}

func (p *producer) label() string {
	if p.count > 1 {
		return "the batch of messages " + strconv.Itoa(p.first) + " to " + strconv.Itoa(p.first+p.count-1)
	}
	return "message " + strconv.Itoa(p.first)
}

// attempt is one try of a producer.
type attempt struct {
	*producer
	answered bool
}

func (a *attempt) handle(n *nsq.Notice) {
	switch n.Kind {
	case nsq.NoticePublished:
		position, _ := n.Receipt.ID.Position()
		a.end(queue.Result{Outcome: queue.OK, Pos: position, Partition: n.Receipt.Partition + 1, Duplicate: n.Receipt.Duplicate})
		a.world.report(a.world.watch.Acked(a.label()))
	case nsq.NoticeUnpublished, nsq.NoticeRefused:
		a.end(failureOf(cmp.Or(n.Failure().Cause, n.Code)))
	}
}

func (a *attempt) disconnected() { a.end(queue.Result{Outcome: queue.Unknown}) }

func (a *attempt) end(r queue.Result) {
	if a.answered {
		return
	}
	r.N = a.request
	a.world.record(&r)
	a.world.traceResult(a.node, producerName, a.label(), r)
	a.answered, a.request, a.done = true, 0, r.Outcome == queue.OK || !a.idempotent
	a.home, a.sendAt = a.node.id+1, a.world.now+retryAfter
}
