package result

import (
	"fmt"
	"path/filepath"
	"strings"

	"pestle/internal/format"
	"pestle/reports"
)

// This file has the parts of a campaign's summary that only --verbose prints.

// SummaryLines limits how many findings, reasons or names VerboseSummary prints per list.
// campaign.json has the full lists.
const SummaryLines = 10

// details returns the faults, the results of each scenario, every finding and the coverage.
func details(dir string, c Campaign) string {
	var b strings.Builder
	b.WriteString("\n" + c.describeFinished())
	if c.Throughput.PerMinute > 0 { // pestle merge runs no seeds, so it has no rate
		fmt.Fprintf(&b, ", %s per minute with %s", format.Number(c.Throughput.PerMinute), format.Counted(int64(c.Throughput.Workers), "worker"))
	}
	b.WriteString("\n")
	if c.Runs.withVerdict() > 0 {
		b.WriteString(c.FaultSummary.Text())
	}
	for _, s := range c.Scenarios {
		table(&b, s)
	}
	for i, f := range c.Findings {
		finding(&b, dir, i+1, f)
	}
	reasons(&b, "harness errors", c.HarnessErrors)
	reasons(&b, "inconclusive runs", c.Inconclusive)
	b.WriteByte('\n')
	coverage(&b, c)
	determinism(&b, c.Determinism)
	fmt.Fprintf(&b, "campaign   %s\n", format.Path(filepath.Join(dir, Name)))
	return b.String()
}

// tally is a count with its label, such as 3 and "failed".
type tally struct {
	n     int64
	label string
}

// nonZero joins the counts that are not zero, as in "7 passed, 3 failed".
func nonZero(counts ...tally) string {
	var list []string
	for _, c := range counts {
		if c.n > 0 {
			list = append(list, format.Number(c.n)+" "+c.label)
		}
	}
	return strings.Join(list, ", ")
}

// Text lists the outcomes that occurred, as in "7 passed, 3 failed".
func (o Outcomes) Text() string {
	if o.Done == 0 {
		return "no runs finished"
	}
	return nonZero(tally{o.Passed, "passed"}, tally{o.Failed, "failed"}, tally{o.Inconclusive, "inconclusive"}, tally{o.HarnessError, "with a harness error"})
}

// Applicable reports whether the property applied to at least one run.
func (p Property) Applicable() bool { return p.Passed+p.Failed+p.Inconclusive > 0 }

// table prints one scenario's results, one row per property.
func table(b *strings.Builder, s Scenario) {
	fmt.Fprintf(b, "\n%s in %s: %s\n", format.Printable(s.Name), s.World, s.Runs.Text())
	if s.Runs.Done > 0 {
		printFigures(b, s)
		printSubject(b, s.Subject)
		printHazards(b, s.Hazards)
	}
	for _, clients := range s.Assumes {
		fmt.Fprintf(b, "  %s\n", reports.Wrap("assumes: "+format.Printable(clients), 4))
	}
	for _, line := range s.Warnings.Lines() {
		fmt.Fprintf(b, "  %s\n", reports.Wrap("warning: "+format.Printable(line), 4))
	}
	var rows []Property
	width := 0
	for _, p := range s.Properties {
		if s.Runs.withVerdict() > 0 {
			rows, width = append(rows, p), max(width, len(p.Slug))
		}
	}
	for _, p := range rows {
		fmt.Fprintf(b, "  %-*s  %s", width, p.Slug,
			nonZero(tally{p.Passed, "passed"}, tally{p.Failed, "failed"}, tally{p.Inconclusive, "inconclusive"}, tally{p.NotApplicable, "not applicable"}))
		if !p.Required && p.Failed == 0 {
			b.WriteString(" (not required)")
		}
		b.WriteByte('\n')
	}
	s.ModelChecks.print(b)
	s.Files.print(b)
}

func finding(b *strings.Builder, dir string, number int, f Finding) {
	if number > SummaryLines {
		if number == SummaryLines+1 {
			b.WriteString("\nthe remaining findings are in campaign.json\n")
		}
		return
	}
	fmt.Fprintf(b, "\nfinding %d  %s: %s (fingerprint %s)\n  rate      %s\n", number, f.Property, format.Printable(f.describeCause()), format.Printable(f.Fingerprint), f.Rate)
	if f.Bug != "" {
		fmt.Fprintf(b, "  known     %s\n", format.Printable("This is the known bug "+f.Known().String()))
	}
	if f.IsSecondary() {
		fmt.Fprintf(b, "  seen      only in runs that also have an earlier finding, such as\n            %s\n", format.Printable(f.First.Command))
		return
	}
	if number > 1 { // the top of the summary explains the first
		if headline := f.Headline(); headline != "" {
			printLabelled(b, "  %-10s", [][2]string{{"cause", headline}})
		}
		printLabelled(b, "  %-10s", f.First.Explanation.Lines())
	}
	if f.Bug != "" {
		fmt.Fprintf(b, "  avoid     To test past it, add %s, or --set avoid=all for every known bug.\n", format.Printable(f.Known().Switch()))
	}
	for _, need := range f.Needs {
		fmt.Fprintf(b, "  seen      %s\n", format.Printable(need.String()))
	}
	example(b, dir, "first", f.First)
	label := "calls"
	for _, operation := range f.Operations {
		fmt.Fprintf(b, "  %-8s  %s\n", label, format.Printable(operation))
		label = ""
	}
	if f.Shortest.Seed != f.First.Seed || f.Shortest.Scenario != f.First.Scenario {
		example(b, dir, "shortest", f.Shortest)
	}
	switch s := f.Story; {
	case s == nil:
	case s.Error != "":
		fmt.Fprintf(b, "  not shrunk: %s\n", format.Printable(s.Error))
	default:
		if s.Simulation != nil {
			fmt.Fprintf(b, "  exact     %s\n", format.Printable(s.Simulation.Sentence))
		}
		fmt.Fprintf(b, "  shrunk    to %s and %s (from %s and %s)\n            %s\n",
			format.Counted(int64(s.Faults), "fault"), format.Counted(int64(s.Messages), "message"), format.Number(int64(s.WasFaults)), format.Number(int64(s.WasMessages)), format.Printable(s.Command))
	}
}

// example prints one run of a finding. Its directory is stored relative to dir, the
// campaign's directory, and printed relative to the working directory.
func example(b *strings.Builder, dir, which string, e Example) {
	words, log := reports.SplitDetail(e.Detail)
	fmt.Fprintf(b, "  %-8s  %s\n", which, format.Printable(words))
	if len(log) > 0 { // the run's report has the earlier lines
		printLabelled(b, "  %-10s", [][2]string{{"", "> " + log[len(log)-1]}})
	}
	fmt.Fprintf(b, "            %s\n", format.Printable(e.Command))
	if e.Dir != "" {
		fmt.Fprintf(b, "            %s\n", format.Path(filepath.Join(dir, e.Dir)))
	}
}

// printLabelled prints each text after its label, which layout formats, and wraps it.
func printLabelled(b *strings.Builder, layout string, lines [][2]string) {
	for _, line := range lines {
		label := fmt.Sprintf(layout, line[0])
		fmt.Fprintf(b, "%s%s\n", label, reports.Wrap(format.Printable(line[1]), len(label)))
	}
}

func reasons(b *strings.Builder, title string, list []Reason) {
	if len(list) == 0 {
		return
	}
	fmt.Fprintf(b, "\n%s\n", title)
	for i, r := range list {
		if i == SummaryLines {
			fmt.Fprintf(b, "  … and %s\n", format.Counted(int64(len(list)-i), "more reason"))
			return
		}
		fmt.Fprintf(b, "  %-8s  %s\n            %s\n", format.Counted(r.Runs, "run"), format.Printable(r.Example), format.Printable(r.Command))
	}
}

// coverage prints how much of the broker's code the runs reached, and what they did not exercise.
func coverage(b *strings.Builder, c Campaign) {
	if n := len(c.Cover.Points); n > 0 {
		fmt.Fprintf(b, "coverage   %d of %d instrumented points in the broker's code were reached\n", c.Cover.Reached, n)
		if all := len(c.Cover.Guards); all > 0 {
			fmt.Fprintf(b, "           %d of %d guards and lowered thresholds decided something\n", all-len(c.NotExercised.Guards), all)
		}
	}
	names(b, "points never reached", c.NotExercised.Points)
	names(b, "guards and lowered thresholds that never decided anything", c.NotExercised.Guards)
	names(b, "faults that never took effect", c.NotExercised.FaultKinds)
	names(b, "claims (\"sometimes\" assertions) never reached", c.NotExercised.Claims)
	if steps := c.Cover.Curve; len(steps) > 0 {
		last := steps[len(steps)-1]
		fmt.Fprintf(b, "states     %s in %s", format.Counted(last.States, "distinct coverage state"), format.Counted(last.Runs, "run"))
		if len(steps) > 1 {
			before := steps[len(steps)-2]
			fmt.Fprintf(b, " (%s in the first %s)", format.Number(before.States), format.Counted(before.Runs, "run"))
		}
		b.WriteByte('\n')
	}
	if len(c.Recoveries) > 0 {
		r := c.Recoveries[0]
		fmt.Fprintf(b, "recovery   the slowest took %s, after the fault %s: %s\n", format.Span(r.Took), r.Kind, format.Printable(r.Command))
	}
}

// determinism prints how the runs that were repeated compared.
func determinism(b *strings.Builder, d Determinism) {
	if d.Repeated > 0 {
		outcome := "with identical results"
		if d.Diverged > 0 {
			outcome = format.Number(d.Diverged) + " with a different result"
		}
		fmt.Fprintf(b, "repeated   %s to check determinism, %s\n", format.Counted(d.Repeated, "run"), outcome)
	}
}

// names prints a line with a label and up to SummaryLines names, unless list is empty.
func names(b *strings.Builder, label string, list []string) {
	if len(list) == 0 {
		return
	}
	fmt.Fprintf(b, "gap        %s: %s", label, strings.Join(list[:min(len(list), SummaryLines)], ", "))
	if more := len(list) - SummaryLines; more > 0 {
		fmt.Fprintf(b, " and %d more", more)
	}
	b.WriteByte('\n')
}
