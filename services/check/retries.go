package check

import (
	"cmp"
	"fmt"

	"pestle/internal/appnote"
	"pestle/internal/finding"
	"pestle/internal/phrase"
)

// This file finds a malformed input that the application never gives up. Each such input adds to its work for
// good, so they belong to the property application-progress.

const (
	// usualAttempts is the first attempt and 25 retries, which is the highest default of the common job queues.
	usualAttempts = 26
	// shortestWatch is the time in which retries count as going on for good.
	shortestWatch = int64(3600_000_000_000) // one hour, in ns
)

// noteAttempts takes in the notes about the attempts at a malformed input.
func (p *applicationProgress) noteAttempts(a *application, at int64, note appnote.Note) {
	switch n := note.(type) {
	case appnote.TrialBegan:
		p.attempts = nil
	case appnote.Attempted:
		p.attempts = append(p.attempts, at)
	case appnote.Watched:
		isReported := a.trials.stalled || len(p.stalls) > 0 && p.stalls[len(p.stalls)-1].T >= a.trials.began
		if isEndless(p.attempts, at, n) && !isReported {
			p.stalls = append(p.stalls, p.describeRetries(a, at))
			p.check.blamed = false
		}
	}
}

// isEndless reports whether a watch that ended at the given time shows a malformed input without a limit on its attempts.
func isEndless(attempts appnote.Attempts, at int64, watch appnote.Watched) bool {
	if watch.Input != "" || watch.Dropped {
		return false
	}
	outlastsLimits := len(attempts) > usualAttempts && watch.For >= shortestWatch && attempts.GoOn(at, watch.For)
	return outlastsLimits || len(attempts) >= appnote.MostAttempts
}

func (p *applicationProgress) describeRetries(a *application, at int64) stall {
	t := a.trials.at(at)
	first, last := p.attempts[0], p.attempts[len(p.attempts)-1]
	v := finding.Violation{T: at, Code: CauseNeverGivenUp, Trial: t.name}
	v.Headline = "the application never gives up " + cmp.Or(t.what, "a malformed input")
	v.Detail = fmt.Sprintf("it read the input %d times in %s, the last time at %s", len(p.attempts), phrase.RoughDuration(last-first), p.run.At(last))
	return stall{Violation: v, workedAt: at}
}
