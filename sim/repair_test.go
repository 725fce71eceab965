package sim_test

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim"
)

func TestARepairGivesTheEvidenceOfItsHazards(t *testing.T) {
	testsize.Large(t)
	for episode, want := range map[string][]string{
		"{impairment: stale-leader, blow: pause, victim: stale, again: leads}":                            {"diverged-log", "catch-up", "leader-return"},
		"{impairment: stale-leader, error: cut-off-and-killed, blow: none, again: is-elected}":            {"diverged-log", "leader-return"},
		"{impairment: stale-follower, error: killed, moment: twice-in-repair, blow: pause, again: leads}": {"catch-up", "leader-return"},
		"{impairment: stale-follower, error: stopped, moment: in-slow-repair, blow: none}":                {},
		"{impairment: stale-follower, error: stopped, blow: kill}":                                        {"catch-up"},
	} {
		s, err := scenarios.Parse("repair.yaml", []byte("name: repair\ntarget: {nodes: 3}\nworkload: {producers: {count: 3, rate: 10/s, pending: 8}}\nepisodes: ["+episode+"]"), nil)
		if err != nil {
			t.Fatal(err)
		}
		p, err := scenarios.Expand(s, 1)
		if err != nil {
			t.Fatal(err)
		}
		_, verdict, err := runAndCheck(p, sim.Options{})
		if err != nil {
			t.Fatal(err)
		}
		requireNoViolations(t, verdict)
		for _, name := range []string{"diverged-log", "catch-up", "leader-return"} {
			isTested := slices.ContainsFunc(verdict.Hazards, func(h checker.Hazard) bool { return h.Name == name && h.Tested })
			if isTested != slices.Contains(want, name) {
				t.Errorf("%s: %s is tested: %t", episode, name, isTested)
			}
		}
	}
}
