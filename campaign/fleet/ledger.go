package fleet

import (
	"pestle/campaign/result"
	"pestle/reports"
)

// ledger decides which of the attempts at a seed is its result.
type ledger struct {
	records  []result.Record  // at most one for each run
	runs     map[run]int      // each run's index in records
	attempts []result.Attempt // the runs that were cut off or replaced
}

// run identifies one run of the campaign.
type run struct {
	scenario string
	seed     uint64
}

func runOf(r result.Record) run { return run{r.Scenario, r.Seed} }

func ledgerOf(lines []result.Record) *ledger {
	l := &ledger{}
	for _, r := range lines {
		l.enter(r)
	}
	return l
}

// enter adds an attempt, and reports whether it has become its seed's result. A failure replaces
// any other result, and nothing replaces a failure.
func (l *ledger) enter(r result.Record) bool {
	if r.CutOff != "" {
		l.attempts = append(l.attempts, r.Attempt())
	}
	if !r.Counts() {
		return false
	}
	i, known := l.runs[runOf(r)]
	if !known {
		if l.runs == nil {
			l.runs = map[run]int{}
		}
		l.runs[runOf(r)] = len(l.records)
		l.records = append(l.records, r)
		return true
	}
	earlier := &l.records[i]
	firstFailure := r.Outcome == reports.Failed && earlier.Outcome != reports.Failed
	if earlier.Final() && !firstFailure {
		return false
	}
	if !earlier.Final() {
		l.attempts = append(l.attempts, earlier.Attempt())
	}
	*earlier = r
	return true
}

// isFinal reports whether a run has a result that resuming keeps.
func (l *ledger) isFinal(at run) bool {
	i, known := l.runs[at]
	return known && l.records[i].Final()
}

// provisionalRuns returns the runs that have a result which resuming replaces.
func (l *ledger) provisionalRuns() map[run]bool {
	provisional := map[run]bool{}
	for at := range l.runs {
		if !l.isFinal(at) {
			provisional[at] = true
		}
	}
	return provisional
}

// finalRuns returns the number of results that resuming keeps.
func (l *ledger) finalRuns() (n int64) {
	for i := range l.records {
		if l.records[i].Final() {
			n++
		}
	}
	return n
}
