package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// AddCompletionCommand adds cobra's completion command, with examples.
func AddCompletionCommand(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	cmd, _, _ := root.Find([]string{"completion"}) // it was just added
	cmd.Short = "Print a shell completion script"
	cmd.Long = `Completion prints a script that makes your shell complete Pestle's commands,
flags, scenario names and flag values. The help of each subcommand explains how
to install the script permanently.`
	examples := map[string]string{
		"bash":       "  source <(pestle completion bash)   # needs bash-completion",
		"zsh":        "  source <(pestle completion zsh)   # needs zsh",
		"fish":       "  pestle completion fish | source   # needs fish",
		"powershell": "  pestle completion powershell | Out-String | Invoke-Expression   # needs PowerShell",
	}
	var all []string
	for _, shell := range cmd.Commands() {
		shell.Short, shell.Example = "Print the completion script for "+shell.Name(), strings.ReplaceAll(examples[shell.Name()], "pestle", root.Name())
		all = append(all, shell.Example)
	}
	cmd.Example = strings.Join(all, "\n")
}

// RegisterCompletions sets the completion of the arguments and flag values of every
// command that does not define its own.
func RegisterCompletions(root *cobra.Command, arguments func(*cobra.Command) cobra.CompletionFunc, values func(*pflag.Flag) cobra.CompletionFunc) {
	Walk(root, func(cmd *cobra.Command) {
		if cmd.ValidArgsFunction == nil {
			cmd.ValidArgsFunction = arguments(cmd)
		}
		if cmd.DisableFlagParsing {
			cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
				return completeUnparsedFlags(cmd, args, prefix, values)
			}
		}
		register := func(flag *pflag.Flag) {
			// This fails only if the flag already has a completion, which then stays.
			_ = cmd.RegisterFlagCompletionFunc(flag.Name, values(flag))
		}
		cmd.Flags().VisitAll(register)
		cmd.PersistentFlags().VisitAll(register)
	})
}

// completeUnparsedFlags completes the flags and flag values of a command that parses its
// own flags. Cobra offers the names of such a command's flags, but not their values.
func completeUnparsedFlags(cmd *cobra.Command, args []string, prefix string, values func(*pflag.Flag) cobra.CompletionFunc) ([]cobra.Completion, cobra.ShellCompDirective) {
	name, value, hasValue := strings.Cut(prefix, "=")
	if !hasValue && len(args) > 0 {
		name, value = args[len(args)-1], prefix
	}
	flag := cmd.Flags().Lookup(strings.TrimLeft(name, "-"))
	if flag == nil || !strings.HasPrefix(name, "-") {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return values(flag)(cmd, nil, value)
}

// CompleteFrom completes one of the names. In a comma-separated list it completes the last
// item.
func CompleteFrom(names func() []string) cobra.CompletionFunc {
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

// CompleteDirectories completes the name of a directory.
func CompleteDirectories(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return nil, cobra.ShellCompDirectiveFilterDirs
}

// CompleteFiles completes the name of a file.
func CompleteFiles(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return nil, cobra.ShellCompDirectiveDefault
}

// ArgumentCompletion chooses the completion of a command's arguments from their
// placeholder in its usage line.
func ArgumentCompletion(cmd *cobra.Command) cobra.CompletionFunc {
	switch ArgumentName(cmd) {
	case "FOLDER", "DIRECTORY", "DIR":
		return CompleteDirectories
	case "", "NODE", "SECONDS":
		return cobra.NoFileCompletions
	}
	return CompleteFiles
}

// CompleteValues completes one of a fixed list of values.
func CompleteValues(list ...string) cobra.CompletionFunc {
	return CompleteFrom(func() []string { return list })
}

// FlagCompletion chooses the completion of a flag's value from the flag's name or from
// the placeholder in its usage text.
func FlagCompletion(flag *pflag.Flag) cobra.CompletionFunc {
	switch flag.Name {
	case "durability":
		return CompleteValues("fsync", "memory")
	case "log-level":
		return CompleteValues("debug", "info", "warn", "error", "fatal")
	case "log-format":
		return CompleteValues("text", "json")
	case "group":
		return CompleteValues("all", "metadata")
	case "data-path", "dir", "import":
		return CompleteDirectories
	case "out", "file", "plan", "policy":
		return CompleteFiles
	}
	switch placeholder, _ := pflag.UnquoteUsage(flag); strings.ToLower(placeholder) {
	case "directory", "folder", "dir":
		return CompleteDirectories
	case "file", "path":
		return CompleteFiles
	}
	return cobra.NoFileCompletions
}
