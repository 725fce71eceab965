package run

import (
	"strings"
	"testing"

	"pestle/faults"
)

// owing returns a machine whose brokers serve again after its first episode, but have not delivered m0.
func owing(t *testing.T, chained bool, last string) *Machine {
	return owingWith(t, Config{}, chained, last)
}

func owingWith(t *testing.T, c Config, chained bool, last string) *Machine {
	plan := episodePlan(stepOf(1, 1000, faults.Kill, "broker-1"), stepOf(2, 1001, faults.Kill, "broker-2"))
	plan.Episodes[0].Details.Chained = chained
	c.Plan = plan
	m := bootedWith(t, c)
	play(t, m, []script{
		{900, "published m0", ""}, {1000, "-", "episode-began, impose kill"}, {1100, "touched 1 broker-1", "kill effective of broker-1"},
		{1100, "exited broker-1 killed", ""}, {1200, "-", "restarted broker-1, start broker-1, kill ended of broker-1"},
		{1300, "ready broker-1", "ready broker-1"}, {1400, "published m1", ""}, {1500, "delivered m1 consumer-a-1", last},
	})
	return m
}

func TestAnEpisodeEndsWhenItsMessagesAreDelivered(t *testing.T) {
	play(t, owing(t, false, "settling"), []script{
		{4000, "-", ""}, {5000, "delivered m0 consumer-a-1", "episode-ended"}, {5010, "-", "episode-began, impose kill"},
	})
}

func TestAChainedEpisodeIsNotSettled(t *testing.T) {
	play(t, owing(t, true, "episode-ended"), []script{{1510, "-", "episode-began, impose kill"}})
}

func TestNoRestartFollowsAMissingMessage(t *testing.T) {
	m := owing(t, false, "settling")
	play(t, m, []script{{13_000, "-", ""}, {20_000, "-", "episode-ended"}})
	if got := m.Faults()[1].Reason; got != faults.ReasonNotRecovered {
		t.Errorf("the reason of the next kill is %q", got)
	}
	if got := strings.Join(m.LeftOut(), "; "); !strings.Contains(got, "missing after episode 1") {
		t.Errorf("the run has left out %q", got)
	}
}

func TestAHealedBrokerIsRestartedOnlyIfItDoesNotServe(t *testing.T) {
	healed := func() *Machine {
		restart := stepOf(1, 1001, faults.Kill, "broker-1", faults.Condition{For: faults.Healed, Within: minute}, faults.Condition{For: faults.Served, Within: 3 * second})
		restart.IfUnserved = true
		plan := episodePlan(stepOf(1, 1000, faults.DiskFull, "broker-1"), restart)
		plan.Episodes[0].Blow = faults.None
		m := booted(t, plan)
		play(t, m, []script{
			{1000, "-", "episode-began, impose disk-full"}, {1000, "imposed 1", ""}, {1050, "touched 1 broker-1", "disk-full effective of broker-1"},
			{1100, "-", "lift disk-full"}, {1100, "lifted 1", "disk-full ended of broker-1"},
		})
		return m
	}
	play(t, healed(), []script{{4000, "-", ""}, {4200, "-", "impose kill"}})
	play(t, healed(), []script{{1200, "published m1", ""}, {1300, "delivered m1 consumer-a-1", ""}, {1400, "-", "settling, episode-ended"}})
}

func TestARealRunStopsForAMissingMessageOnlyIfTheCheckerMissesItToo(t *testing.T) {
	play(t, owingWith(t, Config{RealTime: true}, false, "settling"), []script{
		{21_000, "-", "episode-ended, episode-began, impose kill"},
	})
	play(t, owingWith(t, Config{RealTime: true}, false, "settling"), []script{
		{10_000, "owed", ""}, {55_000, "-", ""}, {66_000, "-", "episode-ended"},
	})
}
