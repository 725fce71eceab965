package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"pestle/broker/nsq"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/form"
	"pestle/sim/invariant"
	"pestle/workload"
)

const (
	waitTopic    = probePrefix + "-waits"
	waitChannel  = "c"
	waitMessages = 4
	// waitMargin is how long before a deadline the epilogue stops skipping time, to see
	// whether something happens early.
	waitMargin = second
	// clockError is how far the clocks of two leaders may disagree.
	clockError = 100 * millisecond
)

// waiting is a message whose next delivery the epilogue expects. Times are those of
// epilogue.time.
type waiting struct {
	why       string // what the message waits for
	since     int64  // when the wait began
	length    int64
	notBefore int64 // an earlier delivery is a violation; 0 if any time is allowed
	dueBy     int64 // the message must be due by this time; 0 until the broker has accepted the wait
	rounds    int   // number of further waits before the message is finished
	finished  bool

	// A wait is volatile while only the leader knows of it: a message timeout, or a
	// requeue that is not committed yet.
	volatile  bool
	held      bool // the message is in flight, or was when its connection ended
	terms     uint64
	last      probeMessage
	delivered int64 // when last was delivered
}

// waitCheck is the state of checkLongWaits.
type waitCheck struct {
	*epilogue
	messages  []*waiting
	timeout   int64 // message timeout, in ns
	downtime  int64 // total time that was skipped while brokers were down, in ns
	consumers []*probeConsumer
	far       map[string]int64 // due times of the workload's messages that were deferred beyond its end, by ID

	silent      *probeConn // a client that never answers heartbeats
	silentSince int64
	interval    int64 // heartbeat interval of silent, in ns
}

// checkLongWaits publishes, requeues and holds messages for up to the longest times that the
// brokers allow. It then skips from deadline to deadline, with restarts and leader changes in
// between, and checks that each wait ends neither early nor late.
//
// The longest time is between an hour and five years. Each delivery must also have the next
// attempt count. After two restarts, a deferred message may be late by the first downtime.
func (e *epilogue) checkLongWaits() {
	e.check = invariant.LongWaits
	k := &waitCheck{epilogue: e}
	k.timeout = max(10*second, k.drawDuration(e.limits.MaxMsgTimeoutMS))
	k.subscribe(waitTopic, waitChannel, k.onMessage)
	k.subscribeToWorkload()
	k.publish()
	k.connectSilent()
	disruptions := e.draws.Between(1, 2)
	for k.sync(); !e.halted(); k.sync() {
		m := k.next()
		if m == nil {
			break
		}
		if disruptions > 0 && e.draws.Permille(300) {
			disruptions--
			k.disrupt(e.draws.Below(max(1, m.dueBy-e.time())))
			continue
		}
		k.passDeadline(m)
	}
	k.checkWorkloadDrained()
}

// drawDuration returns a duration in ns of at most limit ms: often the limit itself, or a
// value next to a power of two.
func (k *waitCheck) drawDuration(limit int64) int64 {
	ms := limit
	switch k.draws.Below(3) {
	case 0:
		ms = k.draws.Between(limit/100, limit)
	case 1:
		ms = min(limit, 1<<k.draws.Between(15, 34)+k.draws.Between(-1, 1))
	}
	return ms * millisecond
}

func (k *waitCheck) subscribe(topic, channel string, onMessage func(probeMessage)) {
	s := &probeConsumer{
		e: k.epilogue, topic: topic, channel: channel, ready: waitMessages, onMessage: onMessage,
		identify: fmt.Sprintf(`"heartbeat_interval":%d,"msg_timeout":%d`, k.limits.MaxHeartbeatMS, k.timeout/millisecond),
	}
	k.consumers = append(k.consumers, s)
	s.connect()
}

// publish publishes the deferred messages. A message whose publish fails is not tracked.
func (k *waitCheck) publish() {
	c := k.dial(k.anyMember(), "")
	c.reply()
	for i := range waitMessages {
		m := &waiting{rounds: int(k.draws.Below(3))}
		k.messages = append(k.messages, m)
		k.begin(m, "the delay of its DPUB", k.drawDuration(k.limits.MaxDeferMS))
		c.send(withBody(fmt.Sprintf("DPUB %s %d", waitTopic, m.length/millisecond), []byte(strconv.Itoa(i))))
	}
	for _, m := range k.messages {
		m.finished = c.reply() != nsq.OK
	}
	c.close()
}

func (k *waitCheck) begin(m *waiting, why string, length int64) {
	m.why, m.since, m.length = why, k.time(), length
	m.notBefore, m.dueBy, m.terms = m.since+length, 0, k.terms()
}

// terms returns a number that changes with every election.
func (k *waitCheck) terms() (sum uint64) {
	for group := range k.groups() {
		latest := uint64(0)
		for _, b := range k.members {
			if b.ready {
				latest = max(latest, b.core.View(group).Term)
			}
		}
		sum += latest
	}
	return sum
}

// interrupted reports whether the broker may have forgotten a wait.
func (k *waitCheck) interrupted(m *waiting) bool {
	return m.volatile && (m.terms != k.terms() || m.last.conn.closed)
}

// onMessage judges a delivery, and finishes, requeues or holds the message.
func (k *waitCheck) onMessage(d probeMessage) {
	from := d.conn.broker.name
	i, err := strconv.Atoi(string(d.body))
	if err != nil || i < 0 || i >= len(k.messages) {
		k.violate(from, "%s delivered a message that was never published: %.40q", from, d.body)
		return
	}
	m := k.messages[i]
	if !m.finished && k.time() < m.notBefore-clockError && !k.interrupted(m) {
		k.violate(from, "%s delivered a message after %s, but %s is %s", from, formatWait(k.time()-m.since), m.why, formatWait(m.length))
	}
	if m.last.conn != nil && !m.finished && !k.interrupted(m) && m.terms == k.terms() && d.attempts != max(m.last.attempts, m.last.attempts+1) {
		k.violate(from, "%s delivered a message with attempt count %d after a delivery with %d", from, d.attempts, m.last.attempts)
	}
	m.last, m.delivered, m.volatile, m.held = d, k.time(), true, false
	m.rounds--
	switch {
	case m.finished || m.rounds < 0:
		m.finished = true
		d.conn.command("FIN %s", d.id)
	case k.draws.Permille(400):
		m.held = true
		k.begin(m, "its timeout", k.timeout)
		m.notBefore -= waitMargin / 2 // the timeout began before the message arrived
	default:
		k.begin(m, "the delay of its REQ", k.drawDuration(k.limits.MaxRequeueMS))
		ms := m.length / millisecond
		if ms == k.limits.MaxRequeueMS {
			ms += k.draws.Below(3) * k.draws.Between(1, ms) // a longer delay is shortened to the limit
		}
		d.conn.command("REQ %s %d", d.id, ms)
	}
}

func formatWait(ns int64) string { return form.FormatDuration(ns - ns%millisecond) }

// sync waits until the brokers have received and committed everything that the consumers
// sent, and then fixes the latest due time of each wait that began meanwhile.
func (k *waitCheck) sync() {
	synced := k.poll(func() bool {
		for _, s := range k.consumers {
			s.connect()
			s.keepAlive()
		}
		before, held := k.progress()
		s := k.channelStats(waitTopic, waitChannel)
		k.settle()
		after, _ := k.progress()
		later := k.channelStats(waitTopic, waitChannel) // a message may have become due, and be on its way
		return s != nil && later != nil && max(s.InFlight, later.InFlight) <= held && before == after
	})
	if !synced {
		k.violate(k.members[0].name, "messages stayed in flight for %d s after their consumer had finished or requeued them", epiloguePatience/second)
	}
	for _, m := range k.messages {
		switch {
		case k.interrupted(m):
			m.notBefore, m.dueBy, m.terms = 0, 0, k.terms()
			m.length = max(m.length, k.timeout)
			m.volatile, m.last.conn = false, nil
		case !m.held:
			m.volatile = false
		}
		if m.dueBy == 0 {
			m.dueBy = k.time() + m.length
		}
	}
	k.checkSilent()
}

// progress returns a number that changes with every delivery, and how many messages may be
// in flight although the consumer has nothing left to send.
func (k *waitCheck) progress() (changes, held int64) {
	for _, m := range k.messages {
		changes += m.delivered
		if m.held || k.interrupted(m) || m.notBefore == 0 {
			held++
		}
	}
	return changes, held
}

// next returns the unfinished message that is due first, or nil if there is none.
func (k *waitCheck) next() (first *waiting) {
	for _, m := range k.messages {
		if !m.finished && (first == nil || m.dueBy < first.dueBy) {
			first = m
		}
	}
	return first
}

// passDeadline takes one step towards a message's delivery. It first skips to just before
// the earliest time allowed, and when called again, to the latest.
func (k *waitCheck) passDeadline(m *waiting) {
	if ahead := m.notBefore - waitMargin - k.time(); ahead > 0 {
		k.skip(ahead)
		return
	}
	if m.held && m.volatile && m.why == "its timeout" && k.time() < m.notBefore-waitMargin/2 && k.draws.Permille(500) {
		k.touch(m)
		return
	}
	k.skip(m.dueBy - k.time())
	before := m.delivered
	if !k.poll(func() bool { k.consumers[0].connect(); return m.delivered != before || k.interrupted(m) }) {
		k.violate(k.members[0].name, "a message was not delivered after %s, although %s is %s", formatWait(k.time()-m.since), m.why, formatWait(m.length))
	}
}

// touch extends a message's timeout, which the brokers cap at the longest message timeout.
func (k *waitCheck) touch(m *waiting) {
	m.last.conn.command("TOUCH %s", m.last.id)
	k.begin(m, "its timeout after a TOUCH", min(k.timeout, m.delivered+k.limits.MaxMsgTimeoutMS*millisecond-k.time()))
	m.notBefore -= waitMargin / 2
	k.sleep(waitMargin / 3) // a TOUCH has no reply, and may have to reach another broker
}

// disrupt restarts one or all brokers, and skips the given time while they are down.
func (k *waitCheck) disrupt(downtime int64) {
	// A broker that starts a new journal file while it restarts rewrites its unapplied
	// entries, and then forgets that downtime at its next restart. Deferred messages are
	// late by that much.
	for _, m := range k.messages {
		m.dueBy += k.downtime
	}
	k.downtime += downtime
	k.silent.close()
	k.silent = nil
	victims := k.members
	if t := k.members[0].core.Meta.ByName[waitTopic]; t != nil && k.draws.Permille(500) {
		victims = []*broker{k.brokerOf(k.world.process(k.leaderOf(t.Group)))}
	}
	graceful, power := len(victims) == 1 && k.draws.Permille(300), k.draws.Permille(500)
	for _, b := range victims {
		if k.announce("restarts %s", b.name); graceful {
			k.stopMember(b)
		}
		b.kill(k.now(), power)
	}
	for _, c := range k.conns {
		if !c.broker.running {
			c.close()
		}
	}
	k.await(epiloguePatience, func() bool { return !k.peers.InTransit() })
	k.skip(downtime)
	k.startMembers()
	k.connectSilent()
}

// connectSilent connects a client that asks for a long heartbeat interval and then sends
// nothing.
func (k *waitCheck) connectSilent() {
	k.interval = max(10*second, k.drawDuration(k.limits.MaxHeartbeatMS))
	k.silent = k.dial(k.anyMember(), fmt.Sprintf(`"heartbeat_interval":%d`, k.interval/millisecond))
	k.silent.reply()
	k.silentSince = k.time()
}

// checkSilent checks that the silent client gets a heartbeat after one interval, and is
// disconnected after two.
func (k *waitCheck) checkSilent() {
	c, silence := k.silent, k.time()-k.silentSince
	problem := ""
	switch {
	case silence < k.interval-waitMargin && c.beats > 0:
		problem = "sent it a heartbeat"
	case silence < 2*k.interval-waitMargin && c.closed:
		problem = "disconnected it"
	case silence > k.interval+waitMargin && !k.await(epiloguePatience, func() bool { return c.beats > 0 || c.closed }):
		problem = "had sent it no heartbeat"
	case silence > 2*k.interval+waitMargin && !k.await(epiloguePatience, func() bool { return c.closed }):
		problem = "had not disconnected it"
	}
	if problem != "" {
		k.violate(c.broker.name, "a client asked for a heartbeat interval of %s, and after %s of silence %s %s", formatWait(k.interval), formatWait(silence), c.broker.name, problem)
	}
	k.await(epiloguePatience, k.isSettled)
}

// subscribeToWorkload consumes the messages that the workload deferred beyond its own end.
// They have been through all of the run's faults. A clock fault may change their due times.
func (k *waitCheck) subscribeToWorkload() {
	if k.plan.Workload.Producers[0].FarPermille == 0 || slices.ContainsFunc(k.plan.Faults, func(f faults.Fault) bool {
		_, isClock := clockInjection(f.Kind)
		return isClock
	}) {
		return
	}
	k.far = map[string]int64{}
	for i := range k.record.streams {
		for line := range k.record.streams[i].all {
			if line.Ev == history.Attempt && line.Defer >= workload.Far {
				k.far[line.ID] = cmp.Or(k.far[line.ID], line.T+line.Defer)
			}
		}
	}
	for _, c := range k.plan.Workload.Consumers {
		if !slices.ContainsFunc(k.consumers[1:], func(s *probeConsumer) bool { return s.channel == c.Channel }) {
			k.subscribe(k.plan.Workload.Topic, c.Channel, k.onWorkloadMessage)
		}
	}
}

func (k *waitCheck) onWorkloadMessage(d probeMessage) {
	d.conn.command("FIN %s", d.id)
	m, _, err := workload.Decode(k.plan.Workload.Topic, "", d.body)
	if id := m.ID.String(); err == nil && k.time() < k.far[id]-waitMargin {
		k.violate(d.conn.broker.name, "%s delivered the deferred message %s of the workload %s early", d.conn.broker.name, id, formatWait(k.far[id]-k.time()))
	}
}

// checkWorkloadDrained checks that no message of the workload is still deferred once its
// longest delay has passed.
func (k *waitCheck) checkWorkloadDrained() {
	if len(k.far) == 0 {
		return
	}
	k.skip(nsq.DefaultLimits().MaxDeferMS*millisecond + k.downtime - k.skipped)
	for _, s := range k.consumers[1:] {
		if !k.poll(func() bool {
			s.connect()
			stats := k.channelStats(s.topic, s.channel)
			return stats != nil && stats.Depth+stats.Deferred == 0
		}) {
			k.violate(k.members[0].name, "channel %s still has deferred messages of the workload after %s, which is more than their delay", s.channel, formatWait(k.skipped))
		}
	}
}
