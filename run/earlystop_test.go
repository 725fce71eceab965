package run

import (
	"testing"

	"pestle/faults"
	"pestle/history"
)

// stoppedWhileStarting returns a run whose producer has been restarting since 1,010 ms. A stop of the
// producer is due at 2,000 ms.
func stoppedWhileStarting(t *testing.T, inContainers bool) *Machine {
	t.Helper()
	plan := planOf(at(1000, faults.Kill, "producer-1", 0), at(2000, faults.Stop, "producer-1", 0))
	plan.Phases.Chaos = minute
	m := bootedWith(t, Config{Plan: plan, SlowStarts: inContainers})
	play(t, m, []script{{1000, "-", "impose kill"}, {1010, "exited producer-1 killed", "start producer-1"}})
	return m
}

func TestAStopReachesAStartingProcessOutsideContainers(t *testing.T) {
	play(t, stoppedWhileStarting(t, false), []script{{2000, "-", "impose stop"}})
}

func TestAStopWaitsUntilAContainerIsReady(t *testing.T) {
	play(t, stoppedWhileStarting(t, true), []script{{2000, "-", ""}, {3000, "began producer-1", "impose stop"}})
}

func TestAStopDoesNotWaitLongForAContainer(t *testing.T) {
	play(t, stoppedWhileStarting(t, true), []script{{11_000, "-", ""}, {11_010, "-", "impose stop"}})
}

func TestAContainerThatIgnoresAWithheldStopStillFails(t *testing.T) {
	plan := planOf(at(1000, faults.Kill, "broker-1", 0), at(2000, faults.Stop, "broker-1", 0))
	plan.Phases.Chaos = minute
	m := bootedWith(t, Config{Plan: plan, SlowStarts: true})
	play(t, m, []script{
		{1000, "-", "impose kill"},
		{1010, "exited broker-1 killed", "restarted broker-1, start broker-1"},
		{3000, "ready broker-1", "ready broker-1, impose stop"},
		{22_900, "-", ""},
		{23_000, "-", history.NoteAbsent + " broker-1, kill broker-1"},
	})
}

func TestAStopThatAnEntryScriptMayHaveDiscardedIsRepeatedOnce(t *testing.T) {
	for name, rest := range map[string][]script{
		"the broker becomes ready": {{15_000, "ready broker-1", "ready broker-1, stop broker-1"}, {34_900, "-", ""}, {35_000, "-", history.NoteAbsent + " broker-1, kill broker-1"}},
		"it is still starting":     {{31_010, "-", "stop broker-1"}, {51_000, "-", ""}, {51_010, "-", history.NoteAbsent + " broker-1, kill broker-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			plan := planOf(at(1000, faults.Kill, "broker-1", 0), at(2000, faults.Stop, "broker-1", 0))
			plan.Phases.Chaos = minute
			m := bootedWith(t, Config{Plan: plan, SlowStarts: true})
			play(t, m, []script{{1000, "-", "impose kill"}, {1010, "exited broker-1 killed", "restarted broker-1, start broker-1"}, {2000, "-", ""}, {11_010, "-", "impose stop"}})
			play(t, m, rest)
		})
	}
}

func TestAWithheldStopOutlastsACrashOfItsTarget(t *testing.T) {
	plan := planOf(at(1000, faults.Kill, "broker-1", 0), at(2000, faults.Stop, "broker-1", 0))
	m := bootedWith(t, Config{Plan: plan, SlowStarts: true})
	play(t, m, []script{
		{1000, "-", "impose kill"},
		{1010, "exited broker-1 killed", "restarted broker-1, start broker-1"},
		{2500, "exited broker-1 crashed", "crashed broker-1"},
		{3000, "-", "restarted broker-1, start broker-1"},
		{3500, "ready broker-1", "ready broker-1, impose stop"},
	})
}

func TestAWithheldStopEndsIfItsTargetNeverStaysUp(t *testing.T) {
	plan := planOf(at(1000, faults.Kill, "broker-1", 0), at(2000, faults.Stop, "broker-1", 0))
	plan.Phases.Chaos = minute
	m := bootedWith(t, Config{Plan: plan, SlowStarts: true})
	play(t, m, []script{{1000, "-", "impose kill"}, {1010, "exited broker-1 killed", "restarted broker-1, start broker-1"}})
	for _, crash := range []int64{8000, 15_000} {
		play(t, m, []script{{crash, "exited broker-1 crashed", "crashed broker-1"}, {crash + 500, "-", "restarted broker-1, start broker-1"}})
	}
	play(t, m, []script{{21_900, "-", ""}, {22_000, "-", "phase quiet"}, {23_000, "ready broker-1", "ready broker-1"}})
}

func TestAQuietWindowWaitsForAWithheldStop(t *testing.T) {
	plan := planOf(at(1000, faults.Kill, "producer-1", 0), at(2000, faults.Stop, "producer-1", 0))
	plan.Phases.Chaos = minute
	plan.Phases.Quiet = []faults.Window{{From: 4 * second, To: 8 * second}}
	m := bootedWith(t, Config{Plan: plan, SlowStarts: true})
	play(t, m, []script{
		{1000, "-", "impose kill"},
		{1010, "exited producer-1 killed", "start producer-1"},
		{9000, "began producer-1", "impose stop"},
		{9500, "exited producer-1 stopped", "start producer-1, phase quiet"},
	})
}

func TestTheStopOfARemovedBrokerWaitsForItsContainer(t *testing.T) {
	plan := planOf(operationAt(1000, faults.Remove, "broker-2", 0, ""), at(1500, faults.Kill, "broker-2", 500))
	m := bootedWith(t, Config{Plan: plan, SlowStarts: true})
	play(t, m, []script{
		{1000, "-", "changing broker-2, remove broker-2"},
		{1500, "-", "impose kill"},
		{1510, "exited broker-2 killed", ""},
		{1600, "reconfigured 1", ""},
		{2010, "-", "restarted broker-2, start broker-2"},
		{3000, "ready broker-2", "ready broker-2, stop broker-2"},
	})
}
