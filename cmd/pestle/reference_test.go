package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/internal/cli"
)

var updateReference = flag.Bool("update", false, "rewrite docs/reference/cli.md from the commands")

const flagTableHeader = "| flag | default | meaning |\n|---|---|---|\n"

const referenceIntroduction = `# Command line

<!-- Generated from the commands' help by: .ci/run fix -->

This page lists every command of ` + "`pestle`" + ` with its flags. ` + "`pestle COMMAND --help`" + ` prints the same text.

## Exit codes

| code | meaning |
|---|---|
| 0 | The command succeeded, or the test passed. |
| 1 | A property was violated, or the gate is red. |
| 2 | Pestle itself failed (a harness error), or the operation could not be completed. |
| 3 | The result is inconclusive: nothing was violated, but evidence is missing. |
| 64 | The command line or an input file is invalid. |

With ` + "`--json`" + `, standard output ends with the result as JSON, and progress goes to standard error. [JSON fields](json-fields.md) describes the main JSON objects.

## Commands
`

func TestGeneratedCLIReference(t *testing.T) {
	const path = "../../docs/reference/cli.md"
	want := cliReference(rootCommand())
	if *updateReference {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("docs/reference/cli.md is out of date (%v); run .ci/run fix", err)
	}
}

// cliReference returns the Markdown reference of the visible commands below root.
func cliReference(root *cobra.Command) string {
	var page strings.Builder
	page.WriteString(referenceIntroduction)
	for _, group := range root.Groups() {
		fmt.Fprintf(&page, "\n**%s**\n\n| command | summary |\n|---|---|\n", strings.TrimSuffix(group.Title, ":"))
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && !cmd.Hidden {
				fmt.Fprintf(&page, "| [`%s`](#pestle-%[1]s) | %s |\n", cmd.Name(), tableCell(cmd.Short))
			}
		}
	}
	common := commonFlagRows(root)
	fmt.Fprintf(&page, "\n## Common flags\n\nEach command names the ones that it takes.\n\n%s%s", flagTableHeader, strings.Join(common, ""))
	for _, cmd := range visibleCommands(root) {
		if cmd.Parent().Name() != "completion" { // cobra wrote the help of each shell
			writeCommandReference(&page, cmd, common)
		}
	}
	return page.String()
}

// commonFlagRows returns the rows of the flags that so many commands share that the page
// describes them only once.
func commonFlagRows(root *cobra.Command) []string {
	const minCommands = 10
	var common []string
	count := map[string]int{}
	for _, cmd := range visibleCommands(root) {
		for _, f := range visibleFlags(cmd) {
			row := flagRow(f)
			if count[row]++; count[row] == minCommands {
				common = append(common, row)
			}
		}
	}
	slices.Sort(common)
	return common
}

// visibleFlags returns the command's own flags. Those that it inherits are described with its parent.
func visibleFlags(cmd *cobra.Command) []*pflag.Flag {
	var flags []*pflag.Flag
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			flags = append(flags, f)
		}
	})
	return flags
}

func writeCommandReference(page *strings.Builder, cmd *cobra.Command, common []string) {
	level := "###"
	if cmd.Parent() == cmd.Root() {
		level = "##"
	}
	usage := cmd.Parent().CommandPath() + " " + cmd.Use
	if cmd.Annotations[cli.HelpOnly] != "" {
		usage += " COMMAND"
	}
	text := "Usage: " + usage + "\n\n" + cmp.Or(strings.TrimSpace(cmd.Long), cmd.Short+".")
	if cmd.Example != "" {
		text += "\n\nExamples:\n" + strings.TrimRight(cmd.Example, "\n")
	}
	fmt.Fprintf(page, "\n%s %s\n\n```text\n%s\n```\n", level, cmd.CommandPath(), text)

	var rows, commonNames []string
	for _, f := range visibleFlags(cmd) {
		if row := flagRow(f); slices.Contains(common, row) {
			commonNames = append(commonNames, "`--"+f.Name+"`")
		} else {
			rows = append(rows, row)
		}
	}
	if len(rows) > 0 {
		fmt.Fprintf(page, "\n%s%s", flagTableHeader, strings.Join(rows, ""))
	}
	if len(commonNames) > 0 {
		fmt.Fprintf(page, "\n[Common flags](#common-flags): %s.\n", strings.Join(commonNames, ", "))
	}
	if cmd.HasAvailablePersistentFlags() && cmd.HasSubCommands() {
		page.WriteString("\nThe subcommands take these flags too.\n")
	}
}

func flagRow(f *pflag.Flag) string {
	placeholder, usage := pflag.UnquoteUsage(f)
	name := strings.TrimSpace("--" + f.Name + " " + placeholder)
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	value := "`" + f.DefValue + "`"
	switch {
	case f.DefValue == "" || f.DefValue == "0" || f.DefValue == "0s" || f.DefValue == "false" || f.DefValue == "[]":
		value = ""
	case f.Name == "parallel" || f.Name == "workers": // the number depends on the machine
		value = "one per CPU"
	}
	return fmt.Sprintf("| `%s` | %s | %s |\n", strings.ReplaceAll(name, "|", `\|`), value, tableCell(usage))
}

// tableCell escapes text for a cell of a Markdown table.
func tableCell(text string) string {
	return strings.NewReplacer("|", `\|`, "<", "&lt;", "*", `\*`, "\n", " ").Replace(text)
}
