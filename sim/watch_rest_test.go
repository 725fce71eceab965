package sim

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

func TestDriftingTotalIsReported(t *testing.T) {
	w := booted(t, small(t))
	w.brokers[0].core.Meta.ByName["forgotten"] = nil
	w.run(w.now()+statisticsEvery, func() bool { return false })
	if v := w.watch.violation; v == nil || v.Name != invariant.NoLeaks {
		t.Errorf("violation: %+v", v)
	}
}

func TestDriftingOutputOfALiveConnectionIsReported(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	w.run(w.now()+second, func() bool { return w.record.acks > 5 })
	for _, id := range slices.Sorted(maps.Keys(b.conns)) {
		b.step(w.now(), step.Event{Kind: step.EvSent, Conn: step.ConnID(id), N: -5})
	}
	w.run(w.now()+2*statisticsEvery, func() bool { return false })
	if v := w.watch.violation; v == nil || !strings.Contains(v.Detail, "5 bytes of unsent output") {
		t.Errorf("violation: %+v", v)
	}
}

func TestTeardownReleasesEverything(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	w.run(w.now()+second, func() bool { return w.record.acks > 5 })
	if b.leftover() == "" {
		t.Fatal("a broker with clients counts as being at rest")
	}
	for _, p := range w.processes[1:] {
		p.paused = true // so that the client does not reconnect
	}
	w.watch.teardown.deadline = w.now() + teardownWithin
	w.run(w.now()+second, func() bool { return w.watch.teardown.over })
	if left := b.leftover(); !w.watch.teardown.over || left != "" || w.watch.violation != nil {
		t.Errorf("left over: %q; violation: %+v", left, w.watch.violation)
	}
}

type costlyTimer struct{ b *broker }

func (x costlyTimer) Expire(step.Time, *step.Effects) { x.b.core.Work += 100_000 }

func TestCostlyStepIsReported(t *testing.T) {
	w := booted(t, small(t))
	b := w.brokers[0]
	b.core.Deadlines.Set(&step.Deadline{}, b.clock.Mono(w.now()), costlyTimer{b})
	w.run(w.now()+second, func() bool { return false })
	if v := w.watch.violation; v == nil || v.Name != invariant.BoundedWork {
		t.Errorf("violation: %+v", v)
	}
}
