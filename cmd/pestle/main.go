// Command pestle is a chaos-testing harness for message queues, and a durable broker built
// to pass those tests. Each subcommand has its own file and delegates its work to other
// packages.
//
//	pestle run scenarios/first-light.yaml
//	pestle broker --data-path /var/lib/pestle
package main

import (
	"os"

	"github.com/spf13/cobra"

	"pestle/broker/command"
	"pestle/internal/cli"
)

// Short names for the exit codes, which nearly every command uses.
const (
	exitPass         = cli.ExitPass
	exitViolation    = cli.ExitViolation
	exitHarness      = cli.ExitHarness
	exitInconclusive = cli.ExitInconclusive
	exitUsage        = cli.ExitUsage
)

type exitError = cli.ExitError

func main() { cli.Main(rootCommand(), arguments(os.Args)) }

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "pestle",
		Short: "Chaos testing for message queues and their services",
		Long: `Pestle finds out whether your service, or its message queue, loses or repeats
work. It runs them under crashes and outages, and checks every message.`,
		Example: `  pestle init           # start from your Compose project, service or broker
  pestle run app.yaml   # inject faults, and name the one that loses work
  pestle scenarios      # list the built-in tests of brokers`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(runCommand(), initCommand(), replayCommand(), shrinkCommand(), checkCommand(), reportCommand(), packCommand(), planCommand(), scenariosCommand(),
		campaignCommand(), campaignWorkerCommand(), shrinkWorkerCommand(), mergeCommand(), mergeAndGateCommand(), gateCommand(), historyCommand(), serveCommand(),
		workloadCommand(), stopFaultsCommand(), antithesisCommand(), agentCommand(), chaosBrokerCommand(), hogCommand(), vmGuestCommand(), inContainerCommand(), payDebtsCommand(),
		doctorCommand(), downCommand(), benchCommand(), exploreCommand(), exploreWorkerCommand(), selftestCommand(), systemsCommand(), linuxOnly(trackRecordCommand()), versionCommand())
	root.AddCommand(command.Commands(brokerMachine())...)
	addVersionFlag(root)
	cli.AddHelpCommand(root)
	cli.AddCompletionCommand(root)
	groupCommands(root)
	shortenHelp(root)
	cli.ExplainUsageErrors(root)
	cli.RegisterCompletions(root, argumentCompletion, flagCompletion)
	return root
}
