package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign/archive"
	"pestle/campaign/fleet"
	"pestle/campaign/gate"
	"pestle/reports"
)

func gateCommand() *cobra.Command {
	var (
		policy, out string
		asJSON      bool
		label       subjectLabel
	)
	cmd := &cobra.Command{
		Use:   "gate CAMPAIGN…",
		Short: "Decide from campaigns whether to release",
		Long: `Gate decides from finished campaigns whether a release may ship. It runs no tests.

Without --policy, it requires the runs' properties in four conclusive runs, which
together test every hazard that applies (see docs/reference/checks.md). At most a
quarter of the runs may be inconclusive, apart from those on a busy machine. Its reports
have that policy, so that you can start your own from it. A policy can also set minimum
numbers of runs, messages and faults, time limits, controls (unsafe configurations
that must fail), and allow known findings for a time.

A run counts only for the program, release, settings and number of nodes that it
tested. A simulated run never counts for real processes.

An inconclusive run is no evidence, and neither is a campaign that has not finished
or lacks a shard. The gate ignores history.db among its arguments, so campaigns/* works.

A hazard or a standard fault that no run has tested blocks the gate until you run
the command that it prints, or the policy accepts that gap by name. So does a part of
a sweep, and a program or a scenario that has changed since its campaign.

--out writes gate.html, gate.json, junit.xml, gate.sarif and summary.md (for a pull
request) to a directory. The decision is also recorded in the history.db next to the
campaigns, so that pestle serve shows it. docs/reference/gate-policy.md lists the
policy keys, and docs/guides/ci.md has pipelines for GitHub Actions and GitLab.

Exit codes: 0 green, 1 red, 2 a harness error, 3 not enough evidence,
64 usage error.`,
		Example: `  pestle campaign hazards --seeds 4 --out nightly
  pestle gate nightly --out gate
  echo 'targets: [{kind: pestle, seeds: 4, properties: [no-data-loss]}]' > gate.yaml
  pestle gate --policy gate.yaml nightly`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkDecisionDir(out); err != nil {
				return err
			}
			if err := removeDecision(out); err != nil {
				return harness(err)
			}
			if policy == "" && cmd.Flags().Changed("policy") {
				return errors.New("--policy is empty; name a file, or leave the flag out for the default policy")
			}
			dirs, err := campaignDirs(args)
			if err != nil {
				return err
			}
			campaigns, err := readCampaigns(slices.DeleteFunc(dirs, func(dir string) bool { return isDecisionDir(dir, out) }))
			if err != nil {
				return err
			}
			p, err := policyFor(policy, campaigns)
			if err != nil {
				return err
			}
			p.Subject = cmp.Or(string(label), p.Subject)
			return decide(cmd, p, campaigns, out, asJSON)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&policy, "policy", "", "policy `file` (YAML); without it, the default policy applies")
	flags.StringVar(&out, "out", "", "`directory` for the HTML, JSON, JUnit, SARIF and Markdown reports")
	flags.Var(&label, "subject", "require that the campaigns were run with this --subject `label`")
	flags.BoolVar(&asJSON, "json", false, "print the decision as the last line on standard output, as one JSON object")
	return cmd
}

func readCampaigns(dirs []string) (campaigns []gate.Campaign, err error) {
	for _, dir := range dirs {
		c, err := gate.Read(dir, fleet.Local{})
		if err != nil {
			return nil, err
		}
		campaigns = append(campaigns, c)
	}
	return campaigns, nil
}

// policyFor returns the policy in a file, or the default policy of the campaigns if file is "".
func policyFor(file string, campaigns []gate.Campaign) (gate.Policy, error) {
	if file == "" {
		return gate.DefaultPolicy(campaigns)
	}
	return gate.Load(file)
}

// decide checks campaigns against a release policy and prints the decision. It also writes
// the decision's report files, unless the output directory is "".
func decide(cmd *cobra.Command, p gate.Policy, campaigns []gate.Campaign, out string, asJSON bool) error {
	d := gate.Decide(p, campaigns, time.Now().UTC())
	report := ""
	if out != "" {
		if err := writeDecision(out, d); err != nil {
			return harness(err)
		}
		report = filepath.Join(out, decisionPageName)
	}
	if err := recordDecision(d); err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: pestle serve will not show this decision: %v\n", err)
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

// decisionPageName is the file in the --out directory that shows the decision in a browser.
const decisionPageName = "gate.html"

// decisionFiles maps each file in the --out directory dir to the function that writes it.
func decisionFiles(dir string) map[string]func(io.Writer, gate.Decision) error {
	return map[string]func(io.Writer, gate.Decision) error{
		gate.DecisionName: gate.JSON, "junit.xml": gate.JUnit, "gate.sarif": gate.SARIF, "summary.md": gate.Markdown,
		decisionPageName: func(w io.Writer, d gate.Decision) error {
			return gate.HTML(w, d, func(campaign string) string { return reportFrom(dir, campaign) })
		},
	}
}

// reportFrom returns the path of a campaign's or a run's report relative to dir, or "" if it has none.
func reportFrom(dir, campaign string) string {
	from, err := filepath.Abs(dir)
	to, failed := filepath.Abs(filepath.Join(campaign, reports.ReportName))
	if err != nil || failed != nil || !hasFile(campaign, reports.ReportName) {
		return ""
	}
	path, _ := filepath.Rel(from, to) // cannot fail for absolute paths
	return path
}

// recordDecision adds a decision to each history.db that lies next to one of its campaigns,
// where pestle serve finds it.
func recordDecision(d gate.Decision) error {
	var text bytes.Buffer
	err := gate.JSON(&text, d)
	done := map[string]bool{}
	for _, c := range d.Campaigns {
		folder := filepath.Dir(filepath.Clean(c.Dir))
		if err != nil || done[folder] || !hasFile(folder, archive.Name) {
			continue
		}
		done[folder] = true
		var a *archive.Archive
		if a, err = archive.Open(folder); err == nil {
			err = errors.Join(a.AddDecision(archive.Decision{At: time.Now(), JSON: text.Bytes()}), a.Close())
		}
	}
	return err
}

// checkDecisionDir returns a usage error if dir cannot be a directory, because it or one of
// its parents is a file.
func checkDecisionDir(dir string) error {
	for path := filepath.Clean(dir); path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && !info.IsDir() {
			return fmt.Errorf("--out %s: %s is a file; pass a directory for the reports, such as --out gate, or use --json to print the decision", dir, path)
		}
	}
	return nil
}

// removeDecision deletes the reports of an earlier gate run from dir. Otherwise, if this
// run fails before deciding, a pipeline would publish the stale and possibly green reports.
func removeDecision(dir string) error {
	if dir == "" || !hasFile(dir, gate.DecisionName) {
		return nil
	}
	for name := range decisionFiles(dir) {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("remove the reports of the previous gate run: %w", err)
		}
	}
	return nil
}

// writeDecision writes the gate's decision into dir in every format of decisionFiles.
func writeDecision(dir string, d gate.Decision) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("write the decision: %w", err)
	}
	for name, write := range decisionFiles(dir) {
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
