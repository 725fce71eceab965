package gate

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/reports"
)

// This file lays out a decision for a terminal. The report files have every check.

// Summary is SummaryWithReport for a decision that was not written to files.
func Summary(w io.Writer, d Decision) error { return SummaryWithReport(w, d, "") }

// SummaryWithReport prints a decision in the lines that reports.LinesFor allows. Unless the gate is green, it
// begins with the most severe check, and ends with the next step. report is the file that lists all checks, or "".
func SummaryWithReport(w io.Writer, d Decision, report string) error {
	var s reports.Screen
	open := slices.DeleteFunc(slices.Clone(d.Results), func(r Result) bool { return r.Status == reports.Passed })
	if len(open) == 0 {
		s.Headline(d.Status, word(d.Status), format.UpperFirst(headline(d))+".", false)
		s.List(reports.Always, "waived", 1, sentences(d.waivers()))
		s.List(reports.Wanted, "passed", 2, sentences(d.limitsAndControls()))
	} else {
		addCause(&s, d, open)
	}
	addTested(&s, d)
	s.Verbatim(reports.Always, "report", cmp.Or(report, "none; --out DIR writes every check and the policy to files"))
	if len(open) > 0 {
		addSteps(&s, open)
	}
	if _, err := io.WriteString(w, s.Fit(reports.LinesFor(d.Status))); err != nil {
		return fmt.Errorf("print the decision: %w", err)
	}
	return nil
}

// limitsAndControls returns the checks of the policy's times, and of its configurations that must fail.
func (d Decision) limitsAndControls() []Result {
	return slices.DeleteFunc(slices.Clone(d.Results), func(r Result) bool { return r.Waived || !r.isLimit() && r.Rule != ruleControl })
}

func sentences(results []Result) (list []string) {
	for _, r := range results {
		list = append(list, r.Subject+": "+r.Text)
	}
	return list
}

// addCause adds the checks that did not pass, the most severe one with its explanation.
func addCause(s *reports.Screen, d Decision, open []Result) {
	worst := open[0]
	s.Headline(d.Status, word(d.Status), format.UpperFirst(headline(d))+".", false)
	check := worst.Subject + ": " + worst.Text
	if worst.Rule == ruleSeeds {
		check = "too few runs against " + check
	}
	s.Prose(reports.Always, "cause", cmp.Or(worst.Diagnosis, check))
	for _, line := range worst.Explanation.Lines() {
		if !worst.isShrunk || line[0] == "hint" { // the smallest run follows a message of its own
			s.Prose(reports.Wanted, line[0], line[1])
		}
	}
	if worst.Diagnosis != "" {
		s.Prose(reports.Wanted, "check", check)
	}
	// The list of what was not tested names the hazards, and a finding explains those that failed.
	others := slices.DeleteFunc(slices.Clone(open[1:]), func(r Result) bool { return r.Rule == ruleHazard })
	s.List(reports.Useful, "also", 2, sentences(others))
}

// addTested adds what the decision does and does not cover.
func addTested(s *reports.Screen, d Decision) {
	caveat, fact := reports.Always, reports.Wanted
	if d.Status != reports.Passed { // the cause matters more
		caveat, fact = reports.Useful, reports.Useful
	}
	var ran, hazards, gaps []string
	for _, t := range d.Tested {
		ran = append(ran, fmt.Sprintf("%s, on %s: %s", strings.TrimSpace(t.Scenario+" "+reports.DescribeWorld(t.World)+" "+t.Flags()), t.Subject, t.Extent()))
	}
	for _, t := range d.Hazards {
		if len(t.Hazards) > 0 {
			hazards = append(hazards, d.qualify(t.Kind, reports.DescribeTested(t.Hazards, nil)))
		}
	}
	for _, g := range d.notTested() {
		if g.Replaced {
			g.Name += " (replaced by a weaker fault)"
		}
		gaps = append(gaps, g.Name)
	}
	for _, t := range d.Hazards {
		gaps = t.Hazards.AddOtherFaults(gaps)
	}
	warnings := append(d.warnings(), d.untested().Caveat())
	for _, text := range campaignWarnings(d) {
		warnings = append(warnings, strings.TrimPrefix(text, "Warning: "))
	}
	s.List(fact, "ran", 1, ran)
	s.Prose(fact, "tested", strings.Join(hazards, "; "))
	s.NotTested(gaps)
	s.List(caveat, "warning", 2, slices.DeleteFunc(warnings, func(text string) bool { return text == "" }))
	s.Prose(caveat, "assumes", d.assumes())
}

// addSteps adds what to do about the most severe check. It adds the other steps too, unless they would be in
// vain: after a violation, or for campaigns of the wrong subject.
func addSteps(s *reports.Screen, open []Result) {
	worst := open[0]
	s.Verbatim(reports.Wanted, "timeline", worst.Report)
	s.Prose(reports.IfRoom, "hint", reports.CaveatOf(worst.Next))
	if worst.Waiver != "" {
		s.Block(reports.Wanted, format.UpperFirst(waiverLabel)+":\n  "+format.Printable(worst.Waiver)+"\n")
	}
	s.Verbatim(reports.Always, "next", worst.Next)
	s.Verbatim(reports.Wanted, "or", worst.acceptance())
	isWrongSubject := worst.Rule == ruleSubject && worst.Status == reports.Failed
	if worst.Property != "" || isWrongSubject {
		return
	}
	steps := []string{sortedWords(worst.Next)}
	for _, r := range open[1:] {
		if isNew := !slices.Contains(steps, sortedWords(r.Next)); isNew && r.Accept != "" {
			steps = append(steps, sortedWords(r.Next))
			s.Verbatim(reports.Useful, "and", r.Next)
		}
	}
}

// sortedWords returns the same text for two commands that differ only in the order of their flags.
func sortedWords(command string) string {
	return strings.Join(slices.Sorted(strings.FieldsSeq(command)), " ")
}
