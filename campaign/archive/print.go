package archive

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"pestle/internal/format"
	"pestle/internal/rate"
)

// Summary prints each scenario's series of runs and its distinct failures as human-readable
// text.
func Summary(w io.Writer, lines []Line) error {
	var b strings.Builder
	if len(lines) == 0 {
		b.WriteString("no runs yet; start some with pestle campaign\n")
	}
	for i, l := range lines {
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s in %s", format.Printable(strings.TrimSpace(l.Scenario+" "+l.Settings)), l.World)
		fmt.Fprintf(&b, ": %s in %s; the newest is %s%s\n", format.Counted(l.Runs, "run"), format.Counted(int64(l.Campaigns), "campaign"), format.Printable(l.Newest.Dir), on(l.Newest.At))
		if l.Newest.Subject != "" {
			fmt.Fprintf(&b, "  it tested %s%s\n", format.Printable(l.Newest.Subject), l.otherSubjects())
		}
		if l.Repeats > 0 {
			fmt.Fprintf(&b, "  not counted below: %s (repeated or copied)\n", format.Counted(l.Repeats, "run"))
		}
		if len(l.Findings) == 0 {
			fmt.Fprintf(&b, "  %s\n", l.withoutFindings())
		}
		for _, f := range l.Findings {
			fmt.Fprintf(&b, "  %-8s  %s  %s: %s\n            %s\n", f.State, f.Fingerprint, f.Property, format.Printable(f.Cause), f.describe())
			if f.Note != "" {
				fmt.Fprintf(&b, "            %s\n", format.Printable(f.Note))
			}
		}
	}
	return printed(w, b.String())
}

// otherSubjects returns a clause about the runs that tested something else than the newest, or "".
func (l Line) otherSubjects() string {
	var runs int64
	for _, p := range l.Parts {
		if p.Subject != l.Newest.Subject {
			runs += p.Runs
		}
	}
	if runs == 0 {
		return ""
	}
	return "; the counts include " + format.Counted(runs, "run") + " of other subjects"
}

// withoutFindings returns the text for a series of runs with no failures: an upper bound on
// its failure rate.
func (l Line) withoutFindings() string {
	if l.Distinct == 0 {
		return "no failures were found, but no run passed either, so the failure rate cannot be estimated"
	}
	// Find the failure rate at which all these runs would pass with 5 % probability.
	bound := 1 - math.Pow(0.05, 1/float64(l.Distinct))
	return fmt.Sprintf("no findings in %s: the failure rate is at most %s (95 %% confidence)",
		format.Counted(l.Distinct, "passing run"), format.Share(int64(math.Ceil(bound*rate.Million))))
}

func on(at int64) string {
	if at == 0 {
		return ""
	}
	return " (" + time.Unix(at, 0).UTC().Format(time.DateOnly) + ")"
}

// describe returns how often the finding occurred and, if it is absent from the newest
// campaign, the probability that it still exists.
func (f Finding) describe() string {
	text := fmt.Sprintf("seen in %s of %s", format.Number(f.Met), format.Counted(f.Of, "run"))
	if f.First != f.Last {
		text += fmt.Sprintf(", first in %s, last in %s", format.Printable(f.First), format.Printable(f.Last))
	}
	if f.State.IsPresent() {
		return text
	}
	text += fmt.Sprintf("; %s in later campaigns, so the estimated chance that the bug is still present is %s", format.Counted(f.Clean, "clean run"), format.Share(f.Still))
	if f.More > 0 {
		text += fmt.Sprintf("; the finding counts as resolved after %s", format.Counted(f.More, "more clean run"))
	}
	return text
}

// Differences prints a comparison of two campaigns, named first and second, as
// human-readable text.
func Differences(w io.Writer, first, second string, changes []Change) error {
	var b strings.Builder
	for _, c := range changes {
		fmt.Fprintf(&b, "%s in %s\n", format.Printable(c.Scenario), c.World)
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		for _, row := range append([]Setting{{"", first, second}}, c.rows()...) {
			fmt.Fprintf(table, "  %s\t%s\t%s\n", format.Printable(row.Name), format.Printable(row.A), format.Printable(row.B))
		}
		_ = table.Flush() // a strings.Builder cannot fail
		for _, f := range c.Findings {
			fmt.Fprintf(&b, "  %s is %s: %s\n", f.Fingerprint, f.Property, format.Printable(f.Cause))
		}
	}
	return printed(w, b.String())
}

// rows returns the table of a comparison: what differs, how the runs ended, and at what cost.
func (c Change) rows() []Setting {
	rows := slices.Clone(c.Differences)
	if len(rows) == 0 {
		rows = []Setting{{"differences", "none recorded", "none recorded"}}
	}
	rows = append(rows, Setting{"runs", format.Number(c.A.Runs), format.Number(c.B.Runs)}, Setting{"failed", format.Number(c.A.Failed), format.Number(c.B.Failed)})
	if c.A.Undecided+c.B.Undecided > 0 {
		rows = append(rows, Setting{"undecided", format.Number(c.A.Undecided), format.Number(c.B.Undecided)})
	}
	a, b := figureRows(c.A.Figures), figureRows(c.B.Figures)
	for i := range a {
		rows = append(rows, Setting{a[i].Name, a[i].Value, b[i].Value})
	}
	for _, f := range c.Findings {
		rows = append(rows, Setting{f.Fingerprint, fmt.Sprintf("%d of %d", f.A.K, f.A.N), fmt.Sprintf("%d of %d, %s", f.B.K, f.B.N, f.conclusion())})
	}
	return rows
}

func (d Different) conclusion() string {
	switch {
	case d.Word == "more":
		return "significantly more"
	case d.Word == "less":
		return "significantly fewer"
	case d.Seeds > 0:
		return fmt.Sprintf("undecided; at these rates, %s of each would decide", format.Counted(d.Seeds, "seed"))
	}
	return "no significant difference"
}

func printed(w io.Writer, text string) error {
	if _, err := io.WriteString(w, text); err != nil {
		return fmt.Errorf("print the history: %w", err)
	}
	return nil
}
