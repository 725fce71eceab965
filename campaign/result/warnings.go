package result

import (
	"fmt"

	"pestle/internal/format"
	"pestle/reports/page"
)

// This file keeps the warnings of passed runs, which nobody would otherwise read.

// Warnings holds the warnings of a scenario's passed runs. They name counts and inputs, which differ
// between runs, so the run with the most stands for all that differ only in numbers.
type Warnings struct {
	Runs  int64    `json:"runs"` // number of passed runs with a warning
	Seed  uint64   `json:"seed"` // the run that Texts is from
	Texts []string `json:"texts"`

	Others []Warning `json:"others,omitempty"` // the first warnings of other runs that are unlike those
}

// Warning is a warning of one run.
type Warning struct {
	Seed uint64 `json:"seed"`
	Text string `json:"text"`
}

// mostWarnings limits the warnings of one run, and those of all other runs.
const mostWarnings = 10

// SetWarnings stores the first warnings of a run, and shortens long ones.
func (r *Record) SetWarnings(warnings []string) {
	for _, text := range warnings[:min(len(warnings), mostWarnings)] {
		r.Warnings = append(r.Warnings, page.Clip(text))
	}
}

func (w *Warnings) add(r *Record) {
	if len(r.Warnings) > 0 {
		w.Runs++
	}
	seed, texts := r.Seed, r.Warnings
	if len(texts) > len(w.Texts) {
		w.Seed, seed = seed, w.Seed
		w.Texts, texts = texts, w.Texts
	}
	others := w.Others
	for _, text := range texts {
		others = append(others, Warning{Seed: seed, Text: text})
	}
	w.setOthers(others)
}

// setOthers keeps the warnings that say something new.
func (w *Warnings) setOthers(candidates []Warning) {
	said := map[string]bool{}
	for _, text := range w.Texts {
		said[withoutNumbers(text)] = true
	}
	w.Others = nil
	for _, c := range candidates {
		if words := withoutNumbers(c.Text); !said[words] && len(w.Others) < mostWarnings {
			said[words] = true
			w.Others = append(w.Others, c)
		}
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
	for _, other := range w.Others {
		lines = append(lines, fmt.Sprintf("%s (seed %d)", other.Text, other.Seed))
	}
	return lines
}
