package main

import (
	"strings"
	"testing"

	"pestle/internal/cli"
)

// withoutJSON lists the commands that have no result to print as JSON, with the reason.
// A * stands for every subcommand.
var withoutJSON = map[string]string{
	"pestle antithesis *":   "the Antithesis platform reads its assertions from a file",
	"pestle completion *":   "it prints a shell script",
	"pestle admin":          "it is a server",
	"pestle broker":         "it is a server",
	"pestle lookupd":        "it is a server",
	"pestle serve":          "it is a server",
	"pestle help":           "it prints help",
	"pestle selftest build": "it writes a binary and prints nothing",
}

func TestStaticEveryVisibleCommandIsDocumented(t *testing.T) {
	const longestSummary = 70
	root := rootCommand()
	for _, cmd := range documentedCommands(root) {
		path := cmd.CommandPath()
		if cmd.Parent() == root && !cmd.Hidden && cmd.GroupID == "" {
			t.Errorf("%s has no group; add it to commandGroups", path)
		}
		if cmd.Short == "" || len(cmd.Short) > longestSummary || strings.HasSuffix(cmd.Short, ".") {
			t.Errorf("%s: the summary %q must have 1 to %d characters and no full stop", path, cmd.Short, longestSummary)
		}
		if !strings.Contains(cmd.Example, path) {
			t.Errorf("%s has no example that runs it", path)
		}
		exempt := withoutJSON[path] != "" || withoutJSON[cmd.Parent().CommandPath()+" *"] != ""
		if !exempt && cmd.Annotations[cli.HelpOnly] == "" && cmd.Flag("json") == nil {
			t.Errorf("%s has no --json; add the flag, or list the command in withoutJSON", path)
		}
	}
}
