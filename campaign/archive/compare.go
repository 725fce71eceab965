package archive

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/stored"
	"pestle/internal/rate"
	"pestle/reports"
)

// Change is how one campaign's runs of a scenario differ from another's.
type Change struct {
	Scenario string      `json:"scenario"`
	World    string      `json:"world"`
	A        Part        `json:"a"`
	B        Part        `json:"b"`
	Findings []Different `json:"findings"` // distinct failures seen in either campaign

	Differences []Setting `json:"differences"` // the releases, settings and programs in which the campaigns differ
}

// Different compares how often one failure occurred in two campaigns, A and B.
type Different struct {
	Fingerprint string    `json:"fingerprint"`
	Property    string    `json:"property"`
	Cause       string    `json:"cause"`
	Code        string    `json:"code,omitempty"` // identifier of the cause
	A           rate.Rate `json:"a"`
	B           rate.Rate `json:"b"`
	Word        string    `json:"word"` // B relative to A: "more", "less", or "same" if not statistically significant

	Seeds int64 `json:"seeds,omitempty"` // if the word is "same", the conclusive runs that each campaign needs to tell these rates apart; missing if 10,000 would not
}

// campaignIn returns the ID of the campaign in dir. If the directory is gone, it returns
// the campaign most recently imported under that name.
func (a *Archive) campaignIn(dir string) (id int64, err error) {
	stamp := ""
	for _, name := range []string{reports.VerdictName, stored.ResultsName} {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			stamp = stampOf(info)
		}
	}
	err = a.db.QueryRow("SELECT id FROM campaign WHERE dir = ? ORDER BY stamp = ? DESC, id DESC LIMIT 1", filepath.Base(dir), stamp).Scan(&id)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, fmt.Errorf("the history of %s has no campaign %s", a.folder, filepath.Base(dir))
	}
	if err != nil {
		return 0, fmt.Errorf("read the history: %w", err)
	}
	return id, nil
}

// Compare compares two campaigns, given as directories, on the scenarios that both ran. The
// campaigns may have used different --set overrides.
func (a *Archive) Compare(first, second string) ([]Change, error) {
	var sides [2][]Line
	var ids [2]int64
	for i, dir := range []string{first, second} {
		var err error
		if ids[i], err = a.campaignIn(dir); err != nil {
			return nil, err
		}
		rows, err := a.db.Query(`SELECT DISTINCT scenario, settings, world FROM run JOIN campaign ON campaign.id = run.campaign WHERE campaign = ?`, ids[i])
		if err != nil {
			return nil, fmt.Errorf("read the history: %w", err)
		}
		sides[i], err = scanAll(rows, func(l *Line) []any { return []any{&l.Scenario, &l.Settings, &l.World} })
		if err != nil {
			return nil, err
		}
	}
	var changes []Change
	for _, l := range sides[0] {
		i := slices.IndexFunc(sides[1], func(o Line) bool { return o.Scenario == l.Scenario && o.World == l.World })
		if i < 0 {
			continue
		}
		one, err := a.runs(l, ids[0])
		if err != nil {
			return nil, err
		}
		other, err := a.runs(sides[1][i], ids[1])
		if err != nil {
			return nil, err
		}
		c := difference(one, other)
		c.Scenario, c.World = l.Scenario, l.World
		if c.Differences, err = a.differences(ids, [2]Line{l, sides[1][i]}, [2]Part{c.A, c.B}); err != nil {
			return nil, err
		}
		for j := range c.Findings {
			f := &c.Findings[j]
			cause, err := a.cause(f.Fingerprint)
			if err != nil {
				return nil, err
			}
			f.Property, f.Code, f.Cause = cause.Property, cause.Code, cause.Text
		}
		changes = append(changes, c)
	}
	if changes == nil {
		return nil, fmt.Errorf("%s and %s have no scenario in common", first, second)
	}
	return changes, nil
}

// difference compares the runs of two campaigns.
func difference(one, other []run) Change {
	c := Change{Findings: []Different{}}
	count := func(runs []run, p *Part) (judged int64, met map[string]int64, order []string) {
		met = map[string]int64{}
		for _, r := range runs {
			*p = p.add(r)
			if r.outcome == reports.HarnessError || r.outcome == reports.Inconclusive {
				continue
			}
			judged++
			for _, name := range r.findings {
				if met[name]++; met[name] == 1 {
					order = append(order, name)
				}
			}
		}
		p.setFigures(runs)
		return judged, met, order
	}
	n, a, names := count(one, &c.A)
	m, b, more := count(other, &c.B)
	for _, name := range more {
		if a[name] == 0 {
			names = append(names, name)
		}
	}
	for _, name := range names {
		d := Different{Fingerprint: name, A: rate.Of(a[name], n), B: rate.Of(b[name], m)}
		if d.Word = compareRates(d.A, d.B); d.Word == "same" {
			d.Seeds = seedsToDecide(d.A, d.B)
		}
		c.Findings = append(c.Findings, d)
	}
	return c
}

// compareRates returns Different.Word.
func compareRates(a, b rate.Rate) string {
	switch {
	case b.Low > a.High:
		return "more"
	case b.High < a.Low:
		return "less"
	}
	return "same"
}

// mostSeeds is the largest campaign that a comparison suggests.
const mostSeeds = 10_000

// seedsToDecide returns the number of runs on each side with which two rates would differ significantly, if
// they stayed as they are. It returns 0 if mostSeeds would not do, or if a side has no run.
func seedsToDecide(a, b rate.Rate) int64 {
	if a.N == 0 || b.N == 0 {
		return 0
	}
	at := func(r rate.Rate, n int64) rate.Rate { return rate.Of((r.K*n+r.N/2)/r.N, n) }
	for n := min(a.N, b.N) + 1; n <= mostSeeds; n++ {
		if compareRates(at(a, n), at(b, n)) != "same" {
			return n
		}
	}
	return 0
}
