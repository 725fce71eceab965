package reports

import "regexp"

// The headline of a run that a command fault has ended, and the hint for one that it has left
// inconclusive.
const (
	commandHeadline = "A command of the scenario did not work, so the run says nothing about the target"
	commandAdvice   = "Correct the command in the scenario. Its output is in logs/command-N.log in the run directory. If a script exists but is not found, check its #! line and its line endings."
)

// aboutCommand matches the errors and reasons that the program of a command fault causes.
var aboutCommand = regexp.MustCompile(`\bcommand of fault \d|\bfault \d+ \(command\)`)
