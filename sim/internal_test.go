package sim

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim/internal/chance"
	"pestle/sim/internal/disk"
	"pestle/sim/internal/network"
	"pestle/sim/internal/simdir"
	"pestle/sim/internal/simhttp"
	"pestle/sim/invariant"
)

// small returns a plan with one producer and one consumer.
func small(t *testing.T) scenarios.Plan {
	t.Helper()
	scenario, err := scenarios.Load("../scenarios/first-light.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	p, err := scenarios.Expand(scenario, 1)
	if err != nil {
		t.Fatal(err)
	}
	p.Faults, p.Phases.Quiet = nil, nil
	p.Phases.WarmUpAcks, p.Phases.WarmUpWithin = 1e9, 3600*second // stay in warm-up so that the test controls the run
	p.Workload.Producers, p.Workload.Consumers = p.Workload.Producers[:1], p.Workload.Consumers[:1]
	return p
}

// booted returns a simulation that has completed its boot phase.
func booted(t *testing.T, p scenarios.Plan) *world {
	t.Helper()
	var source raftRandom
	done, err := chance.Lend(&source)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(done)
	var mounts simdir.Mounts
	t.Cleanup(mounts.Close)
	var servers simhttp.Servers
	t.Cleanup(servers.Close)
	w, err := newWorld(Options{Plan: p, mount: mounts.Mount, openHTTP: servers.Open}, &source)
	if err != nil {
		t.Fatal(err)
	}
	w.begin()
	if !w.run(never, func() bool { return w.runMachine.Progress().Phase == history.PhaseWarmUp }) {
		t.Fatal(w.failed)
	}
	return w
}

// A broker that rejects its own journal fails at every restart. The run then continues
// without it and records that in the history.
func TestRefusalIsNoted(t *testing.T) {
	w := booted(t, small(t))
	w.run(w.now()+2*second, func() bool { return w.record.acks > 50 })
	b := w.brokers[0]
	b.disk.Inject(disk.Fault{Kind: disk.BitRot, Times: 500})
	b.kill(w.now(), false)
	w.run(w.now()+5*second, func() bool { return false })
	var notes []string
	for _, e := range w.record.streams[0].events() {
		if e.Target == b.name && e.What != history.NoteReady && e.What != history.NoteRestarted {
			notes = append(notes, e.What)
		}
	}
	want := []string{"crashed", "exited", "exited", "exited", "exited", "exited", "absent"}
	if !slices.Equal(notes, want) || w.failed != nil || b.running {
		t.Errorf("noted %q, want %q; %v", notes, want, w.failed)
	}
}

// A panic in the broker counts as a crash: its log ends with the location of the panic, and
// it is restarted.
func TestPanicIsACrash(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	w.frames = func() string { return "core.Step:7" }
	b.requests = append(b.requests, &request{asked: nil}) // a nil request makes the core panic
	b.post(w.now(), evRequest, uint64(len(b.requests)-1))
	crashed := func() bool {
		return slices.ContainsFunc(w.record.streams[0].events(), func(e history.Event) bool {
			return e.What == history.NoteCrashed && strings.HasPrefix(e.Text, "panic: ") && strings.HasSuffix(e.Text, " at core.Step:7")
		})
	}
	if !w.run(w.now()+second, crashed) || b.running {
		t.Fatalf("no crash is noted; running: %v", b.running)
	}
	if !w.run(w.now()+5*second, func() bool { return b.ready }) {
		t.Errorf("it is not ready again; %v", w.failed)
	}
}

// A request gets no reply if its broker exits first.
func TestRequestToAnEndedBroker(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0].process
	asked := w.sendRequest(w.now(), b, step.Request{Kind: step.ReqStats})
	b.end(w.now(), false)
	w.run(w.now()+second, func() bool { return false })
	if w.requests[asked].reply != nil {
		t.Error("a broker that had ended answered")
	}
	b.start(w.now())
	w.run(w.now()+second, func() bool { return w.brokers[0].ready })
	again := w.sendRequest(w.now(), b, step.Request{Kind: step.ReqStats})
	w.run(w.now()+second, func() bool { return w.requests[again].reply != nil })
	if w.requests[again].reply == nil {
		t.Error("its successor did not")
	}
}

// A paused process's inputs and timers are queued in order, while its kernel keeps running.
func TestPause(t *testing.T) {
	w := booted(t, small(t))
	b, p := w.brokers[0], w.process("producer-1")
	w.run(w.now()+second, func() bool { return w.record.acks >= 10 })
	b.paused = true
	acks, steps := w.record.acks, w.trace.events
	w.run(w.now()+50*millisecond, func() bool { return false })
	if w.record.acks > acks+8 || w.trace.events == steps {
		t.Errorf("a paused broker acknowledged %d messages in 50 ms", w.record.acks-acks)
	}
	if len(b.inbox) == 0 {
		t.Error("nothing waits for it")
	}
	id := w.net.Dial(w.now(), p.host, b.host)
	up := false
	for range 100 { // the kernel still accepts connections
		ev, ok := w.queue.Take(w.now() + millisecond)
		if !ok {
			continue
		}
		if ev.To == networkActor {
			for _, n := range w.net.Step(ev.At, ev) {
				up = up || n.Conn == id && n.Kind == network.Connected
				w.notify(ev.At, []network.Notice{n})
			}
			continue
		}
		w.dispatch(ev)
	}
	if !up {
		t.Error("a paused broker's kernel did not take a connection")
	}
	b.resume(w.now())
	w.run(w.now()+second, func() bool { return w.record.acks > acks+20 })
	if w.record.acks <= acks+20 || w.failed != nil {
		t.Errorf("after the pause %d acks more, %v", w.record.acks-acks, w.failed)
	}
}

// Pending events of an exited process are not delivered to it after a restart.
func TestEventsDoNotOutliveTheirProcess(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	b.disk.Inject(disk.Fault{Kind: disk.Slow, Factor: 5000})
	w.run(w.now()+second, func() bool { return b.dir.Busy(simdir.Writer) })
	if !b.dir.Busy(simdir.Writer) {
		t.Fatal("no change of the disk was begun")
	}
	b.end(w.now(), false)
	b.disk.Heal(disk.Slow)
	b.start(w.now())
	w.run(w.now()+10*second, func() bool { return false })
	if w.failed != nil || !b.ready {
		t.Errorf("ready %v, %v", b.ready, w.failed)
	}
}

// A stuck disk starts no operation, however often it is retried. After healing, it resumes
// where it stopped.
func TestStuckDisk(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	how, _ := injectionOf(faults.DiskStuck)
	a := action{process: b.process}
	how.begin(w, w.now(), a)
	acks := w.record.acks
	w.run(w.now()+second, func() bool { return false })
	if w.record.acks > acks+8 || b.disk.Bites(disk.Stuck) != 1 {
		t.Errorf("%d acks and %d bites with a stuck disk", w.record.acks-acks, b.disk.Bites(disk.Stuck))
	}
	if !b.dir.SyncHangs() {
		t.Error("no sync is waiting for the stuck disk")
	}
	for _, p := range w.processes[1:] {
		p.end(w.now(), false) // stop the clients so that nothing else wakes the broker
	}
	w.run(w.now()+10*second, func() bool { return false })
	how.end(w, w.now(), a)
	if !b.dir.Busy(simdir.Writer) || b.dir.SyncHangs() {
		t.Error("the disk does not go on once it is healed")
	}
}

// A timer that was dropped while the clock was frozen is set again when the clock resumes,
// even if no other event occurs.
func TestThawSetsTheTimer(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	how, _ := injectionOf(faults.ClockFreeze)
	a := action{process: b.process}
	how.begin(w, w.now(), a)
	for _, p := range w.processes[1:] {
		p.end(w.now(), false)
	}
	w.run(w.now()+10*second, func() bool { return false })
	if b.timerFor != never {
		t.Fatal("a timer is set on a clock that stands still")
	}
	how.end(w, w.now(), a)
	if b.timerFor == never {
		t.Error("no timer is set after the thaw")
	}
}

// A frozen clock delays timers and nothing else.
func TestFrozenClock(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	b.clock.Freeze(w.now())
	b.resetTimer(w.now())
	acks := w.record.acks
	w.run(w.now()+second, func() bool { return false })
	if w.record.acks < acks+10 {
		t.Errorf("%d acks in a second with a frozen clock", w.record.acks-acks)
	}
	if _, ok := b.due(); ok {
		t.Error("a timer is due on a clock that stands still")
	}
	b.clock.Thaw(w.now())
	b.resetTimer(w.now())
	if _, ok := b.due(); !ok || b.timerFor == never {
		t.Error("no timer is set after the thaw")
	}
}

// Every part of an event affects the trace hash.
func TestTrace(t *testing.T) {
	seen := map[uint64]string{}
	for name, add := range map[string]func(*trace){
		"nothing":         func(*trace) {},
		"words":           func(t *trace) { t.words(1, 2) },
		"the other way":   func(t *trace) { t.words(2, 1) },
		"bytes":           func(t *trace) { t.bytes([]byte("abc")) },
		"other bytes":     func(t *trace) { t.bytes([]byte("abd")) },
		"text":            func(t *trace) { t.text("a longer text") },
		"the end differs": func(t *trace) { t.text("a longer texu") },
		"twice":           func(t *trace) { t.words(1, 2); t.words(1, 2) },
	} {
		trace := newTrace()
		add(&trace)
		if other, had := seen[trace.sum()]; had {
			t.Errorf("%q and %q have one hash", name, other)
		}
		seen[trace.sum()] = name
	}
}

// When the harness reports that a channel was deleted and re-created, the channel exists
// and receives every message published from then on.
func TestRecreatedChannelReceivesMessages(t *testing.T) {
	p := small(t)
	p.Target.Nodes = 3
	w := booted(t, p)
	done := func() bool { return len(w.adminTasks[len(w.adminTasks)-1].todo) == 0 }
	w.create(w.now(), []string{"idle"}) // a channel that no consumer creates by subscribing
	w.run(w.now()+second, done)
	injectNow(w, faults.Fault{Kind: faults.Latency, Target: "broker-2", Delay: 50 * millisecond}) // broker-2 learns of every change late
	for range 3 {
		w.operate(w.now(), scenarios.Deed{Do: scenarios.Renew, Channel: "idle"}, []string{"idle"})
		w.run(w.now()+second, done)
		w.run(w.now()+second, func() bool { return false }) // wait until all brokers have the change
		if _, there := w.pollStatus().Left["idle"]; !there {
			t.Fatal("the leader does not have it")
		}
	}
}

// A FIN that arrives while the broker is shutting down may be lost, because NSQ never
// acknowledges a FIN.
func TestAFinishDuringAStopMayBeLost(t *testing.T) {
	p := small(t)
	p.Workload.Producers[0].Interval = 100 * millisecond
	w := booted(t, p)
	b := w.brokers[0]
	injectNow(w, faults.Fault{Kind: faults.DiskSlow, Target: b.name, Factor: 50}) // makes the broker's final sync slow
	injectNow(w, faults.Fault{Kind: faults.Latency, Target: b.name, Delay: 20 * millisecond})
	for range 20 {
		w.run(w.now()+second, func() bool { return false })
		b.post(w.now(), evTerminate, 0)
		w.run(w.now()+second, func() bool { return !b.running })
		w.run(w.now()+5*second, func() bool { return b.ready })
	}
	if w.watch.over() {
		t.Error(w.watch.violation.Detail)
	}
}

// Acknowledging a message before it is stored is recorded as a violation but does not end
// the run, because a later leader failure may show real data loss. Any other invariant
// violation ends the run.
func TestOnlyPrematureAckContinuesRun(t *testing.T) {
	w := booted(t, small(t))
	for _, name := range []string{invariant.Acknowledged, invariant.Order} {
		w.reportViolation(w.now(), "broker-1", &invariant.Breach{Name: name, Detail: "for the test"})
		if over := name != invariant.Acknowledged; w.over() != over {
			t.Errorf("after %s the run is over: %t, want %t", name, w.over(), over)
		}
	}
}

func TestARunThatContinuesReportsEachInvariantOnce(t *testing.T) {
	p := small(t)
	p.Simulation.PastInvariants = true
	w := booted(t, p)
	var notes []string
	w.record.sink = func(e *history.Event) error {
		if e.What == history.NoteInvariant {
			notes = append(notes, e.Text)
		}
		return nil
	}
	for _, detail := range []string{"first", "again"} {
		for _, name := range []string{invariant.Order, invariant.NoLeaks} {
			w.reportViolation(w.now(), "broker-1", &invariant.Breach{Name: name, Detail: detail})
		}
	}
	w.run(w.now()+2*second, func() bool { return false })
	if want := []string{invariant.Order + ": first", invariant.NoLeaks + ": first"}; !slices.Equal(notes, want) {
		t.Errorf("the history has %q, want %q", notes, want)
	}
}

// A leader steps down when its disk hangs. A broker that stays leader after it was asked to
// give up leadership is reported as a violation.
func TestAnUnfitLeaderIsFound(t *testing.T) {
	testsize.Large(t)
	p := small(t)
	p.Target.Nodes = 3
	w := booted(t, p)
	w.run(w.now()+5*second, func() bool { return false })
	stuck := faults.Fault{Kind: faults.DiskStuck, Target: w.leaderOf(w.workloadGroup())}
	heal := injectNow(w, stuck)
	w.active = append(w.active, stuck) // it explains the broker's waits
	w.run(w.now()+5*second, func() bool { return false })
	heal()
	w.active = nil
	w.run(w.now()+5*second, func() bool { return false })
	if w.watch.over() {
		t.Fatal(w.watch.violation.Detail)
	}
	// Make the checks expect the leader to step down, without asking it to.
	w.brokerOf(w.process(w.leaderOf(w.workloadGroup()))).draining = true
	w.run(w.now()+5*second, w.watch.over)
	if b := w.watch.violation; b == nil || b.Name != invariant.StepsDown {
		t.Errorf("found %+v", b)
	}
}
