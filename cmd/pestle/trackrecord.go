package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pestle/checker"
	"pestle/cmd/internal/cases"
	"pestle/scenarios"
)

// knownBugs is the directory of the scenarios that each reproduce one known bug.
const knownBugs = "known-bugs/"

// sourceTreeTable is the page of Pestle's source tree that holds the results table.
const sourceTreeTable = "docs/results/track-record.md"

const tableHead = `| bug | system | violated property | seeds | reproduced | baseline | passed with the baseline | found by a general scenario |
|---|---|---|---|---|---|---|---|
`

func trackRecordCommand() *cobra.Command {
	var seeds, file string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "track-record [BUG…]",
		Short: "Reproduce known bugs in other systems and record the results",
		Long: `Run the scenario of each known bug with a range of seeds, first as it is and then with
its baseline, which avoids the bug. A run reproduces the bug if it violates the scenario's
first property. The counts are written to a Markdown table; the rows of other bugs are
left unchanged. Without arguments, all known bugs are run.

If a bug's file also names a general scenario (one not written for that bug), that
scenario is run against the same target until a seed fails without the baseline and passes
with it.

In Pestle's source tree, the table is in ` + sourceTreeTable + `. Elsewhere, name a
file with --file.`,
		Example: `  # These need Linux, and download the brokers:
  pestle track-record                       # all bugs, five seeds each; takes about an hour
  pestle track-record nats-6888 --seeds 1..20 --file record.md`,
		RunE: func(cmd *cobra.Command, names []string) error {
			first, last, err := seedRange(seeds)
			if err != nil {
				return err
			}
			if len(names) == 0 {
				for _, name := range scenarios.Names() {
					if bug, ok := strings.CutPrefix(name, knownBugs); ok {
						names = append(names, bug)
					}
				}
			}
			table := cases.Table{File: file, Name: "known-bugs"}
			if err := prepareTable(table, cmd.Flags().Changed("file")); err != nil {
				return err
			}
			if err := checkBugs(names); err != nil {
				return err
			}
			var results []bugResult
			err = cases.RunAll(cmd.Context(), names, 1, func(name string) error {
				result, err := reproduceBug(cmd.Context(), name, first, last)
				if err != nil {
					return err
				}
				results = append(results, result)
				return writeRow(table, result.row())
			})
			if err != nil {
				return harness(err)
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]any{"bugs": results})
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&seeds, "seeds", "1..5", "`range` of seeds to run for each bug")
	cmd.Flags().StringVar(&file, "file", sourceTreeTable, "Markdown file with the results table; a file that you name is created if it is missing")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the results as the last line on standard output, as one JSON object")
	return cmd
}

// checkBugs verifies, before any run starts, that the named bugs exist and that the
// releases they need are installed. Otherwise a missing release would be recorded as a bug
// that did not reproduce.
func checkBugs(names []string) error {
	var missing []error
	for _, name := range names {
		bug, err := scenarios.Load(knownBugs+name, nil)
		if err != nil {
			return err
		}
		baseline, err := scenarios.Load(knownBugs+name, []string{bug.Baseline})
		if err != nil {
			return err
		}
		for _, t := range slices.CompactFunc([]scenarios.Target{bug.Target, baseline.Target}, func(a, b scenarios.Target) bool { return a.Version == b.Version }) {
			if err := checkInstalled(t); err != nil {
				missing = append(missing, fmt.Errorf("%s: %w", name, err))
			}
		}
	}
	if len(missing) > 0 {
		return harness(errors.Join(missing...))
	}
	return nil
}

// bugResult says how reliably a known bug was reproduced.
type bugResult struct {
	Bug           string `json:"bug"`
	About         string `json:"about"`
	System        string `json:"system"`
	Version       string `json:"version"`
	Property      string `json:"property"` // the property that the bug violates
	FirstSeed     uint64 `json:"first_seed"`
	LastSeed      uint64 `json:"last_seed"`
	Reproduced    int    `json:"reproduced"`        // number of seeds that violated Property
	Fix           string `json:"fix"`               // the setting that fixes the bug, as path=value
	PassedWithFix int    `json:"passed_with_fix"`   // number of seeds that passed with Fix
	General       string `json:"general,omitempty"` // Markdown that says how a scenario not written for this bug found it
}

// row returns the result as a row of the Markdown table.
func (r bugResult) row() string {
	seeds := r.LastSeed - r.FirstSeed + 1
	return fmt.Sprintf("| [%s](../../scenarios/%s%s.yaml): %s | %s %s | `%s` | %d to %d | %d of %d | `%s` | %d of %d | %s |\n",
		r.Bug, knownBugs, r.Bug, strings.TrimSuffix(r.About, "."), r.System, r.Version, r.Property, r.FirstSeed, r.LastSeed,
		r.Reproduced, seeds, r.Fix, r.PassedWithFix, seeds, r.General)
}

// reproduceBug runs a known bug's scenario with and without the setting that fixes the bug,
// then tries to find the bug with a general scenario.
func reproduceBug(ctx context.Context, name string, first, last uint64) (bugResult, error) {
	bug, err := scenarios.Load(knownBugs+name, nil)
	if err != nil {
		return bugResult{}, err
	}
	out := bugResult{Bug: name, About: bug.About, System: bug.Target.Kind, FirstSeed: first, LastSeed: last, Fix: bug.Baseline}
	count := func(set []string, counts func(cases.Verdict) bool) (times int, err error) {
		for seed := first; seed <= last; seed++ {
			plan, result, err := runSeed(ctx, knownBugs+name, set, seed)
			if err != nil {
				return 0, err
			}
			if out.Property == "" {
				out.Property, out.Version = plan.Properties[0], result.Environment.Target
			}
			if counts(result) {
				times++
			}
		}
		return times, nil
	}
	out.Reproduced, err = count(nil, func(r cases.Verdict) bool {
		return slices.Contains(propertiesWithStatus(r, checker.Fail), out.Property)
	})
	if err != nil {
		return out, err
	}
	out.PassedWithFix, err = count([]string{bug.Baseline}, func(r cases.Verdict) bool { return r.Status == checker.Pass })
	if err != nil {
		return out, err
	}
	out.General, err = findWithGeneralScenario(ctx, bug, first, last)
	return out, err
}

// findWithGeneralScenario tries to find a known bug with a scenario that was not written
// for it. It returns a table cell with the first seed that finds the bug and the violated
// properties. To rule out a different bug, it reruns the seed with the bug fixed: that run
// must not fail, and must pass one of those properties.
func findWithGeneralScenario(ctx context.Context, bug scenarios.Scenario, first, last uint64) (string, error) {
	if bug.General == "" {
		return "", nil
	}
	for seed := first; seed <= last; seed++ {
		_, result, err := runSeed(ctx, bug.General, settingsOf(bug.Target), seed)
		if err != nil {
			return "", err
		}
		violated := propertiesWithStatus(result, checker.Fail)
		if len(violated) == 0 {
			continue
		}
		if _, result, err = runSeed(ctx, bug.General, append(settingsOf(bug.Target), bug.Baseline), seed); err != nil {
			return "", err
		}
		held := propertiesWithStatus(result, checker.Pass)
		if result.Status != checker.Fail && slices.ContainsFunc(violated, func(slug string) bool { return slices.Contains(held, slug) }) {
			return fmt.Sprintf("by `%s`, seed %d: `%s`", bug.General, seed, strings.Join(violated, "`, `")), nil
		}
	}
	return fmt.Sprintf("not by `%s`", bug.General), nil
}

// propertiesWithStatus returns the slugs of the run's properties that have the given
// status.
func propertiesWithStatus(r cases.Verdict, status checker.Status) (slugs []string) {
	for _, p := range r.Properties {
		if p.Status == status {
			slugs = append(slugs, p.Slug)
		}
	}
	return slugs
}

// settingsOf returns the --set overrides that give another scenario the version, flags and
// settings of target t. If t has no flags, the other scenario keeps its own, because its
// safety may depend on them.
func settingsOf(t scenarios.Target) (set []string) {
	if len(t.Flags) > 0 {
		set = append(set, "target.flags=["+strings.Join(t.Flags, ",")+"]")
	}
	if t.Version != "" {
		set = append(set, "target.version="+t.Version)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Settings)) {
		set = append(set, "target.settings."+name+"="+t.Settings[name])
	}
	return set
}

// runSeed runs one seed, with up to three attempts. It retries if the run never finished
// its warm-up, as happens on a busy machine, because such a run says nothing about the
// target.
func runSeed(ctx context.Context, scenario string, set []string, seed uint64) (plan scenarios.Plan, result cases.Verdict, err error) {
	s, err := scenarios.Load(scenario, set)
	if err != nil {
		return plan, result, err
	}
	if plan, err = scenarios.Expand(s, seed); err != nil {
		return plan, result, err
	}
	pestle, err := os.Executable()
	if err != nil {
		return plan, result, err
	}
	hasWarmedUp := func(p checker.Property) bool {
		return p.Slug == checker.NoDataLoss && p.Count("messages-acked") >= plan.Phases.WarmUpAcks
	}
	for range 3 {
		result, err = new(cases.Workspace).RunScenario(ctx, pestle, cases.Run{Scenario: scenario, Seed: seed, Set: set, Out: newRunDir(plan)})
		if err != nil || slices.ContainsFunc(result.Properties, hasWarmedUp) {
			break
		}
	}
	return plan, result, err
}

// prepareTable checks, before any run starts, that the table can be written. It creates a missing
// file only if the user named it with --file.
func prepareTable(table cases.Table, named bool) error {
	err := table.Update(func(old string) string { return old })
	switch {
	case errors.Is(err, os.ErrNotExist) && !named:
		return fmt.Errorf("%s does not exist; run this command in Pestle's source tree, or name a file for the table with --file", table.File)
	case errors.Is(err, os.ErrNotExist):
		err = table.Create(tableHead)
	}
	if err != nil {
		return fmt.Errorf("--file: %w", err)
	}
	return nil
}

// writeRow puts a row into the table, and replaces the row of the same bug.
func writeRow(table cases.Table, row string) error {
	bug, _, _ := strings.Cut(row, "]")
	return table.Update(func(old string) string {
		rows := []string{row}
		for other := range strings.Lines(old) {
			if strings.HasPrefix(other, "| [") && !strings.HasPrefix(other, bug+"]") {
				rows = append(rows, other)
			}
		}
		slices.Sort(rows)
		return tableHead + strings.Join(rows, "")
	})
}
