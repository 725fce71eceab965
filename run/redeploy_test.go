package run

import (
	"testing"

	"pestle/faults"
)

func TestARedeployedBrokerStartsOnlyInItsNewContainer(t *testing.T) {
	plan := planOf(at(1000, faults.Redeploy, "broker-1", 0), at(2000, faults.Kill, "producer-1", 0))
	plan.Phases.Chaos = minute
	play(t, booted(t, plan), []script{
		{1000, "-", "impose redeploy"},
		{1100, "touched 1 broker-1", "redeploy effective of broker-1"},
		{1100, "exited broker-1 stopped", "lift redeploy"},
		{30_000, "-", ""}, // neither the broker nor the next fault
		{31_000, "lifted 1", "restarted broker-1, start broker-1, redeploy ended of broker-1, impose kill"},
	})
}

func TestAContainerIsNotReplacedDuringANetworkFault(t *testing.T) {
	plan := planOf(at(500, faults.Latency, "producer-1", 2000), at(1000, faults.Redeploy, "broker-1", 0))
	plan.Phases.Chaos = minute
	play(t, booted(t, plan), []script{
		{500, "-", "impose latency"}, {500, "imposed 1", ""}, {600, "touched 1 producer-1", "latency effective of producer-1"},
		{1000, "-", "impose redeploy"},
		{1100, "exited broker-1 stopped", ""},
		{2500, "-", "lift latency"},
		{2500, "lifted 1", "latency ended of producer-1, lift redeploy"},
	})
}
