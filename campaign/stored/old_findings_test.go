package stored

import (
	"fmt"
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
		{Name: checker.HazardPowerLoss, Limit: "Its faults need root."},
		{Name: checker.HazardPartition, Limit: "Pestle cannot cut the brokers off from each other."},
	})
	if got[0].Limit != "" || got[0].Needs != checker.NeedsRoot || got[1].Limit == "" || got[len(got)-1].Name != checker.HazardReadError {
		t.Errorf("got %+v", got)
	}
}
