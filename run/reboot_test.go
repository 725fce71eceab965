package run

import "testing"

const killAll = "rebooted, kill broker-1, kill broker-2, kill broker-3"

// restartAll has the killed brokers exit one by one from a time in ms, start and become ready.
func restartAll(at int64, then string) []script {
	return []script{
		{at, "exited broker-1 killed", ""}, {at + 500, "-", "start broker-1"},
		{at + 500, "exited broker-2 killed", ""}, {at + 1000, "-", "start broker-2"},
		{at + 1000, "exited broker-3 killed", ""}, {at + 1500, "-", "start broker-3"},
		{at + 2000, "ready broker-1", "ready broker-1"}, {at + 2000, "ready broker-2", "ready broker-2"}, {at + 2000, "ready broker-3", "ready broker-3" + then},
	}
}

func withoutTopic(t *testing.T) *Machine {
	m := New(Config{Plan: planOf(), RealTime: true})
	play(t, m, []script{
		{0, "-", "phase boot, start broker-1, start broker-2, start broker-3"},
		{0, "ready broker-1", "ready broker-1"}, {0, "ready broker-2", "ready broker-2"}, {0, "ready broker-3", "ready broker-3, create a"},
		{60000, "-", killAll},
	})
	play(t, m, restartAll(60000, ""))
	return m
}

func TestAClusterThatCreatesNoTopicIsRestarted(t *testing.T) {
	m := withoutTopic(t)
	play(t, m, []script{
		{63000, "created", "start consumer-a-1"}, {63000, "began consumer-a-1", "start producer-1"}, {63000, "began producer-1", "phase warm-up"},
	})
	if m.boot != 3*second {
		t.Errorf("the boot took %d ns, want the 3 s since the restart", m.boot)
	}
}

func TestAClusterIsRestartedOnlyOnce(t *testing.T) {
	play(t, withoutTopic(t), []script{{121999, "-", ""}, {122000, "-", "absent broker-1, start consumer-a-1"}})
}

func TestAClusterThatDoesNotBecomeReadyIsRestarted(t *testing.T) {
	m := New(Config{Plan: planOf(), RealTime: true})
	play(t, m, []script{
		{0, "-", "phase boot, start broker-1, start broker-2, start broker-3"},
		{0, "ready broker-1", "ready broker-1"},
		{120000, "-", killAll},
	})
	play(t, m, restartAll(120000, ", create a"))
}
