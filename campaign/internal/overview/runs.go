package overview

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/figures"
)

// maxCommands limits the runs without a directory that the page lists for one scenario. A simulated
// campaign can have millions.
const maxCommands = 200

// runTable lists the runs of one scenario.
type runTable struct {
	Scenario string
	Rows     []runRow
	More     int // number of the runs that have neither a directory nor a row
}

type runRow struct {
	Seed         uint64
	Outcome      reports.Outcome
	Dir, Command string // one of them is set

	Lost, Outage, P99 string
}

// runTables returns no tables if the campaign's records cannot be read.
func runTables(dir string, c result.Campaign) (tables []runTable) {
	_, records, _ := stored.Records(dir)
	slices.SortStableFunc(records, func(a, b result.Record) int { return cmp.Compare(a.Seed, b.Seed) })
	for _, s := range c.Scenarios {
		table, commands := runTable{Scenario: s.Name}, 0
		for _, r := range records {
			if r.Scenario != s.Name || r.Seed < c.From || r.Seed-c.From >= c.Seeds {
				continue
			}
			row := runRow{Seed: r.Seed, Outcome: r.Outcome}
			r.Dir = cmp.Or(r.Dir, savedDir(c, r))
			switch {
			case hasPage(dir, r):
				row.Dir = r.Dir
			case commands == maxCommands:
				table.More++
				continue
			default:
				row.Command = r.Command(func(seed uint64) string { return result.RunCommand(s.File, s.World, seed, c.Settings) })
				commands++
			}
			if f := r.Figures; f != nil && s.ShownFigures() != nil {
				row.setFigures(f)
			}
			table.Rows = append(table.Rows, row)
		}
		if table.Rows != nil {
			tables = append(tables, table)
		}
	}
	return tables
}

// savedDir returns the directory of a simulated run that was saved as the example of a finding, or "".
func savedDir(c result.Campaign, r result.Record) string {
	for _, f := range c.Findings {
		for _, e := range []result.Example{f.First, f.Shortest} {
			if e.Scenario == r.Scenario && e.Seed == r.Seed && e.Dir != "" {
				return e.Dir
			}
		}
	}
	return ""
}

func hasPage(dir string, r result.Record) bool {
	if r.Dir == "" {
		return false
	}
	_, err := os.Stat(filepath.Join(dir, r.Dir, reports.ReportName))
	return err == nil
}

func (row *runRow) setFigures(f *figures.Figures) {
	row.Lost, row.P99 = f.DescribeLost(), f.Latency.Describe(f.Latency.P99)
	if f.Outage != nil {
		row.Outage = format.Span(f.Outage.Wait)
	}
}
