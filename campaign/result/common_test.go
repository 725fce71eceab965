package result

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// campaignWith returns the finding of a campaign whose first seeds fail. A run has the setting
// if the function says so, and every run has a kill.
func campaignWith(seeds, failed int, hasSetting func(i int) bool) Finding {
	runs := make([]string, seeds)
	for i := range failed {
		runs[i] = "no-data-loss/lost"
	}
	records := failing(runs)
	for i := range records {
		records[i].Faults = []FaultCount{{Kind: "kill", Planned: 1, Effective: 1}, {Kind: "pause", Planned: 1, Effective: int64(i % 2)}}
		if hasSetting(i) {
			records[i].Drawn = []string{"setting sync=never"}
		}
	}
	return Summarize(about(uint64(seeds)), records).Findings[0]
}

func TestWhatTheRunsOfAFindingHaveInCommon(t *testing.T) {
	const name = "setting sync=never"
	for title, c := range map[string]struct {
		finding Finding
		want    []Trait
	}{
		"a clear difference": {campaignWith(40, 10, func(i int) bool { return i < 15 }), []Trait{{name, 10, 10, 5, 30, true}}},
		"a small campaign":   {campaignWith(8, 2, func(i int) bool { return i < 4 }), []Trait{{name, 2, 2, 2, 6, false}}},
		"no difference":      {campaignWith(40, 10, func(i int) bool { return i%3 == 0 }), nil},
		"a single failure":   {campaignWith(40, 1, func(i int) bool { return i == 0 }), nil},
		"no passing run":     {campaignWith(4, 4, func(int) bool { return true }), nil},
	} {
		if diff := cmp.Diff(c.want, c.finding.Common); diff != "" {
			t.Errorf("%s: %s", title, diff)
		}
		if got := int64(len(c.finding.Runs)); got != c.finding.Rate.K {
			t.Errorf("%s: %d of %d runs are listed", title, got, c.finding.Rate.K)
		}
	}
}
