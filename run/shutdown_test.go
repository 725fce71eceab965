package run

import (
	"testing"

	"pestle/faults"
)

// A broker that was added to a cluster with a static quorum has no vote. The harness cannot
// know that, so after a resize any broker's exit may have ended the majority.
func TestShutdownOfAResizedClusterThatHasLostItsMajority(t *testing.T) {
	for _, resized := range []bool{false, true} {
		plan := planOf()
		plan.Target.Kind = "kafka"
		m := booted(t, plan)
		m.resizes = resized
		for _, p := range m.processes {
			p.retired = p.Role == faults.Broker
		}
		if m.lostQuorum(m.process("broker-2")) {
			t.Errorf("resized %v: a slow shutdown is excused while all brokers run", resized)
		}
		m.process("broker-1").running = false
		if got := m.lostQuorum(m.process("broker-2")); got != resized {
			t.Errorf("resized %v: after one exit, a slow shutdown is excused: %v", resized, got)
		}
	}
}
