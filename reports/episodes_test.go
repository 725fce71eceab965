package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

func TestAnEpisodeCountsOnlyIfItsBlowMetItsState(t *testing.T) {
	for _, c := range []struct {
		queue        faults.Evidence
		end          history.EpisodeEnd
		tested       bool
		met, recover string
	}{
		{faults.Held, history.EpisodeEnd{Struck: true, Messages: 4, Recovered: true, Recovery: 2e9}, true, "4 held", "2.00 s"},
		{faults.Held, history.EpisodeEnd{Struck: true, Recovered: true, Recovery: 2e9}, false, "0 held", "2.00 s"},
		{faults.Empty, history.EpisodeEnd{Struck: true, Recovery: 9e9}, true, "an empty queue", "not within 9.00 s"},
		{faults.Empty, history.EpisodeEnd{Struck: true, Messages: 1, Recovered: true, Recovery: 2e9}, false, "1 unfinished", "2.00 s"},
		{faults.Empty, history.EpisodeEnd{Recovery: 9e9}, false, "its blow had no effect", "not within 9.00 s"},
	} {
		c.end.Number = 1
		plan := scenarios.Plan{Episodes: []scenarios.Episode{{Queue: c.queue, Blow: faults.Kill}, {Queue: c.queue, Blow: faults.Stop}}}
		plan.Faults = []faults.Fault{{Episode: 1}, {Episode: 2}}
		list := Count(plan, []history.Event{{Ev: history.Note, What: history.NoteEpisodeBegan, Ref: 1}, c.end.Note()}).Episodes()
		rows := episodeRows(Run{Episodes: list}, NewExtract(scenarios.Plan{}, checker.Verdict{}), nil)
		if list[0].Tested() != c.tested {
			t.Errorf("%s, %+v: tested is %t", c.queue, c.end, !c.tested)
		}
		if got, want := [3]string{rows[0].Met, rows[0].Recover, rows[1].Met}, [3]string{c.met, c.recover, "it did not run"}; got != want {
			t.Errorf("%s, %+v: the page says %q, want %q", c.queue, c.end, got, want)
		}
	}
}

func TestAnEpisodeCountsOnlyIfItsImpairmentTookEffect(t *testing.T) {
	plan := scenarios.Plan{
		Episodes: []scenarios.Episode{{Queue: faults.Held, Impairment: "failing-syncs", Blow: faults.Kill}},
		Faults:   []faults.Fault{{Ref: 1, Episode: 1, Kind: faults.FsyncError}, {Ref: 2, Episode: 1, Kind: faults.Kill}},
	}
	for ref, want := range map[int]bool{1: true, 2: false} {
		effect := history.Event{Ev: history.Fault, Edge: history.EdgeEffective, Ref: ref}
		end := history.EpisodeEnd{Number: 1, Struck: true, Messages: 4}.Note()
		if got := Count(plan, []history.Event{effect, end}).Episodes()[0].Tested(); got != want {
			t.Errorf("after an effect of fault %d, tested is %t", ref, got)
		}
	}
}

func TestTheSummaryNamesTheEpisodesThatMissedTheirPlan(t *testing.T) {
	var s summary
	for n := 1; n <= 9; n++ {
		s.run.Episodes = append(s.run.Episodes, Episode{Number: n, Episode: scenarios.Episode{Queue: faults.Held}, Struck: true, Messages: 1})
	}
	list := s.run.Episodes
	list[1].Messages, list[2].Struck, list[4].Messages = 0, false, 0
	for i := 6; i < len(list); i++ {
		list[i] = Episode{Number: i + 1, Began: faults.Never}
	}
	const want = "episodes 3 of 9 combinations of faults ran as planned; episodes 2 and 5 met no held messages; episode 3 had a fault without effect; episodes 7 to 9 did not run"
	if got := strings.Join(strings.Fields(s.episodes()), " "); got != want {
		t.Errorf("the summary says %q, want %q", got, want)
	}
}
