// Package selftest measures how well the harness detects bugs. For each planted bug it
// builds a binary and runs campaigns against it. Only a property violation counts as
// detection; harness errors and inconclusive runs do not.
//
//	results, err := selftest.Run(ctx, selftest.Options{Source: ".", Dir: "selftest-out", CPU: 10 * time.Minute, …})
//	worse := selftest.Worse(results, kept)
//
// Package bugs lists the planted bugs. The latest results are stored in record.json and
// published in campaign/selftest/README.md.
package selftest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pestle/campaign/selftest/bugs"
	"pestle/internal/format"
)

// Options configure a selftest.
type Options struct {
	Source    string        // the module's source tree
	Dir       string        // results directory; a rerun resumes from its contents
	Bugs      []bugs.Bug    // bugs to plant, in order
	Scenarios []string      // names of the scenarios to run
	Settings  []string      // scenario overrides, as path=value
	CPU       time.Duration // CPU time budget per bug
	Parallel  int           // number of concurrent runs
	UnitTests bool          // also run the broker's unit tests against each bug
	Known     []Result      // earlier results; if not nil, try only a few seeds, starting where each bug was found
	Line      func(string)  // called with a summary line after each bug
	Bound     int           // if positive, search exhaustively up to this many deviations instead of running campaigns
}

// Result is the outcome of the search for one bug.
type Result struct {
	Bug      string `json:"bug"`
	Found    bool   `json:"found"`
	Scenario string `json:"scenario,omitempty"` // scenario of the first run that detected the bug
	Seed     uint64 `json:"seed,omitempty"`     // seed of the first run that detected the bug
	Property string `json:"property,omitempty"` // the violated property
	Cause    string `json:"cause,omitempty"`

	Runs   int64  `json:"runs"`
	CPU    int64  `json:"cpu"`              // CPU time in ns, excluding the build
	Broken int64  `json:"broken,omitempty"` // number of runs that ended in a harness error
	Error  string `json:"error,omitempty"`  // text of the first harness error

	UnitTests string `json:"unit_tests,omitempty"` // "find it" if unit tests catch the bug, "pass" if not, "" if not run

	// These are set for an exhaustive search, whose Runs are schedules.
	Schedule string `json:"schedule,omitempty"` // the first schedule that detected the bug
	Bound    int    `json:"bound,omitempty"`    // its number of deviations, or else the bound of the search
}

// Run searches for each bug, skipping those that already have a result in o.Dir.
func Run(ctx context.Context, o Options) ([]Result, error) {
	search := o.search
	if o.Bound > 0 {
		o.Dir = filepath.Join(o.Dir, fmt.Sprintf("explore-%d", o.Bound))
		search = o.explore
	}
	if err := os.MkdirAll(o.Dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the results directory: %w", err)
	}
	var results []Result
	for i, bug := range o.Bugs {
		path := filepath.Join(o.Dir, bug.Name+".json")
		var r Result
		err := read(path, &r)
		if errors.Is(err, os.ErrNotExist) {
			if r, err = search(ctx, bug); err == nil {
				err = write(path, r)
			}
		}
		if err != nil {
			return results, err
		}
		results = append(results, r)
		o.Line(fmt.Sprintf("%d/%d %s: %s", i+1, len(o.Bugs), bug.Name, r.summary()))
	}
	return results, nil
}

func read(path string, v any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, v)
}

// write atomically writes v to path as JSON.
func write(path string, v any) error {
	text, err := json.MarshalIndent(v, "", "\t")
	if err == nil {
		err = os.WriteFile(path+".new", append(text, '\n'), 0o644)
	}
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	return err
}

func (r Result) summary() string {
	text := "missed"
	if r.Schedule != "" {
		text = fmt.Sprintf("found by %s (%s), schedule %s", r.Property, r.Cause, r.Schedule)
	} else if r.Found {
		text = fmt.Sprintf("found by %s, %s seed %d", r.Property, r.Scenario, r.Seed)
	}
	text += fmt.Sprintf(", %s, %s", format.Counted(r.Runs, "run"), r.cpuTime())
	if r.Broken > 0 {
		text += fmt.Sprintf("; %s: %.200s", format.Counted(r.Broken, "harness error"), r.Error)
	}
	if r.UnitTests != "" {
		text += "; unit tests " + r.UnitTests
	}
	return text
}

// Worse compares new results with the recorded ones and lists the regressions: bugs that
// were found before and are now missed, and harmless changes that cause a false positive.
func Worse(results, kept []Result) (list []string, err error) {
	for _, r := range results {
		bug, err := bugs.Find(r.Bug)
		if err != nil {
			return nil, err
		}
		was := slices.ContainsFunc(kept, func(k Result) bool { return k.Bug == r.Bug && k.Found })
		switch {
		case bug.Effect == bugs.Harmless && r.Found:
			where := cmp.Or(r.Schedule, fmt.Sprintf("seed %d of %s", r.Seed, r.Scenario))
			list = append(list, fmt.Sprintf("false positive: the change %s is harmless, but %s fails at %s: %s", r.Bug, r.Property, where, r.Cause))
		case bug.Effect != bugs.Harmless && was && !r.Found:
			list = append(list, r.Bug+" is no longer found")
		}
	}
	return list, nil
}

// cpuTime formats the CPU time of the search in whole seconds.
func (r Result) cpuTime() string {
	if time.Duration(r.CPU) < time.Second {
		return "< 1 s"
	}
	return fmt.Sprintf("%.0f s", time.Duration(r.CPU).Seconds())
}
