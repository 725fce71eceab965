package archive

import (
	"database/sql"
	"encoding/json"
	"slices"

	"pestle/internal/format"
	"pestle/reports/figures"
)

// This file stores and sums the figures of the runs. The runs of earlier releases have none, and their
// recovery and latency are never read, because they have another meaning.

// insertJSON runs a statement whose arguments are a key and an encoded value.
func insertJSON(tx *sql.Tx, statement string, value any, key ...any) error {
	encoded, err := json.Marshal(value)
	if err == nil {
		_, err = tx.Exec(statement, append(key, string(encoded))...)
	}
	return err
}

func (t importedDir) writeFigures(tx *sql.Tx, campaign int64) error {
	for _, r := range t.records {
		if err := insertJSON(tx, "INSERT OR REPLACE INTO figures VALUES (?, ?, ?, ?)", r.Figures, campaign, r.Scenario, int64(r.Seed)); err != nil {
			return err
		}
	}
	return nil
}

// addFigures gives each part the figures of its runs. The parts take the runs in turn.
func addFigures(parts []Part, runs []run) {
	for i := range parts {
		parts[i].setFigures(runs[:parts[i].Runs])
		runs = runs[parts[i].Runs:]
	}
}

func (p *Part) setFigures(runs []run) {
	var measured []figures.Figures
	for _, r := range runs {
		if r.figures != nil {
			measured = append(measured, *r.figures)
		}
	}
	p.Figures = figures.Sum(measured)
	if p.Figures == nil {
		return
	}
	p.Latency = p.Figures.UnderFaults.P99
	if o := p.Figures.Recovery; o != nil {
		p.Recovery = o.Counted
	}
}

// figureRows returns the same rows for all figures, which may be nil.
func figureRows(f *figures.Figures) []figures.Item {
	if f == nil {
		rows := figureRows(&figures.Figures{})
		for i := range rows {
			rows[i].Value = "not measured"
		}
		return rows
	}
	counted := "none"
	if f.Recovery != nil {
		counted = format.Span(f.Recovery.Counted)
	}
	return slices.Concat([]figures.Item{{Name: "acked", Value: format.Number(f.Acked)}}, f.Items(), []figures.Item{
		{Name: "slowest ack", Value: figures.Span(f.Latency.Slowest)},
		{Name: "recovery, for a policy", Value: counted},
		{Name: "latency, for a policy", Value: figures.Span(f.UnderFaults.P99)},
	})
}
