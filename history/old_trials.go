package history

import (
	"strings"

	"pestle/internal/appnote"
)

// completeClass gives a class to the note of a trial that has none. Up to release 0.6.0, only the
// trial's name said it.
func (e *Event) completeClass() {
	if e.Ev == Note && e.Channel == "" && (e.What == NoteAppTrial || e.What == NoteAppStruck || e.What == NoteAppMissed) {
		e.Channel = string(classByName(e.Pos))
	}
}

// classByName returns the class that a trial had in those releases, or "" if they had no such trial.
func classByName(trial string) appnote.Class {
	action, _, _ := strings.Cut(trial, "/")
	switch action {
	case "deploy", "stop":
		return appnote.Deployment
	case "restart":
		if strings.HasSuffix(trial, "/0") { // the first restart of a service is graceful
			return appnote.Deployment
		}
		return appnote.Crash
	case "kill", "kill-after", "kill-process", "kill-error", appnote.QuietKill, "hold", "hold-kill":
		return appnote.Crash
	case "outage":
		return appnote.Outage
	case "reset", "lost-reply", "late-reply", "http-503", "http-429", "disk-full", "idle-reset":
		return appnote.FailedCall
	case "silence", "idle-silence":
		return appnote.SilentPeer
	case "input":
		return appnote.BadInput
	}
	return ""
}
