package result

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/format"
	"pestle/internal/rate"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// About holds the campaign metadata that Summarize cannot derive from the records.
type About struct {
	Command     string
	Started     string
	Ended       Ended
	Error       string // the harness error that stopped the campaign, if any
	From, Seeds uint64
	Settings    []string
	Scenarios   []Asked
	Reproduce   func(scenario int, seed uint64) string // returns the command that reproduces a run; scenario indexes Scenarios
	Throughput  Throughput                             // Summarize fills in the totals over all runs
	Environment reports.Environment
}

// Asked describes a scenario that the campaign was asked to run.
type Asked struct {
	Name, File, World string
	Target            string           // kind of the system under test
	Required          []string         // slugs of the required properties; empty means all applicable ones
	Subject           *subject.Subject // what it tests; may be nil
	Files             *FileSweep       // the planned trials of a sweep, or nil
}

// Summarize computes a campaign's summary from its run records, which may be in any order.
// Records of scenarios or seeds that were not requested are ignored.
func Summarize(about About, records []Record) Campaign {
	s := summary{About: about, index: map[string]int{}}
	for i, asked := range about.Scenarios {
		s.index[asked.Name] = i
	}
	for i := range records {
		r := &records[i]
		if _, known := s.index[r.Scenario]; known && r.Seed >= about.From && r.Seed-about.From < about.Seeds {
			s.records = append(s.records, r)
		}
	}
	// Sort by seed first, so that the coverage curve includes every scenario from its
	// start.
	slices.SortFunc(s.records, func(a, b *Record) int {
		return cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(s.index[a.Scenario], s.index[b.Scenario]))
	})
	c := Campaign{
		Schema: Schema, Command: about.Command, Started: about.Started, Ended: about.Ended, Error: about.Error,
		From: about.From, Seeds: about.Seeds, Settings: orEmpty(about.Settings),
		Scenarios: s.scenarios(), Environment: about.Environment,
	}
	c.Oldest, c.Newest = timeSpan(s.records)
	for _, scenario := range c.Scenarios {
		c.Runs.add(scenario.Runs)
	}
	s.addEvidence(c.Scenarios)
	for i := range c.Scenarios {
		c.Scenarios[i].CloseBudgetGap(s.records)
	}
	addMissedFaults(c.Scenarios)
	c.FaultSummary = faultSummary(s.records)
	c.Findings = s.findings()
	c.Inconclusive = s.reasons(func(r *Record) []string { return r.Missing })
	c.Advice = s.advice(about.Throughput.Workers)
	if c.Runs.Done == 0 && c.Ended == EndedBudget { // the same command would finish no run either
		c.Command = budgetFlag.ReplaceAllString(c.Command, "")
		c.Advice = "the time budget is too short for one run, so raise it or resume without one"
	}
	c.HarnessErrors = s.reasons(func(r *Record) []string {
		if r.Outcome != reports.HarnessError {
			return nil
		}
		return []string{r.Error}
	})
	simulated := s.runsIn(scenarios.WorldSim)
	c.Cover = cover(s.records, simulated)
	c.Recoveries = s.recoveries()
	c.NotExercised = s.notExercised(c.Cover, c.FaultSummary.Gaps())
	c.Bound = bound(c.Runs)
	if c.HasSweep() && c.Runs.Failed == 0 { // trials are no random sample, so they give no rate
		c.Bound = Bound{Runs: c.Runs.Passed, Text: "no failures in " + format.Counted(c.Runs.Passed, "run") + c.untriedClause()}
	}
	c.Throughput = s.throughput()
	for _, r := range s.records {
		c.Determinism.add(r)
	}
	c.Status, c.Reason = status(&c)
	c.ExitCode = c.Status.ExitCode()
	return c
}

type summary struct {
	About
	index   map[string]int // position in Scenarios, by scenario name
	records []*Record      // sorted by seed, then by scenario
}

func (s *summary) runsIn(world string) bool {
	return slices.ContainsFunc(s.Scenarios, func(a Asked) bool { return a.World == world })
}

func (s *summary) reproduce(r *Record) string {
	return r.Command(func(seed uint64) string { return s.Reproduce(s.index[r.Scenario], seed) })
}

func (s *summary) scenarios() []Scenario {
	list := []Scenario{}
	for _, asked := range s.Scenarios {
		scenario := Scenario{Name: asked.Name, File: asked.File, World: asked.World, Target: asked.Target, Faults: []FaultCount{}}
		if asked.Subject != nil {
			scenario.Subject = new(*asked.Subject)
		}
		if asked.Files != nil {
			scenario.Files = asked.Files.withResults(asked.Name, s.records)
		}
		if scenario.Files != nil && scenario.Subject != nil {
			scenario.Subject.AddGaps(scenario.Files.gaps()...)
		}
		for _, entry := range checker.Catalog() {
			scenario.Properties = append(scenario.Properties, Property{
				Slug: entry.Slug, Class: entry.Class,
				Required: len(asked.Required) == 0 || slices.Contains(asked.Required, entry.Slug),
			})
		}
		list = append(list, scenario)
	}
	for _, r := range s.records {
		list[s.index[r.Scenario]].count(r)
	}
	s.addFigures(list)
	return list
}

// timeSpan returns the times of the oldest and the newest record in RFC 3339 format, or "" if
// they are unknown.
func timeSpan(records []*Record) (oldest, newest string) {
	var first, last int64
	for _, r := range records {
		if r.At != 0 {
			first, last = min(cmp.Or(first, r.At), r.At), max(last, r.At)
		}
	}
	if last == 0 {
		return "", ""
	}
	return time.Unix(first, 0).UTC().Format(time.RFC3339), time.Unix(last, 0).UTC().Format(time.RFC3339)
}

func (s *Scenario) count(r *Record) {
	s.Runs.add(one(r.Outcome))
	if s.Subject != nil {
		r.AddTo(s.Subject)
	}
	if !r.Judged || r.Outcome == reports.HarnessError {
		return
	}
	s.Acks += r.Acks
	s.Warnings.add(r)
	if i, known := slices.BinarySearch(s.Assumes, r.Assumes); !known && r.Assumes != "" {
		s.Assumes = slices.Insert(s.Assumes, i, r.Assumes)
	}
	s.Hazards = checker.AddHazards(s.Hazards, r.countedHazards())
	s.HazardFailures = s.Hazards.Failures()
	s.addEpisodes(r)
	s.ModelChecks.add(r.ModelChecks)
	for name, times := range r.FaultsByRole {
		s.FaultsByRole = addCount(s.FaultsByRole, name, times)
	}
	for i, v := range r.Violations {
		if v.Bug != "" && !slices.ContainsFunc(r.Violations[:i], func(o Violation) bool { return o.Bug == v.Bug }) {
			s.KnownBugs = addCount(s.KnownBugs, v.Bug, 1)
		}
	}
	for _, f := range r.Faults {
		i, known := slices.BinarySearchFunc(s.Faults, f.Kind, func(c FaultCount, kind string) int { return cmp.Compare(c.Kind, kind) })
		if !known {
			s.Faults = slices.Insert(s.Faults, i, FaultCount{Kind: f.Kind})
		}
		s.Faults[i].Planned += f.Planned
		s.Faults[i].Effective += f.Effective
	}
	for i := range s.Properties {
		p := &s.Properties[i]
		switch r.NotPassed[p.Slug] {
		case checker.Fail:
			p.Failed++
		case checker.Inconclusive:
			p.Inconclusive++
		case checker.NotApplicable:
			p.NotApplicable++
		default:
			p.Passed++
		}
	}
}

func one(o reports.Outcome) Outcomes {
	c := Outcomes{Done: 1}
	switch o {
	case reports.Passed:
		c.Passed = 1
	case reports.Failed:
		c.Failed = 1
	case reports.Inconclusive:
		c.Inconclusive = 1
	default:
		c.HarnessError = 1
	}
	return c
}

func (o *Outcomes) add(b Outcomes) {
	o.Done += b.Done
	o.Passed += b.Passed
	o.Failed += b.Failed
	o.Inconclusive += b.Inconclusive
	o.HarnessError += b.HarnessError
}

// withVerdict returns the number of runs that have a verdict.
func (o Outcomes) withVerdict() int64 { return o.Done - o.HarnessError }

func (s *summary) findings() []Finding {
	withVerdict, each := int64(0), make([]int64, len(s.Scenarios))
	for _, r := range s.records {
		if r.Outcome != reports.HarnessError {
			withVerdict++
			each[s.index[r.Scenario]]++
		}
	}
	list := []Finding{}
	groups := groupFailures(s.records)
	for _, g := range groups {
		// Runs are sorted by seed, so this picks the lowest seed of the first scenario.
		first := slices.MinFunc(g.runs, func(a, b *Record) int {
			return cmp.Compare(s.index[a.Scenario], s.index[b.Scenario])
		})
		f := Finding{
			Fingerprint: g.name(), Property: g.property, Class: ClassOf(g.property), Cause: g.cause, Code: g.code, Bug: g.bug, FaultClass: g.faultClass,
			Rate: rate.Of(int64(len(g.runs)), withVerdict), WorstIn: int64(len(g.worst)), PerWhere: []Where{}, AlsoSeen: g.alsoSeen(groups, s.reproduce),
			First: s.example(g, first), Runs: g.failedRuns(), Common: g.commonTraits(s.records), Needs: g.neededSettings(s.records),
		}
		f.Shortest = f.First
		if first.FileTrial != nil { // all trials are short, and differ by their fault
			f.Operations = first.FileTrial.Before
		} else if !f.IsSecondary() {
			f.Shortest = s.example(g, shortest(g.worst))
		}
		for i, asked := range s.Scenarios {
			k := int64(0)
			for _, r := range g.runs {
				if r.Scenario == asked.Name {
					k++
				}
			}
			if k > 0 {
				f.PerWhere = append(f.PerWhere, Where{Scenario: asked.Name, Rate: rate.Of(k, each[i])})
			}
		}
		list = append(list, f)
	}
	return list
}

// ClassOf returns the class of a property, or "" for an unknown one.
func ClassOf(slug string) checker.Class {
	for _, entry := range checker.Catalog() {
		if entry.Slug == slug {
			return entry.Class
		}
	}
	return ""
}

func (s *summary) example(g group, r *Record) Example {
	v := g.violation(r)
	return Example{
		Scenario: r.Scenario, Seed: r.Seed, PlanHash: r.PlanHash, TraceHash: r.TraceHash,
		Events: r.Events, Elapsed: r.Elapsed, At: v.At, Detail: v.Detail,
		Command: s.reproduce(r), Dir: r.Dir, Explanation: v.Explanation,
	}
}

// reasons groups the messages that the callback returns for each run, ignoring numbers in
// them.
func (s *summary) reasons(of func(*Record) []string) []Reason {
	list := []Reason{}
	place := map[string]int{}
	for _, r := range s.records {
		var had []string
		for _, text := range of(r) {
			words := withoutNumbers(text)
			if slices.Contains(had, words) {
				continue
			}
			had = append(had, words)
			i, known := place[words]
			if !known {
				i = len(list)
				place[words] = i
				list = append(list, Reason{
					Reason: words, Example: text, Scenario: r.Scenario, Seed: r.Seed, Command: s.reproduce(r),
				})
			}
			list[i].Runs++
		}
	}
	slices.SortStableFunc(list, func(a, b Reason) int { return cmp.Compare(b.Runs, a.Runs) })
	return list
}

var digits = regexp.MustCompile(`[0-9]+`)

func withoutNumbers(text string) string { return digits.ReplaceAllString(text, "N") }

func (s *summary) recoveries() []Recovery {
	list := []Recovery{}
	for _, r := range s.records {
		if r.Recovery != nil {
			list = append(list, *s.recovery(r))
		}
	}
	slices.SortStableFunc(list, func(a, b Recovery) int { return cmp.Compare(b.Took, a.Took) })
	return list[:min(len(list), MaxRecoveries)]
}

func (s *summary) notExercised(c Cover, missed []subject.Gap) NotExercised {
	effective, claims := map[string]bool{}, map[string]bool{}
	for _, r := range s.records {
		for _, f := range r.Faults {
			effective[f.Kind] = effective[f.Kind] || f.Effective > 0
		}
		for _, name := range r.Claims {
			claims[name] = true
		}
	}
	n := NotExercised{FaultKinds: []string{}, Planned: []string{}, Claims: []string{}, Points: []string{}}
	for _, spec := range faults.Kinds() {
		kind := string(spec.Kind)
		possible := slices.ContainsFunc(s.Scenarios, func(a Asked) bool { return spec.In(a.World) })
		if !possible || effective[kind] {
			continue
		}
		n.FaultKinds = append(n.FaultKinds, kind)
		if slices.ContainsFunc(missed, func(g subject.Gap) bool { return g.Name == kind }) {
			n.Planned = append(n.Planned, kind)
		}
	}
	for _, name := range checker.ClaimNames() {
		if !claims[name] {
			n.Claims = append(n.Claims, name)
		}
	}
	for _, g := range c.Guards {
		if g.Runs == 0 {
			n.Guards = append(n.Guards, g.Name)
		}
	}
	for _, p := range c.Points {
		if p.Runs == 0 {
			n.Points = append(n.Points, p.Name)
		}
	}
	return n
}

// fewRuns is the number of runs below which the bound is too weak to be worth a sentence.
const fewRuns = 10

// bound estimates an upper bound on the failure rate with the statistical rule of three.
func bound(runs Outcomes) Bound {
	switch n := runs.Passed; {
	case runs.Failed > 0:
		return Bound{Text: fmt.Sprintf("%d of %s with a verdict failed: see the findings for their rates", runs.Failed, format.Counted(runs.withVerdict(), "run"))}
	case n < 3:
		return Bound{Runs: n, Text: fmt.Sprintf("no failures, but too few passing runs (%d) to estimate a failure rate", n)}
	case n < fewRuns:
		return Bound{Runs: n, PerMillion: (3*rate.Million + n - 1) / n, Text: fmt.Sprintf("no failures in %d runs, which are too few to rule out a rare failure", n)}
	default:
		return Bound{
			Runs: n, PerMillion: (3*rate.Million + n - 1) / n,
			Text: fmt.Sprintf("no failures in %d runs: the failure rate of these scenarios is below 3 in %d (95 %% confidence)", n, n),
		}
	}
}

func (s *summary) throughput() Throughput {
	t := s.Throughput
	for _, r := range s.records {
		t.Worked += r.Worked
		if r.Events > 0 {
			t.Events += int64(r.Events)
			t.Simulated += r.Elapsed
		}
	}
	if t.Elapsed > 0 {
		const minute = 60_000_000_000
		t.PerMinute = int64(float64(t.Runs) * minute / float64(t.Elapsed))
	}
	return t
}

func (d *Determinism) add(r *Record) {
	if r.Repeated {
		d.Repeated++
	}
	if r.Diverged {
		d.Diverged++
	}
}

// status returns the worst outcome of all runs, and the reason. An interrupted campaign can
// fail but cannot pass, because its remaining runs might have failed.
func status(c *Campaign) (reports.Outcome, string) {
	asked := c.Planned()
	switch runs := c.Runs; {
	case runs.Failed > 0:
		return reports.Failed, fmt.Sprintf("%d of %s failed: %s", runs.Failed, format.Counted(runs.Done, "run"), runsByProperty(c))
	case c.Error != "":
		return reports.HarnessError, fmt.Sprintf("stopped after %d of %s: %s", runs.Done, format.Counted(c.Planned(), "run"), c.Error)
	case runs.HarnessError > 0:
		return reports.HarnessError, fmt.Sprintf("the harness failed in %d of %s: %s", runs.HarnessError, format.Counted(runs.Done, "run"), c.HarnessErrors[0].Example)
	case runs.Inconclusive > 0:
		reason := fmt.Sprintf("no run failed, but %d of %s had too little evidence to pass, so the campaign is inconclusive", runs.Inconclusive, format.Counted(runs.Done, "run"))
		if len(c.Inconclusive) > 0 {
			reason += "; most often: " + c.Inconclusive[0].Example
		}
		return reports.Inconclusive, reason
	case runs.Done == 0:
		return reports.Inconclusive, "no run finished"
	case c.Ended == EndedInterrupted:
		return reports.Inconclusive, fmt.Sprintf("interrupted after %d of %d runs", runs.Done, asked)
	}
	if i := slices.IndexFunc(c.Scenarios, func(s Scenario) bool { return s.Runs.Done == 0 }); i >= 0 {
		return reports.Inconclusive, "no run of the scenario " + c.Scenarios[i].Name + " finished"
	}
	for _, s := range c.Scenarios {
		if doubt := s.Files.Doubt(); doubt != "" {
			return reports.Inconclusive, "in " + s.Name + ", " + doubt
		}
	}
	return reports.Passed, ""
}

// runsByProperty lists each violated property with the number of runs that violated it.
func runsByProperty(c *Campaign) string {
	var properties, phrases []string
	for _, f := range c.Findings {
		if slices.Contains(properties, f.Property) {
			continue
		}
		runs := int64(0)
		for _, s := range c.Scenarios {
			runs += s.Property(f.Property).Failed
		}
		properties = append(properties, f.Property)
		phrases = append(phrases, f.Property+" in "+format.Counted(max(runs, f.Rate.K), "run"))
	}
	return strings.Join(phrases, ", ")
}

// Property returns the scenario's verdict counts for a property.
func (s Scenario) Property(slug string) Property {
	i := slices.IndexFunc(s.Properties, func(p Property) bool { return p.Slug == slug })
	if i < 0 {
		return Property{Slug: slug}
	}
	return s.Properties[i]
}

func orEmpty(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}
