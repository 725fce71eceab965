package main

import (
	"fmt"
	"io"

	"pestle/campaign"
	"pestle/scenarios"
)

// printCoverageGaps warns about each property that the plan will probably leave
// inconclusive, and suggests a line to add to the scenario.
func printCoverageGaps(out io.Writer, plan scenarios.Plan, world string) error {
	for _, g := range campaign.Gaps(plan, world) {
		if _, err := fmt.Fprintf(out, "note: %s is likely to be inconclusive: %s.\n      Add %s\n", g.Property, g.Why, g.Add); err != nil {
			return harness(err)
		}
	}
	return nil
}

// coverageHint returns advice for an inconclusive run whose plan has a known gap, or "".
func coverageHint(plan scenarios.Plan, world string) string {
	gaps := campaign.Gaps(plan, world)
	if len(gaps) == 0 {
		return ""
	}
	return "Add to the scenario: " + gaps[0].Add
}
