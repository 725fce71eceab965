package run

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

// failingHost is a host whose brokers work until a fault first ends one. It reports what the checker would.
type failingHost struct {
	m       *Machine
	restart string // the behaviour of a restarted broker: "exits", "exits slowly", "hangs" or "idles"
	now     int64
	queue   []Event
	exitAt  map[string]int64
	boundAt int64 // when the brokers had to serve again, or 0
	lateAt  int64 // when they start to work again, or 0 for never
	imposed []int64
}

func (h *failingHost) isDown() bool { return h.boundAt != 0 && (h.lateAt == 0 || h.now < h.lateAt) }

func (h *failingHost) execute(e Effect) {
	switch e.Kind {
	case Start:
		h.start(e.Process)
	case Create:
		h.queue = append(h.queue, Event{Kind: Created})
	case Look:
		survey := history.Survey{Leader: "broker-1"}
		if h.isDown() {
			survey.Leader = ""
		}
		h.queue = append(h.queue, Event{Kind: Surveyed, Survey: survey})
	case Impose:
		h.imposed = append(h.imposed, h.now)
		h.queue = append(h.queue, Event{Kind: Touched, Ref: e.Fault.Ref, Process: e.Fault.Target}, Event{Kind: Exited, Process: e.Fault.Target})
	case Kill:
		h.queue = append(h.queue, Event{Kind: Exited, Process: e.Process})
	case Stop:
		h.queue = append(h.queue, Event{Kind: Exited, Process: e.Process, End: InOrder})
	}
}

func (h *failingHost) start(name string) {
	p := h.m.process(name)
	if p.Role == faults.Broker && p.incarnations > 1 && h.boundAt == 0 {
		h.boundAt = h.now + h.m.plan.Phases.Recovery
	}
	switch {
	case p.Role != faults.Broker || !h.isDown() || h.restart == "idles":
		h.queue = append(h.queue, Event{Kind: Ready, Process: name})
	case h.restart == "exits":
		h.exitAt[name] = h.now
	case h.restart == "exits slowly":
		h.exitAt[name] = h.now + 40*second
	}
}

// report queues the events of the current moment.
func (h *failingHost) report() {
	for _, p := range h.m.processes {
		isStarting := p.Role == faults.Broker && p.running && !p.ready
		switch at, exits := h.exitAt[p.Name]; {
		case exits && h.now >= at:
			delete(h.exitAt, p.Name)
			h.queue = append(h.queue, Event{Kind: Exited, Process: p.Name, End: ByItself})
		case isStarting && !h.isDown():
			h.queue = append(h.queue, Event{Kind: Ready, Process: p.Name})
		case isStarting && h.now > h.boundAt:
			h.queue = append(h.queue, Event{Kind: Overdue, Process: p.Name})
		}
	}
	if h.isDown() && h.now > h.boundAt {
		h.queue = append(h.queue, Event{Kind: Down})
	}
	if !h.isDown() && h.m.process("producer-1").ready && h.m.settled(faults.Broker) {
		serveOneMessage(h.m, h.now)
	}
}

// serveOneMessage shows the machine a message that is acknowledged and delivered.
func serveOneMessage(m *Machine, now int64) {
	for _, ev := range []string{fmt.Sprint("published m", now), fmt.Sprint("delivered m", now, " consumer-a-1")} {
		_, lines := eventOf(ev, now)
		for _, line := range lines {
			m.Observe(now, line)
		}
	}
}

func (h *failingHost) run(plan scenarios.Plan) {
	h.m, h.exitAt = New(Config{Plan: plan, RealTime: true, Administers: true}), map[string]int64{}
	for h.now = second; !h.m.Over() && h.now < 30*minute; h.now += holdBack {
		h.report()
		pending := append(h.queue, Event{})
		h.queue = nil
		for _, ev := range pending {
			var fx Effects
			h.m.Step(h.now, ev, &fx)
			for _, e := range fx.List {
				h.execute(e)
			}
		}
	}
}

// failingPlans returns plans that first kill all brokers, and have much left to do after that.
func failingPlans(nodes int) map[string]scenarios.Plan {
	after := func(episode int, rest ...faults.Fault) []faults.Fault {
		var kills []faults.Fault
		for _, name := range []string{"broker-1", "broker-2", "broker-3"}[:nodes] {
			kill := at(1000, faults.Kill, name, 100)
			kill.Episode = episode
			kills = append(kills, kill)
		}
		return append(kills, rest...)
	}
	long := func(plan scenarios.Plan) scenarios.Plan {
		plan.Phases.Chaos, plan.Phases.Quiet = 10*minute, nil
		return plan
	}
	plans := map[string]scenarios.Plan{
		"episodes":   episodePlan(after(1, stepOf(2, 1005, faults.Kill, faults.Leader), stepOf(3, 1010, faults.Kill, faults.Leader))...),
		"a list":     long(planOf(after(0, at(30_000, faults.Kill, "broker-1", 100), at(200_000, faults.Kill, faults.Leader, 100))...)),
		"groups":     planOf(after(0, inGroup(at(2000, faults.Kill, faults.Leader, 100)), inGroup(at(3000, faults.Kill, faults.Leader, 100)))...),
		"operations": planOf(after(0, at(2000, faults.RollingRestart, "broker-1", 100), at(3000, faults.RollingRestart, "broker-1", 100))...),
		"the end":    planOf(after(0)...),
	}
	for name, plan := range plans {
		plan.Target.Nodes = nodes
		plan.Phases.Recovery, plan.Phases.DrainWithin, plan.Phases.ReadReplicas = 8*second, 3*minute, true
		plans[name] = plan
	}
	return plans
}

func TestARunWhoseBrokersDoNotComeBackEndsSoonAfterItsBound(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		for name, plan := range failingPlans(nodes) {
			for _, restart := range []string{"exits", "exits slowly", "hangs", "idles"} {
				h := failingHost{restart: restart}
				h.run(plan)
				if after := h.now - h.boundAt; after > lateWithin+5*second {
					t.Errorf("%s, %d nodes, a broker that %s: the run ended %d s after its bound", name, nodes, restart, after/second)
				}
				if last := slices.Max(h.imposed); last > h.boundAt+second {
					t.Errorf("%s, %d nodes, a broker that %s: a fault started %d s after the bound", name, nodes, restart, (last-h.boundAt)/second)
				}
				if why := strings.Join(h.m.LeftOut(), "; "); !strings.Contains(why, EndedEarly) || nodes == 1 && strings.Contains(why, "majority") {
					t.Errorf("%s, %d nodes, a broker that %s: the run has left out %q", name, nodes, restart, why)
				}
			}
		}
	}
}

func TestARunGoesOnIfItsBrokersComeBackLate(t *testing.T) {
	for _, name := range []string{"episodes", "a list"} {
		h := failingHost{restart: "hangs", lateAt: 95 * second}
		h.run(failingPlans(3)[name])
		if slices.Max(h.imposed) < h.lateAt {
			t.Errorf("%s: no fault followed the return", name)
		}
		if why := strings.Join(h.m.LeftOut(), "; "); why != "" {
			t.Errorf("%s: the run has left out %q", name, why)
		}
	}
}

func TestARunGoesOnWithoutAMinority(t *testing.T) {
	m := bootedWith(t, Config{Plan: planOf(), RealTime: true})
	play(t, m, []script{{1000, "exited broker-1 crashed", "crashed broker-1"}, {2000, "overdue broker-1", "restarted broker-1, start broker-1"}})
	m.Step(2*second+lateWithin, Event{}, &Effects{})
	if !m.process("broker-1").givenUp {
		t.Error("the run still waits for the broker")
	}
	if m.Over() {
		t.Errorf("the run has ended: %q", m.LeftOut())
	}
}

func TestAReportFromBeforeTheLatestAckIsNoOutage(t *testing.T) {
	m := bootedWith(t, Config{Plan: failingPlans(3)["a list"], RealTime: true})
	play(t, m, []script{{500, "acks 1", ""}, {600, "down", ""}})
	if m.outage.overdue {
		t.Error("the brokers count as down")
	}
}

func TestARunGoesOnIfItsBrokersComeBackToIdleClients(t *testing.T) {
	plan := planOf()
	plan.Phases.Chaos, plan.Phases.Quiet = 10*minute, nil
	for event, ends := range map[string]bool{"down": true, "not-down": false} {
		m := bootedWith(t, Config{Plan: plan, RealTime: true})
		play(t, m, []script{{20_000, "down", ""}, {21_000, event, ""}})
		m.Step(m.now+lateWithin, Event{}, &Effects{})
		if m.Over() != ends {
			t.Errorf("after the event %s, the run has left out %q", event, m.LeftOut())
		}
	}
}

func TestADrainThatTimesOutInAnOutageEndsTheRun(t *testing.T) {
	plan := planOf()
	plan.Phases.Quiet = nil
	play(t, bootedWith(t, Config{Plan: plan, RealTime: true}), []script{
		{20_000, "down", "phase heal, phase drain, drain producer-1, look"},
		{30_000, "-", "slow-status, backlog a, phase verify, done"},
	})
}

// A later episode may still show a loss, because a restart can end a quarantine.
func TestQuarantinedBrokersNeitherHoldUpNorEndTheEpisodes(t *testing.T) {
	plan := episodePlan(stepOf(1, 1000, faults.Kill, faults.Follower(2)), stepOf(2, 1005, faults.Kill, "broker-1"))
	m := bootedWith(t, Config{Plan: plan, RealTime: true})
	m.quarantined(m.process("broker-2"), "it has no vote")
	play(t, m, []script{{1000, "-", "episode-began, look"}, {1000, "survey broker-1 0", ""}})
	m.quarantined(m.process("broker-3"), "it has no vote")
	for now := second; now < 2*second+brokenWithin; now += holdBack {
		serveOneMessage(m, now)
		m.Step(now, Event{}, &Effects{})
	}
	if got := m.episodes.current.number; got != 2 {
		t.Errorf("the run is in episode %d, and has left out %q", got, m.LeftOut())
	}
}

func TestAStalledDrainEndsEarlyOnlyAfterALoss(t *testing.T) {
	stalled := func() *Machine {
		plan := planOf()
		plan.Phases.Quiet, plan.Phases.DrainWithin = nil, minute
		m := bootedWith(t, Config{Plan: plan, RealTime: true, KeepsFinished: true})
		play(t, m, []script{
			{20_000, "acks 1", "phase heal, phase drain, drain producer-1, look"}, {20_000, "sentinel", ""},
			{25_000, "consumed", ""}, {32_999, "-", ""}, {33_000, "-", "seek loss"},
		})
		return m
	}
	play(t, stalled(), []script{{34_000, "loss", "backlog a, phase verify, stop consumer-a-1, stop producer-1"}})
	play(t, stalled(), []script{{79_999, "-", ""}})
}
