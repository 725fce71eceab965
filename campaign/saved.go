package campaign

import (
	"cmp"

	"pestle/campaign/stored"
	"pestle/reports"
	"pestle/scenarios"
)

// Saved is a finished run with the verdict that it recorded. Unlike Check, it does not judge
// the history again.
type Saved struct {
	Result
	Plan     scenarios.Plan
	Warnings []string // files that could not be read

	extract *reports.Extract
}

// OpenSaved reads the directory of a finished run, including the brokers' logs. It writes
// nothing.
func OpenSaved(dir string) (Saved, error) {
	file, err := stored.ReadVerdict(dir)
	if err != nil {
		return Saved{}, err
	}
	plan, err := stored.ReadPlan(dir)
	if err != nil {
		return Saved{}, err
	}
	run, untested, err := loadRun(dir, plan)
	if err != nil {
		return Saved{}, err
	}
	if run.FaultLog, err = stored.ReadFaults(dir); err != nil {
		return Saved{}, err
	}
	verdict := file.Verdict()
	if file.Status == reports.Inconclusive && !file.Partial && len(file.LeftOut) == 0 {
		verdict.Reason = cmp.Or(verdict.Reason, file.Reason)
	}
	s := Saved{Plan: plan}
	if s.extract, err = extractHistory(dir, plan, verdict); err != nil && untested == "" && !run.Partial && run.HarnessError == "" {
		return Saved{}, err
	}
	run.Measure(s.extract.Tally, verdict)
	if file.Figures != nil { // the stored verdict lists too few violations to count the lost messages again
		run.Figures, run.Outages = file.Figures, file.Outages
	}
	run.Failovers, run.Episodes, run.Faults = file.Failovers, file.Episodes, file.FaultSummary
	s.Warnings = addEvidence(dir, &run, plan, s.extract.Tally, verdict)
	run.KnownBugs = matchKnownBugs(dir, run, plan, verdict)
	diagnose(dir, &run, plan, verdict)
	keepRecordedDiagnosis(&run, file)
	file.BrokerLogs, file.BrokerState = run.BrokerLogs, run.BrokerState
	s.Result = Result{Dir: dir, Run: run, Verdict: verdict, Outcome: file.Status, File: file}
	return s, nil
}

// WriteHTML writes the run's report.html into a directory. The page links to the run's files
// that this directory has.
func (s Saved) WriteHTML(dir string) error {
	return reports.WriteHTML(dir, s.Run, s.Plan, s.Verdict, s.extract)
}
