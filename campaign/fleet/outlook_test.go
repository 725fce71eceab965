package fleet

import (
	"strings"
	"testing"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/reports"
)

func TestTimeLeftNeverGrowsDuringARun(t *testing.T) {
	p := pace{perRun: 40 * time.Second, last: 160 * time.Second}
	for now, want := range map[time.Duration]time.Duration{160: 80, 170: 70, 200: 40, 300: 40} {
		if got := p.left(2, now*time.Second); got != want*time.Second {
			t.Errorf("after %d s: %v left, want %d s", now, got, want)
		}
	}
}

func TestExpectedDurationOfRealRuns(t *testing.T) {
	o := options(t, "name: tiny\nworlds: [process]\nfaults: [{kind: kill, target: broker, for: 1s}]\n", 30)
	o.Scenarios[0].World, o.Parallel = "process", 1
	f, err := newFleet(o)
	if err != nil {
		t.Skip(err) // real processes need Linux
	}
	defer func() { _ = f.results.close() }()
	f.addRecord(result.Record{Scenario: "tiny", Seed: 1, Outcome: reports.Passed})
	if got, err := f.preflight(); err != nil || got.Runs != 29 || got.Duration != 29*(time.Minute+runOverhead) {
		t.Errorf("%+v, error %v", got, err)
	}
}

func TestTheStandardFaultsMakeTheDurationUncertain(t *testing.T) {
	for faults, want := range map[string]bool{"standard": true, "[{kind: kill, target: application, for: 1s}]": false} {
		o := options(t, "name: tiny\nworlds: [process]\napplication: {command: [sh], effects: {command: [sh]}}\nfaults: "+faults+"\n", 2)
		o.Scenarios[0].World = "process"
		f, err := newFleet(o)
		if err != nil {
			t.Skip(err) // real processes need Linux
		}
		got, err := f.preflight()
		_ = f.results.close()
		if err != nil || strings.Contains(strings.Join(got.Notes, " "), "depends on the application's steps") != want {
			t.Errorf("faults: %s gives %+v, error %v", faults, got, err)
		}
	}
}

func TestProgressCountsFindingsAsTheSummaryDoes(t *testing.T) {
	var got Progress
	f := &fleet{Options: Options{From: 1, Seeds: 2, Progress: func(p Progress) { got = p }}, shown: map[[3]string]bool{}}
	f.addRecord(result.Record{Seed: 1, Outcome: reports.Failed, Violations: []result.Violation{{Property: "no-data-loss", Cause: "lost"}, {Property: "drain", Cause: "stuck"}}})
	if f.show("", ""); got.Findings != 1 {
		t.Errorf("%d findings in a run whose second cause may follow from the first", got.Findings)
	}
	f.addRecord(result.Record{Seed: 2, Outcome: reports.Failed, Violations: []result.Violation{{Property: "drain", Cause: "stuck"}}})
	if f.show("", ""); got.Findings != 2 {
		t.Errorf("%d findings after the second cause occurred alone", got.Findings)
	}
}

func TestAStoppedCampaignRecordsItsError(t *testing.T) {
	o := options(t, tiny, 2)
	o.Worker = []string{"/usr/bin/env", "false"}
	_, stopped := Run(t.Context(), o)
	c, err := stored.Read(o.Dir)
	if stopped == nil || err != nil || c.Ended != result.EndedError || c.Error != stopped.Error() || c.Status != reports.HarnessError {
		t.Fatalf("stopped by %v; read %s, %q, error %v", stopped, c.Ended, c.Error, err)
	}
	merged := options(t, tiny, 2)
	if merged.Parts, err = ReadParts([]string{o.Dir}); err != nil {
		t.Fatal(err)
	}
	merged.Merged = true
	if c := carryOut(t, merged); c.Status != reports.HarnessError || !strings.Contains(c.Error, stopped.Error()) {
		t.Errorf("the merge is %s: %s", c.Status, c.Reason)
	}
	if c := carryOut(t, campaignOf(tiny, 2, o.Dir)); c.Ended != result.EndedDone || c.Error != "" {
		t.Errorf("resumed: %s, %q", c.Ended, c.Error)
	}
}
