package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/internal/cli"
	"pestle/reports"
)

// outputFlags holds the flags that select the output of run, check and replay.
type outputFlags struct {
	json    bool
	verbose bool
}

func (f *outputFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.json, "json", false, "print the verdict as one JSON object on the last line of standard output")
	cmd.Flags().BoolVarP(&f.verbose, "verbose", "v", false, "show every property and counter, more violations, and all progress")
}

func (f outputFlags) summaryOptions(cmd *cobra.Command) reports.SummaryOptions {
	return reports.SummaryOptions{Color: cli.IsTerminal(summaryOut(cmd, f.json)), Verbose: f.verbose}
}

// printResult prints the run's summary and, if asJSON is set, the verdict as one JSON line.
func printResult(cmd *cobra.Command, result campaign.Result, asJSON bool, o reports.SummaryOptions) error {
	if err := reports.WriteSummary(summaryOut(cmd, asJSON), result.Dir, result.Run, result.Verdict, o); err != nil {
		return harness(err)
	}
	if !asJSON {
		return nil
	}
	return printVerdictLine(cmd, result)
}

// printVerdictLine prints the run's verdict as one JSON line on standard output.
func printVerdictLine(cmd *cobra.Command, result campaign.Result) error {
	line, err := result.File.Line()
	if err != nil {
		return harness(err)
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s\n", line)
	return err
}

// summaryOut returns the writer for human-readable output: standard error if standard
// output is reserved for JSON, and standard output otherwise.
func summaryOut(cmd *cobra.Command, asJSON bool) io.Writer {
	if asJSON {
		return cmd.ErrOrStderr()
	}
	return cmd.OutOrStdout()
}

// series tracks the outcomes of several runs of one command.
type series struct {
	counts map[reports.Outcome]int
	worst  reports.Outcome
	// conclusion holds the outcome, the cause and the next command of the first run with the worst
	// outcome. It is printed again at the end, where the user looks for it.
	conclusion string
}

func newSeries() *series {
	return &series{counts: map[reports.Outcome]int{}, worst: reports.Passed}
}

func (s *series) add(result campaign.Result, o reports.SummaryOptions) {
	s.counts[result.Outcome]++
	if worse := campaign.Worse(s.worst, result.Outcome); worse != s.worst {
		s.worst = worse
		s.conclusion = reports.Conclusion(result.Dir, result.Run, result.Verdict, o)
	}
}

// String returns the number of runs with each outcome, such as "3 passed, 1 failed".
func (s *series) String() string {
	var parts []string
	for _, each := range []struct {
		outcome reports.Outcome
		text    string
	}{
		{reports.Passed, "passed"}, {reports.Failed, "failed"},
		{reports.Inconclusive, "inconclusive"}, {reports.HarnessError, "with a harness error"},
	} {
		if n := s.counts[each.outcome]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, each.text))
		}
	}
	return strings.Join(parts, ", ")
}
