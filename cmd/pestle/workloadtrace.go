package main

import (
	"github.com/spf13/cobra"

	"pestle/run/client"
)

// exitNotStarted is the code with which a shell says that it cannot find a command.
const exitNotStarted = 127

func traceCommand() *cobra.Command {
	var dir, instance, service string
	cmd := &cobra.Command{
		Use:   "trace --dir DIR --instance NAME --service NAME -- COMMAND...",
		Short: "Run a service and report its reads and writes to the harness",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return &exitError{Code: exitNotStarted, Err: client.Trace(cmd.Context(), dir, instance, service, args)}
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "directory of the harness's socket")
	flags.StringVar(&instance, "instance", "", "name of the process in the plan")
	flags.StringVar(&service, "service", "", "name that all instances of the program share")
	return cmd
}
