package reports

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"pestle/checker"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/reports/page"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// VerdictSchema is the version of verdict.json's format.
const VerdictSchema = 1

// VerdictName is the verdict's file name in a run directory.
const VerdictName = rundir.VerdictName

// VerdictFile is the content of verdict.json. The package comment describes its keys.
type VerdictFile struct {
	Schema   int     `json:"schema"`
	Status   Outcome `json:"status"`
	ExitCode int     `json:"exit_code"`
	Reason   string  `json:"reason,omitempty"`
	Caveat   string  `json:"caveat,omitempty"`

	Run          string   `json:"run"`
	Scenario     string   `json:"scenario"`
	Seed         uint64   `json:"seed"`
	PlanHash     string   `json:"plan_hash"`
	World        string   `json:"world"`
	Noise        uint64   `json:"noise"`
	TraceHash    string   `json:"trace_hash,omitempty"`
	Command      string   `json:"command"`
	Settings     []string `json:"settings,omitzero"`
	Shrunk       bool     `json:"shrunk,omitempty"`
	Started      string   `json:"started"`
	Elapsed      int64    `json:"elapsed"`
	Origin       int64    `json:"origin"`
	Partial      bool     `json:"partial"`
	LeftOut      []string `json:"left_out,omitempty"`
	Warnings     []string `json:"warnings,omitempty"`
	HarnessError string   `json:"harness_error,omitempty"`

	Omissions []scenarios.Omission `json:"omissions,omitempty"`
	Subject   *subject.Subject     `json:"subject,omitempty"`
	KnownBugs []KnownBug           `json:"known_bugs,omitempty"`

	Totals       Totals             `json:"totals"`
	Faults       map[string]int64   `json:"faults"`
	FaultSummary *FaultSummary      `json:"fault_summary,omitempty"`
	Failovers    []Failover         `json:"failovers,omitempty"`
	Properties   []checker.Property `json:"properties"`
	Claims       []checker.Claim    `json:"claims"`
	Timeline     []TimelineEvent    `json:"timeline,omitempty"`
	BrokerLogs   *BrokerLogs        `json:"broker_logs,omitempty"`
	BrokerState  *BrokerState       `json:"broker_state,omitempty"`
	Environment  Environment        `json:"environment"`
	Client       *ClientProgram     `json:"client,omitempty"`
	Application  *Application       `json:"application,omitempty"`
	VM           *VM                `json:"vm,omitempty"`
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
		Started:      run.Started,
		Elapsed:      run.Elapsed,
		Partial:      run.Partial,
		LeftOut:      run.LeftOut,
		Omissions:    run.Omissions,
		Subject:      run.Subject,
		KnownBugs:    run.KnownBugs,
		Warnings:     run.Warnings,
		HarnessError: run.HarnessError,
		Origin:       tally.Origin,
		Totals:       tally.Totals,
		Faults:       tally.Faults,
		FaultSummary: run.Faults,
		Failovers:    run.Failovers,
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
	if outcome == Passed {
		file.Caveat = cmp.Or(run.Client.limit(), run.Application.gap())
	}
	if outcome != Failed {
		file.Timeline = nil // rechecking a saved run can change its outcome
	}
	// Encode empty lists and objects instead of null, so that readers can index them.
	for i, p := range verdict.Properties {
		if p.Exposure == nil {
			p.Exposure = checker.Exposure{}
		}
		if p.Violations == nil {
			p.Violations = []checker.Violation{}
		}
		file.Properties[i] = p
	}
	return file
}

// Verdict returns the checker's verdict stored in the file.
func (f VerdictFile) Verdict() checker.Verdict {
	v := checker.Verdict{Status: checker.Status(f.Status), Reason: f.Caveat, Properties: f.Properties, Claims: f.Claims}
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

// ReadVerdict reads verdict.json of a run directory.
func ReadVerdict(dir string) (VerdictFile, error) {
	path := filepath.Join(dir, VerdictName)
	verdict, err := document.Read[VerdictFile](path, VerdictSchema)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return VerdictFile{}, fmt.Errorf("read the verdict: %w; is %s the directory of a finished run?", err, dir)
	case err != nil:
		return VerdictFile{}, fmt.Errorf("read the verdict %s: %w; to check the run again, use: pestle check %s", path, err, format.QuotedPath(dir))
	}
	return verdict, nil
}
