package fleet

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/rundir"
	"pestle/reports"
)

// Merge is ReadParts followed by CopyTo.
func Merge(dirs []string, out string) error {
	p, err := ReadParts(dirs)
	if err != nil {
		return err
	}
	return p.CopyTo(out)
}

// CopyTo copies the records and run directories of all the campaigns into the directory
// out, as if one machine had run them. Call Run with Options.Parts afterwards to summarize
// them. The directory must be new, empty, or an earlier merge of the same campaigns.
func (p *Parts) CopyTo(out string) (err error) {
	for _, part := range p.List {
		if sameDir(part.Dir, out) {
			return fmt.Errorf("%s is one of the campaigns to merge: choose a different directory with --out", out)
		}
	}
	id := p.id
	id.WorkDir = movedWorkDir(id.WorkDir, p.List[0].Dir, out)
	l, had, err := openResults(out, id)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.close()) }()
	missing, ok := p.recordsBeyond(had)
	if !ok {
		return fmt.Errorf("%s already contains other runs: %w", out, stored.ErrInUse)
	}
	if err := removeSummary(out); err != nil {
		return err
	}
	for _, r := range missing { // an earlier merge may have copied an earlier attempt
		if err := os.RemoveAll(filepath.Join(out, "runs", filepath.Base(runDir(r.Scenario, r.Seed)))); err != nil {
			return fmt.Errorf("replace a run in %s: %w", out, err)
		}
	}
	for _, part := range p.List {
		if err := p.copyRuns(part.Dir, out); err != nil {
			return err
		}
	}
	for _, r := range missing {
		if err := l.add(r); err != nil {
			return err
		}
	}
	return nil
}

func sameDir(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}

// recordsBeyond returns the records that still have to be copied, sorted by seed, given
// those that the output directory already has. It returns false if the directory has a
// record that is in none of the campaigns being merged.
func (p *Parts) recordsBeyond(had []result.Record) ([]result.Record, bool) {
	type execution struct {
		stored.Run
		at, worked int64
		outcome    reports.Outcome
	}
	key := func(r result.Record) execution {
		return execution{stored.Run{Scenario: r.Scenario, Seed: r.Seed}, r.At, r.Worked, r.Outcome}
	}
	inParts := map[execution]bool{} // whether each existing record is in one of the campaigns being merged
	for _, r := range had {
		inParts[key(r)] = false
	}
	var beyond []result.Record
	for _, r := range p.records {
		if _, there := inParts[key(r)]; there {
			inParts[key(r)] = true
		} else {
			beyond = append(beyond, r)
		}
	}
	slices.SortStableFunc(beyond, func(a, b result.Record) int {
		return cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Scenario, b.Scenario))
	})
	return beyond, !slices.ContainsFunc(had, func(r result.Record) bool { return !inParts[key(r)] })
}

// copyRuns copies the run directories that a campaign kept. It skips minimized runs,
// because the merged campaign chooses its own runs to minimize.
func (p *Parts) copyRuns(from, to string) error {
	entries, err := os.ReadDir(filepath.Join(from, "runs"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		source, target := filepath.Join(from, "runs", e.Name()), filepath.Join(to, "runs", e.Name())
		if err == nil && e.IsDir() && !exists(target) && !p.leftOut[source] && !strings.HasSuffix(e.Name(), shrunkSuffix) {
			err = copyDir(source, target)
		}
	}
	if err != nil {
		return fmt.Errorf("copy the runs of %s: %w", from, err)
	}
	return nil
}

// copyDir copies a directory under a temporary name first, so that a merge that is
// killed does not leave half a run under the final one.
func copyDir(from, to string) error {
	partial := to + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return err
	}
	if err := rundir.CopyRun(from, partial); err != nil {
		return err
	}
	return os.Rename(partial, to)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
