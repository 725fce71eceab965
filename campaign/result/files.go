package result

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/internal/filepoint"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/subject"
)

// FileSweep says what a sweep of a broker's file operations has covered.
type FileSweep struct {
	Planned int64      `json:"planned"`          // runs that the campaign was asked for, including those without a fault
	Cells   []FileCell `json:"cells"`            // sorted by path, operation and fault
	Mapped  []string   `json:"mapped,omitempty"` // files that the broker maps into its memory, where the tracer sees no reads and writes
	Beyond  int        `json:"beyond,omitempty"` // repeats of operations that got no trials, because there are too many

	Unlearned int `json:"unlearned,omitempty"` // runs without a fault that did not pass, and whose settings therefore got no trials
	Blind     int `json:"blind,omitempty"`     // runs without a fault whose publishes caused no visible write

	Skipped int64 `json:"skipped,omitempty"` // trials that files.skip leaves out
}

// FileCell counts the trials of one fault at one operation.
type FileCell struct {
	Path       string `json:"path"`      // normalised, and relative to the data directory
	Operation  string `json:"operation"` // such as rename
	Fault      string `json:"fault"`
	Trials     int64  `json:"trials"` // all of them, including those that were left out or have no verdict
	Passed     int64  `json:"pass"`
	Failed     int64  `json:"fail"`
	NotReached int64  `json:"not_reached"` // the broker did not make the call again
}

func compareCells(a, b FileCell) int {
	return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Fault, b.Fault))
}

func (c *FileCell) add(o FileCell) {
	c.Trials += o.Trials
	c.Passed += o.Passed
	c.Failed += o.Failed
	c.NotReached += o.NotReached
}

// NotTried returns the number of trials without a result.
func (c FileCell) NotTried() int64 { return c.Trials - c.Passed - c.Failed - c.NotReached }

// Text lists the results that occurred, as in "7 passed, 1 failed".
func (c FileCell) Text() string {
	return nonZero(tally{c.Passed, "passed"}, tally{c.Failed, "failed"}, tally{c.NotReached, "not reached"}, tally{c.NotTried(), "not tried"})
}

// Add adds the counts of a cell to the sweep's.
func (s *FileSweep) Add(c FileCell) {
	if i, found := slices.BinarySearchFunc(s.Cells, c, compareCells); found {
		s.Cells[i].add(c)
	} else {
		s.Cells = slices.Insert(s.Cells, i, c)
	}
}

// Total returns the sum of all cells.
func (s *FileSweep) Total() (sum FileCell) {
	for _, c := range s.Cells {
		sum.add(c)
	}
	return sum
}

// Unseen returns a sentence or two about the operations that cannot be points.
func (s *FileSweep) Unseen() string {
	text := "The tracer does not see writes to mapped memory, asynchronous I/O, or files outside the data directory."
	var names []string
	for _, path := range s.Mapped {
		names = append(names, filepoint.ShortPath(path))
	}
	slices.Sort(names)
	if len(names) > 0 {
		text += " This broker maps " + strings.Join(slices.Compact(names), ", ") + "."
	}
	return text
}

// withResults returns the planned trials of a sweep with the results of a scenario's records.
func (s *FileSweep) withResults(scenario string, records []*Record) *FileSweep {
	counted := &FileSweep{Planned: s.Planned, Skipped: s.Skipped, Cells: []FileCell{}}
	for _, c := range s.Cells {
		counted.Add(FileCell{Path: c.Path, Operation: c.Operation, Fault: c.Fault, Trials: c.Trials})
	}
	for _, r := range records {
		if r.Scenario == scenario && r.FileTrial != nil {
			counted.count(r.FileTrial, r.Outcome)
		}
	}
	slices.Sort(counted.Mapped)
	counted.Mapped = slices.Compact(counted.Mapped)
	return counted
}

func (s *FileSweep) count(t *reports.FileTrial, outcome reports.Outcome) {
	s.Mapped = append(s.Mapped, t.Mapped...)
	s.Beyond = max(s.Beyond, t.Beyond)
	if t.Name == "" && outcome != reports.Passed {
		s.Unlearned++
	}
	if t.Name == "" && outcome == reports.Passed && !slices.ContainsFunc(t.Points, isWriteOfPublish) {
		s.Blind++
	}
	trial, err := filepoint.ParseTrial(t.Name)
	if err != nil || outcome != reports.Passed && outcome != reports.Failed {
		return
	}
	c := FileCell{Path: trial.Path, Operation: string(trial.Op), Fault: string(trial.Fault)}
	switch {
	case t.Met == "":
		c.NotReached = 1
	case outcome == reports.Failed:
		c.Failed = 1
	default:
		c.Passed = 1
	}
	s.Add(c)
}

func isWriteOfPublish(name string) bool {
	point, err := filepoint.ParsePoint(name)
	return err == nil && point.Op == filepoint.Write && point.Step.Verb == filepoint.Publish
}

// Tried returns the number of trials with a result, and that of the trials which files.skip does not
// leave out. s may be nil.
func (s *FileSweep) Tried() (tried, of int64) {
	if s == nil {
		return 0, 0
	}
	total := s.Total()
	return total.Trials - total.NotTried(), total.Trials - s.Skipped
}

// TrialShare returns the results of Tried as a phrase, such as "5 of 5,509 trials".
func TrialShare(tried, of int64) string {
	return format.Number(tried) + " of " + format.Counted(of, "trial")
}

// UntriedPoints is the name of the gap of a sweep that lacks the results of some trials.
const UntriedPoints = "file-points"

// gaps returns what the sweep has not covered.
func (s *FileSweep) gaps() (gaps []subject.Gap) {
	total := s.Total()
	of := " of " + format.Counted(total.Trials, "trial")
	if n := total.NotTried(); n > 0 {
		gaps = append(gaps, gap.New(gap.Partial, UntriedPoints, "There is no result for "+format.Number(n)+of+".").WithSwitch("run without --seeds, --budget, files.only and files.skip"))
	}
	if s.Unlearned > 0 {
		gaps = append(gaps, gap.New(gap.Partial, "unlearned-points", format.UpperFirst(s.Doubt())+"."))
	}
	if total.NotReached > 0 {
		gaps = append(gaps, gap.New(gap.Partial, "unreached-points", "The broker did not reach the point in "+format.Number(total.NotReached)+of+"."))
	}
	if s.Beyond > 0 {
		gaps = append(gaps, gap.New(gap.Partial, "repeated-points", "Some operations repeat too often, so "+format.Counted(int64(s.Beyond), "point")+" got no trial."))
	}
	if len(s.Mapped) > 0 {
		gaps = append(gaps, gap.New(gap.Partial, "mapped-files", s.Unseen()))
	}
	const useHazards = "also run a scenario with faults: hazards"
	return append(gaps,
		gap.New(gap.Partial, "duplicates", "A sweep checks neither duplicates nor order.").WithSwitch(useHazards),
		gap.New(gap.Partial, "requeues", "In a sweep, no fault meets a requeue.").WithSwitch(useHazards),
		gap.New(gap.Partial, "stop-of-held-messages", "In a sweep, no consumer holds a message during a graceful stop.").WithSwitch(useHazards),
	)
}

// Doubt says why a sweep without a failure is no pass, or returns "". s may be nil.
func (s *FileSweep) Doubt() string {
	if s == nil {
		return ""
	}
	switch total := s.Total(); {
	case s.Unlearned > 0:
		return "a run without a fault did not pass, so its settings got no trials"
	case total.Trials == 0:
		return "the broker made no file operation in its data directory; check that it stores its messages there"
	case s.Blind > 0:
		return "no publish caused a write that the tracer saw; check that the broker stores its messages in its data directory, " +
			"before it acknowledges them, and not through mapped memory or asynchronous I/O"
	case total.NotTried() == total.Trials:
		return "no trial with a fault has run; check --seeds, files.only and files.skip"
	case total.NotReached > total.Passed+total.Failed:
		return "the broker did not reach the points of most trials, because its file operations differ from run to run"
	}
	return ""
}

// print writes the results of each fault. The campaign's page has them for each file and operation. s may be nil.
func (s *FileSweep) print(b *strings.Builder) {
	if s == nil || len(s.Cells) == 0 {
		return
	}
	fmt.Fprintf(b, "\n  %s: %s\n", format.Counted(s.Total().Trials, "trial"), s.Total().Text())
	for _, fault := range filepoint.Faults() {
		var sum FileCell
		for _, c := range s.Cells {
			if c.Fault == string(fault) {
				sum.add(c)
			}
		}
		if sum.Trials > 0 {
			fmt.Fprintf(b, "    %-18s%s\n", fault, sum.Text())
		}
	}
}

// TrialCommand returns the command that runs a trial, given a function that returns that of a seed.
func TrialCommand(t *reports.FileTrial, ofSeed func(seed uint64) string) string {
	if t.Name == "" {
		return ofSeed(t.Seed)
	}
	return ofSeed(t.Seed) + " --set " + format.Quoted("files.only="+t.Name)
}

// Command returns the command that reproduces the run, given a function that returns that of a seed.
func (r *Record) Command(ofSeed func(seed uint64) string) string {
	if r.FileTrial != nil {
		return TrialCommand(r.FileTrial, ofSeed)
	}
	return ofSeed(r.Seed)
}

// HasSweep reports whether a scenario of the campaign has "faults: files".
func (c Campaign) HasSweep() bool {
	return slices.ContainsFunc(c.Scenarios, func(s Scenario) bool { return s.Files != nil })
}

// untriedClause returns a clause, with its comma, that counts the trials with a result. It is "" if all have one.
func (c Campaign) untriedClause() string {
	var tried, all int64
	for _, s := range c.Scenarios {
		own, of := s.Files.Tried()
		tried, all = tried+own, all+of
	}
	if tried >= all {
		return ""
	}
	return ", but only " + TrialShare(tried, all) + " ran"
}
