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
	err := root.ExecuteContext(ctx)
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
		Short: "Grind message queues until they crack",
		Long: `Pestle runs a message queue under load, injects faults, and judges from the
recorded history whether it kept its promises. It also is a durable broker
that speaks NSQ's protocol.`,
		Example: `  pestle run scenarios/first-light.yaml             # break our broker, or fail to
  pestle run scenarios/first-light.yaml --seed 7    # another plan
  pestle check runs/first-light-7                   # judge a saved run again
  pestle broker --data-path /tmp/data               # just the broker`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return fmt.Errorf("%w; %s --help tells which flags there are", err, cmd.CommandPath())
	})
	root.AddCommand(runCommand(), initCommand(), replayCommand(), shrinkCommand(), checkCommand(), planCommand(),
		campaignCommand(), campaignWorkerCommand(), mergeCommand(), mergeAndGateCommand(), gateCommand(), historyCommand(), serveCommand(),
		brokerCommand(), clusterCommand(), workloadCommand(), stopFaultsCommand(), antithesisCommand(), agentCommand(), hogCommand(), payDebtsCommand(),
		doctorCommand(), linuxOnly(downCommand()), benchCommand(), selftestCommand(), systemsCommand(), linuxOnly(trackRecordCommand()), versionCommand())
	addVersionFlag(root)
	explainArguments(root)
	return root
}

// explainArguments adds the usage line to the argument errors of cmd and all its
// subcommands.
func explainArguments(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		explainArguments(sub)
	}
	if fits := cmd.Args; fits != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := fits(cmd, args); err != nil {
				return fmt.Errorf("%w; use %s, and see %s --help", err, cmd.UseLine(), cmd.CommandPath())
			}
			return nil
		}
	}
}
