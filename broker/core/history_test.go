package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/internal/testsize"
)

// action is one randomly drawn test step. The meaning of a and b depends on kind.
type action struct{ kind, a, b int }

// nodeModel drives one node with clients and crashes, and tracks what the clients may
// observe.
type nodeModel struct {
	*rig
	producers   []*connection
	consumers   []*connection
	sent        map[string]*sent                   // Published messages, by body.
	tickets     map[*connection]map[uint64][]*sent // Unanswered publishes, by connection and publish ID.
	at          map[nsq.MessageID]string           // Body seen for each message ID, which must never change.
	views       map[string]*view                   // Client observations, by channel name.
	subs        map[*connection]*subscription
	crashes     int
	diskHealthy bool // The disk has not been full since the last restart.
}

// sent is one message that a producer sent.
type sent struct {
	body      string
	notDue    int64 // Wall time before which the message must not be delivered.
	later     bool  // The message was published with a deferral.
	acked     bool
	refused   bool
	id        nsq.MessageID
	delivered bool // The message was delivered, and id is set.
}

// view is what the clients of one channel have seen.
type view struct {
	name  string
	seen  map[string]*seen
	first uint64 // One past the highest offset delivered so far. Tracked only for channel "one", which has a single consumer.
}

// seen is the delivery history of one message on one channel.
type seen struct {
	attempts uint16
	recorded uint16 // Attempt count known to be recorded in the Raft log.
	crashes  int    // Number of crashes before the last delivery.
	since    int64  // Monotonic time of the last delivery.
	finished bool
	finishAt int         // Number of crashes before the FIN.
	by       *connection // Consumer that sent the last FIN. A rejected late FIN from another consumer does not undo it.
	final    bool        // The FIN is recorded in the Raft log.
	notUntil int64
	requeued int // Number of crashes before the REQ.
}

// subscription is one consumer and the messages that it holds.
type subscription struct {
	view  *view
	ready int64
	held  []held
	late  map[nsq.MessageID]bool // Messages that were finished after their message timeout.
}

// held is a delivered message that the consumer has not finished or requeued. Its lease may
// have expired.
type held struct {
	nsq.Notice
	since int64
}

// inFlight returns the number of held messages whose lease has not expired.
func (sub *subscription) inFlight(now int64) int64 {
	n := int64(0)
	for _, h := range sub.held {
		if !h.expired(now) {
			n++
		}
	}
	return n
}

func (h held) expired(now int64) bool { return now-h.since >= 60*second }

func newNodeModel(t testing.TB, cfg step.Config) *nodeModel {
	s := &nodeModel{
		rig: newRig(t, cfg), sent: map[string]*sent{}, tickets: map[*connection]map[uint64][]*sent{},
		at: map[nsq.MessageID]string{}, views: map[string]*view{}, subs: map[*connection]*subscription{}, diskHealthy: true,
	}
	for _, name := range []string{"one", "two"} {
		s.views[name] = &view{name: name, seen: map[string]*seen{}}
	}
	s.watch = s.observe
	s.request(step.Request{Kind: step.ReqCreateTopic, Topic: "t"})
	s.request(step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "one"})
	s.request(step.Request{Kind: step.ReqCreateChannel, Topic: "t", Channel: "two"})
	return s
}

// observe checks a response or message that a client received against the model.
func (s *nodeModel) observe(c *connection, n nsq.Notice) {
	switch n.Kind {
	case nsq.NoticePublished, nsq.NoticeRefused:
		for _, m := range s.tickets[c][n.Ticket] {
			m.acked = n.Kind == nsq.NoticePublished
			m.refused = !m.acked && !strings.Contains(n.Text, "QUORUM_LOST") // After QUORUM_LOST, the message may still be stored.
			if m.refused && m.delivered {
				s.t.Fatalf("%s is refused and was delivered", m.body)
			}
		}
		if n.Kind == nsq.NoticeRefused {
			// The connection's later publishes are neither acknowledged nor refused.
			c.gone = true
			s.arrived = append(s.arrived, step.Event{Kind: step.EvClosed, Conn: c.id})
		}
		delete(s.tickets[c], n.Ticket)
	case nsq.NoticeDelivered:
		s.delivered(c, n)
	case nsq.NoticeFailed:
		s.failed(c, n)
	}
}

// failed handles an error from the broker. Only the rejection of a late FIN is allowed; any
// other error fails the test.
func (s *nodeModel) failed(c *connection, n nsq.Notice) {
	sub := s.subs[c]
	for id := range sub.late {
		if n.Code == nsq.CodeFinFailed && strings.HasPrefix(n.Text, "FIN "+id.String()) {
			if x := sub.view.seen[s.at[id]]; x.by == c {
				x.finished = false
			}
			return
		}
	}
	s.t.Fatalf("connection %d: %s %s", c.id, n.Code, n.Text)
}

func (s *nodeModel) delivered(c *connection, n nsq.Notice) {
	sub := s.subs[c]
	body := string(n.Body)
	m := s.sent[body]
	if m == nil {
		s.t.Fatalf("%q was never sent", body)
	}
	if m.refused {
		s.t.Fatalf("%s was refused and is delivered", body)
	}
	if m.delivered && m.id != n.ID {
		s.t.Fatalf("%s is stored twice: %s and %s", body, m.id, n.ID)
	}
	if known, ok := s.at[n.ID]; ok && known != body {
		s.t.Fatalf("%s holds %s and %s", n.ID, known, body)
	}
	m.delivered, m.id, s.at[n.ID] = true, n.ID, body
	if s.now.Wall < m.notDue {
		s.t.Fatalf("%s comes %d ns before it is due", body, m.notDue-s.now.Wall)
	}
	sub.held = slices.DeleteFunc(sub.held, func(h held) bool { return h.ID == n.ID }) // Drop an earlier delivery whose lease has expired.
	sub.held = append(sub.held, held{n, s.now.Mono})
	if in := sub.inFlight(s.now.Mono); in > sub.ready {
		s.t.Fatalf("%d messages in flight, RDY is %d", in, sub.ready)
	}
	s.deliveredOn(sub.view, m, n)
}

func (s *nodeModel) deliveredOn(v *view, m *sent, n nsq.Notice) {
	x := v.seen[m.body]
	if x == nil {
		x = &seen{}
		v.seen[m.body] = x
		offset, _ := n.ID.Position()
		if v.name == "one" && !m.later {
			if offset < v.first {
				s.t.Fatalf("first delivery of %s, offset %x, after that of %x", m.body, offset, v.first-1)
			}
			v.first = offset + 1
		}
	} else if n.Attempts <= x.recorded || n.Attempts <= x.attempts && x.crashes == s.crashes {
		s.t.Fatalf("%s has attempts %d, of which %d are in the ledger, then %d", m.body, x.attempts, x.recorded, n.Attempts)
	}
	if x.finished && (x.final || x.finishAt == s.crashes) {
		s.t.Fatalf("%s comes again on channel %s after it was finished", m.body, v.name)
	}
	if x.requeued == s.crashes && s.now.Wall < x.notUntil {
		s.t.Fatalf("%s comes %d ns before its requeue is due", m.body, x.notUntil-s.now.Wall)
	}
	x.attempts, x.crashes, x.finished, x.since = n.Attempts, s.crashes, false, s.now.Mono
}

// act performs one action.
func (s *nodeModel) act(a action) {
	switch a.kind % actions {
	case 0, 1:
		s.publishSome(a)
	case 2:
		s.subscribe(a)
	case 3:
		s.finishOne(a)
	case 4:
		s.requeueOne(a)
	case 5:
		s.setReady(a)
	case 6:
		for range a.a % 8 {
			s.work()
		}
	case 7:
		s.pass(int64(a.a%40) * step.Millisecond)
		s.ledgersAreFinal(int64(a.a%40) * step.Millisecond)
	case 8:
		s.settle()
	case 9:
		s.disconnect(a)
	case 10:
		s.crash(a)
	case 11:
		s.noRoom = a.a%3 == 0
	case 12:
		s.pass(int64(a.a%70) * second)
		s.ledgersAreFinal(int64(a.a%70) * second)
	case 13:
		s.restartGracefully(a)
	}
	s.diskHealthy = s.diskHealthy && !s.noRoom && s.core.writer.Why == ""
	if s.exited != "" {
		s.t.Fatalf("the node ends: %s", s.exited)
	}
}

const actions = 14

func (s *nodeModel) publishSome(a action) {
	if len(s.producers) < 2 {
		c := s.dial()
		s.tickets[c] = map[uint64][]*sent{}
		s.producers = append(s.producers, c)
	}
	c := s.producers[a.a%len(s.producers)]
	if c.gone {
		s.producers = nil
		return
	}
	var messages []*sent
	var bodies [][]byte
	deferMS := int64(0)
	n := 1
	switch a.b % 4 {
	case 1:
		n = 3
	case 2:
		deferMS = int64(a.a % 90)
	}
	for range n {
		m := &sent{body: fmt.Sprintf("m%d%s", len(s.sent), strings.Repeat(".", a.b%150)), notDue: s.now.Wall + deferMS*step.Millisecond, later: deferMS > 0}
		s.sent[m.body] = m
		messages = append(messages, m)
		bodies = append(bodies, []byte(m.body))
	}
	var ticket uint64
	switch {
	case n > 1:
		ticket = c.MultiPublish("t", bodies)
	case deferMS > 0:
		ticket = c.DeferredPublish("t", deferMS, bodies[0])
	default:
		ticket = c.Publish("t", bodies[0])
	}
	s.tickets[c][ticket] = messages
}

func (s *nodeModel) subscribe(a action) {
	v := s.views[[]string{"one", "two", "two"}[a.a%3]]
	n := 0
	for _, c := range s.consumers {
		if !c.gone && s.subs[c].view == v {
			n++
		}
	}
	if n > 2 || v.name == "one" && n > 0 {
		return
	}
	if v.name == "one" {
		s.settle() // Make sure that the previous consumer has disconnected.
	}
	c := s.dial()
	s.subs[c] = &subscription{view: v, ready: int64(a.b % 5), late: map[nsq.MessageID]bool{}}
	s.consumers = append(s.consumers, c)
	c.Subscribe("t", v.name)
	c.Ready(s.subs[c].ready)
}

// takeHeld picks a consumer that holds a message, and removes and returns one of its
// messages.
func (s *nodeModel) takeHeld(a action) (*connection, held, bool) {
	for i := range s.consumers {
		c := s.consumers[(a.a+i)%len(s.consumers)]
		sub := s.subs[c]
		if c.gone || len(sub.held) == 0 {
			continue
		}
		j := a.b % len(sub.held)
		h := sub.held[j]
		sub.held = append(sub.held[:j:j], sub.held[j+1:]...)
		return c, h, true
	}
	return nil, held{}, false
}

func (s *nodeModel) finishOne(a action) {
	c, h, ok := s.takeHeld(a)
	if !ok {
		return
	}
	if h.expired(s.now.Mono) {
		s.subs[c].late[h.ID] = true
	}
	x := s.subs[c].view.seen[string(h.Body)]
	if late := s.subs[c].late[h.ID]; !late || !x.finished {
		x.finished, x.finishAt, x.by = true, s.crashes, c
	}
	c.Finish(h.ID)
	s.answerNow(c)
}

func (s *nodeModel) requeueOne(a action) {
	c, h, ok := s.takeHeld(a)
	if !ok || h.expired(s.now.Mono) {
		return
	}
	delay := int64(a.a % 60)
	x := s.subs[c].view.seen[string(h.Body)]
	x.notUntil, x.requeued = s.now.Wall+delay*step.Millisecond, s.crashes
	c.Requeue(h.ID, delay)
	s.answerNow(c)
}

func (s *nodeModel) setReady(a action) {
	for i := range s.consumers {
		c := s.consumers[(a.a+i)%len(s.consumers)]
		if !c.gone {
			s.subs[c].ready = int64(a.b % 6)
			c.Ready(s.subs[c].ready)
			s.answerNow(c)
			return
		}
	}
}

// answerNow passes a consumer's commands to the node immediately, so that the model and the
// node stay in step.
func (s *nodeModel) answerNow(c *connection) {
	if out := c.TakeOutput(); !c.gone && len(out) > 0 {
		s.step(step.Event{Kind: step.EvData, Conn: c.id, Data: out})
	}
}

func (s *nodeModel) disconnect(a action) {
	all := append(append([]*connection{}, s.producers...), s.consumers...)
	if len(all) > 0 {
		if c := all[a.a%len(all)]; !c.gone {
			c.hangUp()
			s.sweep()
		}
	}
}

// sweep removes disconnected consumers from the model.
func (s *nodeModel) sweep() {
	var there []*connection
	for _, c := range s.consumers {
		if !c.gone {
			there = append(there, c)
		}
	}
	s.consumers = there
}

// ledgersAreFinal marks every FIN so far as recorded in the Raft log, if enough time has
// passed and the disk has room.
func (s *nodeModel) ledgersAreFinal(passed int64) {
	s.sweep()
	if passed <= ledgerDelay || !s.diskHealthy {
		return
	}
	s.allIsRecorded(s.now.Mono - ledgerDelay)
}

// allIsRecorded marks all FINs, and the deliveries before the given time, as recorded in
// the Raft log.
func (s *nodeModel) allIsRecorded(until int64) {
	for _, name := range slices.Sorted(maps.Keys(s.views)) {
		for _, x := range s.views[name].seen {
			if x.crashes == s.crashes && x.since < until {
				x.recorded = x.attempts
			}
			x.final = x.final || x.finished && x.finishAt == s.crashes
		}
	}
}

func (s *nodeModel) crash(a action) {
	s.crashes++
	if a.a%2 == 0 {
		s.kill()
	} else {
		draw := random.New(uint64(a.b))
		s.powerLoss(func(size int) int { return int(draw.Below(int64(size + 1))) })
	}
	s.afterCrash(int64(a.b%50) * step.Millisecond)
}

func (s *nodeModel) restartGracefully(a action) {
	s.noRoom = false
	s.pass(1000 * step.Millisecond)
	s.step(step.Event{Kind: step.EvStop})
	s.settle()
	if !s.stopped || len(s.changes) > 0 {
		s.t.Fatalf("a graceful stop does not come to its end: stopped %v, %d disk effects left", s.stopped, len(s.changes))
	}
	s.allIsRecorded(s.now.Mono)
	s.crashes++ // The model treats the clean restart as a crash, after which finished messages must stay finished.
	s.powerLoss(func(int) int { return 0 })
	s.afterCrash(int64(a.b%50) * step.Millisecond)
}

func (s *nodeModel) afterCrash(down int64) {
	s.producers, s.consumers = nil, nil
	s.tickets, s.subs = map[*connection]map[uint64][]*sent{}, map[*connection]*subscription{}
	s.elapse(down)
	s.noRoom = false
	s.diskHealthy = true
	s.start()
}

// drain heals all faults, consumes both channels, and checks that every acknowledged
// message was delivered and finished on both.
func (s *nodeModel) drain() {
	s.crash(action{a: 0, b: 1})
	s.pass(second)
	for _, name := range []string{"one", "two"} {
		c := s.dial()
		s.subs[c] = &subscription{view: s.views[name], ready: 10, late: map[nsq.MessageID]bool{}}
		s.consumers = append(s.consumers, c)
		c.Subscribe("t", name)
		c.Ready(10)
		s.settle()
		for idle := 0; idle < 3; idle++ {
			for len(s.subs[c].held) > 0 {
				s.finishOne(action{a: len(s.consumers) - 1, b: 0})
				s.settle()
				idle = 0
			}
			s.pass(second)
		}
		for _, body := range slices.Sorted(maps.Keys(s.sent)) {
			x := s.views[name].seen[body]
			if s.sent[body].acked && (x == nil || !x.finished) {
				s.t.Fatalf("%s is acknowledged and lost on channel %s", body, name)
			}
		}
		st := s.stats("t", name)
		if st.Depth+st.InFlight+st.Deferred != 0 || st.FinishedBelow != st.MessageCount {
			s.t.Fatalf("channel %s is not empty after the drain: %+v", name, st)
		}
	}
}

func play(t testing.TB, cfg step.Config, actions []action) (uint64, int) {
	s := newNodeModel(t, cfg)
	// Allow recovery to read the whole journal. Very small files may omit the on-disk
	// message index, because it would take too much of their space.
	s.unlisted = cfg.FileSize < 8<<10
	for _, a := range actions {
		s.act(a)
	}
	s.drain()
	return s.trace, s.effects
}

// For any sequence of client actions and crashes:
//
//   - an acknowledged message is delivered until it is finished, and a refused message is
//     never delivered;
//   - on a channel with one consumer, first deliveries are in order;
//   - RDY is never exceeded, and no message is delivered early;
//   - a message whose FIN is recorded in the Raft log is never delivered again;
//   - the same events produce byte-identical effects.
func TestRandomActionsOnOneNode(t *testing.T) {
	testsize.Slow(t)
	rapid.Check(t, func(rt *rapid.T) {
		cfg := step.Config{
			FileSize:   rapid.SampledFrom([]int64{1 << 10, 2 << 10, 8 << 10}).Draw(rt, "file size"),
			CacheBytes: rapid.SampledFrom([]int64{1, 300, 1 << 20}).Draw(rt, "cache"),
		}
		list := rapid.SliceOfN(rapid.Custom(func(rt *rapid.T) action {
			return action{
				kind: rapid.IntRange(0, actions-1).Draw(rt, "kind"),
				a:    rapid.IntRange(0, 999).Draw(rt, "a"),
				b:    rapid.IntRange(0, 999).Draw(rt, "b"),
			}
		}), 40, 300).Draw(rt, "actions")
		trace, effects := play(testing.TB(failer{t, rt}), cfg, list)
		again, n := play(testing.TB(failer{t, rt}), cfg, list)
		if trace != again || effects != n {
			rt.Fatalf("the same events give %d effects of hash %x, then %d of %x", effects, trace, n, again)
		}
	})
}

// failer is a testing.TB that reports failures to rapid, so that rapid can shrink the
// failing case.
type failer struct {
	testing.TB
	rt *rapid.T
}

func (f failer) Helper()                           {}
func (f failer) Fatal(args ...any)                 { f.rt.Fatal(args...) }
func (f failer) Fatalf(format string, args ...any) { f.rt.Fatalf(format, args...) }
func (f failer) Errorf(format string, args ...any) { f.rt.Errorf(format, args...) }
