// Package report says what a run has shown of a service: its part of verdict.json, of the summary for a
// terminal and of the page, with the hints, warnings and gaps. It only reads, and checks no property.
// Package reports fills in what it may know of a run, and places its texts.
//
//	tally := report.NewTally(plan)
//	tally.Observe(&event) // for each line of the history
//	run := report.Run{Application: tally.Result(), Verdict: verdict}
//	fmt.Println(run.Remarks().Advice)
//	fmt.Print(run.Terminal(layout).Table)
package report

import (
	"pestle/internal/form"
	"pestle/services/check"
)

const second, minute = form.Second, form.Minute

// The outcomes of a run, which are also the colours of a cell and of a trial.
const (
	passed        = "pass"
	failed        = "fail"
	inconclusive  = "inconclusive"
	notApplicable = "not-applicable"
)

// Run is all that the report of a service knows of a run. The zero value has nothing to say.
type Run struct {
	Application *Application // nil without a service of the user's
	IsBuiltin   bool         // the service is Pestle's own, so its violations are the brokers'
	Interrupted bool
	Verdict     Verdict
	Timeline    []Moment // of the failure
}

// Verdict has the parts of the checker's verdict that matter to a service.
type Verdict struct {
	check.Table
	Failed     bool
	Properties []Property // those with a violation, whether or not they are the service's

	Main         check.Violation // the violation that the report is about, or the zero value
	MainProperty string
}

// Property is a violated property. A violation without a headline has a Cause that names its class of faults.
type Property struct {
	Slug       string
	IsLiveness bool
	Total      int64
	Violations []check.Violation
}

// Moment is a step of the failure's timeline.
type Moment struct {
	Text        string
	SendUnknown bool // a send got no answer
	FaultEnded  bool
}

// State has the facts that change what the rest of a report shows.
type State struct {
	IsUsers     bool  // the run has tested a service of the user's
	ChoseFaults bool  // that test picked its own faults, each of which is the cause of what follows it
	Steps       int   // the number of writes for one input
	Trials      int   // the number of those faults that were tried
	Struck      int64 // the number of those that took effect

	Begun      []string // the distinct names of the faults that were tried
	OverBudget int      // the number of the others

	Skipped       int64 // the time in ns that took no real time
	MayHaveJumped bool  // some time may have been skipped; a run that was cut off may not have recorded its latest jumps
}

// State returns the zero value without a service of the user's.
func (r Run) State() State {
	a := r.Application
	if a == nil {
		return State{}
	}
	s := State{IsUsers: true, ChoseFaults: a.Standard, Steps: len(a.Steps), Trials: len(a.Trials), Struck: a.struck(), Begun: a.begun, OverBudget: a.OverBudget}
	if a.Clock != nil {
		s.Skipped = a.Clock.Skipped
		s.MayHaveJumped = s.Skipped > 0 || r.Interrupted
	}
	return s
}

// Remarks are the texts that a report weaves into its own. Each may be empty.
type Remarks struct {
	Shortfall    string // a clause that says what the faults at steps left out
	Reservations string // a sentence that counts what went wrong without failing the run
	TrialCount   string // a line about the standard faults
	LongestDelay string // a sentence about the fault that delayed an input the most
	RunTime      string // the words that follow the run's duration if more time passed in it, after a space

	OtherFindings   []string // a sentence for each distinct finding besides the main one
	Advice          string   // the hint for the main violation
	Concessions     []string // how to declare that the service does not promise what it has violated
	MayFollowOutage bool     // an outage may have caused the main violation, so the remedies for one apply
}

// Remarks returns the texts about the run.
func (r Run) Remarks() Remarks {
	a := r.Application
	remarks := Remarks{
		Shortfall: a.gap(), Reservations: a.reservations(r.Verdict), TrialCount: a.trialCount(r.Interrupted), LongestDelay: a.longestDelay(),
		Advice: r.advice(), Concessions: promiseAdvice(r.Verdict), MayFollowOutage: r.mayFollowOutage(),
	}
	if a != nil {
		remarks.OtherFindings = a.otherFindings(r.Verdict)
	}
	if r.State().Skipped >= second {
		remarks.RunTime = " for " + roughly(a.Clock.RunTime) + " of the run's time"
	}
	return remarks
}

// Sentence returns the headline of a violation, with the input's id also as the service knows it.
func (r Run) Sentence(v check.Violation) string { return r.Application.sentence(v) }
