package result

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/figures"
	"pestle/reports/page"
)

// This file lays out a campaign's summary, which says what happened, why, and what to do next.

// Summary prints a campaign's result for a terminal, in the lines that reports.LinesFor allows: the outcome, its
// main cause, what was not tested, and the command to run next. dir is the campaign's directory. If color is
// true the outcome is coloured; colour carries no extra information.
func Summary(w io.Writer, dir string, c Campaign, color bool) error {
	s := newPrintout(dir, c, color)
	s.addOverview()
	s.addCommands()
	return printText(w, s.Fit(reports.LinesFor(c.Status)))
}

// VerboseSummary is like Summary, but also prints every scenario, property and finding, and the coverage.
func VerboseSummary(w io.Writer, dir string, c Campaign, color bool) error {
	s := newPrintout(dir, c, color)
	s.Block(reports.Always, details(dir, c))
	s.List(reports.Always, "warning", 0, c.warningsAboutRuns())
	s.addCommands()
	return printText(w, s.Whole())
}

func printText(w io.Writer, text string) error {
	if _, err := io.WriteString(w, text); err != nil {
		return fmt.Errorf("print the summary: %w", err)
	}
	return nil
}

// printout is the summary of a campaign for a terminal.
type printout struct {
	reports.Screen
	dir string
	c   Campaign
}

// newPrintout returns a printout that has the outcome and its cause.
func newPrintout(dir string, c Campaign, color bool) *printout {
	s := &printout{dir: dir, c: c}
	word := strings.ToUpper(c.StatusWord())
	if len(c.Findings) == 0 {
		s.Headline(c.Status, word, format.UpperFirst(cmp.Or(c.Reason, c.Bound.Text))+".", color)
		if c.Status == reports.Inconclusive && c.Advice != "" {
			s.Prose(reports.Always, "hint", format.UpperFirst(c.Advice)+".")
		}
		return s
	}
	f := c.Findings[0]
	story := f.ShrunkStory()
	s.Headline(c.Status, word, cmp.Or(f.Headline(), story, f.sentence()), color)
	if story == "" || f.Headline() != "" { // a story follows a message of its own
		words, log := reports.SplitDetail(f.First.Detail)
		s.Prose(reports.Always, "cause", f.Property+": "+words)
		if len(log) > 0 { // the run's report has the earlier lines
			s.Prose(reports.Wanted, "log", "> "+log[len(log)-1])
		}
	}
	for _, line := range f.First.Explanation.Lines() {
		if story == "" || line[0] == "hint" {
			s.Prose(reports.Wanted, line[0], line[1])
		}
	}
	if bug := f.Known(); bug != nil {
		s.Prose(reports.Wanted, "known bug", bug.String()+". To test past it, add "+bug.Switch()+", or --set avoid=all for every known bug.")
	}
	if story != "" && f.Story.Simulation != nil {
		s.Prose(reports.Useful, "simulator", f.Story.Simulation.Sentence)
	}
	s.Prose(reports.Always, "runs", c.Reason)
	s.List(reports.Wanted, "also", 2, describeIndependent(c.Findings[1:]))
	return s
}

// ShrunkStory says what went wrong in the finding's smallest run, and which faults that needs. It returns "" if the
// finding was not shrunk.
func (f Finding) ShrunkStory() string {
	if f.Story == nil || f.Story.Error != "" {
		return ""
	}
	return strings.TrimSpace(f.Story.Told + " " + checker.RiskOf(f.Property, f.Code))
}

// sentence returns the cause of a finding as a sentence.
func (f Finding) sentence() string {
	if meaning := checker.DescribeInvariant(f.Cause); f.Property == checker.Invariants && meaning != "" {
		return format.UpperFirst(meaning) + ". " + checker.RiskOf(f.Property, f.Cause)
	}
	return cmp.Or(reports.DescribeHarm(f.Property, f.Code), format.UpperFirst(f.Cause)+".")
}

// describeCause returns the cause of a finding. It adds the meaning of an invariant to its name.
func (f Finding) describeCause() string {
	meaning := checker.DescribeInvariant(f.Cause)
	if f.Property != checker.Invariants || meaning == "" {
		return f.Cause
	}
	return f.Cause + ": " + meaning
}

// describeIndependent returns a line for each finding that has runs without an earlier one.
func describeIndependent(findings []Finding) (lines []string) {
	for _, f := range findings {
		if !f.IsSecondary() {
			lines = append(lines, fmt.Sprintf("%s (%s, in %s)", cmp.Or(f.Headline(), f.sentence()), f.Property, format.Counted(f.Rate.K, "run")))
		}
	}
	return lines
}

// StatusWord returns the first words of the campaign's headline. If some runs passed and the others
// only lacked evidence, it says "no failure", although the status is inconclusive.
func (c Campaign) StatusWord() string {
	onlyLacksEvidence := c.Status == reports.Inconclusive && c.Runs.Inconclusive > 0 && c.Runs.Passed > 0
	if onlyLacksEvidence {
		return "no failure"
	}
	return page.StatusWord(string(c.Status))
}

// describeFinished says how many runs have finished, and why the others have not.
func (c Campaign) describeFinished() string {
	why := map[Ended]string{
		EndedBudget: " (the time budget ran out)", EndedFinding: " (stopped at the first failure)", EndedInterrupted: " (interrupted)",
		EndedError: " (stopped by a harness error)",
	}[c.Ended]
	return fmt.Sprintf("%s of %s finished%s", format.Number(c.Runs.Done), format.Counted(c.Planned(), "run"), why)
}

// addOverview adds what the clients went through, and what the result does and does not cover.
func (s *printout) addOverview() {
	c := s.c
	if c.Runs.Done < c.Planned() {
		finished := c.describeFinished()
		if cutOff := c.harmlesslyCutOff(); cutOff > 0 { // then the list of these runs is not worth its lines
			finished += fmt.Sprintf("; %s cut off, with no violation so far", format.Counted(cutOff, "run"))
			c.Attempts = nil
		}
		s.Block(reports.Always, finished+"\n")
	}
	caveat := reports.Always
	if c.Status == reports.Failed { // the cause matters more
		caveat = reports.Useful
	}
	var ran, warnings, assumes []string
	var measured []figures.Figures
	untested := c.Untested()
	for _, scenario := range c.Scenarios {
		ran = append(ran, scenario.describeRuns())
		untested = scenario.Hazards.AddOtherFaults(untested)
		warnings = append(warnings, scenario.Warnings.Lines()...)
		assumes = append(assumes, scenario.Assumes...)
		if f := scenario.ShownFigures(); f != nil {
			measured = append(measured, *f)
			warnings = append(warnings, f.Load.Warning())
		}
	}
	if sum := figures.Sum(measured); sum != nil {
		s.Prose(reports.Always, "messages", sum.DescribeMessages())
	}
	s.List(reports.Wanted, "ran", 1, ran)
	s.Prose(reports.Wanted, "tested", c.describeTested())
	s.NotTested(untested)
	warnings = slices.DeleteFunc(append(c.warningsAboutRuns(), warnings...), func(text string) bool { return text == "" })
	s.List(caveat, "warning", 1, warnings)
	s.Prose(caveat, "assumes", strings.Join(slices.Compact(slices.Sorted(slices.Values(assumes))), "; "))
}

// warningsAboutRuns returns the sentences about faults without effect, and about runs that were cut off, reused or not repeatable.
func (c Campaign) warningsAboutRuns() []string {
	list := []string{c.AttemptsNote(), c.ReuseNote()}
	if d := c.Determinism; d.Diverged > 0 {
		list = append(list, fmt.Sprintf("Pestle repeated %s, %s with a different result.", format.Counted(d.Repeated, "run"), format.Number(d.Diverged)))
	}
	if c.Runs.Failed == 0 { // a failure ends its plan early
		list = append(list, strings.TrimPrefix(c.FaultWarning(), "Warning: "))
	}
	return slices.DeleteFunc(list, func(text string) bool { return text == "" })
}

// describeRuns says what a scenario ran on, and with which outcomes.
func (s Scenario) describeRuns() string {
	text := s.Name + " " + reports.DescribeWorld(s.World)
	if s.Subject != nil {
		text += ", on " + s.Subject.String() + shippedImage(s.Subject)
	}
	return text + ": " + s.Runs.Text()
}

// describeTested counts the faults that took effect, and the hazards if the campaign has one scenario.
func (c Campaign) describeTested() string {
	if c.Runs.withVerdict() == 0 {
		return ""
	}
	var hazards reports.Hazards
	if len(c.Scenarios) == 1 {
		hazards = c.Scenarios[0].Hazards
	}
	return reports.DescribeTested(hazards, &c.FaultSummary)
}

// Untested names the hazards and all else that the campaign did not test.
func (c Campaign) Untested() (names []string) {
	for _, s := range c.Scenarios {
		names = append(names, s.untested(len(c.Scenarios) > 1)...)
	}
	return names
}

// untested names the hazards and all else that a scenario's runs did not test. It can name the scenario too.
func (s Scenario) untested(namesScenario bool) (names []string) {
	if s.Runs.Done == 0 {
		return nil
	}
	for _, h := range s.Hazards.Untested() {
		names = append(names, h.Name)
	}
	if s.Subject != nil {
		names = gap.AddNames(names, s.Subject.Gaps)
	}
	if namesScenario && len(names) > 0 {
		names[0] = "in " + s.Name + ": " + names[0]
	}
	return names
}

// addCommands adds the report's path and the next step.
func (s *printout) addCommands() {
	c, next := s.c, ""
	switch {
	case len(c.Findings) > 0:
		next = c.Next(s.dir, c.Findings[0])
		s.Prose(reports.IfRoom, "hint", reports.CaveatOf(next))
	case c.Resumable():
	case len(c.HarnessErrors) > 0:
		next = c.HarnessErrors[0].Command
	case len(c.Inconclusive) > 0:
		next = c.Inconclusive[0].Command
	case c.isTooSmallForGate():
		next = c.WithSeeds(DefaultSeeds)
	case c.Shard == nil:
		next = "pestle gate " + format.QuotedPath(s.dir)
	}
	s.Verbatim(reports.Always, "report", format.Path(filepath.Join(s.dir, reports.ReportName)))
	if c.Shard != nil {
		s.Prose(reports.Always, "shard", fmt.Sprintf("%s, %s; combine all shards with pestle merge", c.Shard, c.Range()))
	}
	if len(c.Findings) > 0 && c.Findings[0].First.Command != next {
		s.Verbatim(reports.Wanted, "reproduce", c.Findings[0].First.Command)
	}
	if c.Resumable() {
		s.Verbatim(reports.Always, "resume", c.Command)
	}
	s.Verbatim(reports.Always, "next", next)
}
