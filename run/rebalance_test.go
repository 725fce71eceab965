package run

import (
	"testing"

	"pestle/faults"
	"pestle/scenarios"
)

// resumedMember returns a machine whose second consumer has been paused until the first had its messages.
func resumedMember(t *testing.T) *Machine {
	plan := episodePlan(until(stepOf(1, 1000, faults.Pause, "consumer-a-1", twoOf(faults.Held)), faults.TakenOver))
	plan.Episodes[0] = scenarios.Episode{Queue: faults.Held, Blow: faults.Pause, Victim: faults.VictimMember, Channel: "a"}
	m := withTwoHolders(t, plan)
	play(t, m, []script{
		{1100, "delivered m2 consumer-a-2", "impose pause"},
		{1200, "touched 1 consumer-a-2", "pause effective of consumer-a-2"},
		{1200, "imposed 1", "release consumer-a-1"},
		{9000, "delivered m1 consumer-a-1", ""}, {9100, "delivered m2 consumer-a-1", "lift pause"},
		{9200, "lifted 1", "pause ended of consumer-a-2"}, {9220, "-", "release consumer-a-2"},
	})
	return m
}

const releaseAll = "release consumer-a-1, release consumer-a-2, release producer-1"

func TestTheOthersHoldUntilAMemberReadsANewAssignment(t *testing.T) {
	play(t, resumedMember(t), []script{
		{9300, "delivered m1 consumer-a-2", ""}, // from before its pause
		{9400, "assigned consumer-a-2", ""},
		{9500, "delivered m2 consumer-a-2", releaseAll},
	})
}

func TestAMemberThatGetsNoPartitionIsNotAwaitedForEver(t *testing.T) {
	play(t, resumedMember(t), []script{{21000, "-", ""}, {21300, "-", releaseAll}})
}
