package main

import (
	"github.com/spf13/cobra"

	"pestle/run/client"
)

// exitNotStarted is the code with which a shell says that it cannot find a command.
const exitNotStarted = 127

func traceCommand() *cobra.Command {
	var launcher client.Launcher
	cmd := &cobra.Command{
		Use:   "trace --dir DIR --instance NAME --service NAME -- COMMAND...",
		Short: "Run a service and report its reads and writes to the harness",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			launcher.Args = args
			return &exitError{Code: exitNotStarted, Err: client.Launch(cmd.Context(), launcher)}
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&launcher.Dir, "dir", "", "directory of the harness's socket")
	flags.StringVar(&launcher.Instance, "instance", "", "name of the process in the plan")
	flags.StringVar(&launcher.Service, "service", "", "name that all instances of the program share")
	flags.StringVar(&launcher.Files, "files", "", "report only the file operations in this directory")
	flags.BoolVar(&launcher.OnlySyncs, "only-syncs", false, "of the file operations, report only sync and syncfs")
	flags.StringVar((*string)(&launcher.Clock), "clock", "", "lead or follow the run's clock, which skips idle time")
	flags.BoolVar(&launcher.ClockOnly, "clock-only", false, "report no reads and writes")
	flags.StringVar(&launcher.ClockDir, "clock-dir", "", "directory of the clock's socket, if it is not --dir")
	flags.BoolVar(&launcher.UnderInit, "under-init", false, "exit as soon as the command does, as a container's init would")
	flags.BoolVar(&launcher.DropPtrace, "drop-ptrace", false, "take CAP_SYS_PTRACE from the command")
	flags.StringSliceVar(&launcher.Borrowed, "borrowed", nil, "capabilities to take from the command, such as KILL")
	return cmd
}
