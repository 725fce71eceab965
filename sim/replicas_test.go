package sim_test

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/sim"
)

func TestEachReplicaHasTheBacklog(t *testing.T) {
	p := cluster(t, 1, 3, func(int) faults.Fault { return on("broker-2", faults.Kill) })
	p.Phases.ReadReplicas = true
	_, verdict, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	requireNoViolations(t, verdict)
	read := verdict.Hazards[slices.IndexFunc(verdict.Hazards, func(h checker.Hazard) bool { return h.Name == checker.HazardReplicaRead })]
	if want := int64(3 * len(p.Workload.Channels())); read.Count != want {
		t.Errorf("got %+v, want %d replicas read", read, want)
	}
}
