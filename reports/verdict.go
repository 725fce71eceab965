package reports

import (
	"cmp"
	"fmt"
	"path/filepath"

	"pestle/checker"
	"pestle/internal/document"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/reports/figures"
	"pestle/reports/page"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems/target"
)

// VerdictSchema is the version of verdict.json's format.
const VerdictSchema = 1

// VerdictName is the verdict's file name in a run directory.
const VerdictName = rundir.VerdictName

// VerdictFile is the content of verdict.json.
type VerdictFile struct {
	Schema   int     `json:"schema"`           // version of the format
	Status   Outcome `json:"status"`           // one of pass, fail, harness-error and inconclusive
	ExitCode int     `json:"exit_code"`        // 0 for pass, 1 for fail, 2 for harness-error, 3 for inconclusive
	Reason   string  `json:"reason,omitempty"` // why the run did not pass
	Caveat   string  `json:"caveat,omitempty"` // a warning that qualifies the result, such as what a failed run did not test well

	Run          string   `json:"run"`                     // name of the run directory
	Scenario     string   `json:"scenario"`                // name of the scenario
	Seed         uint64   `json:"seed"`                    // the seed that produced the plan
	PlanHash     string   `json:"plan_hash"`               // hash that identifies the plan
	World        string   `json:"world"`                   // one of sim, process, docker and vm, or history for a single history file
	Noise        uint64   `json:"noise"`                   // the scheduler seed, in the worlds sim and vm
	TraceHash    string   `json:"trace_hash,omitempty"`    // hash of a simulation's trace
	Command      string   `json:"command"`                 // command that reproduces the run
	Settings     []string `json:"settings,omitzero"`       // the --set arguments of the run, or of the run that it was replayed or shrunk from
	Shrunk       bool     `json:"shrunk,omitempty"`        // whether shrinking has changed the plan
	Replayed     bool     `json:"replayed,omitempty"`      // whether the run is a replay of another
	Started      string   `json:"started"`                 // when the run started
	Elapsed      int64    `json:"elapsed"`                 // the run's wall-clock duration, in ns
	Origin       int64    `json:"origin"`                  // time of the history's first event; subtract it from a violation's time to get the time since the start
	Partial      bool     `json:"partial"`                 // whether the run was interrupted
	LeftOut      []string `json:"left_out,omitempty"`      // the reasons why this machine could not inject some planned faults
	Warnings     []string `json:"warnings,omitempty"`      // what went wrong without violating a property, such as a slow final shutdown
	HarnessError string   `json:"harness_error,omitempty"` // the error, if Pestle itself failed

	Hazards   []checker.Hazard     `json:"hazards,omitzero"`     // the hazards that apply, each tested or not; empty for an application
	NotTested []subject.Gap        `json:"not_tested,omitempty"` // everything else that the run did not test, each with its severity
	Omissions []scenarios.Omission `json:"omissions,omitempty"`  // the known triggers that the plan leaves out
	Subject   *subject.Subject     `json:"subject,omitempty"`    // what was tested
	Setup     *target.Setup        `json:"setup,omitempty"`      // the settings that were in force on Kafka, NATS, RabbitMQ or Redis, each with its origin
	Assumes   string               `json:"assumes,omitempty"`    // the client settings that keep messages safe, such as acks=all; the result holds only for such clients
	Diagnosis string               `json:"diagnosis,omitempty"`  // how a real broker failed, in one sentence
	Remedies  []string             `json:"remedies,omitempty"`   // the settings of a Compose project that may explain a loss, each with its remedy
	KnownBugs []KnownBug           `json:"known_bugs,omitempty"` // the violations that match a known bug

	Explanations []Explanation `json:"explanations,omitempty"` // an explanation for each kind of harm, that of the main violation first

	Figures *figures.Figures `json:"figures,omitempty"` // what the clients went through; missing in the files of earlier releases
	Outages []figures.Outage `json:"outages,omitempty"` // for each fault, the wait of the producer that waited longest

	Totals       Totals                `json:"totals"`
	Faults       map[string]int64      `json:"faults"`                  // number of faults that took effect, by kind
	FaultSummary *FaultSummary         `json:"fault_summary,omitempty"` // nil for a history that is checked without its plan
	Failovers    []Failover            `json:"failovers,omitempty"`     // one entry for each killed leader
	Episodes     []Episode             `json:"episodes,omitempty"`      // one entry for each episode of the plan
	Properties   []checker.Property    `json:"properties"`
	Claims       []checker.Claim       `json:"claims"`
	Timeline     []TimelineEvent       `json:"timeline,omitempty"`     // the steps that lead to the violation
	BrokerLogs   *BrokerLogs           `json:"broker_logs,omitempty"`  // the brokers' warnings, errors and panics; nil if they logged none
	BrokerState  *BrokerState          `json:"broker_state,omitempty"` // the brokers' own view, and the comparison of replicas; nil if they were not asked
	Environment  Environment           `json:"environment"`
	Client       *ClientProgram        `json:"client,omitempty"`       // the user's client program
	Application  *Application          `json:"application,omitempty"`  // what was tested of the user's application
	Classes      []checker.ClassResult `json:"classes,omitempty"`      // what that application has survived of each class of faults
	Tolerated    []checker.Tolerated   `json:"tolerated,omitempty"`    // what went wrong in it without breaking a promise
	Undecided    []checker.Undecided   `json:"undecided,omitempty"`    // the suspicions about the application that the run could not settle
	ExactRepeat  *ExactRepeat          `json:"exact_repeat,omitempty"` // the repeat of a failure that rests on a deadline, in a run that skips idle time
	VM           *VM                   `json:"vm,omitempty"`           // the emulated machine, in the vm world
}

// NewVerdictFile builds the content of verdict.json.
func NewVerdictFile(run Run, verdict checker.Verdict, tally *Tally) VerdictFile {
	outcome := run.Outcome(verdict)
	file := VerdictFile{
		Schema:       VerdictSchema,
		Status:       outcome,
		ExitCode:     outcome.ExitCode(),
		Reason:       run.Reason(verdict),
		Caveat:       run.caveat(verdict),
		Run:          run.ID,
		Scenario:     run.Scenario,
		Seed:         run.Seed,
		PlanHash:     run.PlanHash,
		World:        run.World,
		Noise:        run.Noise,
		TraceHash:    run.TraceHash,
		Command:      run.Command,
		Settings:     run.Settings,
		Shrunk:       run.Shrunk,
		Replayed:     run.Replayed,
		Started:      run.Started,
		Elapsed:      run.Elapsed,
		ExactRepeat:  run.ExactRepeat,
		Partial:      run.Partial,
		Hazards:      run.hazards(verdict),
		NotTested:    run.notTested(verdict),
		LeftOut:      gap.Reasons(run.Skipped),
		Omissions:    run.Omissions,
		Subject:      run.Subject,
		Setup:        run.Setup,
		Assumes:      run.Assumes,
		KnownBugs:    run.KnownBugs,
		Diagnosis:    run.Diagnosis.sentence(),
		Remedies:     run.Remedies,
		Explanations: run.Explanations,
		Warnings:     run.Warnings,
		HarnessError: run.HarnessError,
		Origin:       tally.Origin,
		Totals:       tally.Totals,
		Faults:       tally.Faults,
		FaultSummary: run.Faults,
		Figures:      run.Figures,
		Outages:      run.Outages,
		Failovers:    run.Failovers,
		Episodes:     run.Episodes,
		Properties:   make([]checker.Property, len(verdict.Properties)),
		Claims:       append([]checker.Claim{}, verdict.Claims...),
		Timeline:     run.Timeline,
		BrokerLogs:   run.BrokerLogs,
		BrokerState:  run.BrokerState,
		Environment:  run.Environment,
		Client:       run.Client,
		Application:  run.Application,
		VM:           run.VM,
	}
	if run.serviceState().IsUsers {
		file.Classes = verdict.Classes
		file.Tolerated = verdict.Tolerated
		file.Undecided = verdict.Undecided
	}
	if outcome == Passed {
		file.Caveat = cmp.Or(run.Client.limit(), run.service(verdict).Remarks().Shortfall)
	}
	if outcome != Failed {
		file.Timeline = nil // rechecking a saved run can change its outcome
	}
	// Encode empty lists and objects instead of null, so that readers can index them.
	for i, p := range verdict.Properties {
		if p.Violations == nil {
			p.Violations = []checker.Violation{}
		}
		file.Properties[i] = p
	}
	return file
}

// Verdict returns the checker's verdict stored in the file.
func (f VerdictFile) Verdict() checker.Verdict {
	v := checker.Verdict{Status: checker.Status(f.Status), Reason: f.Caveat, Properties: f.Properties, Claims: f.Claims, Classes: f.Classes, Tolerated: f.Tolerated}
	v.Undecided = f.Undecided
	v.Hazards = f.Hazards
	v.Gaps = gap.Of(f.NotTested, gap.NoEffect, gap.CommandFailed, gap.NoBacklog)
	if f.Status == Passed { // the caveat of a pass is no reason
		v.Reason = ""
	}
	if f.Status == HarnessError {
		v.Status = checker.Inconclusive
	}
	return v
}

// Line returns the verdict as one line of JSON, without a trailing newline.
func (f VerdictFile) Line() ([]byte, error) { return document.Line(f) }

// WriteVerdict atomically writes verdict.json into the run directory.
func WriteVerdict(dir string, f VerdictFile) error {
	data, err := document.Encode(f, "  ")
	if err != nil {
		return fmt.Errorf("write the verdict of run %s: %w", f.Run, err)
	}
	return page.Replace(filepath.Join(dir, VerdictName), data)
}
