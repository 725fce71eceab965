package report

import (
	"regexp"
	"strings"
)

// This file recognises the errors that a service causes.

// SetupHeadline is the headline of a run whose application could not be run.
const SetupHeadline = "The application could not be run, so nothing was tested"

// NoEffectAdvice is the hint for a run in which the application never had an effect.
const NoEffectAdvice = "Check that the application reads the queue that gets the inputs, at the addresses that Pestle gives it, and that it accepts application.input. If it only starts slowly, raise phases.warm_up.within. A job that is delayed by more than 10 minutes cannot be tested, so shorten that delay."

// noEffectError starts the harness error of such a run.
const noEffectError = "the application had no effect"

// applicationError matches the errors that the application's commands cause.
var applicationError = regexp.MustCompile(`^(` + noEffectError + `|the application exited|application\.|find the (program of )?application|(start |set up )?application-|prepare the process )|application\.send\.command `)

// ExplainError reports whether the commands of a service have caused a run's error. It also returns a hint, or "".
func ExplainError(text string) (advice string, caused bool) {
	if strings.HasPrefix(text, noEffectError) {
		return NoEffectAdvice, true
	}
	return "", applicationError.MatchString(text)
}
