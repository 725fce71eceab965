package cli

import (
	"fmt"
	"regexp"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
)

// AddHelpCommand adds cobra's help command and makes an unknown topic a usage error.
func AddHelpCommand(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"}) // it was just added
	help.Short = "Show the help of a command"
	help.Long = "Help shows the help of a command, like the command's --help flag."
	help.Example = "  pestle help run\n  pestle help cluster status"
	help.PreRunE = func(_ *cobra.Command, topic []string) error { return checkSubcommand(root, topic) }
}

// checkSubcommand returns an error if the command line names a subcommand that does not
// exist. It runs before the flags are parsed, so that a mistyped subcommand is not
// reported as an unknown flag, or hidden by --help.
func checkSubcommand(root *cobra.Command, args []string) error {
	cmd, rest, _ := root.Find(args) // Find fails only for an unknown command, which is reported below
	if !cmd.HasSubCommands() || len(rest) == 0 || strings.HasPrefix(rest[0], "-") {
		return nil
	}
	if rest[0] == cobra.ShellCompRequestCmd || rest[0] == cobra.ShellCompNoDescRequestCmd {
		return nil // cobra adds these commands only when it executes them
	}
	return unknownCommand(cmd, rest[0])
}

// unknownCommand returns the error for a subcommand that parent does not have. It suggests
// similar names or, if there are none, lists the subcommands.
func unknownCommand(parent *cobra.Command, name string) error {
	parent.SuggestionsMinimumDistance = 2
	problem := fmt.Sprintf("unknown command %.80q for %q", name, parent.CommandPath())
	if similar := parent.SuggestionsFor(name); len(similar) > 0 && name != "" {
		return fmt.Errorf("%s; did you mean %s?", problem, strings.Join(similar, " or "))
	}
	var names []string
	for _, sub := range parent.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
		}
	}
	if !parent.HasParent() || len(names) == 0 {
		return fmt.Errorf("%s; see %s --help for the commands", problem, parent.CommandPath())
	}
	return fmt.Errorf("%s; use one of: %s", problem, strings.Join(names, ", "))
}

// HelpOnly is the annotation of a command that only groups its subcommands.
const HelpOnly = "helpOnly"

func init() {
	cobra.AddTemplateFunc("withoutBooleanValues", withoutBooleanValues)
}

// flagColumn matches the first column of a line in a list of flags, with its padding.
var flagColumn = regexp.MustCompile(`(?m)^( +-.*?)(?:\[=true\|false\])? {3,}`)

// withoutBooleanValues removes the "[=true|false]" that pflag appends to every Boolean flag
// in a list of flags, and aligns the descriptions again.
func withoutBooleanValues(flags string) string {
	var aligned strings.Builder
	columns := tabwriter.NewWriter(&aligned, 0, 0, 3, ' ', 0)
	fmt.Fprint(columns, flagColumn.ReplaceAllString(flags, "$1\t"))
	_ = columns.Flush() // a strings.Builder does not fail
	return aligned.String()
}

// ExplainUsageErrors makes the usage errors of root and all its subcommands say what to
// type instead.
func ExplainUsageErrors(root *cobra.Command) {
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return fmt.Errorf("%w; see %s --help for the flags", err, cmd.CommandPath())
	})
	root.SetUsageTemplate(strings.NewReplacer(
		"{{if .Runnable}}", "{{if and .Runnable (not .Annotations."+HelpOnly+")}}",
		".FlagUsages", ".FlagUsages | withoutBooleanValues",
	).Replace(root.UsageTemplate()))
	Walk(root, func(cmd *cobra.Command) {
		switch validate := cmd.Args; {
		case cmd.DisableFlagParsing:
			// The arguments include the flags, and the command checks them itself.
		case cmd.HasSubCommands():
			rejectUnknownSubcommands(cmd)
		case validate != nil:
			cmd.Args = func(cmd *cobra.Command, args []string) error {
				if err := validate(cmd, args); err != nil {
					return argumentError(cmd, args, err)
				}
				return nil
			}
		}
	})
}

// rejectUnknownSubcommands makes any argument of parent an unknown-command error.
func rejectUnknownSubcommands(parent *cobra.Command) {
	parent.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknownCommand(cmd, args[0])
		}
		return nil
	}
	if !parent.Runnable() {
		// Cobra validates the arguments of runnable commands only.
		parent.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
		parent.Annotations = map[string]string{HelpOnly: "true"}
	}
}

// argumentError adds the usage line to an error about the arguments of cmd, and names the
// missing or surplus argument where it can.
func argumentError(cmd *cobra.Command, args []string, err error) error {
	switch name := ArgumentName(cmd); {
	case name == "" && len(args) > 0:
		err = fmt.Errorf("unexpected argument %.80q", args[0])
	case name != "" && len(args) == 0 && !strings.Contains(cmd.Use, "["+name):
		err = fmt.Errorf("missing argument %s", name)
	}
	return fmt.Errorf("%w; usage: %s (see %s --help)", err, cmd.UseLine(), cmd.CommandPath())
}

// ArgumentName returns the placeholder of the first positional argument in the usage line
// of cmd, such as SCENARIO, or "" if there is none.
func ArgumentName(cmd *cobra.Command) string {
	words := strings.Fields(cmd.Use)
	for i := 1; i < len(words); i++ {
		word := strings.TrimPrefix(words[i], "[")
		if !strings.HasPrefix(word, "-") {
			name, _, _ := strings.Cut(word, "[")
			return strings.TrimRight(name, "]….")
		}
		if !strings.HasSuffix(word, "]") {
			i++ // skip the flag's value
		}
	}
	return ""
}

// Walk calls visit for cmd and all commands below it, parents first.
func Walk(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, sub := range cmd.Commands() {
		Walk(sub, visit)
	}
}
