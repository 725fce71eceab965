package report

import (
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
)

// CallFault is a standard fault that the journal of faults does not have, because it acts on a call or an
// input and not on a process.
type CallFault struct {
	Kind       string
	TookEffect bool
}

// CallFaults returns those faults, in the order of the run.
func (r Run) CallFaults() (list []CallFault) {
	if r.Application == nil {
		return nil
	}
	for _, trial := range r.Application.Trials {
		action, _, _ := strings.Cut(trial.Name, "/")
		class := appnote.Class(trial.Class)
		if class == appnote.FailedCall || class == appnote.SilentPeer || class == appnote.BadInput || action == history.AtStepHold {
			list = append(list, CallFault{callKind(action), trial.TookEffect})
		}
	}
	return list
}

// callKind keeps a fault on one call apart from a listed fault of the same name, such as silence.
func callKind(action string) string {
	if action == "input" {
		return "bad-input"
	}
	return "call-" + action
}
