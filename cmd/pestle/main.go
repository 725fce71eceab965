// Command pestle is a chaos-testing harness for message queues, and a durable broker built
// to pass those tests. Each subcommand has its own file and delegates its work to other
// packages.
//
//	pestle run scenarios/first-light.yaml
//	pestle broker --data-path /var/lib/pestle
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
)

// Exit codes shared by all commands.
const (
	exitPass         = 0
	exitViolation    = 1
	exitHarness      = 2
	exitInconclusive = 3
	exitUsage        = 64
)

// exitError makes the process exit with Code. Err is nil if the problem has already been
// printed.
type exitError struct {
	Code int
	Err  error
}

func (e *exitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *exitError) Unwrap() error { return e.Err }

func main() {
	// The first Ctrl-C starts a graceful shutdown; the second exits immediately.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	os.Exit(execute(ctx, rootCommand(), arguments(os.Args)))
}

// execute runs the command and returns its exit code. Any error other than an exitError
// counts as a usage error.
func execute(ctx context.Context, root *cobra.Command, args []string) int {
	root.SetArgs(args)
	err := checkSubcommand(root, args)
	if err == nil {
		err = root.ExecuteContext(ctx)
	}
	if err == nil {
		return exitPass
	}
	code := exitUsage
	var coded *exitError
	if errors.As(err, &coded) {
		code = coded.Code
		if coded.Err == nil {
			return code
		}
	}
	fmt.Fprintf(root.ErrOrStderr(), "pestle: %v\n", err)
	return code
}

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
	root.AddCommand(runCommand(), initCommand(), replayCommand(), shrinkCommand(), checkCommand(), planCommand(),
		campaignCommand(), campaignWorkerCommand(), mergeCommand(), mergeAndGateCommand(), gateCommand(), historyCommand(), serveCommand(),
		brokerCommand(), clusterCommand(), topicCommand(), channelCommand(), messageCommand(),
		workloadCommand(), stopFaultsCommand(), antithesisCommand(), agentCommand(), hogCommand(), payDebtsCommand(),
		doctorCommand(), linuxOnly(downCommand()), benchCommand(), selftestCommand(), systemsCommand(), linuxOnly(trackRecordCommand()), versionCommand())
	addVersionFlag(root)
	addHelpCommand(root)
	addCompletionCommand(root)
	groupCommands(root)
	explainUsageErrors(root)
	registerCompletions(root)
	return root
}
