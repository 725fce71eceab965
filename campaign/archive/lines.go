package archive

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/rate"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/figures"
)

// State says how a distinct failure stands, given the runs so far.
type State string

// The states of a finding, as defined in the package comment.
const (
	New      State = "new"
	Returned State = "returned"
	Ongoing  State = "ongoing"
	Rare     State = "rare"
	Resolved State = "resolved"
)

// IsPresent reports whether no campaign has given evidence that the finding is gone.
func (s State) IsPresent() bool { return s != Rare && s != Resolved }

// Line is the series of all runs, across campaigns, that share a scenario, its overrides
// and a world.
type Line struct {
	Scenario  string    `json:"scenario"`
	Settings  string    `json:"settings"` // scenario overrides as "--set path=value …"; "" for none
	World     string    `json:"world"`
	Campaigns int       `json:"campaigns"`
	Runs      int64     `json:"runs"`
	Passed    int64     `json:"passed"`
	Newest    Part      `json:"newest"`
	Parts     []Part    `json:"parts"`    // one entry per campaign, oldest first
	Findings  []Finding `json:"findings"` // sorted by state: new, returned, ongoing, rare, resolved

	Repeats  int64 `json:"repeats"`         // runs that add no evidence: duplicates of other runs
	Distinct int64 `json:"distinct_passed"` // passing runs, excluding repeats
}

// Part summarizes one campaign's runs of a scenario.
type Part struct {
	Dir      string `json:"dir"` // base name of the campaign's directory
	At       int64  `json:"at"`  // time of the newest run, in Unix seconds; 0 if unknown
	Pestle   string `json:"pestle"`
	Version  string `json:"version"` // version of the system under test; "" for Pestle's own broker
	Runs     int64  `json:"runs"`
	Failed   int64  `json:"failed"`
	Recovery int64  `json:"recovery"` // longest counted outage, in ns; 0 if not measured
	Latency  int64  `json:"latency"`  // highest p99 latency under faults, in ns; 0 if not measured

	Figures *figures.Figures `json:"figures,omitempty"` // what the clients went through; missing for runs of earlier releases

	Undecided int64 `json:"undecided"` // runs that were inconclusive or had a harness error

	Subject string `json:"subject,omitempty"` // the release, label and programs that were tested
}

// Finding tracks one distinct failure across the campaigns that ran a scenario.
type Finding struct {
	Fingerprint string `json:"fingerprint"`
	Property    string `json:"property"`
	Cause       string `json:"cause"`
	Code        string `json:"code,omitempty"` // identifier of the cause
	State       State  `json:"state"`

	Met   int64 `json:"met"`   // number of runs that showed the finding
	Of    int64 `json:"of"`    // number of runs up to the end of the last campaign with the finding
	Clean int64 `json:"clean"` // conclusive runs of later campaigns in which the property held
	Still int64 `json:"still"` // probability that the finding still exists, in parts per million
	More  int64 `json:"more"`  // further clean runs needed to count as resolved; 0 if there are enough

	First string `json:"first"` // directory of the first campaign with this finding
	Last  string `json:"last"`  // directory of the latest campaign with this finding

	Note string `json:"note,omitempty"` // how the scenario or the subject differed in the campaigns without it

	LastIsGone bool `json:"-"` // another campaign has taken the directory Last since
}

// goneBelow is the probability, in parts per million, that a finding still exists, at or
// below which the finding counts as resolved.
const goneBelow = 50_000

// run is one run as stored in the database.
type run struct {
	campaign  int64
	part      Part   // metadata of the run's campaign; the totals are not set
	whole     string // equal for the shards of one campaign; may be unknownWhole
	build     string // SHA-256 of the pestle binary
	seed      int64
	inputs    string
	tested    tested
	outcome   reports.Outcome
	figures   *figures.Figures // nil for a run of an earlier release
	findings  []string         // fingerprints of the run's findings
	simulated bool
	replaced  bool // a later campaign has the same directory
	repeat    bool // the run duplicates an earlier one; see markRepeats
	notPassed map[string]checker.Status
}

// markRepeats flags the runs that duplicate an earlier run and so add no evidence. A
// simulated run is a duplicate if it has the same binary, plan and result. A real run is
// one only if it is a copy, such as a shard's run in a merged campaign.
func markRepeats(runs []run) {
	known := map[string]bool{}
	for i := range runs {
		r := &runs[i]
		key := r.inputs + " " + string(r.outcome)
		if !r.simulated {
			key += fmt.Sprint(" ", r.part.At)
		}
		r.repeat = known[key] && (r.simulated || r.part.At != 0)
		known[key] = true
	}
}

// isSample reports whether the run counts towards failure rates. It must have a verdict and
// must not duplicate another run.
func (r run) isSample() bool { return !r.repeat && r.outcome != reports.HarnessError }

// clears reports whether the run is evidence that a violation of the property is gone.
func (r run) clears(property string) bool {
	_, notPassed := r.notPassed[property]
	return r.isSample() && r.outcome != reports.Inconclusive && !notPassed
}

// trackFindings computes each campaign's totals and classifies each distinct failure. The runs must be
// of one scenario, in chronological order by campaign. The causes map is keyed by failure fingerprint.
func trackFindings(runs []run, causes map[string]checker.Cause) (parts []Part, findings []Finding) {
	markRepeats(runs)
	for i, r := range runs {
		if i == 0 || r.campaign != runs[i-1].campaign {
			parts = append(parts, Part{})
		}
		parts[len(parts)-1] = parts[len(parts)-1].add(r)
		for _, name := range r.findings {
			at := slices.IndexFunc(findings, func(f Finding) bool { return f.Fingerprint == name })
			if at < 0 {
				c := causes[name]
				at, findings = len(findings), append(findings, Finding{Fingerprint: name, Property: c.Property, Cause: c.Text, Code: c.Code, First: r.part.Dir})
			}
			findings[at].Last, findings[at].LastIsGone = r.part.Dir, r.replaced
		}
	}
	addFigures(parts, runs)
	list := rounds(runs)
	for i := range findings {
		findings[i].classify(list)
	}
	order := []State{New, Returned, Ongoing, Rare, Resolved}
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(slices.Index(order, a.State), slices.Index(order, b.State)), cmp.Compare(b.Met, a.Met), cmp.Compare(a.Fingerprint, b.Fingerprint))
	})
	return parts, findings
}

// shows reports whether a run has the finding. One from before the classes of faults occurs in every class.
func (f *Finding) shows(r run) bool {
	isIt := func(name string) bool { return name == f.Fingerprint || checker.Covers(f.Fingerprint, name) }
	return slices.ContainsFunc(r.findings, isIt)
}

// classify sets the finding's counts, state and note.
func (f *Finding) classify(list []*round) {
	before := *f
	last := f.assess(list)
	if f.State != Ongoing {
		return
	}
	if previous := before.assess(list[:last]); previous == last-1 {
		return
	}
	if before.State == Resolved {
		f.State = Returned
	}
	absent := list[last-1]
	if difference := absent.differenceFrom(list[last]); difference != "" && f.Note == "" {
		f.Note = "it was absent from " + absent.dir() + ", which tested " + difference
	}
}

// assess weighs the rounds, and returns the index of the last one with the finding. Only the rounds that
// began after that one had ended can show that it is gone. The runs of all others count towards its rate.
func (f *Finding) assess(list []*round) (last int) {
	affected := 0
	for i, r := range list {
		if slices.ContainsFunc(r.runs, f.shows) {
			last, affected = i, affected+1
		}
	}
	retested := false
	for i, round := range list {
		later := i > last && round.follows(list[last])
		if later {
			note, isVoid := round.changeSince(list[last], list[len(list)-1])
			f.Note = cmp.Or(note, f.Note)
			if isVoid {
				continue
			}
		}
		retested = retested || later && slices.ContainsFunc(round.runs, run.isSample)
		for _, r := range round.runs {
			switch {
			case later && r.clears(f.Property):
				f.Clean++
			case !later && r.isSample():
				if f.Of++; f.shows(r) {
					f.Met++
				}
			}
		}
	}
	if f.Met == 0 { // seen only in runs that are no samples
		f.Met, f.Of = 1, f.Of+1
	}
	f.Still = rate.Still(f.Met, f.Of, f.Clean)
	switch {
	case !retested && affected == 1:
		f.State = New
	case !retested:
		f.State = Ongoing
	case f.Still <= goneBelow:
		f.State = Resolved
	default:
		f.State = Rare
	}
	if f.Still > goneBelow {
		f.More = rate.Clean(f.Met, f.Of, goneBelow) - f.Clean
	}
	return last
}

// add returns p with the run added to its totals.
func (p Part) add(r run) Part {
	p.Dir, p.Pestle, p.Version = r.part.Dir, r.part.Pestle, r.part.Version
	p.At = max(p.At, r.part.At)
	p.Subject = r.tested.subject
	p.Runs++
	switch r.outcome {
	case reports.Passed:
	case reports.Failed:
		p.Failed++
	default:
		p.Undecided++
	}
	return p
}

// count adds a run to the totals of l.
func (l *Line) count(r run) {
	l.Runs++
	if r.repeat {
		l.Repeats++
	}
	if r.outcome == reports.Passed {
		l.Passed++
		if r.isSample() {
			l.Distinct++
		}
	}
}

// isOriginal is the condition for a run that was neither replayed nor shrunk from another.
const isOriginal = "plan NOT LIKE '%" + derivedSuffix + "'"

// Lines returns the archived runs as series, one for each combination of scenario,
// overrides and world. The series with the newest run comes first.
func (a *Archive) Lines() ([]Line, error) {
	rows, err := a.db.Query(`SELECT DISTINCT scenario, settings, world FROM run JOIN campaign ON campaign.id = run.campaign WHERE ` + isOriginal)
	if err != nil {
		return nil, fmt.Errorf("read the history: %w", err)
	}
	lines, err := scanAll(rows, func(l *Line) []any { return []any{&l.Scenario, &l.Settings, &l.World} })
	if err != nil {
		return nil, err
	}
	for i := range lines {
		l := &lines[i]
		runs, err := a.runs(*l, 0)
		if err != nil {
			return nil, err
		}
		causes := map[string]checker.Cause{}
		for _, r := range runs {
			for _, name := range r.findings {
				if _, known := causes[name]; !known {
					if causes[name], err = a.cause(name); err != nil {
						return nil, err
					}
				}
			}
		}
		l.Parts, l.Findings = trackFindings(runs, causes)
		l.Newest, l.Campaigns = l.Parts[len(l.Parts)-1], len(l.Parts)
		for _, r := range runs {
			l.count(r)
		}
	}
	slices.SortFunc(lines, func(a, b Line) int {
		return cmp.Or(cmp.Compare(b.Newest.At, a.Newest.At), cmp.Compare(a.Scenario, b.Scenario), cmp.Compare(a.Settings, b.Settings), cmp.Compare(a.World, b.World))
	})
	return lines, nil
}

// runs reads the runs of l in chronological order. A non-zero campaign ID restricts the
// result to that campaign.
func (a *Archive) runs(l Line, campaign int64) ([]run, error) {
	rows, err := a.db.Query(`SELECT campaign, coalesce((SELECT whole FROM origin WHERE origin.campaign = run.campaign), ''), build, seed,
			dir, pestle, version, build || plan, outcome, at, not_passed,
			coalesce((SELECT json FROM figures WHERE figures.campaign = run.campaign AND figures.scenario = run.scenario AND figures.seed = run.seed), 'null'),
			coalesce(subject, ''), coalesce(recipe, ''), coalesce(faults, ''),
			EXISTS (SELECT 1 FROM campaign AS later WHERE later.dir = campaign.dir AND later.id > campaign.id),
			(SELECT coalesce(group_concat(fingerprint), '') FROM met WHERE met.campaign = run.campaign AND met.scenario = run.scenario AND met.seed = run.seed)
		FROM run LEFT JOIN tested USING (campaign, scenario) JOIN campaign ON campaign.id = run.campaign
			JOIN (SELECT campaign AS of, max(at) AS newest FROM run GROUP BY campaign) ON of = run.campaign
		WHERE scenario = ? AND settings = ? AND world = ? AND (? = 0 OR campaign = ?) AND (campaign = ? OR `+isOriginal+`)
		ORDER BY newest, campaign, at, seed`,
		l.Scenario, l.Settings, l.World, campaign, campaign, campaign)
	if err != nil {
		return nil, fmt.Errorf("read the history: %w", err)
	}
	type row struct {
		run
		statuses, measured, met string
	}
	list, err := scanAll(rows, func(r *row) []any {
		return []any{&r.campaign, &r.whole, &r.build, &r.seed, &r.part.Dir, &r.part.Pestle, &r.part.Version, &r.inputs, &r.outcome, &r.part.At, &r.statuses, &r.measured,
			&r.tested.subject, &r.tested.recipe, &r.tested.faults, &r.replaced, &r.met}
	})
	var runs []run
	for _, r := range list {
		r.run.findings = currentFingerprints(r.met)
		r.simulated = worlds.IsSimulated(l.World)
		if err := errors.Join(json.Unmarshal([]byte(r.statuses), &r.notPassed), json.Unmarshal([]byte(r.measured), &r.figures)); err != nil {
			return nil, fmt.Errorf("read a run of %s from the campaign history: %w", r.part.Dir, err)
		}
		runs = append(runs, r.run)
	}
	return runs, err
}

// currentFingerprints splits a stored list of failure fingerprints, and translates those
// written by earlier releases to their current values.
func currentFingerprints(stored string) []string {
	var list []string
	for name := range strings.SplitSeq(stored, ",") {
		if name == "" {
			continue
		}
		if name = checker.CurrentFingerprint(name); !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}

// cause returns the cause that a fingerprint stands for.
func (a *Archive) cause(fingerprint string) (checker.Cause, error) {
	c, listed := checker.CauseByFingerprint(fingerprint)
	if listed {
		return c, nil
	}
	if err := a.db.QueryRow("SELECT property, cause FROM finding WHERE fingerprint = ?", fingerprint).Scan(&c.Property, &c.Text); err != nil {
		return c, fmt.Errorf("read the history: finding %s: %w", fingerprint, err)
	}
	return checker.IdentifyCause(c.Property, "", c.Text), nil
}

// scanAll scans and closes rows. The into callback returns the scan destinations for one
// row.
func scanAll[T any](rows *sql.Rows, into func(*T) []any) ([]T, error) {
	defer rows.Close()
	var list []T
	for rows.Next() {
		var one T
		if err := rows.Scan(into(&one)...); err != nil {
			return nil, fmt.Errorf("read the history: %w", err)
		}
		list = append(list, one)
	}
	if err := rows.Err(); err != nil {
		return nil, fmt.Errorf("read the history: %w", err)
	}
	return list, nil
}
