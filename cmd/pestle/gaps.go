package main

import (
	"fmt"
	"io"
	"strings"

	"pestle/campaign"
	"pestle/scenarios"
)

// printCoverageGaps warns about each property that the plan will probably leave
// inconclusive, and suggests a line to add to the scenario.
func printCoverageGaps(out io.Writer, plan scenarios.Plan, world string) error {
	gaps := campaign.Gaps(plan, world)
	var properties []string
	for i, g := range gaps {
		properties = append(properties, g.Property)
		if i+1 < len(gaps) && gaps[i+1].Why == g.Why && gaps[i+1].Add == g.Add {
			continue // properties that lack the same evidence share one warning
		}
		note := fmt.Sprintf("the run is likely to be inconclusive for %s: %s.\nAdd %s", strings.Join(properties, ", "), g.Why, g.Add)
		if err := writeNote(out, note); err != nil {
			return err
		}
		properties = nil
	}
	return nil
}

// coverageHint returns advice for an inconclusive run if its plan is known to leave a
// property untested, or "".
func coverageHint(plan scenarios.Plan, world string) string {
	gaps := campaign.Gaps(plan, world)
	if len(gaps) == 0 {
		return ""
	}
	return "Add to the scenario: " + gaps[0].Add
}
