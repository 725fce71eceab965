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

func TestASimulatedFailureHasItsEpisodeListedAndItsRunLinked(t *testing.T) {
	x := &reports.Explanation{Suspects: []reports.NamedSuspect{{Suspect: reports.Suspect{Episode: 7, Fault: 30}, Text: "episode 7: a kill"}}}
	example := result.Example{Scenario: "s", Seed: 2, Dir: "runs/s-2", Explanation: x}
	c := result.Campaign{Scenarios: []result.Scenario{{Name: "s"}}, Findings: []result.Finding{{First: example, Shortest: example}}}
	if tables := episodeTables(c); len(tables) != 1 || len(tables[0].Suspects) != 1 || tables[0].Suspects[0].Anchor() != "episode-7" {
		t.Errorf("the tables are %+v", tables)
	}
	if saved, other := savedDir(c, result.Record{Scenario: "s", Seed: 2}), savedDir(c, result.Record{Scenario: "s", Seed: 3}); saved != "runs/s-2" || other != "" {
		t.Errorf("the directories are %q and %q", saved, other)
	}
}

func TestEveryMainFaultHasAColumn(t *testing.T) {
	var partition result.EpisodeCount
	partition.Blow, partition.Queue, partition.Victim = faults.Partition, faults.Waiting, faults.VictimLeader
	if cells := newEpisodeTable("s", []result.EpisodeCount{partition}).Rows[0].Cells; len(cells) != 1 || cells[0].Victims != "L" {
		t.Errorf("the cells are %+v", cells)
	}
}
