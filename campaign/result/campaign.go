// Package result summarizes a campaign: the record of each run, the findings, and the
// coverage reached. It defines results.ndjson, which holds the records, and campaign.json,
// which is computed from them.
//
// The package groups failures into findings and never runs anything. The records come from
// package fleet, and the same records in any order give the same summary.
//
//	c := result.Summarize(about, records)
//	for _, f := range c.Findings {
//		fmt.Println(f.Property, f.Cause, f.Rate, f.First.Command)
//	}
//	if err := result.Write(dir, c); err != nil { … }
//	os.Exit(c.ExitCode)
//
// # Findings
//
// A fingerprint is a violated required property together with the cause of the violation. Each
// fingerprint of a failing run is a finding, whatever the other runs show, and its runs are all
// that show it. Violations that match a known bug are kept apart from those that do not, so two
// findings can have one fingerprint.
//
// Lost messages come first, then the other safety properties, then liveness. Within each of the
// three, the more frequent finding comes first.
//
// One bug often has several findings: a lost message also fails the check of a quiet window. A finding
// whose runs all show an earlier one is secondary. Reports give it less room, and it is not shrunk.
//
// # States
//
// Coverage is measured in abstract states. A state combines a fault kind that took effect
// in a run ("" for no fault), a named point in the broker's code, and the bucket (1, 2…3,
// 4…7, …) of the number of times the run passed that point. The coverage curve gives the
// number of distinct states in the first n runs, ordered by seed. While the curve rises,
// more seeds still add coverage.
//
// # campaign.json
//
// The file holds one JSON object with the keys of Campaign, in the same order. Durations
// are in nanoseconds, and lists are never null.
package result

import (
	"slices"

	"pestle/checker"
	"pestle/internal/rate"
	"pestle/reports"
	"pestle/reports/figures"
	"pestle/reports/subject"
)

// Schema is the version of campaign.json's format.
const Schema = 1

// Name is the name of the summary file in a campaign's directory.
const Name = "campaign.json"

// Ended is the reason why a campaign stopped running seeds.
type Ended string

// The reasons why a campaign stops.
const (
	EndedDone        Ended = "done"        // every requested seed has been run
	EndedBudget      Ended = "budget"      // the time budget ran out
	EndedFinding     Ended = "finding"     // stopped at the first failure, as requested
	EndedInterrupted Ended = "interrupted" // the campaign was interrupted
	EndedError       Ended = "error"       // a harness error stopped the campaign; see Campaign.Error
)

// Campaign is the summary of a campaign, as stored in campaign.json.
type Campaign struct {
	Schema   int             `json:"schema"`           // version of the format
	Status   reports.Outcome `json:"status"`           // the worst over all runs: fail, harness-error, inconclusive, pass
	ExitCode int             `json:"exit_code"`        // 1 for fail, 2 for harness-error, 3 for inconclusive, 0 for pass
	Reason   string          `json:"reason"`           // why the status is not pass; "" for a pass
	Command  string          `json:"command"`          // command that resumes the campaign, or repeats it elsewhere
	Started  string          `json:"started"`          // when the campaign was last started or resumed, in UTC
	Newest   string          `json:"newest"`           // when the newest run ended, in UTC; "" if unknown
	Oldest   string          `json:"oldest,omitempty"` // when the oldest run ended
	Reused   int64           `json:"reused,omitempty"` // results that the directory had when the campaign was last resumed
	Ended    Ended           `json:"ended"`            // why it stopped: done, budget, finding, interrupted or error
	Error    string          `json:"error,omitempty"`  // the harness error that stopped the campaign, if any

	From     uint64   `json:"from"`     // first seed of each scenario
	Seeds    uint64   `json:"seeds"`    // number of seeds requested for each scenario
	Settings []string `json:"settings"` // scenario overrides, each as path=value

	Shard *Shard `json:"shard,omitempty"` // absent unless the campaign was run with --shard

	Runs      Outcomes   `json:"runs"`      // run counts over all scenarios
	Scenarios []Scenario `json:"scenarios"` // per-scenario results, in command-line order

	Attempts []Attempt `json:"attempts,omitempty"` // the runs that were cut off, and those that a later run of their seed replaced

	FaultSummary reports.FaultSummary `json:"fault_summary"` // fault counts over all runs that have a verdict

	Findings      []Finding `json:"findings"`         // distinct failures, most frequent first
	Inconclusive  []Reason  `json:"inconclusive"`     // reasons for inconclusive runs, most frequent first
	Advice        string    `json:"advice,omitempty"` // the settings that would produce the missing evidence, if they are known
	HarnessErrors []Reason  `json:"harness_errors"`   // harness errors, including nondeterminism, most frequent first

	Cover        Cover        `json:"cover"`              // coverage of Pestle's broker in simulation
	Recoveries   []Recovery   `json:"slowest_recoveries"` // slowest first; at most one per run, and only the slowest; see MaxRecoveries
	NotExercised NotExercised `json:"not_exercised"`
	Bound        Bound        `json:"bound"` // if no run failed, the upper bound of the failure rate with 95 % confidence
	Determinism  Determinism  `json:"determinism"`

	Throughput  Throughput          `json:"throughput"`
	Environment reports.Environment `json:"environment"`
}

// Outcomes counts runs by outcome.
type Outcomes struct {
	Done         int64 `json:"done"` // finished runs: the sum of the other fields
	Passed       int64 `json:"pass"` // number of runs with this result, as in the next three fields
	Failed       int64 `json:"fail"`
	Inconclusive int64 `json:"inconclusive"`
	HarnessError int64 `json:"harness_error"`
}

// Scenario holds the results of one scenario over all its seeds.
type Scenario struct {
	Name       string     `json:"name"`
	File       string     `json:"file"`   // scenario file, as named on the command line
	World      string     `json:"world"`  // where the scenario ran, such as sim or process
	Target     string     `json:"target"` // kind of the system under test
	Runs       Outcomes   `json:"runs"`
	Properties []Property `json:"properties"` // verdict counts per property, in catalog order

	Subject      *subject.Subject `json:"subject,omitempty"`        // what was tested; nil in the files of earlier releases
	FaultsByRole map[string]int64 `json:"faults_by_role,omitempty"` // faults that took effect, under keys such as "kill on broker"; see FaultOnRole
	KnownBugs    map[string]int64 `json:"known_bugs,omitempty"`     // number of runs that match each known bug

	// The load and faults that the target was exposed to, and its performance.
	Acks     int64        `json:"acks"`               // messages that the target acknowledged
	Faults   []FaultCount `json:"faults"`             // fault counts, sorted by kind
	Recovery *Recovery    `json:"recovery,omitempty"` // the longest counted outage of any run; nil if none was measured
	Latency  *Latency     `json:"latency,omitempty"`  // the highest p99 under faults of any run; nil if none was measured

	Timings []Timing `json:"timings,omitempty"` // the times that a policy can limit; missing in the files of release 0.10.0 and earlier

	Figures *figures.Figures `json:"figures,omitempty"` // what the clients went through in all runs; missing in the files of earlier releases, whose recovery and latency have another meaning

	Assumes []string `json:"assumes,omitempty"` // the client settings that keep messages safe, such as acks=all; several if seeds draw it

	Hazards reports.Hazards `json:"hazards,omitzero"` // the hazards that apply, added up over the runs that passed or failed; missing in the files of earlier releases

	reports.HazardFailures

	Episodes []EpisodeCount `json:"episodes,omitempty"` // the combinations that the episodes of the runs that passed or failed have tested

	Files *FileSweep `json:"files,omitempty"` // what a scenario with "faults: files" has covered

	ModelChecks ModelChecks `json:"model_checks,omitzero"`
	Warnings    Warnings    `json:"warnings,omitzero"`

	// Conclusive holds the totals without the inconclusive runs. It is nil if there are no such
	// runs, and in the files of earlier releases. The gate counts these totals; see Evidence.
	Conclusive *Evidence `json:"conclusive,omitempty"`

	// Unrecorded lists the measurements that the release which ran the scenario did
	// not record. Their fields above are empty, which does not mean zero.
	Unrecorded []string `json:"unrecorded,omitempty"`
}

// Values in Scenario.Unrecorded.
const (
	MeasureAcks    = "acks"
	MeasureLatency = "latency"
	MeasureRoles   = "role" // the faults by role; the subject is then only what the runs show of it
)

// VersionSeparator joins the versions in a subject that was derived from runs of several.
const VersionSeparator = " and "

// RecordsSubject reports whether the campaign itself has recorded what it tested.
func (s Scenario) RecordsSubject() bool {
	return s.Subject != nil && !slices.Contains(s.Unrecorded, MeasureRoles)
}

// Property counts the verdicts on one property, excluding runs with a harness error.
type Property struct {
	Slug          string        `json:"slug"`
	Class         checker.Class `json:"class"`
	Required      bool          `json:"required"` // whether the scenario requires evidence for the property
	Passed        int64         `json:"pass"`     // number of runs with this status, as in the next three fields
	Failed        int64         `json:"fail"`
	Inconclusive  int64         `json:"inconclusive"`
	NotApplicable int64         `json:"not_applicable"`
}

// Finding is one distinct failure.
type Finding struct {
	Fingerprint string        `json:"fingerprint"` // identifies the property and cause, as 8 hex digits; see checker.Cause
	Property    string        `json:"property"`    // slug of the violated property
	Class       checker.Class `json:"class"`
	Cause       string        `json:"cause"`
	Code        string        `json:"code,omitempty"`        // identifier of the cause; missing in older files
	Bug         string        `json:"known_bug,omitempty"`   // ID of the known bug that it matches; runs that do not match are another finding with the same fingerprint
	FaultClass  string        `json:"fault_class,omitempty"` // class of the fault that caused it in an application

	Rate     rate.Rate `json:"rate"`      // runs with this finding, out of all runs with a verdict
	WorstIn  int64     `json:"worst_in"`  // runs that show this finding and no earlier one; with 0, it may be an effect of an earlier one
	PerWhere []Where   `json:"scenarios"` // rate in each scenario where the finding occurred, in scenario order
	AlsoSeen []Symptom `json:"also_seen"` // the other findings in the same runs, most frequent first

	Runs   []FailedRun `json:"runs,omitempty"`   // its runs by seed, at most 1,000; missing in older files
	Common []Trait     `json:"common,omitempty"` // what its runs have more often than passing runs, clearest first
	Needs  []Need      `json:"needs,omitempty"`  // the drawn settings without which it did not occur, if enough runs show that

	Operations []string `json:"operations,omitempty"` // in a sweep, the broker's last file operations up to the fault of the first run

	// First is the run with the lowest seed in the first scenario that has the finding.
	First Example `json:"first"`
	// Shortest is the shortest run that shows the finding and no earlier one. Simulated runs are
	// compared by event count, others by duration. For a secondary finding it is the same run as First.
	Shortest Example `json:"shortest"`
	Story    *Story  `json:"story,omitempty"` // minimal reproduction; nil if there is none
}

// IsSecondary reports whether each run of the finding also shows an earlier one.
func (f Finding) IsSecondary() bool { return f.WorstIn == 0 }

// Where holds the rate of a finding in one scenario.
type Where struct {
	Scenario string    `json:"scenario"`
	Rate     rate.Rate `json:"rate"`
}

// Symptom is another finding that the runs of a finding show.
type Symptom struct {
	Property   string `json:"property"`
	Cause      string `json:"cause"`
	Code       string `json:"code,omitempty"`        // identifier of the cause; missing in older files
	Bug        string `json:"known_bug,omitempty"`   // ID of the known bug that it matches
	FaultClass string `json:"fault_class,omitempty"` // class of the fault that caused it in an application
	Runs       int64  `json:"runs"`
	Alone      int64  `json:"alone"`    // runs that show this violation, but not the finding that lists it
	Scenario   string `json:"scenario"` // scenario of the first run with this symptom
	Seed       uint64 `json:"seed"`     // seed of the first run with this symptom
	Command    string `json:"command"`  // command that reproduces the first run with this symptom

	Scenarios []string `json:"scenarios,omitempty"` // all scenarios with this symptom; missing in older files
}

// Example is one run that shows a finding.
type Example struct {
	Scenario  string `json:"scenario"`
	Seed      uint64 `json:"seed"`
	PlanHash  string `json:"plan_hash"`
	TraceHash string `json:"trace_hash"` // hash of the simulation trace; "" outside simulation
	Events    uint64 `json:"events"`     // number of events in the simulation trace; 0 outside simulation
	Elapsed   int64  `json:"elapsed"`    // duration of the run in ns; virtual time in simulation
	At        int64  `json:"at"`         // when the violation was detected, in ns since the run started
	Detail    string `json:"detail"`     // the violation in one sentence
	Command   string `json:"command"`    // command that reproduces the run
	Dir       string `json:"dir"`        // run directory, relative to the campaign directory; "" if not kept

	Explanation *reports.Explanation `json:"explanation,omitempty"` // the explanation of the violation in this run
}

// Story is a finding's minimal reproduction: the smallest known run that fails for the same
// reason.
type Story struct {
	Dir       string `json:"dir"`      // run directory, relative to the campaign directory
	Command   string `json:"command"`  // command that reproduces the run
	Told      string `json:"told"`     // two-sentence description of the failure and the faults it requires
	Faults    int    `json:"faults"`   // number of faults in the shrunk plan
	Messages  int    `json:"messages"` // number of messages sent in the shrunk run
	TraceHash string `json:"trace_hash"`

	Timeline []reports.TimelineEvent `json:"timeline,omitempty"` // the steps that lead to the violation

	WasFaults   int `json:"was_faults"`   // number of faults before shrinking
	WasMessages int `json:"was_messages"` // number of messages before shrinking

	Error string `json:"error,omitempty"` // why shrinking failed; if set, the fields above are empty

	Simulation *reports.Simulation `json:"simulation,omitempty"` // what the simulator showed of a failure with real processes
}

// Reason counts the runs that ended with the same message, ignoring numbers in the message.
type Reason struct {
	Reason   string `json:"reason"`  // the message, with each number replaced by N
	Example  string `json:"example"` // the exact message of the first run with this reason
	Runs     int64  `json:"runs"`
	Scenario string `json:"scenario"` // scenario of the first run with this reason
	Seed     uint64 `json:"seed"`     // seed of the first run with this reason
	Command  string `json:"command"`  // command that reproduces the first run with this reason
}

// Cover is a campaign's coverage: the instrumented points in the broker's code that the
// runs reached, and how coverage grew with the number of runs.
type Cover struct {
	Points  []Point `json:"points"`  // all instrumented code locations; empty if no scenario was simulated
	Reached int64   `json:"reached"` // number of instrumented code locations reached at least once
	Curve   []Step  `json:"curve"`   // coverage by number of runs; while it rises, more seeds add coverage

	Guards []Guard `json:"guards,omitempty"` // sorted by name
}

// Point holds the hit counts of one named point in the broker's code.
type Point struct {
	Name  string `json:"name"`
	When  string `json:"when"`  // one sentence that describes when the broker reaches the point
	Times int64  `json:"times"` // total hits over all runs
	Runs  int64  `json:"runs"`  // number of runs that reached the point
}

// Guard counts the decisions of one of the broker's checks for a rare state, or of a threshold in the
// runs that lowered it.
type Guard struct {
	Name  string `json:"name"`
	Times int64  `json:"times"` // decisions in all runs
	Runs  int64  `json:"runs"`  // number of runs in which it decided something
}

// Step is one sample of the coverage curve: the number of distinct coverage states seen
// after a number of runs.
type Step struct {
	Runs   int64 `json:"runs"`
	States int64 `json:"states"` // number of distinct states after that many runs; a state combines a fault kind, a point and the magnitude of its hit count
}

// MaxRecoveries is the maximum length of Campaign.Recoveries.
const MaxRecoveries = 10

// NotExercised lists the fault kinds, reachability claims and instrumented code locations
// that no run covered. A passing campaign proves nothing about them.
type NotExercised struct {
	FaultKinds []string `json:"fault_kinds"` // fault kinds that could have been injected but never took effect
	Planned    []string `json:"planned"`     // the subset of FaultKinds that appeared in a plan
	Claims     []string `json:"claims"`      // reachability claims that no run reached
	Points     []string `json:"points"`      // named points in the broker's code that no run reached

	Guards []string `json:"guards,omitempty"` // guards and lowered thresholds that never decided anything
}

// Bound is an upper bound on the failure rate: n runs without a failure put the rate below
// 3/n, at 95 % confidence.
type Bound struct {
	Runs       int64  `json:"runs"`        // the number n of passing runs; 0 if any run failed
	PerMillion int64  `json:"per_million"` // 3/n in parts per million, rounded up; 0 if there is no bound
	Text       string `json:"text"`        // the bound as a sentence
}

// Determinism counts the simulated runs that were repeated to compare their traces.
type Determinism struct {
	Repeated int64 `json:"repeated"` // runs executed twice: all failing runs and 5 % of the others
	Diverged int64 `json:"diverged"` // repeats with a different history; in simulation, each is a harness error
}

// Throughput measures the campaign's speed since it was last started or resumed.
type Throughput struct {
	Workers   int   `json:"workers"`
	Runs      int64 `json:"runs"`    // runs finished since the last start
	Elapsed   int64 `json:"elapsed"` // time in ns since the last start, excluding saving and shrinking failed runs
	PerMinute int64 `json:"runs_per_minute"`
	Events    int64 `json:"events"`    // total trace events of all simulated runs
	Simulated int64 `json:"simulated"` // total virtual time of all simulated runs, in ns
	Worked    int64 `json:"worked"`    // time in ns that workers spent on all runs
}
