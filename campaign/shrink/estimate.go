package shrink

import (
	"math/bits"
	"time"
)

// Estimate is what a search with real processes expects before its first run.
type Estimate struct {
	World  string
	OneRun time.Duration // how long the failing run took; smaller plans take less
	Runs   int           // rough number of runs, unless the budget ends the search earlier

	Within time.Duration // the limit on the elapsed time, or 0
}

// expectedRuns returns the rough number of runs that shrink a plan in the vm world. Halving the
// faults takes about two candidates each time, and the other steps try about a dozen.
func expectedRuns(faults int, accept Acceptance) int {
	const otherCandidates = 12
	candidates := 2*bits.Len(uint(faults)) + otherCandidates
	return candidates * max(accept.Hits, accept.Runs-accept.Hits+1)
}

// left estimates the remaining real time of a search from its runs so far, which took elapsed. It
// returns 0 if the search has no budget and has outlasted the estimate.
func (e Estimate) left(p Progress, elapsed, budget time.Duration) time.Duration {
	byRuns := elapsed / time.Duration(max(1, p.Runs)) * time.Duration(max(0, e.Runs-p.Runs))
	if budget == 0 || p.CPU == 0 {
		return byRuns
	}
	byBudget := time.Duration(float64(elapsed) * float64(max(0, budget-p.CPU)) / float64(p.CPU))
	if byRuns == 0 {
		return byBudget
	}
	return min(byRuns, byBudget)
}

// announce reports the estimate of a search, and adds the remaining time to its progress.
func (o RunOptions) announce(e Estimate, search *Options) {
	if o.Starting != nil {
		o.Starting(e)
	}
	if o.Progress == nil {
		return
	}
	began := time.Now()
	search.Progress = func(p Progress) {
		p.Left = e.left(p, time.Since(began), o.CPU)
		o.Progress(p)
	}
}
