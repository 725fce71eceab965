package core

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pestle/broker/internal/policy"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// mixer combines policies, retention, seeks, removals, pauses and restarts at random, on a topic
// and on its dead-letter topic.
type mixer struct {
	*rigs
	dice      *rand.Rand
	lossless  bool // no operation may discard a message of channel t/ch
	consumers map[[2]string]*mixedConsumer
	removed   map[string]bool // by message ID
	owed      map[string]bool // bodies that channel t/ch has not finished
	published int
	history   []string
}

type mixedConsumer struct {
	*connection
	held []nsq.Notice
}

var (
	mixedChannels = [][2]string{{"t", "ch"}, {"t", "other"}, {"dead", "ch"}}
	keepingLimits = []string{`{}`, `{"max_age": "1h"}`, `{"max_age": "1s", "keep_unfinished": true}`, `{"max_bytes": 300, "keep_unfinished": true}`, `{"max_length": 8}`}
	losingLimits  = []string{`{"max_age": "2s", "keep_unfinished": false}`, `{"max_bytes": 500, "keep_unfinished": false}`, `{"ttl": "1s"}`, `{"max_length": 5, "when_full": "drop_oldest"}`}
	mixedPolicies = []string{
		`{"max_attempts": 1, "dead_letter_topic": "dead"}`,
		`{"max_attempts": 2, "backoff": "300ms", "dead_letter_topic": "dead", "max_retrying": 3}`,
		`{"max_attempts": 2, "backoff": "300ms", "dead_letter_topic": "dead", "ordered": true}`,
		`{"max_attempts": 1, "dead_letter_topic": "dead", "pause_after_dead": 3}`,
		`{"ordered": true}`,
	}
)

// try sends a request that the broker may refuse.
func (m *mixer) try(q step.Request) bool {
	reply := m.call(m.other(), q)
	m.history = append(m.history, fmt.Sprintf("request %d %s/%s %s %s %+v: %s", q.Kind, q.Topic, q.Channel, q.Setting, q.Value, q.History.Position, reply.Code))
	return reply.Code == ""
}

func (m *mixer) fail(format string, args ...any) {
	m.t.Helper()
	for _, line := range m.history[max(0, len(m.history)-25):] {
		m.t.Log(line)
	}
	m.t.Fatalf(format, args...)
}

// consumerOf returns the consumer of a channel, and connects it if necessary.
func (m *mixer) consumerOf(name [2]string) *mixedConsumer {
	if m.consumers[name] == nil {
		m.try(step.Request{Kind: step.ReqCreateTopic, Topic: name[0]})
		cn := m.nodes[uint64(1+m.dice.IntN(len(m.nodes)))].dial()
		cn.Subscribe(name[0], name[1])
		cn.Ready(4)
		m.pass(100 * step.Millisecond)
		m.consumers[name] = &mixedConsumer{connection: cn}
	}
	return m.consumers[name]
}

func (m *mixer) disconnect(names ...[2]string) {
	for _, name := range names {
		if cn := m.consumers[name]; cn != nil {
			cn.hangUp()
			delete(m.consumers, name)
		}
	}
	m.settle()
}

func (m *mixer) receive() {
	for _, name := range mixedChannels {
		if cn := m.consumers[name]; cn != nil {
			for _, n := range cn.deliveries() {
				if cn.held = append(cn.held, n); m.removed[n.ID.String()] {
					m.fail("message %s was delivered after its removal", n.ID)
				}
			}
		}
	}
}

// answer finishes or requeues the messages that a channel's consumer holds, and returns their
// number.
func (m *mixer) answer(name [2]string, finish bool) int {
	cn := m.consumerOf(name)
	m.receive()
	held := cn.held
	cn.held = nil
	for _, n := range held {
		m.history = append(m.history, fmt.Sprint("answer ", name, " ", n.ID, " ", finish))
		if !finish {
			cn.Requeue(n.ID, int64(m.dice.IntN(2)*500))
		} else if cn.Finish(n.ID); name == mixedChannels[0] {
			delete(m.owed, string(n.Body))
		}
	}
	return len(held)
}

func (m *mixer) publishSome() {
	q := publishing(int64(m.dice.IntN(4)/3*m.dice.IntN(2000)), numbered(m.published, 1+m.dice.IntN(4))...)
	m.published += len(q.Bodies)
	if !m.lossless && m.dice.IntN(4) == 0 {
		q.Extension = &nsq.Extension{Headers: []nsq.Header{{Name: []byte(nsq.TTLHeader), Value: []byte("500ms")}}}
	}
	if m.try(q) {
		for _, body := range q.Bodies {
			m.owed[string(body)] = true
		}
	}
}

func (m *mixer) removeOne(topic string) {
	t := m.nodes[m.other()].core.Meta.ByName[topic]
	if t == nil {
		return
	}
	at := step.Position{Kind: step.AtOffset, Partition: m.dice.IntN(t.Width())}
	page := m.call(m.other(), step.Request{Kind: step.ReqPeek, Topic: topic, History: step.HistoryRequest{Position: at, Count: 6}}).Page
	if len(page.Messages) == 0 {
		return
	}
	x := page.Messages[m.dice.IntN(len(page.Messages))]
	q := removal(step.ReqDeleteMessage, x.ID)
	if q.Topic = topic; m.try(q) {
		m.pass(50 * step.Millisecond) // a delivery that was on its way still arrives
		m.receive()
		m.removed[x.ID] = true
		delete(m.owed, string(state.BodyOf(x.Stored, x.Sum)))
	}
}

func (m *mixer) operate() {
	name := mixedChannels[m.dice.IntN(len(mixedChannels))]
	on := func(q step.Request) step.Request { q.Topic, q.Channel = name[0], name[1]; return q }
	mayLose := !m.lossless || name == mixedChannels[1]
	switch n := m.dice.IntN(64); {
	case n < 10:
		m.publishSome()
	case n < 30 && (!m.lossless || name[0] == "t"):
		m.answer(name, n < 18)
	case n < 34:
		m.removeOne(name[0])
	case n < 38:
		limits := keepingLimits
		if !m.lossless {
			limits = slices.Concat(limits, losingLimits)
		}
		q := setRetention(limits[m.dice.IntN(len(limits))])
		q.Topic = name[0]
		m.try(q)
	case n < 41 && name[0] == "t":
		m.try(setPolicy(name[0], name[1], mixedPolicies[m.dice.IntN(len(mixedPolicies))]))
	case n < 42:
		m.try(on(step.Request{Kind: step.ReqUnset, Setting: policy.Name}))
	case n < 45:
		m.try(on(redrive(step.ReqSet, `{"rate": 20, "from": "dead"}`)))
	case n < 47:
		m.try(on(seekTo(step.AtEarliest, 0)))
	case n < 48 && mayLose:
		m.try(on(seekTo(step.AtAge, uint64(m.dice.Int64N(2*second)))))
	case n < 49 && mayLose:
		m.try(on(step.Request{Kind: step.ReqEmpty}))
	case n < 50 && !m.lossless:
		m.try(step.Request{Kind: step.ReqEmpty, Topic: name[0]})
	case n < 51 && mayLose:
		m.disconnect(name)
		m.try(on(step.Request{Kind: step.ReqDelete}))
	case n < 53:
		m.try(step.Request{Kind: step.ReqPause, Topic: name[0], Channel: []string{"", name[1]}[n%2]})
	case n < 56:
		m.try(step.Request{Kind: step.ReqResume, Topic: name[0]})
		m.try(on(step.Request{Kind: step.ReqResume}))
	case n < 57:
		m.disconnect(name)
	case n < 58:
		m.interrupt(m.dice.IntN(4))
	case n < 59 && len(m.nodes) > 1:
		m.try(step.Request{Kind: step.ReqTransfer, Group: step.AllGroups, Node: uint64(1 + m.dice.IntN(len(m.nodes)))})
		m.pass(200 * step.Millisecond)
	default:
		m.pass(m.dice.Int64N(second))
	}
}

// interrupt restarts the cluster, restores it from a backup or deletes the dead-letter topic.
func (m *mixer) interrupt(how int) {
	m.history = append(m.history, fmt.Sprint("interruption ", how))
	m.disconnect(mixedChannels...)
	switch {
	case how == 0 && len(m.nodes) == 1:
		m.rigs = m.restored(m.backup(m.other(), nil))
	case how == 1 && !m.lossless:
		m.try(step.Request{Kind: step.ReqDelete, Topic: "dead"})
	default:
		m.restartAll()
	}
}

func (m *mixer) verify() {
	m.receive()
	for id, r := range m.nodes {
		if wrong := r.core.Miscounted() + r.core.Malformed + r.core.Quarantine; wrong != "" {
			m.fail("node %d: %s", id, wrong)
		}
		for i, g := range r.core.Groups {
			if _, offset, found := r.core.Surplus(uint32(i + 1)); found || g.Anomaly != "" {
				m.fail("node %d: surplus at offset %d: %t; anomaly: %q", id, offset, found, g.Anomaly)
			}
			for _, p := range g.Partitions {
				if n := p.Lacks(); n != 0 {
					m.fail("node %d lacks %d messages of topic %s", id, n, p.Topic)
				}
			}
		}
	}
}

// finishEverything lifts all pauses and limits, and checks that every channel runs empty.
func (m *mixer) finishEverything() {
	for _, name := range mixedChannels {
		m.try(step.Request{Kind: step.ReqResume, Topic: name[0]})
		m.try(step.Request{Kind: step.ReqUnset, Topic: name[0], Setting: state.RetentionSetting})
	}
	for _, name := range mixedChannels {
		m.pass(second)
		m.try(step.Request{Kind: step.ReqResume, Topic: name[0], Channel: name[1]})
		m.try(step.Request{Kind: step.ReqSet, Topic: name[0], Channel: name[1], Setting: policy.RedriveName, Value: []byte(`{"rate": 10000, "from": "dead"}`)})
		for quiet := 0; quiet < 6; quiet++ {
			if m.answer(name, true) > 0 {
				quiet = 0
				m.settle()
			} else {
				m.pass(500 * step.Millisecond)
			}
		}
		for _, topic := range m.call(m.other(), step.Request{Kind: step.ReqStats, Topic: name[0], Channel: name[1]}).Stats.Topics {
			if s := topic.Channels[0]; s.Depth+s.InFlight+s.Deferred+s.Retrying != 0 {
				m.fail("channel %s is not empty: %+v", name, s)
			}
		}
	}
	if m.verify(); m.lossless && len(m.owed) > 0 {
		m.fail("%d messages were lost", len(m.owed))
	}
	m.same()
}

// mix runs the random operations of one seed.
func mix(t *testing.T, seed uint64, nodes, partitions int) {
	m := &mixer{
		rigs: newCluster(t, nodes, []step.Config{{}, paged()}[seed/2%2]), dice: rand.New(rand.NewPCG(seed, 0)), lossless: seed%2 == 0,
		consumers: map[[2]string]*mixedConsumer{}, removed: map[string]bool{}, owed: map[string]bool{},
	}
	m.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "t", Partitions: partitions})
	m.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "dead"})
	m.createChannel("t", "ch")
	m.must(1, setPolicy("t", "ch", mixedPolicies[0]))
	for range 300 {
		m.operate()
		m.verify()
	}
	m.finishEverything()
}

func TestDeliveryFeaturesInRandomCombinations(t *testing.T) {
	testsize.Large(t)
	for seed, size := range []struct{ nodes, partitions int }{{1, 1}, {3, 3}, {1, 3}, {3, 1}, {1, 1}} {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { mix(t, uint64(seed), size.nodes, size.partitions) })
	}
}

func TestRetentionKeepsARemovedFirstMessageGone(t *testing.T) {
	c := newCluster(t, 1, step.Config{})
	c.must(1, publishing(0, "a", "b"))
	c.must(1, removal(step.ReqDeleteMessage, c.peekAll(1, "", 0)[0].ID))
	c.must(1, setRetention(`{"max_age": "1h"}`))
	c.wantConsumed("b")
}

func TestSeekDoesNotTakeAnotherChannelsRedrivenMessage(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.createChannel("t", "other")
	c.must(1, setRetention(`{"max_age": "1h"}`))
	c.kills("a")
	c.must(1, redrive(step.ReqSet, ""))
	c.pass(second)
	seek := seekTo(step.AtEarliest, 0)
	seek.Channel = "other"
	c.must(1, seek)
	if got := c.drain("t", "other"); !slices.Equal(got, []string{"a"}) {
		t.Errorf("the other channel replays %q", got)
	}
	c.must(1, seekTo(step.AtOffset, 1))
	c.wantConsumed("a")
}

func TestRedriveWaitsForAPausedDeadLetterTopic(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{}, `{"max_attempts": 1}`)
	c.kills("a")
	c.must(1, step.Request{Kind: step.ReqPause, Topic: "t.dead"})
	c.kills("b")
	c.must(1, redrive(step.ReqSet, ""))
	c.pass(second)
	c.wantStored("t", "a")
	c.must(1, step.Request{Kind: step.ReqResume, Topic: "t.dead"})
	c.pass(second)
	c.wantStored("t", "a", "b")
	c.check()
}

func TestSalvageKeepsRetentionButNoFinishedMessages(t *testing.T) {
	c := retaining(t, 1, step.Config{}, `{"max_age": "1h"}`)
	c.must(1, publishing(0, "a", "b"))
	c.wantConsumed("a", "b")
	c.must(1, publishing(0, "c"))
	c.kill(1)
	_, found, _ := c.disks[1].salvage()
	if got := found.Topics[0]; len(got.Messages) != 1 || got.Missing != 0 || string(got.Retention) != `{"max_age":"1h","keep_unfinished":true}` {
		t.Errorf("%d messages, %d missing, retention %s", len(got.Messages), got.Missing, got.Retention)
	}
}
