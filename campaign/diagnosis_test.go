package campaign

import (
	"testing"

	"pestle/reports"
)

func TestASavedRunKeepsTheExplanationsOfTheLiveRun(t *testing.T) {
	for want, file := range map[string]reports.VerdictFile{
		"live":       {Explanations: []reports.Explanation{{Headline: "live"}}},
		"recomputed": {}, // of an earlier release
	} {
		run := reports.Run{Explanations: []reports.Explanation{{Headline: "recomputed"}}}
		keepRecordedDiagnosis(&run, file)
		if got := run.Explanations[0].Headline; got != want {
			t.Errorf("the headline is %q, want %q", got, want)
		}
	}
}
