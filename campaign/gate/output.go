package gate

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/page"
)

// JSON writes a decision as one object on one line; docs/gate.schema.json describes
// it.
func JSON(w io.Writer, d Decision) error {
	data, err := document.Encode(d, "")
	if err == nil {
		_, err = w.Write(data)
	}
	if err != nil {
		return fmt.Errorf("write the decision: %w", err)
	}
	return nil
}

// showsStrength reports whether a check is about how hard the runs tried: their load, their faults, their hazards or a control.
func (r Result) showsStrength() bool {
	return r.Rule == ruleExposure || r.Rule == ruleHazard || r.Rule == ruleControl
}

// word returns the display label of a gate outcome.
func word(o reports.Outcome) string {
	return map[reports.Outcome]string{
		reports.Passed: "GREEN", reports.Failed: "RED", reports.HarnessError: "HARNESS ERROR", reports.Inconclusive: "NOT ENOUGH EVIDENCE",
	}[o]
}

// headline returns a one-line summary: how many checks held or failed, over how many runs.
func headline(d Decision) string {
	runs, wrong := int64(0), 0
	for _, c := range d.Campaigns {
		runs += c.Runs
	}
	for _, r := range d.Results {
		if r.Status != reports.Passed {
			wrong++
		}
	}
	if wrong == 0 {
		return fmt.Sprintf("all %d checks of %s passed (%s)%s", len(d.Results), d.PolicyName(), format.Counted(runs, "run"), d.reservations())
	}
	violated := ""
	if worst := d.Results[0]; worst.Status == reports.Failed && worst.Property != "" {
		violated = describeViolated(worst.Property) + "; "
	}
	return violated + fmt.Sprintf("%d of %d checks of %s did not pass (%s)", wrong, len(d.Results), d.PolicyName(), format.Counted(runs, "run"))
}

func describeViolated(property string) string {
	if property == checker.NoDataLoss {
		return "data was lost (no-data-loss)"
	}
	return "the property " + property + " is violated"
}

// PolicyName returns the path of the policy, or words for the default one.
func (d Decision) PolicyName() string { return cmp.Or(d.Policy, "the default policy") }

// waivers returns the checks that passed only by the policy's permission.
func (d Decision) waivers() []Result {
	return slices.DeleteFunc(slices.Clone(d.Results), func(r Result) bool { return !r.Waived })
}

// reservations returns the clauses that qualify a green decision, each after a comma.
func (d Decision) reservations() (text string) {
	if n := len(d.waivers()); n > 0 {
		text = ", with " + format.Counted(int64(n), "waiver")
	}
	if n := len(d.warnings()); n > 0 {
		text += ", with " + format.Counted(int64(n), "warning")
	}
	return text
}

// faultLine returns a line with the number of planned faults that took effect, followed by
// the campaigns' warnings.
func faultLine(d Decision) string {
	var sum reports.FaultSummary
	for _, c := range d.Campaigns {
		sum.Planned += c.FaultsPlanned
		sum.TookEffect += c.FaultsTookEffect
	}
	total := format.UpperFirst(sum.Total())
	if slices.ContainsFunc(d.Results, func(r Result) bool { return r.Rule == ruleControl }) {
		total += ", including those of the controls"
	}
	return strings.Join(append([]string{total + "."}, campaignWarnings(d)...), " ")
}

func campaignWarnings(d Decision) (warnings []string) {
	for _, c := range d.Campaigns {
		if c.Warning != "" {
			warnings = append(warnings, c.Warning)
		}
	}
	return warnings
}

// Markdown writes a decision as Markdown, for display on a pull request.
func Markdown(w io.Writer, d Decision) error {
	var b strings.Builder
	fmt.Fprintf(&b, "### Pestle: %s\n\n%s\n\n", d.Title(), page.MarkdownCell(format.UpperFirst(headline(d)))+".")
	b.WriteString("| | check | result | next step |\n|---|---|---|---|\n")
	held := 0
	var waivers []string
	for _, r := range d.Results {
		if r.Status == reports.Passed && r.Rule != ruleException && !r.Waived && !r.showsStrength() && !r.isLimit() {
			held++
			continue
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", page.Glyph(string(r.Status)), page.MarkdownCell(r.Subject), markdownResult(r), page.MarkdownCodeCell(r.Next))
		if r.Waiver != "" {
			waivers = append(waivers, r.Waiver)
		}
	}
	if held > 0 {
		fmt.Fprintf(&b, "| ✓ | %s | passed | |\n", format.Counted(int64(held), "check"))
	}
	if waivers != nil { // every line starts with a dash, so none can end the block
		fmt.Fprintf(&b, "\n%s\n\n```yaml\n%s\n```\n", format.UpperFirst(waiverLabel), strings.Join(waivers, "\n"))
	}
	b.WriteByte('\n')
	markdownTested(&b, d)
	fmt.Fprintf(&b, "%s\n", page.MarkdownCell(faultLine(d)))
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("write Markdown: %w", err)
	}
	return nil
}

func markdownResult(r Result) string {
	text := page.MarkdownCell(r.Text)
	if r.Diagnosis != "" {
		text += ". " + page.MarkdownCell(format.UpperFirst(page.Clip(r.Diagnosis)))
	}
	for _, line := range r.Remarks() {
		text = strings.TrimSuffix(text, ".") + ". " + page.MarkdownCell(format.UpperFirst(line[0])+": "+line[1])
	}
	if r.Report != "" {
		text += " " + page.MarkdownCodeCell(r.Report)
	}
	if r.Accept != "" {
		text += " To release without it, write " + page.MarkdownCodeCell(r.Accept) + "."
	}
	return text
}
