package generator

import (
	"encoding/json"
	"fmt"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

// batchJSON is the response to /publish or /channel/answer.
type batchJSON struct {
	Results []struct {
		receiptJSON
		Error struct{ Message string }
	}
}

// sendBatch sends a list of items, and passes on the result of each. It records nothing.
func (g *Generator) sendBatch(broker string, c *call, items []object, then func(item int, r queue.Result)) {
	c.Body, c.read = []byte(listOf(items)), nil
	g.exchange(broker, c.Request, func(response Response) {
		whole := g.resultOf(c, broker, 0, response)
		var batch batchJSON
		if whole.Outcome == queue.OK || whole.Code == string(nsq.CodeBatchIncomplete) {
			if json.Unmarshal(response.Body, &batch) != nil || len(batch.Results) != len(items) || batch.succeeded() != (whole.Outcome == queue.OK) {
				g.complain(broker, fmt.Sprintf("the response to %s with %d items has the status %d and the body %.200q", c.Target, len(items), response.Status, response.Body))
				whole.Outcome, batch.Results = queue.Unknown, nil
			}
		}
		for i := range items {
			if batch.Results == nil {
				then(i, whole)
			} else if r := batch.Results[i]; r.Error.Message != "" {
				then(i, queue.Result{Outcome: outcomeOf(r.Error.Message), Code: r.Error.Message})
			} else {
				then(i, queue.Result{Outcome: queue.OK, Pos: positionOf(r.ID), Partition: r.Partition + 1, Duplicate: r.Duplicate})
			}
		}
	})
}

func (b batchJSON) succeeded() bool {
	for _, r := range b.Results {
		if r.Error.Message != "" {
			return false
		}
	}
	return true
}

// batch holds the publishes that a producer sends with one /publish.
type batch struct {
	items   []object
	records []queue.Request
	then    []func(queue.Result)
}

// addToBatch adds a publish to the request that leaves at this instant, and reports whether it fits.
func (p *publisher) addToBatch(x *publish, then func(queue.Result)) bool {
	if x.record.Count != 1 || x.record.Channel != "" {
		return false
	}
	items := append(p.batch.items, p.batchItem(x))
	if len(listOf(items)) > p.MaxRequest {
		return false
	}
	if p.batch = (batch{items, append(p.batch.records, x.record), append(p.batch.then, then)}); len(items) == 1 {
		p.later(0, p.publishBatch)
	}
	return true
}

func (p *publisher) batchItem(x *publish) (item object) {
	item.add("body", string(x.messages[0].body()))
	if x.extension.Key != nil {
		item.add("key", string(x.extension.Key))
	}
	if x.extension.IdempotencyKey != "" {
		item.add("idempotency_key", x.extension.IdempotencyKey)
	}
	if x.record.Partition > 0 {
		item.add("partition", x.record.Partition-1)
	}
	if x.record.Delay > 0 {
		item.add("delay", formatDuration(x.record.Delay))
	}
	var headers object
	for _, h := range x.extension.Headers {
		if string(h.Name) == nsq.TTLHeader {
			item.add("ttl", string(h.Value))
		} else {
			headers.add(string(h.Name), string(h.Value))
		}
	}
	item.add("headers", headers)
	return item
}

// publishBatch records each message as a request of its own, because the batch is not atomic.
func (p *publisher) publishBatch() {
	b, broker, first := p.batch, p.anyBroker(), p.requests+1
	p.batch = batch{}
	for _, r := range b.records {
		p.begin(r, broker)
	}
	p.sendBatch(broker, newCall(post, "/publish", b.records[0]), b.items, func(i int, result queue.Result) {
		result.N = first + i
		p.end(result)
		b.then[i](result)
	})
}
