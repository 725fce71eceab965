package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/internal/testsize"
)

func TestASeedOfAClusterBeginsWithRepairsAndRestartsAllAtMostFiveTimes(t *testing.T) {
	testsize.Large(t)
	for _, kind := range []string{"pestle", "kafka", "nats", "rabbitmq", "redis"} {
		for _, p := range plansOf(t, "hazards", WorldProcess, 1, 8, "target.kind="+kind) {
			if n := countOf(p.Episodes, Episode.restartsAll); n > 5 || n == 0 {
				t.Errorf("seed %d of %s restarts all brokers %d times", p.Seed, kind, n)
			}
			if servesWithoutOne := kind != "redis"; p.Episodes[0].Repairs() != servesWithoutOne {
				t.Errorf("seed %d of %s begins with %s", p.Seed, kind, p.Episodes[0].Describe())
			}
		}
	}
}

func TestAFewSeedsHaveEveryValueOfEachAxisOfARepair(t *testing.T) {
	all := slices.Concat(
		faults.StaleBrokers(), faults.Absences(), repairMoments(), asWords(repairBlows()), repairVictims(), waysToLead(), []string{"48", "128", "320"},
	)
	for _, from := range []uint64{1, 701} {
		var drawn []string
		for _, p := range plansOf(t, "hazards", WorldProcess, from, 8, "target.kind=nats") {
			for _, e := range p.Episodes {
				if e.Repairs() {
					d := e.Details
					drawn = append(drawn, e.Impairment, d.Error, e.Moment, string(e.Blow), e.Victim, d.Again, fmt.Sprint(d.Messages))
				}
			}
		}
		if missing := without(all, drawn...); len(missing) > 0 {
			t.Errorf("the seeds from %d have no repair with %v", from, missing)
		}
	}
}

func TestConsecutiveSeedsOfAClusterTakeTurnsWithTheVariants(t *testing.T) {
	var drawn []string
	for _, p := range plansOf(t, "hazards", WorldSim, 3, 5) {
		for _, e := range p.Episodes {
			drawn = append(drawn, e.Impairment, e.Details.Error, e.Details.Again, e.Details.Model, fmt.Sprint("idle ", e.Details.Idle))
		}
	}
	variants := append(connectionBreaks(), oneShortWrite, someReads, againReboot, againAtStart, faults.ModelPOSIX, "idle true")
	if missing := without(variants, drawn...); len(missing) > 0 {
		t.Errorf("five seeds lack %v", missing)
	}
}

func TestARepairHasNoFaultThatTheScenarioLeavesOut(t *testing.T) {
	for _, kind := range []faults.Kind{faults.Kill, faults.Pause, faults.Partition} {
		text := fmt.Sprintf("target: {nodes: 3}\nfaults: hazards\nomits: [{name: mine, reason: Not here., episodes: [%s]}]", kind)
		s := mustParse(t, text).In(WorldSim)
		for seed := range uint64(6) {
			p := expand(t, s, seed+1)
			isLeftOut := func(f faults.Fault) bool {
				return f.Episode != 0 && p.Episodes[f.Episode-1].Repairs() && f.OnBroker() && f.Kind == kind
			}
			if slices.ContainsFunc(p.Faults, isLeftOut) {
				t.Errorf("a repair of seed %d has a %s", seed+1, kind)
			}
		}
	}
}

func TestAListedRepairSaysWhatIsWrong(t *testing.T) {
	for episode, want := range map[string]string{
		"{impairment: stale-leader, blow: none}":                   "",
		"{impairment: stale-follower, blow: partition}":            "",
		"{blow: partition}":                                        "must be one of stale-leader",
		"{blow: kill, victim: stale}":                              "must be one of stale-leader",
		"{blow: kill, error: killed}":                              "applies only to a stale broker",
		"{blow: kill, moment: in-recovery, again: leads}":          "applies only to a stale broker",
		"{impairment: stale-leader, blow: kill, victim: all}":      "the victim leader, follower or stale",
		"{impairment: stale-leader, blow: kill, queue: held}":      "needs the queue waiting",
		"{impairment: stale-leader, blow: kill, error: full-disk}": "becomes stale by cut-off",
		"{impairment: stale-leader, blow: kill, again: reboot}":    "write leads or is-elected",
		"{impairment: stale-leader, blow: kill, messages: 5000}":   "at most 4000",
		"{impairment: stale-leader, blow: kill, channel: nowhere}": "allowed: ",
	} {
		s, err := Parse("a.yaml", []byte("name: a\ntarget: {nodes: 3}\nepisodes: ["+episode+"]"), nil)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", episode, err, want)
		}
		if err == nil && !expand(t, s, 1).Phases.ReadReplicas {
			t.Errorf("%s compares no replicas", episode)
		}
	}
}
