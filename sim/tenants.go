package sim

import (
	"slices"
	"strconv"

	"pestle/broker/step"
	"pestle/history"
	"pestle/history/random"
	"pestle/sim/invariant"
	"pestle/sim/network"
	"pestle/sim/tenant"
)

// firstGap is how long a tenant lets a point of the code pass after it has acted on it, in ns.
// The gap doubles each time: rare points are always met, and usual ones a few times.
const firstGap = 50 * millisecond

// tenants is the process of all tenants. No fault is meant for it, and it has no history: the
// checker hears only of what it finds wrong.
type tenants struct {
	*process
	all     []*resident
	resting bool
	rested  int64 // when they began to, last
}

// resident is a tenant, and when it acts.
type resident struct {
	*tenant.Tenant
	next int64                  // virtual time of its next deed
	deaf [step.PointCount]int64 // until when it lets a point pass …
	gap  [step.PointCount]int64 // … and for how long the next time
}

// addTenants adds as many as the plan has; none is active before chaos.
func (w *world) addTenants() {
	t := &tenants{resting: true}
	w.tenants = t
	if w.plan.Workload.Tenants == 0 {
		return
	}
	t.process = w.add("tenants", "", 0)
	t.node = t
	for i := range w.plan.Workload.Tenants {
		name := "tenant-" + strconv.Itoa(i+1)
		draws := random.New(w.plan.Seed, name)
		r := &resident{Tenant: tenant.New(name, draws, t)}
		for point := range r.deaf {
			if r.gap[point] = firstGap; draws.Permille(500) {
				r.deaf[point] = never
			}
		}
		t.all = append(t.all, r)
	}
}

// are reports that a process is the tenants'.
func (t *tenants) are(h network.Host) bool { return t.process != nil && t.host == h }

// own reports that a topic is a tenant's.
func (t *tenants) own(topic string) bool {
	return slices.ContainsFunc(t.all, func(r *resident) bool { return r.Had(topic) })
}

// phase has them act while faults may be active, and rest otherwise.
func (t *tenants) phase(now int64, what string) {
	if t.process == nil {
		return
	}
	if what == history.PhaseQuietEnd || what == history.PhaseVerify {
		t.lookAtChannels(now)
	}
	rest := what != history.PhaseChaos && what != history.PhaseQuietEnd
	if rest && !t.resting {
		t.rested = now
	}
	t.resting = rest
	for _, r := range t.all {
		if r.next = now + r.Pause(); t.resting {
			r.Rest()
		}
	}
	if !t.running {
		t.start(now)
	}
	t.setTimer(now)
}

// settled reports that the brokers have had time for all that tenants asked before their last
// rest. A drain does not wait for that.
func (t *tenants) settled(now int64) bool { return now >= t.rested+t.plan.Phases.Recovery }

// passed has those act at once who listen for a point that a broker has passed.
func (t *tenants) passed(now int64, point step.Point) {
	for _, r := range t.all {
		if !t.resting && now >= r.deaf[point] {
			r.next, r.deaf[point] = now, now+r.gap[point]
			r.gap[point] *= 2
			t.setTimer(now)
		}
	}
}

func (t *tenants) due() (at int64, ok bool) {
	at = never
	for _, r := range t.all {
		at = min(at, r.next)
	}
	return at, !t.resting
}

func (t *tenants) handle(now int64, in *input) {
	n := &in.notice
	if in.event.Kind == evNotice && n.Kind == network.Data {
		t.net.Consumed(now, n.Conn, network.Dialer, len(n.Data))
	}
	for _, r := range t.all {
		switch {
		case in.event.Kind == evTimer:
			if !t.resting && r.next <= now {
				t.lookAtStored(now, r)
				r.next = now + r.Pause()
				r.Act()
			}
		case n.Kind == network.Connected:
			r.Connected(tenant.Conn(n.Conn))
		case n.Kind == network.Data:
			t.wrong(now, t.processes[n.Peer].name, r.Received(tenant.Conn(n.Conn), n.Data))
		case n.Kind == network.Closed || n.Kind == network.Refused:
			t.wrong(now, t.processes[n.Peer].name, r.Closed(tenant.Conn(n.Conn)))
		}
	}
}

func (t *tenants) boot(int64)       {}
func (t *tenants) terminate(int64)  {}
func (t *tenants) gone(int64, bool) {}

// Brokers, Dial, Send, Close and Call are the world of a tenant.
func (t *tenants) Brokers() (names []string) {
	for _, b := range t.brokers {
		if b.ready {
			names = append(names, b.name)
		}
	}
	return names
}

func (t *tenants) Dial(broker string) tenant.Conn {
	return tenant.Conn(t.net.Dial(t.now(), t.host, t.world.process(broker).host))
}

func (t *tenants) Send(c tenant.Conn, data []byte) {
	t.net.Send(t.now(), network.ConnID(c), network.Dialer, data)
}

func (t *tenants) Close(c tenant.Conn) { t.net.Close(t.now(), network.ConnID(c), network.Dialer) }

func (t *tenants) Call(broker string, r step.Request) { t.ask(t.now(), t.world.process(broker), r) }

// sentAway tells them that a broker ends a connection, which may be theirs.
func (t *tenants) sentAway(b *broker, id network.ConnID, l *link) {
	caused := b.stopping || !b.core.TakesPart() || slices.Contains(b.fx.Points, step.PointConsumerSentAway)
	for _, r := range t.all {
		if t.are(l.peer) {
			r.SentAway(b.name, tenant.Conn(id), caused)
		}
	}
}

// lost tells them that a broker has ended.
func (t *tenants) lost(broker string) {
	for _, r := range t.all {
		r.Doubt(broker)
	}
}

// see tells them which topics a broker shows.
func (t *tenants) see(broker string, s *step.Stats) {
	for _, r := range t.all {
		for i := 0; i < len(s.Topics) && !t.resting; i++ {
			r.Sees(broker, s.Topics[i].Name)
		}
	}
}

// witness returns a broker that knows all that any knows; nil: there is none, or a disk has
// lost what nobody could help.
func (t *tenants) witness() *broker {
	if slices.ContainsFunc(t.brokers, func(b *broker) bool { return !b.honest() }) {
		return nil
	}
	for _, b := range t.brokers {
		if b.ready && b.core.TakesPart() && groupsOf(b.core) == t.groups() && !b.lags() {
			return b
		}
	}
	return nil
}

func (t *tenants) lookAtStored(now int64, r *resident) {
	if b := t.witness(); b != nil {
		t.wrong(now, b.name, r.Lacks(b.core.Sums(r.Topic(), b.peek)))
	}
}

// lookAtChannels looks at what is left when they have rested, and all brokers were well.
func (t *tenants) lookAtChannels(now int64) {
	b := t.witness()
	if b == nil || len(t.active) > 0 || !t.settled(now) {
		return
	}
	s := b.stats(now)
	if s == nil {
		return
	}
	replaced := func(name string) bool {
		return !slices.ContainsFunc(s.Cluster, func(m step.Member) bool { return m.ID == t.brokerOf(t.world.process(name)).number })
	}
	for _, r := range t.all {
		t.lookAtStored(now, r)
		if i := slices.IndexFunc(s.Topics, func(x step.TopicStats) bool { return x.Name == r.Topic() }); i >= 0 {
			t.wrong(now, b.name, r.Outlived(s.Topics[i].Channels, replaced))
		}
	}
}

func (t *tenants) wrong(now int64, broker, what string) {
	if what != "" && !t.watch.over() {
		t.breached(now, broker, &invariant.Breach{Name: invariant.Tenants, Detail: what})
	}
}
