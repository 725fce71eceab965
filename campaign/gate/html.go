package gate

import (
	_ "embed" // the page's template
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/reports/subject"
	"pestle/systems/known"
)

// DecisionName is the name of the file that holds a decision as JSON, in the directory that
// pestle gate --out writes.
const DecisionName = "gate.json"

//go:embed gate.html.tmpl
var pageText string

var decisionPage = page.ParseLazily("gate", pageText)

// Title returns the decision in a few words, such as "green" or "not enough evidence".
func (d Decision) Title() string {
	if d.Status == reports.Passed && len(d.waivers()) > 0 {
		return "green with waivers"
	}
	return strings.ToLower(word(d.Status))
}

// view is the data for the page's template.
type view struct {
	page.Look
	Decision
	Glyph, Headline, Faults string
	Open, Allowed, Held     []row // checks that did not pass, exceptions in force, and the rest
	Judged                  []judgedRow
	NotTested               []subject.Gap
	Untested                []string // the names of those gaps
	Caveat                  string
}

// row is one check on the page.
type row struct {
	Result
	Glyph, Word, About string
	URL                string // upstream report of the known bug, or ""
	IsCommand          bool   // Next is a command and nothing else
	Page               string // relative path of the page of the run that Diagnosis is about, or ""
}

// judgedRow is one campaign on the page.
type judgedRow struct {
	Judged
	Report string // relative path of the campaign's page; "" if there is none
}

// HTML writes a decision as a self-contained page. report returns the path of a campaign's or a run's
// report relative to the page, or "" if there is none to link to.
func HTML(w io.Writer, d Decision, report func(dir string) string) error {
	v := view{Look: page.NewLook(), Decision: d, Glyph: page.Glyph(string(d.Status)), Headline: format.UpperFirst(headline(d)), Faults: faultLine(d), NotTested: d.notTested(), Caveat: d.untested().Caveat()}
	v.Untested = gap.AddNames(nil, v.NotTested)
	about := map[string]string{}
	for _, rule := range Rules() {
		about[rule.Name] = rule.About
	}
	for _, r := range d.Results {
		one := row{Result: r, Glyph: page.Glyph(string(r.Status)), Word: page.StatusWord(string(r.Status)), About: about[r.Rule], IsCommand: strings.HasPrefix(strings.TrimPrefix(r.Next, "sudo "), "pestle ")}
		if one.URL = known.Describe(r.Bug).URL; one.URL != "" {
			one.Text = strings.TrimSuffix(r.Text, one.URL) // the page makes it a link
		}
		if r.Report != "" {
			one.Page = report(filepath.Dir(r.Report))
		}
		if r.Waived {
			one.Glyph, one.Word, one.Status = "!", "waived", reports.Inconclusive
		}
		switch {
		case r.Status != reports.Passed:
			v.Open = append(v.Open, one)
		case r.Rule == ruleException || r.Waived:
			v.Allowed = append(v.Allowed, one)
		default:
			v.Held = append(v.Held, one)
		}
	}
	for _, c := range d.Campaigns {
		v.Judged = append(v.Judged, judgedRow{c, report(c.Dir)})
	}
	content, err := page.Render(decisionPage(), v)
	if err == nil {
		_, err = w.Write(content)
	}
	if err != nil {
		return fmt.Errorf("write the decision's page: %w", err)
	}
	return nil
}
