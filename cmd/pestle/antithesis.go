package main

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"pestle/antithesis"
	"pestle/campaign"
)

func antithesisCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "antithesis",
		Short: "Be a command of an Antithesis test template (its composer starts these)",
		Long: `The commands of the test template in /opt/antithesis/test/v1/pestle of Pestle's
workload image, where links of the same names run them, and setup, the entry
point of the workload's container. docs/guides/antithesis.md explains how to use them
with and without the platform.

Environment, with its defaults:
  PESTLE_NSQD_TCP      127.0.0.1:4150   host:port of each broker, with commas between them
  PESTLE_NSQD_HTTP     127.0.0.1:4151   of their HTTP interfaces, in the same order
  PESTLE_STATE         /run/pestle      directory that all containers of the workload share
  PESTLE_DRAIN_WITHIN  2m               until nothing may be left, once faults have stopped

Exit codes: 0 the work was done, or no broker could be reached · 1 what must never
happen · 2 the workload itself failed · 64 wrong usage.`,
		Example: `  pestle antithesis setup &
  pestle antithesis first_topic
  pestle antithesis parallel_driver_produce & pestle antithesis parallel_driver_consume; wait
  pestle antithesis finally_verdict`,
	}
	setup := &cobra.Command{
		Use: "setup", Short: "Wait for the brokers, say that the test may begin, and stay", Args: cobra.NoArgs,
		RunE: withAntithesisSettings(antithesis.Setup),
	}
	cmd.AddCommand(setup)
	for _, c := range antithesis.Commands() {
		cmd.AddCommand(&cobra.Command{Use: c.Name, Short: c.Short, Args: cobra.NoArgs, RunE: withAntithesisSettings(c.Run)})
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
			return &exitError{exitViolation, err}
		case err != nil:
			return &exitError{exitHarness, err}
		}
		return nil
	}
}
