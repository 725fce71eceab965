package main

import (
	"github.com/spf13/cobra"

	"pestle/compose/hog"
)

// hogMaxBytes caps the memory that `pestle hog` allocates, so that it does no harm if it is
// started by mistake without a memory limit.
const hogMaxBytes = 1 << 30

func hogCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "hog",
		Short:  "Exhaust a container's memory until its main process is killed (started by the harness)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := hog.Starve(1, hogMaxBytes); err != nil {
				return harness(err)
			}
			return nil
		},
	}
}
