package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign/gate"
)

func gateCommand() *cobra.Command {
	var (
		policy, out string
		asJSON      bool
	)
	cmd := &cobra.Command{
		Use:   "gate --policy FILE CAMPAIGN…",
		Short: "Decide from campaigns whether a release may go out",
		Long: `Gate checks the campaigns in these directories against a policy file: properties
that must have been judged, minimum numbers of messages and faults, time budgets,
runs that must fail, and known findings that are allowed for a while. It runs
nothing. history.db in the list is ignored, so that campaigns/* works. A campaign
that was interrupted, or lacks one of its shards, is not enough evidence.

The smallest policy:

  targets:
    - {kind: pestle, seeds: 100, properties: [no-data-loss]}

With --out it also writes gate.json, junit.xml, gate.sarif and summary.md (for a
pull request) into a directory. docs/guides/ci.md has every key of the policy, and
pipelines for GitHub Actions and GitLab.

Exit codes: 0 green, 1 red, 2 the harness failed in some run, 3 not enough
evidence, 64 wrong usage.`,
		Example: `  pestle campaign swarm --seeds 500 --out campaigns/swarm
  pestle gate --policy gate.yaml campaigns/* --out gate`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := removeDecision(out); err != nil {
				return harness(err)
			}
			p, err := gate.Load(policy)
			if err != nil {
				return err
			}
			dirs, err := campaignDirs(args)
			if err != nil {
				return err
			}
			return decide(cmd, p, slices.DeleteFunc(dirs, func(dir string) bool { return isDecisionDir(dir, out) }), out, asJSON)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&policy, "policy", "", "the policy `file`")
	flags.StringVar(&out, "out", "", "`directory` to write the decision into, for machines and pull requests")
	flags.BoolVar(&asJSON, "json", false, "print the decision as the last line on standard output, as one JSON object")
	if err := cmd.MarkFlagRequired("policy"); err != nil {
		panic(err) // fails only if the flag is not defined
	}
	return cmd
}

// decide checks campaigns against a policy, prints the decision, and writes it into
// the directory out unless that is "".
func decide(cmd *cobra.Command, p gate.Policy, dirs []string, out string, asJSON bool) error {
	var campaigns []gate.Campaign
	for _, dir := range dirs {
		c, err := gate.Read(dir)
		if err != nil {
			return err
		}
		campaigns = append(campaigns, c)
	}
	d := gate.Decide(p, campaigns, time.Now().UTC())
	report := ""
	if out != "" {
		if err := writeDecision(out, d); err != nil {
			return harness(err)
		}
		report = filepath.Join(out, decisionName)
	}
	if err := gate.SummaryWithReport(summaryOut(cmd, asJSON), d, report); err != nil {
		return harness(err)
	}
	if asJSON {
		if err := gate.JSON(cmd.OutOrStdout(), d); err != nil {
			return harness(err)
		}
	}
	return outcomeError(d.Status)
}

// decisionName is the file in the --out directory that holds the gate's full decision.
const decisionName = "gate.json"

// decisionFiles maps each file in the --out directory to the function that writes it.
var decisionFiles = map[string]func(io.Writer, gate.Decision) error{
	decisionName: gate.JSON, "junit.xml": gate.JUnit, "gate.sarif": gate.SARIF, "summary.md": gate.Markdown,
}

// removeDecision deletes the reports of an earlier gate run from dir. Otherwise, if this
// run fails before deciding, a pipeline would publish the stale and possibly green reports.
func removeDecision(dir string) error {
	if dir == "" || !hasFile(dir, decisionName) {
		return nil
	}
	for name := range decisionFiles {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("remove the earlier decision: %w", err)
		}
	}
	return nil
}

// writeDecision writes the gate's decision into dir in every format of decisionFiles.
func writeDecision(dir string, d gate.Decision) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("write the decision: %w", err)
	}
	for name, write := range decisionFiles {
		file, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			return fmt.Errorf("write the decision: %w", err)
		}
		if err := errors.Join(write(file, d), file.Close()); err != nil {
			return fmt.Errorf("write the decision: %w", err)
		}
	}
	return nil
}
