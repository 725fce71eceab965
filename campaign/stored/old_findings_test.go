package stored

import (
	"fmt"
	"slices"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/internal/rate"
)

func TestALossThatWasOnlyAlsoSeenBecomesTheFirstFinding(t *testing.T) {
	c := result.Campaign{Findings: []result.Finding{{
		Fingerprint: "1840f358", Property: checker.Drain, Rate: rate.Of(5, 6), PerWhere: []result.Where{{Scenario: "a", Rate: rate.Of(5, 6)}},
		AlsoSeen: []result.Symptom{{Property: checker.NoDataLoss, Code: "acked-message-lost", Runs: 2, Scenario: "a", Seed: 4}},
	}}}
	separateCauses(&c, nil)
	var got []string
	for _, f := range c.Findings {
		got = append(got, fmt.Sprint(f.Fingerprint, " ", f.Rate.K, "/", f.Rate.N, " ", f.PerWhere[0].Rate.K))
	}
	if want := "[2347772a 2/6 2 1840f358 5/6 5]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestAnOldLimitStaysOnlyIfNoScenarioCanLiftIt(t *testing.T) {
	got := upgradeHazards([]checker.Hazard{
		{Name: "power-loss", Limit: "Its faults need root."},
		{Name: "partition", Limit: "Pestle cannot cut the brokers off from each other."},
	})
	byName := map[string]checker.Hazard{}
	for _, h := range got {
		byName[h.Name] = h
	}
	power := byName["power-loss"]
	if power.Limit != "" || power.Needs != checker.NeedsRoot || byName["partition"].Limit == "" || byName["read-error"].Needs != checker.NeedsEpisodes {
		t.Errorf("got %+v", got)
	}
}

func TestAnOldClusterHasNotTestedTheLaterHazardsOfReplicas(t *testing.T) {
	for known, want := range map[string]bool{"partition": true, "cluster-crash": false} {
		list := upgradeHazards([]checker.Hazard{{Name: known, Tested: true, Needs: checker.NeedsSeeds}})
		isUntested := func(h checker.Hazard) bool { return h.Name == "catch-up" && !h.Tested && h.Limit == "" }
		if slices.ContainsFunc(list, isUntested) != want {
			t.Errorf("a result with %s has %+v", known, list)
		}
	}
}
