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
		Short: "Chaos testing for message queues",
		Long: `Pestle runs a message queue under load, injects faults, and checks the recorded
history for lost, corrupted, reordered and stuck messages. It also includes a
durable, replicated broker that speaks the NSQ protocol.

Exit codes: 0 pass, 1 violation, 2 harness error, 3 inconclusive, 64 usage error.`,
		Example: `  pestle run first-light --world sim         # test Pestle's own broker in simulation
  pestle init kafka                          # write a scenario for another system
  pestle campaign swarm --seeds 200          # run many seeds and group the failures
  pestle broker --data-path /var/lib/pestle  # run the broker`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(runCommand(), initCommand(), replayCommand(), shrinkCommand(), checkCommand(), reportCommand(), packCommand(), planCommand(), scenariosCommand(),
		campaignCommand(), campaignWorkerCommand(), mergeCommand(), mergeAndGateCommand(), gateCommand(), historyCommand(), serveCommand(),
		workloadCommand(), stopFaultsCommand(), antithesisCommand(), agentCommand(), hogCommand(), vmGuestCommand(), inContainerCommand(), payDebtsCommand(),
		doctorCommand(), downCommand(), benchCommand(), exploreCommand(), exploreWorkerCommand(), selftestCommand(), systemsCommand(), linuxOnly(trackRecordCommand()), versionCommand())
	root.AddCommand(command.Commands(brokerMachine())...)
	addVersionFlag(root)
	cli.AddHelpCommand(root)
	cli.AddCompletionCommand(root)
	groupCommands(root)
	cli.ExplainUsageErrors(root)
	cli.RegisterCompletions(root, argumentCompletion, flagCompletion)
	return root
}
