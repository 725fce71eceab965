package result

import (
	"fmt"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/reports"
)

// CutOff says what ended a run early.
type CutOff string

// What can end a run early.
const (
	CutByBudget    CutOff = "budget"      // the campaign's time ran out
	CutByInterrupt CutOff = "interrupted" // a signal stopped the campaign
	CutByFinding   CutOff = "finding"     // another run failed, and the campaign was to stop at that
	CutByError     CutOff = "error"       // a harness error stopped the campaign or this run
	CutByKill      CutOff = "killed"      // the campaign was killed, and found the run when it was resumed
)

// Attempt is a started run that was cut off, or whose seed was run again.
type Attempt struct {
	Scenario string          `json:"scenario"`
	Seed     uint64          `json:"seed"`
	Outcome  reports.Outcome `json:"outcome"`           // as far as it got; a failure is also counted as a run
	CutOff   CutOff          `json:"cut_off,omitempty"` // what ended it early: budget, interrupted, finding, error or killed
	Error    string          `json:"error,omitempty"`   // its harness error, or why its history could not be checked
}

// Attempt returns the record as an entry of Campaign.Attempts.
func (r *Record) Attempt() Attempt {
	return Attempt{Scenario: r.Scenario, Seed: r.Seed, Outcome: r.Outcome, CutOff: r.CutOff, Error: r.Error}
}

// Counts reports whether the record is the result of its seed. A run that was cut off has one
// only if it has proved a violation.
func (r *Record) Counts() bool { return r.CutOff == "" || r.Outcome == reports.Failed }

// Final reports whether the record's seed is never run again. A harness error or a lack of CPU
// says nothing about the target, but a simulation that diverges is a finding.
func (r *Record) Final() bool {
	switch r.Outcome {
	case reports.Failed:
		return true
	case reports.HarnessError:
		return r.Diverged
	}
	unlearned := r.Outcome == reports.Inconclusive && r.FileTrial != nil && r.FileTrial.Name == ""
	return r.Counts() && !r.Overloaded && !unlearned
}

// String says how the attempt ended.
func (a Attempt) String() string {
	how := map[CutOff]string{
		CutByBudget: "cut off by the budget", CutByInterrupt: "interrupted", CutByFinding: "cut off at the first failure",
		CutByError: "cut off by a harness error", CutByKill: "killed",
	}[a.CutOff]
	switch {
	case a.CutOff == "" && a.Outcome == reports.HarnessError:
		how = "repeated after a harness error"
	case a.CutOff == "":
		how = "repeated after overload"
	case a.Outcome == reports.Failed:
		how += " after a violation"
	case a.Error != "":
		how += ", not checked"
	}
	return fmt.Sprintf("%s seed %d (%s)", a.Scenario, a.Seed, how)
}

// harmlesslyCutOff returns the number of attempts if the budget or a signal ended each one, and its history was
// checked and has no violation. Otherwise it returns 0.
func (c Campaign) harmlesslyCutOff() int64 {
	for _, a := range c.Attempts {
		isExpected := a.CutOff == CutByBudget || a.CutOff == CutByInterrupt
		if !isExpected || a.Outcome == reports.Failed || a.Error != "" {
			return 0
		}
	}
	return int64(len(c.Attempts))
}

// AttemptsNote returns a note about the runs that were cut off or repeated, or "".
func (c Campaign) AttemptsNote() string {
	const shown = 5
	if len(c.Attempts) == 0 {
		return ""
	}
	failed := func(a Attempt) bool { return a.Outcome == reports.Failed }
	var list []string
	for _, a := range c.Attempts[:min(len(c.Attempts), shown)] {
		list = append(list, a.String())
	}
	if more := len(c.Attempts) - shown; more > 0 {
		list = append(list, fmt.Sprintf("and %d more in %s", more, Name))
	}
	found := ""
	if !slices.ContainsFunc(c.Attempts, failed) {
		found = ", with no violation so far"
	}
	note := fmt.Sprintf("%s cut off or repeated%s: %s.", format.Counted(int64(len(c.Attempts)), "run"), found, strings.Join(list, ", "))
	if slices.ContainsFunc(c.Attempts, func(a Attempt) bool { return failed(a) && a.CutOff != "" }) {
		note += " A failed run that was cut off may show only a symptom; pestle replay with its directory, and without --only, runs it to its end."
	}
	return note
}
