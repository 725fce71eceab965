package stored

import (
	"cmp"
	"encoding/json"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/internal/textfile"
	"pestle/reports"
	"pestle/scenarios"
)

// reasonsByNote has the notes that faults.ndjson had before it had reason codes.
var reasonsByNote = map[string]faults.Reason{
	"its trigger did not come":                      faults.ReasonTriggerNotReached,
	"too many brokers were away":                    faults.ReasonTooManyAway,
	"there was nobody that its selector stands for": faults.ReasonNoSelectorMatch,
	"its target was still under another fault":      faults.ReasonTargetBusy,
	"its target was not there to be hit":            faults.ReasonTargetAbsent,
	"no room before the end of chaos":               faults.ReasonNoTimeLeft,
	"not due yet":                                   faults.ReasonNotDue,
}

// withReason gives a missed fault the reason code that its note stands for.
func withReason(e faults.Entry) faults.Entry {
	if e.Effective == faults.Never {
		e.Reason = cmp.Or(e.Reason, reasonsByNote[e.Note])
	}
	return e
}

// nameSkippedFaults adds the gaps of a verdict that has only left_out, which is their reasons.
func nameSkippedFaults(v *reports.VerdictFile) {
	if len(gap.Of(v.NotTested, gap.Unavailable, gap.NotReached)) == 0 {
		v.NotTested = append(v.NotTested, gap.Skips(v.LeftOut)...)
	}
}

// planWithAddress reads a plan that names its one nsqd in target.address and target.http, which
// release 0.9.0 and earlier could write. It returns the same plan with target.running.
func planWithAddress(dir string) (plan scenarios.Plan, ok bool) {
	text, err := form.ReadBounded(rundir.Plan(dir), scenarios.MaxPlan)
	if err != nil {
		return plan, false
	}
	var fields, target map[string]json.RawMessage
	if json.Unmarshal(textfile.Decode(text), &fields) != nil || json.Unmarshal(fields["target"], &target) != nil || target["address"] == nil {
		return plan, false
	}
	// Values that were just decoded can always be encoded.
	target["running"], _ = json.Marshal([]map[string]json.RawMessage{{"address": target["address"], "http": target["http"]}})
	delete(target, "address")
	delete(target, "http")
	fields["target"], _ = json.Marshal(target)
	text, _ = json.Marshal(fields)
	plan, err = scenarios.ParsePlan(text)
	return plan, err == nil
}
