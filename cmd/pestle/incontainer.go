package main

import (
	"strings"

	"github.com/spf13/cobra"
	_ "modernc.org/sqlite" // the driver for learn.PrintSQLite

	"pestle/campaign"
	"pestle/compose"
)

func inContainerCommand() *cobra.Command {
	return &cobra.Command{
		Use:    compose.InsideCommand + " TASK",
		Short:  "Run inside a container of --world docker",
		Hidden: true,
		Args:   cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			err := compose.Inside(cmd.Context(), strings.Join(args, "\x00"), campaign.ThisBuild().Version, checkedIn(campaign.WorldDocker))
			if err != nil {
				return harness(err)
			}
			return nil
		},
	}
}
