package sim

import (
	"testing"

	"pestle/scenarios"
	"pestle/sim/invariant"
	"pestle/systems/target"
)

// newFillRun returns a fillRun whose brokers hold a few messages, and have lost one member.
func newFillRun(t *testing.T) *fillRun {
	w := booted(t, small(t))
	w.run(w.now()+second, func() bool { return w.record.acks > 5 })
	w.plan.Target.Knobs = &target.Knobs{FileSize: 1 << 20}
	e := &epilogue{process: w.brokers[0].process, members: w.brokers}
	return &fillRun{epilogue: e, FullDisks: &scenarios.FullDisks{}, up: w.brokers, down: &broker{}, hasLostOne: true}
}

func TestAFullDiskAloneDoesNotRenewTheDeadline(t *testing.T) {
	r := newFillRun(t)
	for _, b := range r.up {
		b.disk.SetCapacity(b.disk.Used())
	}
	if deadline := r.now(); !r.isOverdue(&deadline) {
		t.Error("the cluster may wait for the broker that is down, although no broker lacks entries")
	}
}

func TestALostMemberAllowsOnlyOneMoreFileSize(t *testing.T) {
	r := newFillRun(t)
	largest := int64(0)
	for _, b := range r.members {
		for _, name := range b.disk.Files() {
			size, _ := b.disk.Size(name)
			largest = max(largest, size)
		}
	}
	r.plan.Target.Knobs.FileSize = largest / 2
	if r.checkFileSizes(); r.watch.violation != nil {
		t.Fatalf("a file of twice the configured size: %+v", r.watch.violation)
	}
	r.plan.Target.Knobs.FileSize = largest / 3
	if r.checkFileSizes(); r.watch.violation == nil || r.watch.violation.Name != invariant.FileSize {
		t.Errorf("a file of three times the configured size: %+v", r.watch.violation)
	}
}
