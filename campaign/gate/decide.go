package gate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/format"
	"pestle/internal/worlds"
	"pestle/reports"
)

// Campaign is a campaign with the directory it was read from.
type Campaign struct {
	Dir string
	result.Campaign

	origin  origin
	records []result.Record
	drift   map[string]drift // by scenario name

	unrecorded []result.Record    // failed runs that the campaign has no result of
	unfinished string             // why the campaign has no summary; "" if it has one
	kept       map[string]keptRun // by directory within the campaign's
}

// Read reads the campaign in a directory, and compares its scenarios and subjects with the files
// that this machine has now.
func Read(dir string, local Machine) (Campaign, error) {
	read, err := stored.Read(dir)
	c := Campaign{Dir: dir, drift: map[string]drift{}}
	if errors.Is(err, stored.ErrUnfinished) {
		c.unfinished = "was killed"
		if stored.IsRunning(dir) {
			c.unfinished = stillRunning
		}
		read, err = stored.ReadUnfinished(dir)
	}
	c.Campaign = read
	_, c.records, _ = stored.Records(dir) // the decision says so if it needs records that are missing
	c.origin = originOf(c, local.Environment())
	c.unrecorded = local.UnrecordedFailures(dir)
	c.markFailedAttempts()
	c.readKeptRuns(local)
	for _, s := range c.Scenarios {
		c.drift[s.Name] = c.driftOf(s, local)
	}
	return c, err
}

// Schema is the version of a decision's JSON, which docs/gate.schema.json describes.
const Schema = 1

// Decision is the gate's verdict on a release.
type Decision struct {
	Schema        int             `json:"schema"`
	Status        reports.Outcome `json:"status"`                   // pass (green), fail (red), harness-error, or inconclusive (not enough evidence)
	ExitCode      int             `json:"exit_code"`                // 0 for pass, 1 for fail, 2 for harness-error, 3 for inconclusive
	Reason        string          `json:"reason"`                   // the most severe failed check; for a pass, the number of checks
	Policy        string          `json:"policy"`                   // path of the policy file; "" for the default policy
	DefaultPolicy string          `json:"default_policy,omitempty"` // the policy that the gate applied because it was given none, as YAML
	Day           string          `json:"day"`                      // date of the decision, against which exceptions expire
	Tested        []Tested        `json:"tested,omitempty"`
	Hazards       []TargetHazards `json:"hazards,omitempty"`  // for each kind of system, the hazards that were tested and those that were not
	Outdated      bool            `json:"outdated,omitempty"` // a scenario's file has changed since its campaign
	Campaigns     []Judged        `json:"campaigns"`
	Results       []Result        `json:"results"` // all checks, most severe first
}

// Judged summarizes one campaign that the gate evaluated.
type Judged struct {
	Dir    string `json:"dir"`
	Runs   int64  `json:"runs"`
	Newest string `json:"newest"` // when the newest run ended, in UTC; "" if unknown
	Pestle string `json:"pestle"` // version of Pestle that ran the campaign

	Failed       int64 `json:"failed"`       // number of failed runs
	Inconclusive int64 `json:"inconclusive"` // number of inconclusive runs

	FaultsPlanned    int64 `json:"faults_planned"`
	FaultsTookEffect int64 `json:"faults_took_effect"`
	// Warning is set if most planned faults of a scenario did not take effect, if the
	// campaigns were run by different binaries, if files have changed since, if runs were cut off or repeated, or if the campaign's records are needed and missing.
	Warning string `json:"warning,omitempty"`
}

func (g *evaluator) newJudged(c *Campaign) Judged {
	j := Judged{Dir: c.Dir, Runs: c.Runs.Done, Newest: c.Newest, Pestle: c.Environment.Pestle}
	j.Warning = strings.TrimSpace(c.FaultWarning() + " " + g.warnings[c])
	j.Failed, j.Inconclusive = c.Runs.Failed, c.Runs.Inconclusive
	if note := c.AttemptsNote(); note != "" {
		j.Warning = strings.TrimSpace(fmt.Sprintf("%s In %s, %s", j.Warning, c.Dir, note))
	}
	if c.MixesEvidence() {
		j.Warning = strings.TrimSpace(fmt.Sprintf("%s %s has inconclusive runs and lacks its %s, so its messages, faults and times do not count.", j.Warning, c.Dir, stored.ResultsName))
	}
	if c.Oldest != "" && c.records == nil && len(g.campaigns) > 1 {
		j.Warning = strings.TrimSpace(fmt.Sprintf("%s %s lacks its %s, so Pestle cannot tell whether it repeats the runs of another campaign.", j.Warning, c.Dir, stored.ResultsName))
	}
	for _, s := range c.Scenarios {
		totals := s.FaultTotals()
		j.FaultsPlanned += totals.Planned
		j.FaultsTookEffect += totals.TookEffect
	}
	return j
}

// Result is the outcome of one check: a gate rule applied to one item, such as a property
// or a campaign.
type Result struct {
	Rule    string          `json:"rule"` // name of a Rule
	Status  reports.Outcome `json:"status"`
	Subject string          `json:"subject"` // the item checked, such as "kafka no-data-loss"; stable across decisions
	Text    string          `json:"text"`    // one sentence that describes the outcome
	Next    string          `json:"next"`    // suggested command or edit; "" if no action is needed
	At      string          `json:"at"`      // position in the policy as file:line:column; "" if none applies
	File    string          `json:"file"`    // for a violation, the scenario file in which it occurred; otherwise ""

	Waived bool   `json:"waived,omitempty"`    // the check passed only because the policy allows or accepts what it found
	Bug    string `json:"known_bug,omitempty"` // ID of the known bug that the check is about

	Property  string `json:"property,omitempty"`  // for a violation, the violated property
	Diagnosis string `json:"diagnosis,omitempty"` // for a violation, what happened in one run that has it
	Report    string `json:"report,omitempty"`    // path of that run's page
	Waiver    string `json:"waiver,omitempty"`    // the line to add under the policy's key allowed, if the fix can wait
	Accept    string `json:"accept,omitempty"`    // for a gap, what the policy's target needs to release without the test

	Explanation *reports.Explanation `json:"explanation,omitempty"` // for a violation, what led to it in that run, before it was shrunk

	isShrunk bool // Diagnosis, Report and Next are about the smallest run, and Explanation about its original
}

// Remarks returns the suspects and the hints, each as a label and its text.
func (r Result) Remarks() [][2]string {
	lines := r.Explanation.Lines()
	if caveat := reports.CaveatOf(r.Next); caveat != "" {
		lines = append(lines, [2]string{"hint", caveat})
	}
	return lines
}

// details returns the lines that follow a result's text, each as a label and its content.
func (r Result) details() (lines [][2]string) {
	for _, line := range slices.Concat([][2]string{{"cause", r.Diagnosis}}, r.Remarks(), [][2]string{{"report", r.Report}, {"next", r.Next}, {"or", r.acceptance()}}) {
		if line[1] != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// acceptance returns the advice for a gap that the policy may accept, or "".
func (r Result) acceptance() string {
	if r.Accept == "" {
		return ""
	}
	return "add to the policy's target: " + r.Accept
}

// withNext returns the result's text and, on further lines, its details and its waiver.
func (r Result) withNext() string {
	text := r.Subject + ": " + r.Text
	for _, line := range r.details() {
		text += "\n" + format.UpperFirst(line[0]) + ": " + line[1]
	}
	if r.Waiver != "" {
		text += "\n" + format.UpperFirst(waiverLabel) + "\n" + r.Waiver
	}
	return text
}

const waiverLabel = "if the fix can wait, add under allowed: in the policy, with an owner and a reason"

// Decide evaluates campaigns against a policy as of the given day. The time of day is
// ignored.
func Decide(p Policy, campaigns []Campaign, day time.Time) Decision {
	campaigns = p.acceptGaps(campaigns)
	y, m, d := day.Date()
	g := &evaluator{Policy: p, campaigns: campaigns, warnings: map[*Campaign]string{}, day: time.Date(y, m, d, 0, 0, 0, 0, time.UTC)}
	decision := Decision{Schema: Schema, Policy: p.File, DefaultPolicy: p.Text, Day: g.day.Format(time.DateOnly), Campaigns: []Judged{}}
	for _, c := range campaigns {
		g.checkStopped(c)
		g.checkFinished(c)
		g.checkFresh(c)
		g.checkRecords(c)
	}
	g.classifyScenarios()
	g.closeBudgetGaps()
	g.checkSubjects()
	decision.Tested, decision.Outdated = g.listTested(), g.outdated
	decision.Hazards = g.listHazards()
	g.checkComplete()
	g.checkControls()
	for i := range campaigns {
		decision.Campaigns = append(decision.Campaigns, g.newJudged(&campaigns[i]))
	}
	g.checkTargets()
	g.checkScenarios()
	g.checkFindings()
	g.checkExceptions()
	for i := range campaigns {
		g.agreeOnRerun(&campaigns[i])
	}
	slices.SortStableFunc(g.results, func(a, b Result) int {
		return cmp.Or(cmp.Compare(rank(a.Status), rank(b.Status)), cmp.Compare(a.rankAsCause(), b.rankAsCause()))
	})
	worst := g.results[0] // never empty: each system of the policy yields a result, or its stopped campaign does
	decision.Results, decision.Status, decision.ExitCode = g.results, worst.Status, worst.Status.ExitCode()
	decision.Reason = worst.Subject + ": " + worst.Text
	if worst.Status == reports.Passed {
		decision.Reason = fmt.Sprintf("all %d checks passed%s", len(g.results), decision.reservations())
	}
	return decision
}

// rank returns an outcome's sort position, most severe first: failed, harness error,
// inconclusive, passed.
func rank(o reports.Outcome) int {
	return slices.Index([]reports.Outcome{reports.Failed, reports.HarnessError, reports.Inconclusive, reports.Passed}, o)
}

// rankAsCause orders the results of one status: lost messages, other violations, and then the rest.
func (r Result) rankAsCause() int {
	switch r.Property {
	case checker.NoDataLoss:
		return 0
	case "":
		return 2
	}
	return 1
}

// evaluator applies a policy's rules to campaigns and collects the results.
type evaluator struct {
	Policy
	campaigns   []Campaign
	day         time.Time
	counted     []part // ordinary scenarios, which must pass
	controlRuns []part // scenarios with a known bug, which must fail
	warnings    map[*Campaign]string
	results     []Result
	outdated    bool // see Decision.Outdated
}

func (g *evaluator) addResult(rule string, status reports.Outcome, at, subject, next, format string, args ...any) {
	g.results = append(g.results, Result{Rule: rule, Status: status, Subject: subject, Text: fmt.Sprintf(format, args...), Next: next, At: at})
}

// check records a pass if the condition is true. If not, it records the given status with
// the suggested next step.
func (g *evaluator) check(holds bool, rule string, otherwise reports.Outcome, at, subject, next, format string, args ...any) {
	if holds {
		otherwise, next = reports.Passed, ""
	}
	g.addResult(rule, otherwise, at, subject, next, format, args...)
}

// checkFresh fails a campaign that has no runs, or whose newest conclusive run is older than
// the policy allows.
func (g *evaluator) checkFresh(c Campaign) {
	next := c.Command
	newest, err := time.Parse(time.RFC3339, newestEvidence(c))
	age := g.ageOf(newest)
	switch {
	case c.Runs.Done == 0 && c.isStopped():
	case c.endedBeforeItsFirstResult():
		g.addResult(ruleNewRun, reports.Inconclusive, "", c.Dir, next, "no run finished")
	case c.Runs.Done == 0:
		g.addResult(ruleNewRun, reports.Failed, "", c.Dir, next, "no run finished")
	case err != nil:
		g.addResult(ruleNewRun, reports.Failed, "", c.Dir, next, "the campaign does not record when it ran: run it again in a new directory")
	default:
		g.check(age <= g.MaxAge, ruleNewRun, reports.Failed, "", c.Dir, c.afresh(),
			"the newest run is from %s (%s)", newest.Format(time.DateOnly), ago(age))
	}
}

// newestEvidence returns when the campaign's newest conclusive run ended. If that is not
// known, it returns when its newest run ended.
func newestEvidence(c Campaign) string {
	newest := ""
	for _, s := range c.Scenarios {
		if s.Conclusive == nil {
			return c.Newest
		}
		newest = max(newest, s.Conclusive.Newest)
	}
	return min(cmp.Or(newest, c.Newest), c.Newest)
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

// classifyScenarios separates the scenarios that must fail (controls) from the ordinary
// ones, and checks the latter for duplicate seeds and mixed builds.
func (g *evaluator) classifyScenarios() {
	seen := map[string]bool{}
	for i := range g.campaigns {
		c := &g.campaigns[i]
		before := len(g.counted)
		for j := range c.Scenarios {
			s := part{in: c, Scenario: &c.Scenarios[j]}
			if slices.ContainsFunc(g.Controls, func(k Control) bool { return k.matches(s) }) {
				g.controlRuns = append(g.controlRuns, g.newPart(c, s.Scenario, map[string]bool{}))
				continue
			}
			g.checkDuplicateSeeds(s)
			g.counted = append(g.counted, g.newPart(c, s.Scenario, seen))
		}
		if before < len(g.counted) && c.unfinished == "" && g.counted[0].in.unfinished == "" { // only a summary names its build
			g.checkSameBuild(c, g.counted[0].in)
		}
	}
}

// checkDuplicateSeeds fails if runs would be counted twice: the same campaign was given
// twice, or two campaigns in a world that repeats share seeds and thus have identical runs.
func (g *evaluator) checkDuplicateSeeds(s part) {
	for _, o := range g.counted {
		same := o.sameAs(s) &&
			(worlds.Repeats(s.World) || o.in.Started == s.in.Started)
		if same && s.sharesSeeds(o) {
			g.addResult(ruleSeeds, reports.Failed, "", s.Name, "leave one of the campaigns out, or run other seeds with --from",
				"%s and %s ran the same seeds, which would be counted twice", o.in.Dir, s.in.Dir)
		}
	}
}
