// Command pestled is Pestle's broker and its tools, without the chaos harness. It has the
// same broker commands as pestle, and runs the broker if it is given only flags, as nsqd
// does.
//
//	pestled --data-path /var/lib/pestle
//	pestled cluster status
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pestle/broker/command"
	"pestle/internal/buildinfo"
	"pestle/internal/cli"
)

func main() { cli.Main(rootCommand(), arguments(os.Args[1:])) }

// arguments inserts the broker command if args name no command and do not ask for help.
func arguments(args []string) []string {
	switch {
	case len(args) > 0 && !strings.HasPrefix(args[0], "-"):
		return args
	case len(args) == 1 && slices.Contains([]string{"-h", "-help", "--help"}, args[0]):
		return []string{"--help"}
	}
	return append([]string{"broker"}, args...)
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "pestled",
		Short: "A durable, replicated message broker that speaks NSQ's protocol",
		Long: `Pestled is a durable, replicated message broker that speaks NSQ's protocol,
together with the tools that operate it.

Without a command, pestled runs the broker and takes nsqd's flags. They are
listed by: pestled broker --help`,
		Example: `  pestled --data-path /var/lib/pestle  # run the broker; needs that directory
  pestled cluster status               # show its nodes; needs a running broker`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	cobra.EnableCommandSorting = false
	root.AddCommand(command.Commands(command.RealMachine{})...)
	command.AddNeeds(root)
	renameInHelp(root)
	root.AddCommand(versionCommand())
	cli.AddHelpCommand(root)
	help, _, _ := root.Find([]string{"help"}) // it was just added
	help.Example = "  pestled help broker\n  pestled help cluster status"
	cli.AddCompletionCommand(root)
	cli.ExplainUsageErrors(root)
	cli.RegisterCompletions(root, cli.ArgumentCompletion, cli.FlagCompletion)
	return root
}

// renameInHelp makes the command lines in the help texts start with pestled instead of pestle.
func renameInHelp(root *cobra.Command) {
	commandLine := regexp.MustCompile(`(^|[^\w/-])pestle (` + strings.Join(command.Names(), "|") + `)\b`)
	cli.Walk(root, func(cmd *cobra.Command) {
		cmd.Long = commandLine.ReplaceAllString(cmd.Long, "${1}pestled $2")
		cmd.Example = commandLine.ReplaceAllString(cmd.Example, "${1}pestled $2")
	})
}

func versionCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Long:    "Version prints the version, the commit, the Go release and the platform of this\nbuild.",
		Example: "  pestled version\n  pestled version --json | jq -r .commit   # needs jq",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if asJSON {
				err = json.NewEncoder(cmd.OutOrStdout()).Encode(buildinfo.This())
			} else {
				_, err = fmt.Fprintln(cmd.OutOrStdout(), buildinfo.This().Line("pestled"))
			}
			if err != nil {
				return cli.Failure(err)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the version as one JSON object")
	return cmd
}
