package sim

import (
	"slices"
	"testing"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim/internal/network"
	"pestle/sim/internal/schedule"
)

// TestConditionOf checks how each kind of network fault degrades a link. Every fault starts
// at time 1 s.
func TestConditionOf(t *testing.T) {
	for _, c := range []struct {
		fault faults.Fault
		want  network.Condition
	}{
		{faults.Fault{Kind: faults.Silence}, network.Condition{Cut: true}},
		{faults.Fault{Kind: faults.Clog, BytesPerSecond: 5, Delay: 6}, network.Condition{BytesPerSecond: 5, Delay: 6}},
		{faults.Fault{Kind: faults.Jam, For: 500 * millisecond}, network.Condition{HeldUntil: 1500 * millisecond}},
		{faults.Fault{Kind: faults.Latency, Delay: 5, Jitter: 6}, network.Condition{Delay: 5, Jitter: 6}},
		{faults.Fault{Kind: faults.Loss, Rate: 5}, network.Condition{LossPermille: 5}},
		{faults.Fault{Kind: faults.Reorder, Rate: 5, Delay: 6}, network.Condition{ReorderPermille: 5, ReorderBy: 6}},
		{faults.Fault{Kind: faults.Duplicate, Rate: 5}, network.Condition{DuplicatePermille: 5}},
		{faults.Fault{Kind: faults.Corrupt, Rate: 5}, network.Condition{CorruptPermille: 5}},
		{faults.Fault{Kind: faults.Refuse}, network.Condition{Refused: true}},
	} {
		if got := conditionOf(second, c.fault); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.fault.Kind, got, c.want)
		}
	}
}

// injectNow injects a fault into a running simulation and returns a function that heals it.
func injectNow(w *world, f faults.Fault) (heal func()) {
	how, _ := injectionOf(f.Kind)
	a := action{fault: f, process: w.process(f.Target)}
	how.begin(w, w.now(), a)
	return func() { how.end(w, w.now(), a) }
}

// acksIn runs the simulation for span ns and returns the number of publishes acknowledged
// in that time.
func acksIn(w *world, span int64) int64 {
	before := w.record.acks
	w.run(w.now()+span, func() bool { return false })
	return w.record.acks - before
}

// A process with a slowed CPU handles its inputs one at a time, in order, at a fraction of
// its usual rate. When the fault heals, it clears its backlog at once.
func TestSlowCPU(t *testing.T) {
	w := booted(t, small(t))
	w.run(w.now()+second, func() bool { return w.record.acks >= 10 })
	b := w.brokers[0]
	usual := acksIn(w, second)
	heal := injectNow(w, faults.Fault{Kind: faults.CPUSlow, Target: "broker-1", Factor: 400})
	slow := acksIn(w, second)
	if slow == 0 || slow > usual/2 {
		t.Errorf("%d acks in a second with a slow processor, %d without", slow, usual)
	}
	if len(b.inbox) == 0 || b.freeAt <= w.now() {
		t.Errorf("%d inputs wait until %d, and it is %d", len(b.inbox), b.freeAt, w.now())
	}
	heal()
	if len(b.inbox) != 0 {
		t.Errorf("%d inputs wait for a processor that is quick again", len(b.inbox))
	}
	acksIn(w, second) // let the events that were scheduled during the slowdown pass
	if again := acksIn(w, second); again < usual*9/10 {
		t.Errorf("%d acks in a second afterwards, %d before", again, usual)
	}
}

// Killing a process with a slowed CPU discards its queued inputs. After a restart it is
// just as slow.
func TestSlowCPUAffectsNextIncarnation(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0].process
	heal := injectNow(w, faults.Fault{Kind: faults.CPUSlow, Target: "broker-1", Factor: 100})
	w.run(w.now()+second, func() bool { return len(b.inbox) > 0 })
	b.end(w.now(), false)
	if len(b.inbox) != 0 {
		t.Error("a process that has ended has something to do")
	}
	b.start(w.now())
	if b.slow != 100 || b.freeAt > w.now() {
		t.Errorf("its successor takes %d times as long, and begins at %d", b.slow, b.freeAt)
	}
	ready := func() bool { return w.brokers[0].ready }
	w.run(w.now()+5*second, ready)
	heal()
	if !ready() || b.slow != 0 {
		t.Errorf("ready: %v, %d times as long", ready(), b.slow)
	}
}

// A second CPU slowdown starts afresh: completion times from the first one are discarded.
func TestSecondCPUSlowdown(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	slow := faults.Fault{Kind: faults.CPUSlow, Target: "broker-1", Factor: 100}
	heal := injectNow(w, slow)
	first := b.slowdownID
	b.freeAt = w.now() + second
	heal()
	heal = injectNow(w, slow)
	b.deliver(w.now(), &input{event: schedule.Event{Kind: evTimer}})
	if b.freeAt > w.now()+100*maxWork {
		t.Errorf("it is through at %d, and it is %d", b.freeAt, w.now())
	}
	if b.processOldest(w.now(), first); len(b.inbox) != 1 {
		t.Error("a turn of the first spell counts in the second")
	}
	if b.processOldest(w.now(), b.slowdownID); len(b.inbox) != 0 {
		t.Error("a turn of its own does not")
	}
	heal()
}

// A refuse fault resets the affected connections and rejects new ones until it heals.
func TestRefuse(t *testing.T) {
	w := booted(t, small(t))
	w.run(w.now()+second, func() bool { return w.record.acks >= 10 })
	b := w.brokers[0]
	heal := injectNow(w, faults.Fault{Ref: 1, Kind: faults.Refuse, Target: "broker-1", Peer: "producer-1"})
	if len(b.conns) != 1 { // only the consumer's connection remains
		t.Errorf("the broker has %d connections", len(b.conns))
	}
	if acks := acksIn(w, second); acks > 1 { // one ack may already have been in transit
		t.Errorf("%d acks in a second for a producer that is refused", acks)
	}
	heal()
	if acks := acksIn(w, second); acks < 10 {
		t.Errorf("%d acks in a second afterwards", acks)
	}
}

// A "jam" fault holds back all traffic and releases it when the fault ends.
func TestJam(t *testing.T) {
	w := booted(t, small(t))
	w.run(w.now()+second, func() bool { return w.record.acks >= 10 })
	const held = 300 * millisecond
	jam := faults.Fault{Ref: 1, Kind: faults.Jam, Target: "broker-1", For: held}
	heal := injectNow(w, jam)
	end := w.now() + held
	acksIn(w, 100*millisecond) // let the data already in transit arrive
	if acks := acksIn(w, end-w.now()-1); acks != 0 {
		t.Errorf("%d acks came through a jam", acks)
	}
	w.run(end, func() bool { return false })
	heal()
	if acks := acksIn(w, 60*millisecond); acks == 0 {
		t.Error("nothing came after a jam, though nothing had to be sent again")
	}
}

// A fault that changes nothing is not recorded as having taken effect, even though the
// harness injected it. TestEveryKind covers the opposite case.
func TestNoEvidenceWithoutEffect(t *testing.T) {
	testsize.Large(t)
	const gap = 100 * millisecond
	p := small(t)
	p.Target.Nodes = 9
	p.Phases.WarmUpAcks = 1
	ending := 0
	for n, spec := range slices.DeleteFunc(faults.Kinds(), func(s faults.Spec) bool { return !s.In("sim") }) {
		if spec.Class == faults.OfOperation {
			continue // an operator procedure, such as an upgrade, is not injected; these kinds come last
		}
		f := faults.Fault{Ref: n + 1, Kind: spec.Kind, Target: "broker-9", For: min(spec.MaxFor, gap), Anchor: faults.Anchor{At: int64(n) * gap}}
		// Give each fault that ends its process a broker of its own, because the harness
		// waits a long time for that exit.
		if spec.Ends {
			ending++
			f.Target = scenarios.BrokerName(ending)
		}
		p.Faults = append(p.Faults, f)
	}
	p.Phases.Chaos = int64(len(p.Faults))*4*gap + second
	w := booted(t, p)
	w.injections = func(faults.Kind) (injection, bool) {
		nothing := func(*world, int64, action) {}
		return injection{nothing, nothing}, true
	}
	w.run(never, func() bool { return w.runMachine.Progress().Phase == history.PhaseHeal })
	for _, e := range w.record.streams[0].events() {
		if e.Ev == history.Fault {
			t.Errorf("%+v", e)
		}
	}
	for _, f := range w.runMachine.Faults() {
		if f.Asked == faults.Never || f.Effective != faults.Never {
			t.Errorf("%+v", f)
		}
	}
}
