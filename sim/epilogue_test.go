package sim_test

import (
	"strings"
	"testing"

	"pestle/sim"
)

// A correct cluster passes every check of the epilogue, also with tiny thresholds and large
// counters, and the checks really take place.
func TestEpilogue(t *testing.T) {
	p := faultFreePlan(t)
	p.Target.Nodes = 3
	p.Simulation = plan(t, "../scenarios/swarm.yaml", 1, "features={tiny-thresholds: 100%, old-cluster: 100%}").Simulation
	p.Simulation.Limits, p.Simulation.WrongStarts, p.Simulation.LongWaits = true, true, 365*24*3600*second
	p.Simulation.Origins["file"] = 1<<32 - 1
	var log strings.Builder
	result, verdict, err := runAndCheck(p, sim.Options{Log: func(line string) { log.WriteString(line + "\n") }})
	if err != nil {
		t.Fatal(err)
	}
	requireNoViolations(t, verdict)
	for _, want := range []string{"create file 4294967296", "refuses to start", "with an empty data directory", "ms of idle time"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log has no %q", want)
		}
	}
	if result.Elapsed > 60*second {
		t.Errorf("the run took %d s of virtual time, although idle time is skipped", result.Elapsed/second)
	}
}
