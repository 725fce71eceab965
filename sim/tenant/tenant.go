package tenant

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history/random"
)

// What a tenant asks of a broker at most.
const (
	MostMessages = 48  // that it publishes to one topic
	LargestBody  = 300 // bytes
	MostReady    = 1   // its RDY: every broker allows that
)

const (
	mostLinks   = 3
	heartbeatMS = 60_000 // longer than any fault: no connection ends for its silence
	leaseMS     = 1000
	longestMS   = 2000 // of deferrals and requeues

	durable   = "ch"
	ephemeral = "ch#ephemeral"
)

// Conn names a connection; it is never 0.
type Conn uint64

// World is where a tenant lives. Nothing in it answers at once.
type World interface {
	Brokers() []string // that serve now
	Dial(broker string) Conn
	Send(c Conn, data []byte)
	Close(c Conn)
	Call(broker string, r step.Request) // its answer is not waited for
}

// habit is what a tenant may do with a topic, and so what it knows of it.
type habit uint8

const (
	keeping   habit = iota // throws nothing away: knows what is stored
	passing                // has an ephemeral channel and deletes nothing: knows who is subscribed
	restless               // does everything, and knows neither
	allHabits = 3
)

// Tenant is one user.
type Tenant struct {
	name  string
	draws *random.Stream
	world World

	topics int // that it has had
	topic  string
	habit  habit
	deeds  int64    // until it goes on to the next topic
	sent   []string // bodies, in order
	owed   []string // of them, acknowledged and not finished
	done   []string // finished: an ack may be read later
	links  []*link
	joined []join
}

// link is one connection.
type link struct {
	conn      Conn
	broker    string
	client    *nsq.Client
	connected bool
	published [][]string // bodies by ticket, from 1
	asked     bool       // SUB was sent …
	listens   bool       // … and answered
	uncaused  bool       // the broker has ended it, and had no cause
}

// join is a broker that was asked for the ephemeral channel.
type join struct {
	broker string
	doubt  bool // it may wait for a client to come back
}

// New returns a tenant whose topics begin with its name and a dot.
func New(name string, draws *random.Stream, w World) *Tenant {
	t := &Tenant{name: name, draws: draws, world: w}
	t.begin()
	return t
}

// Topic is the one that it has now.
func (t *Tenant) Topic() string { return t.topic }

// Had reports that a topic is, or was, this tenant's.
func (t *Tenant) Had(topic string) bool { return strings.HasPrefix(topic, t.name+".") }

func (t *Tenant) begin() {
	t.topics++
	t.topic, t.habit = t.name+"."+strconv.Itoa(t.topics), habit(t.draws.Below(allHabits))
	t.deeds = 4 << t.draws.Below(6)
	t.sent, t.owed, t.done, t.joined = nil, nil, nil, nil
}

// Pause draws the time until the next deed, in ns: from 50 µs to 400 ms, each doubling as
// likely as the next, so that deeds come in bursts.
func (t *Tenant) Pause() int64 {
	least := int64(50_000) << t.draws.Below(13)
	return t.draws.Between(least, 2*least)
}

// Act does one thing. After the last one for a topic it deletes that.
func (t *Tenant) Act() {
	brokers := t.world.Brokers()
	if len(brokers) == 0 {
		return
	}
	broker := pick(t.draws, brokers)
	if t.deeds--; t.deeds < 0 {
		t.Rest()
		t.world.Call(broker, step.Request{Kind: step.ReqDelete, Topic: t.topic})
		t.begin()
		return
	}
	switch n := t.draws.Below(10); {
	case n < 3:
		t.publish(t.link(broker))
	case n < 5:
		t.subscribe(t.link(broker))
	case n < 7 && len(t.links) > 0:
		l := pick(t.draws, t.links)
		if t.leave(l); n == 6 { // and comes back at once
			t.subscribe(t.dial(l.broker))
		}
	default:
		t.manage(broker)
	}
}

// Rest ends its connections.
func (t *Tenant) Rest() {
	for len(t.links) > 0 {
		t.leave(t.links[0])
	}
}

// Sees deletes a topic that it had, and that a broker still shows: the first call may have been
// lost, or a late publish has made it anew.
func (t *Tenant) Sees(broker, topic string) {
	if t.Had(topic) && topic != t.topic {
		t.world.Call(broker, step.Request{Kind: step.ReqDelete, Topic: topic})
	}
}

func pick[T any](draws *random.Stream, list []T) T { return list[draws.Below(int64(len(list)))] }

// link returns one that it has, mostly, or a new one to the broker.
func (t *Tenant) link(broker string) *link {
	if len(t.links) == mostLinks || len(t.links) > 0 && t.draws.Permille(700) {
		return pick(t.draws, t.links)
	}
	return t.dial(broker)
}

func (t *Tenant) dial(broker string) *link {
	l := &link{
		conn: t.world.Dial(broker), broker: broker,
		client: nsq.NewClient(nsq.ClientConfig{ClientID: t.name, HeartbeatMS: heartbeatMS, MsgTimeoutMS: leaseMS}),
	}
	t.links = append(t.links, l)
	return l
}

func (t *Tenant) flush(l *link) {
	if l.connected {
		t.world.Send(l.conn, l.client.TakeOutput())
	}
}

func (t *Tenant) publish(l *link) {
	first := len(t.sent)
	var bodies [][]byte
	for range min(t.draws.Between(1, 4), int64(MostMessages-first)) {
		body := fmt.Sprintf("%s/%d ", t.topic, len(t.sent))
		body += strings.Repeat("x", int(t.draws.Below(int64(LargestBody-len(body)))))
		t.sent, bodies = append(t.sent, body), append(bodies, []byte(body))
	}
	switch {
	case len(bodies) == 0:
		return
	case len(bodies) > 2:
		l.client.MultiPublish(t.topic, bodies)
		l.published = append(l.published, t.sent[first:])
	default:
		for i, body := range bodies {
			if t.draws.Permille(200) {
				l.client.DeferredPublish(t.topic, t.draws.Below(longestMS), body)
			} else {
				l.client.Publish(t.topic, body)
			}
			l.published = append(l.published, t.sent[first+i:first+i+1])
		}
	}
	t.flush(l)
}

// channel draws one that fits its habit.
func (t *Tenant) channel() string {
	if t.habit == passing || t.habit == restless && t.draws.Permille(300) {
		return ephemeral
	}
	return durable
}

// subscribe asks for messages, or for another number of them.
func (t *Tenant) subscribe(l *link) {
	if !l.asked {
		l.asked = true
		l.client.Subscribe(t.topic, t.channel())
		t.join(l.broker)
	}
	l.client.Ready(t.draws.Below(MostReady + 1))
	t.flush(l)
}

func (t *Tenant) manage(broker string) {
	kinds := []step.RequestKind{step.ReqCreateTopic, step.ReqPause, step.ReqResume, step.ReqResume}
	switch t.habit {
	case keeping:
		kinds = append(kinds, step.ReqCreateChannel)
	case passing:
		kinds = append(kinds, step.ReqEmpty)
	case restless:
		kinds = append(kinds, step.ReqCreateChannel, step.ReqEmpty, step.ReqEmpty, step.ReqDelete)
	}
	r := step.Request{Kind: pick(t.draws, kinds), Topic: t.topic}
	if r.Kind == step.ReqCreateChannel || r.Kind != step.ReqCreateTopic && t.draws.Permille(600) {
		r.Channel = t.channel()
	}
	t.world.Call(broker, r)
}

// leave ends a connection from this side.
func (t *Tenant) leave(l *link) {
	if l.asked && !l.listens {
		t.Doubt(l.broker)
	}
	t.world.Close(l.conn)
	t.links = slices.DeleteFunc(t.links, func(other *link) bool { return other == l })
}

func (t *Tenant) find(c Conn) *link {
	if i := slices.IndexFunc(t.links, func(l *link) bool { return l.conn == c }); i >= 0 {
		return t.links[i]
	}
	return nil
}

// Connected lets out what waits for a connection. Like the calls that follow it does nothing
// for one that is not the tenant's.
func (t *Tenant) Connected(c Conn) {
	if l := t.find(c); l != nil {
		l.connected = true
		t.flush(l)
	}
}

// Received takes bytes of a broker, and says what is wrong with them; empty: nothing.
func (t *Tenant) Received(c Conn, data []byte) (wrong string) {
	l := t.find(c)
	if l == nil {
		return ""
	}
	l.client.Feed(data)
	for n, more := l.client.Next(); more; n, more = l.client.Next() {
		switch n.Kind {
		case nsq.NoticeBroken:
			return "it does not keep to the protocol: " + n.Text
		case nsq.NoticeSubscribed:
			l.listens = true
		case nsq.NoticePublished:
			t.owed = append(t.owed, l.published[n.Ticket-1]...)
		case nsq.NoticeDelivered:
			if !slices.Contains(t.sent, string(n.Body)) {
				return fmt.Sprintf("it delivers what nobody has published to topic %s: %.40q", t.topic, n.Body)
			}
			t.answer(l, n)
		}
	}
	t.flush(l)
	return ""
}

// answer finishes a delivery, gives it back, or forgets it.
func (t *Tenant) answer(l *link, n nsq.Notice) {
	switch t.draws.Below(10) {
	case 0:
	case 1:
		l.client.Requeue(n.ID, t.draws.Below(longestMS))
	default:
		l.client.Finish(n.ID)
		t.done = append(t.done, string(n.Body))
	}
}

// SentAway notes that a broker ends a connection, and whether it has a cause that the
// tenant cannot know: that it stops, or no longer leads.
func (t *Tenant) SentAway(broker string, c Conn, caused bool) {
	t.Doubt(broker)
	if l := t.find(c); l != nil {
		l.uncaused = !caused
	}
}

// Closed forgets a connection that has ended, and says what is wrong with that; empty: nothing.
func (t *Tenant) Closed(c Conn) (wrong string) {
	l := t.find(c)
	if l == nil {
		return ""
	}
	t.leave(l)
	if l.uncaused && l.listens && len(l.published) == 0 && t.habit != restless { // a refused publish ends it, too
		return fmt.Sprintf("it ends a subscription to topic %s, of which nothing was deleted, and has no cause", t.topic)
	}
	return ""
}

func (t *Tenant) join(broker string) {
	if !slices.ContainsFunc(t.joined, func(j join) bool { return j.broker == broker }) {
		t.joined = append(t.joined, join{broker: broker})
	}
}

// Doubt notes that a broker has lost sight of its clients, and may wait for them.
func (t *Tenant) Doubt(broker string) {
	for i := range t.joined {
		t.joined[i].doubt = t.joined[i].doubt || t.joined[i].broker == broker
	}
}

// Outlived says what is wrong with the channels that its topic has, a while after Rest; empty:
// nothing. Gone tells the brokers that were replaced.
func (t *Tenant) Outlived(channels []step.ChannelStats, gone func(broker string) bool) (wrong string) {
	if t.habit != passing || len(channels) == 0 || slices.ContainsFunc(t.joined, func(j join) bool { return j.doubt && !gone(j.broker) }) {
		return ""
	}
	return fmt.Sprintf("the ephemeral channel of topic %s is still there, though its clients have left, or their brokers were replaced", t.topic)
}

// Lacks says what is wrong with the checksums of the messages that a broker stores of its topic,
// which has applied all that any has; empty: nothing.
func (t *Tenant) Lacks(stored []uint32) (wrong string) {
	for _, body := range t.owed {
		if t.habit == keeping && !slices.Contains(t.done, body) && !slices.Contains(stored, journal.Sum([]byte(body))) {
			id, _, _ := strings.Cut(body, " ")
			return fmt.Sprintf("message %s is not stored, though it was acknowledged and nobody has finished it or thrown it away", id)
		}
	}
	return ""
}
