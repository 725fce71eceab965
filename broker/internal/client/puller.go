package client

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/delivery"
	"pestle/broker/internal/relay"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A node serves all HTTP pulls of a channel from one subscription. A subscription for each request
// would cost records for every partition, and would not know whose turn it is among them.

const (
	// maxPulledBytes is the size of its messages at which a pull ends.
	maxPulledBytes = 1 << 20
	// pullerIdle is how long a subscription without messages in flight outlives its last request.
	// It is longer than a pull can wait.
	pullerIdle = 30_000 * step.Millisecond
)

// httpConsumers serves the clients that pull and answer over HTTP.
type httpConsumers struct {
	node
	ops       *operations
	finishing *bool  // Clients.Finishing
	life      uint64 // see step.LeaseID

	pullers   map[string]*puller     // by pullerKey
	pulls     map[uint64]*httpPull   // by step.Pull.Key
	ended     []*httpPull            // pulls whose response is due at the end of the step
	forwarded map[uint64]*forwarding // by token
	results   []pendingResult        // results of answers that are due at the end of the step
	recent    recentForwards
}

func newHTTPConsumers(n node, ops *operations, finishing *bool) *httpConsumers {
	digest := sha256.Sum256(binary.LittleEndian.AppendUint64(nil, n.Config.Salt)) // clients must not learn the salt
	return &httpConsumers{
		node: n, ops: ops, finishing: finishing, life: binary.LittleEndian.Uint64(digest[:]),
		pullers: map[string]*puller{}, pulls: map[uint64]*httpPull{}, forwarded: map[uint64]*forwarding{},
	}
}

func pullerKey(topic, channel string) string { return topic + "/" + channel }

// puller is the subscription that serves a channel's HTTP pulls.
type puller struct {
	core      *httpConsumers
	key       string
	own       delivery.Consumer
	sub       relay.Subscription
	arrived   []step.PulledMessage // messages of the pull that is being served
	handedOut []handedOut
	idle      step.Deadline
}

// httpPull is a step.ReqPull that has no response yet.
type httpPull struct {
	relay.Pull
	request   *step.Request
	messages  []step.PulledMessage
	cancelled bool
	cutOff    bool // it has ended without messages on a node that lacks a majority
}

// startPull handles a step.ReqPull.
func (c *httpConsumers) startPull(now step.Time, r *step.Request, fx *step.Effects) {
	x := &httpPull{request: r, Pull: relay.Pull{Count: r.Pull.Count, Bytes: maxPulledBytes, Wait: r.Pull.Wait, Lease: r.Pull.Lease, From: r.Pull.From}}
	c.pulls[r.Pull.Key] = x
	op := &operation{kind: opSubscribe, topic: r.Topic, channel: r.Channel, http: true}
	op.done = func(reply step.Reply, fx *step.Effects) { c.respond(x, reply, fx) }
	op.attach = func(t *state.Topic, ch *delivery.Channel, fx *step.Effects) { c.attachPull(x, op, t, ch, fx) }
	c.whenLevelKnown(now, state.Level3, func(now step.Time, fx *step.Effects) {
		if advice := c.levelAdvice(state.Level3, "consuming over HTTP"); advice != "" {
			op.respond(CodeLevelTooLow, advice, fx)
			return
		}
		c.ops.begin(now, op, fx)
	}, fx)
}

func (c *httpConsumers) respond(x *httpPull, reply step.Reply, fx *step.Effects) {
	delete(c.pulls, x.request.Pull.Key)
	fx.Add(step.Effect{Kind: step.FxReply, Request: x.request.ID, Reply: &reply})
}

// attachPull continues a pull once its channel is open. That is ch on the topic's first partition.
func (c *httpConsumers) attachPull(x *httpPull, op *operation, t *state.Topic, ch *delivery.Channel, fx *step.Effects) {
	c.ops.finish(op)
	key := pullerKey(op.topic, op.channel)
	if old := c.pullers[key]; old != nil && old.own.Channel != ch { // the channel was deleted and created again
		old.HangUp(fx)
	}
	switch {
	case x.cancelled:
		op.respond("", "", fx)
	case *c.finishing:
		op.respond(codeExiting, StopText, fx)
	case ch.Policy.Ordered:
		op.respond(string(nsq.CodeChannelOrdered), orderedText, fx)
	case c.pullers[key] != nil:
		c.pullers[key].serve(x)
	case c.ops.admitSubscriber(op, ch, fx):
		p := &puller{core: c, key: key}
		id := delivery.FirstPoolConn + c.Token()
		p.own = delivery.Consumer{Client: p, Member: delivery.Member{Node: c.Config.Node, Conn: id}, Name: (c.life+id)<<1 | 1}
		c.pullers[key] = p
		c.relay.Subscribe(&p.sub, p, &p.own, t, ch)
		p.serve(x)
	}
}

func (p *puller) serve(x *httpPull) {
	c := p.core
	x.Ended = func(messages int64) {
		if messages > 0 {
			x.messages, p.arrived = p.arrived, nil
			p.noteHandedOut(x)
		}
		x.cutOff = messages == 0 && c.relay.CutOff(&p.sub)
		c.ended = append(c.ended, x)
	}
	c.Deadlines.After(&p.idle, c.Now, pullerIdle, p)
	c.relay.StartPull(c.Now, &p.sub, &x.Pull)
}

// flushPulls responds to the pulls and answers that have ended in this step.
func (c *httpConsumers) flushPulls(fx *step.Effects) {
	for _, x := range c.ended {
		reply := step.Reply{Pulled: x.messages}
		if x.cutOff {
			reply.Code, reply.Text = consensus.CodeReadOnly, cutOffText
		}
		c.respond(x, reply, fx)
	}
	for _, x := range c.results {
		x.reply.set(x.item, answerResult(x.code), fx)
	}
	c.ended, c.results = nil, nil
}

// stopPulls ends all pulls, and returns the subscriptions that hold messages.
func (c *httpConsumers) stopPulls() (holders []holder) {
	c.Work.Add(len(c.pullers))
	for _, key := range slices.Sorted(maps.Keys(c.pullers)) {
		p := c.pullers[key]
		if c.relay.StartClose(&p.sub); p.held() > 0 {
			holders = append(holders, p)
		}
	}
	return holders
}

// hangUpAll responds to all requests, and ends all subscriptions.
func (c *httpConsumers) hangUpAll(now step.Time, fx *step.Effects) {
	for _, key := range slices.Sorted(maps.Keys(c.pullers)) {
		c.pullers[key].HangUp(fx)
	}
	for _, token := range slices.Sorted(maps.Keys(c.forwarded)) {
		c.forwarded[token].Expire(now, fx)
	}
	c.flushPulls(fx)
}

func (p *puller) held() int64 { return p.sub.Relayed() }

// Expire ends the idle subscription, unless a worker may still finish a message. An ephemeral channel
// does not wait for late finishes.
func (p *puller) Expire(now step.Time, fx *step.Effects) {
	if p.held() > 0 || !state.IsEphemeral(p.own.Channel.State.Name) && p.core.relay.ExpectsLateFinish(now, &p.sub) {
		p.core.Deadlines.After(&p.idle, now, pullerIdle, p)
		return
	}
	ch := p.own.Channel
	p.HangUp(fx)
	p.core.delivery.LeaveEmpty(ch)
}

// HangUp ends the subscription. Its pulls get no messages, and its receipts become stale.
func (p *puller) HangUp(fx *step.Effects) {
	p.arrived = nil
	p.core.Deadlines.Cancel(&p.idle)
	p.core.relay.Leave(&p.sub, fx)
	delete(p.core.pullers, p.key)
}

// Message keeps a message for the response to the pull that is being served.
func (p *puller) Message(log int64, attempts uint16, id nsq.MessageID, stored []byte, sum uint32) {
	position, _ := id.Position()
	p.arrived = append(p.arrived, step.PulledMessage{
		Lease:    step.LeaseID{Node: p.own.Node, Life: p.core.life, Serial: p.sub.Serial(id), Position: position},
		Attempts: attempts, LogTime: log, Stored: bytes.Clone(stored), Sum: sum, Origin: p.core.relay.OriginOf(&p.sub, id),
	})
}

// Open reports whether the node still delivers messages.
func (p *puller) Open() bool { return !*p.core.finishing }

// Takes ignores the queued bytes, because each pull limits its own.
func (p *puller) Takes(int64) bool { return p.Open() }

// ExtraWindow returns 0, because a pull has no window.
func (p *puller) ExtraWindow() int64 { return 0 }

// Timeout returns the default lease, in ns.
func (p *puller) Timeout() int64 { return step.Nanos(p.core.Config.Limits.MsgTimeoutMS) }

// FinishFailed is never called, because Relay.FinishLapsed reports its own result.
func (p *puller) FinishFailed(nsq.MessageID) {}

// Stats returns nothing, because the statistics list the Workers instead.
func (p *puller) Stats() step.ClientStats { return step.ClientStats{} }

// Workers describes each worker as a client.
func (p *puller) Workers() []step.ClientStats {
	list := p.core.relay.Workers(&p.sub)
	for i := range list {
		list[i].ClientID, list[i].State, list[i].Conn = "http", int(nsq.StateSubscribed), step.ConnID(p.own.Conn)
	}
	return list
}
