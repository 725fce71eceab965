package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/campaign/fleet"
	"pestle/campaign/rate"
	"pestle/campaign/result"
	"pestle/reports"
	"pestle/scenarios"
)

// Campaign is a campaign with the directory it was read from.
type Campaign struct {
	Dir string
	result.Campaign

	origin origin
}

// Read reads the campaign in a directory.
func Read(dir string) (Campaign, error) {
	read, err := fleet.Read(dir)
	c := Campaign{Dir: dir, Campaign: read}
	c.origin = originOf(c)
	return c, err
}

// Schema is the version of a decision's JSON, which docs/gate.schema.json describes.
const Schema = 1

// Decision is what the gate says.
type Decision struct {
	Schema    int             `json:"schema"`
	Status    reports.Outcome `json:"status"`    // pass: green; fail: red; harness-error; inconclusive: not enough evidence
	ExitCode  int             `json:"exit_code"` // 0, 1, 2, 3
	Reason    string          `json:"reason"`    // the first thing that is not in order; for a pass what was looked at
	Policy    string          `json:"policy"`    // its file
	Day       string          `json:"day"`       // on which it was decided: exceptions end
	Campaigns []Judged        `json:"campaigns"`
	Results   []Result        `json:"results"` // what is not in order first
}

// Judged is one campaign that was looked at.
type Judged struct {
	Dir    string `json:"dir"`
	Runs   int64  `json:"runs"`
	Newest string `json:"newest"` // UTC: when its newest run ended; "" when that is not known
	Pestle string `json:"pestle"` // version

	FaultsPlanned    int64  `json:"faults_planned"`
	FaultsTookEffect int64  `json:"faults_took_effect"`
	Warning          string `json:"warning,omitempty"` // most planned faults of a scenario did not take effect, or another binary ran it
}

func (g *judge) newJudged(c *Campaign) Judged {
	j := Judged{Dir: c.Dir, Runs: c.Runs.Done, Newest: c.Newest, Pestle: c.Environment.Pestle}
	j.Warning = strings.TrimSpace(c.FaultWarning() + " " + g.warnings[c])
	for _, s := range c.Scenarios {
		totals := s.FaultTotals()
		j.FaultsPlanned += totals.Planned
		j.FaultsTookEffect += totals.TookEffect
	}
	return j
}

// Result is what came of one rule for one thing.
type Result struct {
	Rule    string          `json:"rule"` // name of a Rule
	Status  reports.Outcome `json:"status"`
	Subject string          `json:"subject"` // what it is about, the same in each decision: kafka no-data-loss
	Text    string          `json:"text"`    // what was found, in one sentence
	Next    string          `json:"next"`    // what to do about it: a command or an edit; "" for nothing
	At      string          `json:"at"`      // file:line:column of the policy; "" when it has no place there
	File    string          `json:"file"`    // scenario that a finding was met in; else ""
}

// withNext returns what was found and, on a second line, what to do about it.
func (r Result) withNext() string {
	text := r.Subject + ": " + r.Text
	if r.Next != "" {
		text += "\nNext: " + r.Next
	}
	return text
}

// Decide holds campaigns to a policy on a day, of which only the date counts.
func Decide(p Policy, campaigns []Campaign, day time.Time) Decision {
	y, m, d := day.Date()
	g := &judge{Policy: p, campaigns: campaigns, met: map[int]rate.Rate{}, metIn: map[int][]part{}, warnings: map[*Campaign]string{}, day: time.Date(y, m, d, 0, 0, 0, 0, time.UTC)}
	decision := Decision{Schema: Schema, Policy: p.File, Day: g.day.Format(time.DateOnly), Campaigns: []Judged{}}
	for _, c := range campaigns {
		g.fresh(c)
	}
	g.sort()
	for i := range campaigns {
		decision.Campaigns = append(decision.Campaigns, g.newJudged(&campaigns[i]))
	}
	g.complete()
	g.controls()
	g.targets()
	g.findings()
	g.exceptions()
	slices.SortStableFunc(g.results, func(a, b Result) int { return cmp.Compare(rank(a.Status), rank(b.Status)) })
	worst := g.results[0] // a policy has a target, which has a result
	decision.Results, decision.Status, decision.ExitCode = g.results, worst.Status, worst.Status.ExitCode()
	decision.Reason = worst.Subject + ": " + worst.Text
	if worst.Status == reports.Passed {
		decision.Reason = fmt.Sprintf("all %d rules hold", len(g.results))
	}
	return decision
}

// rank orders outcomes by what counts over several: a violation, then a broken
// harness, then too little evidence.
func rank(o reports.Outcome) int {
	return slices.Index([]reports.Outcome{reports.Failed, reports.HarnessError, reports.Inconclusive, reports.Passed}, o)
}

// judge gathers results.
type judge struct {
	Policy
	campaigns []Campaign
	day       time.Time
	counted   []part            // scenarios that are no control
	unsafe    []part            // those that are
	met       map[int]rate.Rate // exceptions whose finding was met, by index
	metIn     map[int][]part    // where it was met
	warnings  map[*Campaign]string
	results   []Result
}

// part is one scenario of a campaign.
type part struct {
	in *Campaign
	*result.Scenario
}

// judged is how many of its runs had a verdict.
func (p part) judged() int64 { return p.Runs.Done - p.Runs.HarnessError }

func (g *judge) note(rule string, status reports.Outcome, at, subject, next, format string, args ...any) {
	g.results = append(g.results, Result{Rule: rule, Status: status, Subject: subject, Text: fmt.Sprintf(format, args...), Next: next, At: at})
}

// hold notes a rule that holds, or else what it says.
func (g *judge) hold(holds bool, rule string, otherwise reports.Outcome, at, subject, next, format string, args ...any) {
	if holds {
		otherwise, next = reports.Passed, ""
	}
	g.note(rule, otherwise, at, subject, next, format, args...)
}

// fresh finds campaigns that nothing was run for: yesterday's green is none.
func (g *judge) fresh(c Campaign) {
	next := c.Command
	newest, err := time.Parse(time.RFC3339, c.Newest)
	age := int(g.day.Sub(newest.Truncate(24*time.Hour)).Hours() / 24)
	switch {
	case c.Runs.Done == 0:
		g.note(ruleNewRun, reports.Failed, "", c.Dir, next, "no run was finished")
	case err != nil:
		g.note(ruleNewRun, reports.Failed, "", c.Dir, next, "it does not record when its runs were: run it again, in a new directory")
	default:
		g.hold(age <= g.MaxAge, ruleNewRun, reports.Failed, "", c.Dir, "move the directory away, or the campaign only resumes; then run: "+next,
			"its newest run is of %s, %s", newest.Format(time.DateOnly), ago(age))
	}
}

func ago(days int) string {
	switch {
	case days <= 0:
		return "today"
	case days == 1:
		return "yesterday"
	}
	return fmt.Sprintf("%d days ago", days)
}

// sort tells controls from what counts.
func (g *judge) sort() {
	for i := range g.campaigns {
		c := &g.campaigns[i]
		before := len(g.counted)
		for j := range c.Scenarios {
			s := part{c, &c.Scenarios[j]}
			if slices.ContainsFunc(g.Controls, func(k Control) bool { return k.is(s) }) {
				g.unsafe = append(g.unsafe, s)
				continue
			}
			g.twice(s)
			g.counted = append(g.counted, s)
		}
		if before < len(g.counted) {
			g.sameBuild(c, g.counted[0].in)
		}
	}
}

// is tells whether a scenario was run as this control.
func (k Control) is(s part) bool {
	return k.Scenario == s.Name && (slices.Equal(s.in.Settings, k.Settings()) || strings.Join(s.in.Settings, "\n") == k.Set)
}

// twice finds runs that are in two campaigns: a campaign that is named twice, and
// simulated ones, which go the second time as the first.
func (g *judge) twice(s part) {
	for _, o := range g.counted {
		same := o.sameAs(s) &&
			(s.World == scenarios.WorldSim || o.in.Started == s.in.Started)
		if same && o.in.From < s.in.From+s.in.Seeds && s.in.From < o.in.From+o.in.Seeds {
			g.note(ruleSeeds, reports.Failed, "", s.Name, "leave one of the campaigns out, or run other seeds with --from",
				"%s and %s have the same seeds: they would count twice", o.in.Dir, s.in.Dir)
		}
	}
}
