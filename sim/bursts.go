package sim

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/history/random"
	"pestle/sim/internal/network"
)

// A burst is many requests of one kind at the same instant, on a topic of its own. Bursts
// exist so that the invariant bounded-work sees steps whose cost depends on a large number.
// They expect nothing of the responses.

const (
	burstClient = "burst" // client ID, and prefix of the topic names
	burstPoll   = 50 * millisecond
	burstReady  = 20 // RDY count of a burst's consumer, if the broker allows it
	// longOutage exceeds the time after which a broker gives up a publish.
	longOutage = 5200 * millisecond
)

// bursts is the process that sends the bursts. Faults never target it, and it has no history.
type bursts struct {
	*process
	size    int64 // number of subscriptions in a burst; the other kinds are multiples of it
	draws   *random.Stream
	active  bool  // the run is in its chaos phase
	next    int64 // time of the next poll
	planned []plannedBurst
	open    []*burst
	begun   int // number of bursts so far
	outage  int // Ref of the latest long fault that got a burst
}

type plannedBurst struct {
	at    int64
	begin func(*burst)
}

// burst is one burst in progress.
type burst struct {
	topic   string
	until   int64 // time at which the connections are closed and the topic is deleted
	conns   []*burstConn
	later   []laterRequest
	dialing int // connections that are not established yet; nothing is sent until it is 0
}

// laterRequest is a request that needs the state that its burst builds up.
type laterRequest struct {
	at int64
	step.Request
}

type burstConn struct {
	id       network.ConnID
	client   *nsq.Client
	closed   bool
	dialed   bool
	onNotice func(nsq.Notice) // may be nil
}

func isBurstTopic(topic string) bool { return strings.HasPrefix(topic, burstClient+".") }

// enterBurstPhase plans one burst of each kind when chaos begins, if the plan has bursts. It
// ends all bursts whenever the faults stop.
func (w *world) enterBurstPhase(now int64, phase string) {
	if size := w.plan.Workload.Bursts; size > 0 && phase == history.PhaseChaos {
		w.watch.bursts = &bursts{process: w.add("bursts", "", 0), size: size, draws: random.New(w.plan.Seed, "bursts")}
		w.watch.bursts.node = w.watch.bursts
	}
	s := w.watch.bursts
	if s == nil {
		return
	}
	if phase == history.PhaseChaos {
		for _, begin := range []func(*burst){s.subscribe, s.requeue, s.publishAfterLarge, s.seekOverDelayed} {
			s.planned = append(s.planned, plannedBurst{now + s.draws.Below(s.plan.Phases.Chaos/2+1), begin})
		}
		s.start(now)
	}
	if s.active = phase == history.PhaseChaos || phase == history.PhaseQuietEnd; !s.active {
		s.endBursts(now, never)
	}
	s.next = now + burstPoll
	s.resetTimer(now)
}

// occupyBrokers reports whether any broker still has a topic or a connection of a burst. s may
// be nil.
func (s *bursts) occupyBrokers() bool {
	if s == nil {
		return false
	}
	for _, b := range s.serving() {
		//det:orderfree any match gives the same result
		for _, l := range b.conns {
			if l.peer == s.host {
				return true
			}
		}
		ofBurst := func(t *state.Topic) bool { return t != nil && isBurstTopic(t.Name) }
		if m := b.core.Meta; ofBurst(m.Changed.Topic) || slices.ContainsFunc(m.Topics, ofBurst) || isBurstTopic(b.core.Stray()) {
			return true
		}
	}
	return false
}

// deleteOldTopics deletes the topics of finished bursts that a broker still has, because the
// first request was lost or a late publish created the topic again. s may be nil.
func (s *bursts) deleteOldTopics(now int64, b *broker) {
	if s == nil {
		return
	}
	for _, t := range b.core.Meta.Topics {
		if isBurstTopic(t.Name) && !slices.ContainsFunc(s.open, func(x *burst) bool { return x.topic == t.Name }) {
			s.sendRequest(now, b.process, step.Request{Kind: step.ReqDelete, Topic: t.Name})
		}
	}
}

func (s *bursts) boot(int64)         {}
func (s *bursts) terminate(int64)    {}
func (s *bursts) gone(int64, bool)   {}
func (s *bursts) due() (int64, bool) { return s.next, s.active }

func (s *bursts) handle(now int64, in *input) {
	if in.event.Kind == evNotice {
		s.handleNotice(now, &in.notice)
		return
	}
	s.next = now + burstPoll
	if !s.active || len(s.serving()) == 0 {
		return
	}
	s.endBursts(now, now)
	s.sendLaterRequests(now)
	s.planned = slices.DeleteFunc(s.planned, func(p plannedBurst) bool {
		if p.at <= now {
			s.begin(now, p.begin)
		}
		return p.at <= now
	})
	if i := slices.IndexFunc(s.world.active, func(f faults.Fault) bool { return f.For >= longOutage && f.Ref > s.outage }); i >= 0 {
		s.outage = s.world.active[i].Ref
		s.begin(now, s.publishIntoOutage)
	}
}

func (s *bursts) sendLaterRequests(now int64) {
	for _, x := range s.open {
		if len(x.later) > 0 && x.later[0].at <= now {
			s.sendRequest(now, s.anyBroker().process, x.later[0].Request)
			x.later = x.later[1:]
		}
	}
}

func (s *bursts) serving() []*broker {
	return slices.DeleteFunc(slices.Clone(s.brokers), func(b *broker) bool { return !b.ready })
}

func (s *bursts) anyBroker() *broker {
	list := s.serving()
	return list[s.draws.Below(int64(len(list)))]
}

func (s *bursts) begin(now int64, fill func(*burst)) {
	s.begun++
	x := &burst{topic: burstClient + "." + strconv.Itoa(s.begun), until: now}
	s.open = append(s.open, x)
	fill(x)
}

// endBursts ends the bursts whose time is over at the given time.
func (s *bursts) endBursts(now, at int64) {
	s.open = slices.DeleteFunc(s.open, func(x *burst) bool {
		if x.until > at {
			return false
		}
		for _, c := range x.conns {
			if !c.closed {
				s.net.Close(now, c.id, network.Dialer)
			}
		}
		if len(s.serving()) > 0 {
			s.sendRequest(now, s.anyBroker().process, step.Request{Kind: step.ReqDelete, Topic: x.topic})
		}
		return true
	})
}

func (s *bursts) dial(x *burst, b *broker) *burstConn {
	c := &burstConn{id: s.net.Dial(s.now(), s.host, b.host), client: nsq.NewClient(nsq.ClientConfig{ClientID: burstClient, HeartbeatMS: 60_000})}
	x.conns, x.dialing = append(x.conns, c), x.dialing+1
	return c
}

func (s *bursts) handleNotice(now int64, n *network.Notice) {
	if n.Kind == network.Data {
		s.net.Consumed(now, n.Conn, network.Dialer, len(n.Data))
	}
	for _, x := range s.open {
		i := slices.IndexFunc(x.conns, func(c *burstConn) bool { return c.id == n.Conn && !c.closed })
		if i < 0 {
			continue
		}
		c, toFlush := x.conns[i], x.conns[i:i+1]
		if !c.dialed {
			c.dialed, x.dialing, toFlush = true, x.dialing-1, x.conns
		}
		switch n.Kind {
		case network.Data:
			c.client.Feed(n.Data)
			for notice, more := c.client.Next(); more; notice, more = c.client.Next() {
				if c.onNotice != nil {
					c.onNotice(notice)
				}
			}
		case network.Closed, network.Refused:
			c.closed = true
			s.net.Close(now, c.id, network.Dialer)
		}
		for _, c := range toFlush {
			if x.dialing == 0 && !c.closed {
				s.net.Send(now, c.id, network.Dialer, c.client.TakeOutput())
			}
		}
	}
}

// subscribe subscribes many consumers at once, each to a channel of its own.
func (s *bursts) subscribe(x *burst) {
	x.until += s.draws.Between(200, 800) * millisecond
	b, suffix := s.anyBroker(), []string{"", "#ephemeral"}[s.draws.Below(2)]
	for i := range s.size {
		s.dial(x, b).client.Subscribe(x.topic, "c"+strconv.FormatInt(i, 10)+suffix)
	}
}

// requeue publishes a backlog and requeues all of it. The messages then wait, so that a new
// leader has to schedule them all.
func (s *bursts) requeue(x *burst) {
	x.until += s.draws.Between(3, 8) * second
	const batch = 50
	producer := s.dial(x, s.anyBroker())
	for range 8 * s.size / batch {
		producer.client.MultiPublish(x.topic, slices.Repeat([][]byte{[]byte("requeue")}, batch))
	}
	for _, b := range s.serving() {
		c := s.dial(x, b)
		c.client.Subscribe(x.topic, "c")
		c.client.Ready(min(burstReady, b.config().Limits.MaxReady))
		c.onNotice = func(n nsq.Notice) {
			if n.Kind == nsq.NoticeDelivered {
				c.client.Requeue(n.ID, 60_000)
			}
		}
	}
}

// publishAfterLarge publishes one large message, and then many small ones that cannot share
// an entry because their delays differ.
func (s *bursts) publishAfterLarge(x *burst) {
	x.until += s.draws.Between(200, 800) * millisecond
	b := s.anyBroker()
	c := s.dial(x, b)
	c.client.Publish(x.topic, bytes.Repeat([]byte("x"), int(min(24<<10, b.config().Limits.MaxMessageSize))))
	c.onNotice = func(n nsq.Notice) {
		for i := int64(0); n.Kind == nsq.NoticePublished && n.Ticket == 1 && i < s.size; i++ {
			c.client.DeferredPublish(x.topic, 1+i, []byte("small"))
		}
	}
}

// seekOverDelayed leaves many delayed messages between finished ones, so that the channel's sets of
// offsets have a range for each. It then starts a second channel at the earliest message, and moves both.
func (s *bursts) seekOverDelayed(x *burst) {
	const pause = 400 * millisecond
	b := s.anyBroker()
	producer, consumer := s.dial(x, b), s.dial(x, b)
	for range 4 * s.size {
		producer.client.Publish(x.topic, []byte("now"))
		producer.client.DeferredPublish(x.topic, 60_000, []byte("later"))
	}
	consumer.client.Subscribe(x.topic, "c")
	consumer.client.Ready(min(burstReady, b.config().Limits.MaxReady))
	consumer.onNotice = func(n nsq.Notice) {
		if n.Kind == nsq.NoticeDelivered {
			consumer.client.Finish(n.ID)
		}
	}
	seek := func(channel string, to step.HistoryRequest) {
		x.until += pause
		x.later = append(x.later, laterRequest{x.until, step.Request{Kind: step.ReqSeek, Topic: x.topic, Channel: channel, History: to}})
	}
	x.until += 2 * pause
	seek("c", step.HistoryRequest{Position: step.Position{Kind: step.AtEarliest}})
	seek("d", step.HistoryRequest{Position: step.Position{Kind: step.AtEarliest}, Create: true})
	seek("d", step.HistoryRequest{Position: step.Position{Kind: step.AtAge, Value: uint64(pause)}})
	x.until += pause
}

// publishIntoOutage sends many pipelined publishes to every broker as a long fault begins.
// On a broker that the fault cuts off, they time out together.
func (s *bursts) publishIntoOutage(x *burst) {
	x.until += longOutage
	for _, b := range s.serving() {
		c := s.dial(x, b)
		for range 2 * s.size {
			c.client.Publish(x.topic, []byte("pipelined"))
		}
	}
}
