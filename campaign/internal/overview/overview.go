package overview

import (
	"cmp"
	_ "embed" // the page's template
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/reports"
	"pestle/reports/page"
)

// Limits on the lists in the page. campaign.json has the full lists.
const (
	maxFindings = 100
	maxReasons  = 50
	maxSymptoms = 10 // accompanying violations shown per distinct failure
)

//go:embed campaign.html.tmpl
var campaignText string

var campaignPage = page.ParseLazily("campaign", campaignText)

// Write atomically writes report.html into the campaign's directory.
func Write(dir string, c result.Campaign) error {
	content, err := render(dir, c, diagnoses(dir, c))
	if err != nil {
		return fmt.Errorf("write the report of the campaign in %s: %w", dir, err)
	}
	return page.Replace(filepath.Join(dir, reports.ReportName), content)
}

// view is the data for the page template.
type view struct {
	page.Look
	result.Campaign

	Outcome, Word, Glyph                string
	Headline                            string
	Which                               string
	Tiles                               []tile
	BoundWords                          string
	Shown                               []finding
	MoreFindings                        int
	EpisodeTables                       []episodeTable
	RunTables                           []runTable
	OwnBroker                           bool // a scenario tests Pestle's own broker
	FileTables                          []fileTable
	InconclusiveReasons, HarnessReasons reasons
	Curve                               *curve // coverage chart; nil if there is no coverage data
	ReachedShare                        int64  // share of the broker's coverage points reached, in parts per million
	Facts                               []fact
}

type tile struct{ Number, Name string }

type fact struct{ Name, Text string }

// finding is a result.Finding with its display text.
type finding struct {
	result.Finding
	Anchor   string
	Rate     string
	Where    []string // the rate in each scenario; empty when there is only one
	Also     []result.Symptom
	More     int // number of accompanying violations omitted from the page
	Shrunk   string
	Examples []example

	Diagnosis string   // that of its first run, or ""
	Detail    string   // the violation in that run
	Log       []string // the lines of a broker's log that it quotes
	Next      string   // the command to run next, unless the page has it elsewhere
	Caveat    string   // a hint that this command may not reproduce the failure, or ""
	Seeds     []seeds
	MoreRuns  int64 // number of its runs that Seeds omits
}

// seeds holds the runs of a finding in one scenario.
type seeds struct {
	Scenario string
	Runs     []result.FailedRun
}

// example is an example run of a finding, with its display text.
type example struct {
	result.Example
	Name string
	Size string
}

// reasons is a page section that lists why runs were inconclusive or had a harness error.
type reasons struct {
	Heading string
	List    []result.Reason
	More    int
}

// diagnoses returns the diagnosis of the first run of each finding, by run directory. Only a kept
// run of a real broker has one.
func diagnoses(dir string, c result.Campaign) map[string]string {
	found := map[string]string{}
	for _, f := range c.Findings[:min(len(c.Findings), maxFindings)] {
		if f.First.Dir == "" {
			continue
		}
		if verdict, err := stored.ReadVerdict(filepath.Join(dir, f.First.Dir)); err == nil {
			found[f.First.Dir] = verdict.Diagnosis
		}
	}
	return found
}

func render(dir string, c result.Campaign, diagnoses map[string]string) ([]byte, error) {
	outcome := string(c.Status)
	v := view{
		Look: page.NewLook(), Campaign: c,
		Outcome: outcome, Word: c.StatusWord(), Glyph: page.Glyph(outcome),
		Headline: page.Clip(headline(c)), Which: page.Clip(seedRange(c)), Tiles: tiles(c),
		BoundWords:          format.UpperFirst(c.Bound.Text),
		MoreFindings:        max(0, len(c.Findings)-maxFindings),
		InconclusiveReasons: newReasons("Inconclusive runs", c.Inconclusive),
		HarnessReasons:      newReasons("Harness errors", c.HarnessErrors),
		Curve:               newCurve(c.Cover.Curve),
		Facts:               facts(c),
		EpisodeTables:       episodeTables(c),
		RunTables:           runTables(dir, c),
		OwnBroker:           slices.ContainsFunc(c.Scenarios, func(s result.Scenario) bool { return !reports.IsOtherBroker(s.Target) }),
		FileTables:          fileTables(c),
	}
	for i, f := range c.Findings[:min(len(c.Findings), maxFindings)] {
		shown := newFinding(i, f)
		shown.Diagnosis = cmp.Or(f.Headline(), diagnoses[f.First.Dir])
		shown.Detail, shown.Log = reports.SplitDetail(f.First.Detail)
		if next := c.Next(dir, f); f.Shortest.Command != next && (f.Story == nil || f.Story.Command != next) {
			shown.Next, shown.Caveat = next, reports.CaveatOf(next)
		}
		v.Shown = append(v.Shown, shown)
	}
	if n := int64(len(c.Cover.Points)); n > 0 {
		v.ReachedShare = c.Cover.Reached * 1_000_000 / n
	}
	return page.Render(campaignPage(), v)
}

// asked returns the number of runs requested for the campaign.
func asked(c result.Campaign) int64 { return c.Planned() }

// headline summarizes the campaign in one sentence.
func headline(c result.Campaign) string {
	r := c.Runs
	if r.Done == 0 {
		return "No run finished: " + endedWords(c) + "."
	}
	done := format.Counted(r.Done, "run")
	if r.Done < asked(c) {
		done = fmt.Sprintf("%s of %s (%s)", format.Number(r.Done), format.Counted(asked(c), "run"), endedWords(c))
	}
	if len(c.Findings) > 0 {
		return fmt.Sprintf("%s: %s. The failures have %s.", done, r.Text(), format.Counted(int64(len(c.Findings)), "finding"))
	}
	if c.Status == reports.Inconclusive && r.Inconclusive > 0 {
		return done + ": " + r.Text() + ". The campaign is inconclusive, because not every run had enough evidence."
	}
	return done + ": " + r.Text() + "."
}

func endedWords(c result.Campaign) string {
	switch c.Ended {
	case result.EndedBudget:
		return "the time budget ran out"
	case result.EndedFinding:
		return "stopped at the first finding"
	case result.EndedInterrupted:
		return "interrupted"
	case result.EndedError:
		return "stopped by a harness error: " + c.Error
	}
	return "all seeds finished"
}

// seedRange describes the campaign's range of seeds.
func seedRange(c result.Campaign) string {
	seeds := result.Range{From: c.From, Seeds: c.Seeds}.String()
	switch {
	case c.Seeds == 0:
		return "no seeds"
	case c.HasSweep():
		return "a fault at each file operation"
	case len(c.Scenarios) > 1:
		return seeds + " of each scenario"
	}
	return seeds
}

// tiles returns the headline counters. It omits those that are zero, except for the number
// of finished runs.
func tiles(c result.Campaign) []tile {
	list := []tile{{format.Number(c.Runs.Done), "of " + format.Counted(asked(c), "run") + " finished"}}
	add := func(n int64, one, many string) {
		switch {
		case n == 1:
			list = append(list, tile{"1", one})
		case n > 1:
			list = append(list, tile{format.Number(n), many})
		}
	}
	add(c.Runs.Passed, "passed", "passed")
	add(c.Runs.Failed, "failed", "failed")
	add(c.Runs.Inconclusive, "inconclusive", "inconclusive")
	add(c.Runs.HarnessError, "harness error", "harness errors")
	add(int64(len(c.Findings)), "finding", "findings")
	return list
}

func newFinding(i int, f result.Finding) finding {
	shown := finding{
		Finding: f, Anchor: fmt.Sprintf("finding-%d", i+1),
		Rate: rateWords(f.Rate),
		Also: f.AlsoSeen[:min(len(f.AlsoSeen), maxSymptoms)], More: max(0, len(f.AlsoSeen)-maxSymptoms),
		Shrunk:   shrunkWords(f.Story),
		Examples: []example{{Example: f.First, Name: "First", Size: sizeWords(f.First)}},
	}
	for _, w := range f.PerWhere {
		runs := slices.DeleteFunc(slices.Clone(f.Runs), func(r result.FailedRun) bool { return r.Scenario != w.Scenario })
		if len(runs) > 0 {
			shown.Seeds = append(shown.Seeds, seeds{w.Scenario, runs})
		}
	}
	shown.MoreRuns = f.Rate.K - int64(len(f.Runs))
	if len(f.PerWhere) > 1 {
		for _, w := range f.PerWhere {
			shown.Where = append(shown.Where, page.Clip(w.Scenario)+": "+rateWords(w.Rate))
		}
	}
	if f.Shortest.Scenario != f.First.Scenario || f.Shortest.Seed != f.First.Seed {
		shown.Examples = append(shown.Examples, example{Example: f.Shortest, Name: "Shortest", Size: sizeWords(f.Shortest)})
	} else {
		shown.Examples[0].Name = "First and shortest"
	}
	return shown
}

func sizeWords(e result.Example) string {
	if e.Events == 0 {
		return format.Span(e.Elapsed)
	}
	return format.Counted(int64(e.Events), "event") + ", " + format.Span(e.Elapsed)
}

// shrunkWords describes the result of shrinking, or returns "" if it was not attempted.
func shrunkWords(s *result.Story) string {
	switch {
	case s == nil:
		return ""
	case s.Error != "" && s.Simulation != nil:
		return page.Clip(s.Error)
	case s.Error != "":
		return "Shrinking failed: " + page.Clip(s.Error)
	}
	return fmt.Sprintf("Shrunk from %s and %s to %s and %s",
		format.Counted(int64(s.WasFaults), "fault"), format.Counted(int64(s.WasMessages), "message"),
		format.Counted(int64(s.Faults), "fault"), format.Counted(int64(s.Messages), "message"))
}

func newReasons(heading string, list []result.Reason) reasons {
	return reasons{Heading: heading, List: list[:min(len(list), maxReasons)], More: max(0, len(list)-maxReasons)}
}

func facts(c result.Campaign) []fact {
	env, t := c.Environment, c.Throughput
	list := []fact{
		{"started", c.Started},
		{"status", endedWords(c)},
		{"settings", strings.Join(c.Settings, ", ")},
		{"workers", format.Number(int64(t.Workers))},
		{"speed", fmt.Sprintf("%s in %s, %s per minute", format.Counted(t.Runs, "run"), format.Span(t.Elapsed), format.Number(t.PerMinute))},
		{"worker time", format.Span(t.Worked) + ", summed over all runs"},
		{"simulated", simulatedWords(c)},
		{"repeated", repeatedWords(c)},
		{"pestle", env.Pestle},
		{"machine", fmt.Sprintf("%s/%s, %s", env.OS, env.Arch, format.Counted(int64(env.CPUs), "CPU"))},
		{"go", env.Go},
	}
	shown := list[:0]
	for _, f := range list {
		if f.Text != "" {
			shown = append(shown, fact{f.Name, page.Clip(f.Text)})
		}
	}
	return shown
}

func simulatedWords(c result.Campaign) string {
	if c.Throughput.Events == 0 {
		return ""
	}
	return format.Span(c.Throughput.Simulated) + " of virtual time, " + format.Counted(c.Throughput.Events, "event")
}

func repeatedWords(c result.Campaign) string {
	if c.Determinism.Repeated == 0 {
		return ""
	}
	outcome := "with identical results"
	if c.Determinism.Diverged > 0 {
		outcome = format.Number(c.Determinism.Diverged) + " with a different result"
	}
	return format.Counted(c.Determinism.Repeated, "run") + " to check determinism, " + outcome
}

// rateWords formats a rate with its 95 % confidence interval.
func rateWords(r rate.Rate) string {
	return fmt.Sprintf("%s of %s, %s (95 %% confidence interval %s to %s)", format.Number(r.K), format.Counted(r.N, "run"), format.Share(r.Share()), format.Share(r.Low), format.Share(r.High))
}
