package sim_test

import (
	"testing"

	"pestle/faults"
	"pestle/internal/testsize"
	"pestle/sim"
)

// A cluster on streams survives each fault that breaks or stalls them, and a repeated run is identical.
func TestClusterOnStreams(t *testing.T) {
	kinds := []faults.Kind{faults.Partition, faults.PowerLoss, faults.Stop, faults.Reset, faults.Refuse, faults.Jam, faults.Clog, faults.Corrupt}
	for _, kind := range testsize.Pick(kinds[:1], kinds) {
		t.Run(string(kind), func(t *testing.T) {
			p := withoutLastFault(cluster(t, 1, 3, func(int) faults.Fault { return on("leader", kind) }))
			p.Simulation.PeerStreams, p.Simulation.DiskThroughput = true, 8<<20
			result, verdict, err := runAndCheck(p, sim.Options{})
			if err != nil {
				t.Fatal(err)
			}
			requireNoViolations(t, verdict)
			again, err := sim.Run(sim.Options{Plan: p})
			if err != nil {
				t.Fatal(err)
			}
			if again.TraceHash != result.TraceHash {
				t.Errorf("the same plan has the hashes %016x and %016x", result.TraceHash, again.TraceHash)
			}
		})
	}
}
