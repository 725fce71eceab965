package main

import (
	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/checker"
	"pestle/run/driver"
	"pestle/run/process"
	"pestle/scenarios"
)

func harnessCommand() *cobra.Command {
	return &cobra.Command{
		Use:   process.HarnessCommand + " RUNDIR",
		Short: "Be the harness of a run that skips idle time",
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := process.ServeOnClock(cmd.Context(), args[0], checkedIn(campaign.WorldProcess)); err != nil {
				return harness(err)
			}
			return nil
		},
	}
}

// checkedIn returns the function that connects a harness in a process of its own with a checker.
func checkedIn(world string) func(scenarios.Plan) driver.Options {
	return func(plan scenarios.Plan) driver.Options {
		return campaign.Judged(checker.New(campaign.Config(plan, world)), world)
	}
}
