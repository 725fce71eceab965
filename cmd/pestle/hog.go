package main

import (
	"github.com/spf13/cobra"

	"pestle/compose"
)

func hogCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "hog",
		Short:  "Exhaust a container's memory until its main process is killed (started by the harness)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := compose.ExhaustMemory(); err != nil {
				return harness(err)
			}
			return nil
		},
	}
}
