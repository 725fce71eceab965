package reports

import (
	"strings"

	"pestle/internal/format"
	"pestle/internal/setup"
	"pestle/internal/worlds"
	"pestle/services/report"
	"pestle/systems/target"
)

// This file says whose fault it is that a run ended with an error.

const (
	setupHeadline    = "The target could not be set up, so nothing was tested"
	systemFileAdvice = "Correct the file that target.file names, and test it with pestle systems check."
)

// setupError is an error that the user has to correct.
type setupError struct{ headline, cause, advice string }

// setupError describes the run's error. It reports false if there is none, or if Pestle itself failed.
func (r Run) setupError() (setupError, bool) {
	text := r.HarnessError
	service, byService := report.ExplainError(text)
	switch p, marked := setup.Parse(text); {
	case r.serviceState().Struck > 0 && (marked || byService): // the run had got beyond its setup
		return setupError{}, false
	case r.Client.broken():
		return setupError{brokenClientHeadline, text, ""}, true
	case marked && !byService:
		return setupError{setupHeadline, p.Cause, p.Advice}, true
	case !marked && strings.Contains(text, target.SetupFailure):
		return setupError{setupHeadline, text, systemFileAdvice}, true
	case byService:
		return setupError{service.Headline, service.Cause, service.Advice}, true
	case aboutCommand.MatchString(text):
		return setupError{commandHeadline, text, ""}, true
	}
	return setupError{}, false
}

// errorHeadline returns the headline of a run that ended with an error.
func (r Run) errorHeadline() string {
	if e, ok := r.setupError(); ok {
		return e.headline
	}
	if struck := r.serviceState().Struck; struck > 0 {
		return "The run ended with an error after " + format.Counted(struck, "fault")
	}
	return harnessErrorHeadline
}

// causeLines formats the cause for the terminal. It had several indented lines before they were joined with
// semicolons.
func (e setupError) causeLines() (text string) {
	label := "cause"
	for line := range strings.SplitSeq(e.cause, ";   ") {
		text, label = text+verbatim(label, line), ""
	}
	return text
}

func (r Run) hasSetupError() bool {
	_, found := r.setupError()
	return found
}

// doctorCommand returns the command that checks the run's world, or the run's own command if
// pestle doctor has no checks for that world.
func (r Run) doctorCommand() string {
	switch {
	case worlds.Has(r.World, worlds.Emulated):
		return "pestle doctor --world " + r.World
	case worlds.IsSimulated(r.World), worlds.Has(r.World, worlds.ExistingCluster):
		return r.Command
	}
	return "pestle doctor"
}
