package run

import (
	"testing"

	"pestle/faults"
)

func TestAnEpisodeOutlastsAKnownStall(t *testing.T) {
	plan := episodePlan(stepOf(1, 1000, faults.Kill, "broker-1"), stepOf(2, 1001, faults.Kill, "broker-2"))
	plan.Stalls = []faults.Stall{{After: []faults.Kind{faults.Kill}, On: faults.Broker, Lasts: minute}}
	stalled := func() *Machine {
		m := booted(t, plan)
		play(t, m, []script{
			{900, "published m0", ""}, {1000, "-", "episode-began, impose kill"}, {1100, "touched 1 broker-1", "kill effective of broker-1"},
			{1100, "exited broker-1 killed", ""}, {1200, "-", "restarted broker-1, start broker-1, kill ended of broker-1"},
			{1300, "ready broker-1", "ready broker-1"}, {1400, "published m1", ""}, {1500, "delivered m1 consumer-a-1", "settling"},
			{70_000, "-", ""},
		})
		return m
	}
	play(t, stalled(), []script{{70_100, "delivered m0 consumer-a-1", "episode-ended"}, {70_110, "-", "episode-began, impose kill"}})
	play(t, stalled(), []script{{80_000, "-", "episode-ended"}})
}
