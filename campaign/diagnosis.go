package campaign

import (
	"cmp"

	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/systems/known"
)

// diagnose adds to run how a real broker failed, if one did.
func diagnose(dir string, run *reports.Run, plan scenarios.Plan, verdict checker.Verdict) {
	run.Explain(plan, verdict, func(observe func(*history.Event) error) error { return stream.Walk(dir, observe) })
}

// keepRecordedDiagnosis prefers what the live run concluded. That run saw all violations, and
// verdict.json lists only the first ones.
func keepRecordedDiagnosis(run *reports.Run, file reports.VerdictFile) {
	if run.Diagnosis != nil {
		run.Diagnosis.Sentence = cmp.Or(file.Diagnosis, run.Diagnosis.Sentence)
	}
	if file.Explanations != nil {
		run.Explanations = file.Explanations
	}
	if file.KnownBugs == nil {
		return
	}
	run.KnownBugs = nil
	for _, k := range file.KnownBugs {
		k.Bug = known.Describe(k.Bug.ID) // the file lacks the link to the manual
		run.KnownBugs = append(run.KnownBugs, k)
	}
}
