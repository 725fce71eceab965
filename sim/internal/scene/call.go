package scene

import (
	"strconv"

	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history/queue"
)

const operatorName = "operator"

// call is an HTTP request, in the form in which the server passes it to the core. A call in the
// script is repeated at the next node until it succeeds. Any other call must succeed at once.
type call struct {
	home    int // the node to try first
	label   string
	request step.Request
	record  queue.Request // without an Op for a request that the model does not know

	world  *World
	node   *node // the node that owes a reply, or nil
	sendAt int64
	done   bool
}

func (w *World) call(c call) {
	c.world, c.request.ID = w, step.RequestID(len(w.calls)+1)
	c.request.Topic, c.request.Channel = c.record.Topic, c.record.Channel
	w.calls = append(w.calls, &c)
	c.retry()
}

func (w *World) publishOverHTTP(n *node) {
	number := w.addMessage(0)
	body := []byte(w.bodies[number-1])
	w.call(call{
		home: n.id, label: "message " + strconv.Itoa(number),
		request: step.Request{Kind: step.ReqPublish, Bodies: [][]byte{body}},
		record:  queue.Request{Op: queue.Publish, Topic: topic, First: number, Count: 1, Size: len(body)},
	})
}

// retry sends the request if it is due and a node serves, and reports whether it did.
func (c *call) retry() bool {
	w := c.world
	if c.done || c.node != nil || w.now < c.sendAt {
		return false
	}
	if c.node = w.servingFrom(c.home); c.node == nil {
		return false
	}
	if c.record.Op != "" {
		c.record.N = w.recordRequest(c.node, c.record)
	}
	w.note(Step{Kind: StepRequest, At: operatorName}, "the operator sends %s to %s", c.label, c.node.name)
	w.push(event{source: source{fromCall, int(c.request.ID), c.node.id}})
	return true
}

func (c *call) arrive() {
	c.node.inputs = c.node.inputs.add(int64(c.request.ID))
	c.node.step(step.Event{Kind: step.EvRequest, Request: new(c.request)})
}

func (c *call) receive(reply *step.Reply) {
	w, r := c.world, queue.Result{Outcome: queue.OK}
	if c.node == nil {
		w.fail(keepsProtocol, "%s gets a second response", c.label)
		return
	}
	if reply.Code != "" {
		r = failureOf(nsq.Code(reply.Code))
	} else if c.record.Op == queue.Publish {
		r.Pos, r.Partition = reply.Stored.First, reply.Stored.Partition+1
	}
	if r.N = c.record.N; r.N != 0 {
		w.record(&r)
	} else { // the state's key must cover the result all the same
		w.historySum = hashBytes(w.historySum, reply.Code).add(w.now)
	}
	w.traceResult(c.node, operatorName, c.label, r)
	if c.done = reply.Code == ""; !c.done && (w.began == 0 || w.ending) {
		w.fail(servesAgain, "%s answers %s with %s, although the cluster is healthy: %s", c.node.name, c.label, reply.Code, reply.Text)
	}
	c.home, c.node, c.sendAt = c.node.id+1, nil, w.now+retryAfter
}
