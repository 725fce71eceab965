package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"pestle/run/quiet"
)

func stopFaultsCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "stop-faults SECONDS",
		Short:  "Pause fault injection (called by a workload)",
		Hidden: true,
		Long: fmt.Sprintf(`A workload process calls this command to pause fault injection. The harness heals
the active faults and restarts killed processes. The command returns when every
process is ready, and faults resume SECONDS after that (1 to %d). If requests
overlap, faults resume when the last one expires.

It behaves like the Antithesis command of the same name, so one workload runs on
both platforms. The path of the command is in %s.
The harness sets %s to the directory through which it takes requests.

Exit codes: 0 faults are stopped; 2 no harness is running, or it cannot stop the
faults; 64 usage error.`,
			quiet.MaxSeconds, quiet.Variable, quiet.DirVariable),
		Example: `  [ -n "$ANTITHESIS_STOP_FAULTS" ] && "$ANTITHESIS_STOP_FAULTS" 60   # in a workload, under Pestle or Antithesis
  pestle stop-faults 60                                              # the same as a pestle subcommand`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			seconds, err := strconv.Atoi(args[0])
			if err != nil || seconds < 1 || seconds > quiet.MaxSeconds {
				return fmt.Errorf("stop-faults %.40q: SECONDS must be a whole number from 1 to %d", args[0], quiet.MaxSeconds)
			}
			if _, err := quiet.Ask(cmd.Context(), os.Getenv(quiet.DirVariable), seconds); err != nil {
				if errors.Is(err, quiet.ErrNoHarness) {
					err = fmt.Errorf("stop-faults: %w; this command works only in a process that the harness started for a run", err)
				}
				return &exitError{Code: exitHarness, Err: err}
			}
			fmt.Fprintf(cmd.OutOrStdout(), "faults stopped for %d s: every fault has ended and every process is ready\n", seconds)
			return nil
		},
	}
}
