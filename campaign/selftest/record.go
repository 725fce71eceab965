package selftest

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/selftest/bugs"
)

// Record holds the most recently recorded selftest results.
type Record struct {
	Date    string   `json:"date"`
	Machine string   `json:"machine"`
	Command string   `json:"command"`
	Results []Result `json:"results"` // in the order of bugs.All

	Ablations []Ablation `json:"ablations,omitempty"`
	Blind     Blind      `json:"blind,omitzero"`
	Explored  []Result   `json:"explored,omitempty"` // results of exhaustive searches, by name
}

// Paths, in the source tree, of the record and of the pages generated from it.
const (
	recordFile = "campaign/selftest/record.json"
	ratesPage  = "docs/results/detection.md"
	bugsPage   = "docs/reference/planted-bugs.md"
)

// ReadRecord reads the record in the source tree. It returns a zero Record if the file does
// not exist.
func ReadRecord(source string) (r Record, err error) {
	err = read(filepath.Join(source, recordFile), &r)
	if errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	return r, err
}

// Keep merges results into the record, saves it and regenerates its pages. Results
// for other bugs are preserved.
func (r Record) Keep(source string, results []Result) error {
	list, err := bugs.All()
	if err != nil {
		return err
	}
	all := slices.Concat(results, r.Results)
	r.Results = nil
	for _, b := range list {
		if i := slices.IndexFunc(all, func(x Result) bool { return x.Bug == b.Name }); i >= 0 {
			r.Results = append(r.Results, all[i])
		}
	}
	err = write(filepath.Join(source, recordFile), r)
	for path, text := range r.pages(list) {
		err = errors.Join(err, os.WriteFile(filepath.Join(source, path), []byte(text), 0o644))
	}
	return err
}
