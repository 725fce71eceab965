package run

import (
	"testing"

	"pestle/faults"
	"pestle/scenarios"
)

// The plan's quiet window is from 10 s to 14 s.
func TestQuietWindowWaitsForAClientProgram(t *testing.T) {
	plan := planOf(faults.Fault{Kind: faults.Kill, Target: "consumer-a-1", For: second, Anchor: faults.Anchor{At: 7 * second}})
	plan.Workload.Program = &scenarios.ClientProgram{}
	play(t, booted(t, plan), []script{
		{7000, "-", "impose kill"},
		{7000, "touched 1 consumer-a-1", "kill effective of consumer-a-1"},
		{7000, "exited consumer-a-1 killed", ""},
		{8000, "-", "start consumer-a-1, kill ended of consumer-a-1"},
		{30000, "-", ""},
		{30000, "began consumer-a-1", "phase quiet"},
		{33999, "-", ""},
		{34000, "-", "phase quiet-end"},
	})
}
