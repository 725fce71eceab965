package stored

import (
	"pestle/campaign/result"
	"pestle/reports"
)

// Ledger decides which of the attempts at a seed is its result.
type Ledger struct {
	Records  []result.Record  // at most one for each run
	runs     map[Run]int      // each run's index in Records
	Attempts []result.Attempt // the runs that were cut off or replaced
}

// Run identifies one run of the campaign.
type Run struct {
	Scenario string
	Seed     uint64
}

// RunOf returns the run that a record is an attempt at.
func RunOf(r result.Record) Run { return Run{r.Scenario, r.Seed} }

// LedgerOf enters the lines of a campaign in their order.
func LedgerOf(lines []result.Record) *Ledger {
	l := &Ledger{}
	for _, r := range lines {
		l.Enter(r)
	}
	return l
}

// Enter adds an attempt, and reports whether it has become its seed's result. A failure replaces
// any other result, and nothing replaces a failure.
func (l *Ledger) Enter(r result.Record) bool {
	if r.CutOff != "" {
		l.Attempts = append(l.Attempts, r.Attempt())
	}
	if !r.Counts() {
		return false
	}
	i, known := l.runs[RunOf(r)]
	if !known {
		if l.runs == nil {
			l.runs = map[Run]int{}
		}
		l.runs[RunOf(r)] = len(l.Records)
		l.Records = append(l.Records, r)
		return true
	}
	earlier := &l.Records[i]
	firstFailure := r.Outcome == reports.Failed && earlier.Outcome != reports.Failed
	if earlier.Final() && !firstFailure {
		return false
	}
	if !earlier.Final() {
		l.Attempts = append(l.Attempts, earlier.Attempt())
	}
	*earlier = r
	return true
}

// IsFinal reports whether a run has a result that resuming keeps.
func (l *Ledger) IsFinal(at Run) bool {
	i, known := l.runs[at]
	return known && l.Records[i].Final()
}

// ProvisionalRuns returns the runs that have a result which resuming replaces.
func (l *Ledger) ProvisionalRuns() map[Run]bool {
	provisional := map[Run]bool{}
	for at := range l.runs {
		if !l.IsFinal(at) {
			provisional[at] = true
		}
	}
	return provisional
}

// FinalRuns returns the number of results that resuming keeps.
func (l *Ledger) FinalRuns() (n int64) {
	for i := range l.Records {
		if l.Records[i].Final() {
			n++
		}
	}
	return n
}

// Result returns the result of a run that has one.
func (l *Ledger) Result(at Run) *result.Record { return &l.Records[l.runs[at]] }
