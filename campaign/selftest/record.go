package selftest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/selftest/bugs"
)

// Record holds the most recently recorded selftest results.
type Record struct {
	Date    string   `json:"date"`
	Machine string   `json:"machine"`
	Command string   `json:"command"`
	Results []Result `json:"results"` // in the order of bugs.All

	Ablations []Ablation `json:"ablations,omitempty"`
	Explored  []Result   `json:"explored,omitempty"` // results of exhaustive searches, by name
}

// Paths, in the source tree, of the record and of the page generated from it.
const (
	recordFile = "campaign/selftest/record.json"
	ratesPage  = "campaign/selftest/README.md"
)

// The lines that enclose the generated part of ratesPage.
const (
	ratesBegin = "<!-- planted-bugs: begin -->\n"
	ratesEnd   = "<!-- planted-bugs: end -->\n"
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

// Keep merges results into the record, saves it and regenerates its page. Results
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
	text, pageErr := r.wholePage(source, list)
	if pageErr == nil {
		pageErr = os.WriteFile(filepath.Join(source, ratesPage), []byte(text), 0o644)
	}
	return errors.Join(err, pageErr)
}

// wholePage returns what ratesPage must contain. Only a part of it is generated, so the rest is
// read from the source tree.
func (r Record) wholePage(source string, list []bugs.Bug) (string, error) {
	old, err := os.ReadFile(filepath.Join(source, ratesPage))
	if err != nil {
		return "", err
	}
	before, rest, _ := strings.Cut(string(old), ratesBegin)
	_, after, found := strings.Cut(rest, ratesEnd)
	if !found {
		return "", fmt.Errorf("%s has no markers for the results; add the lines %q and %q", ratesPage, strings.TrimSpace(ratesBegin), strings.TrimSpace(ratesEnd))
	}
	return before + ratesBegin + r.generatedText(list) + ratesEnd + after, nil
}
