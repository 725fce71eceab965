package shrink

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/internal/worlds"
	"pestle/reports"
)

// Names of the files that shrinking adds to the run directory of its result.
const (
	ReportName   = "shrink.json"
	SequenceName = "sequence.txt" // the violation and the steps that lead to it, as text
	OthersName   = "others"       // holds run directories 1, 2, … for other failures
)

// ReportSchema is the version of shrink.json's format.
const ReportSchema = 1

// Report is the content of shrink.json, which records how the shrunk run was found.
//
//	schema        ReportSchema
//	run           the run directory that was shrunk, as given by the user
//	property      slug of the property that fails
//	cause         the checker's description of the cause
//	code          the stable code of that cause; older files lack it
//	detail        the first violation in the smallest run, in one sentence
//	worth         true if faults were added to turn a premature ack into data loss; otherwise absent
//	told          two sentences: what goes wrong, and which faults are needed
//	timeline      the steps that lead to the violation, each with a stable code
//	world         the world of the smallest run; older files lack it
//	simulation    what the simulator showed of a failure with real processes; otherwise absent
//	plan_hash     hash of the smallest plan
//	noise         the scheduler seed with which it fails
//	trace_hash    hash of that run's trace; absent outside sim
//	command       the command that replays the run
//	before,after  numbers of faults, messages sent, producers and consumers
//	runs          number of runs during the search
//	candidates    number of plans tried
//	repeated      number of duplicate plans that were skipped
//	cpu           CPU time used, in ns
//	complete      false if the search ran out of time
//	minimal       true if every remaining fault was shown to be needed
//	rate          with real processes, the runs of the smallest plan (n) and those that failed (k); otherwise absent
//	scenario      the name of the scenario file that has the smallest plan; absent if there is none
//	others        other failures found during the search
//	broken        number of runs that ended in a harness error
//	broken_first  the first harness error; absent if there was none
type Report struct {
	Schema      int           `json:"schema"`
	Run         string        `json:"run"`
	Property    string        `json:"property"`
	Cause       string        `json:"cause"`
	Code        string        `json:"code,omitempty"`
	Detail      string        `json:"detail"`
	Worth       bool          `json:"worth,omitempty"`
	Told        string        `json:"told"`
	PlanHash    string        `json:"plan_hash"`
	Noise       uint64        `json:"noise"`
	TraceHash   string        `json:"trace_hash,omitempty"`
	Command     string        `json:"command"`
	Before      Size          `json:"before"`
	After       Size          `json:"after"`
	Runs        int           `json:"runs"`
	Candidates  int           `json:"candidates"`
	Repeated    int           `json:"repeated"`
	CPU         int64         `json:"cpu"`
	Complete    bool          `json:"complete"`
	Minimal     bool          `json:"minimal"`
	Others      []ReportOther `json:"others"`
	Broken      int           `json:"broken"`
	BrokenFirst string        `json:"broken_first,omitempty"`

	Timeline []reports.TimelineEvent `json:"timeline,omitempty"`

	World      string              `json:"world,omitempty"`      // the world of the smallest run
	Simulation *reports.Simulation `json:"simulation,omitempty"` // what the simulator showed of a failure with real processes

	Rate     rate.Rate `json:"rate,omitzero"`      // with real processes, how many runs of the smallest plan failed
	Scenario string    `json:"scenario,omitempty"` // the name of the scenario file that has the smallest plan
}

// ReportOther describes a different failure that was found during the search.
type ReportOther struct {
	Property string `json:"property"`
	Cause    string `json:"cause"`
	Code     string `json:"code,omitempty"`
	Detail   string `json:"detail"`
	// Dir is the failure's run directory, relative to the report's. It is empty outside the
	// simulation, where the failure may not reproduce.
	Dir string `json:"dir,omitempty"`
}

func newReport(run, command, world string, r Result) Report {
	report := Report{
		Schema: ReportSchema, Run: run, World: world,
		Property: r.Symptom.Property, Cause: r.Symptom.Cause, Code: r.Symptom.Violation.Code, Detail: r.Symptom.Violation.Detail, Worth: r.Worth,
		PlanHash: r.Plan.Hash(), Noise: r.Noise, TraceHash: r.TraceHash, Command: command,
		Before: r.Before, After: r.After,
		Runs: r.Runs, Candidates: r.Candidates, Repeated: r.Repeated, CPU: int64(r.CPU), Complete: r.Complete, Minimal: r.Minimal,
		Others: []ReportOther{}, Broken: r.Broken, BrokenFirst: r.BrokenFirst, Rate: r.Rate,
	}
	for i, o := range r.Others {
		other := ReportOther{Property: o.Property, Cause: o.Cause, Code: o.Violation.Code, Detail: o.Violation.Detail}
		if worlds.IsSimulated(world) {
			other.Dir = filepath.Join(OthersName, fmt.Sprint(i+1))
		}
		report.Others = append(report.Others, other)
	}
	return report
}

// Line returns the report as one line of JSON, without a trailing newline.
func (r Report) Line() ([]byte, error) { return document.Line(r) }

func (r Report) write(dir string) error {
	data, err := document.Encode(r, "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, ReportName), data, 0o644); err != nil {
		return fmt.Errorf("write shrink.json: %w", err)
	}
	return nil
}

// Tell writes a human-readable summary of the result to out. dir is the output directory as
// given by the user.
func (s Shrunk) Tell(out io.Writer, dir string) error {
	var b strings.Builder
	if found := s.Report.Simulation; found != nil {
		b.WriteString(reports.Wrap(format.Printable(found.Sentence), 0) + "\n\n")
	}
	b.WriteString(s.sequence())
	fmt.Fprintf(&b, "  faults     %5d → %d\n", s.Before.Faults, s.After.Faults)
	fmt.Fprintf(&b, "  messages   %5d → %d\n", s.Before.Messages, s.After.Messages)
	fmt.Fprintf(&b, "  producers  %5d → %d\n", s.Before.Producers, s.After.Producers)
	fmt.Fprintf(&b, "  consumers  %5d → %d\n\n", s.Before.Consumers, s.After.Consumers)
	b.WriteString(s.describeSearch() + "\n")
	for i, o := range s.Report.Others {
		fmt.Fprintf(&b, "the search also found a different failure: %s", s.Others[i].Fingerprint)
		if o.Dir != "" {
			fmt.Fprintf(&b, ", in %s", format.Path(filepath.Join(dir, o.Dir)))
		}
		b.WriteByte('\n')
	}
	if s.Broken > 0 {
		fmt.Fprintf(&b, "%s ended in a harness error; the first was: %s\n", format.Counted(int64(s.Broken), "run"), s.BrokenFirst)
	}
	fmt.Fprintf(&b, "report     %s\nreproduce  %s\n", format.Path(filepath.Join(dir, reports.ReportName)), s.Report.Command)
	switch {
	case s.Report.Scenario != "":
		fmt.Fprintf(&b, "test       pestle run %s\n", format.QuotedPath(filepath.Join(dir, s.Report.Scenario)))
	case s.noFile != "":
		fmt.Fprintf(&b, "test       no scenario file was written: %s\n", format.Printable(s.noFile))
	}
	if !s.Complete {
		fmt.Fprintf(&b, "continue   pestle shrink %s %s\n", format.QuotedPath(dir), s.largerLimit())
	}
	_, err := io.WriteString(out, b.String())
	return err
}

func (s Shrunk) hadRealProcesses() bool { return s.Rate.N > 0 }

func (s Shrunk) largerLimit() string {
	if s.hadRealProcesses() {
		return "--within 30m"
	}
	return "--cpu 10m"
}

// describeSearch says what the search has tried, and how far its result can be trusted.
func (s Shrunk) describeSearch() string {
	text := fmt.Sprintf("tried %s in %s", format.Counted(int64(s.Candidates), "candidate plan"), format.Counted(int64(s.Runs), "run"))
	if s.hadRealProcesses() {
		text += "; the smallest " + describeRate(s.Rate)
	} else {
		text += fmt.Sprintf(", using %.1f s of CPU time", s.CPU.Seconds())
	}
	limit, _, _ := strings.Cut(s.largerLimit(), " ")
	switch {
	case s.interrupted:
		return text + "; the search was interrupted, and this is its best result so far"
	case !s.Complete:
		return text + "; the search stopped early, so a larger " + limit + " may find a smaller plan"
	case !s.Minimal && s.hadRealProcesses() && s.Rate.K == s.Rate.N:
		return text + "; it may not need all its faults"
	case !s.Minimal:
		return text + "; the runs did not agree, so a larger --times may find a smaller plan"
	}
	return text
}

// sequence returns the violation of the smallest run and the steps that lead to it.
func (s Shrunk) sequence() string {
	return fmt.Sprintf("%s\n%s\n\n%s", s.Symptom.Fingerprint, format.Printable(s.Symptom.Violation.Detail), s.Smallest.Text())
}
