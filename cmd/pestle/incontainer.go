package main

import (
	"github.com/spf13/cobra"

	"pestle/campaign"
	"pestle/checker"
	"pestle/compose"
	"pestle/run/driver"
	"pestle/scenarios"
)

func inContainerCommand() *cobra.Command {
	return &cobra.Command{
		Use:    compose.InsideCommand + " TASK",
		Short:  "Run inside a container of --world docker",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			err := compose.Inside(cmd.Context(), args[0], campaign.ThisBuild().Version, func(plan scenarios.Plan) driver.Options {
				check := checker.New(campaign.Config(plan, campaign.WorldDocker))
				return driver.Options{Sink: check.Observe, Overdue: check.Overdue, Broken: check.Broken}
			})
			if err != nil {
				return harness(err)
			}
			return nil
		},
	}
}
