package report

import (
	"regexp"
	"strings"

	"pestle/internal/setup"
)

// This file recognises the errors that a service causes.

// setupHeadline is the headline of a run whose application could not be run.
const setupHeadline = "The application could not be run, so nothing was tested"

// NoEffectAdvice is the hint for a run in which the application never had an effect.
const NoEffectAdvice = "Check that the application reads the queue that gets the inputs, at the addresses that Pestle gives it, and that it accepts application.input. If it only starts slowly, raise phases.warm_up.within. A job that is delayed by more than 10 minutes cannot be tested, so shorten that delay."

// noEffectError starts the harness error of such a run.
const noEffectError = "the application had no effect"

// applicationError matches the errors that the application's commands cause.
var applicationError = regexp.MustCompile(`^(` + noEffectError + `|the application exited|application\.|find the (program of )?application|(start |set up )?application-|prepare the process )|application\.send\.command `)

// SetupError is an error that the owner of the service has to correct.
type SetupError struct{ Headline, Cause, Advice string }

// ExplainError describes the error of a run. It reports false unless the service or its commands have caused it.
func ExplainError(text string) (SetupError, bool) {
	switch p, marked := setup.Parse(text); {
	case marked:
		return SetupError{setupHeadline, p.Cause, p.Advice}, p.Part == setup.Application
	case strings.HasPrefix(text, noEffectError):
		return SetupError{setupHeadline, text, NoEffectAdvice}, true
	}
	return SetupError{setupHeadline, text, ""}, applicationError.MatchString(text)
}
