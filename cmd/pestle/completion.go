package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/campaign/selftest/bugs"
	"pestle/internal/cli"
	"pestle/internal/worlds"
	"pestle/scenarios"
	"pestle/sim/explore"
	"pestle/systems/target"
)

// argumentCompletion chooses the completion of a command's arguments from their
// placeholder in its usage line.
func argumentCompletion(cmd *cobra.Command) cobra.CompletionFunc {
	switch cmd.Name() {
	case "down": // here the RUN argument is the ID of a run in Docker, not a directory
		return cobra.NoFileCompletions
	case "track-record": // here the BUG argument is a known bug of another system, not one planted by selftest
		return cli.CompleteFrom(knownBugNames)
	}
	switch cli.ArgumentName(cmd) {
	case "SCENARIO":
		return completeScenarios
	case "SYSTEM", "NAME":
		return cli.CompleteFrom(systemNames)
	case "SCENE":
		return cli.CompleteFrom(explore.SceneNames)
	case "BUG":
		return cli.CompleteFrom(plantedBugNames)
	case "RUN", "CAMPAIGN":
		return cli.CompleteDirectories
	}
	return cli.ArgumentCompletion(cmd)
}

// flagCompletion chooses the completion of a flag's value from the flag's name or from
// the placeholder in its usage text.
func flagCompletion(flag *pflag.Flag) cobra.CompletionFunc {
	switch flag.Name {
	case "world":
		return cli.CompleteValues(worlds.Names()...)
	case "log":
		return cli.CompleteValues("debug")
	case "nodes":
		return cli.CompleteValues("1", "3", "5")
	case "plant", "only":
		return cli.CompleteFrom(plantedBugNames)
	case "kinds":
		return cli.CompleteFrom(explore.Kinds)
	case "scenarios":
		return cli.CompleteFrom(scenarios.Names)
	}
	return cli.FlagCompletion(flag)
}

// completeScenarios completes built-in scenarios, scenario files and directories. Shells
// offer files only if there is no other candidate, so the files are listed here too.
func completeScenarios(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
	matches, directive := cli.CompleteFrom(scenarios.Names)(cmd, args, prefix)
	if len(matches) == 0 {
		return []cobra.Completion{"yaml", "yml", "json"}, cobra.ShellCompDirectiveFilterFileExt
	}
	dir, base := filepath.Split(prefix)
	entries, _ := os.ReadDir(filepath.Clean(dir)) // a missing directory has no candidates
	for _, entry := range entries {
		switch name := entry.Name(); {
		case !strings.HasPrefix(name, base) || strings.HasPrefix(name, "."):
		case entry.IsDir():
			matches = append(matches, dir+name+"/")
		case slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(name)):
			matches = append(matches, dir+name)
		}
	}
	return matches, directive
}

func systemNames() (names []string) {
	for _, kind := range target.Kinds() {
		names = append(names, kind.Name)
	}
	return names
}

func plantedBugNames() (names []string) {
	all, _ := bugs.All() // the list is embedded, and a test checks that it parses
	for _, bug := range all {
		names = append(names, bug.Name)
	}
	return names
}

// knownBugNames returns the bugs of other systems that built-in scenarios reproduce.
func knownBugNames() (names []string) {
	for _, scenario := range scenarios.Names() {
		if name, ok := strings.CutPrefix(scenario, knownBugs); ok {
			names = append(names, name)
		}
	}
	return names
}
