package main

import (
	"slices"

	"github.com/spf13/cobra"

	"pestle/broker/command"
)

// commandGroup is one section of the command list in `pestle --help`.
type commandGroup struct {
	id, title string
	commands  []string // in the order in which they are listed
}

// commandGroups lists every visible top-level command, the most used first.
var commandGroups = []commandGroup{
	{"test", "Test a message queue:", []string{"run", "init", "scenarios", "plan", "check", "report", "replay", "shrink", "pack", "systems", "doctor", "down"}},
	{"campaigns", "Run campaigns and gate releases:", []string{"campaign", "gate", "merge", "history", "serve"}},
	{"broker", "Operate Pestle's broker:", command.Names()},
	{"maintainers", "For maintainers:", []string{"bench", "explore", "selftest", "track-record", "antithesis"}},
	{"other", "Other commands:", []string{"version", "completion", "help"}},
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
