package learn

import (
	"slices"
	"strings"

	"pestle/internal/failed"
)

// This file decides which states of a record show that its work is finished.

// The usual states of work that is not done, and those in which work ends.
var (
	inProgress = strings.Fields("claimed in_progress locked pending processing queued retry retrying running sending started waiting")
	refusals   = failed.States()
	successes  = strings.Fields("approved complete completed confirmed done finished paid processed sent succeeded success")
)

func isInProgress(state string) bool { return slices.Contains(inProgress, strings.ToLower(state)) }

// judgeStates returns the states that count as finished or, if finished is false, the only ones that do not.
//
// Work may end as the example did, or the other way. Any further state is unfinished, because the one
// in which a crash leaves the work can be too brief to be seen. A value that has never changed, and is
// no usual word, may be a result that differs for each input.
func judgeStates(h history, stateOf func(record) string) (states []string, finished bool) {
	seen := strings.ToLower(stateOf(h.last()[0]))
	hasChanged := slices.ContainsFunc(slices.Concat(h...), func(r record) bool { return !strings.EqualFold(stateOf(r), seen) })
	switch {
	case slices.Contains(refusals, seen):
		return slices.Concat(successes, refusals), true
	case hasChanged || slices.Contains(successes, seen):
		return slices.Concat([]string{seen}, refusals), true
	}
	return inProgress, false
}
