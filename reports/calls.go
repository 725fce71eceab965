package reports

import (
	"cmp"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/scenarios"
)

// describeCalls returns the arguments of a plan's administrative calls and commands, by the
// number of their fault.
func describeCalls(plan scenarios.Plan) (calls map[int]string) {
	for _, f := range plan.Faults {
		arguments := describeCall(f)
		if arguments == "" {
			continue
		}
		if calls == nil {
			calls = map[int]string{}
		}
		calls[f.Ref] = arguments
	}
	return calls
}

// describeCall returns the arguments of an administrative call or a command, as they follow the
// noun of its fault. It returns "" for other faults.
func describeCall(f faults.Fault) string {
	switch {
	case f.Kind == faults.Admin:
		return strings.TrimSpace(f.Action + " " + f.Argument)
	case f.Kind == faults.Command:
		return strings.Join(f.Run, " ")
	case f.Kind == faults.SetReplicas && f.Count > 0:
		return "to " + strconv.FormatInt(f.Count, 10)
	case f.Kind == faults.Topics:
		return "(" + cmp.Or(f.Action, faults.ActionRecreate) + ")"
	case f.Kind == faults.Reassign && f.Topic == faults.TopicInternal:
		return "of internal topics"
	}
	return ""
}
