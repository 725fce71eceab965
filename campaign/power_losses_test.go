package campaign

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
)

func TestAPowerLossCountsOnlyIfMessagesWereOnTheDisk(t *testing.T) {
	for _, c := range []struct {
		name     string
		content  ondisk.Content
		optional bool
		outcome  reports.Outcome
		tested   bool
	}{
		{"messages", ondisk.Messages, false, reports.Passed, true},
		{"a log file", ondisk.OtherFiles, false, reports.Inconclusive, false},
		{"a log file, and an optional fault", ondisk.OtherFiles, true, reports.Passed, false},
	} {
		var losses ondisk.Losses
		losses.Add("broker-1", c.content)
		run := reports.Run{Subject: &subject.Subject{}}
		plan := scenarios.Plan{Faults: []faults.Fault{{Kind: faults.PowerLoss, Maybe: c.optional}}}
		v := checker.Verdict{Status: checker.Pass, Hazards: []checker.Hazard{{Name: "power-loss", Tested: true}}}
		addWorldNotes(&run, plan, v, losses.Gaps([]string{"broker-1"}, ""))
		v = withoutEmptyPowerLosses(run, v)
		if got := run.Outcome(v); got != c.outcome {
			t.Errorf("%s: the run is %v, want %v", c.name, got, c.outcome)
		}
		if got := v.Hazards[0].Tested; got != c.tested {
			t.Errorf("%s: the hazard is tested: %t", c.name, got)
		}
	}
}

func TestAnEngineWithoutFUSESaysWhichHazardsNeedIt(t *testing.T) {
	run := reports.Run{Subject: new(subject.Subject)}
	run.Subject.AddGaps(gap.New(gap.Partial, ondisk.GapNoFaults, "the disks could not fail"))
	v := withDiskGaps(run, checker.Verdict{Hazards: []checker.Hazard{{Name: "write-error"}, {Name: "read-error"}, {Name: "power-loss"}}})
	want := []checker.Hazard{{Name: "write-error", Needs: checker.NeedsFUSE}, {Name: "read-error", Needs: checker.NeedsFUSE}, {Name: "power-loss"}}
	if !slices.Equal(v.Hazards, want) {
		t.Errorf("got %+v, want %+v", v.Hazards, want)
	}
}
