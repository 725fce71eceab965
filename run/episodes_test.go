package run

import (
	"strings"
	"testing"

	"pestle/faults"
	"pestle/scenarios"
)

// stepOf returns a fault of an episode that is due at a time in ms.
func stepOf(episode int, ms int64, k faults.Kind, target string, await ...faults.Condition) faults.Fault {
	f := at(ms, k, target, 100)
	f.Episode, f.Overlap, f.Await = episode, true, await
	return f
}

func until(f faults.Fault, evidence faults.Evidence) faults.Fault {
	f.For, f.Until = minute, []faults.Condition{{For: evidence, Within: minute}}
	return f
}

func twoOf(evidence faults.Evidence) faults.Condition {
	return faults.Condition{For: evidence, Count: 2, Within: 5 * second}
}

func episodePlan(steps ...faults.Fault) scenarios.Plan {
	plan := planOf(steps...)
	plan.Phases.Recovery, plan.Phases.Quiet = 3*second, nil
	for range steps[len(steps)-1].Episode {
		plan.Episodes = append(plan.Episodes, scenarios.Episode{Queue: faults.Waiting, Blow: faults.Kill, Channel: "a"})
	}
	return plan
}

func TestAStepStartsAtItsEvidenceOrItsBound(t *testing.T) {
	plan := episodePlan(stepOf(1, 1000, faults.Kill, "broker-1", twoOf(faults.Waiting)))
	play(t, booted(t, plan), []script{
		{1000, "-", "episode-began, rush producer-1"}, {1200, "published m1", ""}, {1300, "published m2", "impose kill"},
	})
	play(t, booted(t, plan), []script{
		{1000, "-", "episode-began, rush producer-1"}, {1200, "published m1", ""}, {5999, "-", ""}, {6000, "-", "impose kill"},
	})
}

// struck returns a machine whose first episode has killed broker-1, which is starting again at 1.2 s.
func struck(t *testing.T) *Machine {
	m := booted(t, episodePlan(stepOf(1, 1000, faults.Kill, "broker-1"), stepOf(2, 1001, faults.Kill, "broker-2")))
	play(t, m, []script{
		{1000, "-", "episode-began, impose kill"}, {1100, "touched 1 broker-1", "kill effective of broker-1"},
		{1100, "exited broker-1 killed", ""}, {1200, "-", "restarted broker-1, start broker-1, kill ended of broker-1"},
	})
	return m
}

func TestNoEpisodeStartsBeforeTheBrokersServe(t *testing.T) {
	play(t, struck(t), []script{
		{30_000, "ready broker-1", "ready broker-1"},
		{30_500, "published m1", ""},
		{31_000, "-", "settling, phase quiet"},
		{32_000, "delivered m1 consumer-a-1", "episode-ended, phase quiet-end"},
		{32_010, "-", "episode-began, impose kill"},
	})
}

func TestAQuickRecoveryOpensNoQuietWindow(t *testing.T) {
	play(t, struck(t), []script{
		{1300, "ready broker-1", "ready broker-1"}, {1400, "published m1", ""},
		{1500, "delivered m1 consumer-a-1", "settling, episode-ended"}, {1510, "-", "episode-began, impose kill"},
	})
}

func TestBrokersThatNeverServeAgainGetNoFurtherEpisode(t *testing.T) {
	m := struck(t)
	play(t, m, []script{
		{1300, "ready broker-1", "ready broker-1"}, {1400, "published m1", ""}, {2300, "-", "settling, phase quiet"},
		{10_000, "-", ""}, {12_000, "-", "episode-ended, phase quiet-end"},
	})
	if got := m.Faults()[1].Reason; got != faults.ReasonNotRecovered {
		t.Errorf("the reason of the next kill is %q", got)
	}
	if got := strings.Join(m.LeftOut(), "; "); !strings.Contains(got, "did not serve again after episode 1") {
		t.Errorf("the run has left out %q", got)
	}
}

func TestABlowEndsItsImpairmentBeforeTheRestart(t *testing.T) {
	failing := until(stepOf(1, 1000, faults.DiskFull, faults.Leader), faults.Struck)
	m := booted(t, episodePlan(failing, stepOf(1, 1001, faults.Kill, faults.Leader, twoOf(faults.Sends))))
	play(t, m, []script{
		{1000, "-", "episode-began, look"}, {1000, "survey broker-2 0", "impose disk-full"}, {1000, "imposed 1", ""},
		{1100, "acks 2", ""}, // no write has failed yet
		{1200, "touched 1 broker-2", "disk-full effective of broker-2"},
		{1300, "acks 2", "impose kill"}, // no new status poll: the target is the leader of that time
		{1400, "exited broker-2 killed", "lift disk-full"}, {2000, "-", ""},
		{2100, "lifted 1", "disk-full ended of broker-2"}, {2110, "-", "restarted broker-2, start broker-2"},
	})
}

func TestNoVictimRestartsBeforeAllAreDown(t *testing.T) {
	m := booted(t, episodePlan(stepOf(1, 1000, faults.Kill, "broker-1"), stepOf(1, 1000, faults.Kill, "broker-2")))
	play(t, m, []script{
		{1000, "-", "episode-began, impose kill, impose kill"}, {1000, "exited broker-1 killed", ""}, {3000, "-", ""},
		{3000, "exited broker-2 killed", "restarted broker-1, start broker-1"},
	})
}

func TestACrashIsRepeatedIfItsVictimHasJustExited(t *testing.T) {
	play(t, booted(t, episodePlan(stepOf(1, 1000, faults.PowerLoss, "broker-1"))), []script{
		{1000, "-", "episode-began, impose power-loss"}, {1010, "missed 1", ""}, {1020, "exited broker-1 ended", "exited broker-1"},
		{1120, "-", "restarted broker-1, start broker-1, impose power-loss"},
		{1200, "touched 1 broker-1", "power-loss effective of broker-1"}, {1200, "exited broker-1 killed", ""},
		{1300, "-", "restarted broker-1, start broker-1, power-loss ended of broker-1"},
	})
}

// withTwoHolders returns a machine whose two consumers hold what they get. The second has m1, and m2 is next.
func withTwoHolders(t *testing.T, plan scenarios.Plan) *Machine {
	plan.Workload.Consumers = append(plan.Workload.Consumers, scenarios.Consumer{Name: "consumer-a-2", Channel: "a"})
	m := New(Config{Plan: plan})
	play(t, m, []script{
		{0, "-", "phase boot, start broker-1, start broker-2, start broker-3"},
		{0, "ready broker-1", "ready broker-1"}, {0, "ready broker-2", "ready broker-2"}, {0, "ready broker-3", "ready broker-3, create a"},
		{0, "created", "start consumer-a-1, start consumer-a-2"}, {0, "began consumer-a-1", ""}, {0, "began consumer-a-2", "start producer-1"},
		{0, "began producer-1", "phase warm-up"}, {0, "acks 2", "phase chaos"},
		{1000, "-", "episode-began, hold consumer-a-1, hold consumer-a-2, rush producer-1"},
		{1100, "published m1", ""}, {1100, "published m2", ""}, {1100, "delivered m1 consumer-a-2", ""},
	})
	return m
}

func TestAKillForGoodHitsTheConsumerThatHoldsMessages(t *testing.T) {
	kill := until(stepOf(1, 1000, faults.Kill, "consumer-a-1", twoOf(faults.Held)), faults.TakenOver)
	kill.ForGood = true
	m := withTwoHolders(t, episodePlan(kill))
	play(t, m, []script{
		{1100, "delivered m2 consumer-a-2", "impose kill"}, {1200, "touched 1 consumer-a-2", "kill effective of consumer-a-2"},
		{1200, "exited consumer-a-2 killed", "release consumer-a-1, release producer-1"},
		{1300, "delivered m1 consumer-a-1", ""}, {1400, "delivered m2 consumer-a-1", "kill ended of consumer-a-2"},
	})
	if !m.process("consumer-a-2").retired {
		t.Error("the consumer will be started again")
	}
}

func TestAFrozenConsumerGoesOnOnceAnotherHasItsMessages(t *testing.T) {
	plan := episodePlan(until(stepOf(1, 1000, faults.Pause, "consumer-a-1", twoOf(faults.Held)), faults.TakenOver))
	plan.Episodes[0] = scenarios.Episode{Queue: faults.Held, Blow: faults.Pause, Victim: faults.VictimConsumer, Channel: "a"}
	play(t, withTwoHolders(t, plan), []script{
		{1100, "delivered m2 consumer-a-2", "impose pause"},
		{1200, "touched 1 consumer-a-2", "pause effective of consumer-a-2, settling consumer-a-2"},
		{1200, "imposed 1", "release consumer-a-1, release consumer-a-2, release producer-1"},
		{9000, "delivered m1 consumer-a-1", ""}, {9100, "delivered m2 consumer-a-1", "lift pause"},
	})
}

func TestAFloodStopsOnlyAfterItsLastCondition(t *testing.T) {
	large := func(count int64) faults.Condition {
		return faults.Condition{For: faults.Large, Count: count, Within: minute}
	}
	play(t, bootedWith(t, Config{Plan: episodePlan(stepOf(1, 1000, faults.Kill, "broker-1", large(1), large(2)))}), []script{
		{1000, "-", "episode-began, flood, flood producer-1"},
		{1100, "published m1", "flood producer-1"},
		{1200, "published m2", "flood producer-1, impose kill"},
	})
}
