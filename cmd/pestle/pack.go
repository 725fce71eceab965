package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"pestle/cmd/internal/pack"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/reports"
)

func packCommand() *cobra.Command {
	var o pack.Options
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "pack RUN|CAMPAIGN",
		Short: "Pack a finding into an archive for a bug report",
		Long: `Pack writes one finding into a .tar.gz file of at most 25 MB. Its README.md can be
pasted into an issue. It says what was violated, with which version and settings, how
often, what the baseline showed, and how to reproduce it. The archive also has the
scenario, the plan, the report, the brokers' own view, their configuration and logs.

The rate comes from a campaign, or from pestle shrink. The baseline is a run or campaign
that should not show the finding, such as the same scenario on a fixed release. If either is missing, the
README says so, and pack prints the commands that measure it.

Data directories, key files and secrets.json are never packed. Passwords, tokens and
private keys that pack recognises in the other files are replaced by REDACTED. Pack
prints the plan's commands as it packed them. Read them, and look through the archive,
before you publish it.

For a run of the vm world, pack writes a second, larger archive with the kernel and
every file that the guest read. An exact replay elsewhere needs both, and may need the
same version of QEMU. Nothing in the second archive is redacted. Pack names your own
files in it, and does not write it if one of them is private, unless you add
--include-private.

Exit codes: 0 packed, 2 the archive cannot be written, 64 the input has no such
finding or cannot be read.`,
		Example: `  # These need a failed run or campaign:
  pestle pack runs/nats-1
  pestle pack campaigns/nats-old --baseline campaigns/nats-new --out nats-bug.tar.gz
  pestle pack campaigns/nats-old --finding 87c7977c --json | jq -r .readme`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Dir = args[0]
			result, err := pack.Write(o)
			if errors.Is(err, pack.ErrWrite) {
				return harness(err)
			} else if err != nil {
				return err
			}
			printPacked(summaryOut(cmd, asJSON), result)
			if !asJSON {
				return nil
			}
			line, err := document.Line(result)
			if err == nil {
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s\n", line)
			}
			if err != nil {
				return harness(err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&o.Baseline, "baseline", "", "the `directory` of a run or campaign that should not show the finding")
	cmd.Flags().StringVar(&o.Finding, "finding", "", "the `fingerprint` of the finding (default: the first of a campaign, or a run's main violation)")
	cmd.Flags().StringVar(&o.Scenario, "scenario", "", "the scenario's `file`, if it has moved since the run")
	cmd.Flags().StringVar(&o.Out, "out", "", "the `file` to write (default: finding-SCENARIO-SEED.tar.gz)")
	cmd.Flags().BoolVar(&o.IncludePrivate, "include-private", false, "write the archive of a vm run's files even if some are private, such as ~/.pgpass")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result, with the README, as one JSON object")
	return cmd
}

func printPacked(w io.Writer, r pack.Result) {
	const labelWidth = 11
	verbatim := func(label, text string) { fmt.Fprintf(w, "%-*s%s\n", labelWidth, label, format.Printable(text)) }
	wrapped := func(label, text string) {
		fmt.Fprintf(w, "%-*s%s\n", labelWidth, label, reports.Wrap(format.Printable(text), labelWidth))
	}
	measured := func(s *pack.Sample) string {
		if s == nil {
			return "not measured"
		}
		return s.String()
	}
	wrapped("finding", r.Title)
	wrapped("rate", measured(r.Rate))
	wrapped("baseline", measured(r.Baseline))
	for _, sentence := range r.Omitted {
		wrapped("note", sentence)
	}
	for _, sentence := range r.Warnings {
		wrapped("warning", sentence)
	}
	list := func(label, title string, lines []string) {
		const shown = 30
		if len(lines) > 0 {
			wrapped(label, title)
		}
		for _, line := range lines[:min(len(lines), shown)] {
			verbatim("", "  "+line)
		}
		if len(lines) > shown {
			verbatim("", fmt.Sprintf("  and %d more, which --json lists", len(lines)-shown))
		}
	}
	list("review", "Check the packed commands and variables for secrets that Pestle does not recognise:", r.Commands)
	list("review", "The image archive has these files besides installed software:", r.ImageFiles)
	verbatim("archive", fmt.Sprintf("%s (%s, %s kB)", format.Path(r.Archive), format.Counted(int64(len(r.Files)), "file"), format.Number((r.Bytes+999)/1000)))
	if r.Image != "" {
		verbatim("image", format.Path(r.Image))
	}
	label := "next"
	for _, command := range r.Next {
		verbatim(label, command)
		label = ""
	}
}
