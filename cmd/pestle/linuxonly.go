package main

import (
	"github.com/spf13/cobra"

	"pestle/internal/platform"
)

// linuxOnly makes a command refuse to start on another operating system.
func linuxOnly(cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := platform.RequireLinux(cmd.CommandPath(), ""); err != nil {
			return err
		}
		return run(cmd, args)
	}
	return cmd
}
