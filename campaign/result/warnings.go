package result

import (
	"fmt"

	"pestle/internal/format"
	"pestle/reports/page"
)

// This file keeps the warnings of passed runs, which nobody would otherwise read.

// Warnings holds the warnings of a scenario's passed runs. They name counts and inputs, which differ
// between runs, so the run with the most stands for all.
type Warnings struct {
	Runs  int64    `json:"runs"` // number of passed runs with a warning
	Seed  uint64   `json:"seed"` // the run that Texts is from
	Texts []string `json:"texts"`
}

// SetWarnings stores the first warnings of a run, and shortens long ones.
func (r *Record) SetWarnings(warnings []string) {
	const most = 10
	for _, text := range warnings[:min(len(warnings), most)] {
		r.Warnings = append(r.Warnings, page.Clip(text))
	}
}

func (w *Warnings) add(r *Record) {
	if len(r.Warnings) > 0 {
		w.Runs++
	}
	if len(r.Warnings) > len(w.Texts) {
		w.Seed = r.Seed
		w.Texts = r.Warnings
	}
}

// Lines returns a sentence for each warning.
func (w Warnings) Lines() (lines []string) {
	where := fmt.Sprintf("seed %d", w.Seed)
	if w.Runs > 1 {
		where += ", one of " + format.Counted(w.Runs, "run") + " with warnings"
	}
	for _, text := range w.Texts {
		lines = append(lines, text+" ("+where+")")
	}
	return lines
}
