package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/campaign/selftest/bugs"
	"pestle/scenarios"
	"pestle/systems/target"
)

// addCompletionCommand adds cobra's completion command, with examples.
func addCompletionCommand(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	cmd, _, _ := root.Find([]string{"completion"}) // it was just added
	cmd.Short = "Print a shell completion script"
	cmd.Long = `Completion prints a script that makes your shell complete Pestle's commands,
flags, scenario names and flag values. The help of each subcommand explains how
to install the script permanently.`
	examples := map[string]string{
		"bash":       "  source <(pestle completion bash)",
		"zsh":        "  source <(pestle completion zsh)",
		"fish":       "  pestle completion fish | source",
		"powershell": "  pestle completion powershell | Out-String | Invoke-Expression",
	}
	var all []string
	for _, shell := range cmd.Commands() {
		shell.Short, shell.Example = "Print the completion script for "+shell.Name(), examples[shell.Name()]
		all = append(all, shell.Example)
	}
	cmd.Example = strings.Join(all, "\n")
}

// registerCompletions sets the completion of the arguments and flag values of every
// command that does not define its own.
func registerCompletions(root *cobra.Command) {
	walkCommands(root, func(cmd *cobra.Command) {
		if cmd.ValidArgsFunction == nil {
			cmd.ValidArgsFunction = argumentCompletion(cmd)
		}
		if cmd.DisableFlagParsing {
			cmd.ValidArgsFunction = completeUnparsedFlags
		}
		register := func(flag *pflag.Flag) {
			// This fails only if the flag already has a completion, which then stays.
			_ = cmd.RegisterFlagCompletionFunc(flag.Name, flagCompletion(flag))
		}
		cmd.Flags().VisitAll(register)
		cmd.PersistentFlags().VisitAll(register)
	})
}

// argumentCompletion chooses the completion of a command's arguments from their
// placeholder in its usage line.
func argumentCompletion(cmd *cobra.Command) cobra.CompletionFunc {
	switch cmd.Name() {
	case "down": // here the RUN argument is the ID of a run in Docker, not a directory
		return cobra.NoFileCompletions
	case "track-record": // here the BUG argument is a known bug of another system, not one planted by selftest
		return completeFrom(knownBugNames)
	}
	switch name := argumentName(cmd); name {
	case "SCENARIO":
		return completeScenarios
	case "SYSTEM", "NAME":
		return completeFrom(systemNames)
	case "BUG":
		return completeFrom(plantedBugNames)
	case "RUN", "CAMPAIGN", "FOLDER", "DIRECTORY", "DIR":
		return completeDirectories
	case "", "NODE", "SECONDS":
		return cobra.NoFileCompletions
	}
	return completeFiles
}

// flagCompletion chooses the completion of a flag's value from the flag's name or from
// the placeholder in its usage text.
func flagCompletion(flag *pflag.Flag) cobra.CompletionFunc {
	values := func(list ...string) cobra.CompletionFunc { return completeFrom(func() []string { return list }) }
	switch flag.Name {
	case "world":
		return values(scenarios.WorldSim, scenarios.WorldProcess, scenarios.WorldDocker)
	case "durability":
		return values("fsync", "memory")
	case "log-level":
		return values("debug", "info", "warn", "error", "fatal")
	case "log-format":
		return values("text", "json")
	case "log":
		return values("debug")
	case "group":
		return values("all", "metadata")
	case "nodes":
		return values("1", "3", "5")
	case "plant", "only":
		return completeFrom(plantedBugNames)
	case "scenarios":
		return completeFrom(scenarios.Names)
	case "data-path", "dir", "import":
		return completeDirectories
	case "out", "file", "plan", "policy":
		return completeFiles
	}
	switch placeholder, _ := pflag.UnquoteUsage(flag); strings.ToLower(placeholder) {
	case "directory", "folder", "dir":
		return completeDirectories
	case "file", "path":
		return completeFiles
	}
	return cobra.NoFileCompletions
}

// completeUnparsedFlags completes the flags and flag values of a command that parses its
// own flags. Cobra offers the names of such a command's flags, but not their values.
func completeUnparsedFlags(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
	name, value, hasValue := strings.Cut(prefix, "=")
	if !hasValue && len(args) > 0 {
		name, value = args[len(args)-1], prefix
	}
	flag := cmd.Flags().Lookup(strings.TrimLeft(name, "-"))
	if flag == nil || !strings.HasPrefix(name, "-") {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return flagCompletion(flag)(cmd, nil, value)
}

// completeFrom completes one of the names. In a comma-separated list it completes the last
// item.
func completeFrom(names func() []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		earlier := prefix[:strings.LastIndexByte(prefix, ',')+1]
		var matches []cobra.Completion
		for _, name := range names() {
			if strings.HasPrefix(earlier+name, prefix) {
				matches = append(matches, earlier+name)
			}
		}
		return matches, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeScenarios completes built-in scenarios, scenario files and directories. Shells
// offer files only if there is no other candidate, so the files are listed here too.
func completeScenarios(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
	matches, directive := completeFrom(scenarios.Names)(cmd, args, prefix)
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

func completeDirectories(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return nil, cobra.ShellCompDirectiveFilterDirs
}

func completeFiles(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return nil, cobra.ShellCompDirectiveDefault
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
