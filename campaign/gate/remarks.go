package gate

import (
	"fmt"

	"pestle/reports"
)

// remarks returns the warnings, the tested hazards and the gaps in the form of checks, for the formats that have nothing else.
func (d Decision) remarks() (list []Result) {
	counts := map[string]int{}
	warn := func(about, text string) {
		counts[about]++
		list = append(list, Result{Rule: ruleWarning, Status: reports.Passed, Subject: fmt.Sprintf("%s warning %d", about, counts[about]), Text: text})
	}
	for _, t := range d.Tested {
		for _, text := range t.Warnings {
			warn(t.Scenario, text)
		}
	}
	for _, c := range d.Campaigns {
		if c.Warning != "" {
			warn(c.Dir, c.Warning)
		}
	}
	for _, t := range d.Hazards {
		list = append(list, Result{Rule: ruleHazard, Status: reports.Passed, Subject: t.Kind + " hazards tested", Text: t.Hazards.Tested()})
	}
	for _, gap := range d.notTested() {
		list = append(list, Result{Rule: ruleNotTested, Status: reports.Passed, Subject: gap.Name + " not tested", Text: gap.Sentence(), Next: gap.Switch})
	}
	return list
}
