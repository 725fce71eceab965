package shrink

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

func TestTheSuspectedEpisodesFollowTheAckOrPrecedeTheViolation(t *testing.T) {
	var w Watch
	var plan scenarios.Plan
	for n := 1; n <= 6; n++ { // episode n lasts from 10n to 10n+9
		plan.Faults = append(plan.Faults, faults.Fault{Ref: n, Episode: n})
		end := history.EpisodeEnd{Number: n}.Note()
		end.T = int64(10*n + 9)
		w.Observe(history.Event{T: int64(10 * n), Ev: history.Note, What: history.NoteEpisodeBegan, Ref: n})
		if n == 2 {
			w.Observe(history.Event{T: 25, Ev: history.Ack, ID: "producer-1-1"})
		}
		w.Observe(end)
	}
	for _, c := range []struct {
		violation checker.Violation
		want      []int
	}{
		{checker.Violation{ID: "producer-1-1", T: 100}, []int{2, 3, 4}},
		{checker.Violation{ID: "producer-1-1", T: 35}, []int{2, 3}},
		{checker.Violation{T: 45}, []int{4, 3, 2}},
	} {
		b := best{plan: plan, trial: w.Trial(checker.Verdict{}, nil, ""), symptom: Symptom{Violation: c.violation}}
		if got := b.suspectedEpisodes(); !slices.Equal(got, c.want) {
			t.Errorf("%+v: the suspects are %v, want %v", c.violation, got, c.want)
		}
	}
}
