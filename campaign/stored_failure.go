package campaign

import (
	"fmt"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/reports"
)

// besideStoredFailure keeps a new check from passing a run whose stored verdict is a failure. The
// checker that wrote that verdict may have read notes that this one does not. The reason of a check that
// finds no violation then gives the stored verdict. dir is "" for a history file.
func besideStoredFailure(dir string, v checker.Verdict) checker.Verdict {
	if dir == "" || v.Status == checker.Fail {
		return v
	}
	recorded, err := stored.ReadVerdict(dir) // loadRun has reported any error
	if err != nil || recorded.Status != reports.Failed {
		return v
	}
	reason := fmt.Sprintf("the stored verdict is fail (%s), which this check cannot confirm", recorded.Reason)
	if v.Reason != "" {
		reason += "; " + v.Reason
	}
	v.Status, v.Reason = checker.Inconclusive, reason
	return v
}
