package result

import (
	"fmt"
	"testing"

	"pestle/checker"
	"pestle/reports"
	"pestle/reports/subject"
)

const killedWrite = "kill write log publish-1 1"

func summaryOfSweep(trials int64, records ...Record) Campaign {
	planned := &FileSweep{Planned: trials + 1, Cells: []FileCell{{Path: "log", Operation: "write", Fault: "kill", Trials: trials}}}
	records = append([]Record{{Outcome: reports.Passed, FileTrial: &reports.FileTrial{Points: []string{"write log publish-1 1"}}}}, records...)
	for i := range records {
		records[i].Scenario = "s"
		records[i].Seed = uint64(i + 1)
	}
	return Summarize(About{
		From: 1, Seeds: 1000, Ended: EndedDone, Scenarios: []Asked{{Name: "s", Files: planned, Subject: &subject.Subject{}}},
		Reproduce: func(_ int, seed uint64) string { return fmt.Sprint("run --seed ", seed) },
	}, records)
}

func passedTrial(met string) Record {
	return Record{Outcome: reports.Passed, FileTrial: &reports.FileTrial{Name: killedWrite, Met: met, Seed: 7}}
}

func failedTrial(property, code, class string) Record {
	r := passedTrial(killedWrite)
	r.Outcome = reports.Failed
	r.Violations = []Violation{{Property: property, Code: code, FaultClass: class}}
	return r
}

func TestSweepPassesOnlyIfItsFaultsHappened(t *testing.T) {
	reached, missed := passedTrial(killedWrite), passedTrial("")
	for name, c := range map[string]struct {
		summary Campaign
		want    reports.Outcome
	}{
		"no file operations":  {summaryOfSweep(0), reports.Inconclusive},
		"no trial selected":   {summaryOfSweep(3), reports.Inconclusive},
		"most points missed":  {summaryOfSweep(3, reached, missed, missed), reports.Inconclusive},
		"most points reached": {summaryOfSweep(3, reached, reached, missed), reports.Passed},
	} {
		if c.summary.Status != c.want {
			t.Errorf("%s: the status is %s, want %s", name, c.summary.Status, c.want)
		}
	}
}

func TestSweepIsInDoubtIfARunWithoutAFaultDidNotPass(t *testing.T) {
	unlearned := Record{Outcome: reports.Inconclusive, FileTrial: &reports.FileTrial{}}
	if summaryOfSweep(1, unlearned, passedTrial(killedWrite)).Scenarios[0].Files.Doubt() == "" {
		t.Error("the gate would accept the sweep")
	}
}

func TestSweepIsInDoubtIfNoPublishCausedAWrite(t *testing.T) {
	blind := Record{Outcome: reports.Passed, FileTrial: &reports.FileTrial{Points: []string{"write pid start-1 1", "read log publish-1 1"}}}
	if got := summaryOfSweep(1, blind, passedTrial(killedWrite)).Status; got != reports.Inconclusive {
		t.Errorf("the status is %s", got)
	}
}

func TestSweepNamesWhatItHasNotCovered(t *testing.T) {
	s := summaryOfSweep(5, passedTrial(killedWrite), passedTrial("")).Scenarios[0]
	if got := s.Files.Total().Text(); got != "1 passed, 1 not reached, 3 not tried" {
		t.Errorf("the total is %q", got)
	}
	if got := len(s.Subject.Gaps); got != 5 {
		t.Errorf("the gaps are %v", s.Subject.Gaps)
	}
}

func TestTrialsShareAFindingByCauseAndClass(t *testing.T) {
	c := summaryOfSweep(4,
		failedTrial(checker.NoDataLoss, "acked-message-lost", "file:kill:log"),
		failedTrial(checker.NoDataLoss, "requeued-message-lost", "file:kill:log"),
		failedTrial(checker.NoDataLoss, "acked-message-lost", "file:read:log"),
		failedTrial(checker.ComesBack, "broker-does-not-start", "file:kill:log"),
	)
	if len(c.Findings) != 4 {
		t.Fatalf("there are %d findings, want 4", len(c.Findings))
	}
	if got, want := c.Findings[0].First.Command, "run --seed 7 --set 'files.only="+killedWrite+"'"; got != want {
		t.Errorf("the command is %q, want %q", got, want)
	}
}

func TestThePassOfAPartialSweepCountsWhatIsLeft(t *testing.T) {
	for trials, want := range map[int64]string{1: "no failures in 2 runs", 5: "no failures in 2 runs, but only 1 of 5 trials ran"} {
		if got := summaryOfSweep(trials, passedTrial(killedWrite)).Bound.Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
