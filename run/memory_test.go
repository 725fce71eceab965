package run

import (
	"testing"

	"pestle/faults"
)

func filling(t *testing.T) *Machine {
	within := func(e faults.Evidence, count int64) faults.Condition {
		return faults.Condition{For: e, Count: count, Within: minute}
	}
	return booted(t, episodePlan(stepOf(1, 1000, faults.Kill, "broker-1", within(faults.Large, 1), within(faults.Filled, 0), within(faults.Relieved, 0))))
}

func TestABacklogGrowsToTheLimitWhichIsRestoredBeforeTheBlow(t *testing.T) {
	play(t, filling(t), []script{
		{900, "memory limited", ""},
		{1000, "-", "episode-began, flood, spare memory, flood producer-1"},
		{1100, "published m1", "lower memory, rush long producer-1"},
		{1200, "published m2", ""},
		{1300, "memory filled", "flood producer-1, restore memory"},
		{1400, "memory restored", "impose kill"},
	})
}

func TestWithoutALimitTheMemoryIsNeitherChangedNorFilled(t *testing.T) {
	play(t, filling(t), []script{
		{1000, "-", "episode-began, flood, flood producer-1"},
		{1100, "published m1", "flood producer-1, impose kill"},
	})
}

func TestAStepThatWouldNotRestoreTheLimitDoesNotLowerIt(t *testing.T) {
	plan := episodePlan(stepOf(1, 1000, faults.Kill, "broker-1", faults.Condition{For: faults.Large, Count: 1, Within: minute}))
	play(t, booted(t, plan), []script{
		{900, "memory limited", ""},
		{1000, "-", "episode-began, flood, flood producer-1"},
		{1100, "published m1", "flood producer-1, impose kill"},
	})
}
