package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

func TestEverythingAdaptsToTheProcessWorld(t *testing.T) {
	s, err := Load("everything", nil)
	if err != nil {
		t.Fatal(err)
	}
	if notes := strings.Join(s.In(WorldProcess).Notes(), "\n"); !strings.Contains(notes, "out-of-memory faults, cpu-slow faults, network") {
		t.Errorf("the notes do not say what is left out: %s", notes)
	}
	drawn := map[string]bool{}
	for seed := range uint64(40) {
		p, err := Expand(s.In(WorldProcess), seed)
		if err = firstError(err, p.Validate(), p.RunsIn(WorldProcess)); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if len(p.Omitted) == 0 || p.RunsIn(WorldDocker) == nil {
			t.Errorf("seed %d: the plan omits %v, and must run only with real processes", seed, p.Omitted)
		}
		for _, name := range p.Features {
			drawn[name] = true
		}
		if slices.Contains(p.Features, "long-partitions") {
			f, q := p.Faults[len(p.Faults)-1], p.Phases.Quiet[len(p.Phases.Quiet)-1]
			if f.Kind != faults.Partition || f.For <= 60*second || q.From < f.Anchor.At+f.For || q.To-q.From <= p.Phases.Recovery {
				t.Errorf("seed %d: the last fault is %+v, and the last quiet window %+v", seed, f, q)
			}
		}
		if p, err = Expand(s, seed); err != nil || p.CheckResources || p.Omitted != nil || p.RunsIn(WorldSim) != nil {
			t.Errorf("seed %d: the plan for simulation has parts of the process world: %v", seed, err)
		}
	}
	for _, f := range processFeatures() {
		if !drawn[f.name] {
			t.Errorf("no seed has the feature %s", f.name)
		}
	}
}

func TestEverythingAcceptsAnotherBinary(t *testing.T) {
	s, err := Load("everything", []string{"target.program=/opt/older/pestle"})
	if err != nil || s.Worlds[0] != WorldProcess {
		t.Errorf("the worlds are %v, and the error is %v", s.Worlds, err)
	}
}
