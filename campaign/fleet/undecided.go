package fleet

import (
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/reports"
)

// undecidedRun is a finished run that has neither passed nor failed.
type undecidedRun struct {
	outcome      reports.Outcome
	isOverloaded bool
}

// countUndecided updates the progress with a run's result, which may replace an earlier one of its seed.
func (f *fleet) countUndecided(r result.Record) {
	run := stored.RunOf(r)
	f.progress.add(f.undecided[run], -1)
	delete(f.undecided, run)
	if r.Outcome == reports.Passed || r.Outcome == reports.Failed {
		return
	}
	if f.undecided == nil {
		f.undecided = map[stored.Run]undecidedRun{}
	}
	f.undecided[run] = undecidedRun{r.Outcome, r.Overloaded}
	f.progress.add(f.undecided[run], 1)
}

func (p *Progress) add(run undecidedRun, count int64) {
	switch run.outcome {
	case reports.HarnessError:
		p.Errors += count
	case reports.Inconclusive:
		p.Inconclusive += count
		if run.isOverloaded {
			p.Overloaded += count
		}
	}
}
