package scenarios

import (
	"strings"
	"testing"
)

func TestDrawnOverloadsAreValidAndHaveEveryShape(t *testing.T) {
	scenario := load(t, "hunt-overload.yaml")
	var all strings.Builder
	for seed := uint64(1); seed <= 100; seed++ {
		p, err := ParsePlan(expand(t, scenario, seed).Canonical())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		all.WriteString(p.Simulation.Overload.String())
	}
	for _, want := range []string{
		BottleneckLink, BottleneckIn, BottleneckOut, BottleneckDisk, BesideDeadLetters, BesideSnapshot, BesideSlowNode, BesideReset,
		"groups [1],", "groups [1 2 3]", "at followers", "bursts", "modest", "of 512 bytes", "of 32768 bytes",
	} {
		if !strings.Contains(all.String(), want) {
			t.Errorf("no seed has %q", want)
		}
	}
}

func TestInvalidOverload(t *testing.T) {
	for want, spoil := range map[string]func(*Simulation){
		"peer_streams": func(s *Simulation) { s.PeerStreams = false },
		"bottleneck":   func(s *Simulation) { s.Overload.Bottleneck = "cpu" },
		"size":         func(s *Simulation) { s.Overload.Size = s.Overload.BytesPerSecond },
		"loud":         func(s *Simulation) { s.Overload.Loud = []int{maxGroups + 1} },
		"dead_group":   func(s *Simulation) { s.Overload.Beside, s.Overload.DeadGroup = BesideDeadLetters, 0 },
	} {
		p := expand(t, load(t, "hunt-overload.yaml"), 1)
		spoil(&p.Simulation)
		if _, err := ParsePlan(p.Canonical()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
