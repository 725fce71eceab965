package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/checker"
	"pestle/reports"
	"pestle/scenarios"
)

// knownBugs is the directory of the scenarios that each reproduce one known bug.
const knownBugs = "known-bugs/"

// sourceTreeTable is the page of Pestle's source tree that holds the results table. It is
// used if --file is not given and its default, which scripts may rely on, does not exist.
const sourceTreeTable = "docs/results/track-record.md"

// The markers that enclose the results table in the Markdown file, and the table's header.
const (
	tableBegins = "<!-- known-bugs: begin -->\n"
	tableEnds   = "<!-- known-bugs: end -->\n"
	tableHead   = `| bug | system | violated property | seeds | reproduced | baseline | passed with the baseline | found by a general scenario |
|---|---|---|---|---|---|---|---|
`
)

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
			named := cmd.Flags().Changed("file")
			if _, err := os.Stat(file); !named && errors.Is(err, os.ErrNotExist) {
				file = sourceTreeTable
			}
			if err := prepareTable(file, named); err != nil {
				return err
			}
			if err := checkBugs(names); err != nil {
				return err
			}
			var results []bugResult
			for _, name := range names {
				result, err := reproduceBug(cmd, name, first, last)
				if err != nil {
					return err
				}
				if err := writeRow(file, result.row()); err != nil {
					return err
				}
				results = append(results, result)
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]any{"bugs": results})
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&seeds, "seeds", "1..5", "`range` of seeds to run for each bug")
	cmd.Flags().StringVar(&file, "file", "docs/track-record.md", "Markdown file with the results table; a file that you name is created if it is missing, and "+sourceTreeTable+" replaces a missing default")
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
func reproduceBug(cmd *cobra.Command, name string, first, last uint64) (bugResult, error) {
	bug, err := scenarios.Load(knownBugs+name, nil)
	if err != nil {
		return bugResult{}, err
	}
	out := bugResult{Bug: name, About: bug.About, System: bug.Target.Kind, FirstSeed: first, LastSeed: last, Fix: bug.Baseline}
	count := func(set []string, counts func(campaign.Result) bool) (times int, err error) {
		for seed := first; seed <= last; seed++ {
			plan, result, err := runSeed(cmd, knownBugs+name, set, seed)
			if err != nil {
				return 0, err
			}
			if out.Property == "" {
				out.Property, out.Version = plan.Properties[0], result.File.Environment.Target
			}
			if counts(result) {
				times++
			}
		}
		return times, nil
	}
	out.Reproduced, err = count(nil, func(r campaign.Result) bool {
		return slices.Contains(propertiesWithStatus(r, checker.Fail), out.Property)
	})
	if err != nil {
		return out, err
	}
	out.PassedWithFix, err = count([]string{bug.Baseline}, func(r campaign.Result) bool { return r.Outcome == reports.Passed })
	if err != nil {
		return out, err
	}
	out.General, err = findWithGeneralScenario(cmd, bug, first, last)
	return out, err
}

// findWithGeneralScenario tries to find a known bug with a scenario that was not written
// for it. It returns a table cell with the first seed that finds the bug and the violated
// properties. To rule out a different bug, it reruns the seed with the bug fixed: that run
// must not fail, and must pass one of those properties.
func findWithGeneralScenario(cmd *cobra.Command, bug scenarios.Scenario, first, last uint64) (string, error) {
	if bug.General == "" {
		return "", nil
	}
	for seed := first; seed <= last; seed++ {
		_, result, err := runSeed(cmd, bug.General, settingsOf(bug.Target), seed)
		if err != nil {
			return "", err
		}
		violated := propertiesWithStatus(result, checker.Fail)
		if len(violated) == 0 {
			continue
		}
		if _, result, err = runSeed(cmd, bug.General, append(settingsOf(bug.Target), bug.Baseline), seed); err != nil {
			return "", err
		}
		held := propertiesWithStatus(result, checker.Pass)
		if result.Outcome != reports.Failed && slices.ContainsFunc(violated, func(slug string) bool { return slices.Contains(held, slug) }) {
			return fmt.Sprintf("by `%s`, seed %d: `%s`", bug.General, seed, strings.Join(violated, "`, `")), nil
		}
	}
	return fmt.Sprintf("not by `%s`", bug.General), nil
}

// propertiesWithStatus returns the slugs of the run's properties that have the given
// status.
func propertiesWithStatus(r campaign.Result, status checker.Status) (slugs []string) {
	for _, p := range r.File.Properties {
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
func runSeed(cmd *cobra.Command, scenario string, set []string, seed uint64) (plan scenarios.Plan, result campaign.Result, err error) {
	s, err := scenarios.Load(scenario, set)
	if err != nil {
		return plan, result, err
	}
	if plan, err = scenarios.Expand(s, seed); err != nil {
		return plan, result, err
	}
	for range 3 {
		result, err = runPlan(cmd, plan, campaign.Options{World: s.Worlds[0], Command: reproduce(scenario, seed, runFlags{set: set})})
		if err == nil && cmd.Context().Err() != nil {
			err = harness(errors.New("interrupted; the table row of this bug was not updated"))
		}
		if err != nil || slices.ContainsFunc(result.File.Properties, func(p checker.Property) bool {
			return p.Slug == checker.NoDataLoss && p.Count("messages-acked") >= plan.Phases.WarmUpAcks
		}) {
			break
		}
	}
	return plan, result, err
}

// prepareTable checks, before any run starts, that file is writable and contains the table
// markers. It creates a missing file only if the user named it with --file.
func prepareTable(file string, named bool) error {
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	switch {
	case errors.Is(err, os.ErrNotExist) && !named:
		return fmt.Errorf("%s does not exist; run this command in Pestle's source tree, or name a file for the table with --file", file)
	case errors.Is(err, os.ErrNotExist):
		err = os.WriteFile(file, []byte(tableBegins+tableHead+tableEnds), 0o644)
	case err == nil:
		err = f.Close()
	}
	if err != nil {
		return fmt.Errorf("--file: %w", err)
	}
	_, _, _, err = readTable(file)
	return err
}

// readTable splits a file at the two lines that enclose its table.
func readTable(file string) (before, table, after string, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", "", "", err
	}
	before, rest, begins := strings.Cut(string(text), tableBegins)
	table, after, ends := strings.Cut(rest, tableEnds)
	if !begins || !ends {
		return "", "", "", fmt.Errorf("%s has no markers for the table; add the lines %q and %q", file, strings.TrimSpace(tableBegins), strings.TrimSpace(tableEnds))
	}
	return before, table, after, nil
}

// writeRow puts a row into the table of a file, and replaces the row of the same bug.
func writeRow(file, row string) error {
	before, table, after, err := readTable(file)
	if err != nil {
		return err
	}
	subject := func(row string) string { bug, _, _ := strings.Cut(row, "]"); return bug }
	// Drop the header by its separator line, because earlier releases wrote other column names.
	if _, body, found := strings.Cut(table, "|---|\n"); found {
		table = body
	}
	rows := slices.DeleteFunc(strings.SplitAfter(table, "\n"), func(other string) bool {
		return other == "" || subject(other) == subject(row)
	})
	rows = append(rows, row)
	slices.Sort(rows)
	return os.WriteFile(file, []byte(before+tableBegins+tableHead+strings.Join(rows, "")+tableEnds+after), 0o644)
}
