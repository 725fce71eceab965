package overview

import (
	"testing"

	"pestle/campaign/result"
	"pestle/faults"
	"pestle/reports"
	"pestle/scenarios"
)

func TestTheTableOfEpisodesHasOnlyWhatConclusiveRunsTested(t *testing.T) {
	record := func(seed uint64, outcome reports.Outcome, victim string, messages int) result.Record {
		r := result.Record{Scenario: "s", Seed: seed, Outcome: outcome, Judged: true}
		e := scenarios.Episode{Queue: faults.Publishing, Blow: faults.Kill, Victim: victim}
		r.SetEpisodes([]reports.Episode{{Episode: e, Struck: true, Messages: messages}})
		return r
	}
	about := result.About{From: 1, Seeds: 4, Scenarios: []result.Asked{{Name: "s"}}, Reproduce: func(int, uint64) string { return "" }}
	c := result.Summarize(about, []result.Record{
		record(1, reports.Passed, "leader", 1), record(2, reports.Passed, "all", 1),
		record(3, reports.Passed, "follower", 0), record(4, reports.Inconclusive, "majority", 1),
	})
	if got := episodeTables(c)[0].Rows[0].Cells[0].Victims; got != "AL" {
		t.Errorf("the cell has %q, want AL", got)
	}
}
