// Command pestle is a chaos-testing harness for message queues, and a durable broker built
// to pass those tests. Each subcommand has its own file and delegates its work to other
// packages.
//
//	pestle run hazards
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
		Long: `Pestle tests message brokers and their services under crashes, outages and disk
faults, and checks every message. It includes a replicated broker of its own.`,
		Example: `  pestle run hazards     # test a simulated cluster, in seconds
  # Run a campaign, reproduce a failure from its seed, and gate a release:
  pestle campaign hazards --world docker --seeds 4 --out nightly  # needs Docker
  pestle run first-light --seed 7 --set target.durability=memory  # exit 1
  pestle gate nightly   # needs a campaign
  pestle init --app go   # write an example service, and a test of it
  pestle broker          # run Pestle's broker; needs the ports 4150 and 4151`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(runCommand(), initCommand(), replayCommand(), shrinkCommand(), checkCommand(), reportCommand(), packCommand(), planCommand(), scenariosCommand(),
		campaignCommand(), campaignWorkerCommand(), shrinkWorkerCommand(), mergeCommand(), mergeAndGateCommand(), gateCommand(), historyCommand(), serveCommand(),
		workloadCommand(), stopFaultsCommand(), antithesisCommand(), agentCommand(), chaosBrokerCommand(), hogCommand(), vmGuestCommand(), inContainerCommand(), payDebtsCommand(),
		doctorCommand(), downCommand(), benchCommand(), exploreCommand(), exploreWorkerCommand(), selftestCommand(), systemsCommand(), linuxOnly(trackRecordCommand()), versionCommand())
	cli.StopOnHangup(root.Commands()...)
	root.AddCommand(command.Commands(command.RealMachine{})...)
	command.AddNeeds(root)
	addVersionFlag(root)
	cli.AddHelpCommand(root)
	cli.AddCompletionCommand(root)
	groupCommands(root)
	hideMaintainerTools(root) // after StopOnHangup, which skips hidden commands
	shortenHelp(root)
	cli.ExplainUsageErrors(root)
	cli.RegisterCompletions(root, argumentCompletion, flagCompletion)
	return root
}
