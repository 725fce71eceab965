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
	"pestle/reports/page"
	"pestle/scenarios"
	"pestle/services/check"
	"pestle/services/report"
)

// SummaryViolations is how many violations of a property the verbose summary prints. The
// default summary prints one, and the report has more.
const SummaryViolations = 3

// SummaryWidth is the width, in columns, at which the summary wraps. Paths and commands are
// never wrapped, so that they can be pasted.
const SummaryWidth = 100

// SummaryOptions controls the output of WriteSummary.
type SummaryOptions struct {
	// Color enables ANSI colours. Colour is never the only source of information.
	Color bool
	// Verbose adds the properties that are not required or do not apply, every counter,
	// the excuses, the hashes, the failover times and more violations.
	Verbose bool
	// MaxLines is the number of lines that the summary of a passing run should fit in. Any
	// other summary is then cut to one screen. It is ignored if it is 0 or if Verbose is set.
	MaxLines int
	// Warnings and Notes are printed after the properties, one paragraph each.
	Warnings, Notes []string
	// Hint replaces the general advice for an inconclusive run.
	Hint string
	// Next replaces the command that is suggested after a run that did not pass.
	Next string
}

// Summary prints a run's full result for a terminal. It is WriteSummary with Verbose set.
func Summary(w io.Writer, dir string, run Run, verdict checker.Verdict, color bool) error {
	return WriteSummary(w, dir, run, verdict, SummaryOptions{Color: color, Verbose: true})
}

// WriteSummary prints a run's result for a terminal: the outcome, the faults that took
// effect, the required properties, the report's path (unless dir is empty) and the command
// that reproduces the run. If the run did not pass, the summary ends with its Conclusion.
func WriteSummary(w io.Writer, dir string, run Run, verdict checker.Verdict, o SummaryOptions) error {
	s := summary{SummaryOptions: o, dir: dir, run: run, verdict: verdict, service: run.service(verdict)}
	text := s.render()
	if o.MaxLines > 0 && !o.Verbose && run.Outcome(verdict) == Passed {
		for strings.Count(text, "\n") > o.MaxLines && s.shorten() {
			text = s.render()
		}
	}
	if o.MaxLines > 0 && !o.Verbose {
		text = s.fitScreen(text)
	}
	if _, err := io.WriteString(w, text); err != nil {
		return fmt.Errorf("print the summary: %w", err)
	}
	return nil
}

// summary lays out the terminal summary of one run.
type summary struct {
	SummaryOptions
	dir     string
	run     Run
	verdict checker.Verdict
	service service

	dense       bool // omit blank lines and the count of the properties that are not shown
	shortMissed bool // list the faults that did not take effect by reason code only
	shortLogs   bool // reduce the brokers' logs to one line
	grouped     int  // number of trailing properties that are printed as one list instead of one row each
	cut         cut  // the last detail that is left out to fit a screen
}

// shorten selects the next shorter layout. It returns false if there is none.
func (s *summary) shorten() bool {
	switch {
	case !s.dense:
		s.dense = true
	case !s.shortLogs && (s.run.BrokerLogs == nil || describeLogCounts(s.run.BrokerLogs, true) == ""):
		s.shortLogs = true // only crashes and serious entries matter more than the table of properties
	case !s.shortMissed:
		s.shortMissed = true
	case s.grouped < len(s.shownProperties()):
		s.grouped++
	case !s.shortLogs:
		s.shortLogs = true
	default:
		return false
	}
	return true
}

func (s *summary) render() string {
	if e, ok := s.run.setupError(); ok && s.run.Outcome(s.verdict) == HarnessError && !s.Verbose {
		return s.setupError(e)
	}
	if s.neverStarted() && !s.Verbose {
		return s.paint(string(HarnessError), "HARNESS ERROR") + "  The run could not start.\n" + Conclusion(s.dir, s.run, s.verdict, s.SummaryOptions)
	}
	var sections []string
	service := s.serviceSections()
	for _, section := range []string{
		s.header(), s.figures(), service.Table, service.FailingInputs, s.properties(), service.Steps, s.violations(), s.brokerState(), s.logs(), s.timeline(), service.Logs, s.footer(),
	} {
		if section != "" {
			sections = append(sections, section)
		}
	}
	if s.dense {
		return strings.Join(sections, "")
	}
	return strings.Join(sections, "\n")
}

// neverStarted reports whether the harness failed before any property had seen evidence.
func (s *summary) neverStarted() bool {
	sawEvidence := func(p checker.Property) bool {
		for _, c := range p.Counts() {
			if c.Value != 0 {
				return true
			}
		}
		return p.Status == checker.Pass
	}
	beforeFaults := s.service.State().Struck == 0
	return s.run.Outcome(s.verdict) == HarnessError && beforeFaults && !slices.ContainsFunc(s.verdict.Properties, sawEvidence)
}

// setupError returns the whole summary of a run that tested nothing, so that only the cause matters.
func (s *summary) setupError(e setupError) string {
	text := s.paint(string(HarnessError), "SETUP ERROR") + "  " + e.headline + ".\n" + e.lines()
	if s.dir != "" {
		text += verbatim("report", format.Path(filepath.Join(s.dir, ReportName)))
	}
	if next := cmp.Or(s.Next, s.run.Command); next != "" {
		text += verbatim("next", next)
	}
	return text
}

// paint returns text in the colour of a status, if colours are enabled.
func (s *summary) paint(status, text string) string {
	code, ok := map[Outcome]string{Passed: "32", Failed: "31", Inconclusive: "33", HarnessError: "35"}[Outcome(status)]
	if !s.Color || !ok {
		return text
	}
	return "\x1b[1;" + code + "m" + text + "\x1b[0m"
}

// header returns the outcome, the identity of the run and the faults that took effect.
func (s *summary) header() string {
	var b strings.Builder
	run := s.run
	outcome := string(run.Outcome(s.verdict))
	word := strings.ToUpper(page.StatusWord(outcome))
	sentence := headline(run, s.verdict)
	if short, ok := map[Outcome]string{Inconclusive: inconclusiveHeadline, HarnessError: run.errorHeadline()}[Outcome(outcome)]; ok {
		sentence = short + "." // omit the reason, which can be long and is printed at the end of the summary
	}
	if Outcome(outcome) == Inconclusive && run.Partial {
		sentence = "The run was interrupted before it had found a violation."
	}
	fmt.Fprintf(&b, "%s  %s\n", s.paint(outcome, word), Wrap(format.Printable(sentence), len(word)+2))
	b.WriteString(s.otherFindings())
	b.WriteString(paragraph(s.identity()))
	if run.Client != nil && run.Outcome(s.verdict) != Failed { // the reason for a failure names it
		b.WriteString(paragraph("client " + run.Client.describe()))
	}
	if limit := run.Client.limit(); limit != "" {
		b.WriteString(paragraph(limit))
	}
	if count := s.service.Remarks().TrialCount; count != "" {
		b.WriteString(paragraph(count))
	} else if run.Faults != nil {
		b.WriteString(run.Faults.text(s.shortMissed))
	}
	if caveat := run.caveat(s.verdict); caveat != "" && !s.has(cutCoverage) {
		b.WriteString(paragraph("Coverage gaps in this run: " + caveat + "."))
	}
	return b.String()
}

// identity returns the line that says what ran, where and for how long. A verbose summary adds the hashes.
func (s *summary) identity() string {
	run := s.run
	if run.PlanHash == "" {
		return run.ID + ", a history without a plan"
	}
	parts := []string{run.Scenario, fmt.Sprint("seed ", run.Seed), describeWorld(run.World)}
	if s.Verbose {
		parts = append(parts, "plan "+shortHash(run.PlanHash))
	}
	if release := run.release(); release != "" {
		parts = append(parts, release)
	}
	if run.VM != nil && s.Verbose {
		parts = append(parts, "history "+shortHash(run.VM.HistoryHash))
	}
	return strings.Join(append(parts, run.duration()), ", ")
}

// describeWorld returns a phrase for the place of a run.
func describeWorld(world string) string {
	phrases := map[string]string{
		scenarios.WorldSim:     "in the simulator",
		scenarios.WorldProcess: "with real processes",
		scenarios.WorldDocker:  "in Docker",
		scenarios.WorldVM:      "in an emulated machine",
	}
	return cmp.Or(phrases[world], "world "+world)
}

// shownProperties returns the properties that the summary lists. A violated property is
// always among them.
func (s *summary) shownProperties() (shown []checker.Property) {
	for _, p := range causesFirst(s.verdict) {
		if s.Verbose || p.Status == checker.Fail || p.Required && p.Status != checker.NotApplicable {
			shown = append(shown, p)
		}
	}
	return shown
}

// properties returns the table of properties, followed by the situations that the run was
// expected to reach (claims) but did not.
func (s *summary) properties() string {
	var b strings.Builder
	shown := s.shownProperties()
	rows, grouped := s.splitProperties(shown)
	slugWidth, statusWidth := 0, 0
	for _, p := range rows {
		slugWidth = max(slugWidth, len(p.Slug))
		statusWidth = max(statusWidth, len(p.Status))
	}
	indent := 2 + slugWidth + 2 + statusWidth + 2
	for _, p := range rows {
		word := page.StatusWord(string(p.Status))
		row := fmt.Sprintf("  %-*s  %s%s  %s", slugWidth, p.Slug, s.paint(string(p.Status), word),
			strings.Repeat(" ", statusWidth-len(word)), Wrap(format.Printable(s.describeProperty(p, SummaryWidth-indent)), indent))
		b.WriteString(strings.TrimRight(row, " ") + "\n")
		if text := s.describeObligations(p); text != "" {
			b.WriteString(strings.Repeat(" ", indent) + Wrap(format.Printable(text), indent) + "\n")
		}
	}
	passed := "passed"
	if slices.ContainsFunc(rows, func(p checker.Property) bool { return p.Status == checker.Pass }) {
		passed = "also passed"
	}
	b.WriteString(nameProperties(passed, grouped, checker.Pass))
	b.WriteString(nameProperties("inconclusive", grouped, checker.Inconclusive))
	if s.cut != cutNothing {
		b.WriteString("  (shortened to fit a screen; --verbose and the report have the rest)\n")
	} else if hidden := len(s.verdict.Properties) - len(shown); hidden > 0 && !s.dense {
		fmt.Fprintf(&b, "  (--verbose shows all counters and %s)\n", format.Counted(int64(hidden), "more property"))
	}
	if times := FailoverWords(s.run.Failovers); times != "" && s.Verbose {
		fmt.Fprintf(&b, "  first ack after %s\n", times)
	}
	var housekeeping []string
	for _, c := range s.verdict.Claims {
		if c.Required && !c.Reached {
			if !s.has(cutCoverage) { // the cause of an inconclusive run names the claim too
				fmt.Fprintf(&b, "  a required situation did not occur: %s\n", format.Printable(c.Name))
			}
		} else if slices.Contains(checker.HousekeepingClaims(), c.Name) {
			housekeeping = append(housekeeping, c.Name+" "+format.Counted(c.Count, "time"))
		}
	}
	if len(housekeeping) > 0 && s.Verbose && s.verdict.Status != checker.Fail && !s.service.State().IsUsers {
		fmt.Fprintf(&b, "  seen among the faults: %s\n", strings.Join(housekeeping, ", "))
	}
	return b.String()
}

// describeProperty returns the text printed after a property's status. Unless the summary
// is verbose, it leaves out zeros and details, and shows as many counters as fit in the given width.
func (s *summary) describeProperty(p checker.Property, width int) string {
	const separator = " · "
	if p.Status == checker.NotApplicable || p.Reason != "" && !s.Verbose {
		return p.Reason
	}
	var parts []string
	if p.Total > 0 {
		parts = append(parts, format.Counted(p.Total, "violation"))
	}
	for _, c := range p.Counts() {
		if !s.Verbose && (c.Value == 0 || isDetail(c.Counter)) {
			continue
		}
		value, label := describeCount(c)
		longer := append(parts, value+" "+label)
		if !s.Verbose && columns(strings.Join(longer, separator)) > width {
			break
		}
		parts = longer
	}
	counts := strings.Join(parts, separator)
	if p.Reason != "" && counts != "" {
		return p.Reason + " (" + counts + ")"
	}
	return p.Reason + counts
}

// detailCounters lists the codes of the counters that show how hard a property was tested. Their labels
// mean little to someone who does not know the checker.
var detailCounters = []string{
	"smallest-messages", "largest-messages", "faults-between-ordered-messages", "quiet-windows", "windows-with-backlog",
	"deliveries-at-risk", "retries-deduplicated", "durable-finishes-before-failover", "messages-passed-over",
	"deliveries-exempt", "retries-exempt", "max-table-entries", "deliveries-at-limit", "deliveries-after-rdy-change",
}

func isDetail(c checker.Counter) bool { return slices.Contains(detailCounters, c.Code) }

// violations returns the first violations of each property.
func (s *summary) violations() string {
	if s.has(cutOtherViolations) {
		return s.mainViolation()
	}
	limit := 1
	if s.Verbose {
		limit = SummaryViolations
	}
	var b strings.Builder
	for _, p := range causesFirst(s.verdict) {
		shown := p.Violations[:min(len(p.Violations), limit)]
		if check.IsProperty(p.Slug) && !s.Verbose {
			shown = distinctViolations(p)
		}
		if len(shown) == 0 {
			continue
		}
		fmt.Fprintf(&b, "%s: %s", p.Slug, format.Counted(p.Total, "violation"))
		if isConsequence(s.verdict, p) {
			b.WriteString(" (" + consequenceNote + ")")
		}
		if p.Total > int64(len(shown)) {
			b.WriteString(", for example:")
		}
		b.WriteByte('\n')
		for _, v := range shown {
			fmt.Fprintf(&b, "  - %s\n", Wrap(format.Printable(s.run.Diagnosis.withoutQuoted(v.Detail)), 4))
		}
	}
	return b.String()
}

// mainViolation returns the details of the main violation, unless the summary has them elsewhere.
func (s *summary) mainViolation() string {
	slug, v, ok := Subject(s.verdict)
	inTimeline := s.run.Smallest != nil && s.run.Smallest.Other == ""
	inHeadline := v.Headline != "" && v.ID != "" && slug != checker.ApplicationProgress
	if !ok || inTimeline || inHeadline && s.has(cutPassedFaults) {
		return ""
	}
	return paragraph(slug + ": " + s.run.Diagnosis.withoutQuoted(v.Detail))
}

// timeline returns the steps of the minimal reproduction, or else those of this run.
func (s *summary) timeline() string {
	if s.run.Smallest != nil && s.run.Smallest.Other == "" {
		return s.titledTimeline("Timeline of the smallest failing run", s.run.Smallest.Story)
	}
	_, v, failed := Subject(s.verdict)
	if !failed || len(s.run.Timeline) < 2 {
		return ""
	}
	var story Story
	last := len(s.run.Timeline) - 1 // this step repeats the violation
	for _, e := range s.run.Timeline[:last] {
		story.Steps = append(story.Steps, Step{T: e.T, Text: s.run.Diagnosis.withoutQuoted(e.Text), Code: e.Code, At: e.Processes})
	}
	return s.titledTimeline("Timeline of "+format.Printable(cmp.Or(v.ID, "the violation")), story, s.run.Timeline[last].Processes...)
}

// footer returns the warnings, the report's path, the commands and the conclusion.
func (s *summary) footer() string {
	var b strings.Builder
	for _, warning := range s.firstOf(slices.Concat(s.run.Warnings, s.Warnings), "warning") {
		if s.has(cutWarnings) && s.run.Outcome(s.verdict) == Failed { // in a pass, the warnings are the news
			warning = firstWords(warning, 2*(SummaryWidth-2*labelWidth))
		}
		b.WriteString(s.paint(string(Inconclusive), "warning") + strings.TrimPrefix(labelled("warning", warning), "warning"))
	}
	if delay := s.service.Remarks().LongestDelay; delay != "" {
		b.WriteString(labelled("delay", delay))
	}
	if repeat := s.run.ExactRepeat; repeat != nil {
		b.WriteString(labelled("repeated", repeat.Sentence()))
	}
	b.WriteString(s.settingsInForce() + s.assumptions() + s.episodes() + s.hazards() + s.omissions() + s.knownBugs())
	for _, note := range s.Notes {
		b.WriteString(labelled("note", note))
	}
	if s.dir != "" {
		b.WriteString(verbatim("report", format.Path(filepath.Join(s.dir, ReportName))))
	}
	if s.run.TraceHash != "" && s.Verbose {
		b.WriteString(verbatim("trace", s.run.TraceHash))
	}
	if s.run.Command != "" {
		b.WriteString(verbatim("reproduce", s.run.Command))
	}
	return b.String() + Conclusion(s.dir, s.run, s.verdict, s.SummaryOptions)
}

// shortHash returns the first 16 characters of a hash, enough to distinguish plans.
func shortHash(hash string) string { return hash[:min(len(hash), 16)] }

// otherFindings returns the lines that follow the outcome, aligned with its sentence.
func (s *summary) otherFindings() (text string) {
	const label = "also  "
	for _, sentence := range s.firstOf(s.service.Remarks().OtherFindings, "finding") {
		text += s.paint(string(Failed), label) + Wrap(format.Printable(sentence), len(label)) + "\n"
	}
	return text
}

// distinctViolations returns the first violation of each cause and class of faults.
func distinctViolations(p checker.Property) (list []checker.Violation) {
	for _, v := range p.Violations {
		alike := func(o checker.Violation) bool { return report.IsAlike(check.Violation(v), check.Violation(o)) }
		if !slices.ContainsFunc(list, alike) {
			list = append(list, v)
		}
	}
	return list
}
