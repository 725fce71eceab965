package scenarios

import (
	"strings"
	"testing"
)

// The features of the simulator leave the rest of a seed's plan as it is without them.
func TestSimulationFeaturesChangeNothingElse(t *testing.T) {
	var on, off []string
	for _, f := range simulationFeatures() {
		on, off = append(on, "features."+f.name+"=100%"), append(off, "features."+f.name+"=0%")
	}
	with, without := load(t, "swarm.yaml", on...), load(t, "swarm.yaml", off...)
	for seed := uint64(1); seed <= 5; seed++ {
		a, b := expand(t, with, seed), expand(t, without, seed)
		if strings.Contains(string(b.Canonical()), `"simulation"`) {
			t.Errorf("seed %d: a plan without these features has the key simulation, which changes its hash", seed)
		}
		if !strings.Contains(a.Timetable(), "epilogue  wrong starts, limits, waits of up to ") {
			t.Errorf("seed %d:\n%s", seed, a.Timetable())
		}
		if a.Simulation, a.Features = (Simulation{}), b.Features; a.Hash() != b.Hash() {
			t.Errorf("seed %d: the plans differ in more than the key simulation", seed)
		}
	}
}

func TestInvalidSimulation(t *testing.T) {
	p := expand(t, load(t, "swarm.yaml"), 1)
	for want, s := range map[string]Simulation{
		`thresholds has the unknown key "blocks"; the keys are block_spans,`: {Thresholds: map[string]int64{"blocks": 2}},
		"thresholds.block_spans": {Thresholds: map[string]int64{"block_spans": 1}},
		"origins.offset":         {Origins: map[string]int64{"offset": -1}},
		"long_waits":             {LongWaits: second},
	} {
		p.Simulation = s
		if _, err := ParsePlan(p.Canonical()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
