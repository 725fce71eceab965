package reports

import (
	"strings"

	"pestle/systems/target"
)

// The headline and the hint of a run whose system file does not start its system.
const (
	setupHeadline = "The system could not be started, so the run says nothing about it"
	setupAdvice   = "Correct the file that target.file names, and test it with pestle systems check."
)

// setupFailed reports whether a mistake in the system file ended the run.
func (r Run) setupFailed() bool { return strings.Contains(r.HarnessError, target.SetupFailure) }
