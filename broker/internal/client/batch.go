package client

import (
	"bytes"
	"fmt"
	"slices"

	"pestle/broker/nsq"
	"pestle/broker/step"
)

// batchReply collects the results of a request's items, and responds after the last.
type batchReply struct {
	request step.RequestID
	results []step.Reply
	left    int
}

func newBatchReply(r *step.Request, items int) *batchReply {
	return &batchReply{request: r.ID, results: make([]step.Reply, items), left: items}
}

func (b *batchReply) set(item int, result step.Reply, fx *step.Effects) {
	b.results[item] = result
	if b.left--; b.left == 0 {
		fx.Add(step.Effect{Kind: step.FxReply, Request: b.request, Reply: &step.Reply{Results: b.results}})
	}
}

// publishBatch starts the publishes of a step.ReqBatch in their order, unless one is invalid.
func (c *operations) publishBatch(now step.Time, r *step.Request, fx *step.Effects) {
	for i := range r.Batch {
		if code, text := c.checkRequest(&r.Batch[i]); code != "" {
			fx.Reply(r.ID, code, fmt.Sprintf("item %d: %s", i+1, text))
			return
		}
	}
	reply := newBatchReply(r, len(r.Batch))
	for i := range r.Batch {
		op := c.publishOf(&r.Batch[i])
		op.done = func(result step.Reply, fx *step.Effects) { reply.set(i, result, fx) }
		c.begin(now, op, fx)
	}
}

// publishOf returns the operation for a valid step.ReqPublish.
func (c *node) publishOf(r *step.Request) *operation {
	return &operation{
		kind: opPublish, topic: r.Topic, channel: r.Channel, bodies: r.Bodies, deferMS: r.DeferMS, extension: r.Extension, partition: r.Partition,
		traced: c.withTrace(r), http: true, request: r.ID,
	}
}

// withTrace returns the extension of a publish with the request's trace context added. A proxy may
// have set that context, so the result is nil if it would make the publish fail.
func (c *node) withTrace(r *step.Request) *nsq.Extension {
	if len(r.Trace) == 0 {
		return nil
	}
	var x nsq.Extension
	if r.Extension != nil {
		x = *r.Extension
	}
	own := x.Headers
	hasOwn := func(h nsq.Header) bool {
		return slices.ContainsFunc(own, func(other nsq.Header) bool { return bytes.EqualFold(other.Name, h.Name) })
	}
	x.Headers = slices.Concat(own, slices.DeleteFunc(slices.Clone(r.Trace), hasOwn))
	if code, _ := c.checkExtension(&step.Request{Bodies: r.Bodies, Extension: &x}); hasOwn(r.Trace[0]) || code != "" {
		return nil
	}
	return &x
}
