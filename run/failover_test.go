package run

import (
	"fmt"
	"testing"

	"pestle/faults"
	"pestle/history/failover"
)

// withoutOneBroker returns a machine whose episode has killed broker-1 at 1.1 s. The bound is 10 s.
func withoutOneBroker(t *testing.T, c Config, stalls ...faults.Stall) *Machine {
	kill := stepOf(1, 1000, faults.Kill, "broker-1")
	kill.For, kill.Until = minute, []faults.Condition{{For: faults.Survived, Count: 10 * second, Within: minute}}
	c.Plan = episodePlan(kill)
	c.Plan.Stalls = stalls
	m := bootedWith(t, c)
	play(t, m, []script{
		{1000, "-", "episode-began, impose kill"}, {1100, "touched 1 broker-1", "kill effective of broker-1"},
		{1100, "exited broker-1 killed", "failover"},
	})
	return m
}

const restartsBroker = "restarted broker-1, start broker-1, kill ended of broker-1"

func TestAnOutageEndsWhenEveryClientIsServed(t *testing.T) {
	m := withoutOneBroker(t, Config{})
	for n := range failover.Streak {
		play(t, m, []script{{1200, fmt.Sprint("published m", n), ""}})
	}
	for n := range failover.Streak - 1 {
		play(t, m, []script{{1300, fmt.Sprintf("delivered m%d consumer-a-1", n+1), ""}})
	}
	play(t, m, []script{{1400, "delivered m0 consumer-a-1", restartsBroker}})
}

func TestAnOutageWithoutServiceOutlastsItsBound(t *testing.T) {
	play(t, withoutOneBroker(t, Config{}), []script{{11_200, "-", ""}, {15_000, "-", restartsBroker}})
	play(t, withoutOneBroker(t, Config{RealTime: true}), []script{{30_000, "-", ""}, {31_000, "unserved", restartsBroker}})
}

func TestAnOutageDoesNotWaitForAKnownStallOfTheAcks(t *testing.T) {
	stall := faults.Stall{After: []faults.Kind{faults.Kill}, On: faults.Broker, Delays: []string{faults.DelaysAcks}}
	play(t, withoutOneBroker(t, Config{RealTime: true}, stall), []script{{4000, "-", ""}, {4200, "-", restartsBroker}})
}
