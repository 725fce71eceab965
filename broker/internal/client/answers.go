package client

import (
	"fmt"
	"maps"
	"slices"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A load balancer may send the answer to a pulled message to any node. That node forwards it to the
// node in the receipt, once. The client repeats an answer that gets no response.
//
//	cluster.Answers    sender's life · token · topic · channel · count · each: life · serial · position · action, 1 byte · delay in ms · reason
//	cluster.Answered   that life · that token · count · each: error code, empty for a success

// forwardTimeout is how long a node waits for the results of forwarded answers.
const forwardTimeout = 2000 * step.Millisecond

// forwarding is the part of a step.ReqAnswer that was sent to one other node.
type forwarding struct {
	core        *httpConsumers
	node, token uint64
	reply       *batchReply
	items       []int // positions in the request
	timer       step.Deadline
}

// forwardID identifies a forwarding in the whole cluster.
type forwardID struct{ node, life, token uint64 }

// recentForwards remembers the latest forwardings that have arrived. The answers in a duplicated
// frame would fail, and that result could overtake the true one.
type recentForwards struct {
	ids  [64]forwardID
	next int
}

// repeats reports whether a forwarding has arrived before, and otherwise remembers it.
func (r *recentForwards) repeats(id forwardID) bool {
	if slices.Contains(r.ids[:], id) {
		return true
	}
	r.ids[r.next], r.next = id, (r.next+1)%len(r.ids)
	return false
}

// answerAll handles a step.ReqAnswer.
func (c *httpConsumers) answerAll(now step.Time, r *step.Request, fx *step.Effects) {
	if c.Stopping > step.Draining {
		fx.Reply(r.ID, codeExiting, StopText)
		return
	}
	if !c.requireLevel(r, state.Level3, "consuming over HTTP", fx) {
		return
	}
	reply, remote, p := newBatchReply(r, len(r.Answers)), map[uint64][]int{}, c.pullers[pullerKey(r.Topic, r.Channel)]
	for i, a := range r.Answers {
		if node := a.Lease.Node; node == c.Config.Node || c.consensus.Retired(node) {
			c.startAnswer(now, p, a, func(code nsq.Code) { c.results = append(c.results, pendingResult{reply, i, code}) })
		} else {
			remote[node] = append(remote[node], i)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(remote)) {
		f := &forwarding{core: c, node: node, token: c.Token(), reply: reply, items: remote[node]}
		if c.Meta.Member(node) == nil { // this node may not have heard of it yet
			f.Expire(now, fx)
			continue
		}
		c.forwarded[f.token] = f
		c.Deadlines.After(&f.timer, now, forwardTimeout, f)
		c.peers.Send(node, cluster.Answers, f.encode(r))
	}
}

// pendingResult is the result of one answer in a step.ReqAnswer.
type pendingResult struct {
	reply *batchReply
	item  int
	code  nsq.Code
}

// startAnswer is applyAnswer, but also takes a finish after the end of its lease. Only the leader knows
// whether that still counts, so done may be called in a later step.
func (c *httpConsumers) startAnswer(now step.Time, p *puller, a step.LeaseAnswer, done func(nsq.Code)) {
	if code := c.applyAnswer(now, p, a); code == "" || a.Action != step.Finish || p == nil || a.Lease.Life != c.life {
		done(code)
		return
	}
	c.Deadlines.After(&p.idle, now, pullerIdle, p)
	c.relay.FinishLapsed(&p.sub, a.Lease.Position, a.Lease.Serial, done)
}

// applyAnswer applies an answer to a lease of p, which may be nil. It returns an error code or "".
func (c *httpConsumers) applyAnswer(now step.Time, p *puller, a step.LeaseAnswer) nsq.Code {
	c.Work++
	id := a.Lease.MessageID()
	if p == nil || a.Lease.Life != c.life || a.Lease.Serial == 0 || a.Lease.Serial != p.sub.Serial(id) {
		return nsq.CodeLeaseLost
	}
	c.Deadlines.After(&p.idle, now, pullerIdle, p)
	return c.relay.Answer(now, &p.sub, id, a.Answer)
}

func answerResult(code nsq.Code) step.Reply {
	return step.Reply{Code: string(code), Text: explainAnswer(code)}
}

func (f *forwarding) encode(r *step.Request) []byte {
	dst := codec.AppendUint(codec.AppendUint(nil, f.core.life), f.token)
	dst = codec.AppendUint(codec.AppendWord(codec.AppendWord(dst, r.Topic), r.Channel), uint64(len(f.items)))
	for _, i := range f.items {
		a := r.Answers[i]
		dst = codec.AppendUint(codec.AppendUint(codec.AppendUint(dst, a.Lease.Life), a.Lease.Serial), a.Lease.Position)
		dst = codec.AppendWord(codec.AppendInt(append(dst, byte(a.Action)), a.DelayMS), a.Reason)
	}
	return dst
}

// end sets the result of the k-th forwarded answer to result(k).
func (f *forwarding) end(result func(k int) step.Reply, fx *step.Effects) {
	f.core.Deadlines.Cancel(&f.timer)
	delete(f.core.forwarded, f.token)
	for k, i := range f.items {
		f.reply.set(i, result(k), fx)
	}
}

// Expire gives up waiting for the other node.
func (f *forwarding) Expire(_ step.Time, fx *step.Effects) {
	text := fmt.Sprintf("node %d, which delivered the message, has not responded; send the answer again, or let the message be redelivered", f.node)
	f.end(func(int) step.Reply { return step.Reply{Code: string(nsq.CodeNoAnswer), Text: text} }, fx)
}

// ReceiveAnswers handles a cluster.Answers or cluster.Answered item from another node.
func (c *Clients) ReceiveAnswers(now step.Time, from uint64, kind byte, body []byte, fx *step.Effects) error {
	d := &codec.Decoder{In: body}
	life, token := d.Uint(), d.Uint()
	if kind == cluster.Answers {
		if c.web.recent.repeats(forwardID{from, life, token}) {
			return nil
		}
		return c.web.applyForwarded(now, from, codec.AppendUint(codec.AppendUint(nil, life), token), d)
	}
	codes := make([]nsq.Code, itemCount(d))
	for k := range codes {
		codes[k] = nsq.Code(d.Word())
	}
	if f := c.web.forwarded[token]; d.End() == nil && f != nil && life == c.web.life && from == f.node && len(codes) == len(f.items) {
		f.end(func(k int) step.Reply { return answerResult(codes[k]) }, fx)
	}
	return d.End()
}

// applyForwarded applies the answers in d, and sends their results after the given start of the
// response.
func (c *httpConsumers) applyForwarded(now step.Time, from uint64, response []byte, d *codec.Decoder) error {
	p := c.pullers[pullerKey(d.Word(), d.Word())]
	list := make([]step.LeaseAnswer, itemCount(d))
	for k := range list {
		list[k].Lease = step.LeaseID{Life: d.Uint(), Serial: d.Uint(), Position: d.Uint()}
		list[k].Answer = step.Answer{Action: step.Action(d.Byte()), DelayMS: d.Int(), Reason: d.Text(nsq.MaxReason)}
		if list[k].Action > step.Extend {
			d.Fail(fmt.Errorf("unknown action %d in a forwarded answer", list[k].Action))
		}
	}
	if err := d.End(); err != nil || c.Stopping > step.Draining {
		return err
	}
	response = codec.AppendUint(response, uint64(len(list)))
	codes, missing := make([]nsq.Code, len(list)), len(list)
	for k, a := range list {
		c.startAnswer(now, p, a, func(code nsq.Code) {
			if codes[k], missing = code, missing-1; missing > 0 {
				return
			}
			for _, code := range codes {
				response = codec.AppendWord(response, string(code))
			}
			c.peers.Send(from, cluster.Answered, response)
		})
	}
	return nil
}

func itemCount(d *codec.Decoder) int {
	n := d.Count(1)
	if n > step.MaxItems {
		d.Fail(fmt.Errorf("%d answers are more than the maximum of %d", n, step.MaxItems))
		return 0
	}
	return n
}
