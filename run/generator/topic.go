package generator

import (
	"slices"

	"pestle/history/queue"
	"pestle/history/random"
)

// remembered is how many of its latest messages a topic keeps for requests that name one.
const remembered = 40

// topic is one topic with its clients. Its profile holds what the operators want, which a failed
// request may not have achieved.
type topic struct {
	*Generator
	profile
	name    string
	kind    string // "" for a dead-letter topic
	draws   *random.Stream
	started bool

	channelsDrawn int
	clients       []*consumer
	publishers    []*publisher
	undone        []operation // those that the operators have not done in this round
	alert         bool        // an operator is free to react to a point
	lastFailed    uint64      // ID of the message that a consumer has failed last
	failing       waiters     // a consumer is about to give a message back
	seen          []sighting  // the latest messages whose IDs are known
	delayed       []uint64    // IDs of delayed messages that no request has named yet
	redriven      []string    // the channels on which a redrive may be running
	replayed      bool

	aimDraws  *random.Stream
	aimShare  int64 // share of the first passes of a point that an aimed request follows, in permille
	heldShare int64 // share of the answers that wait for a point, in permille
	aimsFrom  int64 // no aimed request starts before this time
}

// sighting is what a client has learnt about a stored message.
type sighting struct {
	position  uint64
	partition int   // -1 if it is not known
	timestamp int64 // 0 if it is not known
}

func (g *Generator) addTopic(name string) *topic {
	t := &topic{Generator: g, name: name, draws: random.New(g.Seed, "generator", name), aimDraws: random.New(g.Seed, "generator", name, "aims")}
	g.topics = append(g.topics, t)
	return t
}

// start sets the topic up, and then starts its clients.
func (t *topic) start(p profile) {
	t.profile, t.started = p, true
	setUp := (*topic).setUp
	if t.undeclared {
		setUp = inTurn(func(t *topic, then func()) { t.newPublisher(0).produce(2, then) }, setUp)
	}
	setUp(t, func() {
		for _, ch := range t.channels {
			t.startConsumers(ch)
		}
		for i := range t.producers {
			t.startProducer(i)
		}
		if t.alert = len(t.operations) > 0; t.opening != nil {
			t.opening(t, func() {})
		}
		for i := 0; i < t.operators && len(t.operations) > 0; i++ {
			t.operateLater()
		}
		t.inspectLater()
		t.startAiming()
	})
}

// setUp creates the topic and its channels, with those settings that the feature level allows.
func (t *topic) setUp(then func()) {
	if t.applied && t.level >= 2 {
		t.send(t.applyCall(t.partitions, false), func(r queue.Result) {
			if t.applied = r.Outcome == queue.OK; t.applied {
				t.later(0, then)
			} else {
				t.later(0, func() { t.setUp(then) })
			}
		})
		return
	}
	create := newCall(post, "/topic/create", queue.Request{Op: queue.CreateTopic, Topic: t.name})
	if t.partitions > 0 && t.level >= 2 {
		create.with("partitions", t.partitions).records[0].Partitions = t.partitions
	}
	calls := []*call{create}
	if t.retention.value != nil && t.level >= 2 {
		calls = append(calls, t.retentionCall())
	}
	for _, ch := range t.channels {
		calls = append(calls, t.channelCalls(ch)...)
	}
	t.insistOnAll(calls, then)
}

// channelCalls returns the calls that create a channel and set its policy.
func (t *topic) channelCalls(ch *channel) []*call {
	calls := []*call{t.channelCall("create", queue.CreateChannel, ch.name)}
	if ch.policy.value != nil && t.level >= 2 {
		calls = append(calls, t.policyCall(ch))
	}
	return calls
}

// insistOnAll sends the calls one after the other.
func (t *topic) insistOnAll(calls []*call, then func()) {
	if len(calls) == 0 {
		then()
		return
	}
	t.insist(calls[0], func() { t.insistOnAll(calls[1:], then) })
}

func (t *topic) topicCall(action string, op queue.Op) *call {
	return newCall(post, "/topic/"+action, queue.Request{Op: op, Topic: t.name})
}

func (t *topic) channelCall(action string, op queue.Op, channel string) *call {
	return newCall(post, "/channel/"+action, queue.Request{Op: op, Topic: t.name, Channel: channel})
}

// applyCall returns the call that makes the topic match its profile. The number of partitions
// may be 0. Without prune, the broker keeps the settings that the profile lacks.
func (t *topic) applyCall(partitions int, prune bool) *call {
	c := &call{Request: Request{Method: post, Target: "/topic/apply"}}
	change := func(r queue.Request) {
		r.Topic = t.name
		c.records = append(c.records, r)
	}
	var wanted, file object
	wanted.add("name", t.name)
	if change(queue.Request{Op: queue.CreateTopic, Partitions: partitions}); partitions > 0 {
		wanted.add("partitions", partitions)
	}
	if t.retention.value != nil {
		wanted.add("retention", t.retention.body)
	}
	if t.retention.value != nil || prune {
		change(queue.Request{Op: queue.SetRetention, Retention: t.retention.value})
	}
	var channels []object
	for _, ch := range t.channels {
		var o object
		o.add("name", ch.name)
		change(queue.Request{Op: queue.CreateChannel, Channel: ch.name})
		if t.expectDeadLetters(ch.policy.value); ch.policy.value != nil {
			o.add("policy", ch.policy.body)
		}
		if ch.policy.value != nil || prune {
			change(queue.Request{Op: queue.SetPolicy, Channel: ch.name, Policy: ch.policy.value})
		}
		channels = append(channels, o)
	}
	if prune && t.level >= 3 {
		change(queue.Request{Op: queue.SetDeduplication})
	}
	wanted.add("channels", channels)
	if file.add("topics", []object{wanted}); prune {
		c.with("prune", true)
	}
	return c.withBody(file)
}

// remember keeps a message for later requests.
func (t *topic) remember(s sighting) { t.seen = keepLatest(t.seen, s, remembered) }

// keepLatest appends an item, and drops the oldest one beyond a limit.
func keepLatest[T any](list []T, item T, most int) []T {
	return append(slices.Delete(list, 0, max(0, len(list)+1-most)), item)
}

// anyChannel returns one of the topic's channels. Without any, it returns one that does not exist.
func (t *topic) anyChannel() *channel {
	if len(t.channels) == 0 {
		return &channel{name: "missing"}
	}
	if t.themed && t.draws.Permille(750) {
		return t.channels[0]
	}
	return pick(t.draws, t.channels...)
}

// anyPartition returns the number of a partition, which rarely does not exist.
func (t *topic) anyPartition() int {
	if t.draws.Permille(30) {
		return max(1, t.partitions)
	}
	return int(t.draws.Below(int64(max(1, t.partitions))))
}

// dares reports whether to send a request that needs a feature level. Below that level, few are
// sent, and the broker must refuse them.
func (t *topic) dares(level int) bool {
	return t.level >= level || level < 3 && t.draws.Permille(50) // a release with level 2 lacks the routes of level 3
}
