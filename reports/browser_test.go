package reports

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/reports/page"
	"pestle/reports/page/pagetest"
)

// In a browser, the report shows the numbers from verdict.json, logs nothing to the console
// and makes no requests.
func TestNumbersInABrowser(t *testing.T) {
	drawn := small()
	drawn.run, drawn.verdict, drawn.events = clusterRun()
	for name, s := range map[string]*synthetic{"fail": failing(), "with a story": drawn, "hostile": hostile()} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := WriteVerdict(dir, NewVerdictFile(s.run, s.verdict, Count(s.plan, s.events))); err != nil {
				t.Fatal(err)
			}
			if err := WriteHTML(dir, s.run, s.plan, s.verdict, s.extract()); err != nil {
				t.Fatal(err)
			}
			file, err := document.Read[VerdictFile](filepath.Join(dir, VerdictName), VerdictSchema)
			if err != nil {
				t.Fatal(err)
			}
			seen := pagetest.Open(t, filepath.Join(dir, ReportName))
			if name == "hostile" {
				return // for this run, only the absence of requests and errors matters
			}
			items := seen.Texts("li")
			for _, want := range []string{format.Counted(file.Totals.Acked, "message") + " acked", format.Counted(file.Totals.Consumes, "delivery")} {
				if !slices.Contains(items, want) {
					t.Errorf("no tile reads %q", want)
				}
			}
			rows := seen.Texts("tr")[1:]
			for i, p := range file.Properties {
				want := []string{page.StatusWord(string(p.Status)) + " " + p.Slug}
				if p.Total > 0 {
					want = append(want, format.Counted(p.Total, "violation"))
				}
				for _, c := range p.Counts() {
					if value, label := describeCount(c); c.Value != 0 {
						want = append(want, value+" "+label)
					}
				}
				for _, text := range want {
					if !strings.Contains(rows[i], text) {
						t.Errorf("row %d is %q, without %q", i, rows[i], text)
					}
				}
			}
		})
	}
}
