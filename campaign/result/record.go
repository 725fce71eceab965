package result

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"pestle/checker"
	"pestle/faults"
	"pestle/reports"
	"pestle/reports/figures"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// Record is the result of one run, stored as one line of results.ndjson.
type Record struct {
	Scenario string          `json:"scenario"`
	Seed     uint64          `json:"seed"`
	Outcome  reports.Outcome `json:"outcome"`
	Missing  []string        `json:"missing,omitempty"` // for an inconclusive run, one clause per missing piece of evidence
	Advice   string          `json:"advice,omitempty"`  // the settings that would produce such evidence, if they are known
	Error    string          `json:"error,omitempty"`   // message of the harness error, if any
	Diverged bool            `json:"diverged,omitempty"`
	Repeated bool            `json:"repeated,omitempty"` // whether the seed was run twice to check determinism

	CutOff     CutOff `json:"cut_off,omitempty"`    // what ended the run early, if anything; see Counts
	Overloaded bool   `json:"overloaded,omitempty"` // the run is inconclusive, and its processes waited for a CPU
	TooSlow    bool   `json:"too_slow,omitempty"`   // the run is inconclusive, because the system or the machine was too slow for the scenario

	PlanHash  string `json:"plan_hash,omitempty"`
	TraceHash string `json:"trace_hash,omitempty"` // hash of the trace; simulation only
	Events    uint64 `json:"events,omitempty"`     // number of trace events; simulation only
	Elapsed   int64  `json:"elapsed,omitempty"`    // duration of the run in ns; virtual time in simulation
	Worked    int64  `json:"worked"`               // wall-clock time that the worker spent on the run, in ns
	Version   string `json:"version,omitempty"`    // version of the system under test; "" in simulation
	At        int64  `json:"at,omitempty"`         // when the record was written, in Unix seconds

	// Judged is true if the run reached a verdict. NotPassed holds the status of each
	// property that did not pass, and is nil without a verdict.
	Judged    bool                      `json:"judged"`
	NotPassed map[string]checker.Status `json:"not_passed,omitempty"`
	// Violations holds the first violation for each combination of property and cause,
	// earliest first. Only required properties are included.
	Violations []Violation `json:"violations,omitempty"`

	Faults   []FaultCount `json:"faults,omitempty"` // counts of the planned faults, by kind
	Points   []PointCount `json:"points,omitempty"` // named points in the broker's code that the run reached
	Claims   []string     `json:"claims,omitempty"` // reachability claims that the run reached
	Recovery *Slowest     `json:"recovery,omitempty"`
	Acks     int64        `json:"acks,omitempty"`    // messages that the target acknowledged
	Latency  int64        `json:"latency,omitempty"` // p99 latency under faults, in ns

	// Figures is missing in the records of release 0.9.0 and earlier. Their Recovery counts from the end
	// of a fault, and their Latency only the acknowledged try.
	Figures *figures.Figures `json:"figures,omitempty"`

	Drawn []string `json:"drawn,omitempty"` // the settings, features and fault groups of the plan; see SetDrawn

	Guards map[string]int64 `json:"guards,omitempty"` // decisions of each guard and lowered threshold of the broker; may be 0

	MissedFaults map[faults.Reason]int64 `json:"missed_faults,omitempty"`  // planned faults that did not take effect, by reason
	FaultsByRole map[string]int64        `json:"faults_by_role,omitempty"` // faults that took effect; see FaultOnRole

	ModelChecks ModelChecks `json:"model_checks,omitzero"`

	Hazards []checker.Hazard `json:"hazards,omitzero"` // the hazards that apply, each tested or not

	Assumes string `json:"assumes,omitempty"` // the client settings that keep messages safe, such as acks=all

	Episodes []scenarios.Episode `json:"episodes,omitempty"` // the episodes whose blow met their state of the queue

	Gaps      []subject.Gap  `json:"not_tested,omitempty"` // what the run left out; empty in simulation
	Used      []subject.Part `json:"used,omitempty"`       // the files that the run added to the subject
	Rewritten []string       `json:"rewritten,omitempty"`  // parts of the subject that first changed during this run

	Unverified []string `json:"unverified,omitempty"` // what can change without a change in the run's subject

	OnlyGaps bool `json:"only_gaps,omitempty"` // the run would pass but for the gaps that leave a promise unproven

	Warnings   []string `json:"warnings,omitempty"`    // of a run of real processes that passed, or would pass but for such gaps
	Trials     []string `json:"trials,omitempty"`      // names of the standard faults that such a run has tried
	OverBudget int      `json:"over_budget,omitempty"` // number of those that it has left to other seeds

	FileTrial *reports.FileTrial `json:"file_trial,omitempty"` // set in a sweep of file operations, where Seed only numbers the runs

	Dir string `json:"dir,omitempty"` // run directory, relative to the campaign directory; "" if not kept
}

// Violation is a run's first violation with a given property and cause.
type Violation struct {
	Property string `json:"property"`
	Cause    string `json:"cause"`
	Code     string `json:"code,omitempty"` // identifier of the cause; missing in older records
	At       int64  `json:"at"`             // time since the run started, in ns
	Detail   string `json:"detail"`
	Bug      string `json:"known_bug,omitempty"` // ID of the known bug that it matches

	FaultClass string `json:"fault_class,omitempty"` // class of the fault that caused it in an application
	Effect     string `json:"effect,omitempty"`      // the affected items of application.effects, by name, with spaces between them

	Explanation *reports.Explanation `json:"explanation,omitempty"` // the explanation of the violation
}

// Fingerprint returns the 8 hex digits that identify the violation.
func (v Violation) Fingerprint() string { return v.fingerprint().name() }

// Identified returns the violation with its cause's code and description as this release
// defines them, even if an older release recorded it.
func (v Violation) Identified() Violation {
	c := checker.IdentifyCause(v.Property, v.Code, v.Cause).After(v.FaultClass)
	v.Code, v.Cause = c.Code, c.Text
	return v
}

// FaultCount counts the faults of one kind that were planned and that took effect.
type FaultCount struct {
	Kind      string `json:"kind"`
	Planned   int64  `json:"planned"`
	Effective int64  `json:"effective"` // number of faults that took effect
}

// PointCount counts how often a run reached a named point in the broker's code.
type PointCount struct {
	Name  string `json:"name"`
	Times int64  `json:"times"`
}

// Slowest is the slowest recovery of a run.
type Slowest struct {
	Kind string `json:"kind"`
	Took int64  `json:"took"` // the counted wait from the start of the fault, in ns
}

// MaxRecord is the maximum size of an encoded record, in bytes.
const MaxRecord = 1 << 20

// AppendRecord appends r as one line with its newline.
func AppendRecord(dst []byte, r Record) ([]byte, error) {
	line, err := json.Marshal(r)
	if err != nil {
		return dst, fmt.Errorf("encode the record of %s, seed %d: %w", r.Scenario, r.Seed, err)
	}
	if len(line) >= MaxRecord {
		return dst, fmt.Errorf("the record of %s, seed %d has %d bytes; the limit is %d", r.Scenario, r.Seed, len(line), MaxRecord)
	}
	return append(append(dst, line...), '\n'), nil
}

// ParseRecord reads one line, with or without its newline. The error says what
// is wrong; the caller adds file and line number.
func ParseRecord(line []byte) (Record, error) {
	if len(line) > MaxRecord {
		return Record{}, fmt.Errorf("the record has %d bytes; the limit is %d", len(line), MaxRecord)
	}
	var r Record
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&r); err != nil {
		return Record{}, fmt.Errorf("record: %w", err)
	}
	if _, err := d.Token(); err != io.EOF {
		return Record{}, fmt.Errorf("record: the line has more than one JSON object")
	}
	switch r.Outcome {
	case reports.Passed, reports.Failed, reports.Inconclusive, reports.HarnessError:
	default:
		return Record{}, fmt.Errorf("record of %s, seed %d: unknown outcome %q", r.Scenario, r.Seed, r.Outcome)
	}
	if r.Outcome == reports.Failed && len(r.Violations) == 0 {
		return Record{}, fmt.Errorf("record of %s, seed %d: the outcome is a failure, but no violation is listed", r.Scenario, r.Seed)
	}
	for i, v := range r.Violations {
		r.Violations[i] = v.Identified()
	}
	return r, nil
}
