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

// savedFaultSummary says what became of the planned faults of a saved run. It is nil for
// a bare history, which has no directory and no plan. If the harness was killed before
// it wrote the fault journal, the history still shows which faults took effect. The same
// holds if the journal is damaged, which the warnings then say.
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

// readFaults reads the fault journal of a run directory. Errors name the file and line.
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
