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

// Limits on the load from one tenant: a simulated user that sends random requests, beside
// the main test workload.
const (
	MostMessages = 48  // maximum number of messages published to one topic
	LargestBody  = 300 // maximum message size, in bytes
	MostReady    = 1   // maximum RDY count; every broker configuration allows it
)

const (
	maxLinks    = 3
	heartbeatMS = 60_000 // longer than any fault, so that no connection times out
	leaseMS     = 1000
	maxDelayMS  = 2000 // maximum delay of a deferred publish or a requeue

	durable   = "ch"
	ephemeral = "ch#ephemeral"
)

// Conn identifies a connection. It is never 0.
type Conn uint64

// World is a simulated user's access to the brokers. All responses arrive asynchronously.
type World interface {
	Brokers() []string // returns the brokers that are currently serving
	Dial(broker string) Conn
	Send(c Conn, data []byte)
	Close(c Conn)
	Call(broker string, r step.Request) // sends an admin request and ignores the response
}

// usageMode restricts the operations that a simulated user performs on a topic, and so
// determines which checks that user can make.
type usageMode uint8

const (
	retaining    usageMode = iota // never discards messages, so it can check that they are stored
	transient                     // uses an ephemeral channel and never deletes, so it can check that subscriptions stay open
	unrestricted                  // performs every operation, so it can check neither storage nor subscriptions
	modeCount    = 3
)

// Tenant is one simulated user of the brokers.
type Tenant struct {
	name  string
	draws *random.Stream
	world World

	topics      int // number of topics used so far
	topic       string
	mode        usageMode
	actionsLeft int64    // actions left before the tenant moves to a new topic
	sent        []string // bodies published to the current topic, in order
	ackedBodies []string // bodies whose publish was acknowledged
	done        []string // bodies for which FIN was sent, possibly before the publish's ack was read
	links       []*link
	joined      []join
}

// link is a tenant's connection to one broker.
type link struct {
	conn         Conn
	broker       string
	client       *nsq.Client
	connected    bool
	published    [][]string // message bodies of each publish request on this connection, in order
	subSent      bool       // SUB has been sent
	subConfirmed bool       // the broker has confirmed the SUB
	uncaused     bool       // the broker closed the connection without a valid reason
}

// join records a broker on which the tenant subscribed to the ephemeral channel.
type join struct {
	broker string
	doubt  bool // the broker may keep the channel while it waits for a client to reconnect
}

// New returns a tenant whose topic names start with name and a dot.
func New(name string, draws *random.Stream, w World) *Tenant {
	t := &Tenant{name: name, draws: draws, world: w}
	t.begin()
	return t
}

// Topic returns the tenant's current topic.
func (t *Tenant) Topic() string { return t.topic }

// Had reports whether topic is the tenant's current topic or an earlier one.
func (t *Tenant) Had(topic string) bool { return strings.HasPrefix(topic, t.name+".") }

func (t *Tenant) begin() {
	t.topics++
	t.topic, t.mode = t.name+"."+strconv.Itoa(t.topics), usageMode(t.draws.Below(modeCount))
	t.actionsLeft = 4 << t.draws.Below(6)
	t.sent, t.ackedBodies, t.done, t.joined = nil, nil, nil, nil
}

// Pause returns a random delay before the next action, in ns. It is roughly log-uniform
// between 50 µs and 400 ms, so that actions come in bursts.
func (t *Tenant) Pause() int64 {
	least := int64(50_000) << t.draws.Below(13)
	return t.draws.Between(least, 2*least)
}

// Act performs one random action. After its last action on a topic, the tenant deletes the
// topic and starts a new one.
func (t *Tenant) Act() {
	brokers := t.world.Brokers()
	if len(brokers) == 0 {
		return
	}
	broker := pick(t.draws, brokers)
	if t.actionsLeft--; t.actionsLeft < 0 {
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
		if t.disconnect(l); n == 6 { // when n is 6, reconnect immediately
			t.subscribe(t.dial(l.broker))
		}
	default:
		t.manage(broker)
	}
}

// Rest closes all of this simulated user's connections.
func (t *Tenant) Rest() {
	for len(t.links) > 0 {
		t.disconnect(t.links[0])
	}
}

// Sees is called for each topic that a broker lists. If this simulated user has already
// deleted the topic, it sends another delete request. A delete can get lost, and a late
// publish can re-create a topic.
func (t *Tenant) Sees(broker, topic string) {
	if t.Had(topic) && topic != t.topic {
		t.world.Call(broker, step.Request{Kind: step.ReqDelete, Topic: topic})
	}
}

func pick[T any](draws *random.Stream, list []T) T { return list[draws.Below(int64(len(list)))] }

// link usually returns a random existing connection, and otherwise dials broker.
func (t *Tenant) link(broker string) *link {
	if len(t.links) == maxLinks || len(t.links) > 0 && t.draws.Permille(700) {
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
				l.client.DeferredPublish(t.topic, t.draws.Below(maxDelayMS), body)
			} else {
				l.client.Publish(t.topic, body)
			}
			l.published = append(l.published, t.sent[first+i:first+i+1])
		}
	}
	t.flush(l)
}

// channel picks the durable or the ephemeral channel, as t.mode allows.
func (t *Tenant) channel() string {
	if t.mode == transient || t.mode == unrestricted && t.draws.Permille(300) {
		return ephemeral
	}
	return durable
}

// subscribe sends SUB if the connection has not done so yet, and then a random RDY count.
func (t *Tenant) subscribe(l *link) {
	if !l.subSent {
		l.subSent = true
		l.client.Subscribe(t.topic, t.channel())
		t.join(l.broker)
	}
	l.client.Ready(t.draws.Below(MostReady + 1))
	t.flush(l)
}

func (t *Tenant) manage(broker string) {
	kinds := []step.RequestKind{step.ReqCreateTopic, step.ReqPause, step.ReqResume, step.ReqResume}
	switch t.mode {
	case retaining:
		kinds = append(kinds, step.ReqCreateChannel)
	case transient:
		kinds = append(kinds, step.ReqEmpty)
	case unrestricted:
		kinds = append(kinds, step.ReqCreateChannel, step.ReqEmpty, step.ReqEmpty, step.ReqDelete)
	}
	r := step.Request{Kind: pick(t.draws, kinds), Topic: t.topic}
	if r.Kind == step.ReqCreateChannel || r.Kind != step.ReqCreateTopic && t.draws.Permille(600) {
		r.Channel = t.channel()
	}
	t.world.Call(broker, r)
}

// disconnect closes a connection from the tenant's side.
func (t *Tenant) disconnect(l *link) {
	if l.subSent && !l.subConfirmed {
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

// Connected flushes the output that was waiting for c to be established. Like Received and
// Closed, it ignores connections that are not the tenant's.
func (t *Tenant) Connected(c Conn) {
	if l := t.find(c); l != nil {
		l.connected = true
		t.flush(l)
	}
}

// Received processes data from a broker. It returns a description of any violation, or "".
func (t *Tenant) Received(c Conn, data []byte) (wrong string) {
	l := t.find(c)
	if l == nil {
		return ""
	}
	l.client.Feed(data)
	for n, more := l.client.Next(); more; n, more = l.client.Next() {
		switch n.Kind {
		case nsq.NoticeBroken:
			return "the broker violated the NSQ protocol: " + n.Text
		case nsq.NoticeSubscribed:
			l.subConfirmed = true
		case nsq.NoticePublished:
			t.ackedBodies = append(t.ackedBodies, l.published[n.Ticket-1]...)
		case nsq.NoticeDelivered:
			if !slices.Contains(t.sent, string(n.Body)) {
				return fmt.Sprintf("the broker delivered a message that was never published to topic %s: %.40q", t.topic, n.Body)
			}
			t.answer(l, n)
		}
	}
	t.flush(l)
	return ""
}

// answer randomly finishes, requeues or ignores a delivery.
func (t *Tenant) answer(l *link, n nsq.Notice) {
	switch t.draws.Below(10) {
	case 0:
	case 1:
		l.client.Requeue(n.ID, t.draws.Below(maxDelayMS))
	default:
		l.client.Finish(n.ID)
		t.done = append(t.done, string(n.Body))
	}
}

// SentAway records that a broker is closing connection c. The flag says whether the broker
// has a valid reason that a client cannot see, such as shutting down or losing leadership.
func (t *Tenant) SentAway(broker string, c Conn, caused bool) {
	t.Doubt(broker)
	if l := t.find(c); l != nil {
		l.uncaused = !caused
	}
}

// Closed forgets a closed connection. It returns a description of the violation if the
// broker ended a subscription without a reason, and otherwise "".
func (t *Tenant) Closed(c Conn) (wrong string) {
	l := t.find(c)
	if l == nil {
		return ""
	}
	t.disconnect(l)
	if l.uncaused && l.subConfirmed && len(l.published) == 0 && t.mode != unrestricted { // a rejected publish also closes the connection
		return fmt.Sprintf("the broker closed a subscription to topic %s for no reason: neither the topic nor the channel was deleted", t.topic)
	}
	return ""
}

func (t *Tenant) join(broker string) {
	if !slices.ContainsFunc(t.joined, func(j join) bool { return j.broker == broker }) {
		t.joined = append(t.joined, join{broker: broker})
	}
}

// Doubt records that a broker has lost track of its clients and may keep the ephemeral
// channel while it waits for them.
func (t *Tenant) Doubt(broker string) {
	for i := range t.joined {
		t.joined[i].doubt = t.joined[i].doubt || t.joined[i].broker == broker
	}
}

// Outlived checks that the topic's ephemeral channel was removed after its clients left. It
// returns a description of the violation, or "". The callback reports whether a broker has
// been replaced. Call it some time after closing the connections with Rest.
func (t *Tenant) Outlived(channels []step.ChannelStats, gone func(broker string) bool) (wrong string) {
	if t.mode != transient || len(channels) == 0 || slices.ContainsFunc(t.joined, func(j join) bool { return j.doubt && !gone(j.broker) }) {
		return ""
	}
	return fmt.Sprintf("the ephemeral channel of topic %s still exists although its clients have disconnected or their brokers were replaced", t.topic)
}

// Lacks checks that every acknowledged, unfinished message is stored. stored holds the
// checksums of the topic's messages on a fully up-to-date broker. Lacks returns a
// description of the violation, or "".
func (t *Tenant) Lacks(stored []uint32) (wrong string) {
	for _, body := range t.ackedBodies {
		if t.mode == retaining && !slices.Contains(t.done, body) && !slices.Contains(stored, journal.Sum([]byte(body))) {
			id, _, _ := strings.Cut(body, " ")
			return fmt.Sprintf("message %s was acknowledged and never finished or discarded, but is no longer stored", id)
		}
	}
	return ""
}
