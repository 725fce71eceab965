package run

import (
	"testing"

	"pestle/faults"
	"pestle/history"
)

func inGroup(f faults.Fault) faults.Fault {
	f.Group = "g"
	return f
}

func overlapping(ms int64, k faults.Kind, target string, length int64) faults.Fault {
	after := &faults.Event{Fault: 1, Delay: ms * millisecond, SameRoles: faults.IsSelector(target)}
	return faults.Fault{Kind: k, Target: target, For: length * millisecond, Overlap: true, Anchor: faults.Anchor{After: after}}
}

func TestAGroupWaitsForRecovery(t *testing.T) {
	m := booted(t, planOf(inGroup(at(1000, faults.Kill, "broker-1", 0)), inGroup(at(2000, faults.Pause, "broker-2", 7000)), inGroup(overlapping(5000, faults.Reset, "broker-1", 0))))
	play(t, m, []script{
		{1000, "-", "impose kill"}, {1010, "touched 1 broker-1", "kill effective of broker-1"},
		{1010, "exited broker-1 killed", "restarted broker-1, start broker-1, kill ended of broker-1"},
		{6200, "-", "impose reset"}, {6200, "imposed 3", ""}, // the trigger's delay runs while the plan waits
		{29950, "ready broker-1", "ready broker-1"}, {30000, "-", "impose pause"},
		{32000, "imposed 2", ""}, {32000, "touched 2 broker-2", "pause effective of broker-2"},
		{39000, "-", "lift pause"}, {39050, "lifted 2", "pause ended of broker-2"},
		{39100, "-", "phase quiet"}, {43099, "-", ""}, {43100, "-", "phase quiet-end"},
	})
}

func TestAQuietWindowWaitsForTCPBackoff(t *testing.T) {
	for kind, opens := range map[string]int64{"rabbitmq": 81_000 + 51_200, "pestle": 82_000} {
		plan := planOf(at(1000, faults.Silence, "broker-1", 80_000))
		plan.Target.Kind, plan.Phases.Chaos, plan.Phases.Quiet = kind, 100*second, []faults.Window{{From: 82 * second, To: 90 * second}}
		play(t, booted(t, plan), []script{
			{1000, "imposed 1", "impose silence"}, {1000, "imposed 1", ""}, {1000, "touched 1 broker-1", "silence effective of broker-1"},
			{81_000, "-", "lift silence"}, {81_000, "lifted 1", "silence ended of broker-1"},
			{opens - 1, "-", ""}, {opens, "-", "phase quiet"},
		})
	}
}

func TestARestartOnAFullDisk(t *testing.T) {
	m := booted(t, planOf(at(1000, faults.DiskFull, faults.Leader, 7000), overlapping(500, faults.Kill, faults.Leader, 0)))
	steps := []script{
		{1000, "-", "look"}, {1000, "survey broker-2 0", "impose disk-full"}, {1000, "imposed 1", ""},
		{1000, "touched 1 broker-2", "disk-full effective of broker-2"},
		{1500, "-", "impose kill"}, // no new status poll: the target is the leader of that time
		{1500, "exited broker-2 killed", "restarted broker-2, start broker-2"},
	}
	for ms := int64(2000); ms < 8000; ms += 1000 {
		steps = append(steps, script{ms, "exited broker-2 ended", "exited broker-2"}, script{ms + 500, "-", "restarted broker-2, start broker-2"})
	}
	play(t, m, append(steps, []script{
		{8000, "-", "lift disk-full"}, {8000, "lifted 1", "disk-full ended of broker-2"},
		{8100, "exited broker-2 ended", "exited broker-2"}, {8600, "-", "restarted broker-2, start broker-2"},
	}...))
}

// slowRestart returns a run in which broker-1 is restarting when the second fault is due,
// a second before the end of the chaos phase.
func slowRestart(t *testing.T, late faults.Fault) *Machine {
	t.Helper()
	late.Away = 1
	plan := planOf(at(18_000, faults.Kill, "broker-1", 0), late)
	plan.Phases.Quiet = nil
	m := bootedWith(t, Config{Plan: plan, RealTime: true})
	play(t, m, []script{
		{18_000, "-", "impose kill"}, {18_010, "touched 1 broker-1", "kill effective of broker-1"},
		{18_010, "exited broker-1 killed", "restarted broker-1, start broker-1, kill ended of broker-1"},
	})
	return m
}

func TestASlowRestartDoesNotDropTheOnlyFaultOfAKind(t *testing.T) {
	play(t, slowRestart(t, at(19_000, faults.Pause, "broker-2", 100)), []script{
		{40_000, "-", ""}, {40_000, "ready broker-1", "ready broker-1, impose pause"},
		{40_000, "imposed 2", ""}, {40_000, "touched 2 broker-2", "pause effective of broker-2"},
		{40_100, "-", "lift pause"}, {45_000, "-", ""}, // the plan goes on only when the fault is over
		{45_000, "lifted 2", "pause ended of broker-2"}, {46_000, "-", "phase heal, phase drain, drain producer-1, look"},
	})
}

func TestASlowRestartDropsAFaultThatTheVerdictDoesNotNeed(t *testing.T) {
	optional := at(19_000, faults.Pause, "broker-2", 100)
	optional.Maybe = true
	for _, f := range []faults.Fault{optional, at(19_000, faults.Kill, "broker-2", 100)} {
		play(t, slowRestart(t, f), []script{{20_000, "-", "phase heal"}})
	}
}

func TestTheLastChanceOfAFaultEnds(t *testing.T) {
	play(t, slowRestart(t, at(19_000, faults.Pause, faults.Leader, 100)), []script{
		{30_000, "ready broker-1", "ready broker-1"}, {44_000, "-", "look"}, {46_000, "-", "phase heal, phase drain, drain producer-1"},
	})
}

func TestAnAimedFaultStartsAtItsLastChance(t *testing.T) {
	f := at(19_000, faults.Pause, "broker-2", 100)
	f.Aim = 5 * millisecond
	m := slowRestart(t, f)
	play(t, m, []script{{30_000, "ready broker-1", "ready broker-1"}})
	m.Observe(30*second, history.Event{T: 30 * second, Ev: history.Attempt})
	play(t, m, []script{{30_200, "-", "impose pause"}})
}

func TestTheLastChanceOutlastsARequestedQuietWindow(t *testing.T) {
	play(t, slowRestart(t, at(19_000, faults.Pause, "broker-2", 100)), []script{
		{29_000, "asked 20", "phase quiet, grant until 49000"}, {30_000, "ready broker-1", "ready broker-1"},
		{49_200, "-", "phase quiet-end, impose pause"},
	})
}

func TestAFaultWaitsForABrokerThatStartsSlowly(t *testing.T) {
	plan := planOf(at(1000, faults.Kill, "broker-1", 0), at(1000, faults.Kill, "broker-2", 0), at(1000, faults.Kill, "broker-3", 0), at(1500, faults.Reset, "broker-1", 0))
	for slow, rest := range map[bool][]script{
		false: {{1500, "-", "impose reset"}},
		true:  {{1500, "-", ""}, {2950, "-", ""}, {3000, "ready broker-1", "ready broker-1"}, {3850, "-", ""}, {4100, "-", "impose reset"}},
	} {
		m := bootedWith(t, Config{Plan: plan, SlowStarts: slow})
		play(t, m, []script{{1000, "-", "impose kill, impose kill, impose kill"}})
		for _, broker := range []string{"broker-1", "broker-2", "broker-3"} {
			play(t, m, []script{{1010, "exited " + broker + " killed", "restarted " + broker + ", start " + broker}})
		}
		play(t, m, rest)
	}
}
