package main

import (
	"io"

	"pestle/campaign"
	"pestle/reports"
	"pestle/scenarios"
)

// planOnThisMachine returns a stored plan with this machine's paths, and with the recorded release
// unless current is set. It writes a note on each difference from the recorded run.
func planOnThisMachine(out io.Writer, plan scenarios.Plan, run string, recorded reports.VerdictFile, current bool) (scenarios.Plan, error) {
	notes, err := campaign.Relocate(&plan, run, recorded.Subject)
	if err != nil {
		return plan, harness(err)
	}
	if !current {
		newest := plan.Target.Version == ""
		plan = campaign.OnRecordedRelease(plan, recorded)
		if newest && plan.Target.Version != "" {
			notes = append(notes, "The replay uses the recorded release, "+plan.Target.Kind+" "+plan.Target.Version+". With --current, it uses this machine's newest.")
		}
	}
	if was := recorded.Subject; was != nil {
		now := campaign.SubjectOf(plan, recorded.World)
		now.Label = was.Label
		campaign.RefreshSubject(&now, plan, *was)
		if changes := now.ChangesSince(*was); len(changes) > 0 {
			notes = append(notes, "Since the recorded run, "+changes.String()+".")
		}
	}
	for _, note := range notes {
		if err := writeNote(out, note); err != nil {
			return plan, err
		}
	}
	return plan, nil
}
