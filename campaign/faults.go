package campaign

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/textfile"
	"pestle/reports"
	"pestle/scenarios"
)

// savedFaultSummary summarizes which planned faults of a saved run took effect. It returns
// nil for a standalone history, which has no plan. If faults.ndjson is missing (the harness
// was killed) or damaged, the counts come from the history. Damage also produces a warning.
func savedFaultSummary(dir string, plan scenarios.Plan, tally *reports.Tally, check *checker.Checker) (summary *reports.FaultSummary, warnings []string) {
	if dir == "" {
		return nil, nil
	}
	journal, err := readFaults(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		warnings = append(warnings, fmt.Sprintf("%v; the file is damaged, so the faults were counted from the history", err))
	}
	if err != nil {
		for _, f := range plan.Faults {
			e := faults.Entry{Ref: f.Ref, Effective: faults.Never, Reason: faults.ReasonUnknown}
			if tally.TookEffect(f.Ref) {
				e.Effective = 0
			}
			journal = append(journal, e)
		}
	}
	return reports.NewFaultSummary(plan.Faults, journal, check.ContradictedFaults()), warnings
}

// readFaults reads faults.ndjson, the outcome of each planned fault, from a run directory.
// Errors name the file and line.
func readFaults(dir string) (entries []faults.Entry, err error) {
	path := filepath.Join(dir, FaultsName)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the fault journal: %w", err)
	}
	if text, err = textfile.Decode(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		e, err := faults.ParseEntry(line)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, number, err)
		}
		entries = append(entries, e)
	}
	return entries, nil
}
