package overview

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/reports"
	"pestle/reports/page/pagetest"
)

// commas matches a thousands separator.
var commas = regexp.MustCompile(`([0-9]),([0-9]{3})`)

// plain removes thousands separators from the numbers in texts.
func plain(texts []string) []string {
	for i, text := range texts {
		for commas.MatchString(text) {
			text = commas.ReplaceAllString(text, "$1$2")
		}
		texts[i] = text
	}
	return texts
}

// In a browser, the page shows the numbers from campaign.json, logs nothing to the console
// and makes no further requests.
func TestNumbersInABrowser(t *testing.T) {
	for name, c := range map[string]result.Campaign{"sample": sample(), "clean": clean(), "process world": unseen()} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := result.Write(dir, c); err != nil {
				t.Fatal(err)
			}
			if err := Write(dir, c); err != nil {
				t.Fatal(err)
			}
			c, err := result.Read(dir)
			if err != nil {
				t.Fatal(err)
			}
			seen := pagetest.Open(t, filepath.Join(dir, reports.ReportName))

			r := c.Runs
			has(t, seen, "li", fmt.Sprintf("%d of %d runs finished", r.Done, asked(c)))
			for label, n := range map[string]int64{
				"passed": r.Passed, "failed": r.Failed, "inconclusive": r.Inconclusive, "harness errors": r.HarnessError, "findings": int64(len(c.Findings)),
			} {
				if shown := slices.Contains(plain(seen.Texts("li")), fmt.Sprintf("%d %s", n, label)); shown != (n > 0) {
					t.Errorf("the counter \"%d %s\" is shown: %v", n, label, shown)
				}
			}
			var rows []string
			for _, s := range c.Scenarios {
				has(t, seen, "h3", plain([]string{fmt.Sprintf("%s %s, %s: %s", s.Name, s.File, s.World, s.Runs.Text())})...)
				const head = "property pass fail inconclusive not applicable"
				rows = append(rows, head)
				collapsed := []string{head}
				for _, p := range s.Properties {
					row := p.Slug + " " + string(p.Class)
					if !p.Required && p.Failed == 0 {
						row += ", not required"
					}
					for _, n := range []int64{p.Passed, p.Failed, p.Inconclusive, p.NotApplicable} {
						if n > 0 {
							row += fmt.Sprint(" ", n)
						}
					}
					if p.Failed > 0 || p.Required && p.Applicable() {
						rows = append(rows, row)
					} else {
						collapsed = append(collapsed, row)
					}
				}
				rows = append(rows, collapsed...)
			}
			for _, list := range [][]result.Reason{c.HarnessErrors, c.Inconclusive} {
				if len(list) > 0 {
					rows = append(rows, "runs reason")
				}
				for _, reason := range list {
					rows = append(rows, fmt.Sprintf("%d %s first seen in %s, seed %d: %s %s", reason.Runs, reason.Reason, reason.Scenario, reason.Seed, reason.Example, reason.Command))
				}
			}
			if len(c.Cover.Points) > 0 {
				has(t, seen, "b", fmt.Sprintf("%d of %d", c.Cover.Reached, len(c.Cover.Points)))
				rows = append(rows, "point reached when runs hits")
				for _, p := range c.Cover.Points {
					rows = append(rows, fmt.Sprintf("%s %s %d %d", p.Name, p.When, p.Runs, p.Times))
				}
			}
			if len(c.Cover.Guards) > 0 {
				rows = append(rows, "guard runs decisions")
				for _, g := range c.Cover.Guards {
					rows = append(rows, fmt.Sprintf("%s %d %d", g.Name, g.Runs, g.Times))
				}
			}
			for i, f := range c.Findings {
				if got, want := plain(seen.Texts("summary"))[i], fmt.Sprintf("%s %s %s, %s", f.Property, f.Cause, f.Class, f.Fingerprint); got != want {
					t.Errorf("finding %d is %q, want %q", i, got, want)
				}
				if !slices.ContainsFunc(plain(seen.Texts("p")), func(p string) bool {
					return strings.HasPrefix(p, fmt.Sprintf("%d of %d runs, ", f.Rate.K, f.Rate.N))
				}) {
					t.Errorf("the page does not show the rate %d of %d", f.Rate.K, f.Rate.N)
				}
				has(t, seen, "code", f.First.Command, f.Shortest.Command)
				has(t, seen, "a", fmt.Sprintf("%s, seed %d", f.First.Scenario, f.First.Seed), fmt.Sprintf("%s, seed %d", f.Shortest.Scenario, f.Shortest.Seed))
			}
			for _, step := range c.Cover.Curve {
				has(t, seen, "title", strings.Replace(fmt.Sprintf("%d states after %d runs", step.States, step.Runs), "after 1 runs", "after 1 run", 1))
			}
			shown := plain(seen.Texts("tr"))
			if n := min(len(rows), len(shown)); !slices.Equal(shown[:n], rows) {
				t.Errorf("the tables show\n%s\nwant\n%s", strings.Join(shown, "\n"), strings.Join(rows, "\n"))
			}
			if got, want := len(shown)-len(rows), len(c.Recoveries); got != want && got != want+1 {
				t.Errorf("%d rows about recoveries, want %d and a head", got, want)
			}
		})
	}
}

// has checks that each wanted string is the exact text of an element with the given name.
func has(t *testing.T, seen pagetest.Seen, name string, wanted ...string) {
	t.Helper()
	texts := plain(seen.Texts(name))
	for _, want := range wanted {
		if !slices.Contains(texts, want) {
			t.Errorf("no <%s> reads %q; there are\n%s", name, want, strings.Join(texts, "\n"))
		}
	}
}
