package run

import (
	"testing"

	"pestle/faults"
	"pestle/scenarios"
)

// A paused queue is resumed before a quiet (fault-free) window, possibly after a further
// admin operation on it.
func TestAPauseEndsBeforeAQuietWindow(t *testing.T) {
	plan := planOf()
	plan.Workload.Deeds = []scenarios.Deed{{Do: scenarios.Pause, Channel: "a", Then: &scenarios.Deed{Do: scenarios.Empty, Channel: "a"}}, {Do: scenarios.Pause, Then: &scenarios.Deed{Do: scenarios.Renew}}}
	m := New(Config{Plan: plan})
	play(t, m, []script{
		{0, "-", "phase boot, start broker-1, start broker-2, start broker-3"},
		{0, "ready broker-1", "ready broker-1"}, {0, "ready broker-2", "ready broker-2"},
		{0, "ready broker-3", "ready broker-3, create a"},
		{0, "created", "start consumer-a-1"}, {0, "began consumer-a-1", "start producer-1"},
		{0, "began producer-1", "phase warm-up"}, {0, "acks 2", "phase chaos, pause a"},
		{10, "operated", "paused a"}, {9999, "-", ""},
		{10_000, "-", "requested a, empty a"}, {10_010, "operated", "emptied a, requested a, unpause a"},
		{10_020, "operated", "resumed a, phase quiet"},
		{14_001, "-", "phase quiet-end, pause"}, {14_010, "operated", "paused"},
		{20_000, "-", "phase heal, requested, renew"},
		{20_010, "operated", "deleted, created, created a, phase drain, drain producer-1, look"},
	})
}

// Faults wait while an admin operation is in flight, and a paused queue is resumed when
// chaos ends.
func TestAnOperatorActsWhileNoFaultIsActive(t *testing.T) {
	plan := planOf(faults.Fault{Kind: faults.Pause, Target: "broker-1", For: second, Anchor: faults.Anchor{At: 0}})
	plan.Workload.Deeds = []scenarios.Deed{{Do: scenarios.Renew, Channel: "a"}, {Do: scenarios.Pause, Channel: "a"}}
	m := New(Config{Plan: plan})
	play(t, m, []script{
		{0, "-", "phase boot, start broker-1, start broker-2, start broker-3"},
		{0, "ready broker-1", "ready broker-1"}, {0, "ready broker-2", "ready broker-2"},
		{0, "ready broker-3", "ready broker-3, create a"},
		{0, "created", "start consumer-a-1"}, {0, "began consumer-a-1", "start producer-1"},
		{0, "began producer-1", "phase warm-up"}, {0, "acks 2", "phase chaos, requested a, renew a"},
		{50, "-", ""},
		{60, "operated", "deleted a, created a, impose pause"},
		{61, "touched 1 broker-1", "pause effective of broker-1"}, {61, "imposed 1", ""},
		{1100, "-", "lift pause"}, {1100, "lifted 1", "pause ended of broker-1"},
		{10_000, "-", "phase quiet"},
		{14_001, "-", "phase quiet-end, pause a"},
		{14_010, "operated", "paused a"},
		{20_000, "-", "phase heal, requested a, unpause a"},
		{20_010, "operated", "resumed a, phase drain, drain producer-1, look"},
	})
}

// A topic stays paused when its channels are recreated, and is resumed before the quiet
// (fault-free) window.
func TestChannelsOfPausedTopicAreRecreated(t *testing.T) {
	plan := planOf()
	plan.Workload.Deeds = []scenarios.Deed{{Do: scenarios.Pause, Then: &scenarios.Deed{Do: scenarios.Renew, Channel: scenarios.EveryChannel}}}
	m := New(Config{Plan: plan})
	play(t, m, []script{
		{0, "-", "phase boot, start broker-1, start broker-2, start broker-3"},
		{0, "ready broker-1", "ready broker-1"}, {0, "ready broker-2", "ready broker-2"},
		{0, "ready broker-3", "ready broker-3, create a"},
		{0, "created", "start consumer-a-1"}, {0, "began consumer-a-1", "start producer-1"},
		{0, "began producer-1", "phase warm-up"}, {0, "acks 2", "phase chaos, pause"},
		{10, "operated", "paused"},
		{10_000, "-", "requested a, renew *"}, {10_010, "operated", "deleted a, created a, requested, unpause"},
		{10_020, "operated", "resumed, phase quiet"},
	})
}
