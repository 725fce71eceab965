package main

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"pestle/broker/command"
	"pestle/internal/cli"
)

// commandGroup is one section of the command list in `pestle help --all`.
type commandGroup struct {
	id, title string
	commands  []string // in the order in which they are listed
}

// commandGroups lists every visible top-level command, the most used first.
var commandGroups = []commandGroup{
	{"test", "Test a broker or a service:", []string{"run", "init", "scenarios", "plan", "check", "report", "replay", "shrink", "pack", "systems", "doctor", "down"}},
	{"campaigns", "Run campaigns and gate releases:", []string{"campaign", "gate", "merge", "history", "serve"}},
	{"broker", "Operate Pestle's broker:", slices.Concat(command.Names(), []string{"bench"})},
	{"other", "Other commands:", []string{"antithesis", "version", "completion", "help"}},
}

// Only Pestle's maintainers need these commands and flags, so the help does not list them.
// CONTRIBUTING.md does.
var (
	maintainerCommands = []string{"pestle explore", "pestle selftest", "pestle track-record", "pestle bench sim"}
	maintainerFlags    = map[string]string{"pestle run": "plant", "pestle shrink": "save"}
)

// hideMaintainerTools takes maintainerCommands and maintainerFlags out of the help. They still work.
func hideMaintainerTools(root *cobra.Command) {
	cli.Walk(root, func(cmd *cobra.Command) {
		if slices.Contains(maintainerCommands, cmd.CommandPath()) {
			cmd.Hidden = true
		}
		if name, found := maintainerFlags[cmd.CommandPath()]; found {
			cmd.Flag(name).Hidden = true
		}
	})
}

func init() {
	// List commands in the order in which they were added, instead of alphabetically.
	cobra.EnableCommandSorting = false
}

// groupCommands assigns the subcommands of root to their groups and orders them as in
// commandGroups.
func groupCommands(root *cobra.Command) {
	for _, group := range commandGroups {
		root.AddGroup(&cobra.Group{ID: group.id, Title: group.title})
		for _, name := range group.commands {
			if i := slices.IndexFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
				cmd := root.Commands()[i]
				cmd.GroupID = group.id
				root.RemoveCommand(cmd)
				root.AddCommand(cmd)
			}
		}
	}
}

// mainCommands lists the commands that `pestle --help` shows, in the order in which a new user
// needs them. They must fit on one screen.
var mainCommands = []string{"run", "scenarios", "campaign", "replay", "gate", "init", "broker"}

const exitCodes = "Exit codes: 0 pass, 1 violation, 2 error, 3 inconclusive, 64 usage error."

// conventions ends the full help.
const conventions = `
Exit codes:
  0   The command succeeded, or the test passed.
  1   A property was violated, or the gate is red.
  2   Pestle itself failed, or the operation could not be completed.
  3   The result is inconclusive: nothing was violated, but evidence is missing.
  64  The command line or an input file is invalid.

With --json, standard output ends with the result as JSON, and progress goes to
standard error. docs/reference/json-fields.md describes the fields.`

// shortenHelp limits the help of root to mainCommands, and gives its help command the flag --all.
func shortenHelp(root *cobra.Command) {
	help, _, _ := root.Find([]string{"help"}) // rootCommand has added it
	help.Example += "\n  pestle help --all"
	all := help.Flags().Bool("all", false, "list every command, instead of only the main ones")
	fullHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		switch {
		case cmd != root:
			fullHelp(cmd, args)
		case *all:
			fullHelp(cmd, args)
			fmt.Fprintln(cmd.OutOrStdout(), conventions)
		default:
			writeShortHelp(cmd.OutOrStdout(), root)
		}
	})
}

func writeShortHelp(out io.Writer, root *cobra.Command) {
	fmt.Fprintf(out, "%s\n\nExamples:\n%s\n\nMain commands:\n", root.Long, root.Example)
	for _, name := range mainCommands {
		cmd, _, _ := root.Find([]string{name}) // a test checks the names
		fmt.Fprintf(out, "  %-10s %s\n", name, cmd.Short)
	}
	fmt.Fprintf(out, "\n%s\nSee pestle COMMAND --help, or pestle help --all for the other commands.\n", exitCodes)
}
