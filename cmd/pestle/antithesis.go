package main

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"pestle/antithesis"
	"pestle/campaign"
)

// needsTemplate is the first line of the examples of pestle antithesis and its subcommands.
const needsTemplate = "  # Needs the containers of the test template:\n"

func antithesisCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "antithesis",
		Short: "Run a command of the Antithesis test template",
		Long: `These are the commands of Pestle's Antithesis test template. In the workload image,
scripts in /opt/antithesis/test/v1/pestle run them, and setup is the container's
entry point. docs/guides/other-tools.md explains how to use them with and without
the Antithesis platform.

Environment variables and their defaults:
  PESTLE_NSQD_TCP      127.0.0.1:4150  TCP address of each broker, comma-separated
  PESTLE_NSQD_HTTP     127.0.0.1:4151  HTTP address of each broker, in the same order
  PESTLE_STATE         /run/pestle     directory shared by all workload containers
  PESTLE_DRAIN_WITHIN  2m              time allowed to consume the backlog after faults stop;
                                       producers and consumers each get half of it to make progress

Exit codes: 0 done, or no broker was reachable; 1 violation; 2 the workload itself
failed; 64 usage error.`,
		Example: needsTemplate + `  pestle antithesis setup &
  pestle antithesis first_topic
  pestle antithesis parallel_driver_produce & pestle antithesis parallel_driver_consume; wait
  pestle antithesis finally_verdict`,
	}
	setup := &cobra.Command{
		Use: "setup", Short: "Wait for the brokers, then signal that setup is complete", Args: cobra.NoArgs,
		Example: needsTemplate + "  pestle antithesis setup &   # keeps running until it is stopped",
		RunE:    withAntithesisSettings(antithesis.Setup),
	}
	cmd.AddCommand(setup)
	for _, c := range antithesis.Commands() {
		cmd.AddCommand(&cobra.Command{
			Use: c.Name, Short: c.Short, Example: needsTemplate + "  pestle antithesis " + c.Name,
			Args: cobra.NoArgs, RunE: withAntithesisSettings(c.Run),
		})
	}
	return cmd
}

// withAntithesisSettings adapts run to a cobra command: it reads the settings from
// environment variables and maps run's error to an exit code.
func withAntithesisSettings(run func(context.Context, antithesis.Settings) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		settings, err := antithesis.FromEnvironment(os.Getenv)
		if err != nil {
			return err
		}
		settings.Release = campaign.Environment().Pestle
		switch err := run(cmd.Context(), settings); {
		case errors.Is(err, antithesis.ErrViolation):
			return &exitError{Code: exitViolation, Err: err}
		case err != nil:
			return &exitError{Code: exitHarness, Err: err}
		}
		return nil
	}
}
