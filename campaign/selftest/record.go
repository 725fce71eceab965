package selftest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/campaign/selftest/bugs"
)

// Record holds the most recently recorded selftest results.
type Record struct {
	Date    string   `json:"date"`
	Machine string   `json:"machine"`
	Command string   `json:"command"`
	Results []Result `json:"results"` // in the order of bugs.All

	Ablations []Ablation `json:"ablations,omitempty"`
}

// Paths, in the source tree, of the record and of the page generated from it.
const (
	recordFile = "campaign/selftest/record.json"
	pageFile   = "docs/results/detection.md"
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

// Keep merges results into the record, saves it and regenerates docs/results/detection.md. Results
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
	return errors.Join(write(filepath.Join(source, recordFile), r),
		os.WriteFile(filepath.Join(source, pageFile), []byte(r.page(list)), 0o644))
}

// tally counts the harmful bugs of a class.
type tally struct{ all, found, tested, byTests int }

func (t *tally) add(r Result) {
	t.all++
	if r.Found {
		t.found++
	}
	if r.UnitTests != "" {
		t.tested++
	}
	if r.UnitTests == findIt {
		t.byTests++
	}
}

func (t tally) row(name string) string {
	tests := "–"
	if t.tested > 0 {
		tests = fmt.Sprintf("%d of %d", t.byTests, t.tested)
	}
	return fmt.Sprintf("| %s | %d | %d | %d | %s |\n", name, t.all, t.found, t.all-t.found, tests)
}

// page returns the content of docs/results/detection.md.
func (r Record) page(list []bugs.Bug) string {
	var found, missed, quiet, unmeasured strings.Builder
	var classes []string
	tallies, total := map[string]*tally{}, tally{}
	for _, x := range r.Results {
		b := list[slices.IndexFunc(list, func(b bugs.Bug) bool { return b.Name == x.Bug })]
		switch {
		case b.Effect == bugs.Harmless && x.Found:
			fmt.Fprintf(&quiet, "- **`%s`: %s at seed %d of `%s`, a false alarm.** %s\n", b.Name, x.Property, x.Seed, x.Scenario, b.Does)
		case b.Effect == bugs.Harmless:
			fmt.Fprintf(&quiet, "- `%s`: %d runs without an alarm. %s\n", b.Name, x.Runs, b.Does)
		case x.Found:
			fmt.Fprintf(&found, "| `%s` | %s | `%s` | `%s` %d | %.0f s |\n", b.Name, b.Does, x.Property, x.Scenario, x.Seed, time.Duration(x.CPU).Seconds())
		default:
			why := cmp.Or(b.Missed, "Not looked into yet.")
			if x.Broken > 0 {
				why += fmt.Sprintf(" %d of %d runs broke down, which counts for nothing.", x.Broken, x.Runs)
			}
			fmt.Fprintf(&missed, "| `%s` | %s | %s | %d runs, %.0f s |\n", b.Name, b.Does, strings.TrimSpace(why), x.Runs, time.Duration(x.CPU).Seconds())
		}
		if b.Effect != bugs.Harmful {
			continue
		}
		if tallies[b.Class] == nil {
			tallies[b.Class] = &tally{}
			classes = append(classes, b.Class)
		}
		tallies[b.Class].add(x)
		total.add(x)
	}
	for _, b := range list {
		if !slices.ContainsFunc(r.Results, func(x Result) bool { return x.Bug == b.Name }) {
			if unmeasured.Len() == 0 {
				unmeasured.WriteString("\n## Not measured yet\n\n")
			}
			fmt.Fprintf(&unmeasured, "- `%s`: %s\n", b.Name, b.Does)
		}
	}
	table := ""
	for _, name := range classes {
		table += tallies[name].row(name)
	}
	return fmt.Sprintf(`# Detection power

What the harness finds of mistakes that were made in the broker on purpose, each of one to a few lines, as engineers make them. Only a violation counts. The descriptions and the patches are in [campaign/selftest/bugs](../campaign/selftest/bugs); this page is written by `+"`pestle selftest --record`"+`. Bugs that are not measured yet stand at the end and count nowhere: while there are many, the table is no detection rate.

These bugs were known while the checks were written, so the figure below overstates what campaigns find in new code. In a blind trial at commit 4a60afa, a model that had read the broker but not the harness planted 20 bugs. The scenarios everything and swarm found 4 of them within 100 s of CPU time each, and 7 within about 600 s. That sample is small and leans towards subtle bugs.

The newest figures are of %s, %s, with `+"`%s`"+`. Those of bugs that were left out then are older.

| class | bugs | found | missed | by the broker's own tests |
|---|---|---|---|---|
%s%s
## Found

| bug | what it does | found by | at seed | processor time |
|---|---|---|---|---|
%s
## Missed

| bug | what it does | why | looked for |
|---|---|---|---|
%s
%s
## Harmless changes

%s%s
## Look for yourself

<!-- not run: each command compiles Pestle again; the selftest and docker steps of the gate run them -->
`+"```sh"+`
pestle selftest --quick                          # a few bugs of all classes: three minutes
pestle selftest --only ack-before-fsync          # one bug
pestle selftest build ack-before-fsync           # a program that has it: run it like any other
./pestle-ack-before-fsync campaign everything --seeds 100 --until-finding
`+"```"+`
`, r.Date, r.Machine, r.Command, table, total.row("**all**"), &found, &missed, &unmeasured, &quiet, ablationTable(r.Ablations))
}
