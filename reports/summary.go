package reports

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
	"pestle/reports/page"
	"pestle/scenarios"
	"pestle/services/check"
	"pestle/services/report"
)

// This file lays out a run's summary, which says what happened, why, and what to do next. conclusion.go has
// the causes and the advice, and details.go what --verbose adds.

// SummaryOptions controls the output of WriteSummary.
type SummaryOptions struct {
	// Color enables ANSI colours. Colour is never the only source of information.
	Color bool
	// Verbose lifts the limit on lines, and adds the faults, every property and counter, more violations,
	// the settings and the brokers' logs.
	Verbose bool
	// Warnings and Notes are printed before the report's path, one paragraph each.
	Warnings, Notes []string
	// Hint replaces the general advice for an inconclusive run.
	Hint string
	// Next replaces the command that is suggested at the end.
	Next string
}

// Summary prints a run's full result for a terminal. It is WriteSummary with Verbose set.
func Summary(w io.Writer, dir string, run Run, verdict checker.Verdict, color bool) error {
	return WriteSummary(w, dir, run, verdict, SummaryOptions{Color: color, Verbose: true})
}

// WriteSummary prints a run's result for a terminal: the outcome, its cause, what was not tested, the
// report's path (unless dir is empty) and the command to run next. Unless it is verbose, it has at most
// the lines that LinesFor allows.
func WriteSummary(w io.Writer, dir string, run Run, verdict checker.Verdict, o SummaryOptions) error {
	s := newSummary(dir, run, verdict, o)
	s.addHeadline()
	next := s.addCause()
	switch {
	case s.Verbose:
		s.addDetails()
	case !s.testedNothing():
		s.addOverview()
	}
	s.List(Always, "note", 1, s.Notes)
	s.addCommands(next)
	if _, err := io.WriteString(w, s.text()); err != nil {
		return fmt.Errorf("print the summary: %w", err)
	}
	return nil
}

// Conclusion returns the outcome of a run, its cause, and the command to run next. It returns "" for a run that
// passed.
func Conclusion(dir string, run Run, verdict checker.Verdict, o SummaryOptions) string {
	s := newSummary(dir, run, verdict, o)
	if s.outcome == Passed {
		return ""
	}
	s.addHeadline()
	s.addCommands(s.addCause())
	return s.text()
}

// summary lays out the terminal summary of one run.
type summary struct {
	Screen
	SummaryOptions
	dir     string
	run     Run
	verdict checker.Verdict
	outcome Outcome
	service service
	remarks report.Remarks
}

func newSummary(dir string, run Run, verdict checker.Verdict, o SummaryOptions) *summary {
	service := run.service(verdict)
	return &summary{SummaryOptions: o, dir: dir, run: run, verdict: verdict, outcome: run.Outcome(verdict), service: service, remarks: service.Remarks()}
}

func (s *summary) text() string {
	if s.Verbose {
		return s.Whole()
	}
	return s.Fit(LinesFor(s.outcome))
}

// testedNothing reports whether the run ended with an error before any property had seen evidence.
func (s *summary) testedNothing() bool {
	sawEvidence := func(p checker.Property) bool {
		return p.Status == checker.Pass || slices.ContainsFunc(p.Counts(), func(c checker.Count) bool { return c.Value != 0 })
	}
	neverStarted := s.service.State().Struck == 0 && !slices.ContainsFunc(s.verdict.Properties, sawEvidence)
	return s.outcome == HarnessError && (s.run.hasSetupError() || neverStarted)
}

func (s *summary) addHeadline() {
	word, sentence := strings.ToUpper(page.StatusWord(string(s.outcome))), ""
	switch {
	case s.outcome == Passed:
		sentence = headline(s.run, s.verdict)
	case s.outcome == Failed:
		sentence = s.describeFailure()
	case s.outcome == Inconclusive && s.run.Partial:
		sentence = "The run ended early, and had found no violation until then."
	case s.outcome == Inconclusive:
		sentence = inconclusiveHeadline + "."
	case s.run.hasSetupError():
		word, sentence = "SETUP ERROR", s.run.errorHeadline()+"."
	case s.testedNothing():
		sentence = "The run could not start."
	default:
		sentence = s.run.errorHeadline() + "."
	}
	s.Headline(s.outcome, word, sentence, s.Color)
}

// describeFailure says what went wrong. If it names a message, that is the one of the summary's timeline.
func (s *summary) describeFailure() string {
	slug, v, _ := Subject(s.verdict)
	var sentence string
	switch small := s.smallest(); {
	case v.Headline != "":
		sentence = s.service.Sentence(check.Violation(v))
	case s.run.Diagnosis != nil:
		sentence = s.run.Diagnosis.Sentence
	case small != nil:
		sentence = small.Story.What
	case s.run.Client.MayExplain(slug):
		sentence = s.run.What
	default: // a saved run does not record its sentence
		sentence = cmp.Or(s.run.What, DescribeHarm(slug, v.Code))
	}
	sentence = cmp.Or(sentence, format.UpperFirst(describeFailures(s.verdict))+".")
	if small := s.smallest(); small != nil && small.Worth { // it goes on to the loss that the violation allows
		return sentence
	}
	return strings.TrimSpace(sentence + " " + checker.RiskOf(slug, v.Identify(slug).Code))
}

// smallest returns the smallest run if that shows this run's failure, and otherwise nil.
func (s *summary) smallest() *Smallest {
	if small := s.run.Smallest; small != nil && small.Other == "" {
		return small
	}
	return nil
}

// addOverview adds what the clients went through, and what the result does and does not cover.
func (s *summary) addOverview() {
	caveat, fact := Always, Wanted
	if s.outcome == Failed { // the cause matters more
		caveat, fact = Useful, Useful
		s.addTimeline(shortTimeline)
	}
	service := s.serviceSections()
	s.Block(Wanted, service.Steps)
	if slug, _, _ := Subject(s.verdict); slug == checker.ApplicationProgress { // otherwise the timeline has the lines that matter
		s.Block(Wanted, service.Logs)
	}
	s.Names(Wanted, "violated", violatedProperties(s.verdict))
	s.Prose(Wanted, "also", describeOtherHarms(s.verdict))
	if f := s.run.shownFigures(); f != nil {
		s.Prose(Always, "messages", f.DescribeMessages())
		s.Prose(IfRoom, "outage", f.DescribeLongestWait())
	}
	s.addBrokerViewOfPossibleLoss()
	s.addAlarmingLogEntry()
	s.Prose(fact, "ran", s.identity())
	s.Prose(fact, "client", s.run.Client.describe())
	s.Prose(fact, "tested", s.describeTested())
	s.NotTested(s.notTested(service.Untested))
	s.List(caveat, "warning", 2, s.warnings())
	s.Prose(caveat, "assumes", s.run.Assumes)
	s.Prose(fact, "topics", describeTwin(s.run.Setup))
	s.Prose(IfRoom, "settings", describeMainSettings(s.run.Setup))
	s.Block(IfRoom, service.FailingInputs)
	s.Prose(IfRoom, "delay", s.remarks.LongestDelay)
	s.List(IfRoom, "hint", 1, s.hintsOfUnaskedHazards())
}

// violatedProperties returns the names of the properties that a run has violated.
func violatedProperties(verdict checker.Verdict) (names []string) {
	for _, p := range causesFirst(verdict) {
		switch {
		case isConsequence(verdict, p):
			names = append(names, p.Slug+" ("+consequenceNote+")")
		case p.Status == checker.Fail:
			names = append(names, p.Slug)
		}
	}
	return names
}

// describeOtherHarms says what the broker did to violate the properties that the headline is not about. It returns
// "" if there are none.
func describeOtherHarms(verdict checker.Verdict) string {
	main, _, _ := Subject(verdict)
	var list []string
	for _, p := range causesFirst(verdict) {
		if p.Slug == main || len(p.Violations) == 0 || harms[p.Slug] == "" || isConsequence(verdict, p) {
			continue
		}
		if harm := harmOf(p.Slug, p.Violations[0].Code); !slices.Contains(list, harm) {
			list = append(list, harm)
		}
	}
	if len(list) == 0 {
		return ""
	}
	return "The broker " + strings.Join(list, ", and ") + "."
}

// identity says what ran, where and for how long. A verbose summary adds the hashes.
func (s *summary) identity() string {
	run := s.run
	if run.PlanHash == "" {
		return run.ID + ", a history without a plan"
	}
	parts := []string{run.Scenario, fmt.Sprint("seed ", run.Seed), DescribeWorld(run.World)}
	if s.Verbose {
		parts = append(parts, "plan "+shortHash(run.PlanHash))
	}
	if release := run.release(); release != "" {
		parts = append(parts, release)
	}
	if run.VM != nil && s.Verbose {
		parts = append(parts, "history "+shortHash(run.VM.HistoryHash))
	}
	return strings.Join(append(parts, "took "+run.duration()), ", ")
}

// shortHash returns the first 16 characters of a hash, enough to distinguish plans.
func shortHash(hash string) string { return hash[:min(len(hash), 16)] }

// DescribeWorld returns a phrase for the place of a run, such as "in Docker".
func DescribeWorld(world string) string {
	phrases := map[string]string{
		scenarios.WorldSim:     "in the simulator",
		scenarios.WorldProcess: "with real processes",
		scenarios.WorldDocker:  "in Docker",
		scenarios.WorldVM:      "in an emulated machine",
	}
	return cmp.Or(phrases[world], "world "+world)
}

// describeTested counts the hazards that were tested, and the faults that took effect.
func (s *summary) describeTested() string {
	if s.remarks.TrialCount != "" {
		return s.remarks.TrialCount
	}
	var list Hazards
	if s.outcome != HarnessError {
		list = s.run.hazards(s.verdict)
	}
	return DescribeTested(list, s.run.Faults)
}

// notTested names the hazards, the service's classes of faults, and all else that the run did not test.
func (s *summary) notTested(classes []string) []string {
	hazards := s.run.hazards(s.verdict)
	names := hazards.Untested().names()
	if s.failedBeforeTheCheckForLoss() && len(names) > 0 {
		names = []string{"the remaining hazards, because " + endedBeforeTheCheck}
	}
	if s.outcome != Failed { // the gaps name the same in other words, and a failure needs the room
		names = append(names, classes...)
	}
	return hazards.AddOtherFaults(gap.AddNames(names, s.gaps()))
}

// gaps returns what the run did not test, apart from the hazards.
func (s *summary) gaps() []gap.Gap {
	gaps := slices.Concat(s.run.notTested(s.verdict), s.service.Gaps())
	for _, o := range s.run.Omissions {
		gaps = append(gaps, o.Gap())
	}
	if s.outcome == Failed { // a failure ends the plan early
		gaps = slices.DeleteFunc(gaps, func(g gap.Gap) bool { return g.Cause == gap.Missed || g.Cause == gap.NoEffect })
	}
	return withoutRepeats(gaps, func(g gap.Gap) string { return g.Name + g.Reason })
}

// warnings returns what went wrong without violating a property, and what limits the result.
func (s *summary) warnings() []string {
	var list []string
	if f := s.run.shownFigures(); f != nil {
		list = append(list, f.Load.Warning())
	}
	list = append(list, s.run.Client.limit())
	list = slices.Concat(list, s.run.Warnings, s.Warnings, s.replicaWarnings())
	return slices.DeleteFunc(list, func(text string) bool { return text == "" })
}

// shortTimeline is the most steps that a summary shows, unless it is verbose.
const shortTimeline = 7

// addTimeline adds the steps of the smallest failing run, or else those of this run. It leaves out the last
// step, which is the violation.
func (s *summary) addTimeline(mostSteps int) {
	if small := s.smallest(); small != nil {
		story := small.Story
		story.Steps = story.Steps[:max(0, len(story.Steps)-1)]
		s.timeline(Useful, "Timeline of the smallest failing run", story, mostSteps)
		return
	}
	_, v, failed := Subject(s.verdict)
	if !failed || len(s.run.Timeline) < 2 {
		return
	}
	var story Story
	last := len(s.run.Timeline) - 1
	for _, e := range s.run.Timeline[:last] {
		story.Steps = append(story.Steps, Step{T: e.T, Text: s.run.Diagnosis.withoutQuoted(e.Text), Code: e.Code, At: e.Processes})
	}
	s.timeline(Useful, "Timeline of "+format.Printable(cmp.Or(v.ID, "the violation")), story, mostSteps, s.run.Timeline[last].Processes...)
}

// addCommands adds the report's path, the command that repeats the run, and the one to run next.
func (s *summary) addCommands(next string) {
	next = cmp.Or(s.Next, next)
	if s.dir != "" && (s.Verbose || !s.testedNothing() || s.run.hasSetupError()) {
		s.Verbatim(Always, "report", format.Path(filepath.Join(s.dir, ReportName)))
	}
	need := Wanted
	if s.outcome == Passed && next != "" {
		need = IfRoom
	}
	if s.Verbose || next != s.run.Command && !s.testedNothing() {
		s.Verbatim(need, "reproduce", s.run.Command)
	}
	s.Verbatim(Always, "next", next)
}
