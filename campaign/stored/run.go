package stored

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"pestle/faults"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/internal/textfile"
	"pestle/reports"
	"pestle/scenarios"
)

// IsRunDir reports whether path is the directory of a run, complete or not.
func IsRunDir(path string) bool {
	return slices.ContainsFunc([]string{rundir.PlanName, rundir.VerdictName, rundir.HistoryDir}, func(name string) bool {
		_, err := os.Stat(filepath.Join(path, name))
		return err == nil
	})
}

// ReadPlan reads plan.json of a run directory.
func ReadPlan(dir string) (scenarios.Plan, error) {
	plan, err := scenarios.ReadPlan(rundir.Plan(dir))
	if err == nil {
		return plan, nil
	}
	if converted, ok := planWithAddress(dir); ok {
		return converted, nil
	}
	return plan, err
}

// CheckPlanHash returns an error if plan.json is no longer the plan that the verdict is about.
func CheckPlanHash(dir string, plan scenarios.Plan, v reports.VerdictFile) error {
	if plan.Hash() == v.PlanHash {
		return nil
	}
	if _, isConverted := planWithAddress(dir); isConverted {
		return nil
	}
	return fmt.Errorf("%s has the plan hash %.16s, but the run used the plan %.16s; restore the original file", rundir.PlanName, plan.Hash(), v.PlanHash)
}

// ReadVerdict reads verdict.json of a run directory.
func ReadVerdict(dir string) (reports.VerdictFile, error) {
	v, err := decodeVerdict(dir)
	if err != nil {
		return v, err
	}
	recoverLineage(dir, &v)
	nameSkippedFaults(&v)
	return v, nil
}

func decodeVerdict(dir string) (reports.VerdictFile, error) {
	path := filepath.Join(dir, rundir.VerdictName)
	verdict, err := document.Read[verdictWithExposure](path, reports.VerdictSchema)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return reports.VerdictFile{}, fmt.Errorf("read the verdict: %w; is %s the directory of a finished run?", err, dir)
	case err != nil:
		return reports.VerdictFile{}, fmt.Errorf("read the verdict %s: %w; to check the run again, use: pestle check %s", path, err, format.QuotedPath(dir))
	}
	return verdict.converted(), nil
}

// ReadFaults reads faults.ndjson, the outcome of each planned fault, from a run directory.
// Errors name the file and line.
func ReadFaults(dir string) (entries []faults.Entry, err error) {
	path := filepath.Join(dir, rundir.FaultsName)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the fault journal: %w", err)
	}
	text = textfile.Decode(text)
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
		entries = append(entries, withReason(e))
	}
	return entries, nil
}
