package reports

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/gap"
	"pestle/internal/worlds"
	"pestle/reports/figures"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems/target"
)

// Run holds the information about a run that reports need in addition to its plan, history
// and verdict.
type Run struct {
	ID       string // name of the run
	Scenario string
	Seed     uint64
	PlanHash string // SHA-256 of the canonical plan, hex
	World    string // sim, process, docker or vm
	Noise    uint64 // scheduler seed; sim and vm only
	Command  string // command line that reproduces the run
	Started  string // start time in UTC, such as 2026-05-04T03:02:01Z
	Elapsed  int64  // duration of the run, in ns

	TraceHash string // hash of the simulation's event trace, 16 hex digits; "" outside simulation
	VM        *VM    // nil outside the vm world

	Settings []string // scenario overrides (--set) behind the plan, as path=value; nil if not recorded
	Shrunk   bool     // the plan was changed by shrinking
	Replayed bool     // the plan is that of an earlier run

	Subject   *subject.Subject // what was tested; nil if it was not recorded
	Assumes   string           // a phrase for the clients to which the result applies, or ""
	Setup     *target.Setup    // the settings that were in force; nil if none were read
	KnownBugs []KnownBug       // the violations that match a known bug of the system

	Diagnosis *Diagnosis     // how a real broker failed; nil for other runs; see Explain
	FileTrial *FileTrial     // nil unless the plan has "faults: files"
	Calls     map[int]string // the arguments of the administrative calls and commands, by the number of their fault

	Explanations []Explanation // one for each kind of harm, that of the main violation first; see Explain
	blamed       []int         // the numbers of the faults of the main violation's most likely suspects

	Remedies []string // the settings of a Compose project that may explain a loss, each with its remedy

	BuiltinApplication bool // the application is Pestle's own, so its violations are the target's

	Application *Application // what was tested of the user's service, or nil
	ExactRepeat *ExactRepeat // nil unless the failure was repeated with exact jumps of the clock

	Environment Environment
	Client      *ClientProgram   // the user's client program; nil if the run had none
	FaultLog    []faults.Entry   // entries of faults.ndjson, in any order; the source of delays and notes
	Faults      *FaultSummary    // outcome of the planned faults; nil for a history without a plan
	Moments     []history.Moment // simulator events, in order, for the messages in the failure timeline; may be empty
	Timeline    []TimelineEvent  // steps that led to this run's violation; empty if there was none
	What        string           // that violation in one sentence; "" if it is not known
	Smallest    *Smallest        // minimal reproduction of the failure; nil if none is known
	Simulation  *Simulation      // nil unless the simulator was asked about a failure with real processes

	// Measure sets these fields.
	Origin    int64            // time of the history's first event
	Starved   bool             // a process waited for a CPU
	Figures   *figures.Figures // nil for a run without a history
	Outages   []figures.Outage // one for each fault after which a producer sent
	Failovers []Failover
	Episodes  []Episode

	ServiceLogs []ServiceLog // the logs of a Compose project
	BrokerLogs  *BrokerLogs  // warnings and errors in the brokers' logs; nil if there are none
	BrokerState *BrokerState // what the brokers said about their own state; nil if they were not asked

	// Warnings are sentences about what went wrong without violating a property, such as a
	// slow shutdown at the end of the run.
	Warnings []string

	HarnessError string // error of the harness itself; empty if there was none
	Partial      bool   // the run was interrupted, so it cannot pass

	// Skipped lists the parts of the plan that the run could not carry out. A run with any cannot
	// pass.
	Skipped []subject.Gap

	// Omissions lists the known triggers of failures that the plan leaves out. They do not
	// affect the outcome.
	Omissions []scenarios.Omission
}

// Environment describes the machine and software of a run. Unknown values are empty or 0.
type Environment struct {
	Go     string `json:"go"` // version of Go that built Pestle
	OS     string `json:"os"`
	Arch   string `json:"arch"`
	CPUs   int    `json:"cpus"`
	Pestle string `json:"pestle"` // version of Pestle
	Target string `json:"target"` // version of the system under test

	// Build identifies Pestle's binary: its SHA-256, in hex. Runs of older releases have none.
	Build string `json:"build,omitempty"`
}

// Outcome is the overall result of a run. It matches the verdict unless the harness failed,
// was interrupted or skipped faults.
type Outcome string

// Values of an Outcome.
const (
	Passed       Outcome = "pass"
	Failed       Outcome = "fail"
	Inconclusive Outcome = "inconclusive"
	HarnessError Outcome = "harness-error"
)

// Outcome combines the checker's verdict with what happened to the run. A proven violation
// fails the run even if the harness broke afterwards. An interrupted run can fail but
// cannot pass.
func (r Run) Outcome(v checker.Verdict) Outcome {
	switch {
	case v.Status == checker.Fail:
		return Failed
	case r.HarnessError != "":
		return HarnessError
	case v.Status == checker.Pass && !r.Partial && !slices.ContainsFunc(r.Skipped, isInconclusive):
		return Passed
	}
	return Inconclusive
}

// Reason returns a human-readable explanation of why the run did not pass, or "" if it
// passed.
func (r Run) Reason(v checker.Verdict) string {
	switch r.Outcome(v) {
	case Passed:
		return ""
	case HarnessError:
		return r.HarnessError
	case Failed:
		why := describeFailures(v) + r.Client.suspicionIn(v)
		if r.Client.broken() {
			why += "; also, the client program failed: " + r.HarnessError
		} else if r.HarnessError != "" {
			why += "; after that, Pestle itself failed: " + r.HarnessError
		}
		return why
	}
	return strings.Join(r.inconclusiveReasons(v), "; ")
}

// inconclusiveReasons lists why a run without violations did not pass.
func (r Run) inconclusiveReasons(v checker.Verdict) []string {
	why := gap.Reasons(r.Skipped)
	if r.Partial {
		why = append([]string{"the run was interrupted"}, why...)
	}
	// The checker's reasons come last, because they usually follow from the others.
	if clauses := v.Missing(); strings.Join(clauses, "; ") == v.Reason {
		why = append(why, clauses...)
	} else if v.Reason != "" {
		why = append(why, v.Reason)
	}
	if i := slices.Index(why, v.PossibleLoss()); i > 0 && r.wasTooBusy() { // a loss matters more than the machine
		why = slices.Concat(why[i:i+1], why[:i], why[i+1:])
	}
	if len(why) == 0 {
		return []string{"no property was checked"}
	}
	return why
}

// caveat returns the coverage gaps of a failed run, such as a kind of fault that never took
// effect. They are not violations, so Reason omits them.
func (r Run) caveat(v checker.Verdict) string {
	if r.Outcome(v) != Failed {
		return ""
	}
	clauses := slices.DeleteFunc(gap.Reasons(r.Skipped), func(clause string) bool {
		return strings.Contains(v.Reason, clause) // the reason of a stored verdict is its whole caveat
	})
	if v.Reason != "" {
		clauses = append(clauses, v.Reason)
	}
	return strings.Join(clauses, "; ")
}

func (r Run) wasTooBusy() bool {
	return slices.ContainsFunc(r.Skipped, func(g subject.Gap) bool { return g.Name == gap.BusyMachine })
}

func isInconclusive(g subject.Gap) bool { return g.Level() == gap.Inconclusive }

// release returns the name and version of the system under test, or "" if they are unknown.
func (r Run) release() string {
	if r.Subject == nil || r.Subject.Version == "" || worlds.IsSimulated(r.World) {
		return ""
	}
	return r.Subject.Release()
}

// ExitCode returns the process exit code for the outcome.
func (o Outcome) ExitCode() int {
	switch o {
	case Passed:
		return 0
	case Failed:
		return 1
	case Inconclusive:
		return 3
	}
	return 2
}
